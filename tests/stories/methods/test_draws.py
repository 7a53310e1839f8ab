"""A method has no row counts, and so no seeded draws."""

import pytest

from zkp_nb.errors import ZkpError


@pytest.mark.parametrize(
    "rows",
    [
        "staff.sample(5, random_state=1)",
        "staff.sample(frac=1, random_state=1).head(5)",
        "staff.iloc[np.random.default_rng(1).permutation(len(staff))[:5]]",
    ],
)
def test_the_refusal_names_the_row_count(analyst, rows):
    with pytest.raises(ZkpError, match="depends on the row count"):
        analyst.method(f"import numpy as np\nout = {rows}[['pay']].reset_index(drop=True)")
