"""Claims that state the retired circuits of rows and joins."""

from tests.legacy.rows.slicing import state_slice
from zkp_nb.proving.claim import Claim, call, of_a_parent


def slice(start=None, end=None):
    return Claim(
        call("slice", start, end), of_a_parent(lambda parent, child: state_slice(parent, child, start, end))
    )
