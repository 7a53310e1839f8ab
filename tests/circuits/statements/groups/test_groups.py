"""Groups: published, as a committed table, and classes of a split."""

from __future__ import annotations

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.groups.aggregates import Aggregate
from zkp_nb.circuits.groups.published import Group
from zkp_nb.circuits.groups.tables import GroupTable
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.srs import table_depth

from ..forging import claimed, forged
from ..frames import Case, committed, edited

FRAME = pd.DataFrame(
    {
        "k": [1, 2, 3, 3, 3],
        "s": ["a", "b", None, "a", "a"],
        "v": [1.5, -2.5, None, 4, 5],
        "w": [10, -20, 20, 0, 0],
    }
)
NAMES = {"s": ["a", "b"]}


def published() -> Case:
    return Case(claims.group_by("s", ["v", "w"], known=NAMES), committed(FRAME, "t"))


def test_published_groups_take_512_bytes() -> None:
    case = published()
    assert case.sizes == [512]
    assert case.sentence == (
        "The groups of `t` by s are a (3 rows, v sum 10.5, mean 3.5, w sum 10, mean about 3.33333333333); "
        "b (1 row, v sum -2.5, mean -2.5, w sum -20, mean -20); null (1 row, v sum 0.0, w sum 20, mean 20)."
    )
    assert case.holds()


def test_groups_by_two_columns_and_without_values() -> None:
    case = Case(claims.group_by(["k", "s"], known=NAMES), committed(FRAME, "t"))
    assert case.sizes == [480]
    assert len(case.statement.groups) == 4  # type: ignore[attr-defined]
    assert case.holds()


def changed(case: Case, at: int, **changes: object) -> list[str]:
    groups = [*case.statement.groups]  # type: ignore[attr-defined]
    groups[at] = Group.model_validate(dict(groups[at]) | changes)
    return claimed(case, groups=tuple(groups))


def test_a_list_of_numbers_alone_takes_gamma_for_the_powers_that_it_does_not_need() -> None:
    """Specification, statements: *Families*."""
    for values, alike in (((), True), (("w",), False)):
        (program,) = Case(claims.group_by("s", values, known=NAMES), committed(FRAME, "t")).programs
        (node,) = [node for node in program.document()["nodes"] if node[0] == "fractions"]
        _, gamma, alpha, delta, _ = node
        assert alpha != gamma
        assert (delta == gamma) is alike


def test_other_totals_are_refused() -> None:
    case = published()
    assert changed(case, 0, sums=("10.6", "10"))
    assert changed(case, 0, sums=("10.5", "9"))
    assert changed(case, 1, counts=(0, 1))
    assert changed(case, 2, key=("c",))


def test_totals_moved_between_groups_are_refused() -> None:
    case = published()
    first, second, *rest = case.statement.groups  # type: ignore[attr-defined]
    moved = (
        Group.model_validate(dict(first) | {"sums": ("9.5", "10")}),
        Group.model_validate(dict(second) | {"sums": ("-1.5", "-20")}),
    )
    assert claimed(case, groups=(*moved, *rest))


def test_split_and_invented_groups_are_refused() -> None:
    case = published()
    first, second, third = case.statement.groups  # type: ignore[attr-defined]
    halves = [
        Group(key=("a",), rows=1, sums=("10.5", "10"), counts=(1, 1)),
        Group(key=("a",), rows=2, sums=("0.0", "0"), counts=(2, 2)),
    ]
    with pytest.raises(StatementError, match="names a group twice"):
        claimed(case, groups=(*halves, second, third))
    with pytest.raises(StatementError, match="greater than 0"):
        Group(key=("c",), rows=0, sums=("0.0", "0"), counts=(0, 0))
    with pytest.raises(StatementError, match="do not have as many rows"):
        claimed(case, groups=(first, second))


def test_a_group_that_is_left_out_is_refused_although_it_adds_up_to_nothing() -> None:
    case = Case(claims.group_by("k", "w"), committed(FRAME.assign(w=[5, 0, 7, 0, 0]), "t"))
    first, _, third = case.statement.groups  # type: ignore[attr-defined]
    more = Group.model_validate(dict(third) | {"rows": 4, "counts": (4,)})
    assert claimed(case, groups=(first, more))


