"""An author who holds the data publishes a notebook in one action."""

import re
import shutil
from contextlib import closing, nullcontext
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.proving.bundled_bases import unpack_wheel_with_bases
from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from tests.stories.register.conftest import TOKEN, member_of, running_node
from tests.stories.results.conftest import members_of, party
from tests.stories.results.powers_of_two import write_ptau
from tests.stories.results.publication_helpers import TWICE_THE_GENERATOR
from zkp_nb import cli, srs
from zkp_nb.errors import MethodError, SetupError, TableError
from zkp_nb.notebook import session
from zkp_nb.proving import LocalProver
from zkp_nb.proving.public_setup import install_public
from zkp_nb.signing.author import default_author, ensure_key
from zkp_nb.stories.publication.asking import Console, publish_after_asking
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.preview import preview_content, write_preview
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.publication.request import PublishRequest
from zkp_nb.verification.public_ceremonies import POINTS, PSE
from zkp_nb.verification.shown_text import figure_texts
from zkp_nb.views.markup import to_html

CELLS = [
    READ,
    "staff.head()",
    "print('Women:', staff[staff.sex == 'F'].pay.sum())",
    "staff.groupby('name').pay.sum().nlargest(3)",
    "print(staff.pay.max())",
    "print(staff.age.sum())",
]
STAFF = staff_table()
FIGURES = [str(STAFF[STAFF.sex == "F"].pay.sum()), str(STAFF.pay.max())]


@pytest.fixture(scope="module")
def publication(tmp_path_factory):
    notebook = run_notebook(tmp_path_factory.mktemp("author"), CELLS)
    edit_cells(notebook, {6: "print(staff.age.sum() + 1)"})
    return prepare(notebook)


@pytest.fixture(autouse=True)
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PTAU_MIRROR", str(tmp_path))
    with party("author"):
        yield


def ask(publication, confirm):
    said = []
    console = Console(said.append, confirm, nullcontext)
    return publish_after_asking(publication, PublishRequest(out=Path("pay")), console), said


@pytest.mark.slow("methods")
def test_the_preview_is_the_readers_page_with_each_warning_at_its_result(publication):
    page = write_preview(publication, Path("preview")).read_text("utf-8")
    article = page.partition('<section class="zkp-preview"')[2].partition("</section>")[0]
    assert re.findall(r'<mark class="zkp-figure"[^>]*>([^<]*)', article) == FIGURES
    first, second = article.split(FIGURES[1], 1)
    assert "zkp-warning" not in first
    assert "zkp-warning" in second
    assert "It is not published" in second
    assert "<input" not in page
    assert not any(name in page for name in STAFF.name)
    assert "has 80 rows" in page.partition("The file also holds")[2]

    dialog = to_html(preview_content(publication, without=["cell_2"]))
    switches = re.findall(r'data-results="([^"]*)"[^>]*?( checked)?(?:="")?>', dialog)
    assert switches == [("cell_2", ""), ("cell_3", " checked"), ("cell_5", " checked")]


def test_only_the_reviewed_figures_reach_a_reader(publication):
    answers = iter([True, True, False])  # to publishing, to its warning, and to the download
    published, said = ask(publication, lambda _: next(answers))
    assert "  - These texts in the steps: 'F'." in said
    assert published.is_draft
    assert published.page.is_file()
    assert {path.name for path in publication.notebook.parent.iterdir()} == {"pay.ipynb", "staff.csv"}
    with party("reader"):
        checked = zkp.check_result(published.result, published.method.agreement_id)
        assert "If an author published alone" in str(zkp.check_result(published.result))
    assert checked.method.author_vouches
    assert "draft" in checked.summary.lower()
    assert checked.to_json()["draft"]
    assert [*figure_texts(checked._shown)] == FIGURES
    content = b"".join(members_of(published.result).values())
    assert b"Person " not in content
    assert str(publication.notebook.parent).encode() not in content


def test_readers_learn_of_the_accepted_findings_on_a_file(tmp_path):
    pd.DataFrame({"sex": ["F", "M"] * 30 + ["f "], "pay": range(61)}).to_csv("staff.csv", index=False)
    published = publish(prepare(run_notebook(tmp_path, CELLS[:3])))
    (statement,) = zkp.check_result(published.result, published.method.agreement_id).handovers.values()
    assert [finding.column for finding in statement.accepted] == ["sex"]


def test_a_warning_needs_the_authors_word(publication):
    assert [finding.name for finding in publication.review.findings] == ["extreme:cell_5"]
    assert ask(publication, lambda _: False)[0] is None
    with pytest.raises(MethodError, match="Add --yes"):
        ask(publication, None)
    assert not Path("pay.result").exists()


