"""The statement that a table is the result of an operation."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Iterator, Mapping
from decimal import Decimal
from typing import Any

from pydantic import BaseModel, Field
from pydantic_core import to_json

from zkp_nb.circuits.freedom import Cause, Freedom, power_of_ten
from zkp_nb.circuits.operations.operation import Operation, operation_class, table_name
from zkp_nb.circuits.operations.row_wise import RowWise
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import ROLES, FormatVersion, KeysOf, Records
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import name_of
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.operators import Filter, Plan, Project, Sort, tables_of
from zkp_nb.formats.plan.positions import top_sort


class OperationStatement(PlanStatement):
    """A plan statement whose plan is that of an operation.

    Its document has the kind and parameters of the operation, which is what policies and programs name. One more
    parameter, `plan`, holds those of the plan statement. `circuit` derives the plan again and compares.
    """

    operation: Operation = Field(exclude=True)

    @classmethod
    def of(cls, operation: Operation, proven: PlanStatement) -> OperationStatement:
        """Raises `StatementError` if the plan statement cannot be that of the operation, whatever the records."""
        count, sort = len(proven.inputs), top_sort(proven.plan)
        if count not in operation.input_counts or tables_of(proven.plan) != (*map(table_name, range(count)),):
            raise StatementError(
                f"A statement of kind {operation.kind!r} names the wrong number of datasets."
            )
        if (
            proven.version < 2
            or proven.renamed
            or proven.unproven
            or (sort and proven.ordered_by < len(sort.keys))
        ):
            raise StatementError(
                f"A statement of kind {operation.kind!r} must prove all columns and their order."
            )
        return cls.model_construct(None, **dict(proven), operation=operation)

    @classmethod
    def read(cls, kind: str, fields: Mapping[str, Any]) -> OperationStatement:
        """The statement with the roles and parameters of a document."""
        if not isinstance(fields.get("plan"), Mapping):
            raise StatementError("The statement cannot be read.", why="Its plan is not a JSON object.")
        own = {name: value for name, value in fields.items() if name not in (*ROLES, "plan")}
        of_plan = {**fields["plan"], **{role: fields[role] for role in ROLES if role in fields}}
        return cls.of(
            operation_class(kind).model_validate_json(to_json(own)),
            PlanStatement.model_validate_json(to_json(of_plan)),
        )

    # These are class attributes of other statements.

    @property
    def kind(self) -> str:  # type: ignore[override]
        return self.operation.kind

    @property
    def strength(self) -> int:  # type: ignore[override]
        return self.operation.strength

    @property
    def row_order(self) -> RowOrder:  # type: ignore[override]
        return self.operation.row_order

    @property
    def null_rule(self) -> Nulls | None:  # type: ignore[override]
        return self.operation.null_rule

    @property
    def commutes_with_rounding(self) -> bool:  # type: ignore[override]
        return self.operation.commutes_with_rounding

    @property
    def result_fields(self) -> tuple[str, ...]:  # type: ignore[override]
        return self.operation.result_fields

    @property
    def format_version(self) -> FormatVersion:
        return max(super().format_version, self.operation.format_version)

    @property
    def claimed(self) -> BaseModel:
        return self.operation

    @property
    def rounds_by_request(self) -> frozenset[str]:
        """Only those that the parameters round. Rounding any other column could hide a wrong value."""
        return frozenset(self._quantized_digits("nearest", "half_up"))

    @property
    def rounding(self) -> Decimal | None:
        """The largest tolerance or margin. The prover picks those, and the parameters do not show them."""
        errors = [bound.worst for bound in self._tolerances().values()]
        errors += [power_of_ten(exponent) for _, exponent in (self.floats.margins if self.floats else ())]
        return Decimal(repr(max(errors))) if errors else None

    @property
    def traced_plan(self) -> Plan:
        match self.operation, self.plan:
            case RowWise(), Project(input=Sort(input=Filter(input=rows), keys=keys), columns=columns):
                # The output has all rows, so the filter only states the operation's precondition.
                return Project(input=Sort(input=rows, keys=keys), columns=columns)
        return self.plan

    def parameters(self) -> dict[str, Any]:
        return self.operation.model_dump(mode="json", by_alias=True, exclude={*self.result_fields})

    def document(self) -> dict[str, Any]:
        document = super().document()
        results = self.operation.model_dump(mode="json", by_alias=True, include={*self.result_fields})
        return document | {
            "parameters": self.parameters() | {"plan": document["parameters"]},
            "results": results,
        }

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        text = self.operation.tie_sentence([name_of(names, table) for table in self.inputs])
        for freedom in super().freedoms(records, names):
            yield Freedom(Cause.TIES, text) if text and freedom.cause is Cause.TIES else freedom

    def used_columns(self, exact: Container[str]) -> Collection[str] | None:
        return self.operation.used_columns(exact)

    def unique_keys(self, known: KeysOf) -> Iterable[Collection[str]]:
        # Within a tolerance, different values can become equal.
        inexact = {*dict(self.rounded), *(self.floats.bounds() if self.floats else ())}
        return [key for key in self.operation.unique_keys(self.inputs, known) if inexact.isdisjoint(key)]

    def sentence(
        self, names: Mapping[str, str], *, has_ties: bool = False, columns: Collection[str] = ()
    ) -> str:
        inputs = [name_of(names, table) for table in self.inputs]
        text = self.operation.sentence(inputs, name_of(names, self.outputs[0]))
        notes = [*self._rounding_notes(), *self._float_notes()]
        return f"{text.removesuffix('.')} ({'; '.join(notes)})." if notes else text

    def circuit(self, builder: Builder) -> Circuit:
        *inputs, output = self._input_and_output_tables(builder)
        if self.plan != self.operation.plan(inputs, output):
            raise StatementError(f"The plan of the statement is not that of its operation {self.kind!r}.")
        return super().circuit(builder)
