"""What test_bound_transcripts.py shares with other tests."""

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.proving.statements.plans import statement as plans


def prove_total(project, frame, version=4):
    query = zkp.query(f"SELECT sum(x) AS v{version} FROM t", t=project.commit(frame, "t"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(plans, "version_for", lambda *_: version)
        patch.setattr(plans, "_allows_lean", lambda *_: False)
        return project.prove(pd.DataFrame({f"v{version}": [int(frame.x.sum())]}), [query])
