"""Whether a proof that holds modulo r also holds over the integers, given how large the numbers can be.

`expressions.range_analysis` bounds the numbers. The prover, `zkp verify` and `zkp trace` all ask here.
"""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.circuits.expressions.range_analysis import TableBounds, propagate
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
        wrapping = propagate(part, {each: TableBounds(Source(each, records[each])) for each in named})[1]
        if wrapping:
            raise StatementError(
                f"{_subject_text(wrapping)} can be too large for a proof.",
                why="Proofs compute modulo a 254-bit prime, and values of these types can exceed it.",
                todo="Commit the columns with a smaller width or scale: commit(widths=..., scales=...).",
            )


def overflow_warning(
    statement: Statement,
    tables: Mapping[str, TableBounds],
    names: Mapping[str, str],
    wrapping: list[str | None],
) -> str:
    """Why a statement may be false although its proofs verify; empty if there is no such reason.

    Args:
        tables: the bounds of its inputs after the preceding steps, and the types of its outputs.
        wrapping: the columns that `propagate` has found for these.
    """
    grown = [name_of(names, each) for each in statement.inputs if tables[each].exceeds_types]
    remedy = f" A receipt that {listed(grown)} conforms to its types would rule that out." if grown else ""
    if wrapping:
        why = "proofs tell numbers of up to 254 bits apart, and by such steps they can have more"
        return f"{_subject_text(wrapping)} may be false: {why}.{remedy}"
    table = tables[statement.inputs[0]]
    if all((cells.unit, cells.divisor) == (1, 1) for cells in map(table.cells, table.source.names)):
        return ""
    # Imported on first use: without fractions, a verdict does not rest on the code of predicates.
    from zkp_nb.circuits.expressions.equalities import ambiguous_columns

    if column := next(ambiguous_columns(statement, table), None):
        return (
            f"The comparison of {quoted(column)} may be false: an earlier step can have put fractions into the column, "
            f"and the proof assumes that its type excludes them.{remedy}"
        )
    return ""


def _subject_text(columns: list[str | None]) -> str:
    named = [quoted(each) for each in columns if each is not None]
    return f"The numbers in {listed(named)}" if named else "The numbers that it compares"
