"""The whole way, with the real engine: from a frame to a receipt that both verifiers accept."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pytest

from zkp_nb.circuits import compilation
from zkp_nb.circuits.programs import packing
from zkp_nb.circuits.programs.packing import Pack
from zkp_nb.errors import (
    LedgerError,
    LedgerInconsistent,
    ProvingInterrupted,
    StatementError,
    StatementFalse,
    TableError,
)
from zkp_nb.formats.records import ProofEntry
from zkp_nb.ledger import Ledger
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt


@pytest.fixture
def people() -> pd.DataFrame:
    rng = np.random.default_rng(7)
    frame = pd.DataFrame(
        {
            "age": rng.integers(0, 100, 500),
            "state": rng.choice(["CA", "NY", "TX"], 500),
            "price": rng.integers(100, 99_999, 500) / 100,
        }
    )
    frame.loc[::9, "price"] = np.nan
    return frame


def assert_proven(receipt: Receipt, sentence: str) -> None:
    assert receipt.status == "proven"
    assert receipt.sentence == sentence
    verdict = receipt.verify(verifier="both")
    assert verdict.ok, str(verdict)
    assert verdict.sentence == sentence
    assert all(len(proof) <= 1024 for proof in receipt.proofs)


FACTS: list[tuple[Callable[[], Claim], str]] = [
    (lambda: claims.sum("age"), "The sum of age in `people` is"),
    (lambda: claims.mean("price", "age"), "The means of columns of `people` are: price about 501.27"),
    (lambda: claims.variance("age"), "The sample variance of age in `people` is about"),
    (lambda: claims.std("price", ddof=0), "The population standard deviation of price in `people` is about"),
    (lambda: claims.nulls("price"), "In `people` price has 56 nulls."),
    (lambda: claims.between("age", 0, 99), "Every value of age in `people`"),
    (
        lambda: claims.between("price", 1, 1000),
        "Every value of price in `people` that is not null lies between",
    ),
]


@pytest.mark.parametrize(("claim", "sentence"), FACTS)
def test_facts(project: Project, people: pd.DataFrame, claim: Callable[[], Claim], sentence: str) -> None:
    project.commit(people, "people")
    receipt = project.prove(people, [claim()])
    assert receipt.sentence.startswith(sentence)
    assert_proven(receipt, receipt.sentence)


def test_several_claims_in_one_receipt(project: Project, people: pd.DataFrame) -> None:
    receipt = project.prove(people, [claims.sum("age"), claims.nulls("state")], name="people")
    assert (
        receipt.sentence
        == f"The sum of age in `people` is {people.age.sum():,}. In `people` state has 0 nulls."
    )
    assert len(receipt.proofs) == 1
    assert_proven(receipt, receipt.sentence)


def test_origins_are_found(project: Project, people: pd.DataFrame) -> None:
    project.commit(people, "people")
    shuffled = people.sample(frac=1, random_state=1)
    assert_proven(
        project.prove(shuffled, name="shuffled"), "`shuffled` has exactly the rows of `people` in any order."
    )
    adults = people[people.age >= 18]
    assert_proven(
        project.prove(adults, name="adults", parents=[people], hints=[claims.filter("age >= 18")]),
        "`adults` is exactly the rows of `people` with age >= 18, in any order.",
    )
    assert_proven(
        project.prove(adults.head(20), name="head", parents=[adults]),
        "Every row of `head` is a row of `adults` used at most once.",
    )


def test_a_frame_without_parents_conforms_to_its_schema(project: Project, people: pd.DataFrame) -> None:
    receipt = project.prove(people, name="people")
    assert receipt.sentence.startswith("In `people`, these ")
    assert_proven(receipt, receipt.sentence)


def test_polars_and_pandas_share_a_history(project: Project, people: pd.DataFrame) -> None:
    committed = project.commit(people, "people")
    same = pl.from_pandas(people)
    assert project.commit(same).id == committed.id
    texans = same.filter(pl.col("state") == "TX")
    receipt = project.prove(texans, [claims.filter("state == 'TX'")], name="texans", parents=[same])
    assert_proven(receipt, "`texans` is exactly the rows of `people` with state == 'TX', in any order.")
    assert [each.status for each in project.history(people)] == ["committed", "proven"]


def test_a_split(project: Project, people: pd.DataFrame) -> None:
    project.commit(people, "people")
    train, test = people.iloc[:400], people.iloc[400:]
    project.commit(test, "test")
    receipt = project.prove(train, [claims.split(test)], name="train", parents=[people])
    assert_proven(
        receipt,
        "Each row of `people` is in exactly one of `train` and `test`, and they have no other rows."
        " The assignment is not proven to be random, and duplicate rows can be in different parts.",
    )


def test_a_child_of_prices_that_are_whole_numbers(project: Project) -> None:
    """The types of a child follow its parent, whatever its own rows look like."""
    prices = pd.DataFrame({"price": [1.25, 2.0, 3.0, 4.5]})
    project.commit(prices, "prices")
    whole = prices[prices.price.isin([2.0, 3.0])]
    receipt = project.prove(whole, name="whole", parents=[prices])
    assert receipt.status == "proven"
    assert receipt.verify().ok


def test_floats_of_another_table_leave_exact_columns_exact(project: Project) -> None:
    prices = pd.DataFrame({"id": [1, 2, 3], "price": [1.5, 2.25, 3.1]})
    committed = project.commit(prices, "prices")
    noisy = prices.assign(price=prices.price / 3.1)
    project.commit(noisy, "noisy")
    project.commit(prices.assign(price=[0.125, 1.0, 2.0]), "finer")
    assert project.commit(prices).id == committed.id
    assert project.prove(prices, [claims.sum("price")]).status == "proven"
    rounded = noisy.round(2)
    assert project.prove(rounded, [claims.sum("price")], name="rounded", parents=[noisy]).status == "proven"


@pytest.mark.parametrize("given", [True, False])
def test_a_child_of_floats_that_looks_exact(project: Project, given: bool) -> None:
    shares = pd.DataFrame({"id": [1, 2, 3, 4], "share": [1 / 3, 0.5, None, 1.0]})
    project.commit(shares, "shares")
    receipt = project.prove(shares.iloc[1:], name="exact", parents=[shares] if given else ())
    assert receipt.status == "proven"


def test_a_step_that_changed_nothing_is_compared_with_the_parent_that_was_named(project: Project) -> None:
    prices = pd.DataFrame({"price": [1, 2, 3]})
    project.commit(pd.DataFrame({"price": [1, 2, 3, 4]}), "longer")
    project.commit(prices, "prices")
    receipt = project.prove(prices.dropna(), [claims.drop_nulls()], parents=prices)
    assert receipt.sentence.startswith("`prices` is exactly the rows of `prices` in which price is not null")
    assert receipt.verify().ok
    assert "longer" not in project.prove(prices.dropna(), parents=prices).sentence


def test_what_no_statement_covers_is_asserted(project: Project, people: pd.DataFrame) -> None:
    project.commit(people, "people")
    strange = pd.DataFrame({"x": [1, 2, 3]})
    receipt = project.prove(strange, name="strange", parents=[people], code="strange = f(people)")
    assert receipt.status == "asserted"
    assert receipt.proofs == ()
    assert str(receipt).splitlines() == [
        "`strange` is said to come from `people`; nothing about it is proven. [asserted]",
        f"Why no proof: {receipt.file.entry.reason}",
    ]
    assert receipt.verify().status == "asserted"


def test_an_origin_that_is_not_found_is_not_made_up(project: Project, people: pd.DataFrame) -> None:
    project.commit(people, "people")
    receipt = project.prove(pd.DataFrame({"x": [1, 2, 3]}), name="strange")
    assert str(receipt).splitlines()[0] == "Nothing is proven about where `strange` came from. [asserted]"
    assert receipt.verify().sentence == receipt.sentence == project.log(1)[0].sentence


def test_the_same_again_is_not_proven_again(project: Project, people: pd.DataFrame) -> None:
    first = project.prove(people, [claims.sum("age")], name="people")
    again = project.prove(people, [claims.sum("age")])
    assert again.index == first.index
    assert again.proof == first.proof
    assert again.timings.prove is None


def test_a_new_session_knows_the_frame_again(tmp_path: Path, people: pd.DataFrame) -> None:
    with_opening = Project(tmp_path / "p")
    committed = with_opening.commit(people, "people")
    with_opening.close()
    later = Project(tmp_path / "p")
    assert later.commit(people).id == committed.id
    assert later.prove(people, [claims.sum("age")]).verify().ok
    later.close()


def test_two_proofs_of_one_statement_share_no_element(tmp_path: Path, people: pd.DataFrame) -> None:
    """In the same ledger, with the same commitments: only the prover's randomness differs."""
    project = Project(tmp_path / "p")
    project.commit(people, "people")
    subject = project.workspace.bind_with_parents(project.commit(people).id, (), people)
    statement = claims.between("age", 0, 99).state(subject)
    project._gate.clear_claims([statement])
    elements = []
    for _ in range(2):
        proof = project._recorder.prove_anew(statement, None)
        entry = proof.file.entry
        assert isinstance(entry, ProofEntry)
        data = entry.proof_bytes()[0]
        elements.append({data[at : at + 32] for at in range(0, len(data), 32)})
    assert elements[0].isdisjoint(elements[1])
    project.close()


