"""Fills the shown results of a method with the published values."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.formats.methods.notebook import ShownResult, TablePart, ValuePart, iteration_column
from zkp_nb.verification.output_files.grid import Grid, Published
from zkp_nb.verification.output_files.proven_digits import ProvenDigits
from zkp_nb.verification.output_files.shown_tables import ShownTable, format_value, shown_table

_MAX_SIZE: Final = 20_000_000
"""Characters and cells. A stranger's method could repeat a long text for each of many rows."""

_MAX_BLOCKS: Final = 200_000

Iteration: TypeAlias = tuple[int, ...]


class Figure(NamedTuple):
    """A proven value, as it is formatted. Unlike the fixed text around it, the author did not choose it."""

    text: str


Block: TypeAlias = str | Figure | ShownTable


class Showing(NamedTuple):
    """One time that a result is shown. One that is withheld or unconfirmed has no blocks."""

    result: ShownResult
    blocks: tuple[Block, ...]

    @property
    def text(self) -> str:
        """Its plain text. Control characters are not escaped."""
        return "".join(block if isinstance(block, str) else block.text for block in self.blocks)


class Turn(NamedTuple):
    """The place of a result in its list, and a row of its values."""

    place: int
    row: int


def showings_of(
    results: Sequence[ShownResult],
    files: Iterable[OutputFile],
    published: Published,
    proven: ProvenDigits | None = None,
) -> Iterator[Showing]:
    """Yields what the results of a cell or a file show, in the order in which the script shows it.

    Args:
        proven: limits the digits that are shown. A text file has none of these limits, since its bytes are fixed.

    Raises:
        TableError: the outputs do not have the columns that the results name, or the text would be too long.
    """
    layouts = {table.output: table for file in files for table in file.tables}
    names = {name for result in results for name in result.outputs}
    grids = {name: Grid(layouts.get(name, FileTable(output=name)), published, "pandas") for name in names}
    if (
        sum(len(grids[result.values].rows) * (len(result.parts) + 1) for result in results if result.values)
        > _MAX_BLOCKS
    ):
        raise TableError(
            "The results of a cell or a file are shown too many times.", todo="Show a table instead."
        )
    iterations = [_iterations_of(result, grids) for result in results]
    size = 0
    for place, row in order_turns(results, iterations):
        result = results[place]
        blocks: list[Block] = []
        for part in result.parts:
            if isinstance(part, TablePart):
                grid = grids[part.output]
                blocks.append(table := shown_table(part, grid, iterations[place][row], proven))
                size += len(grid.rows) + len(table.text)
            elif isinstance(part, ValuePart):
                grid = grids[result.values or ""]
                value = grid.rows[row][_column_number(grid, part.column)]
                is_bounded = proven is not None and proven.of(grid.table.output, part.column).is_bounded
                text = format_value(value, part.spec, is_quoted=part.is_quoted, is_bounded=is_bounded)
                blocks.append(figure := Figure(text))
                size += len(figure.text) + 1
            else:
                blocks.append(part)
                size += len(part) + 1
            if size > _MAX_SIZE:
                raise TableError(f"The text of {result.name} is too long to show.", todo="Show fewer rows.")
        yield Showing(result, tuple(blocks))


def order_turns(results: Sequence[ShownResult], iterations: Sequence[Sequence[Iteration]]) -> list[Turn]:
    """The order in which results are shown, given the iterations in which each is."""
    first_places: dict[int, int] = {}
    keyed: list[tuple[list[int], Turn]] = []
    for place, result in enumerate(results):
        starts = [first_places.setdefault(loop, place) for loop in result.loops]
        for row, iteration in enumerate(iterations[place]):
            key = [number for pair in zip(starts, iteration, strict=True) for number in pair]
            keyed.append(([*key, place], Turn(place, row)))
    return [turn for _, turn in sorted(keyed)]


def _iterations_of(result: ShownResult, grids: Mapping[str, Grid]) -> list[Iteration]:
    if result.values is None:
        return [()]
    grid = grids[result.values]
    columns = [_column_number(grid, iteration_column(depth)) for depth in range(len(result.loops))]
    iterations = []
    for row in grid.rows:
        iteration = tuple(cell for column in columns if isinstance(cell := row[column], int))
        if len(iteration) < len(columns):
            raise TableError(f"The iterations of {result.name} are not numbered.")
        iterations.append(iteration)
    return iterations


def _column_number(grid: Grid, name: str) -> int:
    if name not in grid.names:
        raise TableError("A shown result names a column that its output does not have.")
    return len(grid.index) + grid.names.index(name)
