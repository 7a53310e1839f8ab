"""Who has signed a project's sources, and what a reader must still trust. Cards and the graph say it alike."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project


class Signer(NamedTuple):
    """Someone who has signed a source.

    Attributes:
        name: their domain, or the name on their key. Anybody can choose any.
        is_known: the user has adopted a reply of that key.
        has_made_setup: otherwise the source is under the public setup.
    """

    name: str
    is_known: bool
    has_made_setup: bool


def signers_by_source(project: Project, tables: Iterable[str]) -> dict[str, tuple[Signer, ...]]:
    """Returns the signers of those tables that are the project's own sources, or behind a received frame."""
    signed = project._setups.signed
    signers: dict[str, dict[Signer, None]] = {}
    for statement in signed.statements_on(tables):
        is_known = signed.has_adopted(statement.key)
        signer = Signer(statement.domain or statement.key_name, is_known, bool(statement.contribution))
        signers.setdefault(statement.dataset, {})[signer] = None
    return {source: tuple(of_source) for source, of_source in signers.items()}


def is_signers_setup(project: Project, srs_id: str) -> bool:
    """Returns whether a signer has made a setup. Proofs under it are no draft, since the author cannot forge them."""
    return project._setups.signed.is_signers(srs_id)


def trust_line(signers: Iterable[Signer]) -> str:
    """Returns the one line on what still rests on trust; empty without a signer."""
    signers = [*signers]
    if not signers:
        return ""
    if unknown := [signer for signer in signers if not signer.is_known]:
        return (
            f"You do not know the key of {_names(unknown)}. "
            "Get it from them, and run `zkp check FOLDER --signer KEY`."
        )
    subject = "the data and the setup" if any(signer.has_made_setup for signer in signers) else "the data"
    return f"A reader trusts {_names(signers)} for {subject}."


def _names(signers: Iterable[Signer]) -> str:
    return listed(first_few([*dict.fromkeys(fence(signer.name) for signer in signers)], 2))
