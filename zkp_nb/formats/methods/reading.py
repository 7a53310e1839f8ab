"""How a method's source is read from its file: a library's reader, and its options as plain data."""

from __future__ import annotations

import ast
import re
from collections.abc import Container, Mapping
from contextlib import suppress
from typing import Annotated, Final, Self

from pydantic import Field, ValidationError, model_validator

from zkp_nb.errors import MethodError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Frozen, first_error_text, sha256_hex
from zkp_nb.formats.methods.heading_rules import READER, HeadingRules, match_key
from zkp_nb.formats.methods.table_calls import READERS

MAX_OPTION_LENGTH: Final = 50_000


def _by_option(phrases: Mapping[str, str]) -> dict[str, str]:
    return {option: phrase for options, phrase in phrases.items() for option in options.split()}


_SELECTING: Final = _by_option({"usecols columns": "columns", "index_col": "row labels"})
_DESCRIBING: Final = _by_option({
    "sep delimiter separator delim_whitespace": "separator", "encoding": "encoding", "compression": "compression",
    "quotechar quote_char doublequote": "quotes", "lineterminator eol_char": "line ends",
    "decimal decimal_comma": "decimal mark", "thousands": "thousands mark",
    "skiprows skip_rows skip_lines": "skipped rows", "header has_header": "header row",
    "sheet_name sheet_id": "sheet", "table table_name": "table", "lines orient format": "layout",
    "dtype dtypes schema_overrides dtype_backend infer_schema infer_schema_length": "types",
    "parse_dates try_parse_dates": "dates", "date_format dayfirst": "date format",
    "engine low_memory float_precision precise_float use_pyarrow": "parser",
})  # fmt: skip
"""They say how a file is written, which a handover without a method detects or is told."""

OPTIONS: Final = _SELECTING | _DESCRIBING | _by_option({
    "na_values null_values": "missing values", "keep_default_na na_filter": "usual missing values",
    "missing_utf8_is_empty_string empty_string_is_null": "empty strings",
    "convert_missing user_missing": "missing codes", "true_values": "true", "false_values": "false",
    "names new_columns schema": "column names", "colspecs widths infer_nrows": "column positions",
    "nrows n_rows row_limit": "row limit", "skipfooter": "skipped last rows", "filters": "row filter",
    "skip_rows_after_header row_offset": "skipped rows", "skip_blank_lines drop_empty_rows": "blank rows",
    "comment comment_prefix": "comments", "skipinitialspace": "leading spaces", "quoting escapechar": "quotes",
    "on_bad_lines ignore_errors truncate_ragged_lines encoding_errors": "unreadable content",
    "converters coerce_float preserve_dtypes": "types", "row_index_name row_index_offset index": "row labels",
    "convert_dates keep_default_dates date_unit dates_as_pandas_datetime disable_datetime_conversion": "dates",
    "convert_categoricals order_categoricals apply_value_formats formats_as_category formats_as_ordered_category":
        "value labels",
    "all_sheets": "sheets of the workbook", "hive_partitioning": "columns from folders", "version": "table version",
})  # fmt: skip
"""What each allowed option is about. A custodian applies them, so none takes code, another file or an address."""

_TOPICS: Final = OPTIONS | {
    "labels": "agreed labels",
    "categories": "other columns of labels",
    "ids": "columns of ids",
    "amounts": "columns of amounts",
    "currency": "usual currency",
}
"""With the options that only `HeadingRules` has."""


