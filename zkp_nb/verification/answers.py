"""Checks that a result answers a question about an article (docs/specification/questions.md).

An answer encloses the method of its article, whose id fixes a key, a setup, a ledger and datasets. The answer must have
the same, so the reader's id of the article confirms for the answer exactly what it confirms for the article.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import ARTICLE, AnyBundle, BundleError, open_bundle
from zkp_nb.formats.methods.document import MAX_BYTES, AnyMethod, Method
from zkp_nb.formats.methods.questions import foreign_source, has_free_content, is_question, question_of
from zkp_nb.verification.auditing.findings import Audit, Finding, Unconfirmed

_NO_ARTICLE: Final = Finding(
    "method",
    False,
    "It claims to answer a question about an article, whose method did not come with it.",
    unconfirmed=Unconfirmed(
        "the article", "Get the answer's result file.", "zkp check RESULT --method ARTICLE_ID"
    ),
)


class Enclosed(NamedTuple):
    """The methods in the result file of an answer. Nothing about them is verified."""

    answer: Method
    article: Method


class Confirmations(NamedTuple):
    """What a reader has from others than the sender: each is a method, an id, or None."""

    method: AnyMethod | None
    question: AnyMethod | None


def read_enclosed(result: AnyBundle) -> Enclosed | None:
    """None if the result encloses no article. Raises `BundleError` if it is damaged."""
    with open_bundle(result, "result") as bundle:
        if ARTICLE not in bundle.names:
            return None
        try:
            article = Method.from_bytes(bundle.read(ARTICLE, MAX_BYTES), ARTICLE)
        except MethodError as error:
            raise BundleError(f"{bundle.name} cannot be used.", why=str(error)) from None
        return Enclosed(Method.in_bundle(bundle), article)


def confirmations_for(enclosed: Enclosed, method: Method | str, question: AnyMethod | None) -> Confirmations:
    """What the reader's method or id confirms of an answer.

    A question was compiled from a result that its asker may not have confirmed, so it confirms no key and no setup.
    """
    answer, article = enclosed
    if isinstance(method, Method) and is_question(method):
        return Confirmations(None, question or method)
    if not answer.about:
        return Confirmations(method, question)
    given_id = method if isinstance(method, str) else method.id
    if given_id == article.agreement_id:
        return Confirmations(answer.agreement_id, question)
    if given_id == article.id:
        return Confirmations(answer.id, question)
    if _is_question_of(given_id, answer):
        return Confirmations(None, question or given_id)
    return Confirmations(method, question)


def with_article(audit: Audit, enclosed: Enclosed | None, question_id: str) -> Audit:
    """Adds the checks of an answer. `question_id` is that of the reader's question, or ""."""
    answer = audit.method
    if answer is None or not answer.about:
        return _with(audit, Finding("method", False, "It answers no question.")) if question_id else audit
    if question_id and not _is_question_of(question_id, answer):
        return _with(audit, Finding("method", False, "It answers another question than yours."))
    if enclosed is None:
        return _with(audit, _NO_ARTICLE)
    if fault := _difference(answer, enclosed.article):
        return _with(audit, Finding("method", False, fault))
    detail = "It has the key, the trusted setup and the datasets of the article that it is about."
    checked = _with(audit, Finding("method", True, detail))
    return replace(checked, _article=enclosed.article, _is_own_question=bool(question_id))


def _difference(answer: Method, article: Method) -> str:
    """Why an answer is not one by the article's author on the article's data; "" if it is."""
    if article.reference != answer.about or article.about:
        return "It encloses another article than the one that it is about."
    if not article._author_key or {source.signed_by for source in answer.sources.values()} != {
        (article._author_key,)
    }:
        return "It is signed with another key than the article."
    if name := foreign_source(answer, article):
        return f"Its table {fence(name)} is not the article's dataset."
    if answer.setup is None or (answer.setup, answer.ledger) != (article.setup, article.ledger):
        return "It names another trusted setup or another ledger than the article."
    terms = (answer.organisation, answer.period, answer.named_in_handovers)
    if terms != (article.organisation, article.period, True):
        return "It names another organisation or period than the article."
    # These would change the figures, or add text, without being part of the question.
    if answer.rule or answer.public_files or answer.row_counts or has_free_content(answer):
        return "It holds more than a question."
    return ""


def _is_question_of(given_id: str, answer: Method) -> bool:
    try:
        return question_of(answer).has_id(given_id)
    except ZkpError:
        return False


def _with(audit: Audit, finding: Finding) -> Audit:
    return replace(audit, findings=(*audit.findings, finding))
