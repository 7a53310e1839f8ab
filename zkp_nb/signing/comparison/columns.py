"""Compares a signed column with the signer's own: which cells are alike, and what else a story could notice."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Final, NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import TableError
from zkp_nb.formats.cells.zones import zone_rules
from zkp_nb.signing.comparison import spellings
from zkp_nb.signing.comparison.codes import (
    Moments,
    floats_of,
    hash_codes,
    mixed_codes,
    moment_codes,
    moments_of,
    number_codes,
)
from zkp_nb.signing.comparison.matching import Codes, Pairs
from zkp_nb.signing.comparison.own_file import OwnFile
from zkp_nb.signing.values import NUMBER_KINDS, TIME_KINDS, Mask, ValueColumn
from zkp_nb.table import DataFile

_FAMILIES: Final = {
    **dict.fromkeys(NUMBER_KINDS, "numbers"),
    **dict.fromkeys(TIME_KINDS, "dates"),
    "bool": "truth values",
    "duration": "durations",
    "text": "text",
    "bytes": "bytes",
    "nested": "lists or records",
    "mixed": "mixed values",
}
_SPELLED: Final = ("numbers", "dates", "truth values", "durations")
"""The families that can be read from text."""

_SAMPLE: Final = 50

_ROUNDED_EXPORT: Final = 1e-5
"""Numbers that differ by a smaller share were probably rounded by the program that wrote them."""


class NotComparable(Exception):
    """Its message says why two columns cannot be compared."""


class Remark(NamedTuple):
    """A sentence on a column or on the rows. It is the cause of a difference, or else a note."""

    text: str
    is_difference: bool = False


@dataclass
class _Side:
    """A column whose texts may have been read as values.

    Attributes:
        values: null where a text is no such value.
        written: those texts as an Arrow array, if it has any.
    """

    original: ValueColumn
    values: ValueColumn
    written: Any = None
    time_format: str = ""

    @property
    def unread(self) -> Mask:
        return self.values.is_null & ~self.original.is_null

    def moments(self) -> Moments:
        moments = moments_of(self.values)
        if self.written is not None:
            moments = moments._replace(offsets=spellings.written_offsets(self.written))
        return moments._replace(offsets=np.where(self.values.is_null, spellings.NO_ZONE, moments.offsets))


class ColumnPair:
    """A signed column, and the column of the signer's file with its name.

    Attributes:
        codes: equal where the cells are alike.
        is_respelled: the own column is text, and was read as values.

    Raises:
        NotComparable: their values are of other kinds.
        TableError: the own column is ambiguous.
    """

    def __init__(self, signed: ValueColumn, file: OwnFile) -> None:
        heading = file.headings[signed.name]
        try:
            own = ValueColumn.of(heading, file.table[heading])
        except TableError as error:
            raise NotComparable(error.what) from None
        self.signed, self.own, self._file = signed, own, file
        self._name = fence(signed.name)
        self._remarks: list[Remark] = []
        self._signed, self._own = _Side(signed, signed), _Side(own, own)
        self._family = self._read_as_one_family()
        self.is_respelled = own.kind == "text" and self._family != "text"
        alike, self._exact = self._value_codes()

        # Each text that is no value gets a code of its own. An empty text is like an empty cell.
        self._is_null = np.concatenate([signed.is_null, own.is_null])
        is_empty = self._is_null | np.concatenate([signed.is_empty_text, own.is_empty_text])
        unread = np.flatnonzero(np.concatenate([self._signed.unread, self._own.unread]) & ~is_empty)
        self.codes: Codes = np.where(is_empty, 0, alike + 1)
        self.codes[unread] = self.codes.max(initial=0) + 1 + np.arange(len(unread))

    def _read_as_one_family(self) -> str:
        """Converts the side that spells the other's values, and returns the family of both."""
        signed, own = _FAMILIES[self.signed.kind], _FAMILIES[self.own.kind]
        if self.signed.is_null.all() or self.own.is_null.all():
            return "empty"
        if "mixed values" in (signed, own):
            return "mixed values"
        if signed == own == "text" and self._spell_dates_differently():
            self._read_own_text("dates")
            self._read_signed_text("dates")
            return "dates"
        if signed == own:
            return signed
        if signed == "text" and own in _SPELLED:
            self._read_signed_text(own)
            return own
        if {signed, own} == {"numbers", "truth values"}:
            self._note(f"{self._name} is signed as {signed}, and your file has {own}. True counts as 1.")
            self._signed.values, self._own.values = map(_as_numbers, (self.signed, self.own))
            return "numbers"
        if (own == "text" and signed in _SPELLED) or (self.own.kind == "int" and signed == "dates"):
            self._read_own_text(signed)
            lost = "leading zeros are lost, and " if signed == "numbers" else ""
            self._note(
                f"{self._name} is signed as {signed}, and your file has {own}. "
                f"In the request {lost}they are sorted by their value."
            )
            return signed
        advice = " Compare with a Parquet file, which can hold them." if own == "text" else ""
        raise NotComparable(f"It is signed as {signed}, but your file has {own}.{advice}")

    def _spell_dates_differently(self) -> bool:
        """Whether the first texts of both columns are dates, and the own ones are not among the signed."""
        own_rows = np.flatnonzero(~self.own.is_null)[:_SAMPLE]
        if np.isin(self.signed.cells.parts[0].cells, self.own.cells.parts[0].at(own_rows)).any():
            return False
        samples = (column.strings.dictionary[:_SAMPLE] for column in (self.signed, self.own))
        return all(next(iter(spellings.parse_times(texts).values())).null_count == 0 for texts in samples)

    def _read_own_text(self, family: str) -> None:
        file, heading = self._file.file, self.own.name
        readings = _readings(self.own, family, file)
        first, *others = readings
        if not all(side.values.cells.parts[0].equals(first.values.cells.parts[0]) for side in others):
            options = (file.type_option(heading, f"timestamp:{side.time_format}") for side in readings)
            raise TableError(
                f"The dates in column {heading!r} of {file.name!r} are ambiguous.",
                why="Their first number may be the day or the month.",
                todo=f"Add {' or '.join(options)}.",
            )
        if example := _mostly_unread(first):
            form = "in the form 2024-01-31" if family == "dates" else "without a unit or a special format"
            raise NotComparable(
                f"It is signed as {family}, but most of its cells in your file are something else, such as "
                f"{example!r}. Save them {form}."
            )
        self._own = first

    def _read_signed_text(self, family: str) -> None:
        try:
            readings = _readings(self.signed, family, DataFile("request", decimal=".", thousands=""))
        except TableError:
            raise NotComparable(f"It is signed as text, but your file has {family}.") from None
        # A text has no format until a story reads it. So any that gives the signer's dates will do, and is named.
        self._signed = max(readings, key=self._shared_moments) if len(readings) > 1 else readings[0]
        if _mostly_unread(self._signed):
            raise NotComparable(f"It is signed as other text, but your file has {family}.")
        if family in ("dates", "durations"):
            time_format = self._signed.time_format
            form = f" in the form {time_format}" if time_format not in ("", spellings.ISO_8601) else ""
            self._note(
                f"{self._name} has your {family} as text{form}. "
                "A story may sort them by their characters, or read them in another form."
            )
            return
        order = ", in which 9 comes after 45" if family == "numbers" else ""
        option = self._file.file.type_option(self.own.name, "text")
        self._difference(
            f"{self._name} has {family} in your file, but is signed as text{order}. If they are codes, add {option}."
        )

    def _shared_moments(self, side: _Side) -> int:
        if side.values.is_null.all():
            return 0
        return int(np.isin(moments_of(side.values).seconds, moments_of(self._own.values).seconds).sum())

    def _value_codes(self) -> tuple[Codes, Codes]:
        """Returns codes that are equal for values which are alike, and then the exact ones. Nulls have any code."""
        signed, own = self._signed.values, self._own.values
        if self._family == "empty" or signed.is_null.all() or own.is_null.all():
            codes = np.arange(signed.cells.rows + own.cells.rows, dtype=np.int32)
        elif self._family == "numbers":
            return number_codes(signed, own)
        elif self._family in ("dates", "durations"):
            self._check_times()
            return moment_codes(self._signed.moments(), self._own.moments())
        elif self._family == "truth values":
            codes = np.concatenate([signed.cells.data[0], own.cells.data[0]]).astype(np.int32)
        elif self._family == "mixed values":
            codes = self._mixed_codes()
        else:
            codes = hash_codes(signed, own)
        return codes, codes

    def _mixed_codes(self) -> Codes:
        self.own.stored_as_text = self._file.stored_as_text(self.own.name)
        if self.own.stored_as_text is None and self.own.kind == "text":
            self._note(
                f"{self._name} mixes text with other values, and your file does not say which cells are text."
            )
        try:
            return mixed_codes(self.signed, self.own)
        except TableError:
            raise NotComparable("It has a date outside the years 1 to 9999.") from None

    def _check_times(self) -> None:
        """Compares the types of two columns of times. The offsets of their rows are compared once they are paired."""
        signed_zone, own_zone = self.signed.cells.type.zone, self.own.cells.type.zone
        if own_zone:
            self._own.written = self._file.written_times(self.own.name)
        if {self.signed.kind, self.own.kind} == TIME_KINDS:
            forms = ["dates", "dates with a time of day"][:: 1 if self.signed.kind == "date" else -1]
            self._note(
                f"{self._name} is signed as {forms[0]}, and your file has {forms[1]}. A date counts as midnight."
            )
        if not signed_zone:
            return
        if own_zone and self._own.written is None:
            if zone_rules(signed_zone) != zone_rules(own_zone):
                self._difference(self._other_zone(own_zone, signed_zone))
        elif isinstance(zone_rules(signed_zone), bytes):
            self._note(
                f"{self._name} is signed in the time zone {signed_zone}, which your file does not name. "
                "Its summer time counts when a story adds days."
            )

    def _other_zone(self, own: str, signed: str) -> str:
        return (
            f"{self._name} has another time zone: {own} in your file, and {signed} in the request. "
            "Its hours and days differ."
        )

    def _note(self, text: str) -> None:
        self._remarks.append(Remark(text))

    def _difference(self, text: str) -> None:
        self._remarks.append(Remark(text, is_difference=True))

    def differs(self, signed_row: Any, own_row: Any) -> Any:
        """Whether the cells of a signed and an own row are not even alike. It also takes vectors of rows."""
        return self.codes[signed_row] != self.codes[self.signed.cells.rows + own_row]

    def remarks(self, pairs: Pairs) -> list[Remark]:
        """Returns what a story could notice in this column, given the rows that belong together."""
        remarks = [*self._remarks]
        signed, own = pairs.signed, pairs.own + self.signed.cells.rows
        is_alike = self.codes[signed] == self.codes[own]
        only_null_for_you = int((is_alike & self._is_null[own] & ~self._is_null[signed]).sum())
        only_null_signed = int((is_alike & self._is_null[signed] & ~self._is_null[own]).sum())
        if only_null_for_you or only_null_signed:
            remarks.append(
                Remark(self._other_empty_cells(only_null_for_you, only_null_signed), is_difference=True)
            )
        inexact = np.flatnonzero(
            is_alike & (self.codes[signed] > 0) & (self._exact[signed] != self._exact[own])
        )
        if len(inexact) and self._family == "numbers":
            remarks.append(
                Remark(
                    f"In {self._name}, the two tables agree only to 15 digits in {count_of(len(inexact), 'number')}. "
                    "A test for equality, or right at a limit, can give another answer."
                )
            )
        elif len(inexact) and not any(remark.is_difference for remark in self._remarks):
            first = int(inexact[0])
            own_offset = self._own.moments().offsets[pairs.own[first]]
            signed_offset = self._signed.moments().offsets[signed[first]]
            zones = self._other_zone(_zone_words(int(own_offset)), _zone_words(int(signed_offset)))
            remarks.append(Remark(zones, is_difference=True))
        if self._family == "numbers" and self._are_rounded(Pairs(signed[~is_alike], pairs.own[~is_alike])):
            rounded = f"In {self._name}, only the later digits differ. Export your file with all digits, or as Parquet."
            remarks.append(Remark(rounded, is_difference=True))
        return remarks

    def _other_empty_cells(self, only_null_for_you: int, only_null_signed: int) -> str:
        places = ["in your file", "in the request"][:: 1 if only_null_for_you else -1]
        count = count_of(only_null_for_you or only_null_signed, "cell")
        return (
            f"{self._name} treats empty cells differently, so it has another number of missing values: "
            f"{count} missing {places[0]}, and empty text {places[1]}. A CSV file has only missing ones."
        )

    def _are_rounded(self, unequal: Pairs) -> bool:
        """Whether many numbers differ, and all only slightly."""
        signed, own = self._signed.values, self._own.values
        if len(unequal.signed) < 2 or "float64" not in (signed.kind, own.kind):
            return False
        if signed.is_null[unequal.signed].any() or own.is_null[unequal.own].any():
            return False
        signed_floats, own_floats = floats_of(signed)[0][unequal.signed], floats_of(own)[0][unequal.own]
        return bool(np.allclose(signed_floats, own_floats, rtol=_ROUNDED_EXPORT, atol=0))


