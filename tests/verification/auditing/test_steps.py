"""An audit sees what the steps did: a sender who has only the public API cannot make a claim true by construction."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook as notebook
from tests.verification.auditing.steps_helpers import PATIENTS, Sender

pytestmark = pytest.mark.slow("workflows")


@pytest.fixture
def sender(project):
    return Sender(project)


def failed(audit):
    return [finding.rule for finding in audit.failures]


LEAKS, REWRITES, REPEATS = "label_dependence", "rewritten_labels", "repeated_rows"


@pytest.mark.parametrize(
    ("query", "exceptions"),
    [
        ("SELECT ill, CASE WHEN age > 40 THEN 1 ELSE 0 END AS guess FROM patients WHERE age > 20", []),
        ("SELECT ill, guess FROM patients WHERE ill IS NOT NULL AND age > 20 ORDER BY ill", []),
        ("SELECT DISTINCT * FROM patients", []),
        ("SELECT ill, ill AS guess FROM patients", [LEAKS]),
        ("SELECT * FROM patients WHERE ill = guess", [LEAKS]),
        ("SELECT * FROM patients QUALIFY count(*) OVER (PARTITION BY patient, ill, guess, age) = 1", [LEAKS]),
        ("SELECT DISTINCT ill, guess FROM patients", [LEAKS]),
        ("SELECT ill, guess FROM patients ORDER BY abs(ill - guess), patient, ill, guess LIMIT 4", [LEAKS]),
        ("SELECT ill, dense_rank() OVER (ORDER BY ill) - 1 AS guess FROM patients", [LEAKS]),
        ("SELECT * FROM patients WHERE CASE WHEN ill = guess THEN ill END IS NOT NULL", [LEAKS]),
        ("SELECT guess AS ill, guess FROM patients", [LEAKS, REWRITES]),
        ("SELECT ill * 0 AS ill, 0 AS guess FROM patients", [REWRITES]),
        ("SELECT patient % 2 AS ill, guess FROM patients", [REWRITES]),
        ("SELECT * FROM patients WHERE age = 50 UNION ALL SELECT * FROM patients WHERE age = 50", [REPEATS]),
        (
            "SELECT ill, 1 AS guess FROM patients WHERE ill = 1 UNION ALL SELECT ill, 0 FROM patients WHERE ill = 0",
            [LEAKS, REPEATS],
        ),
    ],
)
def test_a_metric_after_a_query(sender, query, exceptions):
    sender.sql("scored", query)
    sender.fact("scored", zkp.confusion("ill", "guess"))
    sender.needs(*exceptions)


def test_a_leak_is_followed_through_renames_and_joins_and_quoted(sender):
    sender.sql("hidden", "SELECT patient AS id, 1 - ill AS x FROM patients")
    sender.sql("scored", "SELECT ill, 1 - x AS guess FROM patients JOIN hidden ON patient = id")
    for fact in (zkp.auc("ill", "guess"), zkp.prediction_errors("ill", "guess")):
        del sender.receipts[2:]
        sender.fact("scored", fact)
        (finding,) = sender.audit().failures
        assert "both go back to ill of `patients`" in finding.detail
        assert any("1 - ill AS x" in step for step in finding.steps)


@pytest.mark.parametrize(
    ("kind", "claim"), [("share", zkp.share("ill == guess")), ("regression", zkp.regression("ill", "guess"))]
)
def test_a_required_share_or_regression_is_a_metric(sender, kind, claim):
    sender.step("kept", PATIENTS.head(6).query("ill == guess"), zkp.filter("ill == guess"))
    sender.fact("kept", claim)
    sender.needs()
    sender.needs(LEAKS, claims=[{"kind": kind, "tables": "kept"}])


def test_a_leak_through_the_catalogue(sender):
    named = PATIENTS.assign(x=PATIENTS.ill * 2)
    sender.step("named", named, zkp.derive(x="ill * 2"))
    sender.step("scored", named.assign(x=PATIENTS.ill), zkp.clip("x", 0, 1), "named")
    sender.fact("scored", zkp.confusion("ill", "guess"))
    sender.needs()
    sender.fact("scored", zkp.confusion("ill", "x"))
    sender.needs(LEAKS)


def test_an_order_that_a_fact_ties_to_the_label(sender):
    ordered = PATIENTS.sort_values(["ill", "patient"])
    sender.step("ordered", ordered, zkp.same_rows())
    sender.fact("ordered", zkp.sorted_by("ill", "patient"))
    sender.fact("ordered", zkp.unique("patient"))
    sender.step("scored", ordered.head(4), zkp.slice(0, 4), "ordered")
    sender.fact("scored", zkp.confusion("ill", "guess"))
    sender.needs(LEAKS)


def test_a_second_derivation_hides_no_leak(sender):
    copied = PATIENTS.assign(guess=PATIENTS.ill)
    sender.commit("decoy", copied.assign(extra=1))
    sender.step("scored", copied, zkp.select(), "decoy")
    claim = zkp.query(
        "SELECT patient, ill, ill AS guess, age FROM patients", patients=sender.datasets["patients"]
    )
    sender.fact("scored", claim)
    sender.fact("scored", zkp.confusion("ill", "guess"))
    assert any("both go back to ill of `patients`" in finding.detail for finding in sender.audit().failures)


def test_a_label_from_the_senders_own_table_is_rewritten(sender):
    sender.commit("parameters", pd.DataFrame({"id": range(8), "ill": PATIENTS.guess}))
    sender.sql("scored", "SELECT p.ill, guess FROM patients JOIN parameters p ON patient = id")
    sender.fact("scored", zkp.confusion("ill", "guess"))
    sender.needs(REWRITES)


def test_a_label_may_be_computed_under_a_new_name(sender):
    sender.sql("scored", "SELECT *, CASE WHEN age > 40 THEN 1 ELSE 0 END AS old, 1 AS one FROM patients")
    sender.fact("scored", zkp.confusion("old", "guess"))
    assert "The author chose the formula for the column old" in str(sender.audit())
    sender.needs()
    sender.fact("scored", zkp.confusion("one", "guess"))
    sender.needs(REWRITES)


def test_a_model_may_be_fitted_on_the_other_part_of_a_stratified_split(project):
    sender = Sender(
        project, PATIENTS.assign(ill=PATIENTS.ill.astype("Int64")).reindex(range(9)).astype("Int64")
    )
    known = sender.frames["patients"].head(8)
    sender.step("known", known, zkp.drop_nulls("ill"))
    test = sender.commit("test", known.iloc[4:])
    sender.step("train", known.iloc[:4], zkp.stratified_split("ill", test, tolerance=0.1), "known")
    query = "SELECT t.ill, guess FROM (SELECT ill, age FROM test) t LEFT JOIN (SELECT age, max(ill) AS guess FROM {} GROUP BY age) m USING (age)"  # noqa: E501
    sender.sql("scored", query.format("train"))
    sender.fact("scored", zkp.confusion("ill", "guess"))
    sender.needs("chosen_splits")
    assert sender.audit(["weak"])
    sender.sql("cheated", query.format("known") + " WHERE age > 20")
    sender.fact("cheated", zkp.confusion("ill", "guess"))
    sender.needs("chosen_splits", LEAKS)


def test_parts_of_a_split_may_be_joined_again_but_not_repeated(sender):
    first, second = PATIENTS.iloc[:3], PATIENTS.iloc[3:]
    sender.step("first", first, zkp.split(sender.commit("second", second)))
    sender.step("both", pd.concat([second, first]), zkp.concat(second, first), "second", "first")
    sender.fact("both", zkp.confusion("ill", "guess"))
    sender.needs("chosen_splits")
    sender.sql("twice", "SELECT * FROM first UNION ALL SELECT * FROM first")
    sender.fact("twice", zkp.confusion("ill", "guess"))
    sender.needs("chosen_splits", REPEATS)


@pytest.mark.parametrize(
    ("columns", "exceptions"),
    [
        ("patient FROM patients WHERE patient > 3", []),
        ("patient + 1000 AS patient FROM patients", ["rewritten_keys"]),
        ("age AS patient FROM patients", ["rewritten_keys"]),
    ],
)
def test_disjoint_keys_must_not_be_rewritten(sender, columns, exceptions):
    sender.sql("train", "SELECT patient, ill FROM patients WHERE patient <= 3")
    sender.sql("test", f"SELECT {columns}")
    sender.fact("test", zkp.disjoint_keys(sender.datasets["train"], "patient"))
    sender.needs(*exceptions)


def test_disjoint_keys_must_be_the_same_column_of_a_source(sender):
    sender.sql("train", "SELECT patient AS id FROM patients")
    sender.sql("test", "SELECT age AS id FROM patients")
    sender.fact("test", zkp.disjoint_keys(sender.datasets["train"], "id"))
    sender.needs("rewritten_keys")


def test_a_threshold_is_about_the_whole_table(sender):
    for claim in (
        zkp.group_by("patient", "age"),
        zkp.group_by(["ill", "guess"], "age"),
        zkp.share("age < 25"),
    ):
        sender.fact("patients", claim)

    def rules(metric, **claim):
        claims = [{"tables": "patients", "results": {metric: {"max": 150}}, **claim}]
        return failed(sender.audit(claims=claims))

    assert rules("sum", columns="age") == rules("sum", kind="group-by") == rules("count") == ["claim"]
    assert rules("sum", group={"ill": 1}) == rules("share") == ["claim"]
    assert rules("sum", parameters={"by": ["patient"]}) == rules("sum", group={"patient": 1}) == []
    assert rules("share", condition="age < 25") == []


@pytest.mark.parametrize(
    ("query", "has_columns", "has_rows"),
    [
        ("SELECT patient, ill, age * 2 AS guess FROM patients", True, True),
        (
            "SELECT patient, ill, top FROM patients CROSS JOIN (SELECT max(age) AS top FROM patients)",
            True,
            True,
        ),
        ("SELECT * FROM patients WHERE patient < 4", True, False),
        ("SELECT ill AS patient, patient AS ill FROM patients", False, True),
        (
            "SELECT a.patient, b.ill FROM patients a JOIN patients b ON a.patient = 7 - b.patient",
            False,
            False,
        ),
        ("SELECT * FROM patients WHERE ill = 1 UNION ALL SELECT * FROM patients WHERE ill = 1", False, False),
    ],
)
def test_unchanged_columns_and_all_rows(sender, query, has_columns, has_rows):
    sender.sql("scored", query)
    for rule, ok in (
        ({"unchanged_columns": ["patient", "ill"]}, has_columns),
        ({"all_rows": True}, has_rows),
    ):
        assert failed(sender.audit(tables={"scored": {"from": "patients"} | rule})) == (
            [] if ok else ["table"]
        )


def test_a_policy_names_the_query(sender):
    query = "SELECT 1 - ill AS ill, guess FROM patients"
    sender.sql("scored", query)
    sender.fact("scored", zkp.confusion("ill", "guess"))

    def rules(text):
        return failed(sender.audit(tables={"scored": {"from": "patients", "query": text}}))

    assert rules(query.lower()) == []
    for other in (f"{query} WHERE age > 0", "SELECT 1 - ill AS guess, guess AS ill FROM patients", "SELEC"):
        assert rules(other) == ["query", "leakage"]


def test_a_named_query_reads_the_tables_that_the_policy_pins(sender):
    sender.commit("others", PATIENTS.assign(ill=PATIENTS.guess))
    sender.sql("scored", query := "SELECT ill, guess FROM others")

    def failures(pinned):
        tables = {"others": {"id": sender.datasets[pinned].id}, "scored": {"from": "others", "query": query}}
        return {finding.rule: finding.detail for finding in sender.audit(tables=tables).failures}

    assert "query" not in failures("others")
    sender.fact("patients", zkp.not_null("ill"))
    assert "`from` has no such table" in failures("patients")["query"]


def test_a_named_query_does_not_vouch_for_the_steps_before_it(sender):
    sender.sql("zeroed", "SELECT ill * 0 AS ill, guess FROM patients")
    sender.sql("scored", query := "SELECT 1 - ill AS ill, guess FROM zeroed")
    sender.fact("scored", zkp.confusion("ill", "guess"))
    sender.needs(REWRITES, tables={"scored": {"from": "zeroed", "query": query}})


def test_a_long_step_is_shortened_but_whole_in_json(sender):
    terms = " + ".join(f"age * {factor}" for factor in range(1000, 1040))
    sender.sql("scored", f"SELECT {terms} AS a, {terms} + 1 AS b FROM patients WHERE ill = guess")
    audit = sender.audit(tables={"scored": {"from": "patients"}})
    actions, line = (line for line in audit.lines() if "ill = guess" in line)
    assert "Kept the rows where `ill = guess`." in actions
    assert "more characters" in line
    assert "age * 1020" not in line
    assert any("age * 1020" in step for finding in audit.to_json()["findings"] for step in finding["steps"])


def example_policy(sender, train):
    """Commits the tables of the manual's policy and proves them disjoint. Returns the policy and its query."""
    manual = (Path(__file__).parents[3] / "docs" / "reference" / "index.md").read_text("utf-8")
    example = tomllib.loads(re.findall(r"^```toml\n(.*?)^```", manual, re.M | re.S)[0])
    sender.commit("test", PATIENTS.drop(columns="guess"))
    sender.commit("train", train)
    sender.commit("weights", pd.DataFrame({"slope": [2], "cutoff": [80]}))
    tables = example["tables"] | {
        name: {"id": sender.datasets[name].id} for name in ("test", "train", "weights")
    }
    tables["patients"] = tables["test"]
    sender.fact("test", zkp.disjoint_keys(sender.datasets["train"], "patient"))
    return {"tables": tables, "claims": example["claims"]}, tables["scored"]["query"]


