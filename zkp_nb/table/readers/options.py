"""A data file with its reader options, and the state of one read."""

from __future__ import annotations

import codecs
import os
import re
import shlex
from collections.abc import Collection, Mapping
from dataclasses import KW_ONLY, dataclass, field, fields
from numbers import Integral
from typing import Any, Final
from urllib.parse import unquote

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.exports import is_of, is_table_object
from zkp_nb.table.readers.positions import parse_spans
from zkp_nb.util.addresses import CATALOG, base_name, literal_path, redacted
from zkp_nb.util.flags import flag_of

CHARACTERS: Final = {
    "comma": ",",
    "point": ".",
    "semicolon": ";",
    "tab": "\t",
    "bar": "|",
    "space": " ",
    "apostrophe": "'",
    "double": '"',
    "none": "",
}
"""Words for the characters that a shell makes hard to type."""

WORDS: Final = {character: word for word, character in CHARACTERS.items()}
TYPES: Final = ("text", "int", "decimal", "float", "bool", "date", "timestamp", "duration")
# The repr identifies committed partitions, so an added option must not change it.
_SHOWN_IF_SET: Final = ("db_table", "fixed_width", "labels", "missing_codes", "source_column")


@dataclass(frozen=True, repr=False)
class DataFile:
    """A path or an address with options for reading it; accepted wherever the path of a table is.

    An option that is None is detected. Characters may be given as words: comma, point, semicolon, tab, bar, space,
    apostrophe, double, none.

    >>> DataFile("sales.csv", decimal="comma", types={"zip": "text"}).decimal
    ','

    Attributes:
        path: also a pattern such as `pay_*.csv`, or a table object of deltalake or pyiceberg,
            which is moved to `table`.
        types: by column: text, int, decimal, float, bool, date, timestamp or duration. A date or timestamp may have a
            `strptime` format: `date:%d/%m/%Y`.
        delimiter: the character between fields.
        decimal: the decimal separator.
        thousands: the thousands separator.
        encoding: a Python codec name.
        quote: the character that encloses fields.
        sheet: name of a worksheet, its number from 1, or a pattern such as `*` for the rows of several.
        source_column: the name of an added column that says which file or sheet of a pattern a row is from.
        db_table: the table of a SQLite or DuckDB database.
        fixed_width: the fields of fixed-width text: widths (`5,3`) or ranges (`1-5,6-8`), or with names (`id=1-5`).
        labels: read the `text` of the value labels of Stata, SPSS and SAS, or the `codes`.
        missing_codes: read the missing codes of these programs as `null`, or `keep` them.
        skip_rows: rows above the header.
        header_rows: 0 if there is no header; more than 1 if rows such as units follow the names.
        skip_footer: rows below the data.
        blank_rows: `skip`, or `keep` them as rows of nulls.
        short_rows: `refuse` lines that have fewer fields than the header, or `pad` them with nulls.
        null_values: markers of missing values, such as `...` or `-999`, besides the usual ones.
        version: of a Delta table; or the snapshot id, branch or tag of an Iceberg table. By default the current one.
        storage_options: for the store or the catalog of an address, such as credentials. They are never shown.
        flag_prefix: None if advice in messages is for Python. Else it is for the command line, and this precedes the
            value of each flag.

    Raises:
        TableError: an option has a value that makes no sense.
    """

    path: str | os.PathLike[str]
    _: KW_ONLY
    types: Mapping[str, str] = field(default_factory=dict)
    delimiter: str | None = None
    decimal: str | None = None
    thousands: str | None = None
    encoding: str | None = None
    quote: str | None = None
    sheet: str | int | None = None
    source_column: str | None = None
    db_table: str | None = None
    fixed_width: str | None = None
    labels: str | None = None
    missing_codes: str | None = None
    skip_rows: int | None = None
    header_rows: int | None = None
    skip_footer: int | None = None
    blank_rows: str | None = None
    short_rows: str | None = None
    null_values: Collection[str] = ()
    version: int | str | None = None
    storage_options: Mapping[str, Any] = field(default_factory=dict, repr=False)
    flag_prefix: str | None = field(default=None, repr=False)
    table: Any = field(default=None, repr=False)

    def __post_init__(self) -> None:
        if is_table_object(self.path):
            object.__setattr__(self, "table", self.path)
            object.__setattr__(self, "path", _address_of(self.table))
        version: Any = self.version
        if not isinstance(version, bool) and isinstance(version, Integral):  # such as a NumPy integer
            object.__setattr__(self, "version", int(version))
        self._require(type(self.version) in (int, str, type(None)), "version", "a number or a name")
        self._require(isinstance(self.storage_options, Mapping), "storage_options", "a dictionary")
        for name, pattern, allowed in (
            (
                "delimiter",
                r"[\x01-\t\x0e-!#-~]",
                "one ASCII character, or comma, semicolon, tab, bar or space",
            ),
            ("decimal", "[.,]", "point or comma"),
            ("thousands", "[., ']?", "comma, point, space, apostrophe or none"),
            ("quote", "[\"']?", "double, apostrophe or none"),
            ("blank_rows", "skip|keep", "skip or keep"),
            ("short_rows", "refuse|pad", "refuse or pad"),
            ("labels", "text|codes", "text or codes"),
            ("missing_codes", "null|keep", "null or keep"),
        ):
            if (given := getattr(self, name)) is not None:
                value = "\t" if given == r"\t" else CHARACTERS.get(given, given)
                self._require(isinstance(value, str) and re.fullmatch(pattern, value), name, allowed)
                object.__setattr__(self, name, value)
        for name in ("source_column", "db_table"):
            given = getattr(self, name)
            self._require(given is None or (isinstance(given, str) and given), name, "a name")
        self._require(
            self.fixed_width is None or (isinstance(self.fixed_width, str) and parse_spans(self.fixed_width)),
            "fixed_width",
            "widths such as '5,1', or ranges such as '1-5,6-6', with a name for each or for none: 'id=1-5,sex=6-6'",
        )
        for name in ("skip_rows", "header_rows", "skip_footer"):
            count = getattr(self, name)
            self._require(count is None or (type(count) is int and count >= 0), name, "a number from 0 up")
        markers = [self.null_values] if isinstance(self.null_values, str) else self.null_values
        are_strings = isinstance(markers, Collection) and all(isinstance(marker, str) for marker in markers)
        self._require(are_strings, "null_values", "a string or a list of strings")
        object.__setattr__(self, "null_values", tuple(marker.strip() for marker in markers))
        for declared in self.types.values():
            kind, colon, _ = str(declared).partition(":")
            known = kind in (("date", "timestamp") if colon else TYPES)
            self._require(known, "types", f"one of {', '.join(TYPES)}, or date:FORMAT or timestamp:FORMAT")
        self._require(
            self.decimal is None or self.decimal != self.thousands, "thousands", "not the decimal separator"
        )
        self._require(self.quote is None or self.quote != self.delimiter, "quote", "not the delimiter")
        if self.encoding is not None:
            self._require(
                _is_encoding(self.encoding), "encoding", "a name such as utf-8, cp1252 or shift_jis"
            )

    def __fspath__(self) -> str:
        return os.fspath(self.path)

    def __repr__(self) -> str:
        options = (
            f"{option.name}={getattr(self, option.name)!r}"
            for option in fields(self)[1:]
            if option.repr and (option.name not in _SHOWN_IF_SET or getattr(self, option.name))
        )
        return f"DataFile(path={redacted(self.path)!r}, {', '.join(options)})"

    @property
    def name(self) -> str:
        """The last part of the path."""
        return base_name(self.path)

    @property
    def known_decimal(self) -> str | None:
        """The decimal separator that is given, or that the thousands separator implies."""
        return self.decimal or {".": ",", ",": "."}.get(self.thousands or "")

    def option(self, name: str, value: str | int) -> str:
        """An option as the user has to write it: `--decimal comma`, or `DataFile(path, decimal='comma')`."""
        if self.flag_prefix is None:
            return f"DataFile(path, {name}={value!r})"
        return f"{flag_of(name)} {_shell_word(f'{self.flag_prefix}{value}')}"

    def type_option(self, column: str, kind: str) -> str:
        """The option that declares the type of a column."""
        if self.flag_prefix is None:
            return f"DataFile(path, types={{{column!r}: {kind!r}}})"
        return self.option("types", f"{column}={kind}")

    def _require(self, holds: object, name: str, allowed: str) -> None:
        if not holds:
            called = name if self.flag_prefix is None else flag_of(name)
            raise TableError(f"The value of {called} is not valid.", why=f"It must be {allowed}.")


