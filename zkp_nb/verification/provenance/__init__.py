"""The provenance of tables, established by linking several receipts."""

from __future__ import annotations

from zkp_nb.verification.provenance.reading import trace
from zkp_nb.verification.provenance.tables import Answer, Checked, Table, Trace

__all__ = ["Answer", "Checked", "Table", "Trace", "trace"]