def test_the_example_policy_passes_its_model_and_no_other(sender):
    policy, query = example_policy(sender, PATIENTS.assign(patient=range(10, 18)))
    sender.fact("train", zkp.not_null("patient"))
    for text, rules in ((query, []), (query.replace("age * slope", "age * slope + 1"), ["query"])):
        del sender.receipts[2:]
        sender.sql("scored", text)
        sender.fact("scored", zkp.confusion("ill", "guess"))
        assert failed(sender.audit(**policy)) == rules


def test_the_example_policy_refuses_an_overlap_hidden_by_null_keys(sender):
    policy, query = example_policy(sender, PATIENTS.assign(patient=pd.array([None] * 7 + [99], "Int64")))
    sender.sql("scored", query)
    sender.fact("scored", zkp.confusion("ill", "guess"))
    (failure,) = sender.audit(**policy).failures
    assert "not-null" in failure.detail


def test_only_a_query_stops_predictions_that_are_read_from_a_chosen_split(sender):
    policy, _ = example_policy(sender, PATIENTS.assign(patient=range(10, 18)))
    sender.fact("train", zkp.not_null("patient"))
    test = sender.frames["test"]
    sender.step("sick", test[test.ill == 1], zkp.split(sender.commit("well", test[test.ill == 0])), "test")
    sender.sql(
        "scored",
        "SELECT patient, ill, CASE WHEN p IS NULL THEN 0 ELSE slope - 1 END AS guess FROM test "
        "LEFT JOIN (SELECT DISTINCT patient AS p FROM sick) ON p = patient CROSS JOIN weights",
    )
    sender.fact("scored", zkp.confusion("ill", "guess"))
    assert failed(sender.audit(["chosen_splits"], **policy)) == ["query"]


