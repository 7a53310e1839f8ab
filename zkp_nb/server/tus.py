"""The server's side of tus 1.0 (tus.io/protocols/resumable-upload): the core protocol and the checksum extension."""

from __future__ import annotations

import base64
import hashlib
import hmac
import re
from typing import Final

from starlette.datastructures import Headers, MutableHeaders
from starlette.requests import Request
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from zkp_nb.server.problems import Problem

VERSION: Final = "1.0.0"

_CHECKSUMS: Final = ("sha256", "sha1")
"""tus requires SHA-1. It only detects damage in transit: the whole upload is checked against its announced SHA-256."""

CAPABILITIES: Final = {
    "Tus-Version": VERSION,
    "Tus-Extension": "checksum",
    "Tus-Checksum-Algorithm": ",".join(_CHECKSUMS),
}
"""Headers of the answer to `OPTIONS`."""

VERSION_PARAMETER: Final = {
    "parameters": [
        {
            "name": "Tus-Resumable",
            "in": "header",
            "required": True,
            "schema": {"type": "string", "enum": [VERSION]},
        }
    ]
}
"""Part of the OpenAPI document: the header that `check_version` requires."""

_UPLOAD: Final = re.compile(r"/api/v1/jobs/[^/]+/uploads/[^/]+$")


class TusMiddleware:
    """For the address of an upload: applies `X-HTTP-Method-Override`, and adds `Tus-Resumable` to every answer."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http" or not _UPLOAD.search(scope["path"]):
            await self._app(scope, receive, send)
            return
        override = Headers(scope=scope).get("x-http-method-override")
        if override and scope["method"] == "POST":
            scope = {**scope, "method": override.upper()}

        async def sending(message: Message) -> None:
            if message["type"] == "http.response.start":
                MutableHeaders(scope=message)["Tus-Resumable"] = VERSION
            await send(message)

        await self._app(scope, receive, sending)


def check_version(request: Request) -> None:
    """Refuse a request that does not name our version of tus."""
    if request.headers.get("tus-resumable") != VERSION:
        raise Problem("unsupported-version", f"This server speaks tus {VERSION}.", {"Tus-Version": VERSION})


def check_checksum(header: str, data: bytes) -> None:
    """Compare a piece with its `Upload-Checksum` header."""
    algorithm, _, encoded = header.partition(" ")
    if algorithm not in _CHECKSUMS:
        raise Problem("malformed", f"The checksum must be {' or '.join(_CHECKSUMS)} and a base64 digest.")
    digest = base64.b64encode(hashlib.new(algorithm, data, usedforsecurity=False).digest())
    if not hmac.compare_digest(digest, encoded.strip().encode()):
        raise Problem("checksum-mismatch")
