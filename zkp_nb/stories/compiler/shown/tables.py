"""The rows, columns and digits of a table that its library displays."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, cast

import numpy as np
import pandas as pd
from pydantic import ValidationError

from zkp_nb.formats.methods.notebook import ROW_COUNT, NumberFormat, TablePart, TableStyle, column_decimals
from zkp_nb.formats.plan.expressions import Column, Unsupported
from zkp_nb.frontends.numpy.grids import Grid
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.conditions import row_count
from zkp_nb.frontends.pandas.construction import Transposed
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Row, Scalar, of_cells
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import MAX_LISTED, Level, Table
from zkp_nb.frontends.relations.deferred import Top
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.file_access.writers import loses_index
from zkp_nb.stories.compiler.libraries.library_calls import settle
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.records import live_options
from zkp_nb.stories.compiler.objects.values import HOOKS, Choice
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.exploring import is_explored_here
from zkp_nb.stories.compiler.shown.formats import format_col, round_col
from zkp_nb.stories.compiler.shown.log import LOG, Formatted, Tabulated
from zkp_nb.table.index import name_text

DEFAULTS: Final[Mapping[str, object]] = {
    "max_rows": 60,
    "min_rows": 10,
    "max_columns": 20,
    "precision": 6,
    "float_format": None,
}
"""The display options of pandas in Jupyter that decide what is shown."""

WHOLE: Final[Mapping[str, object]] = {"max_rows": None, "max_columns": None}
_ARRAY_DECIMALS: Final = 8
_UNKNOWN_FORMAT: Final = "This format of a table is not supported."
_KNOWN_FORMAT: Final = 'Use one such as "{:,.2f}".format.'


def single_option(choice: Choice) -> object:
    """The one value that stands for all that a choice may be."""
    options = [option for _, option in live_options(choice)]
    if len(options) == 1:
        return options[0]
    unknowns = [option for option in options if isinstance(option, Unknown)]
    return unknowns[0] if unknowns else settle(choice)


def as_table(value: object) -> Table | None:
    """The frame or series of pandas for any table, array or list. None for another value."""
    value = single_option(value) if isinstance(value, Choice) else value
    if isinstance(value, Unknown):
        raise Unsupported(value.reason)
    if isinstance(value, Grid | np.ndarray | pd.Index | pd.Series):
        value = value.tolist()
    value = settle([*value] if isinstance(value, range | type({}.keys()) | type({}.values())) else value)
    if isinstance(value, list | tuple) and value:
        return _table_of_list(value)
    if isinstance(value, Row):
        return value.to_series()
    table = value.T.T if isinstance(value, Transposed) else polars_values.as_written(value)
    if not isinstance(table, Table):
        return None
    is_series = table.ndim == 1 or type(value).__name__ == "Series"
    plain: Table = table.renumbered(table.by_position).as_type(Series if is_series else DataFrame)
    return plain


def _table_of_list(items: list[object] | tuple[object, ...]) -> Table:
    if len(items) > MAX_LISTED:
        raise Unsupported(f"A list of more than {MAX_LISTED} values is not supported.", todo="Use a series.")
    rows = [[*map(c.constant, item if isinstance(item, list) else [item])] for item in items]
    frame = of_cells(None, range(len(rows[0])), rows)
    table: Table = frame if isinstance(items[0], list) else frame.series(None, frame.col)
    return table


def tabulate(value: object, choices: Mapping[str, object] | None = None) -> Tabulated:
    """A table as it is displayed.

    Args:
        choices: display options for this table alone, and `style`, `index` and `formats`.
    """
    table = as_table(value)
    if table is None or not table.cols:
        raise Unsupported("Showing this kind of value is not supported.", todo="Show a table or a number.")
    settings = {**DEFAULTS, **LOG.get().settings, **_settings_for(value, table), **(choices or {})}
    is_explored = choices is None and settings["style"] in ("frame", "series") and is_explored_here()
    if is_explored:
        settings.update(WHOLE)
    if _container_of(value) is set:
        table = table.sort_values()
    frame = cast(DataFrame, table.to_frame() if table.ndim == 1 else table)
    has_index = bool(settings.get("index", True))
    max_columns = _count_of(settings["max_columns"])
    edge_columns = max(max_columns // 2, 1) if max_columns and len(frame.cols) > max_columns else None
    if edge_columns:
        places = [*range(edge_columns), *range(-edge_columns, 0)]
        frame = frame.but(columns=frame.columns[places], cols=[frame.cols[place] for place in places])
    max_rows = _count_of(settings["max_rows"])
    if max_rows and (_most_rows(frame) <= max_rows or current().script.shown.has_rule):
        max_rows = None
    formats = settings.get("formats")
    part = TablePart.model_validate(
        {
            "output": "",
            "style": settings["style"],
            "decimals": _count_of(settings["precision"]),
            "formats": {
                name_text(label): number_format(formatter)
                for label, formatter in (formats.items() if isinstance(formats, Mapping) else ())
            },
            "float_format": None
            if settings["float_format"] is None
            else number_format(settings["float_format"]),
            "max_rows": max_rows or None,
            "edge_rows": max(min(_count_of(settings["min_rows"]) or max_rows, max_rows) // 2, 1)
            if max_rows
            else 0,
            "edge_columns": edge_columns,
            "is_explored": is_explored,
        }
    )
    if "precision" not in (choices or {}):
        part = _with_finer_columns(part, frame)
    decimals = [column_decimals(part, name_text(label)) for label in frame.columns]
    return Tabulated(frame.but(cols=[*map(round_col, frame.cols, decimals)]), part, has_index)


def _with_finer_columns(part: TablePart, frame: DataFrame) -> TablePart:
    """Gives more decimals to the columns that the library shows in scientific notation."""
    if part.decimals is None or part.float_format or part.style not in ("frame", "series"):
        return part
    statement = LOG.get().statement
    finer = [column for column in current().script.shown.finer_columns if column.statement == statement]
    if not finer:
        return part
    decimals = max([part.decimals, *(column.decimals for column in finer if column.name is None)])
    formats = dict(part.formats)
    for label, col in zip(frame.columns, frame.cols, strict=True):
        name = name_text(label)
        needed = max((column.decimals for column in finer if column.name == name), default=0)
        if needed > decimals and c.may_be_float(col):
            formats.setdefault(name, NumberFormat(spec=f".{needed}f"))
    return part.model_copy(update={"decimals": decimals, "formats": formats})


def _container_of(value: object) -> type | None:
    return value.container if isinstance(value, Table) else None


def _settings_for(value: object, table: Table) -> Mapping[str, object]:
    if polars_values.is_polars(value):
        # Where polars promises no order, it may show any of the rows.
        max_rows = 10 if table.rows.order[: table.rows.firm] else None
        return {**DEFAULTS, "style": "frame", "index": False, "max_rows": max_rows, "max_columns": 8}
    if container := _container_of(value):
        style: TableStyle = "dict" if container is dict else "list"
        return {**DEFAULTS, **WHOLE, "style": style, "index": container is dict, "precision": None}
    if isinstance(value, Grid) or (isinstance(value, Table | Row) and value.by_position):
        return {**DEFAULTS, **WHOLE, "style": "list", "index": False, "precision": _ARRAY_DECIMALS}
    return {"style": "series" if table.ndim == 1 else "frame"}


def _count_of(setting: object) -> int | None:
    if setting is None or isinstance(setting, int):
        return setting
    raise Unsupported("A display option of pandas is not a constant.", todo="Set it to a number or to None.")


def _most_rows(frame: DataFrame) -> float:
    """A bound on its length that holds for any data."""
    steps = [members.step for members in frame.rows.members.lineage]
    limits = [step.limit for step in steps if isinstance(step, Top) and step.limit]
    members, length = vars(frame).get("listed", (None, 0))
    if members in frame.rows.members.lineage:
        limits.append(length)
    return min(limits, default=float("inf")) if frame.rows.key else 1


def number_format(formatter: object) -> NumberFormat:
    """The format of a string such as `%.2f` or `{:.2f}`, or of a function that applies one."""
    probe = Col(Column(name="number"), "float", nullable=False)
    hooks = current().code.builtins[HOOKS]
    if isinstance(formatter, str) and "{" not in formatter:
        text = hooks.operate("mod", formatter, Scalar(probe))
    elif isinstance(formatter, str):
        text = hooks.call(hooks.attribute(formatter, "format"), Scalar(probe))
    else:
        text = hooks.call(formatter, Scalar(probe))
    pieces = LOG.get().meaning_of(text)
    pieces = pieces if isinstance(pieces, list) else []
    places = [place for place, piece in enumerate(pieces) if not isinstance(piece, str)]
    field = pieces[places[0]] if len(places) == 1 else None
    if not isinstance(field, Formatted) or field.col.expr != format_col(probe, field.spec).col.expr:
        raise Unsupported(_UNKNOWN_FORMAT, todo=_KNOWN_FORMAT)
    try:
        return NumberFormat(
            spec=field.spec, prefix="".join(pieces[: places[0]]), suffix="".join(pieces[places[0] + 1 :])
        )
    except ValidationError:
        raise Unsupported(_UNKNOWN_FORMAT, todo=_KNOWN_FORMAT) from None


def shown_rows(table: Tabulated) -> tuple[DataFrame, list[Level], bool]:
    """The rows that are shown, the labels to publish with them, and whether they are numbered from 0 instead."""
    frame = table.frame
    levels = [*frame.levels] if table.has_index else []
    is_numbered = False
    if [(level.name, level.col.kind) for level in levels] == [(None, "int")]:
        is_numbered = not loses_index(frame)
        # An output has no unnamed integer index, so this one gets a blank name.
        levels = [] if is_numbered else [Level(" ", levels[0].col)]
    if not table.part.max_rows:
        return frame, levels, is_numbered
    length = row_count(frame)
    place = frame.places()
    edge = c.constant(table.part.edge_rows)
    tests = [
        arithmetic.compare("<=", length, c.constant(table.part.max_rows)),
        arithmetic.compare("<", place, edge),
        arithmetic.compare(">=", arithmetic.add(place, edge), length),
    ]
    return frame.kept(c.logic("or", tests)), [Level(ROW_COUNT, length), *levels], is_numbered
