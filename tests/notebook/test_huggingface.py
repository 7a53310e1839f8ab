"""Datasets of Hugging Face: their code is read, and tracking follows them, as frames."""

from __future__ import annotations

import re
from pathlib import Path

import datasets
import pandas as pd
import pytest

from tests.notebook.conftest import Notebook
from tests.notebook.conftest import notebook as notebook
from zkp_nb.errors import StatementFalse
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows")

TABLES = Path(__file__).parents[2] / "docs" / "supported.md"

SALES = pd.DataFrame(
    {
        "buyer": [place * 37 % 101 for place in range(100)],
        "city": ["Ulm", "Bonn", "Kiel", "Jena"] * 25,
        "price": [place * 7919 % 1000 / 4 for place in range(100)],
        "n": [1 + place * 31 % 7 for place in range(100)],
    }
)


@pytest.fixture
def sales(notebook: Notebook, monkeypatch: pytest.MonkeyPatch) -> Notebook:
    datasets.disable_progress_bars()
    notebook.run("import datasets, zkp_nb as zkp")
    notebook.set(sales=datasets.Dataset.from_pandas(SALES))
    notebook.run("zkp.of(sales).commit(quiet=True)")
    return notebook


@pytest.mark.filterwarnings("ignore:Specifying null_placement:FutureWarning")  # datasets sorts so
@pytest.mark.parametrize(
    ("code", "says"),
    [
        ("sales.filter(lambda row: row['n'] > 3 and row['city'] != 'Ulm')", "city != 'Ulm'"),
        ("sales.filter(lambda n, price: n * price > 9, input_columns=['n', 'price'])", "WHERE n * price > 9"),
        ("sales.shuffle(seed=4)", "the owner chose the seed 4"),
        ("sales.sort('price', reverse=True).take(9)", "ORDER BY price DESC, rowid LIMIT 9"),
        ("sales.rename_column('n', 'items').remove_columns('city')", "buyer, price, n AS items"),
        ("sales.map(lambda row: {'total': row['price'] * row['n']})", "n, price * n AS total"),
        ("sales.map(with_total, remove_columns='n')", "price, price * n AS total"),
        (
            "sales.map(lambda row: {'many': 'yes' if row['n'] > 3 else 'no'})",
            "THEN 'yes' ELSE 'no' END AS many",
        ),
        ("sales.map(lambda row: {'zone': {'Ulm': 1, 'Bonn': 2}.get(row['city'], 3)})", "ELSE 3 END"),
        (
            "sales.filter(lambda row: row['city'].startswith('K') or 'lm' in row['city'])",
            "starts_with(city, 'K') OR ",
        ),
        ("sales.train_test_split(0.2, seed=1)['test']", "the owner chose the seed 1"),
        ("sales.filter(is_large)", "WHERE n * price > 99"),
        ('zkp.sql("SELECT * FROM sales WHERE n > 3")', "FROM sales WHERE n > 3"),
        ("datasets.concatenate_datasets([sales, sales.shuffle(seed=1)])", "the owner chose the seed 1"),
        (
            "sales.train_test_split(0.2, seed=1)",
            "Each row of `sales` is in exactly one of `made['train']` and",
        ),
    ],
)
def test_code_of_datasets_is_read(sales: Notebook, code: str, says: str) -> None:
    sales.run("def is_large(row):\n    return row['n'] * row['price'] > 99")
    sales.run("def with_total(row):\n    row['total'] = row['price'] * row['n']\n    return row")
    sales.run(f"made = {code}")
    proven = " ".join(sales.proven("zkp.of(made).prove(quiet=True)"))
    assert says in proven


def test_tracking_follows_datasets(sales: Notebook) -> None:
    sales.run("%zkp_track on")
    sales.run("parts = sales.filter(lambda row: row['n'] > 3).train_test_split(0.5, seed=1)")
    sales.run("train = parts['train']\nfew = train.filter(lambda row: row['price'] < 100)")
    sales.run("%zkp_track wait")
    graph = sales.run("%zkp_log").lines
    assert any(line.status == "proven" and "`few`" in line.sentence for line in graph)
    sales.run("%zkp_track off")


def test_the_example_of_the_documentation_runs(notebook: Notebook) -> None:
    datasets.disable_progress_bars()
    blocks = re.findall(r"^```python\n(.*?)^```", TABLES.read_text("utf-8"), re.M | re.S)
    (code,) = (each for each in blocks if "from datasets" in each)
    notebook.run(code)
    proven = [line.sentence for line in session.project().log() if line.status == "proven"]
    assert "FROM chats WHERE" in proven.pop()
    assert proven == [
        "No messages of `parts['train']` occurs in `parts['test']`, nulls aside.",
        "Each row of `early` is in exactly one of `parts['train']` and `parts['test']`, and they have no other rows."
        " The assignment is not proven to be random, and duplicate rows can be in different parts.",
    ]


def test_lists_are_told_apart(notebook: Notebook) -> None:
    chats = pd.DataFrame({"user": range(40), "tokens": [[place, place + 1] for place in range(40)]})
    turned = chats.assign(tokens=[each[::-1] for each in chats.tokens])
    notebook.run("import zkp_nb as zkp")
    notebook.set(chats=chats, turned=turned, late=chats[39:].assign(user=99))
    notebook.run("chats.zkp.commit(quiet=True)")
    assert notebook.proven("chats.zkp.prove(zkp.disjoint_keys(turned, 'tokens'), quiet=True)")
    with pytest.raises(StatementFalse, match="1 row of `chats` has a tokens that occurs in `late`"):
        notebook.run("chats.zkp.prove(zkp.disjoint_keys(late, 'tokens'), quiet=True)")
    with pytest.raises(StatementFalse, match="lacks 40 rows"):
        notebook.run("turned.zkp.prove(zkp.same_rows(), parents=chats, quiet=True)")
