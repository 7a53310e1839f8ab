"""Asks a ledger for a history or a file, with the standard library: the verifier's package has no HTTP client."""

from __future__ import annotations

import os
import re
import ssl
import time
from contextlib import suppress
from http.client import HTTPException, HTTPResponse
from ipaddress import ip_address
from typing import Final
from urllib import request
from urllib.error import URLError
from urllib.parse import urlsplit

from zkp_nb.errors import LedgerError
from zkp_nb.formats.history import MAX_HISTORY_BYTES
from zkp_nb.formats.methods.ledger import server_of
from zkp_nb.util.connection import current_connection
from zkp_nb.util.version import package_version

_SECONDS: Final = 15
_UNAVAILABLE: Final = (502, 503, 504)
# Cloudflare refuses the agent that urllib names by default.
_HEADERS: Final = {"Cache-Control": "no-cache", "User-Agent": f"zkp-nb/{package_version()}"}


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
    asking = request.Request(f"{address}/register/{path}", headers=_HEADERS)
    token = (current_connection().token or "").strip()
    if is_own_server(address) and re.fullmatch("[!-~]+", token):
        asking.add_header("Authorization", f"Bearer {token}")
    return _send(asking, "The ledger")


def fetch_public(url: str) -> tuple[int, bytes]:
    """Returns the status and the body of a file, without sending any token. Raises as `fetch_history`."""
    return _send(request.Request(url, headers=_HEADERS), "The site")


def _send(asking: request.Request, called: str) -> tuple[int, bytes]:
    try:
        with _opener(asking.full_url).open(asking, timeout=_SECONDS) as response:
            return response.status, _read(response)
    except (OSError, HTTPException, ValueError) as error:
        cause = error.reason if isinstance(error, URLError) else error
        if isinstance(cause, ssl.SSLCertVerificationError):
            raise LedgerError(
                f"{called}'s certificate is not trusted.", todo="Name its authority in SSL_CERT_FILE."
            ) from None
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


def _opener(address: str) -> request.OpenerDirector:
    """An opener that follows no redirect, and uses plain HTTP only on this machine."""
    opener = request.OpenerDirector()
    opener.add_handler(request.UnknownHandler())
    if is_loopback(urlsplit(address).hostname or ""):
        opener.add_handler(request.HTTPHandler())
    else:
        opener.add_handler(request.ProxyHandler())
    if address.startswith("https:"):
        opener.add_handler(request.HTTPSHandler(context=_tls_context()))
    return opener


def is_loopback(host: str) -> bool:
    """Whether a host is this machine."""
    with suppress(ValueError):
        return ip_address(host).is_loopback
    return host == "localhost"


def _tls_context() -> ssl.SSLContext:
    if os.environ.get("SSL_CERT_FILE") or os.environ.get("SSL_CERT_DIR"):
        return ssl.create_default_context()
    try:
        import certifi
        import truststore
    except ImportError:
        return ssl.create_default_context()
    context = truststore.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(certifi.where())
    return context


def _read(response: HTTPResponse) -> bytes:
    """Stops just past the size limit. The socket's timeout alone would let an answer trickle in for ever."""
    deadline = time.monotonic() + 4 * _SECONDS
    body = bytearray()
    while len(body) <= MAX_HISTORY_BYTES and (chunk := response.read1(2**16)):
        body += chunk
        if time.monotonic() > deadline:
            raise TimeoutError
    return bytes(body)
