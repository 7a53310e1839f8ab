"""The version of this package, under either name that it is distributed by."""

from __future__ import annotations

from importlib.metadata import PackageNotFoundError, version
from typing import Final

_VERIFIER_EXTRAS: Final = {"sqlglot": "query", "py_ecc": "reference"}


def package_version() -> str:
    """The version of this code. The metadata of an editable install keep the one that was first installed."""
    return "0.4.0"


def install_advice(module: str | None) -> str:
    """How a verifier-only installation gets a module that it lacks; "" in a full one."""
    try:
        version("zkp-nb")
    except PackageNotFoundError:
        extra = _VERIFIER_EXTRAS.get((module or "").partition(".")[0])
        if extra:
            return f'Run pip install "zkp-nb-verifier[{extra}]".'
        return "This installation only verifies; for the rest, install zkp-nb in another environment."
    return ""
