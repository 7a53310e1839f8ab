"""An author gets one warning for each set of people or column, and none that tells nothing."""

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from zkp_nb.stories.methods.checks.review.warnings import warning_sentences
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook


@pytest.fixture
def review(tmp_path, worker):
    def review(staff, *cells):
        staff.to_csv(tmp_path / "staff.csv", index=False)
        return mark_notebook(run_notebook(tmp_path, [READ, *cells]), editing=Editing(worker)).review

    return review


def test_findings_on_the_same_people_are_one_warning_and_the_worst_comes_first(review):
    staff = staff_table().assign(level=["board"] * 3 + ["staff"] * 77, site=["town"] * 78 + ["farm"] * 2)
    cells = [
        "staff.groupby('level').pay.mean()",
        "staff.groupby('site').age.mean()",
        "staff.level.value_counts()",
    ]
    findings = review(staff, *cells, "staff.pay.max()", "staff.groupby('sex').pay.min()").findings
    extremes, farm, board = warning_sentences(findings)
    assert all(name in extremes for name in ("cell_5", "cell_6", "maximum"))
    assert farm == "`cell_3` has a figure about 2 people."
    assert all(name in board for name in ("cell_2", "cell_4", "3 people"))


def test_an_empty_cell_is_no_warning_but_a_missing_person_is_one(review):
    staff = staff_table().assign(age=lambda table: table.age.mask(table.index == 7))
    assert not review(staff, "staff.info()", "len(staff)", "staff.groupby('sex').size()").findings
    cells = ["len(staff[staff.pay > staff.pay.min()])", "len(staff)", "staff.groupby('sex').size()"]
    findings = review(staff, *cells).findings
    assert [finding.result for finding in findings] == ["cell_3", "cell_4"]
    assert [sentence[:8] for sentence in warning_sentences(findings)] == ["`cell_3`"]


def test_a_time_to_the_minute_is_one_persons_but_its_date_is_not(review):
    minutes = pd.to_timedelta([row * 7_919 for row in range(80)], unit="min")
    staff = staff_table().assign(sick=pd.Timestamp("2024-01-01 06:13") + minutes)
    first = "pd.to_datetime(staff.sick){}.groupby(staff.sex).min()"
    (finding,) = review(staff, first.format(""), first.format(".dt.normalize()")).findings
    assert (finding.result, finding._is_advisory) == ("cell_2", True)


def test_a_list_of_posts_with_their_pay_is_about_people(review):
    posts = pd.DataFrame({"job_title": list("abcde"), "salary": [187, 120, 99, 91, 71]})
    (finding,) = review(posts, "staff.groupby('job_title').salary.mean()").findings
    assert (finding.kind, finding._is_advisory) == ("small-group", True)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("heading", "labels", "has_people"),
    [
        ("label", ["Early", "Late", "Night", "Weekend"], False),
        ("name", ["Early", "Late", "Night", "Weekend"], False),
        ("name", ["Ada Ames", "Bo Bell", "Cy Cole", "Di Dunn"], True),
        ("doctor", ["Ames", "Bell", "Cole", "Dunn"], True),
    ],
)
def test_a_code_book_is_no_list_of_people(review, tmp_path, heading, labels, has_people):
    pd.DataFrame({"shift": range(4), heading: labels}).to_csv(tmp_path / "shifts.csv", index=False)
    counts = f"staff.merge(pd.read_csv('shifts.csv'), on='shift')['{heading}'].value_counts()"
    staff = staff_table().rename(columns={"name": "employee"}).assign(shift=[0, 1, 2, 3] * 20)
    assert ("cell_3" in review(staff, "len(staff)", counts).results) != has_people


def test_a_total_with_one_persons_further_payment_is_a_difference(review):
    staff = staff_table().assign(severance=[41_999] + [0] * 79, bonus=range(100, 180))
    totals = ["staff.pay.sum()", "(staff.pay + staff.severance).sum()", "(staff.pay + staff.bonus).sum()"]
    (finding,) = review(staff, *totals).findings
    assert (finding.result, finding.others, finding._is_advisory) == ("cell_3", ("cell_2",), True)


def test_the_row_count_gives_the_only_dropped_group(review):
    staff = staff_table().assign(
        test=["positive"] + ["negative"] * 79,
        site=["town"] * 79 + [None],
        level=["board", "chief"] + ["staff"] * 78,
    )
    cells = [
        f"counts = staff.{name}.value_counts()\ncounts[counts > 7]" for name in ("test", "site", "level")
    ]
    (finding,) = (finding for finding in review(staff, *cells).findings if finding.kind == "small-group")
    assert (finding.result, finding._is_advisory) == ("cell_2", True)
