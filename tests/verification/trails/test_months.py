"""The same notebook runs month after month."""

import shutil
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, STATEMENT, STEPS, check, kernel, parts_of, staff
from zkp_nb.errors import ZkpError
from zkp_nb.proving.project.signatures import read_signatures


def sign_for(*periods, statement=STATEMENT):
    """All requests are written before a reply is adopted."""
    requests = [
        zkp.request_signature(staff(), tables="staff", period=period, out=f"{period}.request")
        for period in periods
    ]
    with party("editor"):
        replies = [zkp.sign_request(request, statement) for request in requests]
    for reply in replies:
        zkp.adopt_signatures(reply)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("has_setup", [True, False])
def test_an_unchanged_table_keeps_its_earlier_periods(signed, has_setup):
    if not has_setup:
        shutil.rmtree("author project")
    sign_for("January", "February")
    sign_for("February", statement="Compared again")
    with kernel("%zkp_track on", READ, *STEPS, 'older.zkp.save_trail("older")'):
        pass
    statements = [statement for statement in parts_of("older.html")[0].statements if statement.period]
    assert {(statement.period, statement.text) for statement in statements} == {
        ("January", STATEMENT),
        ("February", "Compared again"),
    }
    assert check("older.html", signed.editor).verdict == "confirmed"


def test_a_statement_in_a_file_of_an_earlier_release_is_replaced(signed):
    sign_for("January")
    (file,) = Path("author project/signatures").glob("*.*.*.json")
    shutil.copy(file, file.with_name(f"{file.stem.rpartition('.')[0]}.json"))
    assert [kept.statement.period for kept in read_signatures(Path("author project"))] == ["January"]


@pytest.mark.slow("workflows")
def test_a_refused_signature_makes_no_key(signed):
    request = zkp.request_signature(staff(), tables="staff")
    with party("auditor"):
        with pytest.raises(ZkpError, match="domain"):
            zkp.sign_request(request, STATEMENT, domain="not a domain", name="first@example.org")
        reply = zkp.sign_request(request, STATEMENT, name="second@example.org")
    assert reply.statements["staff"].key_name == "second@example.org"


@pytest.mark.parametrize(("file", "is_cut"), [("next.csv", False), ("changed.csv", True)])
def test_the_next_file_of_a_signed_source_cuts_no_trail(signed, capsys, file, is_cut):
    staff().head(40).assign(age=99).to_csv("next.csv", index=False)
    staff().dropna().assign(age=99).to_csv("changed.csv", index=False)
    with kernel(f"again = pd.read_csv({file!r})", "again.zkp.commit()"):
        assert ("does not continue the trail" in capsys.readouterr().err) == is_cut
