"""The entries of a log, as canonical JSON. It also exports the dataset records that they hold.

Every document has exactly one serialization (RFC 8785), so its hash identifies it: a dataset's id is the
SHA-256 of its record, and a leaf of the log is the bytes of its entry. The ledger reads only which datasets a
statement names; what it claims is left to the verifier.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import Annotated, Any, Final, Literal, Self

from pydantic import (
    Field,
    JsonValue,
    field_validator,
    model_validator,
)

from zkp_nb.errors import LedgerError
from zkp_nb.formats.canonical import SAFE_INTEGER as SAFE_INTEGER
from zkp_nb.formats.canonical import canonical_json as canonical_json
from zkp_nb.formats.canonical import canonical_object as canonical_object
from zkp_nb.formats.canonical import is_canonical_json_of as is_canonical_json_of
from zkp_nb.formats.columns import COMMITMENT_PARTS as COMMITMENT_PARTS
from zkp_nb.formats.columns import ColumnRecord as ColumnRecord
from zkp_nb.formats.datasets import MADE_FOR_A_PROOF as MADE_FOR_A_PROOF
from zkp_nb.formats.datasets import MAX_NAME as MAX_NAME
from zkp_nb.formats.datasets import DatasetRecord as DatasetRecord
from zkp_nb.formats.datasets import TableVersion as TableVersion
from zkp_nb.formats.documents import Document as Document
from zkp_nb.formats.documents import Frozen as Frozen
from zkp_nb.formats.documents import check_hex32 as check_hex32
from zkp_nb.formats.documents import check_time as check_time
from zkp_nb.formats.documents import first_error_text as first_error_text
from zkp_nb.formats.documents import is_printable as is_printable
from zkp_nb.formats.documents import sha256_hex as sha256_hex
from zkp_nb.formats.documents import utc_now as utc_now
from zkp_nb.formats.note import NoteError, decode_base64

MAX_LEAF_BYTES: Final = 65_535
"""Longest leaf: the length prefix of a leaf in c2sp.org/tlog-tiles has 16 bits."""

MAX_LARGE_ENTRY_BYTES: Final = 2 * 1024 * 1024
"""Longest entry of a plan without its proofs, from version 7 on. Before that, it must fit a leaf."""

ROLES: Final = ("inputs", "outputs", "witnesses")
"""Lists of a statement that name datasets."""


class UnreadableEntry(LedgerError):
    """An entry of a log is not of a form that this version knows."""

    def __init__(self, what: str = "An entry of the log cannot be read.", *, why: str = "") -> None:
        super().__init__(what, why=why, todo="A newer version may have written it: upgrade zkp-nb.")


def named_datasets(statement: Mapping[str, Any]) -> dict[str, tuple[str, ...]]:
    """The ids of the datasets that a statement names, by role.

    Raises:
        LedgerError: the statement is not of the form every statement has.
    """
    if not isinstance(statement.get("version"), int) or not isinstance(statement.get("kind"), str):
        raise LedgerError("The statement lacks a version or a kind.")
    named = {}
    for role in ROLES:
        ids = statement.get(role, [])
        if not isinstance(ids, (list, tuple)) or not all(isinstance(each, str) for each in ids):
            raise LedgerError(f"The {role} of a statement must be a list of dataset ids.")
        named[role] = tuple(check_hex32(each, "A dataset id in a statement") for each in ids)
    if not any(named.values()):
        raise LedgerError("A statement must name at least one dataset; this one names none.")
    return named


class _Entry(Document):
    """Base of entries. Each has the lowest version that can hold it, so old readers take what they can."""

    version: Literal[1, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12] = 1

    def named(self) -> dict[str, tuple[str, ...]]:
        """The ids of the datasets that this entry names, by role."""
        raise NotImplementedError

    def leaf(self, canonical: bytes | None = None) -> bytes:
        """The leaf of the log: canonical JSON, at most 65,535 bytes.

        Args:
            canonical: `canonical()`, where it is known.

        Raises:
            LedgerError: the entry is larger than a leaf may be.
        """
        leaf = canonical or self.canonical()
        if len(leaf) > MAX_LEAF_BYTES:
            raise LedgerError(
                f"The entry takes {len(leaf):,} bytes; a log holds at most {MAX_LEAF_BYTES:,} in one entry.",
                todo="Claim less in one statement.",
            )
        return leaf


class DatasetEntry(_Entry):
    """A dataset was committed."""

    version: Literal[1] = 1
    kind: Literal["dataset"] = "dataset"
    record: DatasetRecord

    def named(self) -> dict[str, tuple[str, ...]]:
        """The dataset itself, under the role "dataset"."""
        return {"dataset": (self.record.id,)}

    def leaf(self, canonical: bytes | None = None) -> bytes:
        """The leaf: the record itself, or its hash where it is too wide for a leaf."""
        leaf = canonical or self.canonical()
        return leaf if len(leaf) <= MAX_LEAF_BYTES else _hashed_leaf(self.record.id)


class HashedDatasetLeaf(Document):
    """Leaf of a dataset whose record is kept beside the log."""

    version: Literal[1] = 1
    kind: Literal["dataset-hash"] = "dataset-hash"
    record_sha256: str

    @field_validator("record_sha256")
    @classmethod
    def _check_hash(cls, value: str) -> str:
        return check_hex32(value, "The hash of a record")


class HashedProofLeaf(Document):
    """Leaf of a proof entry that is kept beside the log, as its type proofs make it too large for a leaf."""

    version: Literal[2] = 2
    kind: Literal["proof-hash"] = "proof-hash"
    entry_sha256: str

    @field_validator("entry_sha256")
    @classmethod
    def _check_hash(cls, value: str) -> str:
        return check_hex32(value, "The hash of an entry")


def dataset_leaf(record: bytes) -> bytes:
    """The leaf of a dataset, given the canonical bytes of its record."""
    leaf = canonical_object({"kind": b'"dataset"', "record": record, "version": b"1"})
    return leaf if len(leaf) <= MAX_LEAF_BYTES else _hashed_leaf(sha256_hex(record))


def _hashed_leaf(dataset: str) -> bytes:
    return HashedDatasetLeaf(record_sha256=dataset).canonical()


class _Claim(_Entry):
    statement: dict[str, JsonValue]

    @field_validator("statement")
    @classmethod
    def _check_statement(cls, value: dict[str, JsonValue]) -> dict[str, JsonValue]:
        named_datasets(value)
        return value

    def named(self) -> dict[str, tuple[str, ...]]:
        """The datasets that the statement names, by role."""
        return named_datasets(self.statement)


class Layout(Frozen):
    """How the program of one proof is put together (specification, statements: packing).

    Attributes:
        tasks: the numbers of the statement's tasks that it proves, in order.
        limb_bits: the limb width of range checks.
        helpers: how many fractions each helper sums.
        span: in place of `tasks`, the first of consecutive tasks and the one after the last; from version 5 on.
    """

    tasks: tuple[int, ...]
    limb_bits: int
    helpers: tuple[int, ...]
    span: tuple[int, int] | None = Field(default=None, exclude_if=lambda span: span is None)

    @classmethod
    def of(cls, tasks: Sequence[int], limb_bits: int, helpers: Sequence[int]) -> Layout:
        """The shortest form of a layout."""
        if [*tasks] == [*range(tasks[0], tasks[-1] + 1)]:
            return cls(tasks=(), limb_bits=limb_bits, helpers=(*helpers,), span=(tasks[0], tasks[-1] + 1))
        return cls(tasks=(*tasks,), limb_bits=limb_bits, helpers=(*helpers,))

    @property
    def task_numbers(self) -> Sequence[int]:
        """Its tasks in either form."""
        return range(*self.span) if self.span else self.tasks


class Proven(Frozen):
    """A statement with its proofs.

    Attributes:
        statement: the claim, opaque except for the datasets it names.
        proofs: one or more proofs, base64.
        layouts: one for each proof; verifiers reject an entry without them.
    """

    statement: dict[str, JsonValue]
    proofs: Annotated[tuple[str, ...], Field(min_length=1)]
    # A log that holds entries without layouts stays readable: their hashes are of documents that name none.
    layouts: tuple[Layout, ...] = Field(default=(), exclude_if=lambda layouts: not layouts)

    @field_validator("proofs")
    @classmethod
    def _check_base64(cls, value: tuple[str, ...]) -> tuple[str, ...]:
        for proof in value:
            _decode_proof(proof)
        return value

    def proof_bytes(self) -> tuple[bytes, ...]:
        """The proofs, decoded."""
        return self._decoded_proofs

    @cached_property
    def _decoded_proofs(self) -> tuple[bytes, ...]:
        return tuple(map(_decode_proof, self.proofs))


class TypeProof(Proven):
    """A proof that some columns of one table hold values of their types."""


class PartProof(Proven):
    """One part of a proof about a partitioned dataset.

    Attributes:
        records: of its own witness tables, which are not in the log.
    """

    type_proofs: tuple[TypeProof, ...]
    records: tuple[DatasetRecord, ...]


def has_compact_records(parts: Iterable[PartProof]) -> bool:
    """Whether some parts need format version 5 for their records."""
    return any(record.version == 5 for part in parts for record in part.records)


class ProofEntry(_Claim, Proven):
    """A statement with its proofs, as the log holds it.

    Attributes:
        prover: name and version of the software that made them.
        type_proofs: of the columns whose types the statement relies on; not in version 1.
        parts: of a statement about partitioned datasets; from version 4 on.
        unordered: ids of inputs whose row order the statement reads, although the steps that made them leave it open.
            It is the prover's word, and can only lower the grade; from version 5 on.
    """

    kind: Literal["proof"] = "proof"
    prover: str
    type_proofs: tuple[TypeProof, ...] = Field(default=(), exclude_if=lambda proofs: not proofs)
    parts: tuple[PartProof, ...] = Field(default=(), exclude_if=lambda parts: not parts)
    unordered: tuple[str, ...] = Field(default=(), exclude_if=lambda tables: not tables)

    @property
    def needs_values(self) -> bool:
        """Whether its statement holds only with the published values of its output, which no log has."""
        kind, parameters = self.statement.get("kind"), self.statement.get("parameters")
        if kind == "plan":
            return isinstance(parameters, dict) and "published_order" in parameters
        return self.publishes_several

    @property
    def publishes_several(self) -> bool:
        """Whether it proves several plans together, and needs the values of all their outputs."""
        parameters = self.statement.get("parameters")
        return (
            self.statement.get("kind") == "all" and isinstance(parameters, dict) and "publishes" in parameters
        )

    @model_validator(mode="after")
    def _check_version(self) -> Self:
        if self.parts and self.version < 4:
            raise LedgerError("A proof entry with parts has version 4 or later.")
        if self.version < 5 and has_compact_records(self.parts):
            raise LedgerError("A proof entry whose parts carry records of version 5 has that version.")
        if self.unordered and (self.version < 5 or not {*self.unordered} <= {*self.named()["inputs"]}):
            raise LedgerError("A proof entry calls only its inputs unordered, and only from version 5 on.")
        # Later versions depend on the statement, so the verifier checks them.
        if self.version < 4 and (self.version == 2) != bool(self.type_proofs):
            raise LedgerError(
                "A proof entry has version 2 if it carries type proofs, and version 1 otherwise."
            )
        return self

    @field_validator("statement")
    @classmethod
    def _check_not_asserted(cls, value: dict[str, JsonValue]) -> dict[str, JsonValue]:
        if value.get("kind") == "asserted":
            raise LedgerError("An asserted change has no proof; it cannot be logged as one.")
        return value

    def leaf(self, canonical: bytes | None = None) -> bytes:
        """The leaf: the entry itself, or its hash where only type proofs, parts or a plan are too large."""
        leaf = canonical or self.canonical()
        parameters = self.statement.get("parameters")
        is_plan = (
            self.publishes_several
            or self.statement.get("kind") in ("plan", "trained")
            or (isinstance(parameters, dict) and "plan" in parameters)
        )
        if len(leaf) <= MAX_LEAF_BYTES or not (self.type_proofs or self.parts or is_plan):
            return super().leaf(leaf)
        beside = ["type_proofs", "parts", *(["proofs", "layouts"] if is_plan else [])]
        rest = self.model_copy(update=dict.fromkeys(beside, ()))
        if not (is_plan and self.version > 6 and len(rest.canonical()) <= MAX_LARGE_ENTRY_BYTES):
            _Claim.leaf(rest)  # the limit holds for the rest
        return HashedProofLeaf(entry_sha256=sha256_hex(leaf)).canonical()


class AssertedEntry(_Claim):
    """A change that somebody claims without proof.

    Attributes:
        statement: of kind "asserted".
        reason: why there is no proof, in words.
        code: the shape of the code that is said to have made the change, with its literals masked; may be empty.
        code_hash: salted SHA-256 of the full source, which stays in the owner's vault; empty where there is none.
    """

    kind: Literal["asserted"] = "asserted"
    reason: str
    code: str = ""
    # Absent from entries that have none, so that they hash as they always did.
    code_hash: Annotated[str, Field(pattern=r"^([0-9a-f]{64})?$")] = Field(
        default="", exclude_if=lambda digest: not digest
    )

    @model_validator(mode="after")
    def _check_version(self) -> Self:
        if self.version != (2 if self.code_hash else 1):
            raise LedgerError(
                "An asserted entry has version 2 if it carries a code hash, and version 1 otherwise."
            )
        return self

    @field_validator("statement")
    @classmethod
    def _check_asserted(cls, value: dict[str, JsonValue]) -> dict[str, JsonValue]:
        if value.get("kind") != "asserted":
            raise LedgerError('A claim without proof must be a statement of kind "asserted".')
        return value


Entry = Annotated[DatasetEntry | ProofEntry | AssertedEntry, Field(discriminator="kind")]
"""Any entry that a client can submit, and that a receipt can hold."""


def without_witness_tables(
    entries: Iterable[object], records: Mapping[str, DatasetRecord]
) -> dict[str, DatasetRecord]:
    """The records to show to people: all but the witness tables of plans, which follow from the statements."""
    roles = [entry.named() for entry in entries if isinstance(entry, _Claim)]
    witnesses = {dataset for named in roles for dataset in named["witnesses"]}
    witnesses -= {dataset for named in roles for dataset in (*named["inputs"], *named["outputs"])}
    return {
        key: record for key, record in records.items() if not (key in witnesses and record.is_witness_table)
    }


def _decode_proof(encoded: str) -> bytes:
    try:
        return decode_base64(encoded, "a proof")
    except NoteError as error:
        raise LedgerError(error.what) from None
