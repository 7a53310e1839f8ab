"""Limits what the compiler spends on one statement or one output of an author's notebook.

A statement that exceeds its allowance is skipped, and a plain run supplies its tables. An output gets a problem.
The known kinds of work are counted, so that the marks do not depend on the machine. A generous limit on processor time
ends any other kind. Reading and evaluating data count towards neither, since Python needs that time too.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from math import inf
from threading import Event
from typing import Final, TypeVar

from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.util.interruption import OutOfTime, Watchdog

MAX_WORK: Final = 15_000_000
"""Several seconds, in units of a look at one item of a list."""

MAX_SECONDS: Final = 60

WORK_OF_OPERATOR: Final = 3_000
"""Each later stage visits an operator again. A method has no room for a plan that uses up the allowance."""

Result = TypeVar("Result")


class TooSlow(BaseException):
    """The allowance is used up. Neither the script nor a stand-in may catch it."""


class Allowance:
    """The limits of one compilation. An agreement has none, since no plain run can replace its statements."""

    def __init__(self, *, is_limited: bool) -> None:
        self._watchdog = Watchdog(Event(), MAX_SECONDS) if is_limited else None
        self._work_left: float = inf

    def watching(self) -> AbstractContextManager[None]:
        """The limit on processor time holds inside it."""
        return self._watchdog.watching() if self._watchdog else nullcontext()

    def run(self, step: Callable[[], Result]) -> Result:
        """Runs a step with a full allowance, at no cost to a step around it. Raises `TooSlow`."""
        watchdog = self._watchdog
        if watchdog is None:
            return step()
        outer = self._work_left, watchdog.spent
        self._work_left = MAX_WORK
        watchdog.spent = 0
        try:
            return watchdog.call(step, is_interruptible=True)
        except OutOfTime as error:
            raise TooSlow from error
        finally:
            self._work_left, watchdog.spent = outer

    def spend(self, work: int) -> None:
        """Counts work of the running step. Raises `TooSlow`."""
        self._work_left -= work
        if self._work_left < 0:
            raise TooSlow


def slow_statement(location: Location) -> Problem:
    """The problem of a statement that has used up its allowance."""
    rewrite = "Let it build a frame, and compute the results from that in another statement."
    return Problem(location, "This statement takes too long to compile.", rewrite)


def slow_output(location: Location) -> Problem:
    """The problem of an output that has used up its allowance."""
    rewrite = "Compute it in fewer steps, as with a group-by in place of a loop."
    return Problem(location, "This result takes too long to compile.", rewrite)
