"""A step as a short list of what was done, which the verifier derives from its statement alone.

The list names every filter, join, limit and changed column, or says where it is shortened. No verdict rests on it.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence

from zkp_nb.circuits.sentences import sentence_with_notes, table_notes
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.wording import listed, name_of, names_of
from zkp_nb.util.shared_work import shared_by


def has_query(step: Statement) -> bool:
    """Whether the sentence of a step is a query, for which its actions are the short form."""
    return step.kind in ("plan", "trained")


def _step_and_names(step: Statement, records: Records, names: Mapping[str, str]) -> Hashable:
    """All that `actions_of` reads. The ids in a statement fix the records of its tables."""
    tables = (*step.inputs, *step.outputs, *step.witnesses)
    return step.canonical(), tuple(names.get(table) for table in tables)


@shared_by(_step_and_names)
def actions_of(step: Statement, records: Records, names: Mapping[str, str]) -> tuple[str, ...]:
    """What a plan does, one sentence for each action. Any other statement has its sentence as the one item."""
    if not has_query(step):
        return (sentence_with_notes(step, records, names),)
    # Imported on first use: no verdict rests on it, and building the classes of plans takes time.
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.formats.plan.operators import tables_of
    from zkp_nb.verification.actions.plans import statement_actions
    from zkp_nb.verification.output_rules import plan_and_rule, proven_rule

    assert isinstance(step, PlanStatement)
    notes = " ".join(table_notes(step, records, names or names_of(records)))
    if rule := proven_rule(step, records):
        # The checks of a method's rule may read the sources of its other outputs.
        ids, plan = dict(zip(tables_of(step.plan), step.inputs, strict=True)), plan_and_rule(step, records)[0]
        step = step.model_copy(update={"plan": plan, "inputs": tuple(ids[name] for name in tables_of(plan))})
        notes = f"Checked the output rule {rule}. {notes}".strip()
    return (*statement_actions(step, records, names), *filter(None, [notes]))


def heading_of(step: Statement, names: Mapping[str, str]) -> str:
    """The sentence that names the tables of a step that `has_query`."""
    inputs = listed(name_of(names, table) for table in dict.fromkeys(step.inputs))
    return f"{name_of(names, step.outputs[0])} is derived from {inputs}."


def receipt_actions(statements: Sequence[Statement], records: Records) -> Iterator[str]:
    """The actions of all steps of a receipt. If there are several, each plan begins with its heading."""
    names = names_of(records)
    steps = [step for statement in statements for step in statement.parts]
    for step in steps:
        if has_query(step) and len(steps) > 1:
            yield heading_of(step, names)
        yield from actions_of(step, records, names)


def outline_lines(steps: Sequence[Statement], records: Records, names: Mapping[str, str]) -> list[str]:
    """Lines of text: the heading of each plan with its actions as a list, and the sentence of each other step.

    Empty if no step `has_query`, as the sentences are then their own short form.
    """
    lines: list[str] = []
    for step in steps if any(map(has_query, steps)) else ():
        actions = actions_of(step, records, names)
        lines += (
            [heading_of(step, names), *(f"- {action}" for action in actions)] if has_query(step) else actions
        )
    return lines
