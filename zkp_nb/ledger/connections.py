"""HTTP clients that use the proxy and the trusted certificates of the user's system."""

from __future__ import annotations

import os
import ssl
from ipaddress import ip_address, ip_network
from typing import Any
from urllib.request import getproxies, proxy_bypass

import certifi
import httpx
import truststore

from zkp_nb.errors import LedgerError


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
    # httpx's own reading of the environment sends loopback requests to the proxy, bearer token included, and fails
    # on any proxy variable that it cannot use, even one for other addresses.
    return httpx.Client(verify=tls, proxy=proxy_for(url), trust_env=False, **options)


def proxy_for(url: str) -> httpx.Proxy | None:
    """The proxy that the environment or the system names for `url`; never one for this machine.

    Raises:
        LedgerError: its address is malformed, or its protocol is not supported.
    """
    target, proxies = httpx.URL(url), getproxies()
    scheme = target.scheme if proxies.get(target.scheme) else "all"
    address = proxies.get(scheme)
    if not address or is_loopback(target.host) or _is_exempt(target, proxies.get("no", "")):
        return None
    protocol, _, rest = address.rpartition("://")
    # GNOME writes socks:// for SOCKS 5.
    protocol = {"": "http", "socks": "socks5"}.get(protocol.lower(), protocol)
    try:
        parsed = httpx.URL(f"{protocol}://{rest}")
        if parsed.host:
            return httpx.Proxy(
                parsed, ssl_context=trusted_certificates() if parsed.scheme == "https" else None
            )
    except (ValueError, httpx.InvalidURL):
        pass  # The error quotes the address, which may hold a password.
    raise LedgerError(
        f"The proxy in {scheme.upper()}_PROXY cannot be used.",
        why="Its address must look like http://host:port, https://host:port or socks5://host:port.",
        todo=f"Correct the variable, or add {target.host} to NO_PROXY.",
    )


def is_loopback(host: str) -> bool:
    """Whether a host name or address is this machine."""
    try:
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False


def _is_exempt(target: httpx.URL, no_proxy: str) -> bool:
    """Whether `NO_PROXY` or the system's settings exempt a host. urllib knows neither address ranges nor URLs."""
    port = target.port or (443 if target.scheme == "https" else 80)
    origins = {f"{target.scheme}://{target.host}", f"{target.scheme}://{target.host}:{port}"}
    for entry in (each.strip().rstrip("/") for each in no_proxy.split(",")):
        try:
            if entry in ("*", *origins) or ip_address(target.host) in ip_network(entry, strict=False):
                return True
        except ValueError:
            continue
    return bool(proxy_bypass(f"{target.host}:{port}"))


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
