"""What an author publishes without a proof: the pictures in their Markdown, and the outputs that they keep."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final
from urllib.parse import unquote

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.notebook import KeptOutput, Kind, Notebook, NotebookCell
from zkp_nb.formats.methods.pictures import MAX_PICTURES, MAX_TOTAL_BYTES, PICTURE_SCHEME, Picture
from zkp_nb.frontends.python.document import Cell, DisplayData, Document
from zkp_nb.stories.methods.assembly.cells import REMOVED_INPUT_TAGS
from zkp_nb.stories.methods.marks.hidden_content import TEXT_CHANGES
from zkp_nb.stories.methods.marks.published_text import with_addresses

KEEP_COMMENT: Final = "# zkp: keep output"

MAX_KEPT_TEXT: Final = 4_000
"""Characters of one cell. The preview shows them all."""

_KEEP: Final = re.compile(r"^[ \t]*#[ \t]*zkp:[ \t]*keep output[ \t]*$", re.MULTILINE)
_MAX_FILE_BYTES: Final = 64 * 1024 * 1024
_COLOURS: Final = re.compile(r"\x1b\[[0-9;]*m")
_OBJECT: Final = re.compile(r"[\[(]?<[^\n]*>[\])]?|Text\(.*\)")
"""What Jupyter shows of a figure, a map or a widget in plain text."""


def is_kept(cell: Cell) -> bool:
    """Whether the author has chosen to publish a cell's unproven output as their own words."""
    return bool(_KEEP.search(cell.source))


@dataclass
class OwnContent:
    """The pictures and kept outputs of one notebook.

    Attributes:
        kept: by the number of a code cell.
        refusals: for a cell whose output cannot be kept, the cause and the advice.
        published, dropped: sentences for the author's preview.
    """

    pictures: list[Picture] = field(default_factory=list)
    kept: dict[int, KeptOutput] = field(default_factory=dict)
    refusals: dict[int, str] = field(default_factory=dict)
    published: list[str] = field(default_factory=list)
    dropped: list[str] = field(default_factory=list)

    def keep_output(self, number: int, cell: Cell, proven: Collection[Kind]) -> None:
        """Takes the saved outputs of a cell, other than those of the kinds that are published with a proof."""
        is_text_proven = "text" in proven or "value" in proven
        text = "" if is_text_proven else _text_of(cell)
        files = (
            [] if "chart" in proven else [_picture_in(output.data) for output in cell.outputs if output.data]
        )
        try:
            if len(text) > MAX_KEPT_TEXT:
                raise MethodError(f"It has over {MAX_KEPT_TEXT:,} characters.", todo="Show less.")
            pictures = tuple(self._add(_decoded(file)) for file in files if file)
        except MethodError as error:
            self.refusals[number] = f"Its output cannot be kept. {error}"
            return
        if not (text or pictures):
            self.refusals[number] = (
                "Only text and PNG or JPEG pictures can be kept, and not beside a proven result of the same kind. "
                "Show it in that form, in a cell of its own, and run the cell."
            )
            return
        self.kept[number] = KeptOutput(text=text, pictures=pictures)
        if text:
            self.published.append(f"As your own words, this output of cell {number}: {text!r}")
        if pictures:
            self.published.append(
                f"As your own, the {'pictures' if pictures[1:] else 'picture'} of cell {number}."
            )

    def with_numbered_pictures(self, document: Document, folder: Path) -> Document:
        """The notebook in whose Markdown each picture that can be published has its number for an address."""
        self._note_text_changes(document)
        cells = []
        for cell in document.cells:
            if cell.cell_type == "markdown" and not cell.tags & REMOVED_INPUT_TAGS:
                cell = cell.model_copy(update={"source": self._numbered(cell, folder)})
            cells.append(cell)
        return Document(cells=cells)

    def added_to(self, notebook: Notebook) -> Notebook:
        """The notebook of a method with this content. A kept output takes the place of its cell's gaps."""
        cells: list[NotebookCell] = []
        number = 0
        for cell in notebook.cells:
            number += cell.kind == "code"
            kept = self.kept.get(number) if cell.kind == "code" else None
            if kept:
                replaced = {
                    *(("text", "value") if kept.text else ()),
                    *(("chart", "value") if kept.pictures else ()),
                }
                results = tuple(
                    result for result in cell.results if result.outputs or result.kind not in replaced
                )
                cell = NotebookCell(kind="code", source=cell.source, results=results, kept=kept)
            cells.append(cell)
        return Notebook(cells=tuple(cells), pictures=tuple(self.pictures))

    def _numbered(self, cell: Cell, folder: Path) -> str:
        def numbered_address(address: str) -> str:
            name = (
                "that is embedded in the Markdown" if address.startswith("data:") else fence(unquote(address))
            )
            try:
                number = self._add(_read_picture(address, cell, folder))
            except MethodError as error:
                self.dropped.append(f"Readers do not get the picture {name}. {error}")
                return ""
            self.published.append(f"The picture {name}, without its metadata.")
            return f"{PICTURE_SCHEME}{number}"

        return with_addresses(cell.source, numbered_address)

    def _note_text_changes(self, document: Document) -> None:
        """Adds a sentence for each kind of change, with the Markdown cells that have it."""
        cells_by_change: dict[str, list[str]] = {}
        texts = [cell for cell in document.cells if cell.cell_type == "markdown"]
        for number, cell in enumerate(texts, 1):
            changes = cell.metadata.get(TEXT_CHANGES)
            if isinstance(changes, list) and not cell.tags & REMOVED_INPUT_TAGS:
                for change in changes:
                    cells_by_change.setdefault(change, []).append(str(number))
        for change, numbers in cells_by_change.items():
            self.dropped.append(f"Markdown cell{'s' if numbers[1:] else ''} {listed(numbers)}: {change}")

    def _add(self, content: bytes) -> int:
        picture = Picture.of(content)
        size = sum(len(other.bitmap.content) for other in (*self.pictures, picture))
        if len(self.pictures) == MAX_PICTURES or size > MAX_TOTAL_BYTES:
            raise MethodError(
                f"A notebook has room for {MAX_PICTURES} pictures of {MAX_TOTAL_BYTES >> 20} MiB together.",
                todo="Make them smaller.",
            )
        self.pictures.append(picture)
        return len(self.pictures) - 1


