"""A project's committed tables: recognized by their content, committed if they are new, and cached.

What must not be lost is written first: the opening is stored before its dataset record.
"""

from __future__ import annotations

import sys
import time
from collections import OrderedDict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from itertools import chain, count
from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakKeyDictionary

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError, reporting_memory
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.types import TEXT
from zkp_nb.formats.receipt import VERSION
from zkp_nb.formats.records import (
    MADE_FOR_A_PROOF,
    AssertedEntry,
    DatasetEntry,
    DatasetRecord,
    ProofEntry,
    TableVersion,
)
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.ledger.sizes import check_receipt_size
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.disclosure.policy import Policy, unpadded_error
from zkp_nb.proving.project.adopted import AdoptedTable, AdoptedTables
from zkp_nb.proving.project.committing import commit_table
from zkp_nb.proving.project.kept_datasets import KeptDataset, is_published, note_record
from zkp_nb.proving.project.outlines import Outline
from zkp_nb.proving.project.setup_change import warn_of_recommit
from zkp_nb.proving.project.setups import Setups
from zkp_nb.proving.project.string_types import with_default_encodings
from zkp_nb.proving.setup_size import capacity_of
from zkp_nb.proving.vault import Vault
from zkp_nb.proving.vault.recipes import Recipe, save_recipe
from zkp_nb.srs import table_depth
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.table.frames import at_hand, is_dask, may_be_mixed
from zkp_nb.table.hidden_names import as_recorded
from zkp_nb.table.mixed import MIXED
from zkp_nb.table.natural import cast
from zkp_nb.table.padding import bucket_of, coarsen_scales, pad, unpad
from zkp_nb.table.repacking import can_pack
from zkp_nb.table.rounding import as_floats
from zkp_nb.util.interruption import uninterruptible
from zkp_nb.util.text import printable
from zkp_nb.verification.openings import cast_to_record

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger
    from zkp_nb.proving.distributed.frames import Natural

HELD_BYTES: Final = 2 * 1024**3
"""Memory for the cached tables among which parents are searched; the oldest are evicted first."""


class VariableAt(NamedTuple):
    """A variable at one moment of the session; it may hold another value later.

    Attributes:
        name: the variable's, or the place of a frame in a list or dictionary that it holds: `folds[0]`.
        cell: how many cells of the notebook had begun.
        line: where the last of them was.
    """

    name: str
    cell: int = 0
    line: int = 0


class VariableScope:
    """Stands for one notebook or script. A `VariableAt` means nothing in another, even if both share a project."""


VARIABLE_SCOPE: Final = ContextVar("variable scope", default=VariableScope())  # noqa: B039 - it has no state


@dataclass(frozen=True)
class Known:
    """A dataset that was committed before, and the seed that opens it.

    Attributes:
        is_logged: False for a dataset that a signer has committed, before its first use.
    """

    record: DatasetRecord
    seed: bytes
    is_adopted: bool = False
    is_logged: bool = True

    def has_name(self, name: str) -> bool:
        """Whether the dataset has that name, in any version."""
        return self.record.name == name or self.record.name.startswith(_version_prefix(name))


@dataclass(frozen=True)
class Content:
    """A frame's cells, and the datasets that already hold them, the most likely first.

    Attributes:
        digest: the digest of the frame as it is; if columns are rounded, the table has another one.
        source: the version of the Delta or Iceberg table that it was read from.
        lookalike: an adopted table that this source was probably meant to be, and the source with its dates.
        needs_padding: its row count must not become public.
        reading: for its record.
        outline: by which a saved copy of it is recognized; None for a table on Dask workers.
    """

    table: Table
    known: Sequence[Known]
    digest: bytes
    source: TableVersion | None = None
    lookalike: tuple[AdoptedTable, Table] | None = None
    needs_padding: bool = False
    reading: str = ""
    outline: Outline | None = None


