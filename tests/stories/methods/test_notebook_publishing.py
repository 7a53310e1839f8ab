"""`prove` and `publish` in a notebook take the same loops, and claim no more than they prove."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.stories.methods.conftest import staff_table
from zkp_nb.cli import run
from zkp_nb.errors import MethodError

LOOP = """rows = []
for team, group in staff.groupby('team'):
    rows.append({{'team': team, 'total': group[group.pay > {}].pay.sum()}})
out = pd.DataFrame(rows)"""


@pytest.mark.slow("methods")
def test_a_loop_over_groups_is_published(analyst, capsys):
    staff = staff_table()
    receipt = analyst.publish(LOOP.format(3000), staff=staff)
    assert [int(total) for _, total in receipt.published.values] == [
        *staff[staff.pay > 3000].groupby("team").pay.sum()
    ]
    capsys.readouterr()
    run(["verify", "--json", "sent/out.csv.zkp"])
    assert json.loads(capsys.readouterr().out)[0]["ok"]


def test_a_compiled_loop_takes_no_constant_from_a_table_in_the_code(analyst):
    with pytest.raises(MethodError, match="ZKP_NB_PUBLISH=values"):
        analyst.publish(LOOP.format("2 * pd.DataFrame({'pay': [1711]}).pay[0]"))
    analyst.notebook.run("zkp.set_disclosure(publish=['values'])")
    assert "1711" in analyst.notebook.run("out.zkp.publish('out.csv')").sentence


def test_a_counting_loop_is_proven(analyst):
    loop = (
        "staff.zkp.commit()\nn = 2\nfor _, row in staff.iterrows():\n    if row.pay > 5000:\n        n += 1\n"
    )
    analyst.compute(loop + "out = pd.DataFrame({'n': [n]})", staff_table())
    receipt = analyst.notebook.run("out.zkp.prove()")
    assert (receipt.status, receipt.exact) == ("proven", True)
    assert "pay > 5000" in receipt.sentence


def test_an_asserted_frame_is_not_proven_by_another_name(analyst, capsys):
    analyst.compute("import random\nn = random.randrange(999)\nout = pd.DataFrame({'n': [n]})", staff_table())
    analyst.notebook.run("staff.zkp.commit()")
    assert analyst.notebook.run("out.zkp.prove()").status == "asserted"
    with pytest.raises(MethodError, match="cannot be proven"):
        analyst.notebook.run("out.zkp.publish('other.csv')")
    analyst.notebook.run("staff.zkp.publish('copy.csv')")
    assert "nothing is proven" in capsys.readouterr().err


def test_a_table_that_is_only_read_must_be_committed(analyst):
    staff_table(7).to_csv("more.csv")
    with pytest.raises(MethodError, match=r"zkp\.commit"):
        analyst.publish("out = pd.read_csv('more.csv').groupby('sex', as_index=False).pay.sum()")


def test_the_analysis_keeps_the_imports_above_its_beginning(notebook):
    staff_table().to_csv("staff.csv")
    notebook.run("import json, pandas as pd, zkp_nb as zkp")
    notebook.run("%zkp_begin\nstaff = pd.read_csv('staff.csv')")
    notebook.run("staff.pay.sum()")
    assert [*notebook.run("zkp.make_method(check=False)").outputs] == ["cell_2"]


@pytest.mark.slow("methods")
@pytest.mark.usefixtures("notebook")
def test_an_ipython_file_is_traced_like_a_cell():
    Path("first.ipy").write_text(
        "%load_ext zkp_nb\nimport pandas as pd\ntrips = pd.DataFrame({'km': range(30), 'zone': [*'abc'] * 10})\n"
        "%zkp_commit trips\ncounts = trips[trips.km > 6].groupby('zone', as_index=False).size()\n"
        "print('status:', counts.zkp.prove().status)\n"
    )
    assert "status: proven" in subprocess.check_output(
        [sys.executable, "-m", "IPython", "first.ipy"], text=True
    )
