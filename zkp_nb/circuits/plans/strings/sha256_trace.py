"""The rows of SHA-256 computations: which rows may follow each other, and what an honest prover puts in them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cache
from math import isqrt
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.strings.lookups import block_count, offsets_within_runs
from zkp_nb.formats.cells.encoding import HASH_TAGS
from zkp_nb.util.arrays import np, npt

Words: TypeAlias = "npt.NDArray[np.uint32]"

ROWS: Final = 72
"""Rows of one block: 4 load the chaining value, 64 are rounds, and 4 add the chaining value."""

TAG: Final = HASH_TAGS["text"]

# The phases of a message: in its tag, in its string, after it with no room for the length, in its last block.
IN_TAG, IN_STRING, SPILLED, FINAL = range(4)


def _cube_root(number: int) -> int:
    root = 0
    for bit in reversed(range(number.bit_length() // 3 + 1)):
        root |= (1 << bit) * ((root | 1 << bit) ** 3 <= number)
    return root


_PRIMES: Final = [each for each in range(2, 312) if all(each % factor for factor in range(2, each))]
_INITIAL: Final = [isqrt(each << 64) % 2**32 for each in _PRIMES[:8]]
_CONSTANTS: Final = [_cube_root(each << 96) % 2**32 for each in _PRIMES]
"""FIPS 180-4, sections 5.3.3 and 4.2.2."""


class Control(NamedTuple):
    """What one row does. Each round also holds one byte of its block.

    Attributes:
        state: `ROWS * phase + step`, where the step is its place in the block.
        following: the state of the next row.
        for_a: the round constant or the initial value that is added to `a`; likewise `for_e`.
        keeps: it adds the words of four rows before.
        adds: it adds the chaining value that the block began with.
        scheduled: its message word is computed from earlier ones.
        free: the prover chooses its byte, which otherwise is `fixed`.
        data: its byte belongs to the string.
        mark: its byte is the 0x80 after the string.
        place: the weight of its byte in a message word.
        back: how many rows earlier that word is.
    """

    state: int
    following: int
    for_a: int = 0
    for_e: int = 0
    is_round: int = 0
    keeps: int = 0
    adds: int = 0
    scheduled: int = 0
    free: int = 0
    fixed: int = 0
    data: int = 0
    mark: int = 0
    place: int = 0
    back: int = 0


@cache
def controls(tag: bytes = TAG) -> tuple[Control, ...]:
    """All rows that padded messages with this tag can have."""
    return tuple(each for phase in range(4) for step in range(ROWS) for each in _controls(phase, step, tag))


def _controls(phase: int, step: int, tag: bytes) -> Iterator[Control]:
    state, at = ROWS * phase + step, step - 4
    row = Control(state, state + 1)
    if at < 0:
        initial = row._replace(for_a=_INITIAL[3 - step], for_e=_INITIAL[7 - step])
        yield initial if phase == IN_TAG else row._replace(keeps=1)
        return
    if at >= 64:
        next_phase = {SPILLED: FINAL, FINAL: IN_TAG}.get(phase, phase)
        yield row._replace(keeps=1, adds=1, following=state + 1 if step < ROWS - 1 else ROWS * next_phase)
        return
    row = row._replace(for_a=_CONSTANTS[at], for_e=_CONSTANTS[at], is_round=1, scheduled=int(at >= 16))
    row = row._replace(place=256 ** (3 - at % 4), back=at - at // 4)
    if phase == IN_STRING:
        yield row._replace(free=1, data=1)
        yield row._replace(fixed=0x80, mark=1, following=ROWS * (FINAL if at < 56 else SPILLED) + step + 1)
    elif phase != IN_TAG:
        yield row._replace(free=int(phase == FINAL and at > 60))
    elif at < len(TAG):
        yield row._replace(fixed=tag[at], following=state + 1 + ROWS * (at + 1 == len(TAG)))


def padded_message(text: bytes, tag: bytes = TAG) -> bytes:
    """What SHA-256 reads for a string."""
    size = len(tag) + len(text)
    return tag + text + b"\x80" + bytes(-(size + 9) % 64) + (8 * size).to_bytes(8, "big")


def rotate(words: Words, by: int) -> Words:
    """Rotated to the right."""
    return words >> np.uint32(by) | words << np.uint32(32 - by)


def majority(x: Words, y: Words, z: Words) -> Words:
    """The bits that at least two of them have."""
    return np.asarray(x & y | z & (x | y))


class Trace:
    """The hashes of some strings, row by row.

    Attributes:
        starts: the first row of each string.
        ends: the first row of its last block.
        control: the place of each row in `controls`.
    """

    def __init__(self, texts: Sequence[bytes], tag: bytes = TAG) -> None:
        self.lengths = np.array([*map(len, texts)], np.int64)
        counts = np.array([block_count(len(each)) for each in texts], np.int64)
        first, depth = np.cumsum(counts) - counts, offsets_within_runs(counts)
        self.starts, self.ends = ROWS * first, ROWS * (first + counts - 1)
        message = np.frombuffer(b"".join(padded_message(text, tag) for text in texts), np.uint8).reshape(
            -1, 64
        )
        a, e, w, byte = (np.zeros((ROWS, len(depth)), np.uint32) for _ in range(4))
        byte[4:68], w[4:20] = message.T, message.view(">u4").T
        for at in range(20, 68):
            x, y = w[at - 15], w[at - 2]
            w[at] = w[at - 16] + w[at - 7] + (rotate(x, 7) ^ rotate(x, 18) ^ x >> np.uint32(3))
            w[at] += rotate(y, 17) ^ rotate(y, 19) ^ y >> np.uint32(10)
        a[:4], e[:4] = np.array(_INITIAL, np.uint32).reshape(2, 4, 1)[:, ::-1]
        for level in range(int(counts.max())):
            at_level = np.flatnonzero(depth == level)
            if level:
                a[:4, at_level], e[:4, at_level] = a[68:, at_level - 1], e[68:, at_level - 1]
            a[:, at_level], e[:, at_level] = _compress(*(each.take(at_level, 1) for each in (a, e, w)))
        self.a, self.e, self.w, self.byte = (each.T.ravel() for each in (a, e, w, byte))
        self.control = _control_indices(
            depth, np.repeat(self.lengths, counts), np.repeat(counts, counts) == depth + 1
        )


def _compress(a: Words, e: Words, w: Words) -> tuple[Words, Words]:
    for at, constant in enumerate(_CONSTANTS, 4):
        x, y = a[at - 1], e[at - 1]
        total = e[at - 4] + (rotate(y, 6) ^ rotate(y, 11) ^ rotate(y, 25)) + w[at] + np.uint32(constant)
        total += y & e[at - 2] ^ ~y & e[at - 3]
        e[at] = total + a[at - 4]
        a[at] = total + (rotate(x, 2) ^ rotate(x, 13) ^ rotate(x, 22)) + majority(x, a[at - 2], a[at - 3])
    a[68:], e[68:] = a[64:68] + a[:4], e[64:68] + e[:4]
    return a, e


def _control_indices(depth: Places, length: Places, is_last: npt.NDArray[np.bool_]) -> Places:
    step = np.arange(ROWS)
    before = 64 * depth[:, None] + np.clip(step - 4, 0, 64)
    mark = (len(TAG) + length)[:, None]
    after = np.where(is_last, FINAL, SPILLED)[:, None]
    past_tag = np.where(before <= mark, IN_STRING, after)
    phase = np.where(before < len(TAG), IN_TAG, past_tag)
    places = np.zeros((4 * ROWS, 2), np.int64)
    for at, control in enumerate(controls()):
        places[control.state, control.mark] = at
    is_mark = (before == mark) & (step >= 4) & (step < 68)
    return np.ravel(places[ROWS * phase + step, is_mark.astype(np.int64)])
