"""Programs: what prover and verifier agree on, as plain data (docs/specification/programs.md).

Prover and verifier each derive the program from a statement and the records of the datasets that it names; it
is never sent. It can be printed, compared and counted.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from hashlib import sha256
from itertools import chain, groupby
from typing import Any, Final, NamedTuple

from zkp_nb.circuits.programs.expr import Entry, Expr
from zkp_nb.errors import StatementError
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.srs import BLINDING

ELEMENTS: Final = 20
"""What the columns of a program may take of a proof: one for each, and one more for each that is opened."""

MAX_PROOF: Final = 32 * (ELEMENTS + 12)
"""Bytes of the largest proof of a program of version 1, which every statement of the catalogue keeps to: 1,024."""

MAX_LARGE_PROOF: Final = 16_384
"""The same for version 2, which differs in nothing else. It bounds a verifier's work."""

MAX_COLUMNS: Final = ELEMENTS // 2
"""For how many columns there is room in any case."""

MAX_DEGREE: Final = 15
"""Largest degree of a constraint."""

MAX_SUM_DEGREE: Final = 16


class ProgramTooLarge(StatementError):
    """A program does not fit into one proof."""


def proof_bytes(columns: int, opened: int) -> int:
    """The length of a proof with the given numbers of columns and of opened columns."""
    return 32 * (columns + opened + 12)


def element_budget(max_proof: int) -> int:
    """What the columns may take of a proof of that many bytes."""
    return max_proof // 32 - 12


def check_columns(columns: int, opened: int = 0, elements: int = ELEMENTS) -> None:
    """Refuses more columns than a proof has room for.

    Raises:
        ProgramTooLarge: there are more.
    """
    if columns + opened > elements:
        raise ProgramTooLarge(
            f"This statement needs {columns} columns; "
            f"a proof of {proof_bytes(elements, 0):,} bytes has no room for them.",
            todo="Claim it in two steps, or about fewer columns.",
        )


_ORDER: Final = ("op", "aux", "h")


def opened_columns(exprs: Iterable[Expr], known: Iterable[Expr] = ()) -> set[Expr]:
    """The columns of expressions whose values a proof holds; the others are linear (argument, section 4).

    From the last to the first, a column is linear where it is multiplied neither by itself nor by a linear one.

    Args:
        known: columns that are opened regardless of the expressions.
    """
    waiting = [expr for expr in exprs if expr.degree > 1]
    if not waiting:
        return set(known)
    graph = waiting[0].graph
    hidden = ~graph.public
    seen, products = set(waiting), set[tuple[int, int]]()
    while waiting:
        node = waiting.pop()
        if node.kind == "*":
            left, right = node.args
            products.add((left.below & hidden, right.below & hidden))
        for arg in node.args:
            if arg.degree > 1 and arg not in seen:
                seen.add(arg)
                waiting.append(arg)
    beside: dict[Expr, int] = {}
    for a, b in products:
        if a and b:
            for column in graph.columns(a):
                beside[column] = beside.get(column, 0) | b
            for column in graph.columns(b):
                beside[column] = beside.get(column, 0) | a
    opened, linear = set(known), 0
    for column in sorted(beside, key=lambda leaf: (_ORDER.index(leaf.kind), leaf.value), reverse=True):
        if column in opened:
            continue
        if beside[column] & (linear | column.below):
            opened.add(column)
        else:
            linear |= column.below
    return opened


class Commitment(NamedTuple):
    """A committed column: dataset id, number of the column in its record, label of the part."""

    dataset: str
    column: int
    part: str


