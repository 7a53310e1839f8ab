"""Audits a ledger's operator. Only the whole log can show that a history leaves out its newest entries."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Final

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.documents import utc_now
from zkp_nb.formats.history import History, is_later
from zkp_nb.formats.leaves import parse_leaf
from zkp_nb.formats.log_export import merkle_root
from zkp_nb.formats.merkle import leaf_hash
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.formats.records import UnreadableEntry
from zkp_nb.formats.register import RegisterEntry, RegisterError
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.verification.register.wording import event_sentence

_EVIDENCE: Final = "Keep the history and the log: the ledger signed both, so they prove its fault."


class WholeLog:
    """All leaves under a checkpoint.

    Attributes:
        agreements: the entries of each agreement by their indices, by its reference.

    Raises:
        LedgerInconsistent: the leaves are not those of the checkpoint, or an entry breaks the rules.
    """

    def __init__(self, key: VerifierKey, checkpoint: bytes, leaves: Iterable[bytes]) -> None:
        self._key = key
        self._checkpoint = checkpoint
        self._hashes: list[bytes] = []
        self.agreements: dict[str, dict[int, RegisterEntry]] = defaultdict(dict)
        self._times: dict[int, str] = {}
        for index, leaf in enumerate(leaves):
            self._hashes.append(leaf_hash(leaf))
            if entry := _register_entry(leaf):
                self.agreements[entry.agreement][index] = entry
                self._times[index] = entry.time
        head = Checkpoint.open(checkpoint, key)
        if (head.size, head.root) != (self.size, merkle_root(self._hashes)):
            raise LedgerInconsistent("The entries of the log are not those of its checkpoint.")
        if self._times and is_later(max(self._times.values()), utc_now()):
            raise LedgerInconsistent("An entry of the log is dated in the future.", todo="Check your clock.")
        states = {}
        for reference, entries in self.agreements.items():
            with self._blaming_ledger(reference):
                states[reference] = AgreementState(entries.values())
        for reference in states:
            with self._blaming_ledger(reference):
                _check_editions(reference, states)

    @contextmanager
    def _blaming_ledger(self, reference: str) -> Iterator[None]:
        try:
            yield
        except LedgerError as error:
            what = f"The ledger broke its rules for the agreement filed as {reference}."
            raise LedgerInconsistent(what, why=error.what, evidence=(self._checkpoint,)) from None

    @property
    def size(self) -> int:
        """The number of entries of all kinds."""
        return len(self._hashes)

    def check_history(self, history: History) -> None:
        """Raises `LedgerInconsistent` if a history that was signed before the checkpoint is not complete."""
        head = history.verify(self._key)
        evidence = (history.canonical(), self._checkpoint)
        if head.size > self.size or merkle_root(self._hashes[: head.size]) != head.root:
            what = "The history is from a version of the log that the ledger no longer shows."
            raise LedgerInconsistent(what, evidence=evidence, todo=_EVIDENCE)
        listed = {included.inclusion.index for included in history.included}
        # An operator could sign an old checkpoint with a new time. All up to the last older entry existed by then.
        older = (index + 1 for index, time in self._times.items() if is_later(history.time, time))
        existing = max(head.size, max(older, default=0))
        for index, entry in self.agreements.get(history.agreement, {}).items():
            if index not in listed and index < existing:
                what = f"The history omits entry {index:,} of the log."
                raise LedgerInconsistent(
                    what, why=event_sentence(entry.event), evidence=evidence, todo=_EVIDENCE
                )


def _check_editions(reference: str, states: Mapping[str, AgreementState]) -> None:
    """An edition with a result and the edition before it must name each other."""
    state = states[reference]
    if state.agreement.replaces and state.last_result:
        previous = states.get(state.agreement.replaces)
        if previous is None or previous.successor != reference:
            raise RegisterError("It has a result, but has not replaced the edition before it.")
    if state.successor:
        successor = states.get(state.successor)
        if successor is None or successor.agreement.replaces != reference or not successor.last_result:
            raise RegisterError("The edition that replaced it does not name it, or has no result.")


def _register_entry(leaf: bytes) -> RegisterEntry | None:
    try:
        if json.loads(leaf)["kind"] != "register":
            return None
    except ValueError, TypeError, KeyError, RecursionError:
        raise UnreadableEntry from None
    entry = parse_leaf(leaf)
    assert isinstance(entry, RegisterEntry)
    return entry
