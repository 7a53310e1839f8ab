"""Compares a trusted setup with the one that a method names."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.errors import SetupError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.util.text import printable
from zkp_nb.verification.trust import Contribution, Trust, setup_trust


def describe_setup(is_public: bool, contributions: Sequence[Contribution]) -> MethodSetup | None:
    """A verified ceremony as a method names it; None if no method can."""
    if not (is_public or contributions):
        return None
    return MethodSetup(
        is_public=is_public,
        contributors=tuple(printable(contribution.name) for contribution in contributions),
        last_contribution=contributions[-1].id if contributions else "",
    )


def accepts_setup(method: Method, trust: Trust) -> bool:
    """Whether the method names this setup, or none."""
    if method.setup and method.setup.development:
        return method.setup.development == trust._development_id
    return method.setup is None or method.setup == describe_setup(trust.origin == "ptau", trust.contributions)


def require_setup(method: Method, verification_key: bytes | None) -> None:
    """Raises `SetupError` if the method's audit would refuse proofs under this key."""
    if method.setup and not (verification_key and accepts_setup(method, setup_trust(verification_key))):
        raise SetupError(
            "The trusted setup is not the one that the method names.",
            todo="Install the original agreement's with `zkp ceremony use FILE`, or `zkp cluster setup FILE`.",
        )
