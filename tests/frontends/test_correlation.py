"""A loop's body that ran once on parameters gives what it gives in each iteration with pandas."""

import numpy as np
import pandas as pd
import pytest

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Opaque, Unsupported, call
from zkp_nb.frontends.pandas import api  # noqa: F401 (It adds the methods of the stand-ins.)
from zkp_nb.frontends.pandas.construction import stand_in
from zkp_nb.frontends.pandas.merging import concat
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.relations.correlation import bind, lateral, parameters_in
from zkp_nb.frontends.symbolic import CONTEXT, Context, Source, literal
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate_plan
from zkp_nb.proving.planner.templates import canonical_plan, whole_plan

STAFF = pd.DataFrame(
    {
        "team": ["b", "a", None, "b", "c", "a", "b", "a", "b"],
        "grade": [1, 2, 1, 2, 3, 2, 1, 1, 3],
        "pay": [30, 20, -5, 50, 0, 25, 10, 70, 45],
        "bonus": [1.5, None, 2, 4, None, 3, 0.5, 1, None],
    }
)
SCHEMAS = {"staff": [*STAFF]}
LOOPS = {
    "groups": lambda df: df.groupby("team", as_index=False).agg(pay=("pay", "mean")),
    "groups with null": lambda df: df.groupby("team", as_index=False, dropna=False).agg(pay=("pay", "max")),
    "rows": lambda df: df[df["grade"] < 3].sort_values("pay", ascending=False),
}


@pytest.fixture
def staff():
    token = CONTEXT.set(Context())
    yield stand_in(Source("staff", tuple(STAFF), STAFF[:0], None, nullable=frozenset({"team", "bonus"})))
    CONTEXT.reset(token)


def parameters_of(outer, labels=("team", "pay")):
    names = {label: CONTEXT.get().fresh("item") for label in labels}
    scalars = [Scalar(outer[label].col.moved(Column(name=name))) for label, name in names.items()]
    return {name: outer[label].col.expr for label, name in names.items()}, *scalars


def plan_of(rows, exprs):
    result = rows.result((f"c{place}", expr) for place, expr in enumerate(exprs))
    return canonical_plan(whole_plan(result, SCHEMAS), SCHEMAS)


def evaluate(rows, exprs):
    return np.array(evaluate_plan(plan_of(rows, exprs), bind_frames({"staff": STAFF})).rows, dtype=float)


def run(code, df, team, pay):
    stack = pd.concat if df is STAFF else concat
    return eval(code, {"df": df, "g": df[df["team"] == team], "team": team, "pay": pay, "concat": stack})  # noqa: S307


def iterations(code, loop):
    return [run(code, STAFF, row.team, row.pay) for row in LOOPS[loop](STAFF).itertuples()]


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize(
    "code",
    [
        "g['pay'].count(), g[g['grade'] == 2]['bonus'].mean(), g['pay'].sum() / df['pay'].sum(),"
        "g['grade'].nunique() + pay",
        "g[g['pay'] > g['pay'].mean()]['pay'].count(), g[g['pay'] >= g[g['grade'] == 1]['pay'].max()]['pay'].median()",
        "g[g['pay'] > pay]['pay'].count(), (g['pay'] - pay).max()",
        "g[g['bonus'] > 0].sort_values('pay').head(2)['pay'].sum(), g[g['grade'] < 3]['pay'].diff().max()",
        "g['grade'].value_counts().max(), g.groupby('grade')['pay'].mean().min()",
        "df[df['team'] != team]['pay'].mean(), (df['team'] == team).sum()",
        "df[df['pay'] > g['pay'].mean()]['pay'].count(),"
        "df[df['grade'] == g[g['grade'] == 3]['pay'].count() + 1]['pay'].sum()",
        "df[df['grade'] > 1].head(3).pipe(lambda top: top[top['team'] == team])['pay'].sum(),",
        "df[df['pay'] <= pay].head(2).pipe(lambda top: top[top['team'] == team])['pay'].sum(),",
    ],
)
def test_scalars(staff, loop, code):
    outer = LOOPS[loop](staff)
    values, *scalars = parameters_of(outer)
    bound = [bind(scalar.col.expr, outer.rows, values) for scalar in run(code, staff, *scalars)]
    assert not parameters_in(values, bound)
    np.testing.assert_allclose(evaluate(outer.rows, bound), iterations(code, loop))


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize(
    "code",
    [
        "g.assign(pay=g['pay'] - g['pay'].mean()).sort_values('pay').head(2)",
        "g.groupby('grade', as_index=False)['pay'].sum().assign(grade=pay)",
        "concat([g[g['pay'] > pay], df.head(1)])",
        "g[['grade']].merge(df[df['pay'] > pay], on='grade', how='left')",
        "g[['grade']].merge(df.head(2), on='grade', how='right')",
        "df.head(2)",
    ],
)
def test_tables(staff, loop, code):
    outer = LOOPS[loop](staff)
    values, *scalars = parameters_of(outer)
    inner = run(code, staff, *scalars)
    rows, exprs = lateral(outer.rows, values, inner.rows, [inner["grade"].col.expr, inner["pay"].col.expr])
    assert not parameters_in(values, exprs, rows)
    np.testing.assert_allclose(evaluate(rows, exprs), pd.concat(iterations(code, loop))[["grade", "pay"]])


