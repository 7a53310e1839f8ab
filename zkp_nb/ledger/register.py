"""The client of a server's register. It files events, and verifies every answer with the agreed key."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import closing
from typing import Any, Final

from pydantic import ValidationError

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.history import History
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.ledger import MethodLedger, server_of
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.formats.register import CustodyEvent, RegisterError, Story, UnpublishRequest
from zkp_nb.ledger.http import Http, Refused, nonsense, safe_url
from zkp_nb.ledger.remote import PATIENCE, RemoteLedger
from zkp_nb.progress import Progress
from zkp_nb.util.connection import current_connection
from zkp_nb.util.files import data_folder, write_private
from zkp_nb.verification.register.fetching import is_own_server
from zkp_nb.verification.register.rules import AgreementState, verified_state
from zkp_nb.verification.register.whole_log import WholeLog

_API: Final = "/api/v1/register"
_BUNDLE_LEAVES: Final = 256


def describe_ledger(url: str) -> MethodLedger:
    """Asks the server that the user typed for the address and key that an agreement names."""
    url = safe_url(url)
    if current_connection().server:
        _require_own_server(url)
    with closing(_connect(url)) as http:
        described = http.json(_API, missing=True)
    if not described:
        raise LedgerError(
            f"The server {url} has no register.", todo="Check the address, or upgrade the server."
        )
    try:
        address = f"{server_of(url)}/namespaces/{described['namespace']}"
        return MethodLedger(address=address, key=described["key"])
    except KeyError, ValidationError:
        raise nonsense() from None


def download_method(address: str, reference: str) -> Method:
    """The method that the server in ZKP_NB_SERVER has filed under a reference."""
    address = safe_url(address)
    _require_own_server(address)
    with closing(_connect(address)) as http:
        content = http.content(f"/register/{reference}/method", missing=True)
    if not content:
        raise RegisterError(f"The register {address} does not hold {reference}.", todo="Check the link.")
    method = Method.from_bytes(content, "in the register")
    if method.reference != reference:
        raise nonsense()
    return method


class RegisterClient:
    """The ledger of one agreement.

    Args:
        is_typed: the user typed its address. Otherwise only a file names it, and ZKP_NB_SERVER must agree.
    """

    def __init__(self, method: Method, *, is_typed: bool = False) -> None:
        assert method.ledger
        self._method = method
        self._address = safe_url(method.ledger.address)
        self._kept_path = data_folder() / "histories" / f"{method.reference}.json"
        if not is_typed:
            _require_own_server(self._address)

    def state(self) -> AgreementState:
        """The agreement as the ledger has it now."""
        history = self._history(f"/register/{self._method.reference}/history")
        return AgreementState(history.entries)

    def story(self) -> Story:
        """The index of the publication."""
        with closing(_connect(self._address)) as http:
            answer = http.content(f"/register/{self._method.reference}/story")
        try:
            return Story.model_validate_json(answer)
        except ValidationError:
            raise nonsense() from None

    def is_public(self) -> bool:
        """Whether readers can ask the ledger without a token."""
        with closing(_connect(self._address)) as http:
            return http.json(_API).get("public") is True

    def file_agreement(self, approver: str) -> str:
        """Files the method, which the key `approver` has signed. Returns the key that filed it first."""
        history = self._history(
            f"{_API}/agreements",
            {"approver": approver},
            method="POST",
            content=self._method.to_bytes(),
            headers={"Content-Type": "application/octet-stream"},
        )
        return AgreementState(history.entries).agreement.key

    def file_custody(self, events: Sequence[CustodyEvent]) -> None:
        """Files handovers or withdrawals: all of them, or none."""
        body = {"agreement": self._method.reference, "events": [event.model_dump() for event in events]}
        history = self._history(f"{_API}/handovers", method="POST", json=body)
        filed = [entry.event for entry in history.entries]
        if not all(event in filed for event in events):
            raise nonsense()

    def file_result(self, result: bytes, edition_signature: str = "") -> History:
        """Files a result, and returns the history that it should carry."""
        headers = {"Content-Type": "application/octet-stream"}
        query = {"edition_signature": edition_signature} if edition_signature else {}
        history = self._history(f"{_API}/results", query, method="POST", content=result, headers=headers)
        if not AgreementState(history.entries).result:
            raise RegisterError(
                "The result is no longer current.", todo="Ask each custodian for their latest handover."
            )
        return history

    def unpublish(self, request: UnpublishRequest) -> None:
        """Has the register take some earlier results off its public pages."""
        self._history(f"{_API}/unpublished", method="POST", json=request.model_dump())

    def _history(self, path: str, query: dict[str, str] | None = None, **request: Any) -> History:
        """Returns the verified answer to a request, and keeps it as evidence of what the ledger acknowledged."""
        kept = self._kept_history()
        challenge = os.urandom(16).hex()
        try:
            with closing(_connect(self._address)) as http:
                answer = http.content(path, params={"challenge": challenge, **(query or {})}, **request)
        except Refused as refusal:
            if refusal.slug == "register-refused":
                raise RegisterError("The ledger refuses.", why=refusal.why) from None
            if refusal.slug == "too-large":
                todo = "Ask its operator to raise [server] max_body_bytes."
                raise LedgerError(
                    "The file is too large for the ledger.", why=refusal.why, todo=todo
                ) from None
            raise
        history = History.parse(answer)
        if history.challenge != challenge:
            raise nonsense()
        verified_state(history, self._method)
        if kept and not history.extends(kept):
            raise LedgerInconsistent(
                "The ledger has dropped an entry that it acknowledged earlier.",
                evidence=(kept.canonical(), history.canonical()),
                todo=f"Keep {self._kept_path}: with `zkp log --audit`, it proves that to others.",
            )
        try:
            write_private(self._kept_path, history.canonical())
        except OSError as error:
            raise LedgerError(
                f"The ledger's answer cannot be kept in {self._kept_path.parent}.",
                why=f"{error.strerror}.",
                todo="Set ZKP_NB_DATA to a folder that you can write to.",
            ) from None
        if not history.is_dated_now():
            raise LedgerError(
                f"The ledger dates its answer {history.time}, which is not now.",
                todo="Check this machine's clock. If it is right, tell the ledger's operator.",
            )
        return history

    def _kept_history(self) -> History | None:
        try:
            return History.parse(self._kept_path.read_bytes())
        except FileNotFoundError:
            return None
        except OSError, LedgerError:
            what = f"The ledger's last answer, {self._kept_path}, cannot be read."
            raise LedgerError(what, todo="Restore the file, or delete it.") from None


def download_log(ledger: RemoteLedger, progress: Progress | None = None) -> WholeLog:
    """Reads and verifies every leaf of the server in ZKP_NB_SERVER."""
    key = VerifierKey.parse(ledger.key)
    checkpoint = ledger.checkpoint(ledger.size)
    with closing(_connect(ledger.url)) as http:
        return WholeLog(key, checkpoint, _leaves(http, Checkpoint.open(checkpoint, key).size, progress))


def _leaves(http: Http, size: int, progress: Progress | None) -> Iterator[bytes]:
    """Reads the entry bundles of c2sp.org/tlog-tiles."""
    for number, start in enumerate(range(0, size, _BUNDLE_LEAVES)):
        *folders, name = (group.zfill(3) for group in f"{number:,}".split(","))
        path = "".join(f"x{folder}/" for folder in folders) + name
        if size - start < _BUNDLE_LEAVES:
            path += f".p/{size - start}"
        bundle = http.content(f"/api/v1/tile/entries/{path}")
        if progress:
            progress("download", min(start + _BUNDLE_LEAVES, size), size)
        offset = 0
        for _ in range(min(size - start, _BUNDLE_LEAVES)):
            length = int.from_bytes(bundle[offset : offset + 2], "big")
            offset += 2 + length
            yield bundle[offset - length : offset]


def _connect(address: str) -> Http:
    return Http(address, current_connection().token, None, PATIENCE)


def _require_own_server(address: str) -> None:
    if not is_own_server(address):
        raise LedgerError(
            f"The agreement's ledger is {address}, which ZKP_NB_SERVER does not name.",
            todo="If you trust that address, set ZKP_NB_SERVER to it, and ZKP_NB_TOKEN to a token from its operator.",
        )
