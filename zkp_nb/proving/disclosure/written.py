"""What the user wrote in the code of one step. `zkp_nb.notebook.code.literals` reads it from a notebook."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import date, datetime, timedelta
from decimal import Decimal
from fractions import Fraction
from typing import Final, Literal

Spread = Literal["flags", "pivot", "transpose"]
"""Operations that turn values into column names."""

_NUMBER: Final = re.compile(r"-?(?:0|[1-9][0-9]{0,60})(?:\.[0-9]{1,60})?(?:e[-+]?[0-9]{1,3})?")

EMBEDDED: Final = re.compile(
    r"""'(?P<single>(?:[^'\\]|\\.|'')*)'|"(?P<double>(?:[^"\\]|\\.)*)"|`(?P<name>[^`]*)`"""
    r"|(?<![\w.])(?P<number>(?:\d[\d_]*(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d{1,3})?)(?!\w)|(?P<word>\w+)",
    re.DOTALL,
)
"""The tokens of a query or a predicate that is given as a string."""


@dataclass(frozen=True)
class Written:
    """The literals in the code of a step, and how that code may get values out of the data.

    Attributes:
        values: `keys_of` each literal.
        words: identifiers, and the words in strings.
        known: there is code. Without it nothing is known about where a constant came from.
        closed: the code calculates its numbers from literals alone.
        outside: it uses variables that hold data, such as the list that a frame was built from.
        foreign: it uses values that follow neither from literals nor from a frame, as from a file of settings.
        picks: it takes single cells out of a frame.
        indexes_cells: it may address cells by their row, as `df.loc[4, "age"]` and polars' `df[4, "age"]` do.
        extremes: columns whose minimum or maximum it takes; "" if it does not name them.
        quantiles: it takes a median or another quantile, or fits a scaler or an imputer to some rows.
        formats: it formats a value into a string, and that value does not follow from literals.
        spreads: it turns values into column names.
        header: the column names are the header of a file, or were typed in.
        frames: those that it reads, by variable; they need not be committed.
        statements: the digest of each statement.
        arguments, argument_words: the `values` and the `words` that only the command line gives.
        withheld: `keys_of` the values that stay private although the user gave them, such as an erased person's key.
    """

    values: frozenset[object] = field(default=frozenset(), repr=False)
    words: frozenset[str] = field(default=frozenset(), repr=False)
    known: bool = False
    closed: bool = False
    outside: bool = False
    picks: bool = False
    extremes: frozenset[str] = frozenset()
    quantiles: bool = False
    spreads: frozenset[Spread] = frozenset()
    frames: tuple[object, ...] = field(default=(), repr=False, compare=False)
    formats: bool = False
    header: bool = False
    foreign: bool = False
    indexes_cells: bool = False
    statements: frozenset[str] = field(default=frozenset(), repr=False, compare=False)
    arguments: frozenset[object] = field(default=frozenset(), repr=False)
    argument_words: frozenset[str] = field(default=frozenset(), repr=False)
    withheld: frozenset[object] = field(default=frozenset(), repr=False)

    @classmethod
    def of(cls, literals: Iterable[object]) -> Written:
        """Literals that are known without their code, such as the text of a query."""
        values: set[object] = set()
        words: set[str] = set()
        for each in literals:
            values |= keys_of(each)
            if isinstance(each, str):
                values.update(key for inner in embedded(each) for key in keys_of(inner))
                words.update(re.findall(r"\w+", each), re.findall(r"[^\W_]+", each))
        return cls(frozenset(values), frozenset(words))

    @classmethod
    def of_claims(cls, texts: Iterable[str]) -> Written:
        """The arguments of claims, given as one would write them. The caller chose every constant in them."""
        arguments = (argument for each in texts for argument in (each, *embedded(each)))
        return replace(cls.of(arguments), closed=True)

    def with_values(self, values: Iterable[object]) -> Written:
        """The same, as if the code had these literals too."""
        return replace(self, values=self.values.union(*map(keys_of, values)))

    def with_arguments(self, arguments: Iterable[str]) -> Written:
        """The same, with the words of a command line. `--from=2027` also gives 2027."""
        given = Written.of(part for word in arguments for part in (word, *word.split("=")[1:]))
        return replace(
            self,
            values=self.values | given.values,
            words=self.words | given.words,
            arguments=given.values - self.values,
            argument_words=given.words - self.words,
        )

    def withholding(self, values: Collection[object]) -> Written:
        """The same, with some values that are private wherever they occur."""
        keys = frozenset().union(*map(keys_of, values))
        words = Written.of(values).words & self.argument_words
        return replace(
            self, values=self.values - keys, words=self.words - words, withheld=self.withheld | keys
        )

    def is_argument(self, value: object) -> bool:
        """Whether a value comes from the command line, or is a string that has a word from there."""
        if not self.arguments.isdisjoint(keys_of(value)):
            return True
        is_built = isinstance(value, str) and value not in self
        return is_built and not self.argument_words.isdisjoint(Written.of([value]).words)

    def withholds(self, value: object) -> bool:
        """Whether a value must stay private."""
        return bool(self.withheld) and not self.withheld.isdisjoint(keys_of(value))

    def with_code_of(self, called: Written) -> Written:
        """The same, as if the code held the body of a function that it calls."""
        return replace(
            self,
            values=self.values | called.values,
            words=self.words | called.words,
            arguments=self.arguments - called.values,
            argument_words=self.argument_words - called.words,
            closed=self.closed and called.closed,
            outside=self.outside or called.outside,
            foreign=self.foreign or called.foreign,
            picks=self.picks or called.picks,
            indexes_cells=self.indexes_cells or called.indexes_cells,
            extremes=self.extremes | called.extremes,
            quantiles=self.quantiles or called.quantiles,
            spreads=self.spreads | called.spreads,
            formats=self.formats or called.formats,
        )

    def __contains__(self, value: object) -> bool:
        return not self.values.isdisjoint(keys_of(value))


def embedded(text: str) -> Iterator[object]:
    """The literals inside a string that is a query or a predicate."""
    for found in EMBEDDED.finditer(text):
        if found["number"]:
            yield Decimal(found["number"].replace("_", ""))
        elif not found["word"]:
            inner = found[0][1:-1]
            yield inner
            yield re.sub(r"\\(.)", r"\1", inner.replace("''", "'"))


def keys_of(value: object) -> set[object]:
    """Forms under which a value is compared: code and statements write the same number or time differently.

    Numbers lose their sign, as code negates and subtracts them.
    """
    match value:
        case bool() | None:
            return {value}
        case int() | float() | Decimal() | Fraction():
            with suppress(ValueError, OverflowError):
                return {abs(Fraction(repr(value) if isinstance(value, float) else value))}
            return {str(abs(float(value)))}
        case datetime():
            return {value}
        case date():
            return {datetime(value.year, value.month, value.day)}
        case timedelta():
            return {abs(Fraction(value // timedelta(microseconds=1), 10**6))}
        case bytes():
            return {value.hex()}
        case str():
            number = value.removesuffix(" s")
            if _NUMBER.fullmatch(number):
                return {value, abs(Fraction(number))}
            with suppress(ValueError):
                return {value, datetime.fromisoformat(value)}
            return {"inf" if value == "-inf" else value}
    return set()
