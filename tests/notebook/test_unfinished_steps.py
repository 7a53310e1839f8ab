"""A step that is interrupted, or too large for the log, leaves the log truthful."""

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import EntryTooLarge, ProvingInterrupted, ReceiptError
from zkp_nb.ledger import sizes
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.proving import LocalProver
from zkp_nb.proving.disclosure.policy import Policy

pytestmark = pytest.mark.slow("workflows")


def logged(project):
    return [line.status for line in reversed(project.log())]


def interrupt(*_):
    raise KeyboardInterrupt


@pytest.fixture
def no_proofs(monkeypatch):
    monkeypatch.setattr(LocalProver, "prove", lambda *_: pytest.fail("A proof was begun."))


@pytest.mark.parametrize(
    ("command", "records"),
    [
        ("adults.zkp.prove()", 1),
        ("adults.zkp.prove(zkp.filter('age >= 18'))", 1),
        ("%zkp_prove adults minors", 2),
    ],
)
def test_an_interrupted_frame_is_not_logged_as_a_source(notebook, loans, monkeypatch, command, records):
    notebook.set(loans=loans, zkp=zkp)
    notebook.run("%zkp_commit loans")
    notebook.run("adults = loans[loans.age >= 18]\nminors = loans[loans.age < 18]")
    with monkeypatch.context() as patched:
        patched.setattr(LocalProver, "prove", interrupt)
        with pytest.raises(ProvingInterrupted, match="an unfinished step is not logged"):
            notebook.run(command)
    project = session.project()
    assert logged(project) == ["committed"]
    assert project.dataset(loans[loans.age >= 18]) is None
    receipt = notebook.run(command)
    assert receipt.verify().valid
    assert "`adults`" in receipt.sentence
    assert logged(project) == ["committed"] * (1 + records) + ["proven"]


def long_strings(count=400):
    return [f"{number:04}" + "x" * 200 for number in range(count)]


def test_a_claim_too_large_is_refused_before_proving(project, no_proofs):
    labels = pd.DataFrame({"label": long_strings()[:5]})
    project.commit(labels, "labels")
    claims = [zkp.share(zkp.col("label").isin(long_strings()[start::8])) for start in range(8)]
    with pytest.raises(EntryTooLarge, match="65,535 bytes"):
        project.prove(labels, claims)
    assert logged(project) == ["committed"]


def test_a_derivation_too_large_is_asserted(notebook, no_proofs):
    notebook.set(labels=pd.DataFrame({"label": long_strings()[:5] * 2}))
    notebook.run("%zkp_track on --log-all")
    try:
        mapping = {text: f"{text}!" for text in long_strings(2200)}
        notebook.run(f"out = labels.groupby(labels.label.map({mapping})).size().reset_index(name='n')")
        notebook.run("%zkp_track wait")
        *_, version = current().versions()
    finally:
        notebook.run("%zkp_track off")
    assert version.state == "asserted"
    assert "at most 1,048,576" in version.receipt.file.entry.reason
    assert version.receipt.verify().valid


def test_code_too_long_for_the_log_is_left_out(project, loans):
    project.policy = Policy(publish=["code"])
    code = "\n".join(f"out = scramble_{number}(loans)" for number in range(4_000))
    receipt = project.prove(loans[["age"]] ** 5 % 97, parents=loans, code=code)
    assert receipt.status == "asserted"
    assert "too long for the log" in receipt.file.entry.reason


def test_the_size_is_known_exactly_before_proving(tmp_path, loans, monkeypatch):
    """With its proofs, type proofs and layouts."""
    checked = []

    def check(key, records, entries=()):
        checked.extend(len(entry.canonical()) for entry in entries)
        sizes.check_receipt_size(key, records, entries)

    monkeypatch.setattr("zkp_nb.proving.project.committed_tables.check_receipt_size", check)
    project = zkp.Project(tmp_path / "first")
    entry = project.prove(loans, [zkp.mean("income")]).file.entry
    project.close()
    assert entry.type_proofs
    assert checked == [len(entry.canonical())] * 2


def test_a_receipt_too_large_is_refused_before_proving(project, loans, monkeypatch, no_proofs):
    record = project.commit(loans, "loans").record
    key = LocalProver().verification_key()
    without_proofs = sizes._ENVELOPE + len(key) * 4 // 3 + len(record.canonical()) + sizes._INCLUSION
    monkeypatch.setattr(sizes, "MAX_RECEIPT_BYTES", without_proofs)
    with pytest.raises(ReceiptError, match="The receipt would take"):
        project.prove(loans, [zkp.mean("income")])
