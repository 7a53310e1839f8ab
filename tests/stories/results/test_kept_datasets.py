"""The sources of a publication are datasets in the author's project."""

import shutil
from contextlib import chdir, closing
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from tests.stories.register.conftest import TOKEN, running_node
from tests.stories.results.conftest import party
from tests.stories.results.powers_of_two import write_ptau
from tests.strangers import stranger
from zkp_nb import cli, srs
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.proving import LocalProver
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.public_setup import install_public
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.verification.auditing.setups import check_setup
from zkp_nb.verification.public_ceremonies import POINTS, PSE
from zkp_nb.verification.shown_text import figure_texts
from zkp_nb.views.frontpage import data_and_method
from zkp_nb.views.graph import graph_of
from zkp_nb.views.markup import to_html

STAFF = staff_table()
TOTAL = "print(staff[staff.sex == 'F'].pay.sum())"
FIGURE = str(STAFF[STAFF.sex == "F"].pay.sum())


@pytest.fixture(scope="module")
def publication(tmp_path_factory):
    return prepare(run_notebook(tmp_path_factory.mktemp("notebook"), [READ, TOTAL]))


@pytest.fixture(autouse=True)
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with party("author"):
        yield


@pytest.fixture(scope="module")
def committed(tmp_path_factory):
    """A draft about a frame that was committed under another name, and is read with an option that needs a label."""
    folder = tmp_path_factory.mktemp("committed")
    with chdir(folder), party("author"):
        notebook = run_notebook(folder, [READ.replace("')", "', na_values=['?'])"), TOTAL])
        dataset = commit(pd.read_csv("staff.csv"), "df")
        publication = prepare(notebook, project=project_folder())
        preview = "\n".join(publication.lines("draft"))
        published = publish(publication)
    return SimpleNamespace(dataset=dataset, publication=publication, preview=preview, published=published)


def commit(frame, name, **options):
    with closing(zkp.Project.open()) as project:
        return project.commit(frame, name, **options)


def check(published):
    with party("reader"):
        checked = zkp.check_result(published.result, published.method.agreement_id, allow="draft")
    assert checked.status == "confirmed"
    return checked


def ids_in(published):
    return {statement.name: statement.dataset for statement in check(published).handovers.values()}


def sentence(publication, setup="draft"):
    (only,) = publication.dataset_sentences(setup)
    return only


