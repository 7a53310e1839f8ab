"""`%zkp_publish` outside Jupyter, or with options: the review is printed, and questions use `input`."""

from __future__ import annotations

from argparse import Namespace
from functools import partial
from pathlib import Path
from typing import Any

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.progress import progress_bar
from zkp_nb.proving.project import project_folder
from zkp_nb.stories.in_notebook.marks.author_output import AuthorOutput
from zkp_nb.stories.in_notebook.marks.frames import frame_files, save_variables
from zkp_nb.stories.in_notebook.marks.front_end import find_notebook
from zkp_nb.stories.publication.asking import Console, finish_job
from zkp_nb.stories.publication.preview import preview_content
from zkp_nb.stories.publication.request import PublishRequest, read_request
from zkp_nb.util.connection import using_connection
from zkp_nb.util.text import printable


def publish_saved_notebook(shell: Any, given: Namespace) -> None:
    """Publishes the notebook's file, withdraws it, or writes a request or a proposal, with the options of the magic."""
    notebook = find_notebook(shell, given.notebook)
    options = {
        name: value for name, value in vars(given).items() if name not in ("notebook", "text", "quiet")
    }
    request = read_request(options | {"project": project_folder()})
    if request.job == "withdraw":
        _withdraw(notebook, request)
        return
    _say(f"This uses {notebook.name} as last saved.")
    with session.lock, progress_bar(given.quiet) as progress:
        publication = request.prepare(
            notebook,
            progress,
            can_ask=True,
            connection=session.open_connection(),
            frames=frame_files(),
            # Another notebook's variables are not in this kernel.
            kernel_values=None if given.notebook else save_variables,
        )
    if request.job == "publish" and getattr(shell, "kernel", None) and not request.yes:
        AuthorOutput().show("The preview needs HTML.", preview_content(publication))
    with session.lock:
        finish_job(publication, request, Console(_say, _confirm, partial(progress_bar, given.quiet)))


def _withdraw(notebook: Path, request: PublishRequest) -> None:
    # The line may stay in the notebook, and Run All would then withdraw a later edition.
    if not (request.yes or _confirm(f"Withdraw the publication of {notebook.name}?")):
        _say("Nothing was withdrawn.")
        return
    with using_connection(session.open_connection()):
        for line in request.withdraw_story(notebook):
            _say(line)


def _say(line: str) -> None:
    print(printable(line))


def _confirm(question: str) -> bool:
    try:
        return input(f"{question} [y/N] ").strip().lower() in ("y", "yes")
    except EOFError, OSError, NotImplementedError:  # The last is a kernel's, as under nbconvert.
        raise ZkpError("Nothing was done, because nobody can be asked here.", todo="Add --yes.") from None
