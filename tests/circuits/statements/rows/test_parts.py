"""Folds, stratified splits and rows without others: parts of a table, and what they must not be."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged
from ..frames import Case, committed, edited

ROWS = 48
FRAME = pd.DataFrame(
    {
        "id": np.arange(ROWS),
        "patient": pd.array([at // 4 if at % 7 else None for at in range(ROWS)], "Int64"),
        "label": ["sick" if at % 3 == 0 else "well" for at in range(ROWS)],
        "x": [at % 5 for at in range(ROWS)],
    }
)


def replaced(case: Case, **others: BoundTable) -> None:
    """Makes other tables known to a case."""
    for each in others.values():
        case.subjects[each.dataset_id] = each
        case.records[each.dataset_id] = each.record
        case.tables[each.dataset_id] = each.table


def parted(count: int, frame: pd.DataFrame = FRAME) -> tuple[BoundTable, list[BoundTable]]:
    """Folds by blocks of rows: no patient is in two."""
    parent = committed(frame, "t")
    blocks = np.array_split(np.arange(len(frame) // 4), count)
    rows = [np.concatenate([np.arange(4 * at, 4 * at + 4) for at in block]) for block in blocks]
    return parent, [committed(frame.iloc[each], f"f{at}", [parent]) for at, each in enumerate(rows)]


def folded(count: int, **words: Any) -> Case:
    _, (first, *others) = parted(count)
    return Case(claims.folds(*others, **words), first, *others)


def test_folds() -> None:
    case = folded(3)
    assert case.sizes == [672]
    assert case.sentence == (
        "Each row of `t` is in exactly one of the folds `f0`, `f1` and `f2`, and they have no other rows."
        " The assignment is not proven to be random, and duplicate rows can be in different parts."
    )
    assert case.holds()


@pytest.mark.parametrize(("count", "proofs"), [(8, 1), (9, 2), (12, 2)])
def test_more_folds_than_one_proof_holds(count: int, proofs: int) -> None:
    case = folded(count)
    assert len(case.sizes) == proofs
    assert max(case.sizes) == 992
    assert len(case.statement.witnesses) == proofs - 1
    assert case.holds()


def with_rests(count: int, key: str | None = None) -> tuple[Case, list[BoundTable]]:
    parent, (first, *others) = parted(count)
    rests = [
        committed(FRAME[~FRAME.id.isin(fold.table.column("id").data[0])], f"r{at}", [parent])
        for at, fold in enumerate((first, *others))
    ]
    return Case(claims.folds(*others, rests=rests, key=key), first, *others, *rests), rests


def test_folds_with_what_is_trained_on_and_no_patient_in_two() -> None:
    case, _ = with_rests(3, "patient")
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        "Each row of `t` is in exactly one of the folds `f0`, `f1` and `f2`, and they have no other rows; no patient "
        "is in two of them, nulls aside; the rows outside of each are `r0` without `f0`, `r1` without `f1` and `r2` "
        "without `f2`. The assignment is not proven to be random."
    )
    assert case.holds()


def test_two_folds_are_what_lies_outside_of_each_other() -> None:
    _, (first, second) = parted(2)
    case = Case(claims.folds(second, rests=[second, first]), first, first, second)
    assert case.statement.outputs == (first.dataset_id, second.dataset_id)
    assert case.holds()


def test_ten_folds_with_keys() -> None:
    case = folded(10, key="patient")
    assert max(case.sizes) <= 1024
    assert len(case.statement.witnesses) == 2
    assert case.holds()


def test_what_are_no_folds() -> None:
    parent, (first, second, third) = parted(3)
    with pytest.raises(StatementFalse, match="are not a split of `t`"):
        Case(claims.folds(second), first, second)
    odd = committed(FRAME[FRAME.id % 2 == 1], "odd", [parent])
    even = committed(FRAME[FRAME.id % 2 == 0], "even", [parent])
    with pytest.raises(StatementFalse, match="of patient are in two folds or more"):
        Case(claims.folds(even, key="patient"), odd, even)
    with pytest.raises(StatementFalse, match="are not a split of `t`"):
        Case(claims.folds(second, third, rests=[first] * 3), first, first, second, third)
    with pytest.raises(StatementError, match="one complement for each fold"):
        Case(claims.folds(second, third, rests=[first]), first, first, second, third)


def test_forged_folds_are_refused() -> None:
    parent, (first, second) = parted(2)
    case = Case(claims.folds(second, key="patient"), first, second)
    keys = case.subjects[case.statement.witnesses[0]]
    assert forged(case, (second, "x", "value", 0, 77))
    # A patient of the first fold in the second one: the row itself moved with its patient.
    assert forged(case, (second, "patient", "value", 1, 1), (parent, "patient", "value", 25, 1))
    assert forged(case, (keys, "fold", "value", 0, 1))
    assert forged(case, (keys, "key0", "value", 0, 1))
    odd = committed(FRAME[FRAME.id % 2 == 1], "odd", [parent])
    even = committed(FRAME[FRAME.id % 2 == 0], "even", [parent])
    replaced(case, odd=odd, even=even)
    assert claimed(case, outputs=(odd.dataset_id, even.dataset_id))
    # Each key with both folds: then keys are not distinct.
    values = sorted({int(each) for each in FRAME.patient.dropna()})
    both = committed(
        pd.DataFrame({"key0": values * 2, "fold": [0] * len(values) + [1] * len(values)}), "keys"
    )
    replaced(case, both=both)
    assert claimed(case, outputs=(odd.dataset_id, even.dataset_id), witnesses=(both.dataset_id,))


def test_a_table_of_keys_has_its_columns() -> None:
    _, (first, second) = parted(2)
    case = Case(claims.folds(second, key="patient"), first, second)
    nullable = committed(pd.DataFrame({"key0": pd.array([1, None], "Int64"), "fold": [0, 1]}), "keys")
    texts = committed(pd.DataFrame({"key0": [1, 2], "fold": ["a", "b"]}), "keys")
    more = committed(pd.DataFrame({"key0": [1, 2], "key1": [1, 2], "fold": [1, 2]}), "keys")
    replaced(case, nullable=nullable, texts=texts, more=more)
    for each in (nullable, texts, more):
        with pytest.raises(StatementError, match=r"table of keys|not an integer column"):
            claimed(case, witnesses=(each.dataset_id,))
    with pytest.raises(StatementError, match="does not name the tables"):
        claimed(case, witnesses=())
    with pytest.raises(StatementError, match="does not name the tables"):
        claimed(case, count=3)


def stratified(tolerance: Any = 0.05, frame: pd.DataFrame = FRAME, count: int = 2) -> Case:
    _, (first, *others) = parted(count, frame)
    return Case(claims.stratified_split("label", *others, tolerance=tolerance), first, *others)


def test_a_stratified_split() -> None:
    case = stratified()
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        "Each row of `t` is in exactly one of `f0` and `f1`, and they have no other rows; in each of them the share of "
        "every label differs from that in `t` by at most 0.05."
        " The assignment is not proven to be random, and duplicate rows can be in different parts."
    )
    assert case.records[case.statement.witnesses[0]].n_rows == 2
    assert case.holds()
    assert stratified(0).holds()
    assert stratified(0.1, count=3).holds()
    assert stratified("0.2", count=10).holds()


def test_parts_may_be_claimed_of_the_whole_frame() -> None:
    whole, folds = parted(3)
    other = committed(pd.DataFrame({"price": [1]}), "prices")
    for claim in (
        claims.folds(*folds, key="patient"),
        claims.stratified_split("label", *folds, tolerance=0.1),
    ):
        case = Case(claim, replace(whole, parents=(other,)), *folds)
        assert case.statement.inputs == (whole.dataset_id,)
        assert case.statement.outputs == tuple(each.dataset_id for each in folds)
        assert case.holds()


def test_the_tolerance_is_exact() -> None:
    """The first part has 16 of 24 rows sick, the whole 17 of 48: 15/48 = 0.3125 apart."""
    labels = ["sick"] * 16 + ["well"] * 31 + ["sick"]
    frame = FRAME.assign(label=labels)
    assert stratified(0.3125, frame).holds()
    with pytest.raises(StatementFalse, match=r"differs by 0\.3125 from that"):
        stratified(0.3124, frame)
    case = stratified(0.3125, frame)
    assert claimed(case, tolerance="0.3124")
    assert claimed(case, tolerance="0")


def test_labels_may_be_numbers_and_bools_but_not_null() -> None:
    assert stratified(0.5, FRAME.assign(label=FRAME.x)).holds()
    assert stratified(0.5, FRAME.assign(label=FRAME.x > 2)).holds()
    with pytest.raises(StatementError, match="holds nulls"):
        stratified(0.5, FRAME.assign(label=FRAME.patient))


@pytest.mark.parametrize("tolerance", [-0.1, 2, "x", None, "1e-99999999"])
def test_a_tolerance_is_a_share(tolerance: Any) -> None:
    with pytest.raises(StatementError, match="between 0 and 1"):
        stratified(tolerance)


def test_forged_shares_are_refused() -> None:
    labels = ["sick"] * 16 + ["well"] * 31 + ["sick"]
    case = stratified(0.3125, FRAME.assign(label=labels))
    (first, second) = (case.subjects[each] for each in case.statement.outputs)
    classes = case.subjects[case.statement.witnesses[0]]

    def wrong(**columns: list[Any]) -> list[str]:
        other = committed(pd.DataFrame(columns), "classes")
        replaced(case, other=other)
        return claimed(case, tolerance="0.1", witnesses=(other.dataset_id,))

    sick, well = "sick", "well"
    # Counts that would be near enough, and classes split in two that are.
    assert wrong(label=[sick, well], part0=[9, 15], part1=[8, 16])
    assert wrong(label=[sick, sick, well], part0=[8, 8, 8], part1=[1, 0, 23])
    assert wrong(label=[sick, well, "none"], part0=[16, 8, 0], part1=[1, 23, 0])
    assert forged(case, (classes, "part0", "value", 0, 15))
    assert forged(case, (first, "label", "head", 0, 5))
    assert forged(case, (second, "x", "value", 0, 9))
    case.tables[classes.dataset_id] = edited(classes, "part0", "value", 0, 17)
    assert claimed(case, tolerance="0.9")


def test_a_table_of_classes_has_its_columns() -> None:
    case = stratified()
    for frame in (
        pd.DataFrame({"label": ["sick", None], "part0": [1, 2], "part1": [1, 2]}),
        pd.DataFrame({"label": ["sick", "well"], "part0": [1, 2]}),
        pd.DataFrame({"label": ["sick", "well"], "part0": [0.5, 2.25], "part1": [1, 2]}),
    ):
        other = committed(frame, "classes")
        replaced(case, other=other)
        with pytest.raises(StatementError, match="table of classes"):
            claimed(case, witnesses=(other.dataset_id,))
    with pytest.raises(StatementError, match="one witness table of classes"):
        claimed(case, witnesses=())


LEFT = pd.DataFrame(
    {
        "id": [1, 2, 2, 3, 4, 5],
        "name": ["a", "b", "b", "c", "d", "e"],
        "v": [1.5, 2.5, 2.5, None, 4, 5],
    }
)
RIGHT = pd.DataFrame({"v": [1.5, 7, 4, None], "name": ["a", "x", "D", "c"], "id": [1, 9, 4, 3]})


def difference(left: pd.DataFrame = LEFT, right: pd.DataFrame = RIGHT, rows: Any = (1, 2, 4, 5)) -> Case:
    parent = committed(left, "a")
    other = committed(right, "b", [parent])
    child = committed(left.iloc[list(rows)], "out", [parent])
    return Case(claims.rows_without(other), child, other)


def distinct_ids() -> Case:
    """The row (2, b, 2.5) is there twice."""
    return difference(LEFT.drop(index=4), RIGHT, (1, 2, 4))


def once_each() -> Case:
    """No row of the second table or the output is there twice."""
    return difference(LEFT.drop(index=[2, 4]), RIGHT, (1, 3))


def test_a_difference() -> None:
    """Row (4, d, 4) is not (4, D, 4), and the row with a null is one of the other's."""
    case = difference()
    assert case.statement.key == ("name",)  # type: ignore[attr-defined]
    assert case.sentence == (
        "`out` is exactly the rows of `a` that are not rows of `b`, each as often as in `a`, in any order."
    )
    assert max(case.sizes) <= 1024
    assert case.holds()
    for each in (distinct_ids(), once_each()):
        assert each.statement.key == ("id",)  # type: ignore[attr-defined]
        assert each.holds()


