"""Files that a script wrote under an output rule at commit cc8fe58 pass, with an open risk.

They come from `zkp run --outputs-only --rule threshold=9`. A filter has left them the row numbers 1 and 2.
"""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from zkp_nb.verification.auditing.conclusions import risks

FILES = fixtures.archived(Path(__file__).with_name("methods") / "rule_files.tar.xz")
POLICY = {"allow": {"untrusted_setup": True}, "output_rule": "threshold=9"}


@pytest.mark.parametrize("name", ["t.csv", "t.parquet"])
def test_a_released_file_passes_with_an_open_risk(tmp_path, name):
    folder = fixtures.unpack({path: data for path, data in FILES.items() if name in path}, tmp_path)
    audit = zkp.audit(folder / "out", POLICY, allow="unchecked-files")
    assert audit.ok, audit
    assert f"{name}. It could hold or display more" in str(audit)
    assert "Files" in {risk.topic for risk in risks(audit) if risk.is_open}
