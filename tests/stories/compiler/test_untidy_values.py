"""Dates, empty columns and empty frames, on which a method must give the script's figure or none."""

import pandas as pd
import pytest

from tests.stories.compiler.conftest import DUMMY
from tests.stories.compiler.dummy_facts_helpers import POLARS, hand_over
from tests.stories.compiler.unlike_dummy_helpers import method_of
from zkp_nb.errors import MethodError
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.stories.methods.evaluation.comparison import compare_table

STRIPPED = "for name in df.select_dtypes(exclude='number'): df[name] = df[name].str.strip()\n"
CAUGHT = """
from datetime import datetime
def year(text):
    try:
        return datetime.strptime(text, '%d/%m/%Y').year
    except ValueError:
        return 0
out = df.day.apply(year).sum()
"""


def days(text, first="05/03/2024"):
    return pd.DataFrame({"id": [1, 2], "day": [first, text]})


def outcome(job, template, table):
    try:
        return compare_table(template, bind_frames({"staff": table}), job.run(table)) or "same"
    except ConditionFailed:
        return "refused"


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "code",
    [
        "out = pd.to_datetime(df.day, format='%d/%m/%Y', errors='coerce').dt.year.sum()",
        CAUGHT,
        POLARS + "out = frame['day'].str.to_date('%d/%m/%Y', strict=False).dt.year().sum()",
    ],
    ids=["pandas", "python", "polars"],
)
def test_untidy_dates_are_read_as_by_the_library(job, code):
    method = job.make(code, days("unknown")).method
    assert method.version == 4
    untidy = [" 5/03/2024", " 15/03/2024", "5/3/24", "5/3/00", "2024-03-05"]
    for text in [*untidy, "31/02/2024", "31/12/9999", "01/01/0001", "00/00/0000"]:
        assert outcome(job, method.outputs["out"], days(text)) == "same", text


def test_a_missed_time_stops_a_handover_only_if_it_changes_a_figure(job):
    code = "out = pd.to_datetime(df.day, format='%d/%m/%Y', errors='coerce').min()"
    method = job.make(code, days("unknown")).method

    def warnings_for(text):
        trial = Trial(method)
        trial.run({"staff": days(text)})
        return trial.doubt_warnings(())

    assert not warnings_for("tomorrow")
    (warning,) = warnings_for("today")
    assert "`out` may differ" in warning
    with pytest.raises(MethodError, match="treats as missing") as refusal:
        warnings_for("1\u0663/03/1987")
    assert "1987" not in str(refusal.value)


@pytest.mark.filterwarnings("ignore:Detected the pattern")
def test_nanoseconds_inside_a_format_are_noted(job):
    code = "out = frame['day'].str.to_datetime('%T.%f %F', time_unit='ns').dt.year().sum()"
    dummy = days("10:00:00.0 2024-03-05", "10:00:00.12 2023-03-05")
    made = job.make(POLARS + code, dummy)
    assert any("down to microseconds" in line for line in made.report)
    assert outcome(job, made.method.outputs["out"], dummy) == "same"


@pytest.mark.slow("methods")
def test_a_query_reads_dates_as_duckdb_does(job):
    query = "SELECT sum(year(try_strptime(day, '%Y-%m-%d'))) AS n FROM staff"
    dummy = days("2024-3-5", "unknown")
    template = method_of(job, "job.sql", query, dummy).outputs["job"]
    assert [*evaluate(template, {"staff": days("24-3-5 ", "x")})["n"]] == [24]
    cast = "(SELECT * FROM staff WHERE id > 2) WHERE year(TRY_CAST(day AS DATE)) > 0"
    with_cast = method_of(job, "job.sql", query.replace("staff", cast), dummy)
    with pytest.raises(ConditionFailed):
        evaluate(with_cast.outputs["job"], {"staff": days("1-3-5", "2024-03-05").assign(id=3)})


