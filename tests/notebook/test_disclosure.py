"""No private cell value reaches the log, and what the user wrote stays exact (docs/disclosure.md).

Most cases are dry runs, which take the same way as far as the prover; `test_real_receipts` shows that they agree.
"""

from __future__ import annotations

import json
import re

import pytest

from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows", one_in=6)

PATIENTS = """
import hashlib, os
from datetime import date
import numpy as np, pandas as pd, polars as pl
import zkp_nb as zkp
src = pd.DataFrame({
    "name": [f"Person-{i:03}" for i in range(41)],
    "income": [987654 if i == 3 else 30011 + 1013 * i for i in range(41)],
    "dx": ["flu", "cold"] * 20 + ["rare-disease-Q"],
    "ward": ["west", "north", "east"] * 13 + ["west", "north"],
    "positive": [i in (7, 17) for i in range(41)],
    "age": [None if i % 10 == 5 else 101 + i for i in range(41)],
    "day": pd.date_range("2021-06-01", periods=41, freq="20D"),
})
"""

NAMES = "names = src.name[src.positive].tolist()\n"
POLARS = "pol = pl.from_pandas(src)\n"
WEAK = ("rows-of",)
PLAN = ("plan",)
ALWAYS_PRIVATE = r"Person-|987,?654|rare-disease|30,?011|PEPPER"

# The code that makes `out`, and the kinds of the statements that are logged instead of one with private values.
PRIVATE = {
    "list": (NAMES + "out = src[src.name.isin(names)]", PLAN),
    "negated list": (NAMES + "out = src[~src.name.isin(names)]", PLAN),
    "list and literal": (NAMES + "out = src[src.name.isin(names) & (src.income > 40000)]", PLAN),
    "list in a query": (NAMES + "out = src.query('name in @names')", PLAN),
    "list as a flag": (NAMES + "one = names[:1]\nout = src.assign(ill=src.name.isin(one))", PLAN),
    "one cell": ("who = src.name.iloc[7]\nout = src[src.name == who]", PLAN),
    "maximum": ("out = src[src.income == src.income.max()]", PLAN),
    "maximum as a bound": ("out = src[src.income < src.income.max()]", PLAN),
    "near the maximum": ("top = src.income.max() - 1\nout = src[src.income > top]", PLAN),
    "near a cell": ("low = src.income.iloc[20] + 1\nout = src[src.income > low]", PLAN),
    "outer quantile": ("out = src[src.income >= src.income.quantile(1.0)]", PLAN),
    "polars": (POLARS + NAMES + "out = pol.filter(pl.col('name').is_in(names))", PLAN),
    "polars maximum": (POLARS + "out = pol.filter(pl.col('income') == pl.col('income').max())", PLAN),
    "SQL f-string": (NAMES + "out = zkp.sql(f\"SELECT * FROM src WHERE name = '{names[0]}'\")", None),
    "SQL variable": ("top = int(src.income.max())\nout = zkp.sql(f'SELECT * FROM src WHERE income = {top}')", WEAK),
    "SQL subquery": ("out = zkp.sql('SELECT * FROM src WHERE income = (SELECT MAX(income) FROM src)')", None),
    "dictionary": (
        "few = src[['name']].head(5)\n%zkp_commit few\npay = src.head(5).set_index('name').income.to_dict()\n"
        "out = few.assign(pay=few.name.map(pay))",
        PLAN,
    ),
    "maxima of groups": (
        "top = src.groupby('ward').income.max().to_dict()\nout = src.assign(top=src.ward.map(top))", None,
    ),
    "constant column": ("top = src.income.max()\nout = src.assign(rest=top - src.income)", PLAN),
    "choice": ("who = src.name.iloc[7]\nout = src.assign(kind=np.where(src.positive, who, 'other'))", PLAN),
    "fill": ("out = src.fillna({'age': 0}).assign(age=src.age.fillna(src.age.max()))", None),
    "clip": ("low = src.income.min() + 1013\nout = src.assign(income=src.income.clip(low, 50000))", PLAN),
    "scaling": ("out = src.assign(z=((src.income - src.income.min()) / 1000).round(1))", PLAN),
    "bins of equal width": ("out = src.assign(band=pd.cut(src.income, 3, labels=False))", PLAN),
    "quartiles": (
        "edges = src.income.quantile([0, 0.5, 1]).tolist()\n"
        "out = src.assign(band=pd.cut(src.income, edges, labels=['low', 'high'], include_lowest=True))",
        PLAN,
    ),
    "intervals as names": ("out = pd.get_dummies(pd.qcut(src.income, 2))", None),
    "interval as a label": (
        "cut = src.assign(band=pd.qcut(src.income, 2).astype(str))\n%zkp_commit cut\n"
        "top = cut.band.iloc[3]\nout = cut[cut.band == top]",
        PLAN,
    ),
    "unseen list": ("names = eval('src.name[src.positive].tolist()')\nout = src[src.name.isin(names)]", WEAK),
    "dummies": ("out = pd.get_dummies(src, columns=['dx'])", PLAN),
    "dummies of numbers": ("out = pd.get_dummies(src[['income']].head(5), columns=['income'])", None),
    "dummies of changed values": ("out = pd.get_dummies(src.dx.str.upper()).assign(n=1)", None),
    "dummies in between": ("out = pd.get_dummies(src, columns=['dx'])[['income', 'dx_flu']]", None),
    "polars dummies": (POLARS + "out = pol.to_dummies('dx')", None),
    "pivot": ("out = src.pivot_table(index='ward', columns='dx', values='income', aggfunc='sum')", PLAN),
    "unstack": ("out = src.groupby(['ward', 'dx']).income.agg(['sum', 'count']).unstack()", PLAN),
    "crosstab": ("out = pd.crosstab(src.ward, src.income)", PLAN),
    "transpose": ("out = src.set_index('name')[['income', 'age']].T", None),
    "name from a cell": ("who = src.name.iloc[7]\nout = src.assign(**{f'is {who}': 1})", None),
    "median": ("out = src[src.income > src.income.median()]", PLAN),
    "rare key of a loop": ("for dx, out in src.groupby('dx'):\n    pass", None),
    "data in a variable": (
        "data = {'x': [987654, 5, 6]}\nfew = pd.DataFrame(data)\n%zkp_commit few\n"
        "top = max(data['x'])\nout = few[few.x == top]",
        WEAK,
    ),
    "secret in the environment": (
        "key = os.environ.get('NO_SUCH_VARIABLE') or 'PEPPER'.join('ab')\nout = src[(src.name != key) & src.positive]",
        None,
    ),
}  # fmt: skip

