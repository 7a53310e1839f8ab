"""Window functions: a measure for every row, from the rows of its partition."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from zkp_nb.circuits.plans import totals
from zkp_nb.circuits.plans.aggregates import (
    PICKS,
    RANKS,
    Picking,
    aggregate,
    aggregate_sums,
    assume_non_null,
    count_and_is_empty,
    group_by,
    group_for_measures,
)
from zkp_nb.circuits.plans.floats.decays import exponential_mean
from zkp_nb.circuits.plans.frames import Frame
from zkp_nb.circuits.plans.guide import Guide
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import look_up
from zkp_nb.circuits.plans.numbering import Numbering
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.plans.relation import Relation, null_unless
from zkp_nb.circuits.plans.spans import SpanFrame
from zkp_nb.circuits.plans.ties import Site
from zkp_nb.circuits.plans.values import Value, key_of
from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported
from zkp_nb.formats.plan.operators import Measure, SortKey
from zkp_nb.formats.plan.ties import reads_ties
from zkp_nb.formats.plan.time_windows import Decay, Span, split_argument
from zkp_nb.util.arrays import np


def lower_window(
    relation: Relation, keys: Sequence[Value], measures: Sequence[Measure], guide: Guide, site: Site
) -> Relation:
    """The relation with a column for each measure."""
    rows, results = relation.rows, dict[str, Value]()
    numbered: dict[tuple[SortKey, ...], tuple[Numbering, Order, list[Measure]]] = {}
    for measure in measures:
        if measure.frame == (None, None) and measure.function not in (*RANKS, "lag"):
            groups = group_for_measures(rows, keys)
            value = aggregate(relation, groups, keys, measure, Picking(guide, site, measures))
            results[measure.name] = totals.broadcast(rows, groups, value)
            continue
        numbers = [it.name for it in measures if it.function == "row_number" and it.order == measure.order]
        key, order = key_of(keys, nulls=True) if keys else None, Order.by_all_keys(relation, measure.order)
        numbering = Numbering.of(rows, key, order, partial(guide.tie_break, numbers))
        numbered.setdefault(measure.order, (numbering, order, []))[2].append(measure)
        results[measure.name] = _ordered_measure(relation, numbering, measure)
    allows_equal = True
    for numbering, order, own in numbered.values() if rows.circuit.version > 1 else ():
        if any(map(reads_ties, own)):
            # Equal rows may swap their results of one numbering, as long as no other one depends on their order.
            others = [results[measure.name] for measure in measures if measure not in own]
            args = [relation.value(expr) for measure in own for expr in _operands(measure)]
            numbering.settle_ties(order, site, [*site.values, *args, *others] if allows_equal else None)
            allows_equal = False
        elif order.blurs:
            numbering.settle_ties(order, replace(site), None)
    return Relation(rows, relation.columns | results)


def _operands(measure: Measure) -> list[Expr]:
    """What a measure reads in each row, apart from its order."""
    arg, qualifier = split_argument(measure)
    return [*filter(None, [arg]), *([qualifier.time] if isinstance(qualifier, Span) else [])]


def _frame_of(relation: Relation, numbering: Numbering, measure: Measure, span: Span | None) -> Frame:
    once = relation.rows.circuit.once
    if span is None:
        return once((numbering, measure.frame), lambda: Frame(numbering, *measure.frame))
    time = relation.value(span.time)
    return once((numbering, time, span[1:]), lambda: SpanFrame(numbering, time, span))


def _ordered_measure(relation: Relation, numbering: Numbering, measure: Measure) -> Value:
    rows, function = relation.rows, measure.function
    if function in RANKS:
        return Value("number", getattr(numbering, "number" if function == "row_number" else function))
    arg, qualifier = split_argument(measure)
    if qualifier and (rows.circuit.is_part or not rows.circuit.is_resolved):
        raise Unsupported(
            "A window of a duration or an exponential mean needs version 3 of plans, and no partitions."
        )
    value = relation.value(arg) if arg else None
    if isinstance(qualifier, Decay):
        assert value
        return exponential_mean(numbering, value, qualifier)
    if value and function == "lag":
        steps = -max(min(measure.offset, rows.count), -rows.count)
        exists = numbering.has_row_at_offset(steps)
        terms = numbering.read_at(rows.where(exists), numbering.place + steps, value.terms)
        return null_unless(exists, value.of_terms(iter(terms)))
    frame = _frame_of(relation, numbering, measure, qualifier)
    if value is None:
        return Value("number", frame.size)
    if function not in PICKS:
        is_listed = function == "quantile" or measure.distinct
        return (
            _aggregate_frames(frame, measure, value)
            if is_listed
            else aggregate_sums(frame, rows, function, value)
        )
    exists, terms = (
        1 - count_and_is_empty(frame, value)[1],
        [each.flat() for each in assume_non_null(value).terms],
    )
    if function in ("first", "last"):
        terms = frame.first_or_last_terms(rows.where(exists), value.present, terms, last=function == "last")
    else:
        order = Order.of(rows.where(value.present), value)
        terms = frame.min_row_terms(value.present, order.reversed() if function == "max" else order, terms)
    return null_unless(exists, value.of_terms(iter(terms)))


def _aggregate_frames(frame: Frame, measure: Measure, value: Value) -> Value:
    """A measure that needs all values of a frame at once. The frames are written out, and become groups."""
    rows, owner, terms = frame.materialize(value.terms)
    relation, keys = Relation(rows, {"": value.of_terms(iter(terms))}), [Value("number", owner)]
    of_groups = measure.model_copy(update={"arg": Column(name=""), "frame": (None, None)})
    groups = group_by(rows, keys)
    result, heads = aggregate(relation, groups, keys, of_groups, None), groups.heads
    filled = frame.heads.where(frame.filled)

    def places() -> Places:
        at = np.full(filled.count, -1)
        at[heads.values(owner)[heads.mask]] = np.flatnonzero(heads.mask)
        return at

    terms = look_up(filled, [filled.space.index], heads, [owner], result.terms, places)
    result = result.of_terms(iter(terms))
    if measure.function == "count":
        return replace(result, number=frame.filled * result.number)
    return null_unless(frame.filled, result)
