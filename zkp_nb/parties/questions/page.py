"""Serves the page of a question in JupyterLab; see `extension/src/question.ts`.

The page starts a kernel of its own, which has the author's libraries and can be interrupted, and calls `respond` there.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Final

from IPython.display import display

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.formats.methods.document import Method
from zkp_nb.parties.questions.allowed import WARNING
from zkp_nb.parties.questions.answering import Answer, publish_answer, review_answer
from zkp_nb.parties.questions.limits import read_question
from zkp_nb.parties.questions.receiving import receive
from zkp_nb.parties.questions.wording import chart_sentences, step_sections
from zkp_nb.progress import REDRAW_S
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Content, element, prose
from zkp_nb.views.method import section_view
from zkp_nb.views.parties import heading
from zkp_nb.views.previewed_article import PreviewedArticle

MIME_TYPE: Final = "application/vnd.zkp-nb.question+json"


class _Page:
    def __init__(self) -> None:
        self._answer: Answer | None = None
        self._stage = ""
        self._reported_at = 0.0

    def review(self, name: str, allowed: Sequence[str]) -> None:
        self._answer = None
        path = Path(name).absolute()
        method = read_question(path)
        _send(question=_card(_question_view(method, {})))
        question = receive(path, method)
        _send(question=_card(_question_view(method, question.records, question.subject)))
        if not set(question.consents) <= set(allowed):
            card = _card(element("h3", "It needs your consent"), warnings([WARNING]))
            _send(consents={"card": card, "items": list(question.consents)})
            return
        self._answer = review_answer(question, allowed, progress=self.report)
        _send(answer={"card": _card(_answer_view(self._answer)), "has_warnings": bool(self._answer.warnings)})

    def publish(self) -> None:
        if self._answer is None:
            raise ZkpError("This review is out of date.", todo="Close the question, and open it again.")
        published = publish_answer(self._answer, progress=self.report)
        folder = f" {self._answer.question.path.parent}{os.sep}"
        self._answer = None
        lines = (element("p", prose(line.replace(folder, " "))) for line in published.lines())
        card = _card(element("h3", "The answer is published"), lines)
        _send(
            outcome={
                "card": card,
                "page": published.page.name if published.page else "",
                "link": published.link,
            }
        )

    def report(self, stage: str, done: int, total: int) -> None:
        if stage != self._stage or time.monotonic() > self._reported_at + REDRAW_S:
            self._stage = stage
            self._reported_at = time.monotonic()
            _send(progress=[stage, done, total])


_PAGE: Final = _Page()
_ACTIONS: Final[dict[str, Callable[..., None]]] = {"review": _PAGE.review, "publish": _PAGE.publish}


def respond(action: str, options: str) -> None:
    """Does one of the page's actions with options in JSON, and sends the outcome to the page."""
    try:
        _ACTIONS[action](**json.loads(options))
    except ZkpError as error:
        _send(error=str(error))
    except KeyboardInterrupt as interruption:
        _send(error=" ".join(["It was interrupted.", *getattr(interruption, "__notes__", ())]))


def _send(**update: object) -> None:
    display({MIME_TYPE: update}, raw=True)  # type: ignore[no-untyped-call]


def _card(*content: Content) -> object:
    return element("div", *content, class_="zkp-card")


def _question_view(method: Method, records: Mapping[str, DatasetRecord], subject: str = "") -> Content:
    steps = map(section_view, step_sections(method, records))
    return [
        heading("question", fence(method.name)),
        quiet([subject] if subject else []),
        element(
            "div", steps, quiet(chart_sentences(method)), class_="zkp-method tex2jax_ignore mathjax_ignore"
        ),
    ]


def _answer_view(answer: Answer) -> Content:
    article = PreviewedArticle(answer.question.method, {}, has_switches=False)
    figures = (view for cell in answer.shown.cells for _, view in article.cell_outputs(cell.passages))
    others = map(article.passage, answer.shown.others)
    return [
        element("h3", "The answer"),
        element("section", figures, others, class_="zkp-preview zkp-notebook", aria_label="What readers see"),
        element("div", quiet(answer.unseen_text), class_="tex2jax_ignore mathjax_ignore"),
        element("p", prose(answer.review_sentence)),
        warnings(answer.warnings),
        quiet([answer.destination]),
    ]
