"""A plan may leave the order and the distinct keys of its output to the values in its receipt."""

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans import building as b
from tests.circuits.statements.plans.building import K, M, X
from tests.circuits.statements.plans.checking import check
from tests.circuits.statements.plans.scans.tiny import as_many_rows
from tests.server.conftest import serving, settings, token  # noqa: F401
from tests.stories.methods.audit_helpers import failures
from tests.stories.methods.conftest import analyst, notebook, staff_table  # noqa: F401
from tests.stories.methods.running import LENIENT
from zkp_nb.circuits.conjunctions import Conjunction, roles
from zkp_nb.circuits.plans.scans import output_groups
from zkp_nb.circuits.plans.scans.published_order import ascends_strictly
from zkp_nb.errors import ProofRejected, StatementError
from zkp_nb.formats.published import PublishedValues
from zkp_nb.ledger import Ledger
from zkp_nb.notebook import session
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.plans import statement
from zkp_nb.proving.statements.plans.settings import publishing_values
from zkp_nb.server.app import create_app
from zkp_nb.server.node import verify_with_catalogue
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.table import ColumnType, from_frame

ROWS = pd.DataFrame({"k": [1, 1, 1, 1, 2, 2], "x": [1, 2, 3, 4, 5, 6]})
SUMS = b.select(b.ordered(b.grouped(b.T, [K], b.measure("sum", X)), K), K, M)


def test_the_receipt_holds_only_with_its_values(analyst):  # noqa: F811
    code, staff = "out = staff.groupby(['team', 'sex']).pay.agg(['count', 'median'])", staff_table(4100)
    staff.loc[::7, "team"] = None
    method = analyst.method(code)
    receipt = analyst.publish(code, method, staff)
    assert receipt.results.statements[-1].published_order == 2
    assert not failures("sent", method)
    assert session.project().receipt(receipt.index).verify(verifier="reference").exact
    key = session.project().workspace.recorder.verification_key(*receipt.file.setups)
    with Ledger.open(session.project().folder / "ledger.sqlite") as ledger:
        assert zkp.verify(ledger.receipt(receipt.index, verification_key=key)).exact
    with pytest.raises(ProofRejected, match="a server does not receive"):
        verify_with_catalogue(receipt.file.entry, receipt.file.records(), key, receipt.ledger_id)
    verdict = zkp.verify(receipt.file.with_values(None))
    assert not verdict.valid
    assert "holds only with its published values" in str(verdict)


TOTALS = "out = staff.groupby('team', as_index=False).pay.sum()"


def test_a_later_claim_is_audited_with_the_published_table(analyst):  # noqa: F811
    published, project = analyst.publish(TOTALS, staff=staff_table(4100)), session.project()
    assert published.file.entry.needs_values
    out = analyst.notebook.shell.user_ns["out"]
    claim = project.prove(out, [zkp.sum("pay")])
    assert zkp.audit([claim, *project.history(out), project.receipt(published.index)], LENIENT)
    assert zkp.audit([claim, published.file.with_values(None)], LENIENT).status == "failed"


def test_the_receipt_of_a_server_holds_without_values(analyst, settings):  # noqa: F811
    with serving(create_app(settings())) as url:
        ledger = session.connect(url, token()).ledger
        receipt = analyst.publish(TOTALS, staff=staff_table(4100))
        served = ledger.receipt(receipt.index)
    assert served.published is None
    assert zkp.verify(served).exact


@pytest.fixture
def state(project, monkeypatch):
    """States `SUMS` as a prover that does not look at the order."""

    def state(out):
        workspace = project.workspace
        tables = {"t": workspace.tables.bound_table(project.commit(ROWS, "t").id)}
        subject = workspace.bind_with_parents(project.commit(out, "out").id, [], out)
        return workspace.gate.state_plan(Planned(SUMS, tables), subject, Written())

    monkeypatch.setattr(statement, "count_ordering_keys", lambda *_: 1)
    with as_many_rows(tables=()), publishing_values():
        yield state


@pytest.mark.parametrize(
    ("keys", "sums", "groups", "is_true"),
    [
        ([1, 2], [10, 11], [0, 0, 0, 0, 1, 1], True),
        ([2, 1], [11, 10], [0, 0, 0, 0, 1, 1], False),
        ([1, 1, 2], [3, 7, 11], [0, 0, 1, 1, 2, 2], False),
    ],
    ids=["true", "out of order", "a group split in two"],
)
def test_valid_proofs_of_a_false_table_are_refused(project, state, monkeypatch, keys, sums, groups, is_true):
    monkeypatch.setattr(output_groups, "key_ranks", lambda _: [np.array(groups)])
    out = pd.DataFrame({"k": keys, "m": sums})
    receipt, opening = project.workspace.recorder.prove(state(out), None), project.opening(out)
    rows = published_rows(from_frame(out), "out")
    verdict = zkp.verify(
        receipt.file.with_values(PublishedValues(rows=rows, labels=0, seed=opening.seed, proof=opening.proof))
    )
    assert (verdict.ok, "repeat a key" in str(verdict)) == (is_true, not is_true)


