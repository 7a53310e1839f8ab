"""Cluster membership: each node keeps a key in etcd, which expires a few seconds after the node stops."""

from __future__ import annotations

import secrets
import threading
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Literal

from zkp_nb.errors import LedgerError
from zkp_nb.formats.receipt import VERSION
from zkp_nb.server.jobs.model import node_of_worker
from zkp_nb.server.logs import describe, log

if TYPE_CHECKING:
    from zkp_nb.server.cluster.coordination import Coordination

Condition = Literal["running", "draining"]

LEASE_SECONDS: Final = 10
"""After so long without a sign of life a node counts as gone."""

_BEAT_SECONDS: Final = 2.0
_FOLDER: Final = "nodes/"


_FORMAT_OF_SILENT_NODES: Final = 11
"""Nodes of 0.6.0 and earlier do not say which formats they read."""


@dataclass(frozen=True)
class Member:
    """A node that is there.

    Attributes:
        name: its `node_id`.
        state: whether it takes requests.
        since: etcd's revision when it came; the lowest one leads.
        newest_format: the newest format version that it reads.
    """

    name: str
    state: Condition
    since: int
    newest_format: int = VERSION


class Members:
    """This node's place among the others. The one that has been there longest leads: it sees to what must be done once.

    Args:
        coordination: where they meet.
        name: of this node.
        state: tells whether it is draining.
        duties: what the leader does every few seconds, given `absent`.
    """

    def __init__(
        self,
        coordination: Coordination,
        name: str,
        state: Callable[[], Condition],
        duties: Callable[[Callable[[Collection[str]], list[str]]], object],
    ) -> None:
        self._coordination = coordination
        self._name = name
        self._state = state
        self._duties = duties
        self._life = secrets.token_hex(8)
        self._lease: int | None = None
        self._until = 0.0
        self._ending = threading.Event()
        # Apart, as duties may wait for a database that is away, and signs of life must not.
        self._living, self._leading = (
            threading.Thread(target=self._repeat, args=(work,), name="zkp-member", daemon=True)
            for work in (self._beat, self._lead)
        )

    def start(self) -> None:
        """Show up, and go on showing up.

        Raises:
            LedgerError: etcd does not answer.
        """
        self._beat()
        self._living.start()
        self._leading.start()

    def stop(self) -> None:
        """Leave, so that the others need not wait to notice."""
        self._ending.set()
        if self._living.is_alive():
            self._living.join()
        if self._lease is not None:
            try:
                self._coordination.revoke(self._lease)
            except LedgerError:  # it runs out by itself
                return

    @property
    def present(self) -> bool:
        """Whether this node is there for the others, as far as it can know: its lease has not run out."""
        return time.monotonic() < self._until

    def absent(self, workers: Collection[str]) -> list[str]:
        """Those of these workers whose nodes are not there.

        Raises:
            LedgerError: etcd does not answer.
        """
        there = {each.name for each in self.all()}
        return [each for each in workers if node_of_worker(each) not in there]

    def all(self) -> list[Member]:
        """Everybody who is there, the leader first.

        Raises:
            LedgerError: etcd does not answer.
        """
        found = []
        for each in self._coordination.below(_FOLDER):
            said, *formats, _ = each.value.decode().split(" ")
            state: Condition = "draining" if said == "draining" else "running"
            newest_format = int(formats[0]) if formats else _FORMAT_OF_SILENT_NODES
            found.append(Member(each.key.removeprefix(_FOLDER), state, each.created, newest_format))
        return found

    def _repeat(self, work: Callable[[], object]) -> None:
        while not self._ending.wait(_BEAT_SECONDS):
            try:
                work()
            except LedgerError as error:
                log("warning", "the cluster does not answer", **describe(error))

    def _lead(self) -> None:
        there = self.all()
        if there and there[0].name == self._name:
            self._duties(self.absent)

    def _beat(self) -> None:
        key, value = _FOLDER + self._name, f"{self._state()} {VERSION} {self._life}"
        began = time.monotonic()
        if self._lease is None or not self._coordination.keep(self._lease):
            self._lease = self._coordination.lease(LEASE_SECONDS)
        else:
            before = self._coordination.get(key)
            if before is not None and not before.value.decode().endswith(self._life):
                log("error", "another node has the same [cluster] node_id", node=self._name)
        self._coordination.put(key, value.encode(), self._lease)
        self._until = began + LEASE_SECONDS
