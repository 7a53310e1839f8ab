"""Compares the frame that a script wrote with the result of a template."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import groupby
from typing import Any, Final

import pandas as pd
import pyarrow as pa

from zkp_nb.circuits.plans.floats.relative import RELATIVE
from zkp_nb.circuits.wording import count_of, first_few, listed, quoted
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.estimate_columns import estimate_columns
from zkp_nb.formats.plan.tie_breaks import without_tie_breaks
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Result,
    Tables,
    bind_frames,
    evaluate_plan,
    instantiate,
)
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project.committed_tables import inherited_types
from zkp_nb.proving.project.string_types import with_default_encodings
from zkp_nb.proving.statements.plans.strict_types import output_precisions
from zkp_nb.stories.methods.evaluation.float32 import TOLERANCE
from zkp_nb.stories.methods.evaluation.float_ties import nudged_plans
from zkp_nb.stories.methods.evaluation.frames import column_names
from zkp_nb.table import Table, from_frame
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.table.frames import as_frame, is_pandas

_DECIMAL: Final = re.compile(r"-?[0-9]+\.[0-9]+")
_FULL_FLOAT: Final = re.compile(rf"(?=.{{15}}){_DECIMAL.pattern}")
"""An unrounded float among strings, whose last digits are noise."""
_FRACTIONAL_TIME: Final = re.compile(r"[0-9]{4}(-[0-9]{2}){2} [0-9]{2}(:[0-9]{2}){2}\.[0-9]{6,9}")
"""A mean of times in the table of `describe`, which pandas computes in floats."""
_LAST_BITS: Final = 1e-15
_MAX_CANDIDATES: Final = 200
"""Bounds the search for the most similar row, which is quadratic."""


@dataclass(frozen=True)
class Mismatch:
    """The first place at which two tables differ.

    Attributes:
        place: such as `row 2, column "pay"`. Unlike what the script and the method have there, it holds no cell.
        is_tie: rounding errors can explain every difference.
    """

    place: str
    script: str
    method: str
    column: str | None = None
    is_tie: bool = False

    def __str__(self) -> str:
        return f"{self.place}: the script gives {self.script}, the method {self.method}"


def compare(template: Template, frames: Mapping[str, object], written: object) -> Mismatch | None:
    """How a written frame differs from the template's result on the sources. Raises as `evaluate`.

    A labelled index counts as the last columns. A tie that the plan leaves open, or that floats decide, may go
    either way.
    """
    return compare_table(template, bind_frames({name: frames[name] for name in template.sources}), written)


def compare_table(template: Template, tables: Tables, frame: object) -> Mismatch | None:
    """As `compare`."""
    mismatch = first_mismatch(template, tables, frame)
    return None if mismatch and mismatch.is_tie else mismatch


def first_mismatch(
    template: Template, tables: Tables, frame: object, tolerance: float = TOLERANCE
) -> Mismatch | None:
    """As `compare`, but it also gives a tie that floats decide and that has no proof."""
    try:
        written = from_frame(frame)
    except TableError as error:
        if not evaluate_plan(instantiate(template, tables), tables).rows:
            raise
        return Mismatch("the columns", f"no table that can be committed ({error.what})", "values")
    plan = instantiate(template, tables, written.names)
    return mismatch_with(evaluate_plan(plan, tables), plan, tables, frame, tolerance)


def mismatch_with(
    result: Result, plan: op.Project, tables: Tables, frame: object, tolerance: float, *,
    has_float32: bool = True,
) -> Mismatch | None:  # fmt: skip
    """As `first_mismatch`, given the plan's result. Only a difference makes it evaluate the plan again.

    Args:
        has_float32: the agreed code may compute in float32, which explains larger differences.
    """
    written = from_frame(with_text_like(result, frame))
    if {*written.names} == {*result.columns}:
        written = written.select(result.columns)
    mismatches = [*find_mismatches(result, written, tolerance)]
    if not mismatches or result.columns != written.names:
        return next(iter(mismatches), None)
    if (open_plan := without_tie_breaks(plan)) != plan:
        with suppress(StatementError, ConditionFailed):
            return mismatch_with(
                evaluate_plan(open_plan, tables), open_plan, tables, frame, tolerance, has_float32=has_float32
            )
    if _is_provable(plan, tables, written, has_float32=has_float32):
        return None
    tie = replace(mismatches[0], is_tie=True)
    for nudged in nudged_plans(plan, tables, is_polars=not is_pandas(frame)):
        with suppress(StatementError, ConditionFailed):
            other = evaluate_plan(nudged, tables)
            if len(other.rows) == written.n_rows:
                places = {mismatch.place for mismatch in find_mismatches(other, written, tolerance)}
                if not places or len(result.rows) == written.n_rows:
                    mismatches = [mismatch for mismatch in mismatches if mismatch.place in places]
        if not mismatches:
            return tie
    return mismatches[0]


def with_last_digits(result: Result, plan: op.Project, tables: Tables, frame: object) -> pa.Table:
    """The result's table with the frame's floats in its bounded columns, if they differ only in their last bits."""
    table, written = result.table, from_frame(with_text_like(result, frame))
    if written.n_rows != table.num_rows:
        return table
    precisions = output_precisions(plan, tables)
    estimates = estimate_columns(plan, {name: source.data_names for name, source in tables.items()})
    for number, name in enumerate(result.columns):
        own = table.column(number).to_pylist()
        if not precisions[number].is_bounded or not any(
            isinstance(cell, float) and float(f"{cell:.14g}") != cell for cell in own
        ):
            continue
        theirs: list[Any] = _cells(written.column(name))
        if number in estimates and any(
            abs(cell) < TOLERANCE for cell in theirs if isinstance(cell, float) and cell
        ):
            continue  # The leading digits of an estimate are proven, so noise cannot stand for 0.
        if own != theirs and all(_is_close(*pair, _LAST_BITS) for pair in zip(own, theirs, strict=True)):
            table = table.set_column(number, name, pa.array(theirs, pa.float64()))
    return table


def with_text_like(result: Result, frame: object) -> object:
    """The frame with text, as in a CSV file, in place of numbers where the result has text. Otherwise `frame` itself.

    A column of counts and "<=5" is text in a method, but pandas holds numbers in it if no count is that small.
    """
    if not isinstance(table := as_frame(frame), pd.DataFrame):
        return frame
    texts = {
        name
        for row in result.rows
        for name, cell in zip(result.columns, row, strict=True)
        if isinstance(cell, str)
    }
    numbers = [
        number
        for number, name in enumerate(column_names(table))
        if name in texts and not all(isinstance(cell, str) for cell in table.iloc[:, number].dropna())
    ]
    if not numbers:
        return frame
    table = table.copy()
    for number in numbers:
        table.isetitem(number, table.iloc[:, number].astype(object).map(str, na_action="ignore").array)
    return table


def find_mismatches(result: Result, written: Table, tolerance: float = TOLERANCE) -> Iterator[Mismatch]:
    """Yields the difference in shape, or else each cell that differs by more than a rounding error."""
    if result.columns != written.names:
        yield Mismatch(
            "the columns",
            _own_names(written.names, result.columns),
            _own_names(result.columns, written.names),
        )
        return
    if len(result.rows) != written.n_rows:
        yield Mismatch(
            "the number of rows", count_of(written.n_rows, "row"), count_of(len(result.rows), "row")
        )
        return
    rows = [*zip(*map(_cells, written.columns), strict=True)]
    for _, tied in groupby(range(len(rows)), result.ranks.__getitem__):
        for number, partner in _unequal_pairs([*tied], rows, result.rows):
            for name, ours, theirs in zip(result.columns, rows[number], partner, strict=True):
                if not _is_close(ours, theirs, tolerance):
                    yield Mismatch(
                        f"row {number + 1:,}, column {quoted(name)}", _show(ours), _show(theirs), name
                    )


def typed_like_sources(written: Table, tables: Tables) -> Table:
    """An output with the types that it would be committed with."""
    parents = [table.table for table in tables.values()]
    inherited = inherited_types(written, parents, {})
    # A count may have the name of the mixed column that it counts.
    types = {name: type_ for name, type_ in inherited.items() if type_.kind != "mixed"}
    return with_default_encodings(written.aligned(types), {*types}, parents, [])


def _is_provable(plan: op.Project, tables: Tables, written: Table, *, has_float32: bool) -> bool:
    try:
        evaluation = Planned(plan, {name: tables[name] for name in op.tables_of(plan)}).evaluate(
            typed_like_sources(written, tables)
        )
    except StatementError:
        return False
    terms = evaluation.fields["floats"]
    return has_float32 or not terms or all(exponent < RELATIVE[-1] for _, exponent, _ in terms.relative)


def _unequal_pairs(
    numbers: Sequence[int], written: Sequence[tuple[Cell, ...]], expected: Sequence[tuple[Cell, ...]]
) -> Iterator[tuple[int, tuple[Cell, ...]]]:
    """Among rows whose order is open, pairs each written row that lacks an equal one with the most similar."""
    free: dict[tuple[Cell, ...], list[tuple[Cell, ...]]] = {}
    for number in numbers:
        free.setdefault(_rounded(expected[number]), []).append(expected[number])
    unpaired = []
    for number in numbers:
        if equals := free.get(_rounded(written[number])):
            equals.pop()
        else:
            unpaired.append(number)
    left = [row for rows in free.values() for row in rows]
    for number in unpaired:
        scores = [sum(map(_is_close, written[number], row)) for row in left[:_MAX_CANDIDATES]]
        yield number, left.pop(scores.index(max(scores)))


def _rounded(row: tuple[Cell, ...]) -> tuple[Cell, ...]:
    return tuple(float(f"{cell:.10g}") if isinstance(cell, float) else cell for cell in row)


def _is_close(ours: Cell, theirs: Cell, tolerance: float = TOLERANCE) -> bool:
    if (
        isinstance(ours, str)
        and isinstance(theirs, str)
        and all(map(_FRACTIONAL_TIME.fullmatch, (ours, theirs)))
    ):
        our_minute, _, our_seconds = ours.rpartition(":")
        their_minute, _, their_seconds = theirs.rpartition(":")
        return our_minute == their_minute and abs(float(our_seconds) - float(their_seconds)) < 2e-6
    if (
        isinstance(ours, str)
        and isinstance(theirs, str)
        and _FULL_FLOAT.fullmatch(ours)
        and _DECIMAL.fullmatch(theirs)
    ):
        return math.isclose(float(ours), float(theirs), rel_tol=tolerance)
    if (
        isinstance(ours, int | float)
        and isinstance(theirs, int | float)
        and float in (type(ours), type(theirs))
    ):
        return math.isclose(ours, theirs, rel_tol=tolerance, abs_tol=tolerance)
    return ours == theirs


def _cells(column: Column) -> list[Cell]:
    def parse(text: str) -> Cell:
        match column.type.kind:
            case "int":
                return int(text)
            case "decimal" | "float64":
                return float(text)
            case "bool":
                return text.lower() == "true"
            case "date" | "timestamp":
                return pd.Timestamp(text)
            case "duration":
                return pd.Timedelta(text)
        return text

    return [None if text is None else parse(text) for text in cell_texts(column)]


def _own_names(names: Sequence[str], others: Sequence[str]) -> str:
    own = [quoted(name) for name in names if name not in others]
    return listed(first_few(own, 6)) if own else "no other column"


def _show(cell: Cell) -> str:
    return "null" if cell is None else repr(cell) if isinstance(cell, str) else str(cell)
