"""Recognizes a step whose constants name a few people, or correct their cells. Logging it needs consent.

The user's literals are public, which suits thresholds and categories. But after

    staff.loc[staff.name == "Ada Bell", "pay"] = 41234

the ledger would hold a name and a pay for good. A value *names* somebody if few rows have it in a column whose heading
is that of a name or an id. A *correction* gives a constant to rows that are picked by their positions, or gives a few
rows a pay or a date of birth.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, cast

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import ZkpError
from zkp_nb.formats.cells.columns import Column as Cells
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, columns_of, walk
from zkp_nb.proving.disclosure.counting import rows_with
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.table import Table
from zkp_nb.util.headings import Heading, classify_heading, is_life_date, is_pay
from zkp_nb.verification.disclosure.constants import constants_of
from zkp_nb.verification.disclosure.fields import Role
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.statement import PlanStatement

_EQUALITIES: Final = ("=", "!=", "in", "not_distinct")


class ConsentNeeded(ZkpError):
    """A step was not logged, because its entry would tell of a few people."""

    def __init__(self, name: str, finding: str) -> None:
        super().__init__(
            f"The step to {fence(name)} was not logged, since it {finding}.",
            why="Its constants would stay in the ledger for good, and be in every receipt and trail that includes it.",
            todo="Correct the source and have it signed again, or put the values in a table and merge that. To publish "
            'them, call zkp.set_disclosure(publish=["people"]), or set ZKP_NB_PUBLISH=people.',
        )


def about_people(statement: Statement, inputs: Sequence[Table], output: Table, written: Written) -> str:
    """Returns what a statement tells of a few people, such as "names a few people by `name`"; "" if nothing.

    Args:
        inputs: those whose rows may be people. A table of fewer than `FEW_ROWS` rows is taken for a list of codes.
    """
    columns = [column for table in inputs if table.n_rows >= FEW_ROWS for column in table.columns]
    if not columns:
        return ""
    plans = [cast("PlanStatement", part).plan for part in statement.parts if part.is_plan]
    operators = [operator for plan in plans for operator in op.operators_of(plan)]
    for column in columns:
        if classify_heading(column.name) in (Heading.PERSON, Heading.NAME_PART):
            values = _values_for(column, statement, operators)
            if any(0 < rows_with(column, value) < FEW_ROWS for value in values):
                return f"names a few people by {fence(column.name)}"
    positions = _row_numbers(operators) if written.indexes_cells else set()
    personal = [column for column in output.columns if is_pay(column.name) or is_life_date(column.name)]
    for picked_by, value in _corrections(operators):
        if picked_by & positions:
            return "corrects cells by their position"
        for column in personal if value.value != "0" else ():
            if 0 < rows_with(column, value.value) < FEW_ROWS:
                return f"corrects {fence(column.name)} for a few people"
    return ""


def _values_for(column: Cells, statement: Statement, operators: Sequence[op.Plan]) -> Iterator[object]:
    """Yields the constants that may be cells of a column: those compared with it for equality, and any string."""
    for use in constants_of(statement):
        is_compared = use.role is Role.LABEL and column.name in use.columns
        is_string = isinstance(use.value, str) and getattr(use.holder, "type", "string") == "string"
        if is_compared or (is_string and column.type.kind == "text"):
            yield use.value
    for operator in operators:
        for test in _equalities(op.parts_of(operator)):
            if Column(name=column.name) in test.args:
                yield from (operand.value for operand in test.args if isinstance(operand, Literal))


def _row_numbers(operators: Sequence[op.Plan]) -> set[str]:
    """Returns the names of the columns that number rows, or follow from such columns alone. Inputs must come first."""
    names: set[str] = set()
    for operator in operators:
        match operator:
            case op.Scan(position=str() as position):
                names.add(position)
            case op.Window(input=op.Aggregate(measures=())):
                pass  # It numbers distinct values, as an encoder of categories does.
            case op.Window():
                names.update(
                    measure.name for measure in operator.measures if measure.function == "row_number"
                )
            case op.Project():
                for column in operator.columns:
                    if (read := columns_of(column.expr)) and names.issuperset(read):
                        names.add(column.name)
    return names


def _corrections(operators: Sequence[op.Plan]) -> Iterator[tuple[set[str], Literal]]:
    """Yields each constant that rows get where columns equal other constants, with the names of those columns."""
    for operator in operators:
        for case in op.parts_of(operator):
            if isinstance(case, Call) and case.function == "case":
                for condition, value in zip(case.args[::2], case.args[1::2], strict=False):
                    tests = [*_equalities([*walk(condition)])]
                    if tests and isinstance(value, Literal) and value.type not in ("null", "bool"):
                        yield {*columns_of(*tests)}, value


def _equalities(expressions: Sequence[Expr]) -> Iterator[Call]:
    for test in expressions:
        if not (isinstance(test, Call) and test.function in _EQUALITIES):
            continue
        if any(isinstance(operand, Literal) for operand in test.args):
            yield test
