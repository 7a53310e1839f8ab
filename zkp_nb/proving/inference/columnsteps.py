"""Steps that change columns: from a table towards a frame with the same rows in the same order, each as a hint says."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.direct import infer, tried
from zkp_nb.proving.inference.readtexts import PARSED
from zkp_nb.proving.statements.columns.clip_replace_cast import state_cast
from zkp_nb.proving.statements.columns.flags import FLAGS
from zkp_nb.table import Table

FINER: Final = (12, 6)
"""Digits that means and quotients in between are rounded to, where those of the result do not suffice."""


State = Callable[[BoundTable, BoundTable], Statement | None]


@dataclass(frozen=True)
class Step:
    """The table after it, and what states it about the table before and the table after."""

    after: Table
    state: State


def by_columns(parent: BoundTable, child: BoundTable, hints: Sequence[Claim]) -> Iterator[list[Step]]:
    """The same rows in the same order, each hint changing columns of its own."""
    if parent.table.n_rows != child.table.n_rows:
        return
    told = [each for hint in (*hints, FLAGS, PARSED) for each in _told(hint, parent, child)]
    # One formula is said together with all others, in the last step; by itself only where others build on it.
    formulas = [hint for hint in told if hint.formulas and not hint.steps]
    changes = [hint for hint in told if hint not in formulas]
    steps: list[Step] = []
    table = parent.table
    while digests(table) != digests(child.table):
        taken = (
            _first(table, child, changes) or _finished(table, child, hints) or _first(table, child, formulas)
        )
        if not taken:
            return
        steps += taken
        table = taken[-1].after
    yield steps


def _told(hint: Claim, parent: BoundTable, child: BoundTable) -> Sequence[Claim]:
    """The hint, or the changes that it finds in the tables."""
    try:
        return [hint] if hint.found is None else hint.found(parent, child)
    except (StatementError, TableError):
        return ()


def _first(table: Table, child: BoundTable, hints: Sequence[Claim]) -> list[Step]:
    """The steps of the first hint that brings a table nearer to the child."""
    return next(filter(None, (_changed(table, child, hint) for hint in hints)), [])


def _finished(table: Table, child: BoundTable, hints: Sequence[Claim]) -> list[Step]:
    """One step to the child: types, which need no hint, or formulas and columns left out."""
    cast = with_columns(table, child.table, _differing(table, child.table))
    if _differing(table, cast) and _cast(trial(table, child), trial(cast, child)) is not None:
        return [Step(cast, _cast)]
    last = Step(child.table, lambda before, after: infer(before, after, hints))
    return [last] if last.state(trial(table, child), child) is not None else []


def _changed(table: Table, child: BoundTable, hint: Claim) -> list[Step]:
    """The steps that a hint takes from a table towards the child; none where it does not hold, or changes nothing."""
    after = with_columns(table, child.table, hint.changes, hint.drops)
    if not set(hint.changes) <= set(child.table.names) or digests(after) == digests(table):
        return []
    return next(
        filter(None, (_steps(table, after, child, hint, each) for each in precisions(child, hint))), []
    )


def _steps(table: Table, after: Table, child: BoundTable, hint: Claim, digits: int) -> list[Step]:
    """The same, with what has no last digit rounded to so many in between."""
    start, steps = table, list[Step]()
    for claim in hint.steps or (hint,):
        # A column made for the calculation is left out at once, or in a step of its own.
        for result in (after, with_columns(table, child.table, hint.changes, hint.drops)):
            last = Step(result, stated_by(claim))
            if all_hold(table, child, [last]):
                return [*steps, last] if all_hold(start, child, steps) else []
        made = made_by(table, child, claim, digits)
        if made is None:
            return []
        steps += made
        table = made[-1].after if made else table
    return []


def precisions(child: BoundTable, hint: Claim) -> Sequence[int]:
    """Digits to try: those of the result, so that what is added to a mean shows it as it is; and then more. Where the
    result is no number, or in no column of the frame, only many show what it came of.
    """
    types = [each.type for each in child.table.columns if each.name in hint.changes]
    if "float64" in {each.kind for each in types}:
        return (0,)  # which no exact number becomes
    scales = [each.scale or 0 for each in types if each.kind in ("int", "decimal")]
    if not types and any(each.rounds for each in hint.steps or (hint,)):
        # The values may be spread over other columns.
        return *FINER, max(each.type.scale or 0 for each in child.table.columns)
    finer = FINER if any(each.rounds for each in hint.steps) else ()
    return (*([max(scales)] if scales else []), *finer) or (0,)


def made_by(table: Table, child: BoundTable, claim: Claim, digits: int) -> list[Step] | None:
    """The step of a claim from a table alone, nothing where it changes nothing; None where nobody can say. That
    it holds is looked at once the way to the child is found.
    """
    try:
        before = trial(table, child)
        made = claim.makes(before) if claim.makes else claim.rounds(before, digits) if claim.rounds else None
    except (StatementError, TableError, ValueError, ArithmeticError):  # a guess may name any constant
        return None
    if made is None:
        return None
    after = with_columns(table, Table(table.n_rows, (made,)), [made.name])
    return [] if digests(after) == digests(table) else [Step(after, stated_by(claim))]


def all_hold(table: Table, child: BoundTable, steps: Sequence[Step]) -> bool:
    """Whether each step can be stated, from a table on."""
    for step in steps:
        # Some need a table of groups beside them.
        after = replace(trial(step.after, child), commit=lambda groups, _: trial(groups, child))
        if step.state(trial(table, child), after) is None:
            return False
        table = step.after
    return True


def stated_by(hint: Claim) -> State:
    return lambda before, after: tried(partial(hint.state, replace(after, parents=(before,))))


def _cast(before: BoundTable, after: BoundTable) -> Statement | None:
    return tried(lambda: state_cast(before, after, ()))


def _differing(before: Table, after: Table) -> list[str]:
    """Columns of both with other values."""
    theirs = digests(before)
    return [name for name, digest in digests(after).items() if theirs.get(name, digest) != digest]


def digests(table: Table) -> dict[str, bytes]:
    """What stands for the values of each column."""
    return dict(zip(table.names, table.column_digests, strict=True))


def with_columns(before: Table, after: Table, names: Sequence[str], dropped: Sequence[str] = ()) -> Table:
    """The table before with these columns of the table after, new ones last; without those dropped that it lacks."""
    own = {each.name: each for each in after.columns if each.name in names}
    gone = set(dropped) - set(after.names)
    columns = {each.name: each for each in before.columns if each.name not in gone} | own
    return Table(before.n_rows, tuple(columns.values()))


def trial(table: Table, child: BoundTable) -> BoundTable:
    """A subject to try statements about; tables that differ in their rows alone are different ones."""
    return uncommitted(table, f"{child.name} {id(table):x}", child)
