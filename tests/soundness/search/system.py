"""Programs as a system of equations over cells that change one at a time (docs/specification/programs.md).

Helpers are not cells here. Their fractions add up to the public ones exactly if the numerators of each denominator
cancel, so the system keeps a balance for each denominator. The range table cancels any balance of a value that it
holds, as a forger chooses its multiplicities. A sum with the powers of a challenge has a balance for each power.
"""

from __future__ import annotations

import random
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from zkp_nb.circuits.programs.program import Program
from zkp_nb.formats.cells.encoding import FIELD_MODULUS as R

RANGE_TABLE = "range/multiplicity"

Key = tuple[Any, ...]
"""A column: (dataset, column, part) if it is committed, ("aux", program, number) otherwise."""

Cells = dict[Key, list[int]]


@lru_cache(maxsize=1 << 14)
def inverse(value: int) -> int:
    return pow(value, -1, R)


class Row(NamedTuple):
    """The values of a program's expressions in one row."""

    constraints: tuple[int, ...]
    numerators: tuple[int, ...]
    denominators: tuple[int, ...]
    terms: tuple[int, ...]


class Equations:
    """One program at random challenges, compiled to a Python function of a row.

    Attributes:
        reads: for each field of `Row`, the columns below each of its expressions.
        challenged: for each field of `Row`, whether each of its expressions depends on a challenge.
        lookups: the fractions that look up a value in the range table.
        public: the numerator of each public denominator.
        totals: what the sums must be.
    """

    def __init__(self, program: Program, number: int, rng: random.Random) -> None:
        self._document = document = program.document()
        self._nodes = document["nodes"]
        self._challenges = [rng.randrange(R) for _ in document["challenges"]]
        self._committed = [tuple(each) for each in program.commitments]
        self.aux = {
            ("aux", number, at): each for at, each in enumerate(program.aux) if each.label != RANGE_TABLE
        }
        self.columns: list[Key] = [*self._committed, *self.aux]
        self.rows = max(each.rows for each in (*program.extents, *(aux.extent for aux in self.aux.values())))
        depths = {each.depth for each in (*program.extents, *(aux.extent for aux in program.aux))}
        assert depths == {program.depth}, "rows of one number lie in one cell"
        table = next((each.extent.rows for each in program.aux if each.label == RANGE_TABLE), 0)
        self.limb_bits, self._table = table.bit_length() - 1, table
        self._gamma = self._challenges[program.challenges.index("range/gamma")] if table else 0

        multiset = [at for at, each in enumerate(document["helpers"]) if each["label"].startswith("helper/")]
        fractions = [self._simple(*each) for at in multiset for each in document["helpers"][at]["fractions"]]
        weighted = {
            at: found
            for at, each in enumerate(document["sums"])
            if (found := self._weighted(each["expr"]) or self._by_power(each["expr"], rng))
        }
        fractions += [fraction for found in weighted.values() for fraction in found]
        self._scalars: dict[int, int] = {}
        self._below: list[frozenset[Any]] = []
        for at, node in enumerate(self._nodes):
            self._analyse(at, node, number)
        fractions = [each for each in fractions if ("aux", number, len(self.aux)) not in self._below[each[0]]]
        sums, self.public = [each for at, each in enumerate(document["sums"]) if at not in weighted], {}
        assert all(self._scalars[document["sums"][at]["value"]] == 0 for at in weighted)
        if multiset:
            *sums, balance = sums
            assert self._below[balance["expr"]] == {("h", at) for at in multiset}
            self._expand(balance["value"], 1)
        self.totals = [self._scalars[each["value"]] for each in sums]
        # A constraint with a helper defines that helper.
        constraints = [
            at for at in document["constraints"] if all(each[0] != "h" for each in self._below[at])
        ]
        roots = [
            constraints,
            [n for n, _ in fractions],
            [d for _, d in fractions],
            [each["expr"] for each in sums],
        ]
        self.reads = Row(*([self._below[at].intersection(self.columns) for at in each] for each in roots))
        self.challenged = Row(
            *([any(leaf[0] == "ch" for leaf in self._below[at]) for at in each] for each in roots)
        )
        gamma = ("ch", program.challenges.index("range/gamma")) if table else None
        self.lookups = {
            at for at, (_, denominator) in enumerate(fractions) if gamma in self._below[denominator]
        }
        self.row = self._compile(roots, [each["mask"] for each in sums])

    def looked_up(self, denominator: int) -> int:
        """The value that a denominator looks up in the range table."""
        return (denominator - self._gamma) % R

    def in_table(self, denominator: int) -> bool:
        return self.looked_up(denominator) < self._table

    def _simple(self, numerator: int, denominator: int) -> tuple[int, int]:
        """n / (a b) as (n / b) / a, as it cancels against other fractions over a."""
        kind, *factors = self._nodes[denominator]
        if kind != "*":
            return numerator, denominator
        self._nodes += [["inv", factors[1]], ["*", numerator, len(self._nodes)]]
        return len(self._nodes) - 1, factors[0]

    def _weighted(self, at: int) -> list[tuple[int, int]]:
        """A sum of weight helpers times amounts, as fractions with the amounts in their numerators; else nothing."""
        kind, *args = self._nodes[at]
        if kind == "+":
            left, right = map(self._weighted, args)
            assert bool(left) == bool(right)
            return left + right
        if kind == "h" and (helper := self._document["helpers"][args[0]])["label"].startswith("weight/"):
            return [tuple(each) for each in helper["fractions"]]
        for factor, amount in (args, args[::-1]) if kind == "*" else ():
            if self._nodes[factor][0] == "h" and (found := self._weighted(factor)):
                ((numerator, denominator),) = found
                self._nodes.append(["*", numerator, amount])
                return [(len(self._nodes) - 1, denominator)]
        return []

    def _by_power(self, at: int, rng: random.Random) -> list[tuple[int, int]]:
        """The sum of a shift, as fractions with one denominator for each power of `rho`; else nothing.

        Row `i` adds `rho^i (a + b rho)`. A repair can cancel one power at a time, but not the whole sum.
        """
        if "shift/rho" not in self._document["challenges"]:
            return []
        rho = ["ch", self._document["challenges"].index("shift/rho")]
        at_zero, at_one = (self._substitute(at, rho, value) for value in (0, 1))
        if at_zero == at:
            return []
        self._document["public"].append({"kind": "index", "rows": R})
        row = self._add_node("pub", len(self._document["public"]) - 1)
        power = self._add_node("+", row, self._add_node("c", rng.randrange(R)))
        next_power = self._add_node("+", power, self._add_node("c", 1))
        return [(at_zero, power), (self._add_node("-", at_one, at_zero), next_power)]

    def _substitute(self, at: int, rho: list[Any], value: int) -> int:
        """The node with a value for the challenge, and masks for the columns of its powers."""
        kind, *args = node = self._nodes[at]
        public = self._document["public"]
        if node == rho:
            return self._add_node("c", value)
        if kind == "pub" and "base" in public[args[0]] and self._nodes[public[args[0]]["base"]] == rho:
            public.append({"kind": "mask", "rows": public[args[0]]["rows"]})
            return self._add_node("pub", len(public) - 1)
        if kind not in ("+", "-", "*"):
            return at
        operands = [self._substitute(arg, rho, value) for arg in args]
        return at if operands == args else self._add_node(kind, *operands)

    def _add_node(self, *node: Any) -> int:
        self._nodes.append([*node])
        return len(self._nodes) - 1

    def _analyse(self, at: int, node: list[Any], number: int) -> None:
        """Finds what lies below a node, and its value if it is a scalar."""
        kind, *args = node
        scalars = self._scalars
        if kind == "op":
            terms = self._document["operands"][args[0]]["terms"]
            below = {self._committed[column] for _, column in terms}.union(
                *(self._below[each] for each, _ in terms)
            )
        elif kind in ("aux", "h", "pub", "ch", "c"):
            below = set() if kind == "c" else {(kind, number, *args) if kind == "aux" else (kind, *args)}
            if kind == "pub" and "base" in self._document["public"][args[0]]:
                below.add(
                    ("ch", "base")
                )  # That of a shuffle is hashed from the cells, so no forger knows it.
            if kind in ("c", "ch"):
                scalars[at] = int(args[0]) % R if kind == "c" else self._challenges[args[0]]
        else:
            below = set().union(*(self._below[each] for each in args[:3]))
            if kind == "inv" and args[0] in scalars:
                scalars[at] = inverse(scalars[args[0]])
            elif kind != "fractions" and all(each in scalars for each in args):
                a, b = (scalars[each] for each in args)
                scalars[at] = (a + b if kind == "+" else a - b if kind == "-" else a * b) % R
        self._below.append(frozenset(below))

    def _expand(self, at: int, factor: int) -> None:
        """Takes a public sum of fractions apart."""
        kind, *args = self._nodes[at]
        if kind in ("+", "-"):
            self._expand(args[0], factor)
            self._expand(args[1], factor if kind == "+" else -factor)
        elif kind == "*":
            inner, outer = sorted(args, key=lambda each: self._nodes[each][0] not in ("inv", "fractions"))
            self._expand(inner, factor * self._scalars[outer])
        elif kind == "inv":
            _add(self.public, self._scalars[args[0]], factor)
        elif kind == "fractions":
            gamma, alpha, delta = (self._scalars[each] for each in args[:3])
            for top, bottom in args[3]:
                _add(self.public, (gamma + _horner(bottom, alpha)) % R, factor * _horner(top, delta))
        else:
            assert self._scalars[at] == 0

    def _compile(self, roots: list[list[int]], masks: list[int]) -> Any:
        """A function of the columns and a row number. The search spends its time here, so it is not interpreted."""
        document, lines, names = self._document, [], {}

        def public(number: int) -> str:
            each = document["public"][number]
            cell = {"mask": "1", "index": "i"}.get(each["kind"]) or f"pow({name(each['base'])}, i, R)"
            return f"({cell} if i < {each['rows']} else 0)"

        def name(at: int) -> str:
            if at in self._scalars:
                return str(self._scalars[at])
            if at not in names:
                kind, *args = self._nodes[at]
                if kind == "op":
                    terms = document["operands"][args[0]]["terms"]
                    text = (
                        f"({' + '.join(f'{name(scalar)} * c[{column}][i]' for scalar, column in terms)}) % R"
                    )
                elif kind == "aux":
                    text = f"c[{len(self._committed) + args[0]}][i]"
                elif kind == "pub":
                    text = public(args[0])
                elif kind == "inv":
                    text = f"inverse({name(args[0])} % R)"
                elif kind == "h":
                    fractions = document["helpers"][args[0]]["fractions"]
                    text = " + ".join(f"{name(n)} * inverse({name(d)} % R)" for n, d in fractions)
                else:
                    text = f"{name(args[0])} {kind} {name(args[1])}{' % R' * (kind == '*')}"
                names[at] = f"n{at}"
                lines.append(f"n{at} = {text}")
            return names[at]

        fields = [[f"{name(at)} % R," for at in each] for each in roots]
        fields[3] = [f"{public(mask)} * {term}" for mask, term in zip(masks, fields[3], strict=True)]
        result = ", ".join(f"({' '.join(each)})" for each in fields)
        scope = {"R": R, "Row": Row, "inverse": inverse}
        exec("\n    ".join(["def row(c, i):", *lines, f"return Row({result})"]), scope)  # noqa: S102
        return scope["row"]


