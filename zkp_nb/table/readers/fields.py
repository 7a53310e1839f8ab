"""Columns of strings to typed Arrow columns. Arrow converts; this module decides what a column is."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.errors import TableError
from zkp_nb.table.readers import numbers
from zkp_nb.table.readers.numbers import all_match, any_match
from zkp_nb.table.readers.options import WORDS, DataFile, Reading
from zkp_nb.util.reasons import Reason

NULL_WORDS: Final = frozenset(
    {
        *("", "#N/A", "#N/A N/A", "#NA", "-1.#IND", "-1.#QNAN", "-NaN", "-nan", "1.#IND", "1.#QNAN", "<NA>"),
        *("N/A", "NA", "NULL", "NaN", "None", "n/a", "nan", "null"),
    }
)
"""What `pandas.read_csv` takes for null, so that a file read here and in a notebook is the same table."""

_CODE: Final = r"^[+-]?0\d|^\+\d{9,}$"
"""Leading zeros, or a telephone number: as a number it would lose a part."""

_TIMES: Final = (
    pa.date32(),
    *(pa.timestamp(unit, zone) for zone in (None, "UTC") for unit in ("us", "ns")),
)
DATE_FORMATS: Final = (
    *("%d/%m/%Y", "%m/%d/%Y", "%d.%m.%Y", "%d-%m-%Y", "%m-%d-%Y", "%Y/%m/%d", "%Y.%m.%d", "%Y-%m-%d"),
    *(
        "%d/%m/%y",
        "%m/%d/%y",
        "%d.%m.%y",
        "%d %b %Y",
        "%d %B %Y",
        "%d-%b-%Y",
        "%d-%b-%y",
        "%b %d, %Y",
        "%B %d, %Y",
    ),
)
_AMOUNT: Final = r"^[^\pL\d]{0,3}\p{Nd}[\p{Nd}.,' ]*(?:[-)%\p{Sc}]| \S{1,4})?$"
"""A number, perhaps with a sign, currency or unit that is not read."""

_DATE_NAME: Final = re.compile(r"(?i)(?<![a-z])(?:date|day|datum|fecha)(?![a-z])")
_SAMPLE: Final = 1000


@dataclass(frozen=True)
class Fields:
    """One column as its file spells it.

    Attributes:
        text: Arrow array of strings.
        rows: the number of each value's row in the file.
        kind: what the file itself says of the values: `number`, `duration`, or `string` (not a number, not null).
    """

    name: str
    text: Any
    rows: Any
    kind: str | None = None


def typed_columns(reading: Reading, columns: Sequence[Fields], delimiter: str) -> list[Any]:
    """Each column in its declared type, or else in the one that all its values have.

    Args:
        delimiter: of the file, which tells what separators its numbers may have; empty if it has none.

    Raises:
        TableError: numbers are ambiguous, or a value is not of its column's declared type.
    """
    distinct = [_distinct(each) for each in columns]
    parsers = [_Parser(reading, each, len(columns) == 1) for each, _ in distinct]
    evidence = {each.evidence() for each in parsers} - {None}
    return [
        parser.column(delimiter, evidence).take(codes)
        for parser, (_, codes) in zip(parsers, distinct, strict=True)
    ]


def marker_advice(file: DataFile) -> str:
    """Names the option for markers of missing values. The marker is a cell, so no message quotes it."""
    return f"If it is a marker of missing values, add {file.option('null_values', 'MARKER')}."


def _distinct(fields: Fields) -> tuple[Fields, Any]:
    """Each value once, with the row where it first stands, and the codes that restore the column.

    Most columns repeat their values, and every check costs time for each one.
    """
    coded = fields.text.dictionary_encode(null_encoding="encode")
    # Codes are given in order of appearance.
    first = np.searchsorted(np.maximum.accumulate(coded.indices.to_numpy()), np.arange(len(coded.dictionary)))
    return replace(fields, text=coded.dictionary, rows=np.asarray(fields.rows)[first]), coded.indices


class _Parser:
    def __init__(self, reading: Reading, fields: Fields, is_alone: bool) -> None:
        self.is_alone = is_alone
        self.reading, self.file, self.fields, self.name = reading, reading.file, fields, fields.name
        if fields.kind == "number":  # the options speak of numbers in text, not of those that a file stores
            self.file = replace(self.file, decimal=".", thousands="")
        self.declared, _, self.format = self.file.types.get(self.name, "").partition(":")
        self.expected = reading.expected.kind(self.name)
        self.is_text = self.declared == "text" or (not self.declared and self.expected == "text")
        self.values: Any = None
        self.marks = ""
        if not self.is_text:
            self.values = _without(pc.utf8_trim_whitespace(fields.text), NULL_WORDS)
            if fields.kind != "string" or self.declared:
                self.values = numbers.with_ascii_signs(self.values)
                self.marks = numbers.decimal_separators(self.values, self.file)

    def evidence(self) -> str | None:
        """The decimal separator that this column shows its file to have."""
        shows = len(self.marks) == 1 and self.fields.kind is None and any_match(self.values, r"[.,]\d")
        return self.marks if shows else None

    def column(self, delimiter: str, evidence: set[str | None]) -> Any:
        if self.is_text:
            return self._text()
        if self.values.null_count == len(self.values) and (self.fields.kind != "string" or self.declared):
            return pa.nulls(len(self.values))
        if self.declared:
            return self._declared(delimiter, evidence)
        if self.marks:
            found = self._numbers(delimiter, evidence)
        elif self.fields.kind == "string":
            found = iso_times(self.fields.text)
        else:
            found = _bools(self.values, "true", "false")
            found = iso_times(self.values) if found is None else found
        if found is None and not self.marks:
            if "duration" in (self.expected, self.fields.kind):
                found = _durations(self.values)
            if found is None:
                self._explain_text()
        return self._text() if found is None else self._in_expected_zone(found)

    def _text(self) -> Any:
        text, expected = self.fields.text, self.reading.expected
        if self.fields.kind == "string" or self.name in expected.dense:
            return text
        present = _without(text, {""})
        if self.declared or self.name in expected.literal:
            return present
        found = _without(text, NULL_WORDS)
        if found.null_count > present.null_count:
            self.reading.notes.append(
                f"In column {self.name!r}, words such as NA or None were read as null. "
                f"To keep them, add {self.file.type_option(self.name, 'text')}."
            )
        return found

    def _in_expected_zone(self, found: Any) -> Any:
        """Text has offsets from UTC, not names of zones: the same instants are the same column."""
        zone = self.reading.expected.types[self.name].zone if self.expected else None
        is_zoned = pa.types.is_timestamp(found.type) and found.type.tz
        return found.cast(pa.timestamp(found.type.unit, zone)) if zone and is_zoned else found

    def _stays_text(self, because: str, kind: str = "") -> None:
        advice = f" To read numbers, add {self.file.type_option(self.name, kind)}." if kind else ""
        self.reading.notes.append(f"Column {self.name!r} was read as text: {because}.{advice}")

    def _numbers(self, delimiter: str, evidence: set[str | None]) -> Any:
        """None if they are better left as text."""
        values, file = self.values, self.file
        if any_match(values, _CODE):
            self._stays_text("it has codes with a leading zero or plus sign", "decimal")
            return None
        is_told = file.decimal is not None or file.thousands is not None
        if not is_told and self.marks == "," and (delimiter == "," or "." in evidence):
            self._stays_text("its commas or points differ from the rest of the file", "decimal")
            return None
        if not is_told and "." not in evidence and all_match(values, r"^\d{3}(?: \d{3}){2,}$"):
            self._stays_text("its groups of digits may be codes", "int")
            return None
        if _DATE_NAME.search(self.name) and all_match(values, r"^[2-5]\d{4}$"):
            self.reading.notes.append(
                f"Column {self.name!r} was read as integers. If they are a spreadsheet's day numbers, "
                "format them as dates there."
            )
        found, is_exact = numbers.to_numbers(self._plain(delimiter, evidence), self._exactness())
        if found is None:
            self._stays_text("its numbers are too long or too large", "float")
        elif not is_exact:
            raise TableError(
                f"Column {self.name!r} of {file.name!r} has more digits than can be kept.",
                why=f"An exact decimal has at most {numbers.MAX_DIGITS}, and a float about 16.",
                todo=f"Add {file.type_option(self.name, 'float')} to round them, or "
                f"{file.type_option(self.name, 'text')}.",
            )
        return found

    def _exactness(self) -> str | None:
        is_rounded = self.expected and self.reading.expected.types[self.name].rounded
        return "float64" if is_rounded else self.expected

    def _plain(self, delimiter: str, evidence: set[str | None]) -> Any:
        """The numbers without separators. An ambiguous column (only values like 1,200) follows the other columns."""
        values, mark = self.values, self.marks[0]
        if numbers.are_digits(values):
            return values
        if len(self.marks) == 2 and any_match(values, "[.,]"):
            has_commas = any_match(values, ",")
            # Next to 950, 1.200 is unlikely to mean 1.2. A single column has no delimiter to give a hint.
            is_grouped = any_match(values, r"\.\d\d0$") and (self.is_alone or any_match(values, r"^-?\d+$"))
            is_open = delimiter != "," or has_commas or is_grouped
            known = evidence - {","} if delimiter == "," else evidence
            if len(known) == 1:
                mark = "." if "." in known else ","
                if is_open:
                    note = (
                        f"Column {self.name!r} was read with a decimal {WORDS[mark]}, like the other columns."
                    )
                    self.reading.notes.append(Reason(note, code="assumed-separator"))
            elif is_open:
                separator = "," if has_commas else "."
                row = self.fields.rows[pc.index(pc.match_substring(values, separator), True).as_py()]
                raise TableError(
                    f"The numbers in column {self.name!r} of {self.file.name!r} are ambiguous.",
                    why=f"The {WORDS[separator]} in row {row:,} may separate thousands or decimals.",
                    todo=f"Add {self.file.option('thousands', WORDS[separator])} or "
                    f"{self.file.option('decimal', WORDS[separator])}.",
                )
        return numbers.without_separators(values, mark)

    def _declared(self, delimiter: str, evidence: set[str | None]) -> Any:
        def convert(values: Any) -> Any:
            match self.declared:
                case "bool":
                    return _bools(values, "true|t|yes|y|1", "false|f|no|n|0")
                case "duration":
                    return _durations(values)
                case "date" | "timestamp":
                    return _declared_times(values, self.declared, self.format)
            if not (marks := numbers.decimal_separators(values, self.file)):
                return None
            is_all = len(values) == len(self.values)
            plain = (
                self._plain(delimiter, evidence) if is_all else numbers.without_separators(values, marks[0])
            )
            if self.declared == "float":
                return plain.cast(pa.float64())
            exact = numbers.to_decimals(plain)
            is_whole = exact is not None and all_match(exact.cast(pa.string()), r"^-?\d+(?:\.0*)?$|^0E")
            return exact if self.declared == "decimal" or is_whole else None

        if (found := convert(self.values)) is not None:
            return self._in_expected_zone(found)
        good, bad = 0, len(self.values)  # lengths of prefixes that can and cannot be converted
        while bad - good > 1:
            middle = (good + bad) // 2
            good, bad = (good, middle) if convert(self.values[:middle]) is None else (middle, bad)
        example = self.file.type_option(self.name, f"{self.declared}:%d/%m/%Y")
        formats = f" Formats other than ISO 8601 are declared like this: {example}."
        raise TableError(
            f"Column {self.name!r} of {self.file.name!r} cannot be read as {self.declared}.",
            why=f"The value in row {self.fields.rows[good]:,} does not fit.",
            todo=f"Correct it, or declare {self.file.type_option(self.name, 'text')} instead."
            + (formats if self.declared in ("date", "timestamp") else "")
            + (f" {marker_advice(self.file)}" if self.fields.kind is None else ""),
        )

    def _explain_text(self) -> None:
        """Tells why a column that looks like numbers or dates is text."""
        sample = self.values[:_SAMPLE].drop_null()
        if not len(sample):
            return
        if not pc.utf8_trim_whitespace(self.fields.text).equals(self.fields.text):
            self.reading.notes.append(f"In column {self.name!r}, spaces around values were kept.")
        if all_match(sample, r"\d.*\d{2}"):
            formats = (day + time for day in DATE_FORMATS for time in ("", " %H:%M", " %H:%M:%S"))
            options = [
                self.file.type_option(self.name, f"{'timestamp' if '%H' in each else 'date'}:{each}")
                for each in formats
                if _parsed(sample, each) is not None and _parsed(self.values, each) is not None
            ]
            if options:
                self.reading.notes.append(
                    f"Column {self.name!r} was read as text: its dates are not in ISO 8601 form. "
                    f"To read dates, add {' or '.join(options)}."
                )
                return
        if self.fields.kind != "string" and pc.mean(pc.match_substring_regex(sample, _AMOUNT)).as_py() >= 0.5:
            odd = pc.index(pc.match_substring_regex(self.values, r"^[+-]?[\d.,' ]*\d$"), False).as_py()
            if odd < 0:
                self._stays_text("its values are not numbers with the same separators")
            else:
                self.reading.notes.append(
                    f"Column {self.name!r} was read as text: row {self.fields.rows[odd]:,} is not a plain number. "
                    + marker_advice(self.file)
                )


def _without(text: Any, nulls: frozenset[str] | set[str]) -> Any:
    is_null = pc.is_in(text, pa.array(sorted(nulls), text.type))
    if not pc.any(is_null).as_py():
        return text
    # Not if_else, which corrupts slices of strings in older versions of Arrow. A null in a filter gives a null.
    keep = pc.if_else(is_null, pa.scalar(None, pa.bool_()), True)
    return text.filter(keep, null_selection_behavior="emit_null")


def _bools(values: Any, true: str, false: str) -> Any:
    if not all_match(values, f"(?i)^(?:{true}|{false})$"):
        return None
    return pc.match_substring_regex(values, f"(?i)^(?:{true})$")


def iso_times(values: Any) -> Any:
    """ISO 8601 dates or timestamps, else None."""
    if all_match(values, r"^\d{4}-\d\d-\d\d"):
        for type_ in _TIMES:
            with suppress(pa.ArrowInvalid):
                values[:_SAMPLE].cast(type_)  # a cast is slow where it fails
                return values.cast(type_)
    return None


def _parsed(values: Any, format_: str) -> Any:
    """Python's parser: Arrow's takes 30 February for a day in March."""
    try:
        moments = [datetime.strptime(each.as_py(), format_) if each.is_valid else None for each in values]
    except Exception:  # noqa: BLE001 - a format that the user wrote fails as ValueError, re.error and more
        return None
    return pa.array(moments, pa.timestamp("us", "UTC" if "%z" in format_ else None))


def _declared_times(values: Any, kind: str, format_: str) -> Any:
    found = _parsed(values, format_) if format_ else iso_times(values)
    if found is None or (kind == "timestamp") == pa.types.is_timestamp(found.type):
        return found
    if kind == "timestamp":
        return found.cast(pa.timestamp("us"))
    days = found.cast(pa.date32())
    return days if days.cast(found.type).equals(found) else None


def _durations(values: Any) -> Any:
    """As pandas writes them (`1 days 02:00:00`), times of day, or ISO 8601."""
    import pandas as pd

    if not all_match(values, r"[:A-Za-z]"):  # pandas takes a bare number for nanoseconds
        return None
    try:
        clock = pc.replace_substring_regex(values, r"^(\d+:\d\d)$", r"\1:00")
        return pa.array(pd.to_timedelta(clock.to_pylist()))
    except ValueError, OverflowError:
        return None
