"""Serves the verifier page.

A browser gets a small page that shows a linked story at once, and loads the verifier's parts for a check.
A program gets the page as one file, so that a saved copy works offline.
"""

from __future__ import annotations

import gzip
import re
from collections.abc import Callable, Mapping
from functools import cache
from threading import Lock
from typing import Final, NamedTuple, TypeVar

from fastapi.responses import HTMLResponse, Response, StreamingResponse
from pydantic import TypeAdapter

from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.register import REFERENCE, ResultEvent
from zkp_nb.server.cache import Cache
from zkp_nb.server.problems import Problem
from zkp_nb.server.register.layout import register_title
from zkp_nb.server.register.rendering import rendered_once
from zkp_nb.server.register.service import Register
from zkp_nb.util.version import package_version
from zkp_nb.verification.result_check import check_result
from zkp_nb.views.cards import warnings
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.first_view import FirstView, first_view
from zkp_nb.views.page.story_index import story_index
from zkp_nb.views.page.writing import LinkedPart, linked_verifier, linking_page_html, page_html

_Assembled = TypeVar("_Assembled")

_CHUNK_BYTES: Final = 2**18
_PICTURE_BYTES: Final = 300_000
"""The room for an author's pictures in a first view, so that they do not hold up the story."""

_ACCEPTS_GZIP: Final = re.compile(r"\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))", re.I)
_RESULT_PATH: Final = re.compile(rf"(?P<reference>{REFERENCE})/(?P<position>[0-9]{{1,9}}|latest)\.result")
_FIRST_VIEW: Final = TypeAdapter[FirstView | None](FirstView | None)
_assembling: Final = Lock()


class _Page(NamedTuple):
    html: bytes
    compressed_html: bytes
    etag: str

    @classmethod
    def of(cls, text: str) -> _Page:
        html = text.encode()
        return cls(html, gzip.compress(html, mtime=0), f'"{sha256_hex(html)[:32]}"')


class _Parts(NamedTuple):
    links: list[LinkedPart]
    by_address: dict[str, bytes]


def whole_page_response(request_headers: Mapping[str, str]) -> Response:
    """The page as one file. Its reader asks each time whether it changed, so that nobody has an outdated verifier."""
    return _page_response(_assembled(_whole_page), request_headers, "no-cache")


def small_page_response(request_headers: Mapping[str, str], view: FirstView | None) -> Response:
    """The page that links to its parts. A story can be withdrawn, so no copy of the page is kept."""
    page = _Page.of(linking_page_html(_assembled(_parts).links, view))
    return _page_response(page, request_headers, "no-store")


def part_response(digest: str) -> Response:
    """A part of the verifier. Its address changes with its content, so a browser keeps it for good."""
    content = _assembled(_parts).by_address.get(f"check/{digest}.bin")
    if content is None:
        raise Problem("not-found", "This server has another version of the verifier. Load the page again.")
    return _streamed(
        content, {"Cache-Control": "public, max-age=31536000, immutable"}, "application/octet-stream"
    )


def linked_first_view(register: Register, cache: Cache, path: str) -> FirstView | None:
    """The first view of the result at a path such as `REFERENCE/latest.result`, if this reader may see one.

    Raises:
        Problem: the register does not hold that agreement.
    """
    named = _RESULT_PATH.fullmatch(path)
    if named is None:
        return None
    is_latest = named["position"] == "latest"
    state = (register.newest_edition if is_latest else register.state)(named["reference"])
    current = state.result
    ending = register.ending(state)
    if ending or current is None or not (is_latest or int(named["position"]) == current.position):
        # Figures that no longer stand appear only under the verdict that says so.
        return FirstView(register_title(state.agreement), to_html(warnings([ending]))) if ending else None
    if register.is_anonymous and register.restriction(state, current, is_for_page=True):
        return None
    assert isinstance(current.event, ResultEvent)
    digest = current.event.file
    # The check compares the view with its own, so each release draws it anew.
    key = f"{digest} story of {package_version()}"
    view = _FIRST_VIEW.validate_json(rendered_once(cache, key, lambda: _render(register.stored_file(digest))))
    if view is None or not view.is_publication:
        return view
    index = story_index(register, state, lambda reference: f"check?result={reference}/latest.result")
    return view._replace(below=index)


def _render(result: bytes) -> bytes:
    """The JSON of a first view. A later release may refuse what an earlier one filed, which the page then reports."""
    try:
        audit = check_result(result, online=False)
    except ZkpError:
        return b"null"
    is_valid = audit.status != "failed"
    return _FIRST_VIEW.dump_json(first_view(audit, picture_bytes=_PICTURE_BYTES) if is_valid else None)


def _page_response(page: _Page, request_headers: Mapping[str, str], caching: str) -> Response:
    headers = {
        "ETag": f"W/{page.etag}",
        "Cache-Control": caching,
        "Vary": "Accept, Accept-Encoding",
        "Referrer-Policy": "no-referrer",
        # The page states the rest of its policy itself.
        "Content-Security-Policy": "frame-ancestors 'none'",
    }
    if page.etag in request_headers.get("if-none-match", ""):
        return Response(status_code=304, headers=headers)
    body = page.html
    if _ACCEPTS_GZIP.search(request_headers.get("accept-encoding", "")):
        body = page.compressed_html
        headers["Content-Encoding"] = "gzip"
    return _streamed(body, headers, HTMLResponse.media_type)


def _streamed(body: bytes, headers: Mapping[str, str], media_type: str) -> Response:
    # In pieces, or each slow reader would hold a copy of it in a send buffer.
    chunks = (body[start : start + _CHUNK_BYTES] for start in range(0, len(body), _CHUNK_BYTES))
    return StreamingResponse(
        chunks, headers={**headers, "Content-Length": str(len(body))}, media_type=media_type
    )


def _assembled(assemble: Callable[[], _Assembled]) -> _Assembled:
    with _assembling:
        return assemble()


@cache
def _whole_page() -> _Page:
    return _Page.of(page_html(is_served=True))


@cache
def _parts() -> _Parts:
    contents = linked_verifier()
    return _Parts(list(contents), {part.address: content for part, content in contents.items()})
