"""The `Claim` type, and how a claim finds the tables that it is about."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import wraps
from types import GeneratorType
from typing import TYPE_CHECKING, Any, NamedTuple, ParamSpec, TypeVar

from zkp_nb.circuits.expressions.formula import Formula, Predicate
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import ColumnMissing, StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Expr
    from zkp_nb.proving.planner.composition import Composition

P = ParamSpec("P")
T = TypeVar("T")

Keys = str | Sequence[str]
"""One column name, or several."""

State = Callable[[BoundTable], Statement]


class Compared(NamedTuple):
    """The second frame of a fact, and the key columns of both; None for all that they share."""

    frame: object
    on: tuple[str, ...] | None
    other_on: tuple[str, ...] | None


@dataclass(frozen=True)
class Claim:
    """Something that a user claims about a frame, or about how it came from its parents.

    Attributes:
        text: the claim as one would write it.
        predicate: the predicate of a filter; the search tries it, and hints compose by it.
        formulas: the formulas of calculated columns, by name; the search tries them.
        changes: the only columns that the operation sets.
        sets: gives the columns that it sets in each row, as expressions of the parent's; hints compose by it.
        extends: appends an operation that is not row by row to the plan of earlier hints.
        publishes: a model that it discloses, as text.
        model: what that model predicts, which may be proven of other tables from then on.
        others: frames other than the parents that supply columns; those columns keep their types.
        sql: the text of a query, and the names that it gives to `others`.
        allows_empty: it can be stated where the frame, or one of `others`, has no rows.
        compared: what a fact about two tables compares.
        called: the name and the arguments of the public function that made it. A fact about partitions is stated
            from these, since its rows are not in memory.
    """

    text: str
    _state: State
    predicate: Predicate | None = None
    formulas: Mapping[str, Formula] = field(default_factory=dict)
    changes: tuple[str, ...] = ()
    sets: Callable[[], Mapping[str, Expr]] | None = None
    publishes: str = ""
    model: Expr | None = None
    others: tuple[object, ...] = ()
    sql: tuple[str, tuple[str, ...]] | None = None
    extends: Callable[[Composition], Composition] | None = None
    allows_empty: bool = False
    called: tuple[str, tuple[object, ...], Mapping[str, object]] | None = field(default=None, compare=False)
    compared: Compared | None = field(default=None, compare=False)

    def state(self, subject: BoundTable) -> Statement:
        """The statement, with its results computed from the data.

        Raises:
            StatementFalse: the claim does not hold.
            StatementError: it cannot be made about this subject.
        """
        return self._state(subject)

    def __repr__(self) -> str:
        return self.text


def of_a_parent(state: Callable[[BoundTable, BoundTable], Statement]) -> State:
    """States something about a parent and the subject."""
    return lambda subject: first_that_holds(subject.parent(), subject, state)


def first_that_holds(
    parents: Sequence[BoundTable], subject: BoundTable, state: Callable[[BoundTable, BoundTable], Statement]
) -> Statement:
    """The statement about the first parent for which it holds; otherwise raises the error for the most likely
    parent.
    """
    complaints: list[tuple[BoundTable, StatementError]] = []
    for parent in parents:
        try:
            return state(parent, subject)
        except StatementError as error:
            complaints.append((parent, error))
    if not complaints:
        raise subject.without_parent()
    if len(complaints) == 1:
        ((parent, complaint),) = complaints
        if isinstance(complaint, ColumnMissing) and complaint._table == parent.name:
            complaint.why = f"It was compared with `{subject.name}`, to see whether that came from it."
        raise complaint
    # A frame without the columns of the claim is not meant, however much else it has.
    parent, complaint = max(
        complaints,
        key=lambda each: (
            not isinstance(each[1], ColumnMissing),
            isinstance(each[1], StatementFalse),
            subject.likeness[each[0].dataset_id],
        ),
    )
    if f"`{parent.name}`" not in str(complaint):
        complaint.why = f"{complaint.why} `{subject.name}` was compared with `{parent.name}`.".strip()
    raise complaint


def column_names(given: Keys) -> tuple[str, ...]:
    """The columns that a user names: a single name or several."""
    return (given,) if isinstance(given, str) else tuple(given)


def call(name: str, /, *values: object, **words: object) -> str:
    """The text of a claim, as a user would write it."""
    given = [repr(value) for value in values] + [f"{word}={value!r}" for word, value in words.items()]
    return f"{name}({', '.join(given)})"


def recording(function: Callable[P, T]) -> Callable[P, T]:
    """The function, whose claim remembers how it was called."""

    @wraps(function)
    def recorded(*args: Any, **kwargs: Any) -> Any:
        args, kwargs = tuple(map(_reusable, args)), {name: _reusable(it) for name, it in kwargs.items()}
        claim = function(*args, **kwargs)
        return replace(claim, called=(function.__name__, args, kwargs)) if isinstance(claim, Claim) else claim

    return recorded


def _reusable(argument: object) -> object:
    """An argument whose generators, also among the values of a dict, can be read twice."""
    if type(argument) is dict:
        return {name: _reusable(value) for name, value in argument.items()}
    return [*argument] if isinstance(argument, GeneratorType | map) else argument


def resolved(subject: BoundTable, frame: object) -> BoundTable:
    """The bound table of another frame that a claim names, with the frame's strings.

    Raises:
        StatementError: other frames cannot be resolved here.
    """
    if subject.resolve is None:
        raise StatementError("The other frame of this claim is not known here.", todo="Commit it first.")
    return replace(subject.resolve(frame), frame=frame)
