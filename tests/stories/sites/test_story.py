"""A story's first link tells the truth at each stage, although only plain files stand behind it."""

import base64
import json
import shutil
from pathlib import Path
from types import SimpleNamespace
from zipfile import ZipFile

import pytest

import zkp_nb as zkp
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.results.conftest import party
from tests.stories.sites.conftest import REASON, STAFF, files_of, go_back, older_pay
from tests.stories.sites.story_helpers import SITE, check, page_of, withdraw
from zkp_nb import cli
from zkp_nb.errors import LedgerError, MethodError
from zkp_nb.formats.history import History
from zkp_nb.stories.publication.earlier import uncompared_editions
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.sites.choice import SiteRequest, chosen_site, parse_address
from zkp_nb.stories.sites.log import site_signer
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.register.standing import ask_ledger


@pytest.mark.slow("methods")
def test_the_first_link_leads_to_the_correction(story, capsys):
    assert story.second.link == story.first.link
    assert cli.run(["check", "--allow", "draft", story.first.link, "--json"]) == 0
    checked = json.loads(capsys.readouterr().out)
    assert (checked["verdict"], checked["edition"]["number"]) == ("draft", 2)
    assert not checked["edition"]["changes"]["same_steps"]
    said = check(story.first.link, capsys)[1]
    assert f"dated {checked['ledger']['history']['time'][:10]}" in said
    assert "which is only the author's word" in said
    assert "log shows" not in said

    page = page_of(story.first)
    assert older_pay(50) in page
    assert older_pay(40) not in page
    assert "The &lt;b&gt;age limit&lt;/b&gt; was wrong" in page
    assert f'href="../{story.answer.method.reference}/' in page
    assert '<meta property="og:description" content="Pay by &quot;age&quot; &amp; more.">' in page
    assert len(page.encode()) < 300_000
    assert story.first.method.reference in page_of(story.second)
    assert f"{STAFF[STAFF.age >= 40].pay.mean():.2f}"[:-1] in page_of(story.answer)
    assert (SITE / "register/index.html").read_text().count("Who earns most") == 1

    saved = zkp.check_result("first.result", story.first.id)
    assert (saved.status, saved.standing.state) == ("unconfirmed", "superseded")
    assert len(list(story.second.lines())) <= 6 + len(story.second.notes)


def test_a_reader_is_told_in_words_that_earlier_figures_are_gone(story, capsys):
    for result in (SITE / "register" / story.first.method.reference).glob("*.result"):
        result.unlink()
    said = check(story.first.link, capsys)[1]
    assert "off the register's public pages" in said
    assert "HTTP status" not in said


@pytest.mark.slow("methods")
def test_an_answer_stands_while_the_newest_edition_has_its_data(story, capsys):
    assert check(story.answer.link, capsys)[0] == 0
    with party("author"), without_page():
        assert prepare(Path("pay.ipynb")).answer_warnings() == []
        try:
            STAFF.iloc[1:].to_csv("staff.csv", index=False)
            notebook = run_notebook(Path.cwd(), [READ, "print(len(staff))"])
            publication = prepare(notebook)
            assert "it takes down the answer `And the mean?`" in " ".join(publication.lines())
            publish(publication, edition=EditionRequest("One has left", earlier_figures="keep"))
        finally:
            for file in filter(Path.is_file, (story.base / "corrected").iterdir()):
                shutil.copy(file, file.name)
    status, said = check(story.answer.link, capsys)
    assert status == 1
    assert "about an article that is not current" in said
    assert "is about an article that is not current" in page_of(story.answer)


def test_a_withdrawal_deletes_all_figures_and_nothing_else(story, capsys):
    said = withdraw()
    assert "with 1 earlier edition and 1 answer, is withdrawn" in said
    assert "the history of the site's host may keep the rest" in said
    files = files_of(SITE)
    assert files["about.html"] == b"The newsroom's own page"
    assert not [name for name in files if name.endswith(".result")]
    assert not [name for name in files if older_pay(50).encode() in files[name]]
    assert "The source was wrong" in page_of(story.first)
    status, said = check(story.first.link, capsys)
    assert status == 1
    assert "The source was wrong" in said
    assert zkp.check_result("pay.result", story.second.id).standing.state == "withdrawn"
    assert "was already withdrawn" in withdraw("Again")
    assert files_of(SITE) == files


@pytest.mark.slow("methods")
def test_a_stale_copy_is_told_from_a_rewritten_folder(story, capsys):
    assert check(story.first.link, capsys)[0] == 0
    go_back(story, "published", "host")
    status, said = check(story.first.link, capsys)
    assert status == 1
    assert "serves a stale copy" in said
    assert REASON in said
    assert "rewritten" not in said

    # The author denies the correction with a history of a later date.
    path = SITE / "register" / story.first.method.reference / "history"
    with party("author"):
        denial = History.parse(path.read_bytes()).model_copy(update={"time": "2999-01-01T00:00:00Z"})
        path.write_bytes(denial.signed_by(site_signer(story.address)).canonical())
    assert "folder was rewritten" in check(story.first.link, capsys)[1]

    # The author returns to the old folder, and gives the story another past.
    go_back(story, "published", "host", "author", "author project")
    withdraw()
    assert "folder was rewritten" in check(story.first.link, capsys)[1]
    assert zkp.check_result("first.result", story.first.id).status == "failed"


def test_a_stale_copy_does_not_bring_a_withdrawn_story_back(story, capsys):
    withdraw()
    assert check(story.first.link, capsys)[0] == 1
    go_back(story, "published", "host")
    status, said = check(story.first.link, capsys)
    assert status == 1
    assert "serves a stale copy" in said
    assert "The source was wrong" in said


