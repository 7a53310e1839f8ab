"""An author with a modified program, or a signer who made the setup, tries to get a trail confirmed."""

import base64
import json
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import serving, token
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import (
    READ,
    STEPS,
    check,
    first_line,
    kernel,
    parts_of,
    staff,
    write_trail,
)
from tests.verification.trails.forged_trails_helpers import failure_of, with_trapdoor
from zkp_nb import srs
from zkp_nb.errors import LedgerError, ProofRejected
from zkp_nb.formats.embedded import with_checksum
from zkp_nb.formats.published import PublishedValues
from zkp_nb.formats.records import AssertedEntry
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.formats.trails import TrailManifest, ValuesSeal
from zkp_nb.ledger.keys import required_signer
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.notebook import session
from zkp_nb.proving import LocalProver, ceremony
from zkp_nb.proving.project.strategies import RecalculatedPlan
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.proving.vault.recipes import Recipe
from zkp_nb.server import create_app
from zkp_nb.signing.messages import CONTRIBUTOR
from zkp_nb.verification.openings import Opening, cast_to_record, opened_table
from zkp_nb.views.markup import to_html
from zkp_nb.views.trail import trail_report
from zkp_nb.views.verdicts import audit_view

TRACK = "%zkp_track on"


def sealed_trail(frame_id, receipts, statements):
    """The user's key seals whatever they like."""
    return write_trail(TrailManifest.of(frame_id, receipts).sealed(statements, required_signer()), receipts)


def trails_of(*cells, names):
    with kernel(TRACK, READ, *cells, *(f'{name}.zkp.save_trail("{name}")' for name in names)):
        pass


def test_the_forgers_own_writer_passes_with_honest_parts(signed):
    manifest, receipts = parts_of("older.html")
    assert (
        check(sealed_trail(manifest.frame, receipts, manifest.statements), signed.editor).verdict
        == "confirmed"
    )


@pytest.mark.parametrize("missing", [0, 1])
def test_a_step_left_out(signed, missing):
    manifest, receipts = parts_of("older.html")
    del receipts[missing]
    assert "left out" in failure_of(check(write_trail(manifest, receipts), signed.editor))
    resealed = sealed_trail(manifest.frame, receipts, manifest.statements)
    cause = ("a table that the frame does not come from", "No receipt of the trail names its frame")[missing]
    assert cause in failure_of(check(resealed, signed.editor))
    assert cause in failure_of(check(resealed))


def test_a_step_taken_from_another_trail(signed):
    trails_of("rich = staff[staff.pay > 40_000]", "senior = rich[rich.age >= 30]", names=["senior"])
    manifest, (_, last) = parts_of("older.html")
    _, (others_first, _) = parts_of("senior.html")
    receipts = [others_first, last]
    assert "added to the trail" in failure_of(check(write_trail(manifest, receipts), signed.editor))
    resealed = sealed_trail(manifest.frame, receipts, manifest.statements)
    assert "a table that the frame does not come from" in failure_of(check(resealed, signed.editor))


def test_a_signed_decoy_beside_an_invented_source(signed):
    staff().assign(pay=50_000).to_csv("invented.csv", index=False)
    joined = 'invented = pd.read_csv("invented.csv")\nmixed = pd.concat([staff.head(1), invented], ignore_index=True)'
    trails_of(joined, "alone = invented[invented.age > 30]", names=["mixed", "alone"])
    assert "No signer whom you gave vouches for `invented`" in first_line(check("mixed.html", signed.editor))
    assert "Nobody has signed `invented`" in first_line(check("mixed.html"))

    manifest, receipts = parts_of("alone.html")
    _, decoy = parts_of("older.html")
    for enclosed in (receipts, [*receipts, *decoy]):
        forged = sealed_trail(manifest.frame, enclosed, [signed.statement])
        assert check(forged, signed.editor).status == "failed"


TYPED_ROWS = {
    "loc": 'out = staff.copy()\nout.loc[48] = ["north", 33, 210_000]',
    "a row overwritten": 'out = pd.concat([staff, staff.head(1).assign(team="north", age=33, pay=210_000)])',
    "overwritten earlier, but for a column": "one = staff.head(1).assign(age=33, pay=210_000)\n---\n"
    "out = pd.concat([staff, one], ignore_index=True)",
    "then filtered": 'more = staff.copy()\nmore.loc[48] = ["north", 33, 210_000]\n---\nout = more[more.age > 25]',
    "then summed": 'more = staff.copy()\nmore.loc[48] = ["north", 33, 210_000]\n---\n'
    'out = more.groupby("team", as_index=False).pay.sum()',
}


