"""Compiles a script on one table, and compares its method with plain Python on others."""

import runpy
import sys
from textwrap import dedent

import numpy as np
import pandas as pd
import pytest

from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate
from zkp_nb.stories.methods.evaluation.comparison import compare_table
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.stories.methods.running.capture import Capture

HEAD = "import os, sys, numpy as np, pandas as pd; df = pd.read_csv('staff.csv')\n"
TAIL = "\npd.DataFrame(out if isinstance(out, (pd.DataFrame, pd.Series)) else {'out': [out]}).to_csv('out.csv')\n"


def staff(rows, sexes="FM", teams="ab", low=20):
    random = np.random.default_rng(rows)
    return pd.DataFrame(
        {
            "sex": np.resize([*sexes], rows),
            "team": random.choice([*teams], rows),
            "pay": low + 3 * random.permutation(rows),
            "hours": random.integers(1, 9, rows),
        }
    )


DUMMY = staff(12)
OTHERS = [staff(29, "MFX", "dcba", low=2), staff(9, "MMF", "ac", low=70)]


class Job:
    """A script that makes `out` from `df`."""

    def __init__(self, folder):
        self.folder = folder
        self.public = ()

    def make(self, code, dummy=DUMMY, **options):
        (self.folder / "job.py").write_text(HEAD + dedent(code) + TAIL)
        dummy.to_csv("staff.csv", index=False)
        return make_method(Script("job.py", self.folder, public=self.public), **{"check": False} | options)

    def template(self, code):
        return self.make(code).method.outputs["out"]

    def run(self, table):
        table.to_csv("staff.csv", index=False)
        with (capture := Capture()).installed():
            runpy.run_path("job.py", run_name="__main__")
        return capture.frames.written[self.folder / "out.csv"]

    def assert_same(self, code):
        template = self.template(code)
        for table in OTHERS:
            assert not compare_table(template, bind_frames({"staff": table}), self.run(table))

    def assert_condition(self, code, violating):
        template = self.template(code)
        assert not compare_table(template, bind_frames({"staff": DUMMY}), self.run(DUMMY))
        with pytest.raises(ConditionFailed):
            evaluate(template, {"staff": violating})


@pytest.fixture
def job(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "argv", ["job.py"])
    monkeypatch.setattr(sys, "path", [str(tmp_path), *sys.path])
    yield Job(tmp_path)
    for name in [name for name in sys.modules if name.startswith("own_")]:
        del sys.modules[name]