WHOLE = LEFT.drop(index=2)


def removed(rows: Sequence[int] = (1, 3)) -> Case:
    """The second table holds rows of the first, none of which is there twice."""
    parent = committed(WHOLE, "a")
    other = committed(WHOLE.iloc[list(rows)].iloc[::-1], "b", [parent])
    rest = WHOLE.drop(index=WHOLE.index[list(rows)])
    return Case(claims.rows_without(other), committed(rest, "out", [parent]), other)


def test_rows_taken_away_from_a_table_need_no_other() -> None:
    case = removed()
    assert case.statement.witnesses == ()
    assert case.statement.key == ("id",)  # type: ignore[attr-defined]
    assert case.sentence == (
        "`out` is exactly the rows of `a` that are not rows of `b`, each as often as in `a`, in any order; all rows of "
        "`b` are rows of `a`, of which no two have the same id."
    )
    assert max(case.sizes) <= 1024
    assert case.holds()
    # Rows of the second that the first lacks, or that are there twice.
    for each in (difference(), distinct_ids(), once_each(), repeated_beside()):
        assert len(each.statement.witnesses) == 1
        assert claimed(each, witnesses=())


def test_rows_that_are_not_taken_away_are_refused() -> None:
    case = removed()
    parent, other = (case.subjects[each] for each in case.statement.inputs)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    for subject in (parent, other, output):
        for row in range(subject.record.n_rows):
            assert forged(case, (subject, "id", "value", row, 77))
            assert forged(case, (subject, "v", "value", row, 1))
    # A row that is there twice, once on each side: a split, and no key.
    twice = committed(pd.concat([WHOLE, WHOLE.iloc[[1]]]), "a", [parent])
    kept = committed(pd.concat([WHOLE.drop(index=WHOLE.index[[1, 3]]), WHOLE.iloc[[1]]]), "out", [parent])
    replaced(case, twice=twice, kept=kept)
    inputs = (twice.dataset_id, other.dataset_id)
    assert claimed(case, inputs=inputs, outputs=(kept.dataset_id,))
    case.statement = type(case.statement).model_validate(
        dict(case.statement) | {"inputs": inputs, "outputs": (kept.dataset_id,)}
    )
    refused = [case.cheated(lambda aux: None, part) for part in range(len(case.programs))]
    assert [bool(each) for each in refused] == [True, False]