class Extent(NamedTuple):
    """Where a table lies on a grid: its own depth and its number of rows."""

    depth: int
    rows: int

    @property
    def data(self) -> int:
        """How many rows a lane holds."""
        return self.depth - BLINDING

    @property
    def lanes(self) -> int:
        """How many lanes hold rows."""
        return -(-self.rows // self.data)


@dataclass(frozen=True)
class Public:
    """A public column: `mask` or `index` of an extent, or the `powers` of a scalar `base`."""

    kind: str
    extent: Extent
    base: Expr | None = None


@dataclass(frozen=True)
class Operand:
    """A linear combination of committed columns: (scalar, number of the commitment)."""

    label: str
    terms: tuple[tuple[Expr, int], ...]


@dataclass(frozen=True)
class Aux:
    """A column that the prover commits before any challenge is drawn."""

    label: str
    extent: Extent


@dataclass(frozen=True)
class Helper:
    """A column that the prover commits after the challenges: a sum of fractions (numerator, denominator)."""

    label: str
    fractions: tuple[tuple[Expr, Expr], ...]


@dataclass(frozen=True)
class Sum:
    """The sum of mask times expression over the grid is a public scalar."""

    mask: int
    expr: Expr
    value: Expr


@dataclass(frozen=True, eq=False)
class Program:
    """A program, see docs/specification/programs.md. Two programs are equal where their JSON is.

    Raises:
        ProgramTooLarge: a proof would be too long, or a degree beyond what the argument allows.
    """

    depth: int
    extents: tuple[Extent, ...]
    """Where the committed columns lie, one for each of `commitments`."""
    commitments: tuple[Commitment, ...]
    public: tuple[Public, ...]
    challenges: tuple[str, ...]
    operands: tuple[Operand, ...]
    aux: tuple[Aux, ...]
    helpers: tuple[Helper, ...]
    constraints: tuple[Expr, ...]
    sums: tuple[Sum, ...]
    elements: int = ELEMENTS
    """The most that its columns may take of a proof."""

    def __post_init__(self) -> None:
        check_columns(self.columns, self.n_opened, self.elements)
        if self.degree > MAX_DEGREE or self.sum_degree > MAX_SUM_DEGREE:
            raise ProgramTooLarge(
                "This statement multiplies more conditions than one proof can.", todo="Claim it in two steps."
            )

    @property
    def columns(self) -> int:
        """K, the number of operands, aux and helpers."""
        return len(self.operands) + len(self.aux) + len(self.helpers)

    @cached_property
    def n_opened(self) -> int:
        """How many columns are opened: a proof holds their values."""
        fractions = (part for helper in self.helpers for fraction in helper.fractions for part in fraction)
        return len(opened_columns([*self.constraints, *(each.expr for each in self.sums), *fractions]))

    @property
    def proof_bytes(self) -> int:
        """Length of every proof of this program."""
        return proof_bytes(self.columns, self.n_opened)

    @property
    def degree(self) -> int:
        """g, the largest degree of a constraint."""
        return max((each.degree for each in self.constraints), default=0)

    @property
    def sum_degree(self) -> int:
        """t, the largest degree of a sum, its mask counted."""
        return max((1 + each.expr.degree for each in self.sums), default=0)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Program) and self.to_json() == other.to_json()

    def __hash__(self) -> int:
        return hash(self.to_json())

    def document(self) -> dict[str, Any]:
        """The JSON form of docs/specification/programs.md, as Python values."""
        document: dict[str, Any] = json.loads(self._json)
        return document

    def to_json(self) -> bytes:
        """The serialized document: sorted keys, no whitespace, ASCII.

        Nodes are numbered in order of first need, operands before what uses them: the terms of the
        operands, then fractions, constraints, sums and the bases of powers, each depth first and left to right.
        """
        return self._json

    def points(self, records: Mapping[str, DatasetRecord]) -> list[bytes]:
        """The encoded points of its `commitments`."""
        return [
            bytes.fromhex(records[name].columns[number].commitments[label])
            for name, number, label in self.commitments
        ]

    def digests(self, records: Mapping[str, DatasetRecord]) -> bytes:
        """The hashes of its JSON and of its points. Labels are left empty, so that a release may change them."""
        unlabelled = re.sub(rb'"label":"(?:[^"\\]|\\.)*"', b'"label":""', self._json)
        return sha256(unlabelled).digest() + sha256(b"".join(self.points(records))).digest()

    @cached_property
    def _json(self) -> bytes:
        nodes = _Nodes()
        operands = [
            {"label": op.label, "terms": [[nodes.number(scalar), at] for scalar, at in op.terms]}
            for op in self.operands
        ]
        helpers = [
            {"label": h.label, "fractions": [[nodes.number(a), nodes.number(b)] for a, b in h.fractions]}
            for h in self.helpers
        ]
        constraints = [nodes.number(each) for each in self.constraints]
        sums = [
            {"mask": sum_.mask, "expr": nodes.number(sum_.expr), "value": nodes.number(sum_.value)}
            for sum_ in self.sums
        ]
        public = [
            {"kind": column.kind, "depth": column.extent.depth, "rows": column.extent.rows}
            | ({} if column.base is None else {"base": nodes.number(column.base)})
            for column in self.public
        ]
        document = {
            "version": 1 if self.proof_bytes <= MAX_PROOF else 2,
            "depth": self.depth,
            "commitments": [
                {"dataset": c.dataset, "column": c.column, "part": c.part, "depth": at.depth, "rows": at.rows}
                for c, at in zip(self.commitments, self.extents, strict=True)
            ],
            "public": public,
            "challenges": list(self.challenges),
            "operands": operands,
            "aux": [{"label": a.label, "depth": a.extent.depth, "rows": a.extent.rows} for a in self.aux],
            "helpers": helpers,
            "nodes": [],
            "constraints": constraints,
            "sums": sums,
        }
        # Public lists are long, so the nodes are serialized once and spliced in. No string can contain the
        # placeholder, because its quotation marks would be escaped.
        return _JSON.encode(document).replace(_NO_NODES, f'"nodes":[{",".join(nodes.texts)}]', 1).encode()


_JSON: Final = json.JSONEncoder(check_circular=False, sort_keys=True, separators=(",", ":"))
_NO_NODES: Final = '"nodes":[]'


class _Nodes:
    """Numbers expressions in order of first need."""

    def __init__(self) -> None:
        self.texts: list[str] = []
        self._numbers: dict[Expr, int] = {}

    def number(self, root: Expr) -> int:
        numbers, texts, stack = self._numbers, self.texts, [root]
        while stack:
            node = stack.pop()
            if node in numbers:
                continue
            missing = [arg for arg in node.args if arg not in numbers]
            if missing:
                stack.append(node)
                stack += reversed(missing)
                continue
            numbers[node] = len(texts)
            texts.append(self._text(node))
        return numbers[root]

    def _text(self, node: Expr) -> str:
        numbers, kind = self._numbers, node.kind
        if not node.args:
            return f'["c","{node.value}"]' if kind == "c" else f'["{kind}",{node.value}]'
        if len(node.args) == 2:
            return f'["{kind}",{numbers[node.args[0]]},{numbers[node.args[1]]}]'
        args = [f'"{kind}"', *(str(numbers[each]) for each in node.args)]
        if node.entries:
            args.append(f"[{','.join(_serialize(node.entries))}]")
        return f"[{','.join(args)}]"


def _serialize(entries: Sequence[Entry]) -> Iterator[str]:
    """Serializes the entries of a list. Such lists are long, so entries of equal length are handled together."""
    for shape, alike in groupby(entries, lambda entry: tuple(map(len, entry))):
        some = list(alike)
        form = ",".join("[" + ",".join(['"%d"'] * count) + "]" for count in shape)
        numbers = chain.from_iterable(chain.from_iterable(some))
        yield ",".join([f"[{form}]"] * len(some)) % tuple(numbers)
