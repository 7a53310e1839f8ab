"""Writes method files of version 2 with their pins, and output files with their values. It makes no proofs.

    python -m tests.compatibility.generate_methods tests/compatibility/methods/v2.tar.xz

Run it once, with the released build.
"""

import json
import shutil
import sys
import tempfile
from contextlib import chdir
from pathlib import Path

import pandas as pd

from tests.compatibility import fixtures
from tests.compatibility.method_pins import pin_of
from tests.compatibility.plan_cases import select
from tests.methods import test_file_bytes, test_output_files
from tests.methods.conftest import staff_table
from tests.methods.data import write_sources
from tests.methods.running import JOBS
from tests.methods.standard.jobs import EU, NYC, UK, standard_method
from tests.methods.test_rule import COUNTS, GAPS, LARGE, OVERALL, TABLE_1, TOTAL
from tests.safe_outputs.test_rule_forgeries import SAFE, SCHEMAS
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan.operators import names_of
from zkp_nb.frontends.python.script import Script
from zkp_nb.frontends.sql import plan_of
from zkp_nb.methods.making.scripts import make_method

SCRIPTS = {
    "dummies": (
        "t = pd.get_dummies(staff[['grade']], columns=['grade'], drop_first=True)\n"
        "u = pd.crosstab(staff.team, staff.pay > 5000, normalize='index')",
        None,
    ),
    "reindexed": (
        "t = staff.groupby('grade').size().reindex(range(0, 40, 2), fill_value=0).rename('n')\n"
        "u = staff.nlargest(3, 'pay')[['team', 'pay']]",
        None,
    ),
    "total": (COUNTS + TOTAL, "acro"),
    "table_1": (TABLE_1, "opensafely"),
    "gaps": (GAPS + OVERALL, "acro"),
    "large_gaps": (GAPS + LARGE + OVERALL, "acro"),
    "margins": (TOTAL + LARGE + "t = pd.crosstab(staff.team, staff.sex, margins=True)", "acro"),
    "distinctness": (COUNTS + TOTAL + "assert staff.id.nunique() == len(staff) and n.min() > 9", "acro"),
    "presence": (COUNTS + TOTAL + "assert pd.notna(staff.pay.sum() / len(staff))", "acro"),
    "exact_count": (COUNTS + TOTAL + "assert len(staff) == 200 and n.max() > 9", "acro"),
    "large_cells": (TOTAL + "n = staff.groupby(['team', 'sex']).size()\nt = n[n > 9].unstack()", "acro"),
    "mapped_labels": (
        COUNTS + "u = staff.fillna({'pay': 0}).groupby(staff.grade.map({1: 5, 2: 6})).pay.sum()",
        "acro",
    ),
    "assertions": (
        COUNTS + TOTAL + "assert len(staff) > 20 and staff.id.is_unique and (staff.pay > 0).all()\n"
        "assert staff.pay.max() < 9000 and not staff.id.duplicated().any() and staff.sex.nunique() == 2",
        "acro",
    ),
}
"""Code that makes `t` and `u` from `staff`, and its output rule."""

COPIES = "(SELECT DISTINCT x, k FROM t)"
QUERIES = {
    "lookups": (
        f"y, {SAFE} n FROM t JOIN u ON k = j GROUP BY y; "
        f"y, n FROM (SELECT k, {SAFE} n FROM t GROUP BY k) JOIN u ON k = j",
        "opensafely,lookup=u",
    ),
    "rounded_sums": (
        "k, sum(x) s, round(sum(CASE WHEN x > 101 THEN 1 ELSE 0 END) / 5) * 5 n FROM t GROUP BY k HAVING count(*) > 7",
        "opensafely,dominance=85,drop_small",
    ),
    "labels": (
        f"greatest(x, 68) g, {SAFE} n FROM t WHERE id > 3 GROUP BY 1; "
        f"CASE WHEN id = 7 THEN x ELSE 0 END g, {SAFE} n FROM t GROUP BY 1; x - x % 17 g, {SAFE} n FROM t GROUP BY 1",
        "opensafely",
    ),
    "formulas": ("sum(x) a, sum(x * flag) b FROM t; avg(x + lone) c FROM t WHERE id > 9", "acro"),
    "masked": ("avg(CASE WHEN id > 9 THEN x END) a, count(*) n FROM t; sum(x) b FROM t", "acro"),
    "rounded_values": ("count(*) n, sum(round(x / 40)) a FROM t", "acro"),
    "distinct": ("k, count(DISTINCT id) n FROM t WHERE x > 9 GROUP BY k", "acro"),
    "subqueries": (f"sum(x) a FROM {COPIES}; sum(x) b FROM {COPIES} WHERE k > 1", "acro"),
    "repeats": ("count(*) n, count(DISTINCT x) m FROM t", "acro"),
    "limits": ("count(*) > 19 a, count(*) > 20 b FROM t; count(*) n FROM t WHERE id > 9", "acro"),
    "disjoint": (
        "sum(x * 3) a FROM t WHERE k = 1; sum(x) b FROM t WHERE k = 2; sum(x) > 20 c FROM t",
        "acro",
    ),
    "flags": ("avg(CASE WHEN k = 1 THEN 1 ELSE 0 END) a, count(*) n FROM t", "acro"),
    "zeros": ("avg(CASE WHEN id > 9 THEN x END) a, avg(CASE WHEN id > 9 THEN x ELSE 0 END) b FROM t", "acro"),
    "outer_joins": (
        "y, count(*) n FROM t LEFT JOIN u ON k = j GROUP BY y; count(*) n FROM t SEMI JOIN u ON k = j",
        "acro,lookup=u",
    ),
    "top_rows": (f"k, {SAFE} n FROM (FROM t ORDER BY x, id LIMIT 19) GROUP BY k", "opensafely"),
    "masks_below": (
        f"y, {SAFE} n FROM (SELECT DISTINCT id, CASE WHEN id = 7 THEN x ELSE 0 END y FROM t) GROUP BY y",
        "opensafely",
    ),
    "joined": (
        "y, sum(x) a FROM t JOIN u ON k = j GROUP BY y; flag, sum(x) b FROM t GROUP BY flag",
        "acro,lookup=u",
    ),
}
"""Queries without their SELECT, and their output rule."""

