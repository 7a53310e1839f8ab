"""Receipts: one file that holds all an offline verifier needs.

A receipt (suffix `.zkp`) carries an entry, the records of the datasets it names, the proof that the
entry is in the log, and the log's signed checkpoint. It is canonical JSON (RFC 8785) with a digest
over everything, so a damaged file is told apart from a dishonest one. Nothing in it is trusted:
the leaf is computed from the entry, ids from records, and the log's key that comes along is only a hint
until the reader finds it among the keys they know (`zkp_nb.verification.known`).
"""

from __future__ import annotations

import base64
import json
from codecs import BOM_UTF8
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, Final, Literal, NamedTuple, Self

from pydantic import Field, ValidationError, field_validator, model_validator
from pydantic_core import from_json

from zkp_nb.errors import LedgerError, ReceiptError
from zkp_nb.formats.endorsements import MAX_SIGNATURES, MAX_STAMPS, Signature, Stamp, TableSignature
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.merkle import leaf_hash, verify_inclusion
from zkp_nb.formats.note import Checkpoint, VerifierKey, check_local_name, decode_base64
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.published import PublishedValues
from zkp_nb.formats.records import (
    AssertedEntry,
    DatasetEntry,
    DatasetRecord,
    Document,
    Entry,
    PartProof,
    ProofEntry,
    canonical_json,
    canonical_object,
    check_time,
    dataset_leaf,
    first_error_text,
    sha256_hex,
    without_witness_tables,
)
from zkp_nb.util.shared_work import shared_by

SUFFIX: Final = ".zkp"
"""File name suffix of a receipt."""

MAX_RECEIPT_BYTES: Final = 4 * 1024 * 1024
"""A longer file is refused before it is read as JSON."""

VERSION: Final = 12
"""The newest receipt format. A receipt has the lowest version that can hold it; all versions up to this are read."""

_ENDORSED: Final = 3
"""The version that adds signatures and stamps."""

_PUBLISHED: Final = 6
"""The version that adds published values."""

_ADOPTED: Final = 6
"""The version that adds the signatures of adopted tables."""

_HANDED_OVER: Final = 7
"""The version that adds handover statements."""

_CORRECTED: Final = 8
"""The version in which a handover statement can be a correction, or carry accepted findings."""

_REVIEWED: Final = 9
"""The version in which a handover statement can list results."""

MAX_STEPS: Final = 64
"""Steps of one change."""

_MAX_PUBLISHED: Final = 32
_MAX_LEVELS: Final = 64
_SAY_AGAIN: Final = "Ask for the receipt again from whoever gave it to you."


def _version_for(handovers: Sequence[HandoverStatement]) -> int:
    if any(statement.left_out or statement.unaccepted for statement in handovers):
        return _REVIEWED
    return (
        _CORRECTED if any(statement.reason or statement.accepted for statement in handovers) else _HANDED_OVER
    )


class NewerReceipt(ReceiptError):
    """A receipt in a format that this release cannot check, which says nothing about its truth."""


class Inclusion(Document):
    """Place of a leaf in the tree of the receipt's checkpoint.

    Attributes:
        index: index of the leaf.
        hashes: audit path, base64, the leaf's sibling first (RFC 6962 section 2.1.1).
    """

    index: Annotated[int, Field(ge=0, le=2**53 - 1)]
    hashes: Annotated[tuple[str, ...], Field(max_length=_MAX_LEVELS)]

    @classmethod
    def of(cls, index: int, hashes: Sequence[bytes]) -> Inclusion:
        """Encodes an inclusion proof."""
        return cls(index=index, hashes=tuple(base64.b64encode(digest).decode() for digest in hashes))

    def check(self, leaf: bytes, checkpoint: Checkpoint) -> None:
        """Raise `LedgerError` unless `leaf` (its bytes) is in the checkpoint's tree at this index."""
        hashes = [decode_base64(text, "the inclusion proof") for text in self.hashes]
        verify_inclusion(self.index, checkpoint.size, leaf_hash(leaf), hashes, checkpoint.root)


class NamedDataset(Document):
    """A dataset that the entry names: its record, and where the log holds it."""

    record: DatasetRecord
    inclusion: Inclusion | None = None


