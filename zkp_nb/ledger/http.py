"""HTTP requests with retries. A response becomes a document or an error message."""

from __future__ import annotations

import ssl
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

import httpx
import httpx_sse
from pydantic_core import ValidationError, from_json
from socksio import SOCKSError
from tenacity import RetryCallState, Retrying, retry_if_exception_type, stop_after_attempt, stop_after_delay

from zkp_nb.errors import LedgerError, LedgerInconsistent, ProofRejected, SetupError, StatementError, ZkpError
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.records import UnreadableEntry
from zkp_nb.ledger.waiting import OUTAGE, RATE_LIMIT, Wait, watched_wait
from zkp_nb.util.addresses import is_loopback
from zkp_nb.util.certificates import certificate_problem
from zkp_nb.util.connection import split_addresses
from zkp_nb.util.http_client import client_for, uses_proxy
from zkp_nb.util.interruption import is_cancelled, is_impatient
from zkp_nb.verification.register.fetching import other_addresses

MAX_ANSWER: Final = 64 * 1024 * 1024
"""Longest answer that is read, in bytes."""

_BRIEF_TIMEOUT: Final = 3.0
_BUSY: Final = (429, 502, 503, 504)
_REFUSALS: Final[Mapping[str, type[ZkpError]]] = {
    "proof-rejected": ProofRejected,
    "setup-rejected": SetupError,
    "statement-rejected": StatementError,
    "log-inconsistent": LedgerInconsistent,
}


class Refused(LedgerError):
    """The server rejected a request; `slug` is the problem type that it gave."""

    def __init__(self, what: str, slug: str, *, why: str = "", todo: str = "") -> None:
        super().__init__(what, why=why, todo=todo)
        self.slug = slug


class Unreachable(LedgerError):
    """The server could not be reached before the timeout."""

    _is_outage = True


class AnswerTooLarge(LedgerError):
    """An answer has too many bytes or values. A request for less may succeed."""


class _Again(Exception):
    """The request may succeed later. After an outage, unlike a rate limit, it may succeed at another address."""

    def __init__(self, error: ZkpError, after: float | None, *, is_outage: bool = True) -> None:
        super().__init__()
        self.error = error
        self.after = after
        self.is_outage = is_outage


@dataclass(frozen=True)
class _Address:
    """One address of a server, with its connections."""

    url: str
    client: httpx.Client


class Http:
    """Connections to one server. Requests go to one of its addresses until that fails, and then to the next.

    Args:
        url: of the server, as `safe_url` gives it.
        token: sent with every request; never shown.
        tls: trusted certificates; those of the system, where None.
        patience: seconds for which a request is tried again.
        fallbacks: its further addresses; by default those that ZKP_NB_SERVER lists beside `url`.
    """

    def __init__(
        self,
        url: str,
        token: str | None,
        tls: ssl.SSLContext | None,
        patience: float,
        fallbacks: Sequence[str] = (),
    ) -> None:
        self._url = url
        self._patience = patience
        urls = [url, *(fallbacks or map(safe_url, other_addresses(url)))]
        self._addresses = [_open_address(address, token, tls) for address in urls]
        self._current = 0

    def close(self) -> None:
        """End the connections."""
        for address in self._addresses:
            address.client.close()

    def json(self, path: str, *, missing: bool = False, **request: Any) -> dict[str, Any]:
        """The JSON object at `path`; with `missing`, an empty object on 404."""
        data, _ = self.answer(path, missing=missing, **request)
        if not data and missing:
            return {}
        try:
            document = from_json(check_weight(data))
        except ValidationError:
            raise AnswerTooLarge(
                f"The answer of {self._url} has too many values.", todo="Tell its operator."
            ) from None
        except ValueError:
            document = None
        if not isinstance(document, dict):
            raise nonsense()
        return document

    def content(self, path: str, **request: Any) -> bytes:
        """The content at `path`."""
        return self.answer(path, **request)[0]

    def events(self, path: str, after: int) -> Iterator[httpx_sse.ServerSentEvent]:
        """Server-sent events after number `after`, until the server or the network ends the stream."""
        headers = {"Last-Event-ID": str(after)}
        client = self._addresses[self._current].client
        try:
            with httpx_sse.connect_sse(client, "GET", path, headers=headers) as source:
                if source.response.is_success:
                    yield from source.iter_sse()
        except httpx.TransportError, httpx.DecodingError, httpx_sse.SSEError, SOCKSError:
            return

    def answer(
        self,
        path: str,
        *,
        method: str = "GET",
        missing: bool = False,
        patience: float | None = None,
        waiting: Callable[[], None] | None = None,
        **request: Any,
    ) -> tuple[bytes, httpx.Headers]:
        """The body and headers of the response. Every request here must be safe to retry.

        Args:
            path, method: the request.
            missing: whether a 404 gives an empty response instead of an error.
            patience: seconds to keep retrying, if different from the connection's.
            waiting: called before each pause; an exception from it ends the retries.
            request: further arguments of the HTTP library.

        Raises:
            Unreachable: there was no answer.
            LedgerError, or the class that the problem document stands for.
        """
        if is_impatient():
            patience, request = 0, request | {"timeout": _BRIEF_TIMEOUT}
        is_late = stop_after_delay(self._patience if patience is None else patience)
        has_tried_all = stop_after_attempt(len(self._addresses))
        try:
            # The pieces of an upload take long without any fault.
            with watched_wait(is_reported=waiting is not None or method == "PATCH") as wait:
                attempts = Retrying(
                    retry=retry_if_exception_type(_Again),
                    stop=lambda state: is_cancelled() or (is_late(state) and has_tried_all(state)),
                    wait=self._wait,
                    sleep=wait.pause,
                    before_sleep=None if waiting is None else lambda _: waiting(),
                    reraise=True,
                )
                return attempts(self._attempt, wait, method, path, missing, request)
        except _Again as again:
            if isinstance(again.error, Refused):
                again.error._is_outage = True
            raise again.error from None

    def _wait(self, state: RetryCallState) -> float:
        """The retry delay: none for an untried address, then what the server asks for, or exponential backoff."""
        error = state.outcome.exception() if state.outcome is not None else None
        assert isinstance(error, _Again)
        if error.is_outage and state.attempt_number < len(self._addresses):
            return 0.0
        return error.after if error.after is not None else min(5.0, 0.1 * 2.0**state.attempt_number)

    def _attempt(
        self, wait: Wait, method: str, path: str, missing: bool, request: dict[str, Any]
    ) -> tuple[bytes, httpx.Headers]:
        # Threads that fail at the same address all choose the same successor.
        position = self._current
        try:
            with wait.attempt():
                return self._once(self._addresses[position], method, path, missing, request)
        except _Again as again:
            wait.cause = OUTAGE if again.is_outage else RATE_LIMIT
            if again.is_outage and self._current == position:
                self._current = (position + 1) % len(self._addresses)
            raise

    def _once(
        self, address: _Address, method: str, path: str, missing: bool, request: dict[str, Any]
    ) -> tuple[bytes, httpx.Headers]:
        try:
            with address.client.stream(method, path, **request) as response:
                data = bytearray()
                for chunk in response.iter_bytes():
                    data += chunk
                    if len(data) > MAX_ANSWER:
                        raise AnswerTooLarge(
                            f"The answer of {self._url} is longer than {MAX_ANSWER:,} bytes."
                        )
        except (httpx.TransportError, httpx.DecodingError, SOCKSError) as error:
            raise _failure(address, error) from None
        if response.is_success:
            return bytes(data), response.headers
        if response.status_code == 404 and missing:
            return b"", response.headers
        error_ = _refusal(response.status_code, bytes(data))
        if response.status_code in _BUSY:
            after = _seconds(response.headers.get("retry-after", ""))
            raise _Again(error_, after, is_outage=response.status_code != 429)
        raise error_


