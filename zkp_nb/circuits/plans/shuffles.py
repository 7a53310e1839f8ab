"""The function `shuffle_position`: a column of places that the verifier draws itself."""

from __future__ import annotations

from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Balance, ShuffleRows
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import look_up
from zkp_nb.circuits.plans.permutations import note_permutation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.plan.shuffles import Shuffle, check_limits, shuffles_of
from zkp_nb.util.arrays import np
from zkp_nb.util.reasons import Reason

MAX_LISTED_ROWS: Final = 2**18
"""Rows that one plan may shuffle unless its shuffles are summed. A program may have at most 16 MiB."""

_TOO_MANY_TO_LIST: Final = Reason(
    f"A shuffle of more than {MAX_LISTED_ROWS:,} rows needs a receipt of format 11.",
    "Upgrade the server, and split again.",
)


def shuffle_position(rows: Rows, position: Value, *settings: Value) -> Value:
    """The place that a seeded shuffle gives each position. One that is null or out of range has no proof."""
    if rows.circuit.version == 1:
        raise Unsupported("The function 'shuffled' is not supported.")
    keys = [position, *settings[4:]]
    if any(key.kind != "number" or key.unit != 1 or key.divisor != ONE for key in keys):
        raise Unsupported("The function 'shuffled' takes a row number.")
    rows.circuit.check_whole()
    shuffle = Shuffle.of(*(setting.literal for setting in settings))
    table, (place, *rank) = _shuffle_table(rows.circuit, shuffle)
    for key in keys:
        rows.require_zero(key.null)
    if position.number == table.space.index and not rank:
        return Value("number", place)

    def positions() -> Places:
        numbers = rows.values(position.number)
        if numbers.min() < 0 or numbers.max() >= shuffle.rows:
            raise StatementFalse("The plan shuffles more rows than its shuffle has.")
        return np.where(rows.mask, numbers.astype(np.int64), -1)

    new_place, *listed_rank = look_up(
        rows, [position.number], table, [table.space.index], [place, *rank], positions
    )
    if rank:
        rows.require_zero(listed_rank[0] - keys[1].number)
    # Distinct positions on all rows of the shuffle's space take each place once.
    is_whole = rows.live == ONE and rows.space is table.space
    if is_whole and rows.is_key([position.number - position.number.linear[1]]):
        note_permutation(rows, new_place)
    return Value("number", new_place)


def check_shuffles(plan: Plan, version: int) -> None:
    """Refuses a malformed shuffle. Sentences and audits read every one, even if it is not lowered."""
    if any(shuffle.recipe for shuffle in shuffles_of(plan)) and version < 3:
        raise Unsupported("A shuffle with a recipe needs version 3 of plans.")


def _shuffle_table(circuit: Circuit, shuffle: Shuffle) -> tuple[Rows, list[Term]]:
    """A row for each position, with its place and, if the shuffle is stratified, the rank of its class."""
    known = circuit.once("shuffles", dict[Shuffle, tuple[Rows, list[Term]]])
    if shuffle not in known:
        check_limits(*known, shuffle)
        if not circuit.sums_shuffles and sum(other.rows for other in (*known, shuffle)) > MAX_LISTED_ROWS:
            raise Unsupported(_TOO_MANY_TO_LIST)
        rows = Rows(circuit.space(shuffle.rows))
        columns = [rows.space.word(0, shuffle.rows - 1, lambda: np.array(shuffle.columns()[0], np.int64))]
        if shuffle.classes:
            columns.append(rows.space.word(0, shuffle.rows, lambda: np.array(shuffle.columns()[1], np.int64)))
        public = ShuffleRows(shuffle, circuit.sums_shuffles, circuit.is_lean)
        circuit.add(Balance((rows.side([rows.space.index, *columns]),), public))
        rows.note_key(columns[:1])
        note_permutation(rows, columns[0])
        known[shuffle] = rows, columns
    return known[shuffle]
