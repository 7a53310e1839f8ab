"""One node of a ledger: `create_app` is the application, `serve` runs it, `Settings` configures it.

Names are imported lazily, so the command line can list the server's commands without its libraries.
"""

from __future__ import annotations

from importlib import import_module
from types import ModuleType
from typing import TYPE_CHECKING, Any

from zkp_nb.errors import SetupError
from zkp_nb.util.version import install_command

if TYPE_CHECKING:
    from zkp_nb.server.app import create_app
    from zkp_nb.server.run import serve
    from zkp_nb.server.settings import Settings, SettingsError

__all__ = ["Settings", "SettingsError", "create_app", "serve"]

_PLACES = {"Settings": "settings", "SettingsError": "settings", "create_app": "app", "serve": "run"}


def __getattr__(name: str) -> Any:
    if name not in _PLACES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(optional_part(_PLACES[name], "the server", "server"), name)


def optional_part(place: str, whose: str, extra: str) -> ModuleType:
    """A module of this package, whose libraries are an extra that may not be installed.

    Raises:
        SetupError: it is not.
    """
    try:
        return import_module(f"{__name__}.{place}")
    except ModuleNotFoundError as error:
        if (error.name or "").startswith("zkp_nb"):
            raise
        raise SetupError(
            f"The libraries of {whose} are not installed.",
            why=f"There is no {error.name}.",
            todo=f"Run: {install_command(extra)}",
        ) from None
