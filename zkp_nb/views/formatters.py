"""Tells IPython and marimo which card shows which type."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.verification.verdict import Verdict
from zkp_nb.views.cards import (
    Bundle,
    LogView,
    dataset_bundle,
    log_bundle,
    receipt_bundle,
    verdict_bundle,
)

if TYPE_CHECKING:
    from zkp_nb.verification.auditing import Audit
    from zkp_nb.verification.provenance import Trace


def register_formatters(shell: Any) -> None:
    """Makes an IPython shell show these types as cards."""
    formatter = shell.display_formatter.mimebundle_formatter
    for shown, bundle in _CARDS:
        formatter.for_type(shown, bundle)
    # Registered by name, so that these rarely used modules are not imported.
    formatter.for_type_by_name("zkp_nb.verification.provenance.tables", "Trace", _trace_bundle)
    formatter.for_type_by_name("zkp_nb.verification.auditing.findings", "Audit", _audit_bundle)
    for module, name, function in _PARTY_CARDS:
        formatter.for_type_by_name(f"zkp_nb.{module}", name, partial(_party_bundle, function))


def show_in_marimo() -> None:
    """Makes marimo show these types as cards. It calls `_repr_html_` on the objects."""
    from zkp_nb.verification.auditing import Audit
    from zkp_nb.verification.provenance import Trace

    for shown, bundle in (*_CARDS, (Trace, _trace_bundle), (Audit, _audit_bundle)):
        shown._repr_html_ = lambda self, bundle=bundle: bundle(self)["text/html"]  # type: ignore[attr-defined]


def _trace_bundle(trace: Trace) -> Bundle:
    from zkp_nb.views.traceview import trace_bundle

    return trace_bundle(trace)


def _audit_bundle(audit: Audit) -> Bundle:
    from zkp_nb.verification.trails.verdict import TrailAudit
    from zkp_nb.views.report import audit_bundle
    from zkp_nb.views.trail import trail_bundle

    return trail_bundle(audit) if isinstance(audit, TrailAudit) else audit_bundle(audit)


def _party_bundle(function: str, shown: object) -> Bundle:
    from zkp_nb.views import parties

    bundle: Bundle = getattr(parties, function)(shown)
    return bundle


_PARTY_CARDS: Final = (
    ("formats.methods.document", "Method", "method_bundle"),
    ("signing.keys", "PublicKey", "key_bundle"),
    ("signing.setup_file", "Setup", "setup_bundle"),
    ("stories.agreement", "Agreement", "agreement_bundle"),
    ("stories.handover", "HandoverFile", "handover_bundle"),
    ("stories.result", "ResultFile", "result_bundle"),
    ("stories.custody.slips", "Slips", "slips_bundle"),
    ("verification.slips", "Slip", "slip_bundle"),
)

_CARDS: Final[tuple[tuple[type, Callable[[Any], Bundle]], ...]] = (
    (Receipt, receipt_bundle),
    (Dataset, dataset_bundle),
    (Verdict, verdict_bundle),
    (LogView, log_bundle),
)
