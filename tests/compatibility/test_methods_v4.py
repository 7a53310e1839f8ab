"""Methods of version 4 keep their ids, their figures and what their charts draw."""

import json
from io import BytesIO
from pathlib import Path
from typing import get_args

import numpy as np
import pandas as pd
import pytest

from tests.compatibility import fixtures
from tests.compatibility.method_pins import drawn_charts, pin_of, published_in, shown_texts
from zkp_nb import Method
from zkp_nb.formats.methods.charts import Chart, Mark, Role, Scale
from zkp_nb.proving.evaluation.plans import evaluate

FILES = fixtures.archived(Path(__file__).with_name("methods") / "v4.tar.xz")
PINS = json.loads(FILES["pins.json"])
STAFF = pd.read_csv(BytesIO(FILES["real.csv"]))


@pytest.fixture(scope="module")
def methods():
    return {name: Method.from_bytes(FILES[f"methods/{name}.method"], name) for name in PINS["methods"]}


@pytest.mark.parametrize("name", PINS["methods"])
def test_a_verifier_derives_the_same_from_a_released_method(methods, name):
    assert methods[name].version == 4
    assert pin_of(methods[name]) == PINS["methods"][name]


def test_the_notebook_has_every_mark_and_every_field_of_a_chart(methods):
    since_version_5 = {"rule", "look"}
    charts = [result.parts[-1].chart for result in methods["charts"].notebook.results()]
    assert {chart.mark for chart in charts} == {*get_args(Mark)} - since_version_5
    assert {role for chart in charts for role in chart.roles} == {*get_args(Role)}
    scales = [value for chart in charts for _, value in chart if isinstance(value, Scale)]
    for model, instances in (Chart, charts), (Scale, scales):
        used = {field for instance in instances for field in instance.model_dump(exclude_defaults=True)}
        assert used == {*model.model_fields} - since_version_5


def test_published_values_give_the_same_texts_and_points(methods):
    published = published_in(PINS["shown"])
    assert shown_texts(methods["charts"], published) == PINS["shown"]["texts"]
    assert drawn_charts(methods["charts"], published) == PINS["drawn"]


def test_the_points_are_those_of_the_data(methods):
    bars, histogram, box, *_ = drawn_charts(methods["charts"], published_in(PINS["shown"])).values()
    counts = {
        (bars["categories"][int(position)], bars["series"][series]): count
        for _, series, position, _, count in bars["points"]
    }
    assert counts == STAFF.groupby(["desk", "sex"]).size().to_dict()
    assert [point[-1] for point in histogram["points"]] == [*np.histogram(STAFF.age, [20, 25, 30, 40])[0]]
    assert box["points"][0][4:7] == [*STAFF.pay.quantile([0.25, 0.5, 0.75])]


def test_a_rule_blanks_a_small_group_and_one_that_would_reveal_it(methods):
    counts = evaluate(methods["blank"].outputs["desks"], {"staff": STAFF}).set_index("desk").iloc[:, 0]
    assert counts.dropna().to_dict() == STAFF.desk.value_counts()[["city", "science"]].to_dict()
    assert [*counts.index[counts.isna()]] == ["arts", "sport"]


def test_a_method_reads_more_than_32_public_files(methods):
    method = methods["public_files"]
    assert len(method.public_files) == 33
    counts = evaluate(method.outputs["young"], {"staff": STAFF})
    assert counts.set_index("sex").iloc[:, 0].to_dict() == STAFF.sex[STAFF.age < 33].value_counts().to_dict()


def test_a_result_still_needs_the_review_of_its_custodian(methods):
    assert [result.needs_review for result in methods["needs_review"].notebook.results()] == [True]