def test_rows_are_counted_where_some_are_there_several_times() -> None:
    """Elsewhere the table of rows is the second input and the output: their numbers say so, which are public."""
    for case, counted in ((distinct_ids(), True), (once_each(), False), (repeated_beside(), True)):
        labels = {aux.label for program in case.programs for aux in program.aux}
        assert ("times/output" in labels) == ("times/second" in labels) == counted
        assert case.holds()
        assert max(case.sizes) <= 1024


def repeated_beside() -> Case:
    """Of the second table alone some rows are there several times, some of them in the first."""
    return difference(LEFT.drop(index=[2, 4]), pd.concat([RIGHT, RIGHT.iloc[[0, 1, 1]]]), (1, 3))


def test_what_is_no_difference() -> None:
    for rows in ((1, 4, 5), (1, 2, 3, 4, 5), (1, 2, 2, 4, 5)):
        with pytest.raises(StatementFalse, match="is not the rows of `a` that `b` lacks"):
            difference(rows=rows)
    with pytest.raises(StatementError, match="does not have the columns"):
        difference(right=RIGHT[["id", "v"]])
    same = pd.DataFrame({"x": [1, 1, 2, 2, 1], "y": [1, 2, 1, 2, 1], "z": [0, 0, 0, 0, 1]})
    with pytest.raises(StatementError, match="tell the rows of `a` and `b` apart"):
        difference(same, same.tail(1), (0, 1, 2, 3))