def test_a_group_without_rows_has_no_proof(project, state, monkeypatch):
    monkeypatch.setattr(output_groups, "key_ranks", lambda _: [np.array([1, 1, 1, 1, 2, 2])])
    with pytest.raises(StatementError, match="constraint 0 does not hold"):
        project.workspace.recorder.prove(state(pd.DataFrame({"k": [0, 1, 2], "m": [0, 10, 11]})), None)


def test_it_cannot_hide_in_a_conjunction(project, state):
    claim = state(pd.DataFrame({"k": [2, 1], "m": [11, 10]}))
    both = Conjunction(claims=(claim.document(),) * 2, **roles([claim]))
    with pytest.raises(StatementError, match="entry of its own"):
        project.workspace.recorder.prove(both, None)


def test_the_order_of_an_inexact_column_is_proven():
    plan = b.select(b.ordered(b.grouped(b.T, [K], b.measure("avg", X)), M), K, M)
    with as_many_rows(), publishing_values():
        circuit = check(plan, {"t": ROWS}, pd.DataFrame({"k": [1, 2], "m": [2.5, 5.5]}))
    assert (circuit.published_order, circuit.has_total_order) == (0, True)


@pytest.mark.parametrize(
    ("type_", "texts", "options"),
    [
        (ColumnType.integer(), ["-10", "-9", "9", "10", None], {}),
        (ColumnType.decimal(1), [None, "10.0", "9.5"], {"descending": True, "nulls_first": True}),
        (ColumnType("text"), ["", "Z", "a", "a\0", "ab", "\uffff", "\U00010000"], {}),
        (ColumnType("bool"), ["true", "false", None], {"descending": True}),
    ],
)
def test_values_are_compared_as_the_plan_sorts_them(type_, texts, options):
    def ascends(*texts):
        return ascends_strictly([(text,) for text in texts], [(*b.by(K, **options), 0)], [type_])

    assert ascends(*texts)
    assert not any(ascends(later, text) for at, text in enumerate(texts) for later in texts[at:])


def published_together(project, claims, frames):
    file = project.workspace.recorder.prove(conjunction(claims, publishes=True), None).file
    values = []
    for frame in frames:
        opening = project.opening(frame)
        rows = published_rows(from_frame(frame), "out")
        values.append(PublishedValues(rows=rows, labels=0, seed=opening.seed, proof=opening.proof))
    return file.with_output_values(values)


@pytest.mark.slow("circuits", one_in=6)
@pytest.mark.parametrize("false_first", [False, True])
@pytest.mark.parametrize(
    ("keys", "sums", "groups", "reason"),
    [
        ([2, 1], [11, 10], [0, 0, 0, 0, 1, 1], "repeat a key"),
        ([1, 1, 2], [3, 7, 11], [0, 0, 1, 1, 2, 2], "repeat a key"),
        ([0, 1, 2], [0, 10, 11], [1, 1, 1, 1, 2, 2], None),
    ],
    ids=["out of order", "a group split in two", "a group without rows"],
)
def test_a_true_plan_does_not_cover_for_a_false_one(
    project, state, monkeypatch, keys, sums, groups, reason, false_first
):
    frames = [pd.DataFrame({"k": [1, 2], "m": [10, 11]}), pd.DataFrame({"k": keys, "m": sums})]
    claims = [state(frames[0])]
    monkeypatch.setattr(output_groups, "key_ranks", lambda _: [np.array(groups)])
    claims.append(state(frames[1]))
    if false_first:
        claims.reverse()
        frames.reverse()
    if reason:
        verdict = zkp.verify(published_together(project, claims, frames))
        assert not verdict.valid
        assert reason in str(verdict)
    else:
        with pytest.raises(StatementError, match="does not hold"):
            published_together(project, claims, frames)


def test_only_independent_plans_are_published_together(state):
    claim = state(pd.DataFrame({"k": [1, 2], "m": [10, 11]}))
    another_output = {"outputs": ("0" * 64,)}
    for changes in (
        {},
        another_output | {"inputs": claim.outputs},
        another_output | {"witnesses": claim.outputs},
        another_output | {"version": 3, "published_order": 0, "scans": "all", "inlines": False},
    ):
        claims = [claim, claim.model_copy(update=changes)]
        both = Conjunction(claims=tuple(part.document() for part in claims), publishes=True, **roles(claims))
        with pytest.raises(StatementError, match="Only plans can be published together"):
            both.sentence({})
