"""Namespaces keep teams apart: each has its own log, signing key, audit log and idempotency keys.

Operations reach stored data only through the `Namespace` of their caller, so no query needs a filter. The home
namespace, `[server] namespace`, is the operator's and always exists; the others are created from the command line.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Final

from starlette.datastructures import URL, MutableHeaders
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from zkp_nb.ledger import Ledger
from zkp_nb.ledger.names import create_name_index
from zkp_nb.ledger.store import LogStore
from zkp_nb.server.checked_sizes import create_checked_sizes
from zkp_nb.server.register.tables import RegisterTables
from zkp_nb.server.sequencer import Sequencer
from zkp_nb.server.state import NodeState
from zkp_nb.server.storage import NAME, NamespaceStorage, Storage

_PREFIX: Final = re.compile(r"/namespaces/([a-z0-9-]{1,64})(?=/|$)")
_PAGE: Final = 1000


class Namespace:
    """One team's log, with its writer and its state.

    Attributes:
        store, written: the log as readers see it, and as its writer does.
    """

    def __init__(self, name: str, storage: NamespaceStorage, traced: Callable[[LogStore], LogStore]) -> None:
        self.name = name
        self.storage = storage
        self.store, self.written = traced(storage.log), traced(storage.written)
        self.ledger = Ledger(self.store)
        self.state: NodeState = storage.state
        self.sequencer = Sequencer(Ledger(self.written), storage.marks, storage.state)
        self._names: dict[str, str] = {}
        with storage.written.writing() as writer:
            RegisterTables(writer).create()
            create_checked_sizes(writer)
            create_name_index(writer)
            if not writer.prepare_submitters() and (size := writer.size()):
                # The log is older than this table; its audit log knows who submitted each entry.
                for page in _audited_submitters(self.state):
                    writer.add_submitters([(index, subject) for index, subject in page if index < size])

    def note_name(self, subject: str, name: str) -> None:
        """Stores what to call a submitter."""
        with self.written.writing() as writer:
            writer.name_submitter(subject, name)
        self._names[subject] = name

    def knows_name(self, subject: str, name: str) -> bool:
        """Whether this node has stored that name. Never blocks."""
        return self._names.get(subject) == name


def _audited_submitters(state: NodeState) -> Iterator[list[tuple[int, str]]]:
    start = 0
    while page := state.audit_events(start, _PAGE):
        appended = (each.event for each in page if each.event["action"] == "entry appended")
        yield [(event["index"], event["subject"]) for event in appended]
        start = page[-1].number + 1


@dataclass(frozen=True)
class Access:
    """An authorized caller.

    Attributes:
        subject: a name that is safe to log.
        owner: the same, qualified by the namespace outside the home namespace; it owns jobs and a quota.
        namespace: where the request acts.
        is_anonymous: it has no token, and reads under the setting `public_reads`.
        name: as in `Caller`.
    """

    subject: str
    owner: str
    namespace: Namespace
    is_anonymous: bool = False
    name: str = field(default="", repr=False)


class Namespaces:
    """The namespaces of a node, each opened on first use. Safe to use from several threads.

    Args:
        home: name of the home namespace.
        traced: wraps a log for tracing.
    """

    def __init__(self, home: str, storage: Storage, traced: Callable[[LogStore], LogStore]) -> None:
        self.home = Namespace(home, storage, traced)
        self._directory = storage.directory
        self._traced = traced
        self._open = {home: self.home}
        self._opening = threading.Lock()

    def names(self) -> list[str]:
        """All that exist, the home namespace first."""
        return list(dict.fromkeys([self.home.name, *self._directory.names()]))

    def opened(self, name: str) -> Namespace | None:
        """The namespace if it is open already. Never blocks."""
        return self._open.get(name)

    def get(self, name: str) -> Namespace | None:
        """The namespace; None if it was never created.

        Raises:
            LedgerError: its storage cannot be opened.
        """
        if name not in self._open and NAME.fullmatch(name) and name in self._directory.names():
            with self._opening:
                if name not in self._open:
                    namespace = Namespace(name, self._directory.open(name), self._traced)
                    namespace.sequencer.start()
                    self._open[name] = namespace
        return self._open.get(name)

    def close(self) -> None:
        """Finish what was submitted. The home namespace's storage is the node's to close."""
        with self._opening:
            for namespace in self._open.values():
                namespace.sequencer.stop()
                if namespace is not self.home:
                    namespace.storage.close()


class NamespacePrefix:
    """ASGI middleware that serves every route under `/namespaces/NAME` too, and notes the name in the request."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        prefix = _PREFIX.match(scope["path"]) if scope["type"] == "http" else None
        if prefix is None:
            await self._app(scope, receive, send)
            return

        async def sending(message: Message) -> None:
            if message["type"] == "http.response.start":
                headers = MutableHeaders(scope=message)
                location = URL(headers.get("location", ""))
                if location.path.startswith("/"):  # without the prefix it could lead to another namespace
                    headers["location"] = str(location.replace(path=prefix[0] + location.path))
            await send(message)

        state = {**scope.get("state", {}), "namespace": prefix[1]}
        await self._app({**scope, "path": scope["path"][prefix.end() :], "state": state}, receive, sending)
