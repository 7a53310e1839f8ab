"""Compares the organisation and the period that a story names with those that its signer did."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.signed_datasets import SignerStatement

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method


def term_difference(table: str, signed: SignerStatement, organisation: str, period: str) -> str:
    """A sentence on the story's terms that its signer did not state so; "" if there are none."""
    terms = {"organisation": (organisation, signed.organisation), "period": (period, signed.period)}
    differing = {
        name: pair for name, pair in terms.items() if all(pair) and pair[0].split() != pair[1].split()
    }
    if not differing:
        return ""
    named = listed([f"the {name} {fence(own)}" for name, (own, _) in differing.items()])
    signers = listed([fence(theirs) for _, theirs in differing.values()])
    return f"The story names {named}, but the signature on {fence(table)} is for {signers}."


def statements_for(period: str, statements: Sequence[SignerStatement]) -> list[SignerStatement]:
    """Returns the statements on one table, without the other periods of a signer who has signed it for this one."""
    fitting = [statement for statement in statements if statement.period.split() == period.split()]
    signers = {statement.key for statement in fitting}
    return [statement for statement in statements if statement in fitting or statement.key not in signers]


def term_differences(method: Method, handovers: Mapping[str, HandoverStatement]) -> Iterator[str]:
    """Yields each such sentence once, given the author's own statement on each dataset by its id."""
    sentences = (
        term_difference(name, signed, own.organisation, own.period)
        for name, source in method.sources.items()
        if (own := handovers.get(source.dataset))
        for signed in statements_for(own.period, source.signatures)
    )
    yield from filter(None, dict.fromkeys(sentences))
