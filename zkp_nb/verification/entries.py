"""Verifying proof entries: their proofs, their type proofs, and that their numbers cannot overflow."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence, Sized
from typing import Final, Literal

from zkp_nb.circuits.overflow import check_no_overflow
from zkp_nb.circuits.programs.usage import Properties
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.type_safety import assumption_text, coverage, type_statement
from zkp_nb.circuits.wording import count_of, names_of
from zkp_nb.errors import ProofRejected, SetupError, StatementError
from zkp_nb.formats.receipt import ReceiptFile, Written
from zkp_nb.formats.records import (
    DatasetRecord,
    PartProof,
    ProofEntry,
    Proven,
    TypeProof,
    canonical_json,
    has_compact_records,
)
from zkp_nb.srs import srs_id_of
from zkp_nb.verification.edges import order_edges, read_edges
from zkp_nb.verification.verifiers import Claim, Verifier, verify_all

_MAX_REMEMBERED: Final = 100_000

_logged_type_proofs: Final[set[bytes]] = set()
"""Digests of the type proofs that `verify_entry` has accepted: later entries about a table carry the same ones."""


def verify_entry(
    entry: ProofEntry,
    records: Mapping[str, DatasetRecord],
    verification_key: bytes,
    context: str,
    verifier: Verifier = "auto",
) -> str:
    """Checks every proof of an entry against the statement it is for.

    Args:
        entry: statement and proofs.
        records: every dataset that the statement names, by id; the ids are recomputed.
        verification_key: encoding of the set-up's key; must hash to the records' `srs_id`.
        context: id of the ledger that the proofs are bound to.

    Returns:
        The statement's sentence. If the entry `needs_values`, it holds only once `verify` has checked those.

    Raises:
        ProofRejected: a proof, or the number of them, is wrong, or an entry after version 1 lacks a type proof.
        StatementError: the statement is malformed or does not fit its tables.
        SetupError: the verification key is not the one that the records name.
    """
    if any(record.id != name for name, record in records.items()):
        raise StatementError("A dataset record does not hash to the id under which the statement names it.")
    if len(_logged_type_proofs) > _MAX_REMEMBERED:
        _logged_type_proofs.clear()
    return _verify_entry(entry, records, verification_key, context, verifier, _logged_type_proofs)[0]


def entry_version(
    statement: Statement, type_proofs: Sized, unordered: Sized, parts: Sequence[PartProof] = ()
) -> Literal[1, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12]:
    """The lowest format version of an entry that can hold these."""
    versions = {statement.format_version, *(parse(part.statement).format_version for part in parts)}
    if max(versions) > 5:
        return max(versions)
    if 5 in versions or unordered or has_compact_records(parts):
        return 5
    return 2 if type_proofs and statement.format_version == 1 else statement.format_version


def verify_without_type_proofs(
    entry: ProofEntry, records: Mapping[str, DatasetRecord], verification_key: bytes, context: str
) -> None:
    """Checks only the statement's own proofs, for a prover that has yet to add the type proofs."""
    _verify_proofs(entry, parse(entry.statement), records, verification_key, context, "auto")


def _verify_entry(
    entry: ProofEntry,
    records: Mapping[str, DatasetRecord],
    verification_key: bytes,
    context: str,
    verifier: Verifier,
    verified: set[bytes],
    written: bytes = b"",
) -> tuple[str, Properties]:
    """As `verify_entry`, for records whose ids were computed from them.

    Args:
        verified: digests of the type proofs that need no second check; those of this entry are added.
        written: the statement's canonical JSON, where it is known.

    Returns:
        The sentence, and the column types that the entry assumes.
    """
    statement = parse(entry.statement, written)
    if entry.version != entry_version(statement, entry.type_proofs, entry.unordered, entry.parts):
        raise ProofRejected("The entry's format version is not that of its statement.")
    srs_id = srs_id_of(verification_key)
    if any(record.srs_id != srs_id for record in records.values()):
        raise SetupError("A dataset was committed under another setup than the verification key at hand.")
    parts = _parse_partition_proofs(entry, statement, records)
    nested = [
        *statement.parts,
        getattr(statement, "claim", None),
        *(part for _, own, _ in parts for part in own.parts),
    ]
    if not entry.needs_values and any(getattr(claim, "published_order", 0) for claim in nested):
        raise StatementError("Only a plan with an entry of its own can leave its order to published values.")
    for part, own, named in parts:
        _verify_with_types(part, own, named, verification_key, context, verifier, verified)
    assumed = _verify_with_types(entry, statement, records, verification_key, context, verifier, verified)
    return sentence_with_notes(statement, records), assumed


