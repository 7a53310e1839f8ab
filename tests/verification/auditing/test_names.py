"""The names of claims and tables in a policy."""

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.kinds import MODULE_OF
from zkp_nb.proving import claims
from zkp_nb.verification.auditing import AuditPolicy
from zkp_nb.verification.auditing.claim_names import STATED_AS

PEOPLE = pd.DataFrame({"id": range(8), "age": [15, 16, 17, 18, 30, 40, 50, 60]})


def audit(receipts, allow=None, **policy):
    return zkp.audit(receipts, {"allow": {"untrusted_setup": True, **(allow or {})}, **policy})


def test_every_claim_and_every_kind_is_a_valid_name():
    kinds = MODULE_OF.keys() - {"all"}
    rules = [{"kind": name, "tables": "table"} for name in (*kinds, *claims.__all__)]
    assert [rule.kind for rule in AuditPolicy.read({"claims": rules}).claims[: len(kinds)]] == [*kinds]
    assert STATED_AS.keys() <= {*claims.__all__}


def test_accuracy_is_checked_like_confusion(release):
    for least, status in ((0.9, "confirmed"), (0.91, "failed")):
        claim = {"kind": "accuracy", "tables": "test", "results": {"accuracy": {"min": least}}}
        assert audit(release.receipts, {"chosen_splits": True}, claims=[claim]).status == status


def test_a_claim_is_not_met_by_another_of_its_kind(project):
    frame, other = PEOPLE.assign(key=[1, 2, 3, 4, 5, 6, 7, None]), pd.DataFrame({"key": [20, None]})
    project.commit(other, "other")
    stated = [zkp.sum_between("age", 0, 999), zkp.quantile("age", 0.25), zkp.disjoint_keys(other, "key")]
    receipts = [project.prove(frame, [claim], name="people") for claim in stated]
    met = ("sum_between", "total-between", "quantile", "disjoint_keys")
    rules = [
        {"name": kind, "kind": kind, "tables": "people"}
        for kind in (*met, "mean_between", "median", "disjoint")
    ]
    failed = [finding.detail.partition(":")[0] for finding in audit(receipts, claims=rules).failures]
    assert failed == ["mean_between", "median", "disjoint"]


@pytest.fixture(scope="module")
def edited(tmp_path_factory):
    """Receipts about the versions of `adults`: two filters of `people`, and the second one edited in place."""
    project = zkp.Project(tmp_path_factory.mktemp("versions"))
    project.commit(PEOPLE.head(1), "people")
    project.commit(PEOPLE, "people")
    receipts = {}
    for age in (16, 18):
        adults, query = PEOPLE[PEOPLE.age >= age], f"SELECT * FROM people WHERE age >= {age}"
        receipts[age] = [
            project.prove(adults, [zkp.query(query, people=PEOPLE)], name="adults"),
            project.prove(adults, [zkp.minimum("age")]),
        ]
    first = PEOPLE[PEOPLE.age >= 16]
    receipts["in place"] = [
        project.prove(first.tail(3), [zkp.filter("age >= 40")], name="adults", parents=first)
    ]
    yield receipts
    project.close()


@pytest.mark.slow("workflows")
def test_a_name_finds_a_later_version(edited):
    rule = {"from": "people", "query": "SELECT * FROM people WHERE age >= 18"}
    result = audit(edited[18], tables={"adults": rule})
    assert result.ok, result
    assert "`adults` means `adults, version 2`" in str(result)
    assert [finding.rule for finding in audit(edited[16], tables={"adults": rule}).failures] == ["query"]


def test_all_rules_are_about_the_same_version(edited):
    both = [*edited[16], *edited[18]]
    of_age = {"kind": "min", "tables": "adults", "columns": "age", "results": {"min": {"min": 18}}}
    assert audit(both, claims=[of_age]).ok
    # Only the first version has seven rows.
    result = audit(both, claims=[of_age], tables={"adults": {"min_rows": 7}})
    assert [finding.rule for finding in result.failures] == ["table"]
    # An id, or a rule on the other version, keeps the name on the first.
    first = zkp.trace(edited[16]).table("adults").id
    for tables in ({"adults": {"id": first}}, {"adults, version 2": {}}):
        assert [finding.rule for finding in audit(both, claims=[of_age], tables=tables).failures] == [
            "threshold"
        ]


def test_after_an_edit_in_place_a_name_stays_with_the_first_version(edited):
    result = audit([*edited[16], *edited["in place"]], tables={"adults": {"min_rows": 7}})
    assert result.ok
    assert "The policy does not name `adults, version 3`." in str(result)