# The code that makes `out`, a constant of its statement, and why that may be public.
PUBLIC = {
    "literal": ("out = src[src.name == 'Person-007']", "Person-007", "literal"),
    "literal maximum": ("out = src[src.income == 987654]", "987654", "literal"),
    "variable": ("who = ['Person-007', 'Person-001']\nout = src[src.name.isin(who)]", "Person-001", "literal"),
    "comprehension": (
        "who = [f'Person-{i:03}' for i in range(3)]\nout = src[src.name.isin(who)]", "Person-002", "literal",
    ),
    "arithmetic": ("limit = 30000 + 11\nout = src[src.income == limit]", "30011", "literal"),
    "date": ("out = src[src.day == pd.Timestamp('2021-06-21')]", "2021-06-21T00:00:00", "literal"),
    "function": (
        "def only(frame, who='Person-007'):\n    return frame[frame.name == who]\nout = only(src)",
        "Person-007", "literal",
    ),
    "query": ("out = src.query(\"name == 'Person-007'\")", "Person-007", "literal"),
    "SQL": ("out = zkp.sql(\"SELECT * FROM src WHERE name = 'Person-007'\")", "Person-007", "literal"),
    "SQL f-string": ("n = 30011\nout = zkp.sql(f'SELECT * FROM src WHERE income = {n}')", "30011", "literal"),
    "polars": (POLARS + "out = pol.filter(pl.col('income') == 30011)", "30011", "literal"),
    "beside a mean": ("out = src[(src.income < src.income.mean()) & (src.age > 110)]", "110", "literal"),
    "label": ("usual = eval('src.dx.mode()[0]')\nout = src[src.dx == usual]", "cold", "label"),
    "dummies": ("out = pd.get_dummies(src, columns=['ward'])", "west", "label"),
    "crosstab": ("out = pd.crosstab(src.positive, src.ward)", "west", "label"),
}  # fmt: skip


