"""Whether a proof that holds modulo r also holds over the integers, given how large the numbers can be.

`expressions.range_analysis` bounds the numbers. The prover, `zkp verify` and `zkp trace` all ask here.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from pydantic import BaseModel

from zkp_nb.circuits.expressions.formula import Compare, IsIn
from zkp_nb.circuits.expressions.literals import value_of
from zkp_nb.circuits.expressions.range_analysis import TableBounds, follow
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError


def check_no_overflow(statement: Statement, records: Records) -> None:
    """Refuses a statement whose numbers can wrap around the field although every cell is of its type.

    Raises:
        StatementError: they can.
    """
    for part in statement.parts:
        named = (*part.inputs, *part.outputs)
        wrapping = follow(part, {each: TableBounds(Source(each, records[each])) for each in named})[1]
        if wrapping:
            raise StatementError(
                f"{_numbers(wrapping)} can be too large for a proof.",
                why="Proofs compute modulo a 254-bit prime, and values of these types can exceed it.",
                todo="Commit the columns with a smaller width or scale: commit(widths=..., scales=...).",
            )


def doubt(statement: Statement, tables: Mapping[str, TableBounds], names: Mapping[str, str]) -> str:
    """Why a statement may be false although its proofs verify; empty if there is no such reason.

    Args:
        tables: the bounds of its inputs after the preceding steps, and the types of its outputs.
    """
    grown = [name_of(names, each) for each in statement.inputs if tables[each].grown]
    remedy = f" A receipt that {listed(grown)} conforms to its types would rule that out." if grown else ""
    if wrapping := follow(statement, tables)[1]:
        why = "proofs tell numbers of up to 254 bits apart, and by such steps they can have more"
        return f"{_numbers(wrapping)} may be false: {why}.{remedy}"
    if column := next(_ambiguous(statement, tables[statement.inputs[0]]), None):
        return (
            f"The comparison of {quoted(column)} may be false: an earlier step can have put fractions into the column, "
            f"and the proof assumes that its type excludes them.{remedy}"
        )
    return ""


def _numbers(columns: list[str | None]) -> str:
    named = [quoted(each) for each in columns if each is not None]
    return f"The numbers in {listed(named)}" if named else "The numbers that it compares"


def _ambiguous(statement: Statement, table: TableBounds) -> Iterator[str]:
    """Columns that may hold fractions and are tested for equality with a constant that their type cannot represent.

    The compiler drops such a constant.
    """
    for test in _equality_tests(statement):
        column, cells = table.source.column(test.column), table.cells(test.column)
        if column.type.is_hashed or (cells.unit, cells.divisor) == (1, 1):
            continue
        constants = test.values if isinstance(test, IsIn) else (test.value,)
        if not all(column.type.floor_scalar(value_of(each, column.type))[1] for each in constants):
            yield test.column


def _equality_tests(value: object) -> Iterator[Compare | IsIn]:
    """The equality tests of all predicates in a statement. Predicates are always about its first input."""
    if isinstance(value, IsIn) or (isinstance(value, Compare) and value.op in ("==", "!=")):
        yield value
    elif isinstance(value, BaseModel):
        for name in type(value).model_fields:
            yield from _equality_tests(getattr(value, name))
    elif isinstance(value, tuple):
        for each in value:
            yield from _equality_tests(each)
