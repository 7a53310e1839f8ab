"""Stories and reports of 0.4.0 keep their exit codes, although typed numbers no longer count as signed."""

import json
from pathlib import Path

import pytest

from tests.compatibility import fixtures
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from zkp_nb.cli import run

FILES = fixtures.archived(Path(__file__).with_name("publications") / "0.4.0" / "marks.tar.xz")
EXPECTED = json.loads(FILES["expected.json"])
ALLOWED = ["--allow", "draft", "--allow", "authors-numbers"]
SIGNED = {"mixed": ["cell_2"], "typed": []}


@pytest.mark.parametrize("released", EXPECTED, ids=lambda check: f"{check['words'][0]}-{len(check['words'])}")
def test_a_check_ends_as_it_did_and_corrects_the_count(files, capsys, released):
    assert run(["check", *released["words"], "--json", *ALLOWED]) == released["code"]
    fields = json.loads(capsys.readouterr().out)
    assert fields["verdict"] == released["verdict"]
    story = released["words"][0].partition(".")[0]
    corrected = SIGNED[story] if released["signed"] else released["signed"]
    assert fields.get("signed", {}).get("signed_results") == corrected


def test_the_fixtures_have_what_the_release_got_wrong():
    assert b'class="zkp-figure" dir="ltr">All is well.<' in FILES["draft.report.html"]
    assert [check["code"] for check in EXPECTED if check["words"][0] == "draft.report.html"] == [0]
    counted = {check["words"][0]: check["signed"] for check in EXPECTED if check["verdict"] == "confirmed"}
    assert counted["typed.result"] == ["cell_2", "cell_3"]
