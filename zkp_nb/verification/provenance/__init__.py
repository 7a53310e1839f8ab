"""Where tables came from, by many receipts together."""

from __future__ import annotations

from zkp_nb.verification.provenance.reading import trace
from zkp_nb.verification.provenance.tables import Answer, Checked, Table, Trace

__all__ = ["Answer", "Checked", "Table", "Trace", "trace"]
