"""Audits: whether a reader should believe a set of receipts, strictly or by a policy."""

from __future__ import annotations

from zkp_nb.auditing.endorsements import Endorsement
from zkp_nb.auditing.findings import Audit, Finding
from zkp_nb.auditing.policy import AuditPolicy, PolicyError
from zkp_nb.auditing.rules import audit

__all__ = ["Audit", "AuditPolicy", "Endorsement", "Finding", "PolicyError", "audit"]
