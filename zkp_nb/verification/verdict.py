"""Checking a receipt, and the verdict on it.

Everything needed is in the receipt, except how far the setup is trusted (`zkp_nb.verification.trust`) and which log
keys the reader knows. The proofs are checked by `zkp_nb.verification.entries`, as they are before an entry is logged.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from os import PathLike
from os.path import isdir
from pathlib import Path
from typing import TYPE_CHECKING, Final, Literal, Protocol, TypeAlias

from zkp_nb.circuits.exactness import unproven_columns, weaknesses
from zkp_nb.circuits.naming import fenced
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.circuits.statement import UnknownStatement, parse
from zkp_nb.circuits.wording import count_of, listed, name_of, names_of, quoted
from zkp_nb.errors import LedgerError, ProofRejected, ReceiptError, ZkpError
from zkp_nb.formats.embedded import embedded_receipts, is_html
from zkp_nb.formats.note import Checkpoint
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES, NewerReceipt, ReceiptFile, Written
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.util.files import beginning
from zkp_nb.verification.edges import asserted_sentence
from zkp_nb.verification.entries import check_ranges, verify_steps
from zkp_nb.verification.entries import verify_entry as verify_entry
from zkp_nb.verification.known import Head, KnownLogs, forked
from zkp_nb.verification.pins import pin_checks
from zkp_nb.verification.results import Results
from zkp_nb.verification.trust import FORGEABLE, TRUSTED, Origin, origin_of, trust_in

if TYPE_CHECKING:
    from zkp_nb.verification.openings import AnyOpening

Verifier = Literal["auto", "native", "reference", "both"]
Status = Literal["proven", "asserted", "committed"]
AnyEntry = DatasetEntry | ProofEntry | AssertedEntry


class HoldsReceipt(Protocol):
    """An object that was made from a receipt file, such as `zkp_nb.Receipt`."""

    @property
    def file(self) -> ReceiptFile: ...


AnyReceipt: TypeAlias = str | PathLike[str] | bytes | ReceiptFile | HoldsReceipt
"""A receipt, or where its file is, or what is in it."""


_VERSION: Final = "version"

# A receipt is written by a stranger: what no check foresaw is a refusal too.
_UNFORESEEN = (
    ArithmeticError,
    AssertionError,
    AttributeError,
    LookupError,
    RecursionError,
    TypeError,
    ValueError,
)


@dataclass(frozen=True)
class Check:
    """One thing that was looked at: its name, whether it holds, and a sentence about it."""

    name: str
    ok: bool
    detail: str


@dataclass(frozen=True)
class Verdict:
    """The result of verifying a receipt. It is truthy if `ok` is.

    Attributes:
        ok: all checks passed. For an "asserted" or "committed" receipt this means only that the entry is in the log.
        status: "proven", "asserted" or "committed"; "" if the receipt cannot be read.
        sentence: the claim in plain English, one line per step; "" if it cannot be determined.
        checks: in the order they ran. If one failed, it is the last.
        origin: who made the trusted setup (`zkp_nb.verification.trust.Origin`); "" if nothing relies on it.
        log_known: whether the caller knows the key that signed the checkpoint.
        head: the log's key and signed checkpoint; None if the entry is not in the log.
        tables: dataset ids by the names in the sentence, including intermediate tables. Anyone can reuse a name: two
            receipts are about the same table only if the ids are equal.
        assumptions: column types that the proofs rely on without proving them, one sentence each. Only receipts of
            format version 1 can have any; whoever committed the table could have made such a receipt's claim false.
        weaknesses: why proven steps are weak, one sentence per step; see `zkp_nb.circuits.exactness`.
        unproven: the columns that a proven step only asserts.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> verdict = zkp.verify(loans.zkp.prove(zkp.sum("age")))
        >>> verdict.ok, verdict.status, list(verdict.tables)
        (True, 'proven', ['loans'])
        >>> verdict.trusted, verdict.origin
        (False, 'dev')
    """

    ok: bool
    status: Status | Literal[""]
    sentence: str
    checks: tuple[Check, ...] = field(repr=False)
    origin: Origin | Literal[""] = ""
    log_known: bool = False
    head: Head | None = field(default=None, repr=False)
    tables: Mapping[str, str] = field(default_factory=dict, repr=False)
    assumptions: tuple[str, ...] = ()
    weaknesses: tuple[str, ...] = ()
    unproven: tuple[str, ...] = ()
    _results: Results = field(default_factory=Results, repr=False, compare=False)
    _query_tables: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)

    def __bool__(self) -> bool:
        return self.ok

    @property
    def exact(self) -> bool:
        """Whether it is proven, and no step leaves the prover a choice of rows or values."""
        return self.ok and self.status == "proven" and not self.weaknesses

    @property
    def trusted(self) -> bool:
        """Whether it is `ok` under a setup that this reader trusts, so that its maker could not have forged it.

        False under a development setup, under a ceremony of strangers, and for an asserted receipt.
        """
        return self.ok and self.origin in TRUSTED

    @property
    def results(self) -> Results:
        """The proven values, typed; empty unless `ok`."""
        return self._results if self.ok else Results()

    @property
    def unsupported(self) -> bool:
        """Whether the receipt was not checked because it is of a newer format; `ok` is false then."""
        return any(check.name == _VERSION for check in self.checks)

    @property
    def failure(self) -> str:
        """Why the receipt was rejected, in one sentence; "" if it was accepted."""
        return next((check.detail for check in self.checks if not check.ok), "")

    def __str__(self) -> str:
        if not self.ok:
            return f"{'NOT CHECKED' if self.unsupported else 'REFUSED'}: {self.failure}"
        notes = ["weak"] if self.weaknesses else []
        if self.assumptions:
            notes.append("assumes column types")
        relies = self.status == "proven" or any(check.name == "table" for check in self.checks)
        if relies and self.origin in FORGEABLE:
            notes.append(FORGEABLE[self.origin])
        if not self.log_known:
            notes.append("log key not known to you")
        return f"{self.sentence} [{self.status}{'; ' if notes else ''}{'; '.join(notes)}]"


def verify(
    receipt: AnyReceipt,
    *,
    verifier: Verifier = "auto",
    ledger_keys: Collection[str] = (),
    table: object = None,
    opening: AnyOpening | None = None,
    pinned: Mapping[str, str] | None = None,
    query: str | None = None,
) -> Verdict:
    """Returns the verdict on a receipt, checked offline and without the data.

    A missing, damaged or forged receipt gives a verdict that is not ok, never an exception.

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

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> path = loans.zkp.prove(zkp.sum("age")).save("sum.zkp")
        >>> zkp.verify("sum.zkp").ok
        True
        >>> zkp.verify("missing.zkp").ok
        False
    """
    checks: list[Check] = []
    status: Status | Literal[""] = ""
    sentence = ""
    origin: Origin | Literal[""] = ""
    known = False
    assumptions: tuple[str, ...] = ()
    head: Head | None = None
    bound: Mapping[str, str] = {}
    step = "file"
    try:
        document, written = _load(receipt)
        checks.append(Check("file", True, "The receipt is well formed."))

        step = "log"
        checkpoint, records = document.verify_inclusion(written)
        head = document.ledger_key, checkpoint
        known = document.ledger_key in ledger_keys or _is_known(document, checkpoint)
        if ledger_keys and not known:
            raise LedgerError(
                f"The receipt is of the log {document.ledger_id}, whose key is none of those that you know.",
                todo="Ask the log's owner for its key, not whoever gave you the receipt.",
            )
        checks.append(Check("log", True, _log_words(document, known)))
        if document.signatures or document.stamps:
            checks.append(Check("endorsements", True, _endorsement_words(document)))

        entry = document.entry
        if isinstance(entry, ProofEntry):
            step = "set-up"
            key = _verification_key(document)
            trust = trust_in(key, verifier)
            origin = trust.origin
            checks.append(Check("set-up", True, str(trust)))
            step = "proof"
            said, assumptions = verify_steps(document, written, records, key, verifier)
            step = "ranges"
            check_ranges(document, records)
            status, sentence = "proven", said
            checks.append(Check("proof", True, _proof_words(document)))
        elif isinstance(entry, AssertedEntry):
            status, sentence = "asserted", asserted_sentence(entry, names_of(records))
        elif isinstance(entry, DatasetEntry):
            status, sentence = "committed", committed_sentence(entry.record)
            origin = "" if document.verification_key is None else origin_of(_verification_key(document))

        if table is not None or opening is not None:
            step = "table"
            checks.append(Check("table", True, _check_held(table, opening, document, records, verifier)))
            origin = trust_in(_verification_key(document), verifier).origin

        if query is not None:
            step = "query"
            confirmation, bound = _check_query(query, opening, document, records)
            checks.append(Check("query", True, confirmation))
    except (NewerReceipt, UnknownStatement) as error:
        checks.append(Check(_VERSION, False, str(error)))
        return Verdict(False, "", "", tuple(checks), origin, known, head)
    except ZkpError as error:
        detail = str(error)
        if isinstance(error, ProofRejected) and step == "proof":
            detail = f"The proof does not prove this statement about these tables: {detail}"
        checks.append(Check(step, False, detail))
        return Verdict(False, status, sentence, tuple(checks), origin, known, head)
    except MemoryError:
        checks.append(Check(step, False, "There is not enough memory to check it."))
        return Verdict(False, "", "", tuple(checks), origin, known)
    except _UNFORESEEN:
        checks.append(Check(step, False, "It is malformed in a way that no check has words for."))
        return Verdict(False, "", "", tuple(checks), origin, known)
    tables = {name: each for each, name in names_of(records).items() if each in document.spoken_of}
    weak = weaknesses(document.entries, records)
    verdict = Verdict(True, status, sentence, tuple(checks), origin, known, head, tables, assumptions, weak)
    verdict = replace(
        verdict, unproven=unproven_columns(document.entries), _results=Results.of(document.entries, records)
    )
    return with_pins([replace(verdict, _query_tables=bound)], pinned or {})[0]


def _proof_words(document: ReceiptFile) -> str:
    count = count_of(len(document.proofs), "proof")
    if document.steps:
        count += f" of {len(document.entries)} steps"
    types = (
        f", and {count_of(len(carried), 'proof')} of column types"
        if (carried := document.type_proofs)
        else ""
    )
    return f"{count} verified, {sum(map(len, document.proofs)):,} bytes{types}."


def with_pins(verdicts: Sequence[Verdict], pinned: Mapping[str, str]) -> list[Verdict]:
    """The verdicts after a check of table ids that the caller knew beforehand; see `zkp_nb.verification.pins`."""
    found = pin_checks([each.tables for each in verdicts], pinned, [each._query_tables for each in verdicts])
    return [
        replace(
            each, ok=all(ok for ok, _ in pins), checks=(*each.checks, *(Check("pin", *it) for it in pins))
        )
        if each.ok and pins
        else each
        for each, pins in zip(verdicts, found, strict=True)
    ]


def verify_together(
    receipts: Iterable[AnyReceipt],
    *,
    verifier: Verifier = "auto",
    ledger_keys: Collection[str] = (),
    table: object = None,
    opening: AnyOpening | None = None,
    query: str | None = None,
) -> list[Verdict]:
    """As `verify`, for each; those of a log that signed two histories for them are all refused."""
    verdicts = [
        verify(each, verifier=verifier, ledger_keys=ledger_keys, table=table, opening=opening, query=query)
        for each in receipts
    ]
    forks = forked(each.head for each in verdicts if each.head)
    return [
        replace(each, ok=False, checks=(*each.checks, Check("log", False, str(forks[each.head[0]]))))
        if each.head and each.head[0] in forks
        else each
        for each in verdicts
    ]


def called_alike(verdicts: Iterable[Verdict]) -> Mapping[str, Sequence[Verdict]]:
    """The verdicts that speak of different tables by one name, by that name."""
    speaking: dict[str, list[Verdict]] = {}
    for verdict in verdicts:
        for name in verdict.tables:
            speaking.setdefault(name, []).append(verdict)
    return {
        name: about
        for name, about in speaking.items()
        if len({verdict.tables[name] for verdict in about}) > 1
    }


def sentence_of(entry: AnyEntry, records: Mapping[str, DatasetRecord]) -> str:
    """What an entry says about the datasets with these records, by id; nothing is checked."""
    if isinstance(entry, DatasetEntry):
        return committed_sentence(entry.record)
    if isinstance(entry, AssertedEntry):
        return asserted_sentence(entry, names_of(records))
    return sentence_with_notes(parse(entry.statement), records)


def made_by(entry: AnyEntry) -> tuple[str, ...]:
    """Ids of the tables of which an entry says how they came to be; nothing is checked."""
    if isinstance(entry, DatasetEntry):
        return ()
    if isinstance(entry, ProofEntry):
        return parse(entry.statement).made
    named = entry.named()
    return tuple(each for each in named["outputs"] if each not in named["inputs"])


def status_of(entry: AnyEntry) -> Status:
    """How far what an entry says is proven."""
    if isinstance(entry, ProofEntry):
        return "proven"
    return "asserted" if isinstance(entry, AssertedEntry) else "committed"


def shape_of(record: DatasetRecord) -> str:
    """How large a table is: `300 rows, 1 column`."""
    partitions = f" in {count_of(len(record.partitions), 'partition')}" if record.partitions else ""
    return f"{count_of(record.n_rows, 'row')}{partitions}, {count_of(len(record.columns), 'column')}"


def committed_sentence(record: DatasetRecord) -> str:
    """What a commitment says."""
    name = name_of({record.id: record.name}, record.id)
    return f"{name} is committed: {shape_of(record)}."


def read_receipt(receipt: AnyReceipt) -> ReceiptFile:
    """The document of a receipt, of which nothing is checked but its form.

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


