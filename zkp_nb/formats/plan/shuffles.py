"""Seeded shuffles: the function `shuffled` of plans, and the permutations of numpy's legacy generator."""

from __future__ import annotations

import re
from random import Random
from typing import Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Unsupported, call, columns_of, walk
from zkp_nb.formats.plan.operators import Plan, expressions_of, operators_of

MAX_ROWS: Final = 2**18
"""Rows that one plan may shuffle. Its program lists a place for each, and may have at most 16 MiB."""

MAX_DRAWN: Final = 2**22
"""Rows that the verifier may have to shuffle for one plan, including the earlier draws that it discards."""

_STATE_WORDS: Final = 624


class Shuffle(NamedTuple):
    """The result of `numpy.random.RandomState(seed).permutation(rows)`, after `draw` earlier calls of it."""

    rows: int
    seed: int
    draw: int = 0

    @classmethod
    def of(cls, *args: object) -> Shuffle:
        """The shuffle that `shuffled` has as its arguments after the position."""
        digits = [arg.value for arg in args if isinstance(arg, Literal) and arg.type == "number"]
        if not 2 <= len(digits) == len(args) <= 3 or not all(
            re.fullmatch("[0-9]{1,10}", it) for it in digits
        ):
            raise Unsupported(
                "The seed and the row count of a shuffle must be public whole numbers.",
                todo="Write the seed as a literal to publish it.",
            )
        return cls(*map(int, digits))

    def applied(self, position: Expr) -> Call:
        """The place that the shuffle gives the row at this position."""
        numbers = self if self.draw else self[:2]
        return call("shuffled", position, *(Literal(type="number", value=str(number)) for number in numbers))

    def places(self) -> list[int]:
        """The place of each row, which is the inverse of the permutation."""
        next_word, order = _generator(self.seed).getrandbits, list[int]()
        for _ in range(self.draw + 1):
            order = [*range(self.rows)]
            for last in reversed(range(1, self.rows)):
                mask = (1 << last.bit_length()) - 1
                while (other := next_word(32) & mask) > last:
                    pass
                order[last], order[other] = order[other], order[last]
        return sorted(range(self.rows), key=order.__getitem__)


def _generator(seed: int) -> Random:
    """MT19937 after `init_genrand`, which numpy uses for an integer. `Random(seed)` would use `init_by_array`."""
    state = [seed]
    for index in range(1, _STATE_WORDS):
        state.append((1812433253 * (state[-1] ^ state[-1] >> 30) + index) % 2**32)
    generator = Random(0)
    generator.setstate((3, (*state, _STATE_WORDS), None))
    return generator


def check_limits(*shuffles: Shuffle) -> None:
    """Refuses shuffles that numpy does not make, or that together cost the verifier too much."""
    if any(shuffle.rows < 1 or not 0 <= shuffle.seed < 2**32 for shuffle in shuffles):
        raise Unsupported("A shuffle needs at least one row, and a seed from 0 to 2^32 - 1.")
    if sum(shuffle.rows for shuffle in shuffles) > MAX_ROWS:
        raise Unsupported(f"A step can prove the shuffles of at most {MAX_ROWS:,} rows.")
    if sum(max(shuffle.rows, _STATE_WORDS) * (shuffle.draw + 1) for shuffle in shuffles) > MAX_DRAWN:
        raise Unsupported(f"Repeated shuffles can be proven up to {MAX_DRAWN:,} rows in all.")


def shuffles_of(plan: Plan) -> list[Shuffle]:
    """The distinct shuffles of a plan."""
    parts = (part for step in operators_of(plan) for expr in expressions_of(step) for part in walk(expr))
    calls = (part for part in parts if isinstance(part, Call) and part.function == "shuffled")
    return [*dict.fromkeys(Shuffle.of(*part.args[1:]) for part in calls)]


def only_draws(plan: Plan) -> bool:
    """Whether the row order of its one table decides no more than which rows a split draws, and their order."""
    shown = columns_of(*expressions_of(plan)) if isinstance(plan, op.Project) else None
    rows = plan.input if isinstance(plan, op.Project) else plan
    match rows.input if isinstance(rows, op.Sort) else rows:
        case op.Filter(input=op.Scan(position=position), predicate=predicate):
            is_drawn = _is_range(predicate) or bool(shuffles_of(plan))
            return shown is not None and position not in shown and is_drawn
    return False


def _is_range(predicate: Expr) -> bool:
    """Whether it selects the rows inside or outside two bounds. The first or last rows of a table have only one."""
    match predicate:
        case Call(function="not", args=(term,)):
            return _is_range(term)
        case Call(
            function="and", args=(Call(function=">=", args=(low, _)), Call(function="<", args=(high, _)))
        ):
            return low == high
    return False


def chosen_places(table: str, position: str) -> Plan:
    """The plan that gives each row of a table a place from 1 on, in an order that the prover chooses."""
    place = f"{position} place"
    rows = op.Window(
        input=op.Scan(table=table, position=position),
        measures=(op.Measure(name=place, function="row_number"),),
    )
    in_order = op.Sort(input=rows, keys=(op.SortKey(expr=Column(name=position)),))
    return op.Project(input=in_order, columns=(op.Named(name="place", expr=Column(name=place)),))


def chooses_places(plan: Plan) -> bool:
    """Whether it is a plan of `chosen_places`."""
    scan = next(operators_of(plan))
    return isinstance(scan, op.Scan) and plan == chosen_places(scan.table, scan.position or "")
