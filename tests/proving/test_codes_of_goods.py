"""A code that looks like a login is a person's only where nothing says that it belongs to goods."""

import pandas as pd
import pytest

from zkp_nb.proving.disclosure.identifiers import identifiers_of
from zkp_nb.table import from_frame


@pytest.mark.parametrize(
    ("heading", "names_people"), [("p_brand", False), ("Manufacturer", False), ("x", True)]
)
def test_a_brand_is_nobody(heading, names_people):
    table = from_frame(pd.DataFrame({heading: [f"Mark#{11 + row % 25}" for row in range(2000)]}))
    assert identifiers_of(table).names_people(heading) == names_people
