"""What the buttons of a card do in the kernel. Each returns an element tree for the card to show."""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

import zkp_nb
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.methods.document import file_stem
from zkp_nb.notebook import session
from zkp_nb.notebook.shell import variables
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.notebook.trails import collect_trail, preview_of
from zkp_nb.table import from_frame
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.views.markup import Element, element, prose
from zkp_nb.views.trail import trail_report


class TrailFile(NamedTuple):
    """A trail that is not saved yet, with what its reader would learn."""

    preview: Element
    name: str
    content: bytes


def prepare_trail(dataset_id: str) -> TrailFile:
    """Returns the file that `df.zkp.save_trail` writes for a dataset of this session's project."""
    with session.lock:
        record = session.project().ledger.dataset(dataset_id)
    trail = collect_trail(record)
    name = f"{file_stem(split_version(record.name)[0])}.html"
    return TrailFile(preview_of(trail).view(), name, trail_report(trail))


def request_signature_of(dataset_id: str) -> Element:
    """Writes the request for the frame that a dataset was committed from, and returns what to do next.

    Raises:
        StatementError: no variable has its values any more.
    """
    request = zkp_nb.request_signature(_frame_of(dataset_id))
    return element("div", (element("p", prose(line)) for line in request.lines()))


def _frame_of(dataset_id: str) -> object:
    project = session.opened_project()
    digest = project._digest_of(dataset_id) if project else None
    for name, frame in [*variables().items()] if digest else ():
        with suppress(TableError):
            if not name.startswith("_") and is_followed(frame) and from_frame(frame).digest == digest:
                return frame
    raise StatementError(
        "No variable holds the values of this table.", todo="Run the cell that makes it, and then this one."
    )
