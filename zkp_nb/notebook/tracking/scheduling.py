"""The order in which tracking proves its steps: cheap ones and variables first, and very costly ones on request.

A step about a few people is *withheld*, with the steps that come from it, until the user asks for one of them.
If it names those people, it also needs the user's consent.
"""

from __future__ import annotations

import math
from collections.abc import Collection
from typing import Final

from zkp_nb.notebook.tracking.jobs import Job
from zkp_nb.notebook.tracking.versions import Version, with_ancestors

DEFAULT_BUDGET: Final = 30.0
"""Estimated processor seconds above which a notebook's step is deferred."""

_ROWS_PER_BUDGET: Final = 20_000
"""At about this many rows, they cost as much as building the circuit does."""

_CHEAP: Final = 3.0
"""Steps up to this estimate keep the order of their cells."""

_ABOUT_FEW: Final = "It is about a few people, and its entry in the ledger could identify them."


class Schedule:
    """The unfinished jobs, oldest first. It is not thread-safe.

    Attributes:
        budget: see `DEFAULT_BUDGET`. With None, as for scripts, costs are not estimated.
    """

    def __init__(self) -> None:
        self.jobs: list[Job] = []
        self.budget: float | None = None

    def withheld(self) -> dict[Version, str]:
        """The versions that wait for the user's word, each with the name of the look that it comes from."""
        looks: dict[Version, str] = {}
        for job in self.jobs:
            if job.is_look and not job.is_needed:
                looks[job.version] = job.version.name
            elif looks and (parent := next(filter(looks.__contains__, job.step.parents), None)):
                looks[job.version] = looks[parent]
        return looks

    def active_jobs(self) -> list[Job]:
        """The jobs that are not withheld. A later version of a variable does not wait for a look."""
        withheld = self.withheld()
        return [job for job in self.jobs if job.version not in withheld]

    def count_requested(self) -> int:
        """The number of jobs that somebody waits for."""
        return sum(job.is_requested for job in self.active_jobs())

    def next_job(self) -> Job | None:
        """The job to start now, if any."""
        ready, unfinished = list[Job](), set[object]()
        for job in self.active_jobs():
            if unfinished.isdisjoint(job.needs) and not self._is_over_budget(job):
                ready.append(job)
            unfinished.update(job.provides)
        return min(ready, key=_priority, default=None)

    def limit(self, job: Job) -> float | None:
        """The estimate above which a job that has started must be postponed."""
        if self.budget is None or job.seconds:
            return None
        if len(self.active_jobs()) > 1:
            return min(self.budget, _CHEAP)
        return None if job.is_requested else self.budget

    def time_limit(self, rows: int) -> float:
        """The processor seconds for a step's translation, search, lowering and witness, which no estimate bounds."""
        if self.budget is None:
            return math.inf
        return max(self.budget, DEFAULT_BUDGET) * (1 + rows / _ROWS_PER_BUDGET)

    def request(self, versions: Collection[Version], needed: Collection[Version]) -> None:
        """Marks as requested the jobs of some versions, and those that they wait for.

        Args:
            needed: these versions and their ancestors are not withheld any more.
        """
        ancestors = with_ancestors(needed)
        awaited: set[object] = {*versions}
        for job in reversed(self.jobs):
            job.is_needed |= job.version in ancestors
            job.is_requested |= not awaited.isdisjoint(job.provides)
            if job.is_requested:
                awaited.update(job.needs)

    def update_states(self, running: Job | None) -> None:
        """Marks each waiting version as pending, or as deferred with the reason."""
        if not any(job.is_look or job.version.trouble or self._is_over_budget(job) for job in self.jobs):
            return  # None is deferred, and none will be.
        causes: dict[object, str] = {}
        withheld = self.withheld()
        for job in self.jobs:
            version, reason = job.version, ""
            if job.is_retry:
                continue
            if version in withheld:
                version.state = "deferred"
                version.trouble = _ABOUT_FEW if job.is_look else f"It waits for `{withheld[version]}`."
                continue
            if cause := next(filter(None, map(causes.get, job.needs)), ""):
                reason = f"It waits for {'an earlier version of ' * (cause == version.name)}`{cause}`."
            elif job is not running and self._is_over_budget(job):
                cause, seconds = version.name, float(f"{job.seconds:.2g}")
                reason = f"Its proof would take about {seconds:,g} s, and the budget is {self.budget:,g} s."
            causes |= dict.fromkeys(job.provides, cause)
            if job is not running and version.state in ("pending", "deferred"):
                version.state, version.trouble = "deferred" if reason else "pending", reason

    def _is_over_budget(self, job: Job) -> bool:
        return self.budget is not None and job.seconds > self.budget and not job.is_requested


def _priority(job: Job) -> tuple[float, ...]:
    return (
        not job.is_requested,
        job.seconds > _CHEAP,
        job.version.optional,
        job.step.is_displayed,
        job.seconds,
    )
