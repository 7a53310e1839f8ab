"""Published values as the JSON that pandas, polars or the module `json` writes."""

from __future__ import annotations

import json
import math
from collections.abc import Sequence
from datetime import datetime, timedelta
from decimal import Decimal
from typing import TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError
from zkp_nb.formats.methods.files import JsonPath
from zkp_nb.verification.output_files.grid import Cell, Grid, Time

_Placed: TypeAlias = tuple[JsonPath, object]


def json_text(grids: Sequence[Grid]) -> str:
    """The text of a file with these tables."""
    options, library = grids[0].options, grids[0].library
    if library == "json":
        document = _nest([pair for grid in grids for pair in _placed_values(grid)], options.sort_keys)
        return json.dumps(document, indent=options.indent, ensure_ascii=options.ensure_ascii)

    def dump(value: object) -> str:
        is_ascii = options.ensure_ascii and library == "pandas"
        text = json.dumps(value, indent=options.indent or None, ensure_ascii=is_ascii, separators=(",", ":"))
        return text.replace("/", r"\/") if library == "pandas" else text

    table = _table_value(grids[0])
    return (
        "".join(f"{dump(row)}\n" for row in table)
        if options.lines and isinstance(table, list)
        else dump(table)
    )


def _placed_values(grid: Grid) -> list[_Placed]:
    places = grid.table.places
    if grid.options.orient != "columns":
        return [(places[0], _table_value(grid))]
    if [*map(len, grid.rows)] != [len(places)]:
        raise TableError(f"{fence(grid.table.output)} does not have one value for each place in its file.")
    return [(place, _scalar(grid, cell)) for place, cell in zip(places, grid.rows[0], strict=True)]


def _nest(values: Sequence[_Placed], sort_keys: bool) -> object:
    if not values[0][0]:
        return values[0][1]
    members: dict[str | int, list[_Placed]] = {}
    for place, value in values:
        members.setdefault(place[0], []).append((place[1:], value))
    if all(isinstance(key, int) for key in members):
        return [_nest(members[key], sort_keys) for key in sorted(members)]
    return {
        key: _nest(members[key], sort_keys) for key in (sorted(members, key=str) if sort_keys else members)
    }


def _table_value(grid: Grid) -> object:
    count, orient = len(grid.index), grid.options.orient
    cells = [[_scalar(grid, cell) for cell in row] for row in grid.rows]
    labels, rows = (
        [row[0] if count == 1 else tuple(row[:count]) for row in cells],
        [row[count:] for row in cells],
    )
    records = [dict(zip(grid.names, row, strict=True)) for row in rows]
    if orient in ("series", "list") and len(grid.names) != 1:
        raise TableError(f"{fence(grid.table.output)} is written as a series, but does not have one column.")
    match orient:
        case "records":
            return records
        case "values":
            return rows
        case "list":
            return [row[0] for row in rows]
        case "split":
            return {"columns": grid.names, **({"index": labels} if count else {}), "data": rows}
    if len(keyed := dict(zip(map(str, labels), records, strict=True))) < len(rows):
        raise TableError(
            f"Rows of {fence(grid.table.output)} have the same label, so they cannot be the keys of JSON.",
            todo='Write it with orient="records".',
        )
    columns = {name: {key: record[name] for key, record in keyed.items()} for name in grid.names}
    return keyed if orient == "index" else columns[grid.names[0]] if orient == "series" else columns


def _scalar(grid: Grid, cell: Cell) -> object:
    match cell:
        case Time() if grid.library != "pandas":
            return cell.text
        case Time() if grid.options.date_format:
            return cell.value.isoformat(timespec="milliseconds") + "Z" * ("+" in cell.text)
        case Time():
            return (cell.value - datetime(1970, 1, 1)) // timedelta(milliseconds=1)
        case Decimal():
            return str(cell)
        case float() if grid.library != "json" and math.isinf(cell):
            return None
        case float() if grid.library == "pandas" and not grid.options.float_format:
            return round(cell, 10)
    return cell
