"""`changes` counts what pandas does, refuses wrong counts, and travels with a delivery."""

import random
from contextlib import closing

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.trails.conftest import READ, check, kernel
from tests.verification.trails.conftest import signed as signed
from tests.verification.trails.conftest import signed_frame as signed_frame
from zkp_nb.circuits.operations.changes import Changes, ColumnChanges
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import ProofRejected, StatementError, StatementFalse, ZkpError
from zkp_nb.proving.claim import Claim, resolved
from zkp_nb.proving.statements.operations import state_operation
from zkp_nb.verification.auditing.policy import AuditPolicy
from zkp_nb.verification.verdict import verify_entry

VALUES = {
    "count": [0, 1, -7, 2**40],
    "price": [0.5, 2.0, 19.99, None],
    "ratio": [1 / 3, 2 / 3, np.nextafter(1 / 3, 1), -1e300, None],
    "word": ["a", "", "Ä", "b" * 40, None],
    "day": [pd.Timestamp(2027, 1, 1), pd.Timestamp(2027, 1, 1, 0, 0, 1), None],
}
NO_LOSS = {"changed": {"max": 0}, "removed": {"max": 0}}
OLD = pd.DataFrame({"id": [1, 2, 3, 4], "pay": [10, 20, 30, 40], "team": ["a", "b", None, "a"]})
NEW = pd.DataFrame({"id": [4, 2, 3, 7, 8], "pay": [41, 20, 30, 0, 0], "team": ["c", "b", None, "a", "a"]})


@pytest.fixture
def project(tmp_path):
    with closing(zkp.Project(tmp_path / "project")) as opened:
        yield opened


def prove(project, new, old, claim):
    project.commit(old, "old")
    return project.prove(new, [claim], name="new")


def versions_of(seed):
    """Returns two tables and their key. Their first rows give each column its type."""
    draw = random.Random(seed)
    on = draw.choice([["id"], ["code"], ["id", "code"]])

    def row(key):
        values = {name: options[0] if key < 0 else draw.choice(options) for name, options in VALUES.items()}
        return {"id": key, "code": f"k{key}"} | values

    old = [row(key) for key in range(-1, draw.randrange(3, 25))]
    new = [old[0], *(dict(kept) for kept in old[1:] if draw.random() < 0.8)]
    for changed in draw.sample(new[1:], len(new) // 3):
        name = draw.choice([*VALUES])
        changed[name] = draw.choice(VALUES[name])
    new += [row(key) for key in range(100, 100 + draw.randrange(4))]
    draw.shuffle(new)
    return pd.DataFrame(new), pd.DataFrame(old), on


@pytest.mark.slow("circuits", one_in=16)
@pytest.mark.parametrize("seed", range(16))
def test_the_counts_are_those_of_pandas(project, seed):
    new, old, on = versions_of(seed)
    both = new.merge(old, on=on, suffixes=("", " before"))
    differs = pd.DataFrame()
    for name in old.columns.difference(on):
        now, before = both[name], both[f"{name} before"]
        differs[name] = (now != before) & ~(now.isna() & before.isna())

    receipt = prove(project, new, old, zkp.changes(old, on))
    assert receipt.verify().valid
    assert receipt.exact
    results = receipt.results
    counts = results["added"], results["removed"], results["changed"]
    assert counts == (len(new) - len(both), len(old) - len(both), differs.any(axis=1).sum())
    assert {name: results["changed_values", name] for name in differs} == differs.sum().to_dict()


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        (lambda table: table.drop(columns="pay"), "pay is dropped"),
        (lambda table: table.astype({"pay": str}), "pay is retyped"),
    ],
)
def test_a_column_that_cannot_be_compared_changes_every_row(project, change, cause):
    receipt = prove(project, change(OLD), OLD, zkp.changes(OLD, "id"))
    assert (receipt.results["changed"], cause in str(receipt)) == (4, True)
    assert receipt.results["changed_values", "pay"] == 4


@pytest.mark.parametrize(
    ("rule", "cause"),
    [
        ({"tables": ["new", "old"], "results": {"changed": {"max": 0}}}, "must name their key"),
        ({"tables": ["new"], "results": NO_LOSS}, "the new one and the old one"),
    ],
)
def test_a_policy_leaves_the_sender_no_choice_of_key_or_table(rule, cause):
    with pytest.raises(ZkpError, match=cause):
        AuditPolicy.read({"claims": [rule]})


