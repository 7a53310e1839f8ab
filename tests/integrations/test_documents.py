"""Croissant, dataset cards, in-toto attestations and metrics files, each read by the tool that it is for."""

from __future__ import annotations

import base64
import hashlib
import json
import shutil
import sys
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb import integrations
from zkp_nb.cli import run
from zkp_nb.ledger.keys import create_key

croissant = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::SyntaxWarning")


@pytest.mark.slow("workflows")
@croissant
def test_croissant_loads_the_published_table(pipeline: Path) -> None:
    import mlcroissant

    for name in ("scored.parquet", "scored.parquet.opening"):
        shutil.copy(pipeline / name, name)
    options = ["--file", "scored.parquet", "--license", "https://spdx.org/licenses/CC0-1.0.html"]
    assert run(["export", "croissant", str(pipeline / "receipts"), *options]) == 0
    dataset = mlcroissant.Dataset(Path("croissant.json").absolute())
    assert [each["records/age"] for each in dataset.records("records")] == [40, 65, 30, 52]
    assert "age >= 18" in dataset.metadata.data_preprocessing_protocol[0]
    assert "could forge" in dataset.metadata.data_limitations[0]
    for each in dataset.metadata.distribution:
        assert hashlib.sha256(Path(each.content_url).read_bytes()).hexdigest() == each.sha256
    assert zkp.trace("receipts").came_from("scored", "loans")


@croissant
def test_croissant_describes_a_table_that_stays_private(pipeline: Path) -> None:
    import mlcroissant

    metadata = mlcroissant.Dataset(
        integrations.write_croissant(pipeline / "receipts", table="adults")
    ).metadata
    assert (metadata.name, metadata.record_sets, len(metadata.data_preprocessing_protocol)) == (
        "adults",
        [],
        1,
    )


@croissant
def test_croissant_names_creators_and_the_date(pipeline: Path) -> None:
    import mlcroissant

    options = [
        "--creator",
        "Example Bank",
        "--creator-person",
        "A. Curator",
        "--date-published",
        "2026-03-31",
    ]
    assert run(["export", "croissant", str(pipeline / "receipts"), "--table", "adults", *options]) == 0
    document = json.loads(Path("croissant.json").read_text())
    assert [(one["@type"], one["name"]) for one in document["creator"]] == [
        ("sc:Organization", "Example Bank"),
        ("sc:Person", "A. Curator"),
    ]
    assert mlcroissant.Dataset("croissant.json").metadata.date_published.date().isoformat() == "2026-03-31"
    for wrong in ({"date_published": "31.3.2026"}, {"creator": {"nme": "x"}}, {"creator": ""}):
        with pytest.raises(zkp.ZkpError, match=r"is not (a date|valid)"):
            integrations.write_croissant(pipeline / "receipts", table="adults", **wrong)


def test_another_file_is_not_attested(pipeline: Path) -> None:
    def attest() -> None:
        integrations.write_attestation(pipeline / "receipts", path="a", file="scored.parquet", sign=False)

    pd.read_parquet(pipeline / "scored.parquet").assign(guess=1).to_parquet("scored.parquet")
    with pytest.raises(zkp.ZkpError, match="opening is missing"):
        attest()
    shutil.copy(pipeline / "scored.parquet.opening", ".")
    with pytest.raises(zkp.ZkpError, match="is not the table `scored`"):
        attest()
    assert not Path("a.jsonl").exists()