def files_below(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.slow("methods")
def test_drafts_keep_the_setup_and_the_id(publication):
    assert sentence(publication) == "`staff` gets a new dataset id."
    assert not project_folder().exists()
    first = publish(publication, out=Path("first"))
    before = files_below(project_folder())
    assert f"keeps the dataset id {ids_in(first)['staff'][:12]}" in sentence(publication)
    assert "published in `pay`" in sentence(publication)
    assert "another trusted setup" in sentence(publication, "public")
    assert "A kept id links publications" in "\n".join(publication.lines())
    assert files_below(project_folder()) == before

    with patch.object(LocalProver, "commit", autospec=True, side_effect=LocalProver.commit) as commits:
        second = publish(publication, by="Another name", out=Path("second"))
    assert all(call.args[1].names != tuple(STAFF.columns) for call in commits.call_args_list)
    assert ids_in(second) == ids_in(first)
    assert second.method.setup == first.method.setup
    assert first.method.sources["staff"].dataset == ids_in(first)["staff"]
    assert len(check(second).trace.receipts[0].file.handovers) == 1


@pytest.mark.slow("methods")
def test_a_committed_frame_keeps_its_id_and_its_name(committed):
    assert f"keeps the dataset id {committed.dataset.id[:12]}, and its name `df`" in committed.preview
    assert ids_in(committed.published) == {"df": committed.dataset.id}
    assert [*figure_texts(check(committed.published)._shown)] == [FIGURE]


def test_a_development_setup_gives_a_draft_and_no_more(committed, capsys):
    published = committed.published
    assert published.method.setup.development == committed.dataset.record.srs_id
    checked = check(published)
    assert checked.to_json()["draft"]
    assert checked.summary.startswith("Draft.")
    for given in (None, published.method.id, published.method, published.method.agreement_id):
        with stranger():
            assert zkp.check_result(published.result, given).status == "unconfirmed"
    strict = {"trust": {"setups": ["public"]}}
    assert zkp.check_result(published.result, published.method.agreement_id, strict).status == "failed"

    assert cli.run(["check", str(published.result), "--method", published.method.agreement_id]) == 0
    for shown in (capsys.readouterr().out, to_html(data_and_method(checked))):
        assert f"Its dataset id is {committed.dataset.id}." in shown
        assert "committed by" not in shown


@pytest.mark.parametrize(
    "setup",
    [
        MethodSetup(is_public=True, contributors=(), last_contribution=""),
        MethodSetup(is_public=False, contributors=("Union",), last_contribution="a" * 64),
        MethodSetup(is_public=False, contributors=(), last_contribution="", development="a" * 64),
    ],
)
def test_a_development_setup_passes_for_no_other(committed, setup):
    checked = check(committed.published)
    forged = committed.published.method.with_setup(setup)
    rule = checked.policy.method.model_copy(update={"file": forged, "id": forged.agreement_id})
    key = checked.trace.receipts[0].file.verification_key
    finding = check_setup(committed.dataset.record.srs_id, key, checked.policy.trust, "auto", rule)
    assert finding.status == "failed"


def test_only_an_authors_method_of_version_5_names_a_dataset_or_a_development_setup(committed):
    method = committed.published.method
    fields = {name: getattr(method, name) for name in Method.model_fields}
    unpinned = {"df": method.sources["df"].model_copy(update={"dataset": ""})}
    for only_one in ({"sources": unpinned}, {"setup": None}):
        with pytest.raises(MethodError, match="Only an author's own method"):
            Method.model_validate(fields | only_one | {"author_vouches": False})
        with pytest.raises(MethodError, match="has a field of version 5"):
            Method.model_validate(fields | only_one | {"version": 4})
    with pytest.raises(MethodError, match="is not public"):
        MethodSetup.model_validate(method.setup.model_dump() | {"is_public": True})


@pytest.mark.parametrize(("dataset", "fault"), [("a" * 64, "is not the dataset"), ("", "was not read from")])
def test_a_source_must_be_the_dataset_that_the_method_names(committed, dataset, fault):
    method = committed.published.method
    forged = method._with_fields(sources={"df": method.sources["df"].model_copy(update={"dataset": dataset})})
    checked = zkp.check_result(committed.published.result, forged)
    assert any(fault in finding.detail for finding in checked.failures)


def opening_commands(project, published):
    """For each source of a publication, the command that checks its file against the opening that was kept."""
    record = next(
        record for record in read_publications(project) if record.reference == published.method.reference
    )
    for name, source in record.sources.items():
        opening = record.opening_path(project, name)
        yield [
            "verify",
            str(published.result),
            "--table",
            str(project / source.file),
            "--opening",
            str(opening),
        ]


def test_an_editor_checks_the_file_against_the_result(committed, monkeypatch, capsys):
    monkeypatch.chdir(committed.publication.notebook.parent)
    (command,) = opening_commands(committed.publication.project, committed.published)
    assert cli.run(command) == 0
    assert "Your table is" in capsys.readouterr().out
    STAFF.assign(pay=STAFF.pay + 1).to_csv("other.csv", index=False)
    assert cli.run(["other.csv" if word.endswith("staff.csv") else word for word in command]) == 1


def test_the_project_remembers_and_draws_a_publication(committed):
    folder = committed.publication.project
    (record,) = read_publications(folder)
    assert Method.read(record.method_path(folder)).id == committed.published.method.id
    assert record.sources["df"].file == str(committed.publication.notebook.with_name("staff.csv"))
    with closing(zkp.Project(folder)) as project:
        source, article = graph_of(project).nodes
    assert (source.id, article.parents) == (committed.dataset.id, (source.id,))
    assert (article.name, article.standing_words) == ("pay (publication)", "proven, draft")


@pytest.mark.slow("methods")
def test_a_story_hangs_on_the_frames_source_even_with_a_dataset_of_its_own(tmp_path):
    notebook = run_notebook(tmp_path, [READ, TOTAL])
    dataset = commit(pd.read_csv(tmp_path / "staff.csv"), "cell_2")
    published = publish(prepare(notebook, project=project_folder()))
    assert dataset.id not in ids_in(published).values()
    with closing(zkp.Project.open()) as project:
        source, article = graph_of(project).nodes
    assert (source.id, article.parents) == (dataset.id, (dataset.id,))
    assert source._note.origin == "staff.csv"


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("name", "options", "reason"),
    [
        ("staff", {"widths": {"age": 8}}, "in another type"),
        ("staff", {"scales": {"pay": 2}}, "in another type"),
        ("cell_2", {}, "is that of another table"),
    ],
)
def test_the_preview_says_why_an_id_is_new(publication, name, options, reason):
    commit(STAFF, name, **options)
    assert reason in sentence(publication)


