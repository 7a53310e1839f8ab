"""Files of Stata, SPSS and SAS, parsed by pyreadstat."""

from __future__ import annotations

import codecs
import io
import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.encoding import decompressed_content
from zkp_nb.table.readers.options import DataFile, Reading
from zkp_nb.table.readers.variables import Variable, convert_variables
from zkp_nb.util.version import install_command

FORMATS: Final = {
    "dta": ("Stata", "read_dta"),
    "sav": ("SPSS", "read_sav"),
    "zsav": ("SPSS", "read_sav"),
    "sas7bdat": ("SAS", "read_sas7bdat"),
    "xpt": ("SAS", "read_xport"),
}
"""By suffix: the program, and the function of pyreadstat."""

_UNICODE_STATA: Final = re.compile(rb"<stata_dta><header><release>(?!117)")
_TRANSPORT_MEMBER: Final = re.compile(rb"HEADER RECORD\*{7}MEMB(?:ER|V8)  HEADER RECORD!{7}")
_TRANSPORT_ROWS: Final = re.compile(rb"HEADER RECORD\*{7}OBS(?:  |V8)   HEADER RECORD!{7}.{32}", re.DOTALL)


def read_statistical(reading: Reading, suffix: str) -> pa.Table:
    """The table in a file of one of the `FORMATS`.

    Raises:
        TableError: pyreadstat is not installed, or the file is damaged or ambiguous.
    """
    file, (program, function) = reading.file, FORMATS[suffix]
    content = decompressed_content(reading)
    if suffix == "xpt" and len(_TRANSPORT_MEMBER.findall(content)) > 1:
        # ReadStat would take the later ones for rows of the first.
        raise TableError(
            f"The file {file.name!r} holds several data sets.", todo="Export each to a file of its own."
        )
    options = {} if suffix == "xpt" else {"user_missing": True}
    columns, metadata = _parse(file, function, content, disable_datetime_conversion=True, **options)
    if not columns or any(len(values) != metadata.number_rows for values in columns.values()):
        raise _incomplete(file)
    if suffix == "xpt":
        _check_transport_end(
            file, content, metadata.number_rows * sum(metadata.variable_storage_width.values())
        )
        if any(None in values for values in columns.values()):
            reading.notes.append("In this format, missing codes such as .A are always read as null.")
    formats = {name: metadata.original_variable_types[name] or "" for name in columns}
    labels = _catalog_labels(reading, formats) if program == "SAS" else metadata.variable_value_labels
    storage, ranges = metadata.readstat_variable_types, metadata.missing_ranges
    variables = [
        Variable(name, values, storage[name], formats[name], labels.get(name, {}), ranges.get(name, ()))
        for name, values in columns.items()
    ]
    is_assumed = suffix == "dta" and not file.encoding and not _UNICODE_STATA.match(content)
    if is_assumed and not all(map(_is_ascii, variables)):
        if not reading.expected.is_stored:
            raise TableError(
                f"The file {file.name!r} does not say which encoding its text has.",
                why="Stata writes that from version 14 on.",
                todo=f"Save it with such a version, or name the encoding: {file.option('encoding', 'cp1252')}.",
            )
        reading.notes.append("The text was read as Windows-1252.")
    return convert_variables(reading, program, variables)


def _parse(
    file: DataFile, function: str, content: bytes, **options: bool
) -> tuple[dict[str, list[Any]], Any]:
    """The columns, and pyreadstat's metadata."""
    try:
        import pyreadstat
    except ImportError:
        raise TableError(
            f"Reading {file.name!r} needs a package that is not installed.",
            todo=f"Run {install_command('readstat')}",
        ) from None
    encoding = file.encoding and _iconv_name(file.encoding)
    try:
        columns, metadata = getattr(pyreadstat, function)(
            io.BytesIO(content), encoding=encoding, output_format="dict", **options
        )
    except (pyreadstat.ReadstatError, pyreadstat.PyreadstatError, UnicodeError, OverflowError) as error:
        if isinstance(error, UnicodeError) or re.search("encoding|character set", str(error)):
            raise TableError(
                f"The text in {file.name!r} cannot be decoded.",
                todo=f"Name its encoding like this: {file.option('encoding', 'cp1252')}.",
            ) from None
        raise _incomplete(file) from None
    return columns, metadata


def _iconv_name(encoding: str) -> str:
    name = codecs.lookup(encoding).name.replace("iso8859", "iso-8859").replace("euc_", "euc-")
    return {"mac-roman": "macintosh", "utf-8-sig": "utf-8"}.get(name, name).upper()


def _incomplete(file: DataFile) -> TableError:
    return TableError(
        f"The file {file.name!r} cannot be read.",
        why="It is incomplete, encrypted, or of another format than its suffix says.",
        todo="Get a new copy, or save it again without a password.",
    )


def _check_transport_end(file: DataFile, content: bytes, n_row_bytes: int) -> None:
    """The format has no row count, but its last row is padded with blanks to a record of 80 bytes."""
    header = _TRANSPORT_ROWS.search(content)
    if not header or len(content) % 80 or content[header.end() + n_row_bytes :].strip(b" \0"):
        raise _incomplete(file)


def _catalog_labels(reading: Reading, formats: Mapping[str, str]) -> dict[str, Mapping[Any, str]]:
    """By column. The catalog is read only on request, so that a file gives the same table wherever it lies."""
    file, path = reading.file, Path(reading.file)
    catalogs = (path.with_suffix(".sas7bcat"), path.with_name("formats.sas7bcat"))
    if file.labels != "text" or not (catalog := next(filter(Path.is_file, catalogs), None)):
        return {}
    _, metadata = _parse(replace(file, path=catalog), "read_sas7bcat", catalog.read_bytes())
    by_format = {_format_name(name): labels for name, labels in metadata.value_labels.items()}
    by_column = {name: by_format.get(_format_name(format_), {}) for name, format_ in formats.items()}
    if any(by_column.values()):
        reading.notes.append(f"The value labels are from {catalog.name!r}. Keep it beside the file.")
    else:
        reading.notes.append(f"{catalog.name!r} has no value labels for the formats of these columns.")
    return by_column


def _format_name(format_: str) -> str:
    """`SITE` for `site8.`: SAS ignores case, and a format's name never ends in a digit."""
    return format_.strip().rstrip("0123456789.").upper()


def _is_ascii(variable: Variable) -> bool:
    strings = variable.values if variable.storage == "string" else ()
    return all(str(text).isascii() for text in (variable.name, *strings, *variable.labels.values()))
