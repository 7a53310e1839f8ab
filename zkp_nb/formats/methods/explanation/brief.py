"""Short words for the steps of a path. A long formula is only named here, and the exact definition has all of it."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import Binding, Phrase, call_phrase, given_name
from zkp_nb.formats.methods.explanation.glossary import Glossary, Sentence
from zkp_nb.formats.methods.explanation.idioms import (
    first_row_numbering,
    join_keys,
    only_adds_columns,
    required_values,
)
from zkp_nb.formats.methods.explanation.paths import data_part, inputs_of
from zkp_nb.formats.methods.explanation.phrases import Phrases, noun_for
from zkp_nb.formats.methods.explanation.rewrites import filter_rows, operands_of

_MAX_PHRASE: Final = 130
_MAX_LISTED: Final = 5

_UNMATCHED: Final = {
    "inner": "and left out the rows without a partner",
    "left": "and kept the rows of {left} without a partner",
    "right": "and kept the rows of {right} without a partner",
    "full": "and kept the rows without a partner",
}


class BriefWords(Phrases):
    """Words for some numbered steps. A value is spelled out where it is used.

    Args:
        numbers: of the steps. A step that is not listed goes by the number of its first input.
        used_rows: as in `RowPath`.
    """

    def __init__(
        self, glossary: Glossary, numbers: Mapping[t.Rows, int], used_rows: Mapping[t.Term, t.Rows]
    ) -> None:
        super().__init__()
        self._glossary = glossary
        self._numbers = numbers
        self._used_rows = used_rows

    def __missing__(self, term: t.Term) -> Phrase:
        if isinstance(term, t.Rows):
            self[term] = self._reference(term)
            return self[term]
        assert isinstance(term, t.Value)
        phrase = self.spell_out(self._on_its_step(term))
        self[term] = phrase if len(phrase.text) <= _MAX_PHRASE else self._stand_in(term, phrase)
        return self[term]

    def spell_out(self, value: t.Value) -> Phrase:
        """A value in terms of its children. A column that is the same in all parts of a stack needs no parts."""
        if isinstance(value, t.Stacked) and isinstance(value.owner, t.Stack):
            part = data_part(value.owner)
            if part is not None or len({self[own] for own in value.values}) == 1:
                return self[value.values[part or 0]]
        if isinstance(value, t.Statistic) and value.arg and (typed := _typed_in_rows(value.arg)):
            numbers = _listed([f"{self[number]}" for number in typed])
            return Phrase(
                f"{super().spell_out(value)}, together with typed rows that hold {numbers}", Binding.CLAUSE
            )
        return super().spell_out(value)

    def action(self, rows: t.Rows) -> str:
        """What a step other than a source does with its first input, without a full stop."""
        noun = noun_for(rows)
        match rows:
            case t.Filtered():
                return self._filter(rows)
            case t.Limited():
                count = f"the first {rows.limit:,}" if rows.limit else "all"
                skipped = f" after the first {rows.offset:,}" if rows.offset else ""
                return f"Kept {count} {noun}s{skipped}{self._main_order(rows.order)}"
            case t.Joined():
                return self._join(rows)
            case t.Matched():
                partner = "a partner" if rows.has_partner else "no partner"
                keys = self._keys(rows.pairs, rows.test)
                return f"Kept the {noun}s that have {partner} in {self[rows.pairs.sides[1]]}{keys}"
            case t.Stack():
                parts = [f"{self[part]}" for part in rows.parts]
                repeats = ", some of them more than once" if len(set(parts)) < len(parts) else ""
                return f"Stacked {_listed(parts)}{repeats}"
            case t.Groups():
                return f"Grouped by {self._values(rows.keys)}"
            case t.Regression():
                terms = [value for value in (*rows.features, *rows.factors) if value.table]
                weight = f", weighted by {self[rows.weight]:ATOM}" if rows.weight else ""
                operands = _listed(source_columns(terms)) or "a constant"
                return f"Fitted a {rows.family} regression of {self[rows.target]:ATOM} on {operands}{weight}"
        raise t.NoWording

    def computation(self, figures: Sequence[tuple[str, t.Value, int | None]]) -> Sentence | None:
        """The last step, or None if the output has only labels.

        Args:
            figures: the name and the value of each, and how many decimals its format shows, if it has one.
        """
        items: dict[str, None] = {}
        for name, value, decimals in figures:
            phrase = self._figure(value, decimals)
            text = f"whether {phrase}" if phrase.is_test else f"{phrase}"
            is_named = name != "value" and given_name(name) != text
            items[f"{given_name(name)} as {text}" if is_named else text] = None
        if not items:
            return None
        listed = list(items)[:_MAX_LISTED]
        if len(items) > _MAX_LISTED:
            listed.append(f"and {len(items) - _MAX_LISTED:,} more")
        return Sentence.of("Computed", listed)

    def _figure(self, value: t.Value, decimals: int | None) -> Phrase:
        """A figure without the rounding of its format. No other rounding is lost in "a longer formula"."""
        match value:
            case t.Apply("signed_text", (number, _)):
                return self._figure(number, None)
            case t.Apply("round" | "round_even", (number, t.Constant("number", places))):
                if decimals is not None and places.isdigit() and float(places) >= decimals:
                    return self._figure(number, decimals)
                rounded = self._figure(number, decimals)
                return call_phrase(value, lambda part: rounded if part is number else self[part])
        return self[value]

    def _reference(self, rows: t.Rows) -> Phrase:
        if isinstance(rows, t.Source):
            return Phrase(given_name(rows.name))
        if rows in self._numbers:
            return Phrase(f"step {self._numbers[rows]}")
        inputs = inputs_of(rows)
        part = data_part(rows) if isinstance(rows, t.Stack) else None
        return self[inputs[part or 0]] if inputs else Phrase("a fixed list")

    def _on_its_step(self, value: t.Value) -> t.Value:
        """A statistic of the step that has its rows, which says its condition already."""
        if not isinstance(value, t.Statistic) or value not in self._used_rows or value.categories:
            return value
        meeting = filter_rows(value.rows, value.where)
        used = self._used_rows[value]
        if meeting is used or (
            isinstance(used, t.Filtered) and used.parent is meeting and required_values(used.test)
        ):
            return replace(value, rows=used, where=t.TRUE)
        return value

    def _stand_in(self, value: t.Value, phrase: Phrase) -> Phrase:
        if value in self._glossary.names.in_script and value in self._glossary.names:
            return self._glossary.phrases[value]
        columns = _listed(source_columns([value]))
        subject = f" of {columns}" if columns else ""
        if phrase.is_test:
            return Phrase(f"a longer test{subject} holds", Binding.TEST, is_test=True)
        return Phrase(f"a longer formula{subject}", Binding.NOUN)

    def _filter(self, rows: t.Filtered) -> str:
        noun = noun_for(rows)
        if numbering := first_row_numbering(rows):
            keys = self._values(numbering.partition)
            return f"Kept the first {noun} for each {keys}{self._main_order(numbering.order)}"
        if values := required_values(rows.test):
            return f"Left out the {noun}s with a missing {self._values(values, 'or')}"
        tests = [f"{self[test].as_test():TEST}" for test in operands_of("and", rows.test)]
        if len(tests) == 1:
            tests = [f"{self[rows.test].as_test()}"]
        return f"Kept the {noun}s where {' and '.join(tests)}"

    def _main_order(self, order: Sequence[t.OrderKey]) -> str:
        """The first key, unless the rows only keep the order that they have."""
        is_sorted = order and (source_columns([order[0].value]) or isinstance(order[0].value, t.Statistic))
        return f", {self._sorted_by(order[:1])}" if is_sorted else ""

    def _join(self, join: t.Joined) -> str:
        left, right = (self[side] for side in join.parent.sides)
        if only_adds_columns(join):
            keys = join_keys(join.parent, join.test) or ()
            is_by_position = all(isinstance(key, t.Position) for _, key in keys)
            return (
                f"Added the columns of {right}{'' if is_by_position else self._keys(join.parent, join.test)}"
            )
        if join.test is t.TRUE:
            return f"Paired each row of {left} with each of {right}"
        unmatched = _UNMATCHED[join.how].format(left=left, right=right)
        return f"Joined {left} with {right}{self._keys(join.parent, join.test)}, {unmatched}"

    def _keys(self, pairs: t.Pairs, test: t.Value) -> str:
        keys = join_keys(pairs, test)
        if keys is None:
            return self.where(test)
        texts = (dict.fromkeys(f"{self[value]:SUM}" for value in key) for key in keys)
        return f" on {_listed([' = '.join(sides) for sides in texts])}"

    def _values(self, values: Sequence[t.Value], word: str = "and") -> str:
        return _listed([f"{self[value]:SUM}" for value in values], word)


def _typed_in_rows(value: t.Value) -> list[t.Value]:
    """The numbers of the rows that a script has added to a source. Rows that only fill a gap have 0 or nothing."""
    added: list[t.Value] = []
    for stacked in _operands_behind([value]):
        if isinstance(stacked, t.Stacked) and isinstance(stacked.owner, t.Stack):
            part = data_part(stacked.owner)
            if part is not None:
                added += (other for other in stacked.values if other is not stacked.values[part])
    constants = (number for number in _operands_behind(added) if isinstance(number, t.Constant))
    return [number for number in constants if number.type == "number" and number is not t.ZERO]


def source_columns(values: Collection[t.Value]) -> list[str]:
    """The columns that some values are computed from, without those that only decide their rows."""
    return [given_name(value.name) for value in _operands_behind(values) if isinstance(value, t.Field)]


def _operands_behind(values: Collection[t.Value]) -> list[t.Value]:
    """Some values, and all that they are computed from."""
    pending = list(values)
    seen = set(pending)
    for value in pending:
        t.charge(1 + len(value.children))
        operands = [child for child in value.children if isinstance(child, t.Value) and child not in seen]
        seen.update(operands)
        pending += operands
    return pending


def _listed(texts: Sequence[str], word: str = "and") -> str:
    distinct = list(dict.fromkeys(texts))
    if len(distinct) > _MAX_LISTED + 1:
        distinct[_MAX_LISTED:] = [f"{len(distinct) - _MAX_LISTED:,} more"]
    if len(distinct) < 2:
        return "".join(distinct)
    return f"{', '.join(distinct[:-1])} {word} {distinct[-1]}"
