"""Merges the values and the states of two paths where they meet."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import date, timedelta
from decimal import Decimal
from itertools import zip_longest
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import TRUE, Call, Unsupported, call
from zkp_nb.frontends.numpy.grids import Viewable
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.merging import stacked
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import heap
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, column_of, negate, simplify
from zkp_nb.stories.compiler.control_flow.heap import Snapshot, StandInState
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.held_tables import hold
from zkp_nb.stories.compiler.objects.key_order import keep_order
from zkp_nb.stories.compiler.objects.values import ABSENT, Choice, Foreign, Gap, Value, members_of, options_of
from zkp_nb.stories.compiler.session import current

_MAX_LABELS: Final = 8
"""Strings that stay constants in a choice, so that they can still name columns and files."""

_MAX_OPTIONS: Final = 64


def is_scalar(value: Value) -> bool:
    """Whether it can be a cell."""
    kinds = Scalar | str | int | float | Decimal | date | timedelta | np.generic | pd.Interval | pd.Period
    return value is None or value is pd.NA or isinstance(value, kinds)


def merge(condition: Guard, then: Value, otherwise: Value) -> Value:
    """`then if condition else otherwise`."""
    if heap.is_same(then, otherwise):
        return then
    return choice_of([(condition, then), (negate(condition), otherwise)])


def with_none(value: Value) -> Value:
    """A scalar or a row of polars, in which a null is None."""
    if isinstance(value, Scalar) and value.col.null_is_none and c.is_known(value.col):
        present = Scalar(replace(value.col, nullable=False, null_is_none=False, is_python=True))
        return merge(current().guard_of(c.is_null(value.col)), None, present)
    if type(value) is dict:
        return {name: with_none(part) for name, part in value.items()}
    return tuple(map(with_none, value)) if type(value) is tuple else value


def without_none(value: Value) -> Value:
    """Undoes `with_none` for a scalar, so that polars need not run once for None and once for the value."""
    match options_of(value):
        case [(guard, None), (_, Scalar() as present)] | [(_, Scalar() as present), (guard, None)]:
            col = replace(present.col, nullable=True)
            if both(both(guard, current().control.path), negate(current().guard_of(c.is_null(col)))) is False:
                return Scalar(col)
    return value


def choice_of(alternatives: Iterable[tuple[Guard, Value]]) -> Value:
    """The value whose guard holds. Alternatives of one shape become one stand-in."""
    given = [*_flatten(alternatives)]
    joins_strings = sum(isinstance(value, str) for _, value in given) > _MAX_LABELS
    options: list[tuple[Guard, Value]] = []
    for guard, value in reversed(given):
        for place, (other_guard, other) in enumerate(options):
            either = any_of([guard, other_guard])
            if combined := _combine(simplify(guard, either), value, other, joins_strings):
                options[place] = either, combined[0]
                if isinstance(combined[0], Foreign | Table) and (derivations := current().derivations):
                    derivations.note_merge(combined[0], [value, other])
                break
        else:
            options.insert(0, (guard, value))
    if len(options) > _MAX_OPTIONS:
        current().stop(
            f"After the branches up to here, a value has more than {_MAX_OPTIONS} forms.",
            "Give it the same type and columns on both sides of each branch.",
        )
    return options[0][1] if len(options) == 1 else Choice(options)


def _flatten(alternatives: Iterable[tuple[Guard, Value]]) -> Iterable[tuple[Guard, Value]]:
    for guard, value in alternatives:
        if isinstance(value, Choice):
            yield from _flatten((both(guard, inner), option) for inner, option in options_of(value))
        elif guard is not False:
            yield guard, value


def _combine(condition: Guard, then: Value, otherwise: Value, joins_strings: bool) -> list[Value]:
    """The one value that stands for both, if there is one."""
    if heap.is_same(then, otherwise):
        return [then]
    if type(then) is Foreign and type(otherwise) is Foreign:
        return [
            Foreign(
                current().joint_reason([then, otherwise]),
                only_reads=then.only_reads and otherwise.only_reads,
                is_display=then.is_display and otherwise.is_display,
                aliases=[*then.aliases, *otherwise.aliases],
            )
        ]
    if (kind := _kind_of(then, joins_strings)) and kind == _kind_of(otherwise, joins_strings):
        cols = c.constant(then), c.constant(otherwise)
        return [Scalar(replace(merge_columns(condition, *cols), is_python=c.common_python_type(cols)))]
    if type(then) is not type(otherwise):
        return []
    if type(then) is tuple and len(then) == len(otherwise):
        return [tuple(merge(condition, *pair) for pair in zip(then, otherwise, strict=True))]
    sides = polars_values.as_pandas(then), polars_values.as_pandas(otherwise)
    if isinstance(sides[0], Table | Row) and _shape_of(sides[0]) == _shape_of(sides[1]):
        with suppress(Unsupported):
            table = polars_values.like(then, _merge_tables(condition, *sides))
            current().links.aliases.append(Alias(table, [then, otherwise]))
            return [table]
    return []


def _kind_of(value: Value, joins_strings: bool) -> str:
    """The type of a scalar that is merged with others of that type. Constant flags keep their exact guards."""
    if isinstance(value, Scalar):
        return value.col.kind
    if isinstance(value, int | float | np.number) and not isinstance(value, bool):
        return "int" if isinstance(value, int | np.integer) else "float"
    return "string" if joins_strings and isinstance(value, str) else ""


def merge_columns(condition: Guard, then: Col, otherwise: Col) -> Col:
    """A `case`, into which a chain of `elif` is flattened."""
    if then is otherwise or (
        then.expr == otherwise.expr and then.kind == otherwise.kind and c.is_known(then)
    ):
        return then if then.nullable >= otherwise.nullable else otherwise
    col = c.guarded(c.case, [(column_of(condition), then)], otherwise)
    match col.expr:
        case Call(function="case", args=(*first, Call(function="case", args=rest))):
            col = replace(col, expr=call("case", *first, *rest))
    return c.once(col)


def _shape_of(table: Value) -> object:
    levels = table.levels if isinstance(table, Table) else []
    cols = [*table.cols, *(level.col for level in levels)]
    special = ("bool", "time", "period", "bins", "seconds", "duration")
    types = [(col.categories, col.masked, col.unit, col.kind in special and col.kind) for col in cols]
    scope = vars(table).get("group_scope"), id(vars(table).get("name"))
    return (
        [*table.columns],
        [level.name for level in levels],
        types,
        table.container,
        table.by_position,
        scope,
    )


def _merge_tables(condition: Guard, then: Value, otherwise: Value) -> Value:
    if isinstance(then, Row):
        return then.but(
            cols=[merge_columns(condition, *pair) for pair in zip(then.cols, otherwise.cols, strict=True)]
        )
    sides = [
        (table.rows, [*(level.col for level in table.levels), *table.cols]) for table in (then, otherwise)
    ]
    if then.rows.is_related(otherwise.rows) and then.rows.order == otherwise.rows.order:
        rows, cols = _merge_selections(condition, sides)
    elif then.group_scope:
        raise Unsupported("The rows of a group depend on a branch.")
    else:
        guards = column_of(condition), column_of(negate(condition))
        parts = [(own.filter(guard.expr), cols) for (own, cols), guard in zip(sides, guards, strict=True)]
        rows, cols = stacked(parts, [name for name, _ in then.for_plan()])
    levels = [Level(level.name, col) for level, col in zip(then.levels, cols, strict=False)]
    return then.but(rows=rows, levels=levels, cols=cols[len(levels) :]).as_container(then.container)


def _merge_selections(condition: Guard, sides: Sequence[tuple[Rows, list[Col]]]) -> tuple[Rows, list[Col]]:
    """Two selections of the same rows are one filter, so a branch does not double the plan."""
    (first, first_cols), (second, second_cols) = sides
    common = replace(first, members=next(it for it in first.members.lineage if it in second.members.lineage))

    def merge_over_common(then: Col, otherwise: Col) -> Col:
        if then.expr != otherwise.expr:
            then = then.moved(common.aligned(then.expr, first))
            otherwise = otherwise.moved(common.aligned(otherwise.expr, second))
        return merge_columns(condition, then, otherwise)

    is_kept = merge_columns(condition, *(Col(common.aligned(TRUE, rows), "bool") for rows in (first, second)))
    return common.filter(is_kept.expr), [*map(merge_over_common, first_cols, second_cols)]


def merge_states(condition: Guard, then: Snapshot, otherwise: Snapshot) -> None:
    """Gives every object the contents that it has in either snapshot, as the condition says."""
    then.restore()
    otherwise.restore()
    # Stand-ins come first, since merging a variable reads them.
    for target, contents in sorted(then.changes(), key=lambda change: not isinstance(change[0], Symbolic)):
        other = heap.read(target)
        store(target, merge_contents(condition, contents, other))
        if _is_script_dictionary(target, then):
            keep_order(target, other, negate(condition))


def _is_script_dictionary(target: Value, state: Snapshot) -> bool:
    """Unlike those of modules, stand-ins and the compiler, its order matters."""
    if not isinstance(target, dict) or "__builtins__" in target or target is current().disk.written:
        return False
    stand_ins = (value for value in state.targets if isinstance(value, Symbolic))
    return not any(field is target for stand_in in stand_ins for field in vars(stand_in).values())


def merge_contents(condition: Guard, then: Value, otherwise: Value) -> Value:
    """`merge` for two results of `heap.read`."""
    if isinstance(then, StandInState):
        return heap.read(merge(condition, then.copy(), otherwise.copy()))
    if isinstance(then, dict):
        keys = {**then, **otherwise}
        return {key: merge(condition, then.get(key, ABSENT), otherwise.get(key, ABSENT)) for key in keys}
    if isinstance(then, list):
        return [merge(condition, *pair) for pair in zip_longest(then, otherwise, fillvalue=ABSENT)]
    return {Gap(current().unknown("A set is changed in a branch on the data.", "Use a list."))}


def store(target: Value, contents: Value) -> None:
    """As `heap.write`, for contents that may depend on the data."""
    if isinstance(target, np.ndarray) and target.dtype != object:
        current().stop("An array of numbers is changed in a way that depends on the data.", "Use a list.")
    heap.write(target, contents)


def spoil(target: Value, unknown: Foreign) -> None:
    """Makes the contents of an object unknown."""
    contents = heap.read(target)
    if not isinstance(target, dict) or "__builtins__" not in target:
        hold(target, unknown, [*members_of(target)])
    if isinstance(contents, StandInState):
        if not isinstance(target, Scalar | Foreign):
            heap.write(target, heap.read(Foreign(unknown.reason)))
    elif isinstance(target, dict) and "__builtins__" not in target:
        heap.write(target, {Gap(unknown): None})
    elif contents is not None:
        store(target, dict.fromkeys(contents, unknown) if isinstance(contents, dict) else [Gap(unknown)])


@dataclass(frozen=True, eq=False)
class Alias:
    """A merged table, which in Python is one of the originals. A change to one would have to reach the other."""

    merged: Value
    originals: Sequence[Value]


def note_change(table: Value, before: StandInState) -> None:
    """Makes a change of a table unknown in the tables that it may be."""
    session, changed = current(), {id(table): table}
    if issubclass(before.cls, Viewable):
        _spoil_views(table, before.fields.get("viewed"))
    for alias in reversed(session.links.aliases):
        if id(alias.merged) in changed:
            changed |= {id(original): original for original in alias.originals}
    for alias in session.links.aliases:
        if any(id(original) in changed for original in alias.originals):
            changed[id(alias.merged)] = alias.merged
    for other in [*changed.values()][1:]:
        unknown = session.unknown(
            "The data decide whether this changes a table that has another name too.",
            "Call `.copy()` on the table before you change it.",
        )
        if (labels := changed_labels(before.copy(), table)) is not None and type(other) is type(table):
            for label in labels:
                other.put(label, unknown)
        elif not isinstance(other, Unknown):
            heap.write(other, heap.read(unknown))


def _spoil_views(array: Value, viewed: Value) -> None:
    session, whole = current(), array if viewed is None else viewed
    roots = [
        whole,
        *map(vars, session.code.modules.values()),
        *(join.roots for join in session.control.stack),
    ]
    for other in Snapshot(roots).targets:
        if isinstance(other, Viewable) and other is not array and (other is whole or other.viewed is whole):
            spoil(
                other,
                session.unknown("The script changes an array that shares its memory.", "Copy it first."),
            )


def changed_labels(before: Value, after: Value) -> list[Value] | None:
    """The columns of a frame that were set; None after any other change."""
    if not (isinstance(after, Table) and type(before) is type(after) and after.dimensions == 2):
        return None
    old = dict(zip(before.columns, before.cols, strict=True))
    if (before.rows, before.levels) != (after.rows, after.levels) or [*after.columns][: len(old)] != [*old]:
        return None
    return [label for label, col in zip(after.columns, after.cols, strict=True) if old.get(label) is not col]
