"""Lets a group-by see what was assigned to its table after `groupby`.

groups = df.groupby("team")
df["pay"] = df.pay * 2
groups.sum()                # has the new pay
df["pay"] = 0
groups.pay.sum()            # is 0
groups.sum()                # is in doubt: many methods of pandas keep the columns of their first call
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from pandas.api.typing import DataFrameGroupBy

from zkp_nb.frontends.pandas.cols import opaque, unknown_type_reason
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.resampling import Resampler
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.doubts import CHANGED_GROUPS, UNKNOWN_TYPE, raise_unless_assumed

_READS_ONLY_KEYS: Final = ("size", "ngroups")
_KEEPS_NO_COLUMNS: Final = ("__getitem__", "cumcount", "ngroup")
_MAY_SELECT_NUMBERS: Final = (
    "describe",
    "sum",
    "prod",
    "mean",
    "median",
    "min",
    "max",
    "std",
    "var",
    "sem",
    "quantile",
    "first",
    "last",
    "corr",
)
_SELECTS_ROWS: Final = ("__iter__", "get_group", "head", "tail", "nth")


def regrouped(groups: GroupBy | Resampler, member: str) -> GroupBy | Resampler:
    """The groups or intervals as one of their members sees them now."""
    if isinstance(groups, GroupBy):
        return current_groups(groups, member)
    if isinstance(groups.selection, str):  # pandas takes a single column at once.
        return groups
    return replace(groups, groups=current_groups(groups.groups, member))


def current_groups(groups: GroupBy, member: str) -> GroupBy:
    """The groups as one of their members sees them now. Raises `Unsupported` if that is in doubt."""
    table = groups.origin
    grouping = groups.grouping
    if grouping is None or member in _READS_ONLY_KEYS:
        return groups
    if not isinstance(table, Table) or table.rows != grouping.table.rows:
        raise_unless_assumed(CHANGED_GROUPS)
        return groups
    if grouping.repeat is None:
        takes_all = grouping.selection is None and member not in ("__getitem__", *grouping.table.columns)
        if not _has_same_columns(table, grouping.table, None if takes_all else [*grouping.table.columns]):
            raise_unless_assumed(CHANGED_GROUPS)
        return groups
    if _may_keep_columns(table, grouping.selection, member):
        if not grouping.first_read:
            grouping.first_read.append(table.but())
        if not _has_same_columns(table, grouping.first_read[0], grouping.selection):
            raise_unless_assumed(CHANGED_GROUPS)
            table = grouping.first_read[0]
    if _has_same_columns(table, grouping.table, grouping.selection):
        return groups
    if grouping.selection is None and member in _MAY_SELECT_NUMBERS:
        table = _with_assumed_types(table, grouping.table)
    fresh = grouping.repeat(table)
    fresh = replace(fresh, by=type(groups.by)(fresh.by))  # Its type tells whether the keys were a list.
    return fresh if grouping.selection is None else fresh[grouping.selection]


def _with_assumed_types(table: Table, earlier: Table) -> Table:
    """Takes later columns of unknown types for unknown numbers, so that only the results that read them fail."""
    cols = []
    for col in table.cols:
        reason = None if col in earlier.cols else unknown_type_reason(col)
        if reason:
            raise_unless_assumed(UNKNOWN_TYPE, Unknown(reason))
        cols.append(opaque(reason, "float") if reason else col)
    return table if cols == [*table.cols] else table.but(cols=cols)


def _may_keep_columns(table: Table, selection: object, member: str) -> bool:
    is_column = member in table.columns and not hasattr(DataFrameGroupBy, member)
    if table.dimensions == 1 or is_column or member in _KEEPS_NO_COLUMNS:
        return False
    return selection is not None or member not in _SELECTS_ROWS


def _has_same_columns(new: Table, old: Table, selection: object) -> bool:
    def columns_of(table: Table) -> list[tuple[object, int]]:
        pairs = zip(table.columns, map(id, table.cols), strict=False)
        return [pair for pair in pairs if not isinstance(selection, list) or pair[0] in selection]

    return columns_of(new) == columns_of(old)
