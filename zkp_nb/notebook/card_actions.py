"""What the buttons of a card do in the kernel. Each returns an element tree for the card to show."""

from __future__ import annotations

import ast
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import Any, Final, NamedTuple

import zkp_nb
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import StatementError, TableError, ZkpError
from zkp_nb.formats.methods.document import file_stem
from zkp_nb.formats.trails import MAX_FILES
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import written_by
from zkp_nb.notebook import session
from zkp_nb.notebook.code.step_code import reading_calls
from zkp_nb.notebook.delivering import write_delivery
from zkp_nb.notebook.noting import note_of
from zkp_nb.notebook.replacing import earlier_delivery
from zkp_nb.notebook.shell import cells, variables
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.notebook.trails import collect_trail, preview_of
from zkp_nb.table import from_frame
from zkp_nb.table.frames import is_matrix, is_series
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.views.graph_words import GraphWords
from zkp_nb.views.markup import Element, element, prose
from zkp_nb.views.page.trail_page import trail_page

_FOLDER: Final = "delivery"
_NO_VARIABLE: Final = "No variable holds the values of this table."


class TrailFile(NamedTuple):
    """A trail that is not saved yet, with what its reader would learn."""

    preview: Element
    name: str
    content: bytes


class DeliveryOffer(NamedTuple):
    """What the form of the button Deliver starts with.

    Attributes:
        frames: the name and the size of each variable that can be delivered, and whether it is chosen.
    """

    folder: str
    frames: list[tuple[str, str, bool]]


def offer_delivery(dataset_id: str) -> DeliveryOffer:
    """Offers the notebook's frames. That of a dataset is chosen, with the other parts of its split or its statement.

    Raises:
        StatementError: no variable has its values any more.
    """
    tables = _deliverable()
    name = _variable_with(dataset_id, tables)
    if name is None:
        raise StatementError(_NO_VARIABLE, todo="Run the cells again, down to this one.")
    statements = (
        written_by(statement) for code in reversed(cells()) for statement in statements_of(code)[::-1]
    )
    chosen = next((names for names in statements if name in names), {name})
    chosen.update(filter(None, (_variable_with(part, tables) for part in _other_parts(dataset_id))))
    others = [variable for variable in reversed(tables) if variable not in chosen]
    offered = [*(variable for variable in tables if variable in chosen), *others][:MAX_FILES]
    frames = [
        (variable, count_of(tables[variable].shape[0], "row"), variable in chosen) for variable in offered
    ]
    return DeliveryOffer(_free_folder(chosen), frames)


def _other_parts(dataset_id: str) -> list[str]:
    """Returns the ids of the other parts of a dataset's split, as the graph shows them."""
    graph = session.graph().read()
    node = next((node for node in graph.nodes if node.id == dataset_id), None)
    return [part for part in GraphWords(graph).parts_beside(node) if part != dataset_id] if node else []


def _free_folder(names: Collection[str]) -> str:
    """Returns the first of `delivery`, `delivery-2` and so on from which delivering these frames removes no other."""
    for number in count(1):
        folder = _FOLDER if number == 1 else f"{_FOLDER}-{number}"
        with suppress(ZkpError):
            earlier = earlier_delivery(Path(folder))
            if earlier is None or all(file.name in names for file in earlier.files):
                break
    return folder


def deliver_variables(folder: str, names: Sequence[str]) -> Element:
    """Delivers the frames of some variables, and returns what `zkp.deliver` shows. Raises as that does."""
    tables = _deliverable()
    if gone := [fence(name) for name in names if name not in tables]:
        raise StatementError(f"No frame is left in {listed(gone)}.", todo="Run its cell again.")
    return write_delivery(folder, {name: tables[name] for name in names}, quiet=True).view()


def _deliverable() -> dict[str, Any]:
    held = {name: value for name, value in [*variables().items()] if not name.startswith("_")}
    return {
        name: value
        for name, value in held.items()
        if is_followed(value) or is_series(value) or is_matrix(value)
    }


def prepare_trail(dataset_id: str) -> TrailFile:
    """Returns the file that `df.zkp.save_trail` writes for a dataset of this session's project."""
    with session.lock:
        record = session.project().ledger.dataset(dataset_id)
    trail = collect_trail(record)
    name = f"{file_stem(split_version(record.name)[0])}.html"
    return TrailFile(preview_of(trail).view(), name, trail_page(trail))


def request_signature_of(dataset_id: str) -> Element:
    """Writes the request for the frame that a dataset was committed from, and returns what to do next.

    Raises:
        StatementError: neither a variable nor its file has its values any more.
    """
    tables = _deliverable()
    name = _variable_with(dataset_id, tables)
    frame = _read_again(dataset_id) if name is None else tables[name]
    if frame is None:
        project = session.opened_project()
        note = project and note_of(project, dataset_id)
        place = f", in {note.place}" if note and note.place else ""
        raise StatementError(
            _NO_VARIABLE, todo=f"Call zkp.request_signature on the frame where it is made{place}."
        )
    request = zkp_nb.request_signature(frame)
    return element("div", (element("p", prose(line)) for line in request.lines()))


def _read_again(dataset_id: str) -> object | None:
    """Repeats the call that read a source from its file, as after `df = df.dropna()`; None if it gives other values."""
    project = session.opened_project()
    note = project and note_of(project, dataset_id)
    if not (project and note and note.files and note.is_as_read):
        return None
    # Only code that has run in this session runs again. The note may have come with somebody else's folder.
    for call in _reading_calls([note.code]) & _reading_calls(cells()):
        with suppress(Exception):  # The file, or a variable with its path, may be gone.
            frame: object = eval(call, dict(variables()))  # noqa: S307
            if from_frame(frame).digest == project._digest_of(dataset_id):
                return frame
    return None


def _reading_calls(code: Sequence[str]) -> set[str]:
    statements = (statement for cell in code for statement in statements_of(cell))
    return {ast.unparse(call) for statement in statements for call in reading_calls(statement)}


def _variable_with(dataset_id: str, tables: Mapping[str, Any]) -> str | None:
    """Returns a variable that holds the values of a dataset, preferably the one that it is named after."""
    project = session.opened_project()
    digest = project._digest_of(dataset_id) if project else None
    if project and digest:
        with session.lock:
            record = project.ledger.dataset(dataset_id)
        own_name = split_version(record.name)[0]
        for name in sorted(tables, key=lambda variable: variable != own_name):
            with suppress(TableError):
                if tables[name].shape[0] <= record.n_rows and from_frame(tables[name]).digest == digest:
                    return name
    return None