@pytest.mark.slow("methods")
@pytest.mark.filterwarnings("ignore:Detected the pattern")
@pytest.mark.parametrize("unit", ["ms", "us", "ns"])
def test_polars_counts_a_fraction_as_nanoseconds(job, unit):
    code = f"times = frame['day'].str.to_datetime('%F %T.%f', time_unit='{unit}')\nout = times.n_unique()"
    first = "2024-03-05 10:00:00.0"
    template = job.make(POLARS + code, days(first, first)).method.outputs["out"]
    assert outcome(job, template, days(first + "12000", first)) == "same"
    assert outcome(job, template, days(first + "12", first)) == "same"


@pytest.mark.slow("methods")
@pytest.mark.filterwarnings("ignore:Parsing integer")
@pytest.mark.parametrize(
    ("code", "usual", "odd"),
    [
        ("out = pd.to_datetime(df.day, errors='coerce').count()", "2024-03-05", "9999-12-31"),
        ("out = pd.to_datetime(df.day, format='%Y', errors='coerce').count()", 2024, 24),
        (
            POLARS + "out = frame['day'].str.to_date('%F %a', strict=False).count()",
            "2024-03-05 Tue",
            "2024-03-05 Mon",
        ),
        ("out = pd.to_datetime(df.day, format='%Y%m%d', errors='coerce').count()", 20240305, -9999),
        (
            POLARS + "out = frame['day'].str.to_date('%a %F', strict=False).count()",
            "Tue 2024-03-05",
            "Mon 2024-03-05",
        ),
    ],
)
def test_a_date_is_null_where_the_library_has_none(job, code, usual, odd):
    template = job.make(code, days(usual, usual)).method.outputs["out"]
    assert outcome(job, template, days(odd, usual)) == "same"


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "result",
    [
        "local.dt.hour.sum() + local.dt.month.sum() + local.max().day",
        "local.dt.is_month_start.sum() + local.dt.days_in_month.sum()",
        "(local - local.dt.normalize()).dt.total_seconds().sum()",
        "df.assign(at=local).iloc[1:].resample('ME', on='at').id.sum().index.day.max()",
        "local.dt.tz_convert('Australia/Lord_Howe').dt.floor('h').dt.minute.sum()",
        "(local - local.min()).dt.total_seconds().sum()",
        "times.dt.tz_localize('Australia/Sydney').dt.tz_convert('UTC').dt.hour.sum()",
    ],
)
def test_late_and_repeated_local_times_are_those_of_pandas(job, result):
    code = (
        "times = pd.to_datetime(df.day); local = times.dt.tz_localize('UTC').dt.tz_convert('Europe/Berlin')"
    )
    first = "2037-06-30 22:00"
    template = job.make(f"{code}\nout = {result}", days(first, first)).method.outputs["out"]
    for text in "2045-06-30 22:00", "2045-01-31 23:00", "2024-10-27 00:30":
        assert outcome(job, template, days(text, first)) == "same", text


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "code",
    [
        "new = pd.DataFrame(); new['pay'] = drawn",
        "new = pd.DataFrame().assign(pay=drawn)",
        "new = pd.DataFrame({'pay': []}); new['pay'] = drawn",
        "new = pd.DataFrame(columns=['pay']); new.pay = drawn",
        "new = pd.DataFrame(columns=['a']); new.insert(0, 'pay', drawn)",
    ],
)
def test_an_empty_frame_takes_the_rows_of_an_unknown_column(job, code):
    with pytest.raises(MethodError, match=r"job\.py:2: .*sample"):
        job.make(f"drawn = df.pay.sample(5)\n{code}\nout = len(df) + len(new)")


def test_a_written_table_notes_that_an_unknown_column_came_first(job):
    made = job.make(
        "new = pd.DataFrame(); new['wave'] = np.fft.fft(df.pay); new['pay'] = df.pay; out = new.pay.sum()"
    )
    assert any("rows that later code adds" in line for line in made.report)
    assert outcome(job, made.method.outputs["out"], DUMMY.head(7)) == "same"


def test_an_empty_frame_takes_the_rows_of_an_attribute(job):
    job.assert_same("new = pd.DataFrame(columns=['pay']); new.pay = df.pay; out = len(new)")


