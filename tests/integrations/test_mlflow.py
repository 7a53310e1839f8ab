from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

import zkp_nb as zkp
from tests.integrations.mlflow_helpers import mlflow  # noqa: F401
from zkp_nb.cli import run
from zkp_nb.integrations import log_mlflow

# ruff: noqa: F811

pytestmark = pytest.mark.filterwarnings("ignore:::mlflow", "ignore:The filesystem .* backend")


@pytest.mark.slow("workflows")
def test_a_run_gets_datasets_receipts_and_metrics(mlflow: Any, pipeline: Path) -> None:
    with mlflow.start_run() as active:
        run_id = log_mlflow(pipeline / "receipts", contexts={"scored": "eval"})
        assert mlflow.active_run().info.run_id == run_id == active.info.run_id
    logged = mlflow.get_run(run_id)
    assert logged.data.metrics["proven/scored.accuracy.late.guess"] == 0.75
    assert logged.data.tags["zkp.setup"] == "dev"
    assert "could forge" in logged.data.tags["zkp.caveats"]

    trace = zkp.trace(mlflow.artifacts.download_artifacts(run_id=run_id, artifact_path="zkp/receipts"))
    assert trace.came_from("scored", "loans")
    inputs = {each.dataset.name: each for each in logged.inputs.dataset_inputs}
    assert set(inputs) == {"loans", "adults", "scored"}
    tags = {each.key: each.value for each in inputs["scored"].tags}
    assert (tags["zkp.dataset_id"], tags["mlflow.data.context"]) == (trace.table("scored").id, "eval")
    assert tags["zkp.dataset_id"].startswith(inputs["scored"].dataset.digest)
    assert json.loads(inputs["loans"].dataset.schema)["mlflow_colspec"][0]["name"] == "age"


def test_a_forged_receipt_logs_nothing(mlflow: Any, pipeline: Path, forged: bytes) -> None:
    with pytest.raises(zkp.ZkpError, match="does not verify"):
        log_mlflow(pipeline / "receipts", forged)
    assert mlflow.search_runs(output_format="list") == []


def test_the_command_ends_its_run(mlflow: Any, pipeline: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["export", "mlflow", str(pipeline / "receipts")]) == 0
    assert [each.info.status for each in mlflow.search_runs(output_format="list")] == ["FINISHED"]
    assert run(["export", "mlflow", str(pipeline / "receipts"), "--run-id", "0" * 32]) == 1
    assert "MLflow refused" in capsys.readouterr().err
