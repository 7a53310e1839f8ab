"""What cannot be compiled is refused with its line and its cause."""

import io

import pytest

from zkp_nb.errors import MethodError


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize(
    ("code", "line", "cause"),
    [
        ("import datetime\nout = len(df) + datetime.date.today().year", 3, "from run to run"),
        ("out = len(df) + pd.Timestamp('now').year", 2, "from run to run"),
        ("out = len(df) + len(os.getenv('PATH'))", 2, "from run to run"),
        ("import random\nout = len(df) + random.random()", 3, "random.random"),
        ("out = len(df) + np.random.rand()", 2, "rand"),
        ("out = len(df) + len(open('staff.csv').read())", 2, "not read as a table"),
        ("import cleaning\ncleaning.trim(df)\nout = len(df)", 3, "cleaning.trim"),
        ("df.no_such_method(inplace=True)\nout = len(df)", 2, "no_such_method"),
        (
            "try:\n    out = df.pay.no_such_method()\nexcept Exception:\n    out = len(df)",
            3,
            "no_such_method",
        ),
        ("assert df.pay.no_such_method()\nout = len(df)", 2, "no_such_method"),
        ("out = len(df)\nwhile out > 5:\n    out -= 1", 3, "`while`"),
        ("out = len(df)\nwhile True:\n    if out < 5:\n        break\n    out -= 2", 3, "`while`"),
        ("out = 0\nfor pay in df.pay:\n    out = out * 2 + pay", 3, "carried"),
        ("out = df.assign(text=str(df.pay))", 2, "text of a table"),
        ("out = df.assign(text='{}'.format([len(df)]))", 2, "text of"),
        ("out = df.assign(text='%s' % ([len(df)],))", 2, "text of"),
        (
            "seen = []\ndf.pay.apply(lambda pay: seen.append(pay))\nout = len(df) + len(seen)",
            3,
            "outside itself",
        ),
        ("seen = []\ndf.pay.apply(seen.append)\nout = len(df) + len(seen)", 3, "outside itself"),
        ("out = df.groupby('team').pay.agg(lambda pay: len(df[df.pay < pay.max()]))", 2, "whole table"),
        (
            "out = len(df)\nfor pay in df.pay:\n    df.to_csv(f'{pay}.csv')",
            4,
            "name of this file",
        ),
        ("out = df.groupby('team')[['pay']].sum().sort_values('pay').T.iloc[:, 0]", 3, "their order"),
        (
            "out = df.apply(lambda row: pd.Series({'a' if row.pay > 30 else 'b': 1}), axis=1)",
            2,
            "different rows or labels",
        ),
        ("out = df.pay.apply(lambda pay: (pay, 1))", 2, "several values"),
        ("df.to_csv('first.csv', na_rep='0')\nout = pd.read_csv('first.csv')", 3, "reads back"),
        ("out = df.groupby(['sex', 'team'], sort=False).size().unstack().iloc[:, 0]", 3, "their order"),
        ("out = df['wage'].sum()", 2, "wage"),
        ("out = pd.read_csv('other.csv')", 2, "other.csv does not exist"),
        (
            "from sklearn import metrics\nout = metrics.silhouette_score(df) if len(df) else 0",
            3,
            "silhouette_score",
        ),
        (
            "try:\n    out = len(df) + np.sin.nin\nexcept AttributeError:\n    out = len(df)",
            3,
            "not supported",
        ),
        ("out = undefined", 2, "NameError"),
        ("out = (", 2, "not valid Python"),
    ],
)
def test_a_refusal_names_the_line_and_the_cause(job, code, line, cause):
    with pytest.raises(MethodError, match=f"job.py:{line}: .*{cause}"):
        job.make(code)


def test_one_run_reports_the_problems_of_every_output(job):
    code = "df['a'] = np.sin(df.pay)\ndf['b'] = df.pay.other()\ndf.to_csv('both.csv')\n"
    code += "df.b.to_csv('one.csv')\nout = len(df)"
    with pytest.raises(
        MethodError, match=r"both.csv\n.*py:2: `sin`.*\n.*py:3: `other`.*\n✗ one.csv\n.*py:3: "
    ):
        job.make(code)
    assert [*job.make(code, publish=["out.csv"]).method.outputs] == ["out"]


def test_a_file_that_decides_a_branch_is_listed(job):
    (note,) = job.make("out = 0 if os.path.exists('excluded.csv') else len(df)").report
    assert "excluded.csv" in note


@pytest.mark.slow("methods")
def test_an_unset_variable_and_an_answer_are_listed(job, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("41\n"))
    method, report, _ = job.make(
        "out = df.pay.between(int(os.getenv('LOW', 27)), int(input())).sum()", check=True
    )
    assert "`pay` is at least 27 and `pay` is at most 41" in str(method)
    assert "variable LOW" in report[-2]
    assert "your answer" in report[-1]


@pytest.mark.parametrize(
    ("test", "is_pattern"),
    [("name.endswith('.csv')", True), ("'draft' not in name", False), ("int(name[4]) < 7", False)],
)
def test_a_filter_on_file_names_makes_no_pattern(job, test, is_pattern):
    for month in "12":
        (job.folder / f"pay_{month}.csv").write_text("pay\n1\n")
    frames = f"[pd.read_csv(name) for name in sorted(glob.glob('pay_*.csv')) if {test}]"
    method = job.make(f"import glob\nout = pd.concat({frames}, ignore_index=True).pay.sum()").method
    assert [source.reading.is_pattern for source in method.sources.values()] == (
        [True] if is_pattern else [False] * 2
    )


@pytest.mark.parametrize(
    "count",
    [
        "(df.hours == 's').sum()",
        "df.hours.isin(['s']).sum()",
        "df.hours.map({'s': 1}).count()",
        "0 if pd.api.types.is_numeric_dtype(df.hours) else 1",
    ],
)
def test_a_type_that_decides_a_result_is_required(job, count):
    assert job.make(f"out = len(df) + ({count})").method.sources["staff"].columns == {"hours": "number"}


def test_settings_are_listed_and_other_json_is_refused(job):
    code = "import json\nwith open({!r}) as file:\n    out = df[df.pay > json.load(file)['low']]"
    for name in ("config.json", "totals.json"):
        (job.folder / name).write_text('{"low": 31}')
    job.assert_same(code.format("config.json"))
    assert any("reads config.json" in note for note in job.make(code.format("config.json")).report)
    with pytest.raises(MethodError, match="not read as a table"):
        job.make(code.format("totals.json"))


def test_lookups_in_a_loop_count_towards_the_limit_of_operations(job, monkeypatch):
    for module in ("session", "restriction_search"):
        monkeypatch.setattr(f"zkp_nb.stories.compiler.{module}.MAX_OPERATIONS", 200)
    with pytest.raises(MethodError, match="has made 200 operations"):
        job.make("""
            edges = {team: {at: rows.pay.max() for at in range(15)} for team, rows in df.groupby("team")}
            out = sum(edges["a"][at] for at in range(15))
        """)
