"""What test_steps.py shares with other tests."""

from __future__ import annotations

import duckdb
import pandas as pd

import zkp_nb as zkp
from tests.notebook.conftest import notebook as notebook

PATIENTS = pd.DataFrame(
    {"patient": range(8), "ill": [1, 0] * 4, "guess": [1, 0, 1, 0, 0, 1, 0, 1], "age": [50, 20, 60, 30] * 2}
)


class Sender:
    """Proves steps and facts, and hands all receipts to an audit that pins `patients`."""

    def __init__(self, project, patients=PATIENTS):
        self.project, self.receipts, self.frames, self.datasets = project, [], {}, {}
        self.commit("patients", patients)

    def commit(self, name, frame):
        self.frames[name], self.datasets[name] = frame, self.project.commit(frame, name)
        return self.datasets[name]

    def step(self, name, frame, claim, *parents):
        self.commit(name, frame)
        given = [self.datasets[it] for it in parents or ["patients"]]
        self.receipts.append(self.project.prove(frame, [claim], name=name, parents=given))

    def sql(self, name, query):
        with duckdb.connect() as connection:
            for table, frame in self.frames.items():
                connection.register(table, frame)
            result = connection.sql(query).df()
        used = {
            table: dataset
            for table, dataset in self.datasets.items()
            if table in query.replace(")", " ").split()
        }
        self.step(name, result, zkp.query(query, **used), *used)

    def fact(self, name, claim):
        self.receipts.append(self.project.prove(self.frames[name], [claim], name=name))

    def audit(self, allow=(), tables=None, **policy):
        tables = {"patients": {"id": self.datasets["patients"].id}} | (tables or {})
        allowed = dict.fromkeys(["untrusted_setup", *allow], True)
        return zkp.audit(self.receipts, {"allow": allowed, "tables": tables, **policy})

    def needs(self, *allow, **policy):
        """The audit passes with these exceptions, and not without one of them."""
        assert (audit := self.audit(allow, **policy)), str(audit)
        for left_out in allow:
            audit = self.audit({*allow} - {left_out}, **policy)
            assert not audit
            assert f"allow.{left_out}" in audit.failures[0].detail
