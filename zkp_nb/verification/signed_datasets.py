"""Checks the signatures on a publication's datasets (docs/specification/signed-datasets.md).

Anyone can make a key and call it an auditor. So a valid signature changes a verdict only if the reader has given its
key, or a domain that lists its key. Only a domain that the reader gave is ever contacted.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import replace
from typing import Final, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import LedgerError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import narrowed, outputs_by_result
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.formats.signed_datasets import LIST_PATH, SignerList, SignerStatement, is_key
from zkp_nb.verification.auditing.conclusions import is_authors_draft
from zkp_nb.verification.auditing.findings import Audit, Finding, Unconfirmed
from zkp_nb.verification.auditing.rules import SEAL_NOT_CHECKED, SIGNERS_NOT_CHECKED
from zkp_nb.verification.auditing.signed_data import DatasetSignature, SignedData
from zkp_nb.verification.authors_numbers.figures import origin_of, typed_figures
from zkp_nb.verification.signed_terms import term_differences

FetchList: TypeAlias = Callable[[str], bytes | None]
"""Returns the file of a domain, or None if it has none. Raises `LedgerError` if the domain gives no answer."""

_SERVE_LIST: Final = (
    "Its owner should check that the folder `.well-known` was uploaded: Jekyll and some upload tools drop it."
)
_NO_LIST: Final = SignerList()
"""Stands for the list of a domain that has none."""

_UNKNOWN_MAKER: Final = (
    "Unless you know its signer, the author may have made the trusted setup under their name."
)


def fetch_list(domain: str) -> bytes | None:
    """A `FetchList` over HTTPS. It follows no redirect, which could lead to a file of the author's."""
    from zkp_nb.verification.register.fetching import fetch_public

    return list_in_response(*fetch_public(f"https://{domain}/{LIST_PATH}"))


def list_in_response(status: int, body: bytes) -> bytes | None:
    """What a `FetchList` makes of an HTTP response."""
    if status in (404, 410):
        return None
    if status != 200:
        raise LedgerError(f"It answers with the status {status}.")
    if body.lstrip().startswith(b"<"):
        raise LedgerError("It answers with a web page.", todo=_SERVE_LIST)
    return body


def statement_fault(statement: SignerStatement, dataset: str, author: str, setup: MethodSetup | None) -> str:
    """Why a statement is not valid for a dataset of an author under a setup, as the end of a sentence; "" if it is."""
    if not statement.is_signed():
        return "is not that of its key, so the statement was edited"
    if statement.dataset != dataset:
        return "is for another table"
    if statement.author != author:
        return "is for another author"
    if statement.key == author:
        return "is the author's own"
    # Whoever else made a private setup could open the commitment to other values.
    if setup is None or statement.contribution != contribution_under(setup):
        return "is for another trusted setup"
    return ""


def contribution_under(setup: MethodSetup) -> str | None:
    """What a statement must name under a setup; None if no signer can have made that setup alone."""
    if setup.is_public:
        return ""
    return setup.last_contribution if len(setup.contributors) == 1 else None


def with_signers(audit: Audit, fetch: FetchList | None) -> Audit:
    """Adds the checks of the signatures, to the audit of a result file whose seal has been checked.

    Args:
        fetch: asks the domains in the policy. Without it, they stay unconfirmed.
    """
    findings = [
        finding for finding in audit.findings if finding not in (SIGNERS_NOT_CHECKED, SEAL_NOT_CHECKED)
    ]
    audit = replace(audit, findings=tuple(findings))
    required = audit.policy.trust.dataset_signers
    if audit.method is None or audit.status == "failed" or not (required or audit.method._has_signatures):
        return audit
    method = narrowed(audit.method, audit.left_out)

    # Every statement must be valid, whether or not the reader knows its signer.
    if faults := list(_faults(audit.method)):
        return replace(audit, findings=(*findings, *faults))

    domains = [signer for signer in required if not is_key(signer)] if method._has_signatures else []
    lists, unanswered = _ask_domains(domains, fetch)
    differences = tuple(term_differences(method, audit.handovers))
    signed = replace(_signed_data(method, required, lists), differences=differences)
    if unanswered:
        # A withdrawal may be missing, so no signature counts yet. Those that are known still show.
        withdrawals = {domain: SignerList(withdrawn=listing.withdrawn) for domain, listing in lists.items()}
        signed = replace(_signed_data(method, (), withdrawals), differences=differences)
        return replace(audit, findings=(*findings, *unanswered), _signed=signed)
    if required:
        findings += _required_findings(method, signed)
    if any(finding.rule == "signer" and not finding.ok for finding in findings):
        findings += missing_lists(lists)
    if is_authors_draft(method):
        findings = [_with_maker(finding, signed) for finding in findings]
    return replace(audit, findings=tuple(findings), _signed=signed)


