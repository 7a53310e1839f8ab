"""`in_key`, `disjoint` and `auc` over partitions: their results, what they disclose, and provers that lie."""

import re
from contextlib import closing
from decimal import Decimal

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.conftest import in_partitions
from tests.circuits.partitions.forgeries_helpers import UNSATISFIED, check, unchecked
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.partitions.buckets import Spill
from zkp_nb.proving.project.partitions.proofs import PartitionedProof

pytestmark = pytest.mark.slow("circuits")

T = pa.table(
    {
        "k": pa.array([1, 2, None, 2, 7, 1, 7, 3], pa.int16()),
        "city": ["a", "b", "z", "b", None, "a", "c", "a"],
        "id": range(8),
        "y": [0, 1, 1, 0, 1, 0, 0, 1],
        "x": [1 / 3, -0.0, None, 0.0, np.inf, -2 / 7, 1 / 3, 1 / 3],
        "same": [5] * 8,
        "flag": [True, False] * 4,
        "wide": [-(2**63), 2**63 - 1, 0, 5, 5, -1, 2**62, 9],
    }
)
U = pa.table(
    {
        "k": [*map(Decimal, ["1.0", "2.0", "3.0", "7.0", "7.5"]), None],
        "city": ["a", "b", "a", "c", "c", "z"],
        "id": range(8, 14),
        "late": range(7, 13),
    }
)


@pytest.fixture(scope="module")
def held(tmp_path_factory):
    with closing(Project(tmp_path_factory.mktemp("exchanged") / "project")) as project:
        yield project, project.commit(in_partitions(T, 4), "t"), project.commit(in_partitions(U, 5), "u")


@pytest.fixture
def dry(tmp_path):
    with closing(Project(tmp_path / "project")) as project, project.dry_run() as trial:
        yield trial


def claim_of(receipt):
    return parse(receipt.file.entry.statement).parts[0]


@pytest.mark.parametrize(
    ("outcome", "score"),
    [("y", "x"), ("y", "same"), ("flag", "k"), ("k > 1 or y == 1", "wide"), ("y", "flag")],
)
def test_the_auc_is_that_of_one_table(dry, outcome, score):
    one, many = (
        dry.prove(dry.commit(rows, "t"), [zkp.auc(outcome, score)]) for rows in (T, in_partitions(T, 3))
    )
    assert many.sentence == one.sentence
    assert claim_of(many).ranks == claim_of(one).ranks


@pytest.mark.parametrize(
    ("outcome", "score", "message"),
    [
        ("same == 5", "x", "All of the rows"),
        ("k == 1", "id", "1 row of `t` has a value"),
        ("y", "city", "too wide"),
    ],
)
def test_an_auc_is_refused_as_for_one_table(dry, outcome, score, message):
    with pytest.raises(StatementError, match=message):
        dry.prove(in_partitions(T, 4), [zkp.auc(outcome, score)], name="t")


@pytest.mark.parametrize("large", ["t", "u", "tu"])
def test_keys_are_compared_as_in_one_table(dry, large):
    t, u = (
        dry.commit(in_partitions(rows, 4) if name in large else rows, name)
        for name, rows in (("t", T), ("u", U))
    )
    sentence = dry.prove(t, [zkp.in_key(["k", "city"], u), zkp.disjoint(u)]).sentence
    # A frame with packed strings gets a hashed copy, whose name has a suffix.
    assert re.sub(r" \w{8}`", "`", sentence).endswith(
        "Every combination of values of k and city in `t` that has no null occurs in k and city of `u`. "
        "No id of `t` occurs in `u`, nulls aside."
    )
    with pytest.raises(StatementFalse, match="1 distinct value of k in `u` is not among"):
        dry.prove(u, [zkp.in_key("k", t)])
    with pytest.raises(StatementFalse, match="1 distinct value of id in `t` is also among late"):
        dry.prove(t, [zkp.disjoint_keys(u, "id", "late")])
    with pytest.raises(StatementError, match="different types cannot be compared"):
        dry.prove(t, [zkp.in_key("k", u, "city")])


@pytest.mark.parametrize("large", ["t", "u", "tu"])
def test_disjoint_compares_nulls_and_no_index(dry, tmp_path, large):
    def table(name, values, start):
        frame = pd.DataFrame({"a": 1, "b": values}, pd.Index([start, start + 5, start + 6], name="row"))
        frame.to_parquet(path := tmp_path / f"{name}{start}.parquet", index=large != "tu")
        return in_partitions(path, 2) if name in large else frame

    t = table("t", [1, None, 3], 0)
    assert claim_of(dry.prove(t, [zkp.disjoint(table("u", [4, 5, 6], 10))])).kind == "plan"
    with pytest.raises(StatementFalse, match="are also in"):
        dry.prove(t, [zkp.disjoint(table("u", [4, 5, None], 20))])


def test_an_empty_table_is_refused(dry):
    with pytest.raises(StatementError, match="has no rows"):
        dry.prove(in_partitions(T, 4), [zkp.disjoint(T.slice(0, 0))])


