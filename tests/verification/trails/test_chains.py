"""A colleague continues a delivered trail under a seal of their own, and others try to pass off a stretch."""

import shutil
from contextlib import contextmanager
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.cards_helpers import card_of
from tests.verification.trails.conftest import READ, check, first_line, kernel, parts_of, write_trail
from tests.verification.trails.forged_trails_helpers import failure_of, with_trapdoor
from zkp_nb.errors import MethodError
from zkp_nb.formats.embedded import embedded_receipts
from zkp_nb.formats.trails import TrailManifest, ValuesSeal, receipt_digests
from zkp_nb.ledger.keys import required_signer
from zkp_nb.notebook import session
from zkp_nb.signing.receiving import receive
from zkp_nb.verification.openings import Opening, cast_to_record, opened_table
from zkp_nb.verification.trails.chain import read_chain

TRACK = "%zkp_track on"
RECEIVE = 'paid = pd.read_parquet("clean/paid.parquet")'


@contextmanager
def stranger(name):
    """A party who has not installed the signer's setup either."""
    with party(name), pytest.MonkeyPatch.context() as patched:
        patched.setenv("ZKP_NB_CACHE", str(Path(f"{name} cache").absolute()))
        yield


@pytest.fixture(scope="session")
def continued_trail(delivered_split, tmp_path_factory):
    folder = shutil.copytree(delivered_split.folder, tmp_path_factory.mktemp("chain") / "work")
    with pytest.MonkeyPatch.context() as patched:
        patched.chdir(folder)
        with stranger("ben"):
            ben = zkp.create_key("ben@example.org")
            with kernel() as notebook:
                for cell in (TRACK, RECEIVE, "train = paid[paid.age >= 30]"):
                    notebook.run(cell)
                card = card_of(notebook, "train")
                notebook.run("zkp.deliver('second', train=train)")
    shutil.rmtree(folder / "ben cache")
    return folder, ben, card


@pytest.fixture
def chain(continued_trail, delivered_split, tmp_path, monkeypatch):
    """Ann has delivered `paid` in the folder `clean`, and Ben a filter of it in `second`."""
    folder, ben, card = continued_trail
    monkeypatch.chdir(shutil.copytree(folder, tmp_path / "work"))
    return type(delivered_split)(**vars(delivered_split), ben=ben, card=card)


def stretches_and_receipts():
    """Ann's manifest and Ben's, and then the receipts of each."""
    anns, bens = read_chain(Path("second")).stretches
    receipts = parts_of("second/trail.html")[1]
    own = [
        [file for file in receipts if receipt_digests([file])[0] in stretch.receipts]
        for stretch in (anns, bens)
    ]
    return anns, bens, *own


def resealed(by, receipts, continues):
    frame = read_chain(Path("second")).last.frames[0]
    with party(by):
        return TrailManifest.of(frame, receipts, continues).sealed((), required_signer())


def test_the_reader_confirms_both_stretches(chain):
    audit = check("second", chain.editor)
    assert first_line(audit).startswith("Confirmed. `train` (34 rows) came from `staff` (48 rows) by 2 steps")
    notes = "\n".join(audit.verdict_lines())
    assert f"Stretch 1, up to `paid`, is sealed by {chain.author}" in notes
    assert f"Stretch 2, up to `train`, is sealed by {chain.ben}" in notes
    assert "The maker of the setup could have added a stretch" in notes
    assert [stretch["author"] for stretch in audit.to_json()["trail"]["stretches"]] == [
        chain.author,
        chain.ben,
    ]


def test_the_colleagues_card_covers_the_whole_trail(chain):
    assert "from staff, signed by editor@example.org, in 2 exact steps." in chain.card[0]
    assert "author@example.org delivered" in " ".join(chain.card)


def test_the_reader_requires_the_authors(chain):
    audit = check("second", chain.editor, authors=[chain.author, chain.ben])
    assert audit.status == "confirmed"
    assert "could have added" not in "\n".join(audit.verdict_lines())
    assert chain.ben in failure_of(check("second", chain.editor, authors=chain.author))
    with pytest.raises(MethodError, match="public key"):
        check("second", chain.editor, authors="ben@example.org")


def test_the_second_delivery_passes_on_no_earlier_opening(chain):
    earlier = Opening.read("clean/paid.opening")
    whole = b"".join(path.read_bytes() for path in Path("second").iterdir())
    whole += b"".join(content for _, content in embedded_receipts("second/trail.html"))
    whole += b"".join(stretch.canonical() for stretch in read_chain(Path("second")).stretches)
    for secret in (earlier.seed, earlier.seal.salt, earlier.seal.digest):
        assert secret.encode() not in whole


def test_the_forgers_own_writer_passes_with_honest_stretches(chain):
    anns, _, earlier, later = stretches_and_receipts()
    forged = write_trail([anns, resealed("ben", later, [anns])], [*earlier, *later])
    assert check(forged, chain.editor, authors=[chain.author, chain.ben]).status == "confirmed"


