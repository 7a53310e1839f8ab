"""Takes the conditions out of a plan, from version 4 on.

Each becomes a requirement on the input of its operator. So it does not depend on which columns are read or where the
lowering applies a filter, and values are lowered as if they had no check.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import reduce
from itertools import islice
from typing import Final

from zkp_nb.circuits.plans.quantizing import find_quantize_calls
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import Condition, conditions_of, has_one_row, is_check, is_guard
from zkp_nb.formats.plan.expressions import TRUE, Node, Opaque, Unsupported, columns_of, rewrite
from zkp_nb.formats.plan.sharing import check_extent
from zkp_nb.formats.plan.ties import number_tie_sites

_MAX_FACTORS: Final = 1_000
_MAX_ALL_FACTORS: Final = 100_000
"""Of one condition, and of all. A product of shared products has a factor for each occurrence."""


class UnmetCondition(StatementFalse):
    """The data violate a condition. The message names only its columns, since its constants may be private."""

    condition: Condition

    @classmethod
    def of(cls, condition: Condition) -> UnmetCondition:
        """The error for one condition."""
        names = sorted(columns_of(condition.predicate))
        columns = listed(map(quoted, names)) if names else "its constants"
        error = cls(f"The data do not meet a condition of the plan on {columns}.")
        error.condition = condition
        return error


class Separation:
    """A plan without its checks and guards, and for each condition a filter that must keep all of its input.

    Attributes:
        bundle: all of these in one plan with the columns of the first, for passes such as `resolve`. It is not lowered.
    """

    def __init__(self, plan: op.Plan, schemas: op.Schemas) -> None:
        self._plan, self._names = plan, op.names_by_operator(plan, schemas)
        self._done: dict[Node, Node] = {}
        self._factor_count = 0
        self.conditions = conditions_of(plan)
        check_extent([condition.predicate for condition in self.conditions])
        self.bundle = self._without_checks(plan) if self.conditions else plan
        if filters := [op.Project(input=self._filter(it), columns=()) for it in self.conditions]:
            self.bundle = _product(self.bundle, op.Union.model_construct(inputs=tuple(filters)))

    def split(self, bundle: op.Plan) -> tuple[op.Plan, list[tuple[Condition, op.Plan]]]:
        """The plan and the filters in the resolved bundle."""
        if not self.conditions:
            return bundle, []
        plan, union = op.inputs_of(bundle)
        filters = (op.inputs_of(projection)[0] for projection in op.inputs_of(union))
        return plan, [*zip(self.conditions, filters, strict=True)]

    def original_ties(self, settled: Collection[int]) -> tuple[int, ...]:
        """The numbers that some tie sites of the bundle have in the plan as it is stated."""
        numbers = dict[Node, int](number_tie_sites(self.bundle).items())
        sites = number_tie_sites(self._plan).items()
        return tuple(number for site, number in sites if numbers.get(self._done.get(site, site)) in settled)

    def _without_checks(self, plan: op.Plan) -> op.Plan:
        return rewrite(plan, _drop_check, self._done)

    def _filter(self, condition: Condition) -> op.Filter:
        inputs, read = op.inputs_of(condition.operator), columns_of(condition.predicate)
        rows, factors = reduce(_product, inputs), [*islice(_factors(inputs), _MAX_FACTORS + 1)]
        self._factor_count += len(factors)
        if len(factors) > _MAX_FACTORS or self._factor_count > _MAX_ALL_FACTORS:
            raise Unsupported(
                "The conditions of the plan are on products of too many tables.",
                todo="Split it into several.",
            )
        if sum(not has_one_row(factor) for factor in factors) > 1:
            # The pairs of a product are too many to list. Of an unread factor it only matters whether it is empty.
            used = [factor for factor in factors if read.intersection(self._names[factor])] or factors[:1]
            rows = reduce(_product, used)
            for factor in (factor for factor in factors if factor not in used):
                rows = op.Join(how="semi", left=rows, right=factor)
        return op.Filter(input=self._without_checks(rows), predicate=condition.predicate)


def _drop_check(node: Node) -> Node:
    if is_check(node):
        # A statement reports what these leave open only if they are whole columns of the plan that it holds.
        if isinstance(node.args[1], Opaque) or any(find_quantize_calls(node.args[1:])):
            raise Unsupported("An unproven or quantized column cannot have a condition.")
        return node.args[1]
    if isinstance(node, op.Join) and (node.how, node.on) == ("inner", TRUE) and is_guard(node.right):
        # A sort or a projection that came to the top would be read as that of the output.
        is_special = isinstance(node.left, op.Sort | op.Project)
        return op.Filter(input=node.left, predicate=TRUE) if is_special else node.left
    return node


def _product(left: op.Plan, right: op.Plan) -> op.Plan:
    return op.Join(how="inner", left=left, right=right)


def _factors(plans: Sequence[op.Plan]) -> Iterator[op.Plan]:
    for plan in plans:
        is_product = isinstance(plan, op.Join) and (plan.how, plan.on) == ("inner", TRUE)
        yield from _factors(op.inputs_of(plan)) if is_product else [plan]
