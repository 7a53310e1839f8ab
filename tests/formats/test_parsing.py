"""Every model that parses input stops at the first error."""

import json
import re
from collections.abc import Mapping
from importlib import import_module
from pathlib import Path

import pytest
from pydantic import BaseModel, ValidationError

import zkp_nb
from zkp_nb.circuits.statement import kinds
from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.embedded import embedded_receipts
from zkp_nb.formats.parsing import MAX_WEIGHT, FailFastModel, check_weight
from zkp_nb.verification.auditing.policy import AuditPolicy

PACKAGE = Path(zkp_nb.__file__).parent
COLLECTIONS = {"list", "tuple", "dict", "set", "frozenset"}
NOT_IN_JSON = {"bytes", "date", "time", "datetime", "decimal", "enum", "set", "frozenset", "dataclass"}


def subclasses(base):
    return {model for child in base.__subclasses__() for model in (child, *subclasses(child))}


@pytest.fixture(scope="module")
def models():
    kinds()
    for file in PACKAGE.rglob("*.py"):
        if re.search(r"^class \w+\((\w*Model|Frozen|Document|Node)\)", file.read_text("utf-8"), re.MULTILINE):
            import_module(".".join(file.relative_to(PACKAGE.parent).with_suffix("").parts))
    return [model for model in subclasses(BaseModel) if model.__module__.startswith("zkp_nb.")]


def schemas_in(schema, seen):
    if id(schema) in seen or not isinstance(schema, dict | list | tuple):
        return
    seen.add(id(schema))
    if isinstance(schema, dict):
        if isinstance(schema.get("type"), str):
            if "JsonValue" in schema.get("ref", ""):  # All JSON is valid there.
                return
            yield schema
        schema = [value for key, value in schema.items() if key not in ("serialization", "metadata")]
    for child in schema:
        yield from schemas_in(child, seen)


def test_every_model_stops_at_the_first_bad_item_and_unknown_key(models):
    strict = [model for model in models if model.model_config.get("extra") == "forbid"]
    parsers = [model for model in strict if model.__module__ != "zkp_nb.server.settings"]
    assert len(parsers) > 150
    unknown, seen = json.dumps({f"key{number}": 0 for number in range(100)}), set()
    for model in parsers:
        with pytest.raises(ValidationError) as refusal:
            model.model_validate_json(unknown)
        assert [error["type"] for error in refusal.value.errors()].count("extra_forbidden") <= 1, model
        for schema in schemas_in(model.__pydantic_core_schema__, seen):
            assert schema["type"] not in COLLECTIONS or schema.get("fail_fast"), model
            assert schema["type"] != "model" or issubclass(schema["cls"], FailFastModel), model
            if not model.__module__.endswith(".policy"):  # Policies are TOML.
                assert schema["type"] not in NOT_IN_JSON, model
                assert schema.get("keys_schema", {}).get("type") != "int", model


class Tree(Frozen):
    left: Tree | None = None
    right: Tree | None = None
    rows: tuple[list[int], ...] = ()
    names: Mapping[str, tuple[int, ...]] | None = None
    either: tuple[int, ...] | dict[str, int] = ()


def errors_of(document):
    with pytest.raises(ValidationError) as refusal:
        Tree.model_validate_json(json.dumps(document))
    return refusal.value.errors()


def test_collections_report_their_first_bad_item():
    bad = [1, *"x" * 50]
    assert [error["loc"] for error in errors_of({"rows": [[], *[bad] * 50]})] == [("rows", 1, 1)]
    assert [error["loc"] for error in errors_of({"names": dict.fromkeys("abc", bad)})] == [("names", "a", 1)]
    assert len(errors_of({"either": bad})) == 2


def test_a_tree_is_left_at_its_first_bad_branch():
    tree = {"rows": 0}
    for _ in range(10):
        tree = {"left": tree, "right": tree}
    errors = errors_of(tree)
    assert errors[0]["loc"] == (*["left"] * 10, "rows")
    assert len(errors) == 11


def test_only_an_array_of_json_becomes_a_tuple():
    assert Tree.model_validate_json('{"rows": [[1]]}') == Tree(rows=([1],))
    with pytest.raises(ValidationError, match="valid tuple"):
        Tree(rows=[[1]])


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("text", ["", "[{:,", '"', "\\", '\\"[', '",['])
def test_the_weight_is_that_of_the_marks_outside_strings(text):
    def document(commas):
        return f"[{json.dumps(text * 50_000)}{',0' * (commas - 1)},{json.dumps(text)}]".encode()

    assert check_weight(document(MAX_WEIGHT - 5))
    with pytest.raises(ValidationError, match="too many values"):
        Tree.model_validate_json(document(MAX_WEIGHT - 4))


@pytest.mark.parametrize("line", ["%s = 1", "[[ %s ]]", "a = {b = 1, %s = 1}"])
def test_a_policy_with_a_very_deep_key_is_refused_before_parsing(line, tmp_path):
    path = tmp_path / "policy.toml"
    path.write_text(line % ".".join(["a", ' "b\\"" ', "'c'"] * 6))
    with pytest.raises(ZkpError, match="too many parts"):
        AuditPolicy.read(path)


def test_a_report_of_countless_empty_receipts_is_refused_at_once(tmp_path):
    path = tmp_path / "report.html"
    path.write_text('<a data-receipt="a">YQ==</a><a data-receipt="b" href="data:,YmI=">')
    assert embedded_receipts(path) == [("a", b"a"), ("b", b"bb")]
    path.write_text('<a data-receipt="">' * 300_000)
    with pytest.raises(ZkpError, match="more receipts than it can hold"):
        embedded_receipts(path)
