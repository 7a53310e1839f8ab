"""Retired circuits are compiled to verify receipts, and have no witness."""

from __future__ import annotations

from typing import NoReturn

from zkp_nb.errors import StatementError


def no_witness() -> NoReturn:
    """Takes the place of a function that computes a column for the prover. A verifier never calls it."""
    raise StatementError(
        "This statement has a retired circuit, which is verified and no longer proven.",
        todo="State the claim again with the current zkp-nb.",
    )
