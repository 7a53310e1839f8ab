"""Files events in a namespace's log, and signs histories."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.bundles import HISTORY, open_bundle
from zkp_nb.formats.documents import sha256_hex, utc_now
from zkp_nb.formats.history import History, IncludedEntry
from zkp_nb.formats.leaves import parse_leaf
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.formats.receipt import Inclusion
from zkp_nb.formats.register import (
    AGREEMENT_ROLE,
    ARTICLE_ROLE,
    Event,
    HandoverEvent,
    RegisterEntry,
    RegisterError,
    ResultEvent,
    UnpublishRequest,
    WithdrawalEvent,
)
from zkp_nb.ledger import tree
from zkp_nb.ledger.filings import Filings, apply_events, check_answer, check_edition, result_events
from zkp_nb.ledger.store import LogReader
from zkp_nb.server.problems import Problem
from zkp_nb.server.register.tables import Listed, RegisterTables, Selection
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.register.rules import (
    AgreementState,
    agreement_event,
)
from zkp_nb.verification.register.standing import without_standing
from zkp_nb.verification.result_check import check_result

if TYPE_CHECKING:
    from zkp_nb.server.namespaces import Namespace
    from zkp_nb.server.node import Node

_ALL: Final = 2**31 - 1


class Register(Filings):
    """The register of one namespace. Every method blocks, and raises `Problem` if it refuses.

    Attributes:
        is_anonymous: the caller has no token for it.
    """

    def __init__(self, node: Node, namespace: Namespace, *, is_anonymous: bool = False) -> None:
        self.is_anonymous = is_anonymous
        self._node = node
        self._namespace = namespace

    @contextmanager
    def tables(self) -> Iterator[RegisterTables]:
        """A snapshot of its tables."""
        with self._namespace.store.reading() as reader:
            yield RegisterTables(reader)

    def is_public(self) -> bool:
        """Whether its administrator has opened it."""
        with self.tables() as tables:
            return tables.is_public()

    def stored_file(self, digest: str) -> bytes:
        """The method or result that an entry names."""
        with self.tables() as tables:
            return tables.file(digest)

    def state(self, reference: str) -> AgreementState:
        """An agreement that is filed here."""
        with self._namespace.store.reading() as reader:
            entries = _entries(reader, reference)
        if not entries:
            raise Problem("not-found", "This register does not hold that agreement.")
        return AgreementState(entries.values())

    def method(self, state: AgreementState) -> Method:
        """The stored method of an agreement."""
        return Method.from_bytes(self.stored_file(state.agreement.file), "in the register")

    def _answer_references(self, reference: str) -> list[str]:
        with self._namespace.store.reading() as reader:
            return [filing.agreement for filing in _entries(reader, reference, ARTICLE_ROLE).values()]

    def is_unpublished(self, entry: RegisterEntry) -> bool:
        """Whether a custodian has taken a result off the public pages."""
        with self.tables() as tables:
            return tables.is_unpublished(entry.agreement, entry.position)

    def restriction(self, state: AgreementState, entry: RegisterEntry, *, is_for_page: bool) -> str:
        """Why only a reader with a token gets a result; "" if anyone who sees the register does."""
        if self.is_unpublished(entry):
            return "The custodian took this result off the public pages."
        if _is_withdrawn(state, entry):
            return "The custodian withdrew the data of this result."
        is_strict = is_for_page or self._node.settings.security.strict_register
        if is_strict and _lacks_acceptance(state, entry):
            return "The custodian has not accepted the privacy findings on this result."
        return ""

    def unpublish(self, request: UnpublishRequest, subject: str) -> None:
        """Takes results off the public pages."""
        state = self.state(request.agreement)
        with _refusing():
            if not any(request.key in keys for keys in state.agreement.custodians.values()):
                raise RegisterError("The agreement does not list this key as a custodian.")
            request.check_signature()
            results = {entry.position for entry in state.entries if isinstance(entry.event, ResultEvent)}
            if not results.issuperset(request.positions):
                raise RegisterError("Only a result can be taken off the public pages.")
        self._namespace.state.audit_all([("results unpublished", subject, request.model_dump(mode="json"))])
        with self._namespace.written.writing() as writer:
            for position in request.positions:
                RegisterTables(writer).unpublish(request.agreement, position)

    def history(self, reference: str, challenge: str = "") -> History:
        """Signs what the log has on an agreement, even if that is nothing."""
        # A log that was restored or rolled back may lack a correction, so it must not call anything current.
        now = utc_now()
        self._namespace.sequencer.check()  # first, because it may raise the fence
        if self._node.storage.is_fenced():
            raise Problem("log-fenced")
        store = self._namespace.store
        with store.reading() as reader:
            size = reader.size()
            checkpoint = reader.checkpoint(size)
            included = tuple(
                IncludedEntry(
                    entry=entry,
                    inclusion=Inclusion.of(index, tree.inclusion_proof(index, size, reader.hashes)),
                )
                for index, entry in _entries(reader, reference).items()
            )
        assert checkpoint
        history = History(
            agreement=reference,
            included=included,
            checkpoint=checkpoint.decode(),
            time=now,
            challenge=challenge,
        ).signed_by(store.signer())
        history.verify(store.key)
        return history

    def file_agreement(self, content: bytes, approver: str, subject: str) -> str:
        """Files a method that the key `approver` has signed, and returns its reference."""
        with _refusing():
            method = Method.from_bytes(content, "that was sent")
            if method.ledger is None or method._site or method.ledger.key != self._namespace.ledger.key:
                raise RegisterError("The agreement does not name this ledger.")
            approval = next((signed for signed in method.approvals if signed.key == approver), None)
            if approval is None:
                raise RegisterError("The agreement is not signed by its approver.")
            if (method.replaces or method.about) and approver != method._author_key:
                raise RegisterError("An edition or an answer must be filed by its author.")
            event = agreement_event(method, approval, sha256_hex(content))
        if method.replaces:
            self._check_edition(method)
        if method.about:
            self._check_answer(method)
        # An author's publication is listed with its result, so an attempt that was given up leaves no row.
        title = "" if method.author_vouches else method.name
        self._file_all({method.reference: [event]}, subject, content, title)
        return method.reference

    def _check_edition(self, method: Method) -> None:
        state = self.state(method.replaces[-1].reference)
        previous = self.method(state)
        with _refusing():
            check_edition(method, previous, state)

    def _check_answer(self, method: Method) -> None:
        state = self.state(method.about)
        article = self.method(state)
        with _refusing():
            check_answer(method, article, state)

    def file_result(self, content: bytes, subject: str, edition_signature: str = "") -> str:
        """Checks and files a result, and returns the reference of its agreement.

        Args:
            edition_signature: for an edition, the author's signature on the event that ends the one before it.
        """
        with _refusing(), open_bundle(content, "result") as bundle:
            # This also limits how far it expands, before anything is unpacked.
            if HISTORY in bundle.names or not bundle.holds_only_members():
                raise RegisterError("A result is filed as `zkp prove` packed it, and without a history.")
            method = Method.in_bundle(bundle)
        current = self.state(method.reference).result
        digest = sha256_hex(content)
        # A check that outlasts its request still finishes, and the client's next attempt ends here.
        if current and isinstance(current.event, ResultEvent) and current.event.file == digest:
            return method.reference
        with _refusing():
            audit = audit_result(content, method)
        if method.about:  # Its article may have been withdrawn while it was being proven.
            self._check_answer(method)
        events = result_events(method, audit, digest, edition_signature)
        is_article = method.author_vouches and not method.about
        self._file_all(events, subject, content, headline_of(method) if is_article else "")
        return method.reference

    def file(self, reference: str, events: Sequence[Event], subject: str, content: bytes = b"") -> None:
        """Appends all events or none, and stores the file that they name."""
        self._file_all({reference: events}, subject, content)

    def _file_all(
        self, events: Mapping[str, Sequence[Event]], subject: str, content: bytes, title: str = ""
    ) -> None:
        """As `file`, for the events of several agreements. `title` lists the first of these."""
        namespace = self._namespace
        namespace.sequencer.check()
        # The rules are applied under the lock that orders the appends of all nodes.
        with namespace.written.writing() as writer:
            states = [AgreementState(_entries(writer, reference).values()) for reference in events]
            entries = []
            with _refusing():
                for state, reference in zip(states, events, strict=True):
                    entries += apply_events(state, reference, events[reference], utc_now())
            places = namespace.ledger._append_within(writer, entries, subject)
            if entries:
                tables = RegisterTables(writer)
                for state in states:
                    tables.update(state, title if state is states[0] else "")
                if content:
                    tables.add_file(content)
        namespace.sequencer.publish(places)
        namespace.state.audit_all(
            [("entry appended", subject, {"index": place.index, "kind": "register"}) for place in places]
        )
        self._node.metrics.entries.labels("register").inc(len(places))
        if namespace is self._node.namespaces.home:
            self._node.metrics.log_size.set(namespace.sequencer.size)


def _is_withdrawn(state: AgreementState, result: RegisterEntry) -> bool:
    assert isinstance(result.event, ResultEvent)
    events = (entry.event for entry in state.entries)
    withdrawn = {event.withdraws for event in events if isinstance(event, WithdrawalEvent)}
    return not withdrawn.isdisjoint(result.event.handovers)


def _lacks_acceptance(state: AgreementState, result: RegisterEntry) -> bool:
    assert isinstance(result.event, ResultEvent)
    events = (entry.event for entry in state.entries)
    statements = (event.statement for event in events if isinstance(event, HandoverEvent))
    unaccepted = {statement.id for statement in statements if statement.unaccepted}
    return not unaccepted.isdisjoint(result.event.handovers)


def unaccepted_results(reader: LogReader) -> Iterator[Listed]:
    """Yields the agreements whose current result a strict register serves only to readers with a token."""
    tables = RegisterTables(reader)
    for row in tables.select(Selection(reported=True), _ALL):
        state = AgreementState(_entries(reader, row.reference).values())
        if state.result and _lacks_acceptance(state, state.result):
            yield row


def audit_result(content: bytes, method: Method) -> Audit:
    """The audit that a reader with the agreement id would make. Raises `ZkpError` unless its checks pass."""
    audit = without_standing(check_result(content, method.agreement_id, online=False))
    if audit.failures:
        raise RegisterError("The result does not pass its check.", todo="`zkp check` shows why.")
    return audit


def _entries(reader: LogReader, reference: str, role: str = AGREEMENT_ROLE) -> dict[int, RegisterEntry]:
    entries = {}
    for index in reader.naming(reference, (role,)):
        (stored,) = reader.leaves(index, 1)
        entry = parse_leaf(stored.leaf)
        assert isinstance(entry, RegisterEntry)
        entries[index] = entry
    return entries


@contextmanager
def _refusing() -> Iterator[None]:
    """Marks errors as the sender's. Otherwise they would count as failures of the storage."""
    try:
        yield
    except ZkpError as error:
        raise Problem("register-refused", str(error)) from None
