"""What a loop runs over, as *entries*: items, choices that may lack an item, `Many` and `Gap`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, MappingView, Sequence
from copy import copy
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import Final

from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported, call
from zkp_nb.frontends.numpy.arrays import Matrix
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.loops import Turns
from zkp_nb.frontends.pandas.reductions import only
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.polars import grouping
from zkp_nb.frontends.polars.values import in_python
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import heap
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, column_of, negate
from zkp_nb.stories.compiler.control_flow.merging import choice_of, is_scalar, merge, with_none
from zkp_nb.stories.compiler.libraries.subplots import AxesArray
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.records import (
    add_parameter,
    bind,
    cell,
    fields_of,
    holds_in_some_iteration,
    items_in,
    live_options,
    stack_records,
)
from zkp_nb.stories.compiler.objects.regrouping import current_groups
from zkp_nb.stories.compiler.objects.twins import link_twins
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    Choice,
    Gap,
    Items,
    Loop,
    Many,
    Value,
    attributes_of,
    is_instance,
    is_open,
    options_of,
    parts_of,
)
from zkp_nb.stories.compiler.restrictions import fixed_labels
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.state import SiteKind

MAX_ITERATIONS: Final = 100_000
"""Of one loop over constants."""


class KeyList(list[Level]):
    """The keys of a group-by that were given as a list. A loop then gets tuples, even of one value."""


def iterate(value: Value) -> Iterable[Value]:
    """The entries of anything but an open dictionary. A list stays live, since a loop may extend it."""
    session = current()
    if isinstance(value, AxesArray):
        return value.entries()
    if isinstance(value, Unknown):
        item = heap.read(value).copy()  # An item of a container or mask is not itself one.
        vars(item).update(name="", is_selection=False)
        return [Gap(item)]
    if isinstance(value, Choice):
        sides = live_options(value)
        return [merge(guard, entry, ABSENT) for guard, option in sides for entry in bounded(iterate(option))]
    if isinstance(value, Symbolic):
        try:
            return _entries_of_stand_in(value)
        except Unsupported as error:
            return [
                Gap(session.unknown(error.what, error.todo or "Loop over `groupby`, `unique` or `iterrows`."))
            ]
    if isinstance(value, Items):
        return _consume(value)
    if isinstance(value, set | frozenset) and all(isinstance(member, str) for member in value):
        return sorted(value)  # Python's order differs from run to run.
    if isinstance(value, Iterator):
        require_fresh(value)
    return [*value] if isinstance(value, dict | set | MappingView) else value  # type: ignore[misc]


def unknown_rest() -> Gap:
    """What is left of a generator, after code that may have stopped at any item."""
    return Gap(current().unknown("The rest of this generator depends on the data.", "Make a list of it."))


def _consume(items: Items) -> Iterator[Value]:
    """Takes the entries of a generator. A path that leaves a loop over the data early has an unknown rest."""
    while items:
        entry = items.pop(0)
        if not isinstance(entry, Many):
            yield entry
            continue
        rest = unknown_rest()
        items.insert(0, rest)
        yield entry
        items[:] = [item for item in items if item is not rest]


def require_fresh(value: Value) -> None:
    """Refuses to change, on only some paths, an object that snapshots cannot copy."""
    for join in current().control.stack:
        earlier = [*join.roots, *(join.parked[-1].state.targets if join.parked else ())]
        if any(target is value for target in earlier):
            current().stop(
                f"An object of type {type(value).__name__} is changed in a branch or loop on the data.",
                "Use a list or a dictionary in its place.",
            )


def bounded(entries: Iterable[Value]) -> list[Value]:
    """The entries as a list."""
    listed = [*islice(entries, MAX_ITERATIONS + 1)]
    if len(listed) > MAX_ITERATIONS:
        current().stop(
            f"A loop has more than {MAX_ITERATIONS:,} iterations.", "Use operations on whole columns."
        )
    return listed


def _entries_of_stand_in(value: Value) -> list[Value]:
    value = polars_values.as_iterable(value)
    if isinstance(value, GroupBy):
        return _entries_of_groups(current_groups(value, "__iter__"))
    if isinstance(value, grouping.GroupBy):
        return [loop_over_polars_groups(value)]
    if isinstance(value, Turns):
        return _entries_of_rows(value._table, value._item)
    if isinstance(value, Matrix):
        return [loop_over_rows(value, [*map(Scalar, value.cols)])]
    if not isinstance(value, Series):
        return [*value]
    if value.container is set and value.col.kind == "string":
        value = value.sort_values().tolist()  # As for a set of constants.
    if value.container is set:
        raise Unsupported("The order of a set is arbitrary.", todo="Loop over `sorted(...)`.")
    if (items := fixed_items("loop", value)) is not None:
        return items
    values = _as_groups(value.index if value.container is dict else value)
    scalars = tuple(map(Scalar, values.cols))
    many = loop_over_rows(values, scalars if len(scalars) > 1 else scalars[0])
    return [Many(many.loop, [*map(with_none, many.entries)]) if value.container else many]


def fixed_items(kind: SiteKind, series: Series) -> list[Value] | None:
    """What a loop over a series gets, as constants, if this run fixes them."""
    if series.container is set:
        return None
    labels = fixed_labels(kind, _as_groups(series.index if series.container is dict else series))
    return labels and [label if len(label) > 1 else label[0] for label in labels]


def _entries_of_rows(table: Table, item: Value) -> list[Value]:
    """One loop, or an item for each row if this run fixes the keys of the rows."""
    keys = [
        col for col in (*(level.col for level in table.levels), *table.cols) if col.expr in table.rows.key
    ]
    if (labels := fixed_labels("loop", table.but(cols=keys))) is None:
        return [loop_over_rows(table, item)]

    def value_at(place: int, scalar: Value) -> Value:
        col, constants = cell(scalar), dict(zip((key.expr for key in keys), labels[place], strict=True))
        if col.expr in constants:
            return constants[col.expr]
        return Scalar(_as_item(Series(table.rows, None, None, col).iloc[place].col))

    return [_map_scalars(item, partial(value_at, place)) for place in range(len(labels))]


def _as_groups(values: Series) -> Series:
    """The result of `unique` as a group-by, of which the body's aggregates can become measures."""
    if vars(values).get("distinct_of") is not values.cols[0] or values.group_scope:
        return values
    every_row, expr, order = values.every_row, values.col.expr, values.rows.order
    if values.rows.members is not every_row.distinct([expr]).members:
        return values
    groups = every_row.group([expr])
    if order and order[0].expr == expr:
        order = (order[0].model_copy(update={"expr": groups.key[0]}),)
    elif order == every_row.order:
        order = ascending([groups.measure("min", every_row.sequence())])
    else:
        return values
    return Series(Rows(groups.members, order), None, None, values.col.moved(groups.key[0]))


