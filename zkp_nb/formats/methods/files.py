"""How a method writes its outputs to files (docs/specification/methods.md, "Files")."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Annotated, Final, Literal, Self, TypeAlias

from pydantic import Field, model_validator

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen, is_printable
from zkp_nb.formats.file_names import is_plain_name
from zkp_nb.formats.methods.notebook import MAX_RESULTS, ShownResult
from zkp_nb.formats.plan.expression_text import identifier

Format: TypeAlias = Literal["csv", "parquet", "arrow", "excel", "json", "latex", "markdown", "text"]
NumberStyle: TypeAlias = Literal["int", "nullable int", "float", "mixed"]
_Text: TypeAlias = Annotated[str, Field(max_length=300)]
_Texts: TypeAlias = Annotated[tuple[_Text | None, ...], Field(max_length=32)]
JsonPath: TypeAlias = Annotated[tuple[_Text | int, ...], Field(max_length=16)]

# Whoever runs a method did not write it, so it must not be able to name a program or a hidden file.
_SUFFIXES: Final[dict[Format, str]] = {
    "csv": r"([ctp]sv|tab|txt|dat)(\.(gz|bz2|xz|zst|zip))?", "parquet": "parquet|pq", "arrow": "arrow|feather|ipc",
    "excel": "xlsx", "json": "jsonl?|ndjson|txt", "latex": "tex|txt", "markdown": "md|markdown|txt",
    "text": "txt|md|markdown|tex|rst|log",
}  # fmt: skip
_ENCODING: Final = (
    r"^(utf-8(-sig)?|utf-16(-[lb]e)?|ascii|iso8859-([1-9]|1[013-6])|cp(125[0-8]|437|850|932|949|950)"
    r"|mac-roman|shift_jis|euc_(jp|kr)|gbk|gb18030|big5|koi8-r)$"
)


class WriteOptions(Frozen):
    """The options of a writer, named as in pandas and `json`.

    Attributes:
        end: follows the text of the file.
    """

    sep: Annotated[str, Field(pattern=r'^[^\w"\r\n.-]$')] = ","
    decimal: Literal[".", ","] = "."
    na_rep: _Text | None = None
    float_format: Annotated[str, Field(pattern=r"^[$£€]?\{:,?\.[0-9]{1,2}f\}( ?\\?%)?$")] | None = None
    date_format: Annotated[_Text, Field(pattern=r"^(%[YymdHMSfbB]|[ T:/.,-])+$|^iso$")] | None = None
    encoding: Annotated[str, Field(pattern=_ENCODING)] = "utf-8"
    lineterminator: Literal["\n", "\r\n"] = "\n"
    quoting: Literal[0, 1, 2] = 0
    header: bool = True
    startrow: Annotated[int, Field(ge=0, le=100)] = 0
    startcol: Annotated[int, Field(ge=0, le=100)] = 0
    orient: Literal["columns", "index", "records", "split", "values", "series", "list"] = "columns"
    lines: bool = False
    indent: Annotated[int, Field(ge=0, le=16)] | None = None
    sort_keys: bool = False
    ensure_ascii: bool = True
    caption: _Text | None = None
    label: _Text | None = None
    position: Annotated[str, Field(pattern=r"^[htbpH!]{1,6}$")] | None = None
    column_format: Annotated[_Text, Field(pattern=r"^[lcr| ]+$")] | None = None
    escape: bool = False
    end: Literal["", "\n"] = ""


class FileTable(Frozen):
    """An output as a file, a sheet, or a part of a JSON document.

    Attributes:
        index: the headings of its last columns, which label the rows and are written first.
        row_numbers: the rows are numbered from 0 instead.
        column_levels: the name of each row of the header. With several, a column's name spells a tuple.
        numbers: how columns spell their numbers. `other_numbers` is for those that are named after categories.
        places: in a JSON document, the place of each cell of its only row; or, unless `orient` is `columns`, of
            the whole table.
        variable: of the script, if that does not write the output itself.
    """

    output: _Text
    sheet: Annotated[str, Field(pattern=r"^[^\\/?*:\[\]\x00-\x1f]{1,31}$")] | None = None
    index: _Texts = ()
    row_numbers: bool = False
    column_levels: Annotated[_Texts, Field(min_length=1)] = (None,)
    numbers: Mapping[str, NumberStyle] = Field(default_factory=dict)
    other_numbers: NumberStyle = "int"
    places: Annotated[tuple[JsonPath, ...], Field(max_length=10_000)] = ()
    variable: _Text | None = None
    options: WriteOptions = Field(default_factory=WriteOptions)

    def __str__(self) -> str:
        fields = self.model_dump(exclude_defaults=True, exclude={"output", "numbers", "other_numbers"})
        fields |= fields.pop("options", {})
        settings = (f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in fields.items())
        return ", ".join([identifier(self.output), *settings])


class OutputFile(Frozen):
    """A file that holds outputs.

    Attributes:
        path: relative, with slashes.
        library: whose spelling it has.
        shown: what a file of the format `text` says. Its `tables` are the outputs of these results.
    """

    path: _Text
    format: Format
    library: Literal["pandas", "polars", "json"] = "pandas"
    tables: Annotated[tuple[FileTable, ...], Field(min_length=1, max_length=256)]
    shown: Annotated[tuple[ShownResult, ...], Field(max_length=MAX_RESULTS)] = ()

    @model_validator(mode="after")
    def _check(self) -> Self:
        if not (is_printable(self.path) and all(map(is_plain_name, self.path.split("/")))):
            raise MethodError(
                "The path of an output file is hidden, not portable, or outside the folder.",
                todo="Use a path such as out/table.csv.",
            )
        if not re.search(rf"\.({_SUFFIXES[self.format]})$", self.path.lower()):
            raise MethodError(
                f"{self.path} does not have a usual suffix of the format {self.format}.", todo="Rename it."
            )
        is_document = self.library == "json"
        sheets = {(table.sheet or "").lower() for table in self.tables}
        is_text = self.format == "text"
        shown = {name for result in self.shown for name in result.outputs}
        if (
            (self.format != "json" if is_document else len(sheets) < len(self.tables) and not is_text)
            or (shown != {table.output for table in self.tables} if is_text else self.shown)
            or any(bool(table.sheet) != (self.format == "excel") for table in self.tables)
            or any(bool(table.places) != is_document for table in self.tables)
            or not all(is_plain_name(table.output) for table in self.tables)
        ):
            raise MethodError(f"The tables of {self.path} do not fit its format.")
        places = [place for table in self.tables for place in table.places]
        parents = {place[:depth] for place in places for depth in range(len(place))}
        if len({*places} - parents) < len(places):
            raise MethodError(f"Two values have the same place in {self.path}.")
        return self

    @property
    def name(self) -> str:
        """The last part of its path."""
        return PurePosixPath(self.path).name

    def table_paths(self, path: Path) -> dict[str, Path]:
        """For each output, given where the file is: the path that its receipt is named after.

        That is the file's own, or one such as `book.totals.xlsx` for a sheet.
        """
        has_parts = self.format in ("excel", "text") or self.library == "json"
        return {
            table.output: path.with_name(table.output + path.suffix) if has_parts else path
            for table in self.tables
        }

    def lines(self) -> Iterator[str]:
        """Yields it as text."""
        yield f"File {self.path} ({self.format}):"
        yield from (f"  {table}" for table in self.tables)


def with_default_files(files: Sequence[OutputFile], outputs: Iterable[str]) -> list[OutputFile]:
    """These files, and `out/NAME.csv` for each output that is in none of them."""
    recorded = {table.output for file in files for table in file.tables}
    return [*files] + [
        OutputFile(path=f"out/{name}.csv", format="csv", tables=(FileTable(output=name),))
        for name in outputs
        if name not in recorded
    ]


def part_name(stem: str, *keys: object) -> str:
    """The name of the output in a sheet, or at a place of a JSON document."""
    return stem if keys == ("Sheet1",) else ".".join([stem, *(re.sub(r"\W", "_", str(key)) for key in keys)])