@pytest.mark.slow("workflows")
def test_an_attestation_is_valid_signed_and_carries_the_receipts(
    pipeline: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    from google.protobuf.json_format import Parse
    from in_toto_attestation.v1 import statement, statement_pb2

    keys = []
    for name in ("other", "owner"):
        monkeypatch.setenv("ZKP_NB_SIGNING_KEY", f"{name}.key")
        keys.append(create_key(name))
    data, path = pipeline / "scored.parquet", Path("receipts.intoto.jsonl")
    assert run(["export", "in-toto", str(pipeline / "receipts"), "--file", str(data)]) == 0
    envelope = json.loads(path.read_text())
    payload = base64.b64decode(envelope["payload"])
    parsed = statement.Statement.copy_from_pb(Parse(payload, statement_pb2.Statement()))
    parsed.validate()

    trace = zkp.trace(integrations.read_attestation(path, signers=keys))
    assert trace.came_from("scored", "loans")
    digests = [trace.table("scored").record.canonical(), data.read_bytes()]
    assert [it.digest["sha256"] for it in parsed.pb.subject] == [
        hashlib.sha256(it).hexdigest() for it in digests
    ]
    with pytest.raises(zkp.ZkpError, match="None of the given keys"):
        integrations.read_attestation(path, signers=keys[:1])
    path.write_text(json.dumps(envelope | {"payload": base64.b64encode(payload + b" ").decode()}))
    with pytest.raises(zkp.ZkpError, match="None of the given keys"):
        integrations.read_attestation(path, signers=keys)
    with pytest.raises(zkp.ZkpError, match="not a signed attestation"):
        integrations.read_attestation(data, signers=keys)


def test_a_card_keeps_its_text_and_gets_one_section(pipeline: Path) -> None:
    from huggingface_hub import DatasetCard

    before = "---\nlicense: mit # a comment\n---\n# Loans\n"
    card = Path("README.md")
    card.write_text(before)
    integrations.write_dataset_card(pipeline / "receipts" / "adults.zkp")
    card.write_text(card.read_text() + "\n## Citation\n")
    assert run(["export", "card", str(pipeline / "receipts")]) == 0
    text, loaded = card.read_text(), DatasetCard.load(card)
    assert text.startswith(before)
    assert text.endswith("\n## Citation\n")
    assert (loaded.data.license, loaded.text.count("## Verifiable provenance")) == ("mit", 1)
    assert "accuracy 75 %" in text
    assert "could forge" in text
    card.write_text(text.replace("<!-- zkp-nb: end -->", ""))
    with pytest.raises(zkp.ZkpError, match="markers"):
        integrations.write_dataset_card(pipeline / "receipts")


def test_names_stay_text_in_a_card_and_in_file_names() -> None:
    from markdown_it import MarkdownIt

    frame = pd.DataFrame({"` <img src=x> [a](b)": [1, 2]})
    frame.zkp.prove(zkp.sum(*frame.columns), name="../`<b>x</b>")
    html = MarkdownIt().render(integrations.write_dataset_card(frame).read_text())
    assert "&lt;img" in html
    assert not any(each in html for each in ("<img", "<b>", 'href="b"'))
    assert [each.name for each in Path("receipts").iterdir()] == ["0001-b-x-b.zkp"]


@pytest.mark.slow("workflows")
def test_a_frame_stands_for_the_receipts_of_its_lineage() -> None:
    loans = pd.DataFrame({"age": [17, 40, 65]})
    adults, minors = loans[1:], loans[:1]
    loans.zkp.prove(zkp.sum("age"), name="loans")
    adults.zkp.prove(zkp.filter("age >= 18"), parents=loans, name="adults")
    minors.zkp.prove(zkp.filter("age < 18"), parents=loans, name="minors")
    assert [it.name for it in zkp.trace(integrations.save_receipts(adults)).tables] == ["loans", "adults"]
    loans.zkp.prove(zkp.unique("age"))
    assert [fact.kind for fact in zkp.trace(integrations.save_receipts(adults)).order.facts] == ["unique"]
    assert integrations.metrics(adults) == {"loans.sum.age": 122}
    policy = {"allow": {"untrusted_setup": True}, "claims": [{"kind": "sum", "tables": ["loans"]}]}
    assert zkp.report(adults, policy=policy).audit.ok
    with pytest.raises(zkp.ZkpError, match="several tables: adults, minors"):
        integrations.write_attestation(adults, minors, path="a", sign=False)
    with pytest.raises(zkp.ZkpError, match="not committed"):
        integrations.metrics(loans + 1)


def test_an_export_keeps_the_overlap_check_of_an_ancestor_and_drops_its_results() -> None:
    test, train = pd.DataFrame({"x": [2**0.5, 3.0, None]}), pd.DataFrame({"x": [3**0.5, None, 5.0], "y": 1})
    test["y"] = pd.array([None, 1, None], "Int64")
    train.zkp.commit("train")
    test.zkp.prove(zkp.variance("x"), name="test")
    test.zkp.prove(zkp.disjoint(train))
    known = test.dropna()
    known.zkp.prove(parents=test, name="known")
    assert [fact.kind for fact in zkp.trace(integrations.save_receipts(known)).order.facts] == ["plan"]
    assert integrations.metrics(test)


def test_metrics_of_different_conditions_have_different_keys(pipeline: Path) -> None:
    assert run(["export", "metrics", str(pipeline / "receipts")]) == 0
    found = json.loads(Path("metrics.json").read_text())
    assert (found["scored.share.age_lt_40"], found["scored.share.age_gt_40"]) == (0.25, 0.5)


def test_a_metric_key_means_one_column_whatever_else_is_exported(project) -> None:
    names = ["доход", "расход", "price ($)", "price (%)", "net price"]
    frame = pd.DataFrame({name: [place, 1] for place, name in enumerate(names)})
    project.commit(frame, "t")
    receipts = [project.prove(frame, [zkp.sum(name)]) for name in names]
    singly = {key: value for receipt in receipts for key, value in integrations.metrics(receipt).items()}
    assert singly == integrations.metrics(*receipts)
    assert sorted(singly.values()) == [1, 2, 3, 4, 5]
    assert singly["t.sum.net_price"] == 5
    assert all(key.isascii() for key in singly)


def test_a_missing_library_names_its_install_command(pipeline: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "mlcroissant", None)
    with pytest.raises(zkp.ZkpError, match='pip install "mlcroissant'):
        integrations.write_croissant(pipeline / "receipts")