WRITERS = [
    *test_output_files.WRITERS,
    "staff.groupby('team').agg({'pay': ['min', 'max']}).to_latex('out/t.tex')",
    "staff.groupby('team').day.max().to_json('out/t.json')",
    *(
        "pl.read_parquet('staff.parquet').group_by('team').agg(pl.col('day').max(), pl.col('pay').max() > 8800)"
        f".sort('team').write_{suffix}('out/t.{suffix}')"
        for suffix in ("csv", "json")
    ),
]
SUFFIXES = "csv psv tsv.gz csv.bz2 csv.xz csv.zip csv.zst parquet arrow xlsx"


def main(target):
    if target.exists():
        sys.exit(f"{target} exists. Released fixtures are never regenerated.")
    with tempfile.TemporaryDirectory() as temporary:
        work, folder, pins = Path(temporary), Path(temporary, "archive"), {}
        (folder / "methods").mkdir(parents=True)
        write_sources(work, 50)
        with chdir(work):
            for name, method in (*standard_methods(), *query_methods(), *script_methods(work)):
                pins[name] = pin_of(Method.read(method.save(folder / "methods" / name)))
            files = dict(store_file(folder, number, *file) for number, file in enumerate(output_files(work)))
        (folder / "pins.json").write_text(json.dumps({"methods": pins, "files": files}))
        fixtures.write_archive(folder, target)


def method_of(code, work, rule=None):
    (work / "job.py").write_text(code, "utf-8")
    return make_method(Script("job.py", work), check=False, rule=rule).method


def script_methods(work):
    for path in sorted(JOBS.glob("*.py")):
        yield path.stem, method_of(path.read_text("utf-8"), work)
    staff_table(200).to_csv(work / "staff.csv", index_label="id")
    head = (
        "import pandas as pd\nstaff = pd.read_csv('staff.csv', na_values={'pay': [-1.5]}, dtype={'sex': str})"
    )
    for name, (code, rule) in SCRIPTS.items():
        yield name, method_of(f"{head}\n{code}\nt.to_csv('t.csv')\nu.to_csv('u.csv')", work, rule)


def standard_methods():
    """Every variant, and every kind of setting."""
    yield "standard_uk", standard_method(UK, edition=1, separator=";", decimal=",", encoding="cp1252")
    yield (
        "standard_eu",
        standard_method(
            EU, edition=1, hours=None, min_group=10, variable_pay_among="all", empty_variable_pay=None
        ),
    )
    yield "standard_eu_hours", standard_method(EU, edition=1, file="people.xlsx", sheet="Staff")
    yield "standard_nyc", standard_method(NYC, edition=1, min_percent=2)
    yield "standard_nyc_outcome", standard_method(NYC, edition=1, score=None)
    yield (
        "standard_nyc_score",
        standard_method(NYC, edition=1, outcome=None, selected=None, not_selected=None),
    )


def template_of(query):
    plan = plan_of(query, SCHEMAS)
    return Template(plan=select(plan, " ".join(names_of(plan, SCHEMAS))))


def query_methods():
    for name, (queries, rule) in QUERIES.items():
        outputs = {
            f"q{number}": template_of(f"SELECT {query}") for number, query in enumerate(queries.split(";"))
        }
        sources = {
            table: MethodSource(columns=dict.fromkeys(SCHEMAS[table], "number"))
            for table in outputs["q0"].sources
        }
        yield name, Method(name=name, sources=sources, outputs=outputs, rule=OutputRule.read(rule))


def output_files(work):
    """Every type in each format and container, and then every option of a writer."""
    for suffix in SUFFIXES.split():
        yield test_file_bytes.write(work / f"types.{suffix}", test_file_bytes.TABLE[:9], labels=1)
    for suffix in ("gz", "xz", "zst"):
        yield test_file_bytes.write(work / f"blocks.csv.{suffix}", pd.DataFrame({"text": ["x" * 1000] * 70}))
    staff = staff_table().replace({"c": "é/c_d"}).assign(day=pd.date_range("2024-01-01", periods=60))
    staff.to_parquet(work / "staff.parquet")
    for code in WRITERS:
        yield test_output_files.write_file(method_of(test_output_files.HEAD + code, work), work)


def store_file(folder, number, path, file, values):
    """Moves a file into the folder, and returns its name there with its layout and values."""
    name = f"files/{number}/{path.name}"
    (folder / name).parent.mkdir(parents=True)
    shutil.move(path, folder / name)
    tables = {output: [record.model_dump_json(), rows] for output, (record, rows) in values.items()}
    return name, {"layout": file.model_dump_json(exclude_defaults=True), "tables": tables}


if __name__ == "__main__":
    main(Path(sys.argv[1]))
