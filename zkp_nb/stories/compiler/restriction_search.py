"""Finds the restrictions without which a script would be refused."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final, Protocol, TypeVar

from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.session import MAX_OPERATIONS, Session
from zkp_nb.stories.compiler.state import Site

_MAX_RUNS: Final = 40


class Run(Protocol):
    """A finished run of the script."""

    @property
    def session(self) -> Session:
        """Its state."""

    @property
    def problems(self) -> Sequence[Problem]:
        """Those that refuse the script."""


RunT = TypeVar("RunT", bound=Run)


def least_restricted(run: Callable[[frozenset[Site]], RunT]) -> RunT:
    """A run that has no problems and few restrictions, or else the one without restrictions."""
    costs: list[int] = []

    def run_with(sites: frozenset[Site]) -> RunT:
        result = run(sites)
        costs.append(result.session.operations)
        return result

    def has_budget() -> bool:
        return len(costs) < _MAX_RUNS and sum(costs) < MAX_OPERATIONS

    best = unrestricted = run_with(frozenset())
    while best.problems:
        if best.session.skipping.is_too_slow:
            return unrestricted
        if not (has_budget() and (sites := _next_sites(best))):
            return unrestricted
        best = run_with(best.session.restrictions.applied | sites)
    # Most loops need no restriction, so they are lifted half at a time.
    pending = _halves(sorted(best.session.restrictions.applied))
    while pending and has_budget():
        lifted = pending.pop()
        if (trial := run_with(best.session.restrictions.applied.difference(lifted))).problems:
            pending += _halves(lifted)
        else:
            best = trial
    return best


def _next_sites(run: Run) -> set[Site]:
    """The untried sites of the kind that is most likely to help."""
    session = run.session
    loops = {site for site in session.restrictions.sites if site.kind == "loop"}
    branches = {
        side for problem in run.problems for side in session.restrictions.sides_at.get(problem.location, ())
    }
    untried = (
        sites - session.restrictions.applied
        for sites in (session.restrictions.sites - loops, branches, loops)
    )
    return next(filter(None, untried), set())


def _halves(sites: list[Site]) -> list[list[Site]]:
    middle = len(sites) // 2
    return [sites[:middle], sites[middle:]] if middle else []
