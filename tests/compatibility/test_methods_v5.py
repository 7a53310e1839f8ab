"""A method of version 5 keeps its id, its looks and its pictures."""

import json
from collections import defaultdict
from pathlib import Path
from typing import get_args

import pytest
from pydantic import BaseModel

from tests.compatibility import fixtures
from tests.compatibility.method_pins import drawn_charts, pin_of, published_in, shaded_cells, shown_texts
from zkp_nb import Method
from zkp_nb.formats.methods.looks import Accent, Gradient, LabelFormat, Look, Shading, Stroke, TypedLine
from zkp_nb.formats.methods.notebook import KeptOutput
from zkp_nb.formats.methods.pictures import Picture

FILES = fixtures.archived(Path(__file__).with_name("methods") / "v5.tar.xz")
PINS = json.loads(FILES["pins.json"])


@pytest.fixture(scope="module")
def method():
    return Method.from_bytes(FILES["methods/looks.method"], "looks")


def models_in(value):
    if isinstance(value, BaseModel):
        yield value
        yield from models_in(tuple(dict(value).values()))
    elif isinstance(value, tuple):
        for item in value:
            yield from models_in(item)


def test_a_verifier_derives_the_same_from_a_released_method(method):
    assert method.version == 5
    assert pin_of(method) == PINS["method"]


def test_published_values_give_the_same_texts_points_and_colours(method):
    published = published_in(PINS["shown"])
    assert shown_texts(method, published) == PINS["shown"]["texts"]
    assert drawn_charts(method, published) == PINS["drawn"]
    assert shaded_cells(method, published) == PINS["shaded"]


def test_the_notebook_has_every_field_of_a_look(method):
    used_fields = defaultdict(set)
    for model in models_in(method.notebook):
        used_fields[type(model)].update(model.model_dump(exclude_defaults=True))
    for kind in Accent, Gradient, KeptOutput, LabelFormat, Look, Picture, Shading, Stroke, TypedLine:
        assert used_fields[kind] == set(kind.model_fields)
    rules = {model.cells for model in models_in(method.notebook) if isinstance(model, Shading)}
    assert rules == set(get_args(Shading.model_fields["cells"].annotation))
