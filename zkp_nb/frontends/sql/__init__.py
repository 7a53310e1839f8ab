"""Translates DuckDB SQL into a plan.

`zkp verify --query` trusts this translation, so it refuses whatever it does not explicitly handle. Every column
gets a name that is unique in the whole query. A reference to a column that is out of reach, as an ungrouped one in a
subquery, thus never captures another column, and `names_of` finds it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeAlias

from zkp_nb.errors import ColumnMissing
from zkp_nb.formats.plan.expressions import Column, columns_of
from zkp_nb.formats.plan.operators import (
    Join,
    Plan,
    Project,
    Schemas,
    expressions_of,
    inputs_of,
    names_of,
    operators_of,
    with_inputs,
)
from zkp_nb.frontends.sql import functions, measures
from zkp_nb.frontends.sql.casts import check_time_strings
from zkp_nb.frontends.sql.queries import Translator
from zkp_nb.frontends.sql.scopes import Context
from zkp_nb.frontends.sql.syntax import parse, unsupported

__all__ = ["plan_of", "translated"]


Kinds: TypeAlias = Mapping[str, Mapping[str, str]]
"""For each table, the `ColumnType.kind` of its columns. Casts and `//` need them."""


def plan_of(query: str, schemas: Schemas, kinds: Kinds | None = None) -> Plan:
    """The plan of a query. It does not depend on data, formatting or the case of keywords.

    Raises:
        Unsupported: the query is invalid, or uses a construct that has no plan.
    """
    return translated(query, schemas, kinds or {})[0]


def translated(
    query: str,
    schemas: Schemas,
    kinds: Kinds,
    *,
    polars: bool = False,
    durations: bool = False,
    nulls_largest: bool = False,
) -> tuple[Plan, list[str]]:
    """The plan of a query, and the kinds of its columns. Raises as `plan_of`.

    Args:
        polars: the query rounds and subtracts dates as polars does.
        durations: the difference of dates is a duration, as in polars, and not a number of days.
        nulls_largest: a descending order has nulls first unless the query says otherwise, as in polars.
    """
    translator = Translator(schemas, kinds, polars=polars, durations=durations or polars)
    try:
        syntax = parse(query, functions.NAMES | measures.NAMES, nulls_largest=nulls_largest)
        relation = translator.query(syntax, Context(), "result")
        plan = relation.plan
        names_of(plan, schemas)
        for join in (each for each in operators_of(plan) if isinstance(each, Join)):
            check_time_strings(join.on, translator.names.kind)  # IN, USING and EXCEPT compare columns too
        used = columns_of(*(expr for each in operators_of(plan) for expr in expressions_of(each)))
        return _simplified(plan, translator, used), [each.kind for each in relation.fields]
    except ColumnMissing:
        raise unsupported(
            "a column in a place where it has no single value, such as outside its group"
        ) from None
    except RecursionError:
        raise unsupported("such deep nesting") from None


def _simplified(plan: Plan, translator: Translator, used: set[str]) -> Plan:
    """The plan without renamings of unused columns, and without projections that change nothing."""
    if isinstance(plan, Project) and any(plan is each for each in translator.renamings):
        columns = tuple(each for each in plan.columns if each.name in used)
        return Project(input=plan.input, columns=columns or plan.columns[:1])
    inputs = tuple(_simplified(each, translator, used) for each in inputs_of(plan))
    if isinstance(plan, Project):
        unchanged = [(name, Column(name=name)) for name in names_of(inputs[0], translator.schemas)]
        if [(each.name, each.expr) for each in plan.columns] == unchanged:
            return inputs[0]
    return with_inputs(plan, inputs)
