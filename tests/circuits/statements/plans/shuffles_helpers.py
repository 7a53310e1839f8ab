"""What test_shuffles.py shares with other tests."""

from tests.circuits.statements.plans.building import K, P, T, X, number, ordered, select, where
from tests.circuits.statements.plans.forger import Forger, table
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.plan.operators import Measure, SortKey, Window
from zkp_nb.formats.plan.shuffles import Shuffle

SHUFFLE = Shuffle(5, 0)  # numpy draws the rows 2, 0, 1, 3, 4
PLACE = SHUFFLE.to_call(P)
FIRST_TWO = select(ordered(where(T, "<", PLACE, number(2)), PLACE), X)
ROWS = {"t": table(x=[10, 11, 12, 13, 14])}


def stratified(classes, lies=(), is_summed=False):
    """A plan that claims these class sizes of a table whose classes have 2 and 3 rows, and its witness."""
    shuffle = Shuffle(sum(classes), 0, test=2, train=3, classes=classes)
    measures = (
        Measure(name="number", function="row_number", order=(SortKey(expr=K), SortKey(expr=P))),
        Measure(name="rank", function="rank", order=(SortKey(expr=K, descending=True),)),
    )
    place = shuffle.to_call(call("-", Column(name="number"), number(1)), Column(name="rank"))
    plan = select(ordered(Window(input=T, measures=measures), P), place=place)
    places = table(place=list(shuffle.inverse_permutation())[:5])
    return plan, Forger(
        plan, {"t": table(k=[7, 7, 8, 8, 8])}, places, lies, version=3, sums_shuffles=is_summed
    )
