"""Row by row: columns selected, dropped, renamed, and calculated from others.

All equations of a row are combined into one: their differences (left minus right) are weighted by powers of a
challenge. The terms that are linear in committed columns form one operand, so selecting and renaming any
number of columns takes 448 bytes; only the factors of products are separate operands.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Mapping
from typing import Annotated, ClassVar

from pydantic import Field

from zkp_nb.circuits.expressions import polynomials
from zkp_nb.circuits.expressions.formula import (
    Formula,
    Reference,
    formula_text,
    references,
)
from zkp_nb.circuits.expressions.polynomials import Polynomial, Variable
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.gadgets.equations import check_aligned
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Cell, Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.legacy.expressions import polynomials as legacy_polynomials


class Derived(DocumentModel):
    """A column of the output: its name, and the formula that gives it."""

    name: str
    formula: Formula

    def __str__(self) -> str:
        text = formula_text(self.formula)
        return (
            text
            if isinstance(self.formula, Reference) and self.formula.name == self.name
            else f"{quoted(self.name)} = {text}"
        )


@register
class Derive(Statement):
    """Row m of the output follows from row m of the input.

    A calculated value is null where one of the columns in its formula is.

    Attributes:
        columns: every column of the output, in its order.
    """

    kind: ClassVar[str] = "derive"
    strength: ClassVar[int] = 10
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT

    columns: Annotated[tuple[Derived, ...], Field(min_length=1)]

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        columns = listed(map(str, self.columns))
        return f"{output} has the rows of {source} in the same order, with the columns {columns}."

    def used_columns(self, exact: Container[str]) -> Collection[str]:
        made = (
            each.formula
            for each in self.columns
            if each.name in exact or not isinstance(each.formula, Reference)
        )
        return {name for formula in made for name in references(formula)}

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source = tables[self.inputs[0]]
        return {each.name: polynomials.formula_bound(each.formula, source) for each in self.columns}

    def compile(self, builder: Builder) -> None:
        source, output = builder.table(self.inputs[0]), builder.table(self.outputs[0])
        check_aligned(source, output)
        if output.names != tuple(each.name for each in self.columns):
            raise StatementError("The statement names other columns than its output has.")
        equations = [
            equation
            for column, each in zip(output.columns, self.columns, strict=True)
            for equation in equations_of(source, column, each.formula)
        ]
        powers = builder.powers(builder.challenge("derive/beta"), len(equations))
        linear: dict[Cell, Expr] = {}
        rest = builder.constant(0)
        for power, equation in zip(powers, equations, strict=True):
            terms, products = written(builder, source, equation)
            for c, cell in terms:
                linear[cell] = linear.get(cell, builder.constant(0)) + power * c
            for product in products:
                rest = rest + power * product
        for column, each in zip(output.columns, self.columns, strict=True):
            inputs = [source.column(name) for name in references(each.formula)]
            if isinstance(each.formula, Reference):
                builder.usage.link([*inputs, column])
            else:
                for computed in (*inputs, column):
                    computed.rely()
        with builder.copy_scope([cell.of for cell in linear]):
            operand = builder.operand("row", [(coefficient, cell) for cell, coefficient in linear.items()])
        builder.require(output, operand + rest)


Equation = tuple[list[tuple[int, Cell]], Polynomial]
"""What is to be zero: terms of committed columns, and a polynomial in the columns of the input."""


def written(
    builder: Builder, source: Source, equation: Equation
) -> tuple[list[tuple[int, Cell]], list[Expr]]:
    """What an equation adds up: terms of committed columns, and constants and products."""
    cells, polynomial = equation
    terms, products = list(cells), []
    for monomial, c in sorted(polynomial.items(), key=lambda item: (len(item[0]), item[0])):
        if len(monomial) == 1:
            terms.append((c, _cell(source, monomial[0])))
            continue
        product = builder.constant(c)
        for variable in monomial:
            column = source.columns[variable[0]]
            product = product * (builder.null(column) if variable[1] == "null" else builder.value(column)[0])
        products.append(product)
    return terms, products


def equations_of(source: Source, output: SourceColumn, formula: Formula) -> list[Equation]:
    """One equation for each part of the output column, then one for its null companion."""
    if isinstance(formula, Reference):
        column = source.column(formula.name)
        theirs, ours = common_unit_factors([column, output])
        equations: list[Equation] = [
            ([(ours, output.cell(part)), (-theirs, column.cell(part))], {}) for part in output.parts
        ]
        return [*equations, _null_equation(output, legacy_polynomials.any_null([column]))]
    columns = calculated(source, output, formula)
    value = polynomials.expand(formula, source)
    scale = max(value.scale, polynomials.cell_scale(output.type))
    factor = int(10 ** (scale - polynomials.cell_scale(output.type)))
    if (
        factor * legacy_polynomials.largest(output) + legacy_polynomials.bound(value.at(scale), source)
        >= FIELD_MODULUS
    ):
        raise StatementError(
            f"The formula of column {output.name!r} can give numbers too large for a proof.",
            why="Equations are proven modulo r: numbers that are r apart would count as equal.",
            todo="Declare smaller widths or scales for its columns, or calculate it in several steps.",
        )
    present = legacy_polynomials.where_present(value.at(scale), columns)
    right = polynomials.add_multiple({}, present, -1)
    return [([(factor, output.cell())], right), _null_equation(output, legacy_polynomials.any_null(columns))]


def _null_equation(output: SourceColumn, null: Polynomial) -> Equation:
    return ([] if output.null is None else [(1, output.null)]), polynomials.add_multiple({}, null, -1)


def _cell(source: Source, variable: Variable) -> Cell:
    return source.columns[variable[0]].cell(variable[1])


def calculated(source: Source, output: SourceColumn, formula: Formula) -> list[SourceColumn]:
    """The columns of a formula, each once, in order of first mention.

    Raises:
        StatementError: it names none, or one that is not a number; or the output column is none.
    """
    names = dict.fromkeys(references(formula))
    if not names:
        raise StatementError(f"The formula of column {output.name!r} names no column.")
    columns = [polynomials.require_numeric(source.column(name)) for name in names]
    kind, zone = polynomials.dimension(formula, source)
    if kind == "number" and (output.type.kind not in ("int", "decimal") or output.type.wide):
        raise StatementError(
            f"Column {output.name!r} is {output.type.describe()}, and a formula gives a number of 64 bits.",
            why="Floats whose digits are rounded are no exact result of a formula."
            if output.type.kind == "float64"
            else "",
            todo=f"Round it in the frame: df[{output.name!r}] = df[{output.name!r}].round(2).",
        )
    if kind != "number" and (output.type.kind, output.type.zone) != (kind, zone):
        raise StatementError(
            f"Column {output.name!r} is {output.type.describe()}, and its formula gives a {kind}.",
            todo="Write seconds(...) where it holds a number of seconds.",
        )
    return columns