@pytest.mark.slow("methods")
def test_an_inference_needs_consent_like_any_warning(tmp_path):
    pay = [10**5 if row == 7 else 30_000 + row for row in range(60)]
    pd.DataFrame({"team": ["a", "b"] * 30, "ill": [1, 1, 1, 0] * 15, "pay": pay}).to_csv(
        "staff.csv", index=False
    )
    cells = ["staff.groupby('team').ill.mean()", "staff.pay.sum()", "staff.pay.clip(upper=50_000).sum()"]
    publication = prepare(run_notebook(tmp_path, [READ, *cells]), is_attended=False)
    with pytest.raises(MethodError, match="nobody has accepted"):
        ask(publication, None)
    assert ask(publication, lambda question: question == "Publish it?")[0] is None
    published, said = ask(publication, lambda question: question.startswith("Publish"))
    assert any(line.startswith("! `cell_2` has a rate") for line in said)
    assert any("`cell_4` has a figure that differs" in line for line in said)
    assert list(published.method.outputs) == ["cell_2", "cell_3"]


def test_data_that_changed_after_the_review_are_refused(publication):
    file = publication.notebook.with_name("staff.csv")
    shutil.copy(file, "kept.csv")
    STAFF.head(2).to_csv(file, index=False)
    try:
        with pytest.raises(TableError, match="has changed since"):
            publish(publication, out=Path("pay"))
    finally:
        shutil.copy("kept.csv", file)


def test_a_name_in_a_filter_is_a_warning(tmp_path):
    notebook = run_notebook(tmp_path, [READ, "print(staff[staff.name != 'Person 7'].pay.sum())"])
    assert (
        "The public steps name 'Person 7', from the column `name` of `staff`." in prepare(notebook).warnings
    )


def test_only_a_rare_value_of_free_text_is_a_warning(tmp_path):
    notes = ["no match"] * 20 + [f"note {row}" for row in range(20, len(STAFF))]
    STAFF.assign(note=notes).to_csv(tmp_path / "staff.csv", index=False)
    notebook = run_notebook(
        tmp_path, [READ, "print(staff[~staff.note.isin(['no match', 'note 30'])].pay.sum())"]
    )
    assert prepare(notebook).warnings == [
        "The public steps name 'note 30', from the column `note` of `staff`."
    ]


def test_data_that_change_during_the_review_are_refused(tmp_path):
    notebook = run_notebook(tmp_path, CELLS[:3])
    with pytest.raises(TableError, match="was changed while"):
        prepare(notebook, progress=lambda *_: Path("staff.csv").touch())


def test_a_missing_public_setup_is_not_replaced_by_a_draft(publication):
    with pytest.raises(SetupError, match="or publish a draft"):
        publish(publication, setup="public", out=Path("pay"))
    assert not Path("pay.result").exists()


@pytest.mark.slow("methods")
def test_with_the_public_setup_the_result_is_no_draft(publication, tmp_path, monkeypatch):
    """The genuine file is too large to keep, so one of its size stands in, with its point on the list."""
    write_ptau(tmp_path / "ppot_0080_16.ptau", 16)
    monkeypatch.setitem(POINTS, TWICE_THE_GENERATOR, PSE)
    published, _ = ask(publication, lambda _: True)
    assert replace(publication).download_bytes == 0
    prover = CountingProver()
    with srs.using(install_public(publication.setup_rows, None, None, None).srs_id):
        prover.srs()
    publish(with_prover(publication, prover), setup="public", out=Path("custom"))
    assert prover.proofs > 0
    with party("reader"):
        checked = zkp.check_result(published.result, published.method.agreement_id)
    assert checked.method.setup.is_public
    assert checked.ok
    assert "draft" not in checked.summary.lower()
    assert "vouches" in checked.summary
    assert [*figure_texts(checked._shown)] == FIGURES


