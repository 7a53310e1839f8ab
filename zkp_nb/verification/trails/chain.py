"""The stretches of a trail, and the checks of their seals (docs/specification/trails.md).

Ann's sealed stretch leads from a signed table to `clean`. Ben's trail holds her manifest and receipts unchanged, and
adds his steps from `clean`. His seal covers the hash of her manifest, so neither stretch can be exchanged.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from zkp_nb.errors import MethodError, ReceiptError
from zkp_nb.formats.embedded import embedded_stretches, is_html
from zkp_nb.formats.note import NoteError, VerifierKey
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.formats.trails import MAX_STRETCHES, TRAIL_FILE, TrailManifest, receipt_digests
from zkp_nb.util.graphs import reachable
from zkp_nb.verification.auditing.findings import Finding

ASK_AGAIN: Final = "Ask for the file as zkp-nb wrote it."


@dataclass(frozen=True)
class Chain:
    """The manifests of a trail, each after those that it continues. The last one names the trail's frames."""

    stretches: tuple[TrailManifest, ...]

    @classmethod
    def of(cls, last: TrailManifest, earlier: Iterable[Chain] = ()) -> Chain:
        """Returns the chain of a stretch that continues some trails."""
        by_digest = {stretch.digest: stretch for chain in earlier for stretch in chain.stretches}
        if len(by_digest) >= MAX_STRETCHES:
            raise ReceiptError(
                f"A trail has at most {MAX_STRETCHES} stretches.", todo="Have a later table signed."
            )
        return cls((*by_digest.values(), last))

    @property
    def last(self) -> TrailManifest:
        """The stretch of whoever sent the trail."""
        return self.stretches[-1]

    @property
    def statements(self) -> list[SignerStatement]:
        """What signers have said to any of its authors."""
        return [*dict.fromkeys(statement for stretch in self.stretches for statement in stretch.statements)]

    @property
    def signed_tables(self) -> set[str]:
        """The ids of the tables with a statement."""
        return {statement.dataset for statement in self.statements}

    @property
    def authors(self) -> list[str]:
        """The key of each stretch that names one, the earliest first."""
        return [stretch.author for stretch in self.stretches if stretch.author]

    @property
    def is_under_signers_setup(self) -> bool:
        """Whether a signer made its setup, and so could forge proofs and openings."""
        return any(statement.contribution for statement in self.statements)

    def check_seals(self, receipts: Sequence[ReceiptFile]) -> None:
        """Raises `ReceiptError` unless the stretches belong together, and the receipts are exactly their authors'."""
        self._check_links()
        for stretch in self.stretches:
            if (stretch.needs_seal or len(self.stretches) > 1) and not stretch.is_sealed():
                raise ReceiptError(
                    "The author has not sealed this trail, so the maker of the setup could have forged it.",
                    todo=ASK_AGAIN,
                )
        sealed = {digest for stretch in self.stretches for digest in stretch.receipts}
        if sealed != {*receipt_digests(receipts)}:
            raise ReceiptError("A receipt was added to the trail, changed or left out.", todo=ASK_AGAIN)

    def check_signers_are_no_authors(self) -> None:
        """Raises `ReceiptError` if a signer, who could forge proofs, has sealed a stretch."""
        if any(statement.key in self.authors for statement in self.statements):
            raise ReceiptError(
                "A signer has sealed a stretch of this trail, and so is not independent of it.",
                todo="Ask for a trail whose steps somebody else has proven.",
            )

    def _check_links(self) -> None:
        before: dict[str, tuple[str, ...]] = {}
        for stretch in self.stretches:
            if not before.keys() >= {*stretch.continues}:
                raise ReceiptError("A stretch of the trail was left out or replaced.", todo=ASK_AGAIN)
            before[stretch.digest] = stretch.continues
        if len(reachable([self.last.digest], before.__getitem__)) != len(self.stretches):
            raise ReceiptError("The trail holds a stretch that it does not continue.", todo=ASK_AGAIN)

    def author_findings(self, required: Collection[str]) -> Iterator[Finding]:
        """Yields whether each stretch is sealed by one of the keys that the reader requires, if there are any."""
        if not required:
            return
        others = dict.fromkeys(stretch.author for stretch in self.stretches if stretch.author not in required)
        for author in others:
            if author is None:
                yield Finding("signer", False, "Nobody has sealed this trail, since no source is signed.")
            else:
                yield Finding(
                    "signer", False, f"A stretch is sealed by an author whom you did not give: {author}"
                )
        if not others:
            yield Finding("signer", True, "An author whom you gave has sealed every stretch.")


def parse_author(text: str) -> str:
    """Returns the key by which a reader knows an author. Raises `MethodError` if it is no key."""
    try:
        return str(VerifierKey.parse(text.strip(), "signer"))
    except NoteError:
        raise MethodError(
            "An author is given by their public key.",
            why="Anyone can make a key with any name.",
            todo="Ask the author for the whole key, which has the form name+id+key.",
        ) from None


def trail_file(path: Path) -> Path:
    """Returns the trail of a delivery, given its folder. Any other path is returned as it is."""
    return path / TRAIL_FILE if path.is_dir() else path


def read_chain(path: Path) -> Chain | None:
    """Returns the manifests of a trail or of a delivery's folder; None for anything else. Nothing is verified.

    Raises:
        ReceiptError: a manifest is damaged, or there are too many.
    """
    file = trail_file(path)
    if not (file.is_file() and is_html(file)):
        return None
    contents = embedded_stretches(file, MAX_STRETCHES + 1)
    if len(contents) > MAX_STRETCHES:
        raise ReceiptError(f"The trail in {file.name} has more than {MAX_STRETCHES} stretches.")
    stretches = [TrailManifest.parse(content, file.name) for content in reversed(contents)]
    # A folder of receipts may also hold the trail of one frame under that name.
    if not stretches or (path.is_dir() and not stretches[-1].files):
        return None
    return Chain(tuple(stretches))
