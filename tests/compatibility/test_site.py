"""Signed stories of 0.4.0 keep their verdicts, and their author can continue their site."""

import json
import socket
from io import BytesIO
from pathlib import Path
from urllib.parse import urlsplit

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.method_pins import reading_of
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.signing.conftest import without_page
from tests.stories.results.conftest import party
from tests.stories.sites.conftest import hosting
from zkp_nb.cli import run
from zkp_nb.formats.signed_datasets import LIST_PATH
from zkp_nb.ledger.keys import required_signer

FOLDER = Path(__file__).with_name("publications") / "0.4.0"
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])
PAY = pd.read_csv(BytesIO(FILES["staff.csv"])).groupby("shift").pay.sum()
PUBLICATIONS = {
    "file": (None, PAY.late),
    "corrected": (None, PAY.late),
    "withdrawn": ("withdrawn", PAY.late),
    "first": ("superseded", PAY.late),
    "second": ("current", PAY.night),
    "answer": ("current", PAY.day),
}


@pytest.fixture
def site(files, monkeypatch):
    """A web server on the stored folder that stored links reach: their port resolves to its new one."""
    getaddrinfo = socket.getaddrinfo
    with hosting(files / "host") as address:
        ports = {urlsplit(EXPECTED["address"]).port: urlsplit(address).port}

        def resolve(host, port, *arguments, **options):
            return getaddrinfo(host, ports.get(port, port), *arguments, **options)

        monkeypatch.setattr(socket, "getaddrinfo", resolve)
        yield


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


def test_each_publication_keeps_its_figures_its_signer_and_its_standing(site):
    for name, (state, figure) in PUBLICATIONS.items():
        reading = reading_of(zkp.check_result(f"{name}.result", EXPECTED[name]["id"], online=False))
        assert reading == EXPECTED[name]["reading"]
        assert str(figure) in reading["figures"]
        audit = zkp.check_result(f"{name}.result", EXPECTED[name]["id"], signers=EXPECTED["editor"])
        assert audit.method.version == 6 or name == "answer"
        assert (audit.standing and audit.standing.state) == state
        assert (audit.verdict == "confirmed") == (state in (None, "current"))


def test_its_author_adds_an_edition_that_the_first_link_leads_to(site, capsys):
    with party("author"), without_page():
        zkp.adopt_signatures("pay.signed")  # The fixture has the signer's setup only there.
        zkp.publish_notebook("pay.ipynb", edition="From a later release", accept_warnings=True)
    assert run(["check", EXPECTED["first"]["link"], "--signer", EXPECTED["editor"], "--json"]) == 0
    checked = json.loads(capsys.readouterr().out)
    assert (checked["verdict"], checked["edition"]["number"]) == ("confirmed", 3)
    assert any("data-explore=" in page.read_text("utf-8") for page in Path("host").rglob("index.html"))


def test_a_backup_a_request_and_its_reply_still_open(files):
    with party("new laptop"):
        zkp.restore_backup("backup.age", passphrase="made up for a fixture")
        assert str(required_signer().key) == zkp.check_result("file.result").method._author_key
        zkp.adopt_signatures("pay.signed")
    with party("editor"):
        assert zkp.inspect_request("pay.request")
        Path("again").mkdir()
        zkp.write_signer_list("again")
    assert json.loads(Path("again", LIST_PATH).read_bytes()) == json.loads(FILES[f"editor site/{LIST_PATH}"])
