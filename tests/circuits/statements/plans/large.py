"""Plans at the limits of version 4. Each gives the sum of x."""

import pandas as pd

from tests.circuits.statements.plans import building as b
from tests.circuits.statements.plans.building import X, Y, number, select
from zkp_nb.formats.plan.expressions import TRUE, call
from zkp_nb.formats.plan.operators import Join, Project
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned

TOTAL = b.grouped(b.T, [], b.measure("sum", X, "x"))


def doubling(times):
    plan = TOTAL
    for _ in range(times):
        plan = select(b.joined(plan, select(plan, y=X), TRUE), x=call("greatest", X, Y))
    return plan


def self_matching(times):
    rows = Project(input=TOTAL, columns=())
    for _ in range(times):
        rows = Join(how="semi", left=rows, right=rows)
    return select(Join(how="semi", left=TOTAL, right=rows), X)


def doubling_formula(times):
    expr = X
    for _ in range(times):
        expr = call("greatest", expr, expr)
    return select(TOTAL, x=expr)


def deep(depth):
    plan = TOTAL
    for _ in range(depth - 3):
        plan = select(plan, X)
    return plan


def nested(depth):
    expr = X
    for _ in range(depth - 3):
        expr = call("+", expr, number(0))
    return select(TOTAL, x=expr)


def wide(kilobytes, least=0):
    """Its size and its condition are in columns that nothing reads."""
    check = call("checked", call(">", X, number(least)), X)
    return select(
        select(TOTAL, X, **{f"c{place}".ljust(172, "_"): check for place in range(5 * kilobytes)}), X
    )


def prove(project, plan):
    workspace, out = project.workspace, pd.DataFrame({"x": [3]})
    tables = {"t": workspace.tables.bound_table(project.commit(pd.DataFrame({"x": [1, 2]}), "t").id)}
    subject = workspace.bind_with_parents(project.commit(out, "out").id, [], out)
    return workspace.recorder.prove(
        workspace.gate.state_plan(Planned(plan, tables), subject, Written()), None
    )
