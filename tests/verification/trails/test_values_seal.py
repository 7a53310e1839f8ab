"""The seal on a frame's values is the same for vectors as for the lists that a browser has."""

import numpy as np
import pytest

from zkp_nb.formats.cells.encoding import FIELD_MODULUS, ints_to_field_bytes, to_ints
from zkp_nb.formats.trails import _values_digest

LAST_WORD = FIELD_MODULUS % 2**64


@pytest.mark.parametrize(
    "cells",
    [
        np.array([0, 1, -1, 2**63 - 1, -(2**63), -LAST_WORD - 1, -LAST_WORD, -LAST_WORD + 1]),
        np.array([0, 2**63, 2**64 - 1], np.uint64),
        np.array([-128, 0, 127], np.int8),
        np.array([True, False]),
        ints_to_field_bytes([0, -1, 2**127 - 1, -(2**127)]),
        np.arange(-70_000, 70_000)[::2],
        np.zeros(0, np.int64),
    ],
    ids=["int64", "uint64", "int8", "bool", "wide", "several blocks", "empty"],
)
def test_a_vector_has_the_digest_of_its_integers(cells):
    assert _values_digest("00" * 32, [cells]) == _values_digest("00" * 32, [to_ints(cells)])
