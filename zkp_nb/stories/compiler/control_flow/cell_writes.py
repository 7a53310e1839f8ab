"""Turns assignments such as `df.loc[label, "x"] = value` in a loop over the data into one expression."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Opaque, call, walk
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.indexers import Indexer
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations import correlation
from zkp_nb.frontends.relations.rows import FALSE, Rows
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.cases import inline
from zkp_nb.stories.compiler.doubts import UNKNOWN_LABEL, raise_unless_assumed
from zkp_nb.stories.compiler.objects.values import Foreign, Loop, Value
from zkp_nb.stories.compiler.session import current


def written_column(loop: Loop, rows: Rows, updated: Col, previous: Col, initial: Col) -> Col | None:
    """A column after a loop, if each row is changed only by the iteration whose key it has. Otherwise None.

    Args:
        updated: the column after one iteration, in which it was `previous` before.
    """
    if len(loop.key) != 1:
        return None
    (key,) = loop.key
    for test, label in _key_tests(updated.expr, key):
        if (
            correlation.parameters_in(loop.values, [label])
            or _fold(updated.expr, {test: FALSE}) != previous.expr
        ):
            continue
        # A read of the column in other rows stays a parameter without a value, which makes the result opaque.
        own = _fold(updated.expr, {test: TRUE, previous.expr: initial.expr})
        if rows.members is loop.rows.members and label == loop.values[key.name]:
            return updated.moved(correlation.bind(own, rows, loop.values))
        keys = [loop.values[key.name]], [label]
        values = {
            name: label
            if name == key.name
            else expr
            if isinstance(expr, Opaque)
            else loop.rows.lookup(expr, *keys)
            for name, expr in loop.values.items()
        }
        is_visited = Col(loop.rows.lookup(TRUE, *keys), "bool")
        return c.case([(is_visited, replace(updated, expr=correlation.bind(own, rows, values)))], initial)
    return None


def require_row(table: Table, indexer: Indexer, key: Value) -> None:
    """Makes it a condition that the row exists which the data name in an assignment. pandas would add it."""
    pairs, session = indexer.data_labels(key), current()
    loops = [
        join.loop for join in session.control.stack if join.loop and join.loop.rows.is_within(table.rows)
    ]
    is_own_row = any(
        all(
            isinstance(label.expr, Column) and loop.values.get(label.expr.name) == own.expr
            for own, label in pairs
        )
        for loop in loops
    )
    cols = [col for pair in pairs for col in pair]
    if not pairs or is_own_row or table.group_scope:
        return
    if not all(map(c.is_known, cols)):
        parts = walk(*(col.expr for col in cols))
        origins = [Unknown(part.reason) for part in parts if isinstance(part, Opaque)]
        raise_unless_assumed(UNKNOWN_LABEL, *origins)
    else:
        matches = table.kept(c.logic("and", (arithmetic.compare("=", *pair) for pair in pairs)))
        flow.assume(session.guard_of((matches.as_argument_of("len") > 0).col))


def may_add_row(rows: object) -> bool:
    """Whether a row key of `loc` with unknown parts may be a single label."""
    if isinstance(rows, tuple):
        return all(map(may_add_row, rows))
    if isinstance(rows, Foreign):
        return not (rows.name in ("index", "values") or rows.is_selection)
    return not isinstance(rows, list | slice | Table)


def _key_tests(expr: Expr, key: Column) -> Iterator[tuple[Expr, Expr]]:
    """The comparisons with the key in an expression, each with its other side."""
    if isinstance(part := inline(expr), Call):
        if part.function == "=" and key in part.args:
            yield part, part.args[part.args[0] == key]
        for argument in part.args:
            yield from _key_tests(argument, key)


def _fold(expr: Expr, known: Mapping[Expr, Expr]) -> Expr:
    """The expression with some parts replaced, and without the branches that this rules out."""
    part = inline(expr)
    if part in known or not isinstance(part, Call):
        return known.get(part, part)
    args = [_fold(argument, known) for argument in part.args]
    if args == [*part.args]:
        return expr
    if part.function == "coalesce" and args[0] in (TRUE, FALSE):
        return args[0]
    if part.function == "and" and FALSE in args:
        return FALSE
    if part.function != "case":
        return call(part.function, *args)
    result = args[-1]
    for test, value in reversed([*zip(args[:-1:2], args[1::2], strict=True)]):
        if test != FALSE and value != result:
            result = value if test == TRUE else call("case", test, value, result)
    return result
