"""Checks that all results meet the output rule of a policy or a method."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.output_rules import guarded_output, method_overlaps
from zkp_nb.formats.methods.template import stated_categories
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.policy import AuditPolicy
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.output_rules import (
    guards_across_outputs,
    plan_and_rule,
    proven_rule,
    rule_sentence,
    unprotected_inputs,
)
from zkp_nb.verification.provenance import Table, Trace


def check_output_rule(
    policy: AuditPolicy, trace: Trace, table_called: Callable[[str], Table]
) -> Iterator[Finding]:
    """A finding for each table with a proven rule. If one is required, every other table and statement fails."""
    required, method = policy.output_rule, policy.method.file if policy.method else None
    named, statements = dict[str, str](), dict[str, PlanStatement]()
    lookups = required.lookups if required else ()
    for name in (*lookups, *((*method.sources, *method.outputs) if method else ())):
        with suppress(ZkpError):  # The method's check reports a missing table, and a lookup may be unused.
            named[name] = table_called(name).id
    derived = {table.id: table for table in trace.tables if table.steps}
    for table in derived.values():
        # An intermediate table could repeat the rows of its source.
        rules = [
            proven_rule(step.statement, trace.records)
            if step.proven and derived.keys().isdisjoint(step.inputs)
            else None
            for step in table.steps
        ]
        name, rule = fence(table.name), rules[-1] if all(rules) else None
        if rule and (required is None or rule.implies(required)):
            statement = table.steps[-1].statement
            assert isinstance(statement, PlanStatement)
            statements[table.id] = statement
            declared = (
                {named[lookup] for lookup in lookups if lookup in named} if required else statement.inputs
            )
            yield _check_table(table, statement, rule, declared, trace)
        elif required:
            reason = (
                f"meets only the output rule {rule}" if rule else "has no output rule proven from its sources"
            )
            option = "--method FILE" if method and method.rule == required else f"--rule {required}"
            yield Finding("output", False, f"{name} {reason}. Ask for receipts from `zkp run {option}`.")
    if method and method.rule:
        yield _check_together(method, named, statements, trace)
    elif required or method:
        for table in derived.values():
            if any(
                isinstance(step.statement, PlanStatement) and guards_across_outputs(step.statement)
                for step in table.steps
            ):
                detail = f"{fence(table.name)} was proven for a method with an output rule. Audit it with that method."
                yield Finding("output", False, detail)
    if required is None:
        return
    steps = [step for table in derived.values() for step in table.steps]
    if further := [
        edge.sentence for edge in (*trace.order.changes, *trace.order.facts) if not is_among(edge, steps)
    ]:
        detail = (
            f"The output rule does not cover {count_of(len(further), 'statement')}. Leave those receipts out."
        )
        yield Finding("output", False, detail, steps=tuple(further))
    elif not derived and (method is None or method.outputs):
        yield Finding("output", False, "The policy has an output rule, and the receipts have no output.")


def is_among(edge: ProvenanceEdge, steps: Collection[ProvenanceEdge]) -> bool:
    """Whether it is one of the steps, or proves one again, as when a table is published in a second file."""

    def claim(step: ProvenanceEdge) -> object:
        if step.proven and type(step.statement) is PlanStatement:
            return dict(step.statement) | {"witnesses": ()}
        return step

    return edge in steps or claim(edge) in map(claim, steps)


def _check_table(
    table: Table, statement: PlanStatement, rule: OutputRule, lookups: Collection[str], trace: Trace
) -> Finding:
    undeclared = unprotected_inputs(rule, statement, trace.records).difference(lookups)
    if undeclared and statement.version > 3:
        names = listed(sorted(fence(trace.names[source]) for source in undeclared))
        detail = (
            f"{fence(table.name)} looks up single rows of {names}, which the output rule protects. "
            "If they need no protection, list the table under lookups in [output_rule]."
        )
        return Finding("output", False, detail)
    sentence = rule_sentence(rule, statement, trace.records)
    if statement.version < 4:
        sentence += (
            " Under its older version, a formula, a total or a condition may still reveal a single row."
        )
    return Finding("output", True, f"{fence(table.name)}: {sentence}", table=table.id)


def _check_together(
    method: Method, ids: Mapping[str, str], statements: Mapping[str, PlanStatement], trace: Trace
) -> Finding:
    """Builds the guards from the reader's own method, so that nothing rests on what `make` accepted."""

    def failure(reason: str) -> Finding:
        return Finding(
            "output", False, f"The outputs are not shown to meet the output rule together. {reason}"
        )

    categories, guards = {}, {}
    for name in method.outputs:
        statement = statements.get(ids.get(name, ""))
        if statement is None or statement.version < 4:
            return failure(f"{fence(name)} lacks its proof. Ask the sender to run `zkp run --method FILE`.")
        plan, rule = plan_and_rule(statement, trace.records)
        if rule != method.rule or [*map(ids.get, tables_of(statement.plan))] != [*statement.inputs]:
            return failure(f"{fence(name)} was proven with another rule or other sources than the method's.")
        if exact := [
            trace.names[source] for source in statement.inputs if not trace.records[source].is_padded
        ]:
            return failure(
                f"The record of {fence(exact[0])} has its exact row count. "
                "The custodian must run `zkp handover FILE --method METHOD`."
            )
        categories[name], guards[name] = stated_categories(plan), guards_across_outputs(statement)
    try:
        overlaps = method_overlaps(method, categories)
    except ZkpError as error:
        return failure(str(error))
    guarded = guards.pop(guarded_output(method)) if method.outputs else []
    if guarded != [overlap.guard for overlap in overlaps] or any(guards.values()):
        subjects = "".join(f"{overlap.subject}. " for overlap in overlaps)
        return failure(f"{subjects}The proofs do not have exactly the checks that the method needs.")
    return Finding(
        "output",
        True,
        "No difference of exact row counts, or of sums of one column, rests on a small group. "
        "A filter or formula aimed at known rows can still disclose them: the custodian must read the method.",
    )