class CommittedTables:
    """The committed tables of one project.

    Args:
        append: logs an entry.
        policy: returns the current disclosure settings.

    Attributes:
        packs_sources: whether strings of tables without parents are packed by default. They are not beside
            partitioned datasets and Dask DataFrames, whose strings are hashed.
        pinned: returns the ids of the tables that postponed steps will read, which are not evicted.
        copy_of: see `Copies.copy_of`.
        replaced: the ids of datasets whose code this session has corrected. Their content no longer leads to them.
    """

    def __init__(
        self,
        vault: Vault,
        ledger: Ledger | RemoteLedger,
        setups: Setups,
        append: Callable[[AnyEntry], int],
        policy: Callable[[], Policy] = Policy,
    ) -> None:
        self._policy = policy
        self._vault = vault
        self._ledger = ledger
        self.setups = self._prover = setups
        self._append = append
        self._read_on_workers: Callable[[object], Natural] | None = getattr(setups.usual, "read", None)
        self.packs_sources = self._read_on_workers is None
        self.pinned: Callable[[], Collection[str]] = tuple
        self.copy_of: Callable[[str, str], str] = lambda dataset_id, srs_id: dataset_id
        self.replaced: set[str] = set()
        self._held: OrderedDict[str, CommittedTable] = OrderedDict()
        self._named: dict[str, bytes] = {}
        self._variables_by_scope = WeakKeyDictionary[VariableScope, dict[str, set[VariableAt]]]()
        self._unlogged: dict[str, DatasetRecord] = {}
        self._warned: set[str] = set()

    def __getitem__(self, dataset_id: str) -> CommittedTable:
        return self._held[dataset_id]

    def __iter__(self) -> Iterator[str]:
        """Ids of the user's own loaded tables, newest first."""
        records = (held.record for held in reversed(self._held.values()))
        return (
            record.id
            for record in records
            if not record.made_for_a_proof and self._is_padding_allowed(record)
        )

    def _is_padding_allowed(self, record: DatasetRecord) -> bool:
        """Single steps cannot read padding, so an own table is committed again once they are allowed."""
        return not record.is_padded or self._policy().outputs_only or self._is_adopted(record)

    def _is_adopted(self, record: DatasetRecord) -> bool:
        return record.id in self.adopted().names

    def content(self, dataset_id: str) -> Content:
        """The cells of a loaded table, without padding."""
        loaded = self._held[dataset_id]
        table = unpad(loaded.table) if loaded.record.is_padded else loaded.table
        if not self.is_in_setup(dataset_id):
            return Content(table, self._ranked_datasets(table.digest, None, self.adopted()), table.digest)
        return Content(
            table, [Known(loaded.record, loaded.seed, self._is_adopted(loaded.record))], table.digest
        )

    def apply_padding_policy(self, content: Content, scales: Collection[str] = ()) -> Content:
        """The content as the settings let a source be committed. `scales` are the columns with a declared one.

        Raises:
            TableError: its custodian signed its row count, which has to stay private.
        """
        if not self._policy().pads_sources:
            return content
        padded = [known for known in content.known if known.record.is_padded]
        signed = [known.record for known in content.known if known.is_adopted]
        if signed and not any(record.is_padded for record in signed):
            raise unpadded_error(signed[0].name)
        table = content.table if padded else coarsen_scales(content.table, scales)
        return replace(content, table=table, known=padded, needs_padding=True)

    def __contains__(self, dataset_id: object) -> bool:
        return dataset_id in self._held

    def bound_table(self, dataset_id: str) -> BoundTable:
        """A loaded table as statements take it, without parents. See `in_setup`."""
        return self._as_committed(self.in_setup(dataset_id))

    def _as_committed(self, dataset_id: str) -> BoundTable:
        """A loaded table under its own setup."""
        held = self._held[dataset_id]
        # Only a server can be older than this program, so only its clients have a format of their own.
        formats = (getattr(reader, "_newest_format", VERSION) for reader in (self._ledger, self.setups.usual))
        return BoundTable(dataset_id, held.record, held.table, newest_format=min(formats))

    def bound_tables(self) -> list[BoundTable]:
        """The same for each of the user's own loaded tables, newest first."""
        return [*map(self._as_committed, self)]

    def is_in_setup(self, dataset_id: str) -> bool:
        """Whether a loaded table is under the setup of the running step."""
        return not self.setups.signed.by_id() or self._held[dataset_id].record.srs_id == self._srs_id()

    def in_setup(self, dataset_id: str) -> str:
        """The id of a loaded table under the setup of the running step: its own, or that of a signed one or a copy.

        Outside a step it is always its own, so that looking at a table logs nothing.
        """
        if not self.setups.has_chosen or self.is_in_setup(dataset_id):
            return dataset_id
        return self.copy_of(dataset_id, self._srs_id())

    def load_signed(self, dataset_id: str) -> str:
        """Loads the signed dataset with the values of a loaded table, and returns its id; "" if this setup has none."""
        table = self._held[dataset_id].table
        for known in self._datasets_by_digest(table.digest, made_for_a_proof=False):
            if known.record.id in self.setups.signed.by_id() and self._cache_as_recorded(table, known):
                return known.record.id
        return ""

    @uninterruptible
    def commit_copy(self, dataset_id: str) -> str:
        """Commits a loaded table under the setup of the running step, and returns the id. It is logged with a step."""
        held = self._held[dataset_id]
        original = held.record
        digest = self._vault._digest_of(dataset_id) or held.table.digest
        content = Content(held.table, [], digest, source=original.source, reading=original.reading)
        earlier = self._datasets_by_digest(digest, made_for_a_proof=original.made_for_a_proof)
        namesakes = (known for known in earlier if known.record.name == original.name)
        copy = next((known for known in namesakes if self._cache_if_types_match(content, known)), None)
        if copy is None:
            copy = self._commit_new(content, original.name, original.labels, None)
            if not original.made_for_a_proof:
                self._unlogged[copy.record.id] = copy.record
            self._cache_if_types_match(content, copy)
        if hidden_names := self._vault.note(dataset_id):
            self._vault.put_note(copy.record.id, copy.record.id, hidden_names)
        self.setups.note_copied(dataset_id, copy.record.id)
        return copy.record.id

    @property
    def _variables(self) -> dict[str, set[VariableAt]]:
        return self._variables_by_scope.setdefault(VARIABLE_SCOPE.get(), {})

    def variables(self, dataset_id: str) -> set[VariableAt]:
        """The variables that held its content when it was committed in this session."""
        return self._variables.get(dataset_id, set())

    def copy(
        self, vault: Vault, ledger: Ledger, setups: Setups, append: Callable[[AnyEntry], int]
    ) -> CommittedTables:
        """The same loaded tables in another project, whose ledger must have their records."""
        other = CommittedTables(vault, ledger, setups, append)
        other._held.update((each, self._held[each]) for each in reversed([*self]))
        other._read_on_workers, other.packs_sources = self._read_on_workers, self.packs_sources
        other._named = {**self._named}
        other._variables.update((each, {*variables}) for each, variables in self._variables.items())
        return other

    def evict_oldest(self) -> None:
        """Evicts the oldest tables. Call it only between user operations: during one, any table may be needed."""
        sizes = {name: held.table._nbytes for name, held in self._held.items()}
        total = sum(sizes.values())
        if total <= HELD_BYTES:
            return
        pinned = self.pinned()
        for name in [*sizes][:-1]:
            if total > HELD_BYTES and name not in pinned:
                total -= sizes[name]
                del self._held[name]

    @reporting_memory("read the table")
    def read(
        self,
        frame: object,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        sources: Sequence[str] = (),
        variable: VariableAt | None = None,
        converted: Table | None = None,
    ) -> Content:
        """A frame's cells, typed like its parents, or else like its own dataset, or else like a table that has all its
        rows.

        A frame's inferred types depend on its rows: the prices that a filter leaves may all be whole numbers.
        `converted` is the result of `from_frame`, if the caller has it already.
        """
        if natural := self._read_if_dask(frame):
            return self._read_dask_content(natural, scales, widths, sources, variable)
        frame = at_hand(frame)
        table = from_frame(frame, scales=scales, widths=widths) if converted is None else converted
        adopted = self.adopted()
        if not sources:
            table = adopted.with_adopted_date_types(table, frame)
        # Declared scales may round, so a frame is identified by its unrounded content.
        is_rounded = any(column.type.rounded for column in table.columns)
        unrounded = from_frame(frame) if is_rounded else table
        digest = unrounded.digest
        known = self._ranked_datasets(digest, variable, adopted)
        own = _recorded_types(known)
        parents = [self._held[name].table for name in sources]
        like = parents or (
            [] if known else [self._held[name].table for name in self._newest_superset_id(table)]
        )
        types = inherited_types(table, like, own)
        types = own | types | _renamed_float_types(table, types, parents)
        for declared in [*(scales or ()), *(widths or ())]:
            types.pop(declared, None)
        if MIXED in types.values():
            # Any value can be tagged, but a column that was converted to numbers must keep its sums and its order.
            untyped = may_be_mixed(frame)
            types = {name: type_ for name, type_ in types.items() if type_ != MIXED or name in untyped}
        table = table.aligned(types)
        if sources or self.packs_sources:
            others = [self._held[name].table for name in self if name not in sources]
            table = with_default_encodings(table, {*types, *(widths or ())}, parents, others)
        lookalike = None if sources else adopted.find_lookalike(table, frame)
        return Content(table, known, digest, lookalike=lookalike, outline=Outline.of(unrounded))

    @property
    def vault(self) -> Vault:
        """The project's vault."""
        return self._vault

    def load(self, table: Table, dataset_id: str) -> DatasetRecord | None:
        """Loads a dataset from its values; None if it is not this table under the setup in use."""
        for known in self._datasets_by_digest(table.digest, made_for_a_proof=False):
            if known.record.id == dataset_id:
                return known.record if self._cache_as_recorded(table, known) else None
        return None

    def _cache_as_recorded(self, table: Table, known: Known) -> bool:
        """Caches a table under the names and in the types of a dataset's record, if it can take them."""
        types = _recorded_types([known])
        typed = as_recorded(table, [*types]).aligned(types)
        return self._cache_if_types_match(Content(typed, [known], table.digest), known)

    def adopted(self) -> AdoptedTables:
        """The tables that this project has adopted so far."""
        return AdoptedTables(self._vault, self._held, self._srs_id)

    def _warn_if_resembles_adopted(self, content: Content, record: DatasetRecord) -> None:
        is_adopted = any(known.is_adopted and known.record == record for known in content.known)
        if content.lookalike and not is_adopted:
            adopted, table = content.lookalike
            self.warn(record, adopted.describe_difference(table, self._srs_id()))

    def warn(self, record: DatasetRecord, warning: str) -> None:
        """Prints the first warning about a table on stderr."""
        if record.id not in self._warned:
            self._warned.add(record.id)
            print(printable(f"Warning about {fence(record.name)}: {warning}"), file=sys.stderr)

    def _read_if_dask(self, frame: object) -> Natural | None:
        """A Dask DataFrame as the prover's workers read it; None for other frames and provers."""
        return self._read_on_workers(frame) if self._read_on_workers and is_dask(frame) else None

    def _read_dask_content(
        self,
        natural: Natural,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        sources: Sequence[str] = (),
        variable: VariableAt | None = None,
    ) -> Content:
        """As `read`. Rounding is not taken over from a parent, because its values are not compared."""
        known = self._ranked_datasets(natural.digest, variable, self.adopted())
        columns = [column for name in reversed(sources) for column in self._held[name].table.columns]
        types = {each.name: each.type for each in columns if not each.type.rounded}
        own = _recorded_types(known)
        declared = {*(scales or ()), *(widths or ())}
        preferred = {name: type_ for name, type_ in (own | types).items() if name not in declared}
        return Content(natural.typed(preferred, scales, widths), known, natural.digest)

    def _newest_superset_id(self, table: Table) -> Sequence[str]:
        """The newest table that has all rows of this one; nothing where there is none."""
        return next(([name] for name in self if _contains_rows(self._held[name].table, table)), [])

    def find(self, frame: object, variable: VariableAt | None = None) -> DatasetRecord | None:
        """Finds and loads the dataset with a frame's content: that of the variable that holds it, or else the
        newest.
        """
        if natural := self._read_if_dask(frame):
            content = self._read_dask_content(natural, variable=variable)
            return next(
                (each.record for each in content.known if self._cache_if_types_match(content, each)), None
            )
        adopted = self.adopted()
        table = adopted.with_adopted_date_types(from_frame(frame), frame)
        known = self._ranked_datasets(table.digest, variable, adopted, in_any_setup=True)
        if not known:
            return None
        self._cache_as_recorded(table, known[0])
        return known[0].record

    def datasets_of(self, frame: object) -> list[str]:
        """Ids of all datasets with a frame's content, in whatever types."""
        digest = (
            self._read_if_dask(frame) or self.adopted().with_adopted_date_types(from_frame(frame), frame)
        ).digest
        datasets = self._datasets_by_digest(digest, made_for_a_proof=False, in_any_setup=True)
        return [known.record.id for known in datasets]

    @uninterruptible
    def commit(
        self,
        content: Content,
        name: str | None,
        variable: VariableAt | None = None,
        progress: Progress | None = None,
        *,
        with_step: bool = False,
    ) -> tuple[DatasetRecord, float | None]:
        """Commits a frame, unless it is already committed in these types (and under that name, if one is given).

        Args:
            variable: the variable that holds the frame; a new dataset gets its name if none is given.
            with_step: a new record is logged only with the first entry that names it. Requires `step_scope`.

        Returns:
            The record, and the seconds that committing took; None if nothing had to be done.
        """
        if name is None and variable and not content.table.n_rows:
            name = variable.name  # All empty results with these columns are equal, whatever they answer.

        def matches_name(known: Known) -> bool:
            # A variable whose frame got a name of its own is not another table.
            names = {each.name for each in self.variables(known.record.id)}
            is_named_by_others = known.is_adopted or known.record.id in self.setups.signed.by_id()
            return name is None or is_named_by_others or known.has_name(name) or name in names

        known = filter(matches_name, content.known)
        record = next((each.record for each in known if self._cache_if_types_match(content, each)), None)
        seconds = None
        if record is None:
            started = time.perf_counter()
            new = self._commit_new(content, name or (variable and variable.name), {}, progress)
            record = new.record
            if with_step:
                self._unlogged[record.id] = record
            else:
                self._append(DatasetEntry(record=record))
            # Only after appending, which may fail: outside a step, a loaded table counts as logged.
            self._cache_if_types_match(content, new)
            seconds = time.perf_counter() - started
            # A publication chooses its own setup, so its datasets show no change of the user's.
            same_content = self._vault.datasets_of(content.digest)
            unpublished = [dataset for dataset in same_content if not is_published(self._vault, dataset)]
            if not self.setups.signed.by_id():  # Nor do those under a signer's setup.
                warn_of_recommit(self._ledger, record, unpublished)
        self.setups.note_committed(record.id)
        self._warn_if_resembles_adopted(content, record)
        if variable is not None:
            self._variables.setdefault(record.id, set()).add(variable)
        return record, seconds

    @contextmanager
    def step_scope(self) -> Iterator[None]:
        """Forgets, at the end, the tables whose step was not logged. Their records alone would look like sources.

        The step's choice of a setup ends with it.
        """
        outer = {*self._unlogged}
        try:
            with self.setups.scope():
                yield
        finally:
            for dataset_id in self._unlogged.keys() - outer:
                record = self._unlogged.pop(dataset_id)
                self._held.pop(dataset_id, None)
                self._variables.pop(dataset_id, None)
                if all(held.record.name != record.name for held in self._held.values()):
                    self._named.pop(record.name, None)

    def reuse_record(self, content: Content, record: DatasetRecord) -> Content:
        """The content with its record from an unlogged step, if that fits. Requires `step_scope`."""
        seed, names = self._vault.opening(record.id), tuple(column.name for column in record.columns)
        fits = (record.srs_id, names) == (self._srs_id(), content.table.names)
        if seed is None or not fits or not self._cache_if_types_match(content, known := Known(record, seed)):
            return content
        self._unlogged[record.id] = record
        return replace(content, known=[known])

    def log_with_step(self, record: DatasetRecord) -> None:
        """Logs a record with the first entry that names it, and otherwise not at all. Requires `step_scope`."""
        self._unlogged[record.id] = record

    def unlogged_entries(self, dataset_ids: Collection[str] | None = None) -> list[DatasetEntry]:
        """The records that wait for their step: those of some datasets, or all."""
        waiting = self._unlogged.values()
        return [DatasetEntry(record=it) for it in waiting if dataset_ids is None or it.id in dataset_ids]

    def mark_logged(self, entries: Iterable[AnyEntry]) -> None:
        """Notes that the records among these entries are in the log."""
        for entry in entries:
            if isinstance(entry, DatasetEntry):
                self._unlogged.pop(entry.record.id, None)

    def adopt(self, frame: object, record: DatasetRecord, seed: bytes) -> None:
        """Imports a frame that somebody else committed, and logs its record."""
        table = from_frame(frame)
        if self._policy().pads_sources and not record.is_padded:
            raise unpadded_error(record.name)
        cells = cast_to_record(table, record)
        content = Content(unpad(cells) if record.is_padded else cells, [], table.digest)
        self._vault.put_opening(record.id, seed, content.digest, record.name)
        self._append(DatasetEntry(record=record))
        AdoptedTable.save(self._vault, record, table)
        for copy in {*self._vault.datasets_of(content.digest)} - {record.id}:
            self._variables.setdefault(record.id, set()).update(self._variables.pop(copy, ()))
        self._cache_if_types_match(content, Known(record, seed))

    def restore(self, table: Table, kept: KeptDataset, *, with_step: bool = False) -> None:
        """Loads and logs a dataset that the user committed in another project. The table must have its values.

        Args:
            with_step: as in `commit`.
        """
        record = kept.record
        cells = cast_to_record(table, record)
        content = Content(unpad(cells) if record.is_padded else cells, [], table.digest)
        self._vault.put_opening(record.id, kept.seed, content.digest, record.name)
        if with_step:
            self._unlogged[record.id] = record
        else:
            self._append(DatasetEntry(record=record))
        self._cache_if_types_match(content, Known(record, kept.seed))

    @uninterruptible
    def commit_for_a_proof(self, table: Table, name: str) -> str:
        """Commits a table that only a proof needs, and returns its id. Its record is logged with the proof."""
        content = Content(table, self._datasets_by_digest(table.digest, made_for_a_proof=True), table.digest)
        # Reusing a record would show that two proofs have equal intermediate values.
        for known in () if self._policy().outputs_only else content.known:
            if known.has_name(name) and self._cache_if_types_match(content, known):
                return known.record.id
        new = self._commit_new(content, name, MADE_FOR_A_PROOF, None)
        self._cache_if_types_match(content, new)
        return new.record.id

    def check_receipt_size(self, dataset_ids: Iterable[str], *entries: ProofEntry | AssertedEntry) -> None:
        """Refuses a receipt about these tables that would be too large for a verifier.

        The receipt includes the steps that produced the intermediate tables among them, and the tables that those name.

        Raises:
            ReceiptError: the receipt would be too large.
        """
        records: dict[str, DatasetRecord] = {}
        waiting, steps = [*dataset_ids], {}
        while waiting:
            name = waiting.pop()
            if name in records:
                continue
            known = self._held[name].record if name in self._held else self._unlogged.get(name)
            records[name] = known or self._ledger.dataset(name)
            producers = self._ledger.find(name, ("outputs",)) if records[name].made_for_a_proof else []
            for logged in producers[:1]:
                if isinstance(logged.entry, ProofEntry):
                    steps[logged.index] = logged.entry
                    waiting += chain(*logged.entry.named().values())
        check_receipt_size(self._prover.verification_key(), records.values(), [*steps.values(), *entries])

    @reporting_memory("commit the table")
    def _commit_new(
        self, content: Content, name: str | None, labels: Mapping[str, str], progress: Progress | None
    ) -> Known:
        # A version in its name would show that a witness table changed.
        if not (labels and name and self._policy().outputs_only):
            name = self._unused_name(name, content.digest)
        table, is_padded = content.table, content.needs_padding
        if is_padded:
            table = pad(table, bucket_of(table.n_rows, capacity_of(self._prover.verification_key())))
        new = commit_table(
            table,
            name,
            self._prover,
            progress,
            labels,
            is_padded=is_padded,
            source=content.source,
            reading=content.reading,
        )
        record, seed = new.record, new.seed
        check_receipt_size(self._prover.verification_key(), [record])
        self._vault.put_opening(record.id, seed, content.digest, record.name)
        if not labels:
            save_recipe(self._vault, record.id, Recipe())
        if content.outline:
            content.outline.save(self._vault, record.id)
        if not isinstance(self._ledger, Ledger):
            self._ledger.recent.note_new(record.id)
            if not labels:
                note_record(self._vault, record)  # The preview of a publication asks no server.
        return Known(record, seed)

    def share_name(self, name: str, frame: object, content: Content) -> None:
        """Lets other content have the name of a frame without a new version, since it stands for that very frame."""
        if frame is not None and name in self._named and self._named[name] == from_frame(frame).digest:
            self._named[name] = content.digest

    def _unused_name(self, name: str | None, digest: bytes) -> str:
        """The name, or its next version if other content has that name in this session, so that names are
        unambiguous. Other sessions are ignored, so a notebook gives the same names on every run. Unnamed frames are
        numbered, because they are not versions of each other.
        """
        later = (f"{_version_prefix(name) if name else 'data '}{number}" for number in count(2))
        return next(
            option for option in chain([name or "data"], later) if self._named.get(option, digest) == digest
        )

    def _ranked_datasets(
        self,
        digest: bytes,
        variable: VariableAt | None,
        candidates: AdoptedTables,
        *,
        in_any_setup: bool = False,
    ) -> list[Known]:
        """The user's datasets with this content digest, in order of preference: those that a variable held or named,
        then the loaded ones (another process may commit the same content concurrently), then the newest.
        An adopted table comes before all that the variable did not hold in this session, and a signed one before all.
        """
        adopted = [*candidates.names]

        def sort_key(known: Known) -> tuple[int, int, bool, bool]:
            names = {each.name for each in self.variables(known.record.id)}
            named = variable is not None and (variable.name in names or known.has_name(variable.name))
            rank = adopted.index(known.record.id) if known.is_adopted else len(adopted)
            is_held = bool(adopted) and variable is not None and variable.name in names
            is_loaded = known.record.id in self._held
            return self.setups.rank(known.record), -1 if is_held else rank, not named, not is_loaded

        datasets = self._datasets_by_digest(digest, made_for_a_proof=False, in_any_setup=in_any_setup)
        current = (known for known in datasets if known.record.id not in self.replaced)
        return sorted(
            (replace(known, is_adopted=known.record.id in adopted) for known in current), key=sort_key
        )

    def _datasets_by_digest(
        self, digest: bytes, *, made_for_a_proof: bool, in_any_setup: bool = False
    ) -> list[Known]:
        """The datasets with the content of this digest that can be opened and are logged or signed, the newest first.

        Args:
            in_any_setup: also those under the setups of signers that steps may use.
        """
        datasets = []
        signed = self.setups.signed.by_id()
        for dataset_id in reversed(self._vault.datasets_of(digest)):
            loaded = self._held.get(dataset_id)
            seed = self._vault.opening(dataset_id)
            if loaded is not None:  # logged, as this session saw
                datasets.append(Known(loaded.record, loaded.seed))
            elif seed is not None:
                logged = [each.entry for each in self._ledger.find(dataset_id, ("dataset",))]
                datasets += [Known(each.record, seed) for each in logged if isinstance(each, DatasetEntry)]
                if dataset_id in signed and not logged:
                    datasets.append(Known(signed[dataset_id].record, seed, is_logged=False))
        their_setups = (known.record.srs_id for known in datasets)
        srs_ids = self.setups.usable(their_setups) if in_any_setup else {self._srs_id()}
        # An earlier release may have committed it with another depth.
        return [
            known
            for known in datasets
            if known.record.srs_id in srs_ids
            and known.record.depth == table_depth(known.record.n_rows)
            and known.record.made_for_a_proof == made_for_a_proof
            and self._is_padding_allowed(known.record)
        ]

    def _cache_if_types_match(self, content: Content, known: Known) -> bool:
        """Caches the cells of a dataset, if they are in the types of its record.

        Cells that are already cached stay, together with the prover's state for them.
        """
        schema = [(column.type, column.nullable) for column in known.record.columns]
        table = pad(content.table, known.record.n_rows) if known.record.is_padded else content.table
        same = schema == [(column["type"], column["nullable"]) for column in table.schema_json()]
        if same:
            held = self._held.pop(known.record.id, None)
            if not known.is_logged:
                self._unlogged[known.record.id] = known.record
            self._held[known.record.id] = held or CommittedTable(known.record, table, known.seed)
            self._named[known.record.name] = content.digest
        return same

    def _srs_id(self) -> str:
        return self.setups.current_id()


