"""The live graph. Imported only where anywidget is installed."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import anywidget
import traitlets

from zkp_nb.errors import ZkpError
from zkp_nb.views.cards import style

if TYPE_CHECKING:
    from zkp_nb.views.graphview import GraphView

_STATIC = Path(__file__).parent / "static"


class GraphWidget(anywidget.AnyWidget):
    """Shows the picture that Python drew; redraws it whenever a proof is done."""

    _esm = _STATIC / "graph.js"
    _css = style() + (_STATIC / "panel.css").read_text("utf-8")
    graph: Any = traitlets.Dict().tag(sync=True)

    def __init__(self, view: GraphView) -> None:
        super().__init__()
        self._view = view
        self._redraw()
        self.on_msg(self._asked)
        if view.watch is not None:
            view.watch(self._redraw)

    def _redraw(self) -> None:
        try:
            self.graph = self._view.to_json()
        except ZkpError:
            return  # the project was closed; the last picture stays

    def _asked(self, widget: Any, content: dict[str, Any], buffers: list[bytes]) -> None:
        # A message is not saved with the notebook, as the widget's state is.
        if "whole" in content:
            is_whole = bool(content["whole"])
            self.send({"live": self._view.live_json(whole=is_whole), "whole": is_whole})
        entry = content.get("receipt")
        if isinstance(entry, int):
            self.send({"receipt": entry}, buffers=[self._view.receipt(entry)])
