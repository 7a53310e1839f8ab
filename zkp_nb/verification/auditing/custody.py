"""Checks the handovers of the tables whose custodians the reader requires."""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import suppress
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.handovers import HandoverStatement, LeftOutReason
from zkp_nb.formats.methods.left_out import left_out_by
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.verification.auditing.conclusions import Risk, is_publication
from zkp_nb.verification.auditing.findings import Finding, Unconfirmed
from zkp_nb.verification.auditing.policy import AuditPolicy
from zkp_nb.verification.handovers import PLAIN_SIGNATURE, handover_sentence, matching_handovers, newest_first
from zkp_nb.verification.provenance import Table

_NO_LEDGER: Final = Risk(
    "Ledger",
    True,
    "The agreement names no ledger, so the custodian may have signed other tables, such as a correction. "
    "Ask them if in doubt.",
)
_NOT_FILED: Final = Risk("Ledger", True, "It is filed in no register, so a later correction would not show.")

# Receipts alone must never confirm such a result. `check_result` replaces this finding.
_LEDGER_NOT_ASKED: Final = Finding(
    "ledger",
    False,
    "The agreement names a ledger, and receipts alone do not show whether its data were corrected.",
    unconfirmed=Unconfirmed(
        "that the result is current", "Get the result file.", "zkp check RESULT --method ID"
    ),
)


class Custody(NamedTuple):
    """The findings, the accepted statements by table id, the risks of sources that pass without one, and the results
    that the statements leave out.
    """

    findings: list[Finding]
    handovers: dict[str, HandoverStatement]
    risks: tuple[Risk, ...]
    left_out: dict[str, LeftOutReason]


def check_custody(
    policy: AuditPolicy, files: Collection[ReceiptFile], table_called: Callable[[str], Table]
) -> Custody:
    """Checks the statements in verified receipts against the policy's method. Without one, they are only reported."""
    method = policy.method.file if policy.method else None
    tables: dict[str, str] = {}
    for name in method.sources if method else policy.tables:
        with suppress(ZkpError):  # reported as a finding on the table
            tables[name] = table_called(name).id
    candidates, risks = dict[str, list[HandoverStatement]](), []
    for name, table in tables.items():
        keys = policy.tables[name].signed_by
        if not keys or not any(signed.key in keys for file in files for signed in file.signatures_on(table)):
            continue  # reported as a finding on the source or its signer
        statements = newest_first((signed for file in files for signed in file.handovers_of(table)), keys)
        # A reader who gives the table's id knows which table it is.
        is_required = (
            method and method.version > 1 and (method.handover_terms or table not in policy.pinned_ids)
        )
        if statements or is_required:
            candidates[name] = statements
        elif method:
            sentence = (
                f"{fence(name)} (id {table[:12]}) has only its custodian's signature. {PLAIN_SIGNATURE}"
            )
            risks.append(Risk("Handover", True, sentence))
    try:
        chosen = (
            matching_handovers(method, candidates)
            if method
            else {name: own[0] for name, own in candidates.items()}
        )
        left_out = left_out_by(method, chosen) if method else {}
    except MethodError as error:
        return Custody([Finding("handover", False, str(error))], {}, tuple(risks), {})
    is_agreement = bool(method and method.setup)
    by_author = is_publication(method)
    findings = [
        Finding(
            "handover", True, handover_sentence(statement, names_method=not is_agreement, by_author=by_author)
        )
        for statement in chosen.values()
    ]
    if method and method.ledger:
        findings.append(_LEDGER_NOT_ASKED)
    elif is_agreement:
        risks.append(_NOT_FILED if by_author else _NO_LEDGER)
    return Custody(
        findings, {statement.dataset: statement for statement in chosen.values()}, tuple(risks), left_out
    )
