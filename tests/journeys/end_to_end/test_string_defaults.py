"""Strings are packed with nothing declared, in types that agree, and claims work whatever the types are."""

from __future__ import annotations

import pandas as pd
import pytest

from zkp_nb.errors import StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.project import string_types
from zkp_nb.verification.verdict import verify

pytestmark = pytest.mark.slow("workflows")

LONG = "x" * 40


@pytest.fixture
def few_distinct(monkeypatch):
    monkeypatch.setattr(string_types, "MAX_DISTINCT", 4)


def lengths(record):
    return {it.name: it.type.get("length", 0) for it in record.columns if it.type["kind"] == "text"}


def committed(project, name, widths=None, **columns):
    return lengths(project.commit(pd.DataFrame(columns), name, widths=widths).record)


def kind_of(receipt):
    return receipt.file.entry.statement["kind"]


def test_few_short_strings_are_packed(project, few_distinct):
    found = committed(
        project,
        "t",
        {"kept": 0},
        label=["a", None, "b"] * 4,
        wide=["é" * 16, "c", "d"] * 4,
        longest=["y" * 248, "e", "f"] * 4,
        long=["z" * 993, "g", "h"] * 4,
        many=[f"comment {at}" for at in range(12)],
        late=[*"iiiiiiiijklm"],
        kept=["n", "o", "p"] * 4,
    )
    assert found == {"label": 31, "wide": 62, "longest": 248, "long": 0, "many": 0, "late": 0, "kept": 0}


def test_long_strings_are_packed_while_all_tables_are_small(project):
    texts = {name: [name * 992, name] for name in "abcde"}
    assert committed(project, "t", **texts) == {"a": 992, "b": 992, "c": 992, "d": 992, "e": 0}
    frame = pd.DataFrame(texts)
    claim = claims.query("SELECT count(*) AS n FROM t WHERE a LIKE '%aa%'")
    receipt = project.prove(pd.DataFrame({"n": [1]}), [claim], parents=[frame])
    assert verify(receipt).ok
    assert project.dataset(frame).record.receipt_version == 6
    assert project.values(project.dataset(frame).id, "a") == texts["a"]
    assert committed(project, "large", a=["a", "z"] * 70_000) == {"a": 31}
    assert committed(project, "later", f=["f" * 249]) == {"f": 0}


def test_related_columns_take_one_type(project, few_distinct):
    committed(project, "t", {"old": 0}, old=["a", "b", "c"], wide=["d", "e", LONG], key=["f", "g", "h"])
    assert committed(project, "shared", u=["a", "b"], v=["d", "e"], w=["y", "z"]) == {
        "u": 0,
        "v": 62,
        "w": 31,
    }
    assert committed(project, "named", old=["1"], wide=["2"]) == {"old": 0, "wide": 62}
    assert committed(project, "many", ref=[*"fghijklm"]) == {"ref": 31}
    assert committed(project, "siblings", p=["q", "r"], s=["q", LONG + "!"]) == {"p": 62, "s": 62}


def test_a_category_that_no_row_has_does_not_count(project):
    dataset = project.commit(pd.DataFrame({"s": pd.Categorical(["a", None], [LONG, "a"])}), "t")
    assert lengths(dataset.record) == {"s": 31}
    assert project.values(dataset.id, "s") == ["a", None]


def test_a_committed_table_keeps_its_types(project):
    frame = pd.DataFrame({"s": ["a", "b"]})
    hashed = project.commit(frame, "t", widths={"s": 0})
    assert project.commit(frame.copy(), "t").id == project.dataset(frame).id == hashed.id


def test_strings_with_one_packed_head_stay_hashed(project, monkeypatch):
    monkeypatch.setattr("zkp_nb.formats.cells.packed.position_weight", lambda position: 1)
    assert committed(project, "t", s=["ab", "ba"], u=["cd", "ef"]) == {"s": 0, "u": 31}


