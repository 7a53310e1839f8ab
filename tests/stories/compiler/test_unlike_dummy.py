"""Real files that differ from their dummies in ways that would change the script's result."""

import pandas as pd
import pytest

from tests.stories.compiler.conftest import DUMMY
from tests.stories.compiler.dummy_facts_helpers import POLARS, hand_over
from tests.stories.compiler.unlike_dummy_helpers import method_of
from zkp_nb.errors import MethodError
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate
from zkp_nb.proving.project.source_files import read_tables
from zkp_nb.stories.methods.evaluation.comparison import compare_table
from zkp_nb.table import DataFile

PARQUET = "df = pd.read_parquet('staff.parquet')\n"
TO_INTEGER = """
def to_integer(text):
    try:
        return int(text)
    except ValueError:
        return 0
out = df.team.apply(to_integer).sum()
"""


@pytest.mark.parametrize(
    ("code", "name"),
    [
        ("out = len(df.rename(columns={'salary': 'pay'})[['pay']].dropna())", "salary"),
        ("out = df.query('index < 6').pay.sum()", "index"),
        ("out = df.merge(df.groupby('sex').size().reset_index(name='staff'), on='sex').staff.sum()", "staff"),
        (
            "from statsmodels.formula.api import ols; k = 2; out = ols('pay ~ I(hours * k)', df).fit().params",
            "k",
        ),
    ],
)
def test_a_further_column_may_not_take_a_name_of_the_script(job, code, name):
    method = job.make(code).method
    hand_over(method, DUMMY.assign(other=1))
    assert "must have no column called" in str(method)
    with pytest.raises(MethodError, match=f"further column '{name}'"):
        hand_over(method, DUMMY.assign(**{name: 1}))


def test_the_other_cells_of_a_row_decide_the_type_of_its_numbers(job):
    numbers = DUMMY[["pay", "hours"]]
    method = job.make("out = df.apply(lambda row: str(row.hours) == '4', axis=1).sum()", numbers).method
    for table in (numbers.assign(share=0.5), numbers.assign(pay=0.5)):
        with pytest.raises(MethodError):
            hand_over(method, table)


@pytest.mark.parametrize(
    ("code", "sees_header"),
    [
        ("print(df.pay.mean())", False),
        ("df.info()", True),
        ("print(df.shape)", True),
        ("df.plot.box()", True),
    ],
)
def test_shown_results_require_the_header_only_if_they_show_it(job, code, sees_header):
    script = f"import pandas as pd\ndf = pd.read_csv('staff.csv')\nprint(len(df))\n{code}"
    assert bool(method_of(job, "job.py", script).sources["staff"].header) == sees_header


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "code",
    [
        "values = df.hours.to_numpy().copy(); values[values > 3] = 3.5; out = values.sum()",
        "out = np.reciprocal(df.hours).sum()",
        "out = pd.get_dummies(df.hours, prefix='h').sum()",
        POLARS + "out = frame['hours'].clip(0, 3.5).sum()",
        POLARS + "out = frame['hours'].fill_null(strategy='mean').sum()",
    ],
)
def test_an_operation_that_would_cut_a_fraction_requires_floats(job, code):
    method = job.make(code, DUMMY.astype({"hours": float})).method
    with pytest.raises(MethodError, match="is read as"):
        hand_over(method, DUMMY)


def test_a_query_requires_the_types_and_spaces_that_it_assumes(job):
    fractions = DUMMY.assign(hours=7.5)
    query = "SELECT sum(hours // 2) AS n, count(DISTINCT trim(team)) AS teams FROM staff"
    method = method_of(job, "job.sql", query, fractions)
    hand_over(method, fractions)
    with pytest.raises(MethodError, match="is read as integers"):
        hand_over(method, DUMMY)
    with pytest.raises(ConditionFailed):
        evaluate(method.outputs["job"], {"staff": fractions.assign(team="a\xa0")})


