"""Gets the files of an agreement from a register, through any function that can download."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.verification.register.rules import AgreementState

Download: TypeAlias = Callable[[str, str], tuple[int, bytes]]
"""A function like `fetching.fetch_file`."""


def status_of(status: int, body: bytes) -> int:
    """Returns the HTTP status of a file that is no web page. Some hosts answer a missing one with their front page."""
    return 404 if status == 200 and body[:1024].lstrip(b"\xef\xbb\xbf \t\r\n").startswith(b"<") else status


def fetch_method(address: str, reference: str, download: Download) -> Method:
    """Raises `LedgerError` unless the register gives the method with that reference."""
    status, content = download(address, f"{reference}/method")
    status = status_of(status, content)
    if status == 404:
        raise LedgerError("The register does not have that publication.")
    if status != 200:
        raise LedgerError(f"The register answers with the HTTP status {status}.")
    try:
        method = Method.from_bytes(content, "in the register")
    except ZkpError as error:
        raise LedgerError("The register gives an unreadable method.", why=str(error)) from None
    if method.reference != reference or method.ledger is None:
        raise LedgerError("The register gives another method.")
    return method


def fetch_result(
    address: str, state: AgreementState, download: Download, position: int | None = None
) -> bytes:
    """A result of an agreement, by default its last. Raises `LedgerError` if the register does not give it."""
    if state.last_result is None:
        raise LedgerError("The register has no result of it.")
    entry = state.last_result.position if position is None else position
    status, content = download(address, f"{state.reference}/{entry}.result")
    status = status_of(status, content)
    if status in (401, 403, 410) or (status == 404 and (state.withdrawal or state.replacement)):
        raise LedgerError("That edition's result is off the register's public pages.")
    if status == 404:
        raise LedgerError("The register lists that result, but does not have its file.")
    if status != 200:
        raise LedgerError(f"The register answers with the HTTP status {status}.")
    return content
