"""Rewrites a plan so that it has the same result, and a proof only if that result meets a rule."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.output_rules.cells import Use, Uses, bounds_all_values
from zkp_nb.formats.output_rules.checks import FALSE, MARK, GroupChecks, any_of, is_not_true, without_checks
from zkp_nb.formats.output_rules.figures import Figure
from zkp_nb.formats.output_rules.labels import with_unmasked_keys
from zkp_nb.formats.output_rules.overlaps import (
    IN_METHOD,
    IN_OUTPUT,
    find_overlaps,
)
from zkp_nb.formats.output_rules.rows import SourceRows, check_windows, trace_rows, with_unique_partner_check
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.formats.output_rules.shapes import counts_label, has_measures, is_lookup
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks as without_conditions
from zkp_nb.formats.plan.expressions import NULL, AnyNode, Expr, distinct_nodes
from zkp_nb.formats.plan.guards import split_guards, with_guards
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.formats.plan.sharing import MAX_SIZE, tree_size

_TOTALS: Final = ("count", "sum", "avg")


class Rewrite:
    """A plan with the checks of a rule. Raises `OutputRuleError` if the plan cannot meet it.

    Args:
        only: keep only the checks with this message, to find out which one fails.
        version: of `plan`. From 4 on, a value with a condition counts as that value, and overlaps are checked.

    Attributes:
        messages: what the failure of each check means. They hold no value.
        figures: the counts, sums and means that it reveals.
        rounding, cut: the one rounding and the one limit that its counts may have under a base.
        functions: under a base, whether it has the sum or the mean of some source columns.
    """

    def __init__(
        self, plan: op.Plan, rule: OutputRule, schemas: op.Schemas, only: str | None = None, version: int = 4
    ) -> None:
        op.names_of(plan, schemas)  # refuses unknown and repeated columns
        if tree_size(plan) > MAX_SIZE:
            raise OutputRuleError(
                "It reuses its tables too often to be traced.", todo="Split it into several outputs."
            )
        if any(isinstance(operator, op.Regress) for operator in op.operators_of(plan)):
            raise OutputRuleError(
                "No rule covers the estimates of a regression.", todo="Publish counts, sums or means."
            )
        self._rule, self._schemas, self._only = rule, schemas, only
        self._version = version
        self._uses = Uses(plan, rule, schemas, version).by_aggregate
        self.functions: dict[frozenset[str], str] = {}
        self.messages: dict[str, None] = {}
        # Several roundings or cuts of a count would together tell it exactly. Those of true counts take precedence.
        uses = [
            (use.measure.function != "count", use)
            for uses in self._uses.values()
            for use in uses
            if use.measure and not use.test
        ]
        roundings = [(rank, use.rounding) for rank, use in uses if use.rounding]
        cuts = [
            (rank, use.cut)
            for rank, use in uses
            if use.cut and not use.rounding and self._is_suppression(use)
        ]
        self.rounding = min(roundings)[1] if roundings else None
        self.cut = min(cuts)[1] if cuts else None
        self.figures: list[Figure] = []
        self.plan = self._insert_checks(plan)
        if version > 3:
            overlaps = find_overlaps(self.figures, rule, schemas, IN_OUTPUT)
            guards = [overlap.guard for overlap in overlaps if self._register_check(overlap.failure)]
            self.plan = with_guards(self.plan, guards)

    def _register_check(self, message: str) -> bool:
        self.messages[message] = None
        return self._only in (None, message)

    @cache_recursion
    def _insert_checks(self, plan: op.Plan) -> op.Plan:
        if self._version > 3 and not any(each in self._uses for each in op.operators_of(plan)):
            return plan
        if isinstance(plan, op.Join) and has_measures(plan.left) and is_lookup(plan.right, self._version):
            lookup = trace_rows(plan.right, self._schemas, self._register_check, self._version)
            return op.with_inputs(
                plan,
                [
                    self._insert_checks(plan.left),
                    with_unique_partner_check(lookup, plan.on, self._register_check),
                ],
            )
        if not isinstance(plan, op.Aggregate) or plan not in self._uses:
            return op.with_inputs(plan, [*map(self._insert_checks, op.inputs_of(plan))])
        used = {use.measure for use in self._uses[plan]}
        read = tuple(
            measure for measure in plan.measures if measure in used or self._plain(measure) != measure
        )
        check_windows(
            plan.model_copy(update={"measures": read}),
            self._rule.threshold,
            is_assertion=all(use.test for use in self._uses[plan]),
            may_blank=self._rule.blank,
        )
        rows = trace_rows(plan.input, self._schemas, self._register_check, self._version)
        # The plan's own conditions need not hold on the unfiltered rows.
        plain = self._plain(plan)
        rows = replace(
            trace_rows(plain.input, self._schemas, self._register_check, self._version), plan=rows.plan
        )
        unfiltered = op.Aggregate(input=rows.unfiltered, keys=plain.keys)
        categories = with_unmasked_keys(unfiltered, self._schemas) if self._version > 3 else unfiltered
        filtered = plain.input if self._version > 3 and plain.input != rows.unfiltered else None
        checks = GroupChecks(plan.model_copy(update={"input": rows.plan}), categories, self._rule, filtered)
        conditions = [
            any_of(*map(is_not_true, use.path), condition)
            for use in dict.fromkeys(self._uses[plan])
            for failure, condition in self._required_conditions(use, rows, checks)
            if self._register_check(f"{use.place} {failure}")
        ]
        for use in dict.fromkeys(self._uses[plan]):
            if use.measure and use.measure.function in _TOTALS and use.test in (None, "upper", "value"):
                measure, place = self._plain(use.measure), use.place[0].lower() + use.place[1:]
                amount = None if measure.function == "count" else rows.amount(measure.arg or NULL)
                self.figures.append(Figure(place, plain, measure, use, bool(amount and amount.columns)))
        return checks.checked_aggregate(conditions)

    def _plain(self, part: AnyNode) -> AnyNode:
        return without_conditions(part) if self._version > 3 else part

    def _is_suppression(self, use: Use) -> bool:
        """Whether it is a comparison that treats all counts up to the threshold alike."""
        threshold = self._rule.threshold
        return use.cut is not None and use.cut >= (
            use.rounding.apply(threshold) if use.rounding else threshold
        )

    def _assertion_checks(
        self, use: Use, measure: op.Measure, rows: SourceRows, checks: GroupChecks
    ) -> Iterator[Expr]:
        is_mask, function = self._is_suppression(use), measure.function
        amount = rows.amount(self._plain(measure.arg or NULL))
        is_bound = use.test in ("null", "zero") or bounds_all_values(function, use)
        if function not in _TOTALS and not (is_bound and amount):
            raise OutputRuleError(
                f"{use.place} reads a {function}, which can tell the value of a single row.",
                todo="Assert a bound on all rows instead, as in (df.x >= 0).all().",
            )
        if function == "count" and is_mask:
            return
        is_rounded = use.rounding and use.rounding == self.rounding
        if function == "count" and use.test == "value" and self._rule.base > 1 and not is_rounded:
            raise OutputRuleError(
                f"{use.place} tells of a count that is not rounded to {self._rule.base:,}.",
                todo="Assert only a lower bound, or remove the assertion.",
            )
        is_count_mask = checks.has_only_flags(measure) if is_mask and function == "sum" else FALSE
        yield any_of(is_count_mask, checks.has_no_few_rows(measure))
        if not (
            is_mask or counts_label(measure)
        ):  # That none of a few rows has a property describes them all.
            yield checks.has_no_few_rows(op.Measure(name="", function="count"))

    def _required_conditions(
        self, use: Use, rows: SourceRows, checks: GroupChecks
    ) -> Iterator[tuple[str, Expr]]:
        rule, measure, is_mask = self._rule, use.measure, self._is_suppression(use)
        few = f"{rule.threshold:,} or fewer source rows"
        if measure is None:
            yield (
                f"singles out groups of {few}. Drop their rows, or use coarser groups.",
                checks.may_publish_group_keys(),
            )
            return
        if use.test:
            failure = f"tells of a figure from {few}. Remove the assertion, or suppress the figure before it is used."
            yield from (
                (failure, condition) for condition in self._assertion_checks(use, measure, rows, checks)
            )
            return
        if measure.function != "count" and (measure.distinct or measure.function not in ("sum", "avg")):
            raise OutputRuleError(
                f"{use.place} reads a {'distinct ' * measure.distinct}{measure.function}, "
                "which can tell the value of a single row.",
                todo="Publish counts, sums and means only. If it decides ties, sort by the labels too.",
            )
        too_few = (
            f"depends on a figure from {few}. Suppress it by its true count; "
            "zeros do not count towards a sum or a mean."
        )
        is_coarse = use.rounding == self.rounding if use.rounding else is_mask and use.cut == self.cut
        may_be_count = rule.base == 1 or (is_coarse and measure.function != "avg")
        if measure.function == "count":
            if not may_be_count:
                raise OutputRuleError(
                    f"{use.place} depends on a count that is not rounded to {rule.base:,}, "
                    "or not in the same way as the others.",
                    todo=f"Compare counts with one limit, as in n > {rule.threshold}, "
                    f"round them as in round(n / {rule.base}) * {rule.base}, "
                    "and sort and calculate only after that.",
                )
            if not is_mask:
                yield too_few, checks.has_enough_rows(measure)
            return
        is_count = checks.has_only_flags(measure) if may_be_count else FALSE
        is_count_mask = is_count if is_mask and measure.function == "sum" else FALSE
        yield too_few, any_of(is_count_mask, checks.has_enough_rows(measure))
        amount = rows.amount(self._plain(measure.arg or NULL))
        if not (amount and amount.columns):
            failure = (
                "adds up values that could encode a count or a single row. "
                "Add up a column of the counted table, or use a rounded count."
            )
            if not may_be_count:
                raise OutputRuleError(f"{use.place} {failure}")
            yield failure, is_count
        elif rule.base > 1:
            # The means of two columns add up to the mean of their sum.
            parts = [frozenset([name]) for name in amount.columns] if self._version > 3 else [amount.columns]
            if any(self.functions.setdefault(part, measure.function) != measure.function for part in parts):
                raise OutputRuleError(
                    f"{use.place} gives away an exact count, as a sum divided by its mean.",
                    todo="Publish one of them, or divide the sum by the rounded count.",
                )
            yield (
                "adds up equal values, which tells their exact count. Use a rounded count.",
                any_of(is_count, checks.has_varied_values(measure)),
            )
        if rule.dominance < 100:
            yield (
                f"has a cell of which two rows hold more than {rule.dominance}%. "
                "Merge its group with another, or leave it out.",
                any_of(is_count_mask, checks.is_undominated(measure)),
            )


def split_plan_and_rule(
    plan: op.Plan, schemas: op.Schemas, version: int = 4
) -> tuple[op.Plan, OutputRule | None]:
    """The plan without its checks, and their rule. If they are not exactly a rule's, the plan itself and None.

    The guards across the outputs of a method are removed unchecked: only an audit with that method can build them.
    """
    names = (node.name for node in distinct_nodes([plan]) if isinstance(node, op.Measure))
    if mark := next((name for name in names if name.startswith(MARK)), None):
        with suppress(ZkpError, RecursionError):
            own = split_guards(plan, IN_METHOD)[0] if version > 3 else plan
            rule, original = (
                OutputRule.read(mark.removeprefix(MARK)),
                without_checks(split_guards(own, IN_OUTPUT)[0]),
            )
            if Rewrite(original, rule, schemas, version=version).plan == own:
                return original, rule
    return plan, None
