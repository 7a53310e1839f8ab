"""`zkp method make` and `zkp run --method` on scripts and notebooks as people write them."""

import nbformat
import pytest

import zkp_nb as zkp
from tests.stories.methods.data import write_sources
from tests.stories.methods.running import LENIENT, zkp_in

SCRIPT = """
import pandas as pd

def share(part, whole, digits=3):
    return round(part / whole * 100, digits)

def main():
    df = pd.read_csv("payroll.csv")
    df.groupby("sex").bonus.max().to_csv("out/series.csv")
    women = df[df.sex == "F"]
    pd.DataFrame({"share": [share(len(women), len(df))]}).to_csv("out/share.csv", index=False)
    totals = df.groupby("sex")[["employee_id"]].count()
    totals.loc["Total"] = totals.sum()
    totals.to_csv("out/totals.csv")
    women.to_csv("private.csv")

main()
"""


@pytest.mark.slow("methods")
def test_a_method_from_a_notebook_passes_the_script(tmp_path):
    notebook = nbformat.v4.new_notebook(cells=[*map(nbformat.v4.new_code_cell, SCRIPT.split("\n\n"))])
    nbformat.write(notebook, tmp_path / "job.ipynb")
    (tmp_path / "job.py").write_text(SCRIPT)
    write_sources(tmp_path, 50)
    assert "Running job.ipynb" in zkp_in(tmp_path, "method", "make", "--publish", "out", "job.ipynb")
    write_sources(tmp_path, 73, other_category=True)
    assert "private.csv" in zkp_in(tmp_path, "run", "--publish", "out/*.csv", "job.py")
    assert not [*tmp_path.glob("*.csv.zkp")]
    audit = zkp.audit(tmp_path / "out", LENIENT, method=tmp_path / "job.method")
    assert audit.ok, audit
    assert [*audit.method.outputs] == ["series", "share", "totals"]


@pytest.mark.slow("methods")
def test_a_loop_that_needs_the_dummy_values_makes_them_a_condition(tmp_path):
    (tmp_path / "job.py").write_text(
        "import pandas as pd\ndf = pd.read_csv('payroll.csv')\nfor name in df.category.unique().tolist():\n"
        "    last = df[df.category == name]\nlast.groupby('sex')[['bonus']].max().to_csv('out/last.csv')\n"
    )
    write_sources(tmp_path, 50)
    printed = zkp_in(tmp_path, "method", "make", "--no-check", "job.py")
    assert "job.py:3 takes values of the data one by one, so the method lists them" in printed
    assert "(the number of groups in [by_category]) is 3" in printed
