"""Branches and loops on polars data, against real polars on other tables than the dummy."""

import runpy
from textwrap import dedent

import polars as pl
import pytest

from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.evaluation.comparison import compare

HEAD = "import polars as pl\nfrom polars import col\ndf = pl.read_csv('staff.csv')\n"


def staff(*rows):
    return pl.DataFrame(rows, ["team", "sex", "pay"], orient="row")


DUMMY = staff(("a", "F", 30), ("b", "M", 40))
OTHERS = [
    staff(("c", "F", 12), ("a", "M", 55), ("c", "M", 21), ("d", "F", 70), ("c", "F", 8), ("a", "F", 0)),
    staff(("z", "M", 90), ("y", "M", 60)),
    staff(("b", "F", None), (None, "M", 50), ("a", None, 10), (None, "F", 20), ("a", "F", 35)),
]

SCRIPTS = {
    "height": """
        if df.height > 4:
            df = df.filter(col("pay") > 10).with_columns(col("pay") * 2)
        out = df.sort("pay")""",
    "is_empty": """
        women = df.filter(sex="F")
        out = pl.DataFrame({"n": [0]}) if women.is_empty() else women.select(n=col("pay").sum())""",
    "verdict": """
        ratio = df.filter(sex="F")["pay"].mean() / df.select(col("pay").mean()).item()
        out = pl.DataFrame({"ratio": round(ratio, 3), "verdict": "pass" if ratio >= 0.85 else "fail"})""",
    "none": """
        top = df.filter(sex="F")["pay"].max()
        out = pl.DataFrame([{"top": top, "a": -1 if top is None else top, "b": top or 7, "c": f"{top}"}])""",
    "scalar in expressions": """
        mean = df.filter(sex="F")["pay"].mean()
        out = df.with_columns(a=mean - col("pay"), c=pl.lit(mean))
        out = out.with_columns(d=df.height * df["pay"], e=mean < col("pay"))""",
    "fill with a scalar": """
        out = df.select("sex", col("pay").fill_null(df.filter(sex="F")["pay"].mean()))""",
    "caught": """
        try:
            pay = df.filter(sex="M")["pay"].item()
        except ValueError:
            pay = 0
        out = pl.DataFrame({"pay": [pay]})""",
    "expressions": """
        center = col("pay").median() if len(df) > 5 else col("pay").mean()
        tests = [col("pay") > 0]
        if df["team"].null_count():
            tests.append(col("sex") == "F")
        out = df.filter(tests).group_by("sex").agg([center.alias("center"), pl.len()])""",
    "group_by": """
        rows = []
        for (team,), group in df.group_by("team", maintain_order=True):
            if group["pay"].sum() == 70:
                continue
            rows.append({"team": team or "none", "n": group.height, "women": group.filter(sex="F")["pay"].mean()})
        out = pl.DataFrame(rows)""",
    "two keys": """
        rows = [(team, sex, len(group)) for (team, sex), group in df.group_by("team", "sex")]
        out = pl.DataFrame(rows, schema=["team", "sex", "n"], orient="row").sort("team", "sex")""",
    "partition_by": """
        out = pl.concat([part.with_columns(top=col("pay").max()) for part in df.partition_by("team")])""",
    "partition_by as dict": """
        parts = df.partition_by("team", as_dict=True, include_key=False)
        out = pl.from_dicts([{"team": key[0], "n": part.height, "w": part.width} for key, part in parts.items()])""",
    "first of a partition": """
        out = pl.DataFrame([{"team": part["team"][0], "n": part.height} for part in df.partition_by("team")])""",
    "unique": """
        rows = []
        for team in df["team"].unique().sort():
            rows.append({"total": df.filter(col("team") == team)["pay"].sum(), "team": team})
        out = pl.DataFrame(rows, schema={"team": pl.String, "total": pl.Float64})""",
    "sorted list": """
        teams = sorted(df["team"].unique().to_list())
        out = pl.DataFrame({"team": teams, "n": [df.filter(team=team).height for team in teams]})""",
    "iter_rows": """
        low = 0
        for row in df.iter_rows(named=True):
            if row["pay"] < 25:
                low += 1
        out = pl.DataFrame({"low": [low]})""",
    "rows": """
        total = sum(pay for _, sex, pay in df.rows() if pay is not None and sex != "M")
        out = pl.DataFrame({"total": [total], "has_c": ["c" in df["team"]]})""",
    "to_dicts": """
        out = pl.DataFrame([{**row, "paid": bool(row["pay"])} for row in df.to_dicts()])""",
    "zip": """
        out = pl.DataFrame([{"team": team, "pay": pay} for team, pay in zip(df["team"], df["pay"]) if team])""",
    "row": """
        best = df.sort("pay", descending=True, nulls_last=True).row(0, named=True)
        out = pl.DataFrame([{"team": best["team"] or "none", "pay": best["pay"]}])""",
    "growing": """
        out = pl.DataFrame()
        for (team,), group in df.group_by("team", maintain_order=True):
            out = pl.concat([out, group.select(team=pl.lit(team, pl.String), pay=col("pay").sum())])""",
    "conditional part": """
        parts = [df.head(1)]
        if df.height > 2:
            parts.append(df.tail(1))
        out = pl.concat(parts)""",
    "list changed later": """
        teams = ["a"]
        test = col("team").is_in(teams)
        teams.append("c")
        out = df.filter(test | (col("pay") > 80))""",
    "constants": """
        out = df.join(pl.DataFrame({"sex": ["F", "M"], "code": [1, 2]}), on="sex").sort("pay")""",
    "dictionary": """
        totals = {}
        for team, pay in df.drop_nulls().select("team", "pay").iter_rows():
            totals[team] = totals.get(team, 0) + pay
        out = pl.DataFrame({"team": list(totals), "pay": list(totals.values())})""",
    "null keys": """
        sizes = {team: group.height for (team,), group in df.group_by("team", maintain_order=True)}
        out = pl.DataFrame([{"team": team, "n": n, "is_missing": team is None} for team, n in sizes.items()])""",
    "enumerate": """
        out = pl.DataFrame([{"i": i, "has_pay": pay is not None} for i, pay in enumerate(df["pay"])])""",
    "series": """
        pay = df["pay"].fill_null(0) if df["pay"].has_nulls() else df["pay"]
        print(pay.describe(), df.shape, df)
        out = pl.DataFrame({"most": [max(pay)], "n": [len(df["pay"].to_list())], "teams": [len(set(df["team"]))]})""",
    "suppression": """
        counts = df.group_by("team").len().sort("team")
        if (counts["len"] < 2).any():
            counts = counts.with_columns(pl.when(col("len") >= 2).then("len"))
        out = counts""",
    "query": """
        import duckdb
        out = duckdb.sql("select team, max(pay) // 2 as half from df group by team order by team").pl()""",
    "lazy": """
        lazy = pl.scan_csv("staff.csv")
        if lazy.select(pl.len()).collect().item() > 2:
            lazy = lazy.filter(col("pay") < 60)
        lazy.select(a=col("pay") / 7, b=col("pay") / col("pay")).sink_csv("out.csv", float_precision=2)""",
}


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.filterwarnings("ignore:Comparisons with None")
@pytest.mark.parametrize("name", SCRIPTS)
def test_the_method_gives_what_polars_gives(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    ending = "" if "sink_csv" in SCRIPTS[name] else "\nout.write_csv('out.csv')"
    (tmp_path / "job.py").write_text(HEAD + dedent(SCRIPTS[name]) + ending)
    DUMMY.write_csv("staff.csv")
    compilation = compile_script(Script("job.py", tmp_path))
    assert not compilation.problems
    (output,) = compilation.outputs
    assert output.template, str(output.problems[0])
    for table in OTHERS:
        table.write_csv("staff.csv")
        try:
            runpy.run_path("job.py")
        except TypeError, ValueError:  # The script computes with None.
            assert table is not OTHERS[0]
            with pytest.raises(ConditionFailed):
                evaluate(output.template, {"staff": table})
        else:
            written = pl.read_csv("out.csv", schema_overrides={"c": pl.String} if name == "none" else None)
            assert compare(output.template, dict.fromkeys(compilation.sources, table), written) is None


def test_isinstance_tells_the_frames_of_pandas_and_polars_apart(job):
    job.assert_same("""
        import polars as pl
        frame = pl.read_csv('staff.csv')
        out = len(df) * isinstance(frame, pl.DataFrame) + 100 * isinstance(df, pl.DataFrame)
    """)
