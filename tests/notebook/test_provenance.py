"""Names and constants are public if they came from the code, a header or the translator, and only then."""

from __future__ import annotations

import json
import re
import subprocess
import sys

import pytest

STAYS = """
import json, duckdb
import numpy as np, pandas as pd, polars as pl
import zkp_nb as zkp
src = pd.DataFrame({
    "ward": [10, 10, 20, 30],
    "who": ["Okafor", "Lindqvist", "Moreau", "Tanaka"],
    "note": ["2", "x", "total", "Monday"],
    "pay": [86400, 4471, 5913, 7207],
    "grade": pd.Categorical(["Rare-A", "Rare-B", "Rare-C", "Rare-A"]),
    "came": pd.to_datetime(["2024-01-01"] * 4),
    "went": pd.to_datetime(["2024-01-03", "2024-01-09", "2024-02-01", "2024-03-05"]),
})
wards = pd.DataFrame({"ward": [10, 20, 30], "zone": ["1", "2", "2"]})
json.row = src.iloc[1].to_json()
json.first = src.iloc[0].to_json()
"""
READ = "row = json.loads(json.row)\n"
WIDE = "wide = pd.get_dummies(src.who)\n%zkp_commit wide\n"

# The code, and a constant that its translation makes.
TRANSLATED = {
    "join": ("out = zkp.sql('SELECT sum(pay) AS s FROM src JOIN wards USING (ward)')", None),
    "interval": ("out = zkp.sql(\"SELECT went + INTERVAL '2 hours' AS later FROM src\")", "7200"),
    "names of days": ("out = zkp.sql('SELECT dayname(went) AS day FROM src')", "Monday"),
    "names of days in pandas": ("out = src[['ward']].assign(day=src.went.dt.day_name())", "Monday"),
    "beside a session value": (
        "on = eval('True')\nout = src[['ward']].assign(days=(src.went - src.came).dt.days, on=on)", "86400",
    ),
    "derived name": ("out = src[['ward', 'pay']].rename(columns={'pay': 'TOTAL'}).rename(columns=str.lower)", None),
    "suffix": ("out = src[['ward', 'pay']].add_suffix('_' + str(1 + 1))", None),
}  # fmt: skip

PRIVATE = {
    "number": READ + "out = src[['ward']].assign(x=src.pay + row['pay'], day=src.went.dt.day_name())",
    "derived number": READ + "out = src[['ward']].assign(x=src.pay + (row['pay'] // 10 + 1000))",
    "part of a string": READ + "out = src[['ward']].assign(x=row['who'][:6].upper())",
    "length of a list": "rows = eval('[*src.pay] * 149')\nout = src[['ward']].assign(x=src.pay + len(rows))",
    "date": "day = eval('src.went[1]')\nout = src[['ward']].assign(x=src.went > day)",
    "array": "pays = eval('src.pay.to_numpy()')\nout = src[['ward']].assign(x=src.pay - pays[1])",
    "attribute": "from types import SimpleNamespace as S\no = eval('S(p=4470 + 1)')\nout = src[['ward']] + o.p",
    "module": "json.pay = eval('int(src.pay[1])')\nout = src[['ward']] * json.pay",
    "typed-in frame": "few = pd.DataFrame({'who': ['Lindqvist'], 'k': [1]})\nout = src[['who']].merge(few)",
    "typed-in data": "data = {'p': [4471]}\nfew = pd.DataFrame(data)\nout = src[['ward']] + data['p'][0]",
    "loop over values": "out = src[['ward']].copy()\nfor w in src.who.unique():\n    out[w] = src.who == w",
    "categories": "out = src[['ward']].assign(x=src.grade.cat.categories[1])",
    "categories as names": "out = pd.get_dummies(src.grade).add_prefix('is ')",
    "hidden names": WIDE + "out = wide.rename(columns=str.upper)",
    "melted hidden names": WIDE + "out = wide.rename(columns=str.upper).melt()",
    "alias in a query": READ + "out = zkp.sql(f'SELECT pay AS {row[\"who\"]} FROM src')",
    "inner alias": READ + "w = row['who']\nout = zkp.sql(f'SELECT {w} * 2 AS p FROM (SELECT pay + 1 AS {w} FROM src)')",
    "interval in a query": READ + "out = zkp.sql(f'SELECT went + INTERVAL {row[\"pay\"]} SECOND AS t FROM src')",
}  # fmt: skip


@pytest.fixture
def stays(notebook):
    return notebook.begin(STAYS, "src", "wards")


