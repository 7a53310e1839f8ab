"""A true statement about small tables, and whether it is still true when their cells are changed.

The judge of truth is the claim's own check of the data, which uses NumPy and no program. Cells outside their types
have no meaning, so a statement about them counts as true only if it holds whatever values they stand for. That is so
for a column that is only copied, and not for one that is compared or computed with.
"""

from __future__ import annotations

import copy
import hashlib
from collections.abc import Iterator, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import Any

import numpy as np

from tests.circuits.statements.frames import committed
from tests.compatibility.examples import Frames
from zkp_nb.circuits.facts.types import ColumnTypes
from zkp_nb.circuits.kinds import OPERATION_MODULE_OF
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.columns import Part
from zkp_nb.formats.cells.encoding import float_codes, float_values, ints_to_field_bytes, to_signed
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.table import Column, ColumnType, Table, to_ints

from .sentences import WEAKER_THAN_CLAIMED
from .system import Cells, R

Value = tuple[int, ...]
"""The cells of one row of a column: one for each part, and then its null flag."""


class Target:
    """The statement of an example, with its tables.

    Attributes:
        subjects: the tables that the statement names, by id.
        honest: their cells.
        is_true: whether the statement is true of these cells. A search may also start from a near miss.
    """

    is_true = True
    _redeclared = False

    def __init__(self, frames: Frames) -> None:
        def commit(frame: Any, name: str) -> BoundTable:
            return committed(frame, name, widths=frames.widths(frame))

        self._claims = frames.claims
        self._parents = [] if frames.parent is None else [commit(frames.parent, "parent")]
        self._others = {id(each): commit(each, f"other {at}") for at, each in enumerate(frames.others)}
        self._child = commit(frames.child, "child")
        self.statement, witnesses = self._state({})
        named = {*self.statement.inputs, *self.statement.outputs, *self.statement.witnesses}
        everything = [*self._parents, *self._others.values(), self._child, *witnesses]
        self._hold({each.dataset_id: each for each in everything if each.dataset_id in named})

    def _hold(self, subjects: dict[str, BoundTable]) -> None:
        self.subjects = subjects
        self.records = {name: each.record for name, each in subjects.items()}
        self.honest: Cells = {
            (name, at, part.label): [cell % R for cell in to_ints(part.cells)]
            for name, at, column in self.columns(list(subjects))
            for part in column.parts
        }

    def with_table(self, dataset: str, table: Table) -> Target:
        """The same statement, where one of its tables was committed in another shape."""
        other = copy.copy(self)
        record = committed(table, self.records[dataset].name).record
        other._redeclared = self._redeclared or dataset in self.visible
        other._hold(self.subjects | {dataset: BoundTable(dataset, record, table)})
        return other

    def columns(self, datasets: Sequence[str]) -> list[tuple[str, int, Column]]:
        """Dataset, number and honest data of each of their columns."""
        return [(name, *each) for name in datasets for each in enumerate(self.subjects[name].table.columns)]

    @property
    def visible(self) -> list[str]:
        """The tables that the sentence is about: all but the witness tables."""
        return [name for name in self.subjects if name not in self.statement.witnesses]

    def tables(self, cells: Cells) -> dict[str, Table]:
        """The tables with these cells, whether or not they are of their types."""
        tables = {}
        for name, subject in self.subjects.items():
            rows, columns = subject.table.n_rows, []
            for at, column in enumerate(subject.table.columns):
                parts = [
                    part
                    if (new := cells[name, at, part.label][:rows]) == self.honest[name, at, part.label]
                    else Part(part.label, vector(new, part.cells))
                    for part in column.parts
                ]
                columns.append(column if parts == list(column.parts) else replace(column, parts=tuple(parts)))
            tables[name] = Table(rows, tuple(columns))
        return tables

    def ill_typed(self, cells: Cells) -> list[tuple[str, int, int]]:
        """Dataset, column and row of each value of a visible table that is not of its type."""
        return [
            (name, at, row)
            for name, at, column in self.columns(self.visible)
            for row in range(self.records[name].n_rows)
            if not is_well_typed(column, read(cells, name, at, column, row))
        ]

    def holes(self, cells: Cells) -> set[str]:
        """In which ways values of visible tables are not of their types."""
        found = set()
        for name, at, row in self.ill_typed(cells):
            *data, null = read(cells, name, at, self.subjects[name].table.columns[at], row)
            if null:
                found.add("behind a null" if null == 1 else "null flag")
            else:
                found.add("outside its type" if abs(to_signed(data[0])) < 2**200 else "fraction")
        return found

    def why_false(self, statement: Statement, cells: Cells) -> str:
        """Why the statement, which may have other results, is false of these cells; empty if it is true."""
        cells = self._with_real_hashes(cells)
        return self._with_room_for_copies(cells)._first_false(statement, cells)

    def _with_room_for_copies(self, cells: Cells) -> Target:
        """A number that a column is too narrow for means itself if it is well typed in a table that it is copied from
        or to. Such columns are widened.
        """
        target = self
        for name, at, row in self.ill_typed(cells):
            table = target.subjects[name].table
            column, columns = table.columns[at], list(table.columns)
            value = read(cells, name, at, column, row)
            for other, number, theirs in self.columns([each for each in self.visible if each != name]):
                values = (
                    read(cells, other, number, theirs, each) for each in range(self.records[other].n_rows)
                )
                if column.type.bits and theirs.type.bits and is_well_typed(theirs, value) and value in values:
                    bits = 128 if column.type.wide or theirs.type.wide else 64
                    numbers = to_ints(column.data[0])
                    data = ints_to_field_bytes(numbers) if bits == 128 else np.array(numbers)
                    type_ = (
                        ColumnType.decimal(column.type.scale or 0, bits)
                        if bits == 128
                        else column.type.with_bits(64, signed=True)
                    )
                    columns[at] = Column.of(column.name, type_, [data], column.null)
                    target = target.with_table(name, Table(table.n_rows, tuple(columns)))
        # A widened column may in turn hold a number that another is too narrow for.
        return target._with_room_for_copies(cells) if target.records != self.records else self

    def _first_false(self, statement: Statement, cells: Cells) -> str:
        for reading in self._readings(cells):
            if judge := WEAKER_THAN_CLAIMED.get(statement.kind):
                if not judge(statement, *(self._rows(reading, each) for each in self.visible)):
                    return "The rows are not as the sentence says."
                continue
            try:
                truth, _ = self._state(self.tables(reading))
            except StatementError as error:
                # The prover refuses some declared types without looking at the cells, which says nothing of them.
                return error.what if isinstance(error, StatementFalse) or not self._redeclared else ""
            parameters = [[part["parameters"] for part in _meaning(each)] for each in (truth, statement)]
            if self._redeclared and parameters[0] != parameters[1]:
                return ""  # The prover took them from the other types, so it judged another statement.
            if _meaning(truth) != _meaning(statement):
                return f"The true statement is {_meaning(truth)}, not {_meaning(statement)}."
        return ""

    def _rows(self, cells: Cells, dataset: str) -> list[dict[str, Any]]:
        """The rows of a table of numbers, with None for null."""

        def value(at: int, column: Column, row: int) -> Fraction | None:
            cell, null = read(cells, dataset, at, column, row)
            return None if null else Fraction(to_signed(cell), 10 ** (column.type.scale or 0))

        columns = self.columns([dataset])
        rows = range(self.records[dataset].n_rows)
        return [{column.name: value(at, column, row) for _, at, column in columns} for row in rows]

    def _with_real_hashes(self, cells: Cells) -> Cells:
        """Any pair of cells stands for a string of its own; the prover's code takes only those as wide as a hash."""

        def narrowed(cell: int, size: int) -> int:
            return cell if cell < 256**size else int.from_bytes(hashlib.sha256(b"%d" % cell).digest()[:size])

        sizes = {"head": 8, "tail": 23, "word0": 31, "word1": 31}
        return {
            key: [narrowed(cell, sizes[key[2]]) for cell in cells[key]] if key[2] in sizes else cells[key]
            for key in self.honest
        }

    def _readings(self, cells: Cells) -> Iterator[Cells]:
        """The cells, with values of their types for those that are not; equal values stay equal."""
        places: dict[Value, list[tuple[str, int, Column, int]]] = {}
        for name, at, row in self.ill_typed(cells):
            column = self.subjects[name].table.columns[at]
            places.setdefault(read(cells, name, at, column, row), []).append((name, at, column, row))
        choices = {value: self._stand_ins(value, where) for value, where in places.items()}
        for turn in range(max(map(len, choices.values()), default=1)):
            reading = {key: list(column) for key, column in cells.items()}
            for value, where in places.items():
                chosen = choices[value][turn % len(choices[value])]
                for name, at, column, row in where:
                    for part, cell in zip(column.parts, chosen, strict=False):
                        reading[name, at, part.label][row] = cell
            yield reading

    def _stand_ins(self, value: Value, where: list[tuple[str, int, Column, int]]) -> list[Value]:
        """What a value may stand for: a null if its flag is 1, a value if it is 0, and otherwise either."""
        name, at, column, _ = where[0]
        null = (0,) * (len(value) - 1) + (1,)
        if value[-1] == 1:
            return [null]
        present = [read(self.honest, name, at, column, row) for row in range(self.records[name].n_rows)]
        present = sorted({each for each in (*present, (*null[:-1], 0)) if not each[-1]})
        fitting = [each for each in present if all(is_well_typed(place[2], each) for place in where)]
        return [*fitting[:1], *fitting[1:][-2:], *([null] if value[-1] else [])]

    def _state(self, tables: dict[str, Table]) -> tuple[Statement, list[BoundTable]]:
        """What an honest prover states of the tables, and its witness tables."""
        witnesses = []

        def now(subject: BoundTable) -> BoundTable:
            name = subject.dataset_id
            return BoundTable(name, self.records[name], tables[name]) if name in tables else subject

        def commit(table: Table, name: str) -> BoundTable:
            witnesses.append(committed(table, name))
            return witnesses[-1]

        subject = replace(
            now(self._child),
            parents=tuple(map(now, self._parents)),
            resolve=lambda frame: now(self._others[id(frame)]),
            commit=commit,
        )
        return conjunction([claim.state(subject) for claim in self._claims]), witnesses