def _version_prefix(name: str) -> str:
    """The prefix, before the version number, of later versions of that name."""
    return f"{name}, version "


def _recorded_types(known: Sequence[Known]) -> dict[str, ColumnType]:
    """The column types of the most likely of these datasets, if there is any."""
    columns = known[0].record.data_columns if known else ()
    return {column.name: ColumnType.from_json(column.type) for column in columns}


def inherited_types(
    table: Table, parents: Sequence[Table], own: Mapping[str, ColumnType]
) -> dict[str, ColumnType]:
    """The types that columns take from the parents' columns of the same name.

    Where parents disagree, one that has all values of the column wins, and then one with the type that is already
    committed. Their order comes last: tracking and code analysis order them differently, and other types would
    commit the frame again.
    """
    columns = {column.name: column for column in table.columns}
    offers: dict[str, list[tuple[Table, ColumnType]]] = {}
    for parent in parents:
        for theirs in parent.columns:
            if theirs.name in columns and _can_inherit_type(columns[theirs.name], theirs):
                offers.setdefault(theirs.name, []).append((parent, theirs.type))
    inherited = {}
    for name, offered in offers.items():
        types = [type_ for _, type_ in offered]
        if any(type_ != types[0] for type_ in types):
            types = [
                type_ for parent, type_ in offered if _contains_rows(parent, table.select([name]))
            ] or types
        inherited[name] = own[name] if own.get(name) in types else types[0]
    return inherited


