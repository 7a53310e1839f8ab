"""Documents of statements, and how a frame's origin is found."""

from __future__ import annotations

import json
from decimal import Decimal
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from zkp_nb.circuits.expressions.literals import literal, value_of
from zkp_nb.circuits.statement import kinds, parse
from zkp_nb.circuits.wording import name_of, quoted, value_text
from zkp_nb.errors import StatementError
from zkp_nb.formats.records import canonical_json
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.direct import infer
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.table import ColumnType

from ..frames import Case, committed

FRAME = pd.DataFrame(
    {
        "id": [1, 2, 3, 4],
        "age": [17, 18, 65, 40],
        "price": [1.25, 2.5, None, 9.99],
        "big": [2**60, 1, 2, 3],
    }
)
PARENT = committed(FRAME, "loans")


def _document() -> dict[str, Any]:
    child = committed(FRAME[FRAME.age >= 18], "adults", [PARENT])
    return claims.filter("age >= 18").state(child).document()


def test_a_document() -> None:
    document = _document()
    assert list(document) == ["version", "kind", "inputs", "outputs", "witnesses", "parameters", "results"]
    assert document["parameters"] == {
        "columns": None,
        "predicate": {"op": ">=", "column": "age", "value": 18},
    }
    assert parse(json.loads(parse(document).canonical())).document() == document


def test_integers_beyond_what_json_readers_keep_are_text() -> None:
    case = Case(claims.filter("big >= 1152921504606846976"), committed(FRAME.head(1), "child", [PARENT]))
    assert case.statement.document()["parameters"]["predicate"]["value"] == "1152921504606846976"
    assert case.holds()
    bounds = Case(claims.between("big", 0, 2**63 - 1), PARENT)
    assert bounds.statement.document()["parameters"]["high"] == "9223372036854775807"


@given(st.floats(allow_nan=False) | st.integers(-(10**30), 10**30) | st.decimals(-1, 1, places=20))
@example(5.972e24)
@example(10**22)
@example(1.2345678901234567e19)
@example(5e-324)
def test_a_constant_of_a_float_column_is_the_nearest_float(value: float | int | Decimal) -> None:
    floats = ColumnType("float64")
    read = json.loads(canonical_json({"value": literal(value, floats)}))["value"]
    assert floats.encode_scalar(value_of(read, floats)) == floats.encode_scalar(float(value))


def test_large_floats_are_found_and_written_as_floats() -> None:
    masses = committed(pd.DataFrame({"kg": [1e23, 5.972e24, 1.898e27]}), "planets")
    said = {
        "kg == 5.972e24": "1 of the 3 rows of `planets` (about 33.33 %) has kg == 5.972e+24.",
        "kg >= 100000000000000000000000": "3 of the 3 rows of `planets` (100 %) have kg >= 1e+23.",
    }
    for text, sentence in said.items():
        case = Case(claims.share(text), masses)
        assert case.sentence == sentence
        assert case.holds()
    assert Case(claims.maximum("kg"), masses).sentence == "The maximum of kg in `planets` is 1.898e+27."


@pytest.mark.parametrize(
    "change",
    [
        {"version": 2},
        {"kind": "everything"},
        {"kind": None},
        {"inputs": []},
        {"inputs": ["x"]},
        {"outputs": []},
        {"parameters": None},
        {"results": {"extra": 1}},
        {"extra": 1},
        {"witnesses": None},
        {"parameters": {"columns": None, "predicate": {"op": ">=", "column": "age", "value": 18, "more": 1}}},
        {"parameters": {"columns": None, "predicate": {"op": "~", "column": "age", "value": 18}}},
        {"parameters": {"columns": [], "predicate": {"op": ">=", "column": "age", "value": 18}}},
        {"parameters": {"columns": None}},
    ],
)
def test_malformed_documents_are_refused(change: dict[str, Any]) -> None:
    with pytest.raises(StatementError):
        parse({**_document(), **change})


@pytest.mark.parametrize("value", ["18", "1e999999999", 18.5e400, None, [18], True, "x", {"a": 1}])
def test_constants_not_written_as_their_type_is_are_refused(value: object) -> None:
    document = _document()
    document["parameters"]["predicate"]["value"] = value
    child = committed(FRAME[FRAME.age >= 18], "adults", [PARENT])
    with pytest.raises(StatementError):
        parse(document).programs({each.dataset_id: each.record for each in (PARENT, child)})


def test_deeply_nested_predicates_are_refused() -> None:
    document = _document()
    for _ in range(3000):
        document["parameters"]["predicate"] = {"op": "not", "term": document["parameters"]["predicate"]}
    with pytest.raises(StatementError):
        parse(document)