def test_a_table_is_not_its_own_earlier_version_unless_its_id_says_so(project):
    table = project.commit(OLD, "old")
    receipt = project.prove(OLD, [zkp.changes(OLD, "id")])
    policy = {"allow": {"untrusted_setup": True}}
    policy["claims"] = [{"kind": "changes", "tables": [table.name, table.name], "results": NO_LOSS}]
    assert "is the new one itself" in str(zkp.audit(receipt, policy))
    assert zkp.audit(receipt, policy | {"tables": {table.name: {"id": table.id}}}).ok


def test_a_rounded_column_is_never_unchanged(project):
    old, new = (pd.DataFrame({"id": [1, 2], "x": [1 / 3, value]}) for value in (2 / 3, 2.0001 / 3))
    project.commit(old, "old", scales={"x": 2})
    project.commit(new, "new", scales={"x": 2})
    receipt = project.prove(new, [zkp.changes(old, "id")])
    assert (receipt.results["changed"], "x is rounded" in str(receipt)) == (2, True)


@pytest.mark.parametrize(
    ("keys", "cause"), [([1, 2, 2, 4], "not unique in `new`"), ([1, 2, None, 4], "missing in 1 row of `new`")]
)
def test_a_bad_key_is_refused_with_its_cause(project, keys, cause):
    with pytest.raises(StatementFalse, match=cause):
        prove(project, OLD.assign(id=keys), OLD, zkp.changes(OLD, "id"))


def stated(added, removed, changed, pay, team):
    counts = (ColumnChanges(column="pay", changed=pay), ColumnChanges(column="team", changed=team))
    return Changes(on=("id",), uncompared=(), added=added, removed=removed, changed=changed, by_column=counts)


def claim_of(changes, old):
    return Claim("forged", lambda new: state_operation(changes, [new, resolved(new, old)], new))


@pytest.mark.parametrize(
    ("new", "counts"),
    [
        (NEW, (2, 1, 0, 1, 1)),
        (NEW, (2, 1, 1, 0, 1)),
        (NEW, (1, 0, 1, 1, 1)),
        (NEW, (2, 0, 1, 1, 1)),
        (OLD.iloc[[0, 0, 2, 3]], (0, 0, 0, 0, 0)),  # A repeated row would stand in for a removed one.
        (OLD.assign(id=[1, 2, 3, None]), (1, 1, 0, 0, 0)),
    ],
)
def test_no_witness_proves_wrong_counts(project, new, counts):
    with pytest.raises(StatementError):
        prove(project, new.reset_index(drop=True), OLD, claim_of(stated(*counts), OLD))


def test_a_small_count_gets_the_warning_of_other_counts(project):
    old = pd.DataFrame({"id": range(30), "pay": 100})
    receipt = prove(project, old.assign(pay=[101] + [100] * 29), old, zkp.changes(old, "id"))
    assert "groups as small as 1 row" in str(receipt.disclosed)


def test_a_proof_holds_for_its_own_counts_alone(project):
    receipt = prove(project, NEW, OLD, claim_of(stated(2, 1, 1, 1, 1), OLD))
    entry, records = receipt.file.entry, receipt.file.records()
    key = project.workspace.tables.setups.verification_key()
    verify_entry(entry, records, key, receipt.ledger_id)

    honest = parse(entry.statement)
    sources = [project.workspace.tables.bound_table(table).source for table in honest.inputs]
    forged = stated(2, 1, 0, 0, 0)
    for plan in honest.plan, forged.plan(sources, sources[0]):
        document = honest.model_copy(update={"operation": forged, "plan": plan}).document()
        with pytest.raises((ProofRejected, StatementError)):
            verify_entry(entry.model_copy(update={"statement": document}), records, key, receipt.ledger_id)


@pytest.mark.slow("workflows")
def test_a_policy_can_require_that_no_signed_row_was_changed_or_removed(signed):
    cells = [
        "old = staff.drop_duplicates('age')",
        "new = old.assign(pay=old.pay + 1)",
        "same = old.assign(band=old.age // 10)",
        "new.zkp.changes(old, on='age')\nsame.zkp.changes(old, on='age')",
        "zkp.deliver('out', new=new, same=same)",
    ]
    with kernel("%zkp_track on", READ, *cells) as notebook:
        old_id = notebook.run("old.zkp.commit().id")
        assert "0 removed and 0 changed since" in str(
            notebook.shown("display(same.zkp.changes(old, on='age'))")
        )

    def audit(table, earlier):
        claim = {"kind": "changes", "tables": [table, "earlier"], "results": NO_LOSS}
        return check("out", signed.editor, policy={"tables": {"earlier": {"id": earlier}}, "claims": [claim]})

    assert audit("same", old_id).ok
    assert "0 removed and 0 changed since `old`" in "\n".join(audit("same", old_id).course_lines())
    assert not audit("new", old_id).ok
    assert not audit("same", signed.statement.dataset).ok