@pytest.fixture
def patients(notebook):
    return notebook.begin(PATIENTS, "src")


def dry_run(notebook, code):
    before = session.project().ledger.size + code.count("%zkp_commit")
    notebook.run(code)
    disclosed = notebook.run("out.zkp.prove(dry_run=True)")
    assert session.project().ledger.size == before
    return disclosed


def whole_log():
    project = session.project()
    receipts = [project.receipt(line.index) for line in project.log(1_000)]
    return "\n".join(each.to_bytes().decode() + str(each) for each in receipts)


@pytest.mark.parametrize(("code", "steps"), PRIVATE.values(), ids=PRIVATE)
def test_private_values_stay_private(patients, code, steps):
    disclosed = dry_run(patients, code)
    shown = json.dumps(disclosed.to_json()) + str(disclosed)
    assert not re.search(
        ALWAYS_PRIVATE + r"|987653|51284|50272|31024|30010.9|\b141\b", shown, re.IGNORECASE
    ), disclosed
    if steps is not None:
        assert disclosed.steps == steps
        assert disclosed.withheld or steps == PLAN


@pytest.mark.parametrize(("code", "value", "basis"), PUBLIC.values(), ids=PUBLIC)
def test_literals_labels_and_aggregates_are_stated(patients, code, value, basis):
    disclosed = dry_run(patients, code)
    assert (value, basis) in [(each.value, each.basis) for each in disclosed.constants], disclosed
    assert not disclosed.withheld
    assert "rows-of" not in disclosed.steps


@pytest.mark.parametrize("case", ["list", "unseen list", "dummies", "quartiles"])
def test_real_receipts(patients, case):
    planned = dry_run(patients, PRIVATE[case][0])
    receipt = patients.run("%zkp_prove out")
    assert receipt.verify().valid
    assert receipt.exact == (case != "unseen list")
    assert "order is not proven" not in receipt.sentence
    assert receipt.disclosed == planned
    assert not re.search(ALWAYS_PRIVATE, whole_log())


def test_tracking(notebook):
    notebook.run("%zkp_track on --log-all")
    try:
        notebook.run(PATIENTS)
        notebook.run(NAMES + "ill = src[src.name.isin(names)]")
        notebook.run(
            "keyed = src.assign(name=src.name.map(lambda s: hashlib.sha1(('PEPPER' + s).encode()).hexdigest()))"
        )
        notebook.run("wide = src.set_index('name')[['income', 'age']].head(3).T")
        notebook.run("again = wide.iloc[:1]")
        notebook.run("for who in names[:1]:\n    globals()[who] = src[src.name == who][['age']]")
        status = notebook.run("%zkp_track wait")
    finally:
        notebook.run("%zkp_track off")
    # No statement names the frame of the last cell, so its step is asserted.
    assert (status.counts["proven"], status.counts["asserted"]) == (4, 1), status
    assert not status.counts["failed"]
    assert not re.search(ALWAYS_PRIVATE, whole_log())


def test_computed_lists_are_sorted(patients):
    def values(code):
        return [each.value for each in dry_run(patients, code).constants if isinstance(each.value, str)]

    wards = "wards = eval('src.ward.unique().tolist()')\n"
    assert values(wards + "two = wards[:2]\nout = src[src.ward.isin(two)]") == ["north", "west"]
    assert values(wards + "two = wards[:2]\nout = src.assign(f=src.ward.isin(two))")[:2] == ["north", "west"]
    assert values("out = src[src.ward.isin(['west', 'north'])]") == ["west", "north"]


