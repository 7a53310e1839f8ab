"""A filter on strings is exact, and its receipt shows the pattern and no value."""

from __future__ import annotations

import pandas as pd
import polars as pl
import pytest

from tests.notebook.conftest import Notebook

pytestmark = pytest.mark.slow("workflows")

TOWNS = ["Kiel", "Köln", None, "Bonn", "kehl"] * 15 + ["Kyritz", "Ulm", "Bonn"]


@pytest.fixture
def people(notebook: Notebook) -> Notebook:
    frame = pd.DataFrame(
        {"id": range(len(TOWNS)), "town": TOWNS, "name": [f"K{n}" for n in range(len(TOWNS))]}
    )
    notebook.run("import duckdb, pandas as pd, polars as pl, zkp_nb as zkp")
    notebook.set(people=frame, lively=pl.from_pandas(frame))
    notebook.run("people.zkp.commit(quiet=True)")
    return notebook


@pytest.mark.parametrize(
    ("code", "says"),
    [
        ("people[people.town.str.contains('^k[iy]', case=False, na=False)]", "'(?i)^k[iy]'"),
        ("zkp.sql(\"SELECT * FROM people WHERE town NOT LIKE 'B%'\")", "town LIKE 'B%'"),
    ],
)
def test_a_filter_on_strings_shows_its_pattern(people: Notebook, code: str, says: str) -> None:
    people.run(f"made = {code}")
    (proven,) = people.proven("made.zkp.prove(quiet=True)")
    assert says in proven
    assert "Kyritz" not in proven
