"""The graph for the Jupyter extension's side panel, through a comm that `%load_ext zkp_nb` opens.

The kernel pushes an update at each change, so the graph also grows during a long cell: the numbers of proven,
asserted and pending frames, and the graph itself while the panel is shown. A page that loads later finds the
comm by its target name. Outside a kernel this costs nothing.

The kernel's main thread never asks a server here, since all cells would wait with it.

    kernel to page: {"counts": {state: number}, "server": url, "away": bool, "limited": bool,
        "problem": [cell id, place] or null},
                    while it is shown with "graph" (`graph_json`); {"receipt": entry} with the bytes of the `.zkp` file
    page to kernel: {"show": bool, "whole": bool}, {"receipt": entry}, {"notebook": file name, "cells": [id]}

The buttons of cards use it too:

    page to kernel: {"question": number, "action": "trail", "signature" or "offer", "dataset": id}; after an offer,
                    the action "deliver" with a "folder" and "names"
    kernel to page: {"answer": number} with an "error", an "offer", or the tree to be "shown" and any "fileName" with
                    its bytes
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import closing, suppress
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.errands import Errands
from zkp_nb.notebook.noting import placed
from zkp_nb.notebook.own_frames import notebook_now
from zkp_nb.notebook.server_watch import ServerWatch
from zkp_nb.notebook.shell import corrections, hear_of_notebook
from zkp_nb.notebook.tracking.tracker import Tracker, current
from zkp_nb.proving.project import Project, project_folder
from zkp_nb.proving.project.folders import LEDGER_FILE
from zkp_nb.util.interruption import impatiently
from zkp_nb.verification.trails.step_counts import count_steps
from zkp_nb.views.graph import Graph, Node, graph_of, node_id
from zkp_nb.views.graph_words import count_states
from zkp_nb.views.graphview import graph_json

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version
    from zkp_nb.proving.vault.step_notes import StepNote

TARGET: Final = "zkp_nb.graph"
"""Name of the comm's target."""

_INEXACT: Final = ("weak", "asserted")
_DATASET_ID: Final = re.compile("[0-9a-f]{64}")

MAX_UNASKED: Final = 100
"""A graph of so many frames is drawn also before a page said whether it looks: what pages say waits until the
cells that run now are done."""