def test_a_padded_publication_takes_no_dataset_that_shows_its_rows(publication, monkeypatch):
    commit(STAFF, "staff")
    assert "keeps" in sentence(publication)
    monkeypatch.setenv("ZKP_NB_OUTPUTS_ONLY", "1")
    assert "shows its row count" in sentence(publication)


@pytest.mark.slow("methods")
def test_padded_publications_keep_their_id(publication, monkeypatch):
    monkeypatch.setenv("ZKP_NB_OUTPUTS_ONLY", "1")
    first, second = (publish(publication, out=Path(name)) for name in "ab")
    assert ids_in(first) == ids_in(second)
    assert check(second).trace.sources[0].record.is_padded


@pytest.mark.slow("methods")
def test_a_fresh_id_is_for_one_publication(tmp_path, capsys):
    run_notebook(tmp_path, [READ, TOTAL])

    def published_id(*options):
        assert cli.run(["publish", "pay.ipynb", "--setup", "draft", *options]) == 0
        agreed = capsys.readouterr().out.partition("--method ")[2].split()[0]
        return zkp.check_result("pay.result", agreed).trace.sources[0].id

    fresh = published_id("--fresh-id")
    kept = published_id()
    assert len({fresh, kept, published_id("--fresh-id")}) == 3
    assert f"keeps the dataset id {kept[:12]}" in sentence(prepare(tmp_path / "pay.ipynb"))

    STAFF.head(70).to_csv("staff.csv", index=False)
    assert "differ from those in `pay`" in sentence(prepare(run_notebook(tmp_path, [READ, TOTAL])))


