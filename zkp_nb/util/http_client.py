"""HTTP clients that use the proxy and the trusted certificates of the user's system."""

from __future__ import annotations

import os
import ssl
from typing import Any
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass

import certifi
import httpx
import truststore

from zkp_nb.errors import LedgerError
from zkp_nb.util.addresses import is_loopback


def client_for(url: str, tls: ssl.SSLContext | None = None, **options: Any) -> httpx.Client:
    """A client for requests to the host of `url`.

    Args:
        tls: trusted certificates; `trusted_certificates()` if None.
        options: further arguments of `httpx.Client`.

    Raises:
        LedgerError: the environment names a proxy or certificates that cannot be used.
    """
    if tls is None:
        # Loading the authorities takes 0.1 s. An empty context trusts nobody.
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if url.startswith("http://") else trusted_certificates()
    try:
        return httpx.Client(verify=tls, trust_env=uses_proxy(url), **options)
    except ValueError, httpx.InvalidURL:
        pass  # The error quotes the address, which may hold a password.
    raise LedgerError(
        "The settings of the proxy cannot be used.",
        why="In HTTP_PROXY, HTTPS_PROXY and ALL_PROXY, an address must look like http://host:port, "
        "https://host:port or socks5://host:port. NO_PROXY lists hosts.",
        todo=f"Correct these variables, or add {urlsplit(url).hostname} to NO_PROXY.",
    )


def uses_proxy(url: str) -> bool:
    """Whether the proxy settings apply to `url`. Never for this machine, which gets tokens without TLS."""
    host = urlsplit(url).hostname or ""
    return bool(getproxies().keys() - {"no"}) and not is_loopback(host) and not proxy_bypass(host)


def trusted_certificates() -> ssl.SSLContext:
    """The authorities in `SSL_CERT_FILE` and `SSL_CERT_DIR`; without those, the system's store and Mozilla's list.

    Raises:
        LedgerError: what the variables name cannot be read.
    """
    file, folder = os.environ.get("SSL_CERT_FILE") or None, os.environ.get("SSL_CERT_DIR") or None
    if file is None and folder is None:
        context = truststore.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(certifi.where())  # as pip does: minimal containers have no store
        return context
    try:
        return ssl.create_default_context(cafile=file, capath=folder)
    except OSError:  # ssl.SSLError is one
        raise LedgerError(
            "The trusted certificates cannot be read.",
            why="The environment names them in SSL_CERT_FILE or SSL_CERT_DIR.",
            todo="Correct that variable, or remove it.",
        ) from None
