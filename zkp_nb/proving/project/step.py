"""One call of `Project.prove`: commits a frame, and proves the claims about it or how it was derived."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from itertools import chain
from typing import TYPE_CHECKING, Final, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import EntryTooLarge, OutOfMemory, ReceiptError, StatementError, TableError
from zkp_nb.formats.records import MAX_LEAF_BYTES, AssertedEntry, ProofEntry
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable, KnownStrings
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.claims.predicting import predictions
from zkp_nb.proving.disclosure.people import (
    ConsentNeeded,
    correction_in,
    drops_people,
    named_people,
    private_arguments,
)
from zkp_nb.proving.disclosure.search import Found
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.inference.empty import check_provable
from zkp_nb.proving.project.chains import unproven_origin_notes
from zkp_nb.proving.project.committed_tables import Content, Known
from zkp_nb.proving.project.partitions.routing import file_name
from zkp_nb.proving.project.row_order import tables_with_unproven_order
from zkp_nb.proving.project.strategies import CopiedColumnsPlan, Evidence, Proposal, first_proposal
from zkp_nb.proving.project.weakness import note_weakness
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.sentences import stated
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table.frames import at_hand
from zkp_nb.util.interruption import interruptible
from zkp_nb.util.reasons import Reason, as_reason
from zkp_nb.util.shared_work import Identity, shared_by
from zkp_nb.verification.verdict import output_ids

if TYPE_CHECKING:
    from zkp_nb.proving.disclosure.screen import Screen
    from zkp_nb.proving.planner.search import Fit
    from zkp_nb.proving.project.derivations import Derivation, Planning
    from zkp_nb.proving.project.workspace import Workspace

Chosen: TypeAlias = Collection[str] | Callable[[], Collection[str]] | None
"""As in `Project.prove`. Finding them reads all cells, and only the search needs them."""

_MAX_REASON: Final = 2_000
"""Characters of the longest reason that an asserted entry keeps if it is too large."""

_ERASURE: Final = Reason(
    "It drops rows by a private key, so a reader learns only that you chose the rows.",
    "That is right for an erasure. To drop rows by a public rule, compare a column with a threshold or a category.",
)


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
        self._claims, self._hints, self._progress = claims, hints, progress
        self._variable, self._frame = workspace.variable_of(frame), at_hand(workspace.streams.rows(frame))
        self._named = [*map(workspace.resolve, parents if isinstance(parents, (list, tuple)) else [parents])]
        sources = self._named or workspace.parentage.parents_in_code(self._variable)
        others = [workspace.resolve(other) for claim in claims for other in claim.others]
        self._dataset = frame.record if isinstance(frame, Dataset) else None
        if self._dataset is None:
            workspace.choose_setup(self._frame, [*sources, *others], searches=True)
        elif self._tables.setups.must_choose:
            self._tables.setups.choose([self._dataset.srs_id])
        self._named, sources, others = (
            [*map(self._tables.in_setup, ids)] for ids in (self._named, sources, others)
        )
        if self._dataset:
            held = self._tables[workspace.resolve(self._dataset)]
            self._frame = KnownStrings(held.table)
            self._content = Content(held.table, [Known(held.record, held.seed)], b"")
        else:
            read = partial(
                self._tables.read, self._frame, sources=[*sources, *others], variable=self._variable
            )
            content = read()
            if not (sources or others or hints or content.known):
                # Without claims, the search may still find a parent among the loaded tables.
                explains = bool(claims) or not any(self._tables)
                if workspace.continue_trail(frame, content, name, written, progress, explains=explains):
                    content = read()
            self._content = workspace.streams.with_table_version(content, frame)
        if not (self._named or self._dataset):
            name = workspace.name_that_continues_trail(self._content, name, self._variable)
        self._name = name or (None if self._content.known else file_name(frame))
        self._sources = [source for source in sources if self._tables[source].table.n_rows]
        if written is None and self._content.table.is_remote and claims:
            # Otherwise a new column's name would be looked for among the cells, which fetches them.
            written = Written.of_claims(claim.text for claim in claims)
        if written is None:
            written = (
                Written.of_claims(hint.text for hint in hints)
                if hints
                else workspace.code_literals(self._variable, frame)
            )
        self._written = written
        if written.arguments:
            loaded = [*map(self._tables.bound_table, self._sources)]
            self._written = self._gate.without_private_arguments(written, loaded)
        self._code: tuple[Derivation, Planning] | None = None
        self._chosen: Chosen = None
        self._subject: BoundTable | None = None

    def prove_claims(self) -> Receipt:
        """Proves the claims in one receipt. What made an intermediate table has an entry of its own."""
        workspace = self._workspace
        subject, sources = self._commit_and_find_sources()
        try:
            statements = [statement for claim in self._claims for statement in _state_claim(claim, subject)]
        except StatementError:
            self._recorder.dataset(subject.record)  # the frame stays committed for a corrected claim
            raise
        self._gate.clear_claims(statements)
        parts = [part for statement in statements for part in statement.parts]
        steps = [part for part in parts if any(map(self._is_intermediate, part.outputs))]
        receipt = self._recorder.prove_all(
            [*steps, conjunction([part for part in parts if part not in steps])], self._progress
        )
        workspace.published |= {claim.publishes for claim in self._claims if claim.publishes}
        workspace.models = [*workspace.models, *(claim for claim in self._claims if claim.model)]
        facts = [part for part in parts if not part.outputs]
        is_derived = any(source != subject.dataset_id for source in sources)
        unproven = unproven_origin_notes(workspace.ledger, subject.record, facts, is_derived=is_derived)
        return replace(receipt, notes=replace(receipt.notes, unproven=unproven))

    def prove_derivation(self, derivation: Derivation | None, chosen: Chosen, code: str) -> Receipt:
        """Proves as much as can be of how the frame was derived, or else asserts it."""
        receipt = self._prove_or_assert(derivation, chosen, code)
        planning = self._code_planning(derivation)
        is_erasure = (
            self._written.withheld and getattr(receipt.file.entry, "statement", {}).get("kind") == "rows-of"
        )
        why = _ERASURE if is_erasure else planning and planning.weakness
        if why and not receipt.exact:
            for dataset_id in output_ids(receipt.file.entry):
                note_weakness(self._workspace, dataset_id, why)
        if derivation and planning and planning.inputs.class_sizes.were_withheld:
            self._keep_exact_plan(derivation)
        return receipt

    @interruptible
    def _keep_exact_plan(self, derivation: Derivation) -> None:
        from zkp_nb.proving.project.withheld_steps import keep_exact_plan  # The planner is slow to import.

        if self._subject:
            keep_exact_plan(
                self._workspace, derivation, self._subject, self._written, self._content.table.names
            )

    def _prove_or_assert(self, derivation: Derivation | None, chosen: Chosen, code: str) -> Receipt:
        planning = self._code_planning(derivation)
        if planning:
            _ = planning.readings  # before committing, since a derivation may turn out too costly to start
        subject, sources = self._commit_and_find_sources()
        self._subject = subject
        origins = [source for source in sources if source != subject.dataset_id]
        unchanged = subject.dataset_id in sources
        if unchanged and (known := self._latest_receipt(subject, ProofEntry)):
            return known
        if unchanged and not subject.parents and (known := self._latest_receipt(subject, AssertedEntry)):
            return known  # Without a parent, it would be proven like a source.
        if self._variable and not (sources or self._hints):
            # It may have been saved and read back.
            known = self._latest_receipt(subject, ProofEntry)
            if known and known.exact:
                return known
        evidence = self._collect_evidence(subject, origins, None if unchanged else planning, chosen)
        try:
            outcome = self._prove_origin(evidence)
        except (EntryTooLarge, ReceiptError, OutOfMemory) as error:
            if not subject.parents and not origins:
                raise
            outcome = Found(why=f"{error.what} Split the step, or use fewer columns or constants.")
            if isinstance(error, EntryTooLarge):
                with suppress(EntryTooLarge, ReceiptError, OutOfMemory):
                    if isinstance(proposal := CopiedColumnsPlan(outcome.why).propose(evidence), Proposal):
                        return self._prove_new_proposal(proposal, subject)
        if isinstance(outcome, Receipt):
            return outcome
        if unchanged and (known := self._latest_receipt(subject, AssertedEntry)):
            return known
        return self._log_asserted(subject, origins, code, outcome)

    def assert_derivation(self, code: str, why: str) -> Receipt:
        """Logs the step as asserted, without looking for a statement."""
        subject, sources = self._commit_and_find_sources()
        origins = [source for source in sources if source != subject.dataset_id]
        return self._log_asserted(subject, origins, code, Found(why=why))

    def _collect_evidence(
        self, subject: BoundTable, origins: Sequence[str], code: Planning | None, chosen: Chosen
    ) -> Evidence:
        self._chosen = chosen
        return Evidence(
            self._workspace,
            subject,
            self._content.table,
            origins,
            code,
            has_code=self._code is not None,
            hints=self._hints,
            written=self._written,
            search=cache(partial(self._search_origin, subject, code, chosen, made_from=bool(origins))),
            state_fit=partial(self._proposal_from_fit, subject),
        )

    def _prove_origin(self, evidence: Evidence) -> Receipt | Found:
        """The receipt of the first strategy that holds, or else the search's result with the reasons."""
        outcome = first_proposal(evidence)
        while isinstance(outcome, Proposal) and (keys := self._private_arguments(outcome)):
            evidence = self._withholding(keys, evidence)
            outcome = first_proposal(evidence)
        if isinstance(outcome, Proposal):
            return self._prove_new_proposal(self._as_erasure(outcome, evidence) or outcome, evidence.subject)
        search = evidence.search()
        if outcome:
            is_general = as_reason(search.why).code == "no-statement"
            search.why = outcome if is_general else f"{outcome} {search.why}".strip()
        return search

    def _screens_of(self, proposal: Proposal) -> Iterator[tuple[Statement, Screen]]:
        """Yields each statement of a proposal, with the rule for those of its inputs whose rows may be people."""
        for statement in filter(None, (*proposal.earlier, proposal.statement)):
            groups = self._gate.aggregates_among(statement.inputs)
            inputs = [self._tables.bound_table(table) for table in statement.inputs if table not in groups]
            yield statement, self._gate.screen(self._written, inputs, *statement.outputs)

    @shared_by(lambda self, proposal: (Identity(proposal), Identity(self._written)), limit=1)
    def _people_in(self, proposal: Proposal) -> list[tuple[Statement, Screen, dict[object, str]]]:
        """Returns what `_screens_of` yields, each with its `named_people`."""
        screened = self._screens_of(proposal)
        return [(statement, screen, named_people(statement, screen)) for statement, screen in screened]

    def _private_arguments(self, proposal: Proposal) -> list[object]:
        """The script's arguments that a proposal would publish, although they may be somebody's key."""
        if "values" in self._gate.policy.publish or not self._written.arguments:
            return []
        keys = (
            key
            for statement, screen in self._screens_of(proposal)
            for key in private_arguments(statement, screen)
        )
        return [key for key in keys if not self._written.withholds(key)]

    def _withholding(self, keys: Collection[object], evidence: Evidence) -> Evidence:
        """Makes some values private for the rest of this step, and returns its evidence without them."""
        self._written = self._written.withholding(keys)
        derivation, self._code = self._code and self._code[0], None
        planning = self._code_planning(derivation)
        return self._collect_evidence(
            evidence.subject, evidence.origins, evidence.code and planning, self._chosen
        )

    def _as_erasure(self, proposal: Proposal, evidence: Evidence) -> Proposal | None:
        """For a step that only drops the rows of people whom its code names, a proposal that names nobody."""
        if self._workspace.names_people or self._gate.policy.names_people:
            return None
        named: dict[object, str] = {}
        for _, _, people in self._people_in(proposal):
            named |= people
        subject = evidence.subject
        if not (named and drops_people(subject, named)):
            return None
        written, code = self._written, self._code
        subset = self._withholding(named, evidence).search().statement
        if subset and subset.kind == "rows-of":
            return Proposal(subset)
        self._written, self._code = written, code
        return None

    def _prove_new_proposal(self, proposal: Proposal, subject: BoundTable) -> Receipt:
        """Proves the step's own proposal. Raises `ConsentNeeded` if it tells of a few people, and may not."""
        may_name = self._workspace.names_people
        if not (self._recorder.is_dry or (self._gate.policy.names_people if may_name is None else may_name)):
            for statement, screen, people in self._people_in(proposal):
                for key in people.values():
                    raise ConsentNeeded(subject.name, f"names a few people by {fence(key)}")
                if finding := correction_in(statement, subject.table, screen):
                    raise ConsentNeeded(subject.name, finding)
        return self._prove_proposal(proposal, subject)

    def _prove_proposal(self, proposal: Proposal, subject: BoundTable) -> Receipt:
        if (statement := proposal.statement) is None:
            return self._recorder.dataset(subject.record).receipt
        for earlier in proposal.earlier:
            self._recorder.prove(earlier, self._progress)
        return self._recorder.prove(statement, self._progress)

    def _log_asserted(self, subject: BoundTable, origins: Sequence[str], code: str, search: Found) -> Receipt:
        entry = self._gate.asserted(subject, origins, code, search, self._written, self._hints)
        if len(entry.canonical()) > MAX_LEAF_BYTES:
            # Dropped whole: a part of a private value would not be recognized and masked.
            why = search.why if len(search.why) <= _MAX_REASON else ""
            search.why = f"{why} The code or the reason is too long for the log.".strip()
            entry = self._gate.asserted(subject, origins, "", search, self._written, self._hints)
        return self._recorder.receipt(self._recorder.append(entry))

    def why_inexact(self, derivation: Derivation | None) -> str:
        """Why no plan proves the frame exactly; "" if one does. It is not committed."""
        planning = self._code_planning(derivation)
        fit = planning and planning.fit(self._content.table)
        if not fit:
            return (planning and planning.why) or "Its code could not be followed."
        read = {table for table in fit.planned.reads_order_of() if table in self._tables}
        depends = not read.isdisjoint(tables_with_unproven_order(self._workspace.ledger, read, {}))
        return "It depends on a row order that is not proven." if depends else ""

    def _commit_and_find_sources(self) -> tuple[BoundTable, Sequence[str]]:
        """The committed table with its possible parents, and the ids of those that it is known to come from."""
        workspace, parentage = self._workspace, self._workspace.parentage
        if (record := self._dataset) is None:
            content = workspace.round_for_claims(self._content, self._sources, self._claims, self._hints)
            independent = self._code[1] if self._code else ()
            content = workspace.hide_private_names(
                content, self._sources, self._written, self._claims, independent
            )
            record = workspace.commit_with_step(content, self._name, self._variable, self._progress)
        tables = self._tables
        sources = (
            self._named or [*map(tables.in_setup, parentage.tracked(record.id).parents)] or self._sources
        )
        origins = [source for source in sources if source != record.id]
        candidates = origins or (
            [] if self._named else [*filter(tables.is_in_setup, parentage.candidate_parents(record.id))]
        )
        if self._claims and record.id in sources:  # a step may have changed nothing
            candidates = [*candidates, record.id]
        parents = [parent for parent in candidates if self._tables[parent].table.n_rows]
        subject = workspace.bind_with_parents(record.id, parents, self._frame)
        check_provable(subject, self._claims)
        if self._claims and all(claim.allows_empty for claim in self._claims):
            subject = replace(
                subject, resolve=lambda other: self._tables.bound_table(workspace.resolve(other))
            )
        return subject, sources

    def _code_planning(self, derivation: Derivation | None) -> Planning | None:
        like = next(chain(self._named, self._sources, filter(self._tables.is_in_setup, self._tables)), None)
        if derivation is None or like is None:
            return None
        if self._code is None or self._code[0] is not derivation:
            planning = self._workspace.start_planning(
                derivation, self._tables.bound_table(like), self._written
            )
            self._code = derivation, planning
        return self._code[1]

    def _proposal_from_fit(self, subject: BoundTable, planning: Planning, fit: Fit | None) -> Proposal | str:
        """See `Evidence.state_fit`."""
        notes: list[str] = []

        def commit(frame: object, name: str) -> BoundTable:
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.proving.project.models import prove_training

            # A model may have been committed ahead of time, under any name. Constants belong to their step.
            known = self._tables.find(frame) if name in planning.inputs.tables else None
            record = known or self._workspace.commit(frame, name, progress=self._progress)[0]
            notes.append(prove_training(self._workspace, planning, name, record, self._progress))
            return self._tables.bound_table(record.id)

        statement = planning.statement(fit, subject, commit) if fit else None
        if statement is None:
            return planning.why
        # The step to the places of a chosen split is the weak one.
        for numbering in planning.earlier if planning.weakness else ():
            note_weakness(self._workspace, numbering.outputs[0], planning.weakness)
        for note in filter(None, notes):
            self._gate.explain(statement, note)
        return Proposal(statement, planning.earlier)

    @interruptible
    def _search_origin(
        self, subject: BoundTable, code: Planning | None, chosen: Chosen, *, made_from: bool
    ) -> Found:
        workspace = self._workspace
        if callable(chosen):
            chosen = chosen()
        elif chosen is None and (self._named or self._variable):
            chosen = self._named or workspace.parentage.selection_parents(self._variable)
        if chosen:
            chosen = [
                self._tables.in_setup(parent) if parent in self._tables else parent for parent in chosen
            ]
        hints = [*predictions(workspace.models, subject), *self._hints, *(code.filter_hints if code else ())]
        return self._gate.find_origin(
            subject, self._written, self._tables.bound_table, hints, chosen, made_from=made_from
        )

    def _latest_receipt(self, subject: BoundTable, kind: type[ProofEntry | AssertedEntry]) -> Receipt | None:
        """The newest receipt of that kind that says where the table came from."""
        entries = self._workspace.ledger.find(subject.dataset_id, ("outputs",))
        may_rely_on = partial(self._tables.setups.signed.may_rely_on, srs_id=subject.record.srs_id)
        indices = [
            logged.index for logged in entries if isinstance(logged.entry, kind) and may_rely_on(logged.entry)
        ]
        return self._recorder.receipt(max(indices)) if indices else None

    def _is_intermediate(self, dataset_id: str) -> bool:
        return self._tables[dataset_id].record.made_for_a_proof


def _state_claim(claim: Claim, subject: BoundTable) -> list[Statement]:
    """The statement of a claim, and those that convert its strings if it needs that."""
    try:
        return [_state_on_workers(claim, subject) or stated(claim, subject)]
    except (StatementError, TableError) as error:
        failure = error
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.proving.project.conversions import state_on_converted_copies

    return state_on_converted_copies(claim, subject, failure)


def _state_on_workers(claim: Claim, subject: BoundTable) -> Statement | None:
    """The statement of a row-local claim about a table on Dask workers."""
    if not subject.table.is_remote:
        return None
    from zkp_nb.proving.distributed.claims import stated_in_place  # Dask is optional

    return stated_in_place(claim, subject)
