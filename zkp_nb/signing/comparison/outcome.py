"""Compares a requested table with a signer's file, and says how they differ."""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.signing.comparison.keys import TEXT_MARK, keys_of, without_parser_errors
from zkp_nb.signing.comparison.matching import RowMatching, match_rows
from zkp_nb.signing.comparison.own_file import OwnFile
from zkp_nb.signing.overview import shortened
from zkp_nb.signing.values import NUMBER_KINDS, TableValues, Texts
from zkp_nb.table import DataFile
from zkp_nb.util.text import UNSEEN, printable, seems_latin

_SHOWN_ROWS: Final = 20
_SHOWN_CELLS: Final = 8


class RowDifference(NamedTuple):
    """A row in which a request differs from the signer's file.

    Attributes:
        kind: `missing` from the request, `added` to it, or `changed`.
        place: its row in the signer's file, or for an added one in the request, in words.
        requested, own: its cells as text by column, with None for an empty one. Of a change, only those that differ.
    """

    kind: str
    place: str
    requested: Mapping[str, str | None]
    own: Mapping[str, str | None]


@dataclass(frozen=True, repr=False)
class TableComparison:
    """The outcome of comparing a requested table with the signer's own file.

    Attributes:
        table, file: the names of both.
        rows: the number of rows in the request.
        differences: all rows that differ in a compared column.
        uncompared: why a signed column was not compared, by its name.
        notes: what was left out or assumed in reading the file.
    """

    table: str
    file: str
    rows: int
    differences: Sequence[RowDifference]
    uncompared: Mapping[str, str]
    notes: Sequence[str]
    _text_columns: frozenset[str]

    @property
    def matches(self) -> bool:
        """Whether every signed column was compared, and no row differs."""
        return not self.differences and not self.uncompared

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self, max_rows: int | None = _SHOWN_ROWS) -> Iterator[str]:
        """Yields the verdict, the first rows of each kind of difference, and the notes."""
        yield self._verdict()
        for name, why in self.uncompared.items():
            yield f"Not compared: {fence(name)}. {why}"
        for kind in ("changed", "missing", "added"):
            differences = [difference for difference in self.differences if difference.kind == kind]
            yield from map(self._describe, differences[:max_rows])
            if max_rows is not None and len(differences) > max_rows:
                yield f"… and {count_of(len(differences) - max_rows, f'more {kind} row')}."
        yield from (f"Note: {note}" for note in self.notes)

    def _verdict(self) -> str:
        subject = f"{fence(self.table)} and {self.file}"
        if self.matches:
            return (
                f"All {self.rows:,} rows match in {subject}."
                if self.rows != 1
                else f"The one row matches in {subject}."
            )
        kinds = [difference.kind for difference in self.differences]
        counts = [
            count_of(kinds.count(kind), f"{kind} row")
            for kind in ("changed", "missing", "added")
            if kind in kinds
        ]
        if counts:
            return f"{subject} DIFFER. The request has {listed(counts)}."
        return f"{subject} could NOT be compared in {count_of(len(self.uncompared), 'signed column')}."

    def _describe(self, difference: RowDifference) -> str:
        if difference.kind == "changed":
            cells = [self._change(name, difference) for name in difference.own]
            return f"Changed, in {difference.place} of your file: {_first_cells(cells, '; ')}."
        values = difference.own or difference.requested
        cells = [f"{fence(name)} {self._shown(name, key)}" for name, key in values.items()]
        if difference.kind == "missing":
            return f"Missing from the request, {difference.place} of your file: {_first_cells(cells, ', ')}."
        return f"Added, as {difference.place} of the request: {_first_cells(cells, ', ')}."

    def _change(self, name: str, difference: RowDifference) -> str:
        own, requested = difference.own[name], difference.requested[name]
        words = f"{fence(name)} is {self._shown(name, own)} for you, and {self._shown(name, requested)} in the request"
        return words + _hidden_difference(own or "", requested or "")

    def _shown(self, name: str, key: str | None) -> str:
        if key is None:
            return "empty"
        if name in self._text_columns:
            return repr(shortened(key))
        return repr(shortened(key.removeprefix(TEXT_MARK))) if key.startswith(TEXT_MARK) else key


def _first_cells(cells: Sequence[str], separator: str) -> str:
    more = [f"and {len(cells) - _SHOWN_CELLS:,} more"] if len(cells) > _SHOWN_CELLS else []
    return separator.join([*cells[:_SHOWN_CELLS], *more])


def _hidden_difference(own: str, requested: str) -> str:
    """Names the first characters that differ, if they look alike, are invisible, or are beyond what is shown."""
    pairs = enumerate(zip_longest(own, requested))
    start = next((position for position, (left, right) in pairs if left != right), 0)
    characters = own[start : start + 1], requested[start : start + 1]
    is_cut = shortened(own) == shortened(requested)
    is_same_form = unicodedata.normalize("NFKC", own) == unicodedata.normalize("NFKC", requested)
    if not (own and requested and (is_cut or is_same_form or any(map(_is_hard_to_see, characters)))):
        return ""
    own_name, requested_name = (
        unicodedata.name(text, f"U+{ord(text):04X}") if text else "nothing" for text in characters
    )
    return f" ({requested_name} in place of {own_name})"


def _is_hard_to_see(character: str) -> bool:
    if character.isascii():
        return character.isspace()
    return character in UNSEEN or seems_latin(character) or unicodedata.category(character)[0] in "CMPZ"


def compare_table(name: str, values: TableValues, file: DataFile, part: str = "") -> TableComparison:
    """Compares the values of a requested table with a file.

    Args:
        part: the sheet that the author read.

    Raises:
        TableError: the file cannot be read, or is ambiguous.
    """
    columns = [column for column in values.columns if column.texts is not None]
    own_file = OwnFile(file, columns, part)
    notes = list(own_file.notes)
    signed: dict[str, Texts] = {}
    own: dict[str, Texts] = {}
    for column in columns:
        if column.name not in own_file.keys:
            continue
        signed[column.name] = keys_of(column)
        own[column.name] = own_file.keys[column.name]
        if column.kind in NUMBER_KINDS:
            own[column.name], rounded = without_parser_errors(own[column.name], signed[column.name])
            if rounded:
                numbers = count_of(rounded, "long number")
                notes.append(
                    f"In {fence(column.name)}, the last digits of {numbers} are rounded in the request."
                )

    uncompared = {
        column.name: own_file.skipped.get(column.name, "Its values have no text.")
        for column in values.columns
        if column.name not in signed
    }
    differences = []
    if signed:
        matching = match_rows([*signed.values()], [*own.values()])
        differences = list(_differences(matching, signed, own, own_file))
    text_columns = frozenset(column.name for column in columns if column.kind == "text")
    return TableComparison(name, file.name, values.n_rows, differences, uncompared, notes, text_columns)


def _differences(
    matching: RowMatching, signed: Mapping[str, Texts], own: Mapping[str, Texts], file: OwnFile
) -> Iterator[RowDifference]:
    for signed_row, own_row in matching.changed:
        names = [name for name in signed if signed[name][signed_row] != own[name][own_row]]
        requested = {name: signed[name][signed_row] for name in names}
        yield RowDifference(
            "changed", file.place_of(own_row), requested, {name: own[name][own_row] for name in names}
        )
    for row in matching.only_own:
        yield RowDifference(
            "missing", file.place_of(row), {}, {name: keys[row] for name, keys in own.items()}
        )
    for row in matching.only_signed:
        yield RowDifference(
            "added", f"data row {row + 1:,}", {name: keys[row] for name, keys in signed.items()}, {}
        )
