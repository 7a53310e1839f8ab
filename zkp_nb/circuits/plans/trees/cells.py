"""The features of all rows in one space, each as the code of the nearest float64, which is what a library sees."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from math import ceil
from typing import Final, NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.decoding import CODE_OF_ZERO
from zkp_nb.circuits.plans.floats.nearest import nearest_code
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, lift
from zkp_nb.circuits.plans.trees.layout import MISSING
from zkp_nb.circuits.plans.trees.model import Model, space_for
from zkp_nb.circuits.plans.values import Value

_BATCH: Final = 32
"""Features in one balance. A constraint must fit one proof."""

_EXACT_BITS: Final = 64
"""A calculated feature is cut to this many bits, unless it is exact and its number and divisor have no more."""


class Cells(NamedTuple):
    """One row for each row and feature of the input. The prover lists them feature by feature.

    Attributes:
        low, high: bounds of the code. They are the same term unless some feature is approximate.
    """

    rows: Rows
    row: Term
    feature: Term
    missing: Term
    low: Term
    high: Term

    def code(self, *, goes_right: bool, missing_right: bool) -> Term:
        """What a split compares with its threshold. A direction must hold for the bound that favours it least."""
        return (self.low if goes_right else self.high) + self.missing * (
            MISSING if missing_right else -MISSING
        )


class _Feature(NamedTuple):
    """If `given`: a float with the code `number`, or a value within `error / divisor` of `number / divisor`."""

    given: Term
    is_float: Term
    number: Term
    divisor: Term = ONE
    error: Term = ZERO


def _feature(rows: Rows, model: Model, value: Value) -> _Feature:
    value = model.string_number(rows, value) if value.kind == "text" else value
    given = all_bits([rows.live, value.present])
    if value.kind == "float64":
        return _Feature(given, ONE, value.number - CODE_OF_ZERO)
    value = reals.finite(
        rows, reals.real(rows, value, "A prediction"), "A prediction from calculated features"
    )
    if reals.error_of(value) or max(value.number.size, value.divisor.high) >> _EXACT_BITS:
        value = reals.fixed(rows, value, _EXACT_BITS)
    top, bottom = value.unit.numerator, value.unit.denominator
    error = lift(ceil(reals.error_of(value) * bottom))
    return _Feature(given, ZERO, value.number * top, value.divisor * bottom, error)


def cells_of(rows: Rows, model: Model, values: Sequence[Value]) -> Cells:
    """The cells of some features. Those of rows that are not live count as missing."""
    features = [_feature(rows, model, value) for value in values]
    space, whole = space_for(rows.circuit, rows.count * len(features)), Rows(rows.space)
    keys = [[rows.space.index, lift(at), *feature] for at, feature in enumerate(features)]

    def joined(terms: Sequence[Term]) -> Integers:
        return integers.joined([rows.space.values(term) for term in terms])

    def stacked(terms: Sequence[Term]) -> Term:
        if len({*terms}) == 1 and terms[0].constant is not None:
            return terms[0]
        low, high = min(term.low for term in terms), max(term.high for term in terms)
        return space.wire(low, high, partial(joined, terms))

    row, feature, *parts = columns = [*map(stacked, zip(*keys, strict=True))]
    for start in range(0, len(keys), _BATCH):
        batch = keys[start : start + _BATCH]
        mask = space.first((start + len(batch)) * rows.count) - space.first(start * rows.count)
        rows.circuit.balance([whole.side(key) for key in batch], [Rows(space, mask).side(columns)])

    cell = _Feature(*parts)
    low = high = (cell.given * cell.is_float * cell.number).flat()
    if numbers := [feature.number for feature in features if feature.is_float == ZERO]:
        converted = Rows(space, all_bits([cell.given, 1 - cell.is_float]))
        size = max(number.size for number in numbers)
        number = cell.number.within(-size, size)
        high += nearest_code(converted, number + cell.error, cell.divisor)
        low = high if cell.error == ZERO else low + nearest_code(converted, number - cell.error, cell.divisor)
    return Cells(Rows(space), row, feature, 1 - cell.given, low, high)
