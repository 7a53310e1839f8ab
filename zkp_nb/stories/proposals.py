"""What the approver of an agreement should confirm, since its author could have chosen it: custodians and a ledger."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.ledger.keys import required_signer
from zkp_nb.verification.handovers import signer_name


def with_approved_custodians(proposal: Method, custodians: Sequence[tuple[str, str]]) -> Method:
    """The proposal with the approver's keys. Raises `MethodError` if it lists any other key.

    Args:
        custodians: pairs of a source, or "" for all, and a key.
    """
    if unknown := {source for source, _ in custodians} - {"", *proposal.sources}:
        raise MethodError(f"The method has no source {fence(min(unknown))}.", todo="Check --custodian.")
    keys = {}
    for name, source in proposal.sources.items():
        given = [key for target, key in custodians if target in ("", name)]
        # The message has only a part of the key, so that nobody copies the key from there.
        if foreign := [key for key in source.signed_by if key not in given]:
            raise MethodError(
                f"The proposal lets {signer_name(foreign[0])} hand over {fence(name)}, and you did not give that key.",
                why="Anyone can make a key under any name.",
                todo="Ask the custodian for their key. If it is not this one, ask for a proposal without it.",
            )
        keys[name] = source.signed_by or tuple(dict.fromkeys(given))
    if unused := [key for _, key in custodians if not any(key in listed for listed in keys.values())]:
        raise MethodError(
            f"The proposal does not list the key {signer_name(unused[0])}.",
            todo="Leave that key out, or ask for a proposal that lists it.",
        )
    return proposal.with_custodians(keys)


def approved_ledger(
    url: str | None, proposal: Method | None, organisation: str, period: str
) -> MethodLedger | None:
    """The ledger at the address that the approver typed, if any. It is asked before any long work."""
    if url is None:
        if proposal and proposal.ledger:
            raise MethodError(
                f"The proposal names the ledger {proposal.ledger.address}.",
                todo="Give that address with --ledger if you trust its operator, or give another ledger.",
            )
        return None
    if not (organisation.strip() and period.strip()):
        raise MethodError(
            "A ledger lists agreements by organisation and period.", todo="Add --organisation and --period."
        )
    required_signer()
    from zkp_nb.ledger.register import describe_ledger  # The HTTP client takes long to import.

    return describe_ledger(url)
