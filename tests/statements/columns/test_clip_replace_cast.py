"""Values rewritten row by row: cut off, replaced, cast, cut into bins."""

from __future__ import annotations

from itertools import product

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.table import ColumnType, from_frame

from ..forging import claimed, forged, numbers_of, read_number, write_numbers
from ..frames import Case, committed

FRAME = pd.DataFrame(
    {
        "k": [1, 2, 3, 4, 5],
        "v": [1.5, 2.5, None, 4, 5],
        "s": ["a", "b", None, "d", "a"],
    }
)
PARENT = committed(FRAME, "in")


def clipped(low: float | None, high: float | None, column: str = "v") -> Case:
    child = FRAME.assign(**{column: FRAME[column].clip(low, high)})
    return Case(claims.clip(column, low, high), committed(child, "out", [PARENT]))


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize(("low", "high"), [(2, 4), (2, None), (None, 4), (3, 3), (0, 100), (-2, -1)])
def test_values_cut_off(low: float | None, high: float | None) -> None:
    case = clipped(low, high)
    assert case.sizes == [864]
    assert case.holds()


def test_what_is_cut_off_is_said() -> None:
    assert clipped(2, 4).sentence == (
        "`out` has the rows of `in` in the same order, with v clipped to at least 2 and at most 4."
    )


@pytest.mark.parametrize(
    ("column", "part", "row", "value"),
    [
        ("v", "value", 0, 15),
        ("v", "value", 1, 20),
        ("v", "value", 4, 50),
        ("v", "null", 2, False),
        ("k", "value", 0, 2),
    ],
)
def test_other_values_than_the_bounds_are_refused(
    column: str, part: str, row: int, value: int | bool
) -> None:
    case = clipped(2, 4)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, column, part, row, value))


def test_other_places_are_refused() -> None:
    case = clipped(2, 4)
    (label,) = (each.label for each in case.programs[0].aux if each.label.startswith("place"))
    assert case.cheated(lambda aux: aux[label].__setitem__(1, -1))


def test_a_value_beside_a_null_is_refused() -> None:
    case = clipped(2, 4)
    output = case.subjects[case.statement.outputs[0]]
    assert forged(case, (PARENT, "v", "value", 2, 30), (output, "v", "value", 2, 30))


def test_a_bound_may_have_more_digits_than_the_numbers() -> None:
    """As quantiles of whole numbers have."""
    frame = pd.DataFrame({"n": [-3, 0, 2, 3, 7, 8]})
    claim = claims.clip("n", -1.25, 2.5)
    case = Case(claim, committed(frame.clip(-1.25, 2.5), "out", [committed(frame, "in")], aligned=False))
    assert case.holds()
    assert case.sentence.endswith("with n clipped to at least -1.25 and at most 2.5.")
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    cells = output.table.column("n").data[0].tolist()
    assert cells == [-125, 0, 200, 250, 250, 250]
    for row, cell in enumerate(cells):
        for other in (cell - 1, cell + 1, cell - 50, 300):
            assert forged(case, (output, "n", "value", row, other)), (row, other)
    wrong = committed(frame.clip(-1.25, 2.75), "out", [committed(frame, "in")], aligned=False)
    with pytest.raises(StatementFalse, match="3 values of column 'n' of `out` do not follow"):
        claim.state(wrong)


def replaced(column: str, values: dict[object, object], others: str = "keep") -> Case:
    new = FRAME[column].replace(values) if others == "keep" else FRAME[column].map(values)  # type: ignore[arg-type]
    child = FRAME.assign(**{column: new.convert_dtypes()})
    claim = claims.replace(column, values, others=others)
    return Case(claim, committed(child, "out", [PARENT]))


def test_texts_replaced_by_numbers_leave_no_others() -> None:
    frame, codes = FRAME[["s"]].dropna(), {"a": 1, "b": 2, "d": 3}
    child = committed(frame.assign(s=frame.s.map(codes)), "out", [committed(frame, "in")])
    with pytest.raises(StatementError, match=r'so no other value was kept.*write others="null"'):
        claims.replace("s", codes).state(child)
    assert Case(claims.replace("s", codes, others="null"), child).holds()


