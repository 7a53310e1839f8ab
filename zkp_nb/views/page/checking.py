"""Checks the files that a reader gave to the page, with the code of `zkp check` and `zkp slip check`."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping, Sequence
from contextlib import chdir
from dataclasses import replace
from functools import partial
from pathlib import Path, PurePosixPath
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import LedgerError, MethodError, ZkpError
from zkp_nb.formats.bundles import bundle_kind, open_bundle
from zkp_nb.formats.embedded import embedded_result, has_checksum, is_html, with_checksum
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.formats.signed_datasets import is_key, parse_signer
from zkp_nb.formats.slips import SUFFIX as SLIP
from zkp_nb.formats.slips import SlipFile
from zkp_nb.verification.auditing import Audit, AuditPolicy, PolicyError
from zkp_nb.verification.auditing.conclusions import trace_as_trusted
from zkp_nb.verification.auditing.findings import Unconfirmed
from zkp_nb.verification.auditing.verdicts import Medium
from zkp_nb.verification.editions.following import id_of_edition
from zkp_nb.verification.editions.previous import with_changes
from zkp_nb.verification.register.downloads import Download
from zkp_nb.verification.register.standing import history_fetch, with_standing
from zkp_nb.verification.reservations import read_allow
from zkp_nb.verification.result_check import METHOD_SUFFIXES, check_result, parse_id
from zkp_nb.verification.signed_datasets import FetchList, list_in_response
from zkp_nb.verification.slips import check_slip
from zkp_nb.verification.trails.chain import trail_file
from zkp_nb.views.cards import warnings
from zkp_nb.views.frontpage import banner
from zkp_nb.views.markup import Content, element, prose
from zkp_nb.views.method import method_view
from zkp_nb.views.page.trail_files import TrailFiles, trail_files
from zkp_nb.views.verdicts import audit_view, slip_view

# The sender's files are never in the working directory itself, from which Python may import.
_RECEIVED: Final = Path("result")
_OWN: Final = Path("own")

_KEY_END: Final = re.compile(r"(\+[0-9a-f]{8}\+[A-Za-z0-9+/]{44})(\s*([,;]|and\s))*")
"""The end of a key has a fixed length, so two keys can be told apart even with nothing between them."""

_PAGE_NOTE: Final = (
    "The verdict is on the result inside {}, which is shown below. That page itself may show anything."
)


class Confirmations(NamedTuple):
    """What the reader has from others than the sender.

    Attributes:
        files: a method, a policy, or both.
        medium: tells whether the id came from the sender after all.
        signer: the keys of signers of datasets, or the domain of one. A domain counts once it is in `signer_lists`.
        authors: the keys that may seal the stretches of a trail.
        allow: the reservations of a trail that the reader accepts, as on a command line.
        signer_lists: the HTTP status and the text that each domain gave, which the reader had the page ask.
        can_ask: the page may contact the sites of signers.
    """

    files: Mapping[str, bytes]
    method_id: str = ""
    custodian: str = ""
    log: str = ""
    medium: Medium = "page"
    signer: str = ""
    authors: str = ""
    allow: str = ""
    signer_lists: Mapping[str, tuple[int, str]] = {}
    can_ask: bool = False

    def signer_list(self, domain: str) -> bytes | None:
        """A `FetchList` that has only the answers which the page got."""
        status, text = self.signer_lists.get(domain, (0, ""))
        if not status:
            raise LedgerError(
                "It cannot be reached from this page, or does not let other pages read its list.",
                todo=f"`zkp check --signer {domain}` can ask it.",
            )
        return list_in_response(status, text.encode(errors="replace"))


def check_files(
    received: Mapping[str, bytes], own: Confirmations, download: Download | None = None
) -> tuple[Content, Audit | None]:
    """Returns the verdicts on a result and on slips, and the audit if there was a result.

    Args:
        download: asks the register that serves the page. A page on a disk has none.

    Raises:
        ZkpError: nothing was checked, because of a mistake of the reader's.
    """
    slips = [data for name, data in received.items() if name.endswith(SLIP)]
    with TemporaryDirectory() as folder, chdir(folder):
        method, policy = _read_confirmations(own)
        loose_slips = {name for name in received if name.endswith(SLIP) and "/" not in name}
        files = _write(_RECEIVED, {name: data for name, data in received.items() if name not in loose_slips})
        loose_pages = (file for file in files if file.parent == _RECEIVED and is_html(file))
        pages = {page: result for page in loose_pages if (result := embedded_result(page))}
        for page, result in pages.items():
            files = _with_result_of(page, result, files)
        enclosed = [file for file in files if file.suffix in METHOD_SUFFIXES]
        audit, view = None, list[Content]()
        trail = trail_files(files, _RECEIVED)
        if paths := [trail.path] if trail else _result_paths(files):
            try:
                if trail:
                    audit = _audit_trail(trail, method, policy, own)
                else:
                    audit = _audit(paths, method, policy, download, own.signer_list)
                audit = replace(audit, trace=trace_as_trusted(audit))
                view.append(audit_view(audit, own.medium, can_ask=own.can_ask))
            except MethodError, PolicyError:
                raise
            except ZkpError as error:
                view.append(failure_banner("The audit", error))
        elif not slips:
            methods = [*map(Method.read, enclosed), *([policy.method.file] if policy.method else [])]
            view.append(
                element("p", "There is nothing to check yet: add a delivery or a result under step 1.")
            )
            view += ([element("h3", "The method"), method_view(shown)] for shown in methods)
    note = "is under step 1, so it confirms nothing. If it is your own copy, add it under step 2."
    remarks = [] if method or policy.method else [f"{fence(file.name)} {note}" for file in enclosed]
    remarks += (_PAGE_NOTE.format(fence(page.name)) for page in pages)
    notes = warnings(remarks)
    slip_views = [slip_verdict(data, own.custodian, policy, audit, own.medium) for data in slips]
    return [notes, slip_views, view], audit


def _audit_trail(trail: TrailFiles, given_id: str | None, policy: AuditPolicy, own: Confirmations) -> Audit:
    file = trail_file(trail.path)
    if own.medium == "sent-page" and not has_checksum(html := file.read_bytes()):
        file.write_bytes(with_checksum(html))  # The page has cut its own report out of the file that had one.
    return check_result(
        trail.path,
        given_id,
        policy,
        online=False,
        authors=_entered_keys(own.authors),
        allow=_allowed_names(own.allow),
        table=trail.table,
        opening=trail.opening,
        _fetch_list=own.signer_list,
    )


def _entered_keys(entered: str) -> list[str]:
    """Splits a field into its keys. A field drops the line breaks of a pasted list."""
    return _KEY_END.sub(r"\1 ", entered).split()


def _allowed_names(entered: str) -> frozenset[str]:
    try:
        return read_allow(word.removeprefix("--allow=") for word in shlex.split(entered) if word != "--allow")
    except (ValueError, ZkpError) as error:
        raise PolicyError(f"What you accept under step 2 is not understood. {error}") from None


def _audit(
    paths: Sequence[Path],
    given_id: str | None,
    policy: AuditPolicy,
    download: Download | None,
    fetch_list: FetchList,
) -> Audit:
    if download is None:
        return check_result(paths, given_id, policy, online=False, _fetch_list=fetch_list)
    if given_id and len(paths) == 1 and bundle_kind(paths[0]) == "result":
        with open_bundle(paths[0], "result") as bundle:
            given_id = id_of_edition(Method.in_bundle(bundle), given_id, "", download)
    audit = check_result(paths, given_id, policy, online=False, _fetch_list=fetch_list)
    if audit.standing:
        carried = audit.standing.history
        audit = with_standing(
            audit,
            carried.canonical() if carried else None,
            fetch=history_fetch(download, ""),
            download=download,
        )
    return with_changes(audit, partial(check_result, online=False), download)


def _write(folder: Path, files: Mapping[str, bytes]) -> list[Path]:
    paths = []
    for name, data in files.items():
        if (relative := PurePosixPath(name)).is_absolute() or ".." in relative.parts:
            raise ZkpError(f"{fence(name)} is not the name of a file.", todo="Rename it.")
        paths.append(path := folder / relative)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
    return paths


def _with_result_of(page: Path, result: bytes, files: Sequence[Path]) -> list[Path]:
    """Puts the result inside a page in that page's place, unless the same result was given beside it."""
    others = [file for file in files if file != page]
    page.unlink()
    if any(bundle_kind(file) == "result" and file.read_bytes() == result for file in others):
        return others
    unpacked = page.with_name(f"{page.name}.result")
    unpacked.write_bytes(result)
    return [*others, unpacked]


