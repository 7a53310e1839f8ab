"""Stands for the module `numpy.random`. Only draws of rows without replacement are followed."""

from __future__ import annotations

import operator
from typing import Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.drawing import Draw, Stream, count_of, draw_sample, seeded
from zkp_nb.frontends.symbolic import CONTEXT, refusal

__all__ = ["RandomState", "choice", "default_rng", "permutation", "seed", "shuffle"]


class _Generator(Stream):
    def seed(self, seed: object = None) -> None:
        self.restart(seed)

    def permutation(self, x: object) -> Any:
        total = _length(x)
        return _take(x, Draw(total, seeded(total, self), 0, total))

    def shuffle(self, x: object) -> None:
        if not isinstance(x, Table) or not x.by_position:
            raise refusal(x, "Only an array with the rows of a committed table can be shuffled in place.")
        x.become(x.with_rows(self.permutation(x).rows))

    def choice(self, a: object, size: Any = None, replace: bool = True) -> Any:
        if replace:
            raise Unsupported("Which rows a sample with replacement has cannot be proven.")
        return _take(a, draw_sample(_length(a), self, operator.index(size)))


def _length(population: object) -> int:
    if isinstance(population, Scalar):
        count_of(population.counts)  # Refuses a length that is not public.
        return operator.index(population)
    if isinstance(population, int) and not CONTEXT.get().computed:
        return population
    return count_of(population)


def _take(population: object, draw: Draw) -> Any:
    return as_array(population.with_rows(draw.of(population.rows))) if isinstance(population, Table) else draw


def RandomState(seed: object = None) -> Stream:  # noqa: N802 - numpy's name
    """The legacy generator."""
    return _Generator("RandomState", seed)


def default_rng(seed: object = None) -> Stream:
    """The PCG64 generator."""
    return seed if isinstance(seed, Stream) else _Generator("default_rng", seed)


def seed(seed: object = None) -> None:
    """Seeds the global generator."""
    CONTEXT.get().generator = RandomState(seed)


def _of_global_generator(name: str) -> Any:
    def called(*args: object, **options: object) -> Any:
        generator = CONTEXT.get().generator
        return getattr(RandomState() if generator is None else generator, name)(*args, **options)

    return called


choice, permutation, shuffle = map(_of_global_generator, ("choice", "permutation", "shuffle"))
