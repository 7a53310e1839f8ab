"""Runs `apply` as a loop, for functions that a stand-in cannot run on all rows or groups at once."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.merging import concat
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table, is_columns
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.control import comprehend
from zkp_nb.stories.compiler.control_flow.functions import with_merged_paths
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.objects.containers import entries_of
from zkp_nb.stories.compiler.objects.records import (
    cell,
    frame_of_records,
    items_in,
    live_options,
    map_entries,
    tables_of_list,
)
from zkp_nb.stories.compiler.objects.values import Thunk, Value
from zkp_nb.stories.compiler.session import current


def apply_function(at_once: Thunk, owner: Value, function: Value, options: Mapping[str, Value]) -> Value:
    """`owner.apply(function, **options)`. `at_once` is that call of the stand-in."""
    session = current()
    undo_attempt = session.control.checkpoint()
    result = _apply_or_loop(at_once, owner, function, options)
    has_failed = isinstance(owner, GroupBy) and isinstance(result, Unknown)
    # A handler has already been given the paths of the failed attempt.
    if not has_failed or session.calls.merges_callbacks or any(flow.handlers()):
        return result
    # A branch that only raises has no shape of its own, and merging turns it into a condition.
    undo_merging = session.control.checkpoint()
    undo_attempt()
    merged = with_merged_paths(at_once)
    if _is_known(merged):
        return merged
    undo_merging()
    return result


def _apply_or_loop(at_once: Thunk, owner: Value, function: Value, options: Mapping[str, Value]) -> Value:
    session = current()
    session.calls.needs_loop = False
    result = at_once()
    needs_loop = session.calls.needs_loop or isinstance(owner, GroupBy)
    is_nested = any(join.kind == "callback" for join in session.control.stack)
    if not needs_loop or is_nested or _is_known(result) or not _has_loop(owner, options):
        return result
    undo_loop = session.control.checkpoint()
    extra = {name: value for name, value in options.items() if name not in ("axis", "args", "include_groups")}
    pairs = comprehend(
        _labelled_items(owner),
        ("", ""),
        lambda label, item: [(label, function(item, *options.get("args", ()), **extra))],
    )
    looped = in_library("`apply`", partial(_combine, owner, pairs))
    if not _is_known(looped):  # Its conditions must not spoil the outputs that do not read it.
        undo_loop()
    return result if isinstance(looped, Unknown) else looped


def _is_known(result: Value) -> bool:
    return isinstance(result, Table) and all(map(c.is_known, result.cols))


def _has_loop(owner: Value, options: Mapping[str, Value]) -> bool:
    if options.keys() & {"raw", "result_type", "na_action", "by_row", "engine"} or options.get(
        "include_groups"
    ):
        return False
    if isinstance(owner, GroupBy):
        return owner.as_index
    return type(owner) is Series or (type(owner) is DataFrame and is_columns(options.get("axis")))


def _labelled_items(owner: Value) -> Value:
    if not isinstance(owner, GroupBy):
        return owner.each(replace, is_python=True).items() if owner.ndim == 1 else owner.iterrows()
    groups = replace(owner, by=[*owner.by], table=owner.table.but(unselected=None))
    return map_entries(entries_of(groups), lambda pair: (pair[0], pair[1].as_group(pair[0])))


def _combine(owner: Value, pairs: Sequence[Value]) -> Value:
    """The result of `apply`, given each label with what the function returned for it."""
    results = [option for _, result in items_in(pairs) for _, option in live_options(result)]
    is_grouped = isinstance(owner, GroupBy)
    table, levels = (owner.table, owner.by) if is_grouped else (owner, owner.levels)
    if all(map(is_scalar, results)):
        frame = frame_of_records(map_entries(pairs, lambda pair: (pair[0], {0: pair[1]})), [0])
        combined: Table = frame.series(table.name if table.ndim == 1 else None, frame.col)
    elif len(results) == 1 and isinstance(results[0], Row) and not (is_grouped and table.ndim == 1):
        combined = frame_of_records(pairs, [*results[0].columns])
    elif len(results) == 1 and type(results[0]) is DataFrame and is_grouped and owner.group_keys:
        return concat(tables_of_list(map_entries(pairs, lambda pair: _with_keys(levels, *pair))))
    else:
        raise Unsupported("The results of the function have different shapes.")
    return combined.rename_axis([level.name for level in levels])


def _with_keys(levels: Sequence[Level], key: Value, frame: DataFrame) -> DataFrame:
    parts = zip(levels, key if isinstance(key, tuple) else [key], strict=True)
    return frame.but(levels=[*(Level(level.name, cell(part)) for level, part in parts), *frame.levels])
