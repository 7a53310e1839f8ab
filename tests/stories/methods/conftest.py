from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

import numpy as np
import pandas as pd
import pytest

from tests.notebook.conftest import notebook  # noqa: F401
from zkp_nb import Project
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.stories.methods.making.scripts import make_method


def staff_table(rows=60, sexes="FM"):
    random = np.random.default_rng(rows)
    return pd.DataFrame(
        {
            "sex": np.resize([*sexes], rows),
            "team": random.choice(["a", "b", "c"], rows),
            "grade": np.resize([1, 1, 2, 2, 2], rows),
            "pay": random.integers(2000, 9000, rows),
        }
    )


def method_from(folder, code, signers=()):
    """The method of code that makes `out`."""
    head = "import pandas as pd, polars as pl, zkp_nb as zkp"
    (folder / "job.py").write_text(f"{head}\n{code}\nout.zkp.publish('out.csv')")
    return make_method(Script("job.py", folder), "agreed", signers=signers, check=False).method


class Analyst:
    """Runs code that makes `out` from `staff` in a notebook."""

    def __init__(self, shell):
        self.notebook = shell

    def compute(self, code, staff):
        self.notebook.set(load=lambda: staff.copy())
        self.notebook.run("import pandas as pd, polars as pl, zkp_nb as zkp\nstaff = load()")
        self.notebook.run(code)
        return self.notebook.shell.user_ns["out"]

    def method(self, code, signers=()):
        with TemporaryDirectory() as folder:
            staff_table().to_parquet(f"{folder}/staff.parquet")
            return method_from(Path(folder), f"staff = pd.read_parquet('staff.parquet')\n{code}", signers)

    def publish(self, code, method=None, staff=None):
        self.compute(code, staff_table(90) if staff is None else staff)
        self.notebook.set(agreed=method)
        return self.notebook.run("out.zkp.publish('sent/out.csv', method=agreed)")


@pytest.fixture
def analyst(notebook):  # noqa: F811
    yield Analyst(notebook)
    notebook.run("%zkp_track off")


@pytest.fixture
def prove_plan(tmp_path):
    """Proves any plan, as an owner with a modified prover could."""

    def prove(plan, out, options=(), **frames):
        workspace = project.workspace
        tables = {
            name: workspace.tables.bound_table(project.commit(frame, name).id)
            for name, frame in frames.items()
        }
        subject = workspace.bind_with_parents(project.commit(out, "out", **dict(options)).id, [], out)
        return workspace.recorder.prove(
            workspace.gate.state_plan(Planned(plan, tables), subject, Written()), None
        )

    with closing(Project.open(tmp_path / "dishonest")) as project:
        yield prove
