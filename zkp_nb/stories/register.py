"""What the parties do only if their agreement names a ledger: file it, withdraw a handover, and file a result."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import LedgerError, MethodError
from zkp_nb.formats.bundles import open_bundle, with_history
from zkp_nb.formats.methods.document import AnyMethod, Method
from zkp_nb.formats.register import RegisterError, UnpublishRequest, WithdrawalEvent
from zkp_nb.ledger.keys import own_signer, required_signer
from zkp_nb.signing.reasons import parse_reason
from zkp_nb.stories.filing import register_client
from zkp_nb.util.files import save
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.register.rules import edition_event


def file_agreement(method: Method, path: Path | None) -> list[str]:
    """Files the agreement that the user has just signed, and returns notes for them.

    Args:
        path: its file, if it has one.
    """
    register = register_client(method, is_typed=True)
    own_key = str(required_signer().key)
    notes = []
    try:
        if not register.is_public():
            notes.append("The register is private, so readers need a token until its administrator opens it.")
        filer = register.file_agreement(own_key)
    except LedgerError as error:
        if path is None:
            raise
        raise LedgerError(
            f"{path} is written, but it is not filed.",
            why=str(error),
            todo=Reason(
                f"To file it, run `zkp agree {path}` with the same --by, --custodian and --ledger.",
                code="about-command",
            ),
        ) from None
    if filer != own_key:
        notes.append(
            f"Another key filed this agreement first, so the register names it and not yours: {filer}"
        )
    return notes


def withdraw_handover(
    agreement: AnyMethod, reason: str, *, sources: str | Sequence[str] = ()
) -> tuple[str, ...]:
    """Withdraws your current handovers in the agreement's ledger, and returns the names of their sources.

    From then on, no result from those tables is confirmed online, or served without a token. A later handover must be
    a correction.

    Args:
        agreement: the file of `agree`.
        reason: what was wrong. Every reader sees it.
        sources: which to withdraw; by default all of which you are a custodian.

    Raises:
        ZkpError: the agreement names no ledger, or you have no current handover in it.

    Examples:
        >>> zkp.withdraw_handover("total.agreement", "Two sites were missing")
        Traceback (most recent call last):
        zkp_nb.errors.MethodError: The agreement names no ledger, ...
    """
    method = Method.read(agreement)
    if method.ledger is None:
        raise MethodError(
            "The agreement names no ledger, so no reader would learn of a withdrawal.",
            todo="Ask for a new agreement. Its new id excludes all earlier results.",
        )
    reason = parse_reason(reason)
    signer = required_signer()
    register = register_client(method)
    current = register.state().handovers
    own = [source for source in current if str(signer.key) in method.sources[source].signed_by]
    chosen = tuple(dict.fromkeys([sources] if isinstance(sources, str) else sources or own))
    if not own:
        raise MethodError("The ledger has no current handover that your key can withdraw.")
    if others := [source for source in chosen if source not in own]:
        raise MethodError(
            f"You have no current handover of {fence(others[0])}.", todo=f"Name one such as {fence(own[0])}."
        )
    register.file_custody([WithdrawalEvent.sign(signer, current[source], reason) for source in chosen])
    unpublish_results(method)
    return chosen


def unpublish_results(agreement: AnyMethod, *, current: bool = False) -> int:
    """Takes an agreement's corrected and withdrawn results off the register's public pages, and returns their number.

    Their entries stay in the log, and readers with a token can still download them. It cannot be undone.

    Args:
        current: also take the current result off those pages. It stays confirmed.

    Raises:
        ZkpError: the agreement names no ledger, or you are not one of its custodians.

    Examples:
        >>> zkp.unpublish_results("total.agreement")
        Traceback (most recent call last):
        zkp_nb.errors.MethodError: The agreement names no ledger, ...
    """
    method = Method.read(agreement)
    if method.ledger is None:
        raise MethodError("The agreement names no ledger, so no register serves its results.")
    register = register_client(method)
    state = register.state()
    positions = state.earlier_results
    if current and state.result:
        positions += (state.result.position,)
    if positions:
        register.unpublish(UnpublishRequest.sign(required_signer(), method.reference, positions))
    return len(positions)


def file_result(result: str | os.PathLike[str]) -> Method:
    """Files a result in its agreement's ledger, adds the ledger's history to the file, and returns its method.

    `prove_result` does this itself. Call it if that failed, or to give an older file a fresh history.

    Raises:
        ZkpError: the agreement names no ledger, the ledger cannot be reached, or it refuses the result.

    Examples:
        >>> zkp.file_result("total.result")
        Traceback (most recent call last):
        zkp_nb.errors.MethodError: total.result is no handover, ...
    """
    with open_bundle(result, "result") as bundle:
        method = Method.in_bundle(bundle)
    if method.ledger is None:
        raise MethodError(
            f"{os.fspath(result)} is no handover, but a result whose agreement names no ledger.",
            todo="Give it to `zkp check`.",
        )
    path = os.fspath(result)
    try:
        history = register_client(method).file_result(with_history(result, None), _edition_signature(method))
    except LedgerError as error:
        todo = (
            ""
            if isinstance(error, RegisterError)
            else f"To file it without proving again, run `zkp prove {path}`."
        )
        raise LedgerError(f"{path} is not filed in its ledger.", why=str(error), todo=todo) from None
    save(Path(result), "", with_history(result, history.canonical()), "The result")
    return method


def _edition_signature(method: Method) -> str:
    """Anyone may ask for a fresh history of an edition that is filed, but only its author can file it."""
    signer = own_signer() if method.replaces else None
    return edition_event(method).signed_by(signer).signature if signer else ""
