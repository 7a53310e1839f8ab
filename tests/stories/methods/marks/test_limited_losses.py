"""A story loses only the steps and the columns that have no proof."""

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from zkp_nb.stories.compiler.compilation import OMITTED_CELL
from zkp_nb.stories.methods.marks import purposes
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook

# A plan reads no number with an exponent, so this step is compiled, and fails on the data.
PARSED = "staff['hours'] = (staff.pay % 7).astype(str).add('e1').astype(float)"
MEANS = "staff.groupby('sex').hours.mean()"

SUMMARY = """import zlib
def describe(group):
    return pd.Series({'people': len(group), 'code': zlib.adler32(str(len(group)).encode())})
staff.groupby('sex')[['pay']].apply(describe)"""


@pytest.fixture
def mark(tmp_path, worker):
    def mark(*cells, purpose=purposes.MARKS, edit=("", "")):
        path = run_notebook(tmp_path, [READ, *cells])
        path.write_text(path.read_text().replace(*edit))
        return mark_notebook(path, purpose, editing=Editing(worker))

    return mark


def states(marked):
    return {mark.cell: mark.state for mark in marked.marks if mark.name}


@pytest.mark.slow("methods")
def test_a_step_that_fails_on_the_data_is_prepared(mark):
    marked = mark(PARSED, MEANS, "staff.pay.sum()")
    assert states(marked) == {3: "prepared", 4: "confirmable"}
    (prepared,) = (name for name, source in marked.method.sources.items() if source.prepared)
    assert marked.tables[prepared].table.names == ("hours",)


@pytest.mark.slow("workflows")
def test_a_failed_assert_gets_no_second_try(mark):
    marked = mark(PARSED, "assert staff.hours.max() < 1000", MEANS, edit=("< 1000", "< 1"))
    assert not {"prepared", "confirmable"} & {*states(marked).values()}


@pytest.mark.slow("workflows")
def test_a_proposal_gets_no_second_try(mark):
    assert states(mark(PARSED, MEANS, purpose=purposes.PROPOSAL)) == {3: "unconfirmed"}


def test_a_second_try_does_not_hide_a_privacy_finding(mark):
    # Only the men's strings fail, so the women's total has a plan, which shows that it leaves out one person.
    hidden = "staff.pay.where(staff.name != 'Person 4', 0).astype(str).where(staff.sex == 'F', '1e1')"
    marked = mark(
        f"staff['paid'] = {hidden}.astype(float)",
        "staff[staff.sex == 'F'].paid.sum()",
        "staff[staff.sex == 'F'].pay.sum()",
        "staff.paid.sum()",
    )
    assert states(marked) == {3: "confirmable", 4: "confirmable", 5: "unconfirmed"}
    assert "by one person" in next(mark.detail for mark in marked.marks if mark.cell == 4)


@pytest.mark.slow("workflows")
def test_replacing_a_marker_in_a_whole_workbook_needs_no_prepared_data(mark, tmp_path):
    staff = staff_table().assign(hired=lambda table: pd.to_datetime(table.hired))
    staff["hours"] = [row % 7 + 0.5 if row % 9 else "<1" for row in range(80)]
    staff.to_excel(tmp_path / "staff.xlsx", index=False)
    marked = mark(
        "staff = pd.read_excel('staff.xlsx', engine='openpyxl').replace({'<1.00': 0, '<1': 0})",
        "staff.hours.astype(float).sum()",
        "len(staff.desk.unique())",
        "staff.groupby(staff.hired.dt.year).pay.sum()",
    )
    assert states(marked) == {3: "confirmable", 4: "confirmable", 5: "confirmable"}


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "step",
    [
        "kept = staff[(staff.pay % 7).astype(str).add('e1').astype(float).ge(0) & (staff.name != 'Person 4')]",
        "kept = staff.assign(pay=staff.pay.where(staff.name != 'Person 4', 0).astype(str).add('e0').astype(float))",
    ],
    ids=["a row less", "one value changed"],
)
def test_a_prepared_total_is_compared_with_that_of_the_file(mark, step):
    marked = mark(step, "kept.pay.sum()", "staff.pay.sum()")
    assert "by one person" in next(mark.detail for mark in marked.marks if mark.cell == 4)


@pytest.mark.slow("methods")
def test_a_table_keeps_its_other_columns(mark):
    marked = mark(SUMMARY)
    assert states(marked) == {2: "confirmable"}
    assert OMITTED_CELL in marked.method.outputs["cell_2"].plan.model_dump_json()
    (gap,) = (mark for mark in marked.marks if not mark.name)
    assert (gap.state, gap.cell, gap.line) == ("unconfirmed", 2, 3)
