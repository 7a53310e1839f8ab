"""What valid receipts show about some frames: their sources, their steps, and the author's part in them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from zkp_nb.circuits.bound_arithmetic import hull
from zkp_nb.circuits.freedom import Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.freedoms import position_notes
from zkp_nb.circuits.wording import listed, rows_text, steps_text
from zkp_nb.verification.actions.labels import NOT_PROVEN, step_labels
from zkp_nb.verification.auditing.precision import strings_in_fact
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.copies import join_keys_text, unchanged_columns
from zkp_nb.verification.flow.joins import carriers_of
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.published import PublishedTable
from zkp_nb.verification.trails.authors_share import AuthorsShare
from zkp_nb.verification.trails.grading import TrailGrade, grade_trail
from zkp_nb.verification.trails.spreading import is_unbounded


class Figure(NamedTuple):
    """A proven fact about the frame, or its published values.

    Attributes:
        is_typed: it reads a column that may hold the author's numbers or text.
        is_unproven: a flaw of a step reaches the rows or a column that it reads.
        is_on_trail: each table that it reads comes from the sources by the steps that are shown.
    """

    sentence: str
    is_typed: bool
    is_unproven: bool
    is_on_trail: bool
    values: PublishedTable | None = None


@dataclass(frozen=True)
class FrameColumns:
    """What is doubtful about the columns of one frame.

    Attributes:
        unproven: those that a flaw of a step reaches.
        typed: those that may hold the author's numbers or text.
        confirmed: all others.
        with_constants: those that a constant of the author's enters, even a routine one.
        changed: the confirmed ones that do not have, in each row, the value of one own row of a source.
        loose_bounds: of the proven ones whose errors have added up to more than an exact step allows.
    """

    unproven: tuple[str, ...]
    typed: tuple[str, ...]
    confirmed: tuple[str, ...]
    with_constants: tuple[str, ...]
    changed: tuple[str, ...]
    loose_bounds: Mapping[str, Bound]


@dataclass(frozen=True)
class Course:
    """The way from their sources to some frames.

    Attributes:
        columns: by the id of each frame.
        relations: the rows and columns of its tables, as formulas over the sources.
        share: what the author has typed into its tables.
        picks_rows: a step names single rows by their positions.
        compared: the further tables that its figures read, and that come from its sources by exact steps.
    """

    grade: TrailGrade
    columns: Mapping[str, FrameColumns]
    relations: Relations
    share: AuthorsShare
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
    def typed_rows(self) -> str:
        """The name of the first table into which typed rows enter, or ""."""
        return self.share.typed_rows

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
                if (
                    name in columns.confirmed
                    and name not in columns.changed
                    and (keys := join_keys_text(value))
                ):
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
        return any(map(self.relations.is_free, self.relations.of(table).order))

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
    share = AuthorsShare(trace, grade)
    columns = {frame: _columns_of(frame, grade, share) for frame in frames}
    compared = _compared_tables(trace, grade, sources)
    course = Course(
        grade,
        columns,
        grade.spread.relations,
        share,
        picks_rows=any(map(_picks_rows, grade.steps)),
        compared=tuple(table for table, _ in compared.values()),
    )
    shares = {table.id: share for table in grade.tables} | {
        table: own for table, (_, own) in compared.items()
    }
    figures = (figure for frame in frames for figure in _figures(trace, trace.table(frame), shares))
    return replace(course, figures=tuple(figures))


def _columns_of(frame: str, grade: TrailGrade, share: AuthorsShare) -> FrameColumns:
    relations = grade.spread.relations
    unproven, typed = grade.of_frames[frame].columns, share.typed_columns(frame)
    confirmed = dict.fromkeys(name for name in relations.of(frame).columns if name not in (*unproven, *typed))
    bounds = grade.spread.bounds_of(frame) if grade.gap else grade.bounds[frame]
    return FrameColumns(
        unproven=tuple(unproven),
        typed=typed,
        confirmed=tuple(confirmed),
        with_constants=share.columns_with_constants(frame),
        changed=tuple(name for name in _changed_columns(relations, frame) if name in confirmed),
        loose_bounds={
            name: bound
            for name, bound in bounds.items()
            if name not in unproven and not (bound.is_tight or is_unbounded(bound))
        },
    )


def _compared_tables(
    trace: Trace, grade: TrailGrade, sources: Sequence[str]
) -> dict[str, tuple[Table, AuthorsShare]]:
    """Returns the `compared` tables of a course by id, such as the other part of a split, each with its share."""
    on_trail = {table.id for table in grade.tables}
    read = (table for fact in _facts_of(grade.frames) if fact.proven for table in fact.inputs)
    named = {table.id for table in trace.tables}
    compared: dict[str, tuple[Table, AuthorsShare]] = {}
    for other in dict.fromkeys(table for table in read if table in named - on_trail):
        if not {*trace.roots(other, *sources)} <= on_trail:
            continue
        share = AuthorsShare(trace, grade_trail(trace, [other], sources))
        if not (share.grade.gap or share.typed_rows or share.lists_rows(other)):
            compared |= {table.id: (table, share) for table in share.grade.tables if table.id not in on_trail}
    return compared


def step_title(table: Table) -> str:
    """Returns what the step to a table did, in a few words."""
    labels: list[str] = []
    for step in table.steps:
        labels += step_labels(step.statement, step.records) if step.statement else [NOT_PROVEN]
    first, *others = dict.fromkeys(labels)
    return ", ".join([first, *(label.lower() for label in others)])


def plain_name(table: Table) -> str:
    """Returns the name of a table without the number that tells it from its other versions."""
    name = split_version(table.record.name)[0]
    return name if re.fullmatch(rf"{re.escape(name)} #[0-9]+", table.name) else table.name


def _with_size(table: Table) -> str:
    return f"{fence(plain_name(table))} ({'a model' if table.model else rows_text(table.record)})"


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


def _figures(trace: Trace, frame: Table, shares: Mapping[str, AuthorsShare]) -> Iterator[Figure]:
    """`shares` has an entry for each table whose steps are shown."""
    if values := trace.published.get(frame.id):
        sentence = f"These are the values of {fence(frame.name)}."
        is_typed, is_unproven = shares[frame.id].doubts_about(frame.id)
        yield Figure(sentence, is_typed, is_unproven, is_on_trail=True, values=values)
    for fact in frame.facts:
        if fact.proven and not fact.outputs:
            read = strings_in_fact(fact)
            doubts = [shares[table].doubts_about(table, read) for table in fact.inputs if table in shares]
            yield Figure(
                fact.sentence,
                is_typed=any(doubt.is_typed for doubt in doubts),
                is_unproven=any(doubt.is_unproven for doubt in doubts),
                is_on_trail=len(doubts) == len(fact.inputs),
            )