def _text_of(cell: Cell) -> str:
    texts = []
    for output in cell.outputs:
        if output.name == "stdout":
            texts.append(output.text)
        elif output.data and not _picture_in(output.data):
            text = output.data.markdown or output.data.plain
            texts.append("" if _OBJECT.fullmatch(text.strip()) else f"{text}\n")
    return _COLOURS.sub("", "".join(texts)).strip("\n")


def _picture_in(data: DisplayData) -> str:
    return data.png or data.jpeg


def _decoded(text: str) -> bytes:
    try:
        return base64.b64decode(text)
    except binascii.Error, ValueError:
        raise MethodError("The picture is damaged.", todo="Insert it again.") from None


def _read_picture(address: str, cell: Cell, folder: Path) -> bytes:
    if address.startswith("data:"):
        return _decoded(address.partition(";base64,")[2])
    if address.startswith("attachment:"):
        attachments = cell.attachments if isinstance(cell.attachments, dict) else {}
        forms = attachments.get(unquote(address.removeprefix("attachment:")))
        content = next(iter(forms.values()), "") if isinstance(forms, dict) else ""
        return _decoded("".join(content) if isinstance(content, list | str) else "")
    if "://" in address:
        raise MethodError("A reader's page fetches nothing.", todo="Save the picture beside the notebook.")
    path = (folder / unquote(address)).resolve()
    if not path.is_relative_to(folder):
        raise MethodError("It lies outside the notebook's folder.", todo="Copy it there.")
    try:
        with path.open("rb") as file:
            return file.read(_MAX_FILE_BYTES)
    except OSError, ValueError:
        raise MethodError("Its file cannot be read.", todo="Check the path.") from None
