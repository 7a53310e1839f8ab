"""Displays a trace in a notebook: its conclusions, and the provenance graph that `%zkp_graph` draws."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from zkp_nb.util.text import printable
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Answer, Table, Trace
from zkp_nb.verification.provenance.words import outline_step, remarks, result_origins, sentence_with_status
from zkp_nb.verification.trust import FORGEABLE
from zkp_nb.views.cards import Bundle, card, head, warnings
from zkp_nb.views.folding import opening_graph
from zkp_nb.views.graph_nodes import Graph, Node, StepFacts, columns_of, origin_words
from zkp_nb.views.graph_steps import operations_of, step_facts, table_facts, with_freedoms
from zkp_nb.views.graphview import graph_parts
from zkp_nb.views.markup import element, prose
from zkp_nb.views.picture import graph_svg
from zkp_nb.views.words import limits


def trace_bundle(trace: Trace) -> Bundle:
    """All forms of a trace."""
    graph = trace_graph(trace)
    picture = graph_svg(opening_graph(graph)) if graph.nodes else ""
    heads = [
        [
            head(_grade(each), weakest_origin(trace), prose(each.sentence)),
            warnings(limits((), each.assumptions)),
        ]
        for each in result_origins(trace)
    ]
    rest = [element("p", prose(each)) for each in remarks(trace)]
    return {"text/plain": str(trace), "text/html": card(heads, graph_parts(graph, picture), rest)}


def trace_graph(trace: Trace, signers: Mapping[str, Sequence[str]] | None = None) -> Graph:
    """Tables as nodes, and how they came from each other as edges.

    Args:
        signers: of a trail, the names of each signed source's signers. Its verdict tells what its setup is worth.
    """
    if signers is not None:
        nodes = (_node(trace, table, False) for table in trace.tables)
        return Graph(tuple(replace(node, _signers=tuple(signers.get(node.id, ()))) for node in nodes))
    held = (each.file for each in trace.receipts if each.file and each.verdict.origin in FORGEABLE)
    forgeable = {record.srs_id for file in held for record in file.records().values()}
    return Graph(tuple(_node(trace, table, table.record.srs_id in forgeable) for table in trace.tables))


def weakest_origin(trace: Trace) -> str:
    """The origin of the least trusted setup that a proof of the trace relies on; "" if there is no proof."""
    origins = {
        each.verdict.origin for each in trace.receipts if each.file and each.verdict.status == "proven"
    }
    return min(origins, key=lambda origin: (origin not in FORGEABLE, origin), default="")


def _grade(answer: Answer) -> str:
    return "proven" if answer.exact else "weak" if answer.ok else "asserted"


def _node(trace: Trace, table: Table, forgeable: bool) -> Node:
    intact = trace.unbroken(table.id)
    return Node(
        id=table.id,
        name=printable(table.name),
        rows=table.rows,
        is_padded=table.record.is_padded,
        columns=columns_of(table.record),
        state=table.grade,
        sentence="\n".join(map(sentence_with_status, table.steps)) or origin_words(table.model),
        parents=table.parents,
        facts=tuple(map(sentence_with_status, table.facts)),
        dev=table.grade in ("proven", "weak") and forgeable,
        kind=operations_of(step.statement for step in table.steps if step.statement),
        unlinked=tuple(each.name for each in table.record.columns if each.name not in intact),
        model=table.model,
        outline=tuple(
            line for step in table.steps for line in outline_step(step) or [sentence_with_status(step)]
        )
        if any(step.heading for step in table.steps)
        else (),
        _step=_facts(trace, table),
    )


def _facts(trace: Trace, table: Table) -> StepFacts:
    def facts_of(step: ProvenanceEdge, output: str) -> StepFacts:
        facts = step_facts(step.statement, step.inputs, output, trace.records)
        return with_freedoms(facts, step.freedoms, step.weakness or step.doubt or step.reason)

    return table_facts(table, trace.records, facts_of)
