"""A program's meaning, by itself: every constraint on every cell that could matter, and every sum.

Plain integers, no proof: the test oracle for what an honest witness satisfies and a wrong one does not.
Challenges are random, helpers are what their fractions say. Cells that no mask covers hold garbage, as
the blinding cells of a smaller table do on a larger grid; but the row below a table's last one is empty.
"""

from __future__ import annotations

import random
from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import Any

import numpy as np

from zkp_nb.circuits.programs.program import Program
from zkp_nb.table import Table, to_ints

R = 21888242871839275222246405745257275088548364400416034343698204186575808495617
LANES = 1024
TABLE_ROWS = 1 << 11
"""Of the smallest range table."""

Place = tuple[int, int]
Vector = np.ndarray[Any, Any]
"""Python integers, one for each place of a model."""


def check(program: Program, tables: Mapping[str, Table], aux: Sequence[Any], seed: int = 0) -> list[str]:
    """What the program refuses; nothing where it holds.

    Args:
        aux: the aux columns, vectors of cells or lists of integers.
    """
    return _Model(program.document(), tables, aux, random.Random(seed)).violations()


class _Model:
    def __init__(
        self,
        program: dict[str, Any],
        tables: Mapping[str, Table],
        aux: Sequence[Any],
        rng: random.Random,
    ) -> None:
        self.program = program
        self.depth = program["depth"]
        self.challenges = [rng.randrange(R) for _ in program["challenges"]]
        assert len(aux) == len(program["aux"])
        self.committed = [
            self._placed(c, _column(tables[c["dataset"]], c["column"], c["part"]))
            for c in program["commitments"]
        ]
        self.aux = [
            self._placed(extent, cells, _large(extent) and extent["label"] != "range/pool")
            for extent, cells in zip(program["aux"], aux, strict=True)
        ]
        self.places = sorted(self._places())
        outside = {self._some_place(rng) for _ in range(20)}
        confined = self._confined()
        free = [each for number, each in enumerate(program["aux"]) if number not in confined]
        others = [cells for number, cells in enumerate(self.aux) if number not in confined]
        for extent, cells in [
            *zip(program["commitments"], self.committed, strict=True),
            *zip(free, others, strict=True),
        ]:
            with_row_below = {**extent, "rows": extent["rows"] + 1}
            for place in outside - set(cells):
                if _row(with_row_below, place) is None:
                    cells[place] = rng.randrange(R)
        self.places += sorted(outside - set(self.places))

    def _confined(self) -> set[int]:
        """Aux columns that a constraint (1 - mask) * column says to be 0 beyond their rows."""
        nodes = self.program["nodes"]
        found = set()
        for kind, *args in (nodes[number] for number in self.program["constraints"]):
            if kind == "*" and nodes[args[0]][0] == "-" and nodes[args[1]][0] == "aux":
                _, one, mask = nodes[args[0]]
                if nodes[one] == ["c", "1"] and nodes[mask][0] == "pub":
                    found.add(nodes[args[1]][1])
        return found

    def _placed(self, extent: Mapping[str, int], cells: Any, sparse: bool = False) -> dict[Place, int]:
        """Cells by their places; where `sparse`, those that are not 0."""
        assert len(cells) == extent["rows"]
        data = extent["depth"] - 3
        if isinstance(cells, list):
            rows = [row for row, cell in enumerate(cells) if cell or not sparse]
            values = [cells[row] for row in rows]
        else:
            used = np.nonzero(cells.any(axis=1) if cells.ndim == 2 else cells)[0] if sparse else None
            rows = range(len(cells)) if used is None else used.tolist()
            values = _ints(cells if used is None else cells[used])
        return {(row % data, row // data): cell % R for row, cell in zip(rows, values, strict=True)}

    def _places(self) -> set[Place]:
        places: set[Place] = set()
        # Entries of the range table that nobody looks up add nothing.
        for cells in (*self.aux, *self.committed):
            places.update(cells)
        return places

    def _some_place(self, rng: random.Random) -> Place:
        return rng.randrange(self.depth - 3), rng.choice((0, 1, LANES - 1, rng.randrange(LANES)))

    def violations(self) -> list[str]:
        """What is refused, place by place, and then the sums that differ."""
        undefined: dict[int, str] = {}
        values = self._evaluate(undefined)
        found = {at: [fault] for at, fault in undefined.items()}
        for number, node in enumerate(self.program["constraints"]):
            for at in np.flatnonzero(self._vector(values[node])).tolist():
                if at not in undefined:
                    found.setdefault(at, []).append(f"constraint {number} at {self.places[at]}")
        faults = [fault for at in sorted(found) for fault in found[at]]
        for number, each in enumerate(self.program["sums"]):
            terms = self._public(each["mask"]) * values[each["expr"]]
            terms[list(undefined)] = 0
            if (terms.sum() - values[each["value"]]) % R:
                faults.append(f"sum {number}")
        return faults

    def _evaluate(self, undefined: dict[int, str]) -> list[Any]:
        """The value of every node: an integer for a scalar, else a vector with one integer per place.

        Args:
            undefined: receives the indices of the places at which a helper would divide by zero.
        """
        values: list[Any] = []
        for kind, *args in self.program["nodes"]:
            if kind == "*":
                value = values[args[0]] * values[args[1]]
            elif kind == "+":
                value = values[args[0]] + values[args[1]]
            elif kind == "-":
                value = values[args[0]] - values[args[1]]
            elif kind == "c":
                value = int(args[0])
            elif kind == "ch":
                value = self.challenges[args[0]]
            elif kind == "inv":
                value = pow(values[args[0]], -1, R)
            elif kind == "fractions":
                gamma, alpha, delta = (values[arg] for arg in args[:3])
                inverses = _inverses([gamma + _at(bottom, alpha) for _, bottom in args[3]])
                value = sum(_at(top, delta) * each for (top, _), each in zip(args[3], inverses, strict=True))
            elif kind == "op":
                terms = self.program["operands"][args[0]]["terms"]
                value = sum(self._cells(self.committed[at]) * values[scalar] for scalar, at in terms)
            elif kind == "aux":
                value = self._cells(self.aux[args[0]])
            elif kind == "pub":
                value = self._public(args[0])
            else:
                value = self._helper(args[0], values, undefined)
            values.append(value % R)
        return values

    def _helper(self, number: int, values: Sequence[Any], undefined: dict[int, str]) -> Vector:
        """The sum of a helper's fractions, which may only name earlier nodes; 0 / 0 adds nothing."""
        total, below = self._vector(0), self._vector(1)
        for nodes in self.program["helpers"][number]["fractions"]:
            top, bottom = (self._vector(values[node]) for node in nodes)
            for at in np.flatnonzero(top).tolist():
                if bottom[at]:
                    total[at] = (total[at] * bottom[at] + top[at] * below[at]) % R
                    below[at] = below[at] * bottom[at] % R
                else:
                    undefined.setdefault(at, f"no helper {number} at {self.places[at]}")
        return total * np.array(_inverses(below.tolist()), object)

    def _public(self, number: int) -> Vector:
        public = self.program["public"][number]
        rows = [_row(public, place) for place in self.places]
        if public["kind"] == "mask":
            return np.array([int(row is not None) for row in rows], object)
        if public["kind"] == "powers":
            kind, number = self.program["nodes"][public["base"]]
            base = {"c": int, "ch": self.challenges.__getitem__}[kind](number)
            return np.array([0 if row is None else pow(base, row, R) for row in rows], object)
        return np.array([row or 0 for row in rows], object)

    def _cells(self, column: Mapping[Place, int]) -> Vector:
        return np.array([column.get(place, 0) for place in self.places], object)

    def _vector(self, value: int | Vector) -> Vector:
        return value if isinstance(value, np.ndarray) else np.full(len(self.places), value, object)


def _inverses(values: Sequence[int]) -> list[int]:
    """The inverse of each value modulo R, with one inversion for all (Montgomery's trick)."""
    products = list(accumulate(values, lambda product, value: product * value % R, initial=1))
    inverse, inverses = pow(products.pop(), -1, R), []
    for product, value in zip(reversed(products), reversed(values), strict=True):
        inverses.append(inverse * product % R)
        inverse = inverse * value % R
    return inverses[::-1]


def _at(coefficients: Sequence[str], base: int) -> int:
    value = 0
    for each in reversed(coefficients):
        value = (value * base + int(each)) % R
    return value


def _large(extent: Mapping[str, int]) -> bool:
    """Whether it is a table of ranges, or as long as one."""
    return extent["rows"] >= TABLE_ROWS


def _row(extent: Mapping[str, int], place: Place) -> int | None:
    """The row of a table at a place, None where it has none."""
    position, lane = place
    data = extent["depth"] - 3
    row = lane * data + position
    return row if position < data and row < extent["rows"] else None


def _column(table: Table, number: int, part: str) -> np.ndarray[Any, Any]:
    return next(each.cells for each in table.columns[number].parts if each.label == part)


def _ints(cells: np.ndarray[Any, Any]) -> list[int]:
    return cells.tolist() if cells.ndim == 1 and cells.dtype.kind in "iu" else to_ints(cells)
