"""The graph for the Jupyter extension's side panel, through a comm that `%load_ext zkp_nb` opens.

The kernel pushes an update at each change, so the graph also grows during a long cell: the numbers of proven,
asserted and pending frames, and the graph itself while the panel is shown. A page that loads later finds the
comm by its target name. Outside a kernel this costs nothing.

The kernel's main thread never asks a server here, since all cells would wait with it.

    kernel to page: {"counts": {state: number}, "server": url, "away": bool}, while it is shown with "graph"
                    (`graph_json`); {"receipt": entry} with the bytes of the `.zkp` file
    page to kernel: {"show": bool}, {"receipt": entry}

The buttons of cards use it too:

    page to kernel: {"question": number, "action": "trail", "signature" or "offer", "dataset": id}; after an offer,
                    the action "deliver" with a "folder" and "names"
    kernel to page: {"answer": number} with an "error", an "offer", or the tree to be "shown" and any "fileName" with
                    its bytes
"""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.errands import Errands
from zkp_nb.notebook.shell import notebook_path
from zkp_nb.notebook.tracking.tracker import Tracker, current
from zkp_nb.proving.project import Project, project_folder
from zkp_nb.proving.project.folders import LEDGER_FILE
from zkp_nb.views.folding import notebook_graph
from zkp_nb.views.graph import Graph, graph_of
from zkp_nb.views.graph_words import count_states
from zkp_nb.views.graphview import graph_json

TARGET: Final = "zkp_nb.graph"
"""Name of the comm's target."""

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
        self._size = 0
        self._server = ""
        self._told: dict[str, Any] = {}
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
        if self._is_watched:
            self._read_ledger(self._tell_if_grown)

    def tell(self) -> None:
        """Says what the graph is now."""
        # Of a project that cannot be read, or a folder that is gone, the user's own verbs tell.
        with suppress(ZkpError, OSError):
            self._send(self._state())

    def close(self) -> None:
        """Ends it: nothing is said any more."""
        if self._tracker is not None:
            self._tracker.listeners.remove(self._redraw)
            self._tracker.counters.remove(self._count)
        self._errands.close()
        self._comm.close()

    @property
    def _is_watched(self) -> bool:
        """Whether a page may show something that is read from the ledger."""
        if self._shown is None:
            return self._has_page
        return self._shown or not self._tracked_state()

    def _read_ledger(self, work: Callable[[], None]) -> None:
        if session.uses_server():
            self._errands.add(work)
        else:
            work()

    def _tell_if_grown(self) -> None:
        # A server that is away, or a folder that is gone, is told of by the user's own verbs.
        with suppress(ZkpError, OSError):
            size = session.log_size()
            if size != self._size or session.server_url() != self._server:
                self._server = session.server_url()
                self._size = size
                if self._tracker is not None and self._tracker.on and not self._server:
                    self._tracker.redraw_soon()
                else:
                    self.tell()

    def _redraw(self) -> None:
        if self._is_watched:
            self.tell()

    def _count(self) -> None:
        if (state := self._tracked_state()) and state != self._told:
            self._send(state)

    def _tracked_state(self) -> dict[str, Any]:
        """The counts of `%zkp_track status`, which need no ledger. Empty unless tracking logs the steps."""
        tracker = self._tracker
        if tracker is None or not (tracker.on and tracker.logs_steps):
            return {}
        return {"counts": tracker.counts(), "server": session.server_url(), "away": tracker.is_server_away}

    def _send(self, state: dict[str, Any]) -> None:
        self._told = {key: state[key] for key in ("counts", "server", "away")}
        self._comm.send(state)

    def _state(self) -> dict[str, Any]:
        # A project is not made only because somebody looks.
        self._size = session.log_size()
        empty = self._tracker is None and not self._size
        graph = Graph(()) if empty else session.graph().read()
        state: dict[str, Any] = {"counts": count_states((notebook_graph(graph) or graph).nodes)}
        state |= {"server": session.server_url(), "away": False}
        if self._shown or (self._shown is None and len(graph.nodes) <= MAX_UNASKED):
            state["graph"] = graph_json(graph)
        return state | self._tracked_state()

    def _send_receipt(self, entry: int) -> None:
        with suppress(ZkpError, OSError):
            self._comm.send({"receipt": entry}, buffers=[session.graph().receipt(entry)])

    def _answer(self, request: dict[str, Any]) -> None:
        from zkp_nb.notebook import card_actions  # It imports the reports.

        reply: dict[str, Any] = {"answer": request["question"]}
        buffers = []
        try:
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
        if "show" in data:
            self._shown = bool(data["show"])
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
        return SavedGraphReply(graph_json(graph_of(project, notebook=notebook_path())))


_open: GraphComm | None = None


def open_comm(shell: Any) -> None:
    """Opens the comm where the shell is a kernel's; once more ends the one before."""
    global _open
    if getattr(shell, "kernel", None) is None:
        return
    try:
        from comm import create_comm
    except ImportError:  # Colab's kernel is older than this package, and has no side panel.
        return

    if _open is not None:
        shell.events.unregister("post_run_cell", _open.look)
        _open.close()
    _open = GraphComm(create_comm(target_name=TARGET))
    shell.events.register("post_run_cell", _open.look)