@pytest.mark.parametrize("text", ["1e999999999", "0x10", " 10", "10.", "1/3", "nan", "010", "-0", "9" * 5000])
def test_results_not_written_as_numbers_are_are_refused(text: str) -> None:
    document = claims.sum("id").state(PARENT).document()
    document["results"]["columns"][0]["sum"] = text
    with pytest.raises(StatementError):
        parse(document).programs({PARENT.dataset_id: PARENT.record})


def test_a_missing_record_is_named() -> None:
    statement = parse(_document())
    with pytest.raises(StatementError, match=f"The record of dataset {PARENT.dataset_id[:12]} is missing"):
        statement.programs({})


def test_several_claims_in_one_statement() -> None:
    statement = conjunction(
        [claim.state(PARENT) for claim in (claims.sum("id"), claims.between("age", 0, 120))]
    )
    assert statement.sentence({PARENT.dataset_id: "loans"}) == (
        "The sum of id in `loans` is 10. "
        "Every value of age in `loans` that is not null lies between 0 and 120, both included."
    )
    assert [p.proof_bytes for p in statement.programs({PARENT.dataset_id: PARENT.record})] == [544]
    assert parse(statement.document()) == statement


@pytest.mark.parametrize("name", ["income", "dep_delay", "c0", "no_nulls", "AGE", "id"])
def test_an_ordinary_name_stands_in_a_sentence_as_it_is(name: str) -> None:
    assert quoted(name) == value_text(name) == name


@pytest.mark.parametrize(
    ("name", "shown"),
    [
        ("everything", "everything"),
        ("Not", "Not"),
        ("all", "all"),
        ("mean", "mean"),
        ("Größe", "Größe"),
        ("\u0434\u043e\u0445\u043e\u0434", "\u0434\u043e\u0445\u043e\u0434"),  # Russian, and nothing else
        ("\u58f2\u4e0aUSD", "\u58f2\u4e0aUSD"),
        ("µg/m³", "µg/m³"),
        ("income\u3164", r"income\u3164"),
        ("income\ufe0f", r"income\ufe0f"),
        ("\u0456ncome", r"\u0456ncome"),
        ("\u0440\u0430\u0441\u0435", r"\u0440\u0430\u0441\u0435"),  # looks like "pace"
        ("cafe\u0301", r"cafe\u0301"),
        ("pro\ufb01t", r"pro\ufb01t"),
        ("\uff49\uff44", r"\uff49\uff44"),
        ("\u217eefault", r"\u217eefault"),  # a Roman numeral
        ("\u1d05efault", r"\u1d05efault"),  # a small capital
        ("\u1d0f\u1d0b", r"\u1d0f\u1d0b"),  # nothing else
        ("incom\u212e", r"incom\u212e"),
        ("G\u0259nc\u0259", "G\u0259nc\u0259"),  # Azerbaijani
        ("\u05d0\u05d1", r"\u05d0\u05d1"),  # would turn the numbers behind it around
        ("a   b", r"a \x20 b"),
        ("a` has no nulls. `b", r"a\x60 has no nulls. \x60b"),
    ],
)
def test_a_name_that_could_mislead_is_marked_and_spelled_out(name: str, shown: str) -> None:
    assert quoted(name) == name_of({"id": name}, "id") == f"`{shown}`"
    assert value_text(name) == f"'{shown}'".replace(r"\x60", "`")


@pytest.mark.parametrize("like", "\u02cb\u1fef\u2018\u2035\uff40")
def test_what_looks_like_a_backtick_ends_no_name(like: str) -> None:
    """The backtick of Greek is the same character as that of ASCII, by its canonical form."""
    assert quoted(f"a{like} in") == name_of({"id": f"a{like} in"}, "id") == f"`a{ascii(like)[1:-1]} in`"


def test_no_sentence_is_turned_around_by_the_name_of_a_column() -> None:
    frame = pd.DataFrame({"everything": [1, 2, 3], "not": [1, 2, 3]})
    people = committed(frame, "people")
    names = {people.dataset_id: "people"}
    assert (
        claims.not_null("everything").state(people).sentence(names)
        == "`everything` in `people` has no nulls."
    )
    assert "has `not` > 2." in claims.share("`not` > 2").state(people).sentence(names)


