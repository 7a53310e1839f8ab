"""Model tables written by hand, and witnesses that are consistent but for the one constraint that stops them."""

from __future__ import annotations

from unittest.mock import patch

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans.checking import check
from tests.circuits.statements.plans.forger import Forger
from tests.circuits.statements.plans.tree_forgeries_helpers import FOREST, NO, YES, frames, plan_of
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative
from zkp_nb.circuits.plans.trees import layout, paths
from zkp_nb.circuits.plans.trees.layout import LEAF
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.table import from_frame
from zkp_nb.util.float_codes import code_of

PATH = [(10, True), (13, False)]
CYCLE = [(16, True), (17, False)]


def forged(label, leaves=(14, 11), steps=PATH, lies=(), forest=FOREST, choices=(), **tables):
    """The circuit for one row, whose first walk takes these steps. All other cells follow from them and the lies."""
    nodes, rights = (np.array([step[at] for step in steps], np.int64) for at in range(2))
    taken = paths._Paths(np.array(leaves), np.zeros_like(nodes), nodes, rights.astype(bool))
    inputs = {name: from_frame(frame) for name, frame in frames(**tables).items()}
    with patch.object(paths, "_trace_paths", return_value=taken):
        return Forger(
            plan_of(forest), inputs, from_frame(pd.DataFrame({"y": [label]})), lies, choices, version=2
        )


def columns_of_kind(forger, kind):
    types, columns = forger.witness_types, forger.columns_by_name
    return [name for name, wire in columns.items() if types[wire.rows][wire.column].kind == kind]


@pytest.fixture(scope="module")
def names():
    """The forger's name for some witness columns."""
    honest = forged(YES)
    columns, words = honest.columns_by_name, columns_of_kind(honest, "int")
    tree, _, leaf, _, before = (name for name in words if columns[name].rows == 2)
    code = [name for name in words if columns[name].rows == 100][6]
    return {"tree": tree, "leaf": leaf, "before": before, "score": words[-1], "code": code}


def test_the_true_path_holds_with_or_without_a_detached_cycle():
    check(plan_of(), frames(), pd.DataFrame({"y": [YES]}))
    for steps in (PATH, PATH + CYCLE):
        assert forged(YES, steps=steps).violated() == []
        assert forged(NO, steps=steps).violated()


@pytest.mark.parametrize(
    ("leaves", "steps", "lies", "stopped_by"),
    [
        pytest.param((13, 11), PATH[:1], {}, Balance, id="stop at a split"),
        pytest.param((12, 11), [(10, False)], {}, Nonnegative, id="wrong turn"),
        pytest.param((12, 11), [(10, False)], {"code": {0: -1}}, Balance, id="other value of the feature"),
        pytest.param((15, 11), PATH, {}, Balance, id="jump to another leaf"),
        pytest.param((15, 11), PATH + CYCLE, {}, Balance, id="jump behind a cycle"),
        pytest.param((15, 11), [*PATH, (14, True)], {}, Balance, id="step out of a leaf"),
        pytest.param((15, 11), PATH, {"leaf": [14, 11]}, Balance, id="second node of one number"),
        pytest.param((11, 11), [], {}, Balance, id="root of another tree"),
        pytest.param((11, 11), [], {"tree": [1, 1]}, Balance, id="repeated tree"),
        pytest.param((14, 11), PATH, {"before": [0, 0], "score": [-1000]}, Balance, id="skipped tree"),
    ],
)
def test_no_walk_gives_the_other_class(names, leaves, steps, lies, stopped_by):
    lies = {names[column]: cells for column, cells in lies.items()}
    assert forged(NO, leaves, steps, lies).violated() == [stopped_by]


def test_a_root_that_leads_into_a_cycle_has_no_proof():
    nodes = {10: (0, 0, 15, 0)}
    for label, leaf in ((YES, 14), (NO, 15)):
        assert forged(label, (leaf, 11), [(10, True), *CYCLE], nodes=nodes).violated() == [Balance]
    with pytest.raises(StatementFalse, match="does not end in a leaf"):
        check(plan_of(), frames(nodes), pd.DataFrame({"y": [YES]}))


@pytest.mark.parametrize(
    ("threshold", "provable"),
    [(-(2**63), [YES]), (2**63, [NO]), (2**64, [NO]), (2**65, []), (-(2**65), []), (2**252, [])],
)
def test_a_threshold_outside_its_type_allows_one_direction_at_most(threshold, provable):
    honest = Forger.cells

    def cells(circuit, wire):
        found = honest(circuit, wire)
        if (wire.dataset, wire.column) == (circuit.inputs["model"].dataset_id, 1):
            found = found.astype(object)
            found[10] = threshold
        return found

    with patch.object(Forger, "cells", cells):
        claims = {YES: forged(YES), NO: forged(NO, (12, 11), [(10, False)])}
        assert [label for label, claim in claims.items() if not claim.violated()] == provable


@pytest.mark.parametrize(("excess", "label", "other"), [(0, NO, YES), (1, YES, NO)])
def test_a_tie_of_classes_has_one_winner(excess, label, other):
    nodes = {14: (LEAF, 0, 0, 1000 + layout.tie_slack(FOREST) + excess)}
    assert forged(label, nodes=nodes).violated() == []
    assert {*forged(other, lies={"is_nonnegative 0": [1 - excess]}, nodes=nodes).violated()} == {Nonnegative}


def test_an_integer_between_two_floats_rounds_to_the_even_one_only():
    tables = {"a": 2**53 + 1, "nodes": {10: (0, code_of(2.0**53) - code_of(0.0), 12, 0)}}
    tables["choices"] = check(plan_of(), frames(**tables), pd.DataFrame({"y": [NO]})).choices
    honest = forged(NO, (12, 11), [(10, False)], **tables)
    assert honest.violated() == []
    bits = columns_of_kind(honest, "bool")
    rounded_up = [forged(YES, lies={name: {0: 1}}, **tables).violated() for name in bits]
    assert all(rounded_up)
    assert [Nonnegative] in rounded_up


@pytest.mark.parametrize(
    ("change", "leaves"), [({"rounds": 1}, (14,)), ({"exponent": 4}, (14, 11)), ({"float32": True}, (14, 11))]
)
def test_a_table_fits_one_shape(change, leaves):
    assert forged(YES, leaves, forest=FOREST.model_copy(update=change)).violated() == [Balance]


def test_a_model_has_integer_columns_without_nulls_and_is_not_data():
    tables, result = frames(), pd.DataFrame({"y": [YES]})
    model = tables["model"]
    for child in (model.child / 4, model.child.astype("Int64").mask(model.index == 12)):
        with pytest.raises(StatementError, match="does not have the shape"):
            check(plan_of(), tables | {"model": model.assign(child=child)}, result)
    with pytest.raises(Unsupported, match="cannot also be data"):
        check(plan_of(model="t"), tables, result)
