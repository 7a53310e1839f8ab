"""Whole queries: WITH, UNION and parentheses."""

from __future__ import annotations

from sqlglot import exp

from zkp_nb.frontends.sql.ordering import finished, limit_of, sort_keys
from zkp_nb.frontends.sql.scopes import Context, Names, Relation, Use
from zkp_nb.frontends.sql.selects import Select
from zkp_nb.frontends.sql.syntax import Syntax, expect, folded, identifier, only, unsupported
from zkp_nb.plan.expressions import Expr
from zkp_nb.plan.operators import Project, Schemas, Union


class Translator:
    """The state of one translation.

    Attributes:
        renamings: the projections that only keep a table's column names from clashing with others.
    """

    def __init__(self, schemas: Schemas) -> None:
        self.schemas = schemas
        self.names = Names()
        self.renamings: list[Project] = []

    def query(self, node: Syntax, context: Context, use: Use) -> Relation:
        """The translation of a query or subquery."""
        if type(node) is exp.Subquery:
            only(node, "this")
            return self.query(node.this, context, use)
        if type(node) is exp.Select:
            return Select(self, node, _with(node, context)).relation(use)
        expect(node, exp.Union, "with_", "this", "expression", "distinct", "order", "limit")
        return self._union(node, _with(node, context), use)

    def _union(self, node: Syntax, context: Context, use: Use) -> Relation:
        sides = (node.this, node.expression)
        if any(
            type(side) is exp.Select and (side.args.get("order") or side.args.get("limit")) for side in sides
        ):
            raise unsupported("ORDER BY or LIMIT in a branch of UNION without parentheses")
        left, right = (self.query(side, context, "table").projected(self.names) for side in sides)
        if len(left.fields) != len(right.fields):
            raise unsupported("a UNION of queries with different numbers of columns")
        relation = Relation(Union(inputs=(left.plan, right.plan)), left.fields)
        order, distinct = sort_keys(node, left.fields, _no_expression), bool(node.args.get("distinct"))
        return finished(relation, order, limit_of(node), distinct=distinct, use=use, names=self.names)


def _no_expression(_: Syntax) -> Expr:
    raise unsupported("ORDER BY of a UNION with anything but its column names and ordinals")


def _with(node: Syntax, context: Context) -> Context:
    """The context with the query's common table expressions, which are translated wherever they are read."""
    if not (clause := node.args.get("with_")):
        return context
    ctes = expect(clause, exp.With, "expressions").expressions
    names = [
        folded(identifier(expect(each, exp.CTE, "this", "alias", "materialized").args["alias"].this))
        for each in ctes
    ]
    if len({*names}) < len(names):
        raise unsupported("two common table expressions of the same name")
    known = dict(context.ctes)
    for index, (name, each) in enumerate(zip(names, ctes, strict=True)):
        known[name] = each, Context(context.scopes, {**known, **dict.fromkeys(names[index + 1 :])})
    return Context(context.scopes, known)
