"""Conditional values: `np.where(df.x > 500, df.x, df.y)`, `df.loc[df.x > 500, "x"] = 0`.

In each row exactly one case has weight 1, and only that case's equations must hold there.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Annotated, ClassVar, Final

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.formula import Constant, Formula, Predicate, predicate_text, value_text
from zkp_nb.circuits.expressions.polynomials import comparison_bound, formula_bound
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, union_bound
from zkp_nb.circuits.expressions.resolved import Tree, parts_of
from zkp_nb.circuits.expressions.values import member_of
from zkp_nb.circuits.gadgets.bits import Bits
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.predicate_witness import predicate_tasks
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.derive import equations_of, written

MAX_CASES: Final = 12


class Chosen(DocumentModel):
    """A value, and the condition under which it is chosen.

    Attributes:
        where: its constants in the form of their columns' types.
        value: a column, a formula, or a constant of the type of the column that gets it, None for null.
    """

    where: Predicate
    value: Formula


@register
class Choice(Statement):
    """The rows of the input in the same order, with a column that is the value of the first predicate that holds.

    Attributes:
        into: the column; all others are the input's.
        cases: at most 12; none where the column is constant.
        otherwise: the value where none of them holds.
        witnesses: none, or one table of bits, as of a filter.
    """

    kind: ClassVar[str] = "choice"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT
    null_rule = Nulls.FALSE

    into: Name
    cases: Annotated[tuple[Chosen, ...], Field(max_length=MAX_CASES)]
    otherwise: Formula

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        values = [f"{value_text(each.value)} where {predicate_text(each.where)}" for each in self.cases]
        values.append(value_text(self.otherwise))
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = "
            f"{', else '.join(values)}."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        values = [*(each.value for each in self.cases), self.otherwise]
        formulas = [formula_bound(each, source) for each in values if not isinstance(each, Constant)]
        compared = comparison_bound([each.where for each in self.cases], source)
        return {self.into: union_bound(output[self.into], *formulas), None: compared}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return predicate_tasks(builder, self, [each.where for each in self.cases], self._written)

    def _written(self, builder: Builder, bits: Bits, *trees: Tree) -> None:
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        ours = output.column(self.into)
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        equations.close()
        rest = builder.constant(1)
        for each, tree in zip(self.cases, trees, strict=True):
            bit = bits.of(tree)
            _only_where(builder, source, ours, builder.both(rest, bit), each.value)
            rest = builder.both(rest, builder.negate(bit))
        _only_where(builder, source, ours, rest, self.otherwise)


def _only_where(builder: Builder, source: Source, ours: SourceColumn, weight: Expr, value: Formula) -> None:
    """The column holds the value in rows of weight 1."""
    equations = Equations(builder, source, ours.source)
    if isinstance(value, Constant):
        missing = value.value is None
        cells = [0] * len(ours.parts) if missing else parts_of(member_of(value.value, ours))
        for part, cell in zip(ours.parts, cells, strict=True):
            equations.add([(1, ours.cell(part))], builder.constant(-cell))
        if ours.null:
            equations.add([(1, ours.null)], builder.constant(-int(missing)))
        elif missing:
            raise StatementError(
                f"Column {ours.name!r} is not nullable, but one of the values assigned to it is null."
            )
    else:
        for equation in equations_of(source, ours, value):
            terms, products = written(builder, source, equation)
            equations.add(terms, sum(products, builder.constant(0)))
    equations.close(weight)
