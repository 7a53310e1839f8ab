"""File names and the literals of code reach no export, unless the user chooses that."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.integrations.mlflow_helpers import mlflow as mlflow
from tests.notebook.conftest import loans as loans
from tests.notebook.conftest import notebook as notebook
from tests.verification.auditing.evaluations_helpers import cosign
from tests.verification.auditing.services import answering
from zkp_nb import integrations
from zkp_nb.cli import run
from zkp_nb.ledger.keys import create_key
from zkp_nb.notebook import session
from zkp_nb.views.graphview import graph_bundle
from zkp_nb.views.traceview import trace_bundle

pytestmark = pytest.mark.filterwarnings("ignore:::mlflow", "ignore:The filesystem .* backend")

FOLDER, FILE, NOTEBOOK = "planted_folder", "planted_file", "planted_notebook"
IN_COMMENT, IN_COLUMN, IN_ASSERTED_STEP = "planted_in_comment", "planted_in_column", "planted_in_asserted"

CELLS = (
    f"import pandas as pd\ndf = pd.read_csv('{FOLDER}/{FILE}.csv')",
    f"adults = df[df.age >= 18].assign(double=df.income * 2)  # {IN_COMMENT}",
    f"coded = adults.assign(code=adults.age.map(lambda age: hash(str(age) + '{IN_COLUMN}') % 97))",
    f"mixed = coded[['age', 'code']].map(lambda n: hash(str(n) + '{IN_ASSERTED_STEP}') % 999)"
    ".sort_values('age').head(25)",
    "%zkp_track wait",
    "mixed.zkp.prove(zkp.mean('age'))",
)


def layers(content: bytes) -> Iterator[bytes]:
    """Some content, and all that it holds in base64 at any depth, as attestations and reports hold receipts."""
    yield content
    for encoded in re.findall(rb"[A-Za-z0-9+/]{40,}", content):
        yield from layers(base64.b64decode(encoded[: len(encoded) // 4 * 4]))


def planted_in(content: bytes) -> set[str]:
    return {word.decode() for layer in layers(content) for word in re.findall(rb"planted_[a-z_]+", layer)}


def planted_under(path: Path) -> set[str]:
    files = [file for file in (path, *path.rglob("*")) if file.is_file()]
    assert files, path
    return planted_in(b"\n".join(part for file in files for part in (bytes(file), file.read_bytes())))


def track(notebook, loans, monkeypatch, publish):
    monkeypatch.setenv("JPY_SESSION_NAME", f"{NOTEBOOK}.ipynb")
    Path(FOLDER).mkdir()
    loans.to_csv(f"{FOLDER}/{FILE}.csv", index=False)
    for cell in (f"import zkp_nb as zkp\nzkp.set_disclosure(publish={publish})", "%zkp_track on", *CELLS):
        notebook.run(cell)
    assert [node.state for node in session.graph().read().nodes] == [
        "committed",
        "proven",
        "weak",
        "asserted",
    ]
    return notebook.run("mixed")


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize(("publish", "chosen"), [([], set()), (["code"], {IN_ASSERTED_STEP})])
def test_exports_have_only_what_the_user_chose(
    notebook, loans, mlflow, monkeypatch, tmp_path, publish, chosen
):
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    create_key("ada@example.org")
    mixed = track(notebook, loans, monkeypatch, publish)

    # Python exports a frame, with its vault at hand.
    integrations.save_receipts(mixed, folder="receipts")
    integrations.log_mlflow(mixed, allow="asserted")
    integrations.write_croissant(mixed, path="croissant/croissant.json", allow="asserted")
    integrations.write_dataset_card(mixed, path="card/README.md", allow="asserted")
    integrations.write_attestation(mixed, path="signed.jsonl", allow="asserted")
    notebook.run("%zkp_report mixed --out report.html")
    notebook.run("mixed.zkp.save_trail('trail.html')")
    with answering(cosign) as witness:
        assert run(["export", "log", "--witness", witness, "--out", "ledger.zkplog"]) == 0
    assert (
        run(["export", "in-toto", "receipts", "--allow", "asserted", "--unsigned", "--out", "unsigned.jsonl"])
        == 0
    )
    with_receipts = (
        "receipts mlruns croissant card signed.jsonl unsigned.jsonl report.html trail.html ledger.zkplog"
    )
    for name in with_receipts.split():
        assert planted_under(Path(name)) == chosen, name

    assert run(["export", "metrics", "receipts", "--allow", "asserted", "--out", "metrics.json"]) == 0
    assert planted_under(Path("metrics.json")) == set()
    assert planted_in(repr(integrations.openlineage_events(mixed, allow="asserted")).encode()) <= chosen
    assert planted_in(repr(trace_bundle(zkp.trace("receipts"))).encode()) <= chosen


def test_the_picture_in_the_owners_notebook_has_the_files_name_and_no_code(notebook, loans, monkeypatch):
    track(notebook, loans, monkeypatch, [])
    saved = graph_bundle(session.graph())
    assert planted_in(saved["image/svg+xml"].encode()) == {FILE}
    assert planted_in(saved["text/html"].encode()) == {FILE}
    assert planted_in(saved["text/plain"].encode()) == set()
