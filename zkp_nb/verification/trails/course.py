"""What valid receipts show about one frame: its sources, its steps, and the author's part in it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed, rows_text, steps_text
from zkp_nb.verification.actions.labels import NOT_PROVEN, step_labels
from zkp_nb.verification.auditing.flow.graph import FlowGraph
from zkp_nb.verification.auditing.precision import strings_in_fact
from zkp_nb.verification.auditing.tables import steps_of
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Answer, Table, Trace
from zkp_nb.verification.provenance.accumulation import Accumulation
from zkp_nb.verification.published import PublishedTable


class Figure(NamedTuple):
    """A proven fact about the frame, or its published values.

    Attributes:
        is_typed: it reads a column that may hold the author's numbers or text.
        is_on_trail: it reads no table that the frame does not come from.
    """

    sentence: str
    is_typed: bool
    is_on_trail: bool
    values: PublishedTable | None = None


@dataclass(frozen=True)
class Course:
    """The way from its sources to a frame.

    Attributes:
        tables: all of them, parents first. The frame is the last.
        gap: a sentence on the first step that keeps the frame from being exact; "" if it is exact.
        typed_rows: the name of the first table into which typed rows enter, or "".
        picks_rows: a step names single rows by their positions.
        typed_columns: those of the frame that may hold the author's numbers or text.
        changed_columns: its other columns that do not have, in each row, the value of one own row of a source.
        loose_bounds: of the columns whose errors have added up to more than an exact step allows.
    """

    tables: tuple[Table, ...]
    gap: str = ""
    typed_rows: str = ""
    picks_rows: bool = False
    typed_columns: tuple[str, ...] = ()
    changed_columns: tuple[str, ...] = ()
    loose_bounds: Mapping[str, Bound] = field(default_factory=dict)
    figures: tuple[Figure, ...] = ()

    @property
    def frame(self) -> Table:
        """The table that the trail is of."""
        return self.tables[-1]

    @property
    def sources(self) -> list[Table]:
        """The tables at which it begins, including models and tables of private constants."""
        return [table for table in self.tables if not table.steps]

    @property
    def replaced_columns(self) -> list[str]:
        """The changed columns that have the name of a source's, and so could pass for signed."""
        names = {column.name for source in self.sources for column in source.record.data_columns}
        return [name for name in self.changed_columns if name in names]

    @property
    def derived(self) -> list[Table]:
        """The result of each step."""
        return [table for table in self.tables if table.steps]

    @property
    def origin(self) -> str:
        """A sentence on the frame, its sources and the number of steps."""
        frame = _with_size(self.frame)
        if not self.derived:
            return f"{frame} is a source, and no step has changed it."
        grades = Counter[str](table.grade if self.gap else "proven" for table in self.derived)
        is_graded = not self.gap or grades.keys() != {"proven"}  # A step that adds rows is proven, and a gap.
        steps = steps_text(grades) if is_graded else count_of(len(self.derived), "step")
        verb = "is said to come" if self.gap else "came"
        return f"{frame} {verb} from {listed(map(_with_size, self.sources))} by {steps}."


def course_of(trace: Trace, frame: str, sources: Sequence[str]) -> Course:
    """Returns the course of a frame, given ids. Raises `ZkpError` if no valid receipt names it."""
    answer = trace.came_from(frame, *sources)
    steps = steps_of(answer)
    typed_rows, typed_by_table = authors_share(trace, steps)
    typed = typed_by_table.get(frame, ())
    on_trail = {table.id for table in answer.tables}
    return Course(
        answer.tables,
        gap=_rounding_gap(trace, answer, steps) if answer.exact else _first_gap(answer),
        typed_rows=typed_rows,
        picks_rows=any(map(_picks_rows, steps)),
        typed_columns=typed,
        changed_columns=tuple(name for name in _changed_columns(trace, frame, sources) if name not in typed),
        loose_bounds={name: bound for name, bound in answer.bounds.items() if not bound.is_tight},
        figures=tuple(_figures(trace, trace.table(frame), typed_by_table, on_trail)),
    )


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
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.verification.trails.typed import authors_parts, typed_columns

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
    from zkp_nb.circuits.plans.freedoms import position_notes

    return bool(position_notes(dict(step.statement)["plan"]))


def _changed_columns(trace: Trace, frame: str, sources: Sequence[str]) -> list[str]:
    graph = FlowGraph(trace)
    changed = graph.columns(frame)
    for source in sources:
        kept = [name for name in changed if graph.preserves_columns(frame, source, [name], all_rows=False)]
        # A join could take them from different rows.
        if graph.preserves_columns(frame, source, kept, all_rows=False):
            changed = [name for name in changed if name not in kept]
    return changed


def _first_gap(answer: Answer) -> str:
    for table in answer.tables:
        step_to = f"The step to {fence(table.name)}"
        for step in table.steps:
            if not step.proven:
                return f"{step_to} is not proven. {step.doubt}".strip()
            if step.grows:
                return f"{step_to} adds rows of unknown origin."
            if step.open_rows:
                return f"{step_to} is weak. {step.weakness}"
    frame = answer.tables[-1]
    unproven = [
        fence(column.name) for column in frame.record.data_columns if column.name not in answer.unbroken
    ]
    return f"No proof covers where {listed(unproven)} came from." if unproven else answer.sentence


def _rounding_gap(trace: Trace, answer: Answer, steps: Sequence[ProvenanceEdge]) -> str:
    """A test of a value that the prover may round leaves its outcome to the author, although each step is exact."""
    facts = [fact for table in answer.tables for fact in table.facts]
    accumulation = Accumulation(steps, facts, trace.records)
    for table in answer.tables:
        bounds = accumulation.bounds_of(table.id)
        # This is how open rows show. A later step could hide it, by counting them.
        if bounds and all(bounds.get(column.name) == UNLIMITED for column in table.record.data_columns):
            return f"Rounding errors may let the author choose the rows of {fence(table.name)}."
    chosen = [fence(name) for name, bound in answer.bounds.items() if bound == UNLIMITED]
    return f"Rounding errors may let the author choose the values of {listed(chosen)}." if chosen else ""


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
