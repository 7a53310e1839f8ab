"""What a column of a dummy table could hold in the real data."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from typing import Final, Literal

from zkp_nb.methods.checking.constants import Constant
from zkp_nb.methods.running.capture import ReadCall
from zkp_nb.proving.disclosure.written import Written

SQL_TABLE: Final = "sql"
"""The reader of a query's table. Its types are kept, since they decide what the query means."""

_READ_AS_NULL: Final = re.compile(r"#?N/?A|n/a|<NA>|-?(NaN|nan)|NULL|null|None")
_TIME_FORMATS: Final = (
    "%Y-%m-%d", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M:%SZ", "%Y-%m",
    "%m/%d/%Y", "%d/%m/%Y", "%Y/%m/%d", "%d.%m.%Y", "%d-%m-%Y",
)  # fmt: skip


class Domain:
    """The cells that the reader of a column can give.

    Attributes:
        values: the distinct cells of the dummy, without null.
        kind: strings that spell dates are of the kind `time`.
    """

    def __init__(self, source: str, name: str, cells: Sequence[object], call: ReadCall) -> None:
        self.source, self.name = source, name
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
        self._null_codes = Written.of([options.get("na_values", ""), options.get("null_values", "")])

    def admits(self, cell: object) -> bool:
        """Whether the options of the reader allow a cell."""
        if cell is None:
            return self._has_nulls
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

    def later(self, cell: object, days: int) -> object:
        """A cell of the kind `time`, so many days later if there is such a time."""
        try:
            time = self._time(cell) + timedelta(days)
        except (OverflowError, ValueError):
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
