"""The claim that a frame is the result of a SQL query."""

from __future__ import annotations

from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, call, resolved


def query(sql: str, /, **tables: object) -> Claim:
    """Claims that the frame is exactly the result of a query. It is one step, and no intermediate table is disclosed.

    Args:
        sql: in the dialect of DuckDB. It is public, with all its literals.
        tables: the frames that it names. Parents need not be given: they are found by their dataset names.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65], "sum": [5, 70, 30]})
        >>> total = pd.DataFrame({"total": [100]})
        >>> total.zkp.prove(zkp.query("SELECT SUM(sum) AS total FROM t WHERE age >= 18", t=loans)).exact
        True
    """

    def state(subject: BoundTable) -> Statement:
        # Imported on first use: the SQL parser takes a second to load.
        from zkp_nb.formats.plan.operators import tables_of
        from zkp_nb.frontends.sql import plan_of
        from zkp_nb.proving.statements.plans.statement import state_plan

        known = {each.name: each for each in reversed(subject.parents)}
        known |= {name: resolved(subject, frame) for name, frame in tables.items()}
        kinds = {name: {it.name: it.type.kind for it in each.table.columns} for name, each in known.items()}
        plan = plan_of(sql, {name: each.table.names for name, each in known.items()}, kinds)
        return state_plan(plan, {name: known[name] for name in tables_of(plan)}, subject)

    others = tuple(tables.values())
    return Claim(call("query", sql), state, others=others, sql=(sql, tuple(tables)), allows_empty=True)
