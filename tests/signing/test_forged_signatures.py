"""An author or a signer with a modified program tries to get a story confirmed."""

import base64
import json
import shutil
from contextlib import closing, contextmanager
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pytest

import zkp_nb as zkp
from tests.signing.conftest import CELLS, STATEMENT, check, failures_of, have_signed, publish
from tests.signing.site import serving_site
from tests.stories.methods.marks.authoring import run_notebook, staff_table
from tests.stories.results.conftest import members_of, party, repack
from zkp_nb.formats.bundles import MANIFEST, REQUEST, SEAL, write_bundle
from zkp_nb.formats.seals import seal_of
from zkp_nb.formats.signed_datasets import SignerList
from zkp_nb.ledger.keys import required_signer
from zkp_nb.signing.inspecting import inspect_request
from zkp_nb.signing.messages import CONTRIBUTOR
from zkp_nb.stories import result
from zkp_nb.stories.publication import requesting, reviewed
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.signed_datasets import SignedDatasets
from zkp_nb.util.files import data_folder
from zkp_nb.verification.auditing.signed_data import SignedData
from zkp_nb.verification.signed_datasets import statement_fault


@contextmanager
def unchecked():
    """The program no longer checks its own result before it writes it."""
    honest = result.check_result
    with patch.object(result, "check_result", lambda *a, **k: replace(honest(*a, **k), findings=())):
        yield


def publish_with(statement, publication, **options):
    """Publishes with this statement on every source, whatever its dataset is."""
    honest = reviewed.with_dataset_ids

    def with_statement(method, datasets):
        method = honest(method, datasets)
        sources = {
            name: source.model_copy(update={"signatures": (statement,)})
            for name, source in method.sources.items()
        }
        return method._with_fields(sources=sources)

    with unchecked(), patch.object(reviewed, "with_dataset_ids", with_statement):
        return publish(publication, "forged", **options)


def rewrite(path, changes):
    members = members_of(path) | changes
    write_bundle(path, "result", {name: data for name, data in members.items() if data and name != MANIFEST})


def test_a_signature_moved_to_another_table(story):
    staff_table().assign(pay=lambda staff: staff.pay + 1).to_csv("staff.csv", index=False)
    publication = prepare(run_notebook(Path.cwd(), CELLS))
    forged = publish_with(story.statement, publication)
    assert "is for another table" in failures_of(check(forged, story.editor))
    assert "is for another table" in failures_of(check(forged))


def test_a_signature_moved_to_another_author(story):
    Path("author/signing.key").unlink()
    zkp.create_key("author@example.org")
    assert "for another key" in " ".join(story.publication.signature_sentences())
    with patch.object(SignedDatasets, "statements_on", return_value=[story.statement]):
        forged = publish_with(story.statement, story.publication, setup="draft")
    assert forged.method.sources["staff"].dataset == story.statement.dataset
    assert "is for another author" in failures_of(check(forged, story.editor))


def test_a_signature_moved_to_the_authors_own_setup_under_the_signers_name(story):
    with patch("zkp_nb.signing.setups.DRAFT_CONTRIBUTOR", CONTRIBUTOR):
        forged = publish_with(story.statement, story.publication, setup="draft", fresh_id=True)
    assert forged.method.setup.contributors == story.published.method.setup.contributors
    assert check(forged, story.editor).status == "failed"
    # Even if the table's id could be kept, the statement names the signer's contribution.
    fault = statement_fault(story.statement, story.statement.dataset, story.author, forged.method.setup)
    assert fault == "is for another trusted setup"


def test_an_edited_statement(story):
    edited = story.statement.model_copy(update={"text": "Checked every figure of the story"})
    assert "was edited" in failures_of(check(publish_with(edited, story.publication), story.editor))


