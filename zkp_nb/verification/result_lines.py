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
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.brief import source_columns
from zkp_nb.formats.methods.explanation.formulas import given_name
from zkp_nb.formats.methods.explanation.lines.composing import complete_line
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
from zkp_nb.verification.authors_numbers.figures import origin_of, typed_figures
from zkp_nb.verification.authors_numbers.plans import Typed
from zkp_nb.verification.row_flow import RowFlow

Grade: TypeAlias = Literal["text", "complete", "longer", "typed"]

_GRADES: Final[tuple[Grade, ...]] = ("text", "complete", "longer", "typed")
"""Results that share a mark get that of the last among their grades. Any result may stand beside the author's text."""

_READ_ON: Final = "Read its steps."
_MAX_NAMED: Final = 4
_MAX_NUMBER_LENGTH: Final = 24
_NUMBER: Final = re.compile(r"[0-9][0-9.]*")

_FIGURE: Final = "\0"
_UNSEEN: Final = re.compile(
    r"\x1b\[[0-9;]*m|<[^<>]{0,200}>|"
    r"[*_`\0-\x08\xad\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufe00-\ufe0f\ufeff]"
)
"""Colours, markup and invisible characters, which do not keep a digit and a figure apart."""

_JOINED: Final = re.compile(
    r"[\d\0][.,']?\0"  # Digits or another figure before it
    r"|\0[.,']?\d"  # Digits after it
    r"|(?<![\w\0)%])[-.\u2010-\u2013\u2212][$€£]?\0"  # A minus sign or a point, but not the dash of a range
)


class ResultLine(NamedTuple):
    """What a reader is told of a result, in whole sentences."""

    grade: Grade
    text: str


def common_grade(lines: Iterable[ResultLine]) -> Grade | None:
    """The grade of some results that share a mark; None without lines."""
    return max((line.grade for line in lines), key=_GRADES.index, default=None)


def joins_figures(pieces: Iterable[str | None]) -> bool:
    """Whether a text makes a figure read as another number, as in "-0.«85»". None stands for a figure."""
    text = "".join(_FIGURE if piece is None else _UNSEEN.sub("", piece) for piece in pieces)
    return bool(_JOINED.search(text))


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
            self._lines[result.name] = with_joined_figures(line) if joins_figures(pieces) else line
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
        return Display(columns, layout.column_levels if has_headings else (None,), shortening, label_names)

    def _line(self, outputs: Sequence[str], displays: Sequence[tuple[str, Display]]) -> ResultLine:
        writer = writer_of(self._method)
        origin = origin_of([self._typed[output] for output in outputs])
        if origin == "text":
            return ResultLine("text", f"The data only chose this text, which the {writer} typed. {_READ_ON}")
        sentences = [self._complete_sentence(output, display) for output, display in displays]
        is_complete = bool(sentences) and all(sentences)
        text = " ".join(sentences) if is_complete else self._outline(outputs)
        if origin == "typed":
            typed = [column for output in outputs for column in self._typed[output].typed.values()]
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
        if (
            explanation
            and names.issuperset(column.name for column in display.columns)
            and (rows := flow.amount(output))
        ):
            with flow._working():
                line = complete_line(explanation.translation, display, flow.sizes.presence, self._columns)
                return ", ".join(filter(None, [line.subject, f"on {rows}", line.conditions])) + "."
        return ""

    @cached_property
    def _columns(self) -> dict[str, list[str]]:
        return {
            name: [column.name for column in record.columns] for name, record in self._flow.records.items()
        }

    def _outline(self, outputs: Sequence[str]) -> str:
        """What can be said of any calculation: the columns that it reads, and its rows."""
        flow = self._flow
        figures: list[t.Value] = []
        labels: list[t.Value] = []
        for output in filter(flow.paths.__contains__, outputs):
            figures += (value for _, value in flow.paths[output].figures)
            blocks = flow.explanations[output].translation.blocks
            labels += (value for block in blocks for value in block.values if isinstance(value, t.Key))
        text = "A longer calculation"
        with flow._working():
            keys = source_columns(labels)
            operands = [name for name in source_columns(figures) if name not in keys]
            text += f" from {_some(operands)}" if operands else ""
            text += f"{',' if operands else ''} by {_some(keys)}" if keys else ""
        return f"{text}. {flow.summary(outputs)}".rstrip()

    def _typed_sentences(self, columns: Sequence[Typed], writer: str) -> Iterator[str]:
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
        elif not numbers:
            yield f"The {writer} typed some of its figures."

    @cached_property
    def _public_numbers(self) -> dict[str, set[str]]:
        """Plans hold the values of a public file like typed ones, so only its text shows where they are from."""
        files = self._method.public_files
        return {file.path: set(map(_digits, _NUMBER.findall(file.text))) for file in files}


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
