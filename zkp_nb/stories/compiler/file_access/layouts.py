"""How the tables of a run stand in their files."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Literal

from pydantic import ValidationError

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import first_error_text
from zkp_nb.formats.file_names import is_plain_name
from zkp_nb.formats.methods.files import (
    FileTable,
    Format,
    JsonPath,
    NumberStyle,
    OutputFile,
    WriteOptions,
    part_name,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.published import output_name
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame


@dataclass(frozen=True)
class Layout:
    """What a call of a writer says about one table.

    Attributes:
        part: its sheet, or its place in a JSON document.
        places: of its columns, if it is the row of a document's single values.
        ignored: the arguments that `options` cannot express.
        is_renumbered: the script shows an index that the output lacks.
        is_numbered: its rows are numbered from 0, whatever labels they have.
        is_optional: see `CompiledOutput.report`.
    """

    format: Format
    library: Literal["pandas", "polars", "json"] = "pandas"
    options: WriteOptions = field(default_factory=WriteOptions)
    has_index: bool = False
    part: JsonPath = ()
    places: Mapping[str, JsonPath] = field(default_factory=dict)
    variable: str | None = None
    ignored: tuple[str, ...] = ()
    file: Path = Path()
    is_renumbered: bool = False
    is_optional: bool = False
    is_numbered: bool = False

    @property
    def path(self) -> Path:
        """As in `OutputFile.table_paths`."""
        return self.file.with_stem(part_name(self.file.stem, *self.part)) if self.part else self.file

    def with_options(self, **options: object) -> Layout:
        """A copy with some options replaced."""
        return replace(self, options=self.options.model_copy(update=options))

    def record(self, frame: DataFrame, plan: op.Project, template: op.Project, folder: Path) -> OutputFile:
        """The file with just this table.

        Args:
            plan: of the frame. `template` lacks its columns that are named after categories of the dummy data.

        Raises:
            MethodError: a method cannot record it.
        """
        names, fixed = [column.name for column in plan.columns], {column.name for column in template.columns}
        levels = frame.levels[: len(names) - len(frame.cols)]
        cols = zip(names, [*frame.cols, *(level.col for level in levels)], strict=True)
        styles = {name: style for name, col in cols if (style := _number_style(col))}
        others = [style for name, style in styles.items() if name not in fixed]
        places = (
            [self.places[name] for name in names] if self.places else [self.part] * (self.library == "json")
        )
        try:
            table = FileTable(
                output=output_name(self.path),
                sheet=str(self.part[0]) if self.format == "excel" else None,
                index=tuple(_heading(level.name) for level in levels),
                row_numbers=self.is_numbered or (self.has_index and not levels),
                column_levels=tuple(map(_heading, frame.columns.names)),
                numbers={name: style for name, style in styles.items() if name in fixed},
                other_numbers=others[0] if len({*others}) == 1 else "int",
                places=tuple(places),
                variable=self.variable,
                options=self.options,
            )
            return OutputFile(
                path=relative_path(self.file, folder),
                format=self.format,
                library=self.library,
                tables=(table,),
            )
        except ValidationError as error:
            raise MethodError(
                f"The file cannot be recorded. {first_error_text(error)}", todo="Change that name."
            ) from None


def relative_path(file: Path, folder: Path) -> str:
    """The path that a method records. A file outside the script's folder goes to `out`."""
    for root in (os.path.abspath(folder), os.path.realpath(folder)):
        if file.is_relative_to(root) and all(map(is_plain_name, file.relative_to(root).parts)):
            return file.relative_to(root).as_posix()
    return f"out/{file.name}"


def _heading(name: object) -> str | None:
    return None if name is None else str(name)


def _number_style(col: Col) -> NumberStyle | None:
    styles: dict[str, NumberStyle] = {
        "int": "nullable int" if col.masked else "int",
        "float": "float",
        "mixed": "mixed",
    }
    return styles.get(col.kind)
