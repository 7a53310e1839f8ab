"""The version of this package, under either name that it is distributed by."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from importlib.metadata import PackageNotFoundError, requires, version
from typing import Final

_VERIFIER_EXTRAS: Final = {"sqlglot": "query", "py_ecc": "reference"}


def package_version() -> str:
    """The version of this code. The metadata of an editable install keep the one that was first installed."""
    return "0.7.0"


def install_advice(module: str | None) -> str:
    """How a verifier-only installation gets a module that it lacks; "" in a full one."""
    try:
        version("zkp-nb")
    except PackageNotFoundError:
        extra = _VERIFIER_EXTRAS.get((module or "").partition(".")[0])
        if extra:
            return f"Run {install_command(extra, 'zkp-nb-verifier')}"
        return (
            "This installation only verifies; for the rest, install the full package in another environment."
        )
    return ""


def install_command(extra: str, package: str = "zkp-nb") -> str:
    """Returns the command that installs the libraries of an extra.

    It never names this package. No index has it, so a stranger could supply one of that name.
    """
    libraries = dict.fromkeys(_libraries_of(extra, package))
    return " ".join(["pip install", *(f'"{library}"' for library in libraries or [f".[{extra}]"])])


def _libraries_of(extra: str, package: str) -> Iterator[str]:
    with suppress(PackageNotFoundError):
        for requirement in requires(package) or ():
            library, _, marker = map(str.strip, requirement.partition(";"))
            if re.findall(r"extra == .([\w-]+)", marker) != [extra]:
                continue
            if own := re.fullmatch(rf"{package}\[(.*)]", library):
                for other in own[1].split(","):
                    yield from _libraries_of(other.strip(), package)
            else:
                yield library