def test_values_replaced_by_a_dictionary() -> None:
    case = replaced("s", {"a": "alpha", "d": None})
    assert case.sizes == [832]
    assert case.sentence == (
        "`out` has the rows of `in` in the same order, with s replaced: 'a' by 'alpha' and 'd' by null, "
        "other values kept."
    )
    assert case.holds()
    assert replaced("k", {3: 7}).holds()
    assert replaced("k", {at: 10 * at for at in range(12)}).holds()
    assert replaced("v", {1.5: 2.5}).holds()


def test_values_mapped_by_a_dictionary() -> None:
    case = replaced("s", {"a": 1, "d": 2}, "null")
    assert case.sentence.endswith("with s replaced: 'a' by 1 and 'd' by 2, other values by null.")
    assert case.holds()


@pytest.mark.parametrize(
    ("part", "row", "value"),
    [("head", 0, 5), ("tail", 0, 5), ("head", 1, 5), ("null", 1, True), ("null", 3, False)],
)
def test_other_replacements_are_refused(part: str, row: int, value: int | bool) -> None:
    case = replaced("s", {"a": "alpha", "d": None})
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, "s", part, row, value))


def test_a_replacement_that_is_passed_over_is_refused() -> None:
    case = replaced("k", {3: 7, 4: 8})
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, "k", "value", 2, 3))
    assert forged(case, (output, "k", "value", 2, 8))


def test_large_dictionaries_are_tables() -> None:
    with pytest.raises(StatementError, match="1 to 12 pairs"):
        replaced("k", {at: at for at in range(13)})


def test_casts() -> None:
    frame = pd.DataFrame(
        {"i": [1, 2], "b": [True, False], "d": pd.to_datetime(["2024-01-01", "1969-01-01"]).date}
    )
    parent = committed(frame, "in")
    other = from_frame(frame.assign(b=[1, 0], d=pd.to_datetime(["2024-01-01", "1969-01-01"])))
    child = committed(other.aligned({"i": ColumnType.decimal(2)}), "out", [parent], aligned=False)
    case = Case(claims.cast(), child)
    assert case.sizes == [416]
    assert case.sentence == (
        "`out` has the rows of `in` in the same order and the same values, with i as decimal(2) instead of int64, b as "
        "int64 instead of bool and d as timestamp[us] instead of date."
    )
    assert case.holds()
    for column in ("i", "b", "d"):
        assert forged(case, (child, column, "value", 0, 5))
    text = committed(frame.assign(i=frame.i.astype(str)), "text", [parent], aligned=False)
    with pytest.raises(StatementError, match="is not the same number"):
        claims.cast("i").state(text)


def test_a_cast_changes_types() -> None:
    for names in ((), ("k",)):
        with pytest.raises(StatementError, match=r"The types of k.* are the same in `out` and `in`"):
            claims.cast(*names).state(committed(FRAME, "out", [PARENT]))


def test_times_in_another_zone_are_the_same() -> None:
    days = pd.to_datetime(["2024-01-01 00:30", None, "1969-07-01 12:00"]).tz_localize("Europe/Berlin")
    parent = committed(pd.DataFrame({"d": days}), "in")
    child = committed(pd.DataFrame({"d": days.tz_convert("UTC")}), "out", [parent], aligned=False)
    case = Case(claims.cast("d"), child)
    assert case.sentence.endswith("with d as timestamp[us, UTC] instead of timestamp[us, Europe/Berlin].")
    assert case.holds()
    assert forged(case, (child, "d", "value", 0, 5))
    naive = committed(pd.DataFrame({"d": days.tz_localize(None)}), "out", [parent], aligned=False)
    with pytest.raises(StatementError, match="'d' lost its time zone"):
        claims.cast("d").state(naive)


def test_times_in_utc_may_lose_their_zone() -> None:
    days = pd.to_datetime(["2024-01-01 00:30", None, "1969-07-01 12:00"])
    frames = [pd.DataFrame({"d": each}) for each in (days, days.tz_localize("UTC"))]
    for before, after in (frames, frames[::-1]):
        case = Case(claims.cast("d"), committed(after, "out", [committed(before, "in")], aligned=False))
        assert case.holds()