def test_codes_do_not_tell_the_first_row(patients):
    codes = "codes = eval('{w: n for n, w in enumerate([*src.ward.unique(), \"south\"][::-1])}')\n"
    disclosed = dry_run(patients, codes + "out = src.assign(code=src.ward.map(codes) * 2 + 1)")
    assert [each.value for each in disclosed.constants if each.basis == "label"] == ["east", "north", "west"]
    assert not {"0", "1", "2"} & {each.value for each in disclosed.constants}
    assert "out: constants" in disclosed.withheld[0]


@pytest.mark.parametrize(
    ("column", "values"),
    [
        ("ward", "src.ward.unique()"),
        ("dx", "sorted(set(src.dx)), 1"),
        ("age", "sorted(set(src.age.dropna()))"),
    ],
)
@pytest.mark.parametrize("lookup", ["codes", "lambda value: codes.get(value)"])
def test_a_dictionary_that_numbers_a_column_is_a_rank(patients, column, values, lookup):
    codes = f"codes = eval('{{value: n for n, value in enumerate({values})}}')\n"
    disclosed = dry_run(patients, f"{codes}out = src.assign(code=src.{column}.map({lookup}))")
    assert (disclosed.steps, [*disclosed.withheld]) == (PLAN, [])
    assert {each.value for each in disclosed.constants} <= {"1"}


def test_one_hot_columns_need_no_hidden_constants(patients):
    code = """from sklearn.preprocessing import OneHotEncoder
out = pd.DataFrame(OneHotEncoder().fit_transform(src[['ward']]).toarray(), columns=['a', 'b', 'c'])
"""
    disclosed = dry_run(patients, code)
    assert (disclosed.steps, [*disclosed.withheld]) == (PLAN, [])
    scaled = dry_run(patients, f"rate = eval('1 + 1')\n{code}out = out * rate")
    assert "out: constants" in scaled.withheld[0]


@pytest.mark.parametrize(
    "code",
    [
        "out = pd.get_dummies(src.dx, prefix='dx')",
        "out = pd.get_dummies(src, columns=['dx', 'ward'], drop_first=True, dtype=int)",
        "out = pd.get_dummies(src[['name', 'age']].head(4), columns=['name'])",
        "out = pd.get_dummies(src[['age']], columns=['age'])",
        POLARS + "out = pol.to_dummies('dx')",
        "out = pd.crosstab(src.ward, src.dx)",
        "out = pd.crosstab(src.ward, src.dx, margins=True, normalize='index')",
        "out = src.pivot_table(index='ward', columns='dx', values='income', aggfunc='sum')",
        POLARS + "out = pol.pivot('dx', index='ward', values='income', aggregate_function='sum')",
        "out = src.set_index('name')[['income', 'age']].head(3).T",
        POLARS + "out = pol.select('name', 'income').head(3).transpose(column_names='name')",
        "out = src.set_index('day').income.resample('7D').ffill()",
        "out = src.set_index('day').income.asfreq('10D')",
        "out = src.resample('2MS', on='day').income.count()",
    ],
)
def test_flags_of_private_values_need_no_further_source(patients, code):
    disclosed = dry_run(patients, code)
    assert disclosed.steps == PLAN
    assert not re.search(ALWAYS_PRIVATE + r"|\b10[1-8]\b|out: constants|not proven", str(disclosed)), (
        disclosed
    )


def test_pivoted_labels_are_sorted(patients):
    code = POLARS + "out = pol.pivot('ward', index='positive', values='income', aggregate_function='sum')"
    (table,) = [each for each in dry_run(patients, code).tables if each.name == "out"]
    assert [name for name, _ in table.columns] == ["positive", "east", "north", "west"]


def test_labels_of_a_calculated_key(patients):
    patients.begin("early = src[src.day < '2023-01-01']", "early")
    disclosed = dry_run(patients, "out = pd.crosstab(early.ward, early.day.dt.year)")
    assert "hidden" not in str(disclosed)


