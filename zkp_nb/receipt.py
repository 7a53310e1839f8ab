"""What a user holds: a committed dataset, and a receipt for it or for a statement."""

from __future__ import annotations

import base64
import os
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, overload

from zkp_nb.circuits.exactness import weaknesses
from zkp_nb.errors import VaultError
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.files import save
from zkp_nb.verification.disclosure.report import Disclosure, Notes
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.published import PublishedTable, published_tables
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.results import Results
from zkp_nb.verification.trust import Origin, setup_origin
from zkp_nb.verification.verdict import (
    Status,
    Verdict,
    Verifier,
    asserted_reason,
    sentence_of,
    status_of,
    verify,
)

if TYPE_CHECKING:
    from zkp_nb.proving.claim import Claim


@dataclass(frozen=True)
class Timings:
    """Seconds spent; None where nothing of the kind was done this time."""

    commit: float | None = None
    prove: float | None = None
    verify: float | None = None


@dataclass(frozen=True)
class Receipt:
    """A ledger entry with everything that an offline verifier needs.

    Attributes:
        file: the document that `save` writes.
        sentence: the claim in plain English, one line per step.
        status: "proven", "asserted" (stated without proof) or "committed".
        timings: of the call that made it; empty for a receipt read from the ledger.
        notes: what the owner's vault adds to `disclosed`; empty for everyone else.
        remedy: what would make it exact, if it is not because its code was not seen. It is not stored.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> receipt = loans.zkp.prove(zkp.sum("age"))
        >>> receipt.status, receipt.exact, len(receipt.proofs)
        ('proven', True, 1)
    """

    file: ReceiptFile = field(repr=False)
    sentence: str
    status: Status
    timings: Timings = field(default=Timings(), repr=False, compare=False)
    notes: Notes = field(default=Notes(), repr=False, compare=False)
    remedy: str = field(default="", repr=False, compare=False)

    @classmethod
    def of(cls, file: ReceiptFile, timings: Timings = Timings(), notes: Notes | None = None) -> Receipt:
        """Returns the receipt for a receipt file. The file is not verified here.

        Examples:
            >>> file = pd.DataFrame({"age": [17, 40, 65]}).zkp.commit("loans").receipt.file
            >>> zkp.Receipt.of(file).status
            'committed'
        """
        records = file.records()
        sentence = "\n".join(sentence_of(entry, records) for entry in file.entries)
        return cls(file, sentence, status_of(file.entry), timings, notes or Notes())

    def __str__(self) -> str:
        line = f"{self.sentence} [{self.status}{'; weak' if self.weaknesses else ''}]"
        return "\n".join([line, *why_no_proof(self.reason), *filter(None, [self.remedy])])

    @property
    def reason(self) -> str:
        """Why an asserted step has no proof; "" for other receipts."""
        return asserted_reason(self.file.entry)

    @cached_property
    def weaknesses(self) -> tuple[str, ...]:
        """Why proven steps are weak, one sentence per step; see `zkp_nb.circuits.exactness`."""
        return weaknesses(self.file.entries, self.file.records())

    @property
    def exact(self) -> bool:
        """Whether it is proven, and no step leaves the prover a choice of rows or values."""
        return self.status == "proven" and not self.weaknesses

    @cached_property
    def results(self) -> Results:
        """The values that it states, typed. They are not verified here; those of `verify().results` are."""
        return Results.of(self.file.entries, self.file.records())

    @cached_property
    def disclosed(self) -> Disclosure:
        """All that the receipt makes public: names, schemas, row counts, constants, results and values."""
        disclosure = Disclosure.of(self.file.entries, self.file.records(), self.notes)
        return replace(disclosure, published=published_tables(self.file, self.file.records()))

    @cached_property
    def published(self) -> PublishedTable | None:
        """The values of its output, if it holds them. They are not verified here; `verify().published` is."""
        return PublishedTable.of(self.file, self.file.records())

    @property
    def proofs(self) -> tuple[bytes, ...]:
        """The proofs, one per program of this statement and of the preceding steps.

        Each has at most 1,024 bytes, except that a plan's may have up to 16,384. Empty if nothing is proven.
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
        """The records of the datasets that this entry and the preceding steps name."""
        return tuple(self.file.records().values())

    @property
    def origin(self) -> Origin:
        """Who made the trusted setup; see `zkp_nb.verification.trust.Origin`. The maker of a "dev" setup can forge."""
        key = self.file.verification_key
        return "dev" if key is None else setup_origin(base64.b64decode(key))

    def to_bytes(self) -> bytes:
        """Returns the content of the `.zkp` file.

        Examples:
            >>> receipt = pd.DataFrame({"age": [17, 40, 65]}).zkp.commit("loans").receipt
            >>> zkp.verify(receipt.to_bytes()).ok
            True
        """
        return self.file.to_bytes()

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Writes the receipt and returns its path. `.zkp` is added if the name has no suffix.

        A name that ends in `.html` gives a 15 MiB page with the receipt and a verifier. It shows and verifies the
        receipt in a browser, offline and with nothing installed.

        Raises:
            ReceiptError: the file cannot be written.
            PageError: the package was built without the page's runtime, and that cannot be downloaded.

        Examples:
            >>> receipt = pd.DataFrame({"age": [17, 40, 65]}).zkp.commit("loans").receipt
            >>> receipt.save("loans").name
            'loans.zkp'
        """
        if Path(path).suffix.lower() == ".html":
            from zkp_nb.views.page.writing import write_page

            return write_page(Path(path), [(Path(path).stem + SUFFIX, self.to_bytes())])[0]
        return save(path, SUFFIX, self.to_bytes(), "The receipt")

    def verify(
        self,
        *,
        verifier: Verifier = "auto",
        ledger_keys: Collection[str] = (),
        pinned: Mapping[str, str] | None = None,
        query: str | None = None,
        allow: Allow = (),
    ) -> Verdict:
        """Verifies the receipt as a third party would, and returns the verdict; see `zkp_nb.verify`.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> loans.zkp.prove(zkp.sum("age")).verify().ok
            True
        """
        return verify(
            self.file, verifier=verifier, ledger_keys=ledger_keys, pinned=pinned, query=query, allow=allow
        )


