"""Verifies a receipt. Start reading at `verify`, which lists its checks.

Everything needed is in the receipt, except how far the setup is trusted (`zkp_nb.verification.trust`) and which log
keys the reader knows. The proofs are checked by `zkp_nb.verification.entries`, as they are before an entry is logged.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from os import PathLike, fspath
from os.path import isdir
from pathlib import Path
from typing import TYPE_CHECKING, Literal, Protocol, TypeAlias

from zkp_nb.circuits.exactness import unproven_columns, weaknesses
from zkp_nb.circuits.statement import UnknownStatement, parse
from zkp_nb.circuits.wording import name_of, names_of
from zkp_nb.errors import LedgerError, ProofRejected, ReceiptError, ZkpError
from zkp_nb.formats.embedded import embedded_receipts, is_html
from zkp_nb.formats.note import Checkpoint
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES, NewerReceipt, ReceiptFile, Written
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.util.files import beginning
from zkp_nb.util.reasons import as_reason
from zkp_nb.util.shared_work import Identity, shared_by
from zkp_nb.util.text import printable
from zkp_nb.verification.edges import asserted_sentence
from zkp_nb.verification.entries import check_ranges, verify_entry, verify_steps
from zkp_nb.verification.known import Head, KnownLogs, forked
from zkp_nb.verification.outcome import VERSION_CHECK, Check, Status, Verdict
from zkp_nb.verification.own_setups import is_own_work
from zkp_nb.verification.pins import check_pins
from zkp_nb.verification.reservations import ASSERTED, ASSUMED_TYPES, Allow, Reservation, draft, read_allow
from zkp_nb.verification.results import Results
from zkp_nb.verification.trust import TRUSTED, Origin, setup_origin, setup_trust
from zkp_nb.verification.verifiers import Verifier
from zkp_nb.verification.wording import (
    AnyEntry,
    committed_sentence,
    endorsement_detail,
    log_detail,
    proof_count_text,
    rounding_note,
    sentence_of,
    shape_of,
)

if TYPE_CHECKING:
    from zkp_nb.verification.openings import AnyOpening
    from zkp_nb.verification.published import PublishedTable

__all__ = [
    "AnyEntry",
    "AnyReceipt",
    "Check",
    "HoldsReceipt",
    "Status",
    "Verdict",
    "Verifier",
    "committed_sentence",
    "name_clashes",
    "output_ids",
    "read_receipt",
    "sentence_of",
    "shape_of",
    "status_of",
    "verify",
    "verify_entry",
    "verify_together",
    "with_pins",
]  # fmt: skip


class HoldsReceipt(Protocol):
    """An object that was made from a receipt file, such as `zkp_nb.Receipt`."""

    @property
    def file(self) -> ReceiptFile: ...


AnyReceipt: TypeAlias = str | PathLike[str] | bytes | ReceiptFile | HoldsReceipt
"""A receipt, the path of its file, or its bytes."""

# A receipt is untrusted input, so an error that no check anticipated also rejects it.
UNFORESEEN = (
    ArithmeticError,
    AssertionError,
    AttributeError,
    LookupError,
    RecursionError,
    TypeError,
    ValueError,
)


def verify(
    receipt: AnyReceipt,
    *,
    verifier: Verifier = "auto",
    ledger_keys: Collection[str] = (),
    table: object = None,
    opening: AnyOpening | None = None,
    pinned: Mapping[str, str] | None = None,
    query: str | None = None,
    allow: Allow = (),
) -> Verdict:
    """Returns the verdict on a receipt, checked offline and without the data.

    A missing, damaged or forged receipt gives a verdict that is not ok, never an exception. A valid receipt is ok
    only if nothing is left to trust but what you `allow`. Given a path such as `adults.csv.zkp`, the table file beside
    it is checked too.

    Args:
        receipt: the path of a `.zkp` file, its bytes, or a receipt object.
        verifier: "native", "reference" (plain Python), "both", or "auto", which is native if that is installed.
        ledger_keys: trusted log keys (C2SP vkey lines), in addition to the user's own list. If any are given, a receipt
            from another log is rejected.
        table: a frame, or the path of its file, that the receipt must be about.
        opening: the `.opening` file that came with `table`, which ties it to its commitment.
        pinned: expected dataset ids by table name. A receipt that lacks such a table, or has another under that name,
            is rejected. A name that `query` reads means the table that the query reads.
        query: the text of a SQL query that the receipt must prove. `table` must then be its result.
        allow: the reservations that you accept: "draft", "authors-numbers", "prepared-data", "assumed-types",
            "unchecked-files" or "asserted". A draft under your own setup needs none.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> path = loans.zkp.prove(zkp.sum("age")).save("sum.zkp")
        >>> zkp.verify("sum.zkp").ok
        True
        >>> zkp.verify("missing.zkp").ok
        False
    """
    verdict = _verify_alone(
        receipt, verifier, ledger_keys, table, opening, pinned or {}, query, read_allow(allow)
    )
    if verdict.valid and isinstance(receipt, str | PathLike) and Path(receipt).with_suffix("").is_file():
        from zkp_nb.verification.files_beside import check_files_beside  # It imports this module.

        path, name = Path(receipt), fspath(receipt)
        compared = Path(table) if isinstance(table, str | PathLike) else None
        return check_files_beside(
            {name: path}, {name: verdict}, [path], verifier, compared=compared
        ).verdicts[name]
    return verdict


def _verify_alone(
    receipt: AnyReceipt,
    verifier: Verifier,
    ledger_keys: Collection[str],
    table: object,
    opening: AnyOpening | None,
    pinned: Mapping[str, str],
    query: str | None,
    allow: frozenset[str],
) -> Verdict:
    # A receipt is valid only if all of these checks pass, in this order:
    #
    # 1. file: it is a well-formed receipt of a format version that this release reads.
    # 2. log: its entries and records are in the log's signed checkpoint, and its endorsements are valid. If the
    #    caller names log keys, one of them signed the checkpoint.
    # 3. set-up: its verification key is a valid one. One that the reader does not trust is a reservation.
    # 4. proof: each step's proofs verify for the circuits compiled here from its statement, as do the type proofs.
    # 5. ranges: range analysis shows that no step can have overflowed the field.
    # 6. published: the values that it holds, if any, open the commitments of its entry's outputs.
    # 7. table: the caller's table, if any, opens a commitment that the receipt is about.
    # 8. query: the proven plan is that of the caller's query, if any.
    # 9. pin: the tables have the ids that the caller expects, if any.
    #
    # 3 to 5 apply to proven entries. An asserted or committed entry has no proof, and the status says so.
    state = _Findings()
    assumptions: tuple[str, ...] = ()
    query_tables: Mapping[str, str] = {}
    try:
        # 1. file
        document, written = _load(receipt)
        state.record_pass("file", "The receipt is well formed.")

        # 2. log
        state.step = "log"
        checkpoint, records = document.verify_inclusion(written)
        state.head = document.ledger_key, checkpoint
        state.log_known = document.ledger_key in ledger_keys or _is_known_log(document, checkpoint)
        if ledger_keys and not state.log_known:
            raise LedgerError(
                f"The receipt is of the log {document.ledger_id}, whose key is none of those that you know.",
                todo="Ask the log's owner for its key, not whoever gave you the receipt.",
            )
        state.record_pass("log", log_detail(document, state.log_known))
        if document.signatures or document.stamps:
            state.record_pass("endorsements", endorsement_detail(document))

        entry = document.entry
        if isinstance(entry, ProofEntry):
            # 3. set-up
            state.step = "set-up"
            key = _verification_key(document)
            trust = setup_trust(key, verifier)
            state.origin = trust.origin
            state.record_pass("set-up", str(trust))

            # 4. proof
            state.step = "proof"
            sentence, assumptions = verify_steps(document, written, records, key, verifier)

            # 5. ranges
            state.step = "ranges"
            check_ranges(document, records)
            state.status, state.sentence = "proven", sentence
            state.record_pass("proof", proof_count_text(document))
        elif isinstance(entry, AssertedEntry):
            state.status, state.sentence = "asserted", asserted_sentence(entry, names_of(records))
        elif isinstance(entry, DatasetEntry):
            state.status, state.sentence = "committed", committed_sentence(entry.record)
            if document.verification_key is not None:
                state.origin = setup_origin(_verification_key(document))

        # 6. published
        state.step = "published"
        published: tuple[PublishedTable, ...] = ()
        if values_by_table := document.values_by_table():
            from zkp_nb.verification.published import (
                check_values,
                published_tables,
            )  # Most receipts have none.

            published = published_tables(document, records)
            for output, values in values_by_table.items():
                check_values(values, records[output], _verification_key(document), verifier)
            noun = "table" if len(published) == 1 else "tables"
            state.record_pass("published", f"The published values are those of the committed {noun}.")
            from zkp_nb.verification import output_rules  # No other verdict rests on it.

            last = Results.of(document.entries, records).statements[-1]
            # An earlier step could repeat the source rows.
            if not document.steps and (rule := output_rules.proven_rule(last, records)):
                state.record_pass("rule", output_rules.rule_sentence(rule, last, records))

        # 7. table
        if table is not None or opening is not None:
            state.step = "table"
            state.record_pass("table", _check_table(table, opening, document, records, verifier))
            state.origin = setup_trust(_verification_key(document), verifier).origin

        # 8. query
        if query is not None:
            state.step = "query"
            confirmation, query_tables = _check_query(query, opening, document, records)
            state.record_pass("query", confirmation)
    except (ZkpError, MemoryError, *UNFORESEEN) as error:
        return state.reject(error)

    verdict = replace(
        state.verdict(valid=True),
        tables={
            name: dataset for dataset, name in names_of(records).items() if dataset in document.spoken_of
        },
        assumptions=assumptions,
        weaknesses=weaknesses(document.entries, records),
        unproven=unproven_columns(document.entries),
        reason=asserted_reason(document.entry),
        _results=Results.of(document.entries, records),
        _query_tables=query_tables,
        _published=published,
        allow=allow,
    )
    verdict = replace(verdict, found_reservations=tuple(_reservations(verdict, document)))
    # 9. pin
    return with_pins([verdict], pinned)[0]


def _reservations(verdict: Verdict, document: ReceiptFile) -> Iterator[Reservation]:
    """Yields what a valid receipt leaves to trust."""
    if verdict.relies_on_setup and verdict.origin not in TRUSTED:
        yield draft(is_own=all(is_own_work(setup, document.entries) for setup in document.setups))
    if verdict.assumptions:
        yield ASSUMED_TYPES
    if verdict.status == "asserted" or verdict.unproven:
        yield ASSERTED


@dataclass
class _Findings:
    """What `verify` has established so far, and the check that is running."""

    step: str = "file"
    checks: list[Check] = field(default_factory=list)
    status: Status | Literal[""] = ""
    sentence: str = ""
    origin: Origin | Literal[""] = ""
    log_known: bool = False
    head: Head | None = None

    def record_pass(self, name: str, detail: str) -> None:
        self.checks.append(Check(name, True, detail))

    def verdict(self, *, valid: bool) -> Verdict:
        return Verdict(
            valid, self.status, self.sentence, tuple(self.checks), self.origin, self.log_known, self.head
        )

    def reject(self, error: Exception) -> Verdict:
        """The verdict after the running check raised an error."""
        detail = str(error) if isinstance(error, ZkpError) else ""
        if isinstance(error, NewerReceipt | UnknownStatement):
            self.step, self.status, self.sentence = VERSION_CHECK, "", ""
        elif isinstance(error, ProofRejected) and self.step == "proof":
            detail = f"The proof does not prove this statement about these tables: {detail}"
        elif not isinstance(error, ZkpError):
            self.status, self.sentence, self.head = "", "", None
            detail = (
                "There is not enough memory to check it."
                if isinstance(error, MemoryError)
                else "The receipt is malformed."
            )
        self.checks.append(Check(self.step, False, detail))
        return self.verdict(valid=False)


def with_pins(verdicts: Sequence[Verdict], pinned: Mapping[str, str]) -> list[Verdict]:
    """The verdicts after a check of table ids that the caller knew beforehand; see `zkp_nb.verification.pins`."""
    checks = check_pins([each.tables for each in verdicts], pinned, [each._query_tables for each in verdicts])
    return [
        replace(
            verdict,
            valid=all(ok for ok, _ in pins),
            checks=(*verdict.checks, *(Check("pin", *it) for it in pins)),
        )
        if verdict.valid and pins
        else verdict
        for verdict, pins in zip(verdicts, checks, strict=True)
    ]


def verify_together(
    receipts: Iterable[AnyReceipt],
    *,
    verifier: Verifier = "auto",
    ledger_keys: Collection[str] = (),
    table: object = None,
    opening: AnyOpening | None = None,
    query: str | None = None,
    allow: Allow = (),
) -> list[Verdict]:
    """Verifies each receipt. If their checkpoints show that a log forked, all receipts of that log are rejected."""
    allowed = read_allow(allow)
    verdicts = [
        _verify_alone(receipt, verifier, ledger_keys, table, opening, {}, query, allowed)
        for receipt in receipts
    ]
    forks = forked(each.head for each in verdicts if each.head)
    return [
        replace(
            verdict, valid=False, checks=(*verdict.checks, Check("log", False, str(forks[verdict.head[0]])))
        )
        if verdict.head and verdict.head[0] in forks
        else verdict
        for verdict in verdicts
    ]


def name_clashes(verdicts: Iterable[Verdict]) -> Mapping[str, Sequence[Verdict]]:
    """The verdicts that use one name for different tables, by that name."""
    by_name: dict[str, list[Verdict]] = {}
    for verdict in verdicts:
        for name in verdict.tables:
            by_name.setdefault(name, []).append(verdict)
    return {
        name: about for name, about in by_name.items() if len({verdict.tables[name] for verdict in about}) > 1
    }


@shared_by(lambda entry: Identity(entry))
def output_ids(entry: AnyEntry) -> tuple[str, ...]:
    """Ids of the tables that an entry derives; nothing is checked."""
    if isinstance(entry, DatasetEntry):
        return ()
    if isinstance(entry, ProofEntry):
        return parse(entry.statement).derived_ids
    named = entry.named()
    return tuple(each for each in named["outputs"] if each not in named["inputs"])


def asserted_reason(entry: object) -> str:
    """Why an asserted entry has no proof, on one printable line; "" for other entries."""
    return printable(entry.reason) if isinstance(entry, AssertedEntry) else ""


def status_of(entry: AnyEntry) -> Status:
    """Whether an entry is proven, asserted or a commitment."""
    if isinstance(entry, ProofEntry):
        return "proven"
    return "asserted" if isinstance(entry, AssertedEntry) else "committed"


def read_receipt(receipt: AnyReceipt) -> ReceiptFile:
    """Parses a receipt without verifying it.

    Raises:
        ReceiptError: it is missing or damaged.
    """
    return _load(receipt)[0]


def _load(receipt: AnyReceipt) -> tuple[ReceiptFile, Written]:
    if isinstance(receipt, bytes):
        return ReceiptFile.read(receipt)
    if isinstance(receipt, str | PathLike):
        if isdir(receipt):  # for which Windows has no error of its own
            raise ReceiptError(
                f"{receipt} is a folder.", todo=f"Name the receipts in it: {Path(receipt) / '*.zkp'}."
            )
        if is_html(receipt):
            (_, first), *others = embedded_receipts(receipt)
            if others:
                raise ReceiptError(
                    f"{receipt} holds {len(others) + 1:,} receipts, and a verdict is about one.",
                    todo="Check them together with zkp.audit(...) or zkp.trace(...).",
                )
            return ReceiptFile.read(first)
        return ReceiptFile.read(beginning(receipt, MAX_RECEIPT_BYTES, "The receipt"))
    file = receipt if isinstance(receipt, ReceiptFile) else receipt.file
    return file, file.written()


def _check_table(
    table: object,
    opening: AnyOpening | None,
    document: ReceiptFile,
    records: Mapping[str, DatasetRecord],
    verifier: Verifier,
) -> str:
    """Checks the reader's table against its commitment, and returns the confirmation.

    Raises:
        ReceiptError, ProofRejected: the receipt is not about this table, or the opening is missing.
    """
    from zkp_nb.verification.openings import READ_AS_BEFORE, STRICT_VERSION, Opening

    if table is None or opening is None:
        raise ReceiptError(
            "A table and its opening must be given together.",
            todo="Ask whoever gave you the table for its .opening file.",
        )
    parsed = Opening.read(opening).as_allowed_by([document])
    record = records.get(parsed.dataset)
    if record is None or record.id not in document.spoken_of or record.made_for_a_proof:
        raise ReceiptError("The receipt does not mention the table that the opening belongs to.")
    note = parsed.check(table, record, _verification_key(document), verifier)
    name = name_of(names_of(records), record.id)
    claim = f"Your table is {name}"
    if as_reason(note).code == "loads-otherwise":
        # A source may have been committed from such a file. No program writes a result that way.
        is_derived = any(record.id in output_ids(entry) for entry in document.entries)
        if is_derived and not (note == READ_AS_BEFORE and document.version < STRICT_VERSION):
            raise ProofRejected(f"Your file may load with other values than those of {name}.", why=note)
        claim = f"Your file may load with other values, but one way of reading it gives {name}"
    if as_reason(note).code == "unknown-fields":
        claim = f"Your file is not all checked, but its values are those of {name}"
    return f"{claim}: {shape_of(record)}.{rounding_note(record)} {note}".rstrip()


def _check_query(
    query: str, opening: AnyOpening | None, document: ReceiptFile, records: Mapping[str, DatasetRecord]
) -> tuple[str, Mapping[str, str]]:
    """The confirmation, and the tables that the query reads."""
    # Imported on first use: the SQL parser is slow to load, and the verifier in the browser lacks it.
    from zkp_nb.verification.queries import confirm_query, query_table_ids

    result_id = None
    if opening is not None:
        from zkp_nb.verification.openings import Opening

        result_id = Opening.read(opening).dataset
    return confirm_query(query, document, records, result_id), query_table_ids(query, document)


def _is_known_log(document: ReceiptFile, checkpoint: Checkpoint) -> bool:
    """Whether the log is on the user's list; then its checkpoint must not contradict what was seen of it before."""
    try:
        logs = KnownLogs.kept()
    except LedgerError:
        return False  # A reader without a home folder knows no logs, which is no fault of the receipt.
    return logs.compare(document.checkpoint.encode(), vkey=document.ledger_key, opened=checkpoint)


def _verification_key(document: ReceiptFile) -> bytes:
    if document.verification_key is None:
        raise ReceiptError(
            "The receipt does not carry the verification key of its setup.",
            todo="Ask its maker for one that does.",
        )
    return base64.b64decode(document.verification_key)