def test_a_stored_index_must_number_the_rows(job):
    DUMMY.to_parquet("staff.parquet")
    method = job.make(PARQUET + "out = (df.pay * pd.Series(df.hours.values)).sum()").method
    DUMMY[DUMMY.pay > 30].to_parquet("staff.parquet")
    with pytest.raises(MethodError, match="reset_index"):
        read_tables(DataFile("staff.parquet"), "staff", method)
    hand_over(method, DUMMY[DUMMY.pay > 30].reset_index(drop=True), "staff.parquet")


@pytest.mark.slow("methods")
@pytest.mark.parametrize(("agreed", "real"), [("ab", "abc"), ("ab", "ba"), ("bca", "ba")])
def test_stored_categories_must_be_those_that_the_plan_assumes(job, agreed, real):
    dummy = DUMMY.astype({"team": pd.CategoricalDtype([*agreed])})
    dummy.to_parquet("staff.parquet")
    method = job.make(PARQUET + "out = df.team.cat.codes.sum() + len(df.team.value_counts())").method
    hand_over(method, dummy, "staff.parquet")
    with pytest.raises(MethodError, match="is read as category with"):
        hand_over(method, DUMMY.astype({"team": pd.CategoricalDtype([*real])}), "staff.parquet")


@pytest.mark.parametrize(
    ("code", "cell", "advice"),
    [
        ("pd.to_datetime(df.day, dayfirst=True)", "2024-01-25", "format"),
        ("pd.to_datetime(df.day, errors='coerce')", "05 Jan 2024", "format"),
        ("pd.to_datetime(df.day).dt.tz_localize('CET') + pd.DateOffset(days=1)", "2024-01-25", "Timedelta"),
        ("pd.to_numeric(df.day, errors='coerce').astype(str)", "x", "astype"),
        ("pd.Series(np.vectorize(lambda pay: 0 if pay < 30 else pay / 2)(df.pay))", "x", "otypes"),
    ],
)
def test_what_the_first_value_would_decide_is_refused(job, code, cell, advice):
    with pytest.raises(MethodError, match=advice):
        job.make(f"out = ({code}).nunique()", DUMMY.assign(day=cell))


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "code",
    [
        TO_INTEGER,
        "out = df.team.str.split().str[0].count()",
        POLARS + "out = frame['team'].cast(pl.Float64, strict=False).sum()",
        POLARS + "out = frame['hours'].clip(0, 3.5).sum()",
    ],
)
def test_odd_cells_are_treated_as_the_library_treats_them(job, code):
    table = DUMMY.assign(team=["x", "25.0", " 4", " ", "7", "2.5 "] * 2)
    template = job.template(code)
    assert not compare_table(template, bind_frames({"staff": table}), job.run(table))


def test_a_local_time_must_occur_exactly_once(job):
    dummy = DUMMY.assign(
        time=["2024-10-27 00:59", "2024-10-27 02:00", "2024-03-31 00:59", "2024-03-31 02:00"] * 3
    )
    code = "out = pd.to_datetime(df.time).dt.tz_localize('Europe/London').dt.tz_convert('UTC').dt.hour.sum()"
    template = job.make(code, dummy).method.outputs["out"]
    assert not compare_table(template, bind_frames({"staff": dummy}), job.run(dummy))
    for time in ("2024-10-27 01:30", "2024-03-31 01:30"):
        with pytest.raises(ConditionFailed):
            evaluate(template, {"staff": DUMMY.assign(time=time)})


def test_a_query_requires_the_time_zone_of_its_dummy(job):
    dummy = DUMMY.assign(time=pd.Timestamp("2024-07-01 01:30"))
    method = method_of(job, "job.sql", "SELECT sum(hour(time)) AS n FROM staff", dummy)
    hand_over(method, dummy, "staff.parquet")
    with pytest.raises(MethodError, match="times in Europe/Berlin"):
        hand_over(method, dummy.assign(time=dummy.time.dt.tz_localize("Europe/Berlin")), "staff.parquet")
