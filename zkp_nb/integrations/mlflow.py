"""Datasets, receipts and proven metrics in an MLflow run."""

from __future__ import annotations

import tempfile
from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Any, Final

from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.integrations.cards import section
from zkp_nb.integrations.evidence import Evidence
from zkp_nb.integrations.extras import IntegrationError, needs
from zkp_nb.integrations.summary import metrics_of, type_of
from zkp_nb.verification.reservations import Allow

_DIGEST: Final = 32
"""Digits of a dataset id in MLflow's digest, which has at most 36 characters. The tags have the whole id."""

_MAX_TAG: Final = 5000

_TYPES: Final = {
    "bool": "boolean",
    "int": "long",
    "decimal": "double",
    "float64": "double",
    "bytes": "binary",
    "date": "datetime",
    "timestamp": "datetime",
    "duration": "long",
}


def log_mlflow(
    *sources: object, contexts: Mapping[str, str] | None = None, run_id: str | None = None, allow: Allow = ()
) -> str:
    """Verifies receipts, logs them to an MLflow run and returns the id of the run.

    Each table becomes an input dataset, each receipt an artifact in `zkp/receipts`, and each proven number a metric
    under `proven/`. Only what the receipts disclose is sent.

    Args:
        sources: as in `save_receipts`.
        allow: as in `zkp_nb.verify`. With an open reservation, nothing is exported.
        contexts: MLflow's context for tables, by name, such as `{"train": "training", "test": "eval"}`.
        run_id: by default the active run. If there is none, a new run is started and ended.

    Raises:
        ReceiptError: a receipt does not verify. Nothing is logged then.
        IntegrationError: MLflow is not installed, or refused.
    """
    with needs("mlflow"):
        import mlflow
        from mlflow.data.code_dataset_source import CodeDatasetSource
        from mlflow.data.meta_dataset import MetaDataset
        from mlflow.exceptions import MlflowException
        from mlflow.types import ColSpec, Schema

    evidence = Evidence.of(sources, allow=allow)
    trace = evidence.trace
    context_of = {trace.table(name).id: each for name, each in (contexts or {}).items()}
    numbers = {f"proven/{key}": value for key, value in metrics_of(evidence).items()}
    origins = sorted({each.verdict.origin for each in trace.receipts if each.verdict.origin})
    active = mlflow.active_run()
    try:
        if active is not None and run_id in (None, active.info.run_id):
            context: AbstractContextManager[Any] = nullcontext(active)
        else:
            context = mlflow.start_run(run_id, nested=active is not None)
        with context as run:
            with tempfile.TemporaryDirectory() as work:
                evidence.save(Path(work, "receipts"))
                Path(work, "README.md").write_text(section(evidence, trace.tables, "receipts"), "utf-8")
                mlflow.log_artifacts(work, "zkp")
            for table in trace.tables:
                tags = {
                    "zkp.dataset_id": table.id,
                    "zkp.rows": "at most " * table.record.is_padded + str(table.rows),
                    "zkp.origin": table.grade,
                }
                schema = Schema([ColSpec(_type(type_of(it)), it.name) for it in table.record.columns])
                dataset = MetaDataset(CodeDatasetSource(tags), table.name, table.id[:_DIGEST], schema)
                mlflow.log_input(dataset, context_of.get(table.id), dict(tags))
            mlflow.set_tags(
                {
                    "zkp.setup": ", ".join(origins),
                    "zkp.caveats": " ".join(evidence.caveats)[:_MAX_TAG] or "none",
                }
            )
            # Last, so that no metric is called proven in a run that lacks its receipt.
            mlflow.log_metrics(numbers)
    except MlflowException as error:
        raise IntegrationError("MLflow refused the receipts.", why=error.message) from None
    return str(run.info.run_id)


def _type(type_: ColumnType) -> str:
    return _TYPES.get(type_.kind, "string")