def test_texts_must_be_named() -> None:
    with pytest.raises(StatementError, match="holds only hashes"):
        claims.group_by("s").state(committed(FRAME, "t"))
    with pytest.raises(StatementFalse, match="not among those named"):
        claims.group_by("s", known={"s": ["a"]}).state(committed(FRAME, "t"))


def test_an_empty_text_and_missing_ones_are_keys() -> None:
    frame = pd.DataFrame({"s": pd.Series(["b", "", None], dtype="string"), "v": [1, 2, 3]})
    case = Case(claims.group_by("s", known={"s": frame.s}), committed(frame))
    assert [each.key for each in case.statement.groups] == [("",), ("b",), (None,)]  # type: ignore[attr-defined]
    assert case.holds()


def aggregated(frame: pd.DataFrame = FRAME) -> Case:
    parent = committed(frame, "t")
    totals = frame.groupby("k").agg(
        total=("v", "sum"), n=("v", "count"), rows=("w", "size"), mean=("w", "mean")
    )
    child = committed(totals.assign(mean=totals["mean"].round(4)).reset_index(), "g", [parent])
    return Case(
        claims.grouped("k", total=("v", "sum"), n=("v", "count"), rows="size", mean=("w", "mean")), child
    )


def test_a_column_that_is_not_explained_is_named() -> None:
    totals = FRAME.groupby("k").agg(total=("w", "sum"), n=("w", "size")).reset_index()
    child = committed(totals, "g", [committed(FRAME, "t")])
    with pytest.raises(StatementError, match="does not say what n of `g` holds"):
        claims.grouped("k", total=("w", "sum")).state(child)


EXACT = FRAME.assign(w=[10, -20, 15, 0, 0])


@pytest.mark.usefixtures("wide_limbs")
def test_a_table_of_groups_takes_two_proofs() -> None:
    case = aggregated(EXACT)
    assert case.sizes == [768, 736]
    assert case.sentence == (
        "`g` has one row for each k of `t` that is not null, with total = sum of v, n = count of v, `rows` = the "
        "number of rows and `mean` = mean of w."
    )
    assert case.holds()


def test_keys_of_text_and_rows_without_key() -> None:
    parent = committed(FRAME, "t")
    child = committed(FRAME.groupby("s").agg(total=("w", "sum")).reset_index(), "g", [parent])
    case = Case(claims.grouped("s", total=("w", "sum")), child)
    assert case.holds()
    assert case.programs[1].columns == 8


@pytest.mark.parametrize(("column", "value"), [("total", 16), ("n", 2), ("rows", 2), ("mean", 11), ("k", 4)])
def test_other_cells_are_refused(column: str, value: int) -> None:
    case = aggregated(EXACT)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, column, "value", 0, value))


def test_means_that_are_not_exact_are_rounded() -> None:
    case = aggregated()
    assert "`mean` = mean of w rounded to the nearest multiple of 0.0001 (ties either way)" in case.sentence
    assert case.holds()


def forged_groups(keys: list[int], totals: list[int], rows: list[int], *, empty: bool = False) -> list[str]:
    """An output that is not the groups of (1: 5 + 7, 2: 0), with the best witness for it."""
    parent = committed(pd.DataFrame({"k": [1, 1, 2], "v": [5, 7, 0]}), "t")
    honest = parent.table
    truth = pd.DataFrame({"k": [1, 2], "total": [12, 0], "rows": [2, 1]})
    true_case = Case(claims.grouped("k", total=("v", "sum"), rows="size"), committed(truth, "g", [parent]))
    assert true_case.holds()
    child = committed(pd.DataFrame({"k": keys, "total": totals, "rows": rows}), "forged", [parent])
    true_case.subjects[child.dataset_id] = child
    true_case.records[child.dataset_id] = child.record
    true_case.tables |= {child.dataset_id: child.table, parent.dataset_id: honest}
    return claimed(true_case, outputs=(child.dataset_id,), empty=empty)


