"""Asks a ledger for a history or a file."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.formats.history import MAX_HISTORY_BYTES
from zkp_nb.formats.methods.ledger import server_of
from zkp_nb.util.addresses import is_loopback
from zkp_nb.util.connection import current_connection
from zkp_nb.util.version import package_version

_SECONDS: Final = 15
_UNAVAILABLE: Final = (502, 503, 504)
_HEADERS: Final = {
    "Accept-Encoding": "identity",  # A compressed answer could unpack to any size.
    "Cache-Control": "no-cache",
    "User-Agent": f"zkp-nb/{package_version()}",  # Cloudflare refuses the default agents of libraries.
}


def fetch_history(address: str, reference: str, challenge: str) -> tuple[int, bytes]:
    """Returns the HTTP status and the body of the ledger's answer. Raises `LedgerError` if there is none."""
    return fetch_file(address, f"{reference}/history?challenge={challenge}")


def fetch_file(address: str, path: str) -> tuple[int, bytes]:
    """As `fetch_history`, for any path below the register."""
    *earlier, last = [address, *other_addresses(address)]
    for candidate in earlier:
        with suppress(LedgerError):
            status, body = _fetch(candidate, path)
            if status not in _UNAVAILABLE:
                return status, body
    return _fetch(last, path)


def _fetch(address: str, path: str) -> tuple[int, bytes]:
    headers = dict(_HEADERS)
    token = (current_connection().token or "").strip()
    if is_own_server(address) and re.fullmatch("[!-~]+", token):
        headers["Authorization"] = f"Bearer {token}"
    return _get(f"{address}/register/{path}", headers, "The ledger")


def fetch_public(url: str) -> tuple[int, bytes]:
    """Returns the status and the body of a file, without sending any token. Raises as `fetch_history`."""
    return _get(url, _HEADERS, "The site")


def _get(url: str, headers: Mapping[str, str], called: str) -> tuple[int, bytes]:
    """Makes one request. It follows no redirect, and uses plain HTTP only on this machine."""
    # The page in the browser has no httpx.
    import httpx

    from zkp_nb.util.certificates import certificate_problem
    from zkp_nb.util.http_client import client_for

    try:
        target = httpx.URL(url)
        if target.scheme != "https" and not is_loopback(target.host):
            raise LedgerError(f"{called} cannot be reached.", why="Its address does not begin with https://.")
        with (
            client_for(url, timeout=_SECONDS) as client,
            client.stream("GET", url, headers=headers) as response,
        ):
            return response.status_code, _read(response.iter_raw())
    except (httpx.HTTPError, httpx.InvalidURL, OSError, ValueError) as error:
        if problem := certificate_problem(error):
            raise LedgerError(f"{called} cannot be reached.", why=problem.why, todo=problem.todo) from None
        raise LedgerError(f"{called} cannot be reached.") from None


def is_own_server(address: str) -> bool:
    """Whether ZKP_NB_SERVER names this server. Only then does it get the token: anyone can write an address."""
    return server_of(address) in _own_servers()


def other_addresses(address: str) -> list[str]:
    """The other addresses that ZKP_NB_SERVER lists for this server, each with the namespace of `address`."""
    if not is_own_server(address):
        return []
    namespace = re.search(r"/namespaces/[a-z0-9-]+$", address.rstrip("/"))
    suffix = namespace[0] if namespace else ""
    return [server + suffix for server in _own_servers() if server != server_of(address)]


def _own_servers() -> list[str]:
    connection = current_connection()
    fallbacks = connection.fallbacks if connection.server else ()
    return [server_of(address) for address in (connection.server, *fallbacks)]


def _read(chunks: Iterable[bytes]) -> bytes:
    """Stops just past the size limit. The socket's timeout alone would let an answer trickle in for ever."""
    deadline = time.monotonic() + 4 * _SECONDS
    body = bytearray()
    for chunk in chunks:
        body += chunk
        if len(body) > MAX_HISTORY_BYTES:
            break
        if time.monotonic() > deadline:
            raise TimeoutError
    return bytes(body)
