"""Splits in tracked code, and what an audit shows of them."""

import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook  # noqa: F401
from tests.verification.auditing.splits_helpers import sender  # noqa: F401
from zkp_nb.verification.auditing.conclusions import risks
from zkp_nb.verification.auditing.policy import PolicyError

# ruff: noqa: F811

pytestmark = pytest.mark.slow("workflows")


def test_a_seeded_split_passes_a_strict_policy_and_nothing_else_does(sender):
    sender.run(
        "X_train, X_test, y_train, y_test = train_test_split(X, y, random_state=7)",
        "scored = X_test.assign(label=y_test)",
    )
    assert "the owner chose the seed 7" in sender.receipt("scored").sentence
    rule = {"source": "patients", "train": ["X_train", "y_train"], "test": "scored", "seed": 7, "test_size": 0.25,
            "unchanged_columns": {"label": "ill", "age": "age"}}  # fmt: skip
    tables = {
        "patients": {"id": sender.receipt("patients").file.entry.record.id},
        "scored": {"from": "patients"},
    }
    split = {"kind": "split", "tables": ["X_train", "X_test", "X"]}
    strict = sender.audit(splits=[rule], tables=tables, claims=[split])
    assert strict.ok, strict
    assert "`X_train` and `scored` have no row of `patients` in common." in str(strict)
    assert "sender" not in " ".join(finding.detail for finding in strict.findings if finding.rule == "split")
    assert "the seed 7, which the sender chose, as it did the order" in str(sender.audit())

    assert "demands the first shuffle with the seed 8" in sender.failures(seed=8)
    assert "demands 12 rows" in sender.failures(test_size=0.5)
    assert "demands test_start = 0" in sender.failures(seed=7, test="X_train")
    assert "do not show that `X` and `scored` have no row" in sender.failures(train="X")
    assert "do not show that each row" in sender.failures(unchanged_columns={"label": "id"})
    assert sender.audit(claims=[{"kind": "split", "tables": ["X_test", "y_test"]}]).status == "failed"

    sender.run(
        "picked = patients[patients.id.isin([3, 8, 21])]",
        "ranked = X.sort_values('id').reset_index(drop=True)\nreordered = ranked.sample(6, random_state=7)",
        "other = X.sample(18, random_state=1)",
        "mixed = X_test.assign(label=y_train.values[:6])",
    )
    assert "may have picked" in sender.failures(test="picked")
    assert "picked" in sender.failures(test="reordered", seed=7)
    assert "do not show that `other`" in sender.failures(train="other")
    assert "do not show that each row" in sender.failures(test="mixed", unchanged_columns={"label": "ill"})


def test_a_mean_that_was_taken_before_the_split_is_noted(sender):
    sender.run(
        "centred = patients.assign(age=patients.age - patients.age.mean())",
        "train, scored = train_test_split(centred, random_state=7)",
    )
    audit = sender.audit(splits=[{"source": "centred", "test": "scored", "train": "train"}])
    assert "For `train`, the steps take the mean of `age` over the rows of `scored` too." in str(audit)
    assert not audit.failures


def test_training_labels_are_no_leakage_but_test_labels_are(sender):
    sender.run(
        "train, test = train_test_split(patients, random_state=7)",
        "fair = test.assign(guess=(test.age > 100 * train.ill.mean()).astype(int))",
    )
    assert sender.audit(sender.shell.run("fair.zkp.prove(zkp.confusion('ill', 'guess'))")).ok
    sender.run(
        "other = patients.sample(18, random_state=1)",
        "unfair = test.assign(guess=(test.age < 100 * other.ill.mean()).astype(int))",
    )
    audit = sender.audit(sender.shell.run("unfair.zkp.prove(zkp.confusion('ill', 'guess'))"))
    assert [finding.rule for finding in audit.failures] == ["leakage"]


def test_a_model_is_trained_on_the_other_rows(sender):
    sender.run(
        "from sklearn.linear_model import LogisticRegression",
        "X_train, X_test, y_train, y_test = train_test_split(X, y, random_state=7)",
        "model = LogisticRegression().fit(X_train, y_train)",
        "scored = pd.DataFrame({'label': y_test, 'guess': model.predict(X_test)})",
    )
    rule = {"source": "patients", "test": "scored", "train": "model", "seed": 7}
    metric = sender.shell.run("scored.zkp.prove(zkp.confusion('label', 'guess'))")
    assert not sender.audit(metric, *sender.training("model"), splits=[rule]).failures
    sender.run("whole = LogisticRegression().fit(X, y)", "seen = X_test.assign(guess=whole.predict(X_test))")
    audit = sender.audit(*sender.training("whole"), splits=[{**rule, "train": "whole"}])
    assert ["do not show that `whole`" in finding.detail for finding in audit.failures] == [True]


