"""Claims that state the retired circuits of conversions."""

from zkp_nb.proving.claim import Claim, call, of_a_parent
from zkp_nb.proving.statements.columns.one_hot import state_one_hot
from zkp_nb.proving.statements.columns.time_floor import state_time_floor
from zkp_nb.proving.statements.columns.time_part import state_time_part


def time_floor(column, unit, *, into=None):
    target = into or column
    state = of_a_parent(lambda parent, child: state_time_floor(parent, child, column, target, unit))
    return Claim(call("time_floor", column, unit, into=target), state)


def time_part(column, part, *, into=None):
    target = into or column
    state = of_a_parent(lambda parent, child: state_time_part(parent, child, column, target, part))
    return Claim(call("time_part", column, part, into=target), state)


def one_hot(column, flags=None, *, others=()):
    state = of_a_parent(lambda parent, child: state_one_hot(parent, child, column, flags, tuple(others)))
    return Claim(call("one_hot", column, *([] if flags is None else [flags]), others=list(others)), state)
