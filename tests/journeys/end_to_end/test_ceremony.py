"""Setups that several people make together: who is convinced by a receipt, and who is not."""

from __future__ import annotations

import base64
import json
import os
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest

from zkp_nb import srs
from zkp_nb.cli import run
from zkp_nb.errors import SetupError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.proving import ceremony, claims
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.verification.auditing import audit
from zkp_nb.verification.trust import Contribution, Trust, trust_contribution
from zkp_nb.verification.verdict import verify
from zkp_nb.views.page import inside

pytestmark = pytest.mark.slow("workflows")

ROWS = 30_000


class World:
    """Ada lends, Bo audits, each with folders of their own; the setup is for small tables."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self._folder, self._patch = folder, patch
        self.file = folder / "loans.powers"
        self.be("ada")
        self.ada = ceremony.begin(self.file, "Ada, Lender Ltd", ROWS)
        self.be("bo")
        self.bo = ceremony.contribute(self.file, "Bo, Auditors")
        self.be("ada")
        self.srs_id = ceremony.use(self.file)
        self.project = folder / "project"
        project = Project(self.project)
        loans = pd.DataFrame({"age": range(200), "state": ["CA", "NY"] * 100})
        project.commit(loans, "loans")
        self.receipt = project.prove(loans[loans.age >= 18], [claims.filter("age >= 18")], name="adults")
        with pytest.raises(SetupError, match="holds tables of 31,231 rows at most"):
            project.commit(pd.DataFrame({"x": range(70_000)}), "large")
        project.close()

    def be(self, who: str) -> None:
        """Works in the folders of one of them."""
        self._patch.setenv("ZKP_NB_CACHE", str(self._folder / who / "cache"))
        self._patch.setenv("ZKP_NB_DATA", str(self._folder / who / "data"))


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    with pytest.MonkeyPatch.context() as patch:
        yield World(tmp_path_factory.mktemp("ceremony"), patch)


@pytest.fixture
def world(made: World) -> World:
    """With nobody in particular at the keyboard."""
    made.be("a stranger")
    return made


def test_who_took_part_is_convinced(world: World) -> None:
    world.be("bo")
    verdict = verify(world.receipt.to_bytes(), verifier="both")
    assert verdict
    assert verdict.origin == "ceremony"
    assert "without you, nobody could forge" in next(
        each.detail for each in verdict.checks if each.name == "set-up"
    )
    assert "forge" not in str(verdict)


def test_a_stranger_is_not(world: World) -> None:
    verdict = verify(world.receipt.to_bytes())
    assert (verdict.valid, verdict.ok, verdict.origin) == (True, False, "strangers")
    assert "together they could forge" in str(verdict)


def test_whoever_trusts_one_of_them_is(world: World) -> None:
    world.be("a regulator")
    trust_contribution(world.bo.id, "the auditors")
    verdict = verify(world.receipt.to_bytes())
    assert verdict.origin == "ceremony"
    assert "made with the auditors, whom you trust" in str(verdict.checks[2].detail)
    with pytest.raises(SetupError, match="is not the id of a contribution"):
        trust_contribution(world.bo.id[:-1], "the auditors")


def test_whoever_trusts_one_of_them_is_convinced_by_the_page(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ZKP_NB_DATA", os.environ["ZKP_NB_DATA"])  # to be put back: the page sets it

    def said(contribution: str) -> str:
        files = [("a.zkp", SimpleNamespace(to_bytes=world.receipt.to_bytes))]
        return inside.check(files, [], json.dumps({"contribution": contribution})) + inside.proofs()

    assert "from a ceremony with somebody whom you know" in said(world.bo.id)
    assert "made by people whom you do not know" in said("")


def test_whoever_has_no_list_knows_nobody(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    """As where the home folder is /dev/null."""
    monkeypatch.setenv("ZKP_NB_DATA", str(world.file / "folder"))
    verdict = verify(world.receipt.to_bytes())
    assert (verdict.valid, verdict.ok, verdict.origin) == (True, False, "strangers")


def with_key(receipt: Receipt, key: bytes) -> ReceiptFile:
    content = receipt.file.model_dump(mode="json")
    content["verification_key"] = base64.b64encode(key).decode()
    return ReceiptFile.model_validate_json(json.dumps(content))


def test_a_key_does_not_choose_its_makers(world: World) -> None:
    """Without what it says of them, or with anything else, it is another setup's key."""
    world.be("bo")
    key = base64.b64decode(world.receipt.file.verification_key or "")
    points = 22 + 128 * 11
    flipped = key[:-1] + bytes([key[-1] ^ 1])
    for other in (key[:points], key.replace(b"Bo, Auditors", b"Eve, Auditor"), flipped):
        assert other != key
        verdict = verify(with_key(world.receipt, other))
        assert not verdict.valid
        assert "not that of the setup" in verdict.failure


def test_the_file_says_who_took_part(world: World, capsys: pytest.CaptureFixture[str]) -> None:
    expected = (Contribution("Ada, Lender Ltd", world.ada.id), Contribution("Bo, Auditors", world.bo.id))
    assert ceremony.contributions(world.file) == (31_231, expected)
    world.be("bo")
    assert run(["ceremony", "show", str(world.file)]) == 0
    shown = capsys.readouterr().out.splitlines()
    assert shown[2].endswith("Bo, Auditors  (you)")


