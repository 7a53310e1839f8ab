"""Claims that state the retired circuits of conversions."""

from tests.legacy.columns.one_hot import state_one_hot
from tests.legacy.columns.quotients import state_quotient
from tests.legacy.columns.roots import state_root
from tests.legacy.columns.scaling import state_rounded, state_scaled
from tests.legacy.columns.time_floor import state_time_floor
from tests.legacy.columns.time_part import state_time_part
from zkp_nb.circuits.expressions.rounding import scaled_column
from zkp_nb.proving.claim import Claim, call, of_a_parent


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


def rounded(*columns, digits=0, rule="nearest"):
    state = of_a_parent(lambda parent, child: state_rounded(parent, child, columns, digits, rule))
    return Claim(call("rounded", *columns, digits=digits, rule=rule), state)


def scaled(column, *, multiply=1, add=0, divide=1, digits=0, rule="nearest", into=None):
    part = scaled_column(column, into, multiply, add, divide, digits=digits, rule=rule)
    state = of_a_parent(lambda parent, child: state_scaled(parent, child, [part]))
    words = {"multiply": multiply, "add": add, "divide": divide, "digits": digits, "rule": rule}
    return Claim(call("scaled", column, **words, into=part.into), state)


def remainder(column, divide, *, into=None):
    part = scaled_column(column, into, divide=divide, rule="remainder")
    state = of_a_parent(lambda parent, child: state_scaled(parent, child, [part]))
    return Claim(call("remainder", column, divide, into=part.into), state)


def quotient(left, right, *, into, multiply=1, digits):
    state = of_a_parent(
        lambda parent, child: state_quotient(parent, child, left, right, into, multiply, digits)
    )
    return Claim(call("quotient", left, right, into=into, multiply=multiply, digits=digits), state)


def root(column, *, into=None, digits):
    target = into or column
    state = of_a_parent(lambda parent, child: state_root(parent, child, column, target, digits))
    return Claim(call("root", column, into=target, digits=digits), state)
