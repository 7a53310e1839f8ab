"""All that a reader is told about a method, in sections that are shown as text or as HTML."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.methods.explanation.conventions import convention_sentences
from zkp_nb.formats.methods.explanation.glossary import Glossary, Sentence
from zkp_nb.formats.methods.explanation.lookalikes import spell_out
from zkp_nb.formats.methods.explanation.sentences import Explanation, SharedSteps
from zkp_nb.formats.methods.explanation.shown_results import notebook_sections
from zkp_nb.formats.methods.explanation.terms import NoWording, limited_work
from zkp_nb.formats.methods.explanation.translation import Translation
from zkp_nb.formats.methods.precision import precision_sentences
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.conditions import has_checks
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.util.reasons import edit_parts

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method

CONVENTIONS_HEADING: Final = "How to read this:"
NUMBERS_HEADING: Final = "Numbers:"


class Section(NamedTuple):
    """A heading with its sentences. `steps` are the exact steps of an output, if the sentences stand in for them."""

    heading: str
    sentences: Sequence[Sentence]
    steps: Sequence[str] = ()
    is_shared: bool = False
    """Whether it defines what several outputs use."""
    is_output: bool = False
    """Whether it defines one output."""

    def lines(self) -> Iterator[str]:
        """Yields it as text."""
        yield self.heading
        for text, items in self.sentences:
            yield from (f"  {text}", *(f"    - {item}" for item in items))


def explain_outputs(method: Method) -> dict[str, Explanation]:
    """The explanation of each output that has one. A label means the same in all of them."""
    sources = tuple((name, tuple(source.columns)) for name, source in method.sources.items())
    return dict(_explain(tuple(method.outputs.items()), sources, method.version))


@lru_cache(maxsize=1)  # The flow of rows and each view of a result ask in turn.
def _explain(
    outputs: tuple[tuple[str, Template], ...], sources: tuple[tuple[str, tuple[str, ...]], ...], version: int
) -> dict[str, Explanation]:
    schemas = dict(sources)
    translations = {}
    with limited_work():
        for name, template in outputs:
            # In version 1 a check binds only where it is evaluated, so it cannot be promised as a condition.
            if version > 1 or not any(map(has_checks, template.plans)):
                with suppress(NoWording, RecursionError):
                    translations[name] = Translation(template, schemas)
    explanations = {}
    with limited_work(), suppress(NoWording):
        glossary = Glossary(translations.values(), schemas)
        for name, translation in translations.items():
            with suppress(NoWording, RecursionError):
                explanations[name] = Explanation(translation, glossary)
    return explanations


def header_lines(method: Method) -> Iterator[str]:
    """Yields its title and the terms of its agreement."""
    yield from map(spell_out, _raw_header_lines(method))


def _raw_header_lines(method: Method) -> Iterator[str]:
    # The readers of an agreement know it by its agreement id, and a second id would look like a mismatch.
    yield f"Method {method.name}" + ("" if method.setup else f", id {method.id}")
    yield from (f"Signed by {approval.key}" for approval in method.approvals)
    if method.rule:
        yield f"Output rule: {method.rule}"
    if method.setup:
        yield method.setup.sentence()
    if method.author_vouches:  # An author hands nothing over.
        if method.ledger:
            yield f"Its results must be filed in the ledger {method.ledger.address}"
        return
    if method.ledger:
        yield f"Its handovers and results must be filed in the ledger {method.ledger.address}"
    if method.handover_terms:
        yield f"Each source must be handed over for {', and for '.join(method.handover_terms)}"


def sections_of(method: Method, *, as_steps: bool = False) -> Iterator[Section]:
    """Yields its sources, its outputs, the rules that these share, and its files."""
    for section in _raw_sections(method, as_steps):
        yield section._replace(
            heading=spell_out(section.heading),
            sentences=[
                Sentence(edit_parts(text, spell_out), (*map(spell_out, items),))
                for text, items in section.sentences
            ],
            steps=[*map(spell_out, section.steps)],
        )


def _raw_sections(method: Method, as_steps: bool) -> Iterator[Section]:
    for name, source in method.sources.items():
        columns = ", ".join(
            f"{identifier(column)} ({identifier(family)})" for column, family in source.columns.items()
        )
        lines = [source.reading.sentence()] if source.reading else []
        if source.prepared:
            place = f"cell {source.prepared.cell}, line {source.prepared.line}"
            lines = [
                f"It is prepared data, which the author says that {place} made. No proof covers that step"
            ]
        if source.reading and source.reading.is_by_headings:
            lines += source.reading.heading_rules().sentences()
        if source.header:
            lines.append(
                f"It must have exactly these columns, in this order: {', '.join(map(identifier, source.header))}"
            )
        if source.absent:
            lines.append(f"It must have no column called {' or '.join(map(identifier, source.absent))}")
        if source.is_numbered:
            lines.append("If its file stores an index, that must be 0, 1, 2, ...")
        for allowed in dict.fromkeys(source.dtypes.values()):
            typed = (identifier(column) for column, dtypes in source.dtypes.items() if dtypes == allowed)
            lines.append(
                f"These columns must be read as {' or '.join(map(identifier, allowed))}: {', '.join(typed)}"
            )
        if source.signed_by:
            lines.append(f"It must be signed by {' or '.join(source.signed_by)}")
        yield _section(f"Source {identifier(name)}: {columns or 'only its rows are counted'}", lines)
    for public in method.public_files:
        # The bar keeps the author's text from passing for our sentences.
        quoted = (f"| {line}" for line in public.text.replace("\t", "    ").removesuffix("\n").split("\n"))
        yield _section(f"Public file {identifier(public.path)}, as its author gave it:", quoted)
    explanations = {} if as_steps else explain_outputs(method)
    shared = SharedSteps(explanations.values())
    if shared.sentences:
        yield Section("Steps that several outputs share:", shared.sentences, is_shared=True)
    for name, steps in method.steps.items():
        if name in explanations:
            yield Section(
                f"Output {identifier(name)}:",
                explanations[name].sentences_without(shared.parts),
                steps,
                is_output=True,
            )
        else:
            yield _section(f"Output {identifier(name)}, in exact steps:", steps)._replace(is_output=True)
    if conventions := [*convention_sentences(explanations.values())]:
        yield _section(CONVENTIONS_HEADING, conventions)
    if method.version > 1:
        plans = {name: template.plan for name, template in method.outputs.items()}
        yield _section(NUMBERS_HEADING, precision_sentences(plans, method.schemas))
    shown = (
        {name for result in method.notebook.results() for name in result.outputs}
        if method.notebook
        else set()
    )
    for file in method.files:
        if as_steps or any(table.output not in shown for table in file.tables):
            heading, *tables = file.lines()
            yield _section(heading, map(str.lstrip, tables))
    if method.notebook:
        yield from (
            _section(*section)
            for section in notebook_sections(
                method.notebook, with_sources=as_steps, is_asked=bool(method.about)
            )
        )


def _section(heading: str, lines: Iterable[str]) -> Section:
    return Section(heading, [Sentence(line) for line in lines])