class GraphComm:
    """Tells pages about this session's graph."""

    def __init__(self, comm: Any) -> None:
        self._comm = comm
        self._errands = Errands()
        self._shown: bool | None = None
        self._has_page = False
        self._tracker: Tracker | None = None
        self._stamp: object = None
        self._told: dict[str, Any] = {}
        self._is_whole = False
        self._untracked: tuple[Node, ...] = ()
        self._server_watch = ServerWatch(self._tell_of_server)
        comm.on_msg(self._asked)

    def look(self, result: Any = None) -> None:
        """After each cell: tells the page what has changed."""
        # nbconvert and papermill send no cell ids, and show no panel.
        self._has_page |= bool(getattr(getattr(result, "info", None), "cell_id", None))
        tracker = current()
        if tracker is not None and tracker is not self._tracker:
            self._tracker = tracker
            tracker.listeners.append(self._redraw)
            tracker.counters.append(self._count)
        self._count()
        if session.uses_server() and (self._has_page or self._shown is not None):
            self._server_watch.start()
        if self._is_watched:
            self._read_ledger(self._tell_if_changed)

    def tell(self) -> None:
        """Says what the graph is now."""
        # Of a project that cannot be read, or a folder that is gone, the user's own verbs tell.
        with suppress(ZkpError, OSError), impatiently():
            self._send(self._state())

    def close(self) -> None:
        """Ends it: nothing is said any more."""
        if self._tracker is not None:
            self._tracker.listeners.remove(self._redraw)
            self._tracker.counters.remove(self._count)
        self._server_watch.close()
        self._errands.close()
        self._comm.close()

    @property
    def _is_watched(self) -> bool:
        """Whether a page may show something that is read from the ledger."""
        if self._shown is None:
            return self._has_page
        if self._shown or not self._counts_versions:
            return True
        # A frame that begins here but has a step was made by another notebook, whose steps count too.
        roots = (version for version in self._versions() if not version.parents)
        return any(version.state in ("proven", "asserted") for version in roots)

    @property
    def _counts_versions(self) -> bool:
        tracker = self._tracker
        return tracker is not None and tracker.on and tracker.logs_steps and bool(tracker.versions())

    def _versions(self) -> list[Version]:
        return self._tracker.versions() if self._tracker else []

    def _read_ledger(self, work: Callable[[], None]) -> None:
        if session.uses_server():
            self._errands.add(work)
        else:
            work()

    def _tell_if_changed(self) -> None:
        # A folder that is gone is told of by the user's own verbs.
        with suppress(ZkpError, OSError):
            stamp = self._log_size(), session.server_url(), [*self._tracked_state().items()], corrections()
            if stamp != self._stamp:
                self._stamp = stamp
                if self._tracker is not None and self._tracker.on and not session.server_url():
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
        self._send({**self._told, "server": session.server_url(), "away": self._is_server_away})
        self._redraw()

    @property
    def _is_server_away(self) -> bool:
        return self._server_watch.is_away or (self._tracker is not None and self._tracker.is_server_away)

    def _redraw(self) -> None:
        if self._is_watched:
            self.tell()

    def _count(self) -> None:
        if (state := self._tracked_state()) and state != self._told:
            self._send(state)

    def _tracked_state(self) -> dict[str, Any]:
        """The state of the tracked steps, which needs no ledger. Empty unless tracking logs some."""
        if self._tracker is None or not self._counts_versions:
            return {}
        present = self._tracker.present()
        counts = count_steps((version.grade, version.draw) for version in present.versions)
        counts += count_states(self._untracked) + Counter(outdated=len(present.outdated))
        inexact = (version.note for version in present.versions if version.grade in _INEXACT)
        return self._status(counts, (placed(note) for note in inexact if note))

    def _status(self, counts: Counter[str], inexact: Iterable[StepNote | None]) -> dict[str, Any]:
        notes = (note for note in inexact if note and note.cell_id and note.cell is not None)
        first = min(notes, key=lambda note: note.cell or 0, default=None)
        problem = first and [first.cell_id, f"cell {first.cell}"]
        return {
            "counts": counts,
            "problem": problem,
            "server": session.server_url(),
            "away": self._is_server_away,
            "limited": self._tracker is not None and self._tracker.is_rate_limited,
        }

    def _send(self, state: dict[str, Any]) -> None:
        self._told = {key: value for key, value in state.items() if key != "graph"}
        self._comm.send(state)

    def _state(self) -> dict[str, Any]:
        # A project is not made only because somebody looks.
        view = None if self._tracker is None and self._log_size() == 0 else session.graph()
        graph = view.read() if view else Graph(())
        tracked = {*map(node_id, self._versions())}
        self._untracked = tuple(node for node in graph.nodes if node.id not in tracked)
        inexact = (node._note for node in graph.nodes if node.state in _INEXACT)
        state = self._tracked_state() or self._status(count_states(graph.nodes), inexact)
        if self._shown or (self._shown is None and len(graph.nodes) <= MAX_UNASKED):
            read_whole = view.read_whole if view and self._is_whole else None
            state["graph"] = graph_json(read_whole() if read_whole else graph)
        return state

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

    def _asked(self, message: Any) -> None:
        data = message["content"]["data"]
        if isinstance(data.get("question"), int) and _DATASET_ID.fullmatch(str(data.get("dataset"))):
            import_module("zkp_nb.notebook.card_actions")  # An errand's thread must not.
            self._read_ledger(partial(self._answer, data))
        entry = data.get("receipt")
        if isinstance(entry, int):
            self._read_ledger(partial(self._send_receipt, entry))
        if isinstance(name := data.get("notebook"), str) and isinstance(cells := data.get("cells"), list):
            hear_of_notebook(name, [*map(str, cells)])
            self.look()
        if "show" in data:
            self._shown, self._is_whole = bool(data["show"]), bool(data.get("whole"))
            self._told = {}
            self._count()
            self._read_ledger(self._redraw)


@dataclass(frozen=True, repr=False)
class SavedGraphReply:
    """A graph as the value of a user expression."""

    data: dict[str, Any]

    def _repr_json_(self) -> dict[str, Any]:
        return self.data


def saved_graph() -> SavedGraphReply | None:
    """Returns the graph of the ledger in the project's folder, for a page whose kernel has not loaded the extension.

    It leaves the session as it is, since the first cell may yet choose another folder, a server or a policy.
    """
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

    if _open is not None:
        shell.events.unregister("post_run_cell", _open.look)
        _open.close()
    _open = GraphComm(create_comm(target_name=TARGET))
    shell.events.register("post_run_cell", _open.look)
