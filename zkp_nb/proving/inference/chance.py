"""Whether a table may have rows or totals of another one by chance.

The predictions of a model are rows of every table with the column that is predicted. That is true, but who reads it
takes them for a part of that table. So where nobody says that rows were chosen from a table, the rows have to tell it.
The same goes for tables that seem to be put together from others, and for totals that nobody named.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from math import log2
from typing import Final

import numpy as np

from zkp_nb.circuits.expressions.formula import Reference
from zkp_nb.circuits.groups.aggregates import Aggregate
from zkp_nb.circuits.groups.pivoting import Pivot
from zkp_nb.circuits.groups.tables import GroupTable
from zkp_nb.circuits.groups.unstacking import Unstack
from zkp_nb.circuits.joins.left import JoinColumns
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.rows.anti_join_rows import RowsWithout
from zkp_nb.circuits.rows.concat import Together
from zkp_nb.circuits.rows.hconcat import SideBySide
from zkp_nb.circuits.rows.melting import Melt
from zkp_nb.circuits.rows.subsets import RowsOf, RowsStatement, SameRows
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells import vectors
from zkp_nb.proving.bound_table import BoundTable, source_of, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.paths import NO_STATEMENT, TOTALS_OF_ALL, path, why_none

_TELLING: Final = 6
"""Bits: one in 64 tables put together from the same values would be taken for a part of the other."""

_TELLING_TOTALS: Final = 12
"""The same of totals, as several of each column are tried."""

_NUMBERS: Final = {"n", "count", "counts", "len", "number", "rows", "size"}
"""What columns are called that hold numbers of rows."""

_SAMPLED: Final = 2**16
"""Rows of a parent in which its different values are counted."""


def origin(
    subject: BoundTable,
    hints: Sequence[Claim] = (),
    chosen: Collection[str] | None = None,
    *,
    made_from: bool = False,
) -> tuple[Sequence[Statement], str]:
    """The statements of `path`, but none that may hold by chance; where there are none, why.

    Args:
        chosen: ids of the parents that rows and columns are known to be chosen from; None where nobody knows the code
            that made the table. Whole columns in the same order are taken for what they seem then.
        made_from: the table is known to be made from its parents, however that was.
    """

    def is_sure(parent: BoundTable) -> bool:
        return parent.dataset_id in (chosen or ()) or _are_telling(parent, subject)

    def doubt(found: Sequence[Statement]) -> str:
        """Why they may hold by chance; empty where they hardly do."""
        last, inputs = _deciding(found), {name for each in found for name in each.inputs}
        parents = [each for each in subject.parents if each.dataset_id in inputs]
        if any(isinstance(each, (GroupTable, Pivot, Unstack)) for each in found):
            telling = _are_telling_totals(found, parents[0], subject, named=made_from)
            return "" if telling else _totals_of(parents, subject)
        if isinstance(last.claimed, (Together, SideBySide, JoinColumns, Melt)) or last.kind == "one-hot":
            return "" if made_from or _is_told(last, parents, subject) else _made_of(parents)
        if len(found) > 1 and isinstance(found[0], RowsOf):
            # Of columns that were changed then, their rows say nothing.
            (parent,) = (each for each in subject.parents if each.dataset_id == found[0].inputs[0])
            return (
                ""
                if is_sure(parent) or _are_telling(parent, _unchanged(parent, subject))
                else _rows_of(parent)
            )
        if not _is_choice(last):
            return ""
        if last.kind in ("derive", "cast") and (chosen is None or _are_telling(subject, subject)):
            return ""
        if made_from and not (isinstance(last, (RowsOf, SameRows)) or all(map(_is_choice, found))):
            return ""  # they are all rows of some kind of what the code calculates
        # The first steps may have made a table whose keys chose the rows.
        first = (
            last
            if last.kind == "semi-join" and last.inputs[0] in {each.dataset_id for each in parents}
            else found[0]
        )
        parent = next(each for each in subject.parents if each.dataset_id == first.inputs[0])
        return "" if is_sure(parent) else _rows_of(parent)

    found = path(subject, hints)
    if not found:
        return (), why_none(subject, hints)
    why = doubt(found)
    if why:
        others = tuple(filter(is_sure, subject.parents))
        found = path(replace(subject, parents=others), hints) if others else ()
        if found and doubt(found):
            found = ()
    return found, why


def _deciding(found: Sequence[Statement]) -> Statement:
    """The last statement; where that only chooses columns of a join, or those that others made, as flags are, the one
    before.
    """
    *before, last = found
    joins = [each for each in before if isinstance(each.claimed, JoinColumns)]
    if isinstance(last, SameRows) and joins:
        return joins[-1]
    made = set[str]()
    for each in before:
        match each:
            case Statement(kind="one-hot"):
                made |= {flag["into"] for flag in each.parameters()["flags"]}
            case _:
                made.add(getattr(each.claimed, "into", ""))
    if last.kind == "derive" and {each.name for each in dict(last.claimed)["columns"]} <= made:
        return before[-1]
    if isinstance(last, SameRows) and made and (last.columns is None or not made.isdisjoint(last.columns)):
        return before[-1]  # the rows hold what was made of them
    return last


def _rows_of(parent: BoundTable) -> str:
    return (
        f"It has rows of `{parent.name}`, but perhaps by chance: they are few, or repeat the same values. If they were "
        "chosen from there, name it as the parent: prove(parents=...)."
    )


def _made_of(parents: Sequence[BoundTable]) -> str:
    names = listed(f"`{each.name}`" for each in parents)
    return (
        f"It could be made of {names}, but perhaps by chance: rows are few, or repeat the same values. If it was, name "
        "the parents: prove(parents=...)."
    )


def _totals_of(parents: Sequence[BoundTable], child: BoundTable) -> str:
    if child.table.n_rows == 1:
        return NO_STATEMENT + TOTALS_OF_ALL
    names = listed(f"`{each.name}`" for each in parents)
    return (
        f"It agrees with totals of {names}, but perhaps by chance: its values are few, or its columns are called "
        "otherwise. If it has such totals, say which: prove(zkp.grouped(...))."
    )


def _unchanged(parent: BoundTable, child: BoundTable) -> BoundTable:
    """The columns of a table that have values of its parent's alone."""
    source, output = source_of(parent), source_of(child)
    names = []
    for name in output.names:
        with suppress(StatementError):
            theirs, ours = hash_rows([[each.column(name)] for each in (source, output)])
            if vectors.known(theirs, ours).all():
                names.append(name)
    return uncommitted(child.table.select(names), child.name, child) if names else child


