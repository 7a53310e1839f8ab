"""A smaller table of transitions for programs that seldom backtrack and write nothing, such as parsers.

A state is a position in the program, with the preferred positions: those that paths of higher priority have reached.
A run can end only if no such path accepts too, so the only accepting run is the first accepting path.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Final, TypeAlias

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.strings.machines import complexity_error
from zkp_nb.circuits.plans.strings.transducers import (
    MAX_TRANSITIONS,
    Move,
    Steps,
    Transducer,
    Transition,
    symbols_of,
)
from zkp_nb.util.arrays import np

_State: TypeAlias = tuple[int, frozenset[int]]

_TRANSITION_WORK: Final = 8


def _without_dead_ends(table: list[Transition]) -> list[Transition]:
    """The transitions after which a run can still end."""
    sources = defaultdict(list)
    for step in table:
        sources[step.following].append(step.state)
    alive = set()
    waiting = [step.following for step in table if step.last]
    while waiting:
        state = waiting.pop()
        if state not in alive:
            alive.add(state)
            waiting += sources[state]
    numbers = {state: number for number, state in enumerate(sorted({0, *alive}))}
    kept = (step for step in table if step.following in alive)
    return [step._replace(state=numbers[step.state], following=numbers[step.following]) for step in kept]


class ForwardTransducer(Transducer):
    """The same function as a `Transducer` of its program."""

    def _transitions(self) -> tuple[Transition, ...]:
        """In breadth-first order."""
        states: list[_State] = [(1, frozenset())]
        numbers = {states[0]: 0}
        table: list[Transition] = []
        for number, state in enumerate(states):
            for group in range(len(self._samples)):
                for move, following in self._successors(state, group):
                    if following not in numbers:
                        numbers[following] = len(states)
                        states.append(following)
                    (transition,) = self._expand_move(move, group, number, 0, numbers[following])
                    table.append(transition)
                    self._spend(_TRANSITION_WORK)
        table = _without_dead_ends(table)
        if len(table) > MAX_TRANSITIONS:
            raise complexity_error()
        return tuple(table)

    def _successors(self, state: _State, group: int) -> Iterator[tuple[Move, _State]]:
        thread, earlier = state
        moves = self._moves[thread][group]
        if not moves:
            self._spend(1)
            return
        targets = [move.target for position in earlier for move in self._moves[position][group]]
        self._spend(len(earlier) + len(moves) * (len(moves) + len(targets)))
        preferred = frozenset(targets)
        for move in moves:
            # All paths accept at one position, so this also keeps a run from ending together with a preferred one.
            if move.target not in preferred and not move.refused:
                yield move, (move.target, preferred)
            preferred |= {move.target}

    @cached_property
    def _reachable_sets(self) -> tuple[Places, dict[tuple[int, int, int], int]]:
        """For the prover, who follows all runs at once, as a numbered set of states.

        Returns:
            The next set, by set and group; and the transition, by set, group and following state, which is -1 at
            the end of the string.
        """
        leaving: dict[tuple[int, int], list[tuple[int, int]]] = defaultdict(list)
        for number, step in enumerate(self.automaton.transitions):
            leaving[step.state, step.group].append((-1 if step.last else step.following, number))
        sets = [frozenset[int]({0})]
        numbers = {sets[0]: 0}
        next_sets = []
        arrivals = {}
        for number, states in enumerate(sets):
            for group in range(len(self._samples)):
                steps = dict(step for state in states for step in leaving[state, group])
                arrivals.update({(number, group, following): step for following, step in steps.items()})
                reached = frozenset(steps)
                if reached not in numbers:
                    numbers[reached] = len(sets)
                    sets.append(reached)
                next_sets.append(numbers[reached])
            if len(sets) > MAX_TRANSITIONS:
                raise complexity_error()
        return np.array(next_sets).reshape(len(sets), -1), arrivals

    def run(self, texts: Sequence[bytes]) -> Steps | None:
        """Finds the reachable states from the left, and then the one accepting run from the right."""
        next_sets, arrivals = self._reachable_sets
        lengths, symbols = symbols_of(texts)
        groups = np.array(self.automaton.groups)[symbols]
        ends = np.cumsum(lengths) - 1
        sets = np.zeros_like(symbols)
        places = ends - lengths + 1
        while len(places := places[groups[places] > 0]):
            sets[places + 1] = next_sets[sets[places], groups[places]]
            places = places + 1
        chosen = []
        state = -1
        for reachable, group in zip(sets[::-1].tolist(), groups[::-1].tolist(), strict=True):
            number = arrivals.get((reachable, group, state if group else -1))
            if number is None:
                return None
            chosen.append(number)
            state = self.automaton.transitions[number].state
        return Steps(lengths, np.array(chosen[::-1], np.int64), symbols)