@dataclass(frozen=True)
class Expected:
    """The table that a file is compared with. It settles what a file without types leaves open.

    Attributes:
        types: by column.
        n_rows: None if unknown.
        literal: text columns in which words such as NA are text, not null.
        dense: text columns without nulls, in which an empty field is the empty string.
        is_stored: a stored handover, request, opening or agreement fixes the table. Its maker may have guessed the
            file's encoding, so the guess is repeated.
    """

    types: Mapping[str, ColumnType] = field(default_factory=dict)
    n_rows: int | None = None
    literal: frozenset[str] = frozenset()
    dense: frozenset[str] = frozenset()
    is_stored: bool = False

    def kind(self, column: str) -> str | None:
        """The kind of a column's type, if it is known."""
        return self.types[column].kind if column in self.types else None


@dataclass
class Reading:
    """One reading of a file, and what the user has to be told about it.

    Attributes:
        omitted: sentences about content of the file that is not in the table.
        notes: sentences about what was assumed.
        coded: columns of Parquet files to read as categories, so that a repeated text is held once.
    """

    file: DataFile
    expected: Expected = field(default_factory=Expected)
    omitted: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    coded: frozenset[str] = frozenset()


def rows_words(count: int) -> str:
    """`1 row`, `1,200 rows`."""
    return f"{count:,} row{'' if count == 1 else 's'}"


def name_list(names: Collection[str]) -> str:
    """The first 24 names in quotes, and the number of the others."""
    return ", ".join(map(repr, [*names][:24])) + (f" and {len(names) - 24:,} more" if len(names) > 24 else "")


def _address_of(table: Any) -> str:
    if is_of(table, "deltalake", "DeltaTable"):
        url = str(table.table_uri)
        return literal_path(unquote(url)) if url.startswith("file:") else url
    if is_of(table, "pyiceberg.table", "StaticTable"):
        return str(table.metadata_location)
    return f"{CATALOG}{table.catalog.name}/{'.'.join(table.name())}"


def _shell_word(text: str) -> str:
    """Double quotes where they are safe, since every shell knows them."""
    quoted = shlex.quote(text)
    return quoted if quoted == text or re.search(r'["$`\\!]', text) else f'"{text}"'


def _is_encoding(name: str) -> bool:
    try:
        "a".encode(codecs.lookup(name).name)  # refuses codecs that are not for text, such as zlib
    except LookupError, TypeError, ValueError:
        return False
    return True
