"""The reader's step: audits a result. It needs no data library."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zkp_nb.errors import MethodError, ReceiptError
from zkp_nb.formats.bundles import (
    ARTICLE,
    FILES,
    HISTORY,
    MANIFEST,
    METHOD,
    SEAL,
    AnyBundle,
    Bundle,
    BundleError,
    bundle_kind,
    open_bundle,
)
from zkp_nb.formats.embedded import embedded_method, is_html, refuse_result_page
from zkp_nb.formats.handovers import METHOD_ID
from zkp_nb.formats.methods.document import AnyMethod, Method
from zkp_nb.formats.methods.files import with_default_files
from zkp_nb.formats.methods.ids import AGREED, is_mistyped, reference_of, with_check_digits
from zkp_nb.formats.methods.left_out import narrowed, unread_sources
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.formats.seals import is_sealed_by, needs_seal
from zkp_nb.util.files import is_apple_double
from zkp_nb.util.reasons import edit_parts
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.answers import confirmations_for, read_enclosed, with_article
from zkp_nb.verification.auditing import Audit, AuditPolicy, Finding, audit
from zkp_nb.verification.auditing.conclusions import METHOD_SUBJECT
from zkp_nb.verification.auditing.policy import AnyPolicy
from zkp_nb.verification.auditing.rules import audit_unpacked_result
from zkp_nb.verification.auditing.setups import request_for_id
from zkp_nb.verification.edges import order_edges, read_edges
from zkp_nb.verification.editions.previous import with_changes
from zkp_nb.verification.openings import AnyOpening
from zkp_nb.verification.register.carried import carried_history
from zkp_nb.verification.register.standing import with_standing
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.signed_datasets import FetchList, fetch_list, with_signers
from zkp_nb.verification.trails.archives import unpacked
from zkp_nb.verification.trails.chain import parse_author, read_chain
from zkp_nb.verification.trails.checking import HAS_NO_METHOD, audit_chain, check_trail
from zkp_nb.verification.trails.delivery import with_file, with_folder
from zkp_nb.verification.trails.demands import earlier_steps, parse_steps_id, with_demands
from zkp_nb.verification.verdict import Verifier

METHOD_SUFFIXES: Final = (".method", ".agreement")

_MAX_FOREIGN_MEMBERS: Final = 16

_ENCLOSED: Final = (
    "The method came with the result, so the sender could have chosen its steps, custodians and setup."
)
_UNSEALED: Final = Finding(
    "file",
    False,
    "The author has not signed these figures and proofs, so the maker of the setup could have forged them.",
)


@sharing_work()
def check_result(
    result: AnyBundle | Sequence[str | os.PathLike[str]],
    method: AnyMethod | None = None,
    policy: AnyPolicy | None = None,
    *,
    verifier: Verifier = "auto",
    online: bool | None = None,
    question: AnyMethod | None = None,
    signers: str | Sequence[str] = (),
    authors: str | Sequence[str] = (),
    steps: str | os.PathLike[str] | None = None,
    period: str | None = None,
    table: str | os.PathLike[str] | None = None,
    opening: AnyOpening | None = None,
    allow: Allow = (),
    _fetch_list: FetchList | None = None,
) -> Audit:
    """Returns the audit of a result. It needs no data, and runs no code of the sender.

    If your agreement names a ledger, this asks it over the network, unless `online` is False.

    Args:
        result: the file of `prove_result`, or its bytes; or the paths of folders, receipts and reports. The folder
            of `zkp.deliver`, a ZIP file of it and the file of `df.zkp.save_trail` need no method, and are confirmed
            by their `signers`.
        method: what you have confirmed: an agreement, a method, or the id of either. Only an agreement id also
            confirms a private setup to which you did not contribute. Without it, no result is confirmed.
        policy, verifier, allow: as in `zkp_nb.audit`.
        online: if your agreement names a ledger, it is asked whether the result is current. Without an answer, the
            result is not confirmed. False never asks: the verdict is then as of the history that the result carries,
            or a newer one that an earlier check saved in your data folder. True also requires that there is a ledger.
        question: if the result answers a question about an article, your question or its id. `method` is then the
            article's id.
        signers: the public keys or the web domains of those whom you trust to sign an author's tables. The check then
            fails if a result reads a file that none of them has signed. A domain is asked over HTTPS.
        authors: for a trail, public keys. The check then fails unless one of them has sealed each stretch.
        steps: for a trail, an earlier trail or delivery, or the id of its steps. The check then fails unless this one
            has the same steps.
        period: for a trail. The check then fails unless every source is signed for this period.
        table, opening: for a trail, a data file that must be its frame, and the `.opening` file that came with it.

    Raises:
        BundleError: the file is damaged, or is no result.
        MethodError, PolicyError: your method or policy is unreadable or invalid.

    Examples:
        >>> zkp.check_result("total.result", agreement.id).status
        'confirmed'
        >>> zkp.check_result("total.result").status
        'unconfirmed'
    """
    # A result is confirmed only if all of these checks pass, in this order:
    #
    # 1. input: the reader's policy, and their method or id, are well formed.
    # 2. contents: the result can be read. Unless the reader gave the method itself, the enclosed one is taken.
    # 3. audit: its receipts and files pass `audit` for that method, which must have the reader's id, if any.
    # 4. members: a result file holds only what the method writes, was not repacked, and encloses that method.
    #    With signed datasets, it has the author's seal.
    # 5. method: the reader named the method, so that the sender did not choose it. For an answer, they may name its
    #    article, whose key, setup and datasets it must have.
    # 6. signers: each signature on a dataset is valid, and those whom the reader requires have signed every file.
    # 7. ledger: if the method names one, the result is its current one. It is asked only if 1 to 6 have passed.
    #    An edition must be the successor of the one that it names, with which it is then compared.
    # 8. completeness: there is a method at all, and a ledger if the reader requires its answer.

    # 1. input
    demanded = AuditPolicy() if policy is None else AuditPolicy.read(policy)
    demanded = demanded._with_dataset_signers([signers] if isinstance(signers, str) else signers).allowing(
        allow
    )
    paths = _paths_of(result)
    fetch = _fetch_list or (None if online is False else fetch_list)
    if (table is None) != (opening is None):
        raise MethodError("A data file is checked with its opening.", todo="Give both --table and --opening.")
    required_authors = [parse_author(key) for key in ([authors] if isinstance(authors, str) else authors)]
    with ExitStack() as archives:
        path = archives.enter_context(unpacked(paths[0])) if len(paths) == 1 else None
        if path and (chain := read_chain(path)):
            steps_id, earlier = parse_steps_id(steps), None
            if steps is not None and steps_id is None:
                earlier = earlier_steps(archives.enter_context(unpacked(Path(steps))), verifier)
            demanded = demanded.demanding(steps=earlier.id if earlier else steps_id, period=period)
            receipts = audit_chain(path, chain, demanded.model_copy(update={"method": None}), verifier)
            if path != paths[0]:
                receipts = _with_relative_paths(receipts, path)
            if method is not None or question is not None or demanded.method:
                receipts = replace(receipts, findings=(HAS_NO_METHOD, *receipts.findings))
            trail = check_trail(receipts, chain, fetch, verifier, required_authors)
            if path.is_dir():
                trail = with_folder(trail, path, verifier)
            if table is not None and opening is not None:
                trail = with_file(trail, Path(table), opening, verifier)
            return with_demands(trail, earlier)
        if path and path != paths[0]:
            raise ReceiptError(
                f"{paths[0]} holds no whole delivery.", todo="Unpack it, and check its folder."
            )
    if steps is not None or period is not None:
        raise MethodError(
            "Only a trail or a delivery is checked for its steps and its period.",
            todo="Leave out --steps and --period.",
        )
    if required_authors:
        raise MethodError(
            "Only a trail or a delivery is checked against its authors.", todo="Leave out --author."
        )
    if table is not None:
        raise MethodError(
            "Only the trail of a frame takes a data file.", todo="Leave out --table and --opening."
        )
    bundle = result if isinstance(result, bytes) else paths[0] if _is_one_bundle(paths) else None
    enclosed = None if bundle is None else read_enclosed(bundle)
    if enclosed and method is not None:
        method, question = confirmations_for(enclosed, parse_id(method) or Method.read(method), question)
    question_id = "" if question is None else parse_id(question) or Method.read(question).id
    given_id = parse_id(method)
    demanded = demanded.with_method(None if given_id else method)
    is_confirmed = bool(given_id or demanded.method)

    # 2. contents, 3. audit and 4. members
    if bundle is None:
        checked = _audit_files(paths, demanded, given_id, verifier)
    else:
        checked = _audit_bundle(bundle, demanded, given_id, verifier, enclosed.article if enclosed else None)

    # 5. method
    if checked.method and not is_confirmed:
        senders = Finding(
            "method", False, _ENCLOSED, unconfirmed=request_for_id(METHOD_SUBJECT, checked.method)
        )
        checked = replace(checked, findings=(senders, *checked.findings))
    checked = with_article(checked, enclosed, question_id)

    # 6. signers
    if bundle is not None:
        checked = with_signers(checked, fetch)

    # 7. ledger
    if checked.method and checked.method.ledger:
        sources: Sequence[AnyBundle] = [result] if isinstance(result, bytes) else paths
        histories = (history for history in map(carried_history, sources) if history is not None)
        checked = with_standing(_with_edition_hint(checked, given_id), next(histories, None), online)
        return with_changes(checked, partial(check_result, verifier=verifier, online=False))

    # 8. completeness
    if online and checked.checks_status == "confirmed":
        raise MethodError("The method names no ledger that could be asked.", todo="Leave out --online.")
    if not checked.failures and checked.unconfirmed:
        missing = Finding("method", False, "No method was given.", unconfirmed=checked.unconfirmed[0])
        return replace(checked, findings=(missing, *checked.findings))
    return checked


def _with_edition_hint(checked: Audit, given_id: str) -> Audit:
    """An id stands for one method, so a later edition fails under it. Only a link leads on."""
    assert checked.method
    article = checked._article or checked.method
    if reference_of(given_id) not in (earlier.reference for earlier in article.replaces):
        return checked
    hint = (
        "It says that it is a later edition of the publication with your id. "
        "To check the newest edition, give `zkp check` that publication's link in place of a file."
    )
    if checked._article:
        hint = (
            "It says that it is about a later edition of the publication with your id. "
            "Give `zkp check` the answer's link in place of a file, with the same id."
        )
    return replace(checked, findings=(Finding("method", False, hint), *checked.findings))


def needs_result_check(paths: Sequence[Path], method: AnyMethod | None) -> bool:
    """Whether there is a result file or an id, which `audit` does not take."""
    return bool(parse_id(method)) or any(bundle_kind(path) == "result" for path in paths)


def _paths_of(result: AnyBundle | Sequence[str | os.PathLike[str]]) -> list[Path]:
    if isinstance(result, bytes):
        return []
    return [Path(result)] if isinstance(result, (str, os.PathLike)) else [*map(Path, result)]


def _is_one_bundle(paths: Sequence[Path]) -> bool:
    return len(paths) == 1 and bool(bundle_kind(paths[0]))


def _audit_bundle(
    result: AnyBundle, policy: AuditPolicy, given_id: str, verifier: Verifier, article: Method | None
) -> Audit:
    # 2. contents
    with open_bundle(result, "result") as bundle, TemporaryDirectory() as scratch:
        policy = policy if policy.method else policy.with_method(Method.in_bundle(bundle))
        assert policy.method
        method = policy.method.file
        folder = bundle.extract(FILES, Path(scratch))
        if not any(folder.rglob(f"*{SUFFIX}")):
            raise BundleError(f"{bundle.name} holds no receipts.", todo="Ask its sender for it again.")
        # One foreign member fails the result. A few are still audited, since that may explain why they are there.
        for name in _foreign_members(bundle, method)[_MAX_FOREIGN_MEMBERS + len(method.sources) :]:
            if name.startswith(f"{FILES}/"):
                Path(scratch, name).unlink(missing_ok=True)

        # 3. audit
        checked = audit_unpacked_result(folder, _with_id(policy, given_id), verifier)
        checked = _with_relative_paths(checked, folder)

        # 4. members
        members = list(_check_members(bundle, narrowed(method, checked.left_out)))
        if (needs_seal(method, article) or SEAL in bundle.names) and not is_sealed_by(
            bundle, method._author_key
        ):
            members.append(_UNSEALED)
        return replace(checked, findings=(*checked.findings, *members))


def _foreign_members(bundle: Bundle, method: Method) -> list[str]:
    """Those that the method does not write, the receipts first."""
    agreed = {Path(MANIFEST), Path(METHOD), *(Path(FILES, name) for name in unread_sources(method).values())}
    if method.ledger:
        agreed.add(Path(HISTORY))
    if method.about:
        agreed.add(Path(ARTICLE))
    if method._has_signatures or method.about:
        agreed.add(Path(SEAL))
    for file in with_default_files(method.files, method.outputs):
        path = Path(FILES, file.path)
        agreed |= {path, *(Path(f"{table}{SUFFIX}") for table in file.table_paths(path).values())}
    foreign = (name for name in bundle.names if Path(name) not in agreed)
    return sorted(foreign, key=lambda name: not name.endswith(SUFFIX))


def _check_members(bundle: Bundle, method: Method) -> Iterator[Finding]:
    """The verdict is on the whole file, so nothing unchecked may come with it."""
    faults = [f"holds {name}, which the method does not write" for name in _foreign_members(bundle, method)]
    if not bundle.holds_only_members():
        faults.append("was repacked, so another program could unpack other files from it")
    if not _encloses(bundle, method):
        faults.append("encloses another method")
    if faults:
        yield Finding("file", False, f"The result {faults[0]}. Ask for the file that `zkp prove` wrote.")


def _encloses(bundle: Bundle, method: Method) -> bool:
    try:
        return Method.in_bundle(bundle).id == method.id
    except BundleError:
        return False


def _audit_files(paths: Sequence[Path], policy: AuditPolicy, given_id: str, verifier: Verifier) -> Audit:
    # 2. contents
    if not policy.method:
        try:
            enclosed = {method.id: method for path in paths for method in _enclosed_methods(path)}
        except (
            MethodError
        ) as error:  # It is the sender's fault, and not a mistake in the reader's own method.
            raise ReceiptError(
                "The method that came with the result cannot be used.", why=str(error)
            ) from None
        if given_id and not enclosed:
            for path in paths:
                refuse_result_page(path, MethodError)
            raise MethodError(
                "No method came with the result, so an id is not enough.",
                todo="Add the method file to the result's folder. With the id, it may come from anyone.",
            )
        if len(enclosed) > 1 and not given_id:
            raise MethodError("Several methods came with the result.", todo="Give the agreed one, or its id.")
        policy = policy.with_method(
            max(enclosed.values(), key=lambda method: method.has_id(given_id), default=None)
        )

    # 3. audit
    receipts = [path for path in paths if path.suffix not in METHOD_SUFFIXES]
    return audit(receipts, _with_id(policy, given_id), verifier=verifier)


def _enclosed_methods(path: Path) -> Iterator[Method]:
    if is_html(path) and (data := embedded_method(path)) is not None:
        yield Method.from_bytes(data, f"in {path}")
    for file in sorted(path.rglob("*")) if path.is_dir() else [path]:
        if file.suffix in METHOD_SUFFIXES and file.is_file() and not is_apple_double(file):
            yield Method.read(file)


def parse_id(method: AnyMethod | None) -> str:
    """The id that was given in place of a file, or "". Raises `MethodError` for a partial one."""
    if not isinstance(method, str):
        return ""
    # An id is never taken for a path, since a sender could supply a file of that name.
    text = "".join(method.split()).lower()
    if re.fullmatch(f"({AGREED})?{METHOD_ID}", text):
        return text
    if match := re.fullmatch(f"{AGREED}({METHOD_ID})-[a-z2-7]{{2}}", text):
        if text != AGREED + with_check_digits(match[1]):
            raise _typing_error(text)
        return text
    if re.fullmatch(r"\w{6}(-\w+)+-?", text) and not os.path.exists(method):
        raise MethodError(
            f"{text} is neither a file nor a whole id.",
            todo="Check it for a typing error. Its groups have only letters and the digits 2 to 7.",
        )
    return ""


def _typing_error(text: str) -> MethodError:
    return MethodError(
        f"The id {text} has a typing error, so nothing was checked.", todo="Copy all of it again."
    )


def _with_id(policy: AuditPolicy, given_id: str) -> AuditPolicy:
    rule = policy.method
    # Earlier ids have no check digits.
    if rule and is_mistyped(given_id, rule.file.id, rule.file.agreement_id):
        raise _typing_error(given_id)
    # A wrong id in the policy must still fail.
    if not (rule and given_id) or (rule.id and not rule.file.has_id(rule.id)):
        return policy
    return policy.model_copy(update={"method": rule.model_copy(update={"id": given_id})})


def _with_relative_paths(checked: Audit, folder: Path) -> Audit:
    """Names the files as the archive does, since the temporary folder means nothing to a reader."""

    def relative(text: str) -> str:
        return text.replace(f"{folder}{os.sep}", "")

    trace = checked.trace
    receipts = tuple(replace(receipt, name=relative(receipt.name)) for receipt in trace.receipts)
    edges = read_edges([(receipt.name, receipt.file) for receipt in receipts if receipt.file], trace.names)
    return replace(
        checked,
        findings=tuple(
            replace(finding, detail=edit_parts(finding.detail, relative)) for finding in checked.findings
        ),
        trace=replace(trace, receipts=receipts, order=order_edges(edges, trace.records, trace.names)),
        endorsements={relative(name): endorsements for name, endorsements in checked.endorsements.items()},
    )