def missing_lists(lists: Mapping[str, SignerList]) -> Iterator[Finding]:
    """Yields a failure for each domain that has no list, which may be why a signature does not count."""
    for domain in (domain for domain in lists if lists[domain] is _NO_LIST):
        detail = f"{fence(domain)} serves no list of signers at /{LIST_PATH}. {_SERVE_LIST}"
        yield Finding("signer", False, detail)


def _faults(method: Method) -> Iterator[Finding]:
    for name, source in method.sources.items():
        for statement in source.signatures:
            if fault := statement_fault(statement, source.dataset, method._author_key, method.setup):
                yield Finding("signer", False, f"A signature on the table {fence(name)} {fault}.")


def _ask_domains(
    domains: Collection[str], fetch: FetchList | None
) -> tuple[dict[str, SignerList], list[Finding]]:
    """Returns the list of each domain that has answered, and a finding for each other."""
    lists = {}
    unanswered = []
    for domain in domains:
        try:
            if fetch is None:
                raise LedgerError("This check is offline.")
            content = fetch(domain)
            lists[domain] = _NO_LIST if content is None else SignerList.parse(content)
        except LedgerError as error:
            missing = Unconfirmed("the signer", f"Try again when {domain} answers, or give the signer's key.")
            detail = f"{fence(domain)} did not say who signs for it. {error}"
            unanswered.append(Finding("signer", False, detail, unconfirmed=missing))
    return lists, unanswered


def _signed_data(method: Method, required: Collection[str], lists: Mapping[str, SignerList]) -> SignedData:
    signatures = tuple(
        _as_known(name, statement, required, lists)
        for name, source in method.sources.items()
        for statement in source.signatures
    )
    counting = [signature for signature in signatures if signature.counts]
    typed = typed_figures(method)
    origins = {
        result: origin_of([typed[output] for output in outputs])
        for result, outputs in outputs_by_result(method).items()
    }
    shares = {}
    for signer in dict.fromkeys(signature.signer for signature in counting):
        by_signer = [signature for signature in counting if signature.signer == signer]
        shares[signer] = sum(origins[result] == "data" for result in _results_within(method, by_signer))
    return SignedData(
        signatures,
        _results_within(method, counting),
        len(origins),
        shares,
        typed_results=frozenset(result for result, origin in origins.items() if origin == "typed"),
        text_results=frozenset(result for result, origin in origins.items() if origin == "text"),
    )


def _results_within(method: Method, signatures: Collection[DatasetSignature]) -> tuple[str, ...]:
    """The results that read only sources with one of these signatures."""
    signed_sources = {signature.source for signature in signatures}
    results = []
    for result, outputs in outputs_by_result(method).items():
        read = {source for output in outputs for source in method.outputs[output].sources}
        if read and read <= signed_sources:
            results.append(result)
    return tuple(results)


def _as_known(
    source: str, statement: SignerStatement, required: Collection[str], lists: Mapping[str, SignerList]
) -> DatasetSignature:
    """A withdrawal holds even if the reader also has the key, or another domain that lists it."""
    for domain, listing in lists.items():
        if withdrawal := listing.withdrawal_of(statement):
            return DatasetSignature(source, statement, True, domain, withdrawal)
    for domain, listing in lists.items():
        if statement.key in listing.keys:
            return DatasetSignature(source, statement, True, domain)
    return DatasetSignature(source, statement, statement.key in required)


def _required_findings(method: Method, signed: SignedData) -> list[Finding]:
    """A signed decoy must not cover an unsigned file. Prepared data may be unsigned, since their results are marked."""
    signed_sources = {signature.source for signature in signed.signatures if signature.counts}
    unsigned = [
        name for name, source in method.sources.items() if not (source.prepared or name in signed_sources)
    ]
    if signed.signed_results and not unsigned:
        return [Finding("signer", True, signed.summary)]
    details = [signature.sentence for signature in signed.signatures if signature.withdrawal]
    if unsigned:
        tables = listed(first_few(list(map(fence, unsigned)), 6))
        details.append(f"No signer whom you gave vouches for {tables}.")
    else:
        details.append("No result rests only on tables for which a signer whom you gave vouches.")
    return [Finding("signer", False, detail) for detail in details]


def _with_maker(finding: Finding, signed: SignedData) -> Finding:
    """Whoever trusts a signer about the data can trust them about the setup, unless a policy refuses that setup."""
    if finding.rule != "setup" or finding.status == "failed":
        return finding
    if signed.setup_maker:
        return Finding("setup", True, signed.setup_sentence)
    # The usual sentence quotes the maker's name, which would pass for the signer's.
    return replace(finding, detail=_UNKNOWN_MAKER) if finding.ok and not finding.waived else finding
