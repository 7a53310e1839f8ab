"""What valid receipts show about some frames: their sources, their steps, and the author's part in them."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from zkp_nb.circuits.bound_arithmetic import hull
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.freedom import Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.freedoms import position_notes
from zkp_nb.circuits.wording import listed, rows_text, steps_text
from zkp_nb.verification.actions.labels import NOT_PROVEN, step_labels
from zkp_nb.verification.auditing.precision import strings_in_fact
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.copies import join_keys_text, unchanged_columns
from zkp_nb.verification.flow.joins import carriers_of
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.symbols import Kind
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.published import PublishedTable
from zkp_nb.verification.trails.grading import TrailGrade, grade_trail
from zkp_nb.verification.trails.typed import authors_parts, is_typed_list, typed_columns


class Figure(NamedTuple):
    """A proven fact about the frame, or its published values.

    Attributes:
        is_typed: it reads a column that may hold the author's numbers or text.
        is_on_trail: each table that it reads comes from the sources by the steps that are shown.
    """

    sentence: str
    is_typed: bool
    is_on_trail: bool
    values: PublishedTable | None = None


@dataclass(frozen=True)
class FrameColumns:
    """What is doubtful about the columns of one frame.

    Attributes:
        typed: those that may hold the author's numbers or text.
        changed: the others that do not have, in each row, the value of one own row of a source.
        loose_bounds: of those whose errors have added up to more than an exact step allows.
    """

    typed: tuple[str, ...]
    changed: tuple[str, ...]
    loose_bounds: Mapping[str, Bound]


@dataclass(frozen=True)
class Course:
    """The way from their sources to some frames.

    Attributes:
        columns: by the id of each frame.
        relations: the rows and columns of its tables, as formulas over the sources.
        typed_rows: the name of the first table into which typed rows enter, or "".
        picks_rows: a step names single rows by their positions.
        compared: the further tables that its figures read, and that come from its sources by exact steps.
    """

    grade: TrailGrade
    columns: Mapping[str, FrameColumns]
    relations: Relations
    typed_rows: str = ""
    picks_rows: bool = False
    figures: tuple[Figure, ...] = ()
    compared: tuple[Table, ...] = ()

    @property
    def frames(self) -> tuple[Table, ...]:
        """The tables that the trail is of."""
        return self.grade.frames

    @property
    def tables(self) -> tuple[Table, ...]:
        """All of its tables, parents first."""
        return self.grade.tables

    @property
    def facts(self) -> list[ProvenanceEdge]:
        """What else is stated about its tables."""
        return _facts_of(self.tables)

    @property
    def gap(self) -> str:
        """A sentence on what keeps a frame from being exact; "" if all are."""
        return self.grade.gap

    @property
    def sources(self) -> list[Table]:
        """The tables at which it begins, including models and tables of private constants."""
        return [table for table in self.tables if not table.steps]

    @property
    def derived(self) -> list[Table]:
        """The result of each step."""
        return [table for table in self.tables if table.steps]

    @property
    def typed_columns(self) -> list[str]:
        """The columns that are typed in any frame."""
        return [*dict.fromkeys(name for columns in self.columns.values() for name in columns.typed)]

    @property
    def changed_columns(self) -> list[str]:
        """The columns that are changed in any frame."""
        return [*dict.fromkeys(name for columns in self.columns.values() for name in columns.changed)]

    @property
    def joined_columns(self) -> dict[str, list[str]]:
        """The unchanged columns that a join has brought into a frame, by the words for its keys."""
        names_by_keys: dict[str, list[str]] = {}
        for frame, columns in self.columns.items():
            for name, value in self.relations.of(frame).columns.items():
                if name not in (*columns.changed, *columns.typed) and (keys := join_keys_text(value)):
                    names_by_keys.setdefault(keys, []).append(name)
        return names_by_keys

    @property
    def replaced_columns(self) -> list[str]:
        """The changed columns that have the name of a source's, and so could pass for signed."""
        names = {column.name for source in self.sources for column in source.record.data_columns}
        return [name for name in self.changed_columns if name in names]

    @property
    def loose_bounds(self) -> dict[str, Bound]:
        """For each column with a loose bound, the widest that it has in any frame."""
        widest: dict[str, Bound] = {}
        for columns in self.columns.values():
            for name, bound in columns.loose_bounds.items():
                widest[name] = hull(widest.get(name, bound), bound)
        return widest

    def has_open_order(self, table: str) -> bool:
        """Returns whether the author could choose the order of a table's rows, given its id."""
        chosen = [key for key in self.relations.of(table).order if key.kind == Kind.CHOSEN]
        if not all(key.args for key in chosen):
            return True
        # A table that is proven to be sorted may still have ties.
        facts = (fact.statement for fact in self.facts if fact.statement)
        chain = Chain(facts, self.relations.records, {})
        for step in self.grade.steps:
            if step.statement:
                chain.add_examined(step.statement, step.freedoms)
        return bool(chosen) and table in chain.open

    @property
    def origin(self) -> str:
        """A sentence on the frames, their sources and the number of steps."""
        is_one = len(self.frames) == 1
        subject = _with_size(self.frames[0]) if is_one else f"The {len(self.frames)} frames"
        if not self.derived:
            state = "is a source, and no step has changed it"
            return f"{subject} {state if is_one else 'are sources, and no step has changed them'}."
        steps = steps_text(self.grade.counts, is_exact=not self.gap)
        verb = "came"
        if self.gap:
            verb = "is said to come" if is_one else "are said to come"
        return f"{subject} {verb} from {listed(map(_with_size, self.sources))} by {steps}."


