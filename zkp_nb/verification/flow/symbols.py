"""Values and sets of rows as formulas over the sources, which are equal wherever the steps make them so.

A *symbol* is a value that each row has. `Rows` are the rows of a *unit*, usually a source, that meet some conditions.
Neither names an intermediate table, so they do not depend on how the work was divided into steps:

    adults = patients[patients.age >= 30]       Rows(SOURCE patients, conditions={age >= 30})
    adults.bmi.fillna(adults.bmi.mean())        coalesce(bmi, STATISTIC avg(bmi) over those rows)
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from functools import cached_property
from typing import Final, NamedTuple

from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import NULL, TRUE, Column, Literal, call

SINGLE: Final = "single"
ONE_ROW: Final = "one row"
TOLERANCE: Final = "tolerance"

_MAX_TEXT: Final = 400
_ROWS_OF_SHARE: Final = re.compile(" of rows [0-9a-f]{64}")


class Kind(StrEnum):
    """What a symbol is, unless it is a call of a function of plans. Those have the function's name as their kind."""

    # Units
    SOURCE = "<source>"
    """It has the name `ONE_ROW` if it has exactly one, as a table of constants does."""
    GROUPS = "<groups>"
    """One row for each value of its arguments in `rows`. Without arguments, exactly one row."""
    UNION = "<union>"
    """Its arguments are the `ROWS` of its branches."""
    STEP = "<step>"
    """The result of a step whose rows are not followed. Its arguments are all that the step reads."""

    # Values
    LITERAL = "<literal>"
    COLUMN = "<column>"
    """A column of the source in `rows`."""
    NUMBER = "<number>"
    """The number of a row among `rows`, from 0, when they are sorted by its arguments."""
    STATISTIC = "<statistic>"
    """A measure of all `rows`, or a window over them. Its arguments are a value, a `LIST` of keys and an order."""
    TOTAL = "<total>"
    """The same for a row of `GROUPS`, which reads only the rows of its own group."""
    GROUP_KEY = "<group key>"
    STACKED = "<stacked>"
    """A column of a union, with an argument for each branch."""
    JOINED = "<joined>"
    """The value of its first argument in the partner that its second, a `LINK`, gives a row."""
    MATCHED = "<matched>"
    """Whether its argument, a `LINK`, gives a row a partner."""
    ROUNDED = "<rounded>"
    """It has the name `TOLERANCE` if the step only calculates floats, and does not round to some digits."""
    COMPUTED = "<computed>"
    """A value that a step computes from its arguments. With `rows`, it may read any of those."""
    UNPROVEN = "<unproven>"
    """A column that a step only asserts. Among the arguments of a `STEP`, it says that the whole step is unproven."""
    PICKED = "<picked>"
    """What the prover could choose in one step: whether a row is kept, or its argument where ties or margins allow."""
    WITHOUT = "<without>"
    """Whether any of its arguments is false or null."""
    COMPLETE = "<complete>"
    """Whether a row has no null in any column of its source."""
    PART = "<part>"
    """The number of the part of a split into which the prover has put a row."""

    # Orders
    POSITION = "<position>"
    """The number of a row in its source."""
    CHOSEN = "<chosen>"
    """The number of a row in a table whose order no plan fixes. Its arguments are the keys that it is sorted by."""
    TIE = "<tie>"
    """Any fixed order, where a step has proven that the order of ties does not matter."""
    DESCENDING = "<descending>"
    NULLS_FIRST = "<nulls first>"

    # Parts of other symbols
    LINK = "<link>"
    """A join with `rows`. Its arguments are its condition, and the links that the left rows have so far.

    It has the name `SINGLE` if no row can have two partners.
    """
    RIGHT = "<right>"
    """In the condition of a link, a value of the right row."""
    LIST = "<list>"
    ROWS = "<rows>"


