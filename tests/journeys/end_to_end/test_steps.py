"""A change in several steps: its receipt shows and proves each, and none can be altered, left out or slipped in."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pandas as pd
import pytest

from tests.ledger.receipt_helpers import resealed
from tests.two_steps import in_two_steps
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.verification.verdict import name_clashes, verify
from zkp_nb.views.receiptview import receipt_view

pytestmark = pytest.mark.slow("workflows")

ORDERS = pd.DataFrame(
    {"id": range(60), "shop": [*"abcd"] * 15, "price": [10 + 7 * at % 90 for at in range(60)]}
)
DEAR = ORDERS[ORDERS.price > 20].assign(twice=lambda frame: frame.price * 2)
CLAIM = in_two_steps(claims.filter("price > 20"), claims.derive("twice", "price * 2"))
SENTENCE = (
    "`dear, step 1` is exactly the rows of `orders` with price > 20, in any order.\n`dear` has the rows of "
    "`dear, step 1` in the same order, with the columns id, shop, price and twice = price * 2."
)


def in_steps(project: Project) -> Receipt:
    project.commit(ORDERS, "orders")
    return project.prove(DEAR, [CLAIM], name="dear")


def test_the_whole_way_is_in_the_receipt(project: Project, tmp_path: Path) -> None:
    receipt = in_steps(project)
    path = receipt.save(tmp_path / "dear")
    assert path.stat().st_size < 20_000
    for said in (receipt, project.receipt(receipt.index), verify(path, verifier="both")):
        assert said.sentence == SENTENCE
    assert verify(path)
    assert "2 proofs of 2 steps" in verify(path).checks[-1].detail
    assert [each["name"] for each in receipt_view(path.read_bytes(), "here")["datasets"]] == [
        "orders",
        "`dear, step 1`",  # a name cannot pass for what stands beside it: "loans, 300,000 rows"
        "dear",
    ]
    # What is said about the frame itself takes no steps.
    assert project.prove(DEAR, [claims.sum("twice")]).file.steps == ()


@pytest.fixture(scope="module")
def content(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    project = Project(tmp_path_factory.mktemp("steps"))
    data = in_steps(project).to_bytes()
    project.close()
    return json.loads(data)  # type: ignore[no-any-return]


def _without_the_step(content: dict[str, Any]) -> None:
    content["steps"].clear()
    del content["datasets"][0]


def _with_the_proof_of_the_other(content: dict[str, Any]) -> None:
    content["steps"][0]["entry"]["proofs"] = content["entry"]["proofs"]


FORGERIES: dict[str, tuple[Callable[[dict[str, Any]], object], str]] = {
    "step left out": (_without_the_step, "does not show where its entry starts"),
    "step twice": (lambda c: c["steps"].append(c["steps"][0]), "does not lead"),
    "the entry as a step": (
        lambda c: c["steps"].append({each: c[each] for each in ("entry", "inclusion")}),
        "does not lead",
    ),
    "another proof": (_with_the_proof_of_the_other, "not shown to be in the log"),
    "elsewhere in the log": (
        lambda c: c["steps"][0]["inclusion"].update(index=1),
        "not shown to be in the log",
    ),
}


@pytest.mark.parametrize(("forge", "why"), FORGERIES.values(), ids=FORGERIES)
def test_steps_cannot_be_altered(
    content: dict[str, Any], forge: Callable[[dict[str, Any]], object], why: str
) -> None:
    forged = json.loads(json.dumps(content))
    assert verify(resealed(forged))
    forge(forged)
    verdict = verify(resealed(forged))
    assert not verdict.valid
    assert why in verdict.failure


def test_tables_between_steps_are_told_apart_by_their_ids(tmp_path: Path) -> None:
    """Who calls another table so could say anything of it, as if of this one."""
    first, second = (Project(tmp_path / name) for name in "ab")
    receipt = in_steps(first)
    name = "dear, step 1"
    other = second.prove(ORDERS.head(9), [claims.sum("price")], name=name)
    verdicts = [verify(each) for each in (receipt, other)]
    assert [*name_clashes(verdicts)] == [name]
    assert verdicts[0].tables[name] == receipt.file.steps[0].entry.named()["outputs"][0]
    first.close()
    second.close()


def test_a_wrong_proof_of_a_step_is_refused_in_the_log_of_a_forger(tmp_path: Path) -> None:
    """Whoever signs the log can log anything; each step is verified all the same."""
    project = Project(tmp_path / "forger")
    honest = in_steps(project)
    (step,) = honest.file.steps
    statement = json.loads(json.dumps(step.entry.statement).replace('"value": 20', '"value": 19'))
    assert statement != step.entry.statement
    wrong = step.entry.model_copy(update={"statement": statement})
    index = project.ledger.append(wrong, verifier=lambda entry, records: None)
    content, logged = (json.loads(project.receipt(each).to_bytes()) for each in (honest.index, index))
    content["steps"] = [{each: logged[each] for each in ("entry", "inclusion")}]
    project.close()
    verdict = verify(resealed(content), verifier="both")
    assert verdict.checks[-1].name == "proof"
    assert "does not prove this statement" in verdict.failure


def test_a_receipt_from_before_there_were_steps_is_read(tmp_path: Path) -> None:
    project = Project(tmp_path / "p")
    content = json.loads(project.commit(ORDERS, "orders").receipt.to_bytes())
    project.close()
    del content["steps"]
    assert verify(resealed(content))