class TypeTarget(Target):
    """A type proof, which is false exactly if a value is not of its type."""

    def __init__(self, table: Table, *, flags_only: bool = False) -> None:
        subject, names = committed(table), table.names
        self._hold({subject.dataset_id: subject})
        self.statement = ColumnTypes(
            inputs=(subject.dataset_id,),
            columns=() if flags_only else names,
            null_flags=names if flags_only else (),
        )

    def why_false(self, statement: Statement, cells: Cells) -> str:
        for name, at, row in self.ill_typed(cells):
            column = self.subjects[name].table.columns[at]
            if statement.columns or read(cells, name, at, column, row)[-1] > 1:
                return f"Row {row} of column {column.name} is not of its type."
        return ""


def read(cells: Cells, dataset: str, number: int, column: Column, row: int) -> Value:
    value = tuple(cells[dataset, number, part.label][row] for part in column.parts)
    return value if column.nullable else (*value, 0)


def is_well_typed(column: Column, value: Value) -> bool:
    """As docs/specification/type-safety.md defines it."""
    *data, null = value
    if null:
        return null == 1 and not any(data)
    if column.type.is_hashed:
        return True
    low, high = column.type.interval()
    if not low <= to_signed(data[0]) <= high:
        return False
    if column.type.kind == "float64":  # No table holds NaN or -0.0.
        number = float_values(np.array(data, np.uint64))
        return not np.isnan(number[0]) and float_codes(number)[0] == data[0]
    return True


