"""Which event may follow which. The ledger applies these rules before it appends, and every reader again.

Each source has a chain, in which every event names the one before it:

    handover A  <-  correction B  <-  withdrawal  <-  correction C

A result is current while the handovers on which it rests are the last events of all chains.

Each edition of an author's publication is an agreement of its own. The event that names the next edition ends it:
after that, it has no current result, and can only be withdrawn.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.documents import check_hex32
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.history import History
from zkp_nb.formats.methods.document import Approval, Method
from zkp_nb.formats.note import VerifierKey
from zkp_nb.formats.register import (
    AgreementEvent,
    CustodyEvent,
    EditionEvent,
    Event,
    HandoverEvent,
    RegisterEntry,
    RegisterError,
    ResultEvent,
    WithdrawalEvent,
)
from zkp_nb.verification.auditing.versions import split_version

MAX_HANDOVERS: Final = 40
"""For each source. Withdrawals are not limited, so that wrong data can always be withdrawn."""

MAX_SOURCES: Final = 24
"""With `MAX_HANDOVERS`, this keeps the longest history within `MAX_HISTORY_BYTES`."""


class AgreementState:
    """An agreement after some entries. Raises `LedgerError` if one of them breaks the rules.

    Attributes:
        chains: the handovers and withdrawals of each source, the oldest first.
        result: the entry of the current result, if there is one.
        replacement: the entry of the `EditionEvent`, if there is one.
    """

    def __init__(self, entries: Iterable[RegisterEntry] = ()) -> None:
        self.entries: list[RegisterEntry] = []
        self.chains: dict[str, list[CustodyEvent]] = defaultdict(list)
        self.result: RegisterEntry | None = None
        self.replacement: RegisterEntry | None = None
        for entry in entries:
            self.apply(entry)

    @property
    def agreement(self) -> AgreementEvent:
        """The first event."""
        first = self.entries[0].event if self.entries else None
        if not isinstance(first, AgreementEvent):
            raise RegisterError(
                "The ledger does not hold this agreement.",
                todo="The party that approved it must file it with `zkp agree --ledger`.",
            )
        return first

    @property
    def reference(self) -> str:
        """The name under which it is filed."""
        return self.entries[0].agreement

    @property
    def latest(self) -> dict[str, CustodyEvent]:
        """The last event of each source that has one."""
        return {source: chain[-1] for source, chain in self.chains.items() if chain}

    @property
    def handovers(self) -> dict[str, HandoverStatement]:
        """The current statement of each source that has one."""
        return {
            source: event.statement
            for source, event in self.latest.items()
            if isinstance(event, HandoverEvent)
        }

    @property
    def successor(self) -> str:
        """The reference of the edition that replaced it, or ""."""
        event = self.replacement.event if self.replacement else None
        return event.successor if isinstance(event, EditionEvent) else ""

    @property
    def last_result(self) -> RegisterEntry | None:
        """The entry of the last result, even if that is no longer current."""
        return next((entry for entry in reversed(self.entries) if isinstance(entry.event, ResultEvent)), None)

    @property
    def withdrawal(self) -> RegisterEntry | None:
        """The entry of the last withdrawal that no correction has followed."""
        in_force = [event for event in self.latest.values() if isinstance(event, WithdrawalEvent)]
        return next((entry for entry in reversed(self.entries) if entry.event in in_force), None)

    @property
    def earlier_results(self) -> tuple[int, ...]:
        """The positions of the results that are no longer current."""
        results = (entry for entry in self.entries if isinstance(entry.event, ResultEvent))
        return tuple(entry.position for entry in results if entry is not self.result)

    def stands_on(self, datasets: Iterable[str]) -> bool:
        """Whether it has a current result, and all these datasets are among its sources."""
        own = {statement.dataset for statement in self.handovers.values()}
        return self.result is not None and own.issuperset(datasets)

    def has_result(self, handovers: tuple[str, ...], values: str) -> bool:
        """Whether the current result has these handovers and values."""
        event = self.result.event if self.result else None
        return isinstance(event, ResultEvent) and (event.handovers, event.values) == (handovers, values)

    def is_repeat(self, event: Event) -> bool:
        """Whether the event is in force already, as when a request is sent twice."""
        if isinstance(event, AgreementEvent):
            return bool(self.entries) and event.method == self.agreement.method
        if isinstance(event, ResultEvent):
            return self.has_result(event.handovers, event.values)
        if isinstance(event, EditionEvent):
            return self.replacement is not None and self.replacement.event == event
        return event in self.latest.values()

    def apply(self, entry: RegisterEntry) -> None:
        """Adds the next entry, or raises `LedgerError` and changes nothing."""
        if entry.position != len(self.entries):
            raise RegisterError(f"Entry {len(self.entries)} of the agreement is left out.")
        event = entry.event
        if not isinstance(event, WithdrawalEvent):
            self.check_not_replaced()
        if isinstance(event, AgreementEvent):
            self._check_agreement(event)
        elif isinstance(event, EditionEvent):
            self._check_edition(event, entry.agreement)
            self.replacement = entry
            self.result = None
        elif isinstance(event, ResultEvent):
            self._check_result(event)
            self.result = entry
        else:
            if isinstance(event, HandoverEvent):
                source = self._check_handover(event.statement)
            else:
                source = self._check_withdrawal(event)
            self.chains[source].append(event)
            self.result = None
        self.entries.append(entry)

    def check_not_replaced(self) -> None:
        """Raises `RegisterError` if there is a later edition."""
        if self.replacement:
            raise RegisterError(
                "A later edition has replaced that publication.",
                todo="Publish again, as an edition of the newest one.",
            )

    def _check_edition(self, event: EditionEvent, reference: str) -> None:
        for source in self.agreement.custodians:
            self._check_custodian(source, event.key)
        event.check_signature()
        if event.replaced != reference or self.last_result is None:
            raise RegisterError("The edition does not replace a result of this agreement.")

    def _check_agreement(self, event: AgreementEvent) -> None:
        if self.entries:
            raise RegisterError("The agreement is filed already.")
        if not (event.organisation and event.period and 0 < len(event.custodians) <= MAX_SOURCES):
            raise RegisterError(
                f"An agreement in a ledger has an organisation, a period, and 1 to {MAX_SOURCES} sources."
            )

    def _check_handover(self, statement: HandoverStatement) -> str:
        agreed = self.agreement
        source = statement.name if statement.name in agreed.custodians else split_version(statement.name)[0]
        self._check_custodian(source, statement.key)
        statement.check_signature()
        check_hex32(statement.dataset, "The id of a table")
        terms = (statement.method, statement.organisation, statement.period)
        if terms != (agreed.method, agreed.organisation, agreed.period):
            raise RegisterError("The handover is for another agreement, organisation or period.")
        chain = self.chains[source]
        if statement.corrects != (chain[-1].id if chain else ""):
            raise RegisterError(
                f"The correction of {fence(source)} does not name the current handover."
                if statement.corrects
                else f"Another table was already handed over as {fence(source)}.",
                todo="To replace the current table, run `zkp handover` again with --correction REASON.",
            )
        if sum(isinstance(event, HandoverEvent) for event in chain) >= MAX_HANDOVERS:
            raise RegisterError(
                f"A source can be handed over at most {MAX_HANDOVERS} times.",
                todo="Withdraw it, and ask for a new agreement.",
            )
        return source

    def _check_withdrawal(self, event: WithdrawalEvent) -> str:
        for source, statement in self.handovers.items():
            if statement.id == event.withdraws:
                self._check_custodian(source, event.key)
                event.check_signature()
                return source
        raise RegisterError("The withdrawal does not name a current handover.", todo="Run the command again.")

    def _check_custodian(self, source: str, key: str) -> None:
        if key not in self.agreement.custodians.get(source, ()):
            raise RegisterError(f"The agreement does not list this key as a custodian of {fence(source)}.")

    def check_current(self, handovers: tuple[str, ...]) -> None:
        """Raises `RegisterError` unless these are the ids of the current statements of all sources."""
        is_complete = self.handovers.keys() == self.agreement.custodians.keys()
        if not is_complete or handovers != statement_ids(self.handovers.values()):
            raise RegisterError(
                "A handover is not the current one in the ledger.",
                why="It was corrected or withdrawn, or it was never filed.",
                todo="Ask each custodian for their latest handover.",
            )

    def _check_result(self, event: ResultEvent) -> None:
        self.check_current(event.handovers)
        if self.result:
            raise RegisterError(
                "The ledger already holds another result for these handovers.",
                todo="Download it from the agreement's page. Only a custodian's correction allows a new one.",
            )


def statement_ids(statements: Iterable[HandoverStatement]) -> tuple[str, ...]:
    """The handovers as a result's event lists them."""
    return tuple(sorted(statement.id for statement in statements))


