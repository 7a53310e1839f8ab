"""Which trusted setups a reader accepts. Anybody who has a setup's secret can forge proofs.

The secret of a setup from a ceremony is the product of secrets that each contributor drew and discarded.
Nobody has it unless all contributors collude, so trusting one of them is enough. A verification key names the
contributors and proves each contribution (specification: ceremonies). Which of them the reader trusts is in
the reader's own list, never in a receipt.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import Final, Literal

from zkp_nb.errors import SetupError, ZkpError
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.util.files import data_folder
from zkp_nb.util.text import printable
from zkp_nb.verification.public_ceremonies import ceremony_of_key
from zkp_nb.verification.verifiers import Verifier, ceremony_members

Origin = Literal["dev", "strangers", "ceremony", "ptau"]
"""Who made a setup: its only user, people whom the reader does not know, a ceremony with somebody whom the reader
knows, or the Perpetual Powers of Tau.
"""

FORGEABLE: Final[dict[str, str]] = {
    "dev": "dev setup: its maker could forge",
    "strangers": "setup by people you do not know: together they could forge",
}
"""The warning that is shown with a proof, for each origin of a setup that is not trusted."""

TRUSTED: Final = frozenset({"ceremony", "ptau"})
"""The origins of setups under which a receipt's maker cannot forge proofs."""

YOU: Final = "you"
"""The name under which the reader's own contributions are known."""

_ID_LENGTH: Final = 64


@dataclass(frozen=True)
class Contribution:
    """One person's part in a ceremony.

    Attributes:
        name: the name that the contributor gave; nothing proves it.
        id: a hash of this contribution and all before it, in hex. A contributor publishes it to be recognized.
    """

    name: str
    id: str


@dataclass(frozen=True)
class Trust:
    """How far a reader can trust a setup; its text is a sentence about proofs under that setup.

    Attributes:
        origin: who made it.
        contributions: in order; none for a development setup.
        known: the contributors that the reader knows, under the reader's names for them.
    """

    origin: Origin
    contributions: tuple[Contribution, ...] = field(default=(), repr=False)
    known: tuple[str, ...] = ()
    _development_id: str = field(default="", repr=False, compare=False)

    def __str__(self) -> str:
        if self.origin == "dev":
            return "Development setup: whoever made it could forge this proof."
        if self.origin == "ptau":
            return "Setup of a public ceremony, the Perpetual Powers of Tau: no one person could forge this proof."
        if YOU in self.known:
            return "Setup that you took part in: without you, nobody could forge this proof."
        if self.known:
            return f"Setup made with {self.known[0]}, whom you trust: without them, nobody could forge this proof."
        if not self.contributions:
            return "Setup of a ceremony elsewhere, of which you know nobody: together they could forge this proof."
        if len(self.contributions) == 1:
            return (
                "Setup with one contribution, by somebody whom you do not know: they could forge this proof."
            )
        # Nothing proves that they come from different people.
        return (
            f"Setup with {len(self.contributions)} contributions, none by anybody whom you know: "
            "whoever made them could forge this proof."
        )


def setup_trust(verification_key: bytes, verifier: Verifier = "auto") -> Trust:
    """How far the reader can trust the setup of a verification key.

    Raises:
        ProofRejected: the key's ceremony record is invalid.
    """
    ceremony = _read_ceremony(verification_key, verifier)
    if ceremony is None:
        return Trust("dev", _development_id=sha256_hex(verification_key))
    start, contributions = ceremony
    if start == "perpetual" or (start == "elsewhere" and ceremony_of_key(verification_key)):
        return Trust("ptau", contributions)
    try:
        names = known_contributions()
    except SetupError:
        names = {}  # Without a readable list the reader knows nobody; that says nothing against the key.
    known = tuple(names[each.id] for each in contributions if each.id in names)
    return Trust("ceremony" if known else "strangers", contributions, known)


@lru_cache(maxsize=16)
def _read_ceremony(
    verification_key: bytes, verifier: Verifier
) -> tuple[str, tuple[Contribution, ...]] | None:
    members = ceremony_members(verification_key, verifier=verifier)
    return members and (members[0], tuple(Contribution(printable(name), id.hex()) for name, id in members[1]))


def known_contributions() -> dict[str, str]:
    """The reader's own list: the ids of contributions, and who made them.

    Raises:
        SetupError: it cannot be read.
    """
    try:
        lines = _contributions_path().read_text("utf-8-sig").splitlines()
    except FileNotFoundError:
        return {}
    except (OSError, UnicodeDecodeError) as error:
        raise SetupError(
            f"The list of known contributions, {_contributions_path()}, cannot be read.", why=str(error)
        ) from error
    return {id: name or "somebody" for id, _, name in (line.partition(" ") for line in lines)}


def trust_contribution(contribution: str, name: str) -> None:
    """Adds a contribution to the reader's list: the reader trusts that its maker discarded the secret and
    does not collude with a forger.

    Args:
        contribution: its id in hex, from its maker.
        name: what the reader calls them.

    Raises:
        SetupError: the id is malformed, or the list cannot be written.
    """
    wanted = contribution.strip().lower()
    if len(wanted) != _ID_LENGTH or set(wanted) - set("0123456789abcdef"):
        raise SetupError(
            f"{printable(contribution)} is not the id of a contribution.",
            todo="It has 64 hexadecimal digits; `zkp ceremony show FILE` prints those of a ceremony.",
        )
    if known_contributions().get(wanted) == YOU:
        return
    try:
        _contributions_path().parent.mkdir(parents=True, exist_ok=True)
        with _contributions_path().open("a", encoding="utf-8") as file:
            file.write(f"{wanted} {' '.join(name.split())}\n")
    except OSError as error:
        raise SetupError(
            "The list of known contributions cannot be written.", why=f"{error.strerror}."
        ) from error


def setup_origin(verification_key: bytes) -> Origin:
    """Who made the setup of a key, for a label. An invalid ceremony counts as a development setup."""
    try:
        return setup_trust(verification_key).origin
    except ZkpError:
        return "dev"


def _contributions_path() -> Path:
    return data_folder() / "contributions"