def _check_held(
    table: object,
    opening: AnyOpening | None,
    document: ReceiptFile,
    records: Mapping[str, DatasetRecord],
    verifier: Verifier,
) -> str:
    """What is known of a table that the reader has.

    Raises:
        ReceiptError, ProofRejected: it is none that the receipt speaks of, or nothing tells.
    """
    from zkp_nb.verification.openings import Opening

    if table is None or opening is None:
        raise ReceiptError(
            "A table and its opening must be given together.",
            todo="Ask whoever gave you the table for its .opening file.",
        )
    held = Opening.read(opening)
    record = records.get(held.dataset)
    if record is None or record.id not in document.spoken_of or record.made_for_a_proof:
        raise ReceiptError("The receipt does not mention the table that the opening belongs to.")
    note = held.check(table, record, _verification_key(document), verifier)
    name = name_of(names_of(records), record.id)
    return f"Your table is {name}: {shape_of(record)}.{_rounding_words(record)} {note}".rstrip()


def _check_query(
    query: str, opening: AnyOpening | None, document: ReceiptFile, records: Mapping[str, DatasetRecord]
) -> tuple[str, Mapping[str, str]]:
    """The confirmation, and the tables that the query reads."""
    # Imported on first use: the SQL parser is slow to load, and the verifier in the browser lacks it.
    from zkp_nb.verification.queries import bound_tables, confirm_query

    held = None
    if opening is not None:
        from zkp_nb.verification.openings import Opening

        held = Opening.read(opening).dataset
    return confirm_query(query, document, records, held), bound_tables(query, document)