def _parse_partition_proofs(
    entry: ProofEntry, statement: Statement, records: Mapping[str, DatasetRecord]
) -> list[tuple[PartProof, Statement, Mapping[str, DatasetRecord]]]:
    """The parts of an entry about partitioned datasets, each with its statement and the records that it may name.

    Raises:
        StatementError: they are not those that prove the entry's statement.
    """
    if any(part.about_partitions for part in statement.parts):
        raise StatementError("A statement about partitions is not valid in this place.")
    if statement.kind != "partitioned":
        if entry.parts:
            raise StatementError("The entry has parts, and its statement takes none.")
        if any(getattr(part, "decimals", ()) for part in statement.parts):
            raise StatementError("Only a fact about a partitioned dataset can round its floats itself.")
        return []
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.circuits.partitions.statement import Partitioned

    assert isinstance(statement, Partitioned)
    statements = [parse(each.statement) for each in entry.parts]
    statement.check_parts(statements, records)
    known = {**records, **{each.id: each for record in records.values() for each in record.partitions}}
    parts: list[tuple[PartProof, Statement, Mapping[str, DatasetRecord]]] = []
    for part, own in zip(entry.parts, statements, strict=True):
        if [each.id for each in part.records] != [each for each in own.witnesses if each not in records]:
            raise StatementError("A part of the proof does not carry the records of its witness tables.")
        parts.append((part, own, known | {each.id: each for each in part.records}))
    return parts


def _verify_with_types(
    entry: ProofEntry | PartProof,
    statement: Statement,
    records: Mapping[str, DatasetRecord],
    verification_key: bytes,
    context: str,
    verifier: Verifier,
    verified: set[bytes],
) -> Properties:
    """Checks the proofs of one statement and its type proofs, and returns the column types that it assumes."""
    _verify_proofs(entry, statement, records, verification_key, context, verifier)
    srs_id = srs_id_of(verification_key) if entry.type_proofs else ""
    for proof in entry.type_proofs:
        about_types = type_statement(proof, statement)
        if (digest := _type_proof_digest(proof, srs_id, context, verifier)) not in verified:
            _verify_proofs(proof, about_types, records, verification_key, context, verifier)
            verified.add(digest)
    assumed = coverage(entry, statement, records).assumed
    is_first_version = isinstance(entry, ProofEntry) and entry.version == 1
    # No release wrote a plan without its type proofs, and its intervals are worthless without them.
    if assumed and (not is_first_version or any(each.is_plan for each in statement.parts)):
        raise ProofRejected(
            "The entry lacks a type proof that its statement needs.",
            why=f"It would assume this: {assumption_text(next(iter(assumed)), records, names_of(records))}",
        )
    if assumed:
        from zkp_nb.legacy.assumed_types import check_results

        check_results(statement, records)
    else:
        check_no_overflow(statement, records)
    return assumed


def _type_proof_digest(proof: TypeProof, srs_id: str, context: str, verifier: Verifier) -> bytes:
    """Covers all that the verification depends on: the proof's statement names its record by hash."""
    return hashlib.sha256(canonical_json([proof.model_dump(mode="json"), srs_id, context, verifier])).digest()


