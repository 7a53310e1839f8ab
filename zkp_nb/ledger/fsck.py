"""A full consistency check of a stored log. It recomputes from the leaves and trusts nothing else in the file."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.leaves import parse_leaf
from zkp_nb.formats.merkle import EMPTY_ROOT, leaf_hash, node_hash
from zkp_nb.formats.note import Checkpoint, NoteError, VerifierKey
from zkp_nb.formats.records import UnreadableEntry
from zkp_nb.ledger import tree
from zkp_nb.ledger.store import LogReader, StoredLeaf

_BATCH = 256


@dataclass(frozen=True)
class CheckReport:
    """The result of a successful check.

    Attributes:
        size: number of entries.
        root: root of the log, recomputed from the entries, 32 bytes.
        checkpoints: number of signed checkpoints that agree with it.
    """

    size: int
    root: bytes
    checkpoints: int


def check_log(reader: LogReader, key: VerifierKey) -> CheckReport:
    """Recompute every hash of the log and compare all that is stored with it.

    Raises:
        LedgerInconsistent: a leaf, a stored hash, a record or an index is damaged, or a checkpoint does not agree with
            the entries, or is not signed by `key`.
        UnreadableEntry: the log is intact, but has an entry of a newer format.
        LedgerError: the store cannot be read.
    """
    checkpoints = _CheckpointWalk(reader, key)
    checkpoints.agree(0, EMPTY_ROOT)
    peaks: list[tuple[int, bytes]] = []  # (level, hash) of the complete subtrees so far, left to right
    size, root = 0, EMPTY_ROOT
    unreadable: UnreadableEntry | None = None
    for leaf in _all_leaves(reader):
        try:
            _check_leaf(reader, leaf, size)
        except UnreadableEntry as error:  # Only the hashes tell a newer format from damage.
            unreadable = unreadable or _newer_format(size, error)
        completed = [leaf_hash(leaf.leaf)]
        while peaks and peaks[-1][0] == len(completed) - 1:
            completed.append(node_hash(peaks.pop()[1], completed[-1]))
        first = tree.stored_count(size)
        if reader.hashes(range(first, first + len(completed))) != completed:
            raise LedgerInconsistent(f"The stored hashes of entry {size} are damaged.", todo=_RESTORE)
        peaks.append((len(completed) - 1, completed[-1]))
        size += 1
        root = _fold(peaks)
        checkpoints.agree(size, root)
    if reader.size() != size or reader.hash_count() != tree.stored_count(size):
        raise LedgerInconsistent("The ledger stores more than its entries account for.", todo=_RESTORE)
    checkpoints.finish(size)
    if unreadable is not None:
        raise unreadable
    return CheckReport(size, root, checkpoints.count)


def check_entries(reader: LogReader, start: int) -> int:
    """Compare the next few entries with the hashes of the tree that are stored for them.

    The signed root is computed from those hashes, so the whole log has been compared once `start` has passed
    through it.

    Args:
        reader: the log.
        start: the first entry to look at.

    Returns:
        The index at which to continue; `start` at the end of the log.

    Raises:
        LedgerInconsistent: something stored is not what was signed.
        LedgerError: the store cannot be read.
    """
    leaves = reader.leaves(start, _BATCH)
    positions = range(tree.stored_count(start), tree.stored_count(start + len(leaves)))
    stored = dict(zip(positions, reader.hashes(positions), strict=True))

    def read(wanted: Sequence[int]) -> list[bytes]:
        return [stored[each] if each in stored else reader.hashes([each])[0] for each in wanted]

    for index, leaf in enumerate(leaves, start):
        with suppress(UnreadableEntry):  # `parse_entries` reports it.
            _check_leaf(reader, leaf, index)
        expected = tree.hashes_to_store(index, leaf.leaf_hash, read)
        if read(range(tree.stored_count(index), tree.stored_count(index + 1))) != expected:
            raise LedgerInconsistent(f"The stored hashes of entry {index} are damaged.", todo=_RESTORE)
    return start + len(leaves)


def parse_entries(reader: LogReader, start: int) -> int:
    """Parses the next few entries, and returns the index at which to continue. Damage is left to `check_entries`.

    Raises:
        UnreadableEntry: an intact entry has a newer format.
        LedgerError: the store cannot be read.
    """
    leaves = reader.leaves(start, _BATCH)
    for leaf in leaves:
        try:
            parse_leaf(leaf.leaf, leaf.record)
        except UnreadableEntry as error:
            if reader.hashes([tree.stored_count(leaf.index)]) == [leaf_hash(leaf.leaf)]:
                raise _newer_format(leaf.index, error) from None
        except LedgerError:
            continue
    return leaves[-1].index + 1 if leaves else start


def _newer_format(index: int, error: UnreadableEntry) -> UnreadableEntry:
    what = f"Entry {index} of the log cannot be read, because it has a newer format."
    return UnreadableEntry(what, why=error.why or error.what)


_RESTORE = "Restore the ledger from a backup."


def _all_leaves(reader: LogReader) -> Iterator[StoredLeaf]:
    start = 0
    while leaves := reader.leaves(start, _BATCH):
        yield from leaves
        start = leaves[-1].index + 1


def _check_leaf(reader: LogReader, leaf: StoredLeaf, expected: int) -> None:
    if leaf.index != expected:
        raise LedgerInconsistent(f"Entry {expected} is missing from the ledger.", todo=_RESTORE)
    if leaf.leaf_hash != leaf_hash(leaf.leaf):
        raise LedgerInconsistent(f"Entry {expected} of the ledger is damaged.", todo=_RESTORE)
    try:
        entry = parse_leaf(leaf.leaf, leaf.record)
    except UnreadableEntry:
        raise
    except LedgerError as error:
        raise LedgerInconsistent(error.what, why=error.why, todo=_RESTORE) from None
    named = {(dataset, role) for role, ids in entry.named().items() for dataset in ids}
    if reader.mentions(expected) != named:
        raise LedgerInconsistent(f"The index of datasets for entry {expected} is damaged.", todo=_RESTORE)


def _fold(peaks: list[tuple[int, bytes]]) -> bytes:
    folded = peaks[-1][1]
    for _, peak in reversed(peaks[:-1]):
        folded = node_hash(peak, folded)
    return folded


class _CheckpointWalk:
    """Goes through the signed checkpoints as the log is recomputed."""

    def __init__(self, reader: LogReader, key: VerifierKey) -> None:
        self._key = key
        self._waiting = reader.checkpoints()
        self._next = next(self._waiting, None)
        self._last = -1
        self.count = 0

    def agree(self, size: int, root: bytes) -> None:
        """Compare with the checkpoint signed at this size, if there is one."""
        if self._next is None or self._next[0] != size:
            return
        note = self._next[1]
        try:
            signed = Checkpoint.open(note, self._key)
        except NoteError as error:
            raise LedgerInconsistent(
                f"The checkpoint at size {size} is damaged.", why=str(error), evidence=(note,), todo=_RESTORE
            ) from None
        if (signed.size, signed.root) != (size, root):
            raise LedgerInconsistent(
                f"The checkpoint signed at size {size} does not agree with the entries.",
                evidence=(note,),
                todo=_RESTORE,
            )
        self.count += 1
        self._last = size
        self._next = next(self._waiting, None)

    def finish(self, size: int) -> None:
        """Checks that the last checkpoint covers the whole log, and that every checkpoint was visited."""
        if self._next is not None:
            raise LedgerInconsistent(
                f"A checkpoint was signed for {self._next[0]} entries; the ledger has {size}.",
                evidence=(self._next[1],),
                todo=_RESTORE,
            )
        if self._last != size:
            raise LedgerInconsistent(f"No checkpoint was signed for all {size} entries.", todo=_RESTORE)
