"""Checks the models of an audit: which they are, how they were trained, and that the predictions are theirs."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from decimal import Decimal
from typing import TYPE_CHECKING, cast

from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.flow_graph import FlowGraph
from zkp_nb.verification.auditing.independence import ALWAYS_CHECKED, labels_and_predictions
from zkp_nb.verification.auditing.policy import Allowed, ModelRule
from zkp_nb.verification.auditing.tables import steps_of
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.model import Aspect, Flow, Node
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.provenance.words import model_caveat

if TYPE_CHECKING:
    from zkp_nb.circuits.models.training import Trained


def used_model_kinds(trace: Trace) -> dict[str, str]:
    """The kind of each table that is trained, or that any proven step uses as a model, by id."""
    steps = (step for step in trace.order.changes if step.proven)
    used = {table: model.kind for step in steps for table, model in step.models.items()}
    return used | {table.id: table.model for table in trace.models}


def metric_facts(graph: FlowGraph, required: Collection[ProvenanceEdge]) -> dict[str, list[ProvenanceEdge]]:
    """The facts that measure predictions, by table. A published table that comes from a model needs no fact."""
    models = used_model_kinds(graph.trace).keys()
    metrics = {
        table: list[ProvenanceEdge]() for table in graph.trace.published if models & graph.ancestors(table)
    }
    for fact in (fact for fact in graph.trace.order.facts if fact.proven and fact.inputs):
        is_checked = fact.kind in ALWAYS_CHECKED or (fact in required and fact.kind != "regression")
        table = fact.inputs[0]
        is_scored = table not in models and models & graph.ancestors(table)
        if is_scored or (is_checked and labels_and_predictions(fact.kind, dict(fact.statement or ()))):
            metrics.setdefault(table, []).append(fact)
    return metrics


def model_findings(trace: Trace, named: Collection[str] | None, fixed: Collection[str]) -> Iterator[Finding]:
    """Yields a finding on each model, which says what is not shown of it.

    Args:
        named: ids of the models of the policy; None if it names none, and so accepts any.
        fixed: ids of the tables that the policy gives by id, or dates.
    """
    for table, kind in used_model_kinds(trace).items():
        subject = f"{name_of(trace.names, table)} is a {NOUNS[kind]}"
        if named is not None and table not in named:
            yield Finding("model", False, f"{subject} that the policy does not name: its id is {table}.")
        else:
            yield Finding(
                "model", True, f"{subject}. {model_caveat(trace, table, kind, is_fixed=table in fixed)}"
            )


def check_training(
    rule: ModelRule, model: str, sources: Sequence[str], trace: Trace, allow: Allowed
) -> Finding:
    """Whether a model is proven to be trained on some tables alone. Tables are given by id."""
    called, origin = name_of(trace.names, model), listed(name_of(trace.names, table) for table in sources)
    # No other model is accepted: the targets could be the predictions of one that saw the test rows.
    answer = trace.derivation(model, *sources)
    steps = steps_of(answer)
    training = next((step for step in steps if step.kind == "trained" and model in step.outputs), None)
    if training is None or training.statement is None:
        is_trees = used_model_kinds(trace).get(model) == "trees"
        reason = "The training of trees cannot be proven." if is_trees else "No receipt proves its training."
    elif not answer.ok or not all(allow.accepts(step.freedoms) for step in steps):
        reason = answer.sentence
    else:
        statement = cast("Trained", training.statement)
        bound = statement.bound_text()
        limits = ((rule.max_gradient, statement.tolerance), (rule.max_slack, statement.slack or "inf"))
        missed = [limit for limit, proven in limits if limit is not None and Decimal(proven) > limit]
        if not missed:
            verb = "is only weakly shown to be" if training.weakness else "was"
            detail = f"{called} {verb} trained on {origin} alone: its gradient is {bound}."
            return Finding("model", True, detail, steps=(training.description,))
        reason = f"Its gradient is proven only to be {bound}, and the policy demands {missed[0]:f} standard errors."
    detail = f"{called} is not shown to be trained on {origin} alone. {reason}"
    return Finding("model", False, detail, steps=(training.description,) if training else ())


def check_predictions(
    facts: Iterable[ProvenanceEdge], models: Collection[str], graph: FlowGraph
) -> Iterator[Finding]:
    """Yields a finding on each metric: whether its predictions are the output of one of the models."""
    names = graph.trace.names
    for fact in facts:
        # Of a share of equal columns, either may be the prediction. A regression has none.
        roles = (
            labels_and_predictions(fact.kind, dict(fact.statement or ())) if fact.kind != "regression" else []
        )
        if not (columns := [column for _, predictions in roles for column in predictions]):
            continue
        table = fact.inputs[0]
        own = (
            (name, model)
            for name in columns
            for model in models
            if _is_model_output(Node(table, name), model, graph)
        )
        if output := next(own, None):
            detail = f"{quoted(output[0])} of {name_of(names, table)} is the output of {name_of(names, output[1])}."
            edges = (step.edge for name in graph.ancestors(table) for step in graph.derivations(name))
            steps = tuple(edge.sentence for edge in edges if output[1] in edge.models)
            yield Finding("model", True, detail, steps=steps)
        else:
            subject = f"{listed(map(quoted, columns), 'or')} of {name_of(names, table)}"
            steps = tuple(step.edge.description for step in graph.derivations(table))
            detail = f"The steps do not show that {subject} is the output of a model that the policy names."
            yield Finding("model", False, detail, steps=steps)


def _is_model_output(column: Node, model: str, graph: FlowGraph) -> bool:
    """Whether a column is computed from the scores of a model and from constants alone, by any number of steps."""
    known: dict[Node, bool] = {}

    def is_output(node: Node) -> bool:
        if node not in known:
            known[node] = False  # derivations can form cycles
            known[node] = node.aspect is Aspect.VALUES and any(
                step_gives_output(node, *step) for step in graph.derivations(node.table) if step.edge.proven
            )
        return known[node]

    def step_gives_output(node: Node, edge: ProvenanceEdge, flow: Flow) -> bool:
        if model in edge.models:
            return node.column in edge.models[model].outputs
        own = flow.columns[node.column]
        is_plain = bool(own.operands) and not own.asserted and (bool(own.copies) or not own.selectors)
        return is_plain and all(map(is_output, own.operands))

    return is_output(column)
