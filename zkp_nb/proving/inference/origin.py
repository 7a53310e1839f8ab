"""The single-step search: finds the one operation that derives a table from its parents.

It tries only what the data determine. Constants, bounds and dictionaries come from hints: a guess could be a cell.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from itertools import combinations, islice

from zkp_nb.circuits.joins.left import InnerJoin, LeftJoin
from zkp_nb.circuits.joins.outer import OuterJoin, RightJoin
from zkp_nb.circuits.rows.concat import MAX_TABLES, Concat
from zkp_nb.circuits.rows.filters import Filter
from zkp_nb.circuits.rows.hconcat import SideBySide
from zkp_nb.circuits.rows.subsets import RowsOf
from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.direct import infer, tried
from zkp_nb.proving.inference.totals import state_totals
from zkp_nb.proving.statements.columns.flags import one_hot_claims
from zkp_nb.proving.statements.columns.parsing import Asked, became_values, state_parsed
from zkp_nb.proving.statements.joins.left import repeats, state_join, taken_from
from zkp_nb.proving.statements.joins.outer import state_keeping_join
from zkp_nb.proving.statements.rows.anti_join_rows import state_without
from zkp_nb.proving.statements.rows.concat import state_append, state_concat
from zkp_nb.proving.statements.rows.hconcat import state_side_by_side
from zkp_nb.proving.statements.rows.labelled_concat import state_labelled
from zkp_nb.proving.statements.rows.melting import state_long
from zkp_nb.proving.statements.rows.nulls import state_drop_nulls

MAX_CONCATENATED = 4
MAX_LOOKED_AT = 8
MAX_JOINED = 16
"""Parents that are tried together, and pairs of them: the likeliest of those whose names and rows fit."""


def strongest(subject: BoundTable, hints: Sequence[Claim] = ()) -> Statement | None:
    """The strongest statement about where a table came from; None if none holds.

    Args:
        subject: the table, with the tables it may have come from.
        hints: claims to try; each is checked against the data.
    """
    best: Statement | None = None
    for parent in subject.parents:
        best = _best([best, infer(parent, subject, hints)])
        if best is not None and best.kind == "derive":
            return best
    best = _best([best, *(_hinted(subject, hint) for hint in hints)])
    # Filtered rows may equal the minima of their groups by coincidence.
    chosen = any(hint.predicate is not None for hint in hints)
    chosen = chosen or (best is not None and best.strength < RowsOf.strength)
    for parent in subject.parents:
        # A hinted filter beats what the data only happen to allow, such as dropped nulls.
        if best is None or best.strength > Filter.strength:
            best = _best([best, _changed(parent, subject, totals=not chosen)])
    if best is None or best.strength > LeftJoin.strength:
        best = _best([best, *_joined(subject, best)])
    if best is None or best.strength > SideBySide.strength:
        best = _best([best, side_by_side(subject)])
    if best is None or best.strength > Concat.strength:
        best = _best([best, _concatenated(subject)])
    return best or _best([*_joined(subject, None, reduced=True)])


def _best(found: Sequence[Statement | None]) -> Statement | None:
    """The strongest; of equal ones the first, so that hints go before guesses."""
    return min(filter(None, found), key=lambda statement: statement.strength, default=None)


def _hinted(subject: BoundTable, hint: Claim) -> Statement | None:
    """The statement of a hint, if it holds and is a step and not a fact."""
    for parent in subject.parents:  # one at a time, since ranking their errors takes time
        statement = tried(partial(hint.state, replace(subject, parents=(parent,))))
        if statement is not None:
            return statement if subject.dataset_id in statement.outputs else None
    return None


def _changed(parent: BoundTable, child: BoundTable, *, totals: bool) -> Statement | None:
    """A change of one parent that needs no constant.

    Args:
        totals: look for totals of groups, too.
    """
    before, after = parent.table.n_rows, child.table.n_rows
    theirs, ours = set(parent.table.names), set(child.table.names)
    if after > before:
        return tried(lambda: (state_append if ours <= theirs else state_long)(parent, child))
    if after == before:
        # Aggregates are not tried: each group would have one row.
        if ours <= theirs:
            from zkp_nb.proving.statements.computing import state_cast

            return tried(lambda: state_cast(parent, child, ())) or _parsed(parent, child)
        claims = one_hot_claims(parent, child)
        return (
            tried(partial(claims[0].state, replace(child, parents=(parent,)))) if len(claims) == 1 else None
        )
    from zkp_nb.proving.statements.selecting import state_drop_duplicates

    changed = tried(lambda: state_drop_duplicates(parent, child, ())) if ours == theirs else None
    changed = changed or _without_nulls(parent, child)
    if changed or not totals:
        return changed
    return tried(lambda: state_totals(parent, child))


def _parsed(parent: BoundTable, child: BoundTable) -> Statement | None:
    """Strings that became numbers or dates. Their inferred formats and wide bounds show no cell."""
    names = became_values(parent, child)
    columns = (Asked(name, name).of(parent, child) for name in names)
    return tried(lambda: state_parsed(parent, child, [*columns])) if names else None


def _without_nulls(parent: BoundTable, child: BoundTable) -> Statement | None:
    """Rows dropped for nulls in any column, or in those that have none left."""
    nullable = [each.name for each in parent.table.columns if each.null is not None and each.null.any()]
    if not nullable:
        return None
    filled = [name for name in nullable if name in child.table.names and not _nulls(child, name)]
    for names in (nullable, filled, *([name] for name in filled)):
        if names:
            statement = tried(partial(state_drop_nulls, parent, child, names))
            if statement is not None:
                return statement
    return None


def _nulls(subject: BoundTable, name: str) -> bool:
    null = subject.table.column(name).null
    return null is not None and bool(null.any())


def _joined(
    child: BoundTable, best: Statement | None, *, reduced: bool = False
) -> Iterator[Statement | None]:
    """Joins of two parents, on the columns that both have. A `reduced` one lacks columns of the left parent."""
    if child.commit is None:
        return
    selected = best.inputs if best is not None and best.kind == "rows-of" else ()
    for left, right, on in islice(_pairs(child, selected, reduced=reduced), MAX_JOINED):
        from zkp_nb.proving.statements.joining import state_many_join, state_semi_join

        if set(child.table.names) <= set(left.table.names):
            # A selection by another table's keys says more than that it is one.
            without = _without(left, right, child)
            yield without
            for anti in (False, True) if without is None else ():
                yield tried(partial(state_semi_join, left, right, child, on, on, anti))
        else:
            found = [
                tried(partial(state_join, cls, left, right, child, on, on))
                for cls in (LeftJoin, InnerJoin)
                if child.table.n_rows <= left.table.n_rows
            ]
            if not any(found) and child.table.n_rows <= left.table.n_rows + right.table.n_rows:
                found += [
                    tried(partial(state_keeping_join, keeping, left, right, child, on, on))
                    for keeping in (RightJoin, OuterJoin)
                ]
            yield from found
            many = not any(found) and repeats(left, on) and repeats(right, on)
            for keeps_left in (False, True) if many else ():
                yield tried(partial(state_many_join, left, right, child, on, on, keeps_left=keeps_left))


def _pairs(
    child: BoundTable, selected: Sequence[str], *, reduced: bool
) -> Iterator[tuple[BoundTable, BoundTable, tuple[str, ...]]]:
    """Parents that may have been joined, by their names and rows alone, and their keys.

    Args:
        selected: datasets that the child is known to be rows of; only those are joined for their rows.
    """
    names = child.table.names

    @cache  # of hundreds of parents, most have the columns of others
    def keys(ours: tuple[str, ...], theirs: tuple[str, ...]) -> Sequence[tuple[str, ...]]:
        taken = taken_from(names, ours, theirs)
        if len(taken) < len(names):
            return ()
        selection = {*names} <= {*ours}
        missing = set() if selection else {*ours} - {column for column, _ in taken.values()}
        on = tuple(name for name in ours if name in theirs and name in names)
        return [on] if on and bool(missing) == reduced else []

    for left in child.parents:
        chosen = left.dataset_id in selected and child.table.n_rows <= left.table.n_rows
        if {*names} <= {*left.table.names} and not chosen:
            continue
        for right in child.parents:
            if right is not left:
                yield from ((left, right, each) for each in keys(left.table.names, right.table.names))


def _without(left: BoundTable, right: BoundTable, child: BoundTable) -> Statement | None:
    """What an earlier table of the same columns leaves of the left one: a test set without the training rows."""
    same = set(left.table.names) == set(right.table.names) == set(child.table.names)
    if not same or right.record.created > child.record.created:
        return None
    return tried(lambda: state_without(left, right, child))


def side_by_side(child: BoundTable) -> Statement | None:
    """Parents that together have all columns of the child, row by row; each time the one with most of the rest."""
    missing = {*child.table.column_digests}
    fitting = [each for each in child.parents if each.table.n_rows == child.table.n_rows]
    chosen: list[BoundTable] = []
    while missing and fitting and len(chosen) < MAX_TABLES:
        chosen.append(max(fitting, key=lambda each: len(missing.intersection(each.table.column_digests))))
        if missing.isdisjoint(chosen[-1].table.column_digests):
            return None
        missing.difference_update(chosen[-1].table.column_digests)
    first = {digest: at for at, digest in reversed([*enumerate(child.table.column_digests)])}
    chosen.sort(key=lambda each: min(first.get(digest, len(first)) for digest in each.table.column_digests))
    return None if missing else tried(partial(state_side_by_side, chosen, child))


def _concatenated(child: BoundTable) -> Statement | None:
    """Parents whose rows are as many as the child's together; the child may have a column that none of them has."""
    known = {name for each in child.parents for name in each.table.names}
    new = [name for name in child.table.names if name not in known]
    names = set(child.table.names) - set(new[:1])
    state = partial(state_labelled, into=new[0], named=False) if new else state_concat
    fitting = [
        each
        for each in child.parents
        if each.table.n_rows < child.table.n_rows and names <= set(each.table.names)
    ][:MAX_LOOKED_AT]
    # Parents come the newest first; tables are put together the oldest first.
    for size in range(2, MAX_CONCATENATED + 1):
        for chosen in combinations(fitting[::-1], size):
            if sum(each.table.n_rows for each in chosen) == child.table.n_rows:
                found = [tried(partial(state, order, child)) for order in (chosen, chosen[::-1])]
                together = [each for each in found if each is not None]
                if together:
                    return max(together, key=lambda each: not isinstance(each, Concat) or each.ordered)
    return None
