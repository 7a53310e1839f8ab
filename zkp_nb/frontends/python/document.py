"""Reads a notebook file: its cells, their tags, and the outputs that they have saved."""

from __future__ import annotations

import json
from functools import cached_property
from pathlib import Path
from typing import Annotated, Literal, TypeAlias

from pydantic import AfterValidator, BaseModel, BeforeValidator, Field, ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.util.author_outputs import is_for_author


def _join_lines(text: object) -> object:
    return "".join(map(str, text)) if isinstance(text, list) else text


def _own_outputs(outputs: list[object]) -> list[object]:
    return [output for output in outputs if not is_for_author(output)]


_Text: TypeAlias = Annotated[str, BeforeValidator(_join_lines)]


class PlotlyFigure(BaseModel):
    """The traces of a figure."""

    data: list[dict[str, object]] = []


class DisplayData(BaseModel):
    """The forms of a displayed value."""

    plain: _Text = Field("", alias="text/plain")
    html: _Text = Field("", alias="text/html")
    markdown: _Text = Field("", alias="text/markdown")
    png: _Text = Field("", alias="image/png")
    jpeg: _Text = Field("", alias="image/jpeg")
    plotly: PlotlyFigure = Field(PlotlyFigure(), alias="application/vnd.plotly.v1+json")


class Output(BaseModel):
    """An output of a cell. A stream has a `name` and a `text`, a displayed value `data`, and an error an `ename`."""

    name: str = ""
    text: _Text = ""
    data: DisplayData | None = None
    ename: str = ""


class Cell(BaseModel):
    """A cell of any type."""

    cell_type: Literal["code", "markdown", "raw"]
    source: _Text = ""
    metadata: dict[str, object] = {}
    execution_count: int | None = None
    attachments: object = Field(None, exclude=True)
    saved: Annotated[list[object], AfterValidator(_own_outputs)] = Field([], alias="outputs", exclude=True)

    @cached_property
    def outputs(self) -> list[Output]:
        """What the cell shows. Only marks ask, so an unusual output does not keep a method from being made."""
        try:
            return [Output.model_validate(output) for output in self.saved]
        except ValidationError:
            raise ZkpError(
                "A cell has an output that Jupyter cannot have saved.",
                todo="Run the notebook again, and save it with Jupyter.",
            ) from None

    @property
    def tags(self) -> set[str]:
        """The cell's tags, with hyphens in place of underscores."""
        tags = self.metadata.get("tags")
        if not isinstance(tags, list):
            return set()
        return {str(tag).replace("_", "-") for tag in tags}


class Document(BaseModel):
    """A notebook."""

    cells: list[Cell]

    @property
    def code_cells(self) -> dict[int, Cell]:
        """By their numbers, from 1."""
        return dict(enumerate((cell for cell in self.cells if cell.cell_type == "code"), 1))

    @property
    def has_outputs(self) -> bool:
        """Whether any cell has a saved output."""
        return any(cell.saved for cell in self.cells)

    @property
    def has_run_in_order(self) -> bool:
        """Whether the cells that have run did so from top to bottom."""
        counts = [cell.execution_count for cell in self.cells if cell.execution_count]
        return counts == sorted(counts)

    def write(self, path: Path) -> None:
        """Writes the cells without their outputs."""
        path.write_text(self.model_dump_json(), "utf-8")


def read_document(path: Path, content: bytes | None = None) -> Document:
    """Reads a notebook, or `content` in the place of its file. Raises `ZkpError` if it is none."""
    try:
        text = path.read_bytes() if content is None else content
        return Document.model_validate(json.loads(text))
    except OSError as error:
        raise ZkpError(
            f"{path.name} cannot be read.", why=f"{error.strerror}.", todo="Check the path."
        ) from None
    except ValueError, RecursionError:
        raise ZkpError(
            f"{path.name} is not a notebook of format 4.",
            todo="Check that it is whole, and save it with Jupyter.",
        ) from None
