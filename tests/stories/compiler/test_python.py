"""Python's structure and control flow mean in a method what they do in a script."""

import pytest

from tests.stories.compiler.conftest import DUMMY, OTHERS, staff

CODE = """
## alias
other = df
other.loc[other.pay > 40, "pay"] = 40
column = df.hours + 0
same = column
same += 1
out = df.pay.sum() + column.sum()
## unpacking_in_comprehensions
lazy import math
names = [*pair for pair in (["pay"], ["hours", "pay"])]
weights = {**part for part in ({"pay": 1, "hours": 2}, {"pay": 3})}
out = sum(df[name].sum() * weights[name] for name in names) + math.floor(1.5)
## decorators
import functools, time, logging
def timed(function):
    @functools.wraps(function)
    def wrapper(*args, **options):
        start = time.time()
        try:
            return function(*args, **options)
        finally:
            logging.getLogger(__name__).info(f"{function.__name__} {time.time() - start:.1f}")
    return wrapper
@timed
def total(frame, *, by):
    return frame.groupby(by).pay.sum()
@functools.lru_cache
def load():
    return df[df.pay > 10]
out = total(load(), by="sex")
## classes
from abc import ABC
from enum import Enum
class Sex(Enum):
    WOMAN = "F"
class Base(ABC):
    floor = 10
    def __init__(self, frame):
        self.__frame = frame
    @property
    def frame(self):
        return self.__frame[self.__frame.pay > self.floor]
    def __len__(self):
        return len(self.frame)
class Report(Base):
    def __init__(self, frame):
        super().__init__(frame[frame.sex == Sex.WOMAN.value])
    @classmethod
    def of(cls, frame):
        return cls(frame)
    @staticmethod
    def twice(number):
        return 2 * number
out = Report.twice(len(Report.of(df)))
## records
from dataclasses import dataclass, field, asdict, replace
from typing import NamedTuple, Optional, ClassVar
from collections import namedtuple
@dataclass(frozen=True)
class Line:
    unit: ClassVar[int] = 2
    sex: str
    pay: Optional[float] = field(default=None)
class Pair(NamedTuple):
    low: int
    high: int
Span = namedtuple("Span", "low high")
pair = Span(*Pair(df.pay.min(), df.pay.max()))
out = pd.DataFrame([asdict(replace(Line(sex), pay=g.pay.max() - pair.low)) for sex, g in df.groupby("sex")])
## argparse
import argparse
from pathlib import Path
parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--floor", type=int, default=30)
parser.add_argument("--file", type=Path, default=Path(__file__).parent / "staff.csv")
args = parser.parse_args()
if not args.file.exists():
    sys.exit("no file")
out = len(pd.read_csv(args.file).query(f"pay > {args.floor}"))
## click
import click
@click.command()
@click.option("--floor", default=30)
def main(floor):
    click.echo(df)
    return len(df.query("pay > @floor"))
out = main(standalone_mode=False)
## paths from the environment
from pathlib import Path
folder = Path(os.environ.get("NO_SUCH_VARIABLE", ".")).resolve()
os.makedirs(folder / "results", exist_ok=True)
with open(os.path.join(folder, "staff.csv")) as file:
    out = len(pd.read_csv(file))
## prints and reports
try:
    df.info()
    print(df.describe().T, f"{df.pay.mean():.3g} {df.head()}", "%s" % df.shape[0], df.pay.kurt())
    with open("report.txt", "w") as file:
        for name, count in df.sex.value_counts().items():
            file.write("{}: {}".format(name, count) + df.to_string())
    out = len(df)
except Exception as error:
    print(error)
    raise
## context managers
from contextlib import contextmanager, suppress
@contextmanager
def stage(name):
    try:
        yield len(name)
    finally:
        print(name)
out = -1
with stage("abc") as number, suppress(KeyError):
    out = df.groupby("sex").pay.max()["X"] + number
## generators
def sizes():
    for team, rows in df.groupby("team"):
        if len(rows) > 3:
            yield team, len(rows)
out = pd.DataFrame(sizes(), columns=["team", "size"])
## verdict
def verdict(mean):
    if not 30 < mean < 200 or len(df) < 3:
        return None
    return "high" if mean > 60 else "low"
out = f"{(verdict(df.pay.mean()) or 'none').upper()} of {len(df):,}"
## suppression
out = df.team.value_counts().sort_index().astype(float)
if (out < 6).any():
    out[out < 6] = np.nan
## column chosen by the data
out = df["pay" if len(df) > 10 else "hours"].sum()
## column named by the data
wide = df.assign(**{f"pay_{sex}": df.pay * factor for factor, sex in enumerate("FMX")})
out = pd.DataFrame([(sex, wide[f"pay_{sex}"].sum()) for sex in df.sex.unique()], columns=["sex", "total"])
## counters of columns
from collections import Counter
out = df[["sex", "team"]].T.apply(Counter, axis=1).apply(pd.Series)[["F", "a"]].fillna(0)
## date as text
out = str((pd.Timestamp("2024-01-01") + pd.to_timedelta(df.pay, unit="D")).max().date())
## match and walrus
match df.sex.nunique():
    case 1 | 2 if (count := len(df)) > 5:
        out = count
    case _:
        out = 0
## zero division
try:
    out = len(df) / len(df[df.sex == "X"])
except ZeroDivisionError:
    out = -1.0
## row function
RATES = {"F": 2, "M": 3}
def band(row):
    if row.pay < 0:
        raise ValueError("negative")
    for limit, label in [(30, "low"), (80, "middle")]:
        if row["pay"] * RATES.get(row.sex, 1) < limit and row.team in ("a", "b"):
            return label
    return "high"
out = df.apply(band, axis=1).value_counts().sort_index()
## row function with many paths
def points(row):
    total = 0
    for limit in range(10, 100, 10):
        if limit < row.pay < 3 * limit:
            total += row.hours
    return total
out = df.apply(points, axis=1).sum()
## group function
def summary(rows):
    women = rows[rows.sex == "F"]
    return pd.Series({"n": len(rows), "share": women.pay.sum() / len(women) if len(women) else 0})
out = df.groupby("team")[["sex", "pay"]].apply(summary)
## pipe and assign
def trim(frame, floor):
    frame["kept"] = frame.pay > floor
    return frame[frame.kept] if len(frame) > 10 else frame
out = df.pipe(trim, 30).assign(total=lambda rows: rows.pay * rows.hours).total.sum() + len(df.columns)
## built-in functions
totals = {sex: df[df.sex == sex].pay.sum() for sex in "FM"}
out = pd.DataFrame([{
    "best": max(totals, key=totals.get), "least": min(totals.values()), "sum": sum(map(int, totals.values())),
    "any": any(total > 450 for total in totals.values()), "first": sorted(totals.values())[0],
    "text": ", ".join(sex for sex in totals if totals[sex] > 300), "rounded": round(abs(df.pay.mean()), 1),
}])
## dictionary from the data
totals = {team: df[df.team == team].pay.sum() for team in df.team.unique()}
best = max(totals, key=totals.get)
ranked = sorted(totals.items(), key=lambda pair: -pair[1])
out = pd.DataFrame(
    [(rank, team, total / totals[best], "b" in totals) for rank, (team, total) in enumerate(ranked[:3], 1)],
    columns=["rank", "team", "ratio", "has_b"],
)
## list from the data
teams = df.team.unique().tolist()
teams.sort()
rows = [{"team": team, "n": len(df) if team == "all" else (df.team == team).sum()} for team in ["all"] + teams]
out = pd.DataFrame(rows)
## counters
from collections import Counter
counts = {"F": 0, "M": 0, "X": 0}
for sex, pay in zip(df.sex, df.pay):
    counts[sex] += pay
out = counts["F"] + Counter(df.team).most_common(1)[0][1]
## reduce and product
from functools import reduce
import copy, itertools, operator
masks = [df[name] > limit for name, limit in itertools.product(["pay", "hours"], [1, 2])]
frames = copy.deepcopy({"all": df})
frames["all"]["pay"] = 0
out = df[reduce(operator.and_, masks)].pay.sum()
## array
totals = np.zeros(2)
place = 0
while place < 2:
    totals[place] = df[df.hours > place].pay.sum()
    place += 1
out = totals[0] - totals[1]
## read back
df[df.pay > 30].to_parquet("clean.parquet", index=False)
out = pd.read_parquet("clean.parquet").pay.sum()
## printed pivot
print(pd.crosstab(df.sex, df.team).iloc[:, 0])
out = pd.crosstab(df.team, df.sex)
"""
SCRIPTS = dict(part.split("\n", 1) for part in CODE.split("\n## ")[1:])


