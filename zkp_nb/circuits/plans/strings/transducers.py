"""Compiles a backtracking program into a table of transitions in which each string has at most one accepting run.

A state is a position in the program and the set of all positions from which the rest of the string is accepted. A
run guesses these sets, but each follows from the next one, so only the true ones reach the end. Knowing them, it
takes the first path that accepts without ever backtracking. This is a bimachine (Schützenberger, 1961).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.strings import machines
from zkp_nb.circuits.plans.strings.lookups import offsets_within_runs
from zkp_nb.circuits.plans.strings.machines import END, Machine, Piece, complexity_error
from zkp_nb.util.arrays import np

MAX_TRANSITIONS: Final = 24_576

_MAX_SETS: Final = 8192

_MAX_WORK: Final = 2_000_000
"""Bounds the steps of the compiler, which a verifier runs on untrusted patterns."""

_WORD: Final = machines.symbol_mask(machines.WORD)
_DIGITS: Final = machines.symbol_mask([(48, 57)])
_AT_START, _AFTER_OTHER, _AFTER_WORD = range(3)

_Thread: TypeAlias = tuple[int, int]
"""A node, and what was read last."""


class Transition(NamedTuple):
    """One row of a run. A run begins in state 0.

    Attributes:
        group: of the symbol that it reads; 0, that of the end, if it reads none.
        offset: the symbol that it writes, plus the one that it reads if it `copies`.
        last: the run ends with it.
        amounts: what it adds to each register.
    """

    state: int
    group: int
    following: int
    reads: int
    writes: int
    copies: int
    offset: int
    last: int
    amounts: tuple[int, ...] = ()


class Automaton(NamedTuple):
    """Transitions, and the group of each symbol."""

    groups: tuple[int, ...]
    transitions: tuple[Transition, ...]

    def __hash__(self) -> int:
        return hash((self.groups, len(self.transitions)))  # There can be thousands.


class Steps(NamedTuple):
    """Runs, one after another, for the prover.

    Attributes:
        counts: the rows of each run.
        transitions: that of each row.
        symbols: what each row reads, or 0.
    """

    counts: Places
    transitions: Places
    symbols: Places


class Move(NamedTuple):
    """A path of the program up to its next read."""

    target: int = 0
    shift: int | None = None
    written: tuple[int, ...] = ()
    amounts: tuple[tuple[int, int], ...] = ()
    refused: bool = False


def symbols_of(texts: Sequence[bytes]) -> tuple[Places, Places]:
    """How many symbols each string has, with its end, and all of them in order."""
    lengths = np.array([len(each) + 1 for each in texts], np.int64)
    symbols = np.frombuffer(b"".join(each + b"\0" for each in texts), np.uint8).astype(np.int64) + 1
    symbols[np.cumsum(lengths) - 1] = END
    return lengths, symbols


class Transducer:
    """A function from a string to some integers, and maybe to a string.

    Args:
        program: it must read all bytes.
        registers: how many integers there are.
        writes_end: it ends the string that it writes.

    Attributes:
        work: the steps that compiling it took.
    """

    def __init__(self, program: Piece, registers: int = 0, *, writes_end: bool = False) -> None:
        machine, self.registers, self.work = Machine(), registers, 0
        end = machine.add(machines.Read(1 << END, 0 if writes_end else None, 0))
        first = machine.add(machines.Choice([program(machine, end)]))
        self._nodes = machine.nodes
        self._looks_back = any(
            isinstance(node, machines.Check) and "boundary" in node.condition for node in self._nodes
        )
        groups = self._symbol_groups()
        self._samples = [groups.index(each) for each in range(max(groups) + 1)]
        self._threads: dict[_Thread, int] = {(0, _AFTER_OTHER): 0, (first, _AT_START): 1}
        self._moves = self._all_moves()
        self.automaton = Automaton(groups, self._transitions())

    def _spend(self, work: int) -> None:
        self.work += work
        if self.work > _MAX_WORK:
            raise complexity_error()

    def _symbol_groups(self) -> tuple[int, ...]:
        """Numbers the symbols so that those which the program cannot tell apart share a number."""
        sets = {each.symbols for each in self._nodes if isinstance(each, machines.Read)}
        sets |= {_WORD} if self._looks_back else set()
        self._spend(257 * len(sets))
        numbers: dict[tuple[int, ...], int] = {}
        return tuple(
            numbers.setdefault(tuple(it >> at & 1 for it in sets), len(numbers)) for at in range(257)
        )

    def _all_moves(self) -> list[list[list[Move]]]:
        """For each thread and group, the paths to a read in the order in which they are tried."""
        table: list[list[list[Move]]] = []
        waiting = [*self._threads]
        for thread in waiting:
            table.append([[] for _ in self._samples])
            for moves, symbol in zip(table[-1], self._samples, strict=True):
                after = _AFTER_WORD if self._looks_back and _WORD >> symbol & 1 else _AFTER_OTHER
                for move in self._moves_on_symbol(thread, symbol):
                    if (move.target, after) not in self._threads:
                        self._threads[move.target, after] = len(waiting)
                        waiting.append((move.target, after))
                    moves.append(move._replace(target=self._threads[move.target, after]))
        return table

    def _moves_on_symbol(self, thread: _Thread, symbol: int) -> Iterator[Move]:
        boundary = (thread[1] == _AFTER_WORD) != bool(_WORD >> symbol & 1)
        holds = {"start": thread[1] == _AT_START, "end": symbol == END}
        holds |= {"boundary": boundary, "no boundary": not boundary}
        holds["no digit"] = not _DIGITS >> symbol & 1
        stack, seen = [(thread[0], True, Move())], set()
        while stack:
            number, progress, move = stack.pop()
            self._spend(1)
            if (number, progress) in seen:
                continue
            seen.add((number, progress))
            match self._nodes[number]:
                case machines.Choice(options):
                    stack += [(each, progress, move) for each in reversed(options)]
                case machines.Read(symbols, shift, then) if symbols >> symbol & 1:
                    yield move._replace(target=then, shift=shift)
                case machines.Write(symbols, then):
                    self._spend(len(move.written) + len(symbols))
                    stack.append((then, progress, move._replace(written=move.written + symbols)))
                case machines.Add(register, amount, then):
                    stack.append((then, progress, move._replace(amounts=(*move.amounts, (register, amount)))))
                case machines.Refuse(then):
                    stack.append((then, progress, move._replace(refused=True)))
                case machines.Check("progress", then) if progress:
                    stack.append((then, False, move))
                case machines.Check(condition, then) if holds.get(condition):
                    stack.append((then, progress, move))

    def _viable_sets(self) -> tuple[list[frozenset[int]], list[list[int]]]:
        """The sets of threads that accept some rest of a string; and by set and group, the set one symbol earlier.

        Set 0 is that after the end.
        """
        sources: list[list[list[int]]] = [[[] for _ in self._moves] for _ in self._samples]
        for thread, by_group in enumerate(self._moves):
            for group, moves in enumerate(by_group):
                for move in moves:
                    sources[group][move.target].append(thread)
        sets, earlier = [frozenset[int]({0})], list[list[int]]()
        numbers = {sets[0]: 0}
        for later in sets:
            earlier.append([])
            for of_target in sources:
                threads = [thread for target in later for thread in of_target[target]]
                self._spend(1 + (len(later) + len(threads)) // 8)
                viable = frozenset(threads)
                if viable not in numbers:
                    numbers[viable] = len(sets)
                    sets.append(viable)
                    if len(sets) > _MAX_SETS:
                        raise complexity_error()
                earlier[-1].append(numbers[viable])
        return sets, earlier

    def _transitions(self) -> tuple[Transition, ...]:
        """The transitions that are reachable from state 0, in breadth-first order."""
        self._sets, self._earlier = self._viable_sets()
        self._choices: dict[tuple[int, int, int], tuple[int, int, int]] = {}
        guesses: list[list[tuple[int, int]]] = [[] for _ in self._sets]
        for later, by_group in enumerate(self._earlier):
            for group, viable in enumerate(by_group):
                guesses[viable].append((group, later))
        at_first = [
            guess for viable, own in zip(self._sets, guesses, strict=True) if 1 in viable for guess in own
        ]
        table: list[Transition] = []
        states, waiting, count = dict[tuple[int, int], int](), [(0, 1, at_first)], 1
        for state, thread, possible in waiting:
            for group, later in possible:
                self._spend(len(self._moves[thread][group]))
                move = next(each for each in self._moves[thread][group] if each.target in self._sets[later])
                if move.refused:
                    continue
                if (move.target, later) not in states:
                    states[move.target, later] = count
                    waiting.append((count, move.target, guesses[later]))
                    count += 1
                rows = [*self._expand_move(move, group, state, count, states[move.target, later])]
                self._choices[thread, group, later] = len(table), len(rows), move.target
                table += rows
                count += len(rows) - 1
                if len(table) > MAX_TRANSITIONS:
                    raise complexity_error()
        return tuple(table)

    def _expand_move(
        self, move: Move, group: int, state: int, spare: int, following: int
    ) -> Iterator[Transition]:
        """A row writes one symbol at most, so a move that writes more goes through states of its own."""
        writes = [(0, symbol) for symbol in move.written]
        if move.shift is not None:
            writes.append((1, move.shift))
        for own, (_, symbol) in enumerate(writes[:-1], spare):
            yield Transition(state, 0, own, 0, 1, 0, symbol, 0, (0,) * self.registers)
            state = own
        amounts = tuple(
            sum(amount for it, amount in move.amounts if it == at) for at in range(self.registers)
        )
        copies, offset = writes[-1] if writes else (0, 0)
        yield Transition(
            state, group, following, 1, int(bool(writes)), copies, offset, int(not group), amounts
        )

    @cached_property
    def _choice_arrays(self) -> tuple[Places, Places]:
        groups, sets = len(self._samples), len(self._sets)
        keys = np.array([(a * groups + b) * sets + c for a, b, c in self._choices], np.int64)
        order = np.argsort(keys)
        return keys[order], np.array([*self._choices.values()], np.int64).reshape(-1, 3)[order]

    def run(self, texts: Sequence[bytes]) -> Steps | None:
        """The run of each string, for the prover; None if the function is not defined for one of them."""
        lengths, symbols = symbols_of(texts)
        ends = np.cumsum(lengths) - 1
        groups, earlier = np.array(self.automaton.groups)[symbols], np.array(self._earlier)
        by_length = np.argsort(-lengths)
        longer = np.searchsorted(-lengths[by_length], -np.arange(lengths.max(initial=0)))
        later, chosen = np.zeros_like(symbols), np.zeros_like(symbols)
        last, first = ends[by_length], (ends - lengths + 1)[by_length]
        for distance, count in enumerate(longer[1:].tolist()):
            at = last[:count] - distance
            later[at - 1] = earlier[later[at], groups[at]]
        (keys, choices), threads = self._choice_arrays, np.ones(len(texts), np.int64)
        for distance, count in enumerate(longer.tolist()):
            at = first[:count] + distance
            key = (threads[:count] * len(self._samples) + groups[at]) * len(self._sets) + later[at]
            chosen[at] = places = np.searchsorted(keys, key)
            if places.max() >= len(keys) or (keys[places] != key).any():
                return None
            threads = choices[places, 2]
        sizes = choices[chosen, 1]
        read = np.zeros(int(sizes.sum()), np.int64)
        read[np.cumsum(sizes) - 1] = symbols
        counts = np.diff(np.cumsum(sizes)[ends], prepend=0)
        return Steps(counts, np.repeat(choices[chosen, 0], sizes) + offsets_within_runs(sizes), read)
