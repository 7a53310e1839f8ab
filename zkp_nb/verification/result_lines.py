"""The line that says what each result of a story is, and the grade that decides on its mark.

    complete  Mean of `pay` by `sex`, on all 400 rows of `staff`.
    longer    A longer calculation from `pay` and `id`, by `sex`. Rests on all 400 rows of `staff`. Read its steps.
    typed     Mean of (`pay` * 1.21), on all 400 rows of `staff`. The author typed 1.21.
    text      The data only chose this text, which the author typed. Read its steps.

Only a complete line gets the tick (docs/specification/result-lines.md).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from typing import Final, Literal, NamedTuple, TypeAlias

from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.methods.charts import Chart
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.brief import source_columns
from zkp_nb.formats.methods.explanation.formulas import constant_phrase, given_name
from zkp_nb.formats.methods.explanation.lines.composing import complete_line
from zkp_nb.formats.methods.explanation.lines.idioms import value_of
from zkp_nb.formats.methods.explanation.lines.series import Display, ShownColumn
from zkp_nb.formats.methods.explanation.lookalikes import spell_out
from zkp_nb.formats.methods.files import FileTable
from zkp_nb.formats.methods.notebook import (
    ROW_COUNT,
    ShownResult,
    TablePart,
    ValuePart,
    column_decimals,
    decimals_of,
)
from zkp_nb.formats.methods.questions import writer_of
from zkp_nb.verification.authors_numbers.figures import TypedFigures, origin_of, typed_figures
from zkp_nb.verification.joined_figures import joins_figures
from zkp_nb.verification.line_rows import LineRows
from zkp_nb.verification.row_flow import RowFlow

Grade: TypeAlias = Literal["text", "complete", "longer", "typed"]

_GRADES: Final[tuple[Grade, ...]] = ("text", "complete", "longer", "typed")
"""Results that share a mark get that of the last among their grades. Any result may stand beside the author's text."""

_READ_ON: Final = "Read its steps."
_MAX_NAMED: Final = 4
_MAX_NUMBER_LENGTH: Final = 24
_NUMBER: Final = re.compile(r"[0-9][0-9.]*")


class ResultLine(NamedTuple):
    """What a reader is told of a result, in whole sentences."""

    grade: Grade
    text: str


def common_grade(lines: Iterable[ResultLine]) -> Grade | None:
    """The grade of some results that share a mark; None without lines."""
    return max((line.grade for line in lines), key=_GRADES.index, default=None)


def with_joined_figures(line: ResultLine) -> ResultLine:
    """The line of a result for which `joins_figures` holds. It is no longer complete."""
    if line.grade != "complete":
        return line
    return ResultLine("longer", f"{line.text} The digits or signs that touch a figure are not part of it.")


