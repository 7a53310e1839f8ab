"""Rows that no table holds: VALUES, series, and the row of a SELECT without FROM."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, cast

from sqlglot import exp

from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported, call
from zkp_nb.formats.plan.operators import Aggregate, Filter, Join, Measure, Named, Plan, Project, Scan, Union
from zkp_nb.frontends.building import number, of
from zkp_nb.frontends.sql.binding import Binder
from zkp_nb.frontends.sql.casts import in_values_column
from zkp_nb.frontends.sql.functions import integer_of
from zkp_nb.frontends.sql.scopes import Context, Field, Relation, Scope
from zkp_nb.frontends.sql.syntax import Syntax, expect, identifier, only, stored_tables, unsupported

if TYPE_CHECKING:
    from zkp_nb.frontends.sql.queries import Translator

_BASE: Final = 4
_MAX_SERIES: Final = _BASE**8


def one_row(translator: Translator, node: Syntax) -> Plan:
    """A single row for a part of a query that has no table. A plan has none without a table, so it counts one."""
    if (table := next(stored_tables(node.root()), None)) is None:
        raise Unsupported("The query reads no table, so there is nothing to prove.")
    count = Measure(name=translator.names.fresh("rows", "int"), function="count")
    return Aggregate(input=Scan(table=translator.table_name(identifier(table.this))), measures=(count,))


def values(translator: Translator, node: Syntax, context: Context) -> Relation:
    """The rows of VALUES."""
    names, source, rows = translator.names, one_row(translator, node), list[Relation]()
    first_kinds: dict[int, str] = {}
    for row in node.expressions:
        binder = Binder(translator, context.inside(Scope()))
        cells = [*map(binder.bind, expect(row, exp.Tuple, "expressions").expressions)]
        for at, cell in enumerate(cells):
            if kind := names.kind(cell):
                cells[at] = in_values_column(cell, kind, first_kinds.setdefault(at, kind))
        fields = [Field(f"col{at}", cell) for at, cell in enumerate(cells)]
        rows.append(Relation(binder.with_only_scalars(source, cells), fields).projected(names))
        if not cells or len(cells) != len(rows[0].fields):
            raise unsupported("VALUES with rows of different lengths")
        for first, field in zip(rows[0].fields, rows[-1].fields, strict=True):
            names.merge(first.expr, field.expr)
    plan = Union(inputs=tuple(row.plan for row in rows)) if len(rows) > 1 else rows[0].plan
    return Relation(plan, [Field(field.name, field.expr) for field in rows[0].fields])


def series(translator: Translator, node: Syntax, name: str) -> Relation:
    """The integers of `range` or `generate_series`. Their positions are a product of digits, to keep the plan short."""
    only(node, "start", "end", "step", "is_end_exclusive")
    names, source, bind = (
        translator.names,
        one_row(translator, node),
        Binder(translator, Context([Scope()])).bind,
    )
    start, end, step = (
        integer_of(bind(node.args[part]), "a bound of a series") if node.args.get(part) else default
        for part, default in (("start", 0), ("end", 0), ("step", 1))
    )
    if not node.args.get("end") or not step:
        raise unsupported("a series without an end or a step")
    numbers = range(start, end if name == "range" else end + step // abs(step), step)
    if numbers[_MAX_SERIES:]:
        raise unsupported(f"a series of more than {_MAX_SERIES:,} numbers")
    plan, position, unit = source, cast(Expr, number(0)), 1
    while unit < len(numbers):
        digit = names.fresh("digit", "int")
        cells = (Named(name=digit, expr=number(value)) for value in range(0, len(numbers), unit)[:_BASE])
        digits = Union(inputs=tuple(Project(input=source, columns=(cell,)) for cell in cells))
        plan = Join(how="inner", left=plan, right=digits) if unit > 1 else digits
        position = call("+", position, Column(name=digit)) if unit > 1 else Column(name=digit)
        unit *= _BASE
    rows = Filter(input=plan, predicate=of("<", position, len(numbers)))
    return Relation(rows, [Field(name, of("+", start, of("*", position, step)))]).projected(names)
