"""The strategies that lead from a frame to a statement about its origin, and the loop that tries them in order."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final, NamedTuple, Protocol

from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.claims import cast, conforms
from zkp_nb.proving.claims.predicting import predictions
from zkp_nb.proving.disclosure.search import Found
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.proving.statements.columns.flags import one_hot_claims
from zkp_nb.table import Table
from zkp_nb.util.interruption import interruptible

if TYPE_CHECKING:
    from zkp_nb.proving.planner.search import Fit
    from zkp_nb.proving.project.derivations import FromHints, Planning


class Proposal(NamedTuple):
    """What a step should prove.

    Attributes:
        statement: None if the table's record already says everything.
        earlier: the statements that make its intermediate tables.
    """

    statement: Statement | None
    earlier: Sequence[Statement] = ()


@dataclass(frozen=True)
class Evidence:
    """What is known about the origin of a committed table.

    Attributes:
        frame: the subject's table, with the real names of hidden columns.
        origins: ids of the other tables that it is known to come from.
        code: the plans of its code; None without code, or if the code changed nothing.
        search: looks for one operation in the data. It is slow, and cached.
        state_fit: states a plan that fits, and commits its models and constants; or says why it cannot.
    """

    workspace: Workspace
    subject: BoundTable
    frame: Table
    origins: Sequence[str]
    code: Planning | None
    has_code: bool
    hints: Sequence[Claim]
    written: Written
    search: Callable[[], Found]
    state_fit: Callable[[Planning, Fit | None], Proposal | str]

    @property
    def names(self) -> dict[str, str]:
        """The committed name of each column of the frame."""
        return self.workspace.committed_names(self.subject.dataset_id, self.frame.names)

    def is_exact(self, statement: Statement) -> bool:
        """Whether a statement leaves the prover no choice of the result."""
        records = self.workspace.records_of(statement)
        return not any(Chain((), records, {}).freedoms(part) for part in statement.parts if part.outputs)

    def keeps_order(self, statement: Statement) -> bool:
        """Whether the row order of a statement's result follows from those of its inputs."""
        records = self.workspace.records_of(statement)
        return all(part.order_sources(records) is not None for part in statement.parts if part.outputs)


class Strategy(Protocol):
    """One way to state where a table came from."""

    def propose(self, step: Evidence) -> Proposal | str:
        """A statement that holds, or else the reason why none does; "" if the strategy does not apply."""


class RecalculatedPlan:
    """The plan of the code with those of earlier steps, if their rounding would leave its rows or values open."""

    def propose(self, step: Evidence) -> Proposal | str:
        if not ((code := step.code) and code.readings):
            return ""
        # The planner is slow to import.
        from zkp_nb.proving.project.recalculation import Recalculation, plan_that_floats_decide

        if not (planned := plan_that_floats_decide(code.readings[0].result, code.inputs.tables)):
            return ""
        recalculation = Recalculation(step.workspace, planned.tables)
        if not (recalculation.is_needed(planned) and (fit := code.fit(step.subject.table, names=step.names))):
            return ""
        try:
            planned = recalculation.recalculate(fit.planned).fitted(step.subject.table)
        except StatementError, RecursionError:
            return ""
        proposal = step.state_fit(code, replace(fit, planned=planned))
        is_exact = isinstance(proposal, Proposal) and proposal.statement and step.is_exact(proposal.statement)
        return proposal if is_exact else ""


class NamedOperator:
    """An exact named kind, if the caller gave hints and there is no code."""

    def propose(self, step: Evidence) -> Proposal | str:
        if step.code or not (step.hints and step.subject.parents and step.subject.table.n_rows):
            return ""
        statement = step.search().statement
        # A join that also drops columns is two operations, and their plan proves the row order too.
        if not statement or not step.is_exact(statement) or getattr(statement.claimed, "reduced", False):
            return "No single operation gives exactly this table."
        return Proposal(statement)


class CodePlan:
    """The plan of the code, with public constants only."""

    def propose(self, step: Evidence) -> Proposal | str:
        if not (code := step.code):
            return ""
        if fit := code.fit(step.subject.table, names=step.names):
            from zkp_nb.proving.project.lost_orders import (
                without_lost_orders,  # The planner is slow to import.
            )

            fit = replace(fit, planned=without_lost_orders(step.workspace, fit.planned, step.subject))
        return step.state_fit(code, fit)


class SourceSchema:
    """A table without parents conforms to its schema. An empty one needs no proof of that."""

    def propose(self, step: Evidence) -> Proposal | str:
        if step.origins:
            return ""
        if not step.subject.table.n_rows:
            return Proposal(None)
        return "" if step.subject.parents else Proposal(conforms().state(step.subject))


class CodePlanWithConstants:
    """The plan of the code with a table of private constants, if it has more operations than the search finds."""

    def propose(self, step: Evidence) -> Proposal | str:
        if not ((code := step.code) and code.needs_constants and code.is_composite):
            return ""
        return step.state_fit(code, code.fit(step.subject.table, step.subject.name, step.names))


class ComposedHints:
    """The plan that the hints compose to, unless the search finds an operation."""

    def propose(self, step: Evidence) -> Proposal | str:
        statement = step.search().statement
        if (statement and statement.kind != "rows-of") or not (hinted := _collect_hints(step)):
            return ""
        return _proposal_from_hints(step, *hinted)


