"""Claims that state the retired circuits of rows and joins."""

from tests.legacy.joins.flags import state_key_flagged
from tests.legacy.joins.many_to_many import state_many_join
from tests.legacy.joins.semi import state_semi_join
from tests.legacy.rows.duplicates import state_drop_duplicates
from tests.legacy.rows.slicing import state_slice
from zkp_nb.circuits.joins.left import InnerJoin, LeftJoin
from zkp_nb.proving.claim import Claim, call, of_a_parent, resolved
from zkp_nb.proving.claims.joins import _keys, _with_parent
from zkp_nb.proving.statements.joins.left import repeats
from zkp_nb.proving.statements.joins.outer import state_any_join


def slice(start=None, end=None):
    return Claim(
        call("slice", start, end), of_a_parent(lambda parent, child: state_slice(parent, child, start, end))
    )


def drop_duplicates(*subset):
    state = of_a_parent(lambda parent, child: state_drop_duplicates(parent, child, subset))
    return Claim(call("drop_duplicates", *subset), state)


def left_join(right, on, right_on=None):
    return _join("left_join", LeftJoin, right, on, right_on)


def inner_join(right, on, right_on=None):
    return _join("inner_join", InnerJoin, right, on, right_on)


def _join(name, cls, right, on, right_on):
    ours, theirs = _keys(on, right_on)

    def state(left, other, child):
        if repeats(left, ours) and repeats(other, theirs):
            return state_many_join(left, other, child, ours, theirs, keeps_left=cls is LeftJoin)
        return state_any_join(cls, left, other, child, ours, theirs)

    return _with_parent(f"{name}(<frame>, {on!r})", right, state)


def semi_join(right, on, right_on=None):
    return _semi_join("semi_join", right, on, right_on, anti=False)


def anti_join(right, on, right_on=None):
    return _semi_join("anti_join", right, on, right_on, anti=True)


def _semi_join(name, right, on, right_on, *, anti):
    ours, theirs = _keys(on, right_on)
    return _with_parent(
        f"{name}(<frame>, {on!r})",
        right,
        lambda left, other, child: state_semi_join(left, other, child, ours, theirs, anti),
    )


def flag_known(into, other, on, other_on=None, *, anti=False):
    ours, theirs = _keys(on, other_on)

    def state(parent, child):
        return state_key_flagged(parent, resolved(child, other), child, into, ours, theirs, anti=anti)

    text = f"flag_known({into!r}, <frame>, {on!r}{', anti=True' if anti else ''})"
    return Claim(text, of_a_parent(state), others=(other,))
