"""Recognizes a step whose constants name a few people, or correct their cells. Logging it needs consent.

The user's literals are public, which suits thresholds and categories. But after

    staff.loc[staff.name == "Ada Bell", "pay"] = 41234

the ledger would hold a name and a pay for good. A value *names* somebody if it is in a column that identifies people
(see `identifiers`). A *correction* gives a constant to rows that are picked by their positions, or gives a few rows a
pay or a date of birth. A script's *arguments* are no literals: one that is looked for in a column is judged as a cell.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Final, NamedTuple, cast

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, columns_of, walk
from zkp_nb.proving.disclosure.counting import rows_with
from zkp_nb.proving.disclosure.screen import Screen
from zkp_nb.proving.disclosure.written import keys_of
from zkp_nb.table import Table
from zkp_nb.util.headings import is_life_date, is_pay
from zkp_nb.verification.disclosure.constants import constant_uses, constants_of
from zkp_nb.verification.disclosure.fields import Role
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.proving.bound_table import BoundTable

_EQUALITIES: Final = ("=", "!=", "in", "not_distinct")
_TEXT_WITHOUT_TEST: Final = ("<", "<=", ">", ">=", "case", "coalesce", "concat")
"""The functions that take a string as a bound or as a result."""


class _Sought(NamedTuple):
    """A constant that may be a cell of some column.

    Attributes:
        columns: those that it is looked for in.
        is_text: it is a string.
        is_tested: rows are tested for it.
    """

    value: object
    columns: Collection[str]
    is_text: bool
    is_tested: bool


class ConsentNeeded(ZkpError):
    """A step was not logged, because its entry would tell of a few people."""

    def __init__(self, name: str, finding: str) -> None:
        super().__init__(
            f"The step to {fence(name)} was not logged, since it {finding}.",
            why="Its constants would stay in the ledger for good, and be in every receipt and trail that includes it.",
            todo="Correct the source and have it signed again, or put the values in a table and merge that. To drop a "
            "person's rows, do only that in a statement of its own. To publish "
            'the constants, call zkp.set_disclosure(publish=["people"]), or set ZKP_NB_PUBLISH=people.',
        )


def private_arguments(step: Statement | op.Plan, screen: Screen) -> list[object]:
    """Returns the script's arguments that a step looks for in a column, and that are no shared category."""
    private = []
    for sought in _sought_in(step) if isinstance(step, Statement) else _tested_in([*op.operators_of(step)]):
        if not (sought.is_tested and screen.written.is_argument(sought.value)):
            continue
        is_date = any(isinstance(key, datetime) for key in keys_of(sought.value))
        if is_date and not any(map(is_life_date, sought.columns)):
            continue
        counts = (screen.population.people_with(sought.value, name) for name in sought.columns or [""])
        if max(counts) < screen.policy.label_rows:
            private.append(sought.value)
    return private


def named_people(statement: Statement | op.Plan, screen: Screen) -> dict[object, str]:
    """Returns the constants of a statement that single out people, each with the name of the column that has it."""
    named: dict[object, str] = {}
    for sought in _sought_in(statement):
        if key := screen.population.key_with(sought.value, sought.columns, is_text=sought.is_text):
            named[sought.value] = key
    return named


def drops_people(subject: BoundTable, named: Mapping[object, str]) -> bool:
    """Whether a table is what is left of a parent without the people whom `named_people` has found."""
    columns = {column.name: column for column in subject.table.columns}
    if any(rows_with(columns[key], value) for value, key in named.items() if key in columns):
        return False
    for parent in subject.parents:
        keys = {column.name: column for column in parent.table.columns}
        theirs = sum(rows_with(keys[key], value) for value, key in named.items() if key in keys)
        # Without its key, a table of no more rows than theirs may be just those people.
        is_rest = columns.keys() >= {*named.values()} or subject.table.n_rows > theirs
        if is_rest and 0 < subject.table.n_rows <= parent.table.n_rows - theirs < parent.table.n_rows:
            return True
    return False


def correction_in(statement: Statement | op.Plan, output: Table, screen: Screen) -> str:
    """Returns how a statement corrects the cells of a few people, such as "corrects cells by their position", or ""."""
    if all(table.n_rows < FEW_ROWS for table in screen.parents):  # Such a table is taken for a list of codes.
        return ""
    operators = _operators_of(statement)
    positions = _row_numbers(operators) if screen.written.indexes_cells else set()
    personal = [column for column in output.columns if is_pay(column.name) or is_life_date(column.name)]
    for picked_by, value in _corrections(operators):
        if picked_by & positions:
            return "corrects cells by their position"
        for column in personal if value.value != "0" else ():
            if 0 < rows_with(column, value.value) < FEW_ROWS:
                return f"corrects {fence(column.name)} for a few people"
    return ""


def _operators_of(statement: Statement | op.Plan) -> list[op.Plan]:
    if not isinstance(statement, Statement):
        return [*op.operators_of(statement)]
    plans = [cast("PlanStatement", part).plan for part in statement.parts if part.is_plan]
    return [operator for plan in plans for operator in op.operators_of(plan)]


def _sought_in(statement: Statement | op.Plan) -> Iterator[_Sought]:
    """Yields the constants that may be cells: those that a column is tested for, and any string."""
    uses = (
        constants_of(statement) if isinstance(statement, Statement) else constant_uses(statement, seen=set())
    )
    for use in uses:
        is_text = isinstance(use.value, str) and getattr(use.holder, "type", "string") == "string"
        is_tested = use.role is Role.LABEL
        if is_tested or is_text:
            yield _Sought(use.value, use.columns if is_tested else (), is_text, is_tested)
    yield from _tested_in(_operators_of(statement))


def _tested_in(operators: Sequence[op.Plan]) -> Iterator[_Sought]:
    for operator in operators:
        for test in (part for part in op.parts_of(operator) if isinstance(part, Call)):
            yield from _tested_by(test)


def _tested_by(test: Call) -> Iterator[_Sought]:
    operands = (test.args[0], *test.args[1:-1:2]) if test.function == "map" else test.args
    columns = [*columns_of(*operands)]
    for operand in operands if columns else ():
        if not isinstance(operand, Literal) or operand.type in ("null", "bool"):
            continue
        is_text = operand.type == "string"
        if test.function in (*_EQUALITIES, "map") or (is_text and test.function not in _TEXT_WITHOUT_TEST):
            # A number that is compared with a formula, as in `id % 2 == 0`, is no cell of its columns.
            is_plain = any(isinstance(other, Column) for other in operands)
            yield _Sought(operand.value, columns if is_plain or is_text else (), is_text, is_tested=True)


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