def test_forged_groups_are_refused() -> None:
    assert forged_groups([1, 2], [12, 0], [2, 1]) == []
    # Split: the totals of key 1 in two rows.
    assert forged_groups([1, 1, 2], [5, 7, 0], [1, 1, 1])
    assert forged_groups([1, 2, 1], [12, 0, 0], [2, 1, 0])
    # Invented: (0, 0) adds nothing, (0, 1) a total without rows.
    assert forged_groups([1, 2, 3], [12, 0, 0], [2, 1, 0])
    assert forged_groups([1, 2, 3], [12, 0, 1], [2, 1, 0])
    assert forged_groups([1, 2, 3], [12, 0, 0], [2, 1, 1])
    # Left out, although its values add up to 0.
    assert forged_groups([1], [12], [2])


def test_forged_groups_beside_empty_ones_are_refused() -> None:
    assert forged_groups([1, 2, 3, 4], [12, 0, 0, 0], [2, 1, 0, 0], empty=True) == []
    assert forged_groups([1, 2, 3], [12, 0, 1], [2, 1, 0], empty=True)
    assert forged_groups([1, 2, 3], [12, 0, 0], [2, 1, 1], empty=True)
    # What is missing in one group is in none that is empty.
    assert forged_groups([1, 2, 3], [11, 0, 1], [2, 1, 0], empty=True)
    assert forged_groups([1, 2, 3], [12, 0, 0], [1, 1, 1], empty=True)


def test_keys_that_do_not_occur_are_of_their_type() -> None:
    parent = committed(pd.DataFrame({"k": [1, 1, 2], "v": [5, 7, 0]}), "t", widths={"k": 8})
    child = committed(pd.DataFrame({"k": [1, 2, 3], "total": [12, 0, 0]}), "g", [parent])
    case = Case(claims.grouped("k", total=("v", "sum")), child)
    assert case.holds()
    for key in (-1000, 128):
        case.tables[child.dataset_id] = edited(child, "k", "value", 2, key)
        assert case.violations(case.witness())
    assert forged_groups([1, 1, 2], [12, 0, 0], [2, 0, 1], empty=True)
    assert forged_groups([1, 3], [12, 0], [2, 0], empty=True)


def test_days_without_rows_have_totals_of_0() -> None:
    sales = pd.DataFrame({"day": pd.to_datetime(["2024-01-02", "2024-01-05", None]), "paid": [5, 7, 9]})
    parent = committed(sales, "sales")
    by_day = sales.dropna().set_index("day").resample("D").paid.agg(["sum", "count"]).reset_index()
    claim = claims.grouped("day", sum=("paid", "sum"), count=("paid", "count"))
    case = Case(claim, committed(by_day, "days", [parent]))
    assert len(by_day) == 4
    assert case.holds()
    assert case.sentence == (
        "`days` has one row for each day of `sales` that is not null, with `sum` = sum of paid and count = count of "
        "paid, and possibly rows of 0 for any other day."
    )
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    for row in range(4):
        assert forged(case, (output, "sum", "value", row, 1)), row
    assert claimed(case, empty=False)
    with pytest.raises(StatementFalse, match="1 value of 'sum' in `days` is not the sum of paid"):
        claim.state(committed(by_day.assign(sum=[5, 1, 0, 7]), "days", [parent]))
    with pytest.raises(StatementFalse, match="not those of `sales`, each once"):
        claim.state(committed(by_day.tail(3), "days", [parent]))


def test_of_a_group_without_rows_no_mean_or_extreme_is_known() -> None:
    parent = committed(pd.DataFrame({"k": [1, 1, 2], "v": [5, 7, 0]}), "t")
    child = committed(pd.DataFrame({"k": [1, 2, 3], "v": [6, 0, 0]}), "g", [parent])
    for function in ("mean", "min"):
        with pytest.raises(StatementFalse, match="are not those of"):
            claims.grouped("k", v=("v", function)).state(child)
        one = Aggregate.model_validate({"name": "v", "function": function, "column": "v"})
        with pytest.raises(StatementError, match="only sums and counts can be proven"):
            GroupTable(
                inputs=(parent.dataset_id,),
                outputs=(child.dataset_id,),
                by=("k",),
                aggregates=(one,),
                empty=True,
            )


