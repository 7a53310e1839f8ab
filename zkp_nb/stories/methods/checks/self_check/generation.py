"""Generates the tables on which a method is most likely to differ from its script. They are the same in every run."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import zip_longest
from random import Random
from typing import Final

from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.stories.methods.checks.self_check import structure_edits as structure
from zkp_nb.stories.methods.checks.self_check import value_edits as values
from zkp_nb.stories.methods.checks.self_check.cases import Case
from zkp_nb.stories.methods.checks.self_check.columns import Domain
from zkp_nb.stories.methods.checks.self_check.constants import Constant, Constants
from zkp_nb.stories.methods.checks.self_check.variants import Variant
from zkp_nb.stories.methods.evaluation.frames import column_names
from zkp_nb.stories.methods.running.capture import ReadCall
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.libraries import Frame

LARGEST_INTEGERS: Final = "the largest integers"

_VARIED: Final = ("number", "string", "time", "bool")
_MAX_ROWS: Final = 200
_MAX_GROUPS: Final = 12
"""A column with more values is not taken to divide the rows into groups."""

_SEEDS: Final = range(2, 30)


class Generator:
    """The cases for some sources. It varies the columns that the method reads or the script names.

    Attributes:
        samples: the rows of the dummy data to which the cases apply.
    """

    def __init__(
        self,
        dummies: Mapping[str, tuple[ReadCall, Frame]],
        sources: Mapping[str, MethodSource],
        constants: Constants,
        code: Iterable[str],
    ) -> None:
        self.samples: dict[str, Variant] = {}
        self.columns: list[Domain] = []
        self._sources = sources
        self._constants = constants
        self._edges = structure.IntegerEdges(code)
        self._names: set[str] = set()
        for source, (call, frame) in dummies.items():
            names = [*column_names(frame), *index_columns(frame)]
            self._names.update(names)
            read = {*index_columns(frame), *(sources[source].columns if source in sources else ())}
            used = [name for name in names if name in read or constants.mentions(name)] or names[:1]
            sample = self.samples[source] = _sample(frame, used)
            dtypes = sources[source].dtypes if source in sources else {}
            self.columns += [
                Domain(source, name, sample, call, dtypes.get(name, ())) for name in used if sample.rows
            ]

    def broad_cases(self) -> list[Case]:
        """Every variation, in all the columns that it suits. The most telling come first.

        Variations share a table unless one would undo the other, as nulls would turn integers into floats again.
        """
        numbers = self._of_kind("number")
        strings = self._of_kind("string")
        times = self._of_kind("time")
        varied = self._of_kind(*_VARIED)
        keys = [column for column in varied if column.may_label_rows]
        floats = [column for column in numbers if column.may_become_whole]
        wide = [*filter(self._edges.has_wide, numbers)]
        one_per_source = [*{column.source: column for column in self.columns}.values()]
        cases = [
            Case.of("repeated labels", structure.repeat_labels, keys)
            + Case.of("values at the script's thresholds", self._put_near_constants, numbers + times)
            + Case.of("the script's strings as categories", self._put_near_constants, strings)
            + self._reordered_columns(one_per_source),
            Case.of("repeated rows", values.repeat_rows, one_per_source)
            + Case.of("nulls", values.putting(None), varied)
            + self._further_columns(one_per_source),
            Case.of("other values", values.redraw, varied)
            + Case.of("zeros", values.putting(0), numbers)
            + Case.of("new categories", values.add_categories, dict.fromkeys(strings + self._groups()))
            + Case.of("gaps in time", values.spread_times, times)
            + Case.of("integers in place of floats", structure.make_whole, floats),
            Case.of("fractions", values.mapping(_add_fraction), numbers)
            + Case.of("accented letters", structure.add_accents, strings)
            + Case.of("the first and last days of a year", structure.put_year_ends, times),
            Case.of("ties", values.make_ties, numbers + times)
            + Case.of("other alphabets", structure.add_alphabets, strings),
            Case.of("negative or large numbers", values.mapping(_rescale), numbers)
            + self._other_spellings(strings)
            + self._narrow_edges(numbers),
            Case.of("few rows", values.keep_few_rows, one_per_source),
            Case.of("the script's constants", self._put_any_constants, varied),
            Case.of(LARGEST_INTEGERS, structure.put_large_factor, wide)
            + Case.of(LARGEST_INTEGERS, structure.put_largest, wide, seed=1),
        ]
        return [case for case in cases if case]

    def narrow_cases(self, broad: Sequence[Case]) -> Iterator[Case]:
        """Yields the cases that concern one column or one group, in turns with new draws of the broad ones."""
        numbers = self._of_kind("number", "bool")
        varied = self._of_kind(*_VARIED)
        groups = self._groups()
        limits = [size for size in self._constants.all if isinstance(size, int) and 2 < size <= _MAX_ROWS][:6]
        sizes = dict.fromkeys([1, *(limit + offset for limit in limits for offset in (0, -1, 1)), 2])
        narrow: list[Iterable[Case]] = [
            (
                Case.of("a missing category", values.resizing_group(0, side), [column])
                for side in (0, -1)
                for column in groups
            ),
            (
                Case.of(f"a group of {size}", values.resizing_group(size, 0), [column])
                for column in groups
                for size in sizes
            ),
            (
                Case.of(
                    f"a group of {word}",
                    values.filling_group(group, side, pick),
                    [column for column in numbers if column.source == group.source and column is not group],
                )
                for side in (0, -1)
                for group in groups
                for word, pick in _GROUP_FILLS.items()
            ),
            (
                Case.of("one value in a column", self._fill_column, [column], seed)
                for seed in range(3)
                for column in varied
            ),
            (case.with_seed(seed) for seed in _SEEDS for case in broad),
        ]
        yield from (case for turn in zip_longest(*narrow) for case in turn if case)

    def _has_free_header(self, column: Domain) -> bool:
        return column.source in self._sources and not self._sources[column.source].header

    def _further_columns(self, one_per_source: Sequence[Domain]) -> Case:
        texts = [constant for constant in self._constants.all if isinstance(constant, str)]
        columns = [column for column in one_per_source if column.reads_further_columns]
        return Case.of(
            "further columns", structure.adding_columns(texts), filter(self._has_free_header, columns)
        )

    def _reordered_columns(self, one_per_source: Sequence[Domain]) -> Case:
        columns = [column for column in one_per_source if column.reads_in_file_order]
        return Case.of("reordered columns", structure.reorder_columns, filter(self._has_free_header, columns))

    def _other_spellings(self, strings: Sequence[Domain]) -> Case:
        """Each set of spellings is a change of its own, since a method may accept only some."""
        columns = [*filter(structure.texts_with_numbers, strings)]
        sets = (structure.USUAL_SPELLINGS, structure.FRACTIONAL_SPELLINGS, structure.RARE_SPELLINGS)
        case = Case()
        for seed, spellings in enumerate(sets):
            case += Case.of("other spellings of numbers", structure.respelling(spellings), columns, seed)
        return case

    def _narrow_edges(self, numbers: Sequence[Domain]) -> Case:
        columns = [*filter(self._edges.has_narrow, numbers)]
        within = Case.of("the limits of integer types", self._edges.put_narrow, columns)
        return within + Case.of(
            "numbers that overflow an integer type", self._edges.put_beyond_narrow, columns
        )

    def _groups(self) -> list[Domain]:
        return sorted(
            (column for column in self._of_kind(*_VARIED) if 1 < len(column.values) <= _MAX_GROUPS),
            key=lambda column: column.kind != "string",
        )

    def _of_kind(self, *kinds: str) -> list[Domain]:
        return [column for column in self.columns if column.kind in kinds]

    def _cells_around(self, column: Domain, constants: Sequence[Constant]) -> list[object]:
        cells = column.around(constant for constant in constants if constant not in self._names)
        return [*dict.fromkeys(filter(column.admits, cells))]

    def _put_near_constants(self, table: Variant, column: Domain, random: Random) -> Variant:
        cells = self._cells_around(column, self._constants.near(column.name))
        if column.kind == "string":
            cells = [cell for cell in cells if cell not in column.values][:_MAX_GROUPS]
        return values.putting(*cells[:60])(table, column, random)

    def _put_any_constants(self, table: Variant, column: Domain, random: Random) -> Variant:
        cells = self._cells_around(column, self._constants.all)
        count = min(len(cells), _MAX_GROUPS if column.kind == "string" else 40)
        return values.putting(*random.sample(cells, count))(table, column, random)

    def _fill_column(self, table: Variant, column: Domain, random: Random) -> Variant:
        """It takes a mean or a maximum across a threshold."""
        cells = (
            self._cells_around(column, self._constants.near(column.name))[:6]
            if column.kind != "string"
            else []
        )
        return table.with_cells(column.name, [random.choice(cells or column.values)] * len(table.rows))


_GROUP_FILLS: Final[Mapping[str, Callable[[Sequence[float]], object]]] = {
    "zeros": lambda cells: type(cells[0])(0), "high values": max, "nulls": lambda _: None,
}  # fmt: skip


def _add_fraction(cell: float, random: Random) -> float:
    return cell + random.choice((0, 0.25, 0.5, 0.7))


def _rescale(cell: float, random: Random) -> float:
    return cell * random.choice((1, 1, -1, 20))


def _sample(frame: Frame, columns: Sequence[str]) -> Variant:
    """A bounded number of rows that still has every category."""
    whole = Variant(frame, range(len(frame)))
    if len(frame) <= _MAX_ROWS:
        return whole
    rows = {*Random("sample").sample(whole.rows, _MAX_ROWS)}
    for name in columns:
        examples = {repr(cell): row for row, cell in enumerate(whole.cells(name))}
        rows.update(examples.values() if len(examples) <= 5 * _MAX_GROUPS else ())
    return whole.take(sorted(rows))
