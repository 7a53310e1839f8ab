"""Questions about an article, and their answers (docs/specification/questions.md).

A question is a method whose sources are datasets of an article. It names no setup and no key. Its answer is the same
method with the setup, the key and the ledger of the article.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Final

from zkp_nb.formats.methods.document import Method, MethodSource

SUFFIX: Final = ".question"

_ASKED_FIELDS: Final = ("version", "name", "author_vouches", "about", "files", "notebook", "outputs")


def is_question(method: Method) -> bool:
    """Whether it is about an article, and is no answer."""
    return bool(method.about) and method.setup is None


def can_be_asked_about(method: Method) -> bool:
    """Whether it is an author's article whose project has kept the datasets."""
    has_datasets = all(source.dataset for source in method.sources.values())
    return method.author_vouches and not method.about and bool(method.sources) and has_datasets


def writer_of(method: Method) -> str:
    """The word for the person who wrote its steps and its text."""
    return "asker" if method.about else "author"


def question_of(method: Method) -> Method:
    """The question that a method answers. Any other field of the method is the author's."""
    sources = {name: source.model_copy(update={"signed_by": ()}) for name, source in method.sources.items()}
    return Method.model_validate(
        {name: getattr(method, name) for name in _ASKED_FIELDS} | {"sources": sources}
    )


def has_free_content(method: Method) -> bool:
    """Whether it has Markdown, code, pictures, notes or unproven results, which no question or answer may have."""
    notebook = method.notebook
    return (
        notebook is None
        or notebook._has_unproven_content
        or any(cell.source for cell in notebook.cells)
        or any(
            result.status not in ("confirmed", "constant") or result.reason for result in notebook.results()
        )
        or any(file.format != "csv" for file in method.files)
        or any(template.notes for template in method.outputs.values())
    )


def asked_source(
    article: Method, name: str, columns: Mapping[str, str], asked: Collection[str]
) -> MethodSource:
    """A source of an article, as a question has it. The article decides how its file is read.

    Args:
        columns: the types of the columns that the question reads.
        asked: the names of all sources of the question.
    """
    source = article.sources[name]
    step = source.prepared
    if step:
        step = step.model_copy(update={"inputs": tuple(other for other in step.inputs if other in asked)})
    return source.model_copy(
        update={"columns": {**columns, **source.columns}, "signed_by": (), "prepared": step}
    )


def foreign_source(method: Method, article: Method) -> str | None:
    """The name of a source of a question or an answer that is not the article's, if there is one."""
    for name, source in method.sources.items():
        if name not in article.sources:
            return name
        unsigned = source.model_copy(update={"signed_by": ()})
        if unsigned != asked_source(article, name, source.columns, method.sources):
            return name
    return None
