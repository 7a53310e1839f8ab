"""The constants of a script and of its method, and the columns that they seem to be about."""

from __future__ import annotations

import ast
import math
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from decimal import Decimal
from typing import TypeAlias

from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Literal, columns_of, walk
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.proving.disclosure.written import embedded

Constant: TypeAlias = int | float | str


class Constants:
    """Numbers and strings, in an order that is the same in every process."""

    def __init__(self, code: Iterable[str], templates: Iterable[Template], others: Iterable[object]) -> None:
        self._near = defaultdict[str, list[Constant]](list)
        self._assigned = defaultdict[str, list[Constant]](list)
        self._all: list[Constant] = []
        templates = [*templates]
        # As a category of a pivot, one of these would give two columns of one name, and so no result.
        self._headings = {column.name for own in templates if own.categories for column in own.plan.columns}
        for plan in (plan for template in templates for plan in template.plans):
            self._add_plan(plan)
        nodes = [node for text in code for statement in statements_of(text) for node in ast.walk(statement)]
        for node in nodes:
            if isinstance(node, ast.Assign | ast.AnnAssign) and node.value:
                target = node.targets[0] if isinstance(node, ast.Assign) else node.target
                if isinstance(target, ast.Name) and not isinstance(node.value, ast.Call | ast.Subscript):
                    self._assigned[target.id] += _constants_in(node.value)
        for node in sorted(nodes, key=lambda node: not isinstance(node, ast.Compare)):
            if isinstance(node, ast.Compare | ast.Assign | ast.Call | ast.Attribute | ast.Constant):
                self._add_code(node)
        for value in sorted(others, key=repr):
            self._add(re.findall(r"\w+", str(value)), [*_expand(value)])

    @property
    def all(self) -> list[Constant]:
        """All of them."""
        return [*dict.fromkeys(self._all)]

    def near(self, column: str) -> list[Constant]:
        """Those that stand in one expression with a column, comparisons first."""
        return [*dict.fromkeys(self._near.get(column, ()))]

    def mentions(self, column: str) -> bool:
        """Whether the name of a column occurs."""
        return column in self._near

    def _add(self, names: Iterable[str], constants: list[Constant]) -> None:
        constants = [constant for constant in constants if constant not in self._headings]
        self._all += constants
        for name in {*names}:
            self._near[name] += constants

    def _add_plan(self, plan: op.Plan) -> None:
        exprs = (expr for operator in op.operators_of(plan) for expr in op.expressions_of(operator))
        for part in (part for expr in exprs for part in walk(expr)):
            if isinstance(part, Call) and (part.definition.result == "bool" or part.function == "map"):
                literals = [
                    arg for arg in part.args if isinstance(arg, Literal) and arg.type not in ("bool", "null")
                ]
                values = (arg.as_python() if arg.type == "number" else arg.value for arg in literals)
                self._add(columns_of(part), [constant for value in values for constant in _expand(value)])

    def _add_code(self, node: ast.AST) -> None:
        constants, parts = [*_constants_in(node)], [*ast.walk(node)]
        strings = [constant for constant in constants if isinstance(constant, str)]
        attributes = [part.attr for part in parts if isinstance(part, ast.Attribute)]
        for name in (*attributes, *(part.id for part in parts if isinstance(part, ast.Name))):
            constants += self._assigned.get(name, ())
        self._add([*strings, *attributes, *re.findall(r"\w+", " ".join(strings))], constants)


def _constants_in(node: ast.AST) -> Iterator[Constant]:
    for part in ast.walk(node):
        if isinstance(part, ast.Constant | ast.UnaryOp):
            with suppress(ValueError):
                yield from _expand(ast.literal_eval(part))


def _expand(value: object) -> Iterator[Constant]:
    """A constant, and those inside it if it is a query or a number from the command line."""
    if isinstance(value, str):
        if 0 < len(value) <= 60 and value.isprintable():
            yield value
        for inner in embedded(value) if re.search(r"[<>=]| (in|IN) |^-?[\d.]+$", value) else ():
            yield from _expand(inner)
    elif isinstance(value, int | float | Decimal) and not isinstance(value, bool) and -1e12 < value < 1e12:
        yield int(value) if value == math.floor(value) else float(value)
