"""Turns choices, and lists whose length depends on the data, into the scalars and tables that stand-ins take."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import fields, is_dataclass, replace
from typing import Final, TypeAlias

from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported, columns_of
from zkp_nb.frontends.numpy.arrays import Array, Matrix, as_array
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.compound_cells import compound, parts_in
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.merging import concat, stacked, table_of
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.relations import combining, correlation, deferred
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT, Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, column_of, simplify
from zkp_nb.stories.compiler.control_flow.merging import choice_of, is_scalar, without_none
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.key_order import Moved
from zkp_nb.stories.compiler.objects.values import ABSENT, Choice, Gap, Loop, Many, Value, is_open, options_of
from zkp_nb.stories.compiler.session import current

_BINDING_WEIGHT: Final = 10
"""In operations of a stand-in. Binding walks all that a scalar depends on."""
Records: TypeAlias = tuple[Rows, list[Col]]
Cells: TypeAlias = Callable[[Value], Sequence[Value]]


def new_parameter(stem: str) -> Column:
    """A column that stands for a value of the current iteration."""
    current().control.parameters.add(name := CONTEXT.get().fresh(stem))
    return Column(name=name)


def add_parameter(loop: Loop, col: Col) -> Col:
    """A column over a loop's rows, as a scalar of its body."""
    if parts := parts_in(col, col.unit):
        return compound((add_parameter(loop, part) for part in parts), col.unit)
    name = next((name for name, expr in loop.values.items() if expr is col.expr), None)
    parameter = Column(name=name) if name else new_parameter("item")
    loop.values[parameter.name] = col.expr
    return replace(col, expr=parameter, exact=False) if c.is_known(col) else col


def bind(loop: Loop, col: Col) -> Col:
    """A scalar of a loop's body, as a column over its rows."""
    current().count_operation(_BINDING_WEIGHT)
    return replace(col, expr=correlation.bind(col.expr, loop.rows, loop.values), exact=False)


def live_options(value: Value) -> list[tuple[Guard, Value]]:
    """The values that it may be on the current path."""
    path = current().control.path
    return [(simplify(guard, path), option) for guard, option in options_of(value) if both(guard, path)]


def cell(value: Value) -> Col:
    """A single value as an expression."""
    value = without_none(value)
    if isinstance(value, Choice):
        options = [(guard, cell(option)) for guard, option in live_options(value) if option is not ABSENT]
        if all(col.kind == "bool" and not col.nullable for _, col in options):
            return column_of(any_of(both(guard, current().guard_of(col)) for guard, col in options))
        merged = c.case([(column_of(guard), col) for guard, col in options[:-1]], options[-1][1])
        return c.once(replace(merged, is_python=c.common_python_type(col for _, col in options)))
    if is_scalar(value) or isinstance(value, Unknown | Col):
        return c.constant(value)
    return c.opaque(
        current().reason("A cell would hold a list or a table.", "Store one number or string in it.")
    )


def fields_of(record: Value) -> dict[Value, Value] | None:
    """The cells of a dictionary, row, dataclass or named tuple by their labels; None for any other value."""
    if isinstance(record, Row):
        return {label: Scalar(col) for label, col in record.cells().items()}
    if is_dataclass(record) and not isinstance(record, type | Many | Gap):
        return {field.name: getattr(record, field.name) for field in fields(record)}
    if isinstance(record, tuple) and hasattr(record, "_fields"):
        return dict(zip(record._fields, record, strict=True))
    if isinstance(record, dict) and is_open([*record]):
        raise Unsupported(
            "The names of columns come from the data.", todo="Give each value a row, or use `pivot`."
        )
    if isinstance(record, dict):
        return {label: value for label, value in record.items() if not isinstance(label, Moved)}
    return None


def items_in(entries: Sequence[Value]) -> Iterator[Value]:
    """Every item that some entries may hold. Raises `Unsupported` at a gap."""
    for _, option in (option for entry in entries for option in live_options(entry)):
        if isinstance(option, Gap):
            raise Unsupported(option.unknown.reason)
        if isinstance(option, Many):
            yield from items_in(option.entries)
        elif option is not ABSENT:
            yield option


