"""The page for whoever approves a method: its sentences, its script and a worked example."""

from __future__ import annotations

from collections.abc import Iterator
from os import PathLike
from pathlib import Path
from typing import Final

from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.frontends.python.script import Script, read_source
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.methods.checks.example import Excerpt, worked_example
from zkp_nb.util.files import save
from zkp_nb.views.markup import Content, element, table, to_html
from zkp_nb.views.method import method_view, sentence_view
from zkp_nb.views.report import standalone_page

_NOTICE: Final = (
    "This page holds rows of the dummy data and the text of the script. It proves nothing: if somebody sent it to "
    "you, read the method itself with zkp method show or on the verifier page, and compare the id."
)


def check_has_example(script: Script) -> None:
    """Raises `MethodError` if there can be no such page."""
    if script.is_standard:
        raise MethodError("A standard method has no dummy data for an example.", todo="Leave out --example.")


def write_example_page(path: str | PathLike[str], method: Method, script: Script, dummies: Tables) -> Path:
    """Writes the page, and returns its path."""
    sides = (
        [element("h2", "What a proof will show"), method_view(method)],
        [
            element("h2", "The script (not proven)"),
            element("p", "The method was made from it. Its comments and names may say anything."),
            _listings(method, script),
        ],
    )
    body = to_html(
        element("h1", method.name),
        element("p", _NOTICE),
        element("div", (element("section", side) for side in sides), class_="zkp-beside"),
        element("h2", "A worked example on the dummy data"),
        element(
            "p", "These are not the real figures. A long method shows only its first intermediate values."
        ),
        map(_excerpt_view, worked_example(method, dummies)),
    )
    return save(path, ".html", standalone_page(method.name, body).encode(), "The example")


def _listings(method: Method, script: Script) -> Iterator[Content]:
    """The script, and its own modules that the steps refer to."""
    noted = (note.file for template in method.outputs.values() for note in template.notes)
    for path in filter(Path.is_file, dict.fromkeys(script.folder / name for name in (script.path, *noted))):
        source = read_source(path, script.folder)
        for number, code in enumerate(source.cells or [source.code], 1):
            yield element("h3", source.name + f", cell {number}" * bool(source.cells))
            lines = code.expandtabs(4).rstrip().split("\n")
            yield element("ol", (element("li", line) for line in lines), class_="zkp-listing")


def _excerpt_view(excerpt: Excerpt) -> Content:
    rows: list[list[Content]] = [[*map(_cell_view, row)] for row in excerpt.rows]
    if not excerpt.heads:
        rows = [[sentence_view(str(label)), _cell_view(cell)] for label, cell in excerpt.rows]
    cells = table(None, [*map(sentence_view, excerpt.heads)], rows, "zkp-ruled")
    return [element("h3", sentence_view(excerpt.title)), element("div", cells, class_="zkp-scroll")]


def _cell_view(cell: Cell) -> Content:
    if cell is None:
        return element("i", "missing")
    return f"{cell:.10g}" if isinstance(cell, float) else str(cell)
