"""Serves the verifier as a small page and large archives. An archive is named by its digest, so browsers keep it."""

from __future__ import annotations

import gzip
import re
from collections.abc import Mapping
from functools import cache
from threading import Lock
from typing import Final, NamedTuple

from fastapi.responses import HTMLResponse, Response, StreamingResponse

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.server.problems import Problem
from zkp_nb.views.page.writing import page_archives, page_html

_CHUNK_BYTES: Final = 2**18
_ACCEPTS_GZIP: Final = re.compile(r"\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))", re.I)
_assembling: Final = Lock()


class _Verifier(NamedTuple):
    html: bytes
    compressed_html: bytes
    etag: str
    archives: Mapping[str, bytes]


def verifier_response(request_headers: Mapping[str, str]) -> Response:
    """The page. A browser asks each time whether it changed, so no reader has an older verifier than the server."""
    verifier = _verifier()
    headers = {
        "ETag": f"W/{verifier.etag}",
        "Cache-Control": "no-cache",
        "Vary": "Accept-Encoding",
        # The page states the rest of its policy itself.
        "Content-Security-Policy": "frame-ancestors 'none'",
    }
    if verifier.etag in request_headers.get("if-none-match", ""):
        return Response(status_code=304, headers=headers)
    if _ACCEPTS_GZIP.search(request_headers.get("accept-encoding", "")):
        return HTMLResponse(verifier.compressed_html, headers=headers | {"Content-Encoding": "gzip"})
    return HTMLResponse(verifier.html, headers=headers)


def archive_response(digest: str) -> Response:
    """An archive, which is compressed already."""
    archive = _verifier().archives.get(digest)
    if archive is None:
        raise Problem("not-found", "This file belongs to another release of the verifier. Reload its page.")
    headers = {"Cache-Control": "public, max-age=31536000, immutable", "Content-Length": str(len(archive))}
    # In pieces, or each slow reader would hold a copy of it in a send buffer.
    chunks = (archive[start : start + _CHUNK_BYTES] for start in range(0, len(archive), _CHUNK_BYTES))
    return StreamingResponse(chunks, headers=headers, media_type="application/gzip")


def _verifier() -> _Verifier:
    with _assembling:
        return _assembled_verifier()


@cache
def _assembled_verifier() -> _Verifier:
    archives = {}
    addresses = {}
    for name, archive in page_archives().items():
        digest = sha256_hex(archive)
        archives[digest] = archive
        addresses[name] = f"check/{digest}.tgz"
    html = page_html(addresses=addresses).encode()
    return _Verifier(html, gzip.compress(html, mtime=0), f'"{sha256_hex(html)[:32]}"', archives)
