"""As-of joins: each row with the nearest one of another table that is no later, or no earlier."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.circuits.programs.program import Program
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.table import ColumnType, Table

from ..forging import claimed, forged, write_numbers
from ..frames import Case, committed, edited

TRADES = pd.DataFrame({"at": [5, 15, 20, 25, 38, 15], "who": [1, 1, 1, 1, 1, 2]})
QUOTES = pd.DataFrame({"at": [10, 20, 30, 12], "who": [1, 1, 1, 3], "bid": [100, 200, 300, 900]})
"""The bids of the trades are none, 100, 200, 200, 300 and none."""


def joined(trades: pd.DataFrame = TRADES, quotes: pd.DataFrame = QUOTES, **how: Any) -> Case:
    by = how.pop("by", "who")
    left, right = (frame.sort_values("at") for frame in (trades, quotes))
    result = pd.merge_asof(left, right, on="at", by=by or None, **how)
    parent, other = committed(trades, "trades"), committed(quotes, "quotes")
    child = committed(result.convert_dtypes(), "out", [parent, other])
    return Case(claims.asof_join(other, "at", by or (), **how), child, other)


def parts(case: Case) -> tuple[BoundTable, BoundTable, BoundTable]:
    """The output, the turns, and for each row the number of its turn and its own behind that."""
    found = [*case.statement.outputs, *case.statement.witnesses]
    output, turns, rows = (case.subjects[each] for each in found)
    return output, turns, rows


def row_of(subject: BoundTable, column: str, value: int) -> int:
    return int(np.flatnonzero(subject.table.column(column).data[0] == value)[0])


@pytest.mark.parametrize("direction", ["backward", "forward"])
@pytest.mark.parametrize("exact", [True, False])
@pytest.mark.parametrize("tolerance", [None, 4])
def test_what_pandas_joins_holds(direction: str, exact: bool, tolerance: int | None) -> None:
    case = joined(direction=direction, allow_exact_matches=exact, tolerance=tolerance)
    assert case.holds()
    assert max(case.sizes) <= 1024


def test_times_without_a_key_keys_of_text_and_rows_at_the_same_time() -> None:
    start = pd.Timestamp("2025-03-01")
    trades = pd.DataFrame(
        {"at": [start + pd.Timedelta(seconds=n) for n in range(8)], "who": list("abcaabbz")}
    )
    quotes = pd.DataFrame({"at": trades["at"].repeat(2).iloc[3:9], "who": list("aabbab"), "bid": range(6)})
    assert joined(trades, quotes, tolerance=pd.Timedelta("2s")).holds()
    case = joined(trades, quotes.drop(columns="who"), by="")
    assert case.holds()
    assert case.sentence == (
        "`out` is the as-of join of `trades` with `quotes`: each row of `trades` once, in the same order, with bid "
        "of the last row of `quotes` with at up to its at, nulls where there is none. Of several at the same time it "
        "is one."
    )


def test_the_order_of_the_left_rows() -> None:
    """The trades are not sorted by their times, as the output is."""
    assert not joined().statement.ordered  # type: ignore[attr-defined]
    case = joined(TRADES.sort_values("at"))
    assert case.statement.ordered  # type: ignore[attr-defined]
    assert case.holds()
    assert claimed(case, ordered=False) == []
    assert claimed(joined(), ordered=True)
    trades = case.subjects[case.statement.inputs[0]]
    assert forged(case, (trades, "at", "value", 0, 6))


def test_an_older_row_is_refused() -> None:
    """The trade at 25 goes behind the turn of 10, after the one at 15, and not behind that of 20."""
    case = joined()
    output, turns, rows = parts(case)
    row, older, newer = row_of(output, "at", 25), row_of(turns, "right 0", 100), row_of(turns, "right 0", 200)
    moved = [(output, "bid", "value", row, 100)]
    assert forged(case, *moved)
    moved += [(rows, "turn", "value", row, older), (rows, "number", "value", row, 1)]
    moved += [(turns, "size", "value", newer, 2), (turns, "last", "value", newer, 25)]
    moved += [(turns, "size", "value", newer + 1, 1), (turns, "last", "value", newer + 1, 20)]
    assert forged(case, *moved)
    # A turn at which nothing was before, one that begins a key, one that is later, or one of another key.
    assert forged(case, *moved, (turns, "some", "value", newer, False))
    assert forged(case, *moved, (turns, "same", "value", newer, False))
    assert forged(case, *moved, (turns, "time", "value", newer, 26))
    other = [(turns, "key0", "value", newer, 2), (turns, "key0 before", "value", newer + 1, 2)]
    assert forged(case, *moved, *other)
    assert forged(case, *moved, *other, (turns, "same", "value", newer, False))


def test_a_row_at_the_time_of_a_turn_is_behind_it() -> None:
    """The trade at 20 goes before the turn of 20: no time goes back."""
    case = joined()
    output, turns, rows = parts(case)
    row, older, newer = row_of(output, "at", 20), row_of(turns, "right 0", 100), row_of(turns, "right 0", 200)
    moved = [(output, "bid", "value", row, 100)]
    moved += [(rows, "turn", "value", row, older), (rows, "number", "value", row, 1)]
    moved += [(rows, "number", "value", row_of(output, "at", 25), 0)]
    moved += [(turns, "size", "value", newer, 2), (turns, "last", "value", newer, 20)]
    moved += [(turns, "size", "value", newer + 1, 1)]
    assert forged(case, *moved)
    assert forged(case, *moved, (turns, "some", "value", newer, False))


def test_a_later_row_is_refused() -> None:
    """The trade at 15 goes behind the turn of 20, before the others there."""
    case = joined()
    output, turns, rows = parts(case)
    own = output.table.column("who").data[0] == 1
    at = [int(np.flatnonzero(own & (output.table.column("at").data[0] == time))[0]) for time in (15, 20, 25)]
    newer = row_of(turns, "right 0", 200)
    moved = [(output, "bid", "value", at[0], 200), (rows, "turn", "value", at[0], newer)]
    moved += [(rows, "number", "value", row, number) for number, row in enumerate(at)]
    moved += [(turns, "size", "value", newer, 0), (turns, "last", "value", newer, 10)]
    assert forged(case, *moved, (turns, "size", "value", newer + 1, 3))


def test_a_row_that_follows_itself_is_refused() -> None:
    """The trade at 25 is behind no turn, and comes 0 after itself: so it might have what it likes."""
    case = joined()
    output, turns, _ = parts(case)
    row, newer = row_of(output, "at", 25), row_of(turns, "right 0", 200)
    for column, value in (("size", 1), ("last", 20)):
        held = BoundTable(turns.dataset_id, turns.record, case.tables[turns.dataset_id])
        case.tables[turns.dataset_id] = edited(held, column, "value", newer + 1, value)
    ((part, number),) = {
        (part, int(each.label.split("/")[1]))
        for part, program in enumerate(case.programs)
        for each in program.aux
        if each.label.startswith("number/") and each.extent.rows == len(TRADES)
    }
    assert case.cheated(lambda aux: write_numbers(aux, number, {row: 0}), part)


def test_a_turn_that_the_line_passes_by_is_refused() -> None:
    """The quotes at 20 and 30 follow each other in a circle of their own, as if they were one moment."""
    quotes = QUOTES.assign(at=[10, 20, 20, 12])
    case = joined(quotes=quotes, trades=TRADES.assign(at=[5, 15, 16, 17, 18, 15]))
    _, turns, _ = parts(case)
    first, second = row_of(turns, "right 0", 200), row_of(turns, "right 0", 300)
    held = turns.table
    before = {"right 0 before": "right 0", "last": "time"}
    circle = [(turns, to, "value", first, int(held.column(of).data[0][second])) for to, of in before.items()]
    size = int(held.column("size").data[0][first])
    circle += [(turns, "size", "value", first, 0), (turns, "size", "value", second + 1, size)]
    assert forged(case, *circle)


def test_nulls_in_place_of_a_row_are_refused() -> None:
    case = joined()
    output, turns, _ = parts(case)
    row, newer = row_of(output, "at", 38), row_of(turns, "right 0", 300)
    null = [(output, "bid", "value", row, 0), (output, "bid", "null", row, True)]
    assert forged(case, *null)
    for at, name in ((newer, "right 0"), (newer + 1, "right 0 before")):
        null += [(turns, name, "value", at, 0), (turns, name, "null", at, True)]
    assert forged(case, *null)
    assert forged(case, *null, (turns, "side", "value", newer, False))


def test_a_turn_without_a_row_takes_none_away() -> None:
    """Without a tolerance none comes in the middle of a key. One that nobody quoted at 22 would leave the next trade
    nothing."""
    more = pd.DataFrame({"at": [22, 99], "who": [1, pd.NA], "bid": [pd.NA, 7]})
    case = joined(quotes=pd.concat([QUOTES, more]).astype("Int64"), trades=TRADES.astype("Int64"))
    _, turns, _ = parts(case)
    late, right = row_of(turns, "time", 22), case.subjects[case.statement.inputs[1]]
    assert case.holds()
    assert forged(case, (turns, "side", "value", late, False), (right, "who", "null", len(QUOTES), True))


def test_an_invented_row_is_refused() -> None:
    """Before the first quote, and for a key that has none."""
    case = joined()
    output, turns, _ = parts(case)
    for at, (row, key) in enumerate(((row_of(output, "at", 5), 1), (row_of(output, "who", 2), 2))):
        keys = turns.table.column("key0").data[0]
        empty = int(np.flatnonzero((keys == key) & ~turns.table.column("side").data[0])[0])
        told = [(output, "bid", "value", row, 7 + at), (output, "bid", "null", row, False)]
        assert forged(case, *told)
        for place, name in ((empty, "right 0"), (empty + 1, "right 0 before")):
            told += [(turns, name, "value", place, 7 + at), (turns, name, "null", place, False)]
        assert forged(case, *told)
        assert forged(case, *told, (turns, "side", "value", empty, True))


def test_a_right_row_without_a_turn_is_refused() -> None:
    case = joined()
    quotes = case.subjects[case.statement.inputs[1]]
    assert forged(case, (quotes, "at", "value", 3, 13))
    assert forged(case, (quotes, "who", "value", 3, 2))


def test_the_tolerance_is_kept() -> None:
    """The trade at 25 is 5 behind the quote at 20, which a turn at 25 ends."""
    case = joined(tolerance=4)
    output, turns, _ = parts(case)
    row, ends = row_of(output, "at", 25), row_of(turns, "time", 25)
    told = [(output, "bid", "value", row, 200), (output, "bid", "null", row, False)]
    assert forged(case, *told)
    assert forged(case, *told, (turns, "time", "value", ends, 26))
    assert forged(case, *told, (turns, "time", "value", ends, 26), (turns, "until", "value", ends, 25))
    assert claimed(case, tolerance=5)
    assert claimed(case, tolerance=3)
    with pytest.raises(StatementError, match="does not have the columns"):
        claimed(case, tolerance=None)


def test_no_row_is_behind_a_turn_for_longer_than_allowed() -> None:
    """The turns are those of a tolerance of 5, and each says of the one before it until when 4 would hold."""

    def shorter(trades: pd.DataFrame) -> list[str]:
        case = joined(trades, tolerance=5)
        _, turns, _ = parts(case)
        for at, side in enumerate(turns.table.column("side").data[0]):
            after = (at + 1) % turns.table.n_rows
            if side:
                held = BoundTable(turns.dataset_id, turns.record, case.tables[turns.dataset_id])
                until = int(turns.table.column("until").data[0][after])
                case.tables[turns.dataset_id] = edited(held, "until", "value", after, until - 1)
        return claimed(case, tolerance=4)

    near = pd.DataFrame({"at": [5, 12, 24], "who": 1})
    assert shorter(near) == [] != shorter(pd.concat([near, pd.DataFrame({"at": [25], "who": [1]})]))


def test_a_turn_of_another_key_is_no_later_one() -> None:
    """The quote of another key comes after all others."""
    case = joined(quotes=QUOTES.assign(at=[10, 20, 30, 200]))
    _, turns, _ = parts(case)
    assert forged(case, (turns, "same", "value", row_of(turns, "right 0", 900), True))


def test_a_tolerance_is_no_distance_of_floats() -> None:
    """Their cells keep their order alone: nearly all numbers above 1 are less than the cell of 0.5 apart."""
    with pytest.raises(StatementError, match="is float64, on which an as-of join cannot be proven"):
        _with_float_times(joined(by=""))
    with pytest.raises(StatementError, match="is float64, for which an as-of join cannot prove a tolerance"):
        _with_float_times(joined(by="", tolerance=4), tolerance=0.5)


def _with_float_times(case: Case, **changes: Any) -> tuple[Program, ...]:
    """The programs of the statement about tables whose times are floats."""
    kind, floats = ColumnType("float64"), {}
    for each, subject in case.subjects.items():
        columns = (
            replace(column, type=kind) if column.name in ("at", "time") else column
            for column in subject.table.columns
        )
        floats[each] = committed(Table(subject.table.n_rows, tuple(columns)), subject.name)
    ids = {
        part: tuple(floats[each].dataset_id for each in getattr(case.statement, part))
        for part in ("inputs", "outputs", "witnesses")
    }
    records = {each.dataset_id: each.record for each in floats.values()}
    return case.statement.model_copy(update=ids | changes).programs(records)


def test_times_at_the_ends_of_their_type() -> None:
    trades = pd.DataFrame({"at": [-(2**63), 3, 2**63 - 1], "who": 1})
    assert joined(trades).holds()
    assert joined(trades, tolerance=4).holds()
    quotes = QUOTES.assign(at=[10, 20, 30, 2**63 - 1])
    assert joined(trades, quotes).holds()
    with pytest.raises(StatementError, match="Times lie at an end of what column 'at' can hold"):
        joined(trades, quotes, allow_exact_matches=False)


def test_the_statement_says_which_way_it_looks() -> None:
    case = joined(tolerance=4)
    assert claimed(case, forward=True)
    assert claimed(case, exact=False)


def test_what_is_no_such_join() -> None:
    trades, quotes = committed(TRADES, "trades"), committed(QUOTES, "quotes")
    result = pd.merge_asof(TRADES.sort_values("at"), QUOTES.sort_values("at"), on="at", by="who")
    child = committed(result.assign(bid=result.bid.fillna(7)).astype(int), "out", [trades])
    with pytest.raises(
        StatementFalse, match="2 rows of `out` do not hold what the nearest row of `quotes` has"
    ):
        Case(claims.asof_join(quotes, "at", "who"), child, quotes)
    with pytest.raises(StatementError, match="different numbers of key columns"):
        claims.asof_join(quotes, "at", "who", right_by=["who", "bid"])
