"""Adds the blanking to the templates of a method, and turns it off for a comparison with the script."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache
from typing import Final, TypeAlias

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import Note, Template
from zkp_nb.formats.output_rules.checks import number
from zkp_nb.formats.output_rules.shapes import has_measures
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import is_guard, without_checks
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Node,
    all_of,
    call,
    distinct_nodes,
    rewrite,
)
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.methods.assembly.blanking.figures import Figure, Grouping, grouping_of
from zkp_nb.stories.methods.assembly.blanking.propagation import (
    Blanked,
    NeedsHiddenFigure,
    flag_name,
    propagate,
)
from zkp_nb.stories.methods.assembly.blanking.secondary import (
    Cells,
    PooledRows,
    cells_by_label,
    contributes,
    copies,
    count_where,
)
from zkp_nb.stories.methods.assembly.blanking.totals import with_direct_totals

_Pools: TypeAlias = Mapping[op.Plan, Mapping[Expr, Sequence[Cells]]]
"""By the `base` of a grouping."""

_SUPPORT: Final = "publishable rows of "

NOT_BLANKED: Final = (
    "it selects or groups rows by a figure, as `nlargest` and `idxmax` do, and that figure may be blank. "
    "Publish the whole table instead"
)


def with_blanks(
    outputs: Mapping[str, Template], threshold: int, schemas: op.Schemas, dummies: Tables
) -> dict[str, Template]:
    """The templates with their small cells blank. One that `cannot_be_blanked` stays as it is."""
    figures: dict[op.Plan, dict[Figure, None]] = {}
    for template in outputs.values():
        trial = _Blanking({}, threshold, schemas)
        with suppress(NeedsHiddenFigure):
            trial.rewrite(template.plan.input)
            for grouping in trial.groupings:
                figures.setdefault(grouping.base, {}).update(dict.fromkeys(grouping.figures))
    pools = {base: cells_by_label([*own], base, dummies) for base, own in figures.items()}
    blanked = {**outputs}
    for name, template in outputs.items():
        with suppress(NeedsHiddenFigure):
            blanked[name] = _Blanking(pools, threshold, schemas).rewrite_template(template)
    return blanked


def cannot_be_blanked(method: Method, output: str) -> bool:
    """Whether the method's rule asks for blanks that this output could not get."""
    plan = method.outputs[output].plan
    if not (method.rule and method.rule.blank) or any(map(_is_mask, distinct_nodes([plan]))):
        return False
    try:
        _Blanking({}, method.rule.threshold, method.schemas).rewrite(plan.input)
    except NeedsHiddenFigure:
        return True
    return False


def without_blanks(method: Method) -> Method:
    """The method in which no cell counts as small, so that it must give all figures of its script."""
    if not (method.rule and method.rule.blank):
        return method
    outputs = {
        name: rewrite(template, lambda node: TRUE if _is_mask(node) else node)
        for name, template in method.outputs.items()
    }
    return method.model_copy(update={"outputs": outputs})


def _is_mask(node: Node) -> bool:
    match node:
        case Call(function=">", args=(Column(name=name), _)):
            return name.startswith(_SUPPORT)
    return False


class _Blanking:
    """Rewrites one template."""

    def __init__(self, pools: _Pools, threshold: int, schemas: op.Schemas) -> None:
        self._pools = pools
        self._threshold = threshold
        self._schemas = schemas
        self._moved: dict[op.Plan, op.Plan] = {}
        self.groupings: list[Grouping] = []
        self.rewrite = cache(self._rewrite)

    def rewrite_template(self, template: Template) -> Template:
        rows = self.rewrite(template.plan.input)
        plan = op.Project(
            input=rows.plan, columns=op.map_expressions(template.plan.columns, rows.unless_blank)
        )
        self._moved[template.plan] = plan
        blanked = template.model_copy(update={"plan": plan})
        return blanked.model_copy(update={"notes": tuple(self._moved_notes(template, blanked))})

    def _rewrite(self, plan: op.Plan) -> Blanked:
        if is_guard(plan) or not has_measures(plan):
            return Blanked(plan, {})
        direct = with_direct_totals(plan)
        if isinstance(direct, op.Aggregate) and not has_measures(direct.input):
            blanked = self._blank_groups(direct)
        else:
            blanked = propagate(direct, [*map(self.rewrite, op.inputs_of(direct))], self._schemas)
        self._moved[plan] = blanked.plan
        return blanked

    def _blank_groups(self, aggregate: op.Aggregate) -> Blanked:
        grouping = grouping_of(aggregate)
        self.groupings.append(grouping)
        rows = PooledRows(grouping, self._pools.get(grouping.base, {}), self._threshold, self._schemas)
        self._moved |= rows.moved
        columns = {column.name: column for column in copies(op.names_of(aggregate, self._schemas))}
        measures = [*aggregate.measures]
        tests = {}
        for figure in grouping.figures:
            name = figure.measure.name
            support = _support(figure.measure, rows.unpooled_terms(figure))
            measures.append(support)
            is_shown = call(">", Column(name=support.name), number(self._threshold))
            columns[name] = op.Named(name=name, expr=call("case", is_shown, Column(name=name), NULL))
            columns[flag_name(name)] = op.Named(name=flag_name(name), expr=call("not", is_shown))
            tests[name] = Column(name=flag_name(name))
        groups = op.Aggregate(input=rows.plan, keys=aggregate.keys, measures=tuple(measures))
        return Blanked(op.Project(input=groups, columns=tuple(columns.values())), tests)

    def _moved_notes(self, original: Template, blanked: Template) -> Iterator[Note]:
        numbers = step_numbers(blanked)
        steps = {place: self._moved.get(step, step) for step, place in step_numbers(original).items()}
        for note in original.notes:
            step = steps.get(note.step)
            if step in numbers and note.expr in {None, *distinct_nodes(op.expressions_of(step))}:
                yield note.model_copy(update={"step": numbers[step]})


def _support(measure: op.Measure, unpooled: Sequence[Expr]) -> op.Measure:
    """What the rule compares with its threshold, or 0 for a pooled label."""
    name = _SUPPORT + measure.name
    value = without_checks(measure.arg or TRUE)
    if measure.distinct:
        return op.Measure(
            name=name, function="count", arg=call("case", all_of(unpooled), value, NULL), distinct=True
        )
    return count_where(name, contributes(measure.function, value), *unpooled)