def test_the_signature_covers_every_field_of_the_statement(story):
    others = {
        "dataset": "0" * 64,
        "author": story.editor,
        "organisation": "Other",
        "period": "2025",
        "date": "2020-01-01T00:00:00Z",
        "contribution": "",
        "text": "Other",
        "comparison": "matched",
        "domain": "example.org",
        "key": story.author,
        "signature": base64.b64encode(bytes(64)).decode(),
    }
    assert others.keys() == type(story.statement).model_fields.keys()
    assert story.statement.is_signed()
    for field, value in others.items():
        assert not story.statement.model_copy(update={field: value}).is_signed(), field


def test_the_authors_second_key_under_the_signers_name(story):
    shutil.rmtree("author project")
    with party("accomplice"):
        zkp.create_key("editor@example.org")
    have_signed(story.publication, "accomplice")
    forged = publish(story.publication, "forged")
    assert "No signer whom you gave" in failures_of(check(forged, story.editor))
    audit = check(forged)
    assert audit.to_json()["verdict"] == "draft"
    assert STATEMENT not in str(audit)


def test_a_signer_takes_no_dataset_under_the_authors_setup(story):
    """The author could open that commitment to any values, so even a valid opening must not get it signed."""
    shutil.rmtree("author project")
    draft = publish(story.publication, "draft", setup="draft")
    plan = story.publication.dataset_plan("draft")
    trusted = replace(plan, setup=replace(plan.setup, is_signers=True))
    with patch.object(type(story.publication), "dataset_plan", return_value=trusted):
        request = requesting.write_request(story.publication, setup="draft", out=Path("new"))
    (offered,) = inspect_request(request)._request.tables
    assert offered.dataset.record.id == draft.method.sources["staff"].dataset
    with party("editor"):
        (statement,) = zkp.sign_request(request, STATEMENT).statements.values()
    assert statement.dataset != offered.dataset.record.id
    assert statement.contribution == story.statement.contribution


def test_a_signer_refuses_a_dataset_of_other_values_than_the_file(story):
    honest = inspect_request(requesting.write_request(story.publication, out=Path("honest")))
    offered = honest._request.tables[0].dataset
    staff_table().assign(pay=lambda staff: staff.pay[::-1].to_numpy()).to_csv("staff.csv", index=False)
    publication = prepare(run_notebook(Path.cwd(), CELLS))
    plan = story.publication.dataset_plan("draft")
    with (
        patch.object(type(publication), "dataset_plan", return_value=plan),
        patch("zkp_nb.signing.requesting._offer", return_value={"staff": offered}),
    ):
        request = requesting.write_request(publication, setup="draft", out=Path("new"))
    with party("editor"), pytest.raises(zkp.ZkpError, match="not a commitment to the values"):
        zkp.sign_request(request, STATEMENT)
    assert not Path("new.signed").exists()


def test_a_signed_decoy_beside_an_unsigned_table(story):
    staff_table().assign(pay=1).to_csv("made_up.csv", index=False)
    cells = [*CELLS, "print(pd.read_csv('made_up.csv').age.sum())"]
    published = publish(prepare(run_notebook(Path.cwd(), cells)), "decoy")
    assert published.method.sources["staff"].signatures
    audit = check(published, story.editor)
    assert "No signer whom you gave vouches for `made_up`" in failures_of(audit)


def test_valid_proofs_that_the_author_did_not_make(story, tmp_path):
    """Under their own setup, the signer can prove any figure. Their proofs of the true ones stand in for those."""
    honest = reviewed.prove_own_result

    def prove_twice(project, method, frames, target, *others):
        with (
            party("editor"),
            unchecked(),
            closing(result.open_proving_project(tmp_path / "signer", method)) as own,
        ):
            for table in project.workspace.tables.adopted():
                dataset = project.workspace.recorder.dataset(table.record)
                own.adopt(frames[table.record.name], dataset.receipt, project.opening(dataset))
            honest(own, method, frames, Path("forged.result"), *others)
        return honest(project, method, frames, target, *others)

    with patch.object(reviewed, "prove_own_result", prove_twice):
        published = publish(story.publication)
    forged = replace(published, result=Path("forged.result"))
    for seal in (members_of(forged.result)[SEAL], members_of(published.result)[SEAL], b"x", None):
        rewrite(forged.result, {SEAL: seal})
        (failure,) = check(forged, story.editor).failures
        assert "The author has not signed these figures" in failure.detail

    members = {name: data for name, data in members_of(forged.result).items() if name != MANIFEST}
    rewrite(forged.result, {SEAL: seal_of(members, required_signer())})
    assert check(forged, story.editor).status == "confirmed"