def _readings(column: ValueColumn, family: str, file: DataFile) -> list[_Side]:
    """Reads the distinct texts of a column as values. Only dates may have more than one reading."""
    if column.kind == "text":
        coded = column.strings
    else:
        coded = (
            pa.array(column.cells.data[0], mask=column.is_null).cast(pa.large_string()).dictionary_encode()
        )
    texts = pc.utf8_trim_whitespace(coded.dictionary)
    if family == "dates":
        written = texts.take(coded.indices)
        return [
            _Side(column, ValueColumn.of(column.name, times.take(coded.indices)), written, time_format)
            for time_format, times in spellings.parse_times(texts).items()
        ]
    if family == "numbers":
        first_rows = pc.index_in(pa.array(np.arange(len(texts), dtype=np.int32)), coded.indices).fill_null(0)
        values = spellings.parse_numbers(texts, column.name, first_rows.to_numpy() + 2, file)
    else:
        values = (
            spellings.parse_bools(texts) if family == "truth values" else spellings.parse_durations(texts)
        )
    return [_Side(column, ValueColumn.of(column.name, values.take(coded.indices)))]


def _mostly_unread(side: _Side) -> str:
    """Returns an example if most cells are no values. A few are shown as changed rows."""
    unread = np.flatnonzero(side.unread & ~side.original.is_empty_text)
    if len(unread) <= max(int((~side.original.is_null).sum()) // 2, 1):
        return ""
    return (side.original.shown(int(unread[0])) or "")[:40]


def _as_numbers(column: ValueColumn) -> ValueColumn:
    if column.kind != "bool":
        return column
    return ValueColumn.of(column.name, pa.array(column.cells.data[0].astype(np.int64), mask=column.is_null))


def _zone_words(offset: int) -> str:
    if offset == spellings.NO_ZONE:
        return "none"
    return f"UTC{'-' if offset < 0 else '+'}{abs(offset) // 3_600:02}:{abs(offset) // 60 % 60:02}"