class ProvenStep(Document):
    """A step before the entry's own: it produced an intermediate table that exists only for the proof."""

    entry: ProofEntry
    inclusion: Inclusion


class Written(NamedTuple):
    """The canonical JSON of a receipt's content. Hashes are over these bytes, which are long and so are
    serialized once.

    Attributes:
        entry: the entry.
        statement: its statement; empty where it has none.
        records: the record of each of the receipt's datasets; of a dataset entry, its own.
    """

    entry: bytes
    statement: bytes
    records: tuple[bytes, ...]


class ReceiptFile(Document):
    """The content of a receipt file.

    Attributes:
        version: the highest version of its entries and records; at least 3 if it has signatures or stamps.
        entry: what was logged.
        steps: the steps that produced the entry's intermediate tables, in order.
        datasets: records of exactly the datasets that the statements of steps and entry name; none for a dataset entry.
        inclusion: proof that the entry is in the log.
        checkpoint: the log's signed checkpoint, c2sp.org/tlog-checkpoint.
        ledger_key: the log's public key as a vkey; a hint.
        verification_key: the verification key of the trusted setup, base64; a convenience that counts only
            if its hash is the srs_id of the records.
        created: when the receipt was written, RFC 3339 UTC; not covered by any proof.
        signatures: of users, on the entry, its steps or its datasets.
        stamps: this or earlier checkpoints, with cosignatures or timestamps.
        table_signatures, handovers: those that came with its adopted tables.
        published: the values of the entry's output, if its owner published them. They need version 6.
        published_outputs: in place of `published`, the values of each output of an entry that `publishes_several`.
    """

    version: Literal[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12] = 1
    entry: Entry
    steps: Annotated[tuple[ProvenStep, ...], Field(max_length=MAX_STEPS)] = ()
    datasets: Annotated[tuple[NamedDataset, ...], Field(max_length=10_000)]
    inclusion: Inclusion
    checkpoint: str
    ledger_key: str
    verification_key: str | None = None
    created: str
    signatures: tuple[Signature, ...] = Field(
        default=(), max_length=MAX_SIGNATURES, exclude_if=lambda signatures: not signatures
    )
    stamps: tuple[Stamp, ...] = Field(default=(), max_length=MAX_STAMPS, exclude_if=lambda stamps: not stamps)
    table_signatures: tuple[TableSignature, ...] = Field(
        default=(), max_length=MAX_SIGNATURES, exclude_if=lambda signatures: not signatures
    )
    handovers: tuple[HandoverStatement, ...] = Field(
        default=(), max_length=MAX_SIGNATURES, exclude_if=lambda handovers: not handovers
    )
    published: PublishedValues | None = Field(default=None, exclude_if=lambda values: values is None)
    published_outputs: tuple[PublishedValues, ...] = Field(
        default=(), max_length=_MAX_PUBLISHED, exclude_if=lambda values: not values
    )

    @field_validator("created")
    @classmethod
    def _check_created(cls, value: str) -> str:
        return check_time(value)

    @field_validator("verification_key")
    @classmethod
    def _check_base64(cls, value: str | None) -> str | None:
        if value is not None:
            decode_base64(value, "the verification key")
        return value

    @model_validator(mode="after")
    def _check_version(self) -> Self:
        if self.version != self._lowest_version():
            raise LedgerError("The receipt's version is not the highest version of its entries.")
        return self

    def _lowest_version(self) -> int:
        endorsed = _ADOPTED if self.table_signatures else _ENDORSED if self.signatures or self.stamps else 1
        endorsed = _version_for(self.handovers) if self.handovers else endorsed
        records = (record.receipt_version for record in self._own_records())
        published = _PUBLISHED if self.published else 1
        return max(endorsed, published, *records, *(entry.version for entry in self.entries))

    @classmethod
    def parse(cls, data: bytes) -> ReceiptFile:
        """Read a receipt file, strictly; raises as `read`."""
        return cls.read(data)[0]

    @classmethod
    @shared_by(limit=64)
    def read(cls, data: bytes) -> tuple[ReceiptFile, Written]:
        """Read a receipt file, strictly.

        Returns:
            The receipt, and `written()`, as the file has it.

        Raises:
            ReceiptError: it is too large, damaged, incomplete, or of an unknown version.
        """
        if len(data) > MAX_RECEIPT_BYTES:
            raise ReceiptError(f"The receipt is longer than {MAX_RECEIPT_BYTES:,} bytes.", todo=_SAY_AGAIN)
        data = data.removeprefix(BOM_UTF8).removesuffix(b"\n")
        try:
            content = from_json(check_weight(data), allow_inf_nan=False)
        except ValidationError as error:
            raise ReceiptError(
                "The receipt is malformed.", why=first_error_text(error), todo=_SAY_AGAIN
            ) from None
        except ValueError, RecursionError:
            raise ReceiptError(
                "The file is damaged, or it is no receipt.", why="It is not JSON.", todo=_SAY_AGAIN
            ) from None
        if isinstance(content, dict) and ("slip" in content or content.get("kind") == "method"):
            kind, verb = ("slip", "check") if "slip" in content else ("method", "show")
            raise ReceiptError(f"The file is a {kind}, not a receipt.", todo=f"Run `zkp {kind} {verb} FILE`.")
        if not isinstance(content, dict) or "version" not in content or "entry" not in content:
            raise ReceiptError("The file is damaged, or it is no receipt.", todo=_SAY_AGAIN)
        version = content["version"]
        if type(version) is not int or version < 1:
            raise ReceiptError("The receipt is malformed.", why="Its version is not valid.", todo=_SAY_AGAIN)
        if version > VERSION:
            raise NewerReceipt(
                f"The receipt has a newer format than this version of zkp-nb, which reads versions 1 to {VERSION}.",
                why="It was not checked, and may well be valid.",
                todo="Upgrade zkp-nb, then try again.",
            )
        digest = content.pop("digest", None)
        try:
            members, written = _canonical_members(content)
            del content  # The garbage collector would scan it throughout the next two parses.
            canonical = canonical_object(members)
            in_form = canonical_object(members | {"digest": canonical_json(digest)}) == data
            if digest != sha256_hex(canonical) or not (in_form or _has_unique_keys(data)):
                raise ReceiptError(
                    "The receipt is damaged.", why="Its content and its digest do not agree.", todo=_SAY_AGAIN
                )
            file = cls.model_validate_json(canonical)
            return file, written if file._has_no_defaulted_fields() else file.written()
        except ValidationError as error:
            why = first_error_text(error)
            raise ReceiptError("The receipt is malformed.", why=why, todo=_SAY_AGAIN) from None
        except LedgerError as error:
            why = str(error)
            raise ReceiptError("The receipt is malformed.", why=why, todo=_SAY_AGAIN) from None

    def to_bytes(self) -> bytes:
        """The file's bytes, canonical JSON with a final newline."""
        members = {name: canonical_json(value) for name, value in self.model_dump(mode="json").items()}
        digest = sha256_hex(canonical_object(members))
        return canonical_object(members | {"digest": canonical_json(digest)}) + b"\n"

    def written(self) -> Written:
        """The canonical JSON of the receipt's content."""
        return _canonical_members(self.model_dump(mode="json", include={"entry", "datasets"}))[1]

    def _has_no_defaulted_fields(self) -> bool:
        """Whether everything that is hashed was in the file as it is here, with no defaults filled in."""
        records = [dataset.record for dataset in self.datasets]
        if isinstance(self.entry, DatasetEntry):
            records.append(self.entry.record)
        nested = {"parts", "partitions", "unordered"}  # Documents that have these are serialized again.
        return all(
            document.model_fields_set == type(document).model_fields.keys() - nested
            for document in (self.entry, *records)
        )

    @property
    def entries(self) -> tuple[DatasetEntry | ProofEntry | AssertedEntry, ...]:
        """The entry, after the steps that came before it."""
        return (*(step.entry for step in self.steps), self.entry)

    @property
    def proofs(self) -> tuple[bytes, ...]:
        """The proofs of all entries' statements, without their type proofs."""
        return tuple(proof for each in self._entries_and_parts() for proof in each.proof_bytes())

    def _entries_and_parts(self) -> list[ProofEntry | PartProof]:
        entries = (entry for entry in self.entries if isinstance(entry, ProofEntry))
        proven: list[ProofEntry | PartProof] = []
        for entry in entries:
            proven += [*entry.parts, entry]
        return proven

    @property
    def type_proofs(self) -> tuple[bytes, ...]:
        """The proofs of column types that the entries carry, each once."""
        carried = (each for entry in self._entries_and_parts() for each in entry.type_proofs)
        return tuple(dict.fromkeys(proof for each in carried for proof in each.proof_bytes()))

    @property
    def ledger_id(self) -> str:
        """Name of the log: the context that its proofs are bound to."""
        return self.checkpoint.partition("\n")[0]

    @property
    def spoken_of(self) -> set[str]:
        """Ids of the datasets that its sentences name. Witness tables are excluded: the prover can name
        and fill them freely.
        """
        roles = (role for entry in self.entries for role in entry.named().items())
        return {dataset for role, ids in roles if role != "witnesses" for dataset in ids}

    @property
    def setups(self) -> set[str]:
        """The `srs_id` of each trusted setup under which a dataset of the receipt is committed."""
        return {record.srs_id for record in self._own_records()}

    def with_key(self, verification_key: bytes) -> ReceiptFile:
        """A copy with the verification key of its trusted setup, if it came without one."""
        if self.verification_key is not None:
            return self
        return self.model_copy(update={"verification_key": base64.b64encode(verification_key).decode()})

    def values_by_table(self) -> dict[str, PublishedValues]:
        """The values that it publishes, by the ids of the entry's outputs. They are not verified here.

        Raises:
            ReceiptError: they are not one table for each output.
        """
        outputs = self.entry.named()["outputs"] if isinstance(self.entry, ProofEntry) else ()
        if self.published_outputs:
            is_allowed = isinstance(self.entry, ProofEntry) and self.entry.publishes_several
            if not is_allowed or self.published or self.steps or len(self.published_outputs) != len(outputs):
                raise ReceiptError(
                    "The receipt does not hold the values of exactly the tables that it proves."
                )
            return dict(zip(outputs, self.published_outputs, strict=True))
        if self.published and len(outputs) != 1:
            raise ReceiptError("The receipt holds values, but does not prove exactly one table.")
        return {outputs[0]: self.published} if self.published else {}

    def with_values(self, values: PublishedValues | None) -> ReceiptFile:
        """A copy that publishes these values, or none. They are not checked."""
        copy = self.model_copy(update={"published": values})
        return copy.model_copy(update={"version": copy._lowest_version()})

    def with_output_values(self, values: Sequence[PublishedValues]) -> ReceiptFile:
        """A copy with these `published_outputs`. They are not checked."""
        return self.model_copy(update={"published_outputs": tuple(values)})

    def endorsed(self, signatures: Sequence[Signature] = (), stamps: Sequence[Stamp] = ()) -> ReceiptFile:
        """The receipt with these signatures and stamps in addition to its own. They are not checked.

        Raises:
            ReceiptError: they are too many.
        """
        if not signatures and not stamps:
            return self
        all_signatures = tuple(dict.fromkeys((*self.signatures, *signatures)))
        all_stamps = tuple(dict.fromkeys((*self.stamps, *stamps)))
        if len(all_signatures) > MAX_SIGNATURES or len(all_stamps) > MAX_STAMPS:
            raise ReceiptError(
                f"A receipt holds at most {MAX_SIGNATURES:,} signatures and {MAX_STAMPS} stamps."
            )
        version = max(self.version, _ENDORSED)
        return self.model_copy(
            update={"signatures": all_signatures, "stamps": all_stamps, "version": version}
        )

    def with_table_signatures(self, signatures: Sequence[TableSignature]) -> ReceiptFile:
        """The receipt with these in addition to its own, as far as they fit. They are not checked."""
        if not signatures:
            return self
        merged = tuple(dict.fromkeys((*self.table_signatures, *signatures)))[:MAX_SIGNATURES]
        return self.model_copy(update={"table_signatures": merged, "version": max(self.version, _ADOPTED)})

    def with_handovers(self, statements: Sequence[HandoverStatement]) -> ReceiptFile:
        """The receipt with these in addition to its own, as far as they fit. They are not checked."""
        if not statements:
            return self
        merged = tuple(dict.fromkeys((*self.handovers, *statements)))[:MAX_SIGNATURES]
        return self.model_copy(
            update={"handovers": merged, "version": max(self.version, _version_for(merged))}
        )

    def _without_handovers(self) -> ReceiptFile:
        bare = self.model_copy(update={"handovers": ()})
        return bare.model_copy(update={"version": bare._lowest_version()})

    def handovers_of(self, dataset: str) -> list[HandoverStatement]:
        """The handover statements on a table."""
        return [statement for statement in self.handovers if statement.dataset == dataset]

    def signatures_on(self, dataset: str) -> list[TableSignature]:
        """The signatures on a table's record: those that came with it, then those made in this log."""
        indices = {
            index
            for index, entry in self.leaves().items()
            if isinstance(entry, DatasetEntry) and entry.record.id == dataset
        }
        return [signed for signed in self.table_signatures if signed.dataset == dataset] + [
            TableSignature(dataset=dataset, log=self.ledger_id, key=signed.key, signature=signed.signature)
            for signed in self.signatures
            if signed.index in indices
        ]

    def leaves(self) -> dict[int, DatasetEntry | ProofEntry | AssertedEntry]:
        """The entries that it shows to be in the log, by index: its own, then its datasets, then its steps."""
        entries = {self.inclusion.index: self.entry}
        for dataset in self.datasets:
            if dataset.inclusion is not None:
                entries[dataset.inclusion.index] = DatasetEntry(record=dataset.record)
        return entries | {step.inclusion.index: step.entry for step in self.steps}

    def records(self) -> dict[str, DatasetRecord]:
        """Dataset id, computed from the record, to the record."""
        return {record.id: record for record in self._own_records()}

    def shown_records(self) -> list[DatasetRecord]:
        """The records to show to people; see `without_witness_tables`."""
        return [*without_witness_tables(self.entries, self.records()).values()]

    def _records_by_id(self, written: Written) -> dict[str, DatasetRecord]:
        own = self._own_records()
        return {sha256_hex(data): record for data, record in zip(written.records, own, strict=True)}

    def _own_records(self) -> list[DatasetRecord]:
        entry = self.entry
        return [entry.record] if isinstance(entry, DatasetEntry) else [each.record for each in self.datasets]

    def verify_inclusion(self, written: Written | None = None) -> tuple[Checkpoint, dict[str, DatasetRecord]]:
        """Check everything that needs no knowledge of proofs.

        The checkpoint is signed by the key that the receipt names, the entry is in its tree, the records are
        exactly those that the entry names, each record that comes with an inclusion proof is in the log, and
        an included verification key is that of their trusted setup. Its signatures verify, and its stamps are of
        the same history. Whether the reader knows the log's key is
        checked separately (`KnownLogs.knows(receipt.ledger_key)`).

        Args:
            written: the result of `written()`, if the caller has it from reading the file.

        Returns:
            What the checkpoint says, and `records()`.

        Raises:
            ReceiptError: one of these does not hold; the sentence says which.
        """
        try:
            key = VerifierKey.parse(self.ledger_key)
            check_local_name(key)
            checkpoint = Checkpoint.open(self.checkpoint.encode(), key)
        except LedgerError as error:
            raise ReceiptError("The checkpoint in the receipt does not hold.", why=str(error)) from None
        written = written or self.written()
        self._check_inclusion(self.inclusion, self.entry.leaf(written.entry), checkpoint, "The entry")
        records = self._records_by_id(written)
        self._check_datasets(checkpoint, records, written)
        self._check_steps(checkpoint, records)
        self._check_verification_key(records)
        self._check_endorsements(key, checkpoint)
        return checkpoint, records

    def _check_endorsements(self, key: VerifierKey, checkpoint: Checkpoint) -> None:
        leaves = self.leaves() if self.signatures else {}
        try:
            for signed in self.signatures:
                if signed.index not in leaves:
                    raise LedgerError(f"A signature is on entry {signed.index}, which the receipt lacks.")
                signed.check(checkpoint.origin, leaves[signed.index].leaf())
            records = self.records() if self.table_signatures or self.handovers else {}
            for signature in self.table_signatures:
                signature.check(records)
            for statement in self.handovers:
                statement.check(records)
            for stamp in self.stamps:
                stamp.check(key, checkpoint)
        except LedgerError as error:
            raise ReceiptError("A signature or stamp in the receipt is invalid.", why=str(error)) from None

    def _check_steps(self, checkpoint: Checkpoint, records: Mapping[str, DatasetRecord]) -> None:
        """Checks that every step is in the log and produces an input of a later step or the entry, and
        that none is missing.
        """
        wanted = set(self.entry.named().get("inputs", ()))
        for step in reversed(self.steps):
            self._check_inclusion(step.inclusion, step.entry.leaf(), checkpoint, "A step before the entry")
            named = step.entry.named()
            if wanted.isdisjoint(named["outputs"]):
                raise ReceiptError("A step in the receipt does not lead to its entry.", todo=_SAY_AGAIN)
            wanted = (wanted - set(named["outputs"])) | set(named["inputs"])
        if any(records[dataset].made_for_a_proof for dataset in wanted):
            raise ReceiptError(
                "The receipt does not show where its entry starts from.",
                why="A step that made a table in between is missing.",
                todo=_SAY_AGAIN,
            )

    def _check_datasets(
        self, checkpoint: Checkpoint, records: Mapping[str, DatasetRecord], written: Written
    ) -> None:
        named = {dataset for entry in self.entries for ids in entry.named().values() for dataset in ids}
        missing, surplus = named - set(records), set(records) - named
        if missing or surplus:
            raise ReceiptError(
                "The dataset records in the receipt are not those that the entry names.",
                why=f"{len(missing)} missing or altered, {len(surplus)} not named.",
            )
        if len(self.datasets) != (0 if isinstance(self.entry, DatasetEntry) else len(records)):
            raise ReceiptError("The receipt holds a dataset record twice.")
        for dataset, record in zip(self.datasets, written.records, strict=False):
            if dataset.inclusion is not None:
                leaf = dataset_leaf(record)
                self._check_inclusion(
                    dataset.inclusion, leaf, checkpoint, f"The dataset {dataset.record.name}"
                )

    def _check_verification_key(self, records: Mapping[str, DatasetRecord]) -> None:
        if self.verification_key is None:
            return
        srs_id = sha256_hex(decode_base64(self.verification_key, "the verification key"))
        if any(record.srs_id != srs_id for record in records.values()):
            raise ReceiptError(
                "The verification key in the receipt is not that of the setup that its datasets name.",
                why="Its hash is not their srs_id.",
            )

    def _check_inclusion(self, inclusion: Inclusion, leaf: bytes, checkpoint: Checkpoint, what: str) -> None:
        try:
            inclusion.check(leaf, checkpoint)
        except LedgerError as error:
            raise ReceiptError(f"{what} is not shown to be in the log.", why=str(error)) from None


