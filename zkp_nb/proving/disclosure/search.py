"""The search for how a table was derived, limited to statements whose constants may be public."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of, listed, quoted
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.screen import Judged, Screen
from zkp_nb.proving.inference.chance import origin
from zkp_nb.proving.inference.direct import vetoing
from zkp_nb.proving.inference.empty import empty_origin
from zkp_nb.verification.disclosure.constants import Use

PRIVATE_CONSTANT: Final = "The statement that proves this step would publish a private cell value."
HIDDEN_COLUMNS: Final = "Some columns are named after private cell values, which a statement would publish."


@dataclass
class Found:
    """How a table was derived, as far as that may be public.

    Attributes:
        statement: None if the step can only be asserted.
        why: there is none.
        judged: each part of the statement, with the basis of each of its constants.
        withheld: what was kept private and what is logged instead.
    """

    statement: Statement | None = None
    why: str = ""
    judged: list[tuple[Statement, Judged]] = field(default_factory=list)
    withheld: list[str] = field(default_factory=list)


def public_origin(
    subject: BoundTable,
    screen: Screen,
    tables: Callable[[str], BoundTable],
    hints: Sequence[Claim],
    chosen: Collection[str] | None,
    *,
    made_from: bool,
) -> Found:
    """The strongest statement that holds and has no private constant. The other arguments are as for `origin`.

    Args:
        tables: gives any table that a statement names, by id.
    """
    private: dict[str, Use] = {}

    def judged(part: Statement) -> Judged:
        inputs, outputs = ([tables(name).table for name in role] for role in (part.inputs, part.outputs))
        return screen.judge(part, inputs, outputs)

    def is_private(statement: Statement) -> bool:
        uses = {repr(use.value): use for part in statement.parts for use, basis in judged(part) if not basis}
        private.update(uses)
        return bool(uses)

    with vetoing(is_private):
        if subject.table.n_rows and subject.parents:
            statement, why = origin(subject, hints, chosen, made_from=made_from)
        else:
            statement, why = empty_origin(subject, hints)
    outcome = "A weaker statement is proven instead." if statement else "The step is only asserted."
    withheld = [f"{_described(private.values())} {outcome}"] if private else []
    if statement:
        return Found(statement, "", [(part, judged(part)) for part in statement.parts], withheld)
    return Found(why=PRIVATE_CONSTANT if private else why, withheld=withheld)


def _described(private: Collection[Use]) -> str:
    columns = [*dict.fromkeys(name for use in private for name in use.columns)]
    where = f" of {listed(map(quoted, columns))}" if columns else ""
    verb = "was" if len(private) == 1 else "were"
    return (
        f"{count_of(len(private), 'value')}{where} that you did not write as a literal {verb} kept private."
    )