def course_of(trace: Trace, frames: Sequence[str], sources: Sequence[str]) -> Course:
    """Returns the course of some frames, given ids. Raises `ZkpError` if no valid receipt names one."""
    grade = grade_trail(trace, frames, sources)
    typed_rows, typed_by_table = authors_share(trace, grade.steps)
    relations = Relations(grade.steps, _facts_of(grade.tables), trace.records)
    columns = {}
    for frame in frames:
        typed = typed_by_table[frame] = tuple(
            name
            for name, value in relations.of(frame).columns.items()
            if name in typed_by_table.get(frame, ()) or is_typed_list(value)
        )
        changed = tuple(name for name in _changed_columns(relations, frame) if name not in typed)
        loose = {name: bound for name, bound in grade.bounds[frame].items() if not bound.is_tight}
        columns[frame] = FrameColumns(typed, changed, loose)
    compared, typed_in_compared = _compared_tables(trace, grade, sources)
    typed_by_table = typed_in_compared | typed_by_table
    on_trail = {table.id for table in (*grade.tables, *compared)}
    figures = (
        figure for frame in frames for figure in _figures(trace, trace.table(frame), typed_by_table, on_trail)
    )
    return Course(
        grade,
        columns,
        relations,
        typed_rows=typed_rows,
        picks_rows=any(map(_picks_rows, grade.steps)),
        figures=tuple(figures),
        compared=tuple(compared),
    )


def _compared_tables(
    trace: Trace, grade: TrailGrade, sources: Sequence[str]
) -> tuple[list[Table], dict[str, tuple[str, ...]]]:
    """Returns the `compared` tables of a course, such as the other part of a split, and their typed columns."""
    on_trail = {table.id for table in grade.tables}
    read = (table for fact in _facts_of(grade.frames) if fact.proven for table in fact.inputs)
    named = {table.id for table in trace.tables}
    compared: dict[str, Table] = {}
    typed_by_table: dict[str, tuple[str, ...]] = {}
    for other in dict.fromkeys(table for table in read if table in named - on_trail):
        if not {*trace.roots(other, *sources)} <= on_trail:
            continue
        way = grade_trail(trace, [other], sources)
        typed_rows, typed = authors_share(trace, way.steps)
        if not (way.gap or typed_rows):
            compared |= {table.id: table for table in way.tables if table.id not in on_trail}
            typed_by_table |= typed
    return [*compared.values()], typed_by_table


def step_title(table: Table) -> str:
    """Returns what the step to a table did, in a few words."""
    labels: list[str] = []
    for step in table.steps:
        labels += step_labels(step.statement, step.records) if step.statement else [NOT_PROVEN]
    first, *others = dict.fromkeys(labels)
    return ", ".join([first, *(label.lower() for label in others)])


def _with_size(table: Table) -> str:
    return f"{fence(table.name)} ({'a model' if table.model else rows_text(table.record)})"


def authors_share(trace: Trace, steps: Sequence[ProvenanceEdge]) -> tuple[str, dict[str, tuple[str, ...]]]:
    """The `typed_rows`, and the typed columns of each table by its id."""
    if not steps:
        return "", {}
    parts = authors_parts(steps, trace.records)
    # A typed row that is dropped again may have moved a mean or a rank meanwhile.
    with_rows = (
        trace.names[table]
        for table, part in parts.items()
        if part.has_typed_rows or any(column.has_rows for column in part.columns.values())
    )
    return next(with_rows, ""), {table: tuple(typed_columns(part)) for table, part in parts.items()}


def _picks_rows(step: ProvenanceEdge) -> bool:
    if step.statement is None or not step.statement.is_plan:
        return False
    return bool(position_notes(dict(step.statement)["plan"]))


def _facts_of(tables: Sequence[Table]) -> list[ProvenanceEdge]:
    return [fact for table in tables for fact in table.facts if not fact.outputs]


def _changed_columns(relations: Relations, frame: str) -> list[str]:
    rows, columns, _ = relations.of(frame)
    if carriers_of(rows, relations) is None:
        return [*columns]
    unchanged = unchanged_columns(frame, relations)
    return [name for name in columns if name not in unchanged]


def _figures(
    trace: Trace, frame: Table, typed_by_table: Mapping[str, Collection[str]], on_trail: Collection[str]
) -> Iterator[Figure]:
    if values := trace.published.get(frame.id):
        sentence = f"These are the values of {fence(frame.name)}."
        yield Figure(sentence, bool(typed_by_table.get(frame.id)), True, values)
    for fact in frame.facts:
        if fact.proven and not fact.outputs:
            typed = {name for table in fact.inputs for name in typed_by_table.get(table, ())}
            read = strings_in_fact(fact)
            # A fact that names no column is about whole rows.
            names_columns = any(column.name in read for column in frame.record.columns)
            is_typed = bool(typed & read if names_columns else typed)
            yield Figure(fact.sentence, is_typed, all(table in on_trail for table in fact.inputs))