@pytest.mark.slow("methods", one_in=6)
@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("out = df.select_dtypes('number').isna().sum().sum()", "refused"),
        ("out = df.sex.count() + sum(df[name].dtype == float for name in df)", "refused"),
        ("out = df.mean(numeric_only=True).isna().sum()", "refused"),
        ("out = df.sum(axis=1, numeric_only=True).max()", "same"),
        ("out = df.fillna(df.median(numeric_only=True)).isna().sum()", "same"),
        (STRIPPED + "out = df.drop_duplicates().groupby('sex').pay.sum()", "same"),
        ("out = sum(df[name].sum() + (df[name].mean() > 0) for name in df.select_dtypes('number'))", "same"),
        ("out = sum(df[name].fillna(1).mean() for name in df.select_dtypes('number'))", "refused"),
        ("print(df.dtypes); out = df.pay.sum()", "same"),
        (
            "for name in df.select_dtypes(exclude='number'): df[name] = df[name].str.lower()\nout = df.sex.nunique()",
            "same",
        ),
        ("out = pd.read_csv('staff.csv', dtype={'team': str}).select_dtypes('number').count().sum()", "same"),
    ],
)
def test_an_empty_text_column_is_refused_only_if_its_type_matters(job, code, expected):
    method = job.make(code).method
    assert outcome(job, method.outputs["out"], DUMMY.assign(team=None)) == expected
    assert expected == "same" or "`team`" in str(method)


def test_an_empty_column_is_tried_on_late_rows_if_a_filter_needs_them(job):
    dummy = pd.DataFrame({"pay": range(1010), "team": "a"})
    method = job.make("out = df[df.pay > 1005].select_dtypes('number').isna().sum().sum()", dummy).method
    assert outcome(job, method.outputs["out"], dummy.assign(team=None)) == "refused"


def test_a_table_without_dummy_rows_only_notes_that_it_may_gain_some(job):
    made = job.make("gaps = df.select_dtypes('number').isna().sum(); out = gaps[gaps > 0]", DUMMY.dropna())
    assert any("`team` is wholly empty" in line for line in made.report)
    real = DUMMY.dropna().head(2).assign(pay=[1, None], team=None)
    assert {*evaluate(made.method.outputs["out"], {"staff": real}).iloc[0]} == {"pay", 1}


@pytest.mark.slow("methods")
def test_many_text_columns_are_tried_together(job):
    dummy = DUMMY.assign(**{f"note{number}": "x" for number in range(26)})
    method = job.make(STRIPPED + "out = df.dropna(how='all').groupby('sex').pay.sum()", dummy).method
    assert outcome(job, method.outputs["out"], dummy.assign(team=None, note9=None)) == "same"


@pytest.mark.parametrize(
    "code",
    [
        "groups = df.groupby('sex'); df['wave'] = np.fft.fft(df.pay).real; out = groups.mean(numeric_only=True).pay",
        "df['pay'].attrs['unit'] = 'EUR'; out = df[['pay']].sum()",
    ],
)
def test_unknown_code_that_no_figure_needs_stops_no_written_table(job, code):
    job.assert_same(code)


@pytest.mark.slow("methods")
def test_labelled_codes_may_be_read_as_floats(job):
    labels = "df.hours.replace({1: 'few', 2: 'many'})"
    dummy = DUMMY.assign(hours=[1, 2] * 6)
    real = DUMMY.assign(hours=[1, 2, 9, None] * 3)
    method = job.make(f"out = {labels}.nunique()", dummy).method
    hand_over(method, real)
    assert outcome(job, method.outputs["out"], real) == "same"
    spelled = job.make(f"out = ({labels}.astype(str) == '9').sum()", dummy).method
    with pytest.raises(MethodError, match="is read as float64"):
        hand_over(spelled, real)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("hours", [[1, 2, 9, 9], [1, 2, 9, None], [1, 2, 9, 0.5]])