def binned(edges: list[float], labels: list[object], *, right: bool = True, column: str = "k") -> Case:
    bins = pd.cut(FRAME[column], edges, labels=labels, right=right, include_lowest=True)
    child = FRAME.assign(bin=pd.Series(bins.astype(object)).convert_dtypes())
    return Case(claims.cut(column, edges, labels, into="bin", right=right), committed(child, "out", [PARENT]))


def test_bins() -> None:
    case = binned([0, 2, 4, 5], ["low", "mid", "high"])
    assert case.sentence == (
        "`out` has the rows of `in` in the same order, with bin the bin of k: low for [0, 2], mid for (2, 4] and high "
        "for (4, 5]; no value lies outside."
    )
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert binned([0, 2.5, 5], [0, 1], column="v").holds()


@pytest.mark.parametrize(
    ("inner", "right", "said"),
    [
        ([5], True, "0 up to 5 and 1 above 5"),
        ([5], False, "0 below 5 and 1 from 5 on"),
        ([2, 5], True, "0 up to 2, 1 for (2, 5] and 2 above 5"),
        ([], True, "0 for every value"),
    ],
)
@pytest.mark.parametrize("widths", [{}, {"x": 8}], ids=["64 bits", "8 bits"])
def test_open_bins_in_words(inner: list[int], right: bool, said: str, widths: dict[str, int]) -> None:
    """As flags have them, whatever their column can hold."""
    parent = committed(pd.DataFrame({"x": [1, 9]}), "in", **({"widths": widths} if widths else {}))
    frame = pd.DataFrame({"x": [1, 9], "bin": [0, len(inner)]})
    claim = claims.cut("x", [None, *inner, np.inf], range(len(inner) + 1), into="bin", right=right)
    case = Case(claim, committed(frame, "out", [parent]))
    assert case.sentence.endswith(f"the bin of x: {said}.")
    assert case.holds()


@pytest.mark.parametrize("column", ["day", "time", "float"])
def test_open_bins_of_every_type(column: str) -> None:
    days = pd.to_datetime(["2024-01-01", "2024-06-30", None])
    frame = pd.DataFrame({"day": days.date, "time": days, "float": [1 / 3, 2 / 3, None]})
    edge = 0.5 if column == "float" else "2024-02-01"
    child = committed(
        frame.assign(late=pd.array([False, True, None], "boolean")), "out", [committed(frame, "in")]
    )
    case = Case(claims.cut(column, [None, edge, None], [False, True], into="late", right=False), child)
    assert case.holds()
    assert forged(case, (child, "late", "value", 0, True))
    assert forged(case, (child, "late", "value", 1, False))
    assert forged(case, (child, "late", "value", 2, 1000)), "what stands beside a null counts in sums"
    assert f"False below {edge} and True from {edge} on." in case.sentence


def test_only_outermost_bins_are_open() -> None:
    with pytest.raises(StatementError, match="Only the first and the last"):
        claims.cut("k", [0, None, 5], [0, 1], into="bin").state(
            committed(FRAME.assign(bin=0), "out", [PARENT])
        )


@pytest.mark.parametrize(("row", "label"), [(0, 1), (1, 1), (2, 0), (4, 1), (0, 3)])
def test_other_labels_are_refused(row: int, label: int) -> None:
    case = binned([0, 2, 4, 5], [0, 1, 2])
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, "bin", "value", row, label))


def test_bounds_of_another_bin_are_refused() -> None:
    case = binned([0, 2, 4, 5], [0, 1, 2])
    (part,) = (part for part, program in enumerate(case.programs) if numbers_of(program))
    for number, by in product(range(2), (-3, -2, -1, 0, 1, 2)):

        def moved(aux: dict[str, list[int]], number: int = number, by: int = by) -> None:
            write_numbers(aux, number, {4: read_number(aux, number, 4) + by})

        assert bool(case.cheated(moved, part)) == (by != 0)


