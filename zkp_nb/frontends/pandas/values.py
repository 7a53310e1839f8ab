"""What all stand-ins of pandas and numpy share: columns, operators, and a way to give them methods."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial, wraps
from inspect import signature
from typing import TYPE_CHECKING, Any, ClassVar, Final, Self, TypeVar

import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.signatures.binding import bound_method
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, Unknown
from zkp_nb.util.reasons import Reason

_NEED_STRINGS: Final = ("add", "lt", "le", "gt", "ge")
"""The operators that raise if a single string is missing, since Python then gets NaN."""

_FEW_PATHS: Final = 16
"""Up to here, a list of the paths is the plan that is easiest to read."""

_OPERATOR: Any = None
F = TypeVar("F", bound=Callable[..., Any])


def labels_index(labels: Iterable[Any]) -> pd.Index[Any]:
    """Column labels as pandas holds them."""
    if isinstance(labels, pd.Index):
        return labels
    listed = list(labels)
    if any(isinstance(each, Symbolic) for each in listed):
        raise Unsupported("The labels of columns depend on the data.")
    found: pd.Index[Any] = pd.Index(
        listed, dtype=None if listed and all(type(it) is tuple for it in listed) else object
    )
    return found


class Values(Symbolic):
    """Labelled columns. Of the operands of an elementwise operation, the one with most `dimensions` gives the shape.

    Attributes:
        by_position: it has no labels to align by, as an array.
    """

    __pandas_priority__ = 10_000
    dimensions: ClassVar[float] = 0
    by_position = False
    columns: pd.Index[Any]
    cols: list[Col]
    if TYPE_CHECKING:  # the operators are added below
        __add__ = __sub__ = __mul__ = __truediv__ = __and__ = __or__ = __lt__ = __le__ = __gt__ = __ge__ = (
            _OPERATOR
        )

    def but(self, **changes: Any) -> Self:
        """A copy with other attributes."""
        found = object.__new__(type(self))
        found.__dict__.update(self.__dict__, taken_from=None, **changes)
        return found

    @property
    def container(self) -> type | None:
        """`list`, `set` or `dict` if it stands for one; see `containers`. What is computed from it does not."""
        kind, cols = self.__dict__.get("_container") or (None, None)
        return kind if cols is self.cols else None

    def as_container(self, kind: type | None) -> Self:
        """The same values as those of a list, set or dictionary."""
        return self.but(_container=(kind, self.cols))

    def attribute(self, name: str) -> Any:
        return self.container_method(name) if self.container else getattr(self, name)

    def become(self, other: Values) -> None:
        """Changes it in place."""
        self.__dict__.update(other.__dict__, taken_from=None)

    def each(self, function: Callable[..., Col], *args: Any, **options: Any) -> Self:
        """A function applied to every column."""
        return self.but(cols=[c.guarded(function, col, *args, **options) for col in self.cols])

    def widened(self, other: Values) -> Self:
        """Itself, with all rows and columns that an operation with the other gives."""
        return self

    def spread(self, other: Any) -> list[Col]:
        """An operand as one column for each of its own."""
        return [c.constant(other)] * len(self.cols)

    def as_scalar(self) -> Col:
        """Its one value."""
        raise Unsupported(Reason("A single value is needed here.", code="several-values"))

    @property
    def col(self) -> Col:
        """Its only column."""
        (found,) = self.cols
        return found

    def __hash__(self) -> int:
        return id(self)

    def __round__(self, digits: int | None = None) -> Any:
        return self.each(arithmetic.rounded, digits or 0)

    def __abs__(self) -> Any:
        return self.each(arithmetic.UNARY["abs"])

    def __neg__(self) -> Any:
        return self.each(arithmetic.UNARY["negative"])

    def __pos__(self) -> Any:
        return self

    def __invert__(self) -> Any:
        return self.each(arithmetic.UNARY["invert"])


def elementwise(function: Callable[..., Col], *operands: Any, align: bool = True) -> Any:
    """A function of stand-ins and constants. Without `align` the result has the rows and columns of the first."""
    symbolic = [each for each in operands if isinstance(each, Values)]
    if not symbolic:
        raise Unsupported(
            next((it.reason for it in operands if isinstance(it, Symbolic)), "No operand is a column.")
        )
    leader = max(symbolic, key=lambda each: each.dimensions) if align else symbolic[0]
    for each in symbolic if align else ():
        leader = leader.widened(each)

    def spread(operand: Any) -> list[Col]:
        try:
            return leader.spread(operand)
        except Unsupported as error:
            return [c.opaque(error.what)] * len(leader.cols)

    return leader.but(cols=[c.guarded(function, *each) for each in zip(*map(spread, operands), strict=True)])


def method(*classes: type, names: str = "") -> Callable[[F], F]:
    """Makes a function a method of the classes, under its own name or the given ones. It then takes `inplace`."""

    def register(function: F) -> F:
        @wraps(function)
        def called(self: Values, /, *args: Any, inplace: bool = False, **options: Any) -> Any:
            options.pop("copy", None)
            if inplace and "inplace" in signature(function).parameters:
                options["inplace"] = True
            found = function(self, *args, **options)
            return self.become(found) if inplace else found

        for cls in classes:
            for name in names.split() or [function.__name__.removesuffix("_")]:
                setattr(cls, name, called)
        return function

    return register


def invoked(function: Any, value: Values, *args: Any, **options: Any) -> Any:
    """Calls a function that the user passed, or names by a string, on a stand-in."""
    if isinstance(function, str):
        return bound_method(value, function)(*args, **options)
    name = getattr(function, "__name__", "")
    if any(function is each for each in (len, int, float, str, bool, sum, min, max, list, set, sorted)):
        return value.as_argument_of(name, *args, **options)
    if getattr(function, "__objclass__", None) is str:
        return value.attribute(name)(*args, **options)
    if isinstance(getattr(function, "__self__", None), dict) and name == "get":
        return value.as_argument_of("get", function.__self__, *args)
    if isinstance(getattr(function, "__self__", None), str):
        return value.passed_to(function, value, *args)
    if (function is any or function is all) and value.dimensions == 1:
        return getattr(value.each(c.truth), name)()
    if function is pd.Timestamp:
        return value.astype("datetime64[ns]")
    if function is tuple and value.dimensions == 0.5:
        return tuple(value)
    if isinstance(function, type):
        return value.astype(function)
    return function(value, *args, **options)


def by_cases(function: Callable[[], Any], cells: Callable[[Any], Sequence[Col]]) -> tuple[list[Col], Any]:
    """Follows a function along all of its branches: the cells of its result, and the result of one branch."""
    paths = fewest_paths(function)
    if c.is_general() and len({_shape_of(result) for _, result in paths} - {None}) > 1:
        raise Unsupported(
            Reason("The branches of the function give different rows or labels.", "Give them the same.")
        )
    tests, columns = tests_of(paths), zip(*(cells(result) for _, result in paths), strict=True)
    return [merged(tests, each) for each in columns], paths[0][1]


def fewest_paths(function: Callable[[], Any]) -> list[tuple[branches.Conditions, Any]]:
    """The paths through a function. If there are many, its branches are merged where they meet again."""
    if CONTEXT.get().spreads is not None:  # The compiler merges branches itself.
        return branches.paths(function)
    with suppress(branches.TooManyBranches):
        return branches.paths(function, limit=_FEW_PATHS)
    try:
        rejoined = branches.paths(function, rejoins=True)
    except Unsupported:
        return branches.paths(function)
    if not all(_is_known(result) for _, result in rejoined):
        # The code may need a constant where a merged value is none.
        with suppress(branches.TooManyBranches):
            return branches.paths(function)
    return rejoined


def _is_known(result: object) -> bool:
    if isinstance(result, Values):
        return all(map(c.is_known, result.cols))
    if isinstance(result, list | tuple | dict):
        return all(map(_is_known, result.values() if isinstance(result, dict) else result))
    return not isinstance(result, Unknown)


def _shape_of(result: object) -> object:
    if isinstance(result, Values) and result.dimensions:
        return vars(result).get("rows"), () if result.dimensions == 1 else tuple(result.columns)
    return tuple(result) if isinstance(result, dict) else None


def tests_of(paths: Sequence[tuple[branches.Conditions, Any]]) -> list[Col]:
    """For each path, what tells its rows from those of the later ones."""
    return [c.logic("and", (c.truth(c.constant(it)) for it, true in asked if true)) for asked, _ in paths]


def merged(tests: Sequence[Col], cols: Sequence[Col]) -> Col:
    """The values that the paths gave, as one column."""
    branching = list(zip(tests[:-1], cols, strict=False))
    while branching and branching[-1][1].expr == cols[-1].expr:
        branching.pop()
    return c.case(branching, cols[-1])


def _with_present_string(operand: object) -> object:
    if isinstance(operand, Values) and c.holds_strings(operand.col) and branches.in_a_row_function():
        return operand.each(c.require_present, TypeError)
    return operand


def _is_single_flag(operand: object) -> bool:
    if isinstance(operand, Values):
        return not operand.dimensions and operand.col.kind == "bool"
    return isinstance(operand, bool)


def _add_operators(name: str, function: Callable[[Col, Col], Col]) -> None:
    def operated(self: Values, *operands: Any) -> Any:
        if name == "add" and c.is_general() and all(map(_is_single_flag, operands)):
            raise Unsupported(
                Reason(
                    "`True + True` is 2 in Python and True in numpy.",
                    "Put `int(...)` around the first truth value.",
                )
            )
        has_container = any(isinstance(each, Values) and each.container for each in operands)
        found = self.container_operator(name, *operands) if has_container else None
        if name in arithmetic.DIVISIONS and not any(
            isinstance(it, Values) and it.dimensions for it in operands
        ):
            return elementwise(partial(arithmetic.divide_scalars, name), *operands)
        if name in _NEED_STRINGS and not any(
            isinstance(side, Values) and side.dimensions for side in operands
        ):
            operands = tuple(map(_with_present_string, operands))
        return elementwise(function, *operands) if found is None else found

    setattr(Values, f"__{name}__", lambda self, other: operated(self, self, other))
    setattr(Values, f"__r{name}__", lambda self, other: operated(self, other, self))


for _name, _function in arithmetic.BINARY.items():
    _add_operators(_name, _function)
