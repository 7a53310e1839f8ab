"""Programs written by hand, in the JSON form of programs.md."""

from __future__ import annotations

from typing import Any

FIELDS = (
    "commitments",
    "public",
    "challenges",
    "nodes",
    "operands",
    "aux",
    "helpers",
    "constraints",
    "sums",
)


class Builder:
    """Collects the fields of a program; expressions are the numbers of their nodes."""

    def __init__(self, depth: int) -> None:
        self.depth = depth
        self.fields: dict[str, list[Any]] = {name: [] for name in FIELDS}

    def _add(self, name: str, item: Any) -> int:
        self.fields[name].append(item)
        return len(self.fields[name]) - 1

    def node(self, *parts: Any) -> int:
        return self._add("nodes", list(parts))

    def constant(self, value: int) -> int:
        return self.node("c", str(value))

    def challenge(self, label: str) -> int:
        return self.node("ch", self._add("challenges", label))

    def commitment(self, dataset: str, column: int, depth: int, rows: int, part: str = "value") -> int:
        entry = {"dataset": dataset, "column": column, "part": part, "depth": depth, "rows": rows}
        return self._add("commitments", entry)

    def operand(self, *terms: tuple[int, int]) -> int:
        return self.node("op", self._add("operands", {"label": "operand", "terms": [list(t) for t in terms]}))

    def table(self, dataset: str, depth: int, rows: int) -> int:
        """An operand that is one committed column."""
        return self.operand((self.constant(1), self.commitment(dataset, 0, depth, rows)))

    def aux(self, depth: int, rows: int) -> int:
        return self.node("aux", self._add("aux", {"label": "aux", "depth": depth, "rows": rows}))

    def helper(self, *fractions: tuple[int, int]) -> int:
        entry = {"label": "helper", "fractions": [list(f) for f in fractions]}
        return self.node("h", self._add("helpers", entry))

    def public(self, kind: str, depth: int, rows: int) -> int:
        return self.node("pub", self._add("public", {"kind": kind, "depth": depth, "rows": rows}))

    def plus(self, a: int, b: int) -> int:
        return self.node("+", a, b)

    def minus(self, a: int, b: int) -> int:
        return self.node("-", a, b)

    def times(self, a: int, *rest: int) -> int:
        for b in rest:
            a = self.node("*", a, b)
        return a

    def zero(self, expr: int) -> None:
        self.fields["constraints"].append(expr)

    def sum(self, mask: int, expr: int, value: int) -> None:
        """`mask` is the node of a public column."""
        number = self.fields["nodes"][mask][1]
        self.fields["sums"].append({"mask": number, "expr": expr, "value": value})

    def mask(self, depth: int, rows: int) -> int:
        return self.public("mask", depth, rows)

    def powers(self, base: int, depth: int, rows: int) -> int:
        column = {"kind": "powers", "depth": depth, "rows": rows, "base": base}
        return self.node("pub", self._add("public", column))

    def sel(self) -> int:
        """The mask of all data cells in the lanes of what is listed so far."""
        listed = [item for name in ("commitments", "public", "aux") for item in self.fields[name]]
        lanes = 4
        while any(lanes * (item["depth"] - 3) < item["rows"] for item in listed):
            lanes *= 2
        return self.mask(self.depth, (self.depth - 3) * lanes)

    def family(self, gamma: int, *sides: tuple[int, int]) -> int:
        """A helper for the fractions `numerator / (gamma + value)`, and its constraint."""
        return self.fractions(*((numerator, self.plus(gamma, value)) for numerator, value in sides))

    def fractions(self, *pairs: tuple[int, int]) -> int:
        """A helper for the fractions `numerator / denominator`, and its constraint."""
        h = self.helper(*pairs)
        right = self.constant(0)
        for i, (numerator, _) in enumerate(pairs):
            others = [below for k, (_, below) in enumerate(pairs) if k != i]
            right = self.plus(right, self.times(numerator, *others))
        self.zero(self.minus(self.times(h, *(below for _, below in pairs)), right))
        return h

    def open(self, column: int) -> None:
        """Has the column's value sent: it is multiplied by itself, in a constraint that says nothing."""
        self.zero(self.minus(self.times(column, column), self.times(column, column)))

    def negative(self, a: int) -> int:
        return self.minus(self.constant(0), a)

    def build(self) -> dict[str, Any]:
        return {"version": 1, "depth": self.depth, **self.fields}


def column_sum(
    depth: int, rows: int, total: int, *, table_depth: int | None = None, opened: bool = False
) -> dict[str, Any]:
    """The sum of one column, which is linear or `opened`."""
    b = Builder(depth)
    own = table_depth or depth
    values = b.table("t", own, rows)
    b.sum(b.mask(own, rows), values, b.constant(total))
    if opened:
        b.open(values)
    return b.build()


def equal_columns(depth: int, rows: int) -> dict[str, Any]:
    """Two committed columns are the same, cell by cell."""
    b = Builder(depth)
    left, right = b.table("s", depth, rows), b.table("t", depth, rows)
    b.zero(b.times(b.mask(depth, rows), b.minus(left, right)))
    return b.build()


def shuffle(depth: int, rows: tuple[int, int], *, tables: tuple[int, int] | None = None) -> dict[str, Any]:
    """Two committed columns hold the same multiset, the tables perhaps of different depth."""
    b = Builder(depth)
    depths = tables or (depth, depth)
    left, right = b.table("s", depths[0], rows[0]), b.table("t", depths[1], rows[1])
    gamma = b.challenge("gamma")
    left_mask, right_mask = b.mask(depths[0], rows[0]), b.mask(depths[1], rows[1])
    h = b.family(gamma, (left_mask, left), (b.negative(right_mask), right))
    b.sum(b.sel(), h, b.constant(0))
    return b.build()
