"""Method files of version 1 keep their ids, their wording and their instances."""

import json
from hashlib import sha256
from pathlib import Path

import pytest

from zkp_nb import Method
from zkp_nb.formats.plan.expression_text import to_sql
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.plan.functions import FUNCTIONS

pytestmark = pytest.mark.quick

FOLDER = Path(__file__).with_name("methods")
CATEGORIES = {"sex": ["X", "F", "M"], "year": ["2025", "999"]}


def pins():
    return json.loads((FOLDER / "pins.json").read_text())


def identity(name):
    method = Method.read(FOLDER / f"{name}.method")
    instances = (template.instance(CATEGORIES, []).model_dump_json() for template in method.outputs.values())
    return [method.id, len(method.approvals), sha256("".join(instances).encode()).hexdigest()]


def wording(function):
    counts = [FUNCTIONS[function].arity] if FUNCTIONS[function].arity else range(1, 5)
    calls = (call(function, *(Column(name=name) for name in "abcdef"[:count])) for count in counts)
    return "; ".join(to_sql(expr, {}).text for expr in calls)


@pytest.mark.parametrize("name", ["pay_gap", "hospitals"])
def test_a_method_file_is_read_as_it_was_written(name):
    assert identity(name) == pins()["methods"][name]


def test_functions_keep_their_wording():
    """A file whose steps would be worded otherwise is refused as edited."""
    expected = pins()["functions"]
    assert {function: wording(function) for function in expected} == expected
