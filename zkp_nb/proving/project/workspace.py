"""The state that the steps of a project share, and how a frame becomes a committed table."""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING

from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.errors import SetupError, VaultError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.inference.empty import with_rows
from zkp_nb.proving.inference.origin import strongest
from zkp_nb.proving.project import read_back
from zkp_nb.proving.project.committed_tables import CommittedTables, Content, VariableAt
from zkp_nb.proving.project.copies import Copies
from zkp_nb.proving.project.outlines import Outline
from zkp_nb.proving.project.parent_resolution import Parentage
from zkp_nb.proving.project.partitions.routing import Streams, file_name
from zkp_nb.proving.project.recorder import Recorder
from zkp_nb.proving.project.rounding import round_if_needed
from zkp_nb.proving.project.setups import loss_by
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.table.frames import is_dask

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger
    from zkp_nb.proving.project.derivations import Derivation, Planning


@dataclass(eq=False)
class Workspace:
    """The parts of an open project that a `Step` works with.

    Attributes:
        parentage, published: as in `Project`.
        models: the claims so far that name a fitted model.
        names_people: whether steps may name a few people; None leaves that to the policy.
    """

    ledger: Ledger | RemoteLedger
    tables: CommittedTables
    gate: Gate
    recorder: Recorder
    parentage: Parentage
    published: set[str]
    streams: Streams
    models: Sequence[Claim] = ()
    names_people: bool | None = None

    def __post_init__(self) -> None:
        self.tables.copy_of = Copies(self).copy_of
        self.gate.parents_in_code = self._parents_in_code

    def _parents_in_code(self, dataset_id: str) -> Sequence[str]:
        """The tables that one was made from, also if it is committed without its step."""
        if dataset_id not in self.tables:
            return ()
        variables = sorted(self.tables.variables(dataset_id))[:1]
        tracked = self.parentage.tracked(dataset_id).parents
        return tracked or [parent for at in variables for parent in self.parentage.parents_in_code(at)]

    def variable_of(self, frame: object) -> VariableAt | None:
        """The variable that holds a frame, if any."""
        return self.parentage.code.variable_of(frame)

    def written_of(self, variable: VariableAt) -> Written:
        """The literals that the user wrote in the code that produced a variable."""
        return self.parentage.code.written_of(variable, self.parentage.variables())

    def choose_setup(self, frame: object, parents: Sequence[str], *, searches: bool = False) -> None:
        """Takes the setup for a step that makes a frame from some loaded tables. Requires `Setups.scope`.

        Args:
            searches: without parents, they will be searched for among the loaded tables.
        """
        setups = self.tables.setups
        if not setups.must_choose:
            return
        if self.gate.policy.outputs_only or is_dask(frame):
            setups.keep_usual()
            return
        table = from_frame(self.streams.rows(frame))
        wanted = self._setups_of(parents)
        if signed_setup := setups.setup_for(table.digest, wanted):
            wanted.add(signed_setup)
        elif not parents:
            wanted = self._setups_of_earlier(table, searches=searches)
        setups.choose(wanted, max([table.n_rows, *(self.tables[parent].record.n_rows for parent in parents)]))

    def _setups_of(self, dataset_ids: Sequence[str]) -> set[str]:
        """The setups of some loaded tables. Values that have been signed since count under the signer's."""
        tables = [self.tables[dataset_id] for dataset_id in dataset_ids]
        own = {held.record.srs_id for held in tables}
        return {self.tables.setups.setup_for(held.table.digest, own) or held.record.srs_id for held in tables}

    def _setups_of_earlier(self, table: Table, *, searches: bool) -> set[str]:
        """The setup of the trail that a table without known parents is likely to continue, if there is one."""
        vault = self.tables.vault
        same_values = vault.datasets_of(table.digest)
        earlier = same_values or [outline.dataset_id for outline in Outline.of(table).lookalikes(vault)]
        if setups := [*filter(None, map(self.tables.setups.setup_of_trail, earlier))]:
            return {setups[0]}
        if same_values or not searches:
            return set()
        related = [other for other in self.tables if {*table.names} & {*self.tables[other].table.names}]
        return self._setups_of(related[:1])

    def is_outdated(self, dataset: DatasetRecord, parents: Sequence[str]) -> bool:
        """Whether a step from these parents would now be under a signer's setup, and its earlier result is not."""
        setups = self.tables.setups
        if not setups.signed.by_id():
            return False
        signed = setups.signed_setups(
            self._setups_of([parent for parent in parents if parent in self.tables])
        )
        return bool(signed) and dataset.srs_id not in signed

    def in_a_setup_with_room(self, prove_step: Callable[[], Receipt]) -> Receipt:
        """Runs a step in its own `step_scope`. If it outgrows a signer's setup, it runs again under the usual one."""
        setups = self.tables.setups
        with self.tables.step_scope():
            try:
                return prove_step()
            except SetupError as error:
                if not setups.is_changed:
                    raise
                loss = loss_by(error)
        with self.tables.step_scope():
            setups.keep_usual(loss)
            return prove_step()

    def commit(
        self,
        frame: object,
        name: str | None = None,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        progress: Progress | None = None,
        written: Written | None = None,
    ) -> tuple[DatasetRecord, float | None]:
        """Commits a frame unless it is known; see `CommittedTables.commit`."""
        with self.tables.setups.scope():
            if not (scales or widths):  # A signed dataset has its own types.
                self._choose_setup_by_code(frame)
            return self._commit(frame, name, scales, widths, progress, written)

    def _choose_setup_by_code(self, frame: object) -> None:
        if self.tables.setups.must_choose:
            self.choose_setup(frame, self.parentage.parents_in_code(self.variable_of(frame)))

    def _commit(
        self,
        frame: object,
        name: str | None,
        scales: Mapping[str, int] | None,
        widths: Mapping[str, int | str] | None,
        progress: Progress | None,
        written: Written | None,
    ) -> tuple[DatasetRecord, float | None]:
        content, name, variable = self._read(frame, name, scales, widths, written)
        name = self.name_that_continues_trail(content, name, variable)
        is_new_source = not (content.known or scales or widths or self.parentage.parents_in_code(variable))
        if is_new_source and self.continue_trail(frame, content, name, written, progress):
            content, name, variable = self._read(frame, name, written=written)
        if not self.gate.policy.outputs_only or (variable and self.parentage.is_derived(variable)):
            return self.tables.commit(content, name, variable, progress)
        with self.gate.releasing():
            return self.tables.commit(
                self.tables.apply_padding_policy(content, scales or ()), name, variable, progress
            )

    def continue_trail(
        self,
        frame: object,
        content: Content,
        name: str | None,
        written: Written | None,
        progress: Progress | None,
        *,
        explains: bool = True,
    ) -> bool:
        """Proves a new frame without parents from the earlier result that it is a saved copy of, if there is one.

        Args:
            explains: if it only resembles one, the user is told why it is a new source.
        """
        with self.streams.cache_reads():
            if read_back.continue_trail(self, self.streams.rows(frame), content, name, progress):
                return True
        if explains:
            variable = self.variable_of(frame)
            has_code = (written or self.code_literals(variable, frame)).known
            is_source = has_code and not (variable and self.parentage.is_derived(variable))
            name = name or (variable.name if variable else "data")
            read_back.explain_new_source(self, content, name, is_source=is_source)
        return False

    def name_that_continues_trail(
        self, content: Content, name: str | None, variable: VariableAt | None
    ) -> str | None:
        """The name under which to commit known content. An earlier result keeps its own, unless the user chose one."""
        if name is None or variable is None or not (content.known and content.table.n_rows):
            return name
        if any(known.is_adopted or known.has_name(name) for known in content.known):
            return name
        earlier_id = content.known[0].record.id
        has_parents = any(parent != earlier_id for parent in self.parentage.parents_in_code(variable))
        if (
            has_parents
            or self.parentage.is_derived(variable)
            or not read_back.is_result_of_a_step(self, earlier_id)
        ):
            return name
        if name == variable.name:
            return None
        read_back.explain_new_name(self, content, name)
        return name

    def commit_with_step(
        self, content: Content, name: str | None, variable: VariableAt | None, progress: Progress | None
    ) -> DatasetRecord:
        """Commits a derived table, whose record is logged with its step; see `CommittedTables.step_scope`."""
        record, _ = self.tables.commit(content, name, variable, progress, with_step=True)
        # The step must know which column names are private.
        self.gate.admit(self.tables.unlogged_entries([record.id]))
        return record

    def commit_sibling_output(self, frame: object, name: str, progress: Progress | None) -> DatasetRecord:
        """As `commit_with_step`, for another output of the step that is about to be proven."""
        with self.tables.setups.scope():
            self._choose_setup_by_code(frame)
            return self.commit_with_step(*self._read(frame, name), progress)

    def _read(
        self,
        frame: object,
        name: str | None,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        written: Written | None = None,
    ) -> tuple[Content, str | None, VariableAt | None]:
        variable = self.variable_of(frame)
        sources = [*map(self.tables.in_setup, self.parentage.parents_in_code(variable))]
        with self.streams.cache_reads():
            content = self.tables.read(self.streams.rows(frame), scales, widths, sources, variable)
            content = self.streams.with_table_version(content, frame)
        name = name or (None if content.known else file_name(frame))
        return (
            self.hide_private_names(content, sources, written or self.code_literals(variable, frame)),
            name,
            variable,
        )

    def code_literals(self, variable: VariableAt | None, frame: object) -> Written:
        """The literals in the code that produced a variable, which holds a frame or a path."""
        return Written(header=bool(file_name(frame))) if variable is None else self.written_of(variable)

    def round_for_claims(
        self, content: Content, sources: Sequence[str], claims: Sequence[Claim], hints: Sequence[Claim]
    ) -> Content:
        """The content, with its new floats rounded if a claim or hint holds only then."""
        table, parents = content.table, [*map(self.tables.bound_table, sources)]
        if table.is_remote or not (parents and table.n_rows and (claims or hints)):
            return content
        state = partial(self._trial_statements, parents=parents, claims=claims, hints=hints)
        return replace(content, table=round_if_needed(state, table, parents))

    def hide_private_names(
        self,
        content: Content,
        sources: Sequence[str],
        written: Written,
        claims: Sequence[Claim] = (),
        independent: Container[object] = (),
    ) -> Content:
        """The content under column names that may be public, and the datasets that have it under these."""
        table, parents = content.table, [*map(self.tables.bound_table, sources)]
        if content.known and "values" not in self.gate.policy.publish:
            naming = self.gate.naming_of(content.known[0].record.id)
        else:
            naming = self.gate.name_columns(table, written, parents, independent)
        if claims and naming.hidden and (others := parents or self.tables.bound_tables()):
            naming = self.gate.release_claimed(
                naming, table, partial(self._trial_statements, parents=others, claims=claims)
            )
        public = self.gate.clear_columns(table, naming)
        known = [
            dataset
            for dataset in content.known
            if tuple(it.name for it in dataset.record.data_columns) == public.names
        ]
        # Types were matched by the real names, which these records do not have.
        records = [*(each.record for each in parents), *(each.record for each in known[:1])]
        hidden = [
            column for record in records for column in record.columns if column.name in naming.hidden.values()
        ]
        public = (
            public.aligned({each.name: ColumnType.from_json(each.type) for each in hidden})
            if hidden
            else public
        )
        return replace(content, table=public, known=known)

    def bind_with_parents(self, dataset_id: str, parents: Sequence[str], frame: object) -> BoundTable:
        """A loaded table with its possible parents, ready for claims."""
        return replace(
            self.tables.bound_table(dataset_id),
            parents=tuple(map(self.tables.bound_table, parents)),
            resolve=self.bind_frame,
            commit=lambda table, name: self.tables.bound_table(self.tables.commit_for_a_proof(table, name)),
            frame=frame,
        )

    def bind_frame(self, frame: object) -> BoundTable:
        """The table of a frame or dataset that a claim names."""
        return with_rows(self.tables.bound_table(self.resolve(frame)))

    def resolve(self, frame: object) -> str:
        """The id of a dataset, or of a frame, which is committed if it is new."""
        if isinstance(frame, (Dataset, DatasetRecord)):
            if frame.id not in self.tables:
                raise VaultError(
                    f"The data of `{frame.name}` are not loaded.", todo="Load the frame and commit it again."
                )
            return self.tables.in_setup(frame.id)
        return self.commit(frame)[0].id

    def records_of(self, statement: Statement) -> Records:
        """The records of a statement's inputs and outputs, which must be loaded."""
        return {name: self.tables[name].record for name in (*statement.inputs, *statement.outputs)}

    def committed_names(self, dataset_id: str, columns: Sequence[str]) -> dict[str, str]:
        """The name that a dataset has for each column of its frame."""
        hidden = self.gate.naming_of(dataset_id).hidden
        return {name: hidden.get(name, name) for name in columns}

    def start_planning(self, derivation: Derivation, like: BoundTable, written: Written) -> Planning:
        """A search for a derivation's plan over the loaded tables."""
        from zkp_nb.proving.project.derivations import Inputs, Planning  # The planner is slow to import.

        inputs = Inputs(
            self.tables.bound_table, like, lambda frame: self.tables.read(frame).table, self.published
        )
        inputs.held = self.parentage.ids_by_variable
        return Planning(derivation, inputs, self.gate, written)

    def _trial_statements(
        self,
        table: Table,
        parents: Sequence[BoundTable],
        claims: Sequence[Claim],
        hints: Sequence[Claim] = (),
    ) -> Sequence[Statement]:
        """The claims about a table, or else what the search finds with the hints. Nothing is committed."""
        alone = uncommitted(table, "tried", parents[0])
        subject = replace(
            alone,
            parents=tuple(parents),
            resolve=self.bind_frame,
            commit=lambda table, name: uncommitted(table, name, alone),
        )
        statements = (claim.state(subject) for claim in claims) if claims else [strongest(subject, hints)]
        return [part for statement in statements if statement for part in statement.parts]
