"""Openings: how the recipient of a table checks that it is the table that a receipt is about.

A commitment reveals nothing about its table, even to somebody who has the table. The opening links the two:
it holds the blinding seed, and a short proof, so that the recipient does not need the bases of the trusted
setup to recompute the commitment (docs/specification/openings.md).
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Annotated, Final, Literal, Self, TypeAlias

from pydantic import Field, ValidationError, model_validator

from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import LedgerError, ProofRejected, ReceiptError, TableError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import (
    ColumnRecord,
    DatasetEntry,
    DatasetRecord,
    Document,
    canonical_json,
    first_error_text,
    sha256_hex,
)
from zkp_nb.formats.trails import ValuesSeal
from zkp_nb.util.arrays import np
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import beginning, save
from zkp_nb.util.reason_kinds import join_sentences
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.loading.notes import FileMatch
from zkp_nb.verification.verifiers import OpenedTable, Verifier, check_table

if TYPE_CHECKING:
    from zkp_nb.formats.cells.columns import Column
    from zkp_nb.formats.cells.encoding import Cells
    from zkp_nb.formats.published import Rows
    from zkp_nb.formats.receipt import ReceiptFile
    from zkp_nb.table import Table
    from zkp_nb.table.readers.options import DataFile

SUFFIX: Final = ".opening"
"""File name suffix of an opening."""

AnyOpening: TypeAlias = "str | os.PathLike[str] | bytes | Opening"
"""An opening, the path of its file, or its bytes."""

READ_AS_BEFORE: Final = Reason(
    "The commitment is to this file as the first release read it, which is not how it is read now. That release took "
    "1,200 for 1.2 and 007 for 7, and left out a named range index, so it may not cover all that the file says.",
    code="loads-otherwise",
)
"""The note for a file that matches its commitment only through the frozen reader."""

STRICT_VERSION: Final = 6
"""From this receipt format on, the file of an output must match as files are read today."""

_READ_AS_SENT: Final = Reason(
    "It matches only if it is read as its opening says, which anyone who passed the opening on could have chosen.",
    code="loads-otherwise",
)

_MAX_BYTES: Final = 2**18
"""Room for the seeds and proofs of a thousand partitions."""

_SEED_DIGITS: Final = 64
_PROOF_DIGITS: Final = 192
_HEX: Final = r"^[0-9a-f]+$"


class Opening(Document):
    """Opens the commitments of one dataset to anybody who has the table.

    With the table it reveals everything; without the table it lets the holder test guesses about it. So share
    it only with those who may see the table.

    Attributes:
        version: 2; or 1, where the table may be a file as the first release read it; or 3 for a
            partitioned dataset, with the seeds and the proofs of all partitions, one after another; or 4, which is 2
            with a seal.
        dataset: id of the dataset's record.
        seed: of the commitments' randomness, 32 bytes in hexadecimal.
        proof: 96 bytes in hexadecimal.
        reading: how a handover read the file, as JSON.
        seal: the author's signature on the values, if a signer made the setup and so could forge the proof.
    """

    version: Literal[1, 2, 3, 4] = 2
    dataset: Annotated[str, Field(pattern=_HEX, min_length=64, max_length=64)]
    seed: Annotated[str, Field(pattern=_HEX, min_length=_SEED_DIGITS, repr=False)]
    proof: Annotated[str, Field(pattern=_HEX, min_length=_PROOF_DIGITS, repr=False)]
    reading: str = Field(default="", repr=False, exclude_if=lambda text: not text)
    seal: ValuesSeal | None = Field(default=None, exclude_if=lambda seal: seal is None)

    @model_validator(mode="after")
    def _check_lengths(self) -> Self:
        count = len(self.seed) // _SEED_DIGITS if self.version == 3 else 1
        if (len(self.seed), len(self.proof)) != (count * _SEED_DIGITS, count * _PROOF_DIGITS):
            raise ValueError("the seed or the proof has the wrong length")
        if (self.version == 4) != (self.seal is not None):
            raise ValueError("an opening has a seal if and only if it has version 4")
        return self

    @classmethod
    def read(cls, source: AnyOpening) -> Opening:
        """An opening from its file, or its bytes.

        Raises:
            ReceiptError: it cannot be read, or is damaged.
        """
        if isinstance(source, Opening):
            return source
        data = source if isinstance(source, bytes) else beginning(source, _MAX_BYTES, "The opening")
        if len(data) > _MAX_BYTES:
            raise ReceiptError(
                "The file is not an opening.",
                why=f"An opening has at most {_MAX_BYTES // 1024} KiB, and it is larger.",
                todo=f"Name the file that ends with {SUFFIX}.",
            )
        content = decode_text(data, errors="replace").encode()
        body, _, digest = content.rstrip().replace(b"\r\n", b"\n").rpartition(b"\n")
        if digest.decode("latin-1") != sha256_hex(body):
            raise ReceiptError(
                "The opening is damaged, or the file is not an opening.",
                todo="Ask for it again from whoever gave it to you.",
            )
        try:
            return cls.model_validate_json(body)
        except ValidationError as error:
            raise ReceiptError("The opening is malformed.", why=first_error_text(error)) from None
        except LedgerError as error:
            raise ReceiptError("The opening is malformed.", why=str(error)) from None

    def to_bytes(self) -> bytes:
        """The file: canonical JSON, and its SHA-256 on a line of its own."""
        body = canonical_json(self.model_dump(mode="json"))
        return body + b"\n" + sha256_hex(body).encode() + b"\n"

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Writes the file, for its owner alone and not for git; `.opening` is added to a name without a suffix.

        Raises:
            ReceiptError: it cannot be written.
        """
        from zkp_nb.util.git import keep_from_git  # No check needs it.

        saved = save(path, SUFFIX, self.to_bytes(), "The opening", private=True)
        keep_from_git(saved)
        return saved

    def with_default_reading(self) -> Opening:
        """Returns the opening without the fields that change how a file is read. No proof or seal covers those."""
        return self.model_copy(update={"reading": "", "version": max(self.version, 2)})

    def as_allowed_by(self, receipts: Iterable[ReceiptFile]) -> Opening:
        """Returns the opening without its `reading`, unless a receipt shows that its table was handed over."""
        for receipt in receipts:
            # The first handovers had a signature, and no statement.
            is_signed = self.seal is None and receipt.signatures_on(self.dataset)
            is_handover = is_signed and isinstance(receipt.entry, DatasetEntry)
            if is_handover or receipt.handovers_of(self.dataset):
                return self
        return self.model_copy(update={"reading": ""})

    def check(
        self, table: object, record: DatasetRecord, verification_key: bytes, verifier: Verifier = "auto"
    ) -> str:
        """Checks that a table is the one committed in a record.

        Args:
            table: a frame, a canonical table, or the path of a data file.
            verification_key: the key of the trusted setup under which the record's columns are committed.

        Returns:
            Sentences about what else a file holds, and how it loads; empty if there is nothing to say.

        Raises:
            ProofRejected: it is another table; the message says what differs, if that can be seen.
            StatementError, TableError: the record does not describe a valid table.
        """
        return self.match(table, record, verification_key, verifier).note

    def match(
        self, table: object, record: DatasetRecord, verification_key: bytes, verifier: Verifier = "auto"
    ) -> FileMatch:
        """Checks a table as `check` does, and returns the notes one by one."""
        from zkp_nb.table.exports import is_stored
        from zkp_nb.table.files import data_file

        if record.id != self.dataset:
            raise ProofRejected(f"The opening is not of {_table_name(record)}, but of another table.")
        if len(record.partitions) != (len(self.seed) // _SEED_DIGITS if self.version == 3 else 0):
            raise ProofRejected(
                f"The opening does not have one proof for each partition of {_table_name(record)}."
            )
        # If no proof names the table, its record has not been validated: its depth may be any number.
        Source(record.id, record)
        table = data_file(table) if is_stored(table) else table
        if record.partitions:
            return self._check_partitioned(table, record, verification_key, verifier)
        if isinstance(table, (str, os.PathLike)):
            return self._check_file(table, record, verification_key, verifier)
        self._check_frame(table, record, verification_key, verifier)
        return FileMatch()

    def _check_partitioned(
        self, table: object, record: DatasetRecord, verification_key: bytes, verifier: Verifier
    ) -> FileMatch:
        """Parquet and queries are read one partition at a time, wherever their files end."""
        from zkp_nb.table import Table, from_frame
        from zkp_nb.table.exports import is_streamed
        from zkp_nb.table.files import data_file
        from zkp_nb.table.natural import empty
        from zkp_nb.table.streams import Files, Stream, opened
        from zkp_nb.verification.loading.received import ReceivedFile, candidate_readings

        sizes = [partition.n_rows for partition in record.partitions]
        stream = Stream(table.source if isinstance(table, Stream) else table, partition_rows=max(sizes))
        source = stream.source
        rows: object
        with TemporaryDirectory() as folder:
            if isinstance(source, (str, os.PathLike)):
                if (rows := Files.find(stream, data_file(source))) is None:
                    return self._check_file(source, record, verification_key, verifier)
            else:
                rows = opened(stream, Path(folder)) if is_streamed(source) else source
            if not isinstance(rows, Files):
                self._check_frame(rows, record, verification_key, verifier)
                return FileMatch()
            check_row_count(rows.n_rows, record)
            received = ReceivedFile(candidate_readings(rows.file, record)[0], record, rows.listing)
            if not rows.spool:
                received.check_size()
            unseen = {column.name for column in record.columns}
            for at, piece in enumerate(rows.cut(sizes)):
                chunk = from_frame(received.comparable(piece.read(received.reading.omitted)))
                unseen -= {*chunk.names}
                # A column that the files of a partition lack is null there.
                missing = (it.name for it in record.columns if it.nullable and it.name not in chunk.names)
                nulls = (
                    empty(name, ColumnType.integer(), np.ones(chunk.n_rows, np.bool_)) for name in missing
                )
                chunk = Table(chunk.n_rows, (*chunk.columns, *nulls))
                self._check_partition(chunk, record, at, verification_key, verifier)
            if unseen:
                raise ProofRejected(
                    f"Your table is not {_table_name(record)}.", why=f"It has no column {min(unseen)!r}."
                )
            return FileMatch() if rows.spool else received.match()

    def _check_partition(
        self, frame: object, whole: DatasetRecord, at: int, verification_key: bytes, verifier: Verifier
    ) -> None:
        record, first = whole.partitions[at], sum(each.n_rows for each in whole.partitions[:at])
        seed, proof = self.seed[at * _SEED_DIGITS :], self.proof[at * _PROOF_DIGITS :]
        own = Opening(dataset=record.id, seed=seed[:_SEED_DIGITS], proof=proof[:_PROOF_DIGITS])
        try:
            own.check(frame, record, verification_key, verifier)
        except ProofRejected as error:
            rows = f"Rows {first + 1:,} to {first + record.n_rows:,} do not match their partition."
            raise ProofRejected(
                f"Your table is not {_table_name(whole)}.", why=f"{rows} {error.why}"
            ) from None

    def _check_file(
        self, path: str | os.PathLike[str], record: DatasetRecord, verification_key: bytes, verifier: Verifier
    ) -> FileMatch:
        """Tries the default readings of a file, and then those that the opening names."""
        from zkp_nb.table.files import data_file
        from zkp_nb.table.readers.legacy import read_as_first_release
        from zkp_nb.table.recorded.stored import StoredReading

        file, stored = data_file(path), StoredReading.parse(self.reading)
        try:
            return self._check_by_default(file, record, verification_key, verifier)
        except ProofRejected, TableError:
            if stored and stored.applies_to(file):
                frame, notes = stored.read(file, is_stored=True)
                self._check_frame(frame, record, verification_key, verifier)
                return FileMatch((_READ_AS_SENT, stored.sentence(), *notes))
            texts = [column.name for column in record.columns if column.type.get("kind") == "text"]
            if self.version == 1 and (earlier := read_as_first_release(Path(path), texts)) is not None:
                with suppress(ProofRejected):
                    self._check_frame(earlier, record, verification_key, verifier)
                    return FileMatch((READ_AS_BEFORE,))
            raise

    def _check_by_default(
        self, file: DataFile, record: DatasetRecord, verification_key: bytes, verifier: Verifier
    ) -> FileMatch:
        """Tries each faithful reading of a file. If none fits, the first one's failure is reported."""
        from zkp_nb.verification.loading.received import ReceivedFile, candidate_readings

        candidates = [ReceivedFile(reading, record) for reading in candidate_readings(file, record)]
        first = candidates[0]
        if (n_rows := first.declared_rows()) is not None:
            check_row_count(n_rows, record)
        first.code_long_texts()
        first.check_size()
        failures: list[ProofRejected | TableError] = []
        for candidate in filter(None, [*candidates, first.in_numeric_order()]):
            try:
                self._check_frame(candidate.read(), record, verification_key, verifier)
            except (ProofRejected, TableError) as error:
                failures.append(error)
            else:
                return candidate.match()
        failure = failures[0]
        if isinstance(failure, TableError):
            raise failure
        hints = [*first.reading.omitted, *first.reading.notes]
        why = join_sentences([failure.why, first.likely_cause()])
        raise ProofRejected(failure.what, why=why, todo=" ".join(hints))

    def check_seal(self, opened: OpenedTable) -> None:
        """Raises `ProofRejected` if it has a seal for other cells."""
        if self.seal and not self.seal.covers(self.dataset, opened.columns):
            raise ProofRejected("The author has signed other values.")

    def _check_frame(
        self, frame: object, record: DatasetRecord, verification_key: bytes, verifier: Verifier
    ) -> None:
        table, first = cast_to_record(frame, record), 0
        for at, partition in enumerate(record.partitions):
            rows = table.take(np.arange(first, first := first + partition.n_rows))
            self._check_partition(rows, record, at, verification_key, verifier)
        if record.partitions:
            return
        opened = opened_table(table, record, bytes.fromhex(self.seed))
        try:
            check_table(verification_key, opened, bytes.fromhex(self.proof), verifier=verifier)
            self.check_seal(opened)
        except ProofRejected:
            raise ProofRejected(
                f"Your table is not {_table_name(record)}.",
                why="At least one value differs, or stands in another row.",
            ) from None


def cast_to_record(frame: object, record: DatasetRecord) -> Table:
    """The cells of a frame or a file, converted to the columns, types and padding of a record.

    Raises:
        ProofRejected: it has other columns, another number of rows, or values that these types do not hold.
        TableError: the file cannot be read.
    """
    from zkp_nb.table import Table, from_frame
    from zkp_nb.table.files import data_file, read
    from zkp_nb.table.hidden_names import as_recorded
    from zkp_nb.table.padding import pad
    from zkp_nb.verification.loading.received import candidate_readings

    if isinstance(frame, (str, os.PathLike)):
        frame = read(candidate_readings(data_file(frame), record)[0])
    names = [column.name for column in record.data_columns]
    different = f"Your table is not {_table_name(record)}."
    try:
        source = as_recorded(frame if isinstance(frame, Table) else from_frame(frame), names)
        check_row_count(source.n_rows, record)
        if sorted(source.names) != sorted(names):
            raise ProofRejected(different, why=f"Its columns are not {listed(map(quoted, names))}.")
        columns = (_cast_column(source.column(column.name), column) for column in record.data_columns)
        table = Table(source.n_rows, tuple(columns))
        return pad(table, record.n_rows) if record.is_padded else table
    except TableError as error:
        raise ProofRejected(different, why=error.what) from None


def recorded_rows(file: Path, record: DatasetRecord) -> Rows:
    """Returns the canonical text of a file's values, in the types of a record. Raises as `cast_to_record`."""
    from zkp_nb.table.cell_texts import row_texts

    return row_texts(cast_to_record(file, record))


def check_row_count(rows: int, record: DatasetRecord) -> None:
    """Raises `ProofRejected` unless a record's table can have that many rows."""
    if rows > record.n_rows or (rows < record.n_rows and not record.is_padded):
        expected = "at most " * record.is_padded + f"{record.n_rows:,}"
        raise ProofRejected(
            f"Your table is not {_table_name(record)}.", why=f"It has {rows:,} rows, and not {expected}."
        )


def _cast_column(column: Column, recorded: ColumnRecord) -> Column:
    """The same values in the record's type, with a null companion if the record has one.

    Raises:
        TableError: the type does not hold them.
    """
    from zkp_nb.formats.cells.columns import Column
    from zkp_nb.table.natural import cast

    target = ColumnType.from_json(recorded.type)
    if column.type.kind == "date" and target.kind == "timestamp" and target.zone is None:
        # pandas writes timestamps that are all midnights to CSV as days.
        seconds = column.data[0].astype(np.int64) * 86_400
        column = Column.of(column.name, ColumnType("timestamp", unit="s"), (seconds,), column.null)
    column = cast(column, target)
    if recorded.nullable:
        return column.as_nullable()
    if column.null is not None and not column.null.any():
        return replace(column, nullable=False, parts=column.parts[:-1])
    return column


def opened_table(table: Table, record: DatasetRecord, seed: bytes) -> OpenedTable:
    """A table with everything that is needed to check its commitments.

    Raises:
        ProofRejected: the record has commitments to other parts of its columns.
    """
    columns, labels, commitments = [], [], []
    for number, (column, recorded) in enumerate(zip(table.columns, record.columns, strict=True)):
        cells: dict[str, Cells] = {part.label: part.cells for part in column.parts}
        if cells.keys() != recorded.commitments.keys():
            raise ProofRejected(
                f"Your table is not {_table_name(record)}.", why=f"Column {recorded.name!r} has other nulls."
            )
        for label, commitment in recorded.commitments.items():
            columns.append(cells[label])
            labels.append(blinding_label(number, label))
            commitments.append(bytes.fromhex(commitment))
    return OpenedTable(record.depth, columns, labels, seed, commitments, record.id.encode())


def blinding_label(number: int, part: str) -> bytes:
    """The label from which a commitment's blinding is derived (specification, encodings: blinding)."""
    return number.to_bytes(4, "big") + part.encode()


def _table_name(record: DatasetRecord) -> str:
    """The name of a record's table in a sentence."""
    return name_of({record.id: record.name}, record.id)
