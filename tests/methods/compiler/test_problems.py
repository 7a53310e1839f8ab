"""What cannot be compiled is refused with its line and its cause."""

import io

import pytest

from zkp_nb.errors import MethodError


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
        ("out = len(df)\nwhile out > 5:\n    out //= 2", 3, "`while`"),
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
        ("out = df.pay.apply(lambda pay: len(df[df.pay < pay]))", 2, "whole table"),
        (
            "out = len(df)\nfor team, rows in df.groupby('team'):\n    rows.to_csv(f'{team}.csv')",
            4,
            "name of this file",
        ),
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


def test_an_unset_variable_and_an_answer_are_listed(job, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("41\n"))
    method, report = job.make(
        "out = df.pay.between(int(os.getenv('LOW', 27)), int(input())).sum()", check=True
    )
    assert "pay >= 27 AND pay <= 41" in str(method)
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
