"""Receipts inside an HTML file: an audit report, or a verifier page. Each is base64 in a `data-receipt` element."""

from __future__ import annotations

import base64
import binascii
import hashlib
import os
import re
from html import unescape
from itertools import islice
from os import PathLike
from pathlib import Path
from typing import Final

from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES
from zkp_nb.util.files import beginning

MAX_HTML_BYTES: Final = 2**28
_MAX_RECEIPTS: Final = MAX_HTML_BYTES // 1024  # No receipt is shorter in base64.

_EMBEDDED: Final = re.compile(rb' data-receipt="([^"]*)"(?:>| href="data:[^,"]*,)([^<"]*)')
"""The content of a script element in a page, or the address of a download link in a report."""

_RESULT: Final = re.compile(rb'<script type="text/plain" data-result="[^"]*">([^<]*)')

_TRAIL: Final = re.compile(rb'<span data-trail="([^"]*)"')

_VERIFIER_PART: Final = re.compile(rb'<script type="text/plain" data-part="[^"]*">[^<]*</script>')

_DOCTYPE: Final = b"<!doctype html>"

_CHECKSUM: Final = b"<!-- zkp-nb sha256 "


def with_checksum(html: bytes) -> bytes:
    """Returns a report with a last line that holds the digest of all others."""
    return html + _checksum_line(html) + b"\n"


def _checksum_line(html: bytes | memoryview) -> bytes:
    return _CHECKSUM + hashlib.sha256(html).hexdigest().encode() + b" -->"


def has_checksum(html: bytes) -> bool:
    """Whether a file states one. Pages, and the reports of earlier releases, do not."""
    return html.rfind(_CHECKSUM) >= 0  # It is near the end.


def matches_checksum(html: bytes) -> bool:
    """Whether a report is unchanged, apart from the line endings that mail and Git may convert."""
    if b"\r" in html:  # A trail has 19 MB, and one byte is found much faster than two.
        html = html.replace(b"\r\n", b"\n")
    start = html.rfind(_CHECKSUM)
    return start >= 0 and html[start:].rstrip() == _checksum_line(memoryview(html)[:start])


def without_verifier(html: bytes) -> bytes:
    """Returns a page without the verifier that makes up nearly all of its size, and so without a valid checksum."""
    return _VERIFIER_PART.sub(b"", html)


def is_html(path: str | PathLike[str]) -> bool:
    """Whether a path names an HTML file, or a report under another suffix, since mail filters block `.html`."""
    file = Path(path)
    if file.suffix.lower() in (".html", ".htm"):
        return not file.is_dir()
    is_readable = os.path.isfile(file) and os.access(file, os.R_OK)
    return is_readable and beginning(file, len(_DOCTYPE), "The file").lower().startswith(_DOCTYPE)


def embedded_receipts(path: str | PathLike[str]) -> list[tuple[str, bytes]]:
    """Returns the name and the bytes of each receipt in an HTML file. Nothing else in it is read or verified.

    Raises:
        ReceiptError: it cannot be read, is too long, or holds no receipts.
    """
    html = beginning(path, MAX_HTML_BYTES, "The report")
    if len(html) > MAX_HTML_BYTES:
        raise ReceiptError(f"{path} is longer than {MAX_HTML_BYTES // 2**20} MiB.")
    if html.startswith(_DOCTYPE) and b' data-receipt="' in html and b"</html>" not in html:
        raise ReceiptError(f"{path} is cut short.", todo="Download it again, or ask for it again.")
    if html.count(b' data-receipt="') > _MAX_RECEIPTS:
        raise ReceiptError(
            f"{path} is damaged.", why="It lists more receipts than it can hold.", todo="Ask for it again."
        )
    spans = [
        (unescape(match[1].decode(errors="replace")), *match.span(2)) for match in _EMBEDDED.finditer(html)
    ]
    del html  # Holding it beside its receipts would double the memory.
    receipts = []
    with Path(path).open("rb") as file:
        for name, start, end in spans:
            file.seek(start)
            receipts.append((name, _decode_or_empty(file.read(min(end - start, 2 * MAX_RECEIPT_BYTES)))))
    if not receipts:
        refuse_result_page(path)
        raise ReceiptError(
            f"There are no receipts in {path}.",
            todo="Ask for the HTML file as zkp-nb wrote it, or for the .zkp files.",
        )
    return receipts


def refuse_result_page(path: str | PathLike[str], error: type[ZkpError] = ReceiptError) -> None:
    """Raises `error` for the page of a published result, which a reader may mistake for the result file."""
    if is_html(path) and _attribute(path, b"data-result") is not None:
        raise error(
            f"{path} is a page that contains a result, not the result file.",
            todo='Open it in a browser, and click "Enter your own id, or save the result file". '
            "Save that file and check it.",
        )


def embedded_result(path: str | PathLike[str]) -> bytes | None:
    """Returns the result file in the page of a published result, if it has one. Nothing of it is verified."""
    match = _RESULT.search(beginning(path, MAX_HTML_BYTES, "The page"))
    return _decode_or_empty(match[1]) if match else None


def embedded_method(path: str | PathLike[str]) -> bytes | None:
    """Returns the method file in a report, if it has one. Nothing shows that it is the agreed one."""
    return _attribute(path, b"data-method")


def embedded_stretches(path: str | PathLike[str], most: int) -> list[bytes]:
    """Returns the first manifests by which a report is a trail: its own, and then those of earlier stretches."""
    matches = _TRAIL.finditer(beginning(path, MAX_HTML_BYTES, "The report"))
    return [_decode_or_empty(match[1]) for match in islice(matches, most)]


def embedded_history(path: str | PathLike[str]) -> bytes | None:
    """Returns the ledger's history in a report, if it has one."""
    return _attribute(path, b"data-history")


def _attribute(path: str | PathLike[str], name: bytes) -> bytes | None:
    match = re.search(rb' %b="([^"]*)"' % name, beginning(path, MAX_HTML_BYTES, "The report"))
    return _decode_or_empty(match[1]) if match else None


def _decode_or_empty(data: bytes) -> bytes:
    try:
        return base64.b64decode(data)
    except binascii.Error:
        return b""  # refused like any damaged receipt, while the others are still checked