def _read_confirmations(own: Confirmations) -> tuple[str | None, AuditPolicy]:
    """The method's id, and a policy with all else."""
    files = _write(_OWN, own.files)
    policies = [file for file in files if file.suffix == ".toml"]
    methods = [file for file in files if file not in policies]
    if len(policies) > 1 or len(methods) > 1:
        raise ZkpError("Step 2 takes one method and one policy.", todo="Remove the other files.")
    method_id = parse_id(own.method_id) or None
    if own.method_id and method_id is None:
        raise MethodError("That is not the id of a method.", todo="Enter all of it, with its hyphens.")
    try:
        policy = AuditPolicy.read(policies[0] if policies else {})
    except ImportError:
        raise PolicyError(
            "This page cannot check timestamps.", todo="Use `zkp audit` for this policy."
        ) from None
    if own.log:
        logs = AuditPolicy.read({"trust": {"logs": own.log}}).trust.logs
        policy = policy.model_copy(update={"trust": policy.trust.model_copy(update={"logs": logs})})
    keys = [signer for signer in _entered_keys(own.signer) if is_key(parse_signer(signer))]
    policy = policy._with_dataset_signers([*keys, *own.signer_lists])
    return method_id, policy.with_method(methods[0] if methods else None)


def _result_paths(received: Sequence[Path]) -> list[Path]:
    """What the command line would be given: single receipts, the folder with the reports beside it, or one file."""
    files = [file for file in received if file.suffix not in (*METHOD_SUFFIXES, SLIP)]
    if files and all(file.suffix == SUFFIX and file.parent == _RECEIVED for file in files):
        return [*received]
    if any(file.suffix == SUFFIX for file in files):
        return [_RECEIVED, *(file for file in files if _is_report(file) and file.parent == _RECEIVED)]
    visible = [file for file in files if not file.name.startswith(".")]
    results = [file for file in visible if _is_report(file) or bundle_kind(file)]
    names = listed(first_few([fence(file.name) for file in visible], 4)) if visible else ""
    if visible and not results:
        raise ZkpError(
            f"No proof came with {names}.", todo=f"Add the files that end with {SUFFIX} or .result."
        )
    if len(visible) > 1:  # A verdict on one would seem to cover the others.
        raise ZkpError(f"{names} are not one result.", todo=f"Add {fence(results[0].name)} alone.")
    return results


