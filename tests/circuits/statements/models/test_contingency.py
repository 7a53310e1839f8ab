"""Counts of pairs of values: how often a prediction was right."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pandas as pd
import pytest

from zkp_nb.circuits.models.contingency import Combination, Confusion
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim

from ..forging import claimed, forged
from ..frames import Case, committed

FRAME = pd.DataFrame(
    {
        "animal": ["cat", "dog", "cat", None, "cat"],
        "guess": ["cat", "cat", "cat", "dog", None],
        "ill": [True, False, True, True, False],
        "found": [1, 1, 1, 0, 0],
        "state": list("abcde"),
        "lasts": pd.to_timedelta([1, 2, 3, 4, 5], unit="s"),
    }
)
ANIMALS: dict[str, Any] = {"known": {"animal": ["cat", "dog"], "guess": ["cat", "dog"]}}


def test_every_class_has_its_measures() -> None:
    case = Case(claims.confusion("ill", "found"), committed(FRAME, "t"))
    assert case.sentence == (
        "In `t`, found is ill in 3 of the 5 rows: accuracy 60 %; "
        "False: precision 50 %, recall 50 % and F1 50 %; "
        "True: precision about 66.67 %, recall about 66.67 % and F1 about 66.67 %. "
        "The rows by ill and found are False, 0 (1); False, 1 (1); True, 0 (1); True, 1 (2)."
    )
    assert case.sizes == [480]
    assert case.holds()


def test_measures_are_those_of_scikit_learn() -> None:
    metrics = pytest.importorskip("sklearn.metrics")
    frame = pd.DataFrame(
        {"y": [at % 5 for at in range(97)], "p": [(at + (at % 3 == 0)) % 5 for at in range(97)]}
    )
    case = Case(claims.confusion("y", "p"), committed(frame))
    assert isinstance(case.statement, Confusion)
    wanted = metrics.precision_recall_fscore_support(frame.y, frame.p, average=None)
    for value, found in zip(case.statement.classes, zip(*wanted, strict=True), strict=True):
        shown = [
            part.split()[-2] for part in case.statement._scores_text(value).replace(" and", ",").split(",")
        ]
        assert [float(each) for each in shown] == pytest.approx([100 * each for each in found[:3]], abs=0.005)
    assert case.holds()


def test_rows_that_lack_one_are_no_answers() -> None:
    case = Case(claims.confusion("animal", "guess", **ANIMALS), committed(FRAME, "t"))
    assert case.sentence.startswith("In `t`, guess is animal in 2 of the 3 rows that have both: accuracy")
    assert "dog: precision undefined, recall 0 % and F1 0 %" in case.sentence
    assert case.sentence.endswith("cat, cat (2); cat, null (1); dog, cat (1); null, dog (1).")
    assert case.holds()


def test_other_counts_are_refused() -> None:
    case = Case(claims.confusion("ill", "found"), committed(FRAME))
    assert isinstance(case.statement, Confusion)
    first, second, *others = case.statement.pairs

    def changed(each: Combination, **changes: Any) -> Combination:
        return Combination.model_validate(dict(each) | changes)

    third, fourth = others
    assert claimed(case, pairs=(first, second, changed(third, rows=2), changed(fourth, rows=1)))
    assert claimed(case, pairs=(changed(first, rows=2), second, fourth))
    with pytest.raises(StatementError, match="do not have as many rows"):
        claimed(case, pairs=(first, second))
    with pytest.raises(StatementError, match="names a group twice"):
        claimed(case, pairs=(first, second, third, changed(fourth, rows=1), changed(fourth, rows=1)))


def test_cells_that_are_none_of_the_pairs_are_refused() -> None:
    subject = committed(FRAME)
    case = Case(claims.confusion("animal", "guess", **ANIMALS), subject)
    assert forged(case, (subject, "animal", "null", 3, 2))
    assert forged(case, (subject, "animal", "head", 3, 7))
    case = Case(claims.confusion("ill", "found"), subject)
    assert forged(case, (subject, "found", "value", 3, 1))


def test_what_is_no_prediction() -> None:
    subject = committed(FRAME)
    for names in (("ill", "guess"), ("lasts", "lasts2"), ("state", "found")):
        frame = FRAME.assign(lasts2=FRAME.lasts)
        with pytest.raises(StatementError, match="must have the same type"):
            claims.confusion(*names, known={name: frame[name].unique() for name in names}).state(
                committed(frame)
            )
    with pytest.raises(StatementError, match="a column is named twice"):
        claims.confusion("ill", "ill").state(subject)
    with pytest.raises(StatementError, match="holds only hashes"):
        claims.confusion("animal", "guess").state(subject)
    with pytest.raises(StatementFalse, match="not among those named"):
        claims.confusion("animal", "guess", known={"animal": ["cat"], "guess": ["cat"]}).state(subject)
    with pytest.raises(StatementError, match="No row has both"):
        claims.confusion("a", "b").state(committed(pd.DataFrame({"a": [1, None], "b": [None, 1]})))


def test_columns_of_a_document_are_of_one_kind() -> None:
    """Else a sentence would call a right prediction wrong."""
    subject = committed(FRAME)
    document = claims.confusion("ill", "found").state(subject).document()
    document["parameters"]["columns"] = ["lasts", "found"]
    with pytest.raises(StatementError, match="must have the same type"):
        parse(document).programs({subject.dataset_id: subject.record})


@pytest.mark.parametrize("claim", [claims.confusion, claims.chi_squared])
def test_a_float_with_all_its_digits_is_no_other_value(claim: Callable[[str, str], Claim]) -> None:
    """Else right predictions are called wrong, and one value counts as two."""
    frame = pd.DataFrame({"a": [1e22, 1e22, -1e22, 0.5], "b": [1e22, 0.5, -1e22, 0.5]})
    case = Case(claim("a", "b"), committed(frame))
    assert case.holds()
    document = case.statement.document()
    for pair in document["results"]["pairs"]:
        for side, value in enumerate(pair["key"]):
            if abs(value) == 1e22:
                key = [*pair["key"][:side], str(int(value)), *pair["key"][side + 1 :]]
                pairs = [
                    each | {"key": key} if each is pair else each for each in document["results"]["pairs"]
                ]
                with pytest.raises(StatementError, match="not in canonical form"):
                    parse(document | {"results": {"pairs": pairs}}).programs(case.records)
