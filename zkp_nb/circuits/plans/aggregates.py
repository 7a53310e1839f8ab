"""Aggregates of groups, and of the frames of a window."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache, partial
from typing import Final, NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.calls import evaluate
from zkp_nb.circuits.plans.frames import Frame
from zkp_nb.circuits.plans.guide import Guide
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Groups, look_up
from zkp_nb.circuits.plans.numbering import Numbering
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.plans.relation import Relation, null_unless
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, lift
from zkp_nb.circuits.plans.ties import Site, Ties, ties_between
from zkp_nb.circuits.plans.values import Value, as_number, key_of
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan.expressions import Call, Expr, Unsupported
from zkp_nb.formats.plan.operators import PAIRED, Measure
from zkp_nb.formats.plan.ties import reads_ties
from zkp_nb.util.arrays import np

RANKS: Final = ("row_number", "rank", "dense_rank")
SUMS: Final = ("count", "sum", "avg", "var_samp", "var_pop")
PICKS: Final = ("min", "max", "first", "last")

_FRACTION: Final = re.compile(r"0(\.[0-9]{1,18})?|1(\.0{1,18})?")


def check_measure(measure: Measure, *, in_window: bool) -> None:
    """Refuses a measure with a field that means nothing for its function, since its text would show the field."""
    function, is_framed = measure.function, measure.frame != (None, None)
    is_positional = function in (*RANKS, "lag")
    if (is_positional or is_framed) and not in_window:
        raise Unsupported(f"Only a window can have {'a frame' if is_framed else function}.")
    if measure.arg is None and (measure.distinct or function not in (*RANKS, "count")):
        raise Unsupported(f"The aggregate {function} needs an argument.")
    if function in PAIRED:
        argument_pair(measure)
    if function == "quantile" and not _FRACTION.fullmatch(measure.fraction):
        raise Unsupported("The fraction of a quantile must be from 0 to 1, with at most 18 digits.")
    unused = {
        "argument": measure.arg is not None and function in RANKS,
        "DISTINCT": measure.distinct and (is_positional or function in ("first", "last", *PAIRED)),
        "fraction": measure.fraction and function != "quantile",
        "offset": measure.offset and function != "lag",
        "window": in_window and function in PAIRED,
        "frame": is_framed and is_positional,
    }
    if field := next((name for name, is_set in unused.items() if is_set), None):
        raise Unsupported(f"The aggregate {function} takes no {field}.")


def argument_pair(measure: Measure) -> tuple[Expr, Expr]:
    """The two arguments of one of `PAIRED`."""
    match measure.arg:
        case Call(function="pair", args=(x, y)):
            return x, y
    raise Unsupported(f"The aggregate {measure.function} takes a pair of values.")


def group_by(rows: Rows, keys: Sequence[Value], count: int | None = None) -> Groups:
    """The groups of rows with equal values, among them null."""
    return Groups.of(rows, key_of(keys, nulls=True) if keys else None, count)


def group_for_measures(rows: Rows, keys: Sequence[Value], count: int | None = None) -> Groups:
    """Like `group_by`, for a caller that does not need the representatives to lie among the rows."""
    if keys and count is None and rows.circuit.is_large(rows.count):
        from zkp_nb.circuits.plans.scans.groups import hidden_groups  # Other plans are verified without it.

        return hidden_groups(rows, keys)
    return group_by(rows, keys, count)


class Picking(NamedTuple):
    """What `first` and `last` need to know of their operator.

    Attributes:
        measures: all that it computes.
    """

    guide: Guide
    site: Site
    measures: Sequence[Measure]


def aggregate(
    relation: Relation, groups: Groups, keys: Sequence[Value], measure: Measure, picking: Picking | None
) -> Value:
    """A measure on the representatives of the groups. Only `first` and `last` need `picking`."""
    function = measure.function
    if measure.arg is None:
        return Value("number", groups.size)
    value = relation.value(measure.arg)
    rows = relation.rows.where(value.present)
    if measure.distinct and function not in PICKS:
        rows = group_by(rows, [*keys, assume_non_null(value)]).heads
        value = replace(value, null=1 - rows.live, clean=False)
    if function in SUMS:
        return aggregate_sums(groups, relation.rows, function, value)
    count, null = count_and_is_empty(groups, value)
    if function == "quantile":
        quantile = _quantile(groups, rows, assume_non_null(value), count, null, Fraction(measure.fraction))
        return null_unless(1 - null, quantile)
    if function in ("min", "max"):
        if (
            rows.circuit.version > 3 and value.kind == "number"
        ):  # A maximum would also store the negated value.
            value = replace(value, number=value.number.flat())
        order = Order.of(rows, value)
        return _leading_value(groups, rows, order.reversed() if function == "max" else order, value, null)
    assert picking
    return _first_or_last(relation, groups, rows, measure, value, null, picking)


def _first_or_last(
    relation: Relation,
    groups: Groups,
    rows: Rows,
    measure: Measure,
    value: Value,
    null: Term,
    picking: Picking,
) -> Value:
    """The first or last value of each group, among the rows that have one."""
    is_last, order = measure.function == "last", Order.by_all_keys(relation, measure.order)

    def orient(order: Order) -> Order:
        return order.reversed() if is_last else order

    def rank_ties(tied: Places) -> Places:
        tied = tied[::-1] if is_last else tied
        is_shown = picking.guide.with_columns({measure.name: value}, tied).is_shown()
        return tied[np.argsort(~is_shown[tied], kind="stable")]

    def find_ties() -> Ties:
        live, best = np.flatnonzero(rows.mask), np.flatnonzero(_leader_mask(groups, rows, orient(order)))
        of_group = np.zeros(groups.heads.count, np.int64)
        of_group[groups.places()[best]] = best
        picked = of_group[groups.places()[live]]
        tied = (live != picked) & order.are_tied(rows, live, picked)
        return ties_between(rows, live[tied], picked[tied], [value])

    ties = order.settle_ties(rows, picking.site, find_ties, groups.key.order if groups.key else ())
    alike = [it for it in picking.measures if reads_ties(it) and it.order == measure.order]
    if ties is Ties.OPEN and len(alike) > 1:
        # Otherwise each measure could pick a different row, a combination that no single order gives.
        values = {it: relation.value(it.arg) for it in alike if it.arg}
        tie_break = partial(_tie_break_keys, relation.rows, groups, order, alike, values, picking.guide)
        numbering = Numbering.of(relation.rows, groups.key, order, tie_break)
        order = Order((Value("number", numbering.place),), 1)
    return _leading_value(groups, rows, orient(order), value, null, rank_ties, ties)


def _tie_break_keys(
    rows: Rows, groups: Groups, order: Order, measures: Sequence[Measure], values: Mapping[Measure, Value],
    guide: Guide,
) -> list[Integers]:  # fmt: skip
    """Sort keys that put a row with all the first values of the output first, and one with the last ones last."""
    keys: list[Integers] = []
    for function, direction in (("first", order), ("last", order.reversed())):
        picks = [it for it in measures if it.function == function and it.frame == (None, None)]
        if shown := {it.name: values[it] for it in picks if guide.shows(it.name)}:
            is_shown = guide.with_columns(shown, _leading_rows(groups, rows, direction)).is_shown()
            keys.append(is_shown if function == "last" else ~is_shown)
    numbers = [it.name for it in measures if it.function == "row_number"]
    return [*guide.tie_break(numbers), *keys] if numbers else keys


def assume_non_null(value: Value) -> Value:
    """The value for rows on which it is known not to be null."""
    return replace(value, null=ZERO)


def count_and_is_empty(scope: Groups | Frame, value: Value) -> tuple[Term, Term]:
    """How many values are not null, and the bit that there is none."""
    count = scope.size if value.null == ZERO else scope.total(value.present)
    return count, ZERO if count.low > 0 else scope.heads.is_zero(count)


def as_summand(rows: Rows, value: Value, function: str) -> Value:
    """The value as a multiple of a unit, with the divisor 1."""
    if value.divisor != ONE:
        raise Unsupported(
            f"The aggregate {function} is not supported for quotients.", todo="Round them first."
        )
    is_time = value.kind == "duration" and function in ("sum", "avg")
    is_time |= value.kind in ("time", "zoned time") and function == "avg"
    return value if is_time else as_number(value, f"The aggregate {function}")


def aggregate_sums(scope: Groups | Frame, rows: Rows, function: str, value: Value) -> Value:
    """One of `SUMS`."""
    if function == "count":
        return Value("number", scope.size if value.null == ZERO else scope.total(value.present))
    value, heads = as_summand(rows, value, function), scope.heads
    (count, null), number = count_and_is_empty(scope, value), value.zero_nulls().number
    number = number.flat() if rows.circuit.version == 1 or function not in ("sum", "avg") else number
    total, nonzero = scope.total(number), (count + null).within(1, max(count.high, 1))
    if function in ("sum", "avg"):
        divisor = nonzero if function == "avg" else ONE
        return replace(value, number=total, null=null, divisor=divisor, clean=True, literal=None)
    spread = heads.times(count, scope.total(rows.times(number, number))) - heads.times(total, total)
    if function == "var_pop":
        divisor = nonzero * nonzero
    else:
        null = heads.is_zero(nonzero - 1)
        divisor = nonzero * (nonzero - 1) + null
    spread, divisor = spread.within(0, spread.high), divisor.within(1, max(divisor.high, 1))
    return Value("number", spread, null, value.unit**2, divisor, clean=True)


def _leading_rows(groups: Groups, rows: Rows, order: Order) -> Places:
    """The rows that come first in their group, including ties; for the prover."""
    live = np.flatnonzero(rows.mask)
    places, ranks = groups.places()[live], order.ranks(rows)[live]
    least = np.full(rows.count, rows.count)
    np.minimum.at(least, places, ranks)
    least_of_group = least[places]
    is_leading = ranks == least_of_group
    leading = live[is_leading]
    return np.asarray(leading)


def _leader_mask(
    groups: Groups, rows: Rows, order: Order, preferred: Callable[[Places], Places] | None = None
) -> Mask:
    """One such row of each group. `preferred` puts tied rows into the order in which they are picked."""
    tied = _leading_rows(groups, rows, order)
    if preferred and len(np.unique(groups.places()[tied])) < len(tied):
        tied = preferred(tied)
    mask = np.zeros(rows.count, np.bool_)
    mask[tied[np.unique(groups.places()[tied], return_index=True)[1]]] = True
    return mask


def _leading_value(
    groups: Groups, rows: Rows, order: Order, value: Value, null: Term,
    preferred: Callable[[Places], Places] | None = None, ties: Ties | None = None,
) -> Value:  # fmt: skip
    """The value of a row that comes first in each group.

    Args:
        ties: what is proven of the rows that tie with it.
    """
    picked = rows.subset(lambda: _leader_mask(groups, rows, order, preferred)).live
    groups.heads.require_zero(groups.total(picked) + null - 1)

    def picked_term(term: Term) -> Term:
        if term.constant is not None:
            return term
        term = term.flat()
        if term.linear[0][0][1] < 0:  # A descending key shares the column of its value.
            return -picked_term(-term)
        return groups.total(picked * term).within(min(term.low, 0), max(term.high, 0))

    least = value.of_terms(map(picked_term, assume_non_null(value).terms))
    bound = order.of_terms(groups.broadcast([*map(picked_term, order.terms())]))
    steps = order.differences(rows, bound)
    if ties is Ties.NONE:
        rows.require_zero(rows.require_order(order.subtract_blur(steps, 1 - picked)) * (1 - picked))
    elif ties is Ties.EQUAL:
        tied, own = rows.require_order(steps), assume_non_null(value).terms
        for term, other in zip(own, groups.broadcast(least.terms), strict=True):
            rows.require_zero(tied * (term - other))
    else:
        rows.require_lex_nonnegative(steps)
    divisor = least.divisor
    if divisor.constant is None:
        divisor = (divisor + null).within(1, divisor.high)
    clean = least.number.constant is None and all(each.constant is None for each in least.rest)
    return replace(least, null=null, divisor=divisor, clean=clean, literal=None)


def _quantile(groups: Groups, rows: Rows, value: Value, count: Term, null: Term, fraction: Fraction) -> Value:
    """Interpolates between two values that are looked up by their numbers, for the groups that have values."""
    if value.kind not in ("time", "zoned time", "duration", "float64"):
        value = as_number(value, "A quantile")
    heads, key = groups.heads.where(1 - null), groups.key.parts if groups.key else (ZERO,)
    if rows.circuit.is_large(rows.count):
        from zkp_nb.circuits.plans.scans.quantiles import neighbouring_values  # As for `hidden_groups`.

        skipped, rest = _quantile_position(heads, count, fraction)
        has_next = rest if fraction.denominator == 2 else 1 - heads.is_zero(rest)
        lower, upper = neighbouring_values(groups, heads, rows, value, count, skipped, has_next)
        return lower if rest == ZERO else _interpolate(heads, lower, upper, rest, fraction)
    numbering = Numbering.of(rows, groups.key, Order.of(rows, value))
    skipped, rest = _quantile_position(heads, count, fraction)

    def value_at(skipped: Term) -> Value:
        @cache
        def places() -> Places:
            own, starts = np.unique(groups.places()[numbering.sequence], return_index=True)
            first = np.full(heads.count, -1)
            first[own] = starts
            at = np.where(heads.mask, first + heads.values(skipped), -1)
            return integers.take(numbering.sequence, np.minimum(at, len(numbering.sequence)), -1)

        terms = look_up(
            heads, [*groups.head_key, skipped + 1], rows, [*key, numbering.number], value.terms, places
        )
        return replace(value.of_terms(iter(terms)), literal=None)

    lower = value_at(skipped)
    if rest == ZERO:
        return lower
    upper = value_at(skipped + (rest if fraction.denominator == 2 else 1 - heads.is_zero(rest)))
    return _interpolate(heads, lower, upper, rest, fraction)


def _quantile_position(heads: Rows, count: Term, fraction: Fraction) -> tuple[Term, Term]:
    before = (count - 1).within(0, max(count.high - 1, 0))
    return heads.divide(before * fraction.numerator, lift(fraction.denominator))


def _interpolate(heads: Rows, lower: Value, upper: Value, rest: Term, fraction: Fraction) -> Value:
    share = Value("number", rest, unit=Fraction(1, fraction.denominator))
    if heads.circuit.strict and lower.kind == "number" and lower.divisor != ONE:  # One divisor fewer.
        weighted = (lower, replace(share, number=fraction.denominator - rest)), (upper, share)
        return evaluate(heads, "+", [evaluate(heads, "*", pair) for pair in weighted])
    return evaluate(heads, "+", [lower, evaluate(heads, "*", [evaluate(heads, "-", [upper, lower]), share])])