@pytest.mark.parametrize("overlap", [False, True])
def test_the_parent_in_a_required_split_is_not_one_of_its_parts(sender, overlap):
    sender.sql("test", "SELECT * FROM patients WHERE patient >= 4")
    sender.sql("train", f"SELECT * FROM patients WHERE patient < {6 if overlap else 4}")
    parent, parts = "patients", ["train", "test"]
    if overlap:
        parent, parts = "everything", [*parts, "patients"]
        sender.sql(parent, " UNION ALL ".join(f"SELECT * FROM {part}" for part in parts))
    sender.fact(parent, zkp.split(*(sender.datasets[part] for part in parts)))
    claim = {"kind": "split", "tables": ["test", "train", "patients"]}
    audit = sender.audit(["chosen_splits"], tables={"test": {"from": "patients"}}, claims=[claim])
    assert failed(audit) == (["claim"] if overlap else [])


def test_bounds_are_stated_limited_and_kept_clear_of_thresholds(sender):
    part = PATIENTS.iloc[:5]
    sender.step("part", part, zkp.split(sender.commit("rest", PATIENTS.iloc[5:])))
    sender.sql("thirds", "SELECT age / 3 AS third FROM part")
    sender.sql("large", "SELECT third * 1000 AS third FROM thirds")
    sender.fact("large", zkp.mean("third"))
    mean = sender.receipts[-1].results["mean"]

    def audit(least=0, **policy):
        claim = {"tables": "large", "columns": "third", "rounding": 1, "results": {"mean": {"min": least}}}
        return sender.audit(["weak"], claims=[claim], **policy)

    assert "third of `large as decimals` are proven to within" in str(audit())
    assert audit(mean - 1, require={"max_error": 1})
    assert "but only to within" in audit(mean - 1e-11).failures[0].detail
    assert failed(audit(tables={"large": {"max_error": 1e-12}})) == ["precision"]
    assert {*failed(audit(require={"max_error": 0}))} == {"precision"}


