"""Addresses of tables, such as `s3://bucket/sales`. They may hold credentials, so only `redacted` ones are shown."""

from __future__ import annotations

import os
import re
from ipaddress import ip_address
from pathlib import Path
from typing import Final
from urllib.parse import unquote

CATALOG: Final = "iceberg://"
"""Begins the address of a table in an Iceberg catalog: `iceberg://CATALOG/NAMESPACE.TABLE`."""

_SCHEME: Final = re.compile(r"(?:\w+::)*([A-Za-z][A-Za-z0-9+.-]+)://")
# A secret key may have slashes, which a URL parser would take for the start of the path. Only S3 has no ports.
# In Azure's addresses, a container precedes the @.
_LOGIN: Final = re.compile(
    r"(s3[an]?://)[^/:@]*:[^@]*@|(://)(?![a-z0-9-]+@\w+\.(?:dfs|blob)\.)(?:[^/]*@|[^/:@]*:(?!:|\d+/)[^@]*@)"
)


def scheme_of(path: str | os.PathLike[str]) -> str:
    """The scheme of an address in lower case; empty for a local path."""
    match = _SCHEME.match(os.fspath(path))
    return match[1].lower() if match else ""


def redacted(path: str | os.PathLike[str]) -> str:
    """An address without its user, password and query; a local path as it is."""
    text = os.fspath(path)
    return _LOGIN.sub(r"\1\2", text).partition("?")[0] if scheme_of(text) else text


def literal_path(address: str) -> str:
    """One spelling of an address without escapes, as Iceberg writes them: a local path, or `s3://` for S3."""
    if not address.startswith("file:/"):
        return re.sub("^s3[an]:", "s3:", address)
    path = re.sub("^file:(//(localhost(?=/))?)?", "", address)
    return re.sub("^/(?=[A-Za-z]:)", "", path) if os.name == "nt" else path


def base_name(path: str | os.PathLike[str]) -> str:
    """The last part of a path or an address. For an Iceberg metadata file, that of its table's folder."""
    if scheme := scheme_of(path):
        address = redacted(path).partition("://")[2].partition("::")[0].rstrip("/")
        parts = (unquote(address) if scheme in ("http", "https", "file") else address).split("/")
    else:
        parts = [*Path(os.path.abspath(path)).parts[1:]] or [""]
    if f"{scheme}://" == CATALOG:
        return parts[-1].rpartition(".")[2]
    is_metadata = len(parts) > 2 and parts[-2] == "metadata" and is_iceberg_metadata(parts[-1])
    return parts[-3 if is_metadata else -1]


def is_iceberg_metadata(name: str) -> bool:
    """Whether a file has the name of an Iceberg metadata file."""
    return name.endswith((".metadata.json", ".metadata.json.gz"))


def is_loopback(host: str) -> bool:
    """Whether a host name or address is this machine."""
    try:
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False
