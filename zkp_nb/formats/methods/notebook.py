"""What a script shows, and where its values come from (docs/specification/shown-results.md).

`print(f"The gap is {gap:.1%}.")` becomes a result with three parts: the text "The gap is ", a `ValuePart` with the
format ".1%", and the text ".". The value is a column of an ordinary output, whose plan rounds it to three decimals.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Annotated, Final, Literal, Self, TypeAlias

from pydantic import Field, model_validator

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.methods.charts import Chart
from zkp_nb.formats.methods.looks import MAX_SHADINGS, Shading
from zkp_nb.formats.methods.pictures import MAX_PICTURES, MAX_TOTAL_BYTES, Picture

MAX_CELLS: Final = 2_000
MAX_RESULTS: Final = 2_000
MAX_PARTS: Final = 1_000
MAX_TEXT: Final = 200_000
MAX_LOOP_DEPTH: Final = 4

FORMAT_SPEC: Final = r"^( ?[<>^][-+ ]?|[-+ ]?0?)([1-9][0-9]?)?[,_]?(\.1?[0-9][f%]|[dfs%])?$"
"""The formats whose rounding a plan can state. Only spaces and leading zeros pad, so no number looks like another."""

ROW_COUNT: Final = "(rows)"
"""The column that holds the full length of a table which may be shortened."""

IS_SHOWN: Final = "is shown"
"""The only column behind a text that has no figure, and that the data show or hide."""

Kind: TypeAlias = Literal["value", "text", "chart", "file"]
Status: TypeAlias = Literal["confirmed", "withheld", "unconfirmed", "constant"]
TableStyle: TypeAlias = Literal["frame", "series", "markdown", "list", "dict"]
_Name: TypeAlias = Annotated[str, Field(max_length=300)]
_Text: TypeAlias = Annotated[str, Field(max_length=MAX_TEXT)]
_Unit: TypeAlias = Annotated[str, Field(pattern=r"^[ $£€¥%]{0,3}$")]
_Spec: TypeAlias = Annotated[str, Field(pattern=FORMAT_SPEC)]


def decimals_of(spec: str) -> int | None:
    """The decimals that a format shows, such as 3 for `.1%`. None if it shows all."""
    fixed = re.search(r"(?:\.([0-9]+))?([f%])$", spec)
    if not fixed:
        return None
    return int(fixed[1] or 6) + (2 if fixed[2] == "%" else 0)


def iteration_column(depth: int) -> str:
    """The column that numbers the iterations of a loop. The outermost loop has the depth 0."""
    return f"(iteration {depth + 1})"


LAYOUT_COLUMNS: Final = frozenset({ROW_COUNT, *map(iteration_column, range(MAX_LOOP_DEPTH))})
"""The columns of an output that say how it is shown, and hold no figure."""


class ValuePart(Frozen):
    """A single value in a text.

    Attributes:
        column: its column in the output that `ShownResult.values` names.
        spec: its format, as in Python's `format`.
        is_quoted: a string is shown in quotes, as in a list.
    """

    column: _Name
    spec: _Spec = ""
    is_quoted: bool = False


class NumberFormat(Frozen):
    """How the numbers in a column of a table are shown, such as `$1,200.50`."""

    spec: _Spec
    prefix: _Unit = ""
    suffix: _Unit = ""


class TablePart(Frozen):
    """A table in a text. The method's `files` say which of its columns are labels.

    Attributes:
        decimals: the plan rounds floats to this many, unless they have a format. None if it does not round them.
        formats: by the name of a column. `float_format` applies to the floats of all other columns.
        max_rows: a longer table has only its first and last `edge_rows` rows. None if it is always whole.
        edge_columns: only this many columns at each end are shown. None if all are.
        chart: how the table is drawn, from version 4 of methods on.
        shadings: the colours of its cells, from version 5 of methods on.
        is_explored: the author asks that readers may add up its rows, from version 6 of methods on. It is no promise
            that they add up.
    """

    output: _Name
    style: TableStyle = "frame"
    decimals: Annotated[int, Field(ge=0, le=19)] | None = None
    formats: Mapping[str, NumberFormat] = Field(default_factory=dict)
    float_format: NumberFormat | None = None
    max_rows: Annotated[int, Field(ge=1, lt=2**31)] | None = None
    edge_rows: Annotated[int, Field(ge=0, lt=2**31)] = 0
    edge_columns: Annotated[int, Field(ge=1, lt=2**31)] | None = None
    chart: Chart | None = None
    shadings: Annotated[tuple[Shading, ...], Field(max_length=MAX_SHADINGS)] = ()
    is_explored: bool = False


def column_decimals(part: TablePart, name: str) -> int | None:
    """The decimals that a column of a table shows."""
    chosen = part.formats.get(name, part.float_format)
    return decimals_of(chosen.spec) if chosen else part.decimals


Part: TypeAlias = _Text | ValuePart | TablePart


class ShownResult(Frozen):
    """What one call of `print`, `display`, `write` or a plotting function shows, or the value of a cell.

    Attributes:
        name: such as `cell_4`, by which options and messages refer to it.
        kind: `value` is displayed, `text` is printed, `chart` is the table behind a picture, and `file` is written.
        status: only a `confirmed` result has outputs. A `constant` one is text that does not depend on the data.
        reason: why it is `unconfirmed`. Like all fixed text, these are the words of whoever made the method.
        file: the name of the file that it is written to.
        values: the output with a row for each time that the result is shown. Without it, it is shown once.
        loops: a number for each loop over the data around it, the outermost first. The results of one loop take turns.
        needs_review: it looked like rows on the dummy data, so the custodian's review decides. From version 4 on.
        is_markdown: its text is Markdown, as that of `IPython.display.Markdown` is. From version 7 on.
    """

    name: Annotated[str, Field(pattern=r"^(cell|line)(_[0-9]{1,9}){1,2}$")]
    kind: Kind
    status: Status
    reason: Annotated[str, Field(max_length=1_000)] = ""
    file: _Name = ""
    parts: Annotated[tuple[Part, ...], Field(max_length=MAX_PARTS)] = ()
    values: _Name | None = None
    loops: Annotated[tuple[Annotated[int, Field(ge=0, lt=2**31)], ...], Field(max_length=MAX_LOOP_DEPTH)] = ()
    needs_review: bool = False
    is_markdown: bool = False

    @model_validator(mode="after")
    def _check(self) -> Self:
        needs_values = bool(self.loops) or any(isinstance(part, ValuePart) for part in self.parts)
        is_left_out = self.status in ("withheld", "unconfirmed")
        if (
            (self.status == "confirmed") != bool(self.outputs)
            or (needs_values and self.values is None)
            or (is_left_out and self.parts)
        ):
            raise MethodError(f"The parts of the shown result {self.name} do not fit its status.")
        return self

    @property
    def outputs(self) -> tuple[str, ...]:
        """The outputs of the method that it shows."""
        tables = [part.output for part in self.parts if isinstance(part, TablePart)]
        return tuple(tables if self.values is None else [self.values, *tables])

    @property
    def _is_explored(self) -> bool:
        return any(isinstance(part, TablePart) and part.is_explored for part in self.parts)


class KeptOutput(Frozen):
    """What a cell showed, published as the author's own words. No proof covers it.

    Attributes:
        pictures: their numbers in `Notebook.pictures`.
    """

    text: _Text = ""
    pictures: Annotated[tuple[Annotated[int, Field(ge=0)], ...], Field(max_length=MAX_PICTURES)] = ()


class NotebookCell(Frozen):
    """A cell. A script that is no notebook is one code cell.

    Attributes:
        source: the Markdown, or the code if the method was made with it.
        kept: follows the results. From version 5 of methods on.
    """

    kind: Literal["markdown", "code"]
    source: _Text = ""
    results: tuple[ShownResult, ...] = ()
    kept: KeptOutput | None = None


class Notebook(Frozen):
    """The cells of an analysis, in their order.

    Attributes:
        pictures: those of its Markdown and its kept outputs. From version 5 of methods on.
    """

    cells: Annotated[tuple[NotebookCell, ...], Field(min_length=1, max_length=MAX_CELLS)]
    pictures: Annotated[tuple[Picture, ...], Field(max_length=MAX_PICTURES)] = ()

    @model_validator(mode="after")
    def _check(self) -> Self:
        names = [result.name for result in self.results()]
        if len(names) > MAX_RESULTS:
            raise MethodError(f"A method shows at most {MAX_RESULTS:,} results.", todo="Split the analysis.")
        if len({*names}) < len(names):
            raise MethodError("Two shown results have the same name.")
        if any(cell.results or cell.kept for cell in self.cells if cell.kind == "markdown"):
            raise MethodError("A Markdown cell has no results.")
        kept = [number for cell in self.cells if cell.kept for number in cell.kept.pictures]
        if len(set(kept)) < len(kept) or max(kept, default=-1) >= len(self.pictures):
            raise MethodError("A kept output repeats a picture, or names one that the notebook lacks.")
        if sum(len(picture.bitmap.content) for picture in self.pictures) > MAX_TOTAL_BYTES:
            raise MethodError(f"The pictures of a method take at most {MAX_TOTAL_BYTES >> 20} MiB together.")
        return self

    @property
    def has_charts(self) -> bool:
        """Whether it says how a table is drawn."""
        parts = (part for result in self.results() for part in result.parts)
        return any(isinstance(part, TablePart) and part.chart for part in parts)

    @property
    def _has_looks(self) -> bool:
        parts = (part for result in self.results() for part in result.parts if isinstance(part, TablePart))
        return any(
            part.shadings or (part.chart and (part.chart.look or part.chart.mark == "rule")) for part in parts
        )

    @property
    def _has_explored_tables(self) -> bool:
        return any(result._is_explored for result in self.results())

    @property
    def _has_unproven_content(self) -> bool:
        return bool(self.pictures) or any(cell.kept for cell in self.cells)

    def results(self) -> Iterator[ShownResult]:
        """Yields the results of all cells."""
        for cell in self.cells:
            yield from cell.results
