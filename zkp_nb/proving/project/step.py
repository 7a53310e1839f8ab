"""One call of `Project.prove`: chooses the statements for a frame, commits it, and proves them.

Without claims the order is: one statement of the catalogue where it is much cheaper; a plan that proves all columns;
what the data alone show; a plan that leaves columns unproven or has hidden constants; an assertion. A composite plan
with hidden constants comes before the data.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain
from typing import TYPE_CHECKING, Final, TypeAlias

from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import (
    EntryTooLarge,
    OutOfMemory,
    ReceiptError,
    StatementError,
    TableError,
)
from zkp_nb.formats.records import MAX_LEAF_BYTES, AssertedEntry, ProofEntry
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable, records_of, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.claims import conforms
from zkp_nb.proving.claims.predicting import predictions
from zkp_nb.proving.disclosure.search import Found
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.inference.empty import check_provable
from zkp_nb.proving.inference.paths import NO_STATEMENT
from zkp_nb.proving.inference.precision import rounded_where_said
from zkp_nb.proving.project.partitions.routing import file_name
from zkp_nb.proving.project.workspace import tried
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.sentences import stated
from zkp_nb.receipt import Receipt
from zkp_nb.table import Table
from zkp_nb.table.frames import at_hand

if TYPE_CHECKING:
    from zkp_nb.proving.planner.search import Fit
    from zkp_nb.proving.project.derivations import Derivation, Planning
    from zkp_nb.proving.project.workspace import Workspace

Chosen: TypeAlias = Collection[str] | Callable[[], Collection[str]] | None
"""As in `Project.prove`. Finding them reads all cells, and only the search of the catalogue needs them."""

_MAX_REASON: Final = 2_000
"""Characters of the longest reason that an asserted entry keeps if it is too large."""


class Step:
    """A frame that is to be proven."""

    def __init__(
        self,
        workspace: Workspace,
        frame: object,
        name: str | None,
        parents: object,
        claims: Sequence[Claim],
        hints: Sequence[Claim],
        written: Written | None,
        progress: Progress | None,
    ) -> None:
        self._workspace, self._tables, self._gate = workspace, workspace.tables, workspace.gate
        self._recorder = workspace.recorder
        self._claims, self._hints, self._progress = claims, [*hints], progress
        self._variable, self._frame = workspace.variable_of(frame), at_hand(workspace.streams.rows(frame))
        self._named = [*map(workspace.resolve, parents if isinstance(parents, (list, tuple)) else [parents])]
        said = self._named or workspace.parentage.said(self._variable)
        beside = [workspace.resolve(other) for claim in claims for other in claim.others]
        self._content = self._tables.read(self._frame, sources=[*said, *beside], variable=self._variable)
        self._name = name or (None if self._content.known else file_name(frame))
        self._said = [each for each in said if self._tables[each].table.n_rows]
        self._parents = tuple(map(self._tables.bound, self._said))
        if written is None and self._content.table.is_remote and claims:
            # Otherwise a new column's name would be looked for among the cells, which fetches them.
            written = Written.of_claims(each.text for each in claims)
        if written is None:
            written = (
                Written.of_claims(each.text for each in hints) if hints else workspace.written(self._variable)
            )
        self._written = written
        self._planned: tuple[Derivation, Planning] | None = None

    def claimed(self) -> Receipt:
        """Proves the claims in one receipt. What made an intermediate table has an entry of its own."""
        workspace = self._workspace
        subject, _ = self._committed(self._as_calculated())
        try:
            statements = [statement for claim in self._claims for statement in _stated(claim, subject)]
        except StatementError:
            self._recorder.dataset(subject.record)  # the frame stays committed for a corrected claim
            raise
        self._gate.clear_claims(statements)
        parts = [part for each in statements for part in each.parts]
        steps = [each for each in parts if any(map(self._is_intermediate, each.outputs))]
        receipt = self._recorder.prove_all(
            [*steps, conjunction([each for each in parts if each not in steps])], self._progress
        )
        workspace.published |= {claim.publishes for claim in self._claims if claim.publishes}
        workspace.models = [*workspace.models, *(claim for claim in self._claims if claim.model)]
        return receipt

    def derived(self, derivation: Derivation | None, chosen: Chosen, code: str) -> Receipt:
        """Proves as much as can be of how the frame was derived."""
        planning, table, fit = self._planning(derivation), self._as_calculated(), None
        if planning and planning.readings:
            self._hints += planning.hints
            if not ((self._hints or planning.is_large) and self._is_one_exact_step(table)):
                fit = planning.fit(self._content.table)
        subject, sources = self._committed(self._content.table if fit else table)
        origins = [each for each in sources if each != subject.dataset_id]
        unchanged = subject.dataset_id in sources
        if unchanged and (known := self._logged(subject, ProofEntry)):
            return known
        try:
            found = self._derivation(subject, origins, None if unchanged else planning, fit, chosen)
        except (EntryTooLarge, ReceiptError, OutOfMemory) as error:
            if not subject.parents and not origins:
                raise
            found = Found(why=f"{error.what} Split the step, or use fewer columns or constants.")
        if isinstance(found, Receipt):
            return found
        if unchanged and (known := self._logged(subject, AssertedEntry)):
            return known
        return self._asserted(subject, origins, code, found)

    def _derivation(
        self,
        subject: BoundTable,
        origins: Sequence[str],
        planning: Planning | None,
        fit: Fit | None,
        chosen: Chosen,
    ) -> Receipt | Found:
        """The receipt of the strongest statement about a table's origin, or the search that found none."""
        if planning and fit and (receipt := self._proven_by(planning, fit, subject)):
            return receipt
        if not subject.table.n_rows and not origins:
            return self._recorder.dataset(subject.record).receipt
        if not subject.parents and not origins:
            return self._recorder.prove(conforms().state(subject), self._progress)
        if planning and planning.needs_constants and planning.is_composite:
            fit = planning.fit(subject.table, subject.name)
            if fit and (receipt := self._proven_by(planning, fit, subject)):
                return receipt
        found = self._searched(subject, chosen, made_from=bool(origins))
        if planning and planning.why and self._may_be_chance(found.steps, subject, origins):
            found.steps = []
        if planning and (not found.steps or found.withheld):
            fit = planning.fit(subject.table, "" if found.steps else subject.name, partial=not found.steps)
            if fit and (receipt := self._proven_by(planning, fit, subject)):
                return receipt
        why = planning.why if planning else ""
        if found.steps:
            return self._proven(found.steps, why)
        if why:
            found.why = why if found.why.startswith(NO_STATEMENT) else f"{why} {found.why}".strip()
        return found

    def _may_be_chance(self, steps: Sequence[Statement], subject: BoundTable, origins: Sequence[str]) -> bool:
        """Whether steps that the search found for unknown code leave out a table that it read.

        `rows-of` names no operation, and a published model stands for the table that it was fitted on.
        """
        left_out = {*origins} - {dataset for step in steps for dataset in step.inputs}
        is_guess = any(step.kind != "rows-of" for step in steps)
        return bool(left_out and is_guess and not predictions(self._workspace.models, subject))

    def _asserted(self, subject: BoundTable, origins: Sequence[str], code: str, found: Found) -> Receipt:
        entry = self._gate.asserted(subject, origins, code, found, self._written, self._hints)
        if len(entry.canonical()) > MAX_LEAF_BYTES:
            # Dropped whole: a part of a private value would not be recognized and masked.
            why = found.why if len(found.why) <= _MAX_REASON else ""
            found.why = f"{why} The code or the reason is too long for the log.".strip()
            entry = self._gate.asserted(subject, origins, "", found, self._written, self._hints)
        return self._recorder.receipt(self._recorder.append(entry))

    def why_inexact(self, derivation: Derivation | None, unordered: Collection[str]) -> str:
        """Why no plan proves the frame exactly; "" if one does. Nothing is committed.

        Args:
            unordered: ids of tables whose row order is not proven.
        """
        planning = self._planning(derivation)
        fit = planning and planning.fit(self._content.table)
        if not fit:
            return (planning and planning.why) or "Its code could not be followed."
        depends = not fit.planned.reads_order_of().isdisjoint(unordered)
        return "It depends on a row order that is not proven." if depends else ""

    def _committed(self, table: Table) -> tuple[BoundTable, Sequence[str]]:
        """The committed table with its possible parents, and the ids of those that it is said to come from."""
        workspace, parentage = self._workspace, self._workspace.parentage
        content = replace(self._content, table=table)
        content = workspace.screened(content, self._said, self._written, self._claims, self._hints)
        record = workspace.commit_with_step(content, self._name, self._variable, self._progress)
        sources = self._named or parentage.tracked(record.id).parents or self._said
        origins = [each for each in sources if each != record.id]
        candidates = origins or ([] if self._named else parentage.possible(record.id))
        if self._claims and record.id in sources:  # a step may have changed nothing
            candidates = [*candidates, record.id]
        subject = workspace.subject(
            record.id, [each for each in candidates if self._tables[each].table.n_rows], self._frame
        )
        check_provable(subject, self._claims)
        return subject, sources

    def _as_calculated(self) -> Table:
        """The table, with its new floats rounded where only that lets a claim or hint hold."""
        table = self._content.table
        if table.is_remote or not (self._parents and table.n_rows and (self._claims or self._hints)):
            return table
        return rounded_where_said(table, self._parents, self._tried)

    def _tried(self, table: Table) -> Sequence[Statement]:
        return tried(table, self._parents, self._claims, self._hints, self._workspace.subject_of)

    def _is_one_exact_step(self, table: Table) -> bool:
        """Whether one statement of the catalogue proves the table."""
        with suppress(StatementError, TableError):
            steps = (
                [each for each in self._tried(table) if each.outputs]
                if self._parents and table.n_rows
                else []
            )
            if len(steps) == 1:
                made = dict.fromkeys(steps[0].outputs, uncommitted(table, "tried", self._parents[0]).record)
                return not Chain((), made | records_of(*self._parents), {}).freedoms(steps[0])
        return False

    def _planning(self, derivation: Derivation | None) -> Planning | None:
        like = next(chain(self._named, self._said, self._tables), None)
        if derivation is None or like is None:
            return None
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.proving.project.derivations import Inputs, Planning

        if self._planned is None or self._planned[0] is not derivation:
            tables = self._tables
            inputs = Inputs(
                tables.bound,
                tables.bound(like),
                lambda frame: tables.read(frame).table,
                self._workspace.published,
            )
            self._planned = derivation, Planning(derivation, inputs, self._gate, self._written)
        return self._planned[1]

    def _searched(self, subject: BoundTable, chosen: Chosen, *, made_from: bool) -> Found:
        workspace = self._workspace
        if callable(chosen):
            chosen = chosen()
        elif chosen is None and (self._named or self._variable):
            chosen = self._named or workspace.parentage.chosen(self._variable)
        hints = [*predictions(workspace.models, subject), *self._hints]
        return self._gate.find_origin(
            subject, self._written, self._tables.bound, hints, chosen, made_from=made_from
        )

    def _proven_by(self, planning: Planning, fit: Fit, subject: BoundTable) -> Receipt | None:
        workspace = self._workspace

        def commit(frame: object, name: str) -> BoundTable:
            return self._tables.bound(workspace.commit(frame, name, progress=self._progress)[0].id)

        statement = planning.statement(fit, subject, commit)
        return None if statement is None else self._recorder.prove(statement, self._progress)

    def _proven(self, statements: Sequence[Statement], why: str) -> Receipt:
        """The receipt of the last step. It also has the facts about intermediate tables, which no other would show.

        Args:
            why: no plan was found, which the user is told if the step is weak.
        """
        *earlier, last = statements
        facts = [
            each for each in earlier if not each.outputs and all(map(self._is_intermediate, each.inputs))
        ]
        records = {name: self._tables[name].record for name in (*last.inputs, *last.outputs)}
        if why and any(Chain((), records, {}).freedoms(each) for each in last.parts if each.outputs):
            self._gate.explain(last, f"No exact statement was found. {why}")
        steps = [step for step in earlier if step not in facts]
        return self._recorder.prove_all([*steps, conjunction([*facts, last])], self._progress)

    def _logged(self, subject: BoundTable, kind: type[ProofEntry | AssertedEntry]) -> Receipt | None:
        """The newest receipt of that kind that says where the table came from."""
        found = self._workspace.ledger.find(subject.dataset_id, ("outputs",))
        indices = [each.index for each in found if type(each.entry) is kind]
        return self._recorder.receipt(max(indices)) if indices else None

    def _is_intermediate(self, dataset_id: str) -> bool:
        return self._tables[dataset_id].record.made_for_a_proof


def _stated(claim: Claim, subject: BoundTable) -> list[Statement]:
    """The statement of a claim, and those that convert its strings if it needs that."""
    try:
        return [_stated_in_place(claim, subject) or stated(claim, subject)]
    except (StatementError, TableError) as error:
        failure = error
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.proving.project.conversions import stated_with_copies

    return stated_with_copies(claim, subject, failure)


def _stated_in_place(claim: Claim, subject: BoundTable) -> Statement | None:
    """The statement of a row-local claim about a table on Dask workers."""
    if not subject.table.is_remote:
        return None
    from zkp_nb.proving.distributed.claims import stated_in_place  # Dask is optional

    return stated_in_place(claim, subject)
