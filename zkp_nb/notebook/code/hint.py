"""What a piece of code may say about a frame: a guess, which counts only where the data agree."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any, Final, Literal

from zkp_nb.notebook.code.spelling import UnclearError, column_text
from zkp_nb.statements.expressions.formula import col

Kind = Literal[
    "filter", "derive", "fill", "clip", "replace", "reword", "cut", "clock", "start", "magnitude", "root", "unique",
    "round", "floor", "flag", "complete", "quotient", "rest", "order", "back", "flags", "totals", "beside", "within",
    "rank", "join", "melt", "rename", "choose", "put", "extreme", "groups", "steps", "parsed",
    "known", "lookup", "codes", "sorted", "nearest", "order at last", "slice", "part", "predicted", "unsaid",
]  # fmt: skip

MAX_VALUES: Final = 12
"""Pairs of a dictionary, or bins, that a statement can hold."""

MAX_PAIRS: Final = 60
"""Pairs of a dictionary that are replaced one statement after the other."""


@dataclass(frozen=True)
class Hint:
    """One guess. What `text` and `values` hold depends on the kind:

    | kind | text | values |
    |---|---|---|
    | filter, flag, derive | predicate, formula | of a filter "only" where totals are no guesses |
    | complete | | columns that have no nulls in the rows that are left |
    | fill | | the constant; none where the code calculates it, and the data say what it is |
    | clip | | both bounds |
    | replace | "keep" or "null", for values that are in no dictionary | pairs; for every column where none is named |
    | reword | | none: the data say which text became what |
    | cut | the column that is cut | edges, labels, whether bins hold their upper edge |
    | clock | the column of times | the part, as statements name it; 1 where days of the week are counted from it |
    | magnitude | the column that loses its sign | |
    | parsed | the column of texts that are read | formats, bounds, null texts, type; none where no format is known |
    | root | the column whose square root is taken | |
    | start | the column of times | the unit at whose start they are cut off, whether they become dates |
    | round | the column that is rounded | digits; before, what it is divided by, multiplied by, and gets added |
    | quotient | the column that is divided | that by which it is, a factor, digits |
    | floor, rest | the column that is divided | the divisor; "up" where it is rounded up |
    | order | the column that is looked at in order | claim and arguments |
    | back | the column that is looked at some places before | key columns, that which counts their rows, how many |
    | unique | "else" where code says which rows are kept, too | columns that tell duplicates apart |
    | flags | | pairs of a column and the prefix of its flags, whether each first value has none |
    | totals | | the totals: functions, of which columns, under which names; none where no statement knows them |
    | beside | | key columns, and the total of each group that its rows get |
    | within | the column that is looked at in order | key columns, claim and arguments |
    | rank | the column that is ranked | key columns, the method as claims call it, whether the greatest comes first |
    | join | | those of a `Merge` |
    | melt | | those of an `Unpivot` |
    | groups | | key columns; totals, all with names |
    | rename | | pairs of the old name and the new one; or the new names of all columns |
    | choose | | pairs of a predicate and a value, and the value where none holds |
    | put | the predicate of the rows that get a value | the value; all others stay, null in a new column |
    | extreme | one of two columns | the other, and `>=` for the larger or `<=` for the smaller value |
    | known | | those of a `Merge`, whose `how` is "semi", or "anti" where true says that there is no such key |
    | lookup | | those of a `Merge`, which takes one column |
    | codes | | key columns whose different values are numbered |
    | sorted | | pairs of a column by which rows are sorted, and whether its greatest value comes first |
    | order at last | | the same, where nothing is done after it |
    | slice | | the numbers of the first row and of the first one behind the last, as Python's slices have them |
    | part | | key columns, each of which has one value in all rows |
    | predicted | | the model, and its method that predicts |
    | unsaid | parts of a query that nothing here says | |
    | steps | | hints of which each changes what the one before has made |

    Digits are None where the code rounds nothing.

    Attributes:
        column: the column that is set; empty for a filter, and for a change of every column.
        beside: of a join, what made the other table where that is one of groups, the newest first.
    """

    kind: Kind
    text: str
    column: str = ""
    values: tuple[Any, ...] = ()
    beside: tuple[Hint, ...] = ()


Steps = tuple[Hint, ...]


def pairs_of(*given: Any) -> list[tuple[Any, Any]]:
    """Old and new values, from a dictionary, or from one or several old ones and what takes their place."""
    match given:
        case [dict() as pairs]:
            return [*pairs.items()]
        case [list() | tuple() as old, list() | tuple() as new] if len(old) == len(new):
            return [*zip(old, new, strict=True)]
        case [old, new]:
            return [(each, new) for each in (old if isinstance(old, (list, tuple)) else [old])]
    raise UnclearError


def dictionary(name: str, pairs: Collection[tuple[Any, Any]], others: str) -> Hint:
    """Values of a column replaced; `UnclearError` where no statement holds so many, or they are none."""
    if not 1 <= len(pairs) <= MAX_VALUES or any(isinstance(old, (list, tuple, dict)) for old, _ in pairs):
        raise UnclearError
    if [old for old, _ in pairs] == [None]:
        return Hint("fill", "", name, tuple(new for _, new in pairs))
    if any(isinstance(old, str) != isinstance(new, str) for old, new in pairs if new is not None):
        others = "null"  # a column of numbers keeps no texts
    return Hint("replace", others, name, tuple(pairs))


def dictionaries(name: str, pairs: Collection[tuple[Any, Any]], others: str) -> Steps:
    """The same of any number of pairs up to `MAX_PAIRS`, so many at a time as a statement holds."""
    if len(pairs) <= MAX_VALUES:
        return (dictionary(name, pairs, others),)
    if len(pairs) > MAX_PAIRS:
        raise UnclearError
    left = iter(pairs)
    some = [dictionary(name, each, others) for each in iter(lambda: [*islice(left, MAX_VALUES)], [])]
    if {each.text for each in some} == {"keep"}:
        if {old for old, _ in pairs}.isdisjoint(new for _, new in pairs):
            return tuple(some)
        raise UnclearError  # one after the other they may replace a value twice
    *parts, last = (f"{name}, part {at}" for at in range(2, 2 + len(some)))
    copied = (
        step
        for part, each in zip((*parts, last), some, strict=True)
        for step in (Hint("derive", column_text(name), part), replace(each, column=part))
    )
    cases = tuple((f"{column_text(part)} is not null", col(part).formula) for part in parts)
    return (*copied, Hint("choose", "", name, (cases, col(last).formula)))


def elsewhere(name: str, value: object) -> Steps:
    """What stands where no test holds."""
    return () if value is None else (Hint("fill", "", name, (value,)),)