def open_risks(audit):
    return {risk.topic for risk in risks(audit) if risk.is_open}


def test_a_seed_rules_out_nothing_if_the_sender_ordered_the_rows(sender):
    sender.run(
        "ranked = patients.sort_values('id').reset_index(drop=True)",
        "test = ranked.sample(6, random_state=7)",
    )
    ids = {table.name: {"id": table.id} for table in sender.audit().trace.tables}
    rule = {"source": "ranked", "test": "test", "seed": 7}
    for pinned, is_open in (("patients", True), ("ranked", False)):
        audit = sender.audit(splits=[rule], tables={pinned: ids[pinned]})
        assert audit.ok, audit
        assert ("Seed" in open_risks(audit)) == is_open


def test_test_labels_that_are_joined_to_the_training_rows(sender):
    sender.run(
        "from sklearn.linear_model import LogisticRegression",
        "train, test = train_test_split(patients, random_state=7)",
        "mixed = train[['age']].assign(target=(train.age > 100 * test.ill.mean()).astype(int))",
        "model = LogisticRegression().fit(mixed[['age']], mixed.target)",
        "scored = test.assign(guess=model.predict(test[['age']]))",
    )
    metric = sender.shell.run("scored.zkp.prove(zkp.confusion('ill', 'guess'))")
    rule = {"source": "patients", "test": "scored", "train": "model"}
    audit = sender.audit(metric, *sender.training("model"), splits=[rule])
    assert [finding.rule for finding in audit.failures] == ["leakage"]
    assert "Leakage" in open_risks(audit)


def test_a_seeded_split_by_groups_is_exact_but_meets_no_seed_of_a_policy(sender):
    sender.run(
        "from sklearn.model_selection import GroupShuffleSplit\n"
        "train, test = next(GroupShuffleSplit(random_state=0).split(X, y, X.id % 6))\n"
        "X_train, X_test, y_test = X.iloc[train], X.iloc[test], y.iloc[test]",
        "scored = X_test.assign(label=y_test)",
    )
    assert sender.receipt("X_test").exact
    rule = {"train": "X_train", "test_size": 8, "unchanged_columns": {"label": "ill", "id": "id"}}
    audit = sender.audit(allow=["chosen_splits"], splits=[{"source": "patients", "test": "scored", **rule}])
    assert audit.ok, audit
    assert "The policy demands" in sender.failures(["chosen_splits"], seed=0)


@pytest.mark.parametrize(
    "split",
    [
        "X_train, X_test, y_train, y_test = train_test_split(X, y, stratify=y)",
        "for train, test in GroupKFold(3).split(X, y, X.id % 6):\n"
        "    X_train, X_test, y_test = X.iloc[train], X.iloc[test], y.iloc[test]",
    ],
    ids=["stratified", "grouped"],
)
def test_a_chosen_split_keeps_features_and_labels_together(sender, split):
    sender.run(split, "scored = X_test.assign(label=y_test)")
    assert not sender.receipt("X_test").exact
    rule = {"train": "X_train", "unchanged_columns": {"label": "ill", "id": "id"}}
    policy = {
        "splits": [{"source": "patients", "test": "scored", **rule}],
        "tables": {"scored": {"from": "patients"}},
    }
    assert "set allow.chosen_splits" in sender.failures(**rule)
    audit = sender.audit(allow=["chosen_splits"], **policy)
    assert audit.ok, audit
    assert "The policy demands" in sender.failures(["chosen_splits"], seed=0)


def test_a_seed_fixes_the_generator_and_its_state(sender):
    sender.run(
        "import numpy as np\nrng = np.random.default_rng(7)",
        "at = np.arange(len(patients))\nrng.shuffle(at)\nscored = patients.iloc[at[:6]]",
        "later = X.iloc[rng.permutation(len(X))[:6]]",
    )
    assert sender.receipt("later").exact
    assert not sender.failures(seed=7, generator="default_rng", test_size=6)
    assert 'demands generator = "RandomState"' in sender.failures(seed=7)
    assert "demands the first shuffle" in sender.failures(seed=7, generator="default_rng", test="later")
    rule = {"source": "patients", "test": "scored", "seed": 7, "generator": "default_rng"}
    pinned = {"patients": {"id": sender.receipt("patients").file.entry.record.id}}
    assert "Seed" in open_risks(sender.audit(splits=[rule], tables=pinned))


