"""The part of the search that compares a table with one parent, by its rows and columns.

Strongest first: the same rows in the same order, with columns selected, renamed or calculated; the same rows in any
order; a filter by a hinted predicate; a selection of rows.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from functools import partial
from itertools import islice, product

from zkp_nb.circuits.expressions.formula import (
    And,
    BinaryComparison,
    Compare,
    Formula,
    IsNull,
    Not,
    Or,
    Predicate,
    Reference,
    columns_of,
)
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.statements.rows.filters import state_filter
from zkp_nb.proving.statements.rows.subsets import state_rows_of, state_same_rows


def infer(parent: BoundTable, child: BoundTable, hints: Sequence[Claim] = ()) -> Statement | None:
    """The strongest statement that holds between two tables; None if none does.

    Args:
        hints: claims to try; their predicates and formulas are checked against the data.
    """
    if child.table.n_rows > parent.table.n_rows:
        return None
    if child.table.n_rows == parent.table.n_rows:
        for formulas in _formulas(parent, child, hints):
            from zkp_nb.proving.statements.computing import state_derive

            statement = tried(partial(state_derive, parent, child, formulas))
            if statement is not None:
                return statement
        return tried(lambda: state_same_rows(parent, child))
    if not set(child.table.names) <= set(parent.table.names):
        return None
    selection = tried(lambda: state_rows_of(parent, child))
    if selection is None:
        return None
    for hint in hints:
        for predicate in spellings(hint.predicate):
            statement = tried(partial(state_filter, parent, child, predicate))
            if statement is not None:
                return statement
    return selection


def _formulas(
    parent: BoundTable, child: BoundTable, hints: Sequence[Claim]
) -> Iterator[Mapping[str, Formula]]:
    """A few choices of formulas for the child's columns: the parent's columns with their values, or hinted ones."""
    digests = dict(zip(parent.table.names, parent.table.column_digests, strict=True))
    options: list[Sequence[Formula]] = []
    for name, digest in zip(child.table.names, child.table.column_digests, strict=True):
        same = [Reference(op="column", name=each) for each, theirs in digests.items() if theirs == digest]
        hinted = [hint.formulas[name] for hint in hints if name in hint.formulas]
        options.append([_meant(name, same, hints)] if same else hinted)
    return (dict(zip(child.table.names, choice, strict=True)) for choice in islice(product(*options), 8))


def _meant(name: str, same: Sequence[Reference], hints: Sequence[Claim]) -> Reference:
    """Of columns with the same values that of the same name, else the one that a hint names."""
    said = [hint.formulas.get(name) for hint in hints]
    return min(same, key=lambda each: (each.name != name, each not in said))


def spellings(predicate: Predicate | None) -> list[Predicate]:
    """The predicate, and as pandas would understand it: its `!=` holds for a missing value."""
    if predicate is None:
        return []
    other = _with_missing(predicate)
    return [predicate] if other == predicate else [predicate, other]


def _with_missing(predicate: Predicate) -> Predicate:
    match predicate:
        case Compare(op="!=", column=column):
            return predicate | IsNull(op="null", column=column)
        case BinaryComparison(sign="!="):
            names = dict.fromkeys(columns_of(predicate))
            return Or(op="or", terms=(predicate, *(IsNull(op="null", column=name) for name in names)))
        case And(terms=terms) | Or(terms=terms):
            return predicate.model_copy(update={"terms": tuple(map(_with_missing, terms))})
        case Not(term=term):
            return predicate.model_copy(update={"term": _with_missing(term)})
    return predicate


_veto: ContextVar[Callable[[Statement], bool]] = ContextVar("veto", default=lambda statement: False)


@contextmanager
def vetoing(is_vetoed: Callable[[Statement], bool]) -> Iterator[None]:
    """Makes every search within the block pass over some statements, as if they did not hold."""
    token = _veto.set(is_vetoed)
    try:
        yield
    finally:
        _veto.reset(token)


def tried(state: Callable[[], Statement]) -> Statement | None:
    """The statement, None where it does not hold, cannot be made or is vetoed."""
    try:
        statement = state()
    except StatementError, TableError:
        return None
    return None if _veto.get()(statement) else statement