class CompletedHints:
    """The plan of the hints, followed by a group-by or a join that none of them names."""

    def propose(self, step: Evidence) -> Proposal | str:
        if not step.hints or step.search().statement or not (hinted := _collect_hints(step)):
            return ""
        derivation, written = hinted
        return _proposal_from_hints(step, replace(derivation, completes=True), written)


class SearchedOperation:
    """The one operation that the search finds in the data, even if it is not exact.

    If it leaves only the row order open, a plan with a table of private constants proves that too.
    """

    def propose(self, step: Evidence) -> Proposal | str:
        if not (statement := step.search().statement):
            return step.search().why
        if (code := step.code) and code.why:
            if _omits_known_parent(statement, step):
                return "The operation that fits leaves out a table that the code read."
            if not step.is_exact(statement):
                step.workspace.gate.explain(statement, f"No exact statement was found. {code.why}")
        if code and code.needs_constants and step.is_exact(statement) and not step.keeps_order(statement):
            # Building the classes of plans takes time.
            from zkp_nb.formats.plan.operators import operators_of

            fit = code.fit(step.subject.table, step.subject.name, step.names)
            # The order of a summary is seldom read, and not worth the further source that its constants would be.
            is_summary = fit and any(
                operator.op == "aggregate" for operator in operators_of(fit.planned.plan)
            )
            ordered = fit and fit.planned.is_sorted and not is_summary and step.state_fit(code, fit)
            if isinstance(ordered, Proposal):
                return ordered
        return Proposal(statement)


class PartialCodePlan:
    """The plan of the code with unproven columns or private constants. It is last, as these are a further source."""

    def propose(self, step: Evidence) -> Proposal | str:
        if not (code := step.code):
            return ""
        return step.state_fit(code, code.fit(step.subject.table, step.subject.name, step.names, partial=True))


@dataclass(frozen=True)
class CopiedColumnsPlan:
    """The rows and the copied columns of the code's plan. It is tried only after a proposal was too large to log."""

    reason: str

    def propose(self, step: Evidence) -> Proposal | str:
        if not (code := step.code):
            return ""
        code.make_computed_columns_opaque(self.reason)
        return step.state_fit(code, code.fit(step.subject.table, names=step.names, partial=True))


@dataclass(frozen=True)
class CopiesInTheData:
    """The columns that equal those of a known parent, for code that has no plan. All others are left unproven."""

    reason: str

    def propose(self, step: Evidence) -> Proposal | str:
        parents = [parent for parent in step.subject.parents if parent.dataset_id in step.origins]
        if not (step.has_code and parents and step.subject.table.n_rows):
            return ""
        from zkp_nb.proving.project.copied_columns import find_copies  # The planner is slow to import.

        notes = [f"Only the columns that are copies are proven. {self.reason}".rstrip()]
        try:
            if not (copies := find_copies(step.subject, parents)):
                return ""
            statement = step.workspace.gate.state_plan(copies.planned, step.subject, step.written, notes)
        except StatementError, TableError:
            return ""
        return Proposal(statement, copies.earlier)


STRATEGIES: Final[Sequence[Strategy]] = (
    RecalculatedPlan(),
    NamedOperator(),
    CodePlan(),
    SourceSchema(),
    CodePlanWithConstants(),
    ComposedHints(),
    CompletedHints(),
    SearchedOperation(),
    PartialCodePlan(),
)
"""In order of preference. Later ones read why `CodePlan` failed, which its `Planning` keeps."""


@interruptible
def first_proposal(step: Evidence) -> Proposal | str:
    """The proposal of the first strategy that holds, or else that of the copies, or else the last reason."""
    reason = ""
    for strategy in STRATEGIES:
        if isinstance(outcome := strategy.propose(step), Proposal):
            return outcome
        reason = outcome
    return CopiesInTheData(reason).propose(step) or reason


def _collect_hints(step: Evidence) -> tuple[FromHints, Written] | None:
    """The caller's hints and those that the frame's names and types give, with their public literals."""
    subject = step.subject
    frame = uncommitted(step.frame, subject.name, subject)
    flags = {claim.text: claim for parent in subject.parents for claim in one_hot_claims(parent, frame)}
    is_cast = not step.has_code and any(_may_be_cast(parent, frame) for parent in subject.parents)
    hints = [*step.hints, *flags.values()] or ([cast()] if is_cast else [])
    if not hints:
        return None
    from zkp_nb.proving.project.derivations import FromHints  # The planner is slow to import.

    written = replace(step.written, known=True, spreads=frozenset(["flags"] if flags else []))
    return FromHints(hints, subject, frame.table, computed=bool(flags) or not written.closed), written


def _proposal_from_hints(step: Evidence, hints: FromHints, written: Written) -> Proposal | str:
    planning = step.workspace.start_planning(hints, step.subject, written)
    return step.state_fit(planning, planning.fit(step.subject.table, names=step.names))


def _may_be_cast(parent: BoundTable, child: BoundTable) -> bool:
    """Whether the child has as many rows as the parent and some of its columns, one of them in another type."""
    before, after = parent.table.types(), child.table.types()
    is_part = parent.table.n_rows == child.table.n_rows and after.keys() < before.keys()
    return is_part and any(before[name] != after[name] for name in after)


def _omits_known_parent(statement: Statement, step: Evidence) -> bool:
    """Whether a statement that the search found for unknown code leaves out a table that the code read.

    `rows-of` names no operation, and a published model stands for the table that it was fitted on.
    """
    left_out, is_guess = {*step.origins} - {*statement.inputs}, statement.kind != "rows-of"
    return bool(left_out and is_guess and not predictions(step.workspace.models, step.subject))
