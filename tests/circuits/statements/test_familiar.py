"""`disjoint` and `count`, which choose their statement from the data."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError, StatementFalse


def test_rows_of_floats_are_disjoint_without_an_id(project: zkp.Project) -> None:
    whole = pd.DataFrame(np.random.default_rng(0).normal(size=(30, 5)), columns=[*"abcde"]).assign(label=1)
    train, test = whole[:20], whole[20:].assign(guess=0)
    receipt = project.prove(train, [zkp.disjoint(test)], name="train")
    assert receipt.sentence.startswith("No a of `train` occurs in")
    assert receipt.verify()
    with pytest.raises(StatementFalse, match="2 rows of `train` are also in"):
        project.prove(train, [zkp.disjoint(whole[18:])])


def test_only_the_named_columns_are_compared(project: zkp.Project) -> None:
    train, test = pd.DataFrame({"id": [1, 2], "x": [5, 6]}), pd.DataFrame({"id": [3], "x": [6]})
    with pytest.raises(StatementFalse, match="1 row of"):
        project.prove(train, [zkp.disjoint(test, on="x")])
    with pytest.raises(StatementError, match="no column in common"):
        project.prove(train, [zkp.disjoint(pd.DataFrame({"y": [1]}))])


def test_a_null_hides_no_shared_row(project: zkp.Project) -> None:
    train, test = pd.DataFrame({"x": [1, None], "y": [7, 8]}), pd.DataFrame({"x": [2, None], "y": [7, 8]})
    with pytest.raises(StatementFalse, match="1 row of"):
        project.prove(train, [zkp.disjoint(test)])


def test_rows_that_differ_only_in_all_columns_together(project: zkp.Project) -> None:
    whole = pd.DataFrame([[n & 1, n >> 1 & 1, n >> 2] for n in range(8)], columns=[*"abc"], dtype="int8")
    odd = whole.sum(axis=1) % 2 == 1
    whole['say "c"'] = whole.pop("c").map({0: None, 1: "yes"})
    receipt = project.prove(whole[odd], [zkp.disjoint(whole[~odd]), zkp.sum("a")], name="odd")
    assert "NOT EXISTS" in receipt.sentence
    assert receipt.verify()


def test_count(project: zkp.Project) -> None:
    frame = pd.DataFrame({"net pay": [1, None, 3], "age": [17, 40, 65]})
    assert project.prove(frame, [zkp.count()]).sentence.startswith("3 of the 3 rows")
    assert project.prove(frame, [zkp.count("net pay")]).sentence.startswith("2 of the 3 rows")
    with pytest.raises(StatementError, match="Did you mean 'age'"):
        project.prove(frame, [zkp.count("aeg")])
