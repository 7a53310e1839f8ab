"""Audits: whether a reader should believe a set of receipts, strictly or by a policy."""

from __future__ import annotations

from zkp_nb.verification.auditing.endorsements import Endorsement
from zkp_nb.verification.auditing.findings import Audit, Finding
from zkp_nb.verification.auditing.policy import AuditPolicy, PolicyError
from zkp_nb.verification.auditing.rules import audit

__all__ = ["Audit", "AuditPolicy", "Endorsement", "Finding", "PolicyError", "audit"]
