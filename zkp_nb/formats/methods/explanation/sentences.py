"""Writes each output as definitions, its result and its conditions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Container, Iterable, Iterator, Sequence

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import (
    Phrase,
    category_name,
    constant_phrase,
    given_name,
)
from zkp_nb.formats.methods.explanation.glossary import Glossary
from zkp_nb.formats.methods.explanation.glossary import Sentence as Sentence
from zkp_nb.formats.methods.explanation.layout import Block
from zkp_nb.formats.methods.explanation.translation import Translation


class Explanation:
    """The sentences of one output.

    Attributes:
        sentences: complete by themselves, with every definition that they need.
        terms: all that they mention.
        names: of those that they define.
        conditions: each as a clause, with the terms that it is about.
    """

    def __init__(self, translation: Translation, glossary: Glossary) -> None:
        self.translation = translation
        self.glossary = glossary
        self.phrases = glossary.phrases
        self.terms = translation.terms
        self.names: dict[t.Term, str] = {}
        self.conditions: dict[str, Sequence[t.Term]] = {}
        self._parts: list[t.Term | Sentence] = []
        self._write()
        self.sentences = self.sentences_without(())

    def sentences_without(self, shared: Container[t.Term | str]) -> list[Sentence]:
        """Leaves out the definitions of these terms, and these conditions."""
        sentences = [
            part if isinstance(part, Sentence) else self.glossary.definitions[part]
            for part in self._parts
            if isinstance(part, Sentence) or part not in shared
        ]
        if conditions := [condition for condition in self.conditions if condition not in shared]:
            sentences.append(Sentence.of("There is a result only if", conditions))
        return sentences

    def foreign_conditions(self) -> dict[str, Sequence[t.Term]]:
        """Its conditions on rows that its figures do not use. The script has them for the sake of another result."""
        own = set(self._figure_terms())
        foreign = {}
        for condition, terms in self.conditions.items():
            others = [term for term in t.reachable(terms) if term not in own]
            has_category = any(isinstance(term, t.Category) for term in t.reachable(terms))
            if not has_category and any(
                isinstance(term, t.Rows) and term is not t.SINGLE_ROW for term in others
            ):
                foreign[condition] = terms
        return foreign

    def own_sentences(self) -> list[Sentence]:
        """The sentences without the foreign conditions, and without the definitions that only these need."""
        foreign = self.foreign_conditions()
        kept = (
            term for condition, terms in self.conditions.items() if condition not in foreign for term in terms
        )
        needed = {*self._figure_terms(), *t.reachable(kept)}
        return self.sentences_without({*foreign, *(term for term in self.names if term not in needed)})

    def _figure_terms(self) -> list[t.Term]:
        return t.reachable(t.terms_in((self.translation.categories, self.translation.blocks)))

    def _write(self) -> None:
        translation = self.translation
        phrases = self.phrases
        for rule, (rows, value) in zip(translation.template.categories, translation.categories, strict=True):
            self._define([rows, value])
            values = f"of {phrases[value]:ATOM} in {phrases[rows]}"
            if rule.values is None:
                exception = ", except the lowest" * rule.drop_first
                self._say(f"{category_name(rule.name)} stands for each present value {values}{exception}")
            else:
                listed = ", ".join(f"{constant_phrase(t.Constant(rule.type, text))}" for text in rule.values)
                self.conditions[f"the present values {values} are exactly {listed}"] = rows, value
        self._define(t.terms_in(translation.blocks))
        self._write_result(translation.blocks)
        self._define(t.terms_in(translation.requirements))
        self.conditions.update(self._conditions())

    def _say(self, text: str, items: Sequence[str] = ()) -> None:
        self._parts.append(Sentence.of(text, items))

    def _define(self, roots: Iterable[t.Term]) -> None:
        for term in self.glossary.define(roots):
            if term not in self.names:
                self.names[term] = self.glossary.names[term]
                self._parts.append(term)

    def _write_result(self, blocks: Sequence[Block]) -> None:
        if len(blocks) > 1 and all(block.rows is t.SINGLE_ROW for block in blocks):
            self._say(
                f"The result has these {len(blocks)} rows",
                ["; ".join(self._cells(block)) for block in blocks],
            )
            return
        for number, block in enumerate(blocks):
            rows = "one row"
            if block.rows is not t.SINGLE_ROW:
                rows += f" for each {self.phrases.row_of(block.rows)}, {self.phrases.order(block.rows, block.order)}"
            self._say(
                f"The result {'then ' * (number > 0)}has {rows}, with", [*self._cells(block)] or ["no column"]
            )

    def _cells(self, block: Block) -> Iterator[str]:
        for column, value in zip(self.translation.template.plan.columns, block.values, strict=True):
            name, phrase = Phrase(given_name(column.name)), self.phrases[value]
            repetition = "".join(
                f" (a column for each {category_name(rule)})"
                for rule in self.translation.rules_in(column.name)
            )
            yield (
                f"{name}" if phrase == name else f"{name}{repetition} = {'whether ' * phrase.is_test}{phrase}"
            )

    def _conditions(self) -> Iterator[tuple[str, Sequence[t.Term]]]:
        phrases = self.phrases
        for rows, where, holds in self.translation.requirements:
            scope = "".join(
                f"for every {category_name(rule)}, " for rule in sorted(where.categories | holds.categories)
            )
            if rows is not t.SINGLE_ROW:
                scope += f"in every {phrases.row_of(rows)}{phrases.where(where)}, "
            elif where is not t.TRUE:
                scope += f"in case {phrases[where].as_test():LOGIC}, "
            yield f"{scope}{phrases[holds].as_test()}", (rows, where, holds)


def foreign_condition_sentences(explanations: Iterable[Explanation]) -> list[Sentence]:
    """All conditions that `own_sentences` leaves out, each once, after the definitions that they need."""
    definitions: dict[t.Term, Sentence] = {}
    conditions: dict[str, None] = {}
    for explanation in explanations:
        for condition, terms in explanation.foreign_conditions().items():
            conditions[condition] = None
            glossary = explanation.glossary
            definitions |= {term: glossary.definitions[term] for term in glossary.define(terms)}
    if not conditions:
        return []
    return [*definitions.values(), Sentence.of("The results exist only if", list(conditions))]


class SharedSteps:
    """What several outputs have in common, which the text of a whole method states once.

    Attributes:
        parts: the terms and conditions that its `sentences` cover.
    """

    def __init__(self, explanations: Collection[Explanation]) -> None:
        uses = Counter(term for explanation in explanations for term in explanation.names)
        # Each output has its own rules for categories, so a term that mentions one stays with its output.
        local: set[t.Term] = set()
        definitions: dict[t.Term, Sentence] = {}
        conditions = Counter[str]()
        for explanation in explanations:
            for term in explanation.terms:
                if isinstance(term, t.Category) or not local.isdisjoint(term.children):
                    local.add(term)
                elif uses[term] > 1:
                    definitions[term] = explanation.glossary.definitions[term]
            conditions.update(
                condition for condition, terms in explanation.conditions.items() if local.isdisjoint(terms)
            )
        common = [condition for condition, count in conditions.items() if count > 1]
        self.parts: set[t.Term | str] = {*definitions, *common}
        self.sentences = [*definitions.values()]
        if common:
            self.sentences.append(Sentence.of("The method has a complete result only if", common))
