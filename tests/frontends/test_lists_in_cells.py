"""Strings that are split into lists, and then into rows or columns, give what the libraries give."""

import numpy as np
import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed
from zkp_nb.formats.plan.expressions import Unsupported

IMPORTS = "import polars as pl\nfrom sklearn.preprocessing import MultiLabelBinarizer\n"


def generated(most=3):
    draw = np.random.default_rng(2)
    tags = [";".join(draw.choice(["oak", "elm tree", "é", "", "oak "], 1 + row % most)) for row in range(12)]
    return pd.DataFrame({"id": range(14), "tags": [*tags, None, ""]})


PANDAS = {
    "frame": "t['tags'] = t.tags.str.split(';')\nt.explode('tags')",
    "series": "t.tags.str.split(';').explode().str.strip().to_frame()",
    "blanks": "t.assign(tags=t.tags.str.split()).explode('tags', ignore_index=True)",
    "labels": """
lists = t.tags.dropna().str.split(';')
encoder = MultiLabelBinarizer()
pd.DataFrame(encoder.fit_transform(lists), columns=encoder.classes_).add_prefix('is ')""",
    "labels of other rows": """
t = t.dropna()
t['tags'] = t.tags.str.split(';')
encoder = MultiLabelBinarizer().fit(t.tags[t.id < 2])
pd.DataFrame(encoder.transform(t.tags), columns=encoder.classes_)""",
}

POLARS = {
    "explode": "t.with_columns(pl.col('tags').str.split(';')).explode('tags')",
    "fields": "t.with_columns(pl.col('tags').str.split(';').list.to_struct(fields=['a', 'b'])).unnest('tags')",
    "exact": "t.with_columns(pl.col('tags').str.split_exact(';', 1).struct.rename_fields(['a', 'b'])).unnest('tags')",
    "rest": "t.with_columns(pl.col('tags').str.splitn(';', 2)).unnest('tags')",
    "later": "t.with_columns(pl.col('tags').str.split(';')).select('id', pl.col('tags').list.len())",
    "cell": "t[3, 'id'] = 41",
}


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("name", PANDAS)
def test_pandas(name):
    assert Followed(IMPORTS + PANDAS[name], {"t": generated()}).fit(partial=True).unproven == {}


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("name", POLARS)
def test_polars(name):
    assert (
        Followed(IMPORTS + POLARS[name], {"t": pl.from_pandas(generated())}).fit(partial=True).unproven == {}
    )


def test_the_most_parts():
    assert Followed(PANDAS["frame"], {"t": generated(12)}).fit().unproven == {}
    with pytest.raises(Unsupported, match="more than 12 parts"):
        Followed(PANDAS["frame"], {"t": pd.DataFrame({"tags": ["a;" * 12, "b"]})})


def test_mapped_categories_keep_their_order():
    code = """
t['size'] = pd.Categorical(t.id % 3, categories=[2, 0, 1], ordered=True)
t['name'] = t['size'].map({0: 'b', 1: 'a', 2: 'c'})
t.groupby('name', observed=True, as_index=False).agg(first=('id', 'min')).head(1)"""
    assert Followed(code, {"t": generated()}).fit().unproven == {}
