"""Turns a claim into its statement, with decimal copies of floats and error notes for rounded columns."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from zkp_nb.circuits.sentences import rounded_digits, rounding_text
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementFalse

if TYPE_CHECKING:
    from zkp_nb.proving.bound_table import BoundTable
    from zkp_nb.proving.claim import Claim


def stated(claim: Claim, subject: BoundTable) -> Statement:
    """The statement of a claim. If the claim is false only for the numbers as committed, the error says so."""
    # Imported on first use: verifiers do not need it.
    from zkp_nb.proving.statements.plans.fixed_point import with_floats

    try:
        return with_floats(subject, claim.state)
    except StatementFalse as error:
        for each in (subject, *subject.parents):
            columns = {
                name: digits
                for name, digits in rounded_digits(each.record).items()
                if digits is not None and re.search(rf"(?<!\w){re.escape(name)}(?!\w)", claim.text)
            }
            if columns:
                note = f"`{each.name}` was committed with {rounding_text(columns)}, and claims are about those numbers."
                error.why = f"{error.why} {note}".strip()
                break
        raise
