"""Errors of optional libraries, as errors of this package."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from zkp_nb.errors import ZkpError
from zkp_nb.util.version import install_command


class IntegrationError(ZkpError):
    """Another tool is not installed, or refused what it was given."""


@contextmanager
def needs(extra: str) -> Iterator[None]:
    """Reports a failed import as a missing extra."""
    try:
        yield
    except ImportError as error:
        raise IntegrationError(
            f"This needs {error.name or extra}, which is not installed.",
            todo=f"Run {install_command(extra)}",
        ) from None
