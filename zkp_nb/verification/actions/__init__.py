"""A step as a short list of what was done, which the verifier derives from its statement alone."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.wording import names_of


def actions_of(step: Statement, records: Records, names: Mapping[str, str]) -> tuple[str, ...]:
    """What a plan does, one sentence for each action. Any other statement has its sentence as the one item."""
    return (sentence_with_notes(step, records, names),)


def receipt_actions(statements: Sequence[Statement], records: Records) -> tuple[str, ...]:
    """The actions of all steps of a receipt."""
    names = names_of(records)
    steps = (step for statement in statements for step in statement.parts)
    return tuple(action for step in steps for action in actions_of(step, records, names))