def test_a_typical_body_is_one_group_by(staff):
    outer = LOOPS["groups"](staff)
    values, *scalars = parameters_of(outer)
    body = run(
        "g['pay'].count(), g[g['grade'] == 1]['pay'].mean(), g[g['grade'] == 2]['pay'].median()",
        staff,
        *scalars,
    )
    plan = plan_of(outer.rows, [bind(scalar.col.expr, outer.rows, values) for scalar in body])
    assert sorted(step.op for step in op.operators_of(plan)) == [
        "aggregate",
        "filter",
        "project",
        "scan",
        "sort",
    ]


def test_the_parameters_of_an_enclosing_loop_stay_free(staff):
    teams = LOOPS["groups"](staff)
    team_values, team, _ = parameters_of(teams)
    members = staff[staff["team"] == team]
    grades = members.groupby("grade", as_index=False).size()
    values, grade = parameters_of(grades, ["grade"])
    excess = members[members["grade"] == grade]["pay"].sum() - members[members["grade"] < grade]["pay"].sum()
    bound = bind(excess.col.expr, grades.rows, values)
    assert parameters_in({**team_values, **values}, [bound]) == {team.col.expr.name}
    result = evaluate(*lateral(teams.rows, team_values, grades.rows, [bound]))
    assert result.ravel().tolist() == [70, -25, 40, 10, -45, 0]


def test_a_condition_holds_only_on_the_rows_that_are_read(staff):
    def total(outer, code):
        values, *scalars = parameters_of(outer)
        pay = staff["pay"].col.expr
        scalar = run(code, staff, *scalars).rows.scalar(
            "sum", call("checked", call(">", pay, literal(0)), pay)
        )
        return np.nansum(evaluate(outer.rows, [bind(scalar, outer.rows, values)]))

    teams = LOOPS["groups"](staff)
    assert total(teams, "g[g['grade'] < 3]") == 205
    assert total(teams[teams["team"] != "c"], "g") == 250
    with pytest.raises(ConditionFailed):
        total(teams, "g")


def test_a_row_finds_its_value_in_its_own_group(staff):
    values, team, _ = parameters_of(staff)
    running = staff.assign(total=staff[staff["team"] == team]["pay"].cumsum())["total"]
    result = evaluate(staff.rows, [bind(running.col.expr, staff.rows, values)])
    np.testing.assert_allclose(result.ravel(), STAFF.groupby("team")["pay"].cumsum())


def test_a_parameter_without_a_value_is_opaque(staff):
    values, team, _ = parameters_of(staff)
    values[team.col.expr.name] = unknown = Opaque(reason="It is carried.")
    members = staff[staff["team"] == team]
    assert bind(members["pay"].sum().col.expr, staff.rows, values) == unknown
    with pytest.raises(Unsupported, match="It is carried"):
        lateral(staff.rows, values, members.rows, [])
