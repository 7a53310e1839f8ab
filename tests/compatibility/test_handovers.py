"""An analyst who upgrades can still run the methods, on the signed tables, that commit cc8fe58 made."""

import runpy
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.stories.methods.running import zkp_in

FILES = fixtures.archived(Path(__file__).with_name("methods") / "handovers.tar.xz")
OPTIONS = {"gap": [], "categories": [], "padded": ["--outputs-only", "--rule", "opensafely,dominance=90"]}
POLICY = {"allow": {"untrusted_setup": True}}


@pytest.mark.parametrize("job", OPTIONS)
def test_a_released_handover_is_adopted_and_proven_on(job, released_setup, tmp_path, monkeypatch):
    folder = fixtures.unpack(FILES, tmp_path) / job
    monkeypatch.chdir(folder)
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    custodian, sent = Path("custodian.txt").read_text(), Path("sent")
    sent.mkdir()
    runpy.run_path("job.py")
    (output,) = sent.iterdir()
    expected = pd.read_csv(output)
    output.unlink()

    zkp_in(folder, "adopt", "staff.csv", "--custodian", custodian)
    zkp_in(folder, "run", *OPTIONS[job], "--publish", f"sent/{output.name}", "job.py")

    pd.testing.assert_frame_equal(pd.read_csv(output), expected, check_dtype=False)
    assert not zkp.audit(sent, POLICY, method="job.method").failures
    slip = zkp.check_slip(FILES[f"{job}/slips/7.slip"], custodian=custodian, receipts=sent, verifier="both")
    assert slip.values == {"id": 7, "team": "a", "sex": "M", "pay": 149}
    expected[1:].to_csv(output, index=False)
    assert "file" in {finding.rule for finding in zkp.audit(sent, POLICY, method="job.method").failures}
