"""Polynomials in the columns of one table, with an interval that holds their value on every live row."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from math import prod
from operator import itemgetter
from typing import Final, NamedTuple, Protocol, TypeAlias

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.integers import Integers, Product
from zkp_nb.formats.plan.expressions import Unsupported

LIMIT: Final = 2**250
"""An integer below this in magnitude is told apart from all others in the field, even after adding a range."""

MAX_FACTORS: Final = 5
"""Linear forms in one term. With a weight and a result, a constraint on it still fits one proof."""

_MANY_ROWS: Final = 4096

_WIRE: Final = itemgetter(0)
_COEFFICIENT: Final = itemgetter(1)


class Wire(NamedTuple):
    """One vector of cells.

    Attributes:
        dataset: its table; "" for the witness table with that many rows, and for public columns.
        column: its number; for the part `first`, the number of leading rows that are 1.
        part: as in the record, or `index` or `first` for a public column.
        step: its cells are divided by this in the field. A window proves that they are multiples of it.
    """

    dataset: str
    rows: int
    column: int
    part: str = "value"
    step: int = 1

    @property
    def is_witness(self) -> bool:
        """Whether the prover chooses its cells."""
        return not self.dataset and self.part == "value"


Form: TypeAlias = tuple[tuple[tuple[Wire, int], ...], int]
"""A linear form: the coefficient of each wire, and a constant."""


class Home(Protocol):
    """The table that a term is about."""

    def stored(self, term: Term) -> Term:
        """A linear term with the same value."""


# Terms are never changed. `frozen` would triple the time that it takes to make one.
@dataclass(slots=True, unsafe_hash=True)
class Term:
    """A linear form plus products of linear forms, each with a coefficient."""

    linear: Form
    low: int = field(compare=False)
    high: int = field(compare=False)
    home: Home | None = field(default=None, compare=False)
    products: tuple[tuple[int, tuple[Form, ...]], ...] = ()

    @property
    def constant(self) -> int | None:
        """Its value, if it reads no column."""
        return None if self.products or self.linear[0] else self.linear[1]

    @property
    def wire(self) -> Wire | None:
        """The column that it is, if it is just one."""
        wires, constant = self.linear
        return (
            wires[0][0] if len(wires) == 1 and wires[0][1] == 1 and not (constant or self.products) else None
        )

    @property
    def size(self) -> int:
        """The greatest magnitude in its interval."""
        return max(-self.low, self.high)

    @property
    def form_count(self) -> int:
        """How many linear forms it takes."""
        return bool(self.linear[0]) + sum(len(factors) for _, factors in self.products)

    def within(self, low: int, high: int) -> Term:
        """The same term, with an interval that the caller's constraints imply."""
        return self if self.constant is not None else Term(self.linear, low, high, self.home, self.products)

    def flat(self) -> Term:
        """A linear term with the same value."""
        return self.home.stored(self) if self.products and self.home else self

    def __add__(self, other: Term | int) -> Term:
        a, b = self, lift(other)
        if not (a.products or b.products or a.linear[0] or b.linear[0]):
            return lift(a.linear[1] + b.linear[1])
        while (a.products or b.products) and (
            a.form_count + b.form_count - bool(a.linear[0] and b.linear[0]) > MAX_FACTORS
        ):
            a, b = (a.flat(), b) if a.form_count >= b.form_count else (a, b.flat())
        wires = dict(a.linear[0])
        for wire, factor in b.linear[0]:
            wires[wire] = wires.get(wire, 0) + factor
        linear = tuple(sorted(filter(_COEFFICIENT, wires.items()))), a.linear[1] + b.linear[1]
        return _fold_constant(
            Term(linear, a.low + b.low, a.high + b.high, a.home or b.home, a.products + b.products)
        )

    def __mul__(self, other: Term | int) -> Term:
        a, b = self, lift(other)
        if a.constant is not None or b.constant is not None:
            return b._scale(a.linear[1]) if a.constant is not None else a._scale(b.linear[1])
        a, b = (each if each.is_product else each.flat() for each in (a, b))
        while a.form_count + b.form_count > MAX_FACTORS:
            a, b = (a.flat(), b) if a.form_count >= b.form_count else (a, b.flat())
        (x, left), (y, right) = (
            term.products[0] if term.products else (1, (term.linear,)) for term in (a, b)
        )
        ends = [one * another for one in (a.low, a.high) for another in (b.low, b.high)]
        return Term(((), 0), min(ends), max(ends), a.home, ((x * y, left + right),))

    def __neg__(self) -> Term:
        return self._scale(-1)

    def __sub__(self, other: Term | int) -> Term:
        return ZERO if self == other else self + -lift(other)

    def __rsub__(self, other: int) -> Term:
        return -self + other

    __radd__, __rmul__ = __add__, __mul__

    @property
    def is_product(self) -> bool:
        """Whether it is one product, without a linear part."""
        return len(self.products) == 1 and self.linear == ((), 0)

    def _scale(self, factor: int) -> Term:
        if factor == 0:
            return ZERO
        if not (self.products or self.linear[0]):
            return lift(factor * self.linear[1])
        if factor == 1 and self.low <= self.high:
            return self
        linear = tuple((wire, factor * own) for wire, own in self.linear[0]), factor * self.linear[1]
        low, high = sorted((self.low * factor, self.high * factor))
        products = tuple((factor * own, factors) for own, factors in self.products)
        return Term(linear, low, high, self.home, products)

    def wires(self) -> Iterator[Wire]:
        """The columns that it reads."""
        wires = self.linear[0]
        for _, factors in self.products:
            for form in factors:
                wires += form[0]
        return map(_WIRE, wires)


