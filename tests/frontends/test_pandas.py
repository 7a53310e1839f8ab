"""The stand-ins for pandas and numpy give plans whose results are those of the real libraries."""

from __future__ import annotations

import pytest

from tests.frontends.following import Followed
from tests.frontends.pandas_cases import EXACT, FRAMES, LOOPS, PARTIAL
from zkp_nb.formats.plan.operators import Sort, operators_of


def operators(code):
    return [each.op for each in operators_of(Followed(code, FRAMES).fit().planned.plan)]


@pytest.mark.slow("workflows", one_in=24)
@pytest.mark.parametrize("code", [*filter(None, EXACT.splitlines()), *LOOPS])
def test_every_column_fits(code):
    assert Followed(code, FRAMES).fit().unproven == {}


@pytest.mark.parametrize(("code", "columns"), PARTIAL.items())
def test_an_unknown_operation_leaves_only_its_columns_unproven(code, columns):
    assert Followed(code, FRAMES).fit(partial=True).unproven.keys() == columns


@pytest.mark.parametrize(
    "code",
    [
        "t[t.f]",
        "t.sort_values(['g', 'x'])",
        "t.groupby('g').n.sum()",
        "t.merge(u, 'left', 'k')",
        "pd.concat([u, u])",
    ],
)
def test_the_order_of_rows_is_stated(code):
    plan = Followed(code, FRAMES).fit().planned.plan
    assert isinstance(plan, Sort) or isinstance(plan.input, Sort)


def test_aggregates_of_one_group_by_need_no_join():
    found = operators("t.groupby('g').n.sum() / t.groupby('g').n.agg(lambda s: s.max() - s.min())")
    assert (found.count("aggregate"), found.count("join"), found.count("window")) == (1, 0, 0)


def test_a_column_of_a_filtered_frame_aligns_without_a_join():
    assert "join" not in operators("t['y'] = t[t.f].n * 2")


def test_a_mean_is_computed_in_the_plan_and_is_no_constant():
    followed = Followed("t.assign(y=t.n - t.n.mean())", FRAMES)
    assert followed.fit().planned.literals == []
    assert not followed.readings[0].computed


def test_labels_that_are_taken_from_the_data_count_as_computed():
    assert Followed("pd.get_dummies(t.k)", FRAMES).readings[0].computed


def test_the_categories_of_a_committed_column_count_as_computed_and_listed_ones_do_not():
    listed = "t.assign(k=pd.Categorical(t.k, ['c', 'a', 'b'])).sort_values('k')"
    assert not Followed(listed, FRAMES).readings[0].computed
    assert Followed("t.sort_values('k')", {"t": Followed(listed, FRAMES).real}).readings[0].computed


def test_a_value_that_a_loop_carries_between_rows_is_not_taken_for_a_column():
    code = "total, sums = 0, []\nfor n in t.n:\n total += n\n sums.append(total)\nt['y'] = sums"
    assert Followed(code, FRAMES).fit(partial=True).unproven.keys() == {"y"}


def test_a_column_hides_a_helper_of_the_stand_in():
    frame = FRAMES["u"].rename(columns={"m": "rows", "n": "levels"})
    assert Followed("t[t.rows > t.levels * 10 - 1]", {"t": frame}).fit().unproven == {}