def map_entries(entries: Sequence[Value], change: Callable[[Value], Value]) -> list[Value]:
    """The entries with a function applied to each item. It must run no code of the script."""

    def change_option(option: Value) -> Value:
        if isinstance(option, Many):
            return Many(option.loop, map_entries(option.entries, change))
        return option if option is ABSENT or isinstance(option, Gap) else change(option)

    return [
        choice_of((guard, change_option(option)) for guard, option in options_of(entry)) for entry in entries
    ]


def varies_by_row(expr: Expr) -> bool:
    """Whether an expression reads the current row or group of a table, rather than only scalars."""
    exprs = [expr]
    for definition in deferred.row_wise_definitions([expr]):
        match definition:
            case deferred.Computed():
                exprs.append(definition.expr)
            case deferred.LookedUp():
                exprs += definition.ours
            case deferred.Measured() if not Rows(definition.groups).key:
                pass
            case _:
                return True
    return not all(map(deferred.is_deferred, columns_of(*exprs) - current().control.parameters))


def one_row(exprs: Sequence[Expr]) -> Rows:
    """A row over which scalars and constants can be read."""
    if any(map(varies_by_row, exprs)):
        current().calls.needs_loop = True
        raise Unsupported(
            "The function that is applied here makes a list or set whose length depends on its row.",
            todo="Use a list comprehension or a `for` loop over the rows in place of `apply`.",
        )
    try:
        return combining.one_row(exprs)
    except Unsupported:
        return current().files.any_rows().group(())


def stack_records(entries: Sequence[Value], cells: Cells, labels: Sequence[Value]) -> Records:
    """A table with a row for each item of a list."""
    parts: list[Records] = []
    for entry in entries:
        if record := _guarded_record(entry, cells):
            parts.append((one_row([col.expr for col in record]).filter(record[0].expr), record[1:]))
        for guard, option in live_options(entry):
            if isinstance(option, Many):
                rows, cols = _stack_iterations(option, cells, labels)
                parts.append((rows.filter(column_of(guard).expr), cols))
    if not parts:
        return one_row([]).filter(c.constant(False).expr), [c.constant(None)] * len(labels)
    return parts[0] if len(parts) == 1 else stacked(parts, labels)


def _guarded_record(entry: Value, cells: Cells) -> list[Col]:
    """Whether an entry is a single item, and then its cells."""
    options = [it for it in live_options(entry) if not isinstance(it[1], Many) and [*items_in([it[1]])]]
    if not options:
        return []
    is_present = any_of(guard for guard, _ in options)
    guards = [simplify(guard, is_present) for guard, _ in options]
    columns = zip(*(cells(option) for _, option in options), strict=True)
    return [column_of(is_present), *(cell(choice_of(zip(guards, column, strict=True))) for column in columns)]


def _stack_iterations(many: Many, cells: Cells, labels: Sequence[Value]) -> Records:
    loop = many.loop
    if any(isinstance(option, Many) for entry in many.entries for _, option in options_of(entry)):
        return _join_laterally(loop, *stack_records(many.entries, cells, labels))
    records = filter(None, (_guarded_record(entry, cells) for entry in many.entries))
    parts = [(loop.rows, [col.moved(bind(loop, col).expr) for col in record]) for record in records]
    if not parts:
        return stack_records([], cells, labels)
    rows, (is_present, *cols) = parts[0] if len(parts) == 1 else stacked(parts, ["is_added", *labels])
    # A union is ordered by its parts, and the list by iterations.
    rows = rows if len(parts) == 1 else Rows(rows.members, rows.order[::-1])
    return rows.filter(is_present.expr), cols


def _join_laterally(loop: Loop, rows: Rows, cols: Sequence[Col]) -> Records:
    joined, exprs = correlation.lateral(loop.rows, loop.values, rows, [col.expr for col in cols])
    return joined, [col.moved(expr) for col, expr in zip(cols, exprs, strict=True)]


def length_of(entries: Sequence[Value]) -> Scalar:
    """The number of items."""
    rows, _ = stack_records(entries, lambda _: [1], ["item"])
    return Scalar(Col(rows.scalar("count"), "int", False, is_python=True))


def has_items(entries: Sequence[Value]) -> Guard:
    """Whether there is any item."""

    def is_filled(option: Value) -> Guard:
        if isinstance(option, Gap):
            return current().unknown_guard(option.unknown)
        if isinstance(option, Many):
            return holds_in_some_iteration(option.loop, has_items(option.entries))
        return option is not ABSENT

    return any_of(both(guard, is_filled(option)) for entry in entries for guard, option in options_of(entry))