def test_loose_receipts_have_no_seal_and_so_no_signer(story):
    for name, data in members_of(story.published.result).items():
        Path("loose", name).parent.mkdir(parents=True, exist_ok=True)
        Path("loose", name).write_bytes(data)
    with party("reader"):
        assert (
            zkp.check_result("loose/files", story.published.method, signers=story.editor).status == "failed"
        )
        audit = zkp.check_result("loose/files", story.published.method)
    assert "that the author made the proofs" in [missing.subject for missing in audit.unconfirmed]


def test_a_withdrawn_signature(story, site, tmp_path):
    with party("editor"):
        zkp.write_signer_list(site.root)
        assert check(story.published, site.domain).status == "confirmed"
        zkp.write_signer_list(site.root, withdraw=story.statement.dataset[:12], reason="June was missing")
        zkp.write_signer_list(site.root)
    for signers in ([site.domain], [story.editor, site.domain]):
        assert "withdrew its signature" in failures_of(check(story.published, *signers))
    assert "a withdrawal would not show" in str(check(story.published, story.editor))
    with serving_site(tmp_path / "other") as untrusted:
        assert "withdrew its signature" in str(check(story.published, site.domain, untrusted.domain))


def test_a_withdrawal_reaches_the_same_values_under_another_id_and_is_final(story, site):
    request = requesting.write_request(story.publication, out=Path("same"))
    with party("editor"):
        shutil.rmtree(data_folder() / "signing" / "datasets")  # Without them, the table gets another id.
        (second,) = zkp.sign_request("pay.request", STATEMENT).statements.values()
        path = zkp.write_signer_list(site.root, withdraw=story.published.result, reason="June was missing")
        with pytest.raises(zkp.ZkpError, match="you have withdrawn"):
            zkp.sign_request(request, STATEMENT)
    assert second.dataset != story.statement.dataset
    assert SignerList.parse(path.read_bytes()).withdrawal_of(second)


def test_the_signer_sees_the_name_that_readers_will_get(story):
    request = requesting.write_request(story.publication, out=Path("new")).path
    fields = json.loads(members_of(request)[REQUEST])
    fields["tables"][0]["name"] = "harmless sample"
    repack(request, {REQUEST: json.dumps(fields).encode()})
    assert "you signed it under the name `staff`" in repr(inspect_request(request))


def test_the_signer_of_one_table_does_not_seem_to_vouch_for_all():
    signed = SignedData((), ("a", "b", "c"), 3, {"known.org": 1, "other.org": 2})
    assert signed.summary.endswith("all 3 results (`known.org` alone for 1 and `other.org` alone for 2).")


@pytest.mark.parametrize("status", [302, 500])
def test_a_site_that_gives_no_list_confirms_nothing(story, site, status):
    site.status = status
    audit = check(story.published, story.editor, site.domain)
    assert audit.status == "unconfirmed"
    assert not audit.to_json()["signed"]["signed_results"]
    assert len(site.requests) == 1


def test_a_site_of_another_key_or_certificate_confirms_nothing(story, site, monkeypatch):
    assert check(story.published, site.domain).status == "failed"
    zkp.write_signer_list(site.root)
    assert check(story.published, site.domain).status == "failed"
    with party("editor"):
        zkp.write_signer_list(site.root)
    monkeypatch.delenv("SSL_CERT_FILE")
    unanswered = check(story.published, site.domain)
    assert unanswered.checks_status == "unconfirmed"
    assert not unanswered.to_json()["signed"]["signed_results"]
