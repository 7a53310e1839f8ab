"""Finds the words of a notebook's fixed text that its author did not type.

To the compiler, a printed setting, a listing of a folder and a key that it has frozen are constants, like a typed
heading. Comparing words with the notebook's source finds them all, whichever route they took.
"""

from __future__ import annotations

import builtins
import calendar
import re
from collections.abc import Iterable, Iterator
from functools import cache
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import ShownResult, TablePart
from zkp_nb.formats.plan.expressions import Literal, distinct_nodes
from zkp_nb.frontends.python.document import Cell, Document
from zkp_nb.stories.compiler.compilation import OMITTED_CELL, OMITTED_LINE, Compilation
from zkp_nb.stories.methods.marks.output_text import output_lines

_WORD: Final = re.compile(r"[^\W\d_]+|\d+")
_ESCAPE: Final = re.compile(r"\\[ntr]")

_LAYOUT_WORDS: Final = (
    "class core frame entries to data columns total non null dtypes memory usage bytes kb mb name length freq rows "
    "schema string boolean category period interval utc ns us ms np pd pandas polars numpy x f i u e "
    "st nd rd th am pm keys values items"
)
"""What the libraries print around a schema, a number or a date."""


class TypedWords:
    """The words that a reader may see without a further choice of the author.

    These are the notebook's own, the names of columns, and the texts in the method's steps, which the preview lists.

    Args:
        documents: the notebook as it was typed, and with the code of the files that it runs.
    """

    def __init__(self, documents: Iterable[Document], compilation: Compilation, method: Method) -> None:
        texts = [cell.source for document in documents for cell in document.cells]
        texts += [_ESCAPE.sub(" ", text) for text in texts]
        texts += (
            name for file in (*compilation.sources.values(), *compilation._unread) for name in file.columns
        )
        texts += literal_texts(method) | listed_categories(method)
        self._words = _words_in(texts) | library_words()
        self._of_modules = _words_in(text for text in compilation.constants if isinstance(text, str))

    def untyped_in(self, text: str, cell: Cell | None = None) -> list[str]:
        """The other words of a text, in their order. The text of a module counts if the cell's output shows it."""
        words = [word for word in dict.fromkeys(_WORD.findall(text)) if word.casefold() not in self._words]
        if not (cell and words):
            return words
        seen = self._of_modules & _words_in(output_lines(cell.outputs))
        return [word for word in words if word.casefold() not in seen]

    def masked(self, text: str) -> str:
        """A text with an ellipsis for each run of other words."""
        masked = _WORD.sub(lambda word: word[0] if word[0].casefold() in self._words else "…", text)
        return re.sub(r"…(?:[\W_]*…)+", "…", masked)


def fixed_texts(result: ShownResult) -> Iterator[str]:
    """Yields the texts of a result that no proof covers."""
    for part in result.parts:
        if isinstance(part, str):
            yield part
        elif isinstance(part, TablePart) and (chart := part.chart):
            yield from (chart.title, chart.figure_title)
            for line in chart.look.lines if chart.look else ():
                # The compiler takes a column of a pivot for a constant too. A larger number is a time.
                yield f"{line.label} {line.value:.10g}" if abs(line.value) < 1e8 else line.label
            for scale in (chart.position, chart.value, chart.series, chart.panel):
                yield from (scale.title, *map(str, scale.names))


def listed_categories(method: Method) -> set[str]:
    """The categories of the data that a method treats one by one."""
    rules = (rule for template in method.outputs.values() for rule in template.categories)
    return {value for rule in rules for value in rule.values or ()}


def literal_texts(method: Method) -> set[str]:
    """The strings in a method's plans."""
    nodes = distinct_nodes(tuple(method.outputs.values()))
    return {node.value for node in nodes if isinstance(node, Literal) and node.type == "string"}


def is_from_library(text: str) -> bool:
    """Whether a text could be one of the compiler's own, such as a day or a month of a formatted date."""
    return all(len(word) <= 2 or word in library_words() for word in _words_in([text]))


@cache
def library_words() -> frozenset[str]:
    """The words that Python and the libraries show by themselves, in lower case."""
    dates = (*calendar.month_name, *calendar.month_abbr, *calendar.day_name, *calendar.day_abbr)
    return frozenset(
        _words_in([_LAYOUT_WORDS, OMITTED_LINE, OMITTED_CELL, *dates, *dir(builtins), *dir(np), *dir(pd)])
    )


def _words_in(texts: Iterable[str]) -> set[str]:
    return {word.casefold() for text in texts for word in _WORD.findall(text)}