def _canonical_members(content: Mapping[str, Any]) -> tuple[dict[str, bytes], Written]:
    """Canonical JSON of a document's members and of their hashed parts; an invalid receipt is rejected later."""
    own, datasets = content["entry"], content.get("datasets")
    is_dataset = isinstance(own, dict) and "record" in own
    entry, part = _json_of_whole_and_member(own, "record" if is_dataset else "statement")
    listed = (
        [_json_of_whole_and_member(each, "record") for each in datasets] if isinstance(datasets, list) else []
    )
    members = {
        name: canonical_json(value) for name, value in content.items() if name not in ("entry", "datasets")
    }
    members["entry"] = entry
    if isinstance(datasets, list):
        members["datasets"] = b"[" + b",".join(whole for whole, _ in listed) + b"]"
    elif "datasets" in content:
        members["datasets"] = canonical_json(datasets)
    if is_dataset:
        return members, Written(entry, b"", (part,))
    return members, Written(entry, part, tuple(record for _, record in listed))


def _json_of_whole_and_member(value: object, name: str) -> tuple[bytes, bytes]:
    """Canonical JSON of a value and, where it is an object, of its member of that name."""
    if not isinstance(value, dict) or name not in value:
        return canonical_json(value), b""
    members = {each: canonical_json(member) for each, member in value.items()}
    return canonical_object(members), members[name]


def _has_unique_keys(data: bytes) -> bool:
    """Whether no JSON object has a duplicate key; parsers differ in which of the values they take."""
    once = True

    def check_keys(members: list[tuple[str, object]]) -> None:
        nonlocal once
        once &= len(dict(members)) == len(members)

    json.loads(data, object_pairs_hook=check_keys)
    return once