@pytest.mark.slow("methods")
def test_the_bases_of_a_wheel_are_the_default_and_give_no_draft(publication, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    monkeypatch.setitem(POINTS, TWICE_THE_GENERATOR, PSE)
    write_ptau(tmp_path / "powers.ptau", 16)
    bases = unpack_wheel_with_bases(tmp_path / "powers.ptau", tmp_path / "site")
    monkeypatch.setattr("zkp_nb.proving.public_setup.BUNDLED_BASES", bases)
    questions = []
    published, _ = ask(replace(publication), lambda question: questions.append(question) or True)
    assert set(questions) == {"Publish it?", "Publish in spite of this?"}
    with party("reader"):
        checked = zkp.check_result(published.result, published.method.agreement_id)
    assert checked.verdict == "confirmed"


class CountingProver(LocalProver):
    proofs = 0

    def prove(self, task, progress=None):
        self.proofs += 1
        return super().prove(task, progress)


def with_prover(publication, prover):
    with closing(session):
        zkp.set_prover(prover)
        return replace(publication, connection=session.open_connection())


@pytest.mark.slow("methods")
def test_the_author_is_told_if_a_custom_prover_cannot_be_used(publication):
    prover = CountingProver()
    published = publish(with_prover(publication, prover), out=Path("pay"))
    assert prover.proofs == 0
    assert "prover has another trusted setup" in " ".join(published.lines())


@pytest.mark.slow("methods")
def test_a_fault_in_one_column_of_a_file_costs_only_its_results(tmp_path):
    STAFF.assign(bonus=["#N/A", *range(79)]).to_excel("staff.xlsx", index=False, engine="openpyxl")
    read = "import pandas as pd\nstaff = pd.read_excel('staff.xlsx', engine='openpyxl')"
    publication = prepare(run_notebook(tmp_path, [read, CELLS[2], "print(staff.bonus.sum())"]))
    kept, refused = publication.marked.marks
    assert (kept.state, refused.state) == ("confirmable", "unconfirmed")
    assert "has an error such as #N/A" in refused.detail
    published = publish(publication)
    checked = zkp.check_result(published.result, published.method.agreement_id)
    assert [*figure_texts(checked._shown)] == FIGURES[:1]


@pytest.mark.slow("methods")
def test_the_cluster_of_the_session_proves_under_the_setup_of_the_result(publication):
    from dask.distributed import Client

    with (
        Client(processes=False, dashboard_address="127.0.0.1:0") as client,
        closing(session),
        patch.object(zkp.Distributed, "prove", autospec=True, side_effect=zkp.Distributed.prove) as prove,
    ):
        zkp.set_prover(zkp.Distributed(client)).commit(STAFF, "under_another_setup")
        prove.reset_mock()
        published = publish(replace(publication, connection=session.open_connection()), out=Path("pay"))
        assert {call.args[0].client for call in prove.call_args_list} == {client}
        assert client.status == "running"
    checked = zkp.check_result(published.result, published.method.agreement_id)
    assert [*figure_texts(checked._shown)] == FIGURES


@pytest.mark.slow("methods")
def test_the_command_publishes_two_sheets_and_a_file(tmp_path, capsys):
    with pd.ExcelWriter("book.xlsx") as book:
        STAFF.head(30).to_excel(book, sheet_name="old", index=False)
        STAFF.tail(50).to_excel(book, sheet_name="new", index=False)
    sheets = [
        f"print(pd.read_excel('book.xlsx', '{name}', engine='openpyxl').age.sum())" for name in ("old", "new")
    ]
    run_notebook(tmp_path, [READ, "print(len(staff))", *sheets])
    assert cli.run(["publish", "pay.ipynb", "--by", "Müller & Söhne"]) == 0
    said = capsys.readouterr().out
    assert said.index("This becomes public") < said.index("Wrote pay.result")
    checked = zkp.check_result("pay.result", re.search(r"agreed-[a-z0-9-]+", said)[0])
    assert [*map(int, figure_texts(checked._shown))] == [80, STAFF.age[:30].sum(), STAFF.age[30:].sum()]


@pytest.mark.slow("methods")
def test_a_proposal_goes_through_the_four_steps(tmp_path):
    run_notebook(tmp_path, CELLS[:3])
    assert cli.run(["publish", "pay.ipynb", "--propose"]) == 0
    with party("custodian"):
        key = zkp.create_key("payroll@example.org")
    with party("reader"):
        agreement = zkp.agree("pay.method", by="Union", custodians=key)
    with party("custodian"):
        handover = zkp.make_handover("staff.csv", agreement, on_findings="publish")
    checked = zkp.check_result(zkp.prove_result(handover), agreement.id)
    assert checked.status == "confirmed"
    assert not checked.method.author_vouches
    assert [*figure_texts(checked._shown)] == FIGURES[:1]


@pytest.mark.slow("server")
def test_a_connected_author_gets_a_link_and_can_withdraw(tmp_path):
    notebook = run_notebook(tmp_path, CELLS[:3])
    with running_node(tmp_path / "node") as server:
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        with closing(zkp.Project.connect(server.url, TOKEN, prover="remote")) as project:
            published = publish(prepare(notebook, connection=project._connection))
            assert "prove" in {job.task for job in project._prover.jobs()}
        assert server.anyone.get(published.link).status_code == 200
        agreed = published.method.agreement_id
        assert zkp.check_result(published.result, agreed).standing.state == "current"
        (command,) = (line.partition("run: zkp ")[2] for line in published.lines() if "--withdraw" in line)
        with member_of(server, "author"):
            assert cli.run(command.split()) == 0
        assert zkp.check_result(published.result, agreed).standing.state == "withdrawn"


def test_the_name_that_a_key_was_created_for_is_offered_again(tmp_path, monkeypatch):
    monkeypatch.delenv("ZKP_NB_SIGNING_KEY", raising=False)
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "new author"))
    assert ensure_key("Vallée Post desk").startswith("Vallee-Post-desk+")
    ensure_key("A pen name")
    assert default_author() == "Vallée Post desk"