@dataclass(frozen=True)
class Dataset:
    """A committed frame.

    Attributes:
        record: its public description: name, row count, schema and commitments.
        receipt: shows that the commitment is in the ledger.
        omitted: a note on any part of the frame that the commitment does not cover, or "".
        prover: proves in the project that returned it; see `prove`. A pickled copy has none.

    Examples:
        >>> dataset = pd.DataFrame({"age": [17, 40, 65]}).zkp.commit("loans")
        >>> dataset.name, dataset.n_rows, dataset.columns
        ('loans', 3, ('age',))
    """

    record: DatasetRecord = field(repr=False)
    receipt: Receipt = field(repr=False)
    omitted: str = field(default="", repr=False, compare=False)
    prover: Callable[..., Any] | None = field(default=None, repr=False, compare=False)

    def __getstate__(self) -> dict[str, object]:
        return {**vars(self), "prover": None}

    @overload
    def prove(
        self, *claims: Claim, parents: object = (), quiet: bool = False, dry_run: Literal[True]
    ) -> Disclosure: ...

    @overload
    def prove(
        self, *claims: Claim, parents: object = (), quiet: bool = False, dry_run: Literal[False] = False
    ) -> Receipt: ...

    def prove(
        self, *claims: Claim, parents: object = (), quiet: bool = False, dry_run: bool = False
    ) -> Receipt | Disclosure:
        """Proves claims about it in the project that committed it. The arguments are those of `df.zkp.prove`.

        Raises:
            StatementFalse: a claim does not hold.
            VaultError: it belongs to no open project, or its rows are not loaded any more.

        Examples:
            >>> dataset = pd.DataFrame({"age": [17, 40, 65]}).zkp.commit("loans")
            >>> print(dataset.prove(zkp.sum("age")))
            The sum of age in `loans` is 122. [proven]
        """
        if self.prover is None:
            raise without_project(self)
        proven: Receipt | Disclosure = self.prover(self, claims, parents, quiet=quiet, dry_run=dry_run)
        return proven

    @property
    def id(self) -> str:
        """SHA-256 of the record's canonical JSON, in hex."""
        return self.record.id

    @property
    def name(self) -> str:
        """The public name."""
        return self.record.name

    @property
    def n_rows(self) -> int:
        """The number of rows; an upper bound if `record.is_padded`."""
        return self.record.n_rows

    @property
    def columns(self) -> tuple[str, ...]:
        """The public column names."""
        return tuple(column.name for column in self.record.data_columns)

    @property
    def index(self) -> int:
        """Index of its entry in the ledger."""
        return self.receipt.index

    def __str__(self) -> str:
        return f"{self.receipt} {self.omitted}".rstrip()


def without_project(dataset: Dataset) -> VaultError:
    """The error for a dataset that was copied out of its project, or whose project is closed."""
    return VaultError(
        f"`{dataset.name}` belongs to no open project, so its rows are not known.",
        todo="Commit its frame or path again, and prove the dataset that this returns. "
        "In the same project folder that is the same dataset.",
    )