@pytest.mark.parametrize("code", TYPED_ROWS.values(), ids=TYPED_ROWS)
def test_rows_typed_in_an_exact_step(signed, code):
    trails_of(*code.split("\n---\n"), names=["out"])
    audit = check("out.html", signed.editor)
    assert audit.to_json()["trail"]["exact"]
    assert audit.verdict == "unconfirmed"
    assert "Rows that the author typed enter" in first_line(audit)


TYPED_VALUES = {
    "where": (["out = staff.assign(pay=staff.pay.where(staff.age < 50, 99_000))"], "pay"),
    "a sign": (['out = staff.assign(team=staff.team.where(staff.age < 50, "+"))'], "team"),
    "renamed and filtered": (
        [
            "up = staff.assign(x=staff.age * (1 + 0.21 * (staff.team == 'west')))",
            "some = up[up.age > 25]",
            'out = some.rename(columns={"x": "y"})',
        ],
        "y",
    ),
    "a unit for some rows": (
        [
            "old = staff[staff.age >= 40]",
            "young = staff[staff.age < 40]",
            "tenfold = old.assign(pay=old.pay * 10)",
            "out = pd.concat([tenfold, young])",
        ],
        "pay",
    ),
}


@pytest.mark.parametrize(("cells", "column"), TYPED_VALUES.values(), ids=TYPED_VALUES)
def test_values_typed_in_an_exact_step(signed, cells, column):
    trails_of(*cells, names=["out"])
    audit = check("out.html", signed.editor)
    assert f"`{column}` is the author's word." in first_line(audit)
    assert f"The author's own numbers or text are in `{column}`." in audit.summary
    assert audit.requiring(["all-signed"]).status == "failed"


def test_a_second_derivation_that_types_what_the_first_leaves_unproven(signed, monkeypatch):
    # A dishonest author logs both for one dataset.
    monkeypatch.setattr(Recipe, "replaces", lambda *_, **__: False)
    unproven = (
        "import zlib\nout = staff.assign(pay=[99_000 + zlib.crc32(bytes([age])) * 0 for age in staff.age])"
    )
    trails_of(unproven, 'out.zkp.save_trail("first")', "out = staff.assign(pay=99_000)", names=["out"])
    first = check("first.html", signed.editor)
    assert (first.verdict, [reservation.name for reservation in first.reservations]) == (
        "unconfirmed",
        ["column=pay"],
    )
    assert len(parts_of("out.html")[1]) == 2
    assert "numbers or text are in `pay`." in check("out.html", signed.editor).summary


def test_facts_about_a_table_outside_the_trail_are_shown_nowhere(signed):
    with kernel(TRACK, READ, "up = staff.assign(pay=77_777)") as notebook:
        foreign = notebook.run("[up.zkp.prove(), up.zkp.prove(zkp.mean('pay'))]")
        manifest, receipts = parts_of("older.html")
        enclosed = [*receipts, *(receipt.file for receipt in foreign)]
        audit = check(sealed_trail(manifest.frame, enclosed, manifest.statements), signed.editor)
        card = notebook.shell.display_formatter.format(audit)[0]["text/html"]
    assert audit.verdict == "confirmed"
    assert "77,777" in str(foreign[1])
    for shown in (str(audit), json.dumps(audit.to_json()), to_html(audit_view(audit)), card):
        assert "77,777" not in shown


@pytest.fixture
def no_recalculation(monkeypatch):
    """The author's program proves each step from its parent, although that may have a rounding error."""
    monkeypatch.setattr(RecalculatedPlan, "propose", lambda *_: "")


def test_a_rounding_error_that_a_later_step_magnifies(signed, no_recalculation):
    root = "rooted = staff.assign(root=staff.age**0.5)"
    trails_of(root, "out = rooted.assign(pay=rooted.pay.where(rooted.root > 5.5))", names=["out"])
    audit = check("out.html", signed.editor)
    assert audit.verdict == "unconfirmed"
    assert "let the author choose the values of `pay`." in audit.summary
    assert [reservation.name for reservation in audit.reservations] == ["column=pay"]


