"""What an honest author, signer and reader get."""

import csv
import json
import os
import shutil
import subprocess
import sys
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from select import select

import pytest

import zkp_nb as zkp
from tests.signing.conftest import CELLS, STATEMENT, check, failures_of, have_signed, publish, without_page
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.results.conftest import members_of, party
from tests.stories.results.powers_of_two import write_ptau
from tests.stories.results.publication_helpers import TWICE_THE_GENERATOR
from tests.stories.sites.conftest import hosting
from zkp_nb import cli
from zkp_nb.ledger.keys import own_signer
from zkp_nb.stories.publication.asking import Console, publish_after_asking
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.request import read_request
from zkp_nb.stories.sites.choice import site_request
from zkp_nb.verification.public_ceremonies import POINTS, PSE


def run(capsys, *arguments):
    code = cli.run([*map(str, arguments)])
    printed = capsys.readouterr()
    return code, printed.out + printed.err


def test_the_verdict_names_whom_the_reader_must_trust(story):
    audit = check(story.published, story.editor)
    assert audit.status == "confirmed"
    assert not audit.is_draft
    assert "`editor@example.org` signed the data behind the result." in audit.summary
    signed = audit.to_json()["signed"]
    assert signed["signed_results"] == ["cell_2"]
    assert signed["setup_maker"] == "editor@example.org"
    (signature,) = signed["signatures"]
    assert signature["counts"]
    assert signature["statement"]["text"] == STATEMENT
    assert (story.published.method.organisation, story.published.method.period) == ("Acme", "2026")


def test_a_reader_who_knows_no_signer_gets_a_draft_and_asks_no_site(story, site):
    with party("editor"):
        zkp.sign_request("pay.request", STATEMENT, domain=site.domain)
        zkp.write_signer_list(site.root)
    zkp.adopt_signatures("pay.signed")
    published = publish(story.publication)
    assert check(published).to_json()["verdict"] == "draft"
    assert check(published, site.domain, online=False).status == "unconfirmed"
    assert site.requests == []
    audit = check(published, site.domain)
    assert f"`{site.domain}` signed the data" in audit.summary
    assert site.requests == ["/.well-known/zkp-signers.json"]
    site.status = 404
    assert "serves no list of signers" in failures_of(check(published, site.domain))


def test_the_terminal_and_a_policy(story, capsys):
    lines = list(story.published.lines())
    assert len(lines) <= 6
    assert story.published.id in " ".join(lines)
    arguments = ("check", story.published.result, "--method", story.published.id)
    with party("reader"):
        code, printed = run(capsys, *arguments, "--signer", story.editor)
        assert code == 0
        assert STATEMENT in printed
        assert "A signer vouches for a table, and not for the story" in printed
        assert run(capsys, *arguments, "--signer", story.author)[0] == 1
        assert "key or their web domain" in run(capsys, *arguments, "--signer", "editor@example.org")[1]
        Path("policy.toml").write_text(f'[trust]\ndataset_signers = ["{story.editor}"]\n')
        code, printed = run(capsys, *arguments, "--policy", "policy.toml", "--json")
    assert json.loads(printed)["verdict"] == "confirmed"


def test_the_signer_sees_and_saves_what_they_sign(story, capsys):
    Path("pay.signed").unlink()
    with party("editor"):
        code, printed = run(capsys, "sign", "pay.request", "--save", "values")
        assert code == 0
        assert "`staff` has 80 rows and 6 columns." in printed
        assert "read_csv" in printed
        assert "now or later" in printed
        assert run(capsys, "sign", "pay.request", "--statement", STATEMENT)[0] == 1
    assert not Path("pay.signed").exists()
    with Path("values/staff.values.csv").open(newline="") as file:
        assert list(csv.DictReader(file)) == staff_table().astype(str).to_dict("records")
    with pytest.raises(zkp.ZkpError, match="own signature adds nothing"):
        zkp.sign_request("pay.request", STATEMENT)


@pytest.mark.parametrize(("organisation", "name"), [("", "Acme"), ("The Courier", "The Courier")])
def test_the_author_is_told_the_name_that_readers_get(story, organisation, name):
    said = []
    request = read_request({"by": "Data desk", "organisation": organisation})
    publish_after_asking(story.publication, request, Console(said.append, lambda _: False, nullcontext))
    (sentence,) = (line for line in said if line.startswith("Readers are told that"))
    assert sentence.startswith(f"Readers are told that {name} published it.")
    assert "they do not get the one from --by" in sentence