def _is_choice(statement: Statement) -> bool:
    """Whether a statement says only that rows or columns of one table were chosen for another."""
    if statement.kind == "derive":
        return all(isinstance(each.formula, Reference) for each in dict(statement.claimed)["columns"])
    return statement.kind in ("cast", "drop-duplicates", "semi-join") or isinstance(
        statement, (RowsStatement, RowsWithout)
    )


def _is_told(statement: Statement, parents: Sequence[BoundTable], child: BoundTable) -> bool:
    """Whether a table that seems to be made of others hardly agrees with them by chance."""
    telling = (_are_telling(each, child) for each in parents)
    if isinstance(statement, (Together, SideBySide)):
        return all(telling)
    if isinstance(statement.claimed, JoinColumns):
        return any(telling)
    # Names of columns are in it, too, or the other way round.
    output = source_of(child)
    columns = [output.column(statement.value)] if isinstance(statement, Melt) else list(output.columns)
    return child.table.n_rows * _bits(hash_rows([columns])[0]) >= _TELLING


def _are_telling_totals(
    found: Sequence[Statement], parent: BoundTable, child: BoundTable, *, named: bool
) -> bool:
    """Whether totals that nobody said anything of are hardly others: they are called so, and their different values are
    many, or have many digits.

    Args:
        named: the table is known to be made from that parent, so that columns may be called otherwise.
    """
    bits = 0.0
    match next(each for each in found if isinstance(each, (GroupTable, Pivot, Unstack))):
        case GroupTable(aggregates=aggregates) as table:
            # A share of all rows is what every number between 0 and 1 may be.
            if not named and not (table is found[-1] and all(map(_says_itself, aggregates))):
                return False
            for each in aggregates:
                values = np.unique(child.table.column(each.name).data[0])
                if each.column is None or each.function not in ("min", "max"):
                    bits += _digits(values)
                elif len(values) > 1:
                    bits += len(values) * _bits(hash_rows([[source_of(parent).column(each.column)]])[0])
        case Pivot(cells=cells) | Unstack(cells=cells):
            bits = _digits(np.unique([child.table.column(each.into).data[0] for each in cells]))
    return bits >= _TELLING_TOTALS


def _digits(different: vectors.Words) -> float:
    """Bits in which some numbers are written, where there are several."""
    return float(np.log2(1.0 + np.abs(different.astype(np.float64))).sum()) if len(different) > 1 else 0.0


def _says_itself(aggregate: Aggregate) -> bool:
    """Whether a total is called as its column, or as a number of rows: `price_max`, `count`."""
    words = _words(aggregate.name)
    if aggregate.function in ("size", "count") and words & _NUMBERS:
        return True
    return aggregate.column is not None and _words(aggregate.column) <= words


def _words(name: str) -> set[str]:
    return {*re.split(r"[\W_]+", name.lower())}


def _are_telling(parent: BoundTable, child: BoundTable) -> bool:
    """Whether the rows that a child has of a parent are hardly there by chance: each is there once, and many others
    could be put together from the values of their columns.
    """
    source, output = source_of(parent), source_of(child)
    names = [name for name in output.names if name in source.names]
    if not names:
        return False
    try:
        theirs, ours = hash_rows([[each.column(name) for name in names] for each in (source, output)])
    except StatementError:
        return False
    columns = (hash_rows([[source.column(name)]])[0] for name in names)
    once = np.count_nonzero(vectors.occurrences(ours, theirs) == 1)
    return bool(once and once * (sum(map(_bits, columns)) - _bits(theirs)) >= _TELLING)


def _bits(rows: vectors.Words) -> float:
    """The logarithm of the number of different ones."""
    seen = rows[:_SAMPLED]
    return log2(len(seen) - vectors.repeated(seen))
