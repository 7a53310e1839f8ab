"""Recognizes an adopted table in a frame, however its reader typed the dates, or says how the frame differs."""

from __future__ import annotations

import os
from collections.abc import Callable, Container, Iterable, Iterator
from contextlib import suppress
from typing import Any, Final

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.errors import TableError
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.vault import Vault
from zkp_nb.table import ColumnType, DataFile, Table, column_of, from_frame
from zkp_nb.table.recorded.stored import StoredReading, read_as_signed, reading_for
from zkp_nb.util.addresses import redacted, scheme_of
from zkp_nb.util.shared_work import shared_by
from zkp_nb.verification.auditing.versions import split_version

_NOTE: Final = "adopted "
_SIGNED_NOTE: Final = "handed over "
_TIME_KINDS: Final = frozenset({"text", "date", "timestamp"})
_UNCHANGED: Final = "Read the whole file that you adopted, and select or change things in a later line."


class AdoptedTable(Frozen):
    """What the vault keeps about an adopted table.

    Attributes:
        digests: of each column's values, in hexadecimal.
        present_rows: the row count of a padded table.
        file, reading: where it was adopted from, if that was a file, and how to read that.
    """

    record: DatasetRecord
    digests: dict[str, str]
    present_rows: int | None = None
    file: str = ""
    reading: StoredReading | None = None

    @property
    def n_rows(self) -> int:
        """The number of rows, without padding."""
        return self.record.n_rows if self.present_rows is None else self.present_rows

    @classmethod
    def of(cls, record: DatasetRecord, table: Table) -> AdoptedTable:
        """The note on a table, without its file."""
        present_rows = table.n_rows if record.is_padded else None
        return cls(record=record, digests=_column_digests(table), present_rows=present_rows)

    @classmethod
    def save(cls, vault: Vault, record: DatasetRecord, table: Table) -> None:
        """Notes that a table is adopted."""
        vault.put_note(_NOTE + record.id, record.id, cls.of(record, table).model_dump_json())

    def with_file(self, file: DataFile, stored: StoredReading | None) -> AdoptedTable:
        """The note with the table's file, without any credentials."""
        place = redacted(file.path) if scheme_of(file) else os.path.abspath(file)
        return self.model_copy(update={"file": place, "reading": reading_for(file, stored)})

    def frame_in(self, file: str) -> object | None:
        """The frame in a file, if it is this table."""
        with suppress(TableError):
            frame = read_as_signed(DataFile(file), self.record, self.reading)
            if self.matches(from_frame(frame)):
                return frame
        return None

    def restore_date_types(self, table: Table, frame: object) -> Table:
        """The frame's table, with the adopted column in place of each that has the same dates in another type."""
        if table.n_rows != self.n_rows or {*table.names} != self.digests.keys():
            return table
        columns = {column.name: column for column in table.columns}
        for name in self._changed_columns(table):
            kinds = {columns[name].type.kind, self._column_type(name).kind}
            if len(kinds) == 2 and kinds <= _TIME_KINDS:
                forms = (
                    form for form in _lossless_date_casts(frame, name) if not self._changed_columns(form)
                )
                columns[name] = next(forms, table).column(name)
        return Table(table.n_rows, tuple(columns.values()))

    def matches(self, table: Table) -> bool:
        """Whether a table has exactly the adopted columns and values."""
        return (table.n_rows, table.names) == (self.n_rows, (*self.digests,)) and not self._changed_columns(
            table
        )

    def resembles(self, table: Table) -> bool:
        """Whether a table has the same column names, or most of its columns are adopted ones."""
        return {*table.names} == self.digests.keys() or 2 * len(self._changed_columns(table)) < len(
            table.names
        )

    def describe_difference(self, table: Table, srs_id: str) -> str:
        """Sentences on why a table is not this one, and what to do. They quote no value."""
        lead = (
            f"It is not the adopted table {fence(self.record.name)}, so no custodian's signature covers it."
        )
        return f"{lead} {self._cause_of_difference(table, srs_id)}"

    def _cause_of_difference(self, table: Table, srs_id: str) -> str:
        if srs_id != self.record.srs_id:
            return "Another trusted setup is in use now. Go back to the one under which you adopted it."
        if table.n_rows != self.n_rows:
            return f"It has {table.n_rows:,} rows, and not {self.n_rows:,}. {_UNCHANGED}"
        if odd := sorted(self.digests.keys() ^ {*table.names}):
            return f"Only one of the two has {listed(first_few([*map(quoted, odd)], 6))}. {_UNCHANGED}"
        if table.names != (*self.digests,):
            return (
                "Its columns are in another order. Read it without index_col, and call set_index afterwards."
            )
        if not (changed := self._changed_columns(table)):
            return "It has other scales or widths. Declare none, or ask the custodian to commit it with them."
        name = changed[0]
        ours, theirs = table.column(name).type, self._column_type(name)
        if theirs.kind == "text" != ours.kind:
            fix = (
                f"Read it as strings, with dtype={{{name!r}: str}} and no parse_dates in pandas or "
                f"schema_overrides={{{name!r}: pl.String}} in polars, and convert it in a later line."
            )
        elif ours.kind == theirs.kind == "float64":
            fix = "If the file is unchanged, give pandas.read_csv float_precision='round_trip'."
        else:
            fix = (
                "If the file is unchanged, check the reader's options for nulls, such as null_values='NA' in polars, "
                "or ask the custodian for Parquet."
            )
        how = (
            "has other values"
            if ours.kind == theirs.kind
            else f"is {ours.describe()}, and not {theirs.describe()}"
        )
        return f"Column {quoted(name)} {how}. {fix}"

    def _changed_columns(self, table: Table) -> list[str]:
        return [name for name, digest in _column_digests(table).items() if self.digests.get(name) != digest]

    def _column_type(self, name: str) -> ColumnType:
        # A column whose name is private has another one in the record.
        types = (column.type for column in self.record.columns if column.name == name)
        return ColumnType.from_json(next(types, self.record.columns[[*self.digests].index(name)].type))


