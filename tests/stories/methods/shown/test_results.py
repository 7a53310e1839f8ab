"""What a notebook shows becomes the outputs of its method."""

import contextlib
import io

import pandas as pd
import pytest
from pydantic import ValidationError

from tests.stories.methods.shown.notebooks import (
    cell_texts,
    make,
    published_for,
    staff,
    statuses,
    write_notebook,
)
from tests.stories.methods.shown.results_helpers import short_check  # noqa: F401
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import ValuePart
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.proving.evaluation.plans import ConditionFailed
from zkp_nb.stories.methods.checks.self_check import check_method
from zkp_nb.stories.methods.making.scripts import compilation_of, make_method
from zkp_nb.verification.output_files.content import file_bytes

REAL = staff(211, seed=2)
SENTENCES = [
    "print(f'{len(df):,} people earn {df.pay.mean():>12,.2f}, or {df.pay.min() / df.pay.max():.1%}.')",
    "print('%d%% and %.2f of %s' % (df.age.mean(), df.pay.std(), df.desk.mode()[0]))",
    "print('{} {median:+.1f}'.format(df.sex.nunique(), median=df.age.median()), 'n=' + str(len(df)), sep='|')",
    "print(', '.join(f'{df[name].max()}' for name in ('age', 'pay')), df.shape)",
    "print(df.desk.value_counts().to_dict(), sorted(df.sex.unique()))",
    "gaps = (df[['age']] * 0).where(df.age > 30)\n"
    "print(gaps.any(axis=1, skipna=False).sum(), gaps.age.any(skipna=False))",
    "if len(df) > 100:\n    print('large', len(df))\nelse:\n    print('small')",
    "for desk in df.desk.unique():\n    print(desk, df[df.desk == desk].pay.median())",
    "for desk, own in df.groupby('desk'):\n    if len(own) < 40:\n        continue\n    print('--', desk)\n"
    "    for sex, people in own.groupby('sex'):\n        print(f'{sex:>3} {people.pay.mean():.0f}')\n    print('end')",
    "import sys\nif len(df) < 3:\n    print('too few')\n    sys.exit()\nprint('enough')",
]
ROWS = [
    "df.head()",
    "df.iloc[0]",
    "df.name[3]",
    "df.nlargest(10, 'pay')[['desk']]",
    "df.sort_values('pay').pay.iloc[-2]",
    "df.loc[df.pay.idxmax(), 'desk']",
    "df[df.pay == df.pay.max()].age.min()",
    "df.tail(1).pay.sum()",
    "df.groupby('desk').pay.first()",
    "df.groupby(df.name.str.upper()).pay.sum()",
    "df[df.pay > 10**6].groupby('name').size()",
    "df.name.unique()",
    "df.name.max()",
    "df.name.str.upper().max()",
    "df[df.name == 'Ada'].pay.sum()",
    "df[df.pay >= df.pay.max()].age.mean()",
    "df.name.value_counts().head(3)",
    "df.drop_duplicates('desk')",
    "df.drop_duplicates('desk').pay.iloc[1]",
    "pd.crosstab(df.sex, df.name)",
    "df.plot.scatter('age', 'pay')",
    "for _, row in df.iterrows():\n    print(row.pay)",
    "for _, own in df.groupby('desk'):\n    display(own.head(1))",
    "print(f'{len(df)} rows, such as {df.head(1)}')",
]


def printed(code, table):
    with contextlib.redirect_stdout(io.StringIO()) as text:
        exec(code, {"df": table.copy(), "pd": pd})  # noqa: S102
    return text.getvalue()


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_sentences_are_those_that_python_prints_for_other_data(tmp_path):
    method = make(tmp_path, *SENTENCES, check=True).method
    assert cell_texts(method, REAL) == [printed(code, REAL) for code in SENTENCES]
    assert Method.from_bytes(method.to_bytes(), "job.method").id == method.id


def test_only_the_shown_digits_are_published(tmp_path):
    method = make(
        tmp_path,
        "print(f'{df.pay.mean():.0f}')",
        "df[['pay']].agg(['mean']).style.format('${:,.1f}').set_caption('Pay')",
        "pd.set_option('display.float_format', lambda x: '%.2f' % x)\ndf[['pay']].mean()",
    ).method
    values = [float(rows[0][0]) for _, rows in published_for(method, REAL).values()]
    assert values == [round(REAL.pay.mean(), decimals) for decimals in range(3)]