def holds_in_some_iteration(loop: Loop, guard: Guard) -> Guard:
    """A guard of a loop's body, as one of the code around it."""
    if guard is False:
        return False
    condition = c.guarded(bind, loop, column_of(guard))
    if not c.is_known(condition):
        return current().guard_of(replace(condition, kind="bool"))
    count = Col(loop.rows.filter(condition.expr).scalar("count"), "int", False)
    return current().guard_of(arithmetic.compare(">", count, c.constant(0)))


def table_of_list(entries: Sequence[Value]) -> Value:
    """The stand-in for a list of scalars, tuples or records."""
    items = [*items_in(entries)]
    gaps = [
        part.unknown for item in items if isinstance(item, list) for part in item if isinstance(part, Gap)
    ]
    if unknowns := [item for item in (*items, *gaps) if isinstance(item, Unknown)]:
        raise Unsupported(current().joint_reason(unknowns))
    records = [record for item in items if (record := fields_of(item)) is not None]
    if items and len(records) == len(items):
        labels = [*dict.fromkeys(label for record in records for label in record)]
        names = [item.name for item in items if isinstance(item, Row) and item.name is not None]
        if len(names) == len(items):
            return frame_of_records(map_entries(entries, lambda row: (row.name, row)), labels)
        return frame_of_records(map_entries(entries, lambda record: (None, record)), labels).renumbered()
    widths = {len(item) if isinstance(item, list | tuple) and not is_open(item) else 0 for item in items}
    if len(widths) > 1:
        raise Unsupported("The items of a list have different lengths.", todo="Give them the same fields.")
    width = max(widths, default=0)
    rows, cols = stack_records(entries, lambda item: item if width else [item], ["value"] * (width or 1))
    frame = DataFrame(rows, None, range(len(cols)), cols)
    return as_array(frame, Matrix if width else Array).as_container(list)


def frame_of_records(pairs: Sequence[Value], labels: Sequence[Value]) -> DataFrame:
    """A frame from entries that pair an index label with a record."""

    def field(pair: Value, label: Value) -> Value:
        records = options_of(pair[1])
        return choice_of((guard, (fields_of(record) or {}).get(label, ABSENT)) for guard, record in records)

    def key_parts(pair: Value) -> Sequence[Value]:
        return pair[0] if type(pair[0]) is tuple else [pair[0]]

    def cells(pair: Value) -> list[Value]:
        columns = (options_of(field(pair, label)) for label in labels)
        filled = (
            choice_of((guard, None if it is ABSENT else it) for guard, it in column) for column in columns
        )
        return [*key_parts(pair), *filled]

    for label in labels:
        # pandas has no column for a key that no record has.
        if is_open([field(pair, label) for pair in items_in(pairs)]):
            flow.assume(has_items(map_entries(pairs, lambda pair: field(pair, label))))  # noqa: B023
    depth, *other_depths = {len(key_parts(pair)) for pair in items_in(pairs)} or {1}
    if other_depths:
        raise Unsupported("The labels of the rows have different lengths.", todo="Make columns of them.")
    rows, cols = stack_records(pairs, cells, [*["key"] * depth, *labels])
    return DataFrame(rows, [Level(None, key) for key in cols[:depth]], labels, cols[depth:])


def tables_of_list(entries: Sequence[Value]) -> list[Table]:
    """Tables whose rows, one after another, are those of the tables in a list."""
    tables = []
    for guard, option in (option for entry in entries for option in live_options(entry)):
        if isinstance(option, Many) and (inner := tables_of_list(option.entries)):
            table = concat(inner) if len(inner) > 1 else inner[0]
            rows, cols = _join_laterally(
                option.loop, table.rows, [*(it.col for it in table.levels), *table.cols]
            )
            levels = [Level(level.name, col) for level, col in zip(table.levels, cols, strict=False)]
            tables.append(
                table.but(rows=rows, levels=levels, cols=cols[len(levels) :]).kept(column_of(guard))
            )
        elif not isinstance(option, Many) and option is not None:
            tables += [
                table_of(polars_values.as_pandas(item)).kept(column_of(guard)) for item in items_in([option])
            ]
    return tables
