"""What JupyterLab shows for a method, a slip, an agreement, a handover or a result."""

from __future__ import annotations

from dataclasses import replace
from typing import Final, Literal

from pydantic import Base64Bytes, BaseModel

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import bundle_kind, is_encrypted, open_bundle
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.note import VerifierKey
from zkp_nb.formats.signed_datasets import parse_signer
from zkp_nb.verification.auditing import Audit, AuditPolicy
from zkp_nb.verification.auditing.conclusions import METHOD_SUBJECT, trace_as_trusted
from zkp_nb.verification.auditing.findings import Unconfirmed
from zkp_nb.verification.auditing.verdicts import unconfirmed_sentence
from zkp_nb.verification.result_check import check_result, parse_id
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.frontpage import banner, next_steps
from zkp_nb.views.markup import Content, Element, element
from zkp_nb.views.page.checking import failure_banner, slip_verdict
from zkp_nb.views.parties import heading, method_parts
from zkp_nb.views.verdicts import audit_view

_NO_ID: Final = Unconfirmed(METHOD_SUBJECT, "Read it, or enter its id from a party that approved it.")
_CONFIDENTIAL: Final = "This file is CONFIDENTIAL: it holds the data, unencrypted. They are not shown here."
_CHECKED_LATER: Final = {
    "agreement": "This checks its method. `zkp.make_handover` also verifies the enclosed setup.",
    "handover": "This checks its method. `zkp.prove_result` also verifies the data, their signatures and the setup.",
}


class OpenedFile(BaseModel):
    """A file, and what its reader has entered. `result` is the one in which a slip's row should have been used."""

    kind: Literal["method", "slip", "agreement", "handover", "result"]
    data: Base64Bytes
    method_id: str = ""
    custodian: str = ""
    signer: str = ""
    result: Base64Bytes | None = None


def file_view(file: OpenedFile) -> Element:
    """Returns the verdict and the content. A mistake in the reader's own entries gives no verdict."""
    try:
        method_id = _check_entries(file)
    except ZkpError as error:
        return element("div", warnings([f"Nothing was checked. {error}"]), role="alert")
    try:
        return element("div", _content(file, method_id))
    except ZkpError as error:
        return element("div", failure_banner(f"The {file.kind}", error))


def _check_entries(file: OpenedFile) -> str | None:
    """Returns the id. Other text must not reach `check_result`, which would take it for a path."""
    if file.custodian:
        VerifierKey.parse(file.custodian, "signer")
    if file.signer:
        parse_signer(file.signer)
    if file.result is not None and bundle_kind(file.result) != "result":
        raise ZkpError("The chosen file is damaged, or is no result.", todo="Choose a .result file.")
    if file.kind == "slip" and file.method_id and file.result is None:
        raise ZkpError("An id confirms a slip only through a result.", todo="Choose the result too.")
    method_id = parse_id(file.method_id)
    if file.method_id and not method_id:
        raise MethodError("That is not the id of a method.", todo="Enter all of it, with its hyphens.")
    return method_id or None


def _content(file: OpenedFile, method_id: str | None) -> Content:
    if file.kind == "result":
        return audit_view(_audit(file.data, method_id, file.signer), "viewer")
    if file.kind == "slip":
        audit = None if file.result is None else _audit(file.result, method_id)
        verdict = slip_verdict(file.data, file.custodian, AuditPolicy(), audit, "viewer")
        return [verdict, None if audit is None else audit_view(audit, "viewer")]
    if file.kind == "handover" and is_encrypted(file.data):
        return warnings(
            [
                "This handover is encrypted, so nothing was checked. Its analyst opens it with `zkp.prove_result`."
            ]
        )
    if file.kind == "method":
        method = Method.from_bytes(file.data, "file")
    else:
        with open_bundle(file.data, file.kind) as bundle:
            method = Method.in_bundle(bundle)
    return [
        heading(file.kind, fence(method.name)),
        warnings([_CONFIDENTIAL] if file.kind == "handover" else []),
        _method_verdict(
            method, method_id, quiet([_CHECKED_LATER[file.kind]]) if file.kind != "method" else None
        ),
        method_parts(method),
    ]


def _audit(result: bytes, method_id: str | None, signer: str = "") -> Audit:
    audit = check_result(result, method_id, signers=signer or ())
    return replace(audit, trace=trace_as_trusted(audit))


def _method_verdict(method: Method, method_id: str | None, scope: Content) -> Element:
    if method_id is None:
        return banner("unconfirmed", unconfirmed_sentence([_NO_ID]), next_steps([_NO_ID], "viewer"), scope)
    if method.has_id(method_id):
        return banner("confirmed", "Confirmed. This is the method with your id.", scope)
    return banner("failed", "The check FAILED. This is not the method with your id.")