def test_a_long_table_is_published_as_pandas_shortens_it(tmp_path):
    code = "df.groupby('age').size()"
    whole = f"with pd.option_context('display.max_rows', None):\n    display({code})"
    method = make(tmp_path, whole, code).method
    real = REAL.assign(age=REAL.index % 70)
    published = published_for(method, real)
    assert len(published["cell_2"][1]) == 70
    assert [int(row[-1]) for row in published["cell_3"][1]] == [*range(5), *range(65, 70)]
    assert cell_texts(method, real)[1].endswith("[70 rows]")


def test_rows_are_withheld_unless_they_are_named(tmp_path):
    method = make(tmp_path, *ROWS, "df.tail(2)", with_rows=(f"cell_{len(ROWS) + 2}",)).method
    *withheld, named = statuses(method).values()
    assert dict(zip(ROWS, withheld, strict=True)) == dict.fromkeys(ROWS, "withheld")
    assert named == "confirmed"
    assert b"Person" not in method.to_bytes()


@pytest.mark.slow("methods")
def test_aggregates_that_look_like_picked_rows_are_not_withheld(tmp_path):
    cells = [
        "df.set_index(pd.to_datetime(df.day)).resample('ME').size()",
        "df.groupby('desk').sex.apply(lambda own: own.value_counts())",
        "df[df.sex == df.sex.max()].pay.mean()",
        "df.iloc[:-1].age.mean()",
        "df.groupby('name').pay.sum().median()",
        "df.loc[3, 'pay'] = 5\ndf.pay.mean()",
    ]
    dummy = staff().assign(day=pd.date_range("2020-01-01", periods=60, freq="3D"))
    assert [*statuses(make(tmp_path, *cells, dummy=dummy).method).values()] == ["confirmed"] * len(cells)


def test_what_jupyter_hides_is_no_result(tmp_path):
    hidden = ["df.pay.max();  # quiet", "df.pay.min()\nx = 1", "%%capture\nprint(df.pay.sum())"]
    assert statuses(make(tmp_path, *hidden, " len(df)").method) == {"cell_5": "confirmed"}


def test_what_a_style_or_a_later_call_may_hide_is_not_confirmed(tmp_path):
    cells = [
        "t = df.groupby('desk').pay.agg(['count'])\nt.style.map(lambda n: 'visibility: hidden' if n < 9 else '')",
        "t.style.highlight_between(right=9, props='color: white')",
        "import altair\naltair.Chart(t).transform_filter('datum.count > 9')",
        "from IPython.display import HTML, clear_output\nHTML(f'<!-- {df.pay.max()} -->')",
        "print(t)\nclear_output()",
    ]
    assert [*statuses(make(tmp_path, *cells, "len(df)").method).values()] == [
        *["unconfirmed"] * 5,
        "confirmed",
    ]


@pytest.mark.parametrize("spec", ["<05", "^05", "->3", ".>3", "0<5", "9>4"])
def test_no_format_makes_a_number_look_like_another(spec):
    with pytest.raises(ValidationError):
        ValuePart(column="value", spec=spec)


def test_a_tiny_number_shows_how_far_it_was_rounded(tmp_path):
    (text,) = cell_texts(make(tmp_path, "df[['age']].max() / 10**9").method, REAL)
    assert text.split() == ["age", "0.000000"]


def test_a_skipped_group_leaves_no_gap_in_the_iterations(tmp_path):
    code = "for desk, own in df.groupby('desk'):\n    if len(own) < 100:\n        print(desk)"
    ((_, rows),) = published_for(make(tmp_path, code).method, REAL).values()
    assert rows == (("0", "science"), ("1", "sport"))


def test_a_result_that_cannot_be_compiled_does_not_refuse_the_others(tmp_path):
    cells = [
        "np.random.permutation(df.pay)[:5].mean()",
        "len(df)",
        "df.age.max()",
        "exec('df = 1')",
        "len(df)",
    ]
    made = make(tmp_path, *cells, without=("cell_4",))
    assert [name for name, status in statuses(made.method).items() if status == "confirmed"] == ["cell_3"]
    assert len(statuses(made.method)) == 5
    assert any(line.startswith("Not confirmed: cell_5, cell_6.") and "`exec`" in line for line in made.report)


def test_a_later_assert_is_a_condition(tmp_path):
    method = make(tmp_path, "df.pay.max()", "assert len(df) < 100").method
    with pytest.raises(ConditionFailed):
        published_for(method, REAL)


