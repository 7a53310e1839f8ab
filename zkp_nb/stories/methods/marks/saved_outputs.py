"""Looks for a method's figures in what a cell shows.

Libraries lay out the same figures in many ways, so both sides are reduced to words and numbers. Those of each line
or table row of the method must stand on one line of the cell, in their order. Nothing in the cell is matched twice.
For example, the row `F  41.50` is found in `│ "F" ┆ 41.5 │`, but not in `M  41.5` or in `F  41.52`.
Where the rows are found in one table of the cell, that table must also have the headings, and no further row.
A further column or line leaves the published figures right, so it only gets a note.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from itertools import groupby, takewhile
from textwrap import shorten
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.methods.files import FileTable
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.frontends.python.document import Document, Output
from zkp_nb.stories.compiler.compilation import OMITTED_CELL, OMITTED_LINE
from zkp_nb.stories.methods.marks.output_text import find_tables, output_lines
from zkp_nb.stories.methods.marks.rerun import Tie
from zkp_nb.verification.output_files.shown import Showing
from zkp_nb.verification.output_files.shown_tables import ShownTable

_Token: TypeAlias = str | Decimal

_TOKEN: Final = re.compile(
    r"((?:(?<!\w)-)?[0-9]+(?:[,_][0-9]{3}(?![0-9]))*(?:\.[0-9]*)?(?:e[-+]?[0-9]{1,3})?)|\w+"
)
_NOISE: Final = re.compile(
    r"\x1b\[[0-9;]*m|[ t]00:00:00(\.0+)?(?![.0-9])|\b(nan|nat|none|null)\b|<na>|\\[nrt]|np\.\w+"
    r"|(?<=:[0-9]{2}\.[0-9]{4})[0-9]+"  # pandas takes the mean of times in floats, which rounds the last digits.
)
_LAYOUT_LINE: Final = re.compile(
    r"dtypes?: |shape: |Index: |Data columns |non-null|memory usage: |rows [x×] |^\W*<|^Text\("
)
"""Its numbers describe a table or an object, and not the data."""

_GAP_LINE: Final = re.compile(r"[\s│┆.…]*(?:\.\.|…)[\s│┆]*")
"""Stands for the middle rows of a long table."""

_UNCUT_WIDTH: Final = 28
"""Libraries may cut a longer string in a table."""

_LIBRARY_DECIMALS: Final = 3
"""A number with at least so many decimals may have been rounded by the library that shows it."""

_DISPLAY_PRECISION: Final = re.compile(
    r"""^[^#\n]*?(?:%precision\s+|float_precision\W+|styler\.format\.precision\W+
    |printoptions\([^)]*?precision\s*=\s*|printoptions\()["'%.,]*([0-9]{1,2})""",
    re.VERBOSE | re.MULTILINE,
)
"""The settings of IPython, polars, a Styler and numpy that round what they display. A method does not follow them."""

_QUOTE_WIDTH: Final = 120


class _Scientific(Decimal):
    """A number that is written with an exponent, and so may lack digits before the point too."""


class _Expected(NamedTuple):
    """A line of the method. The items of a container may be sorted differently and wrapped over several lines."""

    text: str
    is_container: bool = False
    is_markdown: bool = False


def display_decimals(document: Document) -> int | None:
    """The fewest decimals to which a display setting of a notebook rounds. None if it has no such setting."""
    cells = document.code_cells.values()
    return min(
        (int(digits) for cell in cells for digits in _DISPLAY_PRECISION.findall(cell.source)), default=None
    )


class SavedOutputs:
    """The outputs of one cell, less what has been matched.

    Args:
        layouts: of the method's tables, by their outputs.
        decimals: as from `display_decimals`.
    """

    def __init__(
        self, outputs: Sequence[Output], layouts: Mapping[str, FileTable], decimals: int | None = None
    ) -> None:
        self._decimals = decimals
        self._layouts = layouts
        self._lines = output_lines(outputs)
        self._tokens = [*map(_tokenize, self._lines)]
        self._unmatched = [*self._tokens]
        self._position = 0
        self._tables = [*find_tables(self._lines)]
        self._owners: dict[range, str] = {}
        self._headings: set[int] = set()
        self._published: set[_Token] = set()
        self._is_shortened = False

    def difference_from(self, showing: Showing, ties: Sequence[Tie]) -> str:
        """A sentence on the first of its lines or headings that the cell lacks, or ""."""
        differences = []
        text = ""
        for part, block in zip(showing.result.parts, showing.blocks, strict=True):
            block_text = block if isinstance(block, str) else block.text
            self._published.update(_tokenize(block_text))
            has_omission = OMITTED_LINE in block_text or OMITTED_CELL in block_text
            if has_omission or (isinstance(block, ShownTable) and block.footer):
                self._is_shortened = True
            if isinstance(part, TablePart) and isinstance(block, ShownTable) and not block.is_inline:
                differences.append(self._compare_lines(_text_lines(text), ties))
                differences.append(self._compare_table(showing.result.name, part, block, ties))
                text = ""
            else:
                text += block_text
        differences.append(self._compare_lines(_text_lines(text), ties))
        return next(filter(None, differences), "")

    def has_cells(self, figures: Iterable[object], labels: Iterable[object]) -> bool:
        """Whether the outputs have these cells in any places: each figure as often as it is given, each label once."""
        counts = Counter(token for tokens in self._tokens for token in tokens)
        if not all(token in counts for label in labels for token in _tokenize(str(label))):
            return False
        for token in (token for figure in figures for token in _tokenize(str(figure))):
            rounded = (
                other for other in counts if counts[other] and _is_same(other, token, (), self._decimals)
            )
            shown = token if counts[token] else next(rounded, None)
            if shown is None:
                return False
            counts[shown] -= 1
        return True

    def further_rows(self) -> Iterator[tuple[str, str]]:
        """After all results are matched: yields each whose table has a further row in the cell, with a sentence."""
        for lines, result in self._owners.items():
            for number in lines:
                tokens = self._tokens[number]
                is_unmatched = self._unmatched[number] == tokens and number not in self._headings
                if is_unmatched and any(isinstance(token, Decimal) for token in tokens):
                    yield (
                        result,
                        f"The cell shows {_quote(self._lines[number])}, which the method does not give.",
                    )
                    break

    def further_figures(self, fixed_text: str) -> str:
        """After all results are matched: a sentence on the first line with a number that none of them has, or ""."""
        if self._is_shortened:
            return ""
        published = self._published.union(_tokenize(fixed_text))
        for line, tokens in zip(self._lines, self._unmatched, strict=True):
            numbers = {token for token in tokens if isinstance(token, Decimal)}
            if numbers - published and not _LAYOUT_LINE.search(line):
                return f"The cell shows {_quote(line)}, which has a figure that is not published."
        return ""

    def _compare_lines(self, lines: Iterable[_Expected], ties: Sequence[Tie]) -> str:
        missing = [line.text for line in lines if not self._match(line, ties)]
        if not missing:
            return ""
        wanted = {*_tokenize(missing[0])}
        scores = {number: len(wanted & {*tokens}) for number, tokens in enumerate(self._unmatched) if tokens}
        has_one_candidate = len(scores) == 1 and not _LAYOUT_LINE.search(self._lines[min(scores)])
        if not has_one_candidate and not any(scores.values()):
            return f"The method gives {_quote(missing[0])}, which the cell does not show."
        nearest = self._lines[max(scores, key=scores.__getitem__)]
        return f"The cell shows {_quote(nearest)}, but the method gives {_quote(missing[0])}."

    def _compare_table(self, result: str, part: TablePart, table: ShownTable, ties: Sequence[Tie]) -> str:
        # pandas leaves out outer labels that repeat, and the numbers of tied rows are arbitrary.
        layout = self._layouts.get(part.output)
        start = table.labels if layout and layout.row_numbers else max(table.labels - 1, 0)
        rows = [row[start:] for row in self._rows_to_find(part, table)]
        before = [*self._unmatched]
        if difference := self._compare_rows(rows, ties, is_markdown=table.style == "markdown"):
            return difference
        matched = [number for number, tokens in enumerate(before) if tokens != self._unmatched[number]]
        for lines in self._tables:
            if matched and matched[0] in lines and matched[-1] in lines:
                if not table.footer:  # The cell may have shortened it less.
                    self._owners[lines] = result
                return self._compare_headings(table, lines, matched[0])
        return ""

    def _compare_rows(self, rows: Sequence[Sequence[str]], ties: Sequence[Tie], *, is_markdown: bool) -> str:
        """Looks for whole rows first, since the start of a row that a library has cut may also fit another line."""
        missing = [
            row for row in rows if not self._match(_Expected(" ".join(row), is_markdown=is_markdown), ties)
        ]
        starts = [" ".join(map(_uncut_part, row)) for row in missing]
        return self._compare_lines((_Expected(start, is_markdown=is_markdown) for start in starts), ties)

    def _rows_to_find(self, part: TablePart, table: ShownTable) -> Sequence[Sequence[str]]:
        """An explored table is published whole, but its cell may show only the rows at both ends."""
        gaps = (number for number, line in enumerate(self._lines) if _GAP_LINE.fullmatch(line))
        gap = next((number for number in gaps if number >= self._position), None)
        if not part.is_explored or gap is None:
            return table.rows
        edge = len(list(takewhile(_is_table_row, self._lines[gap + 1 :])))
        if not 0 < 2 * edge < len(table.rows):
            return table.rows
        self._is_shortened = True
        return [*table.rows[:edge], *table.rows[-edge:]]

    def _compare_headings(self, table: ShownTable, lines: range, first_row: int) -> str:
        above = [number for number in range(lines.start, first_row) if self._tokens[number]]
        words = {token for row in table.header for cell in row for token in _tokenize(cell)}
        self._headings.update(number for number in above if words.intersection(self._tokens[number]))
        shown = "  ".join(self._lines[number] for number in above)
        if "std_err" in words:  # A method has its own headings for the summary of a model.
            self._headings.update(above)
            return ""
        if table.style == "series":  # pandas prints its name below it.
            shown = "".join(line for line in self._lines[lines.stop : lines.stop + 1] if "Name: " in line)
        if not shown or "│" in shown:  # polars breaks the words of a printed heading.
            return ""
        for row in table.header:
            names = " ".join(_uncut_part(name) for name, _ in groupby(row[table.labels :]))
            if _without(_tokenize(shown), _tokenize(names), ()) is None:
                return f"The cell has the headings {_quote(shown)}, but the method gives {_quote(names)}."
        return ""

    def _match(self, expected: _Expected, ties: Sequence[Tie]) -> bool:
        tokens = _tokenize(expected.text)
        if not tokens or self._take(tokens, ties):
            return True
        if expected.is_markdown:  # By default, tabulate shows six digits of a float.
            short = re.sub(r"[0-9]+\.[0-9]+", lambda number: f"{float(number[0]):g}", expected.text)
            return self._take(_tokenize(short), ties)
        items = map(_tokenize, expected.text.split(", "))
        return expected.is_container and all(self._take(item, ties) for item in items if item)

    def _take(self, tokens: Sequence[_Token], ties: Sequence[Tie]) -> bool:
        """Removes them from the line that has the fewest others. The search starts at the last match."""
        rests = {}
        for number in (*range(self._position, len(self._lines)), *range(self._position)):
            rest = _without(self._unmatched[number], tokens, ties, self._decimals)
            if rest is not None:
                rests[number] = rest
            if rest == []:
                break
        if rests:
            self._position = min(rests, key=lambda number: len(rests[number]))
            self._unmatched[self._position] = rests[self._position]
        return bool(rests)


def _is_table_row(line: str) -> bool:
    return bool(_tokenize(line)) and not _LAYOUT_LINE.search(line)


def _quote(line: str) -> str:
    return f"`{shorten(line, _QUOTE_WIDTH, placeholder=' …')}`"


def _text_lines(text: str) -> Iterator[_Expected]:
    for line in text.replace(OMITTED_LINE, "").splitlines():
        yield _Expected(line, is_container=line.startswith("(") or "[" in line or "{" in line)


def _uncut_part(cell: str) -> str:
    if len(cell) <= _UNCUT_WIDTH or not re.search(r"[^\W\d]", cell):
        return cell
    return re.sub(r"([0-9][\w.,]*|\w*)$", "", cell[:_UNCUT_WIDTH]) + "…"


def _tokenize(text: str) -> list[_Token]:
    matches = _TOKEN.finditer(_NOISE.sub(" ", text.replace(OMITTED_CELL, "").lower()))
    return [_parse_number(match[1]) if match[1] else match[0] for match in matches]


def _parse_number(text: str) -> Decimal:
    return (_Scientific if "e" in text else Decimal)(text.replace(",", ""))


def _without(
    line: Sequence[_Token], tokens: Sequence[_Token], ties: Sequence[Tie], decimals: int | None = None
) -> list[_Token] | None:
    """The rest of a line, or None if the tokens are no subsequence of it."""
    rest = []
    matched = 0
    for shown in line:
        if matched < len(tokens) and _is_same(shown, tokens[matched], ties, decimals):
            matched += 1
        else:
            rest.append(shown)
    return rest if matched == len(tokens) else None


def _is_same(shown: _Token, expected: _Token, ties: Sequence[Tie], decimals: int | None) -> bool:
    if shown == expected or isinstance(shown, str) or isinstance(expected, str):
        return shown == expected
    if ties and ((shown, expected) in ties or (shown / 100, expected / 100) in ties):
        return True
    shown_exponent = int(shown.as_tuple().exponent)
    expected_exponent = int(expected.as_tuple().exponent)
    coarser = max(shown_exponent, expected_exponent)
    is_rounded = isinstance(shown, _Scientific) or coarser <= -_LIBRARY_DECIMALS
    if is_rounded and abs(shown - expected) <= Decimal(5).scaleb(coarser - 1):
        return True
    # numpy drops trailing zeros, so the setting may have more decimals than are shown.
    if decimals is not None and abs(shown - expected) <= Decimal(5).scaleb(
        min(shown_exponent, -decimals) - 1
    ):
        return True
    has_float_noise = min(shown_exponent, expected_exponent) < -_LIBRARY_DECIMALS
    return has_float_noise and math.isclose(shown, expected, rel_tol=1e-9, abs_tol=1e-9)
