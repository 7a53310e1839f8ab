"""Tells the Jupyter extension the state of the notebook, through a comm that `%load_ext zkp_nb` opens.

The kernel pushes an update at each change, so the views also follow a long cell. One `NotebookNow` gives the graph, the
status that is counted from that graph, and the trails of the cards on the page, and all three travel in one message.
Between two such messages, the status counts the steps that tracking has queued or finished since. A page that loads
later finds the comm by its target name. Outside a kernel this costs nothing.

The kernel's main thread never asks a server here, since all cells would wait with it.

    kernel to page: {"counts": {state: number}, "server": url, "away": bool, "limited": bool,
        "problem": [cell id, place] or null}, mostly with "cards" (each a `CardTrail`), and while the panel is shown
                    with "graph" (`graph_json`); {"receipt": entry} with the bytes of the `.zkp` file
    page to kernel: {"show": bool, "whole": bool}, {"receipt": entry}, {"cards": [`CardKey`]},
                    {"notebook": file name, "cells": [id], "code": [source]}

The buttons of cards use it too:

    page to kernel: {"question": number, "action": "trail", "signature" or "offer", "dataset": id}; after an offer,
                    the action "deliver" with a "folder" and "names"
    kernel to page: {"answer": number} with an "error", an "offer", or the tree to be "shown" and any "fileName" with
                    its bytes
"""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.errands import Errands
from zkp_nb.notebook.join_partners import with_partners
from zkp_nb.notebook.live_cards import LiveCards
from zkp_nb.notebook.own_frames import notebook_now
from zkp_nb.notebook.server_watch import ServerWatch
from zkp_nb.notebook.shell import corrections, hear_of_notebook, latest_number
from zkp_nb.notebook.signature_watch import SignatureWatch
from zkp_nb.notebook.tracking.tracker import Tracker, current
from zkp_nb.proving.project import Project, project_folder
from zkp_nb.proving.project.folders import LEDGER_FILE
from zkp_nb.util.interruption import impatiently
from zkp_nb.views.graph import Graph, Node, graph_of, node_id, unread_node
from zkp_nb.views.graphview import graph_json
from zkp_nb.views.status import status_of

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version

TARGET: Final = "zkp_nb.graph"
"""Name of the comm's target."""

_DATASET_ID: Final = re.compile("[0-9a-f]{64}")

MAX_UNASKED: Final = 100
"""A graph of so many frames is drawn also before a page said whether it looks: what pages say waits until the
cells that run now are done."""


@dataclass(frozen=True)
class _Drawn:
    """The nodes of the last graph, and the state and the node that each tracked version had before it was read."""

    nodes: Sequence[Node]
    versions: Mapping[Version, tuple[str, str]]


