"""Programs: strict parsing, and evaluation of their expressions (programs.md)."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from operator import mul
from typing import Any, Final, NoReturn

from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers.reference.field import ORDER, inverse, powers

MAX_PROOF: Final = {1: 1024, 2: 16_384}
"""Bytes, by the version of the program."""

MAX_DEGREE: Final = 15
MAX_SUM_DEGREE: Final = 16
MIN_LANES: Final = 4
MAX_DEPTH: Final = 16_384
_MAX_NESTING: Final = 16
_MAX_LIST: Final = 1 << 16
_MAX_JSON: Final = 1 << 24
_LISTS: Final = (list, tuple)
_INTEGER: Final = re.compile(r"0|-?[1-9][0-9]{0,99}")
_SURROGATE: Final = re.compile(r"[\ud800-\udfff]")
_STRING: Final = re.compile(rb'"(?:[^"\\]|\\.)*"', re.DOTALL)


@dataclass(frozen=True)
class PublicColumn:
    """`kind` is "mask", "index" or "powers"; a table's own depth and its rows; and for powers, a scalar node."""

    kind: str
    depth: int
    rows: int
    base: int | None = None


# Nodes are never changed. `frozen` would triple the time that it takes to make one.
@dataclass(slots=True, unsafe_hash=True)
class Node:
    """One expression: `a` and `b` are nodes, a column's number, a challenge's number or a constant.

    `fractions`: gamma, alpha and delta are the nodes `a`, `b` and `c`; `entries` are numerators and values.
    """

    kind: str
    a: int
    b: int
    degree: int
    scalar: bool
    c: int = 0
    entries: tuple[tuple[tuple[int, ...], tuple[int, ...]], ...] = ()


@dataclass(frozen=True)
class Sum:
    """`sum over the grid of mask * expr = value`."""

    mask: int
    expr: int
    value: int


@dataclass(frozen=True)
class Program:
    """A program that passed every check of `read`.

    Attributes:
        lanes: `B'`, the lanes that its constraints and sums cover.
        linear: for each column whether it is linear, so that its value is not sent.
    """

    depth: int
    lanes: int
    commitments: int
    public: tuple[PublicColumn, ...]
    challenges: tuple[str, ...]
    nodes: tuple[Node, ...]
    operands: tuple[tuple[tuple[int, int], ...], ...]
    aux: int
    helpers: int
    constraints: tuple[int, ...]
    sums: tuple[Sum, ...]
    linear: tuple[bool, ...]

    @property
    def columns(self) -> int:
        """`K`: operands, aux and helpers."""
        return len(self.operands) + self.aux + self.helpers

    @property
    def opened_columns(self) -> list[int]:
        """The columns that are not linear."""
        return [k for k, linear in enumerate(self.linear) if not linear]

    @property
    def proof_bytes(self) -> int:
        """Length of a proof."""
        return 32 * (self.columns + len(self.opened_columns) + 12)

    def column_index(self, node: Node) -> int:
        """The index of a column node among operands, aux and helpers."""
        return node.a + {"op": 0, "aux": len(self.operands), "h": len(self.operands) + self.aux}[node.kind]

    def evaluate(self, challenges: Sequence[int], columns: Mapping[str, Sequence[int]]) -> list[int]:
        """The value of every node, given the challenges and the columns at one point.

        Args:
            challenges: those of step 1.
            columns: by "op", "aux", "h", "pub", the values of the columns of that kind.

        Raises:
            ProofRejected: `inv` meets a zero, or a public fraction has a zero denominator.
        """
        values: list[int] = []
        for node in self.nodes:
            match node.kind:
                case "c":
                    value = node.a
                case "ch":
                    value = challenges[node.a]
                case "+":
                    value = values[node.a] + values[node.b]
                case "-":
                    value = values[node.a] - values[node.b]
                case "*":
                    value = values[node.a] * values[node.b]
                case "inv":
                    if values[node.a] == 0:
                        raise ProofRejected("The program takes the inverse of zero.")
                    value = inverse(values[node.a])
                case "fractions":
                    value = _sum_fractions(node, values[node.a], values[node.b], values[node.c])
                case _:
                    value = columns[node.kind][node.a]
            values.append(value % ORDER)
        return values

    def bases(self, challenges: Sequence[int]) -> dict[int, int]:
        """The value of each node whose powers are a public column."""
        nodes = [column.base for column in self.public if column.base is not None]
        if not nodes:
            return {}
        # They are scalars, so any columns will do.
        zeros = [0] * max(self.columns, len(self.public))
        values = self.evaluate(challenges, dict.fromkeys(("op", "aux", "h", "pub"), zeros))
        return {node: values[node] for node in nodes}

    def linear_coefficients(self, values: Sequence[int], weights: Mapping[int, int]) -> list[int]:
        """The coefficient of each linear column in a weighted sum of nodes.

        Args:
            values: the value of every node with the linear columns set to 0.
        """
        above = [weights.get(at, 0) for at in range(len(self.nodes))]
        sums = [0] * self.columns
        for at in reversed(range(len(self.nodes))):
            node, factor = self.nodes[at], above[at] % ORDER
            match node.kind:
                case "+":
                    above[node.a] += factor
                    above[node.b] += factor
                case "-":
                    above[node.a] += factor
                    above[node.b] -= factor
                case "*":
                    above[node.a] += factor * values[node.b]
                    above[node.b] += factor * values[node.a]
                case "op" | "aux" | "h":
                    sums[self.column_index(node)] += factor
        return [factor % ORDER if linear else 0 for factor, linear in zip(sums, self.linear, strict=True)]