def test_a_stratified_split_is_exact_only_with_public_class_sizes(sender):
    sender.run("_, private = train_test_split(patients, stratify=y, random_state=1)")
    assert not sender.receipt("private").exact
    sender.run(
        "zkp.set_disclosure(publish=['class-sizes'])",
        "X_train, X_test, y_train, y_test = train_test_split(X, y, stratify=y, random_state=7)",
        "scored = X_test.assign(label=y_test, guess=(X_test.age > 100 * y_train.mean()).astype(int))",
    )
    assert "classes 12 12" in str(sender.receipt("X_test").disclosed)
    assert not sender.failures(seed=7, stratify="ill", train="X_train", unchanged_columns={"label": "ill"})
    assert "demands no stratification" in sender.failures(seed=7)
    assert "demands stratification by age" in sender.failures(stratify="age")
    audit = sender.audit(sender.shell.run("scored.zkp.prove(zkp.confusion('label', 'guess'))"))
    assert [finding.ok for finding in audit.findings if finding.rule == "leakage"] == [True]

    sender.run(
        "import numpy as np\nfrom sklearn.model_selection import StratifiedKFold",
        "by_place = y_test.to_frame().assign(guess=np.arange(len(y_test)) % 2)",
        "by_label = X_test.assign(ill=y_test, guess=(y_test > y_train.mean()).astype(int))",
        "fold = patients.iloc[list(StratifiedKFold(3).split(X, y))[1][1]]",
    )
    assert not sender.failures(test="fold", stratify="ill")
    for table in ("by_place", "by_label"):
        audit = sender.audit(sender.shell.run(f"{table}.zkp.prove(zkp.confusion('ill', 'guess'))"))
        assert "leakage" in [finding.rule for finding in audit.failures]


@pytest.mark.parametrize(
    ("rows", "is_apart"), [("X_train[['age']], y_train", True), ("X[['age']], y", False)]
)
def test_a_model_may_be_trained_on_the_rest_of_a_stratified_split(sender, rows, is_apart):
    sender.run(
        "zkp.set_disclosure(publish=['class-sizes'])",
        "from sklearn.linear_model import LinearRegression",
        "X_train, X_test, y_train, y_test = train_test_split(X, y, stratify=y, random_state=7)",
        f"model = LinearRegression().fit({rows})",
        "scored = X_test.assign(guess=model.predict(X_test[['age']]))",
    )
    rule = {"source": "patients", "test": "scored", "seed": 7, "stratify": "ill", "train": "model"}
    audit = sender.audit(*sender.training("model"), splits=[rule])
    assert [finding.ok for finding in audit.findings if "in common" in finding.detail] == [is_apart]


@pytest.mark.parametrize("labels", ["patients.ill", "patients.age > 50"])
def test_ten_stratified_splits_in_a_list_are_exact(sender, labels):
    sender.run(
        "zkp.set_disclosure(publish=['class-sizes'])",
        "from sklearn.model_selection import StratifiedShuffleSplit\nsplits = []",
        f"for kept, held in StratifiedShuffleSplit(10, test_size=0.25, random_state=4).split(patients, {labels}):\n"
        "    splits.append((patients.iloc[kept], patients.iloc[held]))",
        "train, test = splits[6]",
    )
    assert sender.receipt("train").exact
    assert sender.receipt("test").exact


def test_a_seed_from_the_data_stays_private(sender):
    sender.run("seed = int(patients.age.max()) + 100_000", "some = patients.sample(5, random_state=seed)")
    receipt = sender.receipt("some")
    assert not receipt.exact
    assert str(sender.shell.run("seed")) not in receipt.sentence


@pytest.mark.parametrize(
    "rule", [{"seed": -1}, {"test_size": 1.5}, {"test_size": True}, {"unchanged_columns": []}, {"sed": 1}]
)
def test_invalid_rules(rule):
    with pytest.raises(PolicyError, match=r"splits #1\."):
        zkp.audit([], {"splits": [{"source": "a", "test": "b", **rule}]})