@pytest.mark.slow("methods")
def test_a_draft_keeps_its_id_when_the_cache_is_emptied(publication, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    first = publish(publication, out=Path("first"))
    shutil.rmtree(tmp_path / "cache")
    assert ids_in(publish(publication, out=Path("second"))) == ids_in(first)


@pytest.mark.slow("methods")
@pytest.mark.parametrize("obstacle", ["author project", "author project/vault.sqlite"])
def test_an_unusable_project_stops_no_publication(publication, obstacle):
    Path(obstacle).parent.mkdir(exist_ok=True)
    Path(obstacle).write_text("not a project" * 100)
    assert "gets a new dataset id" in sentence(publication)
    published = publish(publication, out=Path("pay"))
    assert [*figure_texts(check(published)._shown)] == [FIGURE]
    assert sum("did not keep this publication" in line for line in published.lines()) == 1


@pytest.mark.slow("methods")
@pytest.mark.parametrize("magic", ["", "%zkp_commit df"])
@pytest.mark.parametrize("index", ["", ", index_col='name'"])
def test_a_committed_frame_is_recognised_as_prepared_data(tmp_path, magic, index):
    load = f"import pandas as pd\ndf = eval(\"pd.read_csv('staff.csv'{index})\")"
    notebook = run_notebook(tmp_path, [load, "pass", "print(df.pay.sum())"])
    edit_cells(notebook, {2: magic})
    frame = pd.read_csv("staff.csv", index_col="name" if index else None)
    frame.to_parquet("df.parquet")
    dataset = commit(frame, "df")
    publication = prepare(notebook, frames={"df": tmp_path / "df.parquet"} if magic else {})
    assert all(source.prepared for source in publication.method.sources.values())
    assert f"keeps the dataset id {dataset.id[:12]}" in sentence(publication)
    if magic:
        assert ids_in(publish(publication)) == {"df": dataset.id}


@pytest.mark.slow("methods")
def test_prepared_rows_are_kept_and_each_table_can_be_checked(tmp_path):
    arm = "import zlib\nstaff['arm'] = staff.pay.map(lambda pay: zlib.adler32(b'%d' % pay) % 2)"
    cells = [READ, arm, "print(staff[staff.arm == 1].pay.sum())", TOTAL]
    dataset = commit(STAFF, "df")
    first = publish(prepare(run_notebook(tmp_path, cells)), out=Path("first"))
    second = publish(prepare(run_notebook(tmp_path, ["1", *cells])), out=Path("second"))
    assert ids_in(second) == ids_in(first)
    assert ids_in(first)["df"] == dataset.id
    commands = opening_commands(project_folder(), second)
    assert [cli.run(command) for command in commands] == [0, 0]
    (rows,) = project_folder().glob("prepared/*")
    assert pd.read_parquet(rows).shape == (80, 1)
    with closing(zkp.Project.open()) as project:
        (step,) = (node for node in graph_of(project).nodes if node.state == "asserted")
    assert (step.id, step.parents) == (rows.stem, (dataset.id,))


@pytest.mark.slow("methods")
def test_datasets_that_encode_their_strings_differently_are_joined(tmp_path):
    desks = pd.DataFrame({"desk": ["city", "sport"], "floor": [1, 2]})
    desks.to_csv("desks.csv", index=False)
    ids = {"staff": commit(STAFF, "staff", widths={"desk": 0}).id, "desks": commit(desks, "desks").id}
    joined = "print(staff.merge(pd.read_csv('desks.csv'), on='desk').floor.sum())"
    upper = "print(staff[staff.desk.str.upper().str.startswith('S')].pay.sum())"
    published = publish(prepare(run_notebook(tmp_path, [READ, joined, upper])))
    assert ids_in(published) == ids
    expected = [STAFF.merge(desks).floor.sum(), STAFF[STAFF.desk != "city"].pay.sum()]
    assert [*map(int, figure_texts(check(published)._shown))] == expected


@pytest.mark.slow("methods")
def test_the_public_setup_of_a_dataset_is_preferred_to_a_smaller_one(publication, tmp_path, monkeypatch):
    """The genuine file is too large to keep, so a small one stands in, with its point on the list."""
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    twice_the_generator = "830644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd3"
    monkeypatch.setitem(POINTS, bytes.fromhex(twice_the_generator), PSE)
    write_ptau(tmp_path / "powers.ptau", 17)
    with patch("zkp_nb.proving.public_setup.grids_for", return_value=(2048, [64])):
        wide = install_public(1, tmp_path / "powers.ptau", None, None).srs_id
    assert replace(publication).download_bytes == 0
    narrow = install_public(1, tmp_path / "powers.ptau", None, None).srs_id
    assert narrow != wide
    for srs_id in (wide, narrow):
        own = replace(publication, given_project=tmp_path / srs_id)
        with srs.using(srs_id), closing(zkp.Project(own.project)) as project:
            dataset = project.commit(STAFF, "staff")
        published = publish(own, setup="public", out=Path("pay"))
        assert ids_in(published) == {"staff": dataset.id}
        assert "draft" not in check(published).summary.lower()


@pytest.mark.slow("server")
def test_a_server_logs_and_dates_the_kept_dataset(publication, tmp_path):
    with running_node(tmp_path / "node") as server:
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        with closing(zkp.Project.connect(server.url, TOKEN)) as project:
            dataset = project.commit(STAFF, "df")
            connected = replace(publication, connection=project._connection)
            published = publish(connected, out=Path("filed"))
            assert graph_of(project).nodes[-1].parents == (dataset.id,)
        assert ids_in(published) == {"df": dataset.id}
        assert "The server's log shows" in to_html(data_and_method(check(published))).replace("&#x27;", "'")
        assert server.anyone.get(published.link).status_code == 200

        remote = replace(connected, connection=replace(connected.connection, prover="remote"))
        assert "another trusted setup" in sentence(remote)
        first, second = (publish(remote, out=Path(name)) for name in "ab")
        assert ids_in(first) == ids_in(second)
        assert ids_in(publish(publication, out=Path("local"))) == ids_in(first)