def many_bins(width: int, count: int = 9) -> Case:
    """One value in the middle of each bin, one at either end of all, and a null."""
    edges = [at * width for at in range(count + 1)]
    values = [at * width + width // 2 for at in range(count)]
    frame = pd.DataFrame({"x": pd.array([*values, 0, edges[-1], None], "Int64")})
    labels = pd.array([*(100 + at for at in range(count)), 100, 99 + count, None], "Int64")
    claim = claims.cut("x", edges, range(100, 100 + count), into="bin", right=False)
    return Case(claim, committed(frame.assign(bin=labels), "out", [committed(frame, "in")]))


@pytest.mark.parametrize("width", [6, 2**16 - 1, 2**20])
def test_many_bins_are_halved(width: int) -> None:
    """Narrow ones take one product for both ends, wide ones a program for each."""
    case = many_bins(width)
    ends = [numbers_of(each) for each in case.programs]
    assert [each for each in ends if each] == ([[0], [0]] if width > 2**16 else [[0, 1]])
    assert max(case.sizes) <= 1024
    assert case.holds()
    assert all("bin/upper" not in [aux.label for aux in each.aux] for each in many_bins(width, 4).programs)
    assert many_bins(width, 4).holds()
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    for row in range(11):
        for label in (99, 100, 104, 105, 108, 109):
            if output.table.column("bin").data[0][row] != label:
                assert forged(case, (output, "bin", "value", row, label)), (row, label)
    assert forged(case, (output, "bin", "null", 11, False))


@pytest.mark.parametrize("width", [6, 2**20])
def test_ends_labels_and_halves_of_several_bins_are_refused(width: int) -> None:
    """Row 4 is in the last bin of the lower half; every other bin's ends are written beside it, with either half."""
    case = many_bins(width)
    value = 4 * width + width // 2
    bounded = [part for part, program in enumerate(case.programs) if numbers_of(program)]
    for at, upper in product(range(9), (0, 1, 2, -1)):
        distances = [value - at * width, (at + 1) * width - 1 - value]
        # Both ends are one program's numbers, or each is that of its own.
        split = [distances] if width == 6 else [[each] for each in distances]
        for part, numbers in zip(bounded, split, strict=True):

            def change(aux: dict[str, list[int]], numbers: list[int] = numbers, upper: int = upper) -> None:
                aux["bin/upper"][4] = upper
                for number, distance in enumerate(numbers):
                    write_numbers(aux, number, {4: distance})

            assert bool(case.cheated(change, part)) == ((at, upper) != (4, 0)), (at, upper)


def test_values_outside_of_all_bins_are_named() -> None:
    with pytest.raises(StatementFalse, match="2 values of column 'k' of `in` are outside of all bins"):
        binned([0, 3], [0])
    with pytest.raises(StatementError, match="labels are not distinct"):
        claimed(binned([0, 2, 5], [0, 1]), labels=(1, 1))


@settings(max_examples=20, deadline=None)
@given(
    st.lists(st.none() | st.integers(-20, 20), min_size=1, max_size=8).filter(any),
    st.lists(st.integers(-9, 9), min_size=2, max_size=4, unique=True).map(sorted),
    st.booleans(),
)
def test_random_values_agree_with_pandas(values: list[int | None], edges: list[int], right: bool) -> None:
    frame = pd.DataFrame({"x": pd.array(values, "Int64")})
    parent = committed(frame, "in")
    child = committed(frame.assign(x=frame.x.clip(edges[0], edges[-1])), "out", [parent])
    assert Case(claims.clip("x", edges[0], edges[-1]), child).holds()
    bounds, labels = [-100, *edges, 100], list(range(len(edges) + 1))
    bins = pd.cut(frame.x.astype(float), bounds, labels=labels, right=right)
    cut = committed(
        frame.assign(x=pd.array([None if pd.isna(each) else each for each in bins], "Int64")), "cut", [parent]
    )
    assert Case(claims.cut("x", bounds, labels, right=right), cut).holds()


def test_a_bound_that_the_type_has_anyway_is_proven() -> None:
    """A forger's column of 8 bits may hold 300."""
    parent = committed(pd.DataFrame({"x": [100, 5]}), "in", widths={"x": 8})
    child = committed(pd.DataFrame({"x": [100, 5]}), "out", [parent])
    case = Case(claims.clip("x", high=127), child)
    assert case.holds()
    assert forged(case, (parent, "x", "value", 0, 300), (child, "x", "value", 0, 300))
    assert not forged(case, (parent, "x", "value", 0, 300), (child, "x", "value", 0, 127))
