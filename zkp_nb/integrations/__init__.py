"""Verified receipts in the formats of other tools. See docs/large-tables.md#exports.

Each function imports its library when it is called, so only the extras that are used need to be installed.
"""

from zkp_nb.integrations.cards import write_dataset_card
from zkp_nb.integrations.croissant import write_croissant
from zkp_nb.integrations.evidence import save_receipts
from zkp_nb.integrations.intoto import read_attestation, write_attestation
from zkp_nb.integrations.mlflow import log_mlflow
from zkp_nb.integrations.openlineage import emit_openlineage, openlineage_events
from zkp_nb.integrations.summary import metrics

__all__ = [
    "emit_openlineage",
    "log_mlflow",
    "metrics",
    "openlineage_events",
    "read_attestation",
    "save_receipts",
    "write_attestation",
    "write_croissant",
    "write_dataset_card",
]
