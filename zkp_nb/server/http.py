"""Shared by all operations: authorization, body size limits, strong ETags and idempotency."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Awaitable, Callable, Collection, Iterable
from typing import Annotated, Any, Final, TypeVar

from fastapi import Depends, Header, Request
from fastapi.responses import JSONResponse, Response
from fastapi.security import HTTPAuthorizationCredentials, HTTPBearer
from pydantic import BaseModel, ValidationError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.records import first_error_text
from zkp_nb.server.auth import Caller, Role
from zkp_nb.server.namespaces import Access
from zkp_nb.server.node import Node
from zkp_nb.server.problems import Problem
from zkp_nb.server.spans import note
from zkp_nb.server.state import Remembered

IMMUTABLE: Final = "max-age=31536000, immutable"
"""Cache rule of content that an address will have for ever."""

BRIEF: Final = "max-age=2, must-revalidate"
"""Cache rule of checkpoints."""

FRESH: Final = "no-cache"
"""Cache rule of everything else: keep it, but ask."""

BODY_MODELS: Final[list[type[BaseModel]]] = []
"""The models that `json_body` has referred to, whose schemas the OpenAPI document must hold."""

_bearer: Final = HTTPBearer(
    auto_error=False, description="A JWT, or an API key that begins with `zkp_`.", scheme_name="bearer"
)

Credentials = Annotated[HTTPAuthorizationCredentials | None, Depends(_bearer)]

Parsed = TypeVar("Parsed")


def node_of(request: Request) -> Node:
    """The node that serves this application."""
    node = request.app.state.node
    assert isinstance(node, Node)
    return node


async def known_query(request: Request) -> None:
    """A dependency of every operation: a parameter that is misspelt is refused, not left aside in silence.

    Raises:
        Problem: "invalid"; the sentence does not repeat what was sent.
    """
    if not request.scope["query_string"]:
        return
    described = request.app.openapi()["paths"][request.scope["route"].path_format]
    parameters = described[request.method.lower()].get("parameters", ())
    names = sorted(each["name"] for each in parameters if each["in"] == "query")
    if not set(request.query_params) <= set(names):
        known = ", ".join(names) or "none"
        raise Problem("invalid", f"The address has a query parameter that is not known; known are: {known}.")


def allow(*roles: Role, public: bool = False, home: bool = False) -> Callable[..., Awaitable[Access]]:
    """A dependency: the caller, who has one of these roles in their namespace and has not used up their quota.

    Args:
        roles: any of them suffices.
        public: whether the setting `public_reads` opens this operation to everybody, in the home namespace.
        home: whether the operation is about the whole node, and so only for the home namespace.
    """

    async def dependency(request: Request, _: Credentials) -> Access:
        node = node_of(request)
        header, own = request.headers.get("authorization"), node.namespaces.home
        address = f"address:{request.client.host if request.client else ''}"
        named: str | None = request.scope["state"].get("namespace")
        if header is None and public and node.settings.security.public_reads and named in (None, own.name):
            await node.count(address)
            return Access("anonymous", "anonymous", own, is_anonymous=True)
        try:
            caller = await node.work(node.authenticator.caller, header)
        except Problem as problem:
            await node.count(address)
            if header is not None:
                await node.work(node.audit, "authentication refused", address, why=problem.detail)
            raise
        request.state.subject = caller.subject
        name = named or _only_namespace(caller) or own.name
        granted = caller.grants.get(name, frozenset())
        note({"user.roles": tuple(sorted(granted))})
        # Without a role in it, a caller must not learn whether a namespace exists.
        namespace = node.namespaces.opened(name) if granted else own
        namespace = namespace or await node.work(node.namespaces.get, name)
        audited = namespace or own
        owner = caller.subject if audited is own else f"{name}/{caller.subject}"
        await node.count(owner, audited, caller.subject)
        if namespace is not None and granted.intersection(roles) and (namespace is own or not home):
            return Access(caller.subject, owner, namespace, name=caller.name)
        needs = " or ".join(roles)
        await node.work(audited.state.audit, "role missing", caller.subject, needs=needs)
        if namespace is None:
            advice = "The token's namespace does not exist here; ask the operator to create it."
        elif home and namespace is not own:
            advice = "It counts only in the operator's namespace."
        elif named is None and not granted and caller.grants:
            advice = "The token names several namespaces; choose one by adding /namespaces/NAME to the server's URL."
        else:
            advice = ""
        raise Problem("forbidden", f"This needs the role {needs}. {advice}".rstrip())

    return dependency


def _only_namespace(caller: Caller) -> str | None:
    return next(iter(caller.grants)) if len(caller.grants) == 1 else None


Reader = Annotated[Access, Depends(allow("reader", public=True))]
Prover = Annotated[Access, Depends(allow("prover"))]
Submitter = Annotated[Access, Depends(allow("submitter"))]
Auditor = Annotated[Access, Depends(allow("auditor"))]
Admin = Annotated[Access, Depends(allow("admin"))]
Watcher = Annotated[Access, Depends(allow("auditor", "admin", home=True))]

IdempotencyKey = Annotated[
    str | None,
    Header(
        alias="Idempotency-Key",
        min_length=1,
        max_length=128,
        pattern=r"^[\x21-\x7e]+$",
        description="The same key with the same request is executed once; with another, refused.",
    ),
]


async def read_body(request: Request, limit: int, media_types: Collection[str]) -> bytes:
    """The body, if it is of one of these types and no longer than `limit` bytes.

    Raises:
        Problem: "unsupported-media-type" or "too-large"; a body that is too large is not read to its end.
    """
    media_type = request.headers.get("content-type", "").partition(";")[0].strip().lower()
    if media_type not in media_types:
        raise Problem("unsupported-media-type", f"Send it as {' or '.join(sorted(media_types))}.")
    announced = request.headers.get("content-length", "")
    too_large = Problem("too-large", f"A body here has at most {limit:,} bytes.", {"Connection": "close"})
    if announced.isascii() and announced.isdigit() and int(announced) > limit:
        raise too_large
    body = bytearray()
    async for chunk in request.stream():
        body += chunk
        if len(body) > limit:
            raise too_large
    return bytes(body)


def answer(
    request: Request, body: bytes, media_type: str, cache: str, headers: dict[str, str] | None = None
) -> Response:
    """A body with its strong ETag, or 304 where the caller has it."""
    etag = f'"{hashlib.sha256(body).hexdigest()[:32]}"'
    public = node_of(request).settings.security.public_reads and "authorization" not in request.headers
    scope = "public" if public else "private"
    fields = {"ETag": etag, "Cache-Control": f"{scope}, {cache}", "Vary": "Authorization", **(headers or {})}
    # Compared weakly (RFC 9110 section 13.1.2): whoever compresses on the way makes a tag weak.
    known = [each.strip().removeprefix("W/") for each in request.headers.get("if-none-match", "").split(",")]
    if etag in known or "*" in known:
        return Response(status_code=304, headers=fields)
    return Response(body, media_type=media_type, headers=fields)


async def answer_for_ever(
    request: Request,
    caller: Access,
    make: Callable[[], bytes | BaseModel],
    media_type: str = "application/json",
) -> Response:
    """What this address will have for ever: from memory, where somebody has asked for it before."""
    node, scope = node_of(request), request.scope
    audience = "anyone" if caller.is_anonymous else "readers"  # Only readers see who submitted an entry.
    address = f"{caller.namespace.name} {audience} {scope['path']}?{scope['query_string'].decode('latin-1')}"
    body = node.cache.get(address)
    if body is None:
        made = await node.work(make)
        body = made if isinstance(made, bytes) else made.model_dump_json().encode()
        node.cache.put(address, body)
    return answer(request, body, media_type, IMMUTABLE)


def answer_json(request: Request, document: BaseModel, cache: str = FRESH) -> Response:
    """A document with its strong ETag."""
    return answer(request, document.model_dump_json().encode(), "application/json", cache)


async def once(
    request: Request,
    caller: Access,
    key: str | None,
    body: bytes,
    execute: Callable[[], Awaitable[tuple[int, BaseModel, str]]],
) -> Response:
    """Execute a request at most once for its idempotency key.

    `execute` gives status, document and Location. It must itself be harmless to repeat: a request that was
    cut off before its answer was kept is executed again.

    Raises:
        Problem: the key was used with another request.
    """
    node, state = node_of(request), caller.namespace.state
    if key is not None:
        fingerprint = hashlib.sha256(
            b"\0".join([request.method.encode(), request.url.path.encode(), body])
        ).digest()
        reserved = await node.work(state.reserve, caller.subject, key, fingerprint)
        if reserved is False:
            raise Problem("idempotency-key-reused")
        if isinstance(reserved, Remembered):
            return _replay(reserved)
    status, document, location = await execute()
    done = Remembered(status, document.model_dump_json().encode(), location)
    if key is not None:
        await node.work(state.remember, caller.subject, key, done)
    return _replay(done)


def _replay(answer: Remembered) -> Response:
    headers = {"Cache-Control": "no-store"}
    if answer.location is not None:
        headers["Location"] = answer.location
    return Response(answer.body, answer.status, headers, "application/json")


def created(document: BaseModel, status: int = 201) -> Response:
    """A document that must not be kept by anybody on the way."""
    content: dict[str, Any] = document.model_dump(mode="json")
    return JSONResponse(content, status, {"Cache-Control": "no-store"})


def json_body(*models: type[BaseModel]) -> dict[str, Any]:
    """The OpenAPI description of a body that the operation parses itself, as one of these models."""
    BODY_MODELS.extend(models)
    references = [{"$ref": f"#/components/schemas/{model.__name__}"} for model in models]
    schema = references[0] if len(references) == 1 else {"oneOf": references}
    return {"requestBody": {"required": True, "content": {"application/json": {"schema": schema}}}}


def parse_body(validate: Callable[[bytes], Parsed], body: bytes) -> Parsed:
    """A validated JSON body. Raises `Problem` if it is malformed or invalid."""
    try:
        return validate(check_weight(body))
    except ValidationError as error:
        first = error.errors(include_input=False, include_url=False)[0]
        raise Problem(
            "malformed" if first["type"] == "json_invalid" else "invalid", first_error_text(error)
        ) from None
    except LedgerError as error:
        raise Problem("invalid", str(error)) from None


def base64_texts(hashes: Iterable[bytes]) -> list[str]:
    """Hashes as they are written in a document."""
    return [base64.b64encode(digest).decode() for digest in hashes]
