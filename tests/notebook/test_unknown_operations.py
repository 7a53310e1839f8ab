"""Code that a front end does not know is never read as other code that happens to give the same result."""

import ast
from pathlib import Path

import pytest

from zkp_nb import frontends
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook import frame_proofs, session

TABLES = """
import duckdb, numpy as np, pandas as pd, polars as pl
from sklearn.preprocessing import RobustScaler, StandardScaler
a = pd.DataFrame({"id": [1, 2, 3, 4, 5, 6], "x": [3, 1, 4, 1, 5, 9], "one": [1] * 6})
b = pd.DataFrame({"id": [5, 6, 7, 8], "y": [2, 7, 1, 8]})
"""


def step(notebook, cell):
    """The receipt of `out`, without proofs."""
    notebook.begin(TABLES, "a", "b").run(cell)
    found = []

    def prove():
        found.append(frame_proofs.prove(notebook.shell.user_ns["out"], (), variable="out", quiet=True))
        return found[0]

    session.dry_run(prove)
    return found[0]


def plan_inputs(receipt):
    """The names of the tables of a step that is proven as a whole plan; None for any other step."""
    entry = receipt.file.entry
    if not isinstance(entry, ProofEntry) or entry.statement["kind"] != "plan" or not receipt.exact:
        return None
    return {receipt.file.records()[each].name for each in entry.statement["inputs"]}


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    "value",
    [
        "len(set(a.id) - set(b.id))",
        "len(set(a.id) & set(b.id))",
        "len(set(a.id) | set(b.id))",
        "len(set(a.id) ^ set(b.id))",
        "len(set(a.id).difference(b.id))",
        "sum(set(a.id).intersection(set(b.id)))",
        "len(set(pl.from_pandas(a)['id']) - set(pl.from_pandas(b)['id']))",
        "len(list(a.id) + b.id.tolist())",
        "len([each for each in a.id] + sorted(b.id))",
        "a.id.isin(set(b.id) - set(a.x)).sum()",
    ],
)
def test_operators_of_containers_read_both_tables(notebook, value):
    assert plan_inputs(step(notebook, f"out = pd.DataFrame({{'n': [{value}]}})")) == {"a", "b"}


def test_a_dictionary_is_a_container_of_its_keys(notebook):
    receipt = step(
        notebook, "out = pd.DataFrame({'n': [max(dict(zip(b.id, b.y)))]})"
    )  # 8 is also the largest y
    assert plan_inputs(receipt) == {"b"}
    assert "max(y" not in receipt.sentence


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    "cell",
    [
        "out = pd.DataFrame({'n': [max(a.one.tolist() * 1 + [0])]})",
        "out = pd.DataFrame({'n': [a.x.sum() * len({a.id.max(), b.id.max()})]})",
        "ids = set(a.id)\nids.difference_update(b.id + 9)\nout = pd.DataFrame({'n': [len(ids)]})",
        "ids = a.id.tolist()\nids.extend(b.id)\nout = pd.DataFrame({'n': [min(ids)]})",
        "out = pd.DataFrame({'n': [max(a[['x', 'id']].sum(), key=abs)]})",
        "out = pd.DataFrame({'n': a[['x', 'id']].prod(axis=1, min_count=1)})",
        "out = pd.DataFrame({'n': a.x.add(2, level=0) * a.id})",
        "out = pd.DataFrame(RobustScaler(unit_variance=True).fit_transform(a[['one']]), columns=['n'])",
        "out = pd.DataFrame({'n': [pl.from_pandas(a, schema_overrides={'x': pl.Int8})['x'].sum()]})",
        "con = duckdb.connect()\ncon.execute('CREATE TABLE t AS SELECT id FROM a')\n"
        "con.execute('INSERT INTO t SELECT id FROM b')\nout = con.execute('SELECT min(id) AS n FROM t').df()",
    ],
)
def test_an_unknown_operation_or_argument_is_not_guessed(notebook, cell):
    assert plan_inputs(step(notebook, cell)) is None


def test_an_array_that_a_function_changed_is_no_longer_its_column(notebook):
    cell = "ones = a.one.to_numpy().copy()\nnp.random.shuffle(ones)\nout = pd.DataFrame({'n': [ones[0] + a.x.sum()]})"
    assert "first(one" not in step(notebook, cell).sentence


@pytest.mark.slow("workflows")
def test_no_stand_in_swallows_keyword_arguments():
    allowed = {
        "_unproven",
        "_unsupported_window",
        "as_argument_of",
        "passed_to",
    }  # opaque results, and calls that check for them

    def swallowing(node, names=()):
        if isinstance(node, ast.FunctionDef | ast.Lambda):
            names = (*names, getattr(node, "name", "lambda"))
            used = {each.id for each in ast.walk(node) if isinstance(each, ast.Name)}
            if node.args.kwarg and node.args.kwarg.arg not in used and allowed.isdisjoint(names):
                yield names
        for child in ast.iter_child_nodes(node):
            yield from swallowing(child, names)

    # script.py holds no stand-in: it runs a notebook as a script.
    files = [file for file in Path(frontends.__file__).parent.rglob("*.py") if file.name != "script.py"]
    assert files
    assert [(it.name, each) for it in files for each in swallowing(ast.parse(it.read_text("utf-8")))] == []
