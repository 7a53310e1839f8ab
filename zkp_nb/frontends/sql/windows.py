"""The syntax of a call of an aggregate or window function: OVER, frames, FILTER, DISTINCT and ORDER BY."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from sqlglot import exp

from zkp_nb.formats.plan.expressions import Expr
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.frontends.sql import measures
from zkp_nb.frontends.sql.measures import WHOLE, Frame, Over
from zkp_nb.frontends.sql.scalars import Bind
from zkp_nb.frontends.sql.syntax import (
    Syntax,
    expect,
    folded,
    function_name,
    identifier,
    natural,
    only,
    unsupported,
    unsupported_node,
)


def is_measure(node: Syntax) -> bool:
    """Whether the node calls an aggregate or window function."""
    return type(node) in (exp.Window, exp.Filter, exp.WithinGroup) or function_name(node) in measures.NAMES


def measured(node: Syntax, over: Over, bind: Bind, named: Mapping[str, Syntax]) -> Expr:
    """The value of such a call.

    Args:
        named: the definitions of the WINDOW clause.
    """
    if type(node) is exp.Window:
        over, node = _window(node, over, bind, named), node.this
    if type(node) is exp.Filter:
        only(node, "this", "expression")
        over, node = replace(over, condition=bind(expect(node.expression, exp.Where, "this").this)), node.this
    args: list[Expr] = []
    if type(node) is exp.WithinGroup:
        only(node, "this", "expression")
        keys, node = _order(node.expression, bind), node.this
        if function_name(node) != "percentile_cont" or len(keys) != 1 or keys[0].descending:
            raise unsupported("this form of WITHIN GROUP")
        args.append(keys[0].expr)
    if type(node) is exp.IgnoreNulls:
        over, node = replace(over, ignore_nulls=True), expect(node, exp.IgnoreNulls, "this").this
    if (name := function_name(node)) not in measures.NAMES:
        raise unsupported_node(node)
    for each in expect(node, exp.Anonymous, "this", "expressions").expressions:
        over, inner = _modified(each, over, bind)
        if type(inner) is exp.Star and name == "count" and not over.distinct and len(node.expressions) == 1:
            only(inner)
        else:
            args.append(bind(inner))
    return measures.apply(name, over, args)


def _modified(arg: Syntax, over: Over, bind: Bind) -> tuple[Over, Syntax]:
    """An argument without the modifiers that the parser attaches to it."""
    if type(arg) is exp.Order and over.partition is None:
        return _modified(arg.this, replace(over, order=_order(arg, bind)), bind)
    if type(arg) is exp.IgnoreNulls:
        return _modified(expect(arg, exp.IgnoreNulls, "this").this, replace(over, ignore_nulls=True), bind)
    if type(arg) is exp.Distinct:
        if len(expect(arg, exp.Distinct, "expressions").expressions) != 1:
            raise unsupported("an aggregate of several DISTINCT expressions")
        return replace(over, distinct=True), arg.expressions[0]
    return over, arg


def _order(node: Syntax, bind: Bind) -> tuple[SortKey, ...]:
    return tuple(
        SortKey(
            expr=bind(expect(each, exp.Ordered, "this", "desc", "nulls_first").this),
            descending=bool(each.args.get("desc")),
            nulls_first=bool(each.args.get("nulls_first")),
        )
        for each in expect(node, exp.Order, "this", "expressions").expressions
    )


def _clauses(node: Syntax, named: Mapping[str, Syntax]) -> dict[str, Syntax]:
    """The clauses of a window, with those of the named window that it extends."""
    only(node, "this", "partition_by", "order", "spec", "alias", "over")
    own = {name: node.args[name] for name in ("partition_by", "order", "spec") if node.args.get(name)}
    if not node.args.get("alias"):
        return own
    name = folded(identifier(node.args["alias"]))
    if name not in named:
        raise unsupported("a window name that is not defined")
    base = _clauses(named[name], {key: each for key, each in named.items() if key != name})
    if base.keys() & own.keys():
        raise unsupported("a window that overrides a clause of a named one")
    return base | own


def _window(node: Syntax, over: Over, bind: Bind, named: Mapping[str, Syntax]) -> Over:
    clauses = _clauses(node, named)
    order = _order(clauses["order"], bind) if "order" in clauses else ()
    over = replace(over, partition=tuple(map(bind, clauses.get("partition_by", ()))), order=order)
    frame: Frame = (None, 0)
    kind = "RANGE"
    if spec := clauses.get("spec"):
        only(spec, "kind", "start", "start_side", "end", "end_side")
        frame, kind = (
            (_bound(spec, "start", "PRECEDING"), _bound(spec, "end", "FOLLOWING")),
            spec.text("kind").upper(),
        )
    if kind == "ROWS" or frame == WHOLE:
        return replace(over, frame=frame)
    if frame != (None, 0):
        raise unsupported(f"a {kind} frame other than the default")
    return replace(over, frame=frame, peers=True) if order else over


def _bound(spec: Syntax, edge: str, outward: str) -> int | None:
    """How many rows the frame reaches outward from the current one."""
    value, side = spec.args.get(edge) or "CURRENT ROW", spec.text(f"{edge}_side").upper()
    if value == "CURRENT ROW":
        return 0
    if value == "UNBOUNDED" and side == outward:
        return None
    if (rows := natural(value)) is None or not side:
        raise unsupported("a frame bound that is not an integer literal")
    return rows if side == outward else -rows