def _fold_constant(term: Term) -> Term:
    return term if term.constant is None else lift(term.constant)


def lift(value: Term | int) -> Term:
    """A term, or an integer as one."""
    if isinstance(value, Term):
        return value
    if abs(value) >= LIMIT:
        raise overflow_error()
    return Term(((), value), value, value)


ZERO: Final = lift(0)
ONE: Final = lift(1)


def select(bit: Term, then: Term, otherwise: Term) -> Term:
    """`then` where the bit is 1, and `otherwise` where it is 0."""
    if bit.constant is not None:
        return then if bit.constant else otherwise
    chosen = otherwise + bit * (then - otherwise)
    return chosen.within(min(then.low, otherwise.low), max(then.high, otherwise.high))


def all_bits(bits: Iterable[Term]) -> Term:
    """The conjunction of bits."""
    product = ONE
    for bit in dict.fromkeys(bits):
        product *= bit
    return product.within(0, 1)


def any_bit(bits: Iterable[Term]) -> Term:
    """The disjunction of bits."""
    return 1 - all_bits(1 - bit for bit in bits)


def evaluate(term: Term, rows: int, cells: Callable[[Wire], Integers]) -> Integers:
    """The value on every row."""
    if rows > _MANY_ROWS and (narrow := _evaluate_expanded(term, rows, cells)) is not None:
        return narrow
    return _add_up(products_of(term, rows, cells), rows)


def evaluate_words(term: Term, rows: int, cells: Callable[[Wire], Integers]) -> Integers:
    """The value on every row modulo 2^64, as uint64."""

    def add_up(products: list[Product]) -> Integers:
        match products:
            case [(1, [column])] if column.dtype == "int64":
                return column
        return integers.wrapping_sum(products, rows)

    products = [(factor, [add_up(_parts(form, cells)) for form in forms]) for factor, forms in term.products]
    return add_up([*_parts(term.linear, cells), *products]).view("uint64")


def products_of(term: Term, rows: int, cells: Callable[[Wire], Integers]) -> list[Product]:
    """Products that add up to the term, with each of their factors evaluated."""
    products = _parts(term.linear, cells)
    for factor, forms in term.products:
        products.append((factor, [_add_up(_parts(form, cells), rows) for form in forms]))
    return products


def _parts(form: Form, cells: Callable[[Wire], Integers]) -> list[Product]:
    constant: list[Product] = [(form[1], [])] if form[1] else []
    return [*((factor, [cells(wire)]) for wire, factor in form[0]), *constant]


def _add_up(products: list[Product], rows: int) -> Integers:
    match products:
        case [(1, [column])] if column.dtype in ("int64", object):
            return column
    return integers.sum_of_products(products, rows)


def _evaluate_expanded(term: Term, rows: int, cells: Callable[[Wire], Integers]) -> Integers | None:
    """The value if it fits int64 although a factor may not, as in a choice between the codes of two floats."""
    factors = [form for _, forms in term.products for form in forms]
    if not any(wire.dataset and cells(wire).dtype == "uint64" for form in factors for wire, _ in form[0]):
        return None
    products = _parts(term.linear, cells)
    for factor, forms in term.products:
        for chosen in itertools.product(*(_parts(form, cells) for form in forms)):
            coefficient = factor * prod(own for own, _ in chosen)
            products.append((coefficient, [column for _, columns in chosen for column in columns]))
    return integers.narrow_sum(integers.with_uniform_coefficients(products), rows)


class TooLarge(Unsupported):
    """Numbers could wrap around the field. It follows from intervals, so prover and verifier meet it alike."""


def overflow_error() -> TooLarge:
    """The error for numbers that could wrap around the field."""
    return TooLarge(
        "The numbers of a calculation can be too large for a proof.",
        why="Proofs compute modulo a 254-bit prime.",
        todo="Commit the columns with a smaller width or scale, or split the calculation into steps.",
    )