def agreement_event(method: Method, approval: Approval, file: str) -> AgreementEvent:
    """The event that files a method. Raises `ZkpError` if the approval is not of this method."""
    method.check_approval(approval)
    return AgreementEvent(
        method=method.id,
        title=method.name,
        organisation=method.organisation,
        period=method.period,
        setup=(method.setup.last_contribution or method.setup.development) if method.setup else "",
        custodians={name: source.signed_by for name, source in method.sources.items()},
        key=approval.key,
        signature=approval.signature,
        file=file,
        replaces=method.replaces[-1].reference if method.replaces else "",
        about=method.about,
    )


def edition_event(method: Method, signature: str = "") -> EditionEvent:
    """The event with which an edition ends the one before it."""
    previous = method.replaces[-1]
    return EditionEvent(
        replaced=previous.reference,
        successor=method.reference,
        reason=previous.reason,
        key=method._author_key,
        signature=signature,
    )


def check_later_edition(later: Method, earlier: Method) -> None:
    """Raises `RegisterError` unless `later` is by the author of `earlier`, and continues its list of editions."""
    if not earlier._author_key or later._author_key != earlier._author_key:
        raise RegisterError("Only the key of a publication's author can add an edition to it.")
    if earlier.about:
        raise RegisterError("An answer has no editions.")
    is_same_ledger = later.ledger and earlier.ledger and later.ledger.key == earlier.ledger.key
    if not is_same_ledger or later._site != earlier._site:
        raise RegisterError("An edition must be in the ledger of the editions before it.")
    count = len(earlier.replaces)
    references = [edition.reference for edition in later.replaces]
    if later.replaces[:count] != earlier.replaces or references[count : count + 1] != [earlier.reference]:
        raise RegisterError("The edition hides or misstates an edition before it.")


def check_next_edition(method: Method, previous: Method) -> None:
    """As `check_later_edition`, with no edition between the two."""
    check_later_edition(method, previous)
    if len(method.replaces) != len(previous.replaces) + 1:
        raise RegisterError("The edition hides or misstates an edition before it.")


def verified_state(history: History, method: Method) -> AgreementState:
    """Replays a history. Raises `ZkpError` unless the method's ledger signed it, and it keeps the rules."""
    assert method.ledger
    history.verify(VerifierKey.parse(method.ledger.key))
    if history.agreement != method.reference:
        raise RegisterError("The history is that of another agreement.")
    state = AgreementState(history.entries)
    if state.entries:
        filed = state.agreement
        if filed != agreement_event(method, Approval(key=filed.key, signature=filed.signature), filed.file):
            raise RegisterError("The ledger states other terms or custodians than the agreement does.")
    if state.replacement and not method._author_key:
        raise RegisterError("The ledger states an edition of an agreement that is no author's publication.")
    return state
