"""Names and defines the terms of a method. A term that several outputs use has one name and one definition."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import (
    Phrase,
    branch_texts,
    category_name,
    given_name,
)
from zkp_nb.formats.methods.explanation.idioms import shortening_of
from zkp_nb.formats.methods.explanation.names import Names
from zkp_nb.formats.methods.explanation.phrases import Phrases, noun_for
from zkp_nb.formats.methods.explanation.rewrites import operands_of
from zkp_nb.formats.methods.explanation.translation import Translation

_MAX_REPEATED: Final = 64
"""Characters of a phrase that is written out more than once."""

_MAX_NESTED: Final = 160
"""Characters of a phrase inside another, and of a list on one line."""


class Sentence(NamedTuple):
    """A sentence, which may end in a list."""

    text: str
    items: Sequence[str] = ()

    @classmethod
    def of(cls, start: str, items: Sequence[str] = ()) -> Sentence:
        """Adds the punctuation. A single item continues the sentence."""
        return cls(f"{start}:", items) if len(items) > 1 else cls(" ".join([start, *items]) + ".")


class Glossary:
    """The terms of some outputs.

    Attributes:
        definitions: of the named terms, each after those that it mentions.
    """

    def __init__(self, translations: Collection[Translation], schemas: Mapping[str, Collection[str]]) -> None:
        self.phrases = Phrases()
        self.names = Names(translations, schemas)
        self.definitions: dict[t.Term, Sentence] = {}
        self._uses = Counter(root for translation in translations for root in translation.roots)
        self._parents: dict[t.Term, list[t.Term]] = {
            term: [] for translation in translations for term in translation.terms
        }
        for term in self._parents:
            self._uses.update(term.children)
            for child in term.children:
                self._parents[child].append(term)
        self._scopes: dict[t.Term, t.Rows] = {}
        self._written: set[t.Term] = set()

    def define(self, roots: Iterable[t.Term]) -> list[t.Term]:
        """Gives the roots their phrases, and returns the terms whose definitions these rely on."""
        terms = t.reachable(roots)
        for term in terms:
            if term not in self._written:
                if isinstance(term, t.Value):
                    self._define_value(term)
                elif isinstance(term, t.Rows):
                    self._define_rows(term)
                self._written.add(term)
        return [term for term in terms if term in self.definitions]

    def _say(self, term: t.Term, text: str, items: Sequence[str] = ()) -> None:
        self.definitions[term] = Sentence.of(text, items)

    def _name(self, term: t.Term, aliases: Sequence[t.Term] = ()) -> str:
        name = self.names.add(term, aliases)
        rules = sorted(term.categories) if isinstance(term, t.Value) else []
        self.phrases[term] = Phrase(f"[{' '.join([name, *map(category_name, rules)])}]")
        return self.phrases[term].text

    def _needs_name(self, value: t.Value, phrase: Phrase) -> bool:
        parents = self._parents[value]
        match value:
            case (
                t.Field()
                | t.Key()
                | t.Side()
                | t.Position()
                | t.Constant()
                | t.Category()
                | t.Apply("for_each" | "pair")
            ):
                return False
            case t.Stacked() | t.Repeated():
                return True
            case t.Statistic() if value.table:
                # Inside another statistic, "the group" and "this row" would be ambiguous.
                if not value.per_group or self._is_measured(value):
                    return True
        # Only a definition shows whether a value is computed before or after a join or a grouping.
        if value.table and any(isinstance(parent, t.Side | t.Groups) for parent in parents):
            return True
        if value in self.names.in_script:
            return True
        if self._uses[value] > 1:
            return len(phrase.text) > (_MAX_NESTED if phrase.is_test else _MAX_REPEATED)
        return len(phrase.text) > _MAX_NESTED and any(isinstance(parent, t.Value) for parent in parents)

    def _is_measured(self, value: t.Value) -> bool:
        pending, seen = list[t.Term]([value]), set[t.Term]()
        while pending:
            t.charge(len(parents := self._parents[pending.pop()]))
            if any(isinstance(parent, t.Statistic) for parent in parents):
                return True
            pending += [parent for parent in parents if isinstance(parent, t.Apply) and parent not in seen]
            seen.update(parents)
        return False

    def _define_value(self, value: t.Value) -> None:
        phrase = self.phrases[value] = self.phrases.spell_out(value)
        rows = self._scope(value)
        if not self._needs_name(value, phrase):
            return
        items = [f"{'whether ' * phrase.is_test}{phrase}"]
        match value if len(phrase.text) > _MAX_NESTED else None:
            case t.Apply("case", args) if len(args) > 2 and len(args) % 2:
                items = branch_texts([self.phrases[arg] for arg in args])
            case t.Stacked() as column:
                items = self.phrases.parts(column)
        scope = f"For each {self.phrases.row_of(rows)}, " if rows else ""
        copies = [parent for parent in self._parents[value] if isinstance(parent, t.Key | t.Side)]
        self._say(value, f"{scope}{self._name(value, copies)} is", items)

    def _scope(self, value: t.Value) -> t.Rows | None:
        """The rows on which a value is defined."""
        rows = value.table
        if rows is None:
            return None
        if isinstance(value, t.Statistic):
            rows = value.rows
        elif isinstance(value, t.Apply):
            rows = max((self._scopes[arg] for arg in value.args if arg.table), key=lambda scope: scope.depth)
        self._scopes[value] = rows
        if isinstance(rows, t.Pairs):
            t.charge(len(self._parents[rows]))
            joins = [parent for parent in self._parents[rows] if isinstance(parent, t.Subset)]
            if len(joins) == 1 and isinstance(joins[0], t.Joined) and joins[0] in self.names:
                return joins[0]
        return rows

    def _define_rows(self, rows: t.Rows) -> None:
        phrases = self.phrases
        match rows:
            case t.SingleRow():
                phrases[rows] = Phrase("a table of one row")
            case t.Source():
                phrases[rows] = Phrase(given_name(rows.name))
            case t.Numbers(numbers):
                step = f" in steps of {numbers.step}" * (numbers.step > 1)
                self._say(
                    rows,
                    f"{self._name(rows)} has a row for each number from {numbers[0]} to {numbers[-1]}{step}",
                )
            case t.Filtered() if limits := shortening_of(rows):
                self._say(
                    rows,
                    f"{self._name(rows)} shortens {phrases[rows.parent]} if it has more than {limits.max_rows} "
                    f"{noun_for(rows)}s, to the first and the last {limits.edge_rows} by {phrases[limits.numbering]}",
                )
            case t.Filtered():
                self._define_filter(rows)
            case t.Limited():
                count = f"the first {rows.limit}" if rows.limit else "all"
                skipped = f", after skipping {rows.offset}" * (rows.offset > 0)
                order = phrases.order(rows, rows.order)
                self._say(
                    rows, f"{self._name(rows)} keeps {count} of {phrases[rows.parent]} {order}{skipped}"
                )
            case t.Groups():
                self._define_groups(rows)
            case t.Joined():
                self._define_join(rows)
            case t.Matched():
                self._say(
                    rows,
                    f"{self._name(rows)} keeps only the {noun_for(rows)}s of {phrases.side(rows.pairs, 0)} for which "
                    f"{phrases.side(rows.pairs, 1)} has {'a' if rows.has_partner else 'no'} row"
                    f"{phrases.where(rows.test)}",
                )
            case t.Stack() if {*rows.parts} == {t.SINGLE_ROW}:
                self._say(rows, f"{self._name(rows)} has {len(rows.parts)} parts of one row each")
            case t.Stack():
                parts = ", ".join(
                    f"{phrases[part]} (part {number})" for number, part in enumerate(rows.parts, 1)
                )
                self._say(rows, f"{self._name(rows)} has all rows of {parts}")
            case t.Regression():
                self._define_regression(rows)

    def _define_regression(self, rows: t.Regression) -> None:
        phrases = self.phrases
        kind = "two-stage least-squares" if rows.instruments else rows.family
        weight = f", weighted by {phrases[rows.weight]:ATOM}" if rows.weight else ""
        errors = f"{rows.covariance} standard errors"
        errors += f" by {phrases[rows.cluster]:ATOM}" if rows.cluster else ""
        if rows.uncorrected:
            errors += f" that are not corrected for the number of {' or '.join(rows.uncorrected)}"
        if rows.cluster and rows.tests_by_rows:
            errors += ", with the degrees of freedom of the residuals"
        effects = "a fixed effect" + " (centered on 0)" * rows.centers_effects
        self._say(
            rows,
            f"{self._name(rows)} is a {kind} regression of {phrases[rows.target]:ATOM} in "
            f"{phrases[rows.sample]}{weight}, with {errors}, leaving out rows that miss one of its values, on",
            [
                *(
                    f"term {number}{' (instrumented)' * (number in rows.endogenous)}: {phrases[feature]}"
                    for number, feature in enumerate(rows.features)
                ),
                *(f"{effects} for each value of {phrases[factor]:ATOM}" for factor in rows.factors),
                *(f"excluded instrument: {phrases[instrument]}" for instrument in rows.instruments),
                *([f"offset, with the coefficient 1: {phrases[rows.offset]}"] if rows.offset else []),
            ],
        )

    def _define_filter(self, rows: t.Filtered) -> None:
        filters = (parent for parent in self._parents[rows] if isinstance(parent, t.Filtered))
        if self._uses[rows] == 1 and any(not shortening_of(parent) for parent in filters):
            return  # The next filter states both.
        parent: t.Rows = rows
        tests, merged = list[t.Value](), []
        while isinstance(parent, t.Filtered) and parent not in self.names:
            tests[:0] = [parent.test] if parent.test in self.names else operands_of("and", parent.test)
            merged.append(parent)
            parent = parent.parent
        items = [f"{self.phrases[test].as_test()}" for test in dict.fromkeys(tests)]
        start = f"{self._name(rows, merged)} keeps only the {noun_for(rows)}s of {self.phrases[parent]} where"
        self._say(rows, start + " all of these hold" * (len(items) > 1), items)

    def _define_groups(self, groups: t.Groups) -> None:
        phrases, required = self.phrases, {*groups.required}
        text = (
            f"{self._name(groups)} groups {phrases[groups.members]} by {phrases.joined(groups.keys, 'and')}"
        )
        if required:
            text += f", leaving out rows with a missing {phrases.joined(groups.required, 'or')}"
        if optional := [key for key in groups.keys if key.table and key not in required]:
            text += f"; a missing {phrases.joined(optional, 'or')} counts as a value of its own"
        self._say(groups, text)

    def _define_join(self, join: t.Joined) -> None:
        left, right = (self.phrases.side(join.parent, side) for side in (0, 1))
        kept = "is kept, with missing values for that partner"
        unmatched = {
            "inner": "of either without a partner is left out",
            "left": f"of {left} without a partner {kept}, and one of {right} is left out",
            "right": f"of {right} without a partner {kept}, and one of {left} is left out",
            "full": f"of either without a partner {kept}",
        }
        self._say(
            join,
            f"{self._name(join)} joins each row of {left} with every row of {right}"
            f"{self.phrases.where(join.test)}; a row {unmatched[join.how]}",
        )
