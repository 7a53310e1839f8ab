"""Backtracking programs on bytes, built from pieces as regular expressions are. The first path that accepts counts."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple, TypeAlias

from zkp_nb.formats.plan.expressions import Unsupported

END: Final = 0
"""The symbol after the last byte of a string. That of a byte is the byte plus 1, so symbols sort as strings do."""

MAX_NODES: Final = 8000
MAX_CODE: Final = 0x10FFFF

Ranges: TypeAlias = tuple[tuple[int, int], ...]
"""Inclusive ranges of bytes or of code points."""

Condition: TypeAlias = Literal["start", "end", "boundary", "no boundary", "no digit", "progress"]


class Read(NamedTuple):
    """Reads one of the symbols whose bits are set. Unless `shift` is None, writes it plus that."""

    symbols: int
    shift: int | None
    then: int


class Write(NamedTuple):
    """Writes symbols."""

    symbols: tuple[int, ...]
    then: int


class Add(NamedTuple):
    """Adds an amount to a register."""

    register: int
    amount: int
    then: int


class Check(NamedTuple):
    """Fails unless a condition holds. `progress` holds once between two reads.

    `no digit` tests the next symbol, so the program's reads must tell digits from other symbols.
    """

    condition: Condition
    then: int


class Refuse(NamedTuple):
    """Leaves the function undefined for the strings whose first accepting path is this one."""

    then: int


@dataclass
class Choice:
    """Tries the options in order."""

    options: list[int]


Node: TypeAlias = Read | Write | Add | Check | Refuse | Choice


class Machine:
    """Nodes by their numbers. Node 0 accepts."""

    def __init__(self) -> None:
        self.nodes: list[Node] = [Choice([])]

    def add(self, node: Node) -> int:
        """The number of a new node."""
        if len(self.nodes) >= MAX_NODES:
            raise complexity_error()
        self.nodes.append(node)
        return len(self.nodes) - 1


Piece: TypeAlias = Callable[[Machine, int], int]
"""Given the node to continue at, adds its own nodes to the machine and returns their entry node."""


def complexity_error() -> Unsupported:
    """The error for an automaton that is too large."""
    return Unsupported(
        "A string function needs a larger automaton than a proof can hold.",
        todo="Use a shorter pattern or smaller positions, or split the function into steps.",
    )


def symbol_mask(ranges: Iterable[tuple[int, int]]) -> int:
    """The symbols of some bytes, as bits."""
    mask = 0
    for low, high in ranges:
        mask |= (4 << high) - (2 << low)
    return mask


def byte(*ranges: tuple[int, int], shift: int | None = None) -> Piece:
    """One byte of these."""
    return lambda machine, then: machine.add(Read(symbol_mask(ranges), shift, then))


def literal(text: str) -> Piece:
    """Skips this string."""
    return sequence(*(byte((each, each)) for each in text.encode()))


def write(data: bytes) -> Piece:
    """Writes bytes."""
    return lambda machine, then: machine.add(Write(tuple(each + 1 for each in data), then))


def add(register: int, amount: int = 1) -> Piece:
    """Adds to a register."""
    return lambda machine, then: machine.add(Add(register, amount, then))


def check(condition: Condition) -> Piece:
    """Goes on only under a condition."""
    return lambda machine, then: machine.add(Check(condition, then))


def refuse(machine: Machine, then: int) -> int:
    """See `Refuse`."""
    return machine.add(Refuse(then))


def sequence(*pieces: Piece) -> Piece:
    """The concatenation of the pieces."""

    def build(machine: Machine, then: int) -> int:
        for piece in reversed(pieces):
            then = piece(machine, then)
        return then

    return build


def either(*pieces: Piece) -> Piece:
    """Ordered alternation: the first piece with which the whole string is accepted."""
    return lambda machine, then: machine.add(Choice([piece(machine, then) for piece in pieces]))


def repeat(piece: Piece, least: int = 0, most: int | None = None, *, lazy: bool = False) -> Piece:
    """Greedy repetition, or as few repetitions as possible if `lazy`."""

    def build(machine: Machine, then: int) -> int:
        order, first = -1 if lazy else 1, then
        if most is None:
            first = machine.add(loop := Choice([]))
            loop.options += [piece(machine, first), then][::order]
        for _ in range(least, most or 0):
            first = machine.add(Choice([piece(machine, first), then][::order]))
        for _ in range(least):
            first = machine.add(Choice([piece(machine, first)]))  # each counts towards the node limit
        return first

    return build


def character(codes: Ranges = ((0, MAX_CODE),), *, copy: bool = False) -> Piece:
    """One of these code points, in UTF-8."""

    def build(machine: Machine, then: int) -> int:
        # Encodings share their ends, which keeps the automaton small.
        shared: dict[Ranges, int] = {(): then}

        def node(ranges: Ranges) -> int:
            if ranges not in shared:
                shared[ranges] = byte(ranges[0], shift=0 if copy else None)(machine, node(ranges[1:]))
            return shared[ranges]

        leads: dict[Ranges, list[tuple[int, int]]] = {}
        for encoding in _utf8_ranges(codes):
            leads.setdefault(encoding[1:], []).append(encoding[0])
        options = [byte(*own, shift=0 if copy else None)(machine, node(rest)) for rest, own in leads.items()]
        return machine.add(Choice(options))

    return build


def _utf8_ranges(codes: Ranges) -> Iterator[Ranges]:
    """Sequences of byte ranges. To keep them few, they include some that are not valid UTF-8."""
    forms = (
        (0, 0x7F, 0, 7),
        (0x80, 0x7FF, 0xC0, 11),
        (0x800, 0xFFFF, 0xE0, 16),
        (0x10000, MAX_CODE, 0xF0, 21),
    )
    for low, high in codes:
        for count, (least, most, lead, bits) in enumerate(forms):
            if low <= most and high >= least:
                for (a, b), *rest in _digit_ranges(
                    low if low > least else 0,
                    min(high + 1 if high < most else 1 << bits, 1 << bits) - 1,
                    count,
                ):
                    yield (lead + a, lead + b), *((0x80 + a, 0x80 + b) for a, b in rest)


def _digit_ranges(low: int, high: int, count: int) -> Iterator[Ranges]:
    """A range of numbers as ranges of a leading digit and of `count` more in base 64."""
    if not count:
        yield ((low, high),)
        return
    unit = 64**count
    first, last = -(-low // unit), (high + 1) // unit - 1
    if first <= last:
        yield (first, last), *[(0, 63)] * count
    for lead in sorted({low // unit, high // unit}):
        if not first <= lead <= last:
            rests = _digit_ranges(max(low - lead * unit, 0), min(high - lead * unit, unit - 1), count - 1)
            yield from (((lead, lead), *rest) for rest in rests)


def merge_ranges(ranges: Iterable[tuple[int, int]]) -> Ranges:
    """The same numbers as ascending ranges that do not touch."""
    merged: list[tuple[int, int]] = []
    for low, high in sorted(ranges):
        if merged and low <= merged[-1][1] + 1:
            merged[-1] = merged[-1][0], max(merged[-1][1], high)
        else:
            merged.append((low, high))
    return tuple(merged)


def complement(ranges: Sequence[tuple[int, int]]) -> Ranges:
    """All other code points."""
    edges = [-1, *(edge for each in merge_ranges(ranges) for edge in each), MAX_CODE + 1]
    return tuple((a + 1, b - 1) for a, b in zip(edges[::2], edges[1::2], strict=True) if a + 1 < b)


def code_point_ranges(text: str) -> Ranges:
    """The code points of some characters."""
    return merge_ranges((ord(each), ord(each)) for each in text)


NOTHING: Final = sequence()
SKIP: Final = byte((0, 255))
COPY: Final = byte((0, 255), shift=0)
REST: Final = repeat(SKIP)
WORD: Final = ((48, 57), (65, 90), (95, 95), (97, 122))