def _open_address(url: str, token: str | None, tls: ssl.SSLContext | None) -> _Address:
    client = client_for(
        url,
        tls,
        base_url=url,
        headers={} if token is None else {"Authorization": f"Bearer {token}"},
        timeout=httpx.Timeout(30.0, connect=5.0),
        event_hooks={"request": [_go_on_with_trace]},
    )
    return _Address(url, client)


def _failure(address: _Address, error: Exception) -> Unreachable | _Again:
    what = f"The server {address.url} cannot be reached."
    if problem := certificate_problem(error):
        return Unreachable(what, why=problem.why, todo=problem.todo)
    todo = "Check the address and the network, then try again."
    if uses_proxy(address.url):
        todo = "Check the address and the proxy (HTTPS_PROXY or ALL_PROXY), or add the server's host to NO_PROXY."
    return _Again(Unreachable(what, why=f"The connection says: {error}.", todo=todo), None)


def _go_on_with_trace(request: httpx.Request) -> None:
    """Propagates the caller's span to the server (W3C Trace Context), if the program uses OpenTelemetry."""
    if "opentelemetry.trace" in sys.modules:
        from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

        TraceContextTextMapPropagator().inject(request.headers)


def _seconds(text: str) -> float | None:
    return min(60.0, float(text)) if text.isascii() and text.isdigit() else None


def _refusal(status: int, data: bytes) -> ZkpError:
    """Converts a problem document to an error of this package."""
    try:
        document = from_json(check_weight(data))
    except ValueError:
        document = {}
    fields = document if isinstance(document, dict) else {}
    slug = str(fields.get("type", "")).rpartition("/")[2]
    said = str(fields.get("detail", ""))[:500]
    if slug in _REFUSALS:
        return _REFUSALS[slug](said or "The server refuses the entry.")
    if slug == "entry-unreadable":
        return UnreadableEntry(why="The server's version cannot read it.")
    if status == 401:
        return Refused("The server does not accept the token.", slug, why=said, todo="Ask for a new one.")
    title = str(fields.get("title", f"The server answers with status {status}"))[:200]
    return Refused(f"{title}.", slug, why=said)


def safe_urls(addresses: str) -> list[str]:
    """`safe_url` of each address in a list that the user wrote, with commas between them."""
    return [safe_url(address) for address in split_addresses(addresses)]


def safe_url(url: str) -> str:
    """The address of a server, if a token may be sent there; `LedgerError` if not."""
    try:
        parsed = httpx.URL(url)
    except httpx.InvalidURL:
        parsed = httpx.URL("")
    if parsed.scheme not in ("http", "https") or not parsed.host or parsed.userinfo:
        raise LedgerError(
            "The address is not that of a server.", todo='Write it like "https://ledger.example.org".'
        )
    if parsed.scheme == "http" and not is_loopback(parsed.host):
        raise LedgerError(
            f"The address of {parsed.host} is not encrypted.",
            why="A token sent there could be read on the way.",
            todo="Use an address that begins with https.",
        )
    return str(parsed).rstrip("/")


def newest_format_in(document: Mapping[str, Any]) -> int:
    """The newest format version that a server says it reads."""
    version = document.get("newest_format")
    if not isinstance(version, int):
        raise LedgerError("The server is older than zkp_nb 0.5.0.", todo="Ask its operator to upgrade it.")
    return version


def nonsense() -> LedgerError:
    """The error for a response that no ledger server would give."""
    return LedgerError(
        "The server's answer is not one of a ledger.",
        todo="Check the address, and that both run the same version.",
    )