def _is_report(file: Path) -> bool:
    """A method may also write a table as HTML."""
    return is_html(file) and b' data-receipt="' in file.read_bytes()


def slip_verdict(
    data: bytes, custodian: str, policy: AuditPolicy, audit: Audit | None, medium: Medium = "page"
) -> Content:
    """Checks a slip, against the result of an audit unless that failed."""
    heading = element("h3", "Your slip")
    valid = audit if audit is not None and audit.status != "failed" else None
    try:
        file = SlipFile.read(data)
        agreed = [key for rule in policy.tables.values() for key in rule.signed_by]
        signed = [signature.key for signature in file.signatures if signature.key in agreed]
        # A result ties the slip to its very table, whose signer the audit has checked.
        required = custodian or (next(iter(signed or agreed), None) if valid is None else None)
        slip = check_slip(
            data,
            custodian=required,
            receipts=None if valid is None else valid.trace,
            allow=policy.allow.reservations,
        )
    except ZkpError as error:
        return [heading, failure_banner("The slip", error)]
    missing = slip.unconfirmed
    if valid is not None and valid.method:
        on_result = (Unconfirmed("the result", reservation.sentence) for reservation in valid.reservations)
        missing = valid.unconfirmed or tuple(on_result)
    return [heading, slip_view(slip, missing, medium)]


def failure_banner(subject: str, error: ZkpError) -> Content:
    """Returns the verdict on a file that was refused."""
    return banner("failed", f"{subject} FAILED.", element("p", prose(str(error))))
