"""A filter whose output has no rows: the circuit counts the matching rows of the input."""

from __future__ import annotations

import pandas as pd
import pytest

from tests.circuits.statements.forging import claimed, forged
from tests.circuits.statements.frames import Case, committed
from zkp_nb.circuits.rows.subsets import RowsOf
from zkp_nb.errors import StatementError
from zkp_nb.proving import claims
from zkp_nb.proving.statements.expressions.parser import read_predicate

FRAME = pd.DataFrame({"n": [1, 5, 9], "s": ["a", "b", "a"]})


def emptied(predicate, columns=("n", "s")):
    parent = committed(FRAME, "parent")
    return Case(claims.filter(predicate), committed(FRAME.loc[[], [*columns]], "none", [parent])), parent


@pytest.mark.parametrize("predicate", ["n > 9", "s == 'c'", "n is null", "n > 3 and n < 4"])
def test_it_holds_where_no_row_matches(predicate):
    assert emptied(predicate)[0].holds()
    assert emptied(predicate, ["s"])[0].holds()


def test_a_matching_row_cannot_be_hidden():
    case, parent = emptied("n > 9")
    assert forged(case, (parent, "n", "value", 1, 10))
    assert claimed(case, predicate=read_predicate("n > 8"))

    def clear_bits(aux):
        for label, cells in aux.items():
            if label.startswith("bit") or set(cells) == {0, 1}:
                aux[label] = [0] * len(cells)

    case.statement = case.statement.model_copy(update={"predicate": read_predicate("n > 8")})
    assert case.cheated(clear_bits)


def test_only_the_output_of_a_filter_may_be_empty():
    case, _ = emptied("n > 9")
    statement = case.statement
    for other in (
        RowsOf(inputs=statement.inputs, outputs=statement.outputs),
        statement.model_copy(update={"inputs": statement.outputs, "outputs": statement.inputs}),
    ):
        with pytest.raises(StatementError, match="has no rows"):
            other.programs(case.records)
    with pytest.raises(StatementError, match="other columns"):
        statement.model_copy(update={"columns": ("n",)}).programs(case.records)
