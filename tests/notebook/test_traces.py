"""Receipts of a notebook, traced in another one that has no project."""

from __future__ import annotations

import base64
import re
from pathlib import Path
from typing import TYPE_CHECKING

import pandas as pd
import pytest

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

pytestmark = pytest.mark.slow("workflows")

STEPS = """
from hashlib import sha256
import pandas as pd, zkp_nb as zkp
grades = pd.DataFrame({"grade": ["a", "b", "c"], "rate": [3, 4, 5]})
loans.zkp.commit()
grades.zkp.commit()
due = loans[loans.age >= 18].merge(grades, on="grade")
due["interest"] = due.income * due.rate
due.zkp.prove().save("receipts/due.zkp")
lucky = due.map(lambda each: sha256(repr(each).encode()).hexdigest()[:4])
lucky.zkp.prove().save("receipts/lucky.zkp")
"""


def test_the_graph_is_drawn_from_receipts_alone(
    notebook: Notebook, loans: pd.DataFrame, tmp_path: Path
) -> None:
    Path("receipts").mkdir()
    notebook.set(loans=loans)
    notebook.run(STEPS)
    notebook.run("%env ZKP_NB_PROJECT=" + str(tmp_path / "nothing"))
    trace = notebook.run("zkp.trace('receipts')")
    names = ["loans", "grades", "due", "lucky"]
    assert [table.name for table in trace.tables] == names, "what was made for a proof is a step"
    assert [table.name for table in trace.sources] == names[:2]
    due = trace.table("due")
    assert len(due.steps) == 1
    assert due.parents == tuple(table.id for table in trace.sources)
    bundle, _ = notebook.shell.display_formatter.format(trace)
    assert bundle["text/plain"] == str(trace)
    html = bundle["text/html"]
    assert "is said to have come from <code>loans</code> and <code>grades</code> by 2 steps" in html
    (picture,) = re.findall(r'src="data:image/svg\+xml;base64,([^"]+)"', html)
    drawn = base64.b64decode(picture).decode()
    assert drawn.count('class="zkp-edge"') == 3
    assert drawn.count("zkp-node zkp-asserted") == 1
    assert "joined tables" in drawn.lower()
    assert "zkp-node zkp-proven zkp-unbroken" in drawn
    assert not (tmp_path / "nothing").exists()
