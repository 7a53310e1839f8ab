"""0.5.0 read a file that is not UTF-8 as Windows-1252. What it stored still opens, and no new file is read so.

The archive holds what `zkp handover staff.csv` and `zkp method make uk-gender-pay-gap` wrote in that release.
"""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from zkp_nb.cli import run
from zkp_nb.errors import TableError
from zkp_nb.table.recorded.libraries import read_source
from zkp_nb.verification.standard.recognition import recognise

FILES = fixtures.archived(Path(__file__).with_name("methods") / "windows-1252.tar.xz")


@pytest.fixture(autouse=True)
def _in_released_folder(released_setup, tmp_path, monkeypatch):
    monkeypatch.chdir(fixtures.unpack(FILES, tmp_path))
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))


def test_a_stored_handover_and_its_opening_keep_the_guess(capsys):
    assert (
        run(
            [
                "verify",
                "--allow",
                "draft",
                "staff.signed.zkp",
                "--table",
                "staff.csv",
                "--opening",
                "staff.signed.opening",
            ]
        )
        == 0
    )
    assert run(["adopt", "staff.csv", "--custodian", Path("custodian.txt").read_text()]) == 0
    assert run(["commit", "staff.csv"]) != 0
    assert "Save it as UTF-8, or name its encoding like this: --encoding" in capsys.readouterr().err


def test_only_a_released_agreement_guesses():
    def names(method, encoding):
        path = Path("pay.csv")
        path.write_bytes("Name,Sex,Status,Rate,Bonus\nZoë,F,Full,12,0\n".encode(encoding))
        source = method.sources["payroll"]
        return [*read_source(source.reading, path, source.columns)["Name"]]

    released = zkp.Method.read("uk-gender-pay-gap.method")
    assert names(released, "cp1252") == ["Zoë"]
    settings = recognise(released).to_json()["settings"]
    assert zkp.make_method("uk-gender-pay-gap", settings | {"edition": 2}).id == released.id

    new = zkp.make_method("uk-gender-pay-gap", settings)
    assert recognise(new).to_json()["settings"]["encoding"] == "utf-8"
    assert names(new, "utf-8-sig") == ["Zoë"]
    with pytest.raises(TableError, match=r"Save it as CSV in UTF-8, or .* encoding=cp1252"):
        names(new, "cp1252")
