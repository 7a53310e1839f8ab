"""The kernel's end of a file that JupyterLab opens as a page with actions; see `extension/src/kernelpage.ts`.

Such a page starts a kernel of its own, which has the user's keys and libraries and can be interrupted.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final

from IPython.display import display

from zkp_nb.errors import ZkpError
from zkp_nb.progress import PageProgress, Progress
from zkp_nb.views.markup import Content, Element, element, prose

MIME_TYPE: Final = "application/vnd.zkp-nb.page+json"


def run_action(action: Callable[..., None], options: str) -> None:
    """Calls an action with options in JSON. An error of ours or an interruption is sent to the page."""
    try:
        action(**json.loads(options))
    except ZkpError as error:
        send(error=str(error))
    except KeyboardInterrupt as interruption:
        send(error=" ".join(["It was interrupted.", *getattr(interruption, "__notes__", ())]))


def page_progress() -> Progress:
    """Returns the progress callback of an action."""
    return PageProgress(lambda update: send(**update))


def send(**update: object) -> None:
    """Sends an update to the page."""
    display({MIME_TYPE: update}, raw=True)  # type: ignore[no-untyped-call]


def card(*content: Content) -> Element:
    """Returns content in the style of our cards."""
    return element("div", *content, class_="zkp-card")


def paragraphs(lines: Iterable[str], folder: Path) -> list[Element]:
    """Returns lines as paragraphs, in which the files of the page's folder have only their names."""
    return [element("p", prose(line.replace(f" {folder}{os.sep}", " "))) for line in lines]