def _verify_proofs(
    proven: Proven,
    statement: Statement,
    records: Mapping[str, DatasetRecord],
    verification_key: bytes,
    context: str,
    verifier: Verifier,
) -> None:
    proofs = proven.proof_bytes()
    # Without layouts a verifier would search for them, for as long as a forger's statement likes.
    if len(proofs) != len(proven.layouts):
        raise ProofRejected(
            f"The entry holds {count_of(len(proofs), 'proof')} and {count_of(len(proven.layouts), 'layout')}.",
            why="Each proof has a layout, which says how its program is put together.",
        )
    programs = statement.programs(records, proven.layouts)
    used = {commitment.dataset for program in programs for commitment in program.commitments}
    # The totals of a partitioned statement are the subject of its parts.
    if not used.issuperset(statement.witnesses) and statement.kind != "partitioned":
        raise StatementError("The statement names a witness table that no proof of it is about.")
    pairs = zip(programs, proofs, strict=True)
    claims = [Claim(program, program.points(records), proof) for program, proof in pairs]
    absorbed = statement.transcript_bytes(proven.layouts, records)
    verify_all(verification_key, context.encode(), absorbed, claims, verifier=verifier)


def verify_steps(
    document: ReceiptFile,
    written: Written,
    records: Mapping[str, DatasetRecord],
    key: bytes,
    verifier: Verifier,
) -> tuple[str, tuple[str, ...]]:
    """Checks the proofs of the steps and of the entry; returns their sentences, and their assumptions."""
    sentences, assumed, verified = [], Properties(), set[bytes]()
    for entry in document.entries:
        assert isinstance(entry, ProofEntry)
        canonical = written.statement if entry is document.entry else b""
        sentence, own = _verify_entry(entry, records, key, document.ledger_id, verifier, verified, canonical)
        if entry.needs_values:
            from zkp_nb.verification.published_order import check_published_order  # Few entries need it.

            check_published_order(document, entry, records)
        sentences.append(sentence)
        assumed |= own
    names = names_of(records)
    return "\n".join(sentences), tuple(assumption_text(each, records, names) for each in assumed)


def check_ranges(document: ReceiptFile, records: Mapping[str, DatasetRecord]) -> None:
    """Refuses what a trace of this receipt alone would doubt, by the same analysis."""
    names = names_of(records)
    order = order_edges(read_edges([("", document)], names), records, names)
    for edge in (*order.changes, *order.facts):
        if edge.doubt:
            raise ProofRejected(edge.doubt)


def assumes_types(file: ReceiptFile) -> bool:
    """Whether a receipt relies on column types that it does not prove; no proof is checked."""
    records = file.records()
    old = (each for each in file.entries if isinstance(each, ProofEntry) and each.version == 1)
    return any(coverage(each, parse(each.statement), records).assumed for each in old)


def legacy_steps(file: ReceiptFile) -> Iterator[tuple[Statement, str]]:
    """The steps of a valid receipt whose verdict rests on `zkp_nb.legacy`, each with the reason as a clause."""
    records = file.records()
    for entry in (entry for entry in file.entries if isinstance(entry, ProofEntry)):
        whole = parse(entry.statement)
        # These proofs serve all claims of the entry.
        type_proofs = [*entry.type_proofs, *(proof for part in entry.parts for proof in part.type_proofs)]
        shared = [part for proven in (*entry.parts, *type_proofs) for part in parse(proven.statement).parts]
        assumes = entry.version == 1 and coverage(entry, whole, records).assumed
        for step in whole.parts:
            # A plan over partitions always states version 1, but only its parts are compiled.
            compiled = shared if whole.about_partitions and step.is_plan else [step, *shared]
            if retired := next((statement for statement in compiled if statement.is_legacy), None):
                yield step, f"uses the retired circuit of the kind {retired.kind}"
            elif assumes:
                yield step, "has format version 1 and no type proofs"