@shared_by()
def _parse_note(note: str) -> AdoptedTable:
    return AdoptedTable.model_validate_json(note)


class AdoptedTables:
    """The tables that a project has adopted so far, the newest first.

    Args:
        loaded: the ids of the tables that the session has in memory.
        srs_id: returns the id of the trusted setup in use.

    Attributes:
        names: the name of each table, by its id.
    """

    def __init__(self, vault: Vault, loaded: Container[str], srs_id: Callable[[], str]) -> None:
        self._vault, self._loaded, self._srs_id = vault, loaded, srs_id
        self._tables = [*map(_parse_note, vault.notes(_NOTE))]
        self.names = {adopted.record.id: adopted.record.name for adopted in self._tables}

    def __iter__(self) -> Iterator[AdoptedTable]:
        return iter(self._tables)

    def named(self, name: str) -> list[AdoptedTable]:
        """Those of a name, in any version."""
        return [adopted for adopted in self if split_version(adopted.record.name)[0] == name]

    def note_file(self, record: DatasetRecord, file: DataFile, stored: StoredReading | None) -> None:
        """Remembers the file of an adopted table."""
        adopted = next(adopted for adopted in self if adopted.record.id == record.id)
        self._vault.put_note(_NOTE + record.id, record.id, adopted.with_file(file, stored).model_dump_json())

    def note_signed(self, method_id: str, table: AdoptedTable) -> None:
        """Remembers a table that this project has handed over for a method. It does not count as adopted."""
        self._vault.put_note(
            f"{_SIGNED_NOTE}{method_id} {table.record.id}", table.record.id, table.model_dump_json()
        )

    def signed_for(self, method_id: str) -> dict[str, AdoptedTable]:
        """The newest such table of each name."""
        tables = [*map(AdoptedTable.model_validate_json, self._vault.notes(_SIGNED_NOTE + method_id))]
        return {split_version(table.record.name)[0]: table for table in reversed(tables)}

    def with_adopted_date_types(self, table: Table, frame: object) -> Table:
        """The adopted table that differs at most in the types of its dates, or else the table itself."""
        for adopted in (adopted for adopted in self if adopted.record.srs_id == self._srs_id()):
            if adopted.matches(restored := adopted.restore_date_types(table, frame)):
                # A step of this session may have converted the dates, and its result is a table of its own.
                is_derived = any(dataset in self._loaded for dataset in self._vault.datasets_of(table.digest))
                return table if is_derived else restored
        return table

    def find_lookalike(self, table: Table, frame: object) -> tuple[AdoptedTable, Table] | None:
        """The adopted table that a source was probably meant to be, and the source with its types of dates."""
        similar = [adopted for adopted in self if adopted.resembles(table)]
        # Once an adopted table is loaded, similar ones are probably derived from it.
        if not similar or any(adopted.record.id in self._loaded for adopted in similar):
            return None
        return similar[0], similar[0].restore_date_types(table, frame)

    def difference_from(self, name: str, table: Table) -> str:
        """Says how a table differs from the adopted table of that name; "" if there is none."""
        named = next((adopted for adopted in self if adopted.record.name == name), None)
        return named.describe_difference(table, self._srs_id()) if named else ""


def differing_columns(table: Table, frame: object, names: Iterable[str]) -> list[str]:
    """Those of some columns in which a frame has other values than a table, whatever the types of their dates."""
    ours, theirs = _column_digests(table), _column_digests(from_frame(frame))
    return [
        name
        for name in names
        if name in ours
        and ours[name] != theirs.get(name)
        and all(ours[name] != _column_digests(form)[name] for form in _lossless_date_casts(frame, name))
    ]


def _column_digests(table: Table) -> dict[str, str]:
    return dict(zip(table.names, map(bytes.hex, table.column_digests), strict=True))


def _lossless_date_casts(frame: object, name: str) -> Iterator[Table]:
    """One column as timestamps, dates and ISO 8601 strings, as far as that loses nothing."""
    with suppress(pa.ArrowException, TableError, KeyError, TypeError, OverflowError):
        values = pa.table({name: column_of(frame, name)})[name].combine_chunks()
        if getattr(values.type, "tz", None):
            return
        times = values.cast(pa.timestamp("us"))
        yield from_frame(pa.table({name: times}))
        days = times.cast(pa.date32())
        if days.cast(times.type).equals(times):
            yield from_frame(pa.table({name: days}))
            yield from_frame(pa.table({name: days.cast(pa.string())}))
        for unit in ("us", "ms", "s"):
            coarse: pa.Array[Any] = times.cast(pa.timestamp(unit))  # raises if it would round
            # Arrow's strftime needs a database of time zones, which Windows may lack.
            texts = coarse.cast(pa.string())
            yield from_frame(pa.table({name: texts}))
            yield from_frame(pa.table({name: pc.replace_substring(texts, " ", "T")}))
