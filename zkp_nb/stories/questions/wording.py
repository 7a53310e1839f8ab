"""A question in sentences that are derived from its plans."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.glossary import Sentence
from zkp_nb.formats.methods.explanation.lookalikes import spell_out
from zkp_nb.formats.methods.explanation.outline import Section
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.stories.questions.limits import chart_words
from zkp_nb.util.text import printable
from zkp_nb.verification.row_flow import RowFlow


def step_sections(question: Method, records: Mapping[str, DatasetRecord]) -> Iterator[Section]:
    """Yields the short definition of each output with its exact steps, or only these if it has none."""
    flow = RowFlow(question, records)
    for output, exact in question.steps.items():
        heading = f"Result {identifier(output)}:"
        definition = flow.definition([output])
        if definition is None:
            yield Section(heading, [*map(Sentence, exact)])
            continue
        sentences = [Sentence(f"{step.number}. {step.sentence}") for step in definition.steps]
        yield Section(heading, [*sentences, *filter(None, [definition.computation])], exact)


def question_lines(question: Method, records: Mapping[str, DatasetRecord]) -> Iterator[str]:
    """Yields its title, its steps, and the words on its charts, which a terminal does not draw."""
    yield f"The question {fence(question.name)} asks for this:"
    for section in step_sections(question, records):
        yield from (f"  {printable(spell_out(line))}" for line in section.lines())
    yield from chart_sentences(question)


def chart_sentences(question: Method) -> list[str]:
    """A sentence with all words on its charts, if there are any. A picture may shorten or omit them."""
    words = dict.fromkeys(filter(None, chart_words(question)))
    return [f"Its charts have these words: {', '.join(map(fence, words))}."] if words else []