def test_rows_chosen_by_a_rounding_error(signed, no_recalculation):
    cells = ["a = staff.assign(r=staff.age**0.5)", "b = a.assign(n=a.r * a.r - a.age)", "out = b[b.n >= 0]"]
    trails_of(*cells, "marked = out.assign(one=1)", names=["out", "marked"])
    for name in ("out.html", "marked.html"):
        audit = check(name, signed.editor)
        assert audit.verdict == "unconfirmed"
        assert "let the author choose the rows of `out`." in audit.summary


def test_a_readers_report_names_only_signers_who_count(signed):
    manifest, receipts = parts_of("older.html")
    terms = signed.statement.model_dump(exclude={"date", "key", "signature"})
    with party("accomplice"):
        zkp.create_key("accomplice@example.org")
        planted = SignerStatement.sign(required_signer(), **terms | {"domain": "ministry.example"})
    audit = check(sealed_trail(manifest.frame, receipts, [*manifest.statements, planted]), signed.editor)
    assert audit.verdict == "confirmed"
    assert b"ministry.example" in trail_report(audit)
    assert b"ministry.example" not in trail_report(audit, is_readers=True)


def test_exchanged_columns_and_repeated_rows_are_in_the_first_line(signed):
    exchanged = 'swapped = staff.rename(columns={"age": "pay", "pay": "age"})'
    trails_of(exchanged, "twice = pd.concat([staff, staff[staff.age > 50]])", names=["swapped", "twice"])
    assert "the values of `pay` and `age`." in first_line(check("swapped.html", signed.editor))
    assert "the values of `team`, `age` and `pay`." in first_line(check("twice.html", signed.editor))


def test_rows_dropped_by_their_labels_are_called_the_authors_choice(signed):
    trails_of("out = staff.drop(index=[5, 9])", names=["out"])
    assert first_line(check("out.html", signed.editor)).endswith(
        "The author chose some rows by their positions."
    )


def test_published_values_of_another_table(signed):
    with kernel(
        'invented = pd.DataFrame({"gap": [1, 2]})', "%zkp_commit invented", "more = invented + 1"
    ) as notebook:
        published = notebook.run('more.zkp.publish("more.csv")').file
        notebook.run('more.zkp.save_trail("more")')
    assert "| gap |" in "\n".join(check("more.html").lines())
    manifest, receipts = parts_of("older.html")
    forged = sealed_trail(manifest.frame, [*receipts, published], manifest.statements)
    assert "values of another table" in failure_of(check(forged, signed.editor))


def test_picked_rows_and_an_unproven_step(signed):
    picked = "import random\nsome = staff.iloc[sorted(random.SystemRandom().sample(range(48), 20))]"
    trails_of(picked, "out = some[some.age > 21]", names=["out"])
    audit = check("out.html", signed.editor)
    assert audit.verdict == "unconfirmed"
    assert "The step to `some` is" in audit.summary


@pytest.mark.parametrize("setup", ["development", "under the signer's name"])
def test_a_signature_under_the_authors_own_setup(signed, setup, monkeypatch):
    """Even a signer who is tricked into signing that very id adds nothing."""
    if setup != "development":
        ceremony.write_new_bases(Path("own.bases"), CONTRIBUTOR, 100)
        monkeypatch.setenv("ZKP_NB_SETUP", ceremony.install("own.bases"))
    with closing(zkp.Project("another project")) as project:
        receipt = project.commit(staff(), "staff").receipt.file
    (dataset,) = receipt.records()
    terms = signed.statement.model_dump(exclude={"date", "key", "signature"}) | {"dataset": dataset}
    for contribution in (terms["contribution"], ""):
        with party("editor"):
            statement = SignerStatement.sign(required_signer(), **terms | {"contribution": contribution})
        forged = sealed_trail(dataset, [receipt], [statement])
        assert "is for another trusted setup" in failure_of(check(forged, signed.editor))
    moved = signed.statement.model_copy(update={"dataset": dataset})
    assert "was edited" in failure_of(check(sealed_trail(dataset, [receipt], [moved]), signed.editor))


