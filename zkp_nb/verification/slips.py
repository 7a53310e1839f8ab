"""Checks a slip: that one row is in a signed table, and that published receipts start from that table."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from os import PathLike
from typing import Final

from zkp_nb.circuits.facts.opening import Opening
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import parse
from zkp_nb.circuits.wording import first_few, listed, quoted, rows_text, value_text
from zkp_nb.errors import ProofRejected, ReceiptError
from zkp_nb.formats.datasets import PRESENT
from zkp_nb.formats.endorsements import TableSignature
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.note import VerifierKey, decode_base64
from zkp_nb.formats.records import DatasetEntry, DatasetRecord
from zkp_nb.formats.slips import CONTEXT, SlipFile
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.findings import Unconfirmed
from zkp_nb.verification.auditing.setups import unconfirmed_setup
from zkp_nb.verification.entries import verify_entry
from zkp_nb.verification.handovers import PLAIN_SIGNATURE, handover_sentence, newest_first
from zkp_nb.verification.own_setups import is_own_work
from zkp_nb.verification.provenance import Trace, trace
from zkp_nb.verification.reservations import (
    Allow,
    Reservation,
    draft,
    is_own_draft,
    open_reservations,
    read_allow,
)
from zkp_nb.verification.trust import TRUSTED, Trust, setup_trust
from zkp_nb.verification.verdict import UNFORESEEN, AnyReceipt, Verifier

_ASK_AGAIN: Final = "Ask the custodian for it again."
_UNKNOWN_SIGNER: Final = Unconfirmed(
    "the custodian", "Ask the custodian for their key.", "zkp slip check FILE --custodian KEY"
)


@dataclass(frozen=True)
class Slip:
    """What a valid slip shows. It is truthy if `ok` is.

    Attributes:
        record: of the table.
        row: the position of the row, from 0.
        values: by column, as statements write them; None for null.
        signers: the custodian's key if one was required, and otherwise all keys that signed.
        is_signer_known: a key was required. Otherwise anyone could have signed, under any name.
        results: the names of the receipts' final and published tables, which are computed from it.
        trust: in the trusted setup.
        other_sources: the names of the receipts' other sources. A result may rest on those alone.
        handover: the statement of one of the signers; None if the table was signed without one.
        reservations: what is left to trust, and the reader has not allowed.
        is_own_draft: it relies on the reader's own setup, and so convinces nobody else.
    """

    record: DatasetRecord = field(repr=False)
    row: int
    values: Mapping[str, object] = field(repr=False)
    signers: tuple[str, ...]
    is_signer_known: bool
    results: tuple[str, ...]
    trust: Trust
    other_sources: tuple[str, ...] = ()
    handover: HandoverStatement | None = None
    reservations: tuple[Reservation, ...] = ()
    is_own_draft: bool = False

    def __bool__(self) -> bool:
        return self.ok

    @property
    def ok(self) -> bool:
        """Whether it is confirmed: the reader knows its signer, and no reservation is open."""
        return self.is_signer_known and not self.reservations

    @property
    def unconfirmed(self) -> tuple[Unconfirmed, ...]:
        """What the reader has yet to confirm."""
        missing = [] if self.is_signer_known else [_UNKNOWN_SIGNER]
        for reservation in self.reservations:
            on_setup = unconfirmed_setup(self.trust) if reservation.name == "draft" else None
            missing.append(on_setup or Unconfirmed("the receipts", reservation.sentence))
        return tuple(missing)

    def __str__(self) -> str:
        record = self.record
        caution = (
            "" if self.is_signer_known else " Anyone can use any name: compare the key with the custodian's."
        )
        others = [*map(fence, self.other_sources)]
        lines = [
            f"This is row {self.row + 1:,} of the {rows_text(record)} of {fence(record.name)}:",
            *(
                f"  {quoted(name)} = {'null' if value is None else value_text(value)}"
                for name, value in self.values.items()
            ),
            f"The table has the id {record.id}.",
            f"It is signed by {listed(self.signers)}.{caution}",
            handover_sentence(self.handover, names_method=False)
            if self.handover
            else f"Open risk: {PLAIN_SIGNATURE}",
            *([f"It is the table behind {listed(map(fence, self.results))}."] if self.results else []),
            *([f"The receipts also read {listed(others)}; an audit shows how."] if others else []),
            str(self.trust),
        ]
        return "\n".join(map(printable, lines))


def check_slip(
    slip: str | PathLike[str] | bytes,
    *,
    custodian: str | None = None,
    receipts: AnyReceipt | Iterable[AnyReceipt] | Trace | None = None,
    verifier: Verifier = "auto",
    allow: Allow = (),
) -> Slip:
    """Checks offline that the row on a slip is in a signed table, and returns what the slip shows.

    Args:
        slip: a `.slip` file, or its bytes.
        custodian: the public key that must have signed the table.
        receipts: published receipts, folders or reports, or their trace. Each result must be computed from that table.
        verifier, allow: as in `zkp_nb.verify`.

    Raises:
        ZkpError: a check failed; the message says which.

    Examples:
        >>> pd.DataFrame({"id": [7, 8], "pay": [3100, 2900]}).to_csv("payroll.csv", index=False)
        >>> signed = zkp.handover("payroll.csv")
        >>> slips = zkp.make_slips("payroll.csv", by="id")
        >>> zkp.check_slip("slips/7.slip").values
        {'id': 7, 'pay': 3100}
    """
    allowed = read_allow(allow)
    file = SlipFile.read(slip)
    record, key = file.record, decode_base64(file.verification_key, "the verification key")
    try:
        statement, records = parse(file.entry.statement), {record.id: record}
        if type(statement) is not Opening or len(statement.rows) != 1 or statement.inputs != (record.id,):
            raise ReceiptError(
                "The slip was changed: it does not state one row of its table.", todo=_ASK_AGAIN
            )
        if statement.version != file.slip:
            raise ReceiptError("The slip was changed: its proof has another version.", todo=_ASK_AGAIN)
        for signature in file.signatures:
            signature.check(records)
        for signed in file.handovers:
            signed.check(records)
        signers = check_signer(record, file.signatures, custodian)
        handover = next(iter(newest_first(file.handovers, signers)), None)
        trust = setup_trust(key, verifier)
        verify_entry(file.entry, records, key, CONTEXT, verifier)
    except ProofRejected as error:
        raise ProofRejected(
            "The slip does not prove that its row is in the table.",
            why=str(error),
            todo=_ASK_AGAIN,
        ) from None
    except UNFORESEEN:
        raise ReceiptError("The slip is malformed.", todo=_ASK_AGAIN) from None
    results = others = tuple[str, ...]()
    is_own = is_own_work(record.srs_id, [DatasetEntry(record=record)])
    reservations = [] if trust.origin in TRUSTED else [draft(is_own=is_own)]
    if receipts is not None:
        traced = receipts if isinstance(receipts, Trace) else trace(receipts, verifier=verifier)
        results = _checked_result_names(record, traced)
        reservations += (
            reservation for receipt in traced.receipts for reservation in receipt.verdict.found_reservations
        )
        if handover:
            _check_same_coverage(handover, traced)
        others = tuple(table.name for table in traced.sources if table.id != record.id)
    (row,) = statement.rows
    values = dict(zip(statement.columns, row.values, strict=True))
    if record.is_padded:
        del values[PRESENT]
    return Slip(
        record,
        row.row,
        values,
        signers,
        custodian is not None,
        results,
        trust,
        others,
        handover,
        open_reservations(reservations, allowed),
        is_own_draft(reservations),
    )


def check_signer(
    record: DatasetRecord, signatures: Sequence[TableSignature], custodian: str | None
) -> tuple[str, ...]:
    """The custodian's key if one is required, and otherwise all keys. The caller verifies the signatures.

    Raises:
        ReceiptError: there is no such signature.
    """
    keys = tuple(dict.fromkeys(signature.key for signature in signatures))
    wanted = keys if custodian is None else (str(VerifierKey.parse(custodian.strip(), "signer")),)
    if not wanted or wanted[0] not in keys:
        raise ReceiptError(
            f"{fence(record.name)} is not signed by {wanted[0] if wanted else 'anybody'}.",
            why=f"It names {listed(first_few(keys, 3))}." if keys else "",
            todo="Ask the custodian for their key (`zkp key show`), and for the files of `zkp handover`.",
        )
    return wanted


def _check_same_coverage(handover: HandoverStatement, traced: Trace) -> None:
    """Refuses receipts that present the slip's table only as that of another organisation or period."""
    files = (receipt.file for receipt in traced.receipts if receipt.file)
    stated = newest_first(
        (signed for file in files for signed in file.handovers_of(handover.dataset)), [handover.key]
    )
    if stated and not any(
        handover.organisation in ("", signed.organisation) and handover.period in ("", signed.period)
        for signed in stated
    ):
        raise ReceiptError(
            "The slip and the receipts are for different organisations or periods.",
            why=f"On the slip, {handover_sentence(handover)} In the receipts, {handover_sentence(stated[0])}",
            todo="Ask the custodian which is right.",
        )


