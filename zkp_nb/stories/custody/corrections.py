"""Keeps a custodian from signing two tables for the same terms without calling the second a correction.

What was signed is remembered in the user's data folder, so that a new project does not forget it. If the agreement
names a ledger, the ledger's record counts instead.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from pydantic import ValidationError

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import LedgerError, MethodError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Document, sha256_hex
from zkp_nb.formats.handovers import AcceptedFinding, HandoverStatement, LeftOut
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.register import CustodyEvent, HandoverEvent, WithdrawalEvent
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.ledger.keys import required_signer
from zkp_nb.proving.project.handover_terms import HandoverTerms
from zkp_nb.signing.reasons import parse_reason
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding
from zkp_nb.table import Table
from zkp_nb.util.files import data_folder, write_private
from zkp_nb.verification.auditing.versions import split_version

DIFFERENCING_RISK: Final = (
    "Whoever has both the earlier and the corrected result can compare them. If only a few rows changed, "
    "that can reveal those people's values, even where small groups are suppressed."
)
CORRECTED: Final = ReviewFinding("correction", "", DIFFERENCING_RISK)
"""The earlier rows are gone, so the review cannot count those that a correction changes."""


class ResultLists(NamedTuple):
    """The fields of a `HandoverStatement` that come from the review."""

    left_out: tuple[LeftOut, ...] = ()
    unaccepted: tuple[str, ...] = ()

    @classmethod
    def of(cls, statement: HandoverStatement) -> ResultLists:
        """Those of a signed statement."""
        return cls(statement.left_out, statement.unaccepted)


class _Signed(Document):
    """A statement with the digest of its table. The digest would confirm guessed data, so it stays private."""

    statement: HandoverStatement
    digest: str


class StatementSigner:
    """Signs the statements of one handover.

    Args:
        correction: the reason, if the custodian calls it a correction.
        filed: the ledger's last event for each source; None without a ledger.
    """

    def __init__(
        self,
        endorser: Endorser,
        method: Method | None,
        correction: str | None = None,
        filed: Mapping[str, CustodyEvent] | None = None,
    ) -> None:
        if method and method.ledger and filed is None:
            raise MethodError(
                "The agreement names a ledger, in which the handover must be filed.",
                todo="Give the .agreement file to `zkp handover --method`, or to `zkp.make_handover`.",
            )
        self._endorser = endorser
        self._signer = required_signer()
        self._is_agreement = bool(method and method.named_in_handovers)
        self._reason = "" if correction is None else parse_reason(correction)
        self._filed = filed
        self._pending: dict[Path, _Signed] = {}

    def check(self, source: str, table: Table, terms: HandoverTerms) -> None:
        """Refuses, before it is committed, a table that is known to need a correction."""
        previous = self._previous(source, terms)
        if previous and not self._reason:
            digest = self._digest_of(previous, source, terms)
            if isinstance(previous, WithdrawalEvent) or digest not in ("", table.digest.hex()):
                raise _needs_correction(source, previous, is_different=True)

    def changes_values(self, source: str, table: Table, terms: HandoverTerms) -> bool:
        """Whether it corrects a table that had, or may have had, other values."""
        if not self._reason or self._previous(source, terms) is None:
            return False
        signed = self._remembered(source, terms)
        return signed is None or signed.digest != table.digest.hex()

    def standing_statement(self, source: str, terms: HandoverTerms) -> HandoverStatement | None:
        """The statement that this handover repeats, if it has passed `check` and is no correction."""
        previous = self._previous(source, terms)
        return previous.statement if isinstance(previous, HandoverEvent) and not self._reason else None

    def check_lists(self, source: str, terms: HandoverTerms, lists: ResultLists) -> None:
        """Refuses other results for the same table, since the analyst could then choose between two handovers."""
        earlier = self.standing_statement(source, terms)
        if earlier and ResultLists.of(earlier) != lists:
            raise MethodError(
                f"{fence(source)} was handed over on {earlier.date[:10]} with other results left out or accepted.",
                todo="To change that, add --correction REASON (correction= in Python). Readers will see the reason.",
            )

    def sign(
        self,
        source: str,
        table: Table,
        terms: HandoverTerms,
        record: DatasetRecord,
        accepted: Sequence[AcceptedFinding],
        lists: ResultLists,
    ) -> HandoverStatement:
        """Returns the statement on a committed table. Handing the same table over again repeats its statement."""
        previous = self._previous(source, terms)
        earlier = previous.statement if isinstance(previous, HandoverEvent) else None
        # Readers must learn of a new finding. One that no longer applies is dropped only by a correction.
        stated = {*earlier.accepted} if earlier else set()
        has_findings = stated == {*accepted} if self._reason else stated >= {*accepted}
        if earlier and earlier.dataset == record.id and has_findings and ResultLists.of(earlier) == lists:
            statement = earlier
        elif previous is None or self._reason:
            corrects = previous.id if previous else ""
            statement = HandoverStatement.sign(
                self._signer, record, *terms, corrects, self._reason, accepted, *lists
            )
        elif (
            earlier
            and self._filed is None
            # Earlier releases remembered no digest, so only the same commitment shows that the values are the same.
            and (
                earlier.dataset == record.id or self._digest_of(previous, source, terms) == table.digest.hex()
            )
        ):
            # Another commitment to the same values contradicts nothing, but a ledger could not see that.
            statement = HandoverStatement.sign(
                self._signer, record, *terms, earlier.corrects, earlier.reason, accepted, *lists
            )
        else:
            raise _needs_correction(source, previous, is_different=False)
        self._pending[record_path(source, terms)] = _Signed(statement=statement, digest=table.digest.hex())
        return statement

    def remember(self) -> None:
        """Records the statements. Call it last, since a handover that failed needs no correction."""
        for path, signed in self._pending.items():
            try:
                write_private(path, signed.canonical())
            except OSError as error:
                raise LedgerError(
                    f"The handover cannot be recorded in {path.parent}.",
                    why=f"{error.strerror}.",
                    todo="Set ZKP_NB_DATA to a folder that you can write to.",
                ) from None
        self._endorser.keep_handovers([signed.statement for signed in self._pending.values()])

    def _previous(self, source: str, terms: HandoverTerms) -> CustodyEvent | None:
        if self._filed is not None:
            return self._filed.get(source)
        if not (self._is_agreement or terms.period or self._reason):
            return None  # Without terms, two tables of one name do not contradict each other.
        if signed := self._remembered(source, terms):
            return HandoverEvent(statement=signed.statement)
        # Earlier releases kept their statements only in the project.
        for statement in self._endorser.handovers_by(str(self._signer.key)):
            has_terms = (statement.organisation, statement.period, statement.method) == terms
            if has_terms and split_version(statement.name)[0] == source:
                return HandoverEvent(statement=statement)
        return None

    def _digest_of(self, event: CustodyEvent, source: str, terms: HandoverTerms) -> str:
        signed = self._remembered(source, terms)
        return signed.digest if signed and signed.statement.id == event.id else ""

    def _remembered(self, source: str, terms: HandoverTerms) -> _Signed | None:
        path = record_path(source, terms)
        try:
            return _Signed.model_validate_json(path.read_bytes())
        except FileNotFoundError:
            return None
        except OSError, ValidationError, LedgerError:
            raise LedgerError(
                f"The record of an earlier handover, {path}, cannot be read.",
                todo="Restore it. Or delete it, and add --correction REASON if the table has changed.",
            ) from None


def record_path(source: str, terms: HandoverTerms) -> Path:
    """Where the user's last statement on a source is remembered."""
    name = sha256_hex(canonical_json([str(required_signer().key), source, *terms]))
    return data_folder() / "handovers" / f"{name}.json"


def _needs_correction(source: str, previous: CustodyEvent, *, is_different: bool) -> MethodError:
    todo = "To replace it, add --correction REASON (correction= in Python). Every reader will see the reason."
    if isinstance(previous, WithdrawalEvent):
        return MethodError(
            f"The handover of {fence(source)} was withdrawn on {previous.date[:10]}.", todo=todo
        )
    if not previous.statement.period:
        todo += " If this table covers another period, state that with --period."
    if not is_different:
        todo += " To send the same table again, use the project folder and the options of that handover."
    else:
        todo += f" {DIFFERENCING_RISK} To see the new figures before you sign, also add --dry-run."
    return MethodError(
        f"{'A different' if is_different else 'A'} table was already handed over as {fence(source)} "
        f"for the same terms, on {previous.statement.date[:10]}.",
        todo=todo,
    )
