"""What sentences are about: sets of rows, and values that say which rows they are computed from.

Unlike a column of a plan, a value means the same wherever it stands, so projections and windows need no sentence.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from functools import cached_property
from threading import RLock
from typing import Final, NamedTuple, dataclass_transform
from weakref import WeakValueDictionary

MAX_WORK: Final = 500_000
"""For a whole method. A unit is a reference to a term, or 16 characters of text."""

_MAX_DEPTH: Final = 100

_work_left: Final = ContextVar("work_left", default=MAX_WORK)
_instances: Final = WeakValueDictionary[tuple[object, ...], "Term"]()
_lock: Final = RLock()


class NoWording(Exception):
    """An output must be shown as its exact steps."""


@contextmanager
def limited_work() -> Iterator[None]:
    """Allows `MAX_WORK` within the block."""
    token = _work_left.set(MAX_WORK)
    try:
        yield
    finally:
        _work_left.reset(token)


class Allowance:
    """An amount of work that several blocks share."""

    def __init__(self, work: int) -> None:
        self._left = work

    @contextmanager
    def spending(self) -> Iterator[None]:
        """Allows what is left within the block, which must not be inside another one of this allowance."""
        token = _work_left.set(self._left)
        try:
            yield
        finally:
            self._left = _work_left.get()
            _work_left.reset(token)


def charge(work: int) -> None:
    """Raises `NoWording` once the allowance is used up."""
    _work_left.set(_work_left.get() - work)
    if _work_left.get() < 0:
        raise NoWording


class _Interned(type):
    def __call__(cls, *args: object, **kwargs: object) -> Term:
        term: Term = super().__call__(*args, **kwargs)
        key = (cls, *term.fields)
        charge(1 + len(term.children))
        if term.depth > _MAX_DEPTH:
            raise NoWording
        with _lock:
            return _instances.setdefault(key, term)


@dataclass_transform(eq_default=False, frozen_default=True)
class Term(metaclass=_Interned):
    """Subclasses are frozen dataclasses. Equal terms are one object, as they can be exponentially large as trees."""

    def __init_subclass__(cls) -> None:
        dataclass(frozen=True, eq=False, repr=False)(cls)

    @property
    def fields(self) -> tuple[object, ...]:
        """The values of its fields."""
        return tuple(getattr(self, name) for name in vars(type(self))["__match_args__"])

    @cached_property
    def children(self) -> tuple[Term, ...]:
        """The terms in its fields."""
        return tuple(terms_in(self.fields))

    @cached_property
    def depth(self) -> int:
        """How deeply it nests."""
        return 1 + max((child.depth for child in self.children), default=0)


class Rows(Term):
    """A multiset of rows."""

    @property
    def table(self) -> Rows:
        """The rows before any filter or limit."""
        return self.parent.table if isinstance(self, Subset) else self


class Value(Term):
    """A single value, or one for each row of a table."""

    @cached_property
    def table(self) -> Rows | None:
        """The table from whose rows it is computed one by one; None for a single value."""
        match self:
            case Attribute():
                return self.owner
            case Statistic():
                return None if self.is_single else self.rows.table
        return next(
            (child.table for child in self.children if isinstance(child, Value) and child.table), None
        )

    @cached_property
    def categories(self) -> frozenset[str]:
        """The rules for each of whose categories it exists once."""
        match self:
            case Category():
                return frozenset([self.rule])
            case Apply("for_each", (Category(rule), value)):
                return value.categories - {rule}
        return frozenset(
            rule for child in self.children if isinstance(child, Value) for rule in child.categories
        )


class OrderKey(NamedTuple):
    """One key of an order."""

    value: Value
    descending: bool = False
    nulls_first: bool = False


class SingleRow(Rows):
    """Exactly one row."""


class Source(Rows):
    """A source of the method."""

    name: str
    columns: frozenset[str]


class Numbers(Rows):
    """A row for each number."""

    numbers: range


class Groups(Rows):
    """A row for each combination of the keys in which none of the `required` ones is null."""

    members: Rows
    keys: tuple[Value, ...]
    required: tuple[Value, ...]


class Pairs(Rows):
    """The rows of any join of two inputs. `Joined` says which of them there are."""

    sides: tuple[Rows, Rows]


class Stack(Rows):
    """The rows of all parts."""

    parts: tuple[Rows, ...]


class Regression(Rows):
    """A row for each feature."""

    sample: Rows
    family: str
    target: Value
    features: tuple[Value, ...]
    weight: Value | None
    covariance: str
    cluster: Value | None
    offset: Value | None
    factors: tuple[Value, ...]
    centers_effects: bool
    instruments: tuple[Value, ...]
    endogenous: tuple[int, ...]
    uncorrected: tuple[str, ...]
    tests_by_rows: bool


class Subset(Rows):
    """Some rows of its parent."""

    parent: Rows


class Filtered(Subset):
    """Those for which the test is true."""

    test: Value


class Limited(Subset):
    """Those at some places of an order."""

    order: tuple[OrderKey, ...]
    limit: int | None
    offset: int


class Joined(Subset):
    """An inner or outer join."""

    parent: Pairs
    how: str
    test: Value


class Matched(Subset):
    """A semi or anti join."""

    pairs: Pairs
    has_partner: bool
    test: Value


class Constant(Value):
    """As `Literal`."""

    type: str
    text: str


class Category(Value):
    """The current category of a rule."""

    rule: str


class Apply(Value):
    """As `Call`."""

    function: str
    args: tuple[Value, ...]


class Prediction(Value):
    """An output of a tree ensemble."""

    model: str
    score: int | None
    features: tuple[Value, ...]


class Statistic(Value):
    """A measure of the rows that meet `where`.

    Attributes:
        function: as in `Measure`, or `total` for a sum that is 0 without values, `fraction` for that of the rows on
            which `arg` is true, or `any` and `none` for whether there is a row.
        per_group: `rows` are groups, and it measures the members of each.
    """

    function: str
    rows: Rows
    arg: Value | None
    where: Value
    per_group: bool = False
    partition: tuple[Value, ...] = ()
    order: tuple[OrderKey, ...] = ()
    distinct: bool = False
    fraction: str = ""
    offset: int = 0
    frame: tuple[int | None, int | None] = (None, None)

    @property
    def is_single(self) -> bool:
        """Whether it is the same for all rows."""
        return not (self.per_group or self.partition or self.function in POSITIONAL) and self.frame == (
            None,
            None,
        )


class Attribute(Value):
    """A value that the rows of a table come with."""

    owner: Rows


class Field(Attribute):
    """A column of a source."""

    name: str


class Position(Attribute):
    """The number of a row of a source or of `Numbers`."""


class Key(Attribute):
    """A key of a group."""

    value: Value


class Side(Attribute):
    """A value of one row of a pair; null if an outer join found no such row."""

    owner: Pairs
    side: int
    value: Value


class Repeated(Attribute):
    """A single value as a column, which an outer join can make null."""

    value: Value


class Stacked(Attribute):
    """A column of a stack, with its value in each part."""

    values: tuple[Value, ...]


class Estimate(Attribute):
    """A column of a regression."""

    quantity: str
    feature: int | None


def terms_in(fields: Iterable[object]) -> Iterator[Term]:
    """The terms in nested tuples."""
    for field in fields:
        if isinstance(field, Term):
            yield field
        elif isinstance(field, tuple):
            yield from terms_in(field)


def reachable(roots: Iterable[Term]) -> list[Term]:
    """The distinct terms in the roots, each after its children."""
    seen: dict[Term, None] = {}

    def visit(term: Term) -> None:
        charge(1)
        if term not in seen:
            for child in term.children:
                visit(child)
            seen[term] = None

    for root in roots:
        visit(root)
    return [*seen]


POSITIONAL: Final = ("row_number", "rank", "dense_rank", "lag")
SINGLE_ROW: Final = SingleRow()
TRUE: Final = Constant("bool", "true")
FALSE: Final = Constant("bool", "false")
NULL: Final = Constant("null", "")
ZERO: Final = Constant("number", "0")
ONE: Final = Constant("number", "1")
