"""Dictionaries whose keys come from the data, or exist on only some paths."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from zkp_nb.formats.plan.expressions import Expr, Unsupported, call
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, negate, simplify
from zkp_nb.stories.compiler.control_flow.iteration import as_single_loop, only_item
from zkp_nb.stories.compiler.control_flow.merging import choice_of, merge
from zkp_nb.stories.compiler.objects.held_tables import hold
from zkp_nb.stories.compiler.objects.key_order import move_to_end, placed_keys, presence_of
from zkp_nb.stories.compiler.objects.records import (
    cell,
    has_items,
    items_in,
    live_options,
    map_entries,
    stack_records,
)
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    DataKey,
    Gap,
    Many,
    Value,
    is_constant,
    is_open,
    options_of,
)
from zkp_nb.stories.compiler.session import current


@dataclass(eq=False)
class EarlierPairs(Gap):
    """What earlier iterations of a loop have added to a dictionary.

    Attributes:
        value_for: gives what they have left under a key from the data.
        is_bypassed: another key was read, which they might have set too.
    """

    value_for: Callable[[DataKey], Value]
    is_bypassed: bool = False


def key_cells(key: Value) -> list[Col]:
    """The parts of a key."""
    return [*map(cell, key if isinstance(key, tuple) else [key])]


def stored_key(key: Value) -> Value:
    """A key as a dictionary holds it."""
    if is_constant(key):
        return key
    return DataKey(tuple(col.expr for col in key_cells(key)), key)


def stored_pairs(dictionary: dict[Value, Value]) -> list[Value]:
    """Its entries, which are pairs. Keys from the data may repeat."""

    def pair(key: Value, value: Value) -> Value:
        if value is ABSENT or isinstance(key, Many | Gap):
            return value if value is ABSENT else key
        return key.value if isinstance(key, DataKey) else key, value

    return [
        merge(
            place,
            choice_of((guard, pair(key, option)) for guard, option in options_of(dictionary[key])),
            ABSENT,
        )
        for key, place in placed_keys(dictionary)
    ]


def distinct_pairs(dictionary: dict[Value, Value]) -> list[Value]:
    """Its entries. Unless the code shows it, a condition of the method says that no key was set twice."""
    pairs = stored_pairs(dictionary)
    if is_open([*dictionary]) and not has_distinct_keys(pairs, set()):
        try:
            widths = {len(key_cells(key)) for key, _ in items_in(pairs)}
            if len(widths) != 1:
                raise Unsupported(
                    "The keys of a dictionary have different lengths.", todo="Use a list of records."
                )
            rows, cols = stack_records(
                pairs, lambda pair: [*map(Scalar, key_cells(pair[0]))], ["key"] * max(widths)
            )
        except Unsupported as error:
            return [Gap(current().unknown(error.what, error.todo))]
        counts = (
            Col(it.scalar("count"), "int", False) for it in (rows, rows.group([col.expr for col in cols]))
        )
        flow.assume(current().guard_of(arithmetic.compare("=", *counts)))
    return pairs


def has_distinct_keys(pairs: Sequence[Value], loop_keys: set[Expr]) -> bool:
    def is_distinct(option: Value) -> bool:
        if isinstance(option, Many):
            return bool(option.loop.key) and has_distinct_keys(option.entries, {*loop_keys, *option.loop.key})
        return not isinstance(option, tuple) or loop_keys <= {col.expr for col in key_cells(option[0])}

    return len(pairs) == 1 and all(is_distinct(option) for _, option in options_of(pairs[0]))


def is_same_key(left: Value, right: Value) -> Guard:
    """Whether two keys are equal."""
    if is_constant([left, right]):
        return bool(left == right)
    ours, theirs = key_cells(left), key_cells(right)
    return len(ours) == len(theirs) and current().guard_of(c.logic("and", map(_is_same_cell, ours, theirs)))


def _is_same_cell(ours: Col, theirs: Col) -> Col:
    is_equal = arithmetic.compare("=", ours, theirs)
    if not (ours.nullable and theirs.nullable):
        return is_equal
    flow.assume(negate(is_ambiguous_key(ours)))
    return (
        is_equal
        if ours.kind in c.NUMERIC
        else Col(call("not_distinct", ours.expr, theirs.expr), "bool", False)
    )


def is_ambiguous_key(col: Col) -> Guard:
    """Python finds NaN by identity. Missing strings are one object, but missing numbers need not be."""
    return col.kind in c.NUMERIC and c.is_known(col) and current().guard_of(c.is_null(col))


def _matches(dictionary: dict[Value, Value], key: Value) -> list[Value]:
    return map_entries(
        distinct_pairs(dictionary), lambda pair: merge(is_same_key(key, pair[0]), pair[1], ABSENT)
    )


def has_key(dictionary: dict[Value, Value], key: Value) -> Guard:
    """`key in dictionary`."""
    if is_constant(key) and not is_open([*dictionary]):
        return has_items([dictionary.get(key, ABSENT)])
    for value in _value_in_loop(dictionary, stored_key(key)):
        return current().unknown_guard(value) if isinstance(value, Unknown) else presence_of(value)
    return has_items(_matches(dictionary, key))


def _value_in_loop(dictionary: dict[Value, Value], stored: Value) -> list[Value]:
    """The value for a key, if the running loop fills the dictionary or has come to that key."""
    value, gaps = dictionary.get(stored, ABSENT), [gap for gap in dictionary if isinstance(gap, Gap)]
    match [key for key in dictionary if key != stored]:
        case _ if gaps and simplify(presence_of(value), current().control.path) is True:
            for gap in gaps:
                if isinstance(gap, EarlierPairs) and not isinstance(stored, DataKey):
                    gap.is_bypassed = True
            return [value]
        case [EarlierPairs() as gap] if isinstance(stored, DataKey):
            earlier = gap.value_for(stored)
            return [earlier if isinstance(earlier, Unknown) else merge(presence_of(value), value, earlier)]
        case [Many(running=[entry]) as many] if value is ABSENT and dictionary[many] is None:
            match live_options(entry):
                case [(_, tuple((key, own)))] if stored_key(key) == stored:
                    distinct_pairs(dictionary)
                    return [own]
    return [gap.unknown for gap in gaps[:1]]


def look_up(dictionary: dict[Value, Value], key: Value, default: Value = ABSENT) -> Value:
    """The value for a key, or the default."""
    stored = stored_key(key)
    value = dictionary.get(stored, ABSENT)
    if known := _value_in_loop(dictionary, stored):
        (value,) = known
    elif is_open([stored, *dictionary]) and [*dictionary] != [stored]:
        options = [
            (guard, only_item(as_single_loop([option])) if isinstance(option, Many | Gap) else option)
            for entry in _matches(dictionary, key)
            for guard, option in options_of(entry)
        ]
        value = ABSENT
        for guard, option in reversed(options):
            value = merge(both(guard, has_items([option])), option, value)
    is_missing = any_of(guard for guard, option in options_of(value) if option is ABSENT)
    return merge(negate(is_missing), value, default)


def default_of(dictionary: dict[Value, Value]) -> Value:
    """What `[]` gives for a missing key."""
    if isinstance(dictionary, defaultdict) and dictionary.default_factory:
        return dictionary.default_factory()
    return 0 if isinstance(dictionary, Counter) else ABSENT


def add_pairs(dictionary: dict[Value, Value], pairs: Sequence[Value]) -> None:
    """`update` with entries."""
    for guard, option in (option for entry in pairs for option in options_of(entry)):
        if isinstance(option, Gap):
            hold(dictionary, option.unknown, dictionary)
            dictionary.clear()
            dictionary[option] = None
        elif isinstance(option, Many):
            dictionary[option] = merge(guard, None, ABSENT)
        elif option is not ABSENT:
            for key_guard, key in options_of(option[0]):
                _set_key(dictionary, stored_key(key), option[1], both(guard, key_guard))


def _set_key(dictionary: dict[Value, Value], stored: Value, value: Value, guard: Guard) -> None:
    old, path = dictionary.get(stored, ABSENT), current().control.path
    if stored in dictionary and (is_new := both(guard, negate(presence_of(old)))):
        later = [*dictionary.values()][[*dictionary].index(stored) + 1 :]
        move_to_end(dictionary, stored, simplify(both(is_new, any_of(map(presence_of, later))), path))
    dictionary[stored] = merge(guard, value, old)