def test_going_back_and_forth(world: World, capsys: pytest.CaptureFixture[str]) -> None:
    world.be("ada")
    assert srs.chosen() == world.srs_id
    assert run(["setup", "prepare"]) == 0
    assert "somebody whom you know" in capsys.readouterr().out
    assert run(["ceremony", "use", "dev"]) == 0
    assert srs.chosen() is None
    assert run(["ceremony", "use", str(world.file), "-q"]) == 0
    assert srs.chosen() == world.srs_id


def test_what_was_proven_before_stays_under_its_own_set_up(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    world.be("ada")
    monkeypatch.setenv("ZKP_NB_SETUP", "dev")
    project = Project(world.project)
    again = project.receipt(world.receipt.index)
    assert (again.verify().origin, project.origin_of_setup(world.srs_id)) == ("ceremony", "ceremony")
    project.close()


def test_nobody_else_is_written_over(world: World, tmp_path: Path) -> None:
    """Somebody contributes to the same file while one's own computer multiplies."""
    world.be("eve")
    file = tmp_path / "loans.powers"
    file.write_bytes(world.file.read_bytes())

    def write(done: int, total: int) -> None:
        file.write_text(str(done))

    with pytest.raises(SetupError, match="Somebody else wrote to"):
        ceremony.contribute(file, "Eve", progress=write)
    assert file.read_text().isdigit()


def test_one_person_may_contribute_twice() -> None:
    """Names and numbers of contributions are what a forger likes: nothing is said of how many people they are."""
    words = str(Trust("strangers", (Contribution("Ada", "1" * 64), Contribution("Bo", "2" * 64))))
    assert "2 contributions" in words
    assert "people" not in words


def test_what_cannot_be_done_is_said(
    world: World, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    damaged = tmp_path / "damaged"
    content = bytearray(world.file.read_bytes())
    content[5000] ^= 1
    damaged.write_bytes(content)
    for arguments, complaint in (
        (["begin", str(world.file), "--name", "Eve"], "is there already"),
        (["begin", str(tmp_path / "new"), "--name", "Eve", "--rows", "99999999"], "No setup holds tables"),
        (["begin", str(tmp_path / "new"), "--name", " ", "--rows", "9"], "name has 1 to 100 bytes"),
        (
            ["begin", str(tmp_path / "new"), "--name", "Eve", "--rows", "9", "--ptau", str(damaged)],
            "no powers of tau",
        ),
        (["contribute", str(damaged), "--name", "Eve"], "damaged"),
        (["use", str(tmp_path / "missing")], "There is no file"),
    ):
        assert run(["ceremony", *arguments]) == 1
        assert complaint in capsys.readouterr().err
    assert not (tmp_path / "new").exists()
    monkeypatch.setenv("ZKP_NB_SETUP", "0" * 64)
    with pytest.raises(SetupError, match="not installed"):
        srs.chosen()


def test_an_audit_passes_for_whoever_trusts_a_contributor(world: World) -> None:
    def passes(**trust: str) -> bool:
        return audit(world.receipt.to_bytes(), {"trust": trust}).ok

    assert [passes(), passes(contributions=world.bo.id), passes(setups=world.srs_id)] == [False, True, True]
    world.be("bo")
    assert world.receipt.verify().trusted
    assert [passes(), passes(setups="public"), passes(contributions="0" * 64)] == [True, False, False]


def test_receipts_are_redone_after_a_change_of_setup(
    world: World, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    world.be("ada")
    monkeypatch.chdir(tmp_path)
    loans = pd.DataFrame({"id": range(30), "age": range(10, 40), "rate": [each / 7 for each in range(30)]})
    loans.to_csv("loans.csv", index=False)
    loans[loans.age >= 18].to_csv("adults.csv", index=False)
    loans[loans.age < 18].to_csv("minors.csv", index=False)
    loans.assign(age=loans.age.clip(18, 30)).to_csv("capped.csv", index=False)
    assert run(["ceremony", "use", "dev"]) == 0
    assert run(["commit", "loans.csv", "--scale", "rate=2"]) == 0
    assert run(["prove", "adults.csv", "--from", "loans.csv", "--where", "age >= 18"]) == 0
    assert run(["prove", "adults.csv", "--claim", 'mean("rate")', "--claim", 'unique("id")']) == 0
    assert run(["prove", "minors.csv", "--from", "loans.csv", "--where", "age < 18"]) == 0
    assert run(["prove", "capped.csv", "--from", "loans.csv", "--claim", 'clip("age", 18, 30)']) == 0
    assert run(["audit", "."]) == 1
    capsys.readouterr()

    assert run(["ceremony", "use", str(world.file)]) == 0
    assert "`loans`, `adults`, `minors` and `capped` are under another setup" in capsys.readouterr().out
    assert run(["setup", "redo", "adults.csv", "loans.csv"]) == 1
    said = capsys.readouterr()
    assert said.err.count("the trusted setup has changed, so `loans` was committed again") == 1
    assert "Left, entry 5: `minors` is exactly" in said.out
    assert run(["setup", "redo", "adults.csv", "loans.csv", "minors.csv", "capped.csv"]) == 0
    old = {verify(each).sentence for each in Path().glob("*.zkp") if each.is_file()}
    assert {verify(each).sentence for each in Path("redone").iterdir()} == old
    assert run(["audit", "redone"]) == 0
    capsys.readouterr()
    assert run(["setup", "show"]) == 0
    shown = capsys.readouterr().out
    assert world.srs_id in shown
    assert "another setup" not in shown