def test_a_declared_width_makes_smaller_proofs(project: Project, people: pd.DataFrame) -> None:
    sizes = []
    for widths in ({}, {"age": 8}):
        project.commit(people, "people", widths=widths)
        old = people[people.age >= 65]
        receipt = project.prove(old, [claims.filter("age >= 65")], name="old", parents=[people])
        assert receipt.verify().ok
        sizes.append(len(receipt.proof))
    assert sizes[1] < sizes[0]


def test_tables_that_one_proof_needs_stay_at_hand(
    project: Project, people: pd.DataFrame, monkeypatch: pytest.MonkeyPatch
) -> None:
    """However little the session keeps between the user's verbs."""
    monkeypatch.setattr("zkp_nb.proving.project.committed_tables.HELD_BYTES", 1)
    old = people[people.age >= 65]
    receipt = project.prove(old, [claims.filter("age >= 65")], name="old", parents=[people])
    assert receipt.verify().ok


def test_false_claims_are_refused_without_a_trace(project: Project, people: pd.DataFrame) -> None:
    project.commit(people, "people")
    size = project.ledger.size
    with pytest.raises(StatementFalse):
        project.prove(people, [claims.between("age", 0, 50)])
    with pytest.raises(StatementFalse):
        project.prove(people, [claims.same_rows()], parents=[people.iloc[1:]])
    assert all(line.status == "committed" for line in project.log() if line.index >= size)


