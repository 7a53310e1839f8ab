"""What test_alone.py shares with other tests."""

import sys
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.custody.conftest import sign
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.running import LENIENT
from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook import session
from zkp_nb.stories.in_notebook.script_runs import run
from zkp_nb.stories.methods.making.scripts import make_method

OUT = Path("out/t.csv")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    # A script takes these over.
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
    monkeypatch.setattr(sys, "argv", [*sys.argv])
    monkeypatch.setattr(sys, "path", [*sys.path])
    OUT.parent.mkdir()
    staff_table().assign(day=pd.date_range("2024-01-01", periods=60)).to_csv("staff.csv", index=False)
    yield
    session.close()


def write_script(code, writing="t.to_csv('out/t.csv')"):
    Path("job.py").write_text(f"import pandas as pd\nstaff = pd.read_csv('staff.csv')\n{code}\n{writing}\n")


def agree(*code, check=False, **options):
    write_script(*code)
    return make_method(Script("job.py", Path.cwd()), check=check, **options).method


def adopt(method):
    zkp.adopt(sign(Path("signed/staff.csv").absolute(), Path("staff.csv").read_text(), method).file)


def attempt(method, script=None, **options):
    return run(script, method=method.save("job.method"), quiet=True, **options)


def publish(method, script=None, **options):
    done = attempt(method, script, **options)
    assert done.code == 0, done
    audit = zkp.audit("out", LENIENT, method=method)
    assert audit.ok, audit
    return done.trouble
