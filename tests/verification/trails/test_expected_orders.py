"""A filter is proven once if a saved frame waits for its row order, and the reader sees the same steps either way."""

import math
import shutil

import pytest

from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, check, kernel
from tests.verification.trails.deliveries_helpers import TRACK
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking import saved_frames

FILTERS = {
    "comparison": "part = staff[staff.age >= 27]",
    "missing values": "part = staff[staff.pay > 26_000]",
    "negation": "part = staff[~(staff.pay < 27_000) | (staff.age > 60)]",
}
LATER = {
    "sample": "out = part.sample(frac=0.5, random_state=0)",
    "column": "out = part.assign(months=part.age * 12)",
    "groups": "out = part.groupby('team', as_index=False).age.sum()",
}


def run_all(*cells):
    """Runs all cells before any step is proven, and returns the kinds of the proofs that lead to `part`."""
    with kernel(TRACK, READ, "%zkp_track wait") as notebook:
        with session.lock:
            for cell in (*cells, "out.to_parquet('out.parquet')"):
                notebook.run(cell)
        notebook.run("out.zkp.save_trail('out.html')")
        project = session.project()
        dataset = project.dataset(notebook.run("part"))
        entries = [logged.entry for logged in project.ledger.find(dataset.id, ("outputs",))]
    return [entry.statement["kind"] for entry in entries if isinstance(entry, ProofEntry)]


@pytest.mark.slow("workflows", one_in=9)
@pytest.mark.parametrize("later", LATER)
@pytest.mark.parametrize("condition", FILTERS)
def test_an_early_proof_of_the_order_changes_no_step(signed_frame, monkeypatch, tmp_path, condition, later):
    kinds, ids = {}, {}
    for name, rows in ("late", math.inf), ("early", 0):
        monkeypatch.chdir(shutil.copytree(signed_frame.folder, tmp_path / name))
        monkeypatch.setattr(saved_frames, "LARGE_ROWS", rows)
        with party("author"):
            kinds[name] = run_all(FILTERS[condition], LATER[later])
        ids[name] = check("out.html", signed_frame.editor).to_json()["trail"]["steps_id"]
    assert kinds["early"] == ["plan"]
    assert "filter" in kinds["late"]
    assert ids["early"] == ids["late"] is not None