def _rounding_words(record: DatasetRecord) -> str:
    """In how many digits numbers agree that are committed rounded: a table with others behind them is accepted, too."""
    from zkp_nb.formats.cells.types import ColumnType

    rounded = [
        f"{quoted(column.name)} to {count_of(ColumnType.from_json(column.type).scale or 0, 'digit')}"
        for column in record.columns
        if column.type.get("rounded")
    ]
    return f" Numbers were compared rounded: {listed(rounded)}." if rounded else ""


def _is_known(document: ReceiptFile, checkpoint: Checkpoint) -> bool:
    """Whether the log is on the user's list; then its checkpoint must not contradict what was seen of it before."""
    try:
        logs = KnownLogs.kept()
    except LedgerError:
        return False  # A reader without a home folder knows no logs; that is a fact about them, not about the receipt.
    return logs.compare(document.checkpoint.encode(), vkey=document.ledger_key, opened=checkpoint)


def _verification_key(document: ReceiptFile) -> bytes:
    if document.verification_key is None:
        raise ReceiptError(
            "The receipt does not carry the verification key of its setup.",
            todo="Ask its maker for one that does.",
        )
    return base64.b64decode(document.verification_key)


def _endorsement_words(document: ReceiptFile) -> str:
    own = (each for each in document.signatures if each.index == document.inclusion.index)
    signers = listed([fenced(each.key.partition("+")[0]) for each in own] or ["nobody"])
    return (
        f"Signed by {signers}, with {count_of(len(document.stamps), 'stamp')}. "
        "Anyone can use any name: zkp audit checks the keys against a policy."
    )


def _log_words(document: ReceiptFile, known: bool) -> str:
    who = "a log you know" if known else "a log whose key is not known to you"
    return f"Entry {document.inclusion.index:,} of {document.ledger_id}, {who}."