def vector(cells: list[int], like: np.ndarray) -> np.ndarray:
    """In the type of another vector if they fit into it."""
    numbers = list(map(to_signed, cells))
    for dtype in () if like.ndim == 2 else (like.dtype, np.dtype(np.int64)):
        low, high = (0, 1) if dtype == np.bool_ else (np.iinfo(dtype).min, np.iinfo(dtype).max)
        if low <= min(numbers) and max(numbers) <= high:
            return np.array(numbers, dtype)
    return ints_to_field_bytes(numbers)


def _meaning(statement: Statement) -> list[dict[str, Any]]:
    """What a statement says of the visible tables."""
    documents = [part.document() for part in statement.parts]
    for part, each in zip(statement.parts, documents, strict=True):
        if each["kind"] == "plan" or (part.is_plan and each["kind"] in OPERATION_MODULE_OF):
            # These say how it is proven, and depend on the cells.
            proof = each["parameters"] if each["kind"] == "plan" else each["parameters"]["plan"]
            del proof["width"], proof["narrow"], proof["choices"]
    return [
        {"kind": each["kind"], "parameters": each["parameters"], "results": _unordered(each["results"])}
        for each in documents
    ]


def _unordered(results: dict[str, Any]) -> dict[str, Any]:
    """Groups say the same in any order."""
    return {
        name: sorted(value, key=repr)
        if isinstance(value, list) and all(isinstance(each, dict) for each in value)
        else value
        for name, value in results.items()
    }
