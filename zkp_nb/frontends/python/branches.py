"""Follows a function of one row along all of its branches, so that it becomes one `case` expression."""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, Final, TypeAlias

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.reasons import Reason

MAX_PATHS: Final = 128

_TOO_MANY: Final = Reason(
    f"The function has more than {MAX_PATHS} branches that cannot be merged.",
    "Let each `if` only change numbers, strings or cells, or split the function into one for each column.",
)

Conditions: TypeAlias = list[tuple[Any, bool]]


class TooManyBranches(Unsupported):
    """A function has more paths than are followed."""


@dataclass
class _Run:
    answers: list[bool]
    rejoins: bool
    asked: Conditions = field(default_factory=list)


_run: ContextVar[_Run | None] = ContextVar("branches", default=None)


def decide(condition: object) -> bool:
    """The truth value of a stand-in on the path that is being followed."""
    run = _run.get()
    if run is None:
        raise Unsupported("The code branches on a value of the data.")
    answer = run.answers[len(run.asked)] if len(run.asked) < len(run.answers) else True
    run.asked.append((condition, answer))
    if len(run.asked) > MAX_PATHS:
        raise TooManyBranches(_TOO_MANY)
    return answer


def paths(
    function: Callable[[], Any], *, limit: int = MAX_PATHS, rejoins: bool = False
) -> list[tuple[Conditions, Any]]:
    """Each way through a function, with its result.

    True branches come first, so in a `case` each path needs only its true conditions.

    Args:
        rejoins: the interpreter merges branches where they meet again; see `rejoining`.
    """
    found: list[tuple[Conditions, Any]] = []
    answers: list[bool] = []
    while len(found) < limit:
        run = _Run(answers, rejoins)
        token = _run.set(run)
        try:
            found.append((run.asked, function()))
        finally:
            _run.reset(token)
        answers = [answer for _, answer in run.asked]
        while answers and not answers[-1]:
            answers.pop()
        if not answers:
            return found
        answers[-1] = False
    raise TooManyBranches(_TOO_MANY)


def is_rejoining() -> bool:
    """Whether branches are being merged. Those in the body of a `try` are merged only after it."""
    run = _run.get()
    return run is not None and run.rejoins and _trying.get() is not run


def in_a_row_function() -> bool:
    """Whether a function is being followed by `paths`."""
    return _run.get() is not None


class _Raised(BaseException):
    """The code raises on this path. It is no `Exception`, which the interpreter would take for its own failure."""


_trying: ContextVar[_Run | None] = ContextVar("trying", default=None)


def fails(body: Callable[[], object]) -> bool:
    """Runs the body of a `try`, and says whether it raises on the path that is being followed."""
    token = _trying.set(_run.get())
    try:
        body()
    except _Raised:
        return True
    finally:
        _trying.reset(token)
    return False


def raise_if(condition: object) -> None:
    """A call raises for some rows. Outside of a `try` of the row function there were none, or the cell had failed."""
    if _run.get() is not None and _trying.get() is _run.get() and decide(condition):
        raise _Raised
