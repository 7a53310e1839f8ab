"""Filters: the output is exactly the rows of the input that satisfy a predicate."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar, Literal

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.formula import Predicate, predicate_text
from zkp_nb.circuits.expressions.polynomials import comparison_bound
from zkp_nb.circuits.expressions.range_analysis import (
    Found,
    TableBounds,
    ValueBound,
    max_accepted_magnitude,
    range_bound,
)
from zkp_nb.circuits.expressions.resolved import (
    MAX_TERMS,
    AtLeast,
    Tree,
    Within,
    atoms,
    interval,
    resolve,
)
from zkp_nb.circuits.gadgets.bits import Bits
from zkp_nb.circuits.gadgets.predicate_witness import predicate_tasks
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.rows.subsets import RowsStatement, compared_columns
from zkp_nb.circuits.statement import Statement, register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError


@register
class Filter(RowsStatement):
    """The output is the rows of the input that satisfy the predicate, with the same multiplicities, in any order.

    Attributes:
        predicate: its constants in the form of their columns' types.
        witnesses: none, or one table of bits: a column for each atom of the predicate that needs one.
        near: the columns whose comparisons also prove their types; see `gadgets.near`.
    """

    kind: ClassVar[str] = "filter"
    strength: ClassVar[int] = 30
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    circuit_fields: ClassVar[frozenset[str]] = frozenset({"near"})
    row_order = RowOrder.OPEN
    null_rule = Nulls.FALSE
    row_local = True

    predicate: Predicate
    near: tuple[Name, ...] = Field(default=(), max_length=MAX_TERMS, exclude_if=lambda names: not names)

    @property
    def format_version(self) -> Literal[1, 4]:
        return 4 if self.near else 1

    def with_shared_choices(self, others: Sequence[Statement]) -> Filter:
        near = tuple(name for name in self.near if all(name in getattr(each, "near", ()) for each in others))
        fields: dict[str, Any] = {name: getattr(self, name) for name in Filter.model_fields}
        fields["near"] = near
        return Filter(**fields)

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        reduced = "" if self.columns is None else f", reduced to {listed(map(quoted, self.columns))}"
        condition = predicate_text(self.predicate)
        return f"{output} is exactly the rows of {source} with {condition}{reduced}, in any order."

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source = tables[self.inputs[0]]
        bounds: dict[str | None, ValueBound] = {None: comparison_bound([self.predicate], source)}
        for atom in atoms(resolve(self.predicate, source.source)):
            # The comparison range-checks every row's distance from the threshold, on either side of it.
            if isinstance(atom, (AtLeast, Within)) and not atom.column.nullable:
                name = atom.column.name
                cuts = (atom.threshold,) if isinstance(atom, AtLeast) else (atom.first, atom.last)
                ends = *interval(atom.column), *cuts
                largest = max_accepted_magnitude(min(ends), max(ends))
                bounds[name] = source[name].tighten(range_bound(atom.column, source[name], largest))
        return bounds

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return predicate_tasks(builder, self, [self.predicate], self._require_selected_rows, self.near)

    def _require_selected_rows(self, builder: Builder, bits: Bits, tree: Tree) -> None:
        result = builder.table(self.outputs[0], may_be_empty=True)
        if not result.extent.rows:
            self._require_no_match(builder, bits.of(tree), result)
            return
        columns, (output,) = self.rows(builder)
        family = builder.family()
        left, right = builder.copies([columns, output], family.alpha)
        family.left(columns[0].source, left, bits.of(tree))
        family.right(output[0].source, right)

    def _require_no_match(self, builder: Builder, bit: Expr, output: Source) -> None:
        """Constrains no row to satisfy the predicate. The output's record already shows that it is empty."""
        source = builder.table(self.inputs[0])
        if self.columns != compared_columns(source, [output]):
            raise StatementError("The statement names other columns than its tables have.")
        if bit.scalar:
            builder.mention(source.columns[0])
        builder.count(source, bit, 0)