class GraphComm:
    """Tells pages about this session's notebook."""

    def __init__(self, comm: Any) -> None:
        self._comm = comm
        self._errands = Errands()
        self._shown: bool | None = None
        self._has_page = False
        self._tracker: Tracker | None = None
        self._ledger_stamp: object = None
        self._corrections: object = corrections()
        self._told: dict[str, Any] = {}
        self._is_whole = False
        self._drawn = _Drawn((), {})
        self._cards = LiveCards()
        # Several threads tell, and an older state must not arrive after a newer one.
        self._reading, self._sending = threading.RLock(), threading.RLock()
        self._server_watch = ServerWatch(self._tell_of_server)
        self._signature_watch = SignatureWatch(self._redraw)
        comm.on_msg(self._asked)

    def look(self, result: Any = None) -> None:
        """After each cell, once tracking has scanned it: tells the page what has changed."""
        # nbconvert and papermill send no cell ids, and show no panel.
        self._has_page |= bool(getattr(getattr(result, "info", None), "cell_id", None))
        tracker = current()
        if tracker is not None and tracker is not self._tracker:
            self._tracker = tracker
            tracker.listeners.append(self._redraw)
            tracker.counters.append(self._count)
        self._count()
        if not self._is_watched:
            return
        if session.uses_server():
            self._server_watch.start()
        self._watch_signatures()
        if corrections() != self._corrections:
            self._corrections = corrections()
            self._tell_at_once()
        else:
            self._read_ledger(self._tell_if_logged)

    def tell(self) -> None:
        """Says what the graph, the status and the cards are now."""
        # Of a project that cannot be read, or a folder that is gone, the user's own verbs tell.
        with self._reading, suppress(ZkpError, OSError), impatiently():
            drawn, views = self._read_views()
            with self._sending:
                self._drawn = drawn
                self._told = self._status()
                self._comm.send(self._told | views)

    def close(self) -> None:
        """Ends it: nothing is said any more."""
        if self._tracker is not None:
            self._tracker.listeners.remove(self._redraw)
            self._tracker.counters.remove(self._count)
        self._server_watch.close()
        self._signature_watch.close()
        self._errands.close()
        self._comm.close()

    @property
    def _is_watched(self) -> bool:
        """Whether a page may show something that is read from the ledger."""
        return self._has_page or self._shown is not None

    @property
    def _is_tracking(self) -> bool:
        return self._tracker is not None and self._tracker.on

    def _versions(self) -> list[Version]:
        return self._tracker.versions() if self._tracker else []

    def _watch_signatures(self) -> None:
        if project := session.opened_project():
            self._signature_watch.start(project.folder)

    def _read_ledger(self, work: Callable[[], None]) -> None:
        if session.uses_server():
            self._errands.add(work)
        else:
            work()

    def _tell_at_once(self) -> None:
        """Tells of a change to the notebook. Tracking's thread would first finish its proof."""
        if self._tracker is not None and self._is_tracking:
            self._errands.add(self.tell)
            if len(self._tracker.listeners) > 1:  # The others are graphs in outputs.
                self._tracker.redraw_soon()
        else:
            self._read_ledger(self.tell)

    def _tell_if_logged(self) -> None:
        # A folder that is gone is told of by the user's own verbs.
        with suppress(ZkpError, OSError):
            stamp = self._log_size(), session.server_url(), self._is_tracking, len(self._versions())
            if stamp != self._ledger_stamp:
                self._ledger_stamp = stamp
                if self._tracker is not None and self._is_tracking and not session.server_url():
                    self._tracker.redraw_soon()
                else:
                    self.tell()

    def _log_size(self) -> int | None:
        """The number of entries in the ledger; None if its server is away."""
        try:
            with impatiently():
                return session.log_size()
        except LedgerError:
            return None

    def _tell_of_server(self) -> None:
        """Says at once that the server is away or back, and then redraws."""
        self._count()
        self._redraw()

    @property
    def _is_server_away(self) -> bool:
        return self._server_watch.is_away or (self._tracker is not None and self._tracker.is_server_away)

    def _redraw(self) -> None:
        if self._is_watched:
            self.tell()

    def _count(self) -> None:
        """Sends the status if it has changed. It is quick, and asks no server."""
        with self._sending:
            status = self._status()
            if status != self._told and (self._told or status["counts"] or status["away"]):
                self._told = status
                self._comm.send(status)

    def _status(self) -> dict[str, Any]:
        """The status of the last graph, with what tracking has done since."""
        drawn, now = self._drawn, self._marks()
        changed = [version for version, mark in now.items() if drawn.versions.get(version) != mark]
        gone = {mark[1] for version, mark in drawn.versions.items() if now.get(version) != mark}
        gone.update(map(node_id, changed))
        nodes = [node for node in drawn.nodes if node.id not in gone]
        nodes += (unread_node(version, is_logged=True) for version in changed)
        return status_of(nodes, latest_number)._asdict() | {
            "server": session.server_url(),
            "away": self._is_server_away,
            "limited": self._tracker is not None and self._tracker.is_rate_limited,
        }

    def _marks(self) -> dict[Version, tuple[str, str]]:
        return {version: (version.state, node_id(version)) for version in self._versions()}

    def _read_views(self) -> tuple[_Drawn, dict[str, Any]]:
        """Reads the state once, and returns the cards and any picture that follow from it."""
        marks = self._marks()
        is_drawn = self._shown is not False
        # A project is not made only because somebody looks.
        if self._tracker is None and self._log_size() == 0:
            return _Drawn((), marks), {"graph": graph_json(Graph(()))} if is_drawn else {}
        project, notebook, versions = session.project(), session.notebook(), [*marks]
        graph = graph_of(project, versions, notebook=notebook)
        views: dict[str, Any] = {"cards": self._cards.trails(project, notebook, graph)}
        if self._shown or (is_drawn and len(graph.nodes) <= MAX_UNASKED):
            shown = graph_of(project, versions, notebook=notebook, whole=True) if self._is_whole else graph
            views["graph"] = graph_json(with_partners(shown, project) if self._shown else shown)
        return _Drawn(graph.nodes, marks), views

    def _send_receipt(self, entry: int) -> None:
        with suppress(ZkpError, OSError):
            self._comm.send({"receipt": entry}, buffers=[session.graph().receipt(entry)])

    def _answer(self, request: dict[str, Any]) -> None:
        from zkp_nb.notebook import card_actions  # It imports the reports.

        reply: dict[str, Any] = {"answer": request["question"]}
        buffers = []
        try:
            with impatiently():  # The work would wait for a server for minutes.
                session.log_size()
            match request:
                case {"action": "trail", "dataset": dataset_id}:
                    file = card_actions.prepare_trail(dataset_id)
                    reply |= {"shown": file.preview, "fileName": file.name}
                    buffers.append(file.content)
                case {"action": "offer", "dataset": dataset_id}:
                    reply["offer"] = card_actions.offer_delivery(dataset_id)._asdict()
                case {"action": "deliver", "folder": str(folder), "names": list(names)}:
                    reply["shown"] = card_actions.deliver_variables(folder, names)
                case _:
                    reply["shown"] = card_actions.request_signature_of(request["dataset"])
        except ZkpError as error:
            reply["error"] = str(error)
        except Exception as error:  # noqa: BLE001 - the page waits for an answer, and the text may hold a value
            reply["error"] = f"A bug in zkp-nb stopped this ({type(error).__name__})."
        self._comm.send(reply, buffers=buffers)
        self._watch_signatures()

    def _asked(self, message: Any) -> None:
        data = message["content"]["data"]
        if isinstance(data.get("question"), int) and _DATASET_ID.fullmatch(str(data.get("dataset"))):
            import_module("zkp_nb.notebook.card_actions")  # An errand's thread must not.
            self._read_ledger(partial(self._answer, data))
        entry = data.get("receipt")
        if isinstance(entry, int):
            self._read_ledger(partial(self._send_receipt, entry))
        if isinstance(cards := data.get("cards"), list):
            self._cards.follow(cards)
        if "show" in data:
            self._shown, self._is_whole = bool(data["show"]), bool(data.get("whole"))
            self._told = {}
            self._count()
        if _hear_of_cells(data) or "cards" in data or "show" in data:
            self._has_page = True
            self._corrections = None
            self.look()


