"""Draws a confirmed notebook, for reports, cards, the verifier page and .ipynb files.

It uses the classes of card.css, and no inline style or script. Without that style sheet the tags alone keep the
meaning: `mark` is only for our marks and for proven figures, and the author's text can never contain that tag.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.conventions import convention_sentences
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.formats.methods.explanation.sentences import Sentence
from zkp_nb.formats.methods.explanation.shown_results import result_line
from zkp_nb.verification.output_files.shown import Figure
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.shown_cells import Passage, ShownCell, ShownNotebook
from zkp_nb.verification.shown_text import (
    UNCONFIRMED,
    Paragraph,
    file_of,
    mark_of,
    paragraphs_of,
    remark_of,
    safe_line,
    tally_sentence,
)
from zkp_nb.views.author_text import NO_MATH, code_view, markdown_view
from zkp_nb.views.markup import Content, Element, element, folded
from zkp_nb.views.method import sentence_view

_MAX_MARKDOWN: Final = 200_000
"""Characters that are parsed for one notebook. Later cells are shown as their source."""


class NotebookView:
    """Draws the outputs of one notebook, in their order.

    Args:
        verdict: the mark of the results that have proofs.
    """

    def __init__(self, method: Method, verdict: str) -> None:
        self._method = method
        self._verdict = verdict
        self._explanations = explain_outputs(method)
        self._steps = method.steps
        results = method.notebook.results() if method.notebook else ()
        self._sentences = {result.name: result for result in results if result.values}
        self._markdown_size = 0
        self._defined: set[str] = set()

    def whole(self, shown: ShownNotebook) -> Element:
        """Returns the legend, the cells and the outputs that no cell shows."""
        return element(
            "div",
            self.legend(),
            map(self._cell, shown.cells),
            element("h3", "Other outputs of the method") if shown.others else None,
            map(self.passage, shown.others),
            class_="zkp-notebook",
        )

    def legend(self) -> Content:
        """Returns what the highlights mean, and the rules that all definitions share."""
        conventions = [
            element("p", safe_line(text)) for text in convention_sentences(self._explanations.values())
        ]
        halves = "A figure that lies halfway between two rounded values can differ from Python's in its last digit."
        conventions.append(element("p", halves))
        notebook = self._method.notebook
        words = (
            "The proofs cover the highlighted figures and the tables under a mark. The text around them and the names "
            "of columns are the author's words, so open a result's definition to see what was computed."
        )
        return [
            element("p", f"{tally_sentence(notebook)} {words}", class_="zkp-quiet") if notebook else None,
            folded("How to read the definitions", conventions),
        ]

    def markdown(self, source: str) -> Element:
        """Returns a Markdown cell."""
        self._markdown_size += len(source)
        return markdown_view(source, as_source=self._markdown_size > _MAX_MARKDOWN)

    def passage(self, passage: Passage) -> Element:
        """Returns one output with its mark and its definition."""
        mark = mark_of(passage, self._verdict)
        status = "unconfirmed" if mark == UNCONFIRMED else passage.status
        paragraphs = [*paragraphs_of(passage)]
        remarks: list[Content] = [remark_of(passage)]
        if file := file_of(passage):
            remarks.insert(0, element("code", file))
        if passage.reason:
            remarks.append(["The author's reason: ", element("q", element("em", safe_line(passage.reason)))])
        if passage.outputs and any(isinstance(block, str) and block.strip() for block in passage.blocks):
            remarks.append("Text that is not highlighted is the author's.")
        return element(
            "div",
            element(
                "p",
                element("small", mark)
                if status == "constant"
                else element("mark", mark, class_=f"zkp-is-{status}"),
                element("small", ([" ", remark] for remark in remarks if remark)),
                class_="zkp-quiet",
            ),
            map(_paragraph_view, paragraphs),
            folded("Definition", map(self._placement, passage.names), map(self._definition, passage.outputs))
            if passage.outputs
            else None,
            class_=f"zkp-shown zkp-shown-{status} {NO_MATH}",
        )

    def _cell(self, shown: ShownCell) -> Content:
        source_view = self.markdown if shown.cell.kind == "markdown" else code_view
        return [
            source_view(shown.cell.source) if shown.cell.source.strip() else None,
            problem_view(shown.problem) if shown.problem else None,
            [*map(self.passage, shown.passages)],
        ]

    def _placement(self, name: str) -> Content:
        """Says once which value stands where in a sentence, since its author could put them in any order."""
        result = self._sentences.pop(name, None)
        return element("p", sentence_view(result_line(result))) if result else None

    def _definition(self, output: str) -> Content:
        name = element("code", safe_line(output))
        # A loop can show a result thousands of times.
        if output in self._defined:
            return element("p", "The output ", name, " is defined above, where it first appears.")
        self._defined.add(output)
        explanation = self._explanations.get(output)
        sentences = explanation.sentences if explanation else [*map(Sentence, self._steps[output])]
        return [element("p", "The output ", name, ":"), [*map(_definition_sentence, sentences)]]


def problem_view(problem: str) -> Element:
    """Returns why the results of a cell cannot be laid out."""
    return element("p", safe_line(problem), class_=f"zkp-warning {NO_MATH}")


def _definition_sentence(sentence: Sentence) -> Content:
    items = [element("li", sentence_view(safe_line(item))) for item in sentence.items]
    return [element("p", sentence_view(safe_line(sentence.text))), element("ul", items) if items else None]


def _paragraph_view(paragraph: Paragraph) -> Element:
    if isinstance(paragraph, ShownTable):
        return _table_view(paragraph)
    return element(
        "pre", (["\n" if number else "", map(_part_view, line)] for number, line in enumerate(paragraph))
    )


def _part_view(part: str | Figure) -> Content:
    # With `dir`, right-to-left text around a figure cannot reorder its signs.
    return element("mark", part.text, class_="zkp-figure", dir="ltr") if isinstance(part, Figure) else part


def _table_view(table: ShownTable) -> Element:
    def row_view(row: Sequence[str], headings: int) -> Element:
        cells = (
            element("th" if number < headings else "td", safe_line(text), class_="zkp-cell")
            for number, text in enumerate(row)
        )
        return element("tr", cells)

    head = element("thead", (row_view(row, len(row)) for row in table.header))
    body = element("tbody", (row_view(row, table.labels) for row in table.rows))
    footer = element("p", element("small", table.footer)) if table.footer else None
    return element("div", element("table", head, body), footer, class_="zkp-scroll")
