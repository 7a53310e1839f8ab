"""A public file is part of the method, and its values are constants."""

from pathlib import Path

import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from zkp_nb.cli.method import method as method_command
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.public_files import MAX_PUBLIC_BYTES
from zkp_nb.stories.in_notebook.script_runs import run

TEAMS = "team,title,rate,of\na,Depot,1.5,pay\nb,Office,2,hours\nc,,3,pay\n"
READ = "teams = pd.read_csv('teams.csv')\n"
POLARS = "import polars as pl\nteams = pl.read_csv('teams.csv')\n"
NAMES_COLUMNS = READ + "out = pd.read_csv('staff.csv', usecols=[*teams['of'].unique()]).sum()"


@pytest.fixture
def job(job):
    Path("teams.csv").write_text(TEAMS)
    job.public = ("teams.csv",)
    return job


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        NAMES_COLUMNS,
        READ + "out = df.merge(teams, how='left').groupby('title').rate.sum()",
        READ + "out = teams.merge(df, on='team').groupby('of').pay.max()",
        READ + "out = pd.merge(df, pd.concat([teams, teams])).groupby('team').size()",
        READ + "out = df.team.map(teams.set_index('team').title).value_counts().sort_index()",
        READ + "out = df.team.isin(teams[np.sqrt(teams.rate) > 1.3].team).sum()",
        READ + "out = df.groupby('team').pay.sum() * teams.set_index('team').rate",
        READ + "teams['people'] = teams.team.map(df.team.value_counts())\nout = teams",
        READ + "out = teams.team.apply(lambda team: (df.team == team).sum())",
        READ + "out = teams.loc[teams.rate < len(df) / 5, 'team'].count()",
        READ + "low = 2\nout = len(df.merge(teams.query('rate >= @low')))",
        READ + "rates = teams.set_index('team').rate\nout = df.team.apply(lambda team: team in rates).sum()",
        "import csv\nwith open('teams.csv') as file:\n"
        "    out = sum(df[row['of']].max() for row in csv.DictReader(file))",
        "with open('teams.csv') as file:\n    out = df[pd.read_csv(file)['of'][1]].sum()",
    ],
)
def test_the_method_agrees_with_pandas(job, code):
    job.assert_same(code)


@pytest.mark.slow("methods")
def test_the_method_holds_and_shows_the_file(job):
    method = job.make(NAMES_COLUMNS, check=True).method
    assert [*method.sources] == ["staff"]
    assert "| b,Office,2,hours" in str(Method.read(method.save("job.method")))
    with pytest.raises(MethodError, match="edited"):
        Method.from_bytes(method.to_bytes().replace(b"Office", b"Shop"), "job.method")
    Path("teams.csv").write_text(TEAMS, "utf-8-sig", newline="\r\n")
    assert zkp.make_method("job.py", public=Path("teams.csv"), check=False).id == method.id


def test_a_changed_copy_is_refused(job):
    job.make(NAMES_COLUMNS)
    CliRunner().invoke(method_command, "make --public teams.csv --no-check job.py", catch_exceptions=False)
    Path("teams.csv").write_text(TEAMS.replace("Depot", "Yard"))
    with pytest.raises(MethodError, match="differs from the public file"):
        run("job.py", method=Path("job.method"))
    with pytest.raises(MethodError, match="differs from the public file"):
        CliRunner().invoke(method_command, "check job.method job.py", catch_exceptions=False)


def test_a_refusal_names_the_option_only_if_it_helps(job):
    job.public = ()
    with pytest.raises(MethodError, match=r"add --public teams\.csv"):
        job.make(READ + "out = pd.read_csv('staff.csv', usecols=[*teams['of']]).sum()")
    with pytest.raises(MethodError) as refusal:
        job.make(READ + "out = np.sin(df.merge(teams).pay)")
    assert "--public" not in str(refusal.value)


@pytest.mark.parametrize(
    "change", ["teams['rate'] = 0", "teams.rate = 0", "teams.pop('of')", "del teams['of']"]
)
def test_a_change_that_the_data_decide_is_refused(job, change):
    with pytest.raises(MethodError, match="changed in a branch"):
        job.make(READ + f"if len(df) > 5: {change}\nout = df.merge(teams)")


@pytest.mark.parametrize(
    ("content", "cause"),
    [(b"a" * (MAX_PUBLIC_BYTES + 1), "larger than"), (b"caf\xe9", "not UTF-8"), (b"a", "does not read")],
    ids=["large", "latin-1", "unread"],
)
def test_an_unsuitable_file_is_refused(job, content, cause):
    Path("teams.csv").write_bytes(content)
    with pytest.raises(MethodError, match=cause):
        job.make("out = len(df)")


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "code",
    [
        "names = teams.filter(pl.col('rate') > 1.5)['of'].to_list()",
        "names = [name for name, rate in zip(teams['of'], teams['rate']) if rate < 2]",
        "names = [row['of'] for row in teams.lazy().head(2).collect().iter_rows(named=True)]",
    ],
)
def test_a_polars_table_decides_how_the_data_are_read(job, code):
    job.assert_same(f"{POLARS}{code}\nout = pd.read_csv('staff.csv', usecols=names).sum()")


def test_a_polars_table_meets_the_data(job):
    job.assert_same(POLARS + "out = teams.filter(pl.col('rate') < len(df) / 5).height")
    job.assert_same(POLARS + "teams.columns = [*'abcd']\nout = len(df) + len(teams.columns[0])")


def test_the_advice_names_every_file_that_decides_the_reading(job):
    names = [f"part{number}.csv" for number in range(5)]
    for name in names:
        Path(name).write_text("of\n" + "pay\n" * 99)
    code = f"used = [of for name in {names} for of in pd.read_csv(name)['of']]\n"
    code += "out = pd.read_csv('staff.csv', usecols=used).sum()"
    job.public = ()
    with pytest.raises(MethodError, match=" ".join(f"--public {name}" for name in names)):
        job.make(code)
    job.public = tuple(names)
    job.assert_same(code)


@pytest.mark.parametrize(("count", "version"), [(32, 3), (33, 4)])
def test_many_public_files_need_version_4(job, count, version):
    job.public = tuple(f"{number}.txt" for number in range(count))
    for name in job.public:
        Path(name).write_text("1")
    method = job.make(f"out = len(df) + sum(int(open(name).read()) for name in {job.public})").method
    assert Method.from_bytes(method.to_bytes(), "job.method").version == version