def test_labels_of_a_table_of_groups(patients):
    patients.begin("sums = src.groupby(['positive', 'ward']).income.sum().reset_index()", "sums")
    disclosed = dry_run(patients, "out = sums.pivot(index='positive', columns='ward', values='income')")
    assert {each.value for each in disclosed.constants} == {"east", "north", "west"}


def test_keys_of_a_dictionary_do_not_name_datasets(patients):
    patients.run("parts = dict(tuple(src.groupby('dx')))")
    assert patients.run("[*parts.values()][-1].zkp.commit()").name == "data"
    assert patients.run("parts['flu'].zkp.commit()").name == "parts['flu']"


def test_hidden_columns_are_found_again_and_open(patients, tmp_path):
    patients.run("out = pd.get_dummies(src[['dx', 'income']], columns=['dx'])")
    dataset = patients.run("%zkp_commit out")
    assert dataset.columns == ("income", "dx_cold", "dx_flu", "hidden 1")
    assert session.project().hidden_columns(dataset) == {"hidden 1": "dx_rare-disease-Q"}
    session.close()
    opening = patients.run("out.zkp.save_opening('out')")
    assert patients.run(f"zkp.verify(out.zkp.history()[0], table=out, opening={str(opening)!r})")
    child = dry_run(patients, "rich = out[out.income > 50000]\nwide, out = out, rich")
    assert "rare" not in str(child)


def test_an_explicit_claim_publishes_what_it_names(patients):
    patients.run("out = pd.get_dummies(src, columns=['dx'])")
    assert "rare" not in str(patients.run("out.zkp.prove(zkp.mean('income'), dry_run=True)"))
    assert "dx_rare-disease-Q" in str(patients.run("out.zkp.prove(zkp.one_hot('dx'), dry_run=True)"))
    patients.run(NAMES + "out = src[src.name.isin(names)]")
    disclosed = patients.run("out.zkp.prove(zkp.filter(zkp.col('name').isin(names)), dry_run=True)")
    assert {(each.value, each.basis) for each in disclosed.constants} == {
        ("Person-007", "claim"),
        ("Person-017", "claim"),
    }
    assert "only 2 rows" in disclosed.warnings[0]


def test_settings(patients):
    patients.run("zkp.set_disclosure(publish=['values'])")
    assert dry_run(patients, PRIVATE["unseen list"][0]).constants[0].basis == "setting"
    assert dry_run(patients, PRIVATE["dummies"][0]).steps == PLAN
    patients.run("zkp.set_disclosure(label_rows=21)")
    assert dry_run(patients, PUBLIC["label"][0]).steps == WEAK
    patients.run("zkp.set_disclosure(label_rows=1)")
    assert dry_run(patients, PRIVATE["unseen list"][0]).steps == PLAN
    with pytest.raises(ZkpError, match='any of "code", "values"'):
        patients.run("zkp.set_disclosure(publish=['all'])")


SECRET = "out = src.assign(name=src.name.map(lambda s: hashlib.sha1(('PEPPER' + s).encode()).hexdigest()))"


def test_source_is_revealed_and_checked(patients):
    patients.run(SECRET)
    receipt = session.project().prove(patients.run("out"), parents=patients.run("src"), code=SECRET)
    patients.set(receipt=receipt)
    assert receipt.disclosed.code == (SECRET.replace("'PEPPER'", "..."),)
    again = session.project().prove(patients.run("out"), parents=patients.run("src"), code=SECRET)
    assert again.index == receipt.index
    source = patients.run("zkp.reveal(receipt)")
    assert source.code == SECRET
    read = type(source).read(source.save("step"))
    read.check(receipt.save("step"))
    with pytest.raises(ReceiptError, match="not the code that was logged"):
        read.model_copy(update={"code": SECRET.replace("PEPPER", "SALT")}).check(receipt)
    with pytest.raises(ReceiptError, match="no hidden source"):
        patients.run("zkp.reveal(src.zkp.history()[0])")
    patients.run("zkp.set_disclosure(publish='code')")
    assert session.project().prove(
        patients.run("out"), parents=patients.run("src"), code=SECRET
    ).disclosed.code == (SECRET,)
