"""How a table came from another one in several steps that one cell took at once.

`loans[loans.age >= 18].assign(total=...)` is a filter and then a calculation; no statement says both. The
table between them is made again from the two that are known, committed, and each step is proven.
Only steps that hints suggest, or that every group-by takes, are tried, and each is checked against the data like any
other.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain, islice, product
from typing import Final

import numpy as np

from zkp_nb.circuits.expressions.formula import Predicate, columns_of
from zkp_nb.circuits.expressions.resolved import holds, literals, resolve
from zkp_nb.circuits.groups.pivoting import Pivot
from zkp_nb.circuits.groups.tables import GroupTable
from zkp_nb.circuits.groups.unstacking import Unstack
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.rows.subsets import RowsOf
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import ColumnMissing, StatementError, StatementFalse, TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.cells.vectors import argsort, occurrences
from zkp_nb.proving.bound_table import BoundTable, source_of, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.columnsteps import (
    Step,
    all_hold,
    by_columns,
    digests,
    made_by,
    precisions,
    stated_by,
    trial,
    with_columns,
)
from zkp_nb.proving.inference.direct import infer, spellings, tried
from zkp_nb.proving.inference.origin import side_by_side, strongest
from zkp_nb.proving.inference.totals import Total, grouped_by, state_totals
from zkp_nb.proving.statements.columns.scaling import scaled_column, state_scaled
from zkp_nb.proving.statements.rows.filters import state_filter
from zkp_nb.proving.statements.rows.nulls import state_drop_nulls
from zkp_nb.proving.statements.rows.subsets import state_rows_of
from zkp_nb.table import Table

MAX_PARENTS: Final = 4
"""Parents that are tried: those with most of the columns, the likeliest first."""

NO_STATEMENT: Final = "No statement of the catalogue was found to hold between the frames."
TOTALS_OF_ALL: Final = (
    " If its one row holds totals, prove them as facts of the frame that they are of, as in "
    'df.zkp.prove(zkp.sum("price")).'
)

_Way = Callable[[BoundTable, BoundTable, Sequence[Claim]], Iterator[list[Step]]]
"""Steps that may lead from a parent to a child, by what hints say."""


def path(subject: BoundTable, hints: Sequence[Claim] = ()) -> tuple[Statement, ...]:
    """The strongest statement about where a table came from, or several, one after the other.

    Tables in between are committed by `subject.commit`, under the subject's name and "step 1" and so on.
    Empty where the catalogue holds nothing.
    """
    read = [_beside] if hints else []  # without code any tables may have as many rows
    statement = strongest(subject, hints)
    ways: list[_Way] = []
    if statement is None:
        ways = [by_columns, _selected, _joined, _in_order, _rearranged, _totalled, *read]
    elif statement.strength >= RowsOf.strength:
        # The greatest values of groups may happen to be rows, and code may say which.
        ways = [_totalled, _in_order, *read]
    if subject.commit is not None:
        names = set(subject.table.names)
        likeliest = sorted(subject.parents, key=lambda each: len(names - set(each.table.names)))
        for parent, way in product(likeliest[:MAX_PARENTS], ways):
            for steps in way(parent, subject, hints):
                if statement is not None and steps[-1].state is _chosen:
                    continue
                found = _committed(parent, subject, steps)
                if found:
                    return found
    return () if statement is None else (statement,)


def why_none(subject: BoundTable, hints: Sequence[Claim] = ()) -> str:
    """Why nothing is proven of where a table came from, and what would help: what the first hint that fits no table
    complains of.
    """
    known = {digest for parent in subject.parents for digest in parent.table.column_digests}
    new = {name for name, digest in digests(subject.table).items() if digest not in known}
    alike = [each for each in subject.parents if each.table.n_rows == subject.table.n_rows]
    commit = partial(uncommitted, like=subject)
    for hint in hints if alike else ():
        if hint.changes and new.issuperset(hint.changes) and not hint.steps:
            parent = max(alike, key=lambda each: subject.likeness[each.dataset_id])
            # What the hint does not speak of is no fault of it.
            after = with_columns(parent.table, subject.table, hint.changes, hint.drops)
            try:
                hint.state(replace(commit(after, subject.name), parents=(parent,), commit=commit))
            except (StatementFalse, ColumnMissing):
                continue  # say how many rows differ, or that the parent is not what the code speaks of
            except (StatementError, TableError) as error:
                return f"{error.what} {error.todo}".strip()
    for parent in subject.parents:
        if by := _with_a_null_group(parent, subject):
            names = ", ".join(map(repr, by))
            return f"Rows without a key belong to no group here. Leave them out before: drop_nulls({names})."
    why = NO_STATEMENT
    if subject.table.n_rows == 1 and any(each.table.n_rows > 1 for each in subject.parents):
        return why + TOTALS_OF_ALL
    return why


def _with_a_null_group(parent: BoundTable, child: BoundTable) -> Sequence[str]:
    """The key by which the child may be the parent, grouped, where rows without one are a group, too, as in polars."""
    if child.table.n_rows >= parent.table.n_rows:
        return ()
    full = _without_nulls(child, [name for name in child.table.names if name in parent.table.names])
    return () if full is None else next(grouped_by(parent, trial(full.after, child)), ())


def _committed(parent: BoundTable, child: BoundTable, steps: Sequence[Step]) -> tuple[Statement, ...]:
    """The steps between tables that are committed; nothing where one does not hold after all."""
    assert child.commit is not None
    statements: list[Statement] = []
    before = parent
    for number, step in enumerate(steps, 1):
        after = child
        if number < len(steps):
            same = step.after.digest == before.table.digest  # a fact about it
            after = before if same else child.commit(step.after, f"{child.name}, step {len(statements) + 1}")
        statement = step.state(before, replace(after, commit=child.commit))
        if statement is None:
            return ()
        # What is said of the table after it besides has an entry of its own.
        statements += statement.parts
        before = after
    return tuple(statements)


def _selected(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """Rows of the parent, and then columns calculated from those that are left."""
    made = {name for hint in hints for name in hint.changes}
    kept = [name for name in child.table.names if name in parent.table.names and name not in made]
    if not made or not kept or len(kept) == len(child.table.names):
        return
    between = child.table.select(kept)
    first = Step(between, lambda before, after: strongest(replace(after, parents=(before,)), hints))
    chosen = first.state(parent, trial(between, child))
    if chosen is not None and not _says_less(chosen, made, hints):
        for steps in by_columns(trial(between, child), child, hints):
            yield [first, *steps]


def _says_less(chosen: Statement, made: Collection[str], hints: Sequence[Claim]) -> bool:
    """Whether rows were chosen by a column that is made first, as ranks are: those that are left know it as well."""
    by_made = (
        not set(made).isdisjoint(columns_of(hint.predicate)) for hint in hints if hint.predicate is not None
    )
    return isinstance(chosen, RowsOf) and any(by_made)


def _rearranged(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """Rows of the parent, or all in another order, and then columns changed that it has: what looks at other rows is
    mostly made of sorted ones.
    """
    made = {name for hint in hints for name in hint.changes}
    kept = [name for name in child.table.names if name in parent.table.names and name not in made]
    if not kept or made.isdisjoint(parent.table.names) or parent.table.n_rows < child.table.n_rows:
        return
    try:
        theirs, ours = hash_rows(
            [[source_of(each).column(name) for name in kept] for each in (parent, child)]
        )
    except (StatementError, TableError):
        return
    if np.array_equal(theirs, ours):
        return
    before, after = argsort(theirs), argsort(ours)
    found = ours[after]
    # Of equal rows each is taken once.
    nth = np.arange(len(found)) - np.searchsorted(found, found)
    places = np.searchsorted(theirs[before], found) + nth
    if int(places.max()) >= len(before) or (theirs[before][places] != found).any():
        return
    rows = np.empty_like(after)
    rows[after] = before[places]
    first = Step(
        parent.table.take(rows), lambda before, after: strongest(replace(after, parents=(before,)), hints)
    )
    chosen = first.state(parent, trial(first.after, child))
    if chosen is not None and not _says_less(chosen, made, hints):
        for steps in by_columns(trial(first.after, child), child, hints):
            yield [first, *steps]


def _joined(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """Some columns of the parent, and then a join: `loans.merge(states, on="state")[["state", "zone"]]`."""
    others = [each for each in child.parents if each.dataset_id != parent.dataset_id]
    kept = [name for name in parent.table.names if name in child.table.names]
    if not others or not 0 < len(kept) < min(len(parent.table.names), len(child.table.names)):
        return
    between = parent.table.select(kept)

    def join(before: BoundTable, after: BoundTable) -> Statement | None:
        return strongest(replace(after, parents=(before, *others)), hints)

    if join(trial(between, child), child) is not None:
        yield [Step(between, lambda before, after: infer(before, after)), Step(child.table, join)]


def _beside(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """The columns of other tables beside those of the parent, row by row, and then what the code makes of both."""
    others = [each for each in child.parents if each.table.n_rows == parent.table.n_rows]
    columns: dict[str, Column] = {}
    for column in chain(*(each.table.columns for each in (parent, *others))):
        columns.setdefault(column.name, column)
    if len(columns) == len(parent.table.names):
        return
    together = Table(parent.table.n_rows, tuple(columns.values()))
    first = Step(together, lambda before, after: side_by_side(replace(after, parents=(before, *others))))
    start = trial(together, child)

    def rest(before: BoundTable, after: BoundTable) -> Statement | None:
        return strongest(replace(after, parents=(before,)), hints)

    found = rest(start, child)
    if found is not None:
        yield [first, Step(child.table, _chosen if found.kind == "rows-of" else rest)]
    for way in (by_columns, _in_order):
        for steps in way(start, child, hints):
            yield [first, *steps]


def _in_order(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """What the code names, made again from the parent on, the oldest first; and then one statement, or columns.

    Which hints are older than the parent nobody knows, so that each is taken for the first one. Of rows chosen nobody
    says how only where nothing else holds.
    """
    weak = []
    # Where rows are as many, columns were looked at already: what remains is another order of all.
    shortest = max(1, len(hints)) if child.table.n_rows == parent.table.n_rows else 1
    for size in range(len(hints), shortest - 1, -1):
        first, *others = reversed(hints[:size])
        started = _remade(parent.table, child, first)
        for steps in chain.from_iterable(_further(start, child, others) for start in started):
            for way in _ended(parent, steps, child, hints):
                if not all_hold(parent.table, child, steps):
                    break
                if way and way[-1].state is _chosen:
                    weak.append([*steps, *way])
                else:
                    yield [*steps, *way]
    yield from weak


def _further(steps: list[Step], child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """Some steps and those of hints after them, in each precision."""
    if not hints:
        yield steps
        return
    for more in _remade(steps[-1].after, child, hints[0]) or [[]]:
        yield from _further([*steps, *more], child, hints[1:])


def _ended(
    parent: BoundTable, steps: Sequence[Step], child: BoundTable, hints: Sequence[Claim]
) -> Iterable[list[Step]]:
    """What is left after some steps: nothing, one statement, changes of columns, or totals."""
    *earlier, last = [parent.table, *(step.after for step in steps)]
    before = trial(last, child)
    if digests(last) == digests(child.table):
        return [[]]
    # Many statements are about rows in any order, some leave columns out: the last one may hold of the child itself.
    if {*last.names} >= {*child.table.names} and steps[-1].state(trial(earlier[-1], child), child):
        return [[]]

    def rest(before: BoundTable, after: BoundTable) -> Statement | None:
        # What the code says was tried on the other parents before; those may have been joined.
        alone = strongest(replace(after, parents=(before,)), hints)
        others = [each for each in child.parents if each.dataset_id != before.dataset_id]
        return alone if alone or not others else strongest(replace(after, parents=(before, *others)))

    found = rest(before, child)
    if found is None:
        return chain(by_columns(before, child, hints), _totalled(before, child, hints))
    return [[Step(child.table, _chosen if found.kind == "rows-of" else rest)]]


def _chosen(before: BoundTable, after: BoundTable) -> Statement | None:
    return tried(lambda: state_rows_of(before, after))


def _remade(table: Table, child: BoundTable, hint: Claim) -> list[list[Step]]:
    """The steps of a hint from a table on; nothing where it changes nothing, or nobody can say what it does."""
    for predicate in spellings(hint.predicate):
        step = _rows(table, child, predicate)
        if step is not None:
            return [[step]]
    ways = filter(None, (_made_alone(table, child, hint, digits) for digits in precisions(child, hint)))
    # How many digits a column has that the child lacks, only what follows tells.
    return [*ways] if {*hint.changes}.isdisjoint(child.table.names) else [*islice(ways, 1)]


def _made_alone(table: Table, child: BoundTable, hint: Claim, digits: int) -> list[Step]:
    """The steps of changes of columns; nothing where nobody can say what one of them does."""
    steps: list[Step] = []
    for claim in hint.steps or (hint,):
        made = made_by(table, child, claim, digits)
        if made is None:
            return []
        steps += made
        table = made[-1].after if made else table
    return steps


def _totalled(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """Groups with their shares; or nulls dropped, which a group-by passes over, and then totals of any kind."""
    if child.table.n_rows >= parent.table.n_rows:
        return

    def totals(before: BoundTable, after: BoundTable) -> Statement | None:
        said = (stated_by(hint)(before, after) for hint in hints)
        found = next((each for each in said if isinstance(each, (GroupTable, Pivot, Unstack))), None)
        return found or tried(lambda: state_totals(before, after))

    yield from _shared(parent, child)
    for by in grouped_by(parent, child):
        for names in (by, child.table.names):
            first = _without_nulls(parent, [name for name in names if name in parent.table.names])
            if first is not None:
                start = trial(first.after, child)
                if totals(start, child) is not None:
                    yield [first, Step(child.table, totals)]
                for steps in _shared(start, child):
                    yield [first, *steps]


def _without_nulls(parent: BoundTable, names: Sequence[str]) -> Step | None:
    """The rows without nulls in these columns, where there are some of either kind."""
    columns = (each for each in parent.table.columns if each.name in names)
    nulls = {each.name: each.null for each in columns if each.null is not None and each.null.any()}
    if not nulls or (missing := np.logical_or.reduce([*nulls.values()])).all():
        return None
    rows = parent.table.take(~missing)
    complete = Table(
        rows.n_rows, tuple(each.never_null() if each.name in nulls else each for each in rows.columns)
    )
    return Step(complete, lambda before, after: tried(partial(state_drop_nulls, before, after, [*nulls])))


def _shared(parent: BoundTable, child: BoundTable) -> Iterator[list[Step]]:
    """The sizes of groups, and then these divided by the number of the parent's rows, which everybody sees."""
    by = [name for name in child.table.names if name in parent.table.names]
    shares = [each for each in child.table.columns if each.name not in by]
    if not by or [each.type.kind for each in shares] != ["decimal"]:
        return
    (share,) = shares
    try:
        before, after = hash_rows([[source_of(each).column(key) for key in by] for each in (parent, child)])
    except (StatementError, TableError):
        return
    sizes = Column.of(share.name, ColumnType.integer(), (occurrences(after, before).astype(np.int64),), None)
    between = with_columns(child.table, Table(child.table.n_rows, (sizes,)), [share.name])
    digits = share.type.scale or 0
    divided = scaled_column(share.name, None, divide=parent.table.n_rows, digits=digits, rule="nearest")
    first = Step(between, lambda before, after: tried(lambda: state_totals(before, after, [Total("size")])))
    last = Step(child.table, lambda before, after: tried(lambda: state_scaled(before, after, [divided])))
    start = trial(between, child)
    if last.state(start, child) is not None and first.state(parent, start) is not None:
        yield [first, last]


def _rows(table: Table, child: BoundTable, predicate: Predicate) -> Step | None:
    """The rows that satisfy a predicate, where it can be asked and some do, but not all."""
    before = trial(table, child)
    try:
        source = source_of(before)
        keep = holds(resolve(literals(predicate, source), source), table.n_rows)
    except (StatementError, TableError):
        return None
    if not 0 < int(np.count_nonzero(keep)) < len(keep):
        return None
    step = Step(table.take(keep), lambda before, after: tried(lambda: state_filter(before, after, predicate)))
    return step if step.state(before, trial(step.after, child)) is not None else None