def test_a_code_without_a_label_is_spelled_as_by_pandas(job, hours):
    code = "out = df.hours.dropna().replace({1: 'few', 2: 'many'}).value_counts().reset_index()"
    template = job.make(code, DUMMY.assign(hours=[1, 2] * 6)).method.outputs["out"]
    real = DUMMY.assign(hours=hours * 3)
    job.run(real)
    assert {*evaluate(template, {"staff": real})["hours"]} == {*pd.read_csv("out.csv").hours}


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "summary", ["describe()", "mean(numeric_only=True)", "groupby('sex').sum(numeric_only=True)"]
)
def test_a_written_summary_only_notes_that_it_omits_an_empty_text_column(job, summary):
    made = job.make(f"out = df.{summary}")
    assert any("`team` is wholly empty" in line for line in made.report)
    template = made.method.outputs["out"]
    assert not compare_table(template, bind_frames({"staff": DUMMY.assign(team=None)}), job.run(DUMMY))


@pytest.mark.parametrize(("result", "is_noted"), [("both.pay.sum()", True), ("df.pay.sum()", False)])
def test_a_written_table_notes_that_an_unknown_column_adds_no_rows(job, result, is_noted):
    made = job.make(f"both = pd.DataFrame({{'pay': df.pay, 'drawn': df.pay.sample(5)}})\nout = {result}")
    assert any("could add rows" in line for line in made.report) == is_noted


def test_an_object_of_constants_is_not_computed_if_it_can_change(job):
    code = "from scipy import stats; kde = stats.gaussian_kde([1, 2, 4]); kde.set_bandwidth(3)\n"
    with pytest.raises(MethodError, match="gaussian_kde"):
        job.make(code + "out = len(df) * kde(2)[0]")


def test_a_call_on_constants_changes_its_argument_once(job):
    code = "from scipy import linalg; b = np.array([8.0]); x = linalg.solve_triangular([[2.0]], b, overwrite_b=True)\n"
    job.assert_same(code + "out = len(df) * x[0] + b[0]")


def test_groups_see_a_column_that_is_assigned_later(job):
    job.assert_same("""
        groups = df.groupby('sex')
        earlier = groups.pay
        df['pay'] = df.pay.clip(upper=75)
        df['extra'] = df.hours + 1
        out = groups['pay'].sum() + groups.extra.max() + earlier.max()
    """)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("groups", "result"),
    [
        ("df.groupby('sex')", "groups.sum()"),
        ("df.groupby('sex')[['pay']]", "groups.sum()"),
        ("df.groupby('sex')", "groups.agg(top=('extra', 'max'))"),
        ("df.groupby(['sex'])", "sum(group.pay.max() for (sex,), group in groups)"),
        ("df.groupby(pd.cut(df.hours, [0, 4, 9, 20]), observed=False)", "groups.pay.sum().max()"),
    ],
)
def test_whole_and_padded_groups_see_later_assignments(job, groups, result):
    job.assert_same(f"""
        del df['team']
        groups = {groups}
        df['pay'] = df.pay * 2
        df['extra'] = df.hours + 1
        df['sex'] = 'F'
        out = {result}
    """)


def test_a_written_table_notes_each_doubt(job):
    made = job.make("""
        label = df.copy().to_records()[0][0]
        groups = df.groupby('sex')[['pay']]
        first = groups.sum()
        df['pay'] = df.pay + 1
        df.loc[label, 'drawn'] = 1
        tables = {label: df}
        tables[label]['seen'] = 1
        out = groups.sum() + df.pay.sum()
    """)
    for note in ("would add a row", "through a container", "its old or its new values"):
        assert any(note in line for line in made.report)
    table = DUMMY.head(7)
    assert outcome(job, made.method.outputs["out"], table) == "same"


def test_the_spelling_of_a_code_without_a_label_is_noted(job):
    code = "out = df.hours.replace({1: 'few', 2: 'many'}).value_counts()"
    made = job.make(code, DUMMY.assign(hours=[1, 2] * 6))
    assert any("`hours` like `9.0`" in line for line in made.report)
