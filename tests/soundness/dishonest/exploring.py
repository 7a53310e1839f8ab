"""Collects what a dishonest prover can get accepted for one draw, and the counterexamples among that."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from fractions import Fraction
from itertools import combinations, permutations, product
from math import prod
from typing import NamedTuple

from tests.circuits.statements.frames import committed
from tests.soundness.dishonest.draws import candidates, draw, named_rows, rows_of
from tests.soundness.dishonest.partitions import OverTotals
from tests.soundness.dishonest.prover import Strategy, attempt
from tests.soundness.dishonest.reference import orders_in, true_results
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.plans.circuit import WIDTHS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.proving.bound_table import records_of

SMALL = Bound(absolute=1e-9, relative=1e-5)
"""The loosest bound of an exact step, from the specification."""

FEW = 27
"""Up to this many combinations of decisions are all tried."""


class Effort(NamedTuple):
    """How much is tried for one draw.

    Attributes:
        lies: results of each kind.
        options: of a choice with more than this many, such as an exponent, so many are tried.
        deviations: runs with other choices than those that suit the result.
    """

    lies: int
    options: int
    deviations: int


class Accepted(NamedTuple):
    """A result whose constraints all hold.

    Attributes:
        bounds: the stated one of each column.
        causes: why it is weak; empty if it is exact.
        head: the result of a second step that takes the first row, if both steps are exact.
    """

    rows: tuple
    bounds: tuple[Bound, ...]
    causes: frozenset[Cause]
    head: tuple | None
    strategy: Strategy


class Direct:
    """A plan that is proven as it is. `OverTotals` has the same interface."""

    def __init__(self, plan, table):
        self.plan, self.table = plan, committed(table, "t")

    def steps(self, stated, result):
        """The claims that the verifier accepts with this proof, each with its records."""
        return [(stated, records_of(self.table, result))]


class Exploration:
    """Tries results and strategies for one draw.

    Attributes:
        refused: how many attempts had no proof.
    """

    def __init__(self, family, seed, effort):
        self.drawn, self._effort = draw(family, seed), effort
        plan, table = self.drawn.plan, self.drawn.table
        self.truths = true_results(plan, named_rows(table))
        self.accepted, self.refused = [], 0
        self._route = (OverTotals if family == "totals" else Direct)(plan, table)
        self._heads = {}
        deviations = [
            it for group in candidates(self.drawn, self.truths, effort.lies) for it in self._try_all(group)
        ]
        self.drawn.rng.shuffle(deviations)
        # Those come first that have most to gain: of results that are not exact yet, and in more than a magnitude.
        deviations.sort(key=lambda deviation: deviation[0])
        for _, result, strategy in deviations[: effort.deviations]:
            self._try(result, strategy)

    def _try_all(self, group):
        """Tries results of one type with their own choices and those of the first, and yields further attempts."""
        results = [(committed(candidate.table, "result"), candidate) for candidate in group]
        is_real = bool(re.search(r"\b(x|d|sqrt|avg)\b|/", self.drawn.query))
        for version, floating in product((1, 2, 3), (False, True)[: 1 + is_real]):
            honest = None
            for result, candidate in results:
                strategy = Strategy(version, floating, candidate.nudge if floating else Fraction(0))
                circuit, grade = self._try(result, strategy)
                if grade is None and candidate.ties and orders_in(self.drawn.plan):
                    strategy = replace(strategy, ties=candidate.ties)
                    circuit, grade = self._try(result, strategy)
                honest = honest or circuit
                if circuit.choices != honest.choices[: len(circuit.choices)]:
                    self._try(
                        result, replace(strategy, choices=(*enumerate(honest.choices),), width=honest.width)
                    )
                for is_magnitude, other in self._deviations(circuit, strategy):
                    yield (grade == "exact") + is_magnitude + self.drawn.rng.random() * 2, result, other

    def _deviations(self, circuit, strategy):
        """Other strategies, each with whether it only changes a magnitude."""
        options, most = circuit.options, self._effort.options
        # Windows and exponents have many options. The decisions are combined, so that those do not crowd them out.
        combined = [at for at, count in enumerate(options) if count <= 3]
        combined = combined if prod(options[at] for at in combined) <= FEW else []
        for choices in product(*(range(options[at]) for at in combined)):
            if [*choices] != [circuit.choices[at] for at in combined]:
                yield False, replace(strategy, choices=(*zip(combined, choices, strict=True),))
        yield True, replace(strategy, width=WIDTHS[-1])
        for at, (count, chosen) in enumerate(zip(options, circuit.choices, strict=True)):
            near = range(max(chosen - most // 2, 0), min(chosen + most // 2 + 1, count))
            for option in range(count) if count <= most else sorted({0, *near, count - 1}):
                if option != chosen and at not in combined:
                    yield count > 3, replace(strategy, choices=((at, option),))

    def _try(self, result, strategy):
        """The circuit, and the best grade that it gets; None for that if it is refused."""
        circuit, stated = attempt(self._route.plan, self._route.table, result, strategy)
        self.refused += stated is None
        grade = None
        for step, records in self._route.steps(stated, result) if stated else ():
            second, head = self._head_of(result) if self._has_second_step(result) else (None, None)
            chain = Chain([], records | (records_of(head) if head else {}), {})
            causes = frozenset(freedom.cause for freedom in chain.add(step))
            shown = rows_of(head.table) if head and not causes and not chain.add(second) else None
            bounds = tuple(step.bounds(records).get(name, Bound(0)) for name in result.table.names)
            self.accepted.append(Accepted(rows_of(result.table), bounds, causes, shown, strategy))
            grade = (grade or "weak") if causes else "exact"
        return circuit, grade

    def _has_second_step(self, result):
        return result.table.n_rows and top_sort(self.drawn.plan)

    def _head_of(self, result):
        """An honest step that takes the first row of a result, and its output."""
        if result.dataset_id not in self._heads:
            first = op.Sort(
                input=op.Scan(table="t", position="at"), keys=(op.SortKey(expr=Column(name="at")),), limit=1
            )
            columns = tuple(op.Named(name=name, expr=Column(name=name)) for name in result.table.names)
            head = committed(result.table.take([0]), "head")
            _, stated = attempt(op.Project(input=first, columns=columns), result, head, Strategy(2))
            assert stated
            self._heads[result.dataset_id] = stated, head
        return self._heads[result.dataset_id]

    def counterexamples(self):
        """Each way in which what was accepted contradicts its grade or its bounds."""
        distinct = {it[:4]: it for it in self.accepted}.values()
        exact = [it._replace(bounds=tuple(map(_capped, it.bounds))) for it in distinct if not it.causes]
        for a, b in combinations(exact, 2):
            if not _agree(a.rows, a.bounds, b.rows, b.bounds):
                yield self._found("two exact results", a, b)
            elif a.head and b.head and not _agree(a.head, a.bounds, b.head, b.bounds):
                yield self._found("two exact first rows", a, b)
        truths = [*{tuple(sorted(truth, key=repr)) for truth in self.truths}]
        for it in exact:
            if not all(_agree(it.rows, it.bounds, truth) for truth in truths):
                yield self._found("an exact result that is not the true one", it)
        # Even a weak step gives the result of some order of the ties. In version 1, first values may be mixed.
        for it in {(it.rows, it.bounds): it for it in self.accepted if self._is_some_result(it)}.values():
            if not any(_agree(it.rows, it.bounds, truth) for truth in truths):
                yield self._found("a result beyond its stated bound", it)

    def _is_some_result(self, accepted):
        is_mixed = accepted.strategy.version == 1 and Cause.TIES in accepted.causes
        return orders_in(self.drawn.plan) <= 1 and Cause.MARGIN not in accepted.causes and not is_mixed

    def _found(self, kind, *accepted):
        return Counterexample(kind, self.drawn.query, named_rows(self.drawn.table), accepted)


@dataclass
class Counterexample:
    kind: str
    query: str
    table: list
    accepted: tuple[Accepted, ...]


def _capped(bound):
    """The grade itself promises a small bound, whatever the statement says."""
    return Bound(min(bound.absolute, SMALL.absolute), min(bound.relative, SMALL.relative), bound.worst)


def _reach(value, bound):
    """How far the true value can be. A bound stands for the decimal that it prints as."""
    absolute, relative, worst = (
        Fraction(str(min(it, 1e308))) for it in (bound.absolute, bound.relative, bound.worst)
    )
    return min(absolute + relative * abs(value), worst)


def _agree(ours, our_bounds, theirs, their_bounds=None):
    """Whether they are the same multiset of rows, within the sum of their bounds."""
    bounds = [*zip(our_bounds, their_bounds or [Bound(0)] * len(our_bounds), strict=True)]

    def are_near(row, other):
        return all(
            a == b or (None not in (a, b) and abs(a - b) <= _reach(a, of_a) + _reach(b, of_b))
            for a, b, (of_a, of_b) in zip(row, other, bounds, strict=True)
        )

    if len(ours) != len(theirs):
        return False
    near = [[are_near(row, other) for other in theirs] for row in ours]
    return any(
        all(row[at] for row, at in zip(near, order, strict=True)) for order in permutations(range(len(ours)))
    )
