"""What test_splits.py shares with other tests."""

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.notebook import session

DRAW = np.random.default_rng(0)
PATIENTS = pd.DataFrame(
    {"id": DRAW.permutation(24), "age": DRAW.integers(18, 90, 24), "ill": DRAW.permutation(24) % 2}
)
BEGINNING = """
import pandas as pd, zkp_nb as zkp
from sklearn.model_selection import GroupKFold, KFold, train_test_split
X, y = patients[["id", "age"]], patients.ill
"""


class Sender:
    def __init__(self, shell):
        self.shell = shell
        shell.set(patients=PATIENTS.copy())
        shell.run("%zkp_commit patients\n%zkp_track on --log-all")
        self.run(BEGINNING)

    def run(self, *cells):
        for cell in cells:
            self.shell.run(cell)
        self.shell.run("%zkp_track wait")

    def receipt(self, name):
        return session.tracking.version_of(self.shell.run(name)).receipt

    def training(self, model):
        receipts = [*session.project().history(self.shell.run(f"zkp.commit_model({model})"))]
        assert "trained" in {edge.kind for edge in zkp.trace(receipts).order.changes}
        return receipts

    def audit(self, *more, allow=(), **policy):
        receipts = [version.receipt for version in session.tracking.versions() if version.receipt]
        allowed = dict.fromkeys(["untrusted_setup", *allow], True)
        return zkp.audit([*receipts, *more], {"allow": allowed, **policy})

    def failures(self, allow=(), **rule):
        audit = self.audit(allow=allow, splits=[{"source": "patients", "test": "scored", **rule}])
        return " ".join(finding.detail for finding in audit.failures if finding.rule == "split")


@pytest.fixture
def sender(notebook):
    yield Sender(notebook)
    notebook.run("%zkp_track off")
