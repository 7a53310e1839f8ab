"""How far numbers of calculated columns can go: never less than what honest tables hold, and never so far that an
honest change of one table is called into question."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

import pandas as pd
import pytest

from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.conjunctions import Conjunction
from zkp_nb.circuits.expressions.polynomials import constants_as_literals
from zkp_nb.circuits.expressions.range_analysis import TableBounds, ValueBound, cell_bound, propagate
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.cli.benchmark.cases import CASES
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, to_ints
from zkp_nb.legacy.columns.derive import Derive, Derived
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.srs import table_depth

from ..frames import Case, committed, stated_case


def held(subject: BoundTable, named: Collection[str] | None = None) -> TableBounds:
    """How far the numbers of a table do go; those of columns that are not named nowhere."""
    source = Source(subject.dataset_id, subject.record)
    found = {}
    for column in source.columns:
        if not column.type.is_hashed:
            cells = to_ints(subject.table.columns[column.number].data[0])
            found[column.name] = (
                cell_bound(column, *cells) if named is None or column.name in named else ValueBound(0)
            )
    return TableBounds(source, found)


OF_THEIR_TYPE = {"labelled-concat", "melt"}
"""Kinds that set constants. Plans prove their output types. All others must say how far their numbers go."""


def nothing(subject: BoundTable) -> TableBounds:
    """A table whose types say nothing."""
    source = Source(subject.dataset_id, subject.record)
    return TableBounds(source, dict.fromkeys(source.names, ValueBound(0)))


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("name", CASES)
def test_numbers_go_no_further_than_a_statement_says(name: str) -> None:
    statement, subjects = stated_case(name, 200)
    for part in statement.parts if isinstance(statement, Conjunction) else (statement,):
        typed = {each: TableBounds(Source(each, subject.record)) for each, subject in subjects.items()}
        assert propagate(part, typed)[1] == [], "an honest change of tables that hold what their types allow"
        # Columns that are only carried would hide what is calculated of smaller ones.
        named = {
            each
            for each in held(subjects[part.inputs[0]]).source.names
            if f'"{each}"' in str(part.canonical())
        }
        is_typed = part.is_plan or part.kind in OF_THEIR_TYPE
        types = typed if is_typed else {each: nothing(subjects[each]) for each in subjects}
        outputs, passed = propagate(part, types | {each: held(subjects[each], named) for each in part.inputs})
        assert passed == []
        for each, output in outputs.items():
            ours = held(subjects[each])
            for column in ours.source.names:
                if column in named or not any(column in typed[parent] for parent in part.inputs):
                    assert (
                        ours[column].largest * output[column].unit
                        <= output[column].largest * ours[column].unit
                    )


def derived(parent, child, **formulas):
    """Returns the statement of the retired circuit, whose receipts may have no type proofs."""
    columns = [
        Derived(name=name, formula=constants_as_literals(value.formula)) for name, value in formulas.items()
    ]
    return Derive(inputs=(parent.dataset_id,), outputs=(child.dataset_id,), columns=tuple(columns))


def test_formulas_add_and_multiply_what_their_columns_can_hold() -> None:
    parent = committed(pd.DataFrame({"x": [1, 2], "y": [0.5, 0.25]}), "parent")
    child = committed(pd.DataFrame({"z": [-2.5, -2.5]}), "child", [parent], aligned=False)
    statement = derived(parent, child, z=col("x") * col("y") - 3)
    outputs, passed = propagate(statement, {each.dataset_id: held(each) for each in (parent, child)})
    assert passed == []
    assert outputs[child.dataset_id]["z"] == ValueBound(2 * 50 + 300, 100)


def test_numbers_that_can_pass_the_order_of_the_field_are_named_and_start_anew() -> None:
    frame = pd.DataFrame({"x": [1, 2]})
    parent = committed(frame, "parent")
    child = committed(frame.assign(y=frame.x * frame.x), "child", [parent], aligned=False)
    statement = derived(parent, child, x=col("x"), y=col("x") * col("x"))
    source, output = (Source(each.dataset_id, each.record) for each in (parent, child))
    for bits, expected in ((126, []), (127, ["y"])):
        tables = {
            source.dataset: TableBounds(source, {"x": ValueBound(2**bits)}),
            output.dataset: TableBounds(output),
        }
        outputs, passed = propagate(statement, tables)
        assert passed == expected
        assert outputs[output.dataset]["y"] == ValueBound(2**63 if passed else 2**252)


def test_a_threshold_bounds_the_numbers_that_it_is_compared_with() -> None:
    frame = pd.DataFrame({"x": [1, 2], "y": [3, 4]})
    parent = committed(frame, "parent")
    child = committed(frame[frame.x > 1], "child", [parent])
    statement = claims.filter("x > 1").state(child)
    source, output = (Source(each.dataset_id, each.record) for each in (parent, child))
    tables = {source.dataset: TableBounds(source, {"x": ValueBound(2**200), "y": ValueBound(2**200)})}
    found = propagate(statement, tables | {output.dataset: TableBounds(output)})[0][output.dataset]
    assert found["x"].largest < 2**68
    assert found["y"].largest == 2**200


def test_a_threshold_may_lie_beyond_the_type() -> None:
    parent = committed(pd.DataFrame({"x": [1, 2]}), "parent", widths={"x": 8})
    child = committed(pd.DataFrame({"x": [1, 2]}), "child", [parent])
    statement = claims.filter(f"x < {2**50}").state(child)
    tables = {each.dataset_id: TableBounds(Source(each.dataset_id, each.record)) for each in (parent, child)}
    tables[parent.dataset_id] = TableBounds(tables[parent.dataset_id].source, {"x": ValueBound(2**200)})
    assert 2**50 <= propagate(statement, tables)[0][child.dataset_id]["x"].largest < 2**72


def test_fractions_of_many_kinds_have_no_sum() -> None:
    assert not ValueBound(2**63, divisor=1000).can_overflow
    assert not ValueBound(2**63).sum_over(1000).can_overflow
    assert ValueBound(2**63, divisor=1000).sum_over(1000).can_overflow


def test_numbers_of_keys_go_further_than_what_the_column_of_a_forger_can_hold() -> None:
    frame = pd.DataFrame({"city": [f"city {number}" for number in range(300)]})
    parent = committed(frame, "parent")
    child = committed(frame.assign(code=range(300)), "child", [parent], aligned=False)
    case = Case(claims.codes("city", into="code"), child)
    tables = {each: nothing(subject) for each, subject in case.subjects.items()}
    assert propagate(case.statement, tables)[0][child.dataset_id]["code"].largest >= 299


def test_the_least_number_may_not_seem_to_follow_the_greatest() -> None:
    """One more than r/2, rounded down, is minus that modulo r: rows in descending order were proven to ascend."""
    assert ValueBound(FIELD_MODULUS // 2).can_overflow
    assert not ValueBound(FIELD_MODULUS // 2 - 2**86).can_overflow


def test_a_rounded_median_of_many_rows_is_no_variance() -> None:
    """The squares of such numbers add up to more than a proof has room for."""
    frame = pd.DataFrame({"k": [1, 1, 1], "x": [0.1234, 2.5, 7]})
    parent = committed(frame, "parent")
    child = committed(pd.DataFrame({"k": [1], "x": [3]}), "child", [parent], aligned=False)
    statement = claims.grouped("k", x=("x", "median")).state(replace(child, commit=committed))
    large = parent.record.model_copy(update={"n_rows": 10**6, "depth": table_depth(10**6)})
    sources = (Source(parent.dataset_id, large), Source(child.dataset_id, child.record))
    outputs, passed = propagate(statement, {each.dataset: TableBounds(each) for each in sources})
    assert passed == []
    assert outputs[child.dataset_id]["x"].largest >= 3