@pytest.mark.parametrize(
    ("code", "rules"),
    [
        ("df.dropna().query('age > 20').assign(guess=lambda d: (d.age > 40).astype(int))", []),
        ("df[df.ill.notna()].sort_values('ill', kind='stable').assign(guess=lambda d: d.age // 50)", []),
        ("df.drop_duplicates().assign(guess=lambda d: d.age // 50)", []),
        ("df.merge(model, on='age').query('age > 20')", []),
        ("df.dropna().assign(guess=lambda d: d.groupby('age').ill.transform('max'))", ["leakage"]),
    ],
)
def test_a_metric_after_pandas_code(notebook, code, rules):
    frame = PATIENTS.drop(columns="guess").astype({"ill": "Int64"})
    frame.loc[2, "ill"] = None
    model = pd.DataFrame({"age": [20, 30, 50, 60], "guess": [0, 1, 1, 0]})
    notebook.set(df=pd.concat([frame, frame.head(1)], ignore_index=True), model=model)
    notebook.begin("import zkp_nb as zkp", "df", "model").run(f"scored = {code}")
    receipts = notebook.run("[scored.zkp.prove(), scored.zkp.prove(zkp.confusion('ill', 'guess'))]")
    audit = zkp.audit(receipts, {"allow": {"untrusted_setup": True}})
    assert failed(audit) == rules, str(audit)
