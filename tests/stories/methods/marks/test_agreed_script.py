"""`zkp prove HANDOVER --script FILE`."""

from pathlib import Path

import pandas as pd
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ
from tests.stories.results.conftest import party
from zkp_nb.cli.prove import prove
from zkp_nb.errors import MethodError


@pytest.mark.slow("methods")
def test_the_script_is_compared_on_the_signed_table(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    pd.DataFrame({"days": [1, 2] * 10}).to_csv("staff.csv", index=False)
    pd.DataFrame({"days": [3] * 27 + [2] * 13}).to_csv("real.csv", index=False)
    Path("job.py").write_text(READ + "\nprint(f'{staff.days.mean():.2f}')")
    Path("same_on_dummy.py").write_text(READ + "\nprint(f'{staff.days.clip(upper=2).mean():.2f}')")
    with party("all"):
        agreement = zkp.agree(
            "job.py", by="Union", custodians=zkp.create_key("hr@example.org"), check=False, rows=100
        )
        handover = zkp.make_handover("real.csv", agreement, on_findings="publish")
        with pytest.raises(MethodError, match=r"the script gives 2, the method 2\.68"):
            zkp.prove_result(handover, script="same_on_dummy.py")
        assert not [*tmp_path.glob("*.result")]
        proven = CliRunner().invoke(prove, [str(handover.path), "--script", "job.py"], catch_exceptions=False)
        assert "exact tie: Python's floats round to 2.67" in proven.output
        assert zkp.check_result("job.result", agreement).ok
        Path("staff.csv").unlink()
        with pytest.raises(MethodError, match="Dummy files will do"):
            zkp.prove_result(handover, script="job.py")
