"""Checks a trail: its seals, its steps, and the signatures on its sources."""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterator
from dataclasses import fields, replace
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.signed_datasets import SignerList, is_key
from zkp_nb.srs import srs_id_of
from zkp_nb.verification.agreed_setup import describe_setup
from zkp_nb.verification.auditing.findings import Audit, Finding, Unconfirmed
from zkp_nb.verification.auditing.policy import AuditPolicy
from zkp_nb.verification.auditing.rules import SIGNERS_NOT_CHECKED, TRAIL_NOT_CHECKED, audit_trail
from zkp_nb.verification.auditing.signed_data import SignedData
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.reservations import Reservation, is_own_draft
from zkp_nb.verification.signed_datasets import (
    FetchList,
    _as_known,
    _ask_domains,
    missing_lists,
    statement_fault,
)
from zkp_nb.verification.trails.chain import ASK_AGAIN, Chain, read_chain, trail_file
from zkp_nb.verification.trails.course import Course, course_of
from zkp_nb.verification.trails.doubts import step_findings
from zkp_nb.verification.trails.grading import sources_of
from zkp_nb.verification.trails.required_facts import with_confirmed_facts
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.verification.trust import setup_trust
from zkp_nb.verification.verdict import Verifier

HAS_NO_METHOD: Final = Finding(
    "method",
    False,
    "This is the trail of a frame, whose steps its author chose. It follows no agreed method.",
)

_UNSIGNED: Final = Unconfirmed(
    "the data", "Ask the author to have every source signed by someone whom you trust."
)
_UNKNOWN_SIGNER: Final = Unconfirmed(
    "the signer",
    "If you trust the signer, get their key or their web domain from them, and not from the author.",
    "zkp check FILE --signer KEY|DOMAIN",
)


def audit_chain(path: Path, chain: Chain, policy: AuditPolicy, verifier: Verifier = "auto") -> Audit:
    """Returns the audit of the receipts in a trail or a delivery, which has this chain."""
    files = {file.name: file.dataset for file in chain.last.files}
    return audit_trail(trail_file(path), policy, verifier, chain.last.frames, files)


def read_trail(path: Path, verifier: Verifier = "auto") -> TrailAudit | None:
    """Returns the verdict on a trail or a delivery without any signer or data file; None for anything else."""
    chain = read_chain(path)
    if chain is None:
        return None
    return check_trail(audit_chain(path, chain, AuditPolicy(), verifier), chain, verifier=verifier)


def check_trail(
    audit: Audit,
    chain: Chain,
    fetch: FetchList | None = None,
    verifier: Verifier = "auto",
    authors: Collection[str] = (),
) -> TrailAudit:
    """Returns the verdict on a trail, given the audit of its receipts.

    Args:
        fetch: asks the domains in the policy. Without it, they stay unconfirmed.
        authors: the keys of which one must have sealed each stretch, if the reader gave any.
    """
    # The audit judges every table in the receipts, and the trail only what its frames depend on.
    kept = (
        finding
        for finding in audit.findings
        if finding.rule != "lineage" and finding not in (SIGNERS_NOT_CHECKED, TRAIL_NOT_CHECKED)
    )
    common = {field.name: getattr(audit, field.name) for field in fields(Audit)}
    trail = replace(TrailAudit(**common, chain=chain, knows_authors=bool(authors)), findings=tuple(kept))
    if any(finding.rule == "receipt" for finding in trail.failures):
        return trail
    trace = audit.trace
    try:
        chain.check_seals([receipt.file for receipt in trace.receipts if receipt.file])
        key = _check_receipts(chain, trace)
        is_public = _check_statements(chain, key, trace, verifier)
        chain.check_signers_are_no_authors()
        frames = chain.last.frames
        course = course_of(trace, frames, sources_of(trace, frames, chain.signed_tables))
    except ZkpError as error:
        return trail.with_findings(Finding("file", False, str(error)))
    findings = tuple(with_confirmed_facts(finding, trail, course) for finding in trail.findings)
    trail = replace(trail, findings=findings, course=course, verification_key=key, _is_public=is_public)
    trail = trail.with_findings(*chain.author_findings(authors), *step_findings(course))
    # No domain learns of a check that has failed anyway.
    return trail if trail.status == "failed" else _with_signers(trail, course, fetch)


