"""A question in sentences that are derived from its plans."""

from __future__ import annotations

from collections.abc import Iterator

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.outline import Section, sections_of
from zkp_nb.util.text import printable


def step_sections(question: Method) -> list[Section]:
    """What each output computes. The sources are the article's, and the answer shows the printed text."""
    sections = sections_of(question)
    return [section for section in sections if section.is_shared or section.heading.startswith("Output ")]


def question_lines(question: Method) -> Iterator[str]:
    """Yields its title and its steps."""
    yield f"The question {fence(question.name)} asks for this:"
    for section in step_sections(question):
        yield from (f"  {printable(line)}" for line in section.lines())
