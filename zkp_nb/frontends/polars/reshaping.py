"""`pivot`, `unpivot`, `explode`, `unnest`, `transpose`, `to_dummies` and `partition_by`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conditions
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.compound_cells import parts_in
from zkp_nb.frontends.pandas.reductions import only
from zkp_nb.frontends.pandas.reshaping import spread_labels
from zkp_nb.frontends.pandas.scalars import of_cells
from zkp_nb.frontends.pandas.table import MAX_LISTED
from zkp_nb.frontends.polars.compound_cells import fields_of
from zkp_nb.frontends.polars.expressions import selection
from zkp_nb.frontends.polars.joining import stacked
from zkp_nb.frontends.symbolic import CONTEXT

if TYPE_CHECKING:
    from zkp_nb.frontends.polars.frame import DataFrame


def unpivot(
    self: DataFrame,
    on: Any = None,
    *,
    index: Any = None,
    variable_name: str | None = None,
    value_name: str | None = None,
) -> DataFrame:
    """One row for each row and each of the columns `on`."""
    kept = [] if index is None else self.names(index)
    melted = [name for name in self.cols if name not in kept] if on is None else self.names(on)
    parts = [
        (self.rows, [*(self.cols[it] for it in kept), c.constant(name), self.cols[name]]) for name in melted
    ]
    return self.made(*stacked([*kept, variable_name or "variable", value_name or "value"], parts))


def explode(self: DataFrame, columns: Any) -> DataFrame:
    """One row for each item of the lists in a column."""
    (name,) = self.names(columns)
    exploded = self.as_pandas().explode(name, ignore_index=True)
    types = self.cols | {name: parts_in(self.cols[name], "split")[0]}
    cols = {}
    for (label, old), new in zip(types.items(), exploded.cols, strict=True):
        cols[label] = old.moved(new.expr, nullable=new.nullable)
    cols[name] = replace(cols[name], values=lambda: None)
    return self.made(exploded.rows, cols)


def unnest(self: DataFrame, columns: Any, *more_columns: Any) -> DataFrame:
    """One column for each field of the structs in some columns."""
    names = [name for selected in (columns, *more_columns) for name in self.names(selected)]
    cols: dict[str, Col] = {}
    for name, col in self.cols.items():
        cols |= fields_of(col) if name in names else {name: col}
    return self.made(self.rows, cols)


def transpose(
    self: DataFrame, *, include_header: bool = False, header_name: str = "column", column_names: Any = None
) -> DataFrame:
    """One row for each column, and one column for each row."""
    cols, shown = dict(self.cols), CONTEXT.get().result_labels
    if c.is_general() and column_names is None and self.is_one_row:
        names = ["column_0"]
    elif c.is_general() and isinstance(column_names, str | None):
        raise Unsupported(
            "The data decide which columns `transpose` gives.",
            todo="List them in `column_names`, or use `pivot`.",
        )
    elif isinstance(column_names, str):
        known = _categories(cols.pop(column_names), None)
        # The result shows the order of the rows, and which of them a filter kept.
        names = [name for name in shown if name in known]
        names = names if names and self.rows.count in (None, len(names)) else known
    elif column_names is None:
        numbers = (re.fullmatch(r"column_(\d+)", name) for name in shown)
        count = self.rows.count or max((int(found[1]) + 1 for found in numbers if found), default=0)
        names = [f"column_{number}" for number in range(count)]
    else:
        names = [*column_names]
    if not names or len(names) > MAX_LISTED:
        raise Unsupported("The rows that become columns are not known, or are too many.")
    frame = self.made(self.rows, cols).as_pandas()
    places = [c.computed("=", "bool", frame.places(), place) for place in range(len(names))]
    cells, _ = c.harmonised(frame.cols)
    records = [
        [c.constant(name)] * include_header
        + [only(frame.over(), c.case([(is_here, col)], c.constant(None))) for is_here in places]
        for name, col in zip(cols, cells, strict=True)
    ]
    records = [[self.require_height("=", len(names), cell) for cell in record] for record in records]
    labels = [header_name] * include_header + names
    found = of_cells(None, labels, records)
    return self.made(found.rows, zip(labels, found.cols, strict=True))


def _label(value: Any) -> str:
    return "null" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def _categories(col: Col, prefix: str | None) -> list[Any]:
    """The values of a column that become columns with this prefix, or all, in the order of their first rows."""
    context, known = CONTEXT.get(), col.values()
    if context.is_general:
        raise Unsupported(
            "The result depends on which values a column has, and on the order of their first rows.",
            todo="Use `group_by`, or drop a column by its name.",
        )
    if known is None:
        raise Unsupported("The values that become columns are not known.")
    context.computed = True
    if prefix is None:
        return list(known)
    places = {str(each): at for at, each in enumerate(context.result_labels)}
    shown = [each for each in known if prefix + _label(each) in places]
    return (
        list(known) if col.exact or not shown else sorted(shown, key=lambda it: places[prefix + _label(it)])
    )


def pivot(
    self: DataFrame,
    on: Any,
    on_columns: Sequence[Any] | None = None,
    *,
    index: Any = None,
    values: Any = None,
    aggregate_function: str | None = None,
    maintain_order: bool = True,
    sort_columns: bool = False,
    separator: str = "_",
) -> DataFrame:
    """One column for each value of `on`."""
    (key,) = self.names(on)
    rest = [name for name in self.cols if name not in (key, *self.names(values if index is None else index))]
    kept, measured = (rest if each is None else self.names(each) for each in (index, values))
    exprs, cols = [], dict(self.cols)
    if on_columns is None:
        cols[key] = c.require_present(cols[key])  # Null would get a column.
    if aggregate_function in (None, "item"):
        cols[key] = conditions.require_unique(self.as_pandas(), [cols[name] for name in (key, *kept)])[0]
    for name in measured:
        prefix = name + separator if len(measured) > 1 else ""
        spread = spread_labels(self.rows, self.cols[key]) if on_columns is None else None
        labels = spread or (_categories(self.cols[key], prefix) if on_columns is None else on_columns)
        for label in sorted(labels, key=_label) if sort_columns and not spread else labels:
            cells = selection(name).filter(
                selection(key).is_null() if label is None else selection(key) == label
            )
            measure = getattr(
                cells, "max" if aggregate_function in (None, "item") else str(aggregate_function)
            )
            exprs.append(measure().alias(prefix + _label(label)))
    return self.made(self.rows, cols).group_by(kept, maintain_order=maintain_order).agg(exprs)


def to_dummies(
    self: DataFrame,
    columns: Any = None,
    *,
    separator: str = "_",
    drop_first: bool = False,
    drop_nulls: bool = False,
) -> DataFrame:
    """A column of 0 and 1 for each value."""
    names, found = self.names(columns), dict[str, Col]()
    for name, col in self.cols.items():
        if name not in names:
            found[name] = col
            continue
        c.note_type_use(col, is_exact=True)  # The names spell its numbers.
        spread = None if drop_first else spread_labels(self.rows, col)
        labels = spread or _categories(col, name + separator)
        col = col if drop_nulls else c.require_present(col)  # Null would get a column.
        labels = labels[1:] if drop_first and col.exact else labels
        for label in spread or sorted(
            (each for each in labels if each is not None or not drop_nulls), key=_label
        ):
            test = c.is_null(col) if label is None else c.computed("=", "bool", col, label)
            found[name + separator + _label(label)] = c.case([(test, c.constant(1))], c.constant(0))
    return self.made(self.rows, found)


def partition_by(self: DataFrame, by: Any, *, maintain_order: bool = True, as_dict: bool = False) -> Any:
    """A frame for each value of one column, in the order of their first rows."""
    (col,) = (self.cols[name] for name in self.names(by))
    parts = {}
    for label in _categories(col, None):
        test = c.is_null(col) if label is None else c.computed("=", "bool", col, label)
        parts[label,] = self.made(self.rows.filter(test.expr), self.cols)
    return parts if as_dict else [*parts.values()]