@dataclass(frozen=True, eq=False, repr=False)
class Symbol:
    """A formula. Symbols are compared by a digest, so shared parts are never expanded.

    Attributes:
        name: of its column, measure or literal.
        settings: the further choices of its author, such as the frame of a window.
        table: the id of a table, if that tells it from others: a source, or one in which the prover had a choice.
        is_nullable: false only for a column of a source that cannot hold nulls.
        as_written: the longer formula that it was simplified from, by which a policy names it.
    """

    kind: str
    args: tuple[Symbol, ...] = ()
    name: str = ""
    rows: Rows | None = None
    settings: str = ""
    table: str = ""
    is_nullable: bool = True
    as_written: Symbol | None = None
    digest: bytes = field(init=False)
    depth: int = field(init=False)

    def __post_init__(self) -> None:
        parts = [part.digest.hex() for part in self.parts]
        content = json.dumps([self.kind, self.name, self.settings, self.table, len(self.args), parts])
        object.__setattr__(self, "digest", hashlib.sha256(content.encode()).digest())
        object.__setattr__(self, "depth", 1 + max((part.depth for part in self.parts), default=0))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Symbol) and self.digest == other.digest

    def __hash__(self) -> int:
        return hash(self.digest)

    @property
    def parts(self) -> Sequence[Symbol]:
        """Its arguments, and its rows."""
        if self.kind == Kind.ROWS:
            return self.args
        return (*self.args, self.rows.symbol) if self.rows else self.args

    @property
    def literal(self) -> Literal | None:
        """Its value, if it is a literal."""
        if self.kind != Kind.LITERAL:
            return None
        return Literal.model_validate({"type": self.settings, "value": self.name})


@dataclass(frozen=True)
class Rows:
    """The rows of a unit for which some conditions are true.

    Attributes:
        links: the joins that may give a row several partners. There is a row for each partner.
    """

    unit: Symbol
    links: tuple[Symbol, ...] = ()
    conditions: frozenset[Symbol] = frozenset()

    @cached_property
    def symbol(self) -> Symbol:
        """The rows as a part of a symbol."""
        return Symbol(Kind.ROWS, (self.unit, list_of(self.links), list_of(self.sorted_conditions)), rows=self)

    @property
    def sorted_conditions(self) -> list[Symbol]:
        """Its conditions in a fixed order, the simplest first."""
        return sorted(self.conditions, key=lambda condition: (condition.depth, condition.digest))

    @property
    def is_scalar(self) -> bool:
        """Whether it is exactly one row."""
        return self.unit.kind == Kind.GROUPS and not (self.unit.args or self.links or self.conditions)

    def where(self, *conditions: Symbol) -> Rows:
        """Returns those of its rows for which these are true."""
        kept, waiting = {*self.conditions}, [*conditions]
        while waiting:
            condition = waiting.pop()
            if condition.kind == "and":
                waiting += condition.args
            elif condition.kind == "coalesce" and condition.args[1:] == (NO,):
                waiting.append(condition.args[0])
            elif condition != YES:
                kept.add(condition)
        return replace(self, conditions=frozenset(kept))


def literal_of(literal: Literal) -> Symbol:
    """Returns the symbol of a constant."""
    return Symbol(Kind.LITERAL, name=literal.value, settings=literal.type)


def number_of(number: int) -> Symbol:
    """Returns the symbol of a whole number."""
    return literal_of(Literal(type="number", value=str(number)))


def list_of(symbols: Iterable[Symbol]) -> Symbol:
    """Returns several symbols as one."""
    return Symbol(Kind.LIST, tuple(symbols))


def is_present(value: Symbol) -> Symbol:
    """Returns the test that a value is not null."""
    return Symbol("not", (Symbol("is_null", (value,)),))


YES: Final = literal_of(TRUE)
NO: Final = literal_of(Literal(type="bool", value="false"))
NOTHING: Final = literal_of(NULL)
ONE: Final = number_of(1)


def walk(
    symbols: Iterable[Symbol], parts_of: Callable[[Symbol], Iterable[Symbol]] = lambda symbol: symbol.parts
) -> list[Symbol]:
    """Returns some symbols and all to which `parts_of` leads, each once and after its own parts."""
    queue = [*dict.fromkeys(symbols)]
    seen = {*queue}
    for symbol in queue:
        for part in parts_of(symbol):
            if part not in seen:
                seen.add(part)
                queue.append(part)
    return sorted(queue, key=lambda symbol: symbol.depth)


