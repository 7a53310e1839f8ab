"""The operation that turns the values of a column into columns."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial, reduce
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, distinct
from zkp_nb.circuits.expressions.resolved import MAX_MEMBERS
from zkp_nb.circuits.expressions.values import member_of
from zkp_nb.circuits.groups.cells import Across, Function, pivot_units
from zkp_nb.circuits.operations.building import check_copies, selected, unused
from zkp_nb.circuits.operations.formulas import constant, constant_of
from zkp_nb.circuits.operations.operation import Operation, register, table_name
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.wording import listed, quoted, value_text
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, all_of, call
from zkp_nb.formats.plan.operators import Aggregate, Filter, Measure, Named, Plan, Scan


@register
class Pivot(Operation):
    """One row for each key, with an aggregate for each value of another column.

    Attributes:
        by: key columns, with the same names in both tables.
        across: the column whose values become columns. Rows with a null in it, or in the key, are left out.
        function: `sum` of a column, `count` of its values that are not null, or `size`, the number of rows.
        column: None for `size`.
        cells: the other columns of the output. `across` has no other values.
    """

    kind: ClassVar[str] = "pivot"
    strength: ClassVar[int] = 24

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)]
    across: Name
    function: Function
    column: Name | None
    cells: Annotated[tuple[Across, ...], Field(min_length=1, max_length=MAX_MEMBERS)]

    @model_validator(mode="after")
    def _has_column(self) -> Self:
        if (self.column is None) != (self.function == "size"):
            raise StatementError("A sum or count needs a column, and the number of rows takes none.")
        return self

    def plan(self, inputs: Sequence[Source], output: Source) -> Plan:
        (source,) = inputs
        self._check(source, output)
        across, zero = source.column(self.across), constant(0)
        rows: Plan = Scan(table=table_name(0))
        if nullable := [name for name in (*self.by, self.across) if source.column(name).nullable]:
            rows = Filter(input=rows, predicate=all_of(map(_is_present, nullable)))
        tests = [call("=", Column(name=self.across), constant_of(cell.value, across)) for cell in self.cells]
        totals = [
            Measure(name=cell.into, function="sum", arg=call("case", test, self._amount(), zero))
            for cell, test in zip(self.cells, tests, strict=True)
        ]
        is_listed = reduce(partial(call, "+"), (call("case", test, constant(1), zero) for test in tests))
        others = Measure(
            name=unused("others", output.names), function="sum", arg=call("-", constant(1), is_listed)
        )
        keys = tuple(Named(name=name, expr=Column(name=name)) for name in self.by)
        # No total can be null, so a group with another value has no proof.
        first = call("case", call("=", Column(name=others.name), zero), Column(name=totals[0].name), NULL)
        groups = Aggregate(input=rows, keys=keys, measures=(*totals, others))
        return selected(groups, output.names, {totals[0].name: first})

    def _check(self, source: Source, output: Source) -> None:
        if sorted([*self.by, *(cell.into for cell in self.cells)]) != sorted(output.names):
            raise StatementError("The statement does not say of each column of its output what it holds.")
        check_copies(source, output, ((key.name, key.name) for key in distinct(source, self.by)))
        if len({member_of(cell.value, source.column(self.across)) for cell in self.cells}) < len(self.cells):
            raise StatementError("A value is named twice.")
        column = None if self.column is None else source.column(self.column)
        for cell in self.cells:
            pivot_units(self.function, column, output.column(cell.into))  # refuses nullable totals

    def _amount(self) -> Expr:
        """What a row adds to its total."""
        if self.column is None:
            return constant(1)
        if self.function == "count":
            return _is_present(self.column)
        return call("coalesce", Column(name=self.column), constant(0))

    def sentence(self, inputs: Sequence[str], output: str) -> str:
        what = (
            "the number of rows" if self.column is None else f"the {self.function} of {quoted(self.column)}"
        )
        cells = listed(
            quoted(cell.into) + ("" if cell.into == str(cell.value) else f" for {value_text(cell.value)}")
            for cell in self.cells
        )
        return (
            f"{output} has one row for each {listed(map(quoted, self.by))} of {inputs[0]} that is not null and has a "
            f"{quoted(self.across)}, with {what} for each {quoted(self.across)}: {cells}; there are no others, nulls "
            "aside."
        )


def _is_present(name: str) -> Expr:
    return call("not", call("is_null", Column(name=name)))
