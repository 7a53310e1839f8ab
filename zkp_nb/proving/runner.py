"""Runs independent jobs, such as the work on each partition: in this process, or wherever a prover can run them."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar, runtime_checkable

from zkp_nb.formats.records import TypeProof
from zkp_nb.progress import Progress
from zkp_nb.proving.protocol import Prover

T = TypeVar("T")
P = ParamSpec("P")


@dataclass(frozen=True)
class Site:
    """What a job finds in the process where it runs.

    Attributes:
        type_proofs: those that earlier jobs of the same call have made here.
    """

    prover: Prover
    progress: Progress | None = None
    type_proofs: list[TypeProof] = field(default_factory=list)


class Job(Generic[T]):
    """A call of a function with a `Site` and arguments that can be pickled.

    It may run more than once, and so must draw any seed itself and change nothing that others read.

    Args:
        rows: how many it handles, as a measure of its cost.
    """

    def __init__(
        self, rows: int, function: Callable[Concatenate[Site, P], T], /, *args: P.args, **kwargs: P.kwargs
    ) -> None:
        self.rows = rows
        self._function: Callable[..., T] = function
        self._args: tuple[Any, ...] = args
        self._kwargs: dict[str, Any] = kwargs

    def __call__(self, site: Site) -> T:
        return self._function(site, *self._args, **self._kwargs)


@runtime_checkable
class RunsJobs(Protocol):
    """A prover that has other processes."""

    def run(self, stage: str, jobs: Sequence[Job[T]], progress: Progress | None) -> Generator[tuple[int, T]]:
        """See `Runner.as_finished`. Closing the generator stops the jobs."""


@dataclass(frozen=True)
class Runner:
    """Runs jobs side by side if the prover can, and otherwise one after another."""

    prover: Prover
    progress: Progress | None = None

    def as_finished(self, stage: str, jobs: Sequence[Job[T]]) -> Iterator[tuple[int, T]]:
        """The index and the result of each job, once, in any order. Raises what a job raises."""
        if jobs and isinstance(self.prover, RunsJobs):
            yield from self.prover.run(stage, jobs, self.progress)
            return
        type_proofs = list[TypeProof]()
        for index, job in enumerate(jobs):
            if self.progress:
                self.progress(stage, index, len(jobs))
            yield index, job(Site(self.prover, _numbered(self.progress, index, len(jobs)), type_proofs))

    def results(self, stage: str, jobs: Sequence[Job[T]]) -> list[T]:
        """The results, in the order of the jobs."""
        found = dict(self.as_finished(stage, jobs))
        return [found[index] for index in range(len(jobs))]


def _numbered(progress: Progress | None, index: int, count: int) -> Progress | None:
    """Shows which of several parts the stages belong to."""
    if progress is None:
        return None
    return lambda stage, done, total: progress(f"{stage}, part {index + 1} of {count}", done, total)
