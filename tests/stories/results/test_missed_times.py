"""A time that only pandas reads stops no job with a right figure, and both parties hear of it."""

import warnings
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans.building import S, T, select, string
from tests.stories.methods.shown.notebooks import make
from tests.stories.results.conftest import party
from zkp_nb.formats.plan.expressions import call
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.checks.review.reviewing import review_method
from zkp_nb.stories.methods.evaluation.doubtful import DoubtfulOutput
from zkp_nb.stories.methods.evaluation.missed_times import time_errors

SCRIPT = """\
import pandas as pd
days = pd.to_datetime(pd.read_csv("days.csv").day, format="%d/%m/%Y", errors="coerce")
pd.DataFrame({"first": [days.min().year]}).to_csv("first.csv", index=False)
"""
DAYS = "day\n05/03/2020\n06/03/2021\n"


@pytest.mark.slow("workflows")
def test_a_written_table_is_confirmed_with_a_warning(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("first.py").write_text(SCRIPT)
    Path("days.csv").write_text(DAYS)
    with party("author"):
        key = zkp.create_key("days@example.org")
        agreement = zkp.agree("first.py", by="Union", custodians=key, check=False)
        Path("days.csv").write_text(DAYS + "today\n")
        with warnings.catch_warnings(action="error", category=UserWarning):
            handover = zkp.make_handover("days.csv", agreement, on_findings="publish")
        assert "`first` may differ" in capsys.readouterr().err
        result = zkp.prove_result(handover)
        assert zkp.check_result(result, agreement).status == "confirmed"
    assert int(result.tables["first"].values[0][0]) == 2020
    assert any("`first` may differ" in warning for warning in result.disclosed.warnings)


@pytest.mark.parametrize(
    ("dialect", "time_format", "texts"),
    [
        ("pandas", "%Y-%m-%d %H:%M:%S.%f", [f"2020-03-05 10:00:00.1234567{n:02}" for n in range(17)]),
        ("duckdb", "%d/%m/%Y", ["infinity"]),
    ],
    ids=["many", "out-of-range"],
)
def test_a_table_is_refused_if_the_librarys_times_cannot_be_tried(dialect, time_format, texts):
    time = call("read_time", S, string(time_format), string(dialect))
    tables = bind_frames({"t": pd.DataFrame({"s": texts})})
    error = time_errors({"out": select(T, day=call("day", time))}, tables)["out"]
    assert "treats as missing" in error.what
    assert not isinstance(error, DoubtfulOutput)


def test_only_the_shown_result_that_parses_it_is_left_out(tmp_path):
    dummy = pd.DataFrame({"day": ["05/03/2020", "unknown"] * 10})
    count = "pd.to_datetime(df.day, format='%d/%m/%Y', errors='coerce').count()"
    method = make(tmp_path, count, "len(df)", dummy=dummy).method
    review = review_method(method, {"staff": dummy.replace("unknown", "today")})
    assert [(finding.kind, finding.result) for finding in review.findings] == [("condition", "cell_2")]