def _sum_fractions(node: Node, gamma: int, alpha: int, delta: int) -> int:
    """The fractions are added over a common denominator, which is 0 only if one of theirs is."""
    deltas = powers(delta, max(len(numerators) for numerators, _ in node.entries))
    alphas = powers(alpha, max(len(value) for _, value in node.entries))
    numerator, denominator = 0, 1
    for numerators, value in node.entries:
        above = sum(map(mul, numerators, deltas))
        below = sum(map(mul, value, alphas), gamma)
        numerator = (numerator * below + above * denominator) % ORDER
        denominator = denominator * below % ORDER
    if denominator == 0:
        raise ProofRejected("The program divides by zero.")
    return numerator * inverse(denominator)


def _columns_by_node(program: Program) -> list[frozenset[int]]:
    """For each node, the indices of the columns that it depends on."""
    below: list[frozenset[int]] = []
    for node in program.nodes:
        columns: frozenset[int] = frozenset()
        if node.kind in ("op", "aux", "h"):
            columns = frozenset({program.column_index(node)})
        elif node.kind in ("+", "-", "*"):
            columns = below[node.a] | below[node.b]
        below.append(columns)
    return below


def _find_linear_columns(program: Program, below: Sequence[frozenset[int]]) -> tuple[bool, ...]:
    """From the last column to the first: a column is linear if it is never multiplied by itself or a linear column."""
    factors: list[set[int]] = [set() for _ in range(program.columns)]
    for a, b in {(below[node.a], below[node.b]) for node in program.nodes if node.kind == "*"}:
        for k in a:
            factors[k] |= b
        for k in b:
            factors[k] |= a
    linear: set[int] = set()
    for k in reversed(range(program.columns)):
        if k not in factors[k] and linear.isdisjoint(factors[k]):
            linear.add(k)
    return tuple(k in linear for k in range(program.columns))


def read(source: object, *, lanes: int) -> Program:
    """Read and check a program.

    Args:
        source: the JSON document as bytes or as a dictionary, or an object whose `document()` is one.
        lanes: `B`.

    Raises:
        ProofRejected: it is not a program of this version.
    """
    document = source
    if callable(method := getattr(source, "document", None)):
        document = method()
    if isinstance(document, bytes | bytearray):
        document = _parse_json(bytes(document))
    return _Reader(lanes).read_program(document)


def _refuse(why: str) -> NoReturn:
    raise ProofRejected("The program is not valid.", why=why)


def _parse_json(data: bytes) -> object:
    def reject_duplicates(pairs: list[tuple[str, object]]) -> dict[str, object]:
        fields = dict(pairs)
        if len(fields) != len(pairs):
            _refuse("A field occurs twice.")
        return fields

    def parse_integer(text: str) -> int:
        return int(text) if text.isdigit() and len(text) <= 20 else _refuse("A number is not in its range.")

    def reject_non_integer(text: str) -> NoReturn:
        _refuse(f"{text[:20]} is not an integer.")

    if len(data) > _MAX_JSON:
        _refuse(f"It is longer than {_MAX_JSON} bytes.")
    # The parser is recursive, and the recursion limit is not ours to choose: another library raises it.
    nesting = 0
    for byte in _STRING.sub(b"", data):
        nesting += (byte in b"[{") - (byte in b"]}")
        if nesting > _MAX_NESTING:
            _refuse("It is nested too deeply.")
    try:
        return json.loads(
            data.decode("utf-8"),
            object_pairs_hook=reject_duplicates,
            parse_int=parse_integer,
            parse_float=reject_non_integer,
            parse_constant=reject_non_integer,
        )
    except ValueError:
        _refuse("It is not JSON.")


