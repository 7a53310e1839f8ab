"""The columns that a plotting call draws, and the table that holds them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

import pandas as pd

from zkp_nb.formats.methods.charts import Chart, Mark, Order, Role, Scale
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table, sort_keys
from zkp_nb.frontends.pandas.values import labels_index
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.charts.arguments import refuse_option
from zkp_nb.stories.compiler.charts.canvas import Plot
from zkp_nb.stories.compiler.libraries.library_calls import settle
from zkp_nb.stories.compiler.shown.tables import as_table


class Key(NamedTuple):
    """A column of labels. `order` and `listed` are as in `Scale`."""

    role: Role
    name: str
    col: Col
    order: Order = "appearance"
    listed: tuple[str, ...] = ()


@dataclass(frozen=True)
class Variables:
    """Labels and values over the rows of a table."""

    table: Table
    keys: Sequence[Key]
    values: Sequence[Level]

    def series(self, col: Col) -> Series:
        """A column over its rows."""
        series: Series = frame_of(self.table, [Level("value", col)])["value"]
        return series

    def filter(self, condition: Col) -> Variables:
        """The rows that meet a condition."""
        table = frame_of(self.table, [*(Level(key.name, key.col) for key in self.keys), *self.values])
        table = table.kept(condition)
        cols = iter(table.cols)
        keys = [key._replace(col=next(cols)) for key in self.keys]
        return Variables(table, keys, [Level(value.name, next(cols)) for value in self.values])

    def without_nulls(self, *cols: Col) -> Variables:
        """The rows in which these columns all have values."""
        tests = [c.negated(c.is_null(col)) for col in cols if col.nullable]
        return self.filter(c.logic("and", tests) if tests[1:] else tests[0]) if tests else self

    def sort(self, *cols: Col, ascending: bool = True, nulls_first: bool = False) -> Variables:
        """The rows in a stable order."""
        rows = self.table.rows.sort(sort_keys(cols, ascending, nulls_first))
        return replace(self, table=self.table.with_rows(rows))

    def plot(self, mark: Mark, **fields: object) -> Plot:
        """Their plot, in which each scale has the name of its column as its title."""
        frame = frame_of(self.table, [Level(name, as_number(col)) for name, col in self.values])
        levels = [
            Level(key.name or ("label" if key.role == "position" else key.role), key.col) for key in self.keys
        ]
        scales = {}
        for role in ("position", "series", "panel"):
            keys = [key for key in self.keys if key.role == role]
            title = ", ".join(key.name for key in keys if key.name)
            if keys:
                scales[role] = Scale(
                    title=title, order=keys[0].order, listed=() if keys[1:] else keys[0].listed
                )
        roles = tuple(key.role for key in self.keys)
        chart = Chart.model_validate({"mark": mark, "roles": roles, **scales, **fields})
        return Plot(frame.but(levels=levels) if levels else frame.renumbered(), chart)


def frame_of(table: Table, columns: Sequence[Level]) -> DataFrame:
    """A frame with the rows of a table, and these columns."""
    frame: DataFrame = table.as_type(
        DataFrame, columns=labels_index(name for name, _ in columns), cols=[col for _, col in columns]
    )
    return frame


def name_of(level: Level) -> str:
    """The name of a column as a title."""
    return "" if level.name is None else str(level.name)


def key_of(role: Role, level: Level, order: Order = "appearance") -> Key:
    """A column as labels."""
    return Key(role, name_of(level), level.col, order)


def columns_of(table: Table) -> list[Level]:
    """The columns of a table with their names."""
    return [*map(Level, table.columns, table.cols)]


def is_categorical(col: Col) -> bool:
    """Whether it has pandas' type `category`."""
    return col.categories is not None or col.domain is not None or col.kind == "bins"


def is_number(col: Col) -> bool:
    """Whether it holds numbers, other than flags and categories."""
    return (col.kind in ("int", "float") or (col.kind == "mixed" and col.is_recoded)) and not is_categorical(
        col
    )


def is_continuous(col: Col) -> bool:
    """Whether its values have places on an axis of numbers or times."""
    return is_number(col) or (col.kind == "time" and not is_categorical(col))


def as_number(col: Col) -> Col:
    """The column as the values of a chart."""
    if not c.is_known(col):
        return col  # Its own reason is reported.
    if not (is_number(col) or col.kind == "bool"):
        raise Unsupported(
            "The values of this chart are not numbers.", todo="Convert them with `astype(float)`."
        )
    return c.number(col)


def label_text(label: object) -> str:
    """A constant as `Scale.listed` spells it."""
    return str(int(label) if isinstance(label, float) and label.is_integer() else label)


def table_of(value: object, name: str) -> Table:
    """The table that an argument is."""
    if isinstance(value, Unknown):
        raise Unsupported(value.reason)
    table = as_table(settle(value) if isinstance(value, pd.Series) else value)
    if table is None:
        refuse_option(name)
    return table


def column_at_rows(table: Table, vector: Table) -> Col:
    """The values of a vector, paired with the rows of a table by their places."""
    if len(vector.cols) != 1:
        raise Unsupported(
            "A chart is given a frame in the place of one column.", todo="Draw each column by itself."
        )
    if vector.rows == table.rows:
        return vector.col
    return table.column_from(frame_of(vector, []).series(None, vector.col).to_numpy())


def resolve(
    data: object, given: Mapping[str, object], *, aligns: bool = False
) -> tuple[Table, dict[str, Level]]:
    """The rows that a call draws, and the column for each argument that names or holds one.

    Args:
        aligns: series are paired by their index, as in seaborn, and not by their places.
    """
    source = None if data is None else table_of(data, "data")
    vectors: dict[str, Table] = {}
    indexed = []
    for name, value in given.items():
        if isinstance(value, str | int) and source is not None:
            vectors[name] = frame_of(source, [frame_of(source, columns_of(source)).named(value)])
        elif value is not None:
            vectors[name] = table_of(value, name)
        has_index = isinstance(value, Series) and not (value.by_position or value.container)
        if has_index or isinstance(value, str | int | pd.Series):
            indexed.append(vectors[name])
    if not vectors:
        raise Unsupported("This chart names none of its columns.", todo="Give it `x` and `y`.")
    # The rows of a list of constants would hide that the others are rows of the data.
    table = min([*indexed, *vectors.values()], key=lambda vector: vector.known_length is not None)
    if aligns and not all(indexed[0].has_index_of(it) and indexed[0].rows == it.rows for it in indexed):
        raise Unsupported(
            "The series of this chart come from tables with different rows or orders.",
            todo="Make them columns of one frame, and pass that as `data`.",
        )
    return table, {
        name: Level(vector.columns[0], column_at_rows(table, vector)) for name, vector in vectors.items()
    }


def melt(table: Table, columns: Sequence[Level], role: Role) -> Variables:
    """Several columns as one, with their names as labels."""
    if len(columns) == 1:
        return Variables(table, [Key(role, "", c.constant(name_of(columns[0])), "ascending")], columns)
    names = tuple(map(name_of, columns))
    numbers = [Level(name, as_number(column.col)) for name, column in zip(names, columns, strict=True)]
    long = frame_of(table, numbers).melt(var_name="(column)", value_name="(value)")
    return Variables(long, [Key(role, "", long.cols[0], "ascending", names)], [Level("value", long.cols[1])])
