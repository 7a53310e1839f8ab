"""Compares a requested table with a signer's file, and says how they differ."""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import Final, NamedTuple, overload

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.signing.comparison.columns import ColumnPair, NotComparable, Remark
from zkp_nb.signing.comparison.matching import RowMatching, joined, match_rows
from zkp_nb.signing.comparison.own_file import OwnFile
from zkp_nb.signing.overview import shortened
from zkp_nb.signing.values import ValueColumn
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


class RowDifferences(Sequence[RowDifference]):
    """The changed, then the missing, then the added rows. The cells of one become text when it is asked for.

    Attributes:
        counts: the number of rows of each kind.
    """

    def __init__(self, columns: Sequence[ColumnPair], matching: RowMatching, file: OwnFile) -> None:
        self._columns = columns
        changed, missing, added = matching.changed, matching.only_own, matching.only_signed
        self.counts = {"changed": len(changed.own), "missing": len(missing), "added": len(added)}
        self._signed_rows = np.concatenate([changed.signed, np.full(len(missing), -1), added])
        self._own_rows = np.concatenate([changed.own, missing, np.full(len(added), -1)])
        # The file may be gone by the time that a row is shown.
        if len(changed.own) or len(missing):
            self._row_numbers = file.located.row_numbers
            self._row_word = "data row" if file.located.grid_rows is None else "row"

    def __len__(self) -> int:
        return len(self._own_rows)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Sequence) and len(self) == len(other) and [*self] == [*other]

    def __repr__(self) -> str:
        return f"<{count_of(len(self), 'differing row')}>"

    @overload
    def __getitem__(self, position: int) -> RowDifference: ...
    @overload
    def __getitem__(self, position: slice) -> list[RowDifference]: ...
    def __getitem__(self, position: int | slice) -> RowDifference | list[RowDifference]:
        if isinstance(position, slice):
            return [self[index] for index in range(len(self))[position]]
        signed_row, own_row, columns = self._row(position)
        requested = {pair.signed.name: _plain(pair.signed, signed_row) for pair in columns if signed_row >= 0}
        own = {pair.signed.name: _plain(pair.own, own_row) for pair in columns if own_row >= 0}
        kind = "added" if own_row < 0 else "missing" if signed_row < 0 else "changed"
        return RowDifference(kind, self._place(signed_row, own_row), requested, own)

    def _row(self, position: int) -> tuple[int, int, Sequence[ColumnPair]]:
        """Returns the row in each table, or -1, and the columns in which they differ."""
        signed_row, own_row = int(self._signed_rows[position]), int(self._own_rows[position])
        if min(signed_row, own_row) < 0:
            return signed_row, own_row, self._columns
        return signed_row, own_row, [pair for pair in self._columns if pair.differs(signed_row, own_row)]

    def _place(self, signed_row: int, own_row: int) -> str:
        if own_row < 0:
            return f"data row {signed_row + 1:,}"
        return f"{self._row_word} {int(self._row_numbers[own_row]):,}"

    def lines(self, max_rows: int | None) -> Iterator[str]:
        """Yields a sentence for each of the first rows of each kind."""
        start = 0
        for kind, count in self.counts.items():
            shown = range(start, start + count)[:max_rows]
            yield from map(self._describe, shown)
            if count > len(shown):
                yield f"… and {count_of(count - len(shown), f'more {kind} row')}."
            start += count

    def _describe(self, position: int) -> str:
        signed_row, own_row, columns = self._row(position)
        place, first, more = (
            self._place(signed_row, own_row),
            columns[:_SHOWN_CELLS],
            len(columns) - _SHOWN_CELLS,
        )
        rest = [f"and {more:,} more"] if more > 0 else []
        if own_row < 0:
            cells = [f"{fence(pair.signed.name)} {_quoted(pair.signed, signed_row)}" for pair in first]
            return f"Added, as {place} of the request: {', '.join(cells + rest)}."
        if signed_row < 0:
            cells = [f"{fence(pair.signed.name)} {_quoted(pair.own, own_row)}" for pair in first]
            return f"Missing from the request, {place} of your file: {', '.join(cells + rest)}."
        cells = [_change(pair, signed_row, own_row) for pair in first]
        return f"Changed, in {place} of your file: {'; '.join(cells + rest)}."


@dataclass(frozen=True, repr=False)
class TableComparison:
    """The outcome of comparing a requested table with the signer's own file.

    The tables are the same if it `matches` without `notes`. With notes, they may spell the same values differently.

    Attributes:
        table, file: the names of both.
        rows: the number of rows in the request.
        differences: all rows that differ in a compared column.
        causes: what differs in whole columns or in the order of the rows, such as a time zone.
        uncompared: why a signed column was not compared, by its name.
        notes: what was left out or assumed in reading the file, and what a story could notice although the rows match.
    """

    table: str
    file: str
    rows: int
    differences: RowDifferences
    causes: Sequence[str]
    uncompared: Mapping[str, str]
    notes: Sequence[str]

    @property
    def matches(self) -> bool:
        """Whether every signed column was compared, and both tables have the same values in the same order."""
        return not (self.differences or self.causes or self.uncompared)

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self, max_rows: int | None = _SHOWN_ROWS) -> Iterator[str]:
        """Yields the verdict, the causes, the first rows of each kind of difference, and the notes."""
        yield self._verdict()
        yield from self.causes
        for name, why in self.uncompared.items():
            yield f"Not compared: {fence(name)}. {why}"
        yield from self.differences.lines(max_rows)
        yield from (f"Note: {note}" for note in self.notes)

    def _verdict(self) -> str:
        subject = f"{fence(self.table)} and {self.file}"
        if self.matches:
            return (
                f"All {self.rows:,} rows match in {subject}."
                if self.rows != 1
                else f"The one row matches in {subject}."
            )
        counts = [count_of(count, f"{kind} row") for kind, count in self.differences.counts.items() if count]
        if counts:
            return f"{subject} DIFFER. The request has {listed(counts)}."
        if self.causes:
            return f"{subject} DIFFER, and can give other figures."
        return f"{subject} could NOT be compared in {count_of(len(self.uncompared), 'signed column')}."


