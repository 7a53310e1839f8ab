"""Filing agreements, handovers and results. Each answer is the agreement's signed history."""

from __future__ import annotations

from typing import Annotated, Any, Final

from fastapi import APIRouter, Depends, Path, Query, Request
from fastapi.responses import Response
from pydantic import BaseModel, Field

from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.history import CHALLENGE, History
from zkp_nb.formats.register import REFERENCE, CustodyEvent, Reference, Story, UnpublishRequest
from zkp_nb.server.http import Admin, Submitter, allow, created, json_body, node_of, parse_body, read_body
from zkp_nb.server.namespaces import Access
from zkp_nb.server.problems import responses
from zkp_nb.server.register.access import ReadableRegister, set_public
from zkp_nb.server.register.service import Register
from zkp_nb.verification.register.rules import MAX_SOURCES

router = APIRouter(tags=["register"])

Challenge = Annotated[str, Query(pattern=CHALLENGE, description="Random digits that the history repeats.")]
Member = Annotated[Access, Depends(allow("reader", "submitter", "admin"))]

_OCTETS: Final = "application/octet-stream"
_FILE_BODY: Final[dict[str, Any]] = {
    "requestBody": {
        "required": True,
        "content": {_OCTETS: {"schema": {"type": "string", "format": "binary"}}},
    }
}
_REFUSALS: Final = responses(400, 404, 408, 413, 415)


class RegisterDocument(BaseModel):
    """A namespace, the key of its log, and whether anyone may read its register."""

    namespace: str
    key: str
    public: bool


class RegisterAccess(Frozen):
    """Whether anyone may read the register."""

    public: bool


class CustodyFiling(Frozen):
    """Handovers or withdrawals, for the agreement with this reference."""

    agreement: Reference
    events: Annotated[
        tuple[Annotated[CustodyEvent, Field(discriminator="kind")], ...],
        Field(min_length=1, max_length=MAX_SOURCES),
    ]


@router.get(
    "/api/v1/register", response_model=RegisterDocument, responses=responses(), operation_id="getRegister"
)
async def get_register(request: Request, caller: Member) -> Response:
    """What an agreement needs in order to name this ledger."""
    node = node_of(request)
    namespace = caller.namespace
    is_public = await node.work(Register(node, namespace).is_public)
    return created(
        RegisterDocument(namespace=namespace.name, key=namespace.ledger.key, public=is_public), 200
    )


@router.put(
    "/api/v1/register",
    response_model=RegisterDocument,
    responses=_REFUSALS,
    openapi_extra=json_body(RegisterAccess),
    operation_id="setRegisterAccess",
)
async def set_access(request: Request, caller: Admin) -> Response:
    """Open the register's pages, histories and files to everyone, or close them."""
    access = parse_body(RegisterAccess.model_validate_json, await _body(request, "application/json"))
    namespace = caller.namespace
    await node_of(request).work(set_public, namespace.written, namespace.state, access.public, caller.subject)
    return await get_register(request, caller)


@router.post(
    "/api/v1/register/agreements",
    response_model=History,
    responses=_REFUSALS,
    openapi_extra=_FILE_BODY,
    operation_id="fileAgreement",
)
async def file_agreement(
    request: Request,
    caller: Submitter,
    approver: Annotated[str, Query(max_length=300)],
    challenge: Challenge = "",
) -> Response:
    """File a method file that names this ledger, and that the key `approver` has signed."""
    node = node_of(request)
    register = Register(node, caller.namespace)
    reference = await node.work(register.file_agreement, await _body(request), approver, caller.subject)
    return await get_history(request, register, reference, challenge)


@router.post(
    "/api/v1/register/handovers",
    response_model=History,
    responses=_REFUSALS,
    openapi_extra=json_body(CustodyFiling),
    operation_id="fileHandovers",
)
async def file_handovers(request: Request, caller: Submitter, challenge: Challenge = "") -> Response:
    """File handovers, corrections or withdrawals: all of them, or none if one is refused."""
    node = node_of(request)
    register = Register(node, caller.namespace)
    filing = parse_body(CustodyFiling.model_validate_json, await _body(request, "application/json"))
    await node.work(register.file, filing.agreement, filing.events, caller.subject)
    return await get_history(request, register, filing.agreement, challenge)


@router.post(
    "/api/v1/register/results",
    response_model=History,
    responses=_REFUSALS,
    openapi_extra=_FILE_BODY,
    operation_id="fileResult",
)
async def file_result(
    request: Request,
    caller: Submitter,
    challenge: Challenge = "",
    edition_signature: Annotated[str, Query(pattern="^[A-Za-z0-9+/=]{0,100}$")] = "",
) -> Response:
    """Check a result file, and store it if it rests on the current handovers.

    An edition replaces the one before it in the same commit, for which it needs its author's signature.
    """
    node = node_of(request)
    register = Register(node, caller.namespace)
    content = await _body(request)
    async with node.turn:
        reference = await node.work(register.file_result, content, caller.subject, edition_signature)
    return await get_history(request, register, reference, challenge)


@router.post(
    "/api/v1/register/unpublished",
    response_model=History,
    responses=_REFUSALS,
    openapi_extra=json_body(UnpublishRequest),
    operation_id="unpublishResults",
)
async def unpublish_results(request: Request, caller: Submitter, challenge: Challenge = "") -> Response:
    """Take corrected or withdrawn results off the public pages, at the signed request of a custodian."""
    node = node_of(request)
    register = Register(node, caller.namespace)
    signed = parse_body(UnpublishRequest.model_validate_json, await _body(request, "application/json"))
    await node.work(register.unpublish, signed, caller.subject)
    return await get_history(request, register, signed.agreement, challenge)


# Beside the pages, so that a browser which has signed in to them may also ask for this.
@router.get(
    "/register/{reference}/history",
    response_model=History,
    responses=responses(404),
    openapi_extra={"security": [{}]},
    operation_id="getHistory",
)
async def get_history(
    request: Request,
    register: ReadableRegister,
    reference: Annotated[str, Path(pattern=f"^{REFERENCE}$")],
    challenge: Challenge = "",
) -> Response:
    """All entries of an agreement, signed now. A public register needs no token."""
    return created(await node_of(request).work(register.history, reference, challenge), 200)


@router.get(
    "/register/{reference}/story",
    response_model=Story,
    responses=responses(404),
    openapi_extra={"security": [{}]},
    operation_id="getStory",
)
async def get_story(
    request: Request, register: ReadableRegister, reference: Annotated[str, Path(pattern=f"^{REFERENCE}$")]
) -> Response:
    """The newest edition of a publication, and its answers. A public register needs no token."""
    return created(await node_of(request).work(register.story, reference), 200)


async def _body(request: Request, media_type: str = _OCTETS) -> bytes:
    return await read_body(request, node_of(request).settings.server.max_body_bytes, [media_type])