def reached_by(
    symbols: Iterable[Symbol],
    is_cause: Callable[[Symbol], bool],
    parts_of: Callable[[Symbol], Iterable[Symbol]] = lambda symbol: symbol.parts,
) -> set[Symbol]:
    """Returns those of some symbols and their parts that are a cause, or have one among their parts."""
    reached: set[Symbol] = set()
    for symbol in walk(symbols, parts_of):
        if is_cause(symbol) or not reached.isdisjoint(parts_of(symbol)):
            reached.add(symbol)
    return reached


def is_unproven(symbol: Symbol) -> bool:
    """Returns whether a step or a column without a proof has any part in a symbol."""
    return any(part.kind == Kind.UNPROVEN for part in walk([symbol]))


def value_parts(symbol: Symbol) -> Sequence[Symbol]:
    """Returns the symbols from which a value is calculated, without those that only decide which rows are read."""
    if symbol.kind in (Kind.STATISTIC, Kind.TOTAL, Kind.JOINED, Kind.GROUP_KEY):
        return symbol.args[:1]
    return symbol.args


class Window(NamedTuple):
    """The `settings` of a `STATISTIC`, as in the `Measure` of a plan.

    Attributes:
        span: the fields of a `Span` after its time, which is the last key of the statistic's order.
        decay: those of a `Decay`.
    """

    distinct: bool
    fraction: str
    offset: int
    frame: Sequence[int | None]
    span: Sequence[object] = ()
    decay: Sequence[object] = ()


def window_of(statistic: Symbol) -> Window:
    """Returns the settings of a `STATISTIC` or a `TOTAL`."""
    return Window(*json.loads(statistic.settings))


def formula_text(symbol: Symbol) -> str:
    """Returns a symbol as SQL, or "" if it is too long or has a part that SQL cannot show."""
    texts: dict[Symbol, Sql] = {}
    for part in walk([symbol], value_parts):
        text = _sql_of(part, [texts.get(arg) for arg in value_parts(part)])
        if text and len(text.text) <= _MAX_TEXT:
            texts[part] = text
    return texts[symbol].text if symbol in texts else ""


def _sql_of(symbol: Symbol, optional_args: Sequence[Sql | None]) -> Sql | None:
    if symbol.kind in (Kind.NUMBER, Kind.POSITION, Kind.CHOSEN):
        is_of_groups = symbol.rows is not None and symbol.rows.unit.kind == Kind.GROUPS
        return None if is_of_groups else Sql("rowid")  # The code of a category numbers no row.
    args = [arg for arg in optional_args if arg]
    if len(args) < len(optional_args):
        return None
    if literal := symbol.literal:
        # In steps that are compared, a share names the digest of its rows.
        return to_sql(literal.model_copy(update={"value": _ROWS_OF_SHARE.sub("", literal.value)}), {})
    match symbol.kind:
        case Kind.COLUMN:
            return Sql(identifier(symbol.name))
        case Kind.STATISTIC if symbol.name == "lag":
            offset = window_of(symbol).offset
            distance = "" if abs(offset) == 1 else f", {abs(offset)}"
            return Sql(f"{'lead' if offset < 0 else 'lag'}({args[0].text}{distance})")
        case Kind.STATISTIC | Kind.TOTAL:
            return Sql(f"{symbol.name}({'' if symbol.args[0] == NOTHING else args[0].text})")
        case Kind.JOINED if symbol.args[0].kind == Kind.LITERAL:
            return None
        case Kind.STACKED if len({arg.text for arg in args}) == 1:
            return args[0]
        case Kind.JOINED | Kind.GROUP_KEY | Kind.ROUNDED | Kind.RIGHT:
            return args[0]
    if isinstance(symbol.kind, Kind):
        return None
    names = [str(place) for place in range(len(args))]
    operands = (Column(name=name) for name in names)
    return to_sql(call(symbol.kind, *operands), dict(zip(names, args, strict=True)))
