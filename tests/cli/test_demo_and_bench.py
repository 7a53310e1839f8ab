from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pandas as pd
import pytest

from zkp_nb.circuits.kinds import OPERATION_MODULE_OF
from zkp_nb.circuits.statement import kinds
from zkp_nb.cli import run
from zkp_nb.cli.benchmark.cases import CASES
from zkp_nb.cli.benchmark.measure import COMMIT_ONLY, Line, TimingProver, measure_in
from zkp_nb.cli.demo import load_flights, run_demo
from zkp_nb.notebook.code.claimtext import claim_names
from zkp_nb.proving.project import Project
from zkp_nb.verification.verdict import verify

pytestmark = pytest.mark.slow("workflows")


def test_the_demonstration_accepts_what_is_true_and_refuses_every_forgery(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run_demo(tmp_path, rows=5166) == 0  # Six days, so that the test set has one.
    out = " ".join(capsys.readouterr().out.split())
    delays = load_flights()["dep_delay"][:5166].dropna()
    assert f"Of «{len(delays):,}» flights, «{(delays > 15).mean():.1%}» left late." in out
    assert "Confirmed. `editor@example.org` signed the data behind all 4 results." in out
    assert "Confirmed. The 4 frames came from `departures` (5,166 rows) by" in out
    assert "`editor@example.org` signed `departures`. The 4 files hold those frames." in out
    assert "Refused, as it must be. `y_train.parquet` is not shown to be `y_train`." in out
    labels = [pd.read_parquet(tmp_path / f"training-set/y_{part}.parquet") for part in ("train", "test")]
    assert sorted(pd.concat(labels).dep_delay) == sorted(delays)
    assert "Draft. The proofs are valid" in out
    assert re.search("Refused, .* The published values are not those of", out)
    cells = json.loads((tmp_path / "confirmed.ipynb").read_bytes())["cells"]
    statuses = [output["metadata"]["zkp"]["status"] for cell in cells for output in cell.get("outputs", ())]
    assert statuses == ["withheld", *["confirmed"] * 4]
    assert "<div data-explore=" in (tmp_path / "punctuality.result.html").read_text("utf-8")
    receipts = sorted(tmp_path.glob("[!.]*.zkp"))
    assert sum(len(verify(each).published_tables) for each in receipts) == 5  # with the row counts
    assert run(["verify", "--allow", "draft", *map(str, receipts)]) == 0
    assert [verify(each).assumptions for each in receipts] == [()] * len(receipts)


@pytest.mark.standard
def test_the_demonstration_respects_no_color(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("NO_COLOR", "1")
    monkeypatch.setenv("FORCE_COLOR", "1")
    (tmp_path / "file").write_text("")
    assert run(["demo", "--out", str(tmp_path / "file")]) == 1
    assert "\x1b[3" not in capsys.readouterr().err


@pytest.fixture(scope="module")
def lines(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Line]:
    """Every line of the bench, on few rows, one after another, with one prover."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_DATA", str(tmp_path_factory.mktemp("data")))
        prover, folder = TimingProver(), tmp_path_factory.mktemp("projects")
        # A project of its own for each: a frame takes the types of columns of the same name that are known.
        return {
            name: measure_in(Project(folder / str(number), prover), prover, name, 120)
            for number, name in enumerate([*CASES, COMMIT_ONLY])
        }


def test_the_bench_has_a_line_for_every_kind_of_statement(lines: dict[str, Line]) -> None:
    partitioned = {
        "partitioned",
        "rows-checksum",
        "totals-checksum",
        "exchange-checksum",
    }  # benchmarks/out_of_core.py
    assert {line.kind for line in lines.values()} - {""} == set(kinds()) - {
        "column-types",
        "trained",
    } - partitioned
    assert [lines[name].typed_columns for name in ("same_rows", "between", "filter", "derive")] == [
        0,
        0,
        1,
        0,
    ]


def test_every_line_of_the_bench_is_proven(lines: dict[str, Line]) -> None:
    for name, line in lines.items():
        if name != COMMIT_ONLY:
            is_plan = line.kind in ("plan", *OPERATION_MODULE_OF)
            most = 16_384 if is_plan or name.startswith(("query", "mean:float")) else 1024
            assert 0 < line.proof_bytes <= most * line.proofs, name


def test_a_line_of_the_bench(capfd: pytest.CaptureFixture[str]) -> None:
    assert run(["bench", "--rows", "100", "--json", "--statement", "sum", "--statement", COMMIT_ONLY]) == 0
    first, second = map(json.loads, capfd.readouterr().out.splitlines())
    assert (first["statement"], first["rows"], second["columns"]) == ("sum", 100, 10)
    assert 0 < first["proof_bytes"] <= 1024
    assert 0 < first["base_memory"] <= first["peak_memory"]
    assert first["prove_s"] > first["proof_s"] > 0
    assert first["kind"] == "sum"


@pytest.mark.parametrize(
    ("name", "columns", "stages"),
    [
        ("tpch:filter", 16, ["commit", "prove"]),
        ("tpch:filter-polars", 16, ["commit", "prove"]),
        ("tpch:q6", 16, ["commit", "prove"]),
        ("wide", 30, ["commit", "prove"]),
        ("notebook", 16, ["cells", "wait"]),
    ],
)
def test_a_workload_of_the_bench(capfd, name, columns, stages):
    assert run(["bench", "--rows", "300", "--json", "--workload", name]) == 0
    timing = json.loads(capfd.readouterr().out)
    assert (timing["workload"], timing["rows"], timing["columns"]) == (name, 300, columns)
    assert [each["stage"] for each in timing["stages"]] == stages


def test_an_unknown_workload_is_refused(capfd):
    assert run(["bench", "--workload", "tpcds"]) == 1
    assert "There is no workload tpcds" in capfd.readouterr().err


def test_the_bench_says_which_kernels_ran(capfd: pytest.CaptureFixture[str]) -> None:
    command = ["bench", "--rows", "100", "--json", "--statement", "sum", "--kernels"]
    assert run([*command, "portable"]) == 0
    assert json.loads(capfd.readouterr().out)["kernels"] == "portable"
    assert run([*command, "none such"]) == 1
    assert "does not support the backend none such" in capfd.readouterr().err


def test_a_name_of_no_kernels_is_passed_over_aloud_and_once() -> None:
    code = "from zkp_nb._core import kernels; print(kernels(), kernels())"
    said = {}
    for name in ("none such", "portable", ""):
        command = [sys.executable, "-c", code]
        environment = os.environ | {"ZKP_NB_KERNELS": name}
        said[name] = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)
    assert said["portable"].stdout.split() == ["portable"] * 2
    assert said["none such"].stdout == said[""].stdout
    assert (
        said["none such"].stderr.count('ZKP_NB_KERNELS="none such" is no path that this processor can take')
        == 1
    )
    assert said["portable"].stderr == said[""].stderr == ""


def test_the_lines_of_the_bench_are_named_after_claims() -> None:
    assert {name.partition(":")[0] for name in CASES} <= set(claim_names())
