"""One witness table for the runs of all automata of a plan: a row for each transition that is taken."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, partial
from itertools import accumulate
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import public_table
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.lookups import (
    GAP,
    MAX_STEPS,
    Query,
    choose_size,
    int_column,
    look_up_all,
    offsets_within_runs,
    pad,
    require_zero,
)
from zkp_nb.circuits.plans.strings.machines import complexity_error
from zkp_nb.circuits.plans.strings.memory import Memory, gather_to_live_rows
from zkp_nb.circuits.plans.strings.transducers import Automaton, Steps, Transition
from zkp_nb.circuits.plans.terms import ZERO, Term, lift
from zkp_nb.util.arrays import np

MAX_LISTED: Final = 49_152
"""The maximum number of transitions in all automata of one plan."""

_IDLE: Final = Automaton((0,), (Transition(0, 0, 0, 0, 0, 0, 0, 1),))
"""Automaton 0 fills the table."""

_FIELDS: Final = ("automaton", *Transition._fields[:-1])


class Work(NamedTuple):
    """The runs of one automaton, for the prover.

    Attributes:
        origins: the address from which each reads.
        targets: the address from which each writes.
    """

    steps: Steps
    origins: Places
    targets: Places


def register_totals(automaton: Automaton, steps: Steps, register: int) -> Integers:
    """The result of each run in one register, for the prover."""
    amounts = _by_step(automaton, steps, lambda transition: transition.amounts[register])
    # Sums over many runs may wrap around, which their differences undo.
    return np.diff(np.cumsum(amounts)[np.cumsum(steps.counts) - 1], prepend=0)


def written_strings(automaton: Automaton, steps: Steps) -> list[bytes]:
    """What each run writes before the end of its string, for the prover."""
    copies = _by_step(automaton, steps, lambda transition: transition.copies)
    symbols = copies * steps.symbols + _by_step(automaton, steps, lambda transition: transition.offset)
    data = (symbols[symbols > 0] - 1).astype(np.uint8).tobytes()
    ends = np.cumsum(symbols > 0)[np.cumsum(steps.counts) - 1].tolist()
    return [data[start:end] for start, end in zip([0, *ends], ends, strict=False)]


def _by_step(automaton: Automaton, steps: Steps, field: Callable[[Transition], int]) -> Integers:
    """A field of each step's transition. Most transitions are never taken."""
    fields = np.zeros(len(automaton.transitions), np.int64)
    fields[steps.transitions] = 1
    taken = np.flatnonzero(fields)
    fields[taken] = [field(automaton.transitions[number]) for number in taken.tolist()]
    return fields[steps.transitions]


class _Request(NamedTuple):
    automaton: int
    rows: Rows
    key: list[Term]
    work: Callable[[], Work]
    places: Callable[[], Places]


class Runs:
    """Collects the runs on one memory, and proves them and the memory at the end of the circuit."""

    def __init__(self, memory: Memory) -> None:
        self._memory, self._circuit = memory, memory.circuit
        self._automata = {_IDLE: 0}
        self._requests: list[_Request] = []
        self._is_closed = False
        self.max_listed = MAX_LISTED
        self._circuit.defer(self._close)

    @classmethod
    def of(cls, memory: Memory) -> Runs:
        """The runs of a memory."""
        return memory.circuit.once((cls.__name__, memory), partial(cls, memory))

    def require_walks(self, queries: Sequence[Query]) -> None:
        """Requires these `Memory.walks`."""
        self._circuit.check_open(is_closed=self._is_closed)
        self._memory.walks += queries

    def require(
        self, rows: Rows, automaton: Automaton, ends: tuple[Term, Term], bounds: Sequence[tuple[int, int]],
        work: Callable[[], Work], places: Callable[[], Places],
    ) -> list[Term]:  # fmt: skip
        """Requires an accepting run for each live row, and returns its registers. They mean nothing on other rows.

        Args:
            ends: the addresses from which it reads and writes.
            bounds: of each register after any accepting run.
            places: the run of each live row, for the prover.
        """
        self._circuit.check_open(is_closed=self._is_closed)
        number = self._automata.setdefault(automaton, len(self._automata))
        if sum(len(each.transitions) for each in self._automata) > self.max_listed:
            raise complexity_error()

        def cells(register: int) -> Integers:
            return gather_to_live_rows(
                rows, places, lambda: register_totals(automaton, work().steps, register)
            )

        totals = [int_column(rows.space, partial(cells, at)).within(*each) for at, each in enumerate(bounds)]
        self._requests.append(_Request(number, rows, [lift(number), *ends, *totals], work, places))
        return totals

    def _close(self) -> None:
        self._is_closed = True
        if not self._requests:
            self._memory.close([])
            return

        def step_count() -> int:
            return sum(len(each.work().steps.symbols) for each in self._requests)

        space = self._circuit.space(
            choose_size(self._circuit, 256, MAX_STEPS, step_count, "bytes that string functions process")
        )
        table = _Table(space, [*self._automata], self._requests)
        self._memory.close(table.reads)


