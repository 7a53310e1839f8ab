"""Every field of every statement is classified, and the prover's choices are listed in words."""

from __future__ import annotations

import re
from typing import ClassVar, ForwardRef

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.kinds import OPERATION_MODULE_OF
from zkp_nb.circuits.operations.operation import operation_class
from zkp_nb.circuits.plans.statement import PlanStatement, _circuit_of
from zkp_nb.circuits.statement import Statement, kinds
from zkp_nb.formats.plan.operators import Scan
from zkp_nb.proving.disclosure.plans import private_argument
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.verification.disclosure.constants import NOUNS, constants_of
from zkp_nb.verification.disclosure.fields import Role, field_key, is_pydantic_model, leaf_types, role_of
from zkp_nb.verification.disclosure.properties import DESCRIPTIONS


def all_fields():
    """Model and name of each field that a statement can hold, outside its results."""
    waiting, seen = [*kinds().values(), *map(operation_class, OPERATION_MODULE_OF)], set()
    while waiting:
        if (model := waiting.pop()) in seen:
            continue
        seen.add(model)
        model.model_rebuild()
        for name, field in model.model_fields.items():
            yield model, name
            if role_of(model, name) is not Role.RESULT:
                leaves = leaf_types(field.annotation)
                assert not any(isinstance(leaf, ForwardRef) for leaf in leaves), field_key(model, name)
                waiting += filter(is_pydantic_model, leaves)


def keys_with(role):
    return {field_key(model, name) for model, name in all_fields() if role_of(model, name) is role}


def test_every_field_is_classified():
    assert keys_with(None) == set(), "Give these fields a role in zkp_nb/verification/disclosure/fields.py."
    assert {"Measure.frame", "Sort.limit", "Aggregate.share"} <= keys_with(Role.ARGUMENT) == NOUNS.keys()
    assert keys_with(Role.CHOICE) <= DESCRIPTIONS.keys()


def test_an_unclassified_field_is_a_constant():
    class Every(Statement):
        kind: ClassVar[str] = "every"
        step: int

    class Sampled(Scan):
        step: int

    assert [(use.value, use.role) for use in constants_of(Every(inputs=("0" * 64,), step=17))] == [
        (17, Role.LABEL)
    ]
    planned = Planned(Sampled(table="t", step=17), {})
    assert private_argument(planned, Written.of([3]), ())
    assert not private_argument(planned, Written.of([17]), ())


@pytest.fixture
def disclosed(tmp_path):
    project = zkp.Project.open(tmp_path / "project")

    def dry_run(sql, result, **tables):
        with project.dry_run() as dry:
            for name, table in tables.items():
                dry.commit(table, name)
            return dry.prove(result, [zkp.query(sql, **tables)], name="out").disclosed

    yield dry_run
    project.close()


def monthly(disclosed, pay):
    person = pd.DataFrame({"pay": pay})
    return disclosed(
        "SELECT pay / 12 AS monthly FROM person", pd.DataFrame({"monthly": person.pay / 12}), person=person
    )


def stated_range(text, what):
    ends = re.search(rf"{what} is between (\S+) and ([^\s;]+)", text).groups()
    return [float(end.replace(",", "")) for end in ends]


@pytest.mark.parametrize("exponent", [-30.5, 7.5, 8.001, 23.5])
def test_the_listed_magnitudes_are_those_of_the_data(disclosed, exponent):
    pay = [2**exponent, -(2 ** (exponent - 11))]
    (line,) = (line for line in monthly(disclosed, pay).properties if "pay in `person`" in line)
    low, high = stated_range(line, "the largest magnitude of pay in `person`")
    assert low <= pay[0] <= high <= 20 * low
    low, high = stated_range(line, "the smallest nonzero magnitude")
    assert low <= -pay[1] <= high <= 300 * low


def test_an_infinity_is_listed(disclosed):
    assert "has no infinity" in str(monthly(disclosed, [2**0.5, 1.0]))
    assert "has an infinity" in str(monthly(disclosed, [2**0.5, np.inf]))


def test_the_strategy_of_a_join_is_listed(disclosed):
    def listed(keys):
        left, right = pd.DataFrame({"k": [1, 1, 2]}), pd.DataFrame({"j": keys})
        result = left.merge(right, left_on="k", right_on="j")[["k"]]
        return "\n".join(disclosed("SELECT k FROM l JOIN r ON k = j", result, l=left, r=right).properties)

    assert "unique in its whole table, and every row has a partner" in listed([1, 2, 3])
    assert "a row may have no partner" in listed([1, 3, 4])
    assert "pairs of rows with equal keys in a join is at most 64" in listed([1, 1, 2])


@pytest.mark.parametrize(
    ("largest", "clause"), [(2**20, "at least 2,048"), (2**40, "at least 8,500,000,000")]
)
def test_the_widths_of_range_checks_are_listed(disclosed, largest, clause):
    table = pd.DataFrame({"a": [largest, *range(299)], "b": 7})
    result = table.assign(c=table.a > table.b)[["c"]]
    lines = disclosed("SELECT a > b AS c FROM t", result, t=table).properties
    assert any("that a step works out" in line and clause in line for line in lines), lines


def test_many_choices_make_few_lines(disclosed):
    table = pd.DataFrame({name: np.sqrt([2.0, 3.0, 5.0]) for name in "abcd"})
    result = pd.DataFrame({"r": np.sqrt(table.a * table.b) / (table.c + table.d) + np.log(table.a)})
    found = disclosed("SELECT sqrt(a * b) / (c + d) + ln(a) AS r FROM t", result, t=table)
    assert 3 <= len(found.properties) <= 9
    assert found.to_json()["properties"] == tuple(found.properties)


def test_properties_are_computed_on_first_use(disclosed, monkeypatch):
    found, lowered, lower = monthly(disclosed, [2**0.5]), [], PlanStatement.circuit
    _circuit_of.cache_clear()
    monkeypatch.setattr(PlanStatement, "circuit", lambda *args: lowered.append(1) or lower(*args))
    assert (bool(found.warnings), found.withheld, lowered) == (True, (), [])
    assert str(found) == str(found)
    assert lowered == [1]
