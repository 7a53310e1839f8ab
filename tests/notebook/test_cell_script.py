"""The script and the method of a running notebook."""

from contextlib import suppress
from pathlib import Path

import pytest

from zkp_nb.errors import MethodError
from zkp_nb.stories.in_notebook.cell_script import write_cells
from zkp_nb.views.method_graph import graph_steps

CLAIM = "import zkp_nb as zkp\nclaim = zkp.mean('pay')"


def script_of(notebook, *cells):
    notebook.set(write_cells=write_cells)
    for cell in cells:
        with suppress(ZeroDivisionError, SyntaxError):
            notebook.run(cell)
    return [*filter(None, notebook.run("write_cells('job')").read_text().splitlines()[1:])]


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("cells", "lines"),
    [
        ([CLAIM, "print(claim)\nx = 1\nstatus = %zkp_track status\nstatus"], ["x = 1"]),
        (["import os, zkp_nb", "from zkp_nb import mean\nmean('a')"], ["import os"]),
        (["\n\nx = 1\n1 / 0\ny = 2", "z = ("], ["x = 1"]),
        (["%zkp_begin\nx = 1", "%env ZKP_NB_PROJECT", "%zkp_begin\nx = 2", "y = x"], ["x = 2", "y = x"]),
        (["%%capture\nx = 1", "%time y = 2", "%%time\nz = 3"], ["x = 1", "y = 2", "z = 3"]),
        (["def f(df):\n    df.zkp.commit()\n    return df"], ["def f(df):", "    return df"]),
        ([CLAIM, "def f(claim):\n    return claim"], ["def f(claim):", "    return claim"]),
        ([CLAIM, "for c in 'ab':\n    zkp.mean(c)"], ["for c in 'ab':", "    pass"]),
        ([CLAIM, "for c in [claim]:\n    print(c)", "claim = 1\nx = claim"], ["claim = 1", "x = claim"]),
        (["claim = 1", CLAIM], ["claim = 1", "del claim"]),
    ],
)
def test_the_script_has_what_ran_without_zkp(notebook, cells, lines):
    assert script_of(notebook, *cells) == lines


@pytest.mark.parametrize(
    "cell",
    [
        "rows.append(claim)",
        "rows[0] = claim",
        "if claim:\n    rows.clear()",
        "def f():\n    zkp.sql('SELECT 1').to_csv('one.csv')",
        "%env ZKP_NB_PROJECT",
    ],
)
def test_what_cannot_be_left_out_is_refused(notebook, cell):
    with pytest.raises(MethodError, match="%zkp_begin"):
        script_of(notebook, CLAIM, "rows = [1]", cell)
    assert script_of(notebook, "%zkp_begin\nx = 1") == ["x = 1"]


def test_a_file_of_the_user_is_kept(notebook):
    Path("job_cells.py").write_text("mine")
    with pytest.raises(MethodError, match="exists already"):
        script_of(notebook)
    assert Path("job_cells.py").read_text() == "mine"


def test_the_method_of_a_notebook(notebook):
    Path("payroll.csv").write_text("sex,pay\nF,1\nM,2\n")
    notebook.run(
        "import pandas as pd, zkp_nb as zkp\ndf = pd.read_csv('payroll.csv')\ndf.zkp.commit()\ndf.head()"
    )
    call = "zkp.make_method(variables=['total'], check=False)"
    method = notebook.run(f"total = df[df.pay > 0].groupby('sex').pay.sum()\n{call}")
    assert notebook.run(call).id == method.id
    steps = graph_steps(method)
    assert (steps[0].title, steps[-1].title) == ("payroll", "total")
    assert ("Group", "by sex") in [step[:2] for step in steps]
    assert [step.inputs for step in steps[1:]] == [(number,) for number in range(len(steps) - 1)]
    assert (
        "The steps as a graph: payroll, Filter"
        in notebook.shell.display_formatter.format(method)[0]["text/html"]
    )