@pytest.mark.quick
@pytest.mark.parametrize("name", SCRIPTS)
def test_the_method_gives_what_the_script_does(job, name):
    job.assert_same(SCRIPTS[name])


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize("name", SCRIPTS)
def test_the_dummy_data_do_not_change_the_id(job, name):
    assert job.make(SCRIPTS[name]).method.id == job.make(SCRIPTS[name], OTHERS[0]).method.id


def test_local_modules_and_packages(job):
    (package := job.folder / "lib" / "own_tools").mkdir(parents=True)
    (package / "__init__.py").write_text("from .rules import *")
    (package / "rules.py").write_text(
        "import own_settings\ndef hide(n): return n if n > own_settings.LEAST else 0"
    )
    (job.folder / "own_settings.py").write_text("LEAST = 1")
    job.assert_same("""
        sys.path.insert(0, "lib")
        import own_settings, own_tools.rules
        from own_tools import hide
        own_settings.LEAST = 10
        out = hide(len(df)) + own_tools.rules.hide(3)
    """)


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        "assert (df.pay > 10).all(), f'{df}'\nout = len(df)",
        "if df.pay.min() < 10:\n    raise ValueError(df)\nout = len(df)",
        "if df.pay.min() < 10:\n    sys.exit(0)\nout = len(df)",
        "for row in df.itertuples():\n    assert row.pay > 10\nout = len(df)",
        "def checked(pay):\n    assert pay > 10\n    return pay\nout = df.pay.apply(checked).sum()",
        "out = pd.DataFrame() if df.pay.min() < 10 else df.groupby('sex')[['pay']].sum()\nout = out.sort_values('pay')",
        "first, second = sorted(df.sex.unique())\nout = (df.sex == second).sum()",
        "out = pd.crosstab(df.team, df.sex)['F']",
        "out = pd.crosstab(df.team, df.sex).reindex(columns=['X'], fill_value=0)",
        "out = len(df) * len(pd.crosstab(df.team, df.sex).columns)",
        "out = len(df) * ('X' in pd.crosstab(df.team, df.sex))",
    ],
)
def test_what_must_be_assumed_is_a_condition(job, code):
    job.assert_condition(code, staff(20, "MXY", low=1))