class SourceReading(Frozen):
    """A call of a reader.

    Attributes:
        file: the end of its path, or a pattern. It only tells the sources apart, and is never opened.
        options: each as a Python literal, which unlike canonical JSON keeps floats and the order and types of keys.
        orders: the order that the plans assume for the labels of some columns; empty if it is ascending.
    """

    file: Annotated[str, Field(min_length=1, max_length=1000)]
    reader: Annotated[str, Field(max_length=100)]
    options: Mapping[str, Annotated[str, Field(max_length=MAX_OPTION_LENGTH)]] = Field(default_factory=dict)
    is_pattern: bool = False
    orders: Mapping[str, tuple[str, ...]] = Field(default_factory=dict)

    @model_validator(mode="after")
    def _check(self) -> Self:
        if self.is_by_headings:
            self.heading_rules()
            return self
        if not READERS.fullmatch(self.reader):
            raise MethodError(
                f"A method cannot read a source with `{self.reader}`.",
                todo="Save the table as CSV or Parquet, and read that.",
            )
        if unknown := self.options.keys() - OPTIONS.keys():
            raise MethodError(
                f"A method cannot state the option `{min(unknown)[:50]}` of `{self.reader}`.",
                todo="Read the file without it.",
            )
        return self

    @property
    def is_by_headings(self) -> bool:
        """Whether the reader is that of the standard methods, rather than a library's."""
        return self.reader == READER

    def heading_rules(self) -> HeadingRules:
        """The options of that reader. Raises `MethodError` if they are invalid."""
        try:
            rules = HeadingRules.model_validate(self.arguments())
        except ValidationError as error:
            raise MethodError(
                f"The options of `{READER}` are invalid.", why=first_error_text(error)
            ) from None
        if not 0 < len(rules.headings) == len({*map(match_key, rules.headings)} - {""}):
            raise MethodError(f"`{READER}` needs headings that differ from each other and are not blank.")
        return rules

    @property
    def label(self) -> str:
        """What the record of a table that was read in this way says."""
        reader = self.reader.replace(".scan_", ".read_")
        if self.options.keys() <= _SELECTING.keys():
            return reader
        return f"{reader} {sha256_hex(canonical_json({**self.options}))}"

    @property
    def changing_options(self) -> list[str]:
        """Those that can give other values than a handover without a method signs."""
        return [
            name
            for name, text in self.options.items()
            if name not in _SELECTING | _DESCRIBING
            or (name == "skiprows" and not text.isdecimal())
            or (name, text) == ("thousands", "'.'")
            # Narrow types round or wrap around, and a list of categories makes other values missing.
            or (
                OPTIONS[name] == "types"
                and re.search(r"(?i)float(16|32)|int(8|16)|\('(category|Decimal)'", text)
            )
        ]

    @property
    def part(self) -> str:
        """The sheet or the table within the file, or ""."""
        texts = (text for name, text in self.options.items() if _TOPICS[name] in ("sheet", "table"))
        return next(texts, "").strip("'\"")

    def for_columns(self, names: Container[str]) -> Self:
        """It without the labels of other columns."""
        return self.model_copy(
            update={"orders": {name: it for name, it in self.orders.items() if name in names}}
        )

    def arguments(self) -> dict[str, object]:
        """The values of the options. Raises `MethodError` if one is no plain literal."""
        return {name: _parse_literal(name, text) for name, text in self.options.items()}

    def sentence(self, subject: str = "It") -> str:
        """It in words."""
        files = (
            f"all files that match {self.file}, in the order of their names,"
            if self.is_pattern
            else self.file
        )
        texts = self.options
        if self.is_by_headings:  # They are stored in ASCII, which makes other alphabets unreadable.
            texts = {name: repr(value) for name, value in self.arguments().items()}
        options = "".join(f"; {_TOPICS[name]}: {name}={text}" for name, text in sorted(texts.items()))
        for column, labels in self.orders.items():
            options += f"; order of the labels of {column}: {', '.join(labels) or 'ascending'}"
        return f"{subject} is read from {files} with {self.reader}{options}"


def _parse_literal(name: str, text: str) -> object:
    with suppress(ValueError, TypeError, SyntaxError, MemoryError, RecursionError):
        value = ast.literal_eval(text)
        # A comment or a repeated key would show the reader something that is not applied.
        is_canonical = ascii(value) == text.encode("ascii", "backslashreplace").decode()
        # pandas would pass the items of a dictionary to the function that opens the file.
        if is_canonical and not (name == "compression" and isinstance(value, dict)):
            return value
    raise MethodError(
        f"The reading option `{name}` is not plain data.", todo="Give it a number, a string or a list."
    )
