"""The user's settings for proving plans, from the environment."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from typing import Final

from zkp_nb.circuits.programs.program import MAX_LARGE_PROOF, MAX_PROOF
from zkp_nb.errors import ZkpError

_WITHHOLDS: Final = ContextVar("withholds_choices", default=False)
_STRICT: Final = ContextVar("is_strict", default=False)
_HIDES: Final = ContextVar("hides_magnitudes", default=False)
_PARTITIONED: Final = ContextVar("is_over_partitions", default=False)
_SHARES: Final = ContextVar("shares_proofs", default=False)
_PUBLISHES: Final = ContextVar("publishes_values", default=False)


@contextmanager
def _turned_on(setting: ContextVar[bool]) -> Iterator[None]:
    token = setting.set(True)
    try:
        yield
    finally:
        setting.reset(token)


def withholding_choices() -> AbstractContextManager[None]:
    """Inside it, each public choice of a plan's prover takes its default wherever the data allow that."""
    return _turned_on(_WITHHOLDS)


def hiding_magnitudes() -> AbstractContextManager[None]:
    """Inside it, windows are turned off."""
    return _turned_on(_HIDES)


def strict_plans() -> AbstractContextManager[None]:
    """Inside it, plans are proven as a method requires: the prover chooses no tolerance, margin or type."""
    return _turned_on(_STRICT)


def is_strict() -> bool:
    """Whether the caller is inside `strict_plans`."""
    return _STRICT.get()


def publishing_values() -> AbstractContextManager[None]:
    """Inside it, the receipt of a plan will hold the output's values, so a proof need not show what they do."""
    return _turned_on(_PUBLISHES)


def publishes_values() -> bool:
    """Whether the caller is inside `publishing_values`."""
    return _PUBLISHES.get()


def sharing_proofs() -> AbstractContextManager[None]:
    """Inside it, a plan will be proven together with others, so the proofs that it would have alone do not matter."""
    return _turned_on(_SHARES)


def shares_proofs() -> bool:
    """Whether the caller is inside `sharing_proofs`."""
    return _SHARES.get()


def over_partitions() -> AbstractContextManager[None]:
    """Inside it, a plan completes a proof over partitions, and must keep the version of their parts."""
    return _turned_on(_PARTITIONED)


def is_over_partitions() -> bool:
    """Whether the caller is inside `over_partitions`."""
    return _PARTITIONED.get()


def withholds_choices() -> bool:
    """Whether the caller is inside `withholding_choices`."""
    return _WITHHOLDS.get()


def hides_magnitudes() -> bool:
    """Whether windows are turned off, so that a proof does not tell how large the exact numbers of a column are."""
    setting = os.environ.get("ZKP_NB_WINDOWS") or "on"
    if setting not in ("on", "off"):
        raise ZkpError("The environment variable ZKP_NB_WINDOWS cannot be used.", todo="Set it to on or off.")
    return setting == "off" or _HIDES.get() or withholds_choices()


def max_proof() -> int:
    """The most bytes of one proof."""
    setting = os.environ.get("ZKP_NB_MAX_PROOF_BYTES") or str(MAX_LARGE_PROOF)
    if not (setting.isascii() and setting.isdecimal() and MAX_PROOF <= int(setting) <= MAX_LARGE_PROOF):
        raise ZkpError(
            "The environment variable ZKP_NB_MAX_PROOF_BYTES cannot be used.",
            todo=f"Set it to a whole number from {MAX_PROOF} to {MAX_LARGE_PROOF}.",
        )
    return int(setting)