def test_interrupted_proving_writes_nothing(project: Project, people: pd.DataFrame) -> None:
    project.commit(people, "people")
    size = project.ledger.size

    def stop(stage: str, done: int, total: int) -> None:
        raise KeyboardInterrupt

    with pytest.raises((ProvingInterrupted, KeyboardInterrupt)):
        project.prove(people, [claims.between("age", 0, 99)], progress=stop)
    assert project.ledger.size == size
    assert project.prove(people, [claims.between("age", 0, 99)]).verify().ok


@pytest.mark.parametrize(
    "frame",
    [
        pd.DataFrame(),
        pd.DataFrame([[1, 2]], columns=["x", "x"]),
        pd.DataFrame({None: [1]}),
        pd.DataFrame({"x": [{1}, {2}]}),
        42,
    ],
)
def test_bad_frames_get_a_sentence(project: Project, frame: object) -> None:
    with pytest.raises(TableError) as caught:
        project.commit(frame)
    assert str(caught.value).count(".") >= 1


@pytest.mark.parametrize(
    "claim",
    [
        lambda: claims.sum("state"),
        lambda: claims.mean("nowhere"),
        lambda: claims.filter("age >"),
        lambda: claims.between("age", "a", "b"),
        lambda: claims.filter("__import__('os').getcwd()"),
    ],
)
def test_bad_claims_get_a_sentence(
    project: Project, people: pd.DataFrame, claim: Callable[[], Claim]
) -> None:
    with pytest.raises((StatementError, TableError)):
        project.prove(people, [claim()], parents=[people.head(400)])


def test_an_unknown_frame_has_no_history(project: Project, people: pd.DataFrame) -> None:
    with pytest.raises(StatementError, match="not committed"):
        project.history(people)


def test_a_ledger_that_lost_entries_is_not_opened(tmp_path: Path, people: pd.DataFrame) -> None:
    folder = tmp_path / "p"
    project = Project(folder)
    project.commit(people, "people")
    project.close()
    files = {path: path.read_bytes() for path in folder.iterdir() if path.is_file()}
    project = Project(folder)
    project.commit(people.head(10), "more")
    project.close()
    for path in folder.iterdir():
        path.unlink()
    for path, content in files.items():
        path.write_bytes(content)
    with pytest.raises(LedgerInconsistent):
        Project(folder)


def test_what_was_tried_is_not_put_together_again(
    project: Project, people: pd.DataFrame, monkeypatch: pytest.MonkeyPatch, compiled_anew: None
) -> None:
    """Hidden tables are committed once it is known that the statement about them fits."""
    put_together = []

    def packed(*given: Any) -> list[Pack]:
        put_together.append(packing.pack_tasks(*given))
        return put_together[-1]

    monkeypatch.setattr(compilation, "pack_tasks", packed)
    people = people.assign(adult=people.age >= 18)
    project.commit(people, "people")
    receipt = project.prove(people, [claims.determines("age", "adult")])
    assert receipt.file.entry.statement["witnesses"]
    assert len(put_together) == 1 + len(receipt.file.entry.type_proofs)


def test_a_frame_that_could_not_be_logged_is_committed_again(people: pd.DataFrame, tmp_path: Path) -> None:
    file = tmp_path / "ledger.sqlite"
    project = Project(tmp_path / "project", ledger=Ledger.open(file, busy_timeout=0.01))
    with closing(sqlite3.connect(file, isolation_level=None)) as other:
        other.execute("BEGIN IMMEDIATE")
        with pytest.raises(LedgerError, match="holds it locked"):
            project.prove(people, [claims.sum("age")])
        other.execute("ROLLBACK")
    assert project.prove(people, [claims.sum("age")]).verify()
    assert project.commit(people).record.n_rows == len(people)
    project.close()


def test_another_process_commits_the_same_table(people: pd.DataFrame, tmp_path: Path) -> None:
    """Each goes on with its own dataset, whichever is newer."""
    first, second = Project(tmp_path), Project(tmp_path)
    ours, theirs = first.commit(people, "ours"), second.commit(people, "theirs")
    assert ours.id != theirs.id
    assert [each.dataset(people).id for each in (first, second)] == [ours.id, theirs.id]  # type: ignore[union-attr]
    first.close()
    second.close()
