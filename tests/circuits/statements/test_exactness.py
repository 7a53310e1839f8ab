"""Exact and weak steps, in a receipt and along a chain of receipts; pins; the notes on nulls."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.expressions.columns import Fact
from zkp_nb.circuits.statement import Statement, kinds
from zkp_nb.cli import run
from zkp_nb.verification.verdict import read_receipt
from zkp_nb.views.cards import LogView, dataset_bundle, log_bundle, receipt_bundle, verdict_bundle
from zkp_nb.views.graph import graph_of
from zkp_nb.views.markup import prose, to_html
from zkp_nb.views.receiptview import receipt_view
from zkp_nb.views.traceview import trace_bundle

PEOPLE = pd.DataFrame({"id": range(30), "age": [7 * each % 50 for each in range(30)], "k": [0, 1, 2] * 10})
ADULTS = PEOPLE[PEOPLE.age >= 18]
SOME = PEOPLE.iloc[[1, 4, 9, 16, 25]]
OLD = Path(__file__).parents[2] / "compatibility" / "v1" / "receipts" / "filter.zkp"


@pytest.fixture
def project(tmp_path: Path) -> Iterator[zkp.Project]:
    opened = zkp.Project(tmp_path / "project")
    opened.commit(PEOPLE, "people")
    yield opened
    opened.close()


def test_every_kind_of_step_is_classified() -> None:
    facts = {
        kind for kind, cls in kinds().items() if issubclass(cls, Fact) or (cls.shape and not cls.shape[2])
    }
    no_steps = {
        "all",
        "class-balance",
        "partitioned",
        "rows-checksum",
        "totals-checksum",
        "exchange-checksum",
    }
    assert kinds().keys() - facts - no_steps == {kind for kind, cls in kinds().items() if cls.row_order}


def test_no_kind_inherits_a_property_that_its_circuit_must_justify() -> None:
    for cls in kinds().values():
        for name in ("row_order", "row_local", "additive"):
            assert name in vars(cls) or getattr(cls, name) == getattr(Statement, name), (cls.kind, name)


@pytest.mark.parametrize(
    ("frame", "claim", "weakness"),
    [
        (ADULTS, zkp.filter("age >= 18"), ""),
        (PEOPLE.head(5), zkp.slice(0, 5), ""),
        (ADULTS, zkp.mean("age"), ""),
        (ADULTS, zkp.rows_of(), "Which rows of `people` are in `out` is not proven"),
        (PEOPLE[::-1], zkp.rows_of(), ""),
        (PEOPLE.drop_duplicates("k"), zkp.drop_duplicates("k"), "Which row of `people` was kept"),
        (pd.concat([PEOPLE, SOME]), zkp.append(), "`out` may have rows that did not come from `people`"),
    ],
)
def test_one_step(project: zkp.Project, frame: pd.DataFrame, claim: object, weakness: str) -> None:
    receipt = project.prove(frame, [claim], name="out", parents=PEOPLE)
    verdict = receipt.verify()
    assert (verdict.ok, verdict.status, receipt.status) == (True, "proven", "proven")
    assert receipt.exact is verdict.exact is (not weakness)
    assert " ".join(verdict.weaknesses).startswith(weakness)
    assert ("; weak" in str(verdict)) is ("; weak" in str(receipt)) is bool(weakness)


def test_what_is_not_proven_is_not_exact(project: zkp.Project) -> None:
    committed = project.commit(PEOPLE).receipt
    asserted = project.prove(PEOPLE.assign(age=PEOPLE.age**3 % 101), name="odd", parents=PEOPLE)
    assert asserted.status == "asserted"
    assert not any(each.exact or each.verify().exact for each in (committed, asserted))
    answer = zkp.trace([asserted]).came_from("odd", allow_asserted=True)
    assert (answer.ok, answer.exact) == (True, False)
    assert not zkp.verify(b"{}").exact


def test_the_first_rows_of_a_table_in_unproven_order(project: zkp.Project) -> None:
    ranked = ADULTS.sort_values("age")
    receipts = [
        project.prove(ranked, [zkp.filter("age >= 18")], name="ranked", parents=PEOPLE),
        project.prove(ranked.head(5), [zkp.slice(0, 5)], name="top", parents=ranked),
    ]
    answer = zkp.trace(receipts).came_from("top", "people")
    assert (answer.ok, answer.exact) == (True, False)
    assert "`top` depends on the row order of `ranked`, which is not proven" in answer.sentence
    assert [node.state for node in graph_of(project).nodes] == ["committed", "proven", "weak"]
    assert zkp.trace(receipts).came_from("top", "ranked").exact, "whoever starts there accepts its order"
    top = receipts[1]
    assert not any(
        (top.exact, top.verify().exact, project.log()[0].exact, zkp.trace(top).came_from("top").exact)
    )

    receipts.append(project.prove(ranked, [zkp.sorted_by("age")]))
    assert not project.prove(ranked.head(4), [zkp.slice(0, 4)], parents=ranked).exact, "ages may be tied"
    receipts.append(project.prove(ranked, [zkp.unique("age")]))
    receipts.append(project.prove(ranked.head(3), [zkp.slice(0, 3)], name="three", parents=ranked))
    assert receipts[-1].exact
    assert zkp.trace(receipts).came_from("three", "people").exact
    assert graph_of(project).nodes[-1].state == "proven"


def test_a_trace_finds_an_unproven_order_that_the_prover_keeps_quiet_about(
    project: zkp.Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("zkp_nb.proving.project.recorder.unordered_inputs", lambda *_: ())
    receipts = [
        project.prove(ADULTS, [zkp.filter("age >= 18")], name="adults", parents=PEOPLE),
        project.prove(ADULTS.head(5), [zkp.slice(0, 5)], name="top", parents=ADULTS),
    ]
    assert not zkp.trace(receipts).came_from("top", "people").exact
    assert graph_of(project).nodes[-1].state == "weak"


def test_an_exact_origin_counts_before_an_earlier_weak_one(project: zkp.Project) -> None:
    weak = project.prove(ADULTS, [zkp.rows_of()], name="adults", parents=PEOPLE)
    exact = project.prove(ADULTS, [zkp.filter("age >= 18")], parents=PEOPLE)
    assert not zkp.trace([weak]).came_from("adults").exact
    assert zkp.trace([weak, exact]).came_from("adults").exact
    assert graph_of(project).nodes[-1].state == "proven"


def test_every_view_says_weak(
    project: zkp.Project, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    receipt = project.prove(SOME, [zkp.rows_of()], name="some", parents=PEOPLE)
    why = "the prover could pick them"
    for bundle in (
        receipt_bundle(receipt),
        verdict_bundle(receipt.verify()),
        trace_bundle(zkp.trace(receipt)),
    ):
        assert 'class="zkp-badge zkp-weak' in bundle["text/html"]
        assert 'class="zkp-badge zkp-proven' not in bundle["text/html"]
        assert why in bundle["text/html"]
    assert all("proven, weak" in each for each in log_bundle(LogView(project.log())).values())
    view = receipt_view(receipt.to_bytes(), "here")
    assert (view["status"], view["exact"], view["label"]) == (
        "proven",
        False,
        "partly proven, draft",
    )
    assert why in view["warnings"][0]

    def said(*words: str) -> str:
        assert run([*words, str(receipt.save(tmp_path / "some.zkp"))]) == 0
        return capsys.readouterr().out

    for command in ("verify", "trace"):
        assert "◐" in said(command)
        assert why in said(command)
    assert json.loads(said("verify", "--json"))[0]["exact"] is False
    traced = json.loads(said("trace", "--json"))
    assert traced["answers"][0]["exact"] is traced["tables"][1]["steps"][0]["exact"] is False


def test_views_show_what_is_disclosed_and_escape_names(project: zkp.Project) -> None:
    odd = SOME.rename(columns={"k": "k\u202e\x1b"})
    receipt = project.prove(odd, [zkp.share("age >= 18")], name="few")
    pages = [
        receipt_bundle(receipt)["text/html"],
        json.dumps(receipt_view(receipt.to_bytes(), ""), ensure_ascii=False),
    ]
    for page in pages:
        assert " has only 5 rows: its row count" in page
        assert "share on age: 18" in page
    pages += [dataset_bundle(project.commit(odd))["text/html"], repr(graph_of(project).nodes[-1].columns)]
    for page in pages:
        assert "u202e" in page
        assert not {"\u202e", "\x1b"} & {*page}


def test_a_pin_refuses_a_sample_of_a_reordered_parent(
    project: zkp.Project, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def sampled(project: zkp.Project, parent: pd.DataFrame, name: str) -> zkp.Receipt:
        drawn = parent.iloc[zkp.sample_rows(30, 4, "beacon")]
        return project.prove(
            drawn, [zkp.sample("beacon")], name="drawn", parents=project.commit(parent, name)
        )

    noted = project.commit(PEOPLE)
    other = zkp.Project(tmp_path / "other")
    honest, picked = sampled(project, PEOPLE, "people"), sampled(other, PEOPLE[::-1], "people")
    renamed = sampled(other, PEOPLE.sort_values("age"), "People")
    other.close()
    pinned = {"people": noted.id}
    assert zkp.verify(honest, pinned=pinned)
    assert zkp.verify(picked)
    assert "`people` is not the table that you pinned" in zkp.verify(picked, pinned=pinned).failure
    assert "No table is called `people`" in zkp.verify(renamed, pinned=pinned).failure
    assert "all 64 digits" in zkp.verify(honest, pinned={"people": noted.id[:16]}).failure

    unrelated = project.commit(SOME, "some").receipt
    files = [str(each.save(tmp_path / f"{at}.zkp")) for at, each in enumerate((honest, unrelated, picked))]
    pin = f"--pin=people={noted.id}"
    assert run(["verify", pin, *files[:2]]) == 0
    assert "`people` is the table that you pinned." in capsys.readouterr().out
    assert run(["verify", pin, files[1]]) == 1
    assert run(["verify", pin, *files]) == 1
    assert run(["verify", "--pin=people", files[0]]) == 2


def test_sentences_say_how_nulls_are_treated(project: zkp.Project) -> None:
    gaps = PEOPLE.assign(age=PEOPLE.age.astype("Int64").mask(PEOPLE.id == 3))
    counted = "Comparisons of nulls, of which age may have some, count as no."
    assert project.prove(gaps, [zkp.share("not (age < 18)")]).sentence.endswith(counted)
    assert counted not in project.prove(gaps, [zkp.share("age >= 18")]).sentence
    assert counted not in project.prove(PEOPLE, [zkp.share("not (age < 18)")]).sentence
    correlation = project.prove(gaps, [zkp.correlation("id", "age")])
    assert correlation.sentence.endswith("Rows with a null in age are left out.")
    kept = gaps[~gaps.age.isin(SOME.age)]
    anti = project.prove(kept, [zkp.anti_join(project.commit(SOME, "some"), "age")], parents=gaps)
    assert anti.sentence.endswith("A null in age matches nothing.")


def test_jupyters_checkpoints_are_not_read(project: zkp.Project, tmp_path: Path) -> None:
    stale = tmp_path / "receipts" / ".ipynb_checkpoints"
    stale.mkdir(parents=True)
    (stale / "people-checkpoint.zkp").write_text("half a file")
    project.commit(PEOPLE).receipt.save(stale.parent / "people.zkp")
    assert [Path(each.name).name for each in zkp.trace(stale.parent).receipts] == ["people.zkp"]
    assert len(zkp.trace(stale).receipts) == 1, "unless they are asked for"


def test_views_list_what_an_old_receipt_assumes(capsys: pytest.CaptureFixture[str]) -> None:
    verdict = zkp.verify(OLD)
    assumed = verdict.assumptions[0].rstrip(".")
    traced = zkp.trace(OLD)
    assert traced.came_from(traced.results[0].id).assumptions == verdict.assumptions
    for bundle in (
        receipt_bundle(zkp.Receipt.of(read_receipt(OLD))),
        verdict_bundle(verdict),
        trace_bundle(traced),
    ):
        assert f"Assumed, not proven: {to_html(prose(assumed))}" in bundle["text/html"]
    assert assumed in receipt_view(OLD.read_bytes(), "here")["warnings"][0]
    for command in ("verify", "trace"):
        assert run([command, str(OLD)]) == 1
        assert assumed in capsys.readouterr().out
    assert run(["verify", "--json", str(OLD)]) == 1
    assert json.loads(capsys.readouterr().out)[0]["assumptions"] == [*verdict.assumptions]


def test_a_newer_receipt_is_not_called_refused(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    newer = tmp_path / "newer.zkp"
    newer.write_text(json.dumps(json.loads(OLD.read_bytes()) | {"version": 99}))
    assert receipt_view(newer.read_bytes(), "here")["label"] == "not checked"
    assert "zkp-badge zkp-unchecked" in verdict_bundle(zkp.verify(newer))["text/html"]
    for command, said in (("verify", "NOT CHECKED"), ("trace", "is not checked")):
        assert run([command, str(newer)]) == 1
        assert said in capsys.readouterr().out