def test_a_stretch_that_is_left_out(chain):
    anns, bens, earlier, later = stretches_and_receipts()
    for receipts in (later, [*earlier, *later]):
        assert "left out or replaced" in failure_of(check(write_trail([bens], receipts), chain.editor))
    assert "left out" in failure_of(check(write_trail([anns, bens], later), chain.editor))
    with party("ben"):
        as_his_own = TrailManifest.of(bens.frames[0], [*earlier, *later]).sealed(
            anns.statements, required_signer()
        )
    assert "is for another author" in failure_of(
        check(write_trail(as_his_own, [*earlier, *later]), chain.editor)
    )


def test_a_stretch_that_is_replaced_or_taken_from_another_chain(chain):
    anns, bens, earlier, later = stretches_and_receipts()
    with (
        party("author"),
        kernel(TRACK, READ, "paid = staff[staff.pay > 40_000]", "zkp.deliver('other', paid=paid)"),
    ):
        pass
    other, others_receipts = parts_of("other/trail.html")
    receipts = [*others_receipts, *later]
    assert "left out or replaced" in failure_of(check(write_trail([other, bens], receipts), chain.editor))
    grafted = write_trail([other, resealed("ben", later, [other])], receipts)
    assert "No signer whom you gave vouches for `paid" in failure_of(check(grafted, chain.editor))
    beside = write_trail([other, anns, bens], [*earlier, *receipts])
    assert "a stretch that it does not continue" in failure_of(check(beside, chain.editor))


def test_a_stretch_without_its_seal(chain):
    anns, bens, earlier, later = stretches_and_receipts()
    unsealed = TrailManifest.of(bens.frames[0], later, [anns])
    assert "has not sealed" in failure_of(
        check(write_trail([anns, unsealed], [*earlier, *later]), chain.editor)
    )
    # An earlier stretch without statements needs no seal while it stands alone, and could hold forged steps.
    smuggled = TrailManifest.of(bens.frames[0], later)
    forged = write_trail([anns, smuggled, resealed("ben", [], [anns, smuggled])], [*earlier, *later])
    assert "has not sealed" in failure_of(check(forged, chain.editor))


def test_a_stretch_that_the_signer_has_sealed(chain):
    anns, _, earlier, later = stretches_and_receipts()
    forged = write_trail([anns, resealed("editor", later, [anns])], [*earlier, *later])
    assert "A signer has sealed a stretch" in failure_of(check(forged, chain.editor))


def test_a_second_key_under_the_authors_name(chain):
    anns, _, earlier, later = stretches_and_receipts()
    with party("impostor"):
        impostor = zkp.create_key("ben@example.org")
    forged = write_trail([anns, resealed("impostor", later, [anns])], [*earlier, *later])
    assert impostor in "\n".join(check(forged, chain.editor).verdict_lines())
    assert impostor in failure_of(check(forged, chain.editor, authors=[chain.author, chain.ben]))


def cause_of_refusal(name="carl"):
    with stranger(name), kernel():
        project = session.project()
        reason = receive(project, Path("clean/paid.parquet"), pd.read_parquet("clean/paid.parquet"))
        assert not project._setups.signed.by_id()
    return str(reason)


def test_a_folder_with_wrong_points_in_its_setup(delivered):
    setup = bytearray(Path("clean/setup.bases").read_bytes())
    # Two valid points in each other's place
    setup[-128:] = setup[-64:] + setup[-128:-64]
    Path("clean/setup.bases").write_bytes(setup)
    assert "damaged or forged" in cause_of_refusal()
    Path("clean/setup.bases").unlink()
    assert "lacks the signer's trusted setup" in cause_of_refusal()


def test_a_sender_and_a_signer_who_open_the_commitment_to_other_values(delivered):
    honest = Opening.read("clean/paid.opening")
    invented = pd.read_parquet("clean/paid.parquet").assign(pay=99_000)
    invented.to_parquet("clean/paid.parquet")
    assert "not the frame that was delivered" in cause_of_refusal()
    record = parts_of("clean/trail.html")[1][-1].records()[honest.dataset]
    cells = opened_table(cast_to_record(invented, record), record, bytes.fromhex(honest.seed)).columns
    honest.model_copy(update={"seal": ValuesSeal.of(record.id, cells, required_signer())}).save(
        "clean/paid.opening"
    )
    with with_trapdoor():
        assert check("clean", delivered.editor).status == "confirmed", "the two together can deceive a reader"
        assert "not the frame that was delivered" in cause_of_refusal()


def test_a_damaged_trail_or_opening_is_not_continued(delivered):
    shutil.copy("out/X_train.opening", "clean/paid.opening")
    assert "its opening is missing" in cause_of_refusal()
    manifest, receipts = parts_of("clean/trail.html")
    write_trail(manifest.model_copy(update={"signature": ""}), receipts, "clean/trail.html")
    assert "its trail does not pass the check" in cause_of_refusal()