class _Table:
    """The runs, one after another.

    Attributes:
        reads: the lookups of the symbols that they read and write.
    """

    def __init__(self, space: Space, automata: Sequence[Automaton], requests: Sequence[_Request]) -> None:
        self._space, self._requests = space, requests
        self._counts = cache(lambda: self._run_cells(lambda work: work.steps.counts))
        rows, registers = Rows(space), max(len(each.key) for each in requests) - 3
        row, amounts = self._transition_columns(automata, registers)
        symbol = int_column(space, lambda: self._step_cells(lambda request: request.work().steps.symbols))
        self._require_symbol_groups(automata, [row["automaton"], symbol, row["group"]])
        written = int_column(space, lambda: space.values(row["copies"] * symbol + row["offset"]))
        require_zero(space, row["copies"] * symbol + row["offset"] - written)

        origin = int_column(space, lambda: self._repeat_per_step(lambda work: work.origins))
        target = int_column(space, lambda: self._repeat_per_step(lambda work: work.targets))
        counted = [row["reads"], row["writes"], *amounts]
        before = [int_column(space, partial(self._prefix_sums, each)) for each in counted]
        after = [own + step for own, step in zip(before, counted, strict=True)]
        first = space.bit(lambda: pad(offsets_within_runs(self._counts()) == 0, space.rows, 1))
        require_zero(space, *(first * each for each in (row["state"], *before)))
        run = [row["automaton"], origin, target]
        space.circuit.balance(
            [rows.where(1 - row["last"]).side([space.index + 1, *run, row["following"], *after])],
            [rows.where(1 - first).side([space.index, *run, row["state"], *before])],
        )
        results = [self._result_query(at, registers) for at in range(len(requests))]
        look_up_all(results, rows.where(row["last"]), [*run, *after[2:]], 4)
        self.reads = [_memory_query(rows.where(row["reads"]), origin + before[0], symbol)]
        if any(each.writes for automaton in automata for each in automaton.transitions):
            self.reads.append(_memory_query(rows.where(row["writes"]), target + before[1], written))

    def _transition_columns(
        self, automata: Sequence[Automaton], registers: int
    ) -> tuple[dict[str, Term], list[Term]]:
        listed = [
            (number, *move[:-1], *move.amounts, *[0] * (registers - len(move.amounts)))
            for number, automaton in enumerate(automata)
            for move in automaton.transitions
        ]
        starts = [0, *accumulate(len(each.transitions) for each in automata)]
        places = cache(
            lambda: self._step_cells(lambda job: starts[job.automaton] + job.work().steps.transitions)
        )

        def cells(field: Sequence[int]) -> Integers:
            return np.array(field, np.int64)[places()]

        table, key = public_table(self._space.circuit, listed)
        columns = [
            int_column(self._space, partial(cells, field)).within(min(field), max(field))
            for field in zip(*listed, strict=True)
        ]
        look_up_all([Query(Rows(self._space).side(columns), places)], table, key, 1)
        return dict(zip(_FIELDS, columns, strict=False)), columns[len(_FIELDS) :]

    def _require_symbol_groups(self, automata: Sequence[Automaton], key: list[Term]) -> None:
        listed = [(number, *each) for number, it in enumerate(automata) for each in enumerate(it.groups)]
        starts = [0, *accumulate(len(each.groups) for each in automata)]
        places = partial(self._step_cells, lambda job: starts[job.automaton] + job.work().steps.symbols)
        look_up_all(
            [Query(Rows(self._space).side(key), places)], *public_table(self._space.circuit, listed), 1
        )

    def _result_query(self, at: int, registers: int) -> Query:
        request = self._requests[at]

        def places() -> Places:
            earlier = sum(len(each.work().steps.symbols) for each in self._requests[:at])
            return (earlier + np.cumsum(request.work().steps.counts) - 1)[request.places()]

        return Query(request.rows.side([*request.key, *[ZERO] * (3 + registers - len(request.key))]), places)

    def _step_cells(self, cells: Callable[[_Request], Places]) -> Places:
        return pad(np.concatenate([*map(cells, self._requests)]), self._space.rows)

    def _run_cells(self, cells: Callable[[Work], Places]) -> Places:
        return np.concatenate([cells(each.work()) for each in self._requests])

    def _repeat_per_step(self, cells: Callable[[Work], Places]) -> Places:
        return pad(np.repeat(self._run_cells(cells), self._counts()), self._space.rows)

    def _prefix_sums(self, term: Term) -> Integers:
        """The sum of a term over the earlier rows of each row's run."""
        counts = self._counts()
        own = self._space.values(term)[: counts.sum()]
        sums = np.cumsum(own) - own
        return pad(sums - np.repeat(sums[np.cumsum(counts) - counts], counts), self._space.rows)


def _memory_query(rows: Rows, address: Term, symbol: Term) -> Query:
    return Query(rows.side([address, symbol]), lambda: rows.space.values(address)[rows.mask] % GAP)
