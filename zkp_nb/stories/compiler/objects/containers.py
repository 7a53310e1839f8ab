"""Lists, tuples, sets and dictionaries whose items or length may depend on the data."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from operator import itemgetter

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import sort_keys
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import any_of, both, negate
from zkp_nb.stories.compiler.control_flow.iteration import (
    as_single_loop,
    bounded,
    iterate,
    map_cells,
    only_item,
)
from zkp_nb.stories.compiler.control_flow.merging import is_scalar, merge, spoil
from zkp_nb.stories.compiler.control_flow.truth import is_in_row_function, truth_of
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.libraries.unknown_code import MUTATORS, derive
from zkp_nb.stories.compiler.objects import dictionaries
from zkp_nb.stories.compiler.objects.held_tables import hold
from zkp_nb.stories.compiler.objects.records import (
    add_parameter,
    bind,
    cell,
    has_items,
    holds_in_some_iteration,
    items_in,
    length_of,
    live_options,
    map_entries,
    table_of_list,
)
from zkp_nb.stories.compiler.objects.twins import link_twins
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Choice,
    Gap,
    Items,
    Many,
    Value,
    has_repeats,
    is_constant,
    is_open,
    parts_of,
    special_method,
    unknowns_in,
)
from zkp_nb.stories.compiler.rewriting.rewrite_expressions import Pattern
from zkp_nb.stories.compiler.session import current


def live_entries(value: Value) -> Iterable[Value]:
    """What a loop over any value runs over."""
    if isinstance(value, dict) and is_open(value):
        return map_entries(dictionaries.distinct_pairs(value), lambda pair: pair[0])
    if isinstance(value, Choice):
        flow.leave_if(any_of(guard for guard, option in value.options if option is None), TypeError())
        return [
            merge(guard, entry, ABSENT)
            for guard, option in live_options(value)
            for entry in entries_of(option)
        ]
    method = special_method(value, "__iter__")
    return iterate(method() if method else value)


def entries_of(value: Value) -> list[Value]:
    """`list(value)`."""
    return bounded(live_entries(value))


def pairs_of(value: Value) -> list[Value]:
    """The entries of `dict(value)`, as pairs."""
    if isinstance(value, dict):
        return dictionaries.distinct_pairs(value)
    if isinstance(value, Choice):
        return [
            merge(guard, pair, ABSENT) for guard, option in live_options(value) for pair in pairs_of(option)
        ]
    is_mapping = isinstance(value, Mapping | Row) or (
        hasattr(type(value), "keys") and not isinstance(value, Series)
    )
    if is_mapping or (isinstance(value, Series) and not value.by_position):
        value = value.items()
    return map_entries(entries_of(value), partial(unpack, ("", "")))


def collect(kind: str, entries: list[Value]) -> Value:
    """A `list`, `generator`, `set` or `dict` of entries."""
    if kind == "dict":
        dictionary: dict[Value, Value] = {}
        add_pairs(dictionary, entries)
        return dictionary
    if kind == "set":
        return (
            set(entries)
            if is_constant(entries)
            else in_library("A set", lambda: table_of_list(entries).as_set())
        )
    return Items(entries) if kind == "generator" else entries


def add_pairs(dictionary: dict[Value, Value], pairs: Sequence[Value]) -> None:
    """`update`. An unknown key may be any key."""

    def entry_of(pair: Value) -> Value:
        if keys := unknowns_in(pair[0]):
            hold(dictionary, keys[0], pair[1])
            return Gap(keys[0])
        return pair

    dictionaries.add_pairs(dictionary, map_entries(pairs, entry_of))


def unpack(pattern: Pattern, value: Value) -> tuple[Value, ...]:
    """The values for the single targets of an assignment."""
    if isinstance(pattern, str):
        return (value,)
    if isinstance(value, Choice):
        return tuple(flow.for_option(value, partial(unpack, pattern)))
    items = entries_of(value)
    if len(items) == len(pattern) and "*" not in pattern and not has_repeats(items):
        items = [flow.present(item, ValueError) for item in items]
    if is_open(items):
        length = in_library("Unpacking", partial(length_of, items))
        if isinstance(length, Unknown) or "*" in pattern:
            cause = (
                length
                if isinstance(length, Unknown)
                else current().unknown("`*` needs a fixed number of items.")
            )
            items = [derive([value, cause], is_part=not isinstance(value, Series))] * len(pattern)
        else:
            flow.leave_if(truth_of(length != len(pattern)), ValueError())
            items = [item_of_list(items, place) for place in range(len(pattern))]
    elif "*" in pattern and len(items) >= len(pattern) - 1:
        start = pattern.index("*")
        end = start + len(items) - len(pattern) + 1
        items[start:end] = [items[start:end]]
    if len(items) != len(pattern):
        raise ValueError(f"{len(items)} values cannot be unpacked into {len(pattern)}")
    return tuple(leaf for part, item in zip(pattern, items, strict=True) for leaf in unpack(part, item))


def item_of_list(entries: Sequence[Value], key: Value) -> Value:
    """`entries[key]`, where the key or the number of items depends on the data."""
    if isinstance(key, int) and not is_open(entries[: key + 1] if key >= 0 else entries[key:]):
        return entries[key]
    item = in_library("Indexing this list", partial(_select, entries, key))
    return derive([entries, item], is_part=True) if isinstance(item, Unknown) else _present(item, IndexError)


def _select(entries: Sequence[Value], key: Value) -> Value:
    if isinstance(key, Scalar) and not is_open(entries):
        return dictionaries.look_up(
            {place: entries[place] for place in range(-len(entries), len(entries))}, key
        )
    many = as_single_loop(entries)
    table = Series(many.loop.rows, None, None, c.constant(None))
    if isinstance(key, Scalar):
        flow.assume(truth_of(key >= 0))
        table = table[table.holding(table.places()).eq(key)]
    else:
        table = table.iloc[key if isinstance(key, slice) else slice(key, key + 1 or None)]
    many = Many(many.loop.over(table.rows), many.entries)
    return [many] if isinstance(key, slice) else only_item(many)


def _present(value: Value, error: type[Exception]) -> Value:
    if value is ABSENT:
        raise error
    return flow.present(value, error)


def value_for(dictionary: dict[Value, Value], key: Value, default: Value = ABSENT) -> Value:
    """`dictionary[key]`, or with a default `get`."""
    if unknowns_in(key):
        return derive([dictionary, key, default], is_part=True)
    if is_constant(key) and not is_open(dictionary):
        return dictionary[key] if default is ABSENT else dictionary.get(key, default)
    is_table = (
        type(dictionary) is dict and not is_open(dictionary) and all(map(is_scalar, dictionary.values()))
    )
    if is_table and isinstance(key, Scalar) and is_in_row_function() and default is not None:
        args = ("getitem", dictionary) if default is ABSENT else ("get", dictionary, default)
        return in_library("This lookup", partial(key.as_argument_of, *args))
    fallback = dictionaries.default_of(dictionary) if default is ABSENT else default
    value = in_library("This lookup", partial(dictionaries.look_up, dictionary, key, fallback))
    if isinstance(value, Unknown):
        value = derive([dictionary, value], is_part=True)
    if isinstance(dictionary, defaultdict) and default is ABSENT:
        add_pairs(dictionary, [(key, value)])
    return _present(value, KeyError)


def existing_key(owner: Value, key: Value) -> Value:
    """For `owner[key] += x`: a key from the data as a choice among the constant keys."""
    is_closed = type(owner) in (dict, list) and owner and not is_open(owner)
    if not is_closed or not isinstance(key, Scalar):
        return key
    labels = owner if isinstance(owner, dict) else range(-len(owner), len(owner))
    choice: Value = Choice([])
    for label in labels:
        is_known = any_of(guard for guard, _ in choice.options)
        choice.options.append((both(negate(is_known), dictionaries.is_same_key(key, label)), label))
    is_known = any_of(guard for guard, _ in choice.options)
    flow.leave_if(negate(is_known), KeyError() if isinstance(owner, dict) else IndexError())
    return choice


def enumerated(entries: Sequence[Value], start: Value) -> list[Value]:
    """`enumerate` of an open list."""
    many = as_single_loop(entries)
    place = add_parameter(many.loop, Col(many.loop.rows.position(), "int", False, is_python=True))
    return [Many(many.loop, [(Scalar(place) if start is None else Scalar(place) + start, many.entries[0])])]


def zipped(lists: Sequence[Sequence[Value]]) -> list[Value]:
    """`zip` of lists of which some are open."""
    first, *others = map(as_single_loop, lists)
    loop, items, rows = first.loop, [first.entries[0]], first.loop.rows

    def align(other: Many, scalar: Value) -> Col:
        col, own = bind(other.loop, cell(scalar)), other.loop.rows
        return col if own == rows else col.moved(own.lookup(col.expr, [own.position()], [rows.position()]))

    for other in others:
        items.append(map_cells(other.entries[0], lambda scalar: add_parameter(loop, align(other, scalar))))  # noqa: B023
        link_twins(items[-1], other.entries)
        loop.own(parts_of(items[-1]))
        loop.rows = loop.rows.filter(align(other, True).expr)
    return [Many(loop, [tuple(items)])]


def unzipped(entries: Sequence[Value]) -> Value:
    """`zip(*entries)` of an open list."""
    records = map_entries(entries, lambda record: tuple(entries_of(record)))
    widths = {-1 if is_open(record) else len(record) for record in items_in(records)}
    if len(widths) != 1 or -1 in widths:
        raise Unsupported("The items of a list have different lengths.", todo="Give them the same fields.")
    fields = (tuple(map_entries(records, itemgetter(place))) for place in range(*widths))
    return Items(merge(has_items(records), field, ABSENT) for field in fields)


def sorted_by_keys(pairs: Sequence[Value], reverse: bool) -> Value:
    """The items of pairs of a key and an item, in the order of the keys."""
    if not is_open(pairs) and is_constant([key for key, _ in pairs]):
        return [item for _, item in sorted(pairs, key=lambda pair: pair[0], reverse=reverse)]

    def sort() -> list[Value]:
        many = as_single_loop(pairs)
        loop, ((key, item),) = many.loop, many.entries
        cols = dictionaries.key_cells(key)
        # With NaN among the keys, Python's order is arbitrary.
        has_null = any_of(current().guard_of(c.is_null(col)) for col in cols)
        if all(map(c.is_known, cols)):
            flow.assume(negate(holds_in_some_iteration(loop, has_null)))
        keys = sort_keys([replace(bind(loop, col), categories=None) for col in cols], not reverse)
        return [Many(loop.over(loop.rows.sort(keys)), [item])]

    result = in_library("Sorting this list", sort)
    return derive([pairs, result], is_part=True) if isinstance(result, Unknown) else result


def call_method(owner: Value, name: str, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    """A method of a container, where that or an argument depends on the data."""
    match owner, name, args:
        case list(), "append", [item]:
            return owner.append(item)
        case list(), "extend", [items]:
            return owner.extend(entries_of(items))
        case list(), "insert", [int(0), item]:
            return owner.insert(0, item)
        case _, "copy" | "clear", []:
            return getattr(owner, name)()
        case list(), "insert" | "pop" | "reverse", _ if not is_open(owner) and is_constant(args[:1]):
            return getattr(owner, name)(*args)
        case dict(), "items" | "keys" | "values", [] if not is_open(owner):
            return getattr(owner, name)()
        case dict(), "items", []:
            return pairs_of(owner)
        case dict(), "keys" | "values", []:
            return map_entries(pairs_of(owner), lambda pair: pair[name == "values"])
        case dict(), "get" | "setdefault", [key, *default]:
            value = flow.distribute(lambda own: value_for(owner, own, (*default, None)[0]), key)
            add_pairs(owner, [(key, value)] * (name == "setdefault"))
            return value
        case dict(), "update", _ if not isinstance(owner, Counter):
            return add_pairs(owner, [*(pair for other in args for pair in pairs_of(other)), *options.items()])
        case dict(), "pop", [key, *default] if is_constant([key, *owner]):
            value = value_for(owner, key, *default)
            owner.pop(key, None)
            return value
    kind = type(owner).__name__
    if substitute := current().code.substitutes.get(f"{kind.lower()}_{name}"):
        return substitute(owner, *args, **options)
    unknown = current().unknown(
        f"`{kind}.{name}` is not supported for values of the data.",
        "Collect them in a list, and make a Series of it.",
    )
    result = derive([owner, unknown], is_part=True)
    if name in MUTATORS or name.endswith("update"):
        spoil(owner, unknown)
        hold(owner, unknown, [args, options])
    return result