def loop_over_rows(table: Table, item: Value) -> Many:
    """One iteration for each row. The item's scalars are given as columns of the table."""
    if table.group_scope:
        current().calls.needs_loop = True
        raise Unsupported(
            "A loop inside `groupby.apply` is not supported.", todo="Loop over the group-by instead."
        )
    loop = Loop(table.rows)
    item = map_cells(item, lambda scalar: add_parameter(loop, _as_item(cell(scalar))))
    return _loop_with(loop, item)


def _as_item(col: Col) -> Col:
    """Whether a loop gets numbers of Python or of numpy depends on its container, and on a row's other cells."""
    return replace(col, is_python=col.is_python or None)


def _loop_with(loop: Loop, item: Value) -> Many:
    """Finds the loop's key among the parameters of its item."""
    names = {expr: Column(name=name) for name, expr in loop.values.items()}
    positions = (replace(loop.rows, members=members).position() for members in loop.rows.members.lineage)
    keys: list[tuple[Expr, ...]] = [loop.rows.key, *((position,) for position in positions)]
    loop.key = next((tuple(names[expr] for expr in key) for key in keys if {*key} <= names.keys()), ())
    loop.labels = tuple(
        part.col for part in parts_of(item) if isinstance(part, Scalar) and part.col.expr in loop.key
    )
    loop.own(parts_of(item))
    return Many(loop, [item])


def _entries_of_groups(groups: GroupBy) -> list[Value]:
    keys = replace(groups, as_index=True).grouped([], [])
    if (labels := fixed_labels("loop", keys.index)) is not None:
        return [_key_and_group(groups, label) for label in labels]
    many = loop_over_rows(keys, tuple(Scalar(level.col) for level in keys.levels))
    key, group = _key_and_group(groups, many.entries[0])
    many.loop.own([group])
    return [Many(many.loop, [(key, group)])]


def _key_and_group(groups: GroupBy, key: tuple[Value, ...]) -> tuple[Value, Table]:
    equality = "=" if groups.drops_nulls else "not_distinct"
    tests = [
        Col(call(equality, level.col.expr, c.constant(value).expr), "bool", False)
        for level, value in zip(groups.by, key, strict=True)
    ]
    table = groups.whole if vars(groups.table).get("unselected") is groups.table.cols else groups.table
    group = table.kept(c.logic("and", [*tests, *filter(None, [groups.is_data])]))
    return key if len(key) > 1 or isinstance(groups.by, KeyList) else key[0], group


def loop_over_polars_groups(groups: grouping.GroupBy) -> Many:
    """One iteration for each pair of a key and its rows."""
    keys = groups.agg().as_pandas()
    many = loop_over_rows(keys, tuple(Scalar(in_python(col)) for col in keys.cols))
    (key,) = many.entries
    group = groups.group_of([scalar.col for scalar in key])
    many.loop.own([group])
    return Many(many.loop, [(with_none(key), group)])


