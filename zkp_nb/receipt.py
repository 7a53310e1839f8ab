"""What a user holds: a committed dataset, and a receipt for it or for a statement."""

from __future__ import annotations

import base64
import os
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from zkp_nb.disclosure.report import Disclosure, Notes
from zkp_nb.ledger.receipt import SUFFIX, ReceiptFile
from zkp_nb.ledger.records import DatasetRecord
from zkp_nb.statements.exactness import weaknesses
from zkp_nb.util.files import save
from zkp_nb.verification.trust import Origin, origin_of
from zkp_nb.verification.verdict import Status, Verdict, Verifier, sentence_of, status_of, verify


@dataclass(frozen=True)
class Timings:
    """Seconds spent; None where nothing of the kind was done this time."""

    commit: float | None = None
    prove: float | None = None
    verify: float | None = None


@dataclass(frozen=True)
class Receipt:
    """An entry of a ledger with all that an offline verifier needs.

    Attributes:
        file: the document that is saved.
        sentence: what is claimed, in plain English; a line for each step.
        status: "proven", "asserted" (said, not proven) or "committed".
        timings: of the run that made it; empty for a receipt read back.
        notes: what the owner's vault adds to `disclosed`; empty for anybody else.
    """

    file: ReceiptFile = field(repr=False)
    sentence: str
    status: Status
    timings: Timings = field(default=Timings(), repr=False, compare=False)
    notes: Notes = field(default=Notes(), repr=False, compare=False)

    @classmethod
    def of(cls, file: ReceiptFile, timings: Timings = Timings(), notes: Notes | None = None) -> Receipt:
        """The receipt in a file that was checked already."""
        records = file.records()
        sentence = "\n".join(sentence_of(entry, records) for entry in file.entries)
        return cls(file, sentence, status_of(file.entry), timings, notes or Notes())

    def __str__(self) -> str:
        return f"{self.sentence} [{self.status}{'; weak' if self.weaknesses else ''}]"

    @cached_property
    def weaknesses(self) -> tuple[str, ...]:
        """Why proven steps are weak, one sentence per step; see `zkp_nb.statements.exactness`."""
        return weaknesses(self.file.entries, self.file.records())

    @property
    def exact(self) -> bool:
        """Whether it is proven, and no step leaves the prover a choice of rows or values."""
        return self.status == "proven" and not self.weaknesses

    @cached_property
    def disclosed(self) -> Disclosure:
        """All that the receipt makes public: names, schemas, row counts, constants and results."""
        return Disclosure.of(self.file.entries, self.file.records(), self.notes)

    @property
    def proofs(self) -> tuple[bytes, ...]:
        """One proof for each program of the statement, and of those of the steps before it, at most 1,024 bytes each;
        empty where nothing is proven.
        """
        return self.file.proofs

    @property
    def proof(self) -> bytes:
        """All proofs, concatenated."""
        return b"".join(self.proofs)

    @property
    def index(self) -> int:
        """Index of the entry in its ledger."""
        return self.file.inclusion.index

    @property
    def ledger_id(self) -> str:
        """Name of the ledger."""
        return self.file.ledger_id

    @property
    def datasets(self) -> tuple[DatasetRecord, ...]:
        """Records of the datasets that the entry names, and the steps before it."""
        return tuple(self.file.records().values())

    @property
    def origin(self) -> Origin:
        """Who made the set-up, see `zkp_nb.verification.trust.Origin`; "dev" means that its maker could forge."""
        key = self.file.verification_key
        return "dev" if key is None else origin_of(base64.b64decode(key))

    def to_bytes(self) -> bytes:
        """The bytes of the `.zkp` file."""
        return self.file.to_bytes()

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Writes the receipt; `.zkp` is added to a name without a suffix.

        With a name that ends in `.html` it is a page that holds the receipt and a verifier, 14 MiB: whoever opens it
        in a browser sees what the receipt says, and that it is true, offline and with nothing installed.

        Raises:
            ReceiptError: the file cannot be written.
            PageError: parts of the page cannot be fetched, which is done once.
        """
        if Path(path).suffix.lower() == ".html":
            from zkp_nb.page.writing import write_page

            return write_page(Path(path), [(Path(path).stem + SUFFIX, self.to_bytes())])[0]
        return save(path, SUFFIX, self.to_bytes(), "The receipt")

    def verify(
        self,
        *,
        verifier: Verifier = "auto",
        ledger_keys: Collection[str] = (),
        pinned: Mapping[str, str] | None = None,
    ) -> Verdict:
        """Checks everything again, as somebody else would; see `zkp_nb.verify`."""
        return verify(self.file, verifier=verifier, ledger_keys=ledger_keys, pinned=pinned)


@dataclass(frozen=True)
class Dataset:
    """A committed frame.

    Attributes:
        record: what everybody may see of it.
        receipt: that its commitment is in the ledger.
        omitted: a note on what the frame holds and the commitment does not; "" if there is nothing.
    """

    record: DatasetRecord = field(repr=False)
    receipt: Receipt = field(repr=False)
    omitted: str = field(default="", repr=False, compare=False)

    @property
    def id(self) -> str:
        """SHA-256 of the record's canonical JSON, in hex."""
        return self.record.id

    @property
    def name(self) -> str:
        return self.record.name

    @property
    def n_rows(self) -> int:
        return self.record.n_rows

    @property
    def columns(self) -> tuple[str, ...]:
        return tuple(column.name for column in self.record.columns)

    @property
    def index(self) -> int:
        """Index of its entry in the ledger."""
        return self.receipt.index

    def __str__(self) -> str:
        return f"{self.receipt} {self.omitted}".rstrip()