def _renamed_float_types(
    table: Table, known: Collection[str], sources: Sequence[Table]
) -> dict[str, ColumnType]:
    """Types of columns of floats that a source holds rounded under another name."""
    rounded = [each for source in sources for each in source.columns if each.type.rounded]
    return {
        column.name: theirs.type
        for column in table.columns
        if column.type.kind == "float64" and column.name not in known
        for theirs in rounded
        # Checking one value first rules out most columns cheaply.
        if column.data[0][0] in as_floats(theirs) and _can_inherit_type(column, theirs)
    }


def _contains_rows(parent: Table, table: Table) -> bool:
    """Whether a table is a selection of rows and columns of another one."""
    if parent.is_remote or not {*table.names} <= {*parent.names}:
        return False
    theirs = parent.select(table.names)
    if not all(map(_can_inherit_type, table.columns, theirs.columns)):
        return False
    ours = table.aligned(theirs.types())
    return ours.types() == theirs.types() and bool(
        vectors.contains(_row_hashes(theirs), _row_hashes(ours)).all()
    )


def _row_hashes(table: Table) -> vectors.Words:
    cells = [
        (part, int(part is not None)) for column in table.columns for part in (*column.data, column.null)
    ]
    return vectors.hash_rows(0, table.n_rows, cells)


def _can_inherit_type(column: Column, parent: Column) -> bool:
    """Whether a column can take its parent's type. Any decimal could be a float64, and would then have no exact sum,
    and any number could be rounded. So a column is treated as floats, or rounded like the parent's, only if its
    values are the parent's own.
    """
    if column.type == TEXT and parent.type.words:
        return can_pack(column, parent.type)
    try:
        taken = cast(column, parent.type)
    except TableError:
        return False
    if parent.type == MIXED != column.type:
        # Strings that a step has computed would otherwise be tagged too, and no string function could read them.
        heads = taken.data[0] if taken.null is None else taken.data[0][~taken.null]
        return bool(vectors.contains(parent.data[0], heads).all())
    if not parent.type.rounded and (taken is column or parent.type.kind != "float64"):
        return True
    ours = as_floats(taken)
    return bool(vectors.contains(as_floats(parent), ours if taken.null is None else ours[~taken.null]).all())