class ResultLines:
    """The lines of one author's method."""

    def __init__(self, flow: RowFlow) -> None:
        self._flow = flow
        self._method = flow.method
        self._typed = typed_figures(flow.method)
        self._lines: dict[str, ResultLine] = {}
        self._layouts = {table.output: table for file in flow.method.files for table in file.tables}

    def of_result(self, result: ShownResult) -> ResultLine:
        """Returns the line of a shown result that has outputs."""
        if result.name not in self._lines:  # A loop can show a result thousands of times.
            line = self._line(result.outputs, self._displays(result))
            pieces = (
                part if isinstance(part, str) else None
                for part in result.parts
                if not isinstance(part, TablePart)
            )
            is_joined = joins_figures(pieces, is_markdown=result.is_markdown)
            self._lines[result.name] = with_joined_figures(line) if is_joined else line
        return self._lines[result.name]

    def of_output(self, output: str) -> ResultLine:
        """Returns the line of an output that is shown as a plain table."""
        names = [column.name for column in self._method.outputs[output].plan.columns]
        return self._line([output], [(output, Display([ShownColumn(name, name) for name in names]))])

    def is_typed_text(self, result: ShownResult, part: ValuePart) -> bool:
        """Whether a value in a sentence may be text that the author typed, and so is no proven figure."""
        return part.column in self._typed[result.values or ""].words

    def _displays(self, result: ShownResult) -> list[tuple[str, Display]]:
        displays = [
            (part.output, self._table_display(part)) for part in result.parts if isinstance(part, TablePart)
        ]
        values = [part for part in result.parts if isinstance(part, ValuePart)]
        if result.values and values:
            columns = [ShownColumn(part.column, decimals=decimals_of(part.spec)) for part in values]
            displays.insert(0, (result.values, Display(columns)))
        return displays

    def _table_display(self, part: TablePart) -> Display:
        layout = self._layouts.get(part.output, FileTable(output=part.output))
        names = [column.name for column in self._method.outputs[part.output].plan.columns]
        width = len(names) - len(layout.index)
        has_headings = part.style not in ("list", "dict")
        labels = dict(zip(names[width:], layout.index, strict=False))
        lengths = [name for name, heading in labels.items() if heading == ROW_COUNT and part.max_rows]
        columns = [
            ShownColumn(name, (heading or "").strip() if has_headings else "", is_index=has_headings)
            for name, heading in labels.items()
            if name not in lengths[:1]
        ]
        for name in names[:width]:
            columns.append(ShownColumn(name, name if has_headings else "", column_decimals(part, name)))
        shortening = (part.max_rows, part.edge_rows, lengths[0]) if part.max_rows and lengths else None
        scales = (
            (part.chart.position, part.chart.series, part.chart.panel, part.chart.value) if part.chart else ()
        )
        label_names = [name for scale in scales for name in scale.names]
        levels = layout.column_levels if has_headings else (None,)
        return Display(columns, levels, shortening, label_names, _reversed_axes(part.chart))

    def _line(self, outputs: Sequence[str], displays: Sequence[tuple[str, Display]]) -> ResultLine:
        writer = writer_of(self._method)
        origin = origin_of([self._typed[output] for output in outputs])
        if origin == "text":
            return ResultLine("text", f"The data only chose this text, which the {writer} typed. {_READ_ON}")
        sentences = [self._complete_sentence(output, display) for output, display in displays]
        is_complete = bool(sentences) and all(sentences)
        text = " ".join(sentences) if is_complete else self._outline(outputs)
        if origin == "typed":
            typed = [self._typed[output] for output in outputs]
            text = " ".join([text, *self._typed_sentences(typed, writer)])
        if not is_complete:
            text = f"{text} {_READ_ON}"
        grade: Grade = "typed" if origin == "typed" else "complete" if is_complete else "longer"
        return ResultLine(grade, spell_out(text))

    def _complete_sentence(self, output: str, display: Display) -> str:
        """The complete line of an output, or "" if it has none."""
        flow = self._flow
        explanation = flow.explanations.get(output)
        names = {column.name for column in self._method.outputs[output].plan.columns}
        if explanation and flow.is_told and names.issuperset(column.name for column in display.columns):
            with flow.working():
                line = complete_line(explanation.translation, display, flow.sizes.presence, self._columns)
                rows = self._rows.text(line.row_sets)
                return ", ".join(filter(None, [line.subject, f"on {rows}", line.conditions])) + "."
        return ""

    @cached_property
    def _rows(self) -> LineRows:
        return LineRows(self._flow.records, self._flow.sizes)

    @cached_property
    def _columns(self) -> dict[str, list[str]]:
        return {
            name: [column.name for column in record.columns] for name, record in self._flow.records.items()
        }

    def _outline(self, outputs: Sequence[str]) -> str:
        """What can be said of any calculation: the columns that it reads, its rows, and labels over its keys."""
        flow = self._flow
        figures: list[t.Value] = []
        shown: list[t.Value] = []
        for output in filter(flow.paths.__contains__, outputs):
            figures += (value for _, value in flow.paths[output].figures)
            blocks = flow.explanations[output].translation.blocks
            shown += (value for block in blocks for value in block.values)
        text = "A longer calculation"
        remarks: list[str] = []
        with flow.working():
            remarks += dict.fromkeys(filter(None, map(_labels_by_place, shown)))
            keys = source_columns([value for value in shown if isinstance(value, t.Key)])
            operands = [name for name in source_columns(figures) if name not in keys]
            text += f" from {_some(operands)}" if operands else ""
            text += f"{',' if operands else ''} by {_some(keys)}" if keys else ""
        return " ".join(filter(None, [f"{text}.", flow.summary(outputs), *remarks[:_MAX_NAMED]]))

    def _typed_sentences(self, outputs: Sequence[TypedFigures], writer: str) -> Iterator[str]:
        columns = [column for output in outputs for column in output.typed.values()]
        literals = [literal for output in outputs for literal in output.overwritten]
        written = [_constant_text(literal.type, literal.value) for literal in literals]
        if written:
            yield f"The {writer} chose some rows by their position, and wrote {_some(written)} over their values."
        numbers = list(dict.fromkeys(number for column in columns for number in column.numbers))
        files = [
            path
            for path, held in self._public_numbers.items()
            if any(_digits(number) in held for number in numbers)
        ]
        if numbers:
            origin = (
                f", or took that from the public file {_some(list(map(given_name, files)))}" if files else ""
            )
            yield f"The {writer} typed {_some(list(map(_number_text, numbers)))}{origin}."
        if any(column.has_rows for column in columns):
            paths = [given_name(file.path) for file in self._method.public_files]
            origin = f", or took from the public file {_some(paths, 'or')}" if paths and not files else ""
            yield f"It also counts rows that the {writer} typed{origin}."
        elif not (numbers or written):
            yield f"The {writer} typed some of its figures."

    @cached_property
    def _public_numbers(self) -> dict[str, set[str]]:
        """Plans hold the values of a public file like typed ones, so only its text shows where they are from."""
        files = self._method.public_files
        return {file.path: set(map(_digits, _NUMBER.findall(file.text))) for file in files}