def _plain(column: ValueColumn, row: int) -> str | None:
    """Returns the text of a cell, without the zeros that fill up a decimal."""
    text = column.shown(row)
    return text.rstrip("0").rstrip(".") if text and column.kind == "decimal" and "." in text else text


def _quoted(column: ValueColumn, row: int) -> str:
    text = _plain(column, row)
    if text is None:
        return "empty"
    return repr(shortened(text)) if column.is_string(row) else shortened(text)


def _change(pair: ColumnPair, signed_row: int, own_row: int) -> str:
    own, signed = _quoted(pair.own, own_row), _quoted(pair.signed, signed_row)
    hidden = _hidden_difference(_plain(pair.own, own_row) or "", _plain(pair.signed, signed_row) or "")
    return f"{fence(pair.signed.name)} is {own} for you, and {signed} in the request{hidden}"


def _hidden_difference(own: str, requested: str) -> str:
    """Names the first characters that differ, if they look alike, are invisible, or are beyond what is shown."""
    pairs = enumerate(zip_longest(own, requested))
    start = next((position for position, (left, right) in pairs if left != right), 0)
    characters = own[start : start + 1], requested[start : start + 1]
    is_cut = shortened(own) == shortened(requested)
    is_same_form = unicodedata.normalize("NFKC", own) == unicodedata.normalize("NFKC", requested)
    is_hidden = is_cut or is_same_form or any(map(_is_hard_to_see, characters))
    if not (own and requested and own != requested and is_hidden):
        return ""
    own_name, requested_name = (
        unicodedata.name(text, f"U+{ord(text):04X}") if text else "nothing" for text in characters
    )
    return f" ({requested_name} in place of {own_name})"


def _is_hard_to_see(character: str) -> bool:
    if character.isascii():
        return character.isspace()
    return character in UNSEEN or seems_latin(character) or unicodedata.category(character)[0] in "CMPZ"


def compare_table(name: str, columns: Sequence[ValueColumn], file: DataFile) -> TableComparison:
    """Compares the columns of a requested table, at least one, with a file.

    Raises:
        TableError: the file cannot be read, or is ambiguous.
    """
    own_file = OwnFile(file, [column.name for column in columns])
    pairs, uncompared = [], {}
    for column in columns:
        if column.name not in own_file.headings:
            uncompared[column.name] = "Your file has no such column."
            continue
        try:
            pairs.append(ColumnPair(column, own_file))
        except NotComparable as cause:
            uncompared[column.name] = str(cause)

    size = columns[0].cells.rows
    # Without a column in common, no row is known to differ.
    matching = (
        match_rows([pair.codes for pair in pairs], size) if pairs else match_rows([np.zeros(0, np.int32)], 0)
    )
    differences = RowDifferences(pairs, matching, own_file)
    remarks = [] if differences else _other_order(matching)
    paired_rows = joined([matching.equal, matching.changed])
    for pair in pairs:
        remarks += pair.remarks(paired_rows)
    causes = [remark.text for remark in remarks if remark.is_difference]
    notes = [
        *_reading_notes(own_file, pairs),
        *(remark.text for remark in remarks if not remark.is_difference),
    ]
    return TableComparison(name, file.name, size, differences, causes, uncompared, notes)


def _other_order(matching: RowMatching) -> list[Remark]:
    signed, own = matching.equal
    moved = np.flatnonzero(signed != own)
    if not len(moved):
        return []
    text = (
        f"The rows are in another order: data row {signed[moved[0]] + 1:,} of the request is data row "
        f"{own[moved[0]] + 1:,} of your file. That changes first rows, the duplicates that are kept, and samples. "
        "Export yours in the request's order if you know why it has that, or ask for the table as it was read."
    )
    return [Remark(text, is_difference=True)]


def _reading_notes(file: OwnFile, pairs: Sequence[ColumnPair]) -> Iterator[str]:
    # The reader's advice on a column of text is out of date once its values were read.
    outdated = tuple(f"Column {pair.own.name!r} was read as text" for pair in pairs if pair.is_respelled)
    yield from (note for note in file.notes if not note.startswith(outdated))
    for pair in pairs:
        if pair.own.name != pair.signed.name:
            yield f"{fence(pair.signed.name)} is called {fence(pair.own.name)} in your file."
    compared = {*file.headings.values()}
    if unsigned := [fence(name) for name in file.table.column_names if name not in compared]:
        yield f"These columns of your file are not in the request: {listed(first_few(unsigned, 20))}."
