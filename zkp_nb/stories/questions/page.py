"""Serves the page of a question in JupyterLab; see `extension/src/question.ts`."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.formats.methods.document import Method
from zkp_nb.signing.file_pages import card, page_progress, paragraphs, run_action, send
from zkp_nb.stories.questions.allowed import WARNING
from zkp_nb.stories.questions.answering import Answer, publish_answer, review_answer
from zkp_nb.stories.questions.limits import read_question
from zkp_nb.stories.questions.receiving import receive
from zkp_nb.stories.questions.wording import chart_sentences, step_sections
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Content, element, prose
from zkp_nb.views.method import section_view
from zkp_nb.views.parties import heading
from zkp_nb.views.previewed_article import PreviewedArticle


class _Page:
    def __init__(self) -> None:
        self._answer: Answer | None = None

    def review(self, name: str, allowed: Sequence[str]) -> None:
        self._answer = None
        path = Path(name).absolute()
        method = read_question(path)
        send(question=card(_question_view(method, {})))
        question = receive(path, method)
        send(question=card(_question_view(method, question.records, question.subject)))
        if not set(question.consents) <= set(allowed):
            shown = card(element("h3", "It needs your consent"), warnings([WARNING]))
            send(consents={"card": shown, "items": list(question.consents)})
            return
        self._answer = review_answer(question, allowed, progress=page_progress())
        send(answer={"card": card(_answer_view(self._answer)), "has_warnings": bool(self._answer.warnings)})

    def publish(self) -> None:
        if self._answer is None:
            raise ZkpError("This review is out of date.", todo="Close the question, and open it again.")
        published = publish_answer(self._answer, progress=page_progress())
        lines = paragraphs(published.lines(), self._answer.question.path.parent)
        self._answer = None
        shown = card(element("h3", "The answer is published"), lines)
        send(
            outcome={
                "card": shown,
                "page": published.page.name if published.page else "",
                "link": "" if published.site else published.link,
            }
        )


_PAGE: Final = _Page()
_ACTIONS: Final[dict[str, Callable[..., None]]] = {"review": _PAGE.review, "publish": _PAGE.publish}


def respond(action: str, options: str) -> None:
    """Does one of the page's actions with options in JSON, and sends the outcome to the page."""
    run_action(_ACTIONS[action], options)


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
