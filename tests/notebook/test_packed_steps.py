"""Steps on packed columns are proven exactly, by the catalogue where it can and otherwise as plans."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.slow("workflows")

FRAMES = """
import pandas as pd
people = pd.DataFrame({
    "name": ["Ada Lovelace", "Émilie du Châtelet, marquise et physicienne", None, "Ada Lovelace", "Noether"],
    "team": [1, 2, 1, 2, 1],
})
prizes = pd.DataFrame({"name": ["Noether", "Ada Lovelace"], "year": [1932, 1843]})
others = pd.DataFrame({"name": ["Noether", "Germain"], "born": [1882, 1776]})
%zkp_commit people --width name=60
%zkp_commit prizes --width name=20
%zkp_commit others --width name=0
"""


@pytest.mark.parametrize(
    "step",
    [
        "people[people.name == 'Noether']",
        f"people[people.name.isin(['Noether', '{'x' * 70}'])]",
        "people[people.name.str.contains('et', na=False)]",
        "people.assign(name=people.name.str.upper())",
        "people.fillna({'name': 'nobody'})",
        "people.assign(name=people.groupby('team').name.shift())",
        "people.drop_duplicates('name')",
        "people.groupby('name', as_index=False).team.sum()",
        "people.dropna().merge(prizes, on='name')",
        "people.dropna().merge(others, on='name')",
        "pd.concat([people[['name']], prizes[['name']]])",
    ],
)
def test_a_step_is_exact(notebook, step):
    notebook.run(FRAMES)
    notebook.run(f"out = {step}")
    assert notebook.proven("receipt = %zkp_prove out\nreceipt")
    assert notebook.run("receipt").exact


def test_new_columns_take_the_encoding_that_needs_no_conversion(notebook):
    notebook.run(
        "import pandas as pd\n"
        "src = pd.DataFrame({'s': [f's{at}' for at in range(130)], 'h': [f'h{at}' for at in range(130)]})\n"
        "%zkp_commit src --width s=8 --width h=0"
    )
    notebook.run("out = src.assign(copy=src.s, other=src.h, upper=src.s.str.upper(), label='new')")
    assert notebook.proven("receipt = %zkp_prove out\nreceipt")
    receipt = notebook.run("receipt")
    (out,) = (each for each in receipt.file.records().values() if each.name == "out")
    assert [each.name for each in out.columns if "length" in each.type] == ["s", "copy", "upper"]
    assert receipt.exact
