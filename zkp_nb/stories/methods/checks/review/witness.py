"""Reads the values of an evaluated plan's steps as arrays, which have an item for dead rows too."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import Final, NamedTuple, cast

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.floats.decisions import as_key
from zkp_nb.circuits.plans.floats.decoding import floats_of
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.joins import inner_join, outer_join
from zkp_nb.circuits.plans.lowering import MAX_JOINED
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import Condition
from zkp_nb.formats.plan.expressions import Expr, cached_on_node, conjuncts
from zkp_nb.proving.evaluation.plans import Evaluator
from zkp_nb.proving.statements.plans.witness import Witness
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_CLOSENESS: Final = 16
"""A limit is close to the greatest of some numbers if it is within this fraction of their range."""


class JoinedInput(NamedTuple):
    """An input of a join, and which of its rows each row of the join has."""

    plan: op.Plan
    row_numbers: Value


class CloseLimit(NamedTuple):
    """A public limit that the number of one row only just reaches, or only just misses."""

    row_count: int
    row: int
    is_reached: bool


class _TracedWitness(Witness):
    """Keeps the close limits of each step that reads the rows of a source."""

    _step: op.Plan | None = None

    @cached_property
    def close_limits(self) -> dict[op.Plan, set[CloseLimit]]:
        return {}

    @contextmanager
    def step_scope(self, step: op.Plan) -> Iterator[None]:
        outer_step = self._step
        self._step = step if any(map(_has_source_rows, op.inputs_of(step))) else None
        try:
            yield
        finally:
            self._step = outer_step

    def note_limits(self, sizes: Callable[[], Integers], limits: Sequence[int]) -> None:
        if self._step is None:
            return
        numbers = sizes()
        row = int(numbers.argmax())
        greatest = int(numbers[row])
        for limit in (1 << bits for bits in limits):
            distance = _CLOSENESS * abs(greatest - limit)
            if distance > greatest:  # It saves finding the range.
                continue
            is_close = distance <= greatest - int(numbers[numbers >= 0].min())
            if is_close and (numbers == greatest).sum() < FEW_ROWS:
                close = CloseLimit(len(numbers), row, greatest >= limit)
                self.close_limits.setdefault(self._step, set()).add(close)


@cached_on_node
def _has_source_rows(plan: op.Plan) -> bool:
    if isinstance(plan, op.Aggregate | op.Regress):
        return False
    return isinstance(plan, op.Scan) or any(map(_has_source_rows, op.inputs_of(plan)))


class TracedLowering(Evaluator):
    """An evaluation that keeps which rows each join pairs, and all keys of each group."""

    witness_class = _TracedWitness

    @property
    def close_limits(self) -> dict[op.Plan, set[CloseLimit]]:
        """Those of each step that has any."""
        return self._witness.close_limits

    @property
    def _witness(self) -> _TracedWitness:
        return cast("_TracedWitness", self._circuit)

    @cached_property
    def joined(self) -> dict[op.Plan, list[JoinedInput]]:
        """The inputs of each join. Nested inner joins and their filters are one."""
        return {}

    @cached_property
    def filtered(self) -> dict[op.Plan, tuple[op.Plan, list[Expr]]]:
        """The input and the conditions of each chain of filters."""
        return {}

    @property
    def relations(self) -> dict[op.Plan, Relation]:
        """The rows of each step that was evaluated."""
        return self._lowered

    @property
    def names(self) -> dict[op.Plan, tuple[str, ...]]:
        """The columns of each step."""
        return self._names

    def _lower_operator(self, plan: op.Plan, needed: Collection[str]) -> Relation:
        with self._witness.step_scope(plan):
            return self._trace_operator(plan, needed)

    def _require_condition(self, condition: Condition, test: op.Plan) -> None:
        with self._witness.step_scope(test):
            super()._require_condition(condition, test)

    def _trace_operator(self, plan: op.Plan, needed: Collection[str]) -> Relation:
        match plan:
            case op.Aggregate():
                needed = {*needed, *(key.name for key in plan.keys)}
            case op.Filter() | op.Join(how="inner"):
                inputs, conditions = self._flatten_joins(plan)
                if len(inputs) == 1:
                    self.filtered[plan] = inputs[0], conditions
                elif len(inputs) <= MAX_JOINED:
                    return self._join(plan, inputs, conditions, needed)
            case op.Join(how="left" | "right" | "full"):
                return self._join(plan, op.inputs_of(plan), conjuncts(plan.on), needed)
        return super()._lower_operator(plan, needed)

    def _join(
        self, plan: op.Plan, inputs: Sequence[op.Plan], conditions: Sequence[Expr], needed: Collection[str]
    ) -> Relation:
        names = [f"\0row {place}" for place in range(len(inputs))]
        numbered = [
            Relation(relation.rows, relation.columns | {name: Value("number", relation.rows.space.index)})
            for name, relation in zip(names, map(self._lower, inputs), strict=True)
        ]
        if isinstance(plan, op.Join) and plan.how != "inner":
            result = outer_join(plan.how, numbered[0], numbered[1], conditions, {*needed, *names})
        else:
            result = inner_join(numbered, conditions, {*needed, *names})
        self.joined[plan] = [*map(JoinedInput, inputs, map(result.columns.pop, names))]
        return result


def is_present(relation: Relation, expr: Expr) -> Mask:
    """The live rows on which an expression is not null."""
    return np.asarray(relation.rows.values(relation.value(expr).present) != 0)


def is_true(relation: Relation, expr: Expr) -> Mask:
    """The live rows on which an expression is true."""
    return np.asarray(relation.rows.values(relation.all_true([expr])) != 0)


def magnitudes(relation: Relation, expr: Expr) -> npt.NDArray[np.float64]:
    """The approximate absolute values of a number, and 0 for null."""
    return np.abs(numbers_of(relation, expr))


def numbers_of(relation: Relation, expr: Expr) -> npt.NDArray[np.float64]:
    """The approximate values of a number, and 0 for null."""
    rows = relation.rows
    value = relation.value(expr)
    if value.kind == "float64":
        floats = floats_of(rows, value.number)
    else:
        floats = rows.values(value.number).astype(np.float64) * float(value.unit)
    if value.divisor != ONE:
        floats = floats / np.maximum(rows.values(value.divisor).astype(np.float64), 1)
    return np.where(is_present(relation, expr), floats, 0.0)


def key_codes(*sides: tuple[Relation, Sequence[Expr]]) -> list[Places]:
    """For each side, small numbers that are equal where the keys are, and -1 on dead rows."""
    parts = []
    for relation, keys in sides:
        rows = relation.rows
        values = [as_key(rows, relation.value(key)).zero_nulls() for key in keys]
        terms = [term for value in values for term in (value.number, value.null)]
        parts.append([rows.space.sort_values(term.flat())[rows.mask] for term in terms])
    is_live = np.concatenate([relation.rows.mask for relation, _ in sides])
    varying = (part for part in map(integers.concat, zip(*parts, strict=True)) if part.any())
    codes = np.full(len(is_live), -1)
    codes[is_live] = integers.ranks([*varying], int(is_live.sum()))
    return np.split(codes, np.cumsum([relation.rows.count for relation, _ in sides])[:-1])