def _sources_of_partial_results(traced: Trace) -> set[str]:
    """The ids of the sources of each result from which a custodian left outputs out.

    The result carries every source's statement, even if no remaining output reads that source.
    """
    files = (receipt.file for receipt in traced.receipts if receipt.file)
    statements = [signed for file in files for signed in file.handovers]
    methods = {signed.method for signed in statements if signed.left_out}
    signed_tables = {signed.dataset for signed in statements if signed.method in methods}
    return signed_tables - traced.order.origins.keys()


def _checked_result_names(record: DatasetRecord, traced: Trace) -> tuple[str, ...]:
    """The names of the final and published tables. Each must descend from the record, or one could be a decoy."""
    for receipt in traced.receipts:
        if not receipt.verdict.valid:
            raise ReceiptError(f"{receipt.name} does not verify.", why=receipt.verdict.failure)
    names = {table.id: table.name for table in traced.tables}
    changes, reached = traced.order.changes, {record.id}
    proven = [edge for edge in changes if edge.proven]
    while new := {table for edge in proven if reached & {*edge.inputs} for table in edge.outputs} - reached:
        reached |= new
    strangers = {
        table for fact in traced.order.facts if reached.isdisjoint(fact.inputs) for table in fact.inputs
    }
    final = names.keys() - {table for edge in traced.order.origins.values() for table in edge.inputs}
    final -= _sources_of_partial_results(traced) - reached
    final |= traced.published.keys()
    strangers |= final - reached
    if strangers or record.id not in names:
        called = [fence(name) for table, name in names.items() if table in strangers]
        raise ReceiptError(
            f"The slip's table is not shown to be behind {listed(first_few(called, 6) or ['these receipts'])}.",
            why=f"No proven steps lead there from {fence(record.name)} with the id {record.id[:12]}.",
            todo="Name only the receipts that should use your row, or ask their publisher which table they used.",
        )
    return tuple(name for table, name in names.items() if table in final)