def test_a_withdrawn_signature(signed, site):
    with party("editor"):
        zkp.write_signer_list(site.root, withdraw=signed.statement.dataset, reason="June is missing")
    for signers in ([site.domain], [signed.editor, site.domain]):
        assert "withdrew its signature" in failure_of(check("older.html", *signers))


def test_a_trail_that_the_author_has_not_sealed(signed):
    manifest, receipts = parts_of("older.html")
    with party("editor"):
        signers_seal = manifest.sealed(manifest.statements, required_signer())
    assert "is for another author" in failure_of(check(write_trail(signers_seal, receipts), signed.editor))
    (parent,) = receipts[0].entry.named()["outputs"]
    changes = [
        {"author": None, "signature": ""},
        {"signature": signers_seal.signature},
        {"frame": parent},
        {"receipts": manifest.receipts[:1]},
    ]
    for change in changes:
        forged = write_trail(manifest.model_copy(update=change), receipts)
        assert "The author has not sealed this trail" in failure_of(check(forged, signed.editor))


def test_a_report_without_its_manifest_is_no_trail(signed):
    html = Path("older.html").read_bytes().rpartition(b"<!-- zkp-nb")[0].replace(b"data-trail", b"data-other")
    Path("stripped.html").write_bytes(with_checksum(html))
    assert check("stripped.html", signed.editor).status == "failed"


@pytest.mark.parametrize("suffix", ["csv", "parquet"])
def test_a_signer_who_forges_an_opening(signed, suffix):
    honest = Opening.read("older.opening")
    frame = pd.read_csv("older.csv")
    invented = frame.assign(pay=frame.pay + 1)
    for name, table in (("true", frame), ("invented", invented)):
        table.to_csv(f"{name}.csv", index=False) if suffix == "csv" else table.to_parquet(f"{name}.parquet")
    record = parts_of("older.html")[1][-1].records()[honest.dataset]
    cells = opened_table(cast_to_record(invented, record), record, bytes.fromhex(honest.seed)).columns
    with party("editor"):
        signers_seal = ValuesSeal.of(record.id, cells, required_signer())
    forged = [
        honest,
        honest.model_copy(update={"version": 2, "seal": None}),
        honest.model_copy(update={"seal": signers_seal}),
        honest.model_copy(update={"seal": signers_seal.model_copy(update={"author": signed.author})}),
    ]
    with with_trapdoor():
        assert (
            check("older.html", signed.editor, table=f"true.{suffix}", opening=honest).verdict == "confirmed"
        )
        for opening in forged:
            audit = check("older.html", signed.editor, table=f"invented.{suffix}", opening=opening.to_bytes())
            assert "is not shown to be `older`" in failure_of(audit)


@pytest.fixture
def server(signed, settings, monkeypatch):
    """A ledger that accepts any proof, as every ledger does from the maker of the setup."""
    app = create_app(settings(), verify=lambda *_: None)
    with serving(app) as url:
        monkeypatch.setenv("ZKP_NB_SERVER", url)
        monkeypatch.setenv("ZKP_NB_TOKEN", token())
        yield url


def test_a_signer_who_submits_steps_to_the_ledger(signed, server):
    with kernel(READ, "%zkp_commit staff", "paid = staff.dropna()") as notebook:
        source, paid = notebook.run("staff.zkp.commit(), paid.zkp.commit()")
        project = session.project()
        # A failed append yields the entry that the author is about to log.
        failing = patch.object(project.workspace.recorder, "append", side_effect=LedgerError("It is away."))
        with failing as append, pytest.raises(LedgerError):
            notebook.run("paid.zkp.prove()")
        *witness_tables, entry = append.call_args.args
        junk = tuple(base64.b64encode(bytes(len(proof))).decode() for proof in entry.proof_bytes())
        statement = {"version": 1, "kind": "asserted", "witnesses": [], "parameters": {}, "results": {}}
        submitted = [
            entry.model_copy(update={"proofs": junk}),
            AssertedEntry(
                statement=statement | {"inputs": [source.id], "outputs": [paid.id]}, reason="", code=""
            ),
        ]
        key = srs.known_key(source.record.srs_id)
        with closing(RemoteLedger(server, token(sub="editor"), verification_key=lambda: key)) as ledger:
            indices = ledger.extend([*witness_tables, *submitted], verifier=lambda *_: None)[-2:]
        assert notebook.run("paid.zkp.prove()").index not in indices
        notebook.run('paid.zkp.save_trail("paid")')
    (receipt,) = parts_of("paid.html")[1]
    assert receipt.inclusion.index not in indices
    assert check("paid.html", signed.editor).verdict == "confirmed"