def _check_receipts(chain: Chain, trace: Trace) -> bytes:
    """Returns the verification key of the trail's setup. Raises `ReceiptError` unless the receipts fit the frames."""
    frames = {frame for stretch in chain.stretches for frame in stretch.frames}
    if not frames <= trace.records.keys():
        raise ReceiptError("No receipt of the trail names its frame.", todo=ASK_AGAIN)
    if trace.published.keys() - frames:  # They would seem to be covered by the verdict.
        raise ReceiptError("The trail holds the values of another table than its frame.", todo=ASK_AGAIN)
    srs_id = trace.records[chain.last.frames[0]].srs_id
    files = [receipt.file for receipt in trace.receipts if receipt.file]
    if any(setup != srs_id for file in files for setup in file.setups):
        raise ReceiptError("The receipts of the trail are under different trusted setups.", todo=ASK_AGAIN)
    for file in files:
        key = base64.b64decode(file.verification_key or "")
        if srs_id_of(key) == srs_id:
            return key
    raise ReceiptError("No receipt of the trail has the verification key of its setup.", todo=ASK_AGAIN)


def _check_statements(chain: Chain, key: bytes, trace: Trace, verifier: Verifier) -> bool:
    """Returns whether the setup is public. Raises `ReceiptError` for an invalid statement, whoever its signer is."""
    trust = setup_trust(key, verifier)
    setup = describe_setup(trust.origin == "ptau", trust.contributions)
    for stretch in chain.stretches:
        sources = sources_of(trace, stretch.frames, chain.signed_tables)
        for statement in stretch.statements:
            if statement.dataset not in sources:
                raise ReceiptError(
                    "A signature in the trail is for a table that the frame does not come from."
                )
            if fault := statement_fault(statement, statement.dataset, stretch.author or "", setup):
                raise ReceiptError(
                    f"A signature on the table {fence(trace.names[statement.dataset])} {fault}."
                )
    return trust.origin == "ptau"


def _with_signers(trail: TrailAudit, course: Course, fetch: FetchList | None) -> TrailAudit:
    required = trail.policy.trust.dataset_signers
    names = {source.id: source.name for source in course.sources}
    statements = [statement for statement in trail.chain.statements if statement.dataset in names]
    lists, unanswered = _ask_domains(
        [signer for signer in required if statements and not is_key(signer)], fetch
    )
    if unanswered:  # A withdrawal may be missing, so no signature counts yet.
        lists = {domain: SignerList(withdrawn=listing.withdrawn) for domain, listing in lists.items()}
    known = () if unanswered else required
    signed = SignedData(
        tuple(_as_known(names[statement.dataset], statement, known, lists) for statement in statements)
    )
    trail = replace(trail, _signed=signed)
    on_signers = unanswered or [*_check_sources(trail, course)]
    if any(finding.status == "failed" for finding in on_signers):
        on_signers += missing_lists(lists)
    next_step = next((finding.unconfirmed for finding in on_signers), None)
    findings = (_with_maker(finding, signed, next_step) for finding in trail.findings)
    return replace(trail, findings=tuple(findings)).with_findings(*on_signers)


def _check_sources(trail: TrailAudit, course: Course) -> Iterator[Finding]:
    """A signed decoy must not cover an unsigned source, so each needs its own signature."""
    unsigned = trail._unsigned_sources()
    if not unsigned:
        yield Finding("signer", True, "A signer whom you gave vouches for every source.")
        return
    names = listed(fence(source.name) for source in unsigned)
    signatures = trail._signed.signatures
    if trail.policy.trust.dataset_signers:
        yield from (
            Finding("signer", False, signature.sentence) for signature in signatures if signature.withdrawal
        )
        yield Finding("signer", False, f"No signer whom you gave vouches for {names}.")
        return
    is_own = is_own_draft(trail.found_reservations())
    draft = Reservation("draft", "The author could have made up the data.", is_own)
    enclosed = {signature.statement.dataset for signature in signatures}
    if bare := [fence(source.name) for source in course.sources if source.id not in enclosed]:
        yield Finding(
            "signer", False, f"Nobody has signed {listed(bare)}.", unconfirmed=_UNSIGNED, reservation=draft
        )
    else:
        detail = f"No signer whom you know vouches for {names}."
        yield Finding("signer", False, detail, unconfirmed=_UNKNOWN_SIGNER, reservation=draft)


def _with_maker(finding: Finding, signed: SignedData, next_step: Unconfirmed | None) -> Finding:
    """Whoever trusts a signer about the data can trust them about the setup, unless a policy refuses that setup."""
    if finding.rule != "setup" or finding.reservation is None:
        return finding
    if signed.setup_maker:
        return Finding("setup", True, f"{fence(signed.setup_maker)} made the trusted setup.")
    # A signature settles the setup too.
    return replace(finding, unconfirmed=finding.unconfirmed and (next_step or finding.unconfirmed))
