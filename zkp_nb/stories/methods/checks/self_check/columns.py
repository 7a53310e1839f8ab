"""What a column of a dummy table could hold in the real data."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from typing import Final, Literal

from zkp_nb.proving.disclosure.written import Written
from zkp_nb.stories.methods.checks.self_check.constants import Constant
from zkp_nb.stories.methods.checks.self_check.variants import Variant
from zkp_nb.stories.methods.running.capture import ReadCall
from zkp_nb.table.index import index_columns

SQL_TABLE: Final = "sql"
"""The reader of a query's table. Its types are kept, since they decide what the query means."""

_FIXED_NUMBER_TYPES: Final = (
    SQL_TABLE,
    "read_spss",
    "read_sav",
    "read_por",
    "read_sas",
    "read_sas7bdat",
    "read_xport",
)
_CHOOSING_COLUMNS: Final = {"usecols", "columns", "names", "new_columns", "schema", "colspecs", "widths"}
_READ_AS_NULL: Final = re.compile(r"#?N/?A|n/a|<NA>|-?(NaN|nan)|NULL|null|None")
_TIME_FORMATS: Final = (
    "%Y-%m-%d", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M:%SZ", "%Y-%m",
    "%m/%d/%Y", "%d/%m/%Y", "%Y/%m/%d", "%d.%m.%Y", "%d-%m-%Y",
)  # fmt: skip


class Domain:
    """The cells that the reader of a column can give.

    Args:
        dtypes: the types that the method allows; empty if it allows all.

    Attributes:
        values: the distinct cells of the dummy, without null.
        kind: strings that spell dates are of the kind `time`.
        limits: the least and the greatest value of its type, if that is an integer type.
        may_label_rows: it is in the index, or the script could make it one without repeated labels.
        may_become_whole: it has floats, and the reader would give integers for another file.
        reads_further_columns, reads_in_file_order: whether the header of the file decides that of the frame.
    """

    def __init__(
        self, source: str, name: str, sample: Variant, call: ReadCall, dtypes: Sequence[str]
    ) -> None:
        self.source, self.name = source, name
        cells = sample.cells(name)
        self.values = [*{repr(cell): cell for cell in cells if cell is not None}.values()]
        types, options = {*map(type, self.values)}, dict(call.options)
        self._format = _time_format(self.values) if types == {str} else ""
        self.kind: Literal["number", "string", "time", "bool", "other"] = "other"
        if types and (self._format or all(issubclass(type_, date) for type_ in types)):
            self.kind = "time"
        elif types and (types <= {int, float} or types in ({str}, {bool})):
            self.kind = "string" if str in types else "bool" if bool in types else "number"
        declared = "".join(
            options.get(key, "") for key in ("dtype", "schema", "schema_overrides", "converters")
        )
        is_declared = repr(name) in declared or (bool(declared) and "{" not in declared)
        self._is_whole = is_declared and types <= {int, bool}
        self._has_nulls = not self._is_whole and "False" not in map(
            options.get, ("na_filter", "keep_default_na")
        )
        self._is_whole |= call.reader == SQL_TABLE and types <= {int}
        if len(dtypes) == 1 and types <= {int}:
            self._is_whole = True
            self._has_nulls &= not dtypes[0].islower()  # With a null, the integers of numpy become floats.
        self._null_codes = Written.of([options.get("na_values", ""), options.get("null_values", "")])
        self.limits = sample.integer_limits(name)
        is_key = len(self.values) == len(cells) and float not in types
        self.may_label_rows = is_key or name in index_columns(sample.dummy)
        self.may_become_whole = (
            sample.type_name(name) == "float64"
            and len(dtypes) != 1
            and not is_declared
            and call.reader not in _FIXED_NUMBER_TYPES
        )
        has_header = options.get("header") != "None" and options.get("has_header") != "False"
        choosing = options.keys() & _CHOOSING_COLUMNS
        self.reads_further_columns = has_header and not choosing
        self.reads_in_file_order = has_header and choosing <= {"usecols"}

    def admits(self, cell: object) -> bool:
        """Whether the options of the reader allow a cell."""
        if cell is None:
            return self._has_nulls
        if self.limits and isinstance(cell, int) and not self.limits[0] <= cell <= self.limits[1]:
            return False
        is_null = cell in self._null_codes or (isinstance(cell, str) and _READ_AS_NULL.fullmatch(cell))
        return not is_null and not (self._is_whole and isinstance(cell, float))

    def around(self, constants: Iterable[Constant]) -> Iterator[object]:
        """Yields those of its type, each with its neighbours on both sides."""
        step = 1 if all(isinstance(cell, int) for cell in self.values) else 0.01
        for constant in constants:
            if self.kind == "number" and not isinstance(constant, str):
                yield from (round(constant + offset, 9) for offset in (0, -step, step))
            elif self.kind == "string" and isinstance(constant, str):
                yield constant
            elif self.kind == "time":
                with suppress(ValueError):
                    day = datetime.fromisoformat(
                        constant if isinstance(constant, str) else f"{constant}-01-01"
                    )
                    days = day.toordinal() - self._time(self.values[0]).toordinal()
                    if 1900 <= day.year <= 2100:
                        yield from (self.later(self.values[0], days + offset) for offset in (0, -1, 1))

    def year_ends(self) -> list[object]:
        """Cells of the kind `time` for 1 January, 31 December, and a day in the first and in the last ISO week."""
        known = self._time(self.values[0])
        days = [date(known.year, month, day) for month, day in ((1, 1), (1, 4), (12, 28), (12, 31))]
        return [self.later(self.values[0], day.toordinal() - known.toordinal()) for day in days]

    def later(self, cell: object, days: int) -> object:
        """A cell of the kind `time`, so many days later if there is such a time."""
        try:
            time = self._time(cell) + timedelta(days)
        except OverflowError, ValueError:
            return cell
        return time.strftime(self._format) if self._format else time

    def _time(self, cell: object) -> date:
        return cell if isinstance(cell, date) else datetime.strptime(str(cell), self._format)


def _time_format(texts: Sequence[object]) -> str:
    for format_ in _TIME_FORMATS:
        with suppress(ValueError):
            for text in texts:
                datetime.strptime(str(text), format_)
            return format_
    return ""