def test_class_balance_of_a_split() -> None:
    train, test = committed(FRAME.head(3), "train"), committed(FRAME.tail(2), "test")
    case = Case(claims.class_balance("s", test, values=["a", "b"]), train, test)
    assert case.sizes == [544]
    assert case.sentence == (
        "By s, `train` has 1 row with a (about 33.33 %), 1 row with b (about 33.33 %) and 1 row with null "
        "(about 33.33 %); `test` has 2 rows with a (100 %), 0 rows with b (0 %) and 0 rows with null (0 %)."
    )
    assert case.holds()
    assert forged(case, (train, "s", "head", 0, 5))
    assert forged(case, (train, "s", "null", 0, True))


@settings(max_examples=25, deadline=None)
@given(
    st.lists(st.tuples(st.integers(0, 2), st.none() | st.integers(-(2**62), 2**62)), min_size=1, max_size=10)
)
def test_random_groups_agree_with_pandas(rows: list[tuple[int, int | None]]) -> None:
    frame = pd.DataFrame(
        {"k": [key for key, _ in rows], "v": pd.array([value for _, value in rows], "Int64")}
    )
    case = Case(claims.group_by("k", "v"), committed(frame, "t"))
    assert case.holds()
    wanted: dict[int, list[int | None]] = {}
    for key, value in rows:
        wanted.setdefault(key, []).append(value)
    for group in case.statement.groups:  # type: ignore[attr-defined]
        values = wanted.pop(group.key[0])
        assert group.rows == len(values)
        assert group.sums == (str(sum(value for value in values if value is not None)),)
        assert group.counts == (sum(value is not None for value in values),)
    assert not wanted


def with_extremes() -> Case:
    frame = FRAME.assign(d=pd.to_datetime("2024-01-01") + pd.to_timedelta(FRAME.w, unit="D"))
    parent = committed(frame, "t")
    totals = (
        frame.groupby("k")
        .agg(lo=("w", "min"), hi=("w", "max"), day=("d", "max"), total=("w", "sum"))
        .reset_index()
    )
    claim = claims.grouped("k", lo=("w", "min"), hi=("w", "max"), day=("d", "max"), total=("w", "sum"))
    return Case(claim, committed(totals, "g", [parent]))


def test_extremes_of_groups_as_a_table() -> None:
    case = with_extremes()
    assert max(case.sizes) <= 1024
    assert case.sentence.endswith("with lo = min of w, hi = max of w, day = max of d and total = sum of w.")
    assert case.holds()


@pytest.mark.parametrize(
    ("column", "row", "value"),
    [
        ("lo", 2, -1),
        ("lo", 2, 1),
        ("lo", 2, -20),
        ("hi", 2, 19),
        ("hi", 2, 21),
        ("hi", 0, 20),
        ("day", 0, 0),
        ("total", 0, 11),
    ],
)
def test_extremes_that_are_not_attained_or_not_kept_are_refused(column: str, row: int, value: int) -> None:
    """Among others those that another group has; and a sum beside them is still that of its group."""
    case = with_extremes()
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, column, "value", row, value))


def least() -> Case:
    """Least values of groups and no other totals: then nothing else says which groups there are."""
    parent = committed(pd.DataFrame({"k": [1, 1, 2, 3], "v": [4, 6, 5, 5]}), "t")
    child = committed(pd.DataFrame({"k": [1, 2, 3], "lo": [4, 5, 5]}), "g", [parent])
    return Case(claims.grouped("k", lo=("v", "min")), child)


@pytest.mark.parametrize(
    ("lowest", "met", "refused"),
    [
        (4, [1, 0, 1, 1], set()),
        # A value that no row has: none is marked, or one that is not the bound.
        (3, [0, 0, 1, 1], {"sum"}),
        (3, [1, 0, 1, 1], {"constraint"}),
        (4, [0, 1, 1, 1], {"constraint"}),
        (4, [1, 0, 0, 2], {"sum"}),
        # Above one of the values.
        (6, [0, 1, 1, 1], {"sum"}),
    ],
)
def test_a_least_value_is_one_of_its_group(lowest: int, met: list[int], refused: set[str]) -> None:
    case = least()
    (output,) = case.statement.outputs
    case.tables[output] = edited(case.subjects[output], "lo", "value", 0, lowest)
    (part,) = (at for at, each in enumerate(case.programs) if "met" in [aux.label for aux in each.aux])
    found = case.cheated(lambda aux: aux.update(met=met), part)
    assert {each.split()[0] for each in found} == refused


