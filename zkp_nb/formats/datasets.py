"""The public record of a committed table. Its SHA-256 is the dataset's id."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from typing import Annotated, Final, Literal, Self

from pydantic import Field, field_validator, model_validator

from zkp_nb.errors import LedgerError
from zkp_nb.formats.columns import ColumnRecord, Columns, CompactColumns, compact_text
from zkp_nb.formats.documents import Document, Frozen, check_hex32, check_time, is_printable, sha256_hex

MAX_NAME: Final = 200
"""Longest name of a dataset, in characters."""

MADE_FOR_A_PROOF: Final = {"made for": "a proof"}
"""Labels of a dataset that exists only for a proof: an intermediate table or a witness table."""

PRESENT: Final = "(present)"
"""The last column of a padded table: true on its rows, and false on the padding."""


class TableVersion(Frozen):
    """The version of a Delta table, or the snapshot of an Iceberg table, that the owner says a dataset was read from.

    Attributes:
        id: in decimal. Snapshot ids exceed the integers of canonical JSON.
    """

    format: Literal["delta", "iceberg"]
    id: Annotated[str, Field(pattern=r"^(0|-?[1-9][0-9]{0,18})$")]

    def __str__(self) -> str:
        if self.format == "delta":
            return f"version {self.id} of a Delta table"
        return f"snapshot {self.id} of an Iceberg table"


class DatasetRecord(Document):
    """A committed table, as everybody may see it.

    Attributes:
        version: 4 if it is partitioned, 5 if its columns are in the compact form of a witness table, 6 if it is
            padded, otherwise 1.
        name: what the owner calls it, 1 to 200 characters.
        n_rows: number of rows, including any padding.
        depth: depth A of its grid, a power of two from 4.
        srs_id: the trusted setup under which it is committed, 32 bytes in hexadecimal.
        columns: in frame order.
        created: RFC 3339 time, UTC, whole seconds.
        labels: free-form labels from the owner.
        partitions: the tables that hold its rows, in order; empty if it is one table.
        source: where it was read from. No proof covers it; a receipt that holds it has version 5.
        reading: the `SourceReading.label` of a table that a custodian read for a method.
    """

    version: Literal[1, 4, 5, 6] = 1
    name: str
    n_rows: Annotated[int, Field(ge=0, le=2**53 - 1)]
    depth: Annotated[int, Field(ge=4, le=2**32)]
    srs_id: str
    columns: Columns
    created: str
    labels: dict[str, str] = Field(default_factory=dict)
    partitions: tuple[DatasetRecord, ...] = Field(default=(), exclude_if=lambda partitions: not partitions)
    source: TableVersion | None = Field(default=None, exclude_if=lambda source: source is None)
    reading: str = Field(default="", pattern=r"^[a-z0-9_. ]{0,200}$", exclude_if=lambda label: not label)

    @classmethod
    def of_partitions(
        cls, name: str, partitions: Sequence[DatasetRecord], source: TableVersion | None = None
    ) -> DatasetRecord:
        """The record of the dataset that these partitions make up."""
        return cls(
            version=4,
            name=name,
            n_rows=sum(each.n_rows for each in partitions),
            depth=partitions[0].depth,
            srs_id=partitions[0].srs_id,
            columns=partitions[0]._columns_without_commitments,
            created=max(each.created for each in partitions),
            partitions=tuple(partitions),
            source=source,
        )

    @property
    def _columns_without_commitments(self) -> tuple[ColumnRecord, ...]:
        return tuple(each.model_copy(update={"commitments": {}}) for each in self.columns)

    @model_validator(mode="after")
    def _check_version_and_partitions(self) -> Self:
        if (self.version == 5) != isinstance(self.columns, CompactColumns):
            raise LedgerError("A dataset record has version 5 if and only if its columns are one string.")
        if not self.partitions:
            if self.version == 4 or not all(each.commitments for each in self.columns):
                raise LedgerError(
                    "A dataset without partitions has version 1, 5 or 6, and commitments for each column."
                )
        elif (
            (self.version, self.depth) != (4, self.partitions[0].depth)
            or self.labels not in ({}, MADE_FOR_A_PROOF)
            or self.n_rows != sum(each.n_rows for each in self.partitions)
            or any(
                partition.version != 1
                or partition.source
                or partition.reading
                or not partition.n_rows
                or (partition.srs_id, partition._columns_without_commitments) != (self.srs_id, self.columns)
                for partition in self.partitions
            )
        ):
            raise LedgerError("The partitions of a dataset do not have its rows, its columns and its setup.")
        return self

    @model_validator(mode="after")
    def _check_padding(self) -> Self:
        if self.is_padded:
            last = [(column.name, column.type, column.nullable) for column in self.columns[1:][-1:]]
            if last != [(PRESENT, {"kind": "bool"}, False)] or self.n_rows < 2 or self.labels:
                raise LedgerError(
                    f"A padded dataset has two rows or more, no labels, and a last column {PRESENT} of booleans."
                )
        return self

    @property
    def is_padded(self) -> bool:
        """Whether `n_rows` is only an upper bound; see docs/specification/padding.md."""
        return self.version == 6

    @property
    def data_columns(self) -> Sequence[ColumnRecord]:
        """The columns without the one that marks padding."""
        return self.columns[:-1] if self.is_padded else self.columns

    @field_validator("name", mode="before")
    @classmethod
    def _check_name(cls, value: object) -> str:
        if not isinstance(value, str) or not 1 <= len(value) <= MAX_NAME or not is_printable(value):
            raise LedgerError(
                f"The name of a dataset must be a string of 1 to {MAX_NAME} characters, all printable.",
                todo="Choose a shorter, plainer name.",
            )
        return value

    @field_validator("depth")
    @classmethod
    def _check_depth(cls, value: int) -> int:
        if value & (value - 1):
            raise LedgerError("The depth of a dataset's grid is not a power of two.")
        return value

    @field_validator("srs_id")
    @classmethod
    def _check_srs_id(cls, value: str) -> str:
        return check_hex32(value, "The srs_id of a dataset")

    @field_validator("created")
    @classmethod
    def _check_created(cls, value: str) -> str:
        return check_time(value)

    @property
    def made_for_a_proof(self) -> bool:
        """Whether it was committed only for a proof, according to its owner."""
        return self.labels == MADE_FOR_A_PROOF

    @property
    def is_witness_table(self) -> bool:
        """Whether it holds the witness columns of a plan, whose number and types follow from the statement."""
        return self.version == 5 or (self.made_for_a_proof and compact_text(self.columns) is not None)

    def compacted(self) -> DatasetRecord:
        """The record of version 5, with another id, if its columns have a compact form; otherwise itself."""
        if compact_text(self.columns) is None:
            return self
        return self.model_copy(update={"version": 5, "columns": CompactColumns(self.columns)})

    @property
    def has_long_strings(self) -> bool:
        """Whether a column is packed into more than eight words."""
        return any("word8" in column.commitments for column in self.columns)

    @property
    def receipt_version(self) -> Literal[1, 4, 5, 6, 7]:
        """The lowest version of a receipt that can hold it: 4 also if it has packed strings."""
        if self.reading:
            return 7
        if self.is_padded or self.has_long_strings:
            return 6
        if self.source or (self.partitions and self.labels):  # the latter is an exchange
            return 5
        return 4 if any("word0" in each.commitments for each in self.columns) else self.version

    @cached_property
    def id(self) -> str:
        """The dataset id: SHA-256 of the canonical record, in hexadecimal."""
        return sha256_hex(self.canonical())
