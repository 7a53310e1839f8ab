"""The partitions of a column get the type that it has as a whole."""

import pandas as pd
import pytest

from zkp_nb.table import from_frame
from zkp_nb.table.natural import cast
from zkp_nb.table.surveys import common_type, surveyed


def column(values):
    return from_frame(pd.DataFrame({"x": pd.Series(values, dtype=object)})).column("x")


@pytest.mark.parametrize(
    "partitions",
    [
        ([1, 2], [2**63]),
        ([-1], [2**63]),
        ([1.0], [0.25]),
        ([0.5], [1 / 3]),
        (["a"], [None], []),
        (["a"], ["b", 1]),
    ],
)
def test_the_common_type_is_that_of_all_rows(partitions):
    columns = [*map(column, partitions)]
    found = common_type("x", [surveyed(each, ()) for each in columns])
    assert found == column([value for each in partitions for value in each]).type
    assert all(cast(each, found).type == found for each in columns)
