"""Columns with words among numbers, such as "<5" among counts. A plan has strings there, whatever the data."""

from __future__ import annotations

import re
from functools import cache

import pandas as pd

from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, children_of
from zkp_nb.table.frames import as_frame, is_pandas
from zkp_nb.table.index import name_text


def with_text_columns(frame: object, template: Template) -> object:
    """An output with its numbers as a CSV file spells them, in the columns where the template makes strings."""
    if not is_pandas(table := as_frame(frame)) or not (names := _computed_strings(template.plan)):
        return frame
    pattern = "|".join(map(re.escape, names))
    for rule in template.categories:
        pattern = pattern.replace(re.escape(rule.token), ".*")
    others = {column.name for column in template.plan.columns} - {*names}
    spelled: pd.DataFrame = table.copy()
    for number, name in enumerate(map(name_text, table.columns)):
        column = table.iloc[:, number]
        if column.dtype.kind in "iuf" and name not in others and re.fullmatch(pattern, name, re.DOTALL):
            spelled.isetitem(number, column.astype(object).map(str, na_action="ignore").array)
            frame = spelled
    return frame


def _computed_strings(plan: op.Project) -> list[str]:
    @cache
    def has_text(rows: op.Plan, name: str) -> bool:
        for part in children_of(rows):
            if isinstance(part, op.Named) and part.name == name:
                return is_text(rows, part.expr)
            if isinstance(part, op.Measure) and part.name == name:
                return part.function != "count" and part.arg is not None and is_text(rows, part.arg)
        return not isinstance(rows, op.Project | op.Aggregate) and is_text(rows, Column(name=name))

    @cache
    def is_text(operator: op.Plan, expr: Expr) -> bool:
        match expr:
            case Column(name=name):
                return any(has_text(rows, name) for rows in op.inputs_of(operator))
            case Call(function="case" | "checked" | "coalesce" | "map", args=args):
                values = {"coalesce": args, "map": args[2::2]}.get(expr.function, args[1::2])
                return any(is_text(operator, value) for value in (*values, args[-1]))
            case Call():
                return expr.definition.result == "text"
        return isinstance(expr, Literal) and expr.type == "string"

    return [column.name for column in plan.columns if is_text(plan, column.expr)]
