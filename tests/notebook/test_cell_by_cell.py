"""One variable that cells change one after the other, each proven before the next one runs."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook
    from zkp_nb.receipt import Receipt

pytestmark = pytest.mark.slow("workflows")


def _proven(notebook: Notebook, *cells: str) -> list[Receipt]:
    """The receipt of the frame after each cell."""
    receipts = []
    for cell in cells:
        notebook.run(cell)
        receipts.append(notebook.run("%zkp_prove sales"))
    return receipts


def test_float_columns_are_proven_one_after_the_other(sales: Notebook) -> None:
    receipts = _proven(
        sales,
        "sales['third'] = sales['count'] / 3",
        "sales = sales.rename(columns={'third': 'part'})",
        "sales = sales[sales.id > 5].assign(ninth=lambda d: d.part / 9)",
    )
    assert all(each.exact for each in receipts)
    assert "third AS part" in receipts[1].sentence
    assert "ninth to within" in receipts[2].sentence


def test_of_what_a_cell_left_as_it_was_the_same_is_said_as_before(sales: Notebook) -> None:
    proven, *later = _proven(
        sales,
        "sales['next'] = sales.id + 1",
        "sales = sales.reset_index(drop=True).copy()",
        "sales = sales.sort_values('id')",
        "sales['state'] = sales.state.astype('category')",
    )
    assert proven.status == "proven"
    assert {str(each) for each in later} == {str(proven)}
    asserted, again = _proven(
        sales,
        "sales = eval('sales[[]].assign(odd=sales.id**5 % 97)').copy() if sales.size else sales",
        "sales = sales.copy()",
    )
    assert asserted.status == "asserted"
    assert str(again) == str(asserted)
