"""Draws a confirmed notebook, for reports, cards, the verifier page and .ipynb files.

It uses the classes of card.css, and no inline style or script. Without that style sheet the tags alone keep the
meaning: `mark` is only for our marks and for proven figures, and the author's text can never contain that tag.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterable
from contextlib import suppress
from typing import Final

from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.conventions import convention_sentences
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.formats.methods.explanation.sentences import Sentence, foreign_condition_sentences
from zkp_nb.formats.methods.explanation.shown_results import result_line
from zkp_nb.formats.methods.explanation.terms import NoWording, limited_work
from zkp_nb.formats.methods.gaps import UNMARKED
from zkp_nb.formats.methods.pictures import PICTURE_SCHEME
from zkp_nb.formats.methods.questions import writer_of
from zkp_nb.verification.prepared import PreparedSource, prepared_results
from zkp_nb.verification.row_flow import source_action
from zkp_nb.verification.shown_cells import Passage, ShownCell, ShownNotebook
from zkp_nb.verification.shown_text import (
    DRAFT,
    UNCONFIRMED,
    file_of,
    mark_of,
    remark_of,
    safe_line,
    tally_sentence,
)
from zkp_nb.views.author_text import NO_MATH, PictureViews, code_view, markdown_view
from zkp_nb.views.markup import Content, Element, element, folded
from zkp_nb.views.method import sentence_view
from zkp_nb.views.row_flow import HEADING, flow_view, sentence_content, steps_view
from zkp_nb.views.shown_content import ContentView

_MAX_MARKDOWN: Final = 200_000
"""Characters that are parsed for one notebook. Later cells are shown as their source."""

_CELL_IN_NAME: Final = re.compile(r" \(cell [0-9]+[^()`]*\)(?=`)")
_OUR_NAME: Final = re.compile(r"(cell|line)_[0-9]")


class NotebookView:
    """Draws the outputs of one notebook, in their order.

    Args:
        verdict: the mark of the results that have proofs.
        is_authors_word: the author vouches for the data. Each result says so, since it can be embedded alone.
    """

    def __init__(self, method: Method, verdict: str, *, is_authors_word: bool = False) -> None:
        self._is_authors_word = is_authors_word
        self._method = method
        self.verdict = verdict
        self._explanations = explain_outputs(method)
        self._steps = method.steps
        results = method.notebook.results() if method.notebook else ()
        self._sentences = {result.name: result for result in results if result.values}
        self._content = ContentView(writer_of(method))
        self._pictures = PictureViews(method.notebook.pictures if method.notebook else ())
        self._markdown_size = 0
        self._defined: set[str] = set()
        self._anchored: set[int] = set()
        self._summarised: set[tuple[str, ...]] = set()

    def whole(self, shown: ShownNotebook) -> Element:
        """Returns the legend, the cells and the outputs that no cell shows."""
        flow = flow_view(shown, self.verdict)
        # The readers of a story came for its figures. Those of an agreement check its course.
        is_story = self._method.author_vouches
        others = "Other figures" if is_story else "Other outputs of the method"
        return element(
            "div",
            self.legend(shown.left_out),
            map(self._cell, shown.cells),
            element("h3", others) if shown.others else None,
            map(self.passage, shown.others),
            flow and (folded(HEADING, flow) if is_story else [element("h3", HEADING), flow]),
            class_="zkp-notebook",
        )

    def legend(self, left_out: Container[str]) -> Content:
        """Returns what the highlights mean, and the rules that all definitions share."""
        conventions = [
            element("p", safe_line(text)) for text in convention_sentences(self._explanations.values())
        ]
        halves = "A figure that lies halfway between two rounded values can differ from Python's in its last digit."
        conventions.append(element("p", halves))
        with limited_work(), suppress(NoWording):
            conventions += map(_paragraph, foreign_condition_sentences(self._explanations.values()))
        notebook = self._method.notebook
        if notebook is None:
            return folded("How to read the definitions", conventions)
        words = (
            "Proofs cover the highlighted figures, and the tables and charts under a mark. All other text, with titles "
            f"and column names, is the {writer_of(self._method)}'s and is not checked. "
            "A result's definition says what was computed."
        )
        if self._method.author_vouches:
            words += (
                " A result has the tick only if its line names every column, filter, unit and changed label. "
                "The mark ○ stands for a longer calculation, and ◐ for figures that the data alone do not give."
            )
        tally = tally_sentence(notebook, left_out, prepared_results(self._method))
        withheld = (result for result in notebook.results() if result.status == "withheld")
        if self._method.author_vouches and (count := sum(result.reason in UNMARKED for result in withheld)):
            tally += f" The story has no mark for {count_of(count, 'withheld listing')} of rows or settings."
        return element(
            "details",
            element("summary", "Proofs cover only the marked results"),
            element("p", f"{tally} {words}", class_="zkp-quiet"),
            folded("How to read the definitions", conventions),
            class_="zkp-key-to-marks",
        )

    def markdown(self, source: str) -> Element:
        """Returns a Markdown cell."""
        self._markdown_size += len(source)
        return markdown_view(source, as_source=self._markdown_size > _MAX_MARKDOWN, pictures=self._pictures)

    def cell_outputs(self, passages: Iterable[Passage]) -> list[tuple[Passage, Element]]:
        """Returns the outputs of a cell with their views. Some of its passages may share one."""
        return [(passage, self.passage(passage)) for passage in self._content.start_cell(passages)]

    def passage(self, passage: Passage) -> Element:
        """Returns one output with its mark and its definition."""
        if passage.known_reason in UNMARKED:
            return element("div")
        mark = mark_of(passage, self.verdict)
        status = self._status_of(passage)
        content = [*self._content.draw(passage)]
        if passage.kept:
            pictures = [
                self._pictures.take(f"{PICTURE_SCHEME}{number}", "") for number in passage.kept.pictures
            ]
            label = element("p", element("small", mark), class_="zkp-quiet") if content else None
            return element("div", label, content, pictures, class_=f"zkp-author zkp-kept {NO_MATH}")
        if status == "constant" and passage.is_markdown:
            return element("div", content, title=mark)
        if status == "constant" and not passage.file:
            return element("div", content, class_=f"zkp-author zkp-printed {NO_MATH}", title=mark)
        mark_line = _mark_line(
            passage, mark, status, is_story=self._method.author_vouches, is_authors_word=self._is_authors_word
        )
        is_text = passage.is_markdown and bool(passage.outputs)
        basis = [
            self._definition(passage) if passage.outputs else None,
            _prepared_steps(passage.prepared) if passage.prepared else None,
        ]
        parts = [mark_line, content, basis]
        if is_text:
            parts = [content, mark_line, basis]
        elif passage.lines:  # The line belongs to the mark, however long the table is.
            parts = [mark_line, basis, content]
        view = element(
            "div",
            parts,
            class_=f"zkp-shown zkp-shown-{status} {NO_MATH}",
        )
        if is_text:
            view.attributes["class"] += " zkp-running-text"
        # The layers of one chart share a number.
        if passage.number and passage.number not in self._anchored:
            self._anchored.add(passage.number)
            view.attributes["id"] = f"result-{passage.number}"
        return view

    def _status_of(self, passage: Passage) -> str:
        """The class that gives an output its colour."""
        if not passage.outputs:
            return passage.status
        if self.verdict == UNCONFIRMED:
            return "unconfirmed"
        if passage.grade in ("typed", "text"):
            return "typed"
        if passage.prepared:
            return "prepared"
        if passage.grade == "longer":
            return "longer"
        if self.verdict == DRAFT:
            return "draft"
        return "vouched" if self._is_authors_word else "confirmed"

    def _cell(self, shown: ShownCell) -> Content:
        source_view = self.markdown if shown.cell.kind == "markdown" else code_view
        return [
            source_view(shown.cell.source) if shown.cell.source.strip() else None,
            problem_view(shown.problem) if shown.problem else None,
            [content for _, content in self.cell_outputs(shown.passages)],
        ]

    def _placement(self, name: str) -> Content:
        """Says once which value stands where in a sentence, since its author could put them in any order."""
        result = self._sentences.pop(name, None)
        if result is None:
            return None
        if not result.is_markdown:
            return element("p", sentence_view(result_line(result)))
        # Its fixed text is full of markup, and is drawn just above.
        figures = tuple(part for part in result.parts if not isinstance(part, str))
        line = result_line(result.model_copy(update={"parts": figures}))
        return element("p", sentence_view(f"In the order of the text, {line}"))

    def _definition(self, passage: Passage) -> Element:
        """The line of a result. It opens the steps, and these open the exact text."""
        exact = [*map(self._placement, passage.names), *map(self._exact_definition, passage.outputs)]
        # A loop can show a result thousands of times.
        is_new = tuple(passage.outputs) not in self._summarised
        self._summarised.add(tuple(passage.outputs))
        steps = steps_view(passage.flow, passage.outputs) if passage.flow and is_new else None
        content = [steps, folded("Exact definition", exact)] if steps else exact
        if not passage.told:
            return folded("Definition", content)
        # The steps below a line have the whole names.
        first, *others = (sentence_view(safe_line(_CELL_IN_NAME.sub("", text))) for text in passage.told)
        further = (element("span", " ", line, class_="zkp-line") for line in others)
        summary = element("summary", f"Result {passage.number}. ", first, further)
        return element("details", summary, content, class_="zkp-rests-on")

    def _exact_definition(self, output: str) -> Content:
        name = element("code", safe_line(output))
        if output in self._defined:
            return element("p", "The output ", name, " is defined above, where it first appears.")
        self._defined.add(output)
        sentences = [*map(Sentence, self._steps[output])]
        if explanation := self._explanations.get(output):
            sentences = explanation.sentences
            with limited_work(), suppress(NoWording):
                sentences = explanation.own_sentences()
        sources = (source_action(self._method, source) for source in self._method.outputs[output].sources)
        readings = [Sentence(f"{action}.") for action in sources]
        return [element("p", "The output ", name, ":"), [*map(_paragraph, [*readings, *sentences])]]


def problem_view(problem: str) -> Element:
    """Returns why the results of a cell cannot be laid out."""
    return element("p", safe_line(problem), class_=f"zkp-warning {NO_MATH}")


def _mark_line(passage: Passage, mark: str, status: str, *, is_story: bool, is_authors_word: bool) -> Element:
    remarks: list[Content] = [
        "on the author's own data" if is_authors_word and status in ("vouched", "longer") else None
    ]
    file = file_of(passage)
    if file and not (is_story and _OUR_NAME.match(file)):
        remarks.append(element("code", file))
    remarks.append(remark_of(passage))
    badge = (
        element("small", mark) if status == "constant" else element("mark", mark, class_=f"zkp-is-{status}")
    )
    line = [badge, element("small", ([" ", remark] for remark in remarks if remark))]
    if passage.known_reason or not passage.reason:
        return element("p", line, class_="zkp-quiet")
    reason = element("p", "The author's reason: ", element("q", element("em", safe_line(passage.reason))))
    return element("details", element("summary", line), reason)


def _prepared_steps(sources: Iterable[PreparedSource]) -> Element:
    steps: list[Content] = []
    for source in sources:
        steps.append(element("p", element("small", sentence_view(safe_line(source.sentence)))))
        steps.append(code_view(source.step.code) if source.step.code else None)
    return folded("The author prepared data for this result, and no proof covers that.", steps)


def _paragraph(sentence: Sentence) -> Element:
    return element("div", sentence_content(sentence), class_="zkp-sentence")