def _hear_of_cells(data: Mapping[str, Any]) -> bool:
    """Takes what a page says of its notebook, and returns whether it has said anything."""
    match data:
        case {"notebook": str(name), "cells": list(cells)}:
            hear_of_notebook(name, [*map(str, cells)], [*map(str, data.get("code") or ())])
            return True
    return False


@dataclass(frozen=True, repr=False)
class SavedGraphReply:
    """A graph as the value of a user expression."""

    data: dict[str, Any]

    def _repr_json_(self) -> dict[str, Any]:
        return self.data


def saved_graph(described: str = "{}") -> SavedGraphReply | None:
    """Returns the graph of the ledger in the project's folder, for a page whose kernel has not loaded the extension.

    It leaves the session as it is, since the first cell may yet choose another folder, a server or a policy.

    Args:
        described: as JSON, the page's message about its notebook.
    """
    _hear_of_cells(json.loads(described))
    folder = project_folder()
    if not (folder / LEDGER_FILE).exists() or session.uses_server():
        return None
    with closing(Project(folder)) as project:
        return SavedGraphReply(graph_json(graph_of(project, notebook=notebook_now(project))))


_open: GraphComm | None = None


def open_comm(shell: Any) -> None:
    """Opens the comm where the shell is a kernel's; once more ends the one before."""
    global _open
    if getattr(shell, "kernel", None) is None:
        return
    from comm import create_comm

    if _open is None:
        shell.events.register("pre_run_cell", partial(_look_last, shell))
    else:
        shell.events.unregister("post_run_cell", _open.look)
        _open.close()
    _open = GraphComm(create_comm(target_name=TARGET))
    shell.events.register("post_run_cell", _open.look)


def _look_last(shell: Any, info: object) -> None:
    """Lets the comm look after tracking has scanned the cell. IPython calls hooks in the order of registration."""
    assert _open is not None
    shell.events.unregister("post_run_cell", _open.look)
    shell.events.register("post_run_cell", _open.look)