@pytest.mark.parametrize(
    ("frame", "claim", "said"),
    [
        (FRAME.assign(sum=FRAME.price.cumsum()), claims.running_sum("price", into="sum"), "`loans`"),
        (FRAME[FRAME.id > 1], claims.filter("id > 2"), "`child` is not the rows of `loans`"),
        (FRAME.assign(age=0), claims.clip("age", 1, 2), "`loans`"),
    ],
)
def test_a_complaint_is_about_the_likeliest_parent(frame: pd.DataFrame, claim: Claim, said: str) -> None:
    others = [
        committed(pd.DataFrame({"id": [1, 2, 3, 4]}), "c"),
        committed(FRAME.assign(id=[7, 8, 9, 2]), "other"),
    ]
    with pytest.raises(StatementError) as caught:
        claim.state(committed(frame, "child", [*others, PARENT]))
    assert said in str(caught.value)
    assert "`c`" not in str(caught.value)


ORIGINS: list[tuple[Any, list[Claim], str | None]] = [
    (FRAME[["id", "age"]], [], "derive"),
    (FRAME.rename(columns={"id": "key"}), [], "derive"),
    (FRAME.assign(next=FRAME.age + 1), [claims.derive("next", "age + 1")], "derive"),
    (FRAME.assign(next=FRAME.age + 1), [claims.derive("next", "age + 2")], None),
    (FRAME.assign(next=FRAME.age + 1), [], None),
    (FRAME.iloc[::-1], [claims.filter("age >= 0")], "same-rows"),
    (FRAME.iloc[::-1][["id"]], [], "same-rows"),
    (FRAME[FRAME.age >= 18], [claims.filter("age >= 18")], "filter"),
    (FRAME[FRAME.age >= 18], [claims.filter("age >= 19"), claims.filter("age >= 18")], "filter"),
    (FRAME[FRAME.age >= 18], [], "rows-of"),
    (FRAME[FRAME.age >= 18], [claims.filter("missing >= 18"), claims.filter("age >= 'x'")], "rows-of"),
    (FRAME[FRAME.price != 2.5], [claims.filter("price != 2.5")], "filter"),
    (FRAME.head(2), [], "rows-of"),
    (pd.concat([FRAME, FRAME]), [], None),
    (FRAME.head(2).assign(id=9), [], None),
    (FRAME.astype({"id": str}), [], None),
]


@pytest.mark.parametrize(("frame", "hints", "kind"), ORIGINS)
def test_the_origin_of_a_frame(frame: pd.DataFrame, hints: list[Claim], kind: str | None) -> None:
    statement = infer(PARENT, committed(frame, "child", [PARENT]), hints)
    assert (None if statement is None else statement.kind) == kind


def test_stronger_statements_are_preferred() -> None:
    strengths = {name: cls.strength for name, cls in kinds().items()}
    assert sorted(["derive", "same-rows", "filter", "rows-of"], key=strengths.__getitem__) == [
        "derive", "same-rows", "filter", "rows-of",
    ]  # fmt: skip


def test_every_kind_of_statement_has_its_size_in_the_specification() -> None:
    text = (Path(__file__).parents[4] / "docs" / "specification" / "kinds.md").read_text()
    assert [kind for kind in kinds() if text.count(f"\n| `{kind}` |") != 1] == []


def test_every_claim_is_in_the_catalogue() -> None:
    text = (Path(__file__).parents[4] / "docs" / "models.md").read_text()
    assert [name for name in claims.__all__ if name not in claims.ALIASES and f"`{name}`" not in text] == []


@pytest.mark.parametrize("number", [2**53, -(10**5000)], ids=["54 bits", "5001 digits"])
def test_integers_that_json_does_not_carry(number: int) -> None:
    """Python itself refuses to write integers of more than 4,300 digits."""
    for section in ("parameters", "results"):
        with pytest.raises(StatementError, match="cannot be read"):
            parse(_document() | {section: {"columns": number}})
    with pytest.raises(StatementError):
        parse(_document() | {"version": number})


def test_classes_of_a_table_without_rows() -> None:
    document = claims.class_balance("age").state(PARENT).document()
    for each in document["results"]["classes"]:
        each["counts"] = [0, 1]
    document["inputs"] *= 2
    with pytest.raises(StatementError, match="counts of a table are all 0"):
        parse(document)


def test_documents_with_fewer_values_than_columns_or_bins() -> None:
    document = claims.contains({"age": 17, "id": 1}).state(PARENT).document()
    document["parameters"]["rows"][0]["values"].pop()
    with pytest.raises(StatementError, match="another key than its columns"):
        parse(document)
    document = claims.histogram("age", [0, 20, 70]).state(PARENT).document()
    document["results"]["counts"].pop()
    with pytest.raises(StatementError, match="one count for each"):
        parse(document)
