"""What takes the extension's place when the page lacks it, as under a JupyterHub whose server has no zkp_nb."""

from __future__ import annotations

from importlib.util import find_spec
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.stories.in_notebook.marks.author_output import AuthorOutput
from zkp_nb.stories.in_notebook.marks.between_cells import run_between_cells
from zkp_nb.stories.in_notebook.marks.comm import page
from zkp_nb.stories.in_notebook.marks.front_end import find_notebook

_NO_EXTENSION: Final = "This Jupyter server lacks the zkp_nb extension."
_NO_WIDGETS: Final = (
    f"{_NO_EXTENSION} Save the notebook, and run `%zkp_publish --text` to publish it with questions."
)


def command_page(shell: Any, command: str, notice: str) -> None:
    """Asks the extension for "on", "off" or "publish". If the page refuses, a stand-in replaces the notice."""
    output = AuthorOutput()
    output.show(notice)
    page.open(command, on_refusal=lambda: run_between_cells(shell, lambda: _stand_in(shell, command, output)))


def _stand_in(shell: Any, command: str, output: AuthorOutput) -> None:
    role = "dialog" if command == "publish" else "marks"
    if earlier := page.stand_ins.pop(role, None):
        earlier.close()
    if command == "off":
        return
    try:
        path = find_notebook(shell, None)
    except ZkpError as error:
        output.show(f"{_NO_EXTENSION} {error}")
        return
    if role == "marks":
        from zkp_nb.stories.in_notebook.marks.saved_marks import SavedMarks

        page.stand_ins[role] = marks = SavedMarks(path, output)
        marks.start()
    elif find_spec("ipywidgets"):
        from zkp_nb.stories.in_notebook.marks.widget_dialog import WidgetDialog

        page.stand_ins[role] = WidgetDialog(shell, path, output, _NO_WIDGETS)
    else:
        output.show(_NO_WIDGETS)
