"""Only the columns that come from a tail probability get its absolute tolerance."""

import pytest
from scipy import stats

from tests.circuits.statements.plans.floats_helpers import X, Y, check, f, project
from zkp_nb.errors import StatementFalse

pytestmark = pytest.mark.slow("circuits")


def test_a_p_value_does_not_loosen_the_column_beside_it():
    plan, data = project(z=f("/", Y, 3), p=f("normal_sf", X)), {"x": [9.0, 12.0], "y": [1e-11, 3e-11]}
    tails = stats.norm.sf(data["x"])
    check(plan, data, {"z": [1e-11 / 3, 1e-11], "p": tails})
    with pytest.raises(StatementFalse):
        check(plan, data, {"z": [-9e-11, 5e-11], "p": tails})