def test_the_parts_do_not_depend_on_the_values(dry):
    def shape(values):
        t = dry.commit(in_partitions(pa.table({"x": values, "y": [True, False] * 45}), 30), f"t{values[1]}")
        receipt = dry.prove(t, [zkp.auc("y", "x"), zkp.in_key("x", t)])
        assert "property" not in str(receipt.disclosed)
        file = receipt.file
        chosen = [
            (part.layouts, parse(part.statement).choices, parse(part.statement).width)
            for part in file.entry.parts
        ]
        return chosen, sorted(record.n_rows for record in file.records().values())

    assert shape([None] + [7] * 89) == shape([None] + [(-1) ** n * n * 10**17 for n in range(89)])


@pytest.mark.slow("circuits")
def test_both_verifiers_and_an_audit_accept_them(held, tmp_path):
    project, t, u = held
    receipt = project.prove(t, [zkp.auc("y", "x"), zkp.in_key("k", u), zkp.disjoint(u)])
    assert check(receipt) == check(receipt, "python") == receipt.sentence
    assert receipt.file.entry.version == 6
    receipt.save(tmp_path / "facts")
    policy = f'[tables.t]\nid = "{t.id}"\n[tables.u]\nid = "{u.id}"\n'
    for kind, tables in (
        ("auc", ["t"]),
        ("in_key", ["t", "u"]),
        ("disjoint", ["u", "t"]),
        ("in_key", ["u", "t"]),
    ):
        policy += f'[[claims]]\nkind = "{kind}"\ntables = {tables}\n'
    (tmp_path / "policy.toml").write_text(policy)
    findings = zkp.audit(tmp_path / "facts.zkp", policy=tmp_path / "policy.toml").findings
    assert [finding.ok for finding in findings if finding.rule == "claim"] == [True, True, True, False], (
        findings
    )


def test_a_small_table_with_keys_of_width_0_is_named_without_a_copy(dry):
    packed, hashed = (dry.commit(U, f"u{width}", widths={"city": width}) for width in (8, 0))
    t = dry.commit(in_partitions(T, 4), "t")
    assert packed.id not in claim_of(dry.prove(t, [zkp.in_key("city", packed)])).inputs
    assert claim_of(dry.prove(t, [zkp.in_key("city", hashed)])).inputs == (t.id, hashed.id)


@pytest.mark.parametrize("make", [lambda _: zkp.auc("y", "k"), zkp.disjoint], ids=["auc", "disjoint"])
def test_such_a_claim_needs_its_own_parts(dry, make):
    file = dry.prove(in_partitions(T, 4), [make(U)]).file
    statement, parts = parse(file.entry.statement), [parse(part.statement) for part in file.entry.parts]
    statement.check_parts(parts, file.records())
    for at in range(len(parts)):
        with pytest.raises(StatementError):
            statement.check_parts(parts[:at] + parts[at + 1 :], file.records())
    with pytest.raises(StatementError, match="earlier version"):
        statement.check_parts([part.model_copy(update={"version": 2}) for part in parts], file.records())
    with pytest.raises(StatementError, match="exactly one witness table"):
        statement.parts[0].tasks(None)


@pytest.fixture
def lie(monkeypatch):
    """The prover skips its own checks, and states other totals than it has."""
    for name in ("require_zero", "_check_range"):
        monkeypatch.setattr(Rows, name, unchecked(getattr(Rows, name)))
    add = PartitionedProof.add_exchanged_fact

    def install(change):
        def forged(proof, draft, state, *rest):
            add(proof, draft, lambda totals: state(change(totals)), *rest)

        monkeypatch.setattr(PartitionedProof, "add_exchanged_fact", forged)

    return install


@pytest.mark.slow("circuits")
@pytest.mark.parametrize("kind", ["in_key", "disjoint_keys"])
def test_forged_keys_have_no_proof(held, lie, kind):
    _, t, u = held
    lie(lambda _: [0])
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        t.prove(zkp.in_key("id", u) if kind == "in_key" else zkp.disjoint_keys(u, "id", "late"))


def test_forged_buckets_cannot_keep_a_shared_key_apart(held, lie, monkeypatch):
    _, t, u = held
    monkeypatch.setattr(
        Spill, "_assign_buckets", lambda _, keys: np.full(len(keys[0].number), int(keys[0].number.max() > 7))
    )
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        t.prove(zkp.disjoint_keys(u, "id", "late"))


def test_forged_ranks_have_no_proof(held, lie):
    lie(lambda totals: [*totals[:2], totals[2] + 5, 0])
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[1].prove(zkp.auc("y", "k"))


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(
    ("score", "buckets"),
    [("same", [0, 1, 1]), ("id", [2, 0, 0])],
    ids=["a tie is split", "around an empty bucket"],
)
def test_forged_buckets_cannot_reorder_scores(held, lie, monkeypatch, score, buckets):
    write, numbers = Spill.write, iter(buckets)
    monkeypatch.setattr(
        Spill, "write", lambda spill, *args: write(spill._replace(cuts=[-1] * next(numbers)), *args)
    )
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        held[0].commit(in_partitions(T, 3), "thirds").prove(zkp.auc("y", score))
