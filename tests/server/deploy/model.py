"""A model of three database servers, Patroni, etcd and the nodes, around the real decisions of `succession.py`.

Until it forks, every copy of the log is a prefix of one history, so a log is only its size here. The model assumes that
the nodes see each new primary, and that Patroni keeps its key `sync` true while the primary runs.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache
from types import SimpleNamespace
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from zkp_nb.formats.note import Checkpoint, Signer
from zkp_nb.ledger import tree
from zkp_nb.server.backups.logs import StoredLog
from zkp_nb.server.deploy import succession
from zkp_nb.server.deploy.replicas import Replica
from zkp_nb.server.deploy.succession import Admission, Election, Undecided

SERVERS = "ABC"
_SIGNER = Signer("model", Ed25519PrivateKey.generate())
_HASHES = tree.hashes_to_append(0, [bytes([number]) * 32 for number in range(32)], lambda _: [])


class Disk(NamedTuple):
    """`marked` is the timeline on which the nodes last found the mark in the log. With size 0 there is no log yet."""

    system: int
    size: int = 0
    timeline: int = 1
    marked: int = 0
    is_copy: bool = False
    is_fenced: bool = False


class Etcd(NamedTuple):
    """`sync` has the last leader, and then its synchronous standbys."""

    lock: str | None = None
    sync: str = ""
    mark: int | None = None
    system: int | None = None
    is_older_than_database: bool = False


class State(NamedTuple):
    """`signed` counts the entries that clients have seen, and `is_promoted` is about the holder of the lock."""

    disks: tuple[Disk | None, ...] = (None, None, None)
    running: frozenset[str] = frozenset()
    etcd: Etcd = Etcd()
    is_promoted: bool = False
    permit: str | None = "A"
    databases: int = 0
    signed: int = 0
    is_forked: bool = False

    def disk(self, name):
        return self.disks[SERVERS.index(name)]

    def with_disk(self, name, disk):
        disks = list(self.disks)
        disks[SERVERS.index(name)] = disk
        return self._replace(disks=tuple(disks))

    def with_etcd(self, **changes):
        return self._replace(etcd=self.etcd._replace(**changes))

    def answering(self):
        """Patroni stops a server that has another database than the one in etcd."""
        return [
            name
            for name in SERVERS
            if name in self.running and self.disk(name) and self.disk(name).system == self.etcd.system
        ]


@cache
def _replica(name: str, disk: Disk) -> Replica:
    def read(positions):
        return [_HASHES[position] for position in positions]

    reader = SimpleNamespace(size=lambda: disk.size, hashes=read)
    checkpoint = Checkpoint(_SIGNER.name, disk.size, tree.root(disk.size, read))
    return Replica(
        name=name,
        system=str(disk.system),
        timeline=disk.timeline,
        lsn=disk.size,
        is_primary=False,
        is_replaying=False,
        is_copy_of_standby=disk.is_copy,
        is_fenced=disk.is_fenced,
        is_unconfirmed=disk.is_fenced or disk.marked not in (0, disk.timeline),
        stored=[StoredLog(_SIGNER.key, reader)] if disk.size else [],
        published=[_SIGNER.sign(checkpoint.text())] if disk.size else [],
    )


@dataclass(frozen=True, eq=False)
class Model:
    """The cluster with one set of rules; by default, those of the product."""

    is_quorum: bool = False
    choose_primary: Callable[..., Replica] = succession.choose_primary
    admit: Callable[..., Admission] = succession.admit_empty_server
    nodes_fence: bool = True

    def events(self, state: State) -> Iterator[tuple[str, State]]:
        """Yields each event that can happen, and the state after the hooks and the nodes have reacted."""
        yield from self.automatic_events(state)
        yield "lose etcd", self._react(self._lose_etcd(state))
        for name in SERVERS:
            if name in state.running:
                yield f"stop {name}", self._react(self._stop(state, name))
            else:
                yield f"start {name}", self._react(state._replace(running=state.running | {name}))
            if state.disk(name) or state.permit == name:
                yield f"lose the disk of {name}", self._react(self._lose_disk(state, name))

    def automatic_events(self, state: State) -> Iterator[tuple[str, State]]:
        """The events that need neither a fault nor an operator."""
        for name in sorted(state.running - {state.etcd.lock}):
            if copied := self._copy(state, name):
                yield f"copy to {name}", self._react(copied)
            if name not in state.answering():
                continue
            if state.is_promoted:
                if written := self._write(state, name):
                    yield f"write with {name}", self._react(written)
            elif self._may_take_lock(state, name):
                yield f"lock to {name}", self._react(state.with_etcd(lock=name))

    # -- Events

    def _write(self, state, standby):
        primary, etcd = state.etcd.lock, state.etcd
        disk = state.disk(primary)
        if disk.is_fenced or (etcd.mark or 0) > disk.size:
            return None
        if disk.size < state.signed:
            return state._replace(is_forked=True)
        disk = disk._replace(size=disk.size + 1, marked=disk.timeline)
        standbys = {standby, *etcd.sync[1:]} if self.is_quorum else {standby}
        state = state.with_disk(primary, disk).with_disk(standby, disk)._replace(signed=disk.size)
        return state.with_etcd(mark=disk.size, sync=primary + "".join(sorted(standbys)))

    def _copy(self, state, name):
        """A base backup for an empty server, and replication for another."""
        if state.etcd.lock is None:
            return None
        source, own = state.disk(state.etcd.lock), state.disk(name)
        if own is None:
            if self._admission(state, name) is not Admission.COPY:
                return None
            return state.with_disk(name, source._replace(is_copy=not state.is_promoted))
        if own == source or own.system != source.system:
            return None
        if state.is_promoted:
            return state.with_disk(name, source)
        if own.timeline <= source.timeline and own.size < source.size:  # Nothing is rewound to a standby.
            return state.with_disk(name, source._replace(is_copy=own.is_copy))
        return None

    def _stop(self, state, name):
        state = state._replace(running=state.running - {name})
        if name == state.etcd.lock:
            return state.with_etcd(lock=None)._replace(is_promoted=False)
        if state.is_promoted and name in state.etcd.sync:
            state = state.with_etcd(sync=state.etcd.sync.replace(name, ""))
            for standby in state.etcd.sync[1:]:  # The last one of a quorum must have everything.
                state = state.with_disk(standby, state.disk(state.etcd.lock))
        return state

    def _lose_disk(self, state, name):
        """A server that was running starts again, empty."""
        permit = None if state.permit == name else state.permit
        return self._stop(state, name).with_disk(name, None)._replace(running=state.running, permit=permit)

    def _lose_etcd(self, state):
        primary = state.etcd.lock
        if not state.is_promoted:
            return state._replace(etcd=Etcd())
        return state._replace(etcd=Etcd(primary, primary, system=state.etcd.system))

    def _may_take_lock(self, state, name):
        """Patroni's race. Without `sync`, it may be anybody's, since the servers need not see each other yet."""
        sync = state.etcd.sync
        if not sync:
            return True
        if not self.is_quorum:
            return name in sync
        size = state.disk(name).size
        others = [other for other in state.answering() if other in sync and other != name]
        ahead = [other for other in others if state.disk(other).size > size]
        if set(ahead) - {sync[0]}:
            return False
        votes = len(others) - len(ahead) - (name not in sync)
        return votes >= max(len(sync) - 2, 0) or (name == sync[0] and not ahead)

    # -- Reactions

    def _react(self, state):
        # An empty server is the first to find etcd empty, which is the worst case.
        for name in sorted(state.running):
            if state.disk(name) is None:
                state = self._admit(state, name)
        for name in sorted(state.running):
            if state.disk(name) and state.etcd.system is None:
                state = state.with_etcd(system=state.disk(name).system)
        if state.etcd.lock and not state.is_promoted:
            state = self._run_hook(state)
        return self._run_nodes(state) if state.is_promoted else state

    def _admission(self, state, name):
        etcd = state.etcd
        election = Election(etcd.system is not None or etcd.mark is not None, etcd.lock, frozenset(etcd.sync))
        return self.admit(name, election, has_permit=state.permit == name)

    def _admit(self, state, name):
        admission = self._admission(state, name)
        if admission is Admission.CREATE:
            system = state.databases + 1
            state = state.with_disk(name, Disk(system))
            etcd = Etcd(name, name, system=system, is_older_than_database=True)
            return state._replace(etcd=etcd, is_promoted=True, permit=None, databases=system)
        if admission is Admission.RESIGN and (successor := _successor(self._answers(state))):
            return state.with_etcd(sync=successor)
        return state

    def _run_hook(self, state):
        name, etcd = state.etcd.lock, state.etcd
        disk, mark = state.disk(name), etcd.mark
        if mark is None:
            best = _choice(self.choose_primary, name, self._answers(state), etcd.is_older_than_database)
            if best != name:
                return state.with_etcd(sync=best or "", lock=None if best else name)
            if succession.vouches_for_marks(_replica(name, disk)):
                mark = disk.size
        promoted = disk._replace(timeline=disk.timeline + 1, is_copy=False)
        return state.with_disk(name, promoted).with_etcd(sync=name, mark=mark)._replace(is_promoted=True)

    def _run_nodes(self, state):
        """`HighWaterMark.refresh`."""
        name, mark = state.etcd.lock, state.etcd.mark
        disk = state.disk(name)
        if disk.size == 0 or disk.is_fenced or (mark or 0) > disk.size:
            return state
        if mark is None and disk.marked != disk.timeline and self.nodes_fence:
            return state.with_disk(name, disk._replace(is_fenced=True))
        return state.with_disk(name, disk._replace(marked=disk.timeline)).with_etcd(mark=disk.size)

    def _answers(self, state):
        return tuple((name, state.disk(name)) for name in state.answering())


@cache
def _choice(choose_primary, holder, answers, is_new):
    peers = {name: _replica(name, disk) for name, disk in answers}
    own = peers.pop(holder)
    try:
        return choose_primary(own, list(peers.values()), len(SERVERS), is_new=is_new).name
    except Undecided:
        return None


@cache
def _successor(answers):
    try:
        return succession.choose_successor([_replica(*answer) for answer in answers], len(SERVERS)).name
    except Undecided:
        return None


def explore(model: Model, start: State, depth: int) -> Iterator[tuple[State, tuple[str, ...]]]:
    """Yields every state that up to `depth` events lead to, each with one of its shortest sequences."""
    seen, level = {start}, [(start, ())]
    yield start, ()
    for _ in range(depth):
        following = []
        for state, sequence in level:
            for event, after in model.events(state):
                if after not in seen:
                    seen.add(after)
                    following.append((after, (*sequence, event)))
                    yield following[-1]
        level = following


def play(model: Model, state: State, *events: str) -> State:
    """Returns the state after these events."""
    for event in events:
        state = dict(model.events(state))[event]
    return state
