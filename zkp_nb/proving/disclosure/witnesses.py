"""Proofs that keep private values in a witness table instead of stating them.

The witness table is some rows of a parent, which `rows-of` proves; a join with it then proves the step. The prover
picks those rows, so the result is weak. It says more than `rows-of` alone: the step depends only on the key.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import permutations
from typing import Final

import numpy as np

from zkp_nb.circuits.expressions.formula import And, Compare, Predicate, col, columns_of
from zkp_nb.circuits.expressions.resolved import holds, resolve
from zkp_nb.circuits.expressions.values import present_of
from zkp_nb.circuits.gadgets.matching import active, known_in
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.rows.filters import Filter
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.columnsteps import with_columns
from zkp_nb.proving.inference.direct import infer
from zkp_nb.proving.statements.expressions.values import value_at
from zkp_nb.proving.statements.gadgets.matching import different
from zkp_nb.proving.statements.joins.left import state_looked_up
from zkp_nb.proving.statements.rows.filters import state_filter
from zkp_nb.proving.statements.rows.subsets import state_rows_of
from zkp_nb.table import Table

MAX_FLAGS: Final = 24
"""Flags of one step that are proven one by one. A hidden one takes two entries, and a receipt holds 64."""

Steps = Sequence[Statement]


def with_witness(
    statement: Statement,
    before: BoundTable,
    after: BoundTable,
    parents: Sequence[BoundTable],
    public: Sequence[Predicate],
) -> Steps:
    """Statements without its private constants that lead from its input to its output; empty if there are none.

    Args:
        after: its output, which commits the witness tables.
        parents: the tables that a computed dictionary may have been read from.
        public: the terms of a filter that have no private constant.
    """
    # Imported on first use, here and below: building the classes of plans takes time.
    from zkp_nb.circuits.operations.columns import Flagged, Replace

    try:
        match statement.claimed:
            case Filter(predicate=predicate):
                return _filtered(before, after, predicate, public)
            case Flagged(predicate=predicate, into=into):
                return _flagged(before, after, into, [*dict.fromkeys(columns_of(predicate))])
            case Replace(column=column):
                return _looked_up(before, after, column, [before, *parents])
    except (StatementError, TableError):
        pass
    return ()


def _committed(table: Table, name: str, after: BoundTable) -> BoundTable:
    assert after.commit is not None
    return replace(after.commit(table, f"{after.name}: {name}"), commit=after.commit)


def _witness(
    source: BoundTable, keys: Sequence[str], rows: Mask, after: BoundTable, more: Sequence[str] = ()
) -> tuple[BoundTable, Statement]:
    """One row of a table for each key among some of its rows, and the statement that these are its rows."""
    columns = [source.source.column(name) for name in keys]
    first = different(columns, rows & active(columns))
    if not len(first):
        raise StatementError("No row has a key.")
    witness = _committed(source.table.select([*keys, *more]).take(first), "private values", after)
    return witness, state_rows_of(source, witness)


def _filtered(
    before: BoundTable, after: BoundTable, predicate: Predicate, public: Sequence[Predicate]
) -> Steps:
    """The terms without private constants as a filter, and the others as a semi-join."""
    from zkp_nb.proving.statements.joining import state_semi_join

    steps: list[Statement] = []
    if public and isinstance(predicate, And):
        shown = _all(public)
        between = _committed(before.table.take(_where(before, shown)), "filtered", after)
        steps.append(state_filter(before, between, shown))
        before, predicate = between, _all([each for each in predicate.terms if each not in public])
    keys, keep = [*dict.fromkeys(columns_of(predicate))], _where(before, predicate)
    # A row with a null in its key matches nothing, so only an anti join can keep it.
    anti = bool((keep & ~active([before.source.column(name) for name in keys])).any())
    witness, chosen = _witness(before, keys, keep != anti, after)
    return [*steps, chosen, state_semi_join(before, witness, after, keys, keys, anti)]


def _all(terms: Sequence[Predicate]) -> Predicate:
    return terms[0] if len(terms) == 1 else And(op="and", terms=tuple(terms))


def _where(table: BoundTable, predicate: Predicate) -> Mask:
    return holds(resolve(predicate, table.source), table.table.n_rows)


def _flagged(before: BoundTable, after: BoundTable, into: str, keys: Sequence[str]) -> Steps:
    from zkp_nb.proving.statements.joining import state_key_flagged

    flags = after.table.column(into).data[0].astype(np.bool_)
    anti = bool((flags & ~active([before.source.column(name) for name in keys])).any())
    witness, chosen = _witness(before, keys, flags != anti, after)
    return [chosen, state_key_flagged(before, witness, after, into, keys, keys, anti=anti)]


def _looked_up(before: BoundTable, after: BoundTable, column: str, tables: Sequence[BoundTable]) -> Steps:
    """A left join with rows of a table that has, in two of its columns, every pair of an old and a new value."""
    from zkp_nb.proving.statements.computing import state_derive

    old, new = before.source.column(column), after.source.column(column)
    pairs = (
        (table, key, value)
        for table in tables
        for key, value in permutations(table.source.columns, 2)
        if (key.family, value.family) == (old.family, new.family)
    )
    for table, key, value in pairs:
        if known_in([old, new], [key, value])[present_of(new)].all():
            witness, chosen = _witness(
                table, [key.name], known_in([key, value], [old, new]), after, [value.name]
            )
            # A join keeps its key, so the new values get a column of their own first.
            into = f"{column}, new"
            columns = (*before.table.columns, replace(after.table.column(column), name=into))
            joined = _committed(Table(before.table.n_rows, columns), "joined", after)
            return [
                chosen,
                state_looked_up(before, witness, joined, [column], [key.name], value.name, into),
                state_derive(joined, after, {column: col(into).formula}),
            ]
    return ()


def hidden_flags(
    parent: BoundTable, child: BoundTable, hidden: Sequence[str], hints: Sequence[Claim]
) -> Steps:
    """Flags that are added one by one, as `get_dummies` makes them, where some are of private values.

    A flag of a label is stated with it; the caller still has to judge that label.
    """
    from zkp_nb.proving.statements.computing import state_flagged

    new = [each for each in child.table.columns if each.name not in parent.table.names]
    keys = {each.name: _flag_of(parent, each) for each in new}
    flags = {name: key for name, key in keys.items() if key is not None}
    if parent.table.n_rows != child.table.n_rows or not {*hidden} & {*flags} or len(flags) > MAX_FLAGS:
        return ()
    steps: list[Statement] = []
    before = parent
    try:
        for number, (name, key) in enumerate(flags.items(), 1):
            table = with_columns(before.table, child.table, [name])
            after = _committed(table, f"flag {number}", child)
            if name in hidden:
                steps += _flagged(before, after, name, [key])
            else:
                row = int(table.column(name).data[0].argmax())
                value = value_at(parent.source.column(key), row)
                steps.append(state_flagged(before, after, name, Compare(op="==", column=key, value=value)))
            before = after
    except (StatementError, TableError):
        return ()
    last = infer(before, child, hints)
    return [*steps, last] if last is not None else ()


def _flag_of(parent: BoundTable, flag: Column) -> str | None:
    """The column of which a flag marks exactly the rows with one value; of several, the one with the fewest values."""
    cells = flag.data[0]
    if (
        len(cells) != parent.table.n_rows
        or cells.ndim != 1
        or not np.isin(cells, (0, 1)).all()
        or not cells.any()
    ):
        return None
    marked, found = cells.astype(np.bool_), []
    for column in parent.source.columns:
        (hashes,) = hash_rows([[column]])
        if np.array_equal(hashes == hashes[marked.argmax()], marked):
            found.append((len(np.unique(hashes)), column.name))
    return min(found)[1] if found else None