@pytest.mark.parametrize(
    "case", [distinct_ids(), once_each(), repeated_beside()], ids=["first", "none", "second"]
)
def test_forged_differences_are_refused(case: Case) -> None:
    parent, other = (case.subjects[each] for each in case.statement.inputs)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    rows = case.subjects[case.statement.witnesses[0]]
    assert forged(case, (output, "id", "value", 0, 1))
    assert forged(case, (output, "name", "head", 0, 1))
    assert forged(case, (other, "id", "value", 1, 2))
    assert forged(case, (parent, "v", "value", 0, 9))
    for row in range(rows.record.n_rows):
        assert forged(case, (rows, "id", "value", row, 77))
        assert forged(case, (rows, "v", "value", row, 1))
    fewer = committed(LEFT.iloc[[1]], "out", [parent])
    more = committed(LEFT.iloc[[0, 1, 5]], "out", [parent])
    other_rows = committed(LEFT.iloc[[0, 1]], "out", [parent])
    replaced(case, fewer=fewer, more=more, other_rows=other_rows)
    for each in (fewer, more, other_rows):
        assert claimed(case, outputs=(each.dataset_id,))


def test_a_row_of_both_tables_is_refused() -> None:
    """The row (1, a) is in both, and the prover keeps it and says that no row of the first is that of the second."""
    case = once_each()
    parent, _ = (case.subjects[each] for each in case.statement.inputs)
    frame = pd.concat([LEFT.iloc[[0, 1, 5]], RIGHT[["id", "name", "v"]]])
    kept = committed(LEFT.iloc[[0, 1, 5]], "out", [parent])
    twice, once = committed(frame, "rows", [parent]), committed(frame.iloc[1:], "rows", [parent])
    replaced(case, kept=kept, twice=twice, once=once)
    honest = case.statement

    def refused(rows: BoundTable, **counts: int) -> list[list[str]]:
        case.statement = type(honest).model_validate(
            dict(honest) | {"outputs": (kept.dataset_id,), "witnesses": (rows.dataset_id,)}
        )

        def change(columns: dict[str, list[int]]) -> None:
            if "matches" in columns:
                columns["matches"][0] = 0
            for label, count in counts.items():
                if f"times/{label}" in columns:
                    columns[f"times/{label}"][list(frame.iloc[1:]["id"]).index(1)] = count

        return [case.cheated(change, part) for part in range(len(case.programs))]

    # Twice in the table of rows, all counts are right; but its key is there twice, too.
    distinct, chosen = refused(twice)
    assert distinct
    assert not chosen
    # Once only, it needs a count for each side, and there is none for both.
    assert any(refused(once, output=1, second=1))
    assert any(refused(once, output=1, second=0))
    assert any(refused(once, output=0, second=1))