def test_only_the_pivots_that_matter_fix_their_categories(job):
    code = (
        "print(pd.crosstab(df.sex, df.team))\nout = pd.crosstab(df.team, df.sex).set_axis(['f', 'm'], axis=1)"
    )
    assert [rule.name for rule in job.template(code).categories] == ["sex"]


def test_steps_keep_the_names_and_lines_of_the_script(job):
    method = job.make("paid = df[df.pay > 1]\nassert len(paid) > 2\nout = paid.pay.sum()").method
    assert "pay > 1. [paid at job.py:2]" in "".join(method.lines(steps=True))
    assert any("Require that" in line and "job.py:3" in line for line in method.lines(steps=True))


def test_compiling_changes_no_file(job):
    job.make("""
        from pathlib import Path
        import shutil, subprocess
        Path("new").mkdir(); Path("a").write_text("a"); Path("b").touch(); open("c", "w").write("c")
        np.save("d", [1]); np.arange(2).tofile("e"); os.system("touch f"); shutil.copy("job.py", "g")
        os.remove("job.py")
        out = len(df)
    """)
    assert sorted(path.name for path in job.folder.iterdir() if path.name[0] != ".") == [
        "job.py",
        "staff.csv",
    ]


def test_plots_need_no_library(job):
    plot = """
        import matplotlib.pyplot as plt, seaborn as sns
        figure, axes = plt.subplots(2)
        for axis, (team, rows) in zip(axes, df.groupby("team")):
            sns.histplot(rows, ax=axis)
            for bar in rows.pay.plot.bar().patches:
                axis.text(bar.get_x(), df.pay.max(), f"{team}")
        out = df.pay.sum()
    """
    assert job.template(plot).plan == job.template("out = df.pay.sum()").plan


@pytest.mark.slow("methods")
def test_inverted_flags_must_have_no_null(job):
    dummy = DUMMY.assign(left=DUMMY.hours > 4)
    assert "has no row where `left` is missing" in str(
        job.make("df = df[df.pay > 25]\nout = len(df[~df.left])", dummy, check=True).method
    )
