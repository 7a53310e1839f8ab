"""A split states its fraction, so the same code is recognised on more rows, and other code is not."""

import re

import pandas as pd
import pytest

from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.operators import with_renamed_tables

IMPORTS = "import numpy as np\nimport zkp_nb as zkp\nfrom sklearn import model_selection as ms"


@pytest.fixture
def stated(notebook):
    """Gives the verified statement of an expression on a table `t` of so many rows, and its records."""
    notebook.run(f"{IMPORTS}\nzkp.set_disclosure(publish=['class-sizes'])")

    def state(code, rows):
        name = f"t{rows}"
        notebook.set(**{name: pd.DataFrame({"x": range(rows), "k": [row % 3 for row in range(rows)]})})
        notebook.run(f"%zkp_commit {name}")
        notebook.run(f"part = {code.format(t=name)}")
        receipt = notebook.run("%zkp_prove part")
        assert receipt.verify().exact
        return parse(receipt.file.entry.statement), receipt.file.records()

    return state


def steps_of(statement, records):
    """Its plan without counts, and without the names that a session gives to tables and row numbers."""
    plan = statement.plan_without_counts(records)
    plan = with_renamed_tables(plan, {record.name: "t" for record in records.values()})
    return re.sub(r"#\d+", "", plan.model_dump_json())


SHARES = {
    "ms.train_test_split({t}, random_state=0)[0]": ["ceil 0.25"],
    "ms.train_test_split({t}, train_size=1 - 0.7, random_state=0)[1]": ["all - floor 0.30000000000000004"],
    "ms.train_test_split({t}, train_size=0.5, test_size=4, random_state=0)[0]": ["floor 0.5 + 4"],
    "ms.train_test_split({t}, test_size=5, shuffle=False)[1]": ["all - 5", "all"],
    "ms.train_test_split({t}, test_size=0.2, stratify={t}.k, random_state=0)[1]": ["ceil 0.2"],
    "{t}.iloc[list(ms.KFold(4, shuffle=True, random_state=0).split({t}))[1][1]]": ["fold 1 of 4", "fold 2 of 4"],
    "{t}.sort_values('k', kind='stable').sample(frac=1 / 3, random_state=0)": ["round 0.3333333333333333"],
    "{t}.sample(frac=0.5, random_state=np.random.default_rng(0))": ["round 0.5"],
    "{t}.sample(7, random_state=0)": [],
}  # fmt: skip


@pytest.mark.slow("workflows", one_in=9)
@pytest.mark.parametrize("code", SHARES)
def test_the_same_code_gives_the_same_steps_on_more_rows(stated, code):
    few, many = stated(code, 30), stated(code, 47)
    assert [formula for _, formula in few[0].shares] == SHARES[code]
    assert few[0].plan != many[0].plan
    assert steps_of(*few) == steps_of(*many)


def test_another_fraction_or_a_count_gives_other_steps(stated):
    sizes = {"frac=0.2": 30, "frac=0.21": 31, "n=6": 32}
    parts = [stated(f"{{t}}.sample({size}, random_state=0)", rows) for size, rows in sizes.items()]
    assert len({steps_of(*part) for part in parts}) == 3
    assert "its size follows from the fraction 0.2)" in parts[0][0].sentence({})


def test_a_fraction_with_many_digits_is_stated_as_a_count(stated):
    statement, _ = stated("{t}.sample(frac=0.41234567, random_state=0)", 30)
    assert statement.shares == ()


def test_a_share_must_give_a_bound_on_the_place_of_a_row(stated):
    statement, records = stated("{t}.sample(frac=0.5, random_state=0).query('x < 12')", 30)
    assert statement.shares == ((0, "round 0.5"),)
    forged = [
        [(0, "round 0.6")],
        [(0, "round 0.4")],  # It gives the threshold of `x`.
        [(1, "round 0.5")],
        [(-1, "round 0.5")],
        [(0, "round 0.5"), (0, "ceil 0.5")],
        [(0, "round nan")],
        [(0, "fold 1 of 0")],
    ]
    for shares in forged:
        with pytest.raises(StatementError, match="share"):
            statement.model_copy(update={"shares": tuple(shares)}).circuit(Builder(records))
