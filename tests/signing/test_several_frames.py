"""One request holds a month's sources, and the next reply does not repeat the signer's setup."""

import shutil
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, STATEMENT, check, kernel, staff
from tests.verification.trails.conftest import signed as signed
from tests.verification.trails.conftest import signed_frame as signed_frame

TEAMS = pd.DataFrame({"team": ["north", "south", "west"], "floor": [3, 1, 2]})


def reply_to(request, signer="editor"):
    with party(signer):
        return zkp.sign_request(request, STATEMENT, name=f"{signer}@example.org")


@pytest.mark.slow("workflows")
def test_two_frames_take_one_small_reply(signed):
    staff().assign(age=staff().age + 1).to_csv("staff.csv", index=False)
    TEAMS.to_csv("teams.csv", index=False)
    request = zkp.request_signature(staff=pd.read_csv("staff.csv"), teams=TEAMS, period="2027-02")
    assert (request.path.name, request.tables) == ("sources.request", ("staff", "teams"))
    reply = reply_to(request)
    assert reply.path.stat().st_size < Path("staff.signed").stat().st_size / 100
    assert list(zkp.adopt_signatures(reply).statements) == ["staff", "teams"]

    cells = [READ, "teams = pd.read_csv('teams.csv')", "joined = staff.merge(teams, on='team')"]
    with kernel("%zkp_track on", *cells, "zkp.deliver('out', joined=joined)"):
        pass
    assert check("out", signed.editor).first_line.startswith("Confirmed.")
    assert Path("out/setup.bases").is_file()


@pytest.mark.slow("workflows")
def test_another_signer_sends_their_setup(signed):
    reply = reply_to(zkp.request_signature(teams=TEAMS), "auditor")
    assert reply.path.stat().st_size > 1_000_000
    assert list(zkp.adopt_signatures(reply).statements) == ["teams"]


def test_a_lost_setup_is_named(signed):
    reply = reply_to(zkp.request_signature(teams=TEAMS))
    (setup,) = Path("author project").rglob("*.bases")
    shutil.move(setup, "elsewhere")
    with pytest.raises(zkp.ZkpError, match="which the project no longer has"):
        zkp.adopt_signatures(reply)


@pytest.mark.parametrize(
    ("arguments", "options", "cause"),
    [
        ((), {}, "Give one frame or notebook"),
        ((TEAMS,), {"more": TEAMS}, "Give one frame or notebook"),
        ((TEAMS,), {"perod": "2027"}, "`perod` is neither an option nor a frame"),
        ((), {"teams": TEAMS, "none": TEAMS[:0]}, "`none` has no rows"),
    ],
)
def test_a_wrong_call_is_explained(signed, arguments, options, cause):
    with pytest.raises(zkp.ZkpError, match=cause):
        zkp.request_signature(*arguments, **options)