def test_a_function_of_a_hashed_column_discloses_no_length(project):
    people = pd.DataFrame({"name": ["ada", "emmy"], "team": ["x", "y"]})
    project.commit(people, "people", widths={"name": 0})
    content = project.workspace.tables.read(
        people.assign(upper=people.name.str.upper()), sources=[project.dataset(people).id]
    )
    assert [it.type.words for it in content.table.columns] == [0, 1, 0]


@pytest.mark.parametrize("constant", [LONG, "x" * 300])
def test_a_constant_that_is_longer_than_the_type(project, constant):
    people = pd.DataFrame({"name": ["ada", "emmy", None], "team": ["x", "y", "x"]})
    source = project.commit(people, "people")
    kept = people[:1]
    receipt = project.prove(kept, [claims.filter(f"name in ['ada', '{constant}']")], parents=[people])
    assert verify(receipt).ok
    assert receipt.exact
    records = receipt.file.records()
    assert source.id in records
    copies = [it for it in records.values() if it.made_for_a_proof and lengths(it)]
    assert [*map(lengths, copies)] == [{"name": 248 if constant == LONG else 0, "team": 31}] * 2
    with pytest.raises(StatementFalse):
        project.prove(people[1:2], [claims.filter(f"name in ['ada', '{constant}']")], parents=[people])


def test_tables_of_different_widths_are_concatenated(project):
    short, long = pd.DataFrame({"s": ["b", "a"]}), pd.DataFrame({"s": [LONG]})
    project.commit(short, "short"), project.commit(long, "long")
    both = pd.concat([short, long], ignore_index=True)
    receipt = project.prove(both, [claims.concat(short, long)])
    assert verify(receipt).ok
    assert receipt.exact
    assert kind_of(receipt) == "concat"


def test_a_packed_key_is_joined_with_a_hashed_one(project):
    orders = pd.DataFrame({"key": ["a", "b", "a"], "note": ["p", "q", "r"]})
    teams = pd.DataFrame({"key": ["a", "b"], "size": [1, 2]})
    project.commit(orders, "orders"), project.commit(teams, "teams", widths={"key": 0})
    receipt = project.prove(
        orders.merge(teams, how="left"), [claims.left_join(teams, "key")], parents=[orders]
    )
    assert verify(receipt).ok


@pytest.mark.parametrize("width", [31, 62])
def test_packed_strings_are_parsed(project, width):
    raw = pd.DataFrame({"n": ["12", "7", None, "n/a"]})
    project.commit(raw, "raw", widths={"n": width})
    parsed = raw.assign(n=pd.to_numeric(raw.n, errors="coerce"))
    receipt = project.prove(parsed, [claims.parsed("n")], parents=[raw])
    assert (kind_of(receipt), receipt.file.version) == ("parsed", 5)
    assert verify(receipt, verifier="both").ok


def test_wide_strings_are_filled_within_groups(project):
    raw = pd.DataFrame({"g": [1, 2, 1], "s": [LONG, "a", None]})
    project.commit(raw, "raw")
    filled = raw.assign(s=raw.groupby("g").s.ffill())
    assert verify(project.prove(filled, [claims.ffill("s", within="g")], parents=[raw])).ok


@pytest.mark.parametrize("comparison", ["short < long", "upper(long) > short"])
def test_the_length_that_a_comparison_discloses_is_not_that_of_one_side(project, comparison):
    words = pd.DataFrame({"short": ["A", "z"], "long": [LONG, "b"]})
    project.commit(words, "words")
    claim = claims.query(f"SELECT {comparison} AS less FROM words")
    report = str(project.prove(pd.DataFrame({"less": [True, False]}), [claim], parents=[words]).disclosed)
    assert "the greatest length in a comparison with short in `words" in report
    assert "the greatest length of short" not in report


def test_the_longest_packed_strings_are_ordered(project):
    longest = pd.DataFrame({"s": ["y" * 247 + "b", "y" * 247 + "a", None]})
    assert lengths(project.commit(longest, "longest").record) == {"s": 248}
    claim = claims.query("SELECT min(s) AS s FROM longest")
    assert verify(project.prove(longest.iloc[1:2], [claim], parents=[longest]), verifier="both").ok
