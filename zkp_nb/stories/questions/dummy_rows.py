"""Makes up rows with the public schema of an article's table, on which a question is compiled."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Final

import pyarrow as pa
import pyarrow.csv
import pyarrow.parquet

from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.expressions import Call, Column, Literal, distinct_nodes
from zkp_nb.stories.questions.articles import Article

_ROWS: Final = 240
_MAX_LABELS: Final = 8
_QUOTED: Final = re.compile(r"""(["'])([^"'{}\\\n]{1,60})\1""")


def write_dummy_files(article: Article, code: str, folder: Path) -> dict[Path, str]:
    """Writes each table as CSV and as Parquet, and returns the table of each file.

    Args:
        code: the text of the question. Its strings become labels, so that its filters keep some rows.
    """
    names = {column.name for record in article.records.values() for column in record.columns}
    strings = (match[2] for match in _QUOTED.finditer(code))
    labels = [text for text in dict.fromkeys(strings) if text not in names and not Path(text).suffix]
    labels = [*labels[:_MAX_LABELS], "one", "two"]
    formats = _time_formats(article.method)
    tables: dict[Path, str] = {}
    for name, record in article.records.items():
        columns = {}
        for place, column in enumerate(record.data_columns):
            # Each column has a period of its own, so that all combinations of labels occur.
            numbers = [(row + row // (place + 2) * place) % 60 for row in range(_ROWS)]
            values = _values(ColumnType.from_json(column.type), numbers, labels, formats.get(column.name))
            is_null = [column.nullable and row == place for row in range(_ROWS)]
            columns[column.name] = pa.array(
                [
                    None if is_missing else value
                    for value, is_missing in zip(values.to_pylist(), is_null, strict=True)
                ],
                values.type,
            )
        path = folder / article.file_name(name)
        pyarrow.parquet.write_table(pa.table(columns), path.with_suffix(".parquet"))
        pyarrow.csv.write_csv(pa.table(columns), path.with_suffix(".csv"))
        tables |= {path.with_suffix(suffix): name for suffix in (".csv", ".parquet")}
    return tables


def _values(
    type_: ColumnType, numbers: Sequence[int], labels: Sequence[str], time_format: str | None
) -> pa.Array[Any]:
    times = [datetime(2020, 1, 13) + timedelta(days=31 * number) for number in numbers]
    match type_.kind:
        case "int":
            return pa.array([number + 1 for number in numbers], pa.int64())
        case "decimal" | "float64":
            return pa.array([number + 1.25 for number in numbers], pa.float64())
        case "bool":
            return pa.array([number % 2 == 0 for number in numbers])
        case "date":
            return pa.array([time.date() for time in times])
        case "timestamp":
            return pa.array(times, pa.timestamp("us", type_.zone and "UTC"))
        case "duration":
            return pa.array([timedelta(hours=number) for number in numbers])
    if time_format:
        return pa.array([time.strftime(time_format) for time in times])
    return pa.array([labels[number % len(labels)] for number in numbers])


def _time_formats(article: Method) -> dict[str, str]:
    """The format of each text column that the article parses as times."""
    formats = {}
    for node in distinct_nodes(tuple(article.outputs.values())):
        match node:
            case Call(function="strptime" | "read_time", args=(Column(name=name), Literal(value=text), *_)):
                formats[name] = text if re.fullmatch(r"(%[YymdHMSbB]|[ T:/.,-])+", text) else "%Y-%m-%d"
    return formats