def dry_run(notebook, code):
    notebook.run(code)
    return notebook.run("out.zkp.prove(dry_run=True)")


@pytest.mark.parametrize(("code", "constant"), TRANSLATED.values(), ids=TRANSLATED)
def test_what_a_translation_makes_is_public(stays, code, constant):
    disclosed = dry_run(stays, code)
    assert (disclosed.steps, [*disclosed.withheld]) == (("plan",), [])
    assert constant in [None, *(use.value for use in disclosed.constants)]


@pytest.mark.parametrize("code", PRIVATE.values(), ids=PRIVATE)
def test_what_came_from_the_data_is_not(stays, code):
    disclosed = dry_run(stays, code)
    shown = json.dumps(disclosed.to_json())
    assert not re.search(r"(?i)Lindqv|Okafor|Rare-|\b(4471|1447|596)\b|2024-01-09", shown), disclosed


def test_a_private_value_that_equals_a_constant_of_the_translator(stays):
    stays.run("pay = json.loads(json.first)['pay']")
    code = "out = src[['ward']].assign(d=(src.went - src.came).dt.days, x=src.pay - pay)"
    assert "86400" not in [use.value for use in dry_run(stays, code).constants]


def test_a_private_name_inside_a_plan_is_replaced(stays):
    stays.run(PRIVATE["inner alias"])
    receipt = stays.run("%zkp_prove out")
    assert receipt.exact
    assert receipt.verify(query="SELECT q * 2 AS p FROM (SELECT pay + 1 AS q FROM src)").ok
    assert b"Lindqvist" not in receipt.to_bytes()


SCRIPT = """
import pandas as pd, zkp_nb as zkp
sales = pd.DataFrame({"shop": [1, 1, 2, 3], "item": ["zone", "2", "Okafor", "Moreau"], "n": [5, 7, 9, 4]})
sales.zkp.commit()
open("shops.csv", "w").write("shop,zone,Floor 2\\n1,a,b\\n")
shops = pd.read_csv("shops.csv")
print(shops.zkp.commit().columns)
open("more.csv", "w").write("shop,zone,Floor 2\\n2,a,b\\n")
print(zkp.Project.open().commit("more.csv").columns)
wide = sales.pivot(index="shop", columns="item", values="n").reset_index()
wide.to_csv("wide.csv", index=False)
again = pd.read_csv("wide.csv")
print(again.zkp.commit().columns, wide.head(1).zkp.commit().columns)
t = shops.assign(shop=7)[["shop", "zone"]]
print(zkp.sql("SELECT upper(zone) AS z FROM t").zkp.prove(dry_run=True).steps)
"""


def test_headers_in_a_plain_script(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    (tmp_path / "script.py").write_text(SCRIPT)
    done = subprocess.run(
        [sys.executable, "script.py"], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    read, path, spread, steps = done.stdout.splitlines()
    assert read == path == "('shop', 'zone', 'Floor 2')"
    assert not re.search("Okafor|Moreau", spread)
    assert steps == "('plan',)"


@pytest.mark.parametrize(
    "bands",
    [
        "pd.qcut(src.pay, 4, labels=['low', 'mid', 'high', 'best'])",
        "pd.cut(src.pay, [0, 5000, 6000, 8000, 90000], labels=['low', 'mid', 'high', 'best'])",
        "pd.cut(src.pay, [0, 5000, 6000, 10000, 90000])",
        "pd.Categorical(src.note, ['x', 'total', 'Monday', '2'], ordered=True)",
    ],
)
def test_written_labels_stay_public_in_later_steps(stays, bands):
    stays.run(f"banded = src[['pay']].assign(band={bands})")
    stays.run("banded.zkp.prove()")
    stays.run("out = banded.groupby('band', observed=True).pay.sum().reset_index()")
    receipt = stays.run("out.zkp.prove()")
    assert receipt.exact
    assert "constants" not in receipt.sentence


def test_an_order_of_written_labels_that_the_data_gave_is_private(stays):
    stays.run("banded = src[['pay']].assign(band=pd.qcut(src.pay, 4, labels=['low', 'mid', 'high', 'best']))")
    stays.run("banded.zkp.prove()")
    stays.run("mixed = eval('banded.assign(band=banded.band.cat.reorder_categories([*banded.band]), k=1)')")
    stays.run("%zkp_commit mixed")
    stays.run("out = mixed.groupby('band', observed=True).pay.sum().reset_index()")
    assert "THEN 3" not in stays.run("out.zkp.prove()").sentence