def _reversed_axes(chart: Chart | None) -> list[str]:
    """The axes on which a rise would look like a fall. The order of categories means nothing."""
    if chart is None:
        return []
    axes = {"values": chart.value.is_reversed, "labels": chart.is_continuous and chart.position.is_reversed}
    return [name for name, is_reversed in axes.items() if is_reversed]


def _labels_by_place(value: t.Value) -> str:
    """A sentence on labels that are typed over the groups in their order, as by `means.index = [...]`, or ""."""
    match value:
        case t.Apply("map", (t.Apply("-", (t.Statistic("row_number") as place, t.ONE)), *pairs, _)):
            constants = [part for part in pairs if isinstance(part, t.Constant)]
            if constants == pairs and place.order:
                named = [
                    f"{_constant_text(label.type, label.text)} at place {value_of(number) + 1}"
                    for number, label in zip(constants[::2], constants[1::2], strict=False)
                ]
                first = place.order[0]
                order = _some(source_columns([first.value])) or "their figures"
                direction = "descending" if first.descending else "ascending"
                return f"Its groups have typed labels, in {direction} order of {order}: {_some(named)}."
    return ""


def _constant_text(kind: str, text: str) -> str:
    if kind == "string" and len(text) > _MAX_NUMBER_LENGTH:
        text = f"{text[:_MAX_NUMBER_LENGTH]}..."
    with t.limited_work():
        return constant_phrase(t.Constant(kind, text)).text


def _digits(number: str) -> str:
    """A number without its sign, and without the zeros at the end of its decimals."""
    digits = number.lstrip("+-")
    return digits.rstrip("0").removesuffix(".") if "." in digits else digits


def _number_text(number: str) -> str:
    """A typed text that is read as a number may hold anything, so it is delimited."""
    if re.fullmatch(r"-?[0-9]{5,18}", number):
        return f"{int(number):,}"
    if len(number) > _MAX_NUMBER_LENGTH:
        return given_name(f"{number[:_MAX_NUMBER_LENGTH]}...")
    return number if re.fullmatch(r"[-0-9.:T]+", number) else given_name(number)


def _some(texts: Sequence[str], word: str = "and") -> str:
    return listed(first_few(list(dict.fromkeys(texts)), _MAX_NAMED), word)
