import numpy as np
from hypothesis import example, given
from hypothesis import strategies as st

from zkp_nb.formats.cells.encoding import float_codes
from zkp_nb.util.float_codes import code_of, float_of


@given(st.floats(allow_nan=False))
@example(-0.0)
def test_one_float_has_the_code_that_it_has_in_a_column(value: float) -> None:
    assert code_of(value) == int(float_codes(np.array([value]))[0])
    assert float_of(code_of(value)) == value