def test_an_upload_in_progress_fails_no_honest_edition(story, capsys):
    name = Path("host/news/register", story.first.method.reference, "history")
    shutil.copy(story.base / "published" / name, name)
    status, said = check(story.first.link, capsys)
    assert status == 0
    assert "serves a stale copy of its history" in said


def test_a_listing_leaves_no_box_and_is_counted(story):
    page = page_of(story.first).partition('id="preview"')[2]
    assert "Withheld" not in page
    assert "no mark for 1 withheld listing" in page


def test_only_a_method_that_names_a_site_accepts_a_history_without_a_challenge(story):
    method = story.first.method
    assert ask_ledger(method, None).challenge == ""
    history = (SITE / "register" / method.reference / "history").read_bytes()
    ledger = method.ledger.model_copy(update={"is_static": False})
    on_server = SimpleNamespace(ledger=ledger, reference=method.reference, _site="")
    with pytest.raises(LedgerError, match="another question"):
        ask_ledger(on_server, lambda *_: (200, history))
    with pytest.raises(MethodError, match="field of version 6"):
        type(method).model_validate(vars(method) | {"version": 5}, extra="ignore")


@pytest.mark.slow("methods")
def test_an_old_project_takes_the_newer_entries_over_and_warns(story):
    withdraw()
    withdrawn = files_of(SITE)
    go_back(story, "published", "author", "author project")
    assert "was already withdrawn" in withdraw("From an old backup")
    assert files_of(SITE) == withdrawn
    with party("author"):
        project = Path("author project").absolute()
        site = chosen_site(SiteRequest(), Path("pay.ipynb"), project)
        (warning,) = uncompared_editions(Path("pay.ipynb"), Registers(project, site), None)
    assert "cannot be compared with 2 earlier publications" in warning


def test_an_older_a_forked_or_anothers_folder_is_refused(story):
    go_back(story, "published", "host")
    before = files_of(SITE)
    with pytest.raises(LedgerError, match="is an older copy"):
        withdraw()
    assert files_of(SITE) == before

    go_back(story, "published", "author", "author project")
    withdraw()
    go_back(story, "corrected", "host")
    with pytest.raises(LedgerError, match="contradicts what you have published"):
        withdraw()

    with party("stranger"):
        zkp.create_key("Valley-Post")
        with pytest.raises(LedgerError, match="Another key than yours"):
            zkp.withdraw_story(story.first.link, "Mine", site=SITE)

    go_back(story, "corrected")
    log = SITE / "register/log.json"
    log.write_text(log.read_text().replace("Valley Post", "Other Post"))
    with pytest.raises(LedgerError, match="was edited"):
        withdraw()


@pytest.mark.slow("methods")
def test_a_moved_site_is_named_once(story):
    shutil.move(SITE, "moved")
    with pytest.raises(LedgerError, match="--site FOLDER"):
        withdraw()
    with party("author"):
        assert cli.run(["publish", "pay.ipynb", "--withdraw", "Wrong", "--site", "moved"]) == 0
    assert "was already withdrawn" in withdraw()
    assert not list(Path("moved").rglob("*.result"))


def test_the_folder_holds_no_secret_and_no_cell_value(story):
    project = Path("author project")
    secrets = [Path("author/signing.key").read_text().strip().split("+", 4)[4]]
    secrets += [Opening.read(path).seed for path in project.rglob("*.opening")]
    assert len(secrets) > 1
    planted = [text.encode() for text in (*secrets, "Planted-", "planted-cell-value", str(story.base))]
    planted += [bytes.fromhex(seed) for seed in secrets[1:]] + [base64.b64decode(secrets[0])[1:]]
    contents = files_of(SITE)
    for name in [name for name in contents if name.endswith(".result")]:
        with ZipFile(SITE / name) as result:
            contents |= {f"{name}/{member}": result.read(member) for member in result.namelist()}
    assert [name for name, content in contents.items() if any(text in content for text in planted)] == []
    texts = [content for name, content in contents.items() if name.endswith((".html", ".csv"))]
    assert not [pay for pay in STAFF.pay.head() if any(f">{pay}<".encode() in text for text in texts)]


@pytest.mark.parametrize(
    ("typed", "address"),
    [
        (" HTTPS://Example.org/My-stories/ ", "https://example.org/My-stories"),
        ("https://example.org/news/index.html", "https://example.org/news"),
        ("http://localhost:8000", "http://localhost:8000"),
    ],
)
def test_an_address_is_read_as_people_copy_it(typed, address):
    assert parse_address(typed) == address


@pytest.mark.parametrize(
    "typed",
    [
        "example.org",
        "http://example.org",
        "https://a.org/x y",
        "https://a.org/?q",
        "https://u:p@a.org",
        "https://a.org/..",
    ],
)
def test_an_address_that_no_reader_could_ask_is_refused(typed):
    with pytest.raises(MethodError, match="address"):
        parse_address(typed)


@pytest.mark.parametrize("typed", ["example.org/stories", "www.example.org", "ftp://example.org"])
def test_an_address_without_https_is_refused_for_that(typed):
    with pytest.raises(MethodError, match="does not begin with https://"):
        parse_address(typed)


def test_a_link_without_https_is_not_taken_for_a_missing_file(capsys):
    assert cli.run(["check", f"news.invalid/stories/register/{'a' * 40}/"]) == 2
    assert "does not begin with https://" in capsys.readouterr().err
