"""The function `shuffled`: a column of places that the verifier lists itself."""

from __future__ import annotations

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Balance, PublicRows
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import look_up
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.shuffles import Shuffle, check_limits
from zkp_nb.util.arrays import np


def shuffled(rows: Rows, position: Value, *settings: Value) -> Value:
    """The place that a seeded shuffle gives each position. One that is null or out of range has no proof."""
    if rows.circuit.version == 1:
        raise Unsupported("The function 'shuffled' is not supported.")
    if position.kind != "number" or position.unit != 1 or position.divisor != ONE:
        raise Unsupported("The function 'shuffled' takes a row number.")
    rows.circuit.check_whole()
    shuffle = Shuffle.of(*(setting.literal for setting in settings))
    table, place = _listed(rows.circuit, shuffle)
    rows.zero(position.null)
    if position.number == table.space.index:
        return Value("number", place)

    def positions() -> Places:
        numbers = rows.values(position.number)
        if numbers.min() < 0 or numbers.max() >= shuffle.rows:
            raise StatementFalse("The plan shuffles more rows than its shuffle has.")
        return np.where(rows.mask, numbers.astype(np.int64), -1)

    (found,) = look_up(rows, [position.number], table, [table.space.index], [place], positions)
    return Value("number", found)


def _listed(circuit: Circuit, shuffle: Shuffle) -> tuple[Rows, Term]:
    """A row for each position, and its place."""
    known = circuit.once("shuffles", dict[Shuffle, tuple[Rows, Term]])
    if shuffle not in known:
        check_limits(*known, shuffle)
        rows, places = Rows(circuit.space(shuffle.rows)), shuffle.places()
        place = rows.space.word(0, shuffle.rows - 1, lambda: np.array(places))
        circuit.add(
            Balance((rows.side([rows.space.index, place]),), PublicRows.uncached([*enumerate(places)]))
        )
        rows.note_key([place])
        known[shuffle] = rows, place
    return known[shuffle]