def test_provers_who_miscount_are_refused() -> None:
    """A count for both sides, a row of the first that is in neither, one that counts half, a row passed over."""
    case = distinct_ids()
    (part,) = (at for at, each in enumerate(case.programs) if "matches" in [aux.label for aux in each.aux])
    rows = case.subjects[case.statement.witnesses[0]]
    count = rows.record.n_rows

    def change(label: str, row: int, by: int) -> None:
        def changed(columns: dict[str, list[int]]) -> None:
            columns[label][row] += by

        assert case.cheated(changed, part), (label, row, by)

    for row in range(count):
        for label in ("times/output", "times/second"):
            for by in (-1, 1):
                change(label, row, by)
    for row in range(len(RIGHT)):
        for by in (-1, 1):
            change("matches", row, by)


def test_a_table_of_rows_has_its_columns() -> None:
    case = distinct_ids()
    for frame in (LEFT.assign(side=[1] * 6), LEFT.rename(columns={"v": "w"}), LEFT[["name", "id", "v"]]):
        other = committed(frame, "rows", aligned=False)
        replaced(case, other=other)
        with pytest.raises(StatementError, match="table of rows"):
            claimed(case, witnesses=(other.dataset_id,))
    with pytest.raises(StatementError, match="more than one witness table"):
        claimed(case, witnesses=(*case.statement.witnesses, case.statement.inputs[0]))
    with pytest.raises(StatementError, match="no column"):
        claimed(case, key=("other",))


def test_claims_of_parts_are_written_out() -> None:
    texts = [
        repr(claim)
        for claim in (
            claims.folds(FRAME, key="patient"),
            claims.stratified_split("label", FRAME, tolerance=0.1),
            claims.rows_without(FRAME),
        )
    ]
    assert texts == [
        "folds(<1 other frames>, rests=<0 frames>, key='patient')",
        "stratified_split('label', <1 other frames>, tolerance=0.1)",
        "rows_without(<frame>)",
    ]