def map_cells(item: Value, change: Callable[[Value], Col]) -> Value:
    """A copy of a scalar or a nested record, with other scalars."""

    def change_scalar(scalar: Value) -> Value:
        is_none = _is_none(scalar)
        is_none = is_none and current().guard_of(change(Scalar(column_of(is_none))))
        return merge(is_none, None, Scalar(change(scalar)))

    return _map_scalars(item, change_scalar)


def _map_scalars(item: Value, change: Callable[[Value], Value]) -> Value:
    if isinstance(item, Row):
        name = None if item.name is None else _map_scalars(item.name, change)
        return item.but(cols=[cell(change(Scalar(col))) for col in item.cols], name=name)
    if isinstance(item, tuple | list) and not is_open(item):
        return getattr(item, "_make", type(item))([_map_scalars(part, change) for part in item])
    if isinstance(item, dict) and not is_open(item):
        return {key: _map_scalars(part, change) for key, part in item.items()}
    if is_instance(item):
        heap.write(twin := copy(item), _map_scalars(attributes_of(item), change))
        return twin
    options = options_of(item)
    if isinstance(item, Choice) and all(isinstance(option, dict) for _, option in options):
        keys = {key: None for _, option in options for key in option}
        fields = {
            key: choice_of((guard, option.get(key, ABSENT)) for guard, option in options) for key in keys
        }
        return _map_scalars(fields, change)
    if not all(is_scalar(option) or isinstance(option, Unknown) for _, option in options):
        raise Unsupported(
            "The data decide which of several tables or lists is meant.", todo="Use it inside its loop."
        )
    return change(item)


def _is_none(scalar: Value) -> Guard:
    return any_of(guard for guard, option in options_of(scalar) if option is None)


def _scalars_in(item: Value) -> list[Value]:
    scalars: list[Value] = []
    _map_scalars(item, scalars.append)
    return scalars


def _shape_of(item: Value) -> tuple[object, ...]:
    parts = parts_of(_map_scalars(item, lambda _: None))
    return len(_scalars_in(item)), *((type(part), *(fields_of(part) or ())) for part in parts)


def as_single_loop(entries: Sequence[Value]) -> Many:
    """The same items as one loop that has exactly one in each iteration, so that they have positions."""
    match entries:
        case [Many(loop, [entry])] if not any(
            isinstance(option, Many | Gap) for _, option in options_of(entry)
        ):
            options = [option for option in options_of(entry) if option[1] is not ABSENT]
            is_present = bind(loop, column_of(any_of(guard for guard, _ in options)))
            return Many(loop.over(loop.rows.filter(is_present.expr)), [choice_of(options)])
    return as_new_loop(entries)


def as_new_loop(entries: Sequence[Value]) -> Many:
    """As `as_single_loop`, with copies of the items on parameters of their own."""
    items = [*items_in(entries)]

    # One item stands for all, so a field that is None in any of them gets a flag in each.
    nones = [[_is_none(scalar) for scalar in _scalars_in(item)] for item in items]
    if len({*map(_shape_of, items)}) != 1:
        raise Unsupported("The items of a list have different fields.", todo="Make a DataFrame of it first.")
    may_be_none = [*map(any, zip(*nones, strict=True))]

    def cells(item: Value) -> list[Value]:
        pairs = zip(_scalars_in(item), may_be_none, strict=True)
        return [
            it
            for scalar, is_flagged in pairs
            for it in (scalar, Scalar(column_of(_is_none(scalar))))[: 1 + is_flagged]
        ]

    def new_scalar(_: Value) -> Value:
        scalar = Scalar(add_parameter(loop, replace(next(remaining), is_python=next(python_types))))
        return merge(next(flagged) and current().guard_of(add_parameter(loop, next(remaining))), None, scalar)

    rows, cols = stack_records(entries, cells, ["value"] * len(cells(items[0])))
    loop, remaining, flagged = Loop(rows), iter(cols), iter(may_be_none)
    python_types = (
        c.common_python_type(map(cell, column)) for column in zip(*map(_scalars_in, items), strict=True)
    )
    item = _map_scalars(items[0], new_scalar)
    link_twins(item, items)
    return _loop_with(loop, item)


def only_item(many: Many) -> Value:
    """The item of a single loop with at most one iteration, or else `ABSENT`."""
    loop = many.loop
    over = Series(loop.rows, None, None, c.constant(None)).over()
    item = map_cells(
        many.entries[0],
        lambda scalar: replace(only(over, bind(loop, cell(scalar))), is_python=cell(scalar).is_python),
    )
    link_twins(item, many.entries)
    return merge(negate(holds_in_some_iteration(loop, True)), ABSENT, item)
