"""The three parties of a method in one process, each with a folder of its own."""

import runpy
import shutil
from contextlib import chdir, closing

import pandas as pd

import zkp_nb as zkp
from zkp_nb.frontends.python.script import Script
from zkp_nb.ledger.keys import create_key
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.signing.signed_tables import adopt_file
from zkp_nb.stories.custody.driver import HandoverOptions, hand_over
from zkp_nb.stories.in_notebook.publishing.plain_run import plain_run
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.stories.methods.proving.sources import MethodSources, adopted_frames
from zkp_nb.table.files import data_file

HEAD = "import glob, io, os, sqlite3, numpy as np, pandas as pd, polars as pl\n"
TOTAL = (
    "\nout = d.groupby('sex', as_index=False, observed=True)['pay'].sum()\nout.to_csv('out.csv', index=False)"
)


def staff(rows):
    return pd.DataFrame({"id": range(rows), "sex": [*"FM"] * (rows // 2), "pay": range(996, 996 + rows)})


class Route:
    def __init__(self, folder, monkeypatch):
        self.folder, self._patch = folder, monkeypatch
        monkeypatch.setenv("ZKP_NB_DATA", str(folder / "keys"))
        self.key = create_key("hr@example.org")

    def project(self, party):
        self._patch.setenv("ZKP_NB_DATA", str(self.folder / ("keys" if party == "custodian" else "no keys")))
        return closing(zkp.Project(self.folder / f"{party} project"))

    def make(self, code, write, check=False):
        """`write` puts a table into the working directory."""
        for party, rows in (("reader", 6), ("custodian", 10)):
            (self.folder / party).mkdir(exist_ok=True)
            (self.folder / party / "job.py").write_text(
                HEAD + code + TOTAL * ("out.csv" not in code), "utf-8"
            )
            with chdir(self.folder / party):
                write(staff(rows))
        made = make_method(Script("job.py", self.folder / "reader"), signers=[("", self.key)], check=check)
        self.method = zkp.Method.read(made.method.save(self.folder / "job.method"))
        return self.method

    def sign(self, file, method, name=None, **terms):
        with chdir(self.folder / "custodian"), self.project("custodian") as project:
            return hand_over(
                project,
                [(data_file(file), name)],
                method,
                HandoverOptions(**{"on_findings": "publish"} | terms),
            ).of_single_file()

    def adopt(self, file):
        shutil.copytree(self.folder / "custodian", self.folder / "analyst", dirs_exist_ok=True)
        with chdir(self.folder / "analyst"), self.project("analyst") as project:
            return [dataset.name for dataset, _ in adopt_file(project, file, self.key)]

    def prove(self):
        """Proves the script's result, from the tables that a run without it would take too."""
        with chdir(self.folder / "analyst"), plain_run(self.method) as run:
            out = runpy.run_path("job.py")["out"]
        with self.project("analyst") as project, project.workspace.tables.step_scope():
            workspace = project.workspace
            receipt = OutputStep(workspace, out, "out", run.sources(), self.method, None).prove()
            frames = {name: frame for name, (_, frame) in adopted_frames(workspace, self.method).items()}
            inputs = MethodSources(self.method, frames).inputs(workspace)
            assert {it.content.known[0].record.id for it in inputs} == {*receipt.file.entry.named()["inputs"]}
            return receipt.file.to_bytes()

    def failures(self, receipt):
        audit = zkp.audit(receipt, {"allow": {"untrusted_setup": True}}, method=self.method)
        return " ".join(finding.detail for finding in audit.failures if finding.rule != "file")
