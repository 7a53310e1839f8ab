"""The area under the ROC curve, by the ranks of the scores."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.circuits.models.roc import Auc
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims

from ..forging import claimed, forged, witness_of
from ..frames import Case, committed, edited

FRAME = pd.DataFrame(
    {
        "label": [1, 0, 0, 1, 1, 0],
        "score": [0.9, 0.1, 0.9, 1 / 3, 0.2, None],
        "sold": [True, False, True, True, False, True],
        "kind": list("ababaa"),
        "grade": [1, 2, 2, 3, 1, 1],
        "gap": [1, None, 0, 1, None, 0],
    }
)


def auc(outcome: str = "label", score: str = "score") -> Case:
    return Case(claims.auc(outcome, score), committed(FRAME, "t"))


def test_pairs_are_compared_and_ties_count_half() -> None:
    case = auc()
    assert case.sentence == (
        "The area under the ROC curve (AUC) of score in `t` is about 0.583333 for label == 1, which 3 of the "
        "5 rows with a score have; equal scores count half."
    )
    assert max(case.sizes) <= 1024
    assert case.holds()


def test_labels_that_may_be_missing_are_told() -> None:
    """A prover of another make need not refuse a table in which the labels that spoil the area are null."""
    case = Case(claims.auc("label", "score"), committed(FRAME, "t", nullable=["label"]))
    note = " Comparisons of nulls, of which label may have some, count as no."
    assert sentence_with_notes(case.statement, case.records) == case.sentence + note
    assert sentence_with_notes(auc().statement, auc().records) == auc().sentence


@pytest.mark.parametrize("outcome", ["sold", "kind == 'a'", "score > 0.15 and grade != 3"])
def test_an_outcome_is_any_predicate(outcome: str) -> None:
    assert auc(outcome, "grade" if "score" in outcome else "score").holds()


@pytest.mark.usefixtures("on_a_large_grid")
def test_areas_are_those_of_scikit_learn() -> None:
    metrics = pytest.importorskip("sklearn.metrics")
    draw = np.random.default_rng(5)
    frame = pd.DataFrame({"y": draw.random(60) < 0.4, "s": draw.integers(0, 25, 60)})
    case = Case(claims.auc("y", "s"), committed(frame))
    assert isinstance(case.statement, Auc)
    assert float(case.statement.area) == pytest.approx(metrics.roc_auc_score(frame.y, frame.s))
    assert case.holds()


@pytest.mark.parametrize(
    "lie", [{"ranks": "10.0"}, {"positive": 2}, {"negative": 3}, {"positive": 2, "negative": 3}], ids=str
)
def test_other_numbers_are_refused(lie: dict[str, Any]) -> None:
    case = auc()
    assert claimed(case, **lie)


def test_another_rank_is_refused() -> None:
    case = auc()
    ranks = case.subjects[case.statement.witnesses[0]]
    for row in range(len(FRAME)):
        for part, cell in (("value", 77), ("null", row != 5)):
            tables = {ranks.dataset_id: edited(ranks, "rank", part, row, cell)}
            assert case.violations(case.witness(), tables)


def test_rows_are_positive_by_their_label_alone() -> None:
    """Two rows change sides, with the numbers that would be true then."""
    case = auc("sold", "grade")
    honest, ranks = case.statement, FRAME.grade.rank()
    assert isinstance(honest, Auc)
    case.statement = honest.model_copy(update={"ranks": f"{float(honest.ranks) - ranks[0] + ranks[1]:.1f}"})
    held = witness_of(case)
    found = forged(case, (held, "positive", "value", 0, False), (held, "positive", "value", 1, True))
    assert found
    assert all(each.startswith("constraint") for each in found)


def test_other_labels_are_refused() -> None:
    case = auc()
    (table,) = (case.subjects[each] for each in case.statement.inputs)
    assert forged(case, (table, "label", "value", 1, 1))


def test_what_has_no_such_area() -> None:
    subject = committed(FRAME)
    for outcome, score, error, said in (
        (
            "label > 5",
            "score",
            StatementFalse,
            "None of the rows of `table` that have a value in 'score' have label > 5",
        ),
        ("label < 5", "score", StatementFalse, "All of the rows"),
        ("grade", "score", StatementError, "'grade' is int64, and not true or false"),
        ("gap == 1", "grade", StatementError, "2 rows of `table` have a value in 'grade' and none in 'gap'"),
        ("label", "kind", StatementError, "too wide|no order|text"),
    ):
        with pytest.raises(error, match=said):
            claims.auc(outcome, score).state(subject)
    with pytest.raises(StatementError, match="no project to commit"):
        claims.auc("label", "grade").state(subject)