def test_the_method_has_the_markdown_and_the_code_only_on_request(tmp_path):
    cells = ["# Our study <!-- hunter2 -->", "token = 'hunter2'\nlen(df)"]
    plain = make(tmp_path, *cells).method.to_bytes()
    assert b"Our study" in plain
    assert b"hunter2" not in plain
    assert b"stale output" not in plain
    assert b"hunter2" in make(tmp_path, *cells, with_code=True).method.to_bytes()


def test_a_count_of_the_dummy_categories_is_no_fixed_text(tmp_path):
    method = make(tmp_path, "table = pd.crosstab(df.sex, df.desk)\ntable", "print(len(table.columns))").method
    assert statuses(method) == {"cell_2": "confirmed", "cell_3": "unconfirmed"}


def test_a_script_that_writes_a_table_shows_results_only_on_request(tmp_path):
    cells = ["df.groupby('sex').size().to_csv('sizes.csv')", "df.to_csv('clean.csv')", "len(df)"]
    assert make(tmp_path, *cells).method.notebook is None
    method = make(tmp_path, *cells, is_on=True).method
    assert {*method.outputs} == {"sizes", "cell_4"}
    assert statuses(method) == {"cell_3": "withheld", "cell_4": "confirmed"}


def test_a_text_report_has_the_bytes_that_python_writes(tmp_path, monkeypatch):
    code = (
        "with open('report.md', 'w', encoding='utf-8') as file:\n    file.write(f'# Köln, {len(df)} people\\n')\n"
        "    for desk, own in df.groupby('desk'):\n        print(f'- {desk}: {own.pay.mean():.1f}', file=file)"
    )
    method = make(tmp_path, code).method
    monkeypatch.chdir(tmp_path)
    printed(code, REAL)
    (file,) = method.files
    assert file_bytes(file, published_for(method, REAL)) == (tmp_path / file.path).read_bytes()


def test_a_table_that_is_shown_twice_is_proven_once(tmp_path):
    method = make(tmp_path, "df.sex.value_counts()", "print('Again:', df.sex.value_counts())").method
    first, second = cell_texts(method, REAL)
    assert len(method.outputs) == 1
    assert second == f"Again: {first}\n"


def test_an_output_rule_applies_to_shown_results(tmp_path):
    method = make(tmp_path, "df.groupby('sex').size()", "df.pay.max()", rule="acro").method
    assert statuses(method) == {"cell_2": "confirmed", "cell_3": "unconfirmed"}


def test_an_option_that_names_no_result_is_refused(tmp_path):
    with pytest.raises(MethodError, match="shows no result called cell_9"):
        make(tmp_path, "len(df)", with_rows=("cell_9",))


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_the_self_check_finds_another_figure_text_or_table(tmp_path):
    agreed = [
        "print(f'{df.pay.mean():.1f}')",
        "print('a', len(df))",
        "df.groupby('sex').pay.max()",
        "df.age.max()",
    ]
    method = make(tmp_path, *agreed).method
    changed = [
        "print(f'{df.pay.std():.1f}')",
        "print('b', len(df))",
        "df.groupby('sex').pay.min()",
        "df.age.max()",
    ]
    write_notebook(tmp_path, changed)
    script = Script("job.ipynb", tmp_path, shown=ShownOptions(is_on=True))
    report = check_method(method, script, compilation_of(script))
    assert [difference.output for difference in report.differences] == ["cell_2", "cell_3", "cell_4"]


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_a_module_shows_results_through_a_local_import(tmp_path):
    staff().to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "wording.py").write_text("def report(df):\n    print('Rows:', len(df))\n")
    (tmp_path / "study.py").write_text(
        "import pandas, wording\nwording.report(pandas.read_csv('staff.csv'))\n"
    )
    assert statuses(make_method(Script("study", tmp_path, is_module=True)).method) == {"line_2": "confirmed"}


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("short_check")
def test_fitted_models_give_their_estimates(tmp_path):
    from statsmodels.formula.api import ols

    method = make(
        tmp_path,
        "from statsmodels.formula.api import ols\nprint(ols('pay ~ age', df).fit().summary().tables[1])",
        "from linearmodels import IV2SLS\nIV2SLS.from_formula('pay ~ 1 + age', df).fit().summary",
        check=True,
    ).method
    slope = f"{ols('pay ~ age', REAL).fit().params['age']:.4f}".rstrip("0")
    assert [slope in text for text in cell_texts(method, REAL)] == [True, True]
