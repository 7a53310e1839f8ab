"""Claims that state the retired circuits of windows, aggregates beside rows and pivot tables."""

from tests.legacy.groups.pivoting import state_pivot
from tests.legacy.groups.window_aggregate import state_with_totals
from tests.legacy.windows.cummax import state_running_extreme
from tests.legacy.windows.partitioned import state_in_groups
from tests.legacy.windows.partitioned_cummax import state_extreme_in_groups
from tests.legacy.windows.partitioned_lag import state_place_lag
from tests.legacy.windows.ranking import state_rank
from tests.legacy.windows.shifting import state_fill_along, state_running_sum, state_shift
from zkp_nb.errors import StatementError
from zkp_nb.proving.claim import Claim, call, column_names, of_a_parent
from zkp_nb.proving.claims.groups import _aggregates


def _claim(name, state, *values, **words):
    return Claim(
        call(name, *values, **words),
        of_a_parent(lambda parent, child: state(parent, child, *values, **words)),
    )


def _in_groups(name, within, column, into, function, periods=1):
    if periods not in (1, -1):
        raise StatementError("The retired circuit shifts by one row within groups.")
    return _claim(name, state_in_groups, column_names(within), column, into or column, function)


def lag(column, periods=1, *, within=(), into=None):
    if within:
        return _in_groups("lag", within, column, into, "lag" if periods > 0 else "lead", periods)
    return _claim("lag", state_shift, column, into or column, periods, difference=False)


def difference(column, periods=1, *, within=(), into=None):
    if within:
        return _in_groups("difference", within, column, into, "difference", max(periods, 0))
    return _claim("difference", state_shift, column, into or column, periods, difference=True)


def place_lag(column, periods, *, within, place, into=None):
    return _claim("place_lag", state_place_lag, column_names(within), place, column, into or column, periods)


def running_count(within, *, into):
    return _in_groups("running_count", within, None, into, "running-count")


def running_max(column, *, within=(), into=None):
    return _running_extreme("running_max", column, within, into or column, greatest=True)


def running_min(column, *, within=(), into=None):
    return _running_extreme("running_min", column, within, into or column, greatest=False)


def _running_extreme(name, column, within, into, *, greatest):
    if within:
        return _claim(name, state_extreme_in_groups, column_names(within), column, into, greatest=greatest)
    return _claim(name, state_running_extreme, column, into, greatest=greatest)


def rank(column, *, into=None, method="average", descending=False, within=()):
    keys = column_names(within)
    return _claim("rank", state_rank, keys, column, into or column, method, descending=descending)


def ffill(column, *, within=(), into=None):
    if within:
        return _in_groups("ffill", within, column, into, "fill")
    return _claim("ffill", state_fill_along, column, into or column, forward=True)


def bfill(column, *, within=(), into=None):
    if within:
        return _in_groups("bfill", within, column, into, "fill-back")
    return _claim("bfill", state_fill_along, column, into or column, forward=False)


def running_sum(column, *, within=(), into=None):
    if within:
        return _in_groups("running_sum", within, column, into, "running-sum")
    return _claim("running_sum", state_running_sum, column, into or column, None, whole=False)


def rolling_sum(column, window, *, partial=False, into=None):
    return _claim("rolling_sum", state_running_sum, column, into or column, window, whole=not partial)


def pivot(by, across, values=None, *, function=None, columns=None):
    function = function or ("size" if values is None else "sum")
    return _claim("pivot", state_pivot, column_names(by), across, function, values, columns)


def with_totals(by, **totals):
    return _claim("with_totals", state_with_totals, column_names(by), _aggregates(totals))