def test_requests_replies_and_results_stay_private(story):
    with party("editor"):
        to = zkp.encryption_key()
    request = zkp.request_signature("pay.ipynb", to=to, out="secret")
    assert b"Person 7" not in request.path.read_bytes()
    with party("stranger"):
        zkp.encryption_key()
        for read, file in ((zkp.inspect_request, request), (zkp.adopt_signatures, "pay.signed")):
            with pytest.raises(zkp.ZkpError, match="encrypted"):
                read(file)
    with party("editor"):
        assert list(zkp.inspect_request(request).tables) == ["staff"]
    kept = [path.read_bytes() for path in Path("editor").rglob("*") if path.is_file()]
    assert not any(
        b"Person 7" in content for content in (*kept, *members_of(story.published.result).values())
    )


@pytest.mark.slow("workflows")
def test_a_later_story_carries_the_signature_and_prepared_data_do_not(story):
    cells = [
        READ,
        "print(staff[staff.age > 30].groupby('desk').pay.mean())",
        "import zlib\nscored = staff.assign(score=[zlib.crc32(name.encode()) % 7 for name in staff.name])",
        "print(scored.score.sum())",
    ]
    with without_page():
        published = zkp.publish_notebook(run_notebook(Path.cwd(), cells), accept_warnings=True)
    audit = check(published, story.editor)
    assert (audit.status, [reservation.name for reservation in audit.reservations]) == (
        "unconfirmed",
        ["prepared-data"],
    )
    assert "signed the data behind 1 of 2 results. The author vouches for the rest." in audit.summary
    assert audit.to_json()["signed"]["signed_results"] == ["cell_2"]


@pytest.mark.slow("methods")
def test_the_preview_says_why_a_signature_is_lost(story):
    def sentences(publication, setup=None):
        return " ".join(publication.signature_sentences(setup))

    assert all(
        part in sentences(story.publication) for part in ("editor@example.org", "Acme", "2026", STATEMENT)
    )
    assert "which you did not choose" in sentences(story.publication, "public")
    assert "is smaller" in sentences(replace(story.publication, setup_rows=100_000))
    staff_table().head(70).to_csv("staff.csv", index=False)
    changed = prepare(run_notebook(Path.cwd(), CELLS))
    assert "differ from those that `editor@example.org` signed" in sentences(changed)
    assert "No signer whom you gave" in failures_of(check(publish(changed), story.editor))


@pytest.mark.slow("methods")
def test_under_the_public_setup_a_dataset_keeps_its_id_and_takes_two_signers(story, tmp_path, monkeypatch):
    """The genuine file is too large to keep, so one of its size stands in, with its point on the list."""
    shutil.rmtree("author project")
    write_ptau(tmp_path / "ppot_0080_16.ptau", 16)
    monkeypatch.setitem(POINTS, TWICE_THE_GENERATOR, PSE)
    monkeypatch.setenv("ZKP_NB_PTAU_MIRROR", str(tmp_path))
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    unsigned = publish(story.publication, "unsigned", setup="public")
    with party("auditor"):
        auditor = zkp.create_key("auditor@example.org")
    for signer in ("editor", "auditor"):
        reply = have_signed(story.publication, signer, setup="public")
        assert reply.path.stat().st_size < 100_000
    published = publish(story.publication)
    assert published.method.sources["staff"].dataset == unsigned.method.sources["staff"].dataset
    assert "vouches" in check(published).summary
    assert not check(published).is_draft
    for key in (story.editor, auditor):
        assert "signed the data behind the result" in check(published, key).summary
    assert "No signer whom you gave" in failures_of(check(unsigned, auditor))


@pytest.mark.slow("methods")
def test_a_signer_withdraws_by_the_link_of_a_story(story):
    with hosting(Path("host").absolute()) as address:
        published = publish(
            prepare(Path("pay.ipynb"), site=site_request("host", address, no_site=False)), "linked"
        )
        with party("editor"):
            listing = zkp.write_signer_list(".", withdraw=published.link, reason="June was missing")
    assert story.statement.dataset in listing.read_text()


@pytest.mark.slow("methods")
def test_a_first_signature_offers_to_make_the_key(story):
    primary, secondary = os.openpty()
    command = [sys.executable, "-m", "zkp_nb", "sign", "pay.request", "--statement", STATEMENT]
    with party("new editor"):
        os.write(primary, "y\nZoë\nn\n".encode())
        with subprocess.Popen(command, stdin=secondary, stdout=secondary) as process:
            while process.poll() is None:
                if select([primary], [], [], 0.1)[0]:
                    os.read(primary, 65536)
        assert (process.returncode, own_signer().name) == (0, "Zoe")
    os.close(primary)
    os.close(secondary)
