"""The FROM clause: tables, derived tables, common table expressions and joins."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from sqlglot import exp

from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    all_of,
    call,
    columns_of,
    conjuncts,
)
from zkp_nb.formats.plan.operators import Filter, Named, Plan, Project, Scan, Union
from zkp_nb.frontends.building import asof_join, copies
from zkp_nb.frontends.sql.binding import Binder
from zkp_nb.frontends.sql.correlation import How, Subquery
from zkp_nb.frontends.sql.scopes import Context, Field, Relation, Scope, find
from zkp_nb.frontends.sql.syntax import Syntax, expect, folded, identifier, only, unsupported
from zkp_nb.frontends.sql.values import series, values

if TYPE_CHECKING:
    from zkp_nb.frontends.sql.queries import Translator

_JOINS: Final[dict[str, How]] = {
    "": "inner",
    "INNER": "inner",
    "CROSS": "inner",
    "LEFT": "left",
    "LEFT OUTER": "left",
    "RIGHT": "right",
    "RIGHT OUTER": "right",
    "FULL": "full",
    "FULL OUTER": "full",
    "SEMI": "semi",
    "ANTI": "anti",
}


def joined(
    translator: Translator, first: Syntax, joins: Sequence[Syntax], context: Context
) -> tuple[Plan, Scope]:
    """A table and those joined to it. A comma binds less tightly than JOIN."""
    plan, scope = _table(translator, first, context)
    commas = [index for index, join in enumerate(joins) if _is_comma(join)]
    for join in joins[: min(commas, default=len(joins))]:
        plan, scope = _join(translator, plan, scope, join, context)
    for start, end in zip(commas, [*commas[1:], len(joins)], strict=False):
        right, columns = joined(translator, joins[start].this, joins[start + 1 : end], context.inside(scope))
        plan, scope = Subquery("inner", right).joined(plan, translator.names), scope.beside(columns)
    return plan, scope


def _is_comma(join: Syntax) -> bool:
    expect(join, exp.Join, "this", "side", "kind", "method", "on", "using")
    return not any(value for name, value in join.args.items() if name != "this")


def _join(
    translator: Translator, plan: Plan, left: Scope, join: Syntax, context: Context
) -> tuple[Plan, Scope]:
    words = f"{join.side} {join.kind}".strip()
    if words not in _JOINS or join.method not in ("", "NATURAL", "ASOF"):
        raise unsupported(f"{join.method or words} JOIN")
    how = _JOINS[words]
    other, right = _table(translator, join.this, context.inside(left))
    scope, on = left.beside(right), join.args.get("on")
    shared = [identifier(each) for each in join.args.get("using") or ()]
    if sum(map(bool, (on, shared, join.method == "NATURAL", words == "CROSS"))) != 1:
        raise unsupported("a join without exactly one of ON, USING, NATURAL and CROSS")
    if join.method == "NATURAL":
        shared = [each.name for each in left.visible if each.name and find(right.visible, each.name)]
        if not shared:
            raise unsupported("a NATURAL JOIN of tables without a common column")
    condition: Expr = TRUE
    if on:
        binder = Binder(translator, context.inside(scope))
        condition = binder.bind(on)
        if (extended := binder.with_only_scalars(other, [condition])) is not other:
            if how in ("right", "full") and not join.method:
                return _outer_join(translator, plan, other, how, context.inside(scope), on), scope
            other, condition = Filter(input=extended, predicate=condition), TRUE
    elif shared:
        tests, visible = [], scope.visible
        for name in shared:
            a, b = (Context([side]).column(name, None) for side in (left, right))
            tests.append(call("=", a, b))
            merged = b if how == "right" else call("coalesce", a, b) if how == "full" else a
            visible = [replace(f, expr=merged) if f.expr == a else f for f in visible if f.expr != b]
        if len({*tests}) < len(tests):
            raise unsupported("a column twice in USING")
        if join.method == "ASOF":
            tests[-1] = call(">=", *tests[-1].args)
        condition, scope = all_of(tests), replace(scope, visible=visible)
    if join.method == "ASOF":
        return _asof(translator, plan, other, how, condition), scope
    plan = Subquery(how, other, condition).joined(plan, translator.names)
    return plan, left if how in ("semi", "anti") else scope


def _outer_join(
    translator: Translator, left: Plan, right: Plan, how: How, context: Context, on: Syntax
) -> Plan:
    """A right or full join with a subquery in ON: each left row with its partners, then the right rows without one."""
    names = translator.names

    def partners(side: Plan) -> Plan:
        binder = Binder(translator, context)
        condition = binder.bind(on)
        return Filter(input=binder.with_only_scalars(side, [condition]), predicate=condition)

    ours, theirs = (copies(names.columns(side)) for side in (left, right))
    if names.free_columns(right) & names.columns(left).keys():
        raise unsupported("a right or full join whose right side reads its left side")
    matched = Subquery("left" if how == "full" else "inner", partners(right)).joined(left, names)
    unmatched = Subquery("anti", partners(left)).joined(right, names)
    nulls = (Named(name=column.name, expr=NULL) for column in ours)
    return Union(
        inputs=(
            Project(input=matched, columns=(*ours, *theirs)),
            Project(input=unmatched, columns=(*nulls, *theirs)),
        )
    )


def _asof(translator: Translator, left: Plan, right: Plan, how: str, condition: Expr) -> Plan:
    ours, theirs = ([*translator.names.columns(side)] for side in (left, right))
    keys, times = [], []
    for term in conjuncts(condition):
        if not (isinstance(term, Call) and term.function in ("=", "<", "<=", ">", ">=")):
            raise unsupported("this condition in an ASOF JOIN")
        swapped = not columns_of(term.args[0]) <= {*ours}
        a, b = term.args[::-1] if swapped else term.args
        if not (columns_of(a) and columns_of(a) <= {*ours} and columns_of(b) and columns_of(b) <= {*theirs}):
            raise unsupported("this condition in an ASOF JOIN")
        if term.function == "=":
            keys.append((a, b))
        else:
            times.append(((a, b), term.function.startswith("<") != swapped, len(term.function) == 1))
    if len(times) != 1 or how not in ("inner", "left"):
        raise unsupported("an ASOF JOIN that is not inner or left, with one inequality")
    pair, forward, strict = times[0]
    fresh, outer = translator.names.fresh, how == "left"
    return asof_join(
        (left, ours), right, pair, keys, forward=forward, strict=strict, keep_unmatched=outer, fresh=fresh
    )


def _table(translator: Translator, node: Syntax, context: Context) -> tuple[Plan, Scope]:
    if joins := node.args.get("joins"):
        alone = node.copy()
        alone.set("joins", None)
        return joined(translator, alone, joins, context)
    name = None
    if type(node) is exp.Lateral and type(node.this) is exp.Subquery:  # The keyword is optional.
        relation = translator.query(expect(node, exp.Lateral, "this", "alias").this, context, "table")
        relation = relation.projected(translator.names)
    elif type(node) is exp.Values:
        relation = values(translator, expect(node, exp.Values, "expressions", "alias"), context)
    elif type(node) is exp.Subquery:
        only(node, "this", "alias")
        if not node.args.get("alias") and (type(node.this) is exp.Table or node.this.args.get("alias")):
            return _table(translator, node.this, context)
        relation = translator.query(node.this, context, "table").projected(translator.names)
    elif type(node.this) is exp.GenerateSeries:
        name = "range" if node.this.args.get("is_end_exclusive") else "generate_series"
        relation = series(translator, expect(node, exp.Table, "this", "alias").this, name)
    else:
        name = identifier(expect(node, exp.Table, "this", "alias").this)
        relation = (
            _cte(translator, name, context) if folded(name) in context.ctes else _scan(translator, name)
        )
    fields = relation.fields
    if alias := node.args.get("alias"):
        name, fields = _aliased(alias, fields)
    # DuckDB would rename the second one, and a reference to that name must not reach an enclosing query.
    if len({folded(each.name) for each in fields if each.name}) < sum(1 for each in fields if each.name):
        raise unsupported("a table or subquery with two columns of the same name")
    fields = [replace(each, table=name and folded(name)) for each in fields]
    return relation.plan, Scope(fields, fields)


def _aliased(alias: Syntax, fields: Sequence[Field]) -> tuple[str, list[Field]]:
    names = [*map(identifier, expect(alias, exp.TableAlias, "this", "columns").columns)]
    if len(names) > len(fields):
        raise unsupported("more column aliases than columns")
    renamed = [replace(each, name=name) for each, name in zip(fields, names, strict=False)]
    return identifier(alias.this), [*renamed, *fields[len(names) :]]


def _cte(translator: Translator, name: str, context: Context) -> Relation:
    if (definition := context.ctes[folded(name)]) is None:
        raise unsupported("a common table expression before its definition")
    node, around = definition
    relation = translator.query(node.this, around, "table").projected(translator.names)
    return Relation(relation.plan, _aliased(node.args["alias"], relation.fields)[1])


def _scan(translator: Translator, name: str) -> Relation:
    table = translator.table_name(name)
    scan, columns, kinds = Scan(table=table), translator.schemas[table], translator.kinds.get(table, {})
    names = {column: translator.names.fresh(column, kinds.get(column, "")) for column in columns}
    fields = [Field(old, Column(name=new)) for old, new in names.items()]
    if all(old == new for old, new in names.items()):
        return Relation(scan, fields)
    renaming = Project(
        input=scan, columns=tuple(Named(name=new, expr=Column(name=old)) for old, new in names.items())
    )
    translator.renamings.append(renaming)
    return Relation(renaming, fields)