class Violation(NamedTuple):
    """A constraint in a row, the balance of a denominator, or a sum."""

    kind: str
    program: int
    which: int
    row: int = 0


class System:
    """The programs of one statement over shared cells, and all that they violate.

    Args:
        cells: every column that a program reads, all of one length and longer than any table: a forger also chooses
            the cells beyond the last row. The system changes them in place.

    Attributes:
        violations: by how much each is off.
    """

    def __init__(self, programs: Sequence[Equations], cells: Cells) -> None:
        self.programs, self.cells = programs, cells
        self.height = len(next(iter(cells.values())))
        self.violations: dict[Violation, int] = {}
        self.rows: list[list[Row]] = []
        self._columns = [[cells[key] for key in each.columns] for each in programs]
        self._readers = {
            key: [at for at, each in enumerate(programs) if key in each.columns] for key in cells
        }
        self._journal: list[tuple[int, list[tuple[Key, int]], list[tuple[int, Row]]]] = []
        for at, program in enumerate(programs):
            for denominator, numerator in program.public.items():
                _add(self.violations, Violation("balance", at, denominator), -numerator)
            for which, total in enumerate(program.totals):
                _add(self.violations, Violation("sum", at, which), -total)
            empty = Row(*((0,) * len(each) for each in program.reads))
            self.rows.append([empty] * self.height)
            for row in range(self.height):
                self._replace(at, row, self.evaluate(at, row))

    def evaluate(self, program: int, row: int) -> Row:
        return self.programs[program].row(self._columns[program], row)

    def write(self, row: int, values: Iterable[tuple[Key, int]]) -> None:
        """Changes cells of one row, as one step of `undo`."""
        before, readers = [], set()
        for key, value in values:
            before.append((key, self.cells[key][row]))
            self.cells[key][row] = value % R
            readers.update(self._readers[key])
        self._journal.append((row, before, [(at, self.rows[at][row]) for at in readers]))
        for at in readers:
            self._replace(at, row, self.evaluate(at, row))

    def undo(self) -> None:
        row, cells, rows = self._journal.pop()
        for key, value in reversed(cells):
            self.cells[key][row] = value
        for at, values in rows:
            self._replace(at, row, values)

    def reset(self) -> None:
        while self._journal:
            self.undo()

    def holders(self, program: int, denominator: int) -> Iterator[tuple[int, int]]:
        """Row and fraction of each place where the denominator occurs."""
        for row, values in enumerate(self.rows[program]):
            if denominator in values.denominators:
                yield from ((row, at) for at, each in enumerate(values.denominators) if each == denominator)

    def _replace(self, at: int, row: int, new: Row) -> None:
        old, program, violations = self.rows[at][row], self.programs[at], self.violations
        self.rows[at][row] = new
        if old.constraints != new.constraints:
            for which, (a, b) in enumerate(zip(old.constraints, new.constraints, strict=True)):
                if a != b:
                    _add(violations, Violation("constraint", at, which, row), b - a)
        for n, d, m, e in zip(
            old.numerators, old.denominators, new.numerators, new.denominators, strict=True
        ):
            if n != m or d != e:
                if n and not program.in_table(d):
                    _add(violations, Violation("balance", at, d), -n)
                if m and not program.in_table(e):
                    _add(violations, Violation("balance", at, e), m)
        for which, (a, b) in enumerate(zip(old.terms, new.terms, strict=True)):
            if a != b:
                _add(violations, Violation("sum", at, which), b - a)


def _add(amounts: dict[Any, int], key: Any, amount: int) -> None:
    """Keeps only amounts that are not zero."""
    if total := (amounts.pop(key, 0) + amount) % R:
        amounts[key] = total


def _horner(coefficients: Sequence[str], base: int) -> int:
    value = 0
    for each in reversed(coefficients):
        value = (value * base + int(each)) % R
    return value
