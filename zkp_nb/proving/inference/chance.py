"""Rejects statements that the search found, but that may hold by coincidence.

A column of predicted classes consists of rows of every table with the true classes. That is true, but a reader would
take it for a part of that table. So unless the parent is named, the data must make a coincidence unlikely.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import replace
from math import log2
from typing import Any, Final

import numpy as np

from zkp_nb.circuits.expressions.formula import Reference
from zkp_nb.circuits.groups.aggregates import Aggregate
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ColumnMissing, StatementError, StatementFalse, TableError
from zkp_nb.formats.cells import vectors
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.origin import strongest
from zkp_nb.util.reasons import Reason

NO_STATEMENT: Final = Reason(
    "No statement of the catalogue was found to hold between the frames.", code="no-statement"
)
_TOTALS_OF_ALL: Final = (
    "If its one row holds totals, prove them as facts of the frame that they are of, as in "
    'df.zkp.prove(zkp.sum("price")).'
)

_AGGREGATIONS: Final = ("group-table", "pivot", "unstack")
_COMBINATIONS: Final = ("append", "concat", "labelled-concat", "side-by-side", "slice")
_JOINS: Final = ("asof-join", "inner-join", "left-join", "many-to-many-join", "outer-join", "right-join")
_RESHAPINGS: Final = ("melt", "one-hot")
_SELECTIONS: Final = (
    "cast", "drop-duplicates", "drop-nulls", "filter", "folds", "rows-of", "rows-without", "same-rows", "sample",
    "semi-join", "split", "stratified-split",
)  # fmt: skip

_EVIDENCE: Final = 6
"""Bits of evidence that a match needs: one in 64 tables made of the same values would pass."""

_AGGREGATE_EVIDENCE: Final = 12
"""The same for aggregates, of which several are tried for each column."""

_COUNT_NAMES: Final = {"n", "count", "counts", "len", "number", "rows", "size"}

_SAMPLED: Final = 2**16
"""Rows of a parent in which its distinct values are counted."""


def origin(
    subject: BoundTable,
    hints: Sequence[Claim] = (),
    chosen: Collection[str] | None = None,
    *,
    made_from: bool = False,
) -> tuple[Statement | None, str]:
    """The strongest statement that is unlikely to hold by coincidence; or None, and why.

    Args:
        chosen: ids of the parents that rows and columns are known to be selected from; None if the code is unknown.
            Whole columns in the same order are then accepted.
        made_from: the table is known to be derived from its parents.
    """

    def is_sure(parent: BoundTable) -> bool:
        return parent.dataset_id in (chosen or ()) or _has_rare_rows(parent, subject)

    def doubt(statement: Statement) -> str:
        """Why it may hold by coincidence; empty if that is unlikely."""
        kind = statement.kind
        parents = [parent for parent in subject.parents if parent.dataset_id in statement.inputs]
        if kind in _AGGREGATIONS:
            is_clear = _has_rare_aggregates(statement, parents[0], subject, named=made_from)
            return "" if is_clear else _totals_of(parents, subject)
        if kind in (*_COMBINATIONS, *_JOINS, *_RESHAPINGS):
            return "" if made_from or _is_rare_combination(statement, parents, subject) else _made_of(parents)
        if kind not in _SELECTIONS and not _only_copies(statement):
            return ""
        if kind in ("derive", "cast") and (chosen is None or _has_rare_rows(subject, subject)):
            return ""
        parent = next(parent for parent in parents if parent.dataset_id == statement.inputs[0])
        return "" if is_sure(parent) else _rows_of(parent)

    found = strongest(subject, hints)
    if found is None:
        return None, _why_none(subject, hints)
    if why := doubt(found):
        others = tuple(filter(is_sure, subject.parents))
        found = strongest(replace(subject, parents=others), hints) if others else None
        if found and doubt(found):
            found = None
    return found, why


def _why_none(subject: BoundTable, hints: Sequence[Claim]) -> str:
    """The reason for an asserted step: why its only hint cannot be stated, or else general advice."""
    if len(hints) == 1 and hints[0].changes:
        try:
            hints[0].state(subject)
        except StatementFalse, ColumnMissing:
            pass  # The message would count the wrong rows, or be about another table.
        except (StatementError, TableError) as error:
            return f"{error.what} {error.todo}".strip()
    is_summary = subject.table.n_rows == 1 and any(parent.table.n_rows > 1 for parent in subject.parents)
    return NO_STATEMENT.with_rewrite(_TOTALS_OF_ALL if is_summary else "")


def _rows_of(parent: BoundTable) -> str:
    return (
        f"It has rows of `{parent.name}`, but perhaps by chance: they are few, or repeat the same values. If they were "
        "chosen from there, name it as the parent: prove(parents=...)."
    )


def _made_of(parents: Sequence[BoundTable]) -> str:
    names = listed(f"`{parent.name}`" for parent in parents)
    return (
        f"It could be made of {names}, but perhaps by chance: rows are few, or repeat the same values. If it was, name "
        "the parents: prove(parents=...)."
    )


def _totals_of(parents: Sequence[BoundTable], child: BoundTable) -> str:
    if child.table.n_rows == 1:
        return NO_STATEMENT.with_rewrite(_TOTALS_OF_ALL)
    names = listed(f"`{parent.name}`" for parent in parents)
    return (
        f"It agrees with totals of {names}, but perhaps by chance: its values are few, or its columns are called "
        "otherwise. If it has such totals, say which: prove(zkp.grouped(...))."
    )


def _parameter(statement: Statement, name: str) -> Any:
    return getattr(statement.claimed, name)


def _only_copies(statement: Statement) -> bool:
    """Whether it only selects or renames columns."""
    columns = _parameter(statement, "columns") if statement.kind == "derive" else ()
    return bool(columns) and all(isinstance(column.formula, Reference) for column in columns)


def _is_rare_combination(statement: Statement, parents: Sequence[BoundTable], child: BoundTable) -> bool:
    """Whether a table that seems to be made of others is unlikely to agree with them by coincidence."""
    if statement.kind not in _RESHAPINGS:
        return (any if statement.kind in _JOINS else all)(_has_rare_rows(parent, child) for parent in parents)
    names = [_parameter(statement, "value")] if statement.kind == "melt" else child.table.names
    (rows,) = hash_rows([[child.source.column(name) for name in names]])
    return child.table.n_rows * _bits(rows) >= _EVIDENCE


def _has_rare_aggregates(statement: Statement, parent: BoundTable, child: BoundTable, *, named: bool) -> bool:
    """Whether aggregates are named as such, and have many distinct values or many digits.

    Args:
        named: the table is known to be derived from that parent, so its columns may have any name.
    """
    if statement.kind != "group-table":
        cells = [child.table.column(cell.into).data[0] for cell in _parameter(statement, "cells")]
        return _digits(np.unique(cells)) >= _AGGREGATE_EVIDENCE
    aggregates, bits = _parameter(statement, "aggregates"), 0.0
    for aggregate in aggregates:
        values = np.unique(child.table.column(aggregate.name).data[0])
        if aggregate.column is None or aggregate.function not in ("min", "max"):
            bits += _digits(values)
        elif len(values) > 1:
            bits += len(values) * _bits(hash_rows([[parent.source.column(aggregate.column)]])[0])
    return bits >= _AGGREGATE_EVIDENCE and (named or all(map(_has_fitting_name, aggregates)))


def _digits(distinct: vectors.Words) -> float:
    """The bits in which some numbers are written, if there are several."""
    return float(np.log2(1.0 + np.abs(distinct.astype(np.float64))).sum()) if len(distinct) > 1 else 0.0


def _has_fitting_name(aggregate: Aggregate) -> bool:
    """Whether an aggregate is named after its column, or as a count: `price_max`, `n`."""
    words = _words(aggregate.name)
    if aggregate.function in ("size", "count") and words & _COUNT_NAMES:
        return True
    return aggregate.column is not None and _words(aggregate.column) <= words


def _words(name: str) -> set[str]:
    return {*re.split(r"[\W_]+", name.lower())}


def _has_rare_rows(parent: BoundTable, child: BoundTable) -> bool:
    """Whether the child has rows that the parent has once, out of many that its columns' values could form."""
    source, output = parent.source, child.source
    names = [name for name in output.names if name in source.names]
    if not names:
        return False
    try:
        theirs, ours = hash_rows([[table.column(name) for name in names] for table in (source, output)])
    except StatementError:
        return False
    columns = (hash_rows([[source.column(name)]])[0] for name in names)
    once = np.count_nonzero(vectors.lookup_counts(ours, theirs) == 1)
    return bool(once and once * (sum(map(_bits, columns)) - _bits(theirs)) >= _EVIDENCE)


def _bits(rows: vectors.Words) -> float:
    """The logarithm of the number of distinct rows."""
    seen = rows[:_SAMPLED]
    return log2(len(seen) - vectors.count_duplicates(seen))
