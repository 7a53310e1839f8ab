from __future__ import annotations

import json
from datetime import date, timedelta
from fractions import Fraction
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.statement import parse
from zkp_nb.cli import run
from zkp_nb.verification.results.readers import READERS
from zkp_nb.verification.verdict import read_receipt

RELEASED = Path(__file__).parents[2] / "compatibility" / "v1" / "receipts"


@pytest.fixture
def people() -> pd.DataFrame:
    return pd.DataFrame(
        {
            "age": [17, 40, 63, 22, 35, 90, 41],
            "guess": [20, 38, 60, 30, 35, 70, 45],
            "income": [0.5, 52.25, 31.0, 12.75, 8.0, 3.5, 77.0],
            "state": ["CA", "NY", "CA", "NY", "CA", "NY", "CA"],
            "label": [0, 1, 1, 0, 1, 2, 1],
            "predicted": [0, 1, 0, 0, 1, 1, 1],
            "born": [date(2000, 1, day) for day in range(1, 8)],
            "waited": pd.to_timedelta(range(7), unit="s"),
        }
    )


def test_statistics_equal_those_of_pandas(people: pd.DataFrame) -> None:
    results = people.zkp.prove(
        zkp.std("income"),
        zkp.quantile("age", 0.25, 0.5),
        zkp.skewness("age"),
        zkp.kurtosis("age"),
        zkp.correlation("age", "income"),
        zkp.min_max("born"),
        zkp.mean("waited"),
        zkp.share("age >= 18"),
    ).results
    assert results["std"] == pytest.approx(people.income.std())
    assert results["mean", "income"] == pytest.approx(people.income.mean())
    assert (results["p25"], results["median"]) == (people.age.quantile(0.25), 40)
    assert results["skewness"] == pytest.approx(people.age.skew())
    assert results["kurtosis"] == pytest.approx(people.age.kurt())
    assert results["correlation"] == pytest.approx(people.age.corr(people.income))
    assert (results["min"], results["mean", "waited"]) == (date(2000, 1, 1), timedelta(seconds=3))
    assert results.one("share", condition="age >= 18").exact == Fraction(6, 7)
    with pytest.raises(zkp.ZkpError, match=r"2 results match 'mean': \w+.mean\(income\)"):
        results["mean"]
    with pytest.raises(LookupError, match="There are: std"):
        results["accuracy"]


def test_model_metrics_equal_those_of_scikit_learn(people: pd.DataFrame) -> None:
    metrics = pytest.importorskip("sklearn.metrics")
    results = people.zkp.prove(
        zkp.confusion("label", "predicted"), zkp.prediction_errors("age", "guess")
    ).results
    assert results["accuracy"] == pytest.approx(metrics.accuracy_score(people.label, people.predicted))
    f1 = metrics.f1_score(people.label, people.predicted, average=None)
    assert [results.one("f1", group={"class": each}).value for each in range(3)] == pytest.approx(f1)
    assert results.one("precision", group={"class": 2}).value is None
    assert results["r2"] == pytest.approx(metrics.r2_score(people.age, people.guess))
    assert results["rmse"] == pytest.approx(metrics.mean_squared_error(people.age, people.guess) ** 0.5)
    matrix = results.to_pandas()
    assert (matrix.index.name, matrix.columns.name) == ("label", "predicted")
    assert matrix.to_numpy().tolist() == metrics.confusion_matrix(people.label, people.predicted).tolist()


def test_groups_are_a_frame(people: pd.DataFrame) -> None:
    frame = people.zkp.prove(zkp.group_by("state", "income")).results.to_pandas()
    assert frame["sum(income)"].to_dict() == people.groupby("state").income.sum().to_dict()
    assert frame["rows"].to_dict() == {"CA": 4, "NY": 3}


def test_only_an_accepted_receipt_has_results(capsys: pytest.CaptureFixture[str]) -> None:
    path = RELEASED / "mean.zkp"
    assert zkp.verify(path).results["sum"] == -18_793_841_336
    assert not zkp.verify(path, pinned={"data": "0" * 64}).results
    assert not zkp.verify(path.read_bytes().replace(b"-18793841336", b"-18793841337")).results
    assert run(["verify", str(path), "--json", "--allow=draft", "--allow=assumed-types"]) == 0
    mean = json.loads(capsys.readouterr().out)[0]["results"][0]
    assert (mean["name"], mean["value"]) == ("data.mean(amount)", -46_984_603.34)
    assert Fraction(mean["exact"]) == Fraction(-18_793_841_336, 400)


def test_every_released_kind_has_results() -> None:
    paths = sorted(RELEASED.glob("*.zkp"))
    assert paths
    for path in paths:
        file = read_receipt(path)
        results = zkp.Receipt.of(file).results
        assert results, path.name
        assert len(results.to_dict()) == len(results), path.name
        assert sum(len(table.results) for table in results.tables) == len(results)
        json.dumps(results.to_json(), allow_nan=False)
        for part in parse(file.entry.statement).parts:
            assert part.kind in READERS or not part.document()["results"], part.kind
