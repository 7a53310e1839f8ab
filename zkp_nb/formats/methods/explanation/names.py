"""Names for the terms that sentences define. Nothing proves a name, so each is one word, and stands in brackets."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import shortening_of
from zkp_nb.formats.methods.explanation.rewrites import operands_of
from zkp_nb.formats.methods.explanation.translation import Translation

_MAX_LENGTH: Final = 40
_OF_ROWS: Final[Mapping[type, str]] = {
    t.Joined: "joined", t.Stack: "stacked", t.Numbers: "numbers", t.Regression: "model",
}  # fmt: skip
_OF_STATISTICS: Final = {
    "avg": "mean",
    "sum": "total",
    "min": "lowest",
    "max": "highest",
    "row_number": "place",
}


class Names(dict[t.Term, str]):
    """The names given so far. None is that of a source, of a source column or of another term, in any case."""

    def __init__(self, translations: Collection[Translation], schemas: Mapping[str, Collection[str]]) -> None:
        self.in_script = _script_names(translations)
        self._column_names = {
            term: name
            for translation in reversed([*translations])
            for term, name in translation.column_names.items()
        }
        given = [name for source, columns in schemas.items() for name in (source, *columns)]
        t.charge(sum(1 + len(name) // 16 for name in given))
        self._taken = {name.lower() for name in given}
        self._repetitions = Counter[str]()

    def add(self, term: t.Term, aliases: Sequence[t.Term]) -> str:
        """Names a term as the script does, or else by what it is. `aliases` may lend it their names."""
        hint = next(filter(None, self._hints(term, aliases)))
        stem = "_".join(re.findall("[A-Za-z0-9]+", hint[:_MAX_LENGTH]))
        name = stem = stem if stem[:1].isalpha() else f"value{stem}"
        while name.lower() in self._taken:
            t.charge(1)
            self._repetitions[stem] += 1
            name = f"{stem}_{self._repetitions[stem] + 1}"
        self._taken.add(name.lower())
        self[term] = name
        return name

    def _hints(self, term: t.Term, aliases: Sequence[t.Term]) -> Iterator[str | None]:
        yield from map(self.in_script.get, (term, *aliases))
        match term:
            case t.Groups():
                yield " ".join(["by", *map(self._word, term.keys)])
            case t.Filtered() if shortening_of(term):
                yield "shown"
            case t.Rows():
                yield _OF_ROWS.get(type(term), "kept")
            case t.Statistic():
                function = _OF_STATISTICS.get(term.function, term.function)
                subjects = map(self._word, (term.arg, *operands_of("and", term.where)))
                yield " ".join(["median" if term.fraction == "0.5" else function, *subjects])
        for column in filter(None, map(self._column_names.get, (*aliases, term))):
            yield re.sub(r"(_[0-9]+)? ?(\{.*)?$", "", column[:_MAX_LENGTH])
        yield "value"

    def _word(self, value: t.Value | None) -> str:
        match value:
            case t.Key() | t.Side():
                return self._word(value.value)
            case (
                t.Field(_, text) | t.Constant("string", text) | t.Apply("=", (_, t.Constant("string", text)))
            ):
                return text[:_MAX_LENGTH]
        return self.get(value, "") if value else ""


def _script_names(translations: Collection[Translation]) -> dict[t.Term, str]:
    """The first name of each term. Groups that several tables of the script share get the name of none of them."""
    names: dict[t.Term, str] = {}
    for translation in reversed([*translations]):
        names |= translation.script_names
    for translation in translations:
        for term in translation.terms:
            if isinstance(term, t.Groups) and translation.script_names.get(term) != names.get(term):
                names.pop(term, None)
    return names