@pytest.mark.parametrize("groups", [{"k": [1, 2], "lo": [4, 5]}, {"k": [1, 2, 3, 4], "lo": [4, 5, 5, 5]}])
def test_extremes_alone_say_which_groups_there_are(groups: dict[str, list[int]]) -> None:
    case = least()
    assert case.holds()
    other = committed(pd.DataFrame(groups), "other", [case.subjects[case.statement.inputs[0]]])
    case.records[other.dataset_id], case.tables[other.dataset_id] = other.record, other.table
    assert claimed(case, outputs=(other.dataset_id,))


@pytest.mark.parametrize(
    ("function", "total"), [("min", 4), ("max", 6), ("median", 5), ("var", 2), ("mean", 5)]
)
def test_a_group_without_values_is_not_left_out(function: str, total: int) -> None:
    """All that it adds up to is 0 where values alone are compared."""
    values = pd.array([4, 6, None], "Int64")
    case = Case(
        claims.grouped("k", v=("v", function)),
        committed(
            pd.DataFrame({"k": [1], "v": [total]}),
            "g",
            [committed(pd.DataFrame({"k": [1, 1, 1], "v": values}), "t")],
        ),
    )
    assert case.holds()
    other = committed(pd.DataFrame({"k": [1, 1, 2], "v": values}), "other")
    case.records[other.dataset_id], case.tables[other.dataset_id] = other.record, other.table
    assert claimed(case, inputs=(other.dataset_id,))


def test_values_that_are_null_have_no_extreme() -> None:
    frame = pd.DataFrame({"k": [1, 1, 2], "v": pd.array([3, None, 5], "Int32")})
    parent = committed(frame, "t", widths={"v": 32})
    claim = claims.grouped("k", lo=("v", "min"), n=("v", "count"))
    totals = frame.groupby("k").agg(lo=("v", "min"), n=("v", "count")).reset_index()
    case = Case(claim, committed(totals, "g", [parent]))
    assert case.holds()
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    # The cell behind the null is no value.
    assert forged(case, (output, "lo", "value", 0, 0))
    none = frame.assign(v=pd.array([None, None, 5], "Int32"))
    empty = none.groupby("k").agg(lo=("v", "min"), n=("v", "count")).reset_index()
    with pytest.raises(StatementError, match="is nullable"):
        claim.state(committed(empty, "g", [committed(none, "t")]))
    with pytest.raises(StatementFalse, match="is not the min of v"):
        claim.state(committed(totals.assign(lo=[4, 5]), "g", [parent]))


def test_extremes_of_text_have_no_order() -> None:
    parent = committed(FRAME.dropna(), "t")
    child = committed(FRAME.dropna().groupby("k").agg(s=("s", "min")).reset_index(), "g", [parent])
    with pytest.raises(StatementError, match="too wide to compare"):
        claims.grouped("k", s=("s", "min")).state(child)


def test_extremes_wider_than_64_bits_in_the_common_unit_are_refused_in_a_sentence() -> None:
    """Whole numbers of 64 bits beside hundredths: large tables have limbs that would hold the distance."""
    large = committed(pd.DataFrame({"k": [1, 1, 2], "v": [5, 7, 9]}), "in").record
    large = large.model_copy(update={"n_rows": 9_000_000, "depth": table_depth(9_000_000)})
    output = committed(pd.DataFrame({"k": [1, 2], "lo": [5, 9]}), "out", scales={"lo": 2}).record
    statement = GroupTable(
        inputs=(large.id,),
        outputs=(output.id,),
        by=("k",),
        aggregates=(Aggregate(name="lo", function="min", column="v"),),
    )
    with pytest.raises(StatementError, match="wider than 64 bits"):
        statement.programs({large.id: large, output.id: output})


def test_durations_have_their_unit() -> None:
    frame = pd.DataFrame({"k": [1, 1, 2], "wait": pd.to_timedelta([90, 60, 0.5], unit="s")})
    statement = claims.group_by("k", "wait").state(committed(frame, "t"))
    assert statement.sentence({}).endswith(
        "are 1 (2 rows, wait sum 150 s, mean 75 s); 2 (1 row, wait sum 0.5 s, mean 0.5 s)."
    )