def test_a_signer_who_runs_the_server_and_serves_other_receipts(signed, server):
    honest = RemoteLedger.receipt
    with kernel(TRACK, READ, *STEPS, "%zkp_track wait") as notebook:
        values = PublishedValues(rows=(("north", "1", "2"),), labels=0, seed="0" * 64, proof="0" * 192)
        with patch.object(RemoteLedger, "receipt", lambda *a, **k: honest(*a, **k).with_values(values)):
            notebook.run('older.zkp.save_trail("served")')
        assert not any(receipt.published for receipt in parts_of("served.html")[1])

        def with_other_entry(*arguments, **options):
            file = honest(*arguments, **options)
            is_step = file.entry.kind != "dataset"
            return (
                file.model_copy(update={"entry": file.entry.model_copy(update={"prover": "x"})})
                if is_step
                else file
            )

        with (
            patch.object(RemoteLedger, "receipt", with_other_entry),
            pytest.raises(LedgerError, match="did not make"),
        ):
            notebook.run('older.zkp.save_trail("other")')
    assert not Path("other.html").exists()


def test_a_signer_who_runs_the_server_and_commits_to_other_values(signed, server, monkeypatch):
    """The server's own setup is the signer's. A frame with declared widths is committed there."""
    monkeypatch.setenv("ZKP_NB_PROVER", "remote")
    srs_id = next(iter(parts_of("older.html")[1][0].setups))
    key = srs.known_key(srs_id)

    def commit_other_values(_, table, depth, seed, progress=None):
        with srs.using(srs_id):
            return LocalProver().commit(table.take(range(table.n_rows)[::-1]), depth, seed)

    with (
        patch.object(RemoteProver, "verification_key", return_value=key),
        patch.object(RemoteProver, "commit", commit_other_values),
        kernel(READ, "%zkp_commit staff", "paid = staff.dropna()") as notebook,
    ):
        notebook.run('paid.zkp.commit(widths={"age": 8})')
        with pytest.raises(ProofRejected, match="is to other values than yours"):
            notebook.run('paid.zkp.commit(widths={"age": 8}).prove(zkp.sum("age"))')


def test_a_server_makes_the_proofs_and_learns_no_file_name_code_or_cell(
    signed, settings, monkeypatch, caplog
):
    planted = ("wombat_payroll", "quokka_secret", "numbat-team")
    frame = staff()
    frame.loc[5, "team"] = planted[2]
    frame.to_csv(f"{planted[0]}.csv", index=False)
    cells = [
        f'people = pd.read_csv("{planted[0]}.csv")',
        f"def {planted[1]}(frame):\n    return frame.dropna()\nkept = {planted[1]}(people)  # {planted[1]}",
        "from sklearn.model_selection import train_test_split\ntrain, test = train_test_split(kept, random_state=0)",
    ]
    caplog.set_level("DEBUG")
    with serving(create_app(settings())) as url:
        monkeypatch.setenv("ZKP_NB_SERVER", url)
        monkeypatch.setenv("ZKP_NB_TOKEN", token())
        monkeypatch.setenv("ZKP_NB_PROVER", "remote")
        with kernel(TRACK, cells[0], 'zkp.request_signature(people, out="people")') as notebook:
            with party("editor"):
                reply = zkp.sign_request("people.request", "Compared")
            zkp.adopt_signatures(reply)
            for cell in (*cells, 'train.zkp.save_trail("train")'):
                notebook.run(cell)
            ledger = session.project().ledger
            logged = b"".join(ledger.receipt(index).to_bytes() for index in range(ledger.size))
            assert {job.task for job in session.project()._prover.jobs()} >= {"setup", "prove"}
    assert check("train.html", signed.editor).verdict == "confirmed"
    stored = b"".join(file.read_bytes() for file in Path("../node").rglob("*") if file.is_file())
    manifest, receipts = parts_of("train.html")
    sent = (
        Path("train.html").read_bytes()
        + manifest.canonical()
        + b"".join(file.to_bytes() for file in receipts)
    )
    assert stored
    for text in planted:
        assert text.encode() not in logged + stored + sent + caplog.text.encode()
