"""Serves the verifier compressed. It is one file, so that a saved copy works offline."""

from __future__ import annotations

import gzip
import re
from collections.abc import Mapping
from functools import cache
from threading import Lock
from typing import Final, NamedTuple

from fastapi.responses import HTMLResponse, Response, StreamingResponse

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.views.page.writing import page_html

_CHUNK_BYTES: Final = 2**18
_ACCEPTS_GZIP: Final = re.compile(r"\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))", re.I)
_assembling: Final = Lock()


class _Verifier(NamedTuple):
    html: bytes
    compressed_html: bytes
    etag: str


def verifier_response(request_headers: Mapping[str, str]) -> Response:
    """The page. A browser keeps it, and asks each time whether it changed, so no reader has an outdated verifier."""
    with _assembling:
        verifier = _assembled_verifier()
    headers = {
        "ETag": f"W/{verifier.etag}",
        "Cache-Control": "no-cache",
        "Vary": "Accept-Encoding",
        # The page states the rest of its policy itself.
        "Content-Security-Policy": "frame-ancestors 'none'",
    }
    if verifier.etag in request_headers.get("if-none-match", ""):
        return Response(status_code=304, headers=headers)
    body = verifier.html
    if _ACCEPTS_GZIP.search(request_headers.get("accept-encoding", "")):
        body = verifier.compressed_html
        headers["Content-Encoding"] = "gzip"
    headers["Content-Length"] = str(len(body))
    # In pieces, or each slow reader would hold a copy of it in a send buffer.
    chunks = (body[start : start + _CHUNK_BYTES] for start in range(0, len(body), _CHUNK_BYTES))
    return StreamingResponse(chunks, headers=headers, media_type=HTMLResponse.media_type)


@cache
def _assembled_verifier() -> _Verifier:
    html = page_html(is_served=True).encode()
    return _Verifier(html, gzip.compress(html, mtime=0), f'"{sha256_hex(html)[:32]}"')
