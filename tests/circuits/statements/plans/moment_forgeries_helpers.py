"""What test_moment_forgeries.py shares with other tests."""

import json
import re
from functools import partial, reduce

import numpy as np
import pandas as pd

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.regressions import Fitted, plan_for
from zkp_nb import _core
from zkp_nb.proving.statements.plans.statement import evaluated

DATA = pd.DataFrame(
    {"x": [1, 2, 3, 5, 8, 9, 4, 7], "y": [0, 1, 0, 1, 1, None, 0, 1], "keep": [True] * 7 + [False]}
)
PLAN = plan_for(DATA)


def circuit_with_output(plan=PLAN, data=DATA):
    inputs, output = {"t": committed(data, "t")}, committed(Fitted(plan, data).frame(), "result")
    circuit, ordered_by = evaluated(plan, inputs, output, 4)
    circuit.inputs, circuit.output, circuit.ordered_by = inputs, output, ordered_by
    return circuit


def prove_despite(excess, prove, srs, text, *arguments, **options):
    """The engine refuses a false sum, so it is given the value that the sum has with this excess in its totals."""
    try:
        return prove(srs, text, *arguments, **options)
    except _core.CoreError as error:
        program, number = json.loads(text), int(re.search(r"sum (\d+)", str(error))[1])

    def node(*parts):
        program["nodes"].append(parts)
        return len(program["nodes"]) - 1

    alpha, delta = (node("ch", program["challenges"].index(f"plan/{name}")) for name in ("alpha", "delta"))
    false_sum = program["sums"][number]
    for (row, column), entry in np.ndenumerate(excess):
        monomial = reduce(partial(node, "*"), [alpha] * row + [delta] * column, node("c", str(entry)))
        false_sum["value"] = node("-", false_sum["value"], monomial)
    return prove(srs, json.dumps(program).encode(), *arguments, **options)
