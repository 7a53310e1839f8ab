"""Checks what a policy demands of the steps that make a table: unchanged columns and rows, or a given query."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import ZkpError
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.flow_graph import FlowGraph
from zkp_nb.verification.auditing.policy import TableRule
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Answer, Trace


def steps_of(answer: Answer) -> list[ProvenanceEdge]:
    """The steps of a derivation, parents first."""
    tables = (table for table in answer.tables if table.id not in answer.begins)
    return [*{id(step): step for table in tables for step in table.steps}.values()]


def check_unchanged(rule: TableRule, table: str, source: str, graph: FlowGraph) -> Iterator[Finding]:
    """Yields findings on `unchanged_columns` and `all_rows`, given the ids of the table and of the first in `from`."""
    called, origin = (name_of(graph.trace.names, it) for it in (table, source))
    wanted = rule.unchanged_columns
    columns = (graph.columns(table) if wanted else []) if isinstance(wanted, bool) else wanted
    if rule.all_rows:
        ok = graph.preserves_columns(table, source, (), all_rows=True)
        detail = f"{called} has each row of {origin} exactly once"
        yield Finding("table", ok, f"{detail}." if ok else f"The steps do not show that {detail}.")
    if not columns:
        return
    # Check the columns together, because a join could take them from different rows.
    ok = graph.preserves_columns(table, source, columns, all_rows=False)
    changed = (
        []
        if ok
        else [name for name in columns if not graph.preserves_columns(table, source, [name], all_rows=False)]
    )
    names = "its columns" if ok and wanted is True else listed(map(quoted, changed or columns))
    detail = f"row of {called} has {names} unchanged from its own row of {origin}."
    yield Finding("table", ok, f"Each {detail}" if ok else f"The steps do not show that each {detail}")


def check_query(query: str, table: str, sources: Mapping[str, str], trace: Trace) -> Finding:
    """Whether a step proves that a table is the result of a query over the sources, whose ids are given by name."""
    called, reason = name_of(trace.names, table), "No step makes it."
    for edge in trace.order.changes:
        if table in edge.outputs:
            try:
                notes = _confirm_step_query(query, edge, sources, trace)
            except ZkpError as error:
                reason = str(error)
            else:
                return Finding("query", True, notes)
    return Finding("query", False, f"{called} is not shown to be the result of the policy's query. {reason}")


def _confirm_step_query(query: str, edge: ProvenanceEdge, sources: Mapping[str, str], trace: Trace) -> str:
    """Confirms that a step proves the query, and returns a description. Raises `ZkpError` otherwise."""
    # Imported on first use: sqlglot and the classes of plans take time to load.
    from zkp_nb.verification.queries import confirm_query

    files = (it.file for it in trace.receipts if it.file and it.name in edge.receipts)
    file = next((it for it in files if edge.outputs[0] in it.entry.named()["outputs"]), None)
    if not (edge.statement and edge.statement.is_plan and edge.proven) or file is None:
        raise ZkpError("No receipt proves it by a query.", todo="Ask for the receipt of a `zkp.query` claim.")
    called = {table: name for name, table in sources.items()}
    return confirm_query(query, file, trace.records, edge.outputs[0], called)
