"""Claims about joins."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Literal

from zkp_nb.circuits.joins.left import InnerJoin, Join, LeftJoin
from zkp_nb.circuits.joins.outer import OuterJoin, RightJoin
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import (
    Claim,
    Compared,
    Keys,
    call,
    column_names,
    first_that_holds,
    of_a_parent,
    resolved,
)
from zkp_nb.proving.statements.joins.asof import state_asof_join
from zkp_nb.proving.statements.joins.disjoint import state_disjoint_keys
from zkp_nb.proving.statements.joins.outer import state_any_join


def left_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the left join of its parent with `right`.

    Args:
        right: the other frame or dataset. In a left or inner join, its keys may repeat.
        on: key columns of the parent.
        right_on: key columns of `right`; by default those with the same names.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "price": [10, 20, 60]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop", how="left")
        >>> out.zkp.prove(zkp.left_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("left_join", LeftJoin, "left", right, on, right_on)


def inner_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the inner join of its parent with `right`. The arguments are those of `left_join`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "price": [10, 20, 60]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop")
        >>> out.zkp.prove(zkp.inner_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("inner_join", InnerJoin, "inner", right, on, right_on)


def right_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the right join of its parent with `right`. The arguments are those of `left_join`.

    Use it also for a one-to-many left join: `customers.merge(orders, on="id", how="left")` is `right_join(customers,
    "id")` with the parent `orders`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "item": ["tea", "jam", "tea"]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop", how="right")
        >>> out.zkp.prove(zkp.right_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("right_join", RightJoin, "right", right, on, right_on)


def outer_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the full outer join of its parent with `right`. See `left_join` for the arguments.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "item": ["tea", "jam", "tea"]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop", how="outer")
        >>> out.zkp.prove(zkp.outer_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("outer_join", OuterJoin, "full", right, on, right_on)


def asof_join(
    right: object,
    on: str,
    by: Keys = (),
    *,
    right_on: str | None = None,
    right_by: Keys | None = None,
    direction: Literal["backward", "forward"] = "backward",
    tolerance: object = None,
    allow_exact_matches: bool = True,
) -> Claim:
    """Claims an as-of join: each row of the parent gets the latest row of `right` that is not later, or nulls.

    Args:
        right: the other frame or dataset.
        on: the time or numeric column to match on.
        by: key columns that must be equal in both rows.
        right_on, right_by: the corresponding columns of `right`; by default those with the same names.
        direction: "forward" matches the first row that is not earlier.
        tolerance: the largest distance between matched rows.
        allow_exact_matches: whether a row with the same time matches.

    Examples:
        >>> df = pd.DataFrame({"time": [2, 5, 9]})
        >>> quotes = pd.DataFrame({"time": [1, 4], "price": [10, 20]})
        >>> out = pd.merge_asof(df, quotes, on="time")
        >>> out.zkp.prove(zkp.asof_join(quotes, "time"), parents=df).status
        'proven'
    """
    ours = (*column_names(by), on)
    theirs = (*column_names(by if right_by is None else right_by), right_on or on)
    if len(ours) != len(theirs):
        raise StatementError("The two tables of the as-of join have different numbers of key columns.")
    state = partial(
        state_asof_join,
        on=ours,
        right_on=theirs,
        forward=direction == "forward",
        exact=allow_exact_matches,
        tolerance=tolerance,
    )
    return _with_parent(call("asof_join", on=on, by=by, direction=direction), right, state)


def semi_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame has the rows of its parent whose key occurs in `right`.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3]})
        >>> members = pd.DataFrame({"id": [2, 3, 4, 5]})
        >>> out = df[df.id.isin(members.id)]
        >>> out.zkp.prove(zkp.semi_join(members, "id"), parents=df).status
        'proven'
    """
    return _semi_join("semi_join", right, on, right_on, anti=False)


