"""Methods of version 3 keep their ids, the text that they show, and what they read and require of a file."""

import json
from pathlib import Path
from typing import get_args

import pytest

from tests.compatibility import fixtures
from tests.compatibility.method_pins import pin_of, published_in, shown_texts, table_read_by
from zkp_nb import Method
from zkp_nb.formats.methods.notebook import Kind, Status, TablePart, TableStyle, ValuePart
from zkp_nb.proving.project.source_fit import schema_difference
from zkp_nb.table.recorded.libraries import read_source
from zkp_nb.verification.standard.catalogue import ALL_EDITIONS

FILES = fixtures.archived(Path(__file__).with_name("methods") / "v3.tar.xz")
PINS = json.loads(FILES["pins.json"])


def stored_method(name):
    return Method.from_bytes(FILES[f"methods/{name}.method"], name)


@pytest.mark.quick(cases=["uk"])
@pytest.mark.parametrize("name", PINS["methods"])
def test_a_verifier_derives_the_same_from_a_released_method(name):
    method = stored_method(name)
    assert method.version == 3
    assert pin_of(method) == PINS["methods"][name]


def test_every_variant_of_a_later_edition_has_a_recognised_method():
    recognised = [pin["standard"] for pin in PINS["methods"].values() if "standard" in pin]
    for standard in (standard for standard in ALL_EDITIONS if standard.edition > 1):
        optional_roles = frozenset().union(*standard.variants)
        variants = {
            optional_roles.intersection(roles_of(pin["settings"]))
            for pin in recognised
            if (pin["name"], pin["edition"]) == (standard.name, standard.edition)
        }
        assert variants == {*map(frozenset, standard.variants)}


def roles_of(settings):
    return {name.removeprefix("every_") for name in settings}


def test_published_values_give_the_same_texts():
    published = published_in(PINS["shown"])
    assert shown_texts(stored_method("notebook"), published) == PINS["shown"]["texts"], (
        "Issued text files and HTML reports would fail like forgeries: see docs/compatibility.md."
    )


def test_the_notebook_has_every_kind_of_shown_result():
    results = [*stored_method("notebook").notebook.results()]
    assert {result.kind for result in results} == {*get_args(Kind)}
    assert {result.status for result in results} == {*get_args(Status)}
    parts = [part for result in results for part in result.parts if not isinstance(part, str)]
    assert {part.style for part in parts if isinstance(part, TablePart)} == {*get_args(TableStyle)}
    used_fields = {field for part in parts for field in part.model_dump(exclude_defaults=True)}
    since_version_4 = {"chart", "shadings", "is_explored"}
    assert used_fields == {*TablePart.model_fields, *ValuePart.model_fields} - since_version_4


@pytest.mark.parametrize("file", PINS["untidy"])
def test_an_untidy_file_gives_the_same_table(file, tmp_path):
    pin = PINS["untidy"][file]
    (tmp_path / file).write_bytes(FILES[file])
    assert table_read_by(stored_method(pin["method"]), tmp_path / file) == pin["table"]


@pytest.mark.parametrize(
    ("name", "change", "cause"),
    [
        ("header", lambda staff: staff.assign(note=1), "'note'"),
        ("absent", lambda staff: staff.assign(wage=1), "'wage'"),
        ("dtypes", lambda staff: staff.astype({"age": float}), "float64"),
        ("dtypes", lambda staff: staff.iloc[1:], "index"),
    ],
    ids=["header", "absent", "dtypes", "is_numbered"],
)
def test_a_source_keeps_its_requirements(name, change, cause, tmp_path):
    method = stored_method(name)
    path = tmp_path / "staff.parquet"
    path.write_bytes(FILES[path.name])
    staff = read_source(method.sources["staff"].reading, path)
    assert schema_difference(method, "staff", staff) == ""
    assert cause in schema_difference(method, "staff", change(staff))
