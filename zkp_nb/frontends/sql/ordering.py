"""DISTINCT, ORDER BY and LIMIT, and the names of the result's columns."""

from __future__ import annotations

from collections.abc import Sequence

from sqlglot import exp

from zkp_nb.frontends.sql.scalars import Bind
from zkp_nb.frontends.sql.scopes import Field, Names, Relation, Use, find
from zkp_nb.frontends.sql.syntax import Syntax, bare, expect, identifier, natural, only, unsupported
from zkp_nb.plan.expressions import Column, Expr, columns_of
from zkp_nb.plan.operators import Aggregate, Named, Plan, Project, Sort, SortKey


def key_of(node: Syntax, fields: Sequence[Field], bind: Bind) -> Expr:
    """A key of GROUP BY or ORDER BY: an ordinal or an expression."""
    if (ordinal := natural(node)) is not None:
        if not 1 <= ordinal <= len(fields):
            raise unsupported("an ordinal outside the SELECT list")
        return fields[ordinal - 1].expr
    expr = bind(node)
    if not columns_of(expr) and type(node) is not exp.Column:
        raise unsupported("a constant in GROUP BY or ORDER BY")
    return expr


def sort_keys(query: Syntax, fields: Sequence[Field], bind: Bind) -> list[SortKey]:
    """The keys of ORDER BY. A name alone is first looked up among the output columns."""
    order, keys = query.args.get("order"), []
    for each in expect(order, exp.Order, "expressions").expressions if order else ():
        node = bare(expect(each, exp.Ordered, "this", "desc", "nulls_first").this)
        unqualified = type(node) is exp.Column and not node.args.get("table")
        if type(node) is exp.Var and node.name.upper() == "ALL":
            exprs = [field.expr for field in fields]
        elif unqualified and (output := find(fields, identifier(node.this))):
            exprs = [output]
        else:
            exprs = [key_of(each.this, fields, bind)]
        descending, nulls_first = bool(each.args.get("desc")), bool(each.args.get("nulls_first"))
        keys += [SortKey(expr=expr, descending=descending, nulls_first=nulls_first) for expr in exprs]
    return keys


def limit_of(query: Syntax) -> int | None:
    """The number in LIMIT or FETCH FIRST."""
    if (node := query.args.get("limit")) is None:
        return None
    if not query.args.get("order"):
        raise unsupported("LIMIT without ORDER BY")
    if options := node.args.get("limit_options"):
        only(options, "rows")
    if type(node) is exp.Fetch:
        count = expect(node, exp.Fetch, "direction", "count", "limit_options").args.get("count")
    else:
        count = expect(node, exp.Limit, "expression", "limit_options").expression
    if not (limit := natural(count)):
        raise unsupported("a LIMIT that is not a positive integer literal")
    return limit


def finished(
    relation: Relation, keys: Sequence[SortKey], limit: int | None, *, distinct: bool, use: Use, names: Names
) -> Relation:
    """The relation without duplicates and in order, as far as that matters for its use."""
    if limit is None and use != "result":
        keys, distinct = (), distinct and use != "exists"
        if not distinct:
            return relation
    outputs = [each.expr for each in relation.fields]
    hidden = [Field(None, expr) for expr in dict.fromkeys(key.expr for key in keys) if expr not in outputs]
    if hidden and distinct:
        raise unsupported("DISTINCT with ORDER BY an expression that is not selected")
    wide = Relation(relation.plan, [*relation.fields, *hidden])
    projected = wide.projected(Names(), rename=True) if use == "result" else wide.projected(names)
    plan: Plan = projected.plan
    fields = projected.fields[: len(outputs)]
    columns = tuple(
        Named(name=each.expr.name, expr=each.expr) for each in fields if isinstance(each.expr, Column)
    )
    if distinct:
        plan = Aggregate(input=plan, keys=columns)
    if keys:
        moved = {old.expr: new.expr for old, new in zip(wide.fields, projected.fields, strict=True)}
        plan = Sort(
            input=plan, keys=tuple(k.model_copy(update={"expr": moved[k.expr]}) for k in keys), limit=limit
        )
    return Relation(Project(input=plan, columns=columns) if hidden else plan, fields)