class _Reader:
    """Each method reads one kind of thing and refuses whatever the specification does not name."""

    def __init__(self, lanes: int) -> None:
        self._lanes = lanes
        self._depth = MAX_DEPTH
        self._used = MIN_LANES
        self._constants: dict[str, int] = {}

    def read_program(self, document: object) -> Program:
        names = "version depth commitments public challenges nodes operands aux helpers constraints sums"
        fields = self._as_object(document, names, "the program")
        version = self._as_int(fields["version"], "version", 2**32)
        max_proof = MAX_PROOF.get(version) or _refuse("Its version is unknown.")
        # The program's depth bounds every other depth in it.
        self._depth = self._read_depth(fields["depth"], "depth")
        commitments = self._as_list(fields["commitments"], "commitments")
        for item in commitments:
            self._check_commitment(item)
        public = tuple(self._read_public(item) for item in self._as_list(fields["public"], "public"))
        challenges = tuple(self._as_label(item) for item in self._as_list(fields["challenges"], "challenges"))
        operands = [
            self._as_object(o, "label terms", "an operand")
            for o in self._as_list(fields["operands"], "operands")
        ]
        aux = self._as_list(fields["aux"], "aux")
        for item in aux:
            self._check_aux(item)
        helpers = [
            self._as_object(h, "label fractions", "a helper")
            for h in self._as_list(fields["helpers"], "helpers")
        ]
        counts = {"op": len(operands), "aux": len(aux), "h": len(helpers), "pub": len(public)}
        counts["ch"] = len(challenges)
        if not 1 <= counts["op"] + counts["aux"] + counts["h"] <= max_proof // 32 - 12:
            _refuse("It has no columns, or more than a proof has room for.")
        nodes: list[Node] = []
        for item in self._as_list(fields["nodes"], "nodes"):
            nodes.append(self._read_node(item, nodes, counts))

        def node(value: object, name: str) -> int:
            return self._as_int(value, name, len(nodes))

        def scalar(value: object, name: str) -> int:
            number = node(value, name)
            return number if nodes[number].scalar else _refuse(f"{name} is not a scalar.")

        def term(item: object) -> tuple[int, int]:
            coefficient, commitment = self._as_pair(item, "a term")
            return scalar(coefficient, "a coefficient"), self._as_int(commitment, "term", len(commitments))

        for column in public:
            if column.base is not None:
                scalar(column.base, "a base")
        for item in (*operands, *helpers):
            self._as_string(item["label"], "a label")
        fractions = [
            node(part, "a fraction")
            for helper in helpers
            for item in self._as_list(helper["fractions"], "fractions")
            for part in self._as_pair(item, "a fraction")
        ]
        constraints = tuple(
            node(item, "a constraint") for item in self._as_list(fields["constraints"], "constraints")
        )
        if any(nodes[number].degree > MAX_DEGREE for number in constraints):
            _refuse("The degree of a constraint is too high.")
        sums = []
        for item in self._as_list(fields["sums"], "sums"):
            given = self._as_object(item, "mask expr value", "a sum")
            mask = self._as_int(given["mask"], "a sum's mask", len(public))
            if public[mask].kind != "mask":
                _refuse("A sum's mask is not a mask.")
            read = Sum(mask, node(given["expr"], "a sum's expr"), scalar(given["value"], "a sum's value"))
            if nodes[read.expr].degree + 1 > MAX_SUM_DEGREE:
                _refuse("The degree of a sum is too high.")
            sums.append(read)
        program = Program(
            depth=self._depth,
            lanes=self._used,
            commitments=len(commitments),
            public=public,
            challenges=challenges,
            nodes=tuple(nodes),
            operands=tuple(tuple(map(term, self._as_list(o["terms"], "terms"))) for o in operands),
            aux=len(aux),
            helpers=len(helpers),
            constraints=constraints,
            sums=tuple(sums),
            linear=(False,) * (counts["op"] + counts["aux"] + counts["h"]),
        )
        below = _columns_by_node(program)
        first_helper = counts["op"] + counts["aux"]
        if any(column >= first_helper for number in fractions for column in below[number]):
            _refuse("A fraction refers to a helper.")
        program = replace(program, linear=_find_linear_columns(program, below))
        if program.proof_bytes > max_proof:
            _refuse(f"A proof of it would have more than {max_proof} bytes.")
        return program

    def _read_node(self, item: object, before: Sequence[Node], counts: Mapping[str, int]) -> Node:
        parts = self._as_list(item, "a node")
        kind = parts[0] if parts and isinstance(parts[0], str) else _refuse("A node has no kind.")
        arity = 4 if kind == "fractions" else 2 if kind in ("+", "-", "*") else 1
        if len(parts) != arity + 1:
            _refuse("A node has the wrong number of parts.")
        if kind == "c":
            return Node(kind, self._read_constant(parts[1]), 0, 0, True)
        if kind in counts:
            number = self._as_int(parts[1], "a node", counts[kind])
            return Node(kind, number, 0, int(kind != "ch"), kind == "ch")
        if arity == 2:
            a = self._as_int(parts[1], "a node", len(before))
            b = self._as_int(parts[2], "a node", len(before))
            left, right = before[a], before[b]
            degree = min(left.degree + right.degree, 2**32) if kind == "*" else max(left.degree, right.degree)
            return Node(kind, a, b, degree, left.scalar and right.scalar)
        numbers = [self._as_int(part, "a node", len(before)) for part in parts[1:4]]
        scalar = all(before[number].scalar for number in numbers)
        match kind:
            case "inv":
                return Node(kind, numbers[0], 0, 0, True) if scalar else _refuse("inv is for scalars.")
            case "fractions":
                if not scalar:
                    _refuse("fractions are made of scalars.")
                entries = tuple(self._read_fraction(each) for each in self._nonempty_list(parts[4]))
                return Node(kind, numbers[0], numbers[1], 0, True, numbers[2], entries)
            case _:
                _refuse("The kind of a node is unknown.")

    def _read_fraction(self, item: object) -> tuple[tuple[int, ...], tuple[int, ...]]:
        numerators, value = self._as_pair(item, "a public fraction")
        return tuple(map(self._read_constant, self._nonempty_list(numerators))), tuple(
            map(self._read_constant, self._nonempty_list(value))
        )

    def _nonempty_list(self, value: object) -> Sequence[Any]:
        some = self._as_list(value, "a part of public fractions")
        return some if some else _refuse("A list of public fractions is empty.")

    def _read_constant(self, value: object) -> int:
        # Public fractions repeat a few numbers thousands of times.
        if isinstance(value, str) and value in self._constants:
            return self._constants[value]
        if not isinstance(value, str) or not _INTEGER.fullmatch(value):
            _refuse("A constant is not a decimal integer.")
        return self._constants.setdefault(value, int(value) % ORDER)

    def _check_commitment(self, item: object) -> None:
        fields = self._as_object(item, "dataset column part depth rows", "a commitment")
        self._as_string(fields["dataset"], "dataset")
        self._as_int(fields["column"], "column", 2**32)
        self._as_string(fields["part"], "part")
        self._read_depth_and_rows(fields)

    def _read_public(self, item: object) -> PublicColumn:
        if isinstance(item, dict) and item.get("kind") == "powers":
            fields = self._as_object(item, "kind depth rows base", "a column of powers")
            base = self._as_int(fields["base"], "a base", _MAX_LIST)
            return PublicColumn("powers", *self._read_depth_and_rows(fields), base)
        fields = self._as_object(item, "kind depth rows", "a public column")
        if fields["kind"] not in ("mask", "index"):
            _refuse("The kind of a public column is unknown.")
        return PublicColumn(fields["kind"], *self._read_depth_and_rows(fields))

    def _check_aux(self, item: object) -> None:
        fields = self._as_object(item, "label depth rows", "an aux column")
        self._as_string(fields["label"], "a label")
        self._read_depth_and_rows(fields)

    def _read_depth_and_rows(self, fields: Mapping[str, Any]) -> tuple[int, int]:
        depth = self._read_depth(fields["depth"], "a table's depth")
        rows = self._as_int(fields["rows"], "a table's rows", (depth - 3) * self._lanes + 1)
        while self._used * (depth - 3) < rows:
            self._used *= 2
        return depth, rows

    def _read_depth(self, value: object, name: str) -> int:
        number = self._as_int(value, name, self._depth + 1)
        return number if number >= 4 and number & (number - 1) == 0 else _refuse(f"{name} is not a depth.")

    def _as_int(self, value: object, name: str, bound: int) -> int:
        if type(value) is not int or not 0 <= value < bound:
            _refuse(f"{name} is not an integer from 0 to {bound - 1}.")
        return value

    def _as_string(self, value: object, name: str) -> str:
        if not isinstance(value, str) or _SURROGATE.search(value):
            _refuse(f"{name} is not text.")
        return value

    def _as_label(self, value: object) -> str:
        label = self._as_string(value, "a challenge")
        return label if label.isascii() else _refuse("A challenge is not ASCII.")

    def _as_list(self, value: object, name: str) -> Sequence[Any]:
        if not isinstance(value, _LISTS):
            _refuse(f"{name} is not a list.")
        return value if len(value) <= _MAX_LIST else _refuse(f"{name} has more than {_MAX_LIST} elements.")

    def _as_pair(self, value: object, name: str) -> Sequence[Any]:
        pair = self._as_list(value, name)
        return pair if len(pair) == 2 else _refuse(f"{name} is not a pair.")

    def _as_object(self, value: object, names: str, name: str) -> Mapping[str, Any]:
        if not isinstance(value, dict) or set(value) != set(names.split()):
            _refuse(f"The fields of {name} are not {', '.join(names.split())}.")
        return value
