"""Claims that state the retired circuits of rows and joins."""

from zkp_nb.proving.claim import Claim, call, of_a_parent
from zkp_nb.proving.statements.rows.slicing import state_slice


def slice(start=None, end=None):
    return Claim(
        call("slice", start, end), of_a_parent(lambda parent, child: state_slice(parent, child, start, end))
    )