def anti_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame has the rows of its parent whose key does not occur in `right`.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3]})
        >>> blocked = pd.DataFrame({"id": [2, 4]})
        >>> out = df[~df.id.isin(blocked.id)]
        >>> out.zkp.prove(zkp.anti_join(blocked, "id"), parents=df).status
        'proven'
    """
    return _semi_join("anti_join", right, on, right_on, anti=True)


def flag_known(
    into: str, other: object, on: Keys, other_on: Keys | None = None, *, anti: bool = False
) -> Claim:
    """Claims that a column tells whether each row's key occurs in another frame, as `isin` does.

    Args:
        into: the output column, Boolean or 0/1. Other columns must be unchanged.
        other: the other frame or dataset.
        on: key columns of the parent.
        other_on: key columns of `other`; by default those with the same names.
        anti: the column is true where the key does not occur.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3]})
        >>> members = pd.DataFrame({"id": [2, 4]})
        >>> out = df.assign(member=df.id.isin(members.id))
        >>> out.zkp.prove(zkp.flag_known("member", members, "id"), parents=df).status
        'proven'
    """
    ours, theirs = _keys(on, other_on)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.joining import state_key_flagged

        second = resolved(child, other)
        return state_key_flagged(parent, second, child, into, ours, theirs, anti=anti)

    text = f"flag_known({into!r}, <frame>, {on!r}{', anti=True' if anti else ''})"
    return Claim(text, of_a_parent(state), changes=(into,), others=(other,))


def disjoint_keys(other: object, on: Keys, other_on: Keys | None = None) -> Claim:
    """Claims that no key of the frame occurs in another frame, for example to rule out train-test leakage.

    Args:
        other: the other frame or dataset.
        on: key columns of this frame.
        other_on: key columns of `other`; by default those with the same names.

    Examples:
        >>> df = pd.DataFrame({"patient": [1, 2, 3]})
        >>> test = pd.DataFrame({"patient": [4, 5]})
        >>> print(df.zkp.prove(zkp.disjoint_keys(test, "patient")))
        No patient of `df` occurs in `test`, nulls aside. [proven]
    """
    ours, theirs = _keys(on, other_on)

    def state(subject: BoundTable) -> Statement:
        return state_disjoint_keys(subject, resolved(subject, other), ours, theirs)

    return Claim(f"disjoint_keys(<frame>, {on!r})", state, compared=Compared(other, ours, theirs))


def _join(
    name: str,
    cls: type[Join],
    how: Literal["inner", "left", "right", "full"],
    right: object,
    on: Keys,
    right_on: Keys | None,
) -> Claim:
    ours, theirs = _keys(on, right_on)
    claim = _with_parent(
        f"{name}(<frame>, {on!r})",
        right,
        lambda left, other, child: state_any_join(cls, left, other, child, ours, theirs),
    )
    return replace(claim, extends=lambda rows: rows.joined(rows.scan(right), ours, theirs, how))


def _semi_join(name: str, right: object, on: Keys, right_on: Keys | None, *, anti: bool) -> Claim:
    ours, theirs = _keys(on, right_on)

    def state(left: BoundTable, other: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.joining import state_semi_join

        return state_semi_join(left, other, child, ours, theirs, anti)

    return replace(_with_parent(f"{name}(<frame>, {on!r})", right, state), allows_empty=True)


def _with_parent(
    text: str, right: object, state: Callable[[BoundTable, BoundTable, BoundTable], Statement]
) -> Claim:
    """A claim about the subject, its first fitting parent and another frame."""

    def stated(subject: BoundTable) -> Statement:
        other = resolved(subject, right)
        parents = [each for each in subject.parent() if each.dataset_id != other.dataset_id]
        return first_that_holds(parents, subject, lambda left, child: state(left, other, child))

    return Claim(text, stated, others=(right,))


def key(given: Keys) -> tuple[str, ...]:
    """The columns whose values make groups."""
    names = column_names(given)
    if not names:
        raise StatementError(
            "No column to group by is given.",
            todo='Prove totals of all rows as facts of the parent, as in df.zkp.prove(zkp.sum("price")).',
        )
    return names


def _keys(ours: Keys, theirs: Keys | None) -> tuple[tuple[str, ...], tuple[str, ...]]:
    names = column_names(ours)
    others = names if theirs is None else column_names(theirs)
    if not names or len(names) != len(others):
        raise StatementError("The key is empty, or has different numbers of columns in the two tables.")
    return names, others
