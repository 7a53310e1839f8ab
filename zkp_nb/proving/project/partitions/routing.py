"""Decides whether a path or a query is one table or partitioned, and proves claims that involve partitions."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.expressions.resolved import normalize
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.errors import ParentMissing, StatementError, VaultError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, columns_of
from zkp_nb.formats.plan.operators import Aggregate, Plan, expressions_of, names_of, operators_of
from zkp_nb.formats.records import DatasetEntry, DatasetRecord, sha256_hex
from zkp_nb.progress import Progress
from zkp_nb.proving.claim import Claim
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table import ColumnType
from zkp_nb.table.exports import is_of, is_stored, is_streamed
from zkp_nb.table.files import data_file
from zkp_nb.table.frames import as_frame
from zkp_nb.table.index import index_columns

if TYPE_CHECKING:
    from zkp_nb.proving import Prover
    from zkp_nb.proving.project.committed_tables import Content, VariableAt
    from zkp_nb.proving.project.partitions.datasets import PartitionedDataset
    from zkp_nb.proving.project.workspace import Workspace
    from zkp_nb.proving.vault import Vault
    from zkp_nb.table.streams import Files

# The other modules of this package are imported on first use: most sessions read no file, and plans are slow to load.


class _Opened(NamedTuple):
    """A path or a query, kept alive so that Python does not reuse its `id`.

    Attributes:
        files: what it was read from, if that is Parquet, Delta or Iceberg.
        rows: these files if it is partitioned; else its rows in memory.
    """

    frame: object
    files: Files | None
    rows: object


class Streams:
    """The paths and queries of one project."""

    def __init__(self, folder: Path, vault: Vault, prover: Prover) -> None:
        self._folder, self._vault, self._prover = folder, vault, prover
        self._datasets: dict[str, PartitionedDataset] = {}
        self._read: dict[int, _Opened] | None = None

    def copy(self, vault: Vault, prover: Prover) -> Streams:
        """The same datasets in another project."""
        other = Streams(self._folder, vault, prover)
        other._datasets = {**self._datasets}
        return other

    def __iter__(self) -> Iterator[str]:
        """Ids of the partitioned datasets that this session has opened."""
        return iter(self._datasets)

    def close(self) -> None:
        """Deletes the results of queries that were written to disk."""
        for dataset in self._datasets.values():
            if dataset.files.spool:
                dataset.files.spool.cleanup()
        self._datasets.clear()

    @contextmanager
    def cache_reads(self) -> Iterator[None]:
        """Within the block each query runs once and each table is listed once: the next time its rows may differ."""
        before, self._read = self._read, {} if self._read is None else self._read
        try:
            yield
        finally:
            self._read = before

    def _files_or_rows(self, frame: object) -> object:
        """`Files` if it is partitioned; else its rows in memory."""
        return self._open_cached(frame).rows if is_streamed(frame) else frame

    def _open_cached(self, frame: object) -> _Opened:
        from zkp_nb.table.streams import Files, Stream, opened

        known = {} if self._read is None else self._read
        if id(frame) not in known:
            rows: object = frame
            if not isinstance(frame, Files):
                rows = opened(frame if isinstance(frame, Stream) else Stream(frame), self._folder)
            files = rows if isinstance(rows, Files) else None
            if files and not self.is_partitioned(files):
                rows = files.read()
                if files.spool:
                    files.spool.cleanup()
            known[id(frame)] = _Opened(frame, files, rows)
        return known[id(frame)]

    def with_table_version(self, content: Content, frame: object) -> Content:
        """The content of a frame, with its version if it is a Delta or Iceberg table. Requires `cache_reads`.

        A dataset of another version is not that table. One without a version is, unless the user has named one,
        so that a proven result stays the same dataset when it is written to a table.
        """
        opened = (self._read or {}).get(id(frame))
        if opened is None or opened.files is None or (source := opened.files.listing.version) is None:
            return content
        accepted = (source, None) if opened.files.file.version is None else (source,)
        known = [each for wanted in accepted for each in content.known if each.record.source == wanted]
        return replace(content, known=known, source=source)

    def is_partitioned(self, files: Files) -> bool:
        """Whether files are too large for one table, or were partitioned before."""
        from zkp_nb.proving.project.partitions.datasets import committed_name

        return bool(files.n_rows) and (files.is_large or committed_name(self._vault, files) is not None)

    def is_large(self, frame: object) -> bool:
        """Whether a frame, a path, a query or a dataset is partitioned."""
        if isinstance(frame, Dataset):
            return bool(frame.record.partitions)
        if not is_streamed(frame):
            return False
        from zkp_nb.table.streams import Files

        return isinstance(self._files_or_rows(frame), Files)

    def rows(self, frame: object) -> object:
        """The rows of a path or a query; any other frame itself.

        Raises:
            StatementError: it is partitioned.
        """
        with self.cache_reads():
            if not self.is_large(frame):
                return self._files_or_rows(frame)
            raise StatementError(
                "A partitioned dataset is never held in memory.",
                todo="Use a filtered or grouped table that fits in memory.",
            )

    def commit_partitioned(
        self,
        workspace: Workspace,
        frame: object,
        name: str | None,
        progress: Progress | None,
        declared: tuple[Mapping[str, int] | None, Mapping[str, int | str] | None] | None = None,
        like: Mapping[str, ColumnType] | None = None,
    ) -> PartitionedDataset:
        """The logged dataset of something that `is_large`.

        Args:
            declared: scales and widths. If they are given, even as None, all rows are read again.
            like: types that its columns take if these can hold them.
        """
        from zkp_nb.proving.project.partitions.datasets import Committer, committed_name
        from zkp_nb.table.streams import Files

        if isinstance(frame, Dataset):
            if frame.id not in self._datasets:
                raise VaultError(
                    f"The files of `{frame.name}` are not known here.", todo="Commit them again."
                )
            return self._ensure_logged(workspace, replace(self._datasets[frame.id], seconds=None))
        files = self._files_or_rows(frame)
        assert isinstance(files, Files)
        variable = workspace.variable_of(files.stream.source)
        name = (
            name
            or committed_name(self._vault, files)
            or file_name(frame)
            or (variable and variable.name)
            or "data"
        )
        committer = Committer(self._vault, self._prover, workspace.recorder, progress)
        dataset = None if declared else committer.find(files, name, like or {})
        return self._ensure_logged(
            workspace, dataset or committer.commit(files, name, *(declared or (None, None)), like)
        )

    def _ensure_logged(self, workspace: Workspace, dataset: PartitionedDataset) -> PartitionedDataset:
        """Logs a dataset that only the vault knows, as in a dry run or with another server."""
        if workspace.ledger.index_of(entry := DatasetEntry(record=dataset.record)) is None:
            workspace.recorder.append(entry)
        self._datasets[dataset.record.id] = dataset
        workspace.tables.packs_sources = False
        return dataset

    def find(
        self, workspace: Workspace, frame: object, variable: VariableAt | None = None
    ) -> DatasetRecord | None:
        """The record of a frame, a path or a query if it is committed; that of a partitioned dataset.

        Args:
            variable: chooses among datasets with equal rows. By default, it is the one that holds the frame.
        """
        with self.cache_reads():
            if not self.is_large(frame):
                variable = variable or workspace.variable_of(frame)
                return workspace.tables.find(self._files_or_rows(frame), variable)
            if isinstance(frame, Dataset):
                return frame.record
            from zkp_nb.proving.project.partitions.datasets import Committer, committed_name

            files = cast("Files", self._files_or_rows(frame))
            name = committed_name(self._vault, files)
            dataset = name and Committer(self._vault, self._prover, workspace.recorder, None).find(
                files, name, {}
            )
            return self._ensure_logged(workspace, dataset).record if dataset else None

    def prove(
        self,
        workspace: Workspace,
        frame: object,
        claims: Sequence[Claim],
        name: str | None,
        parents: Sequence[object],
        progress: Progress | None,
    ) -> Receipt:
        """Proves claims of which the frame, a parent or a table of a query is partitioned."""
        from zkp_nb.circuits.partitions.facts import unsupported_claim
        from zkp_nb.proving.project.partitions.exchanged_facts import add_overlap_claim
        from zkp_nb.proving.project.partitions.facts import add_fact
        from zkp_nb.proving.project.partitions.proofs import PartitionedProof

        if not 1 <= len(claims) <= MAX_CLAIMS:
            raise StatementError(
                f"A proof about a partitioned dataset needs 1 to {MAX_CLAIMS} claims: its steps are not searched for.",
                todo='Name one, such as sum("price"), filter("price > 5") or query("SELECT ...").',
            )
        changes = [each for each in claims if each.sql or each.predicate is not None]
        if len(changes) + sum(bool(claim.compared) for claim in claims) < len(claims) and not self.is_large(
            frame
        ):
            raise unsupported_claim()

        workspace.tables.packs_sources = False

        def record_of(table: object) -> DatasetRecord:
            if self.is_large(table):
                return self.commit_partitioned(workspace, table, None, progress).record
            return workspace.tables[workspace.resolve(table)].record

        sources = [*map(record_of, parents)]
        named = {id(it): record_of(it) for each in claims for it in each.others}
        plans = [
            _plan_and_tables(claim, sources, [named[id(other)] for other in claim.others], None)
            for claim in changes
        ]
        hashed = {
            record.id: _with_hashed_strings(workspace, record, _referenced_columns(plans), progress)
            for record in {it.id: it for it in (*sources, *named.values())}.values()
        }
        sources = [hashed[it.id] for it in sources]
        named = {key: hashed[it.id] for key, it in named.items()}
        records = {each.id: each for each in (*sources, *named.values())}
        tables = [(each, [named[id(it)] for it in each.others]) for each in changes]
        like = {
            name: type_ for claim, own in tables for name, type_ in _copied_types(claim, sources, own).items()
        }
        output = self._commit_output(workspace, frame, name, like, progress)
        records[output.id] = output
        pairs = {}
        for claim in claims:
            if compared := claim.compared:
                other = record_of(compared.frame)
                shared = {column.name for column in output.columns} & {
                    column.name for column in other.columns
                }
                pairs[id(claim)] = (
                    _with_hashed_strings(workspace, output, compared.on or shared, progress),
                    _with_hashed_strings(workspace, other, compared.other_on or shared, progress),
                )
                records |= {record.id: record for record in pairs[id(claim)]}
        datasets = [self._datasets[each] for each in records if each in self._datasets]
        partitions = {it.record.id: it for each in datasets for it in each.partitions}
        proof = PartitionedProof(
            workspace, self._vault, self._prover, records, partitions, progress, self._folder
        )
        with closing(proof):
            for claim in claims:
                if claim.sql or claim.predicate is not None:
                    proof.add_plan(
                        *_plan_and_tables(claim, sources, [named[id(it)] for it in claim.others], output),
                        output,
                    )
                elif claim.compared:
                    index = [*self._index_columns(frame), *self._index_columns(claim.compared.frame)]
                    add_overlap_claim(proof, claim, *pairs[id(claim)], index)
                else:
                    add_fact(proof, claim, output)
            return proof.prove()

    def _index_columns(self, frame: object) -> list[str]:
        """The columns that hold the index of a pandas frame in memory. In a file it is data like any other."""
        return (
            []
            if isinstance(frame, Dataset) or self.is_large(frame)
            else index_columns(as_frame(self.rows(frame)))
        )

    def _commit_output(
        self,
        workspace: Workspace,
        frame: object,
        name: str | None,
        like: Mapping[str, ColumnType],
        progress: Progress | None,
    ) -> DatasetRecord:
        """The frame, committed in the types of its parents where these hold it: copied columns need no type proof."""
        if self.is_large(frame):
            return self.commit_partitioned(workspace, frame, name, progress, like=like).record
        if isinstance(frame, Dataset):
            return workspace.tables[workspace.resolve(frame)].record
        variable: VariableAt | None = workspace.variable_of(frame)
        content = self.with_table_version(workspace.tables.read(self.rows(frame), variable=variable), frame)
        aligned = content.table.aligned(like)
        name = name or (None if content.known else file_name(frame))
        content = workspace.hide_private_names(
            replace(content, table=aligned), (), workspace.code_literals(variable, frame)
        )
        # The parts of an interrupted proof are about the record that it had, which the log lacks.
        key = sha256_hex(repr(("output", content.digest, name, variable and variable.name)).encode())
        if not content.known and (note := self._vault.note(key)):
            content = workspace.tables.reuse_record(content, DatasetRecord.model_validate_json(note))
        record = workspace.commit_with_step(content, name, variable, progress)
        self._vault.put_note(key, record.id, record.model_dump_json())
        return record


def file_name(frame: object) -> str | None:
    """The name of a path without its suffixes; None for anything else."""
    source: Any = frame
    source = source.stream if is_of(source, "zkp_nb.table.streams", "Files") else source
    source = source.source if is_of(source, "zkp_nb.table.streams", "Stream") else source
    if not is_stored(source):
        return None

    from zkp_nb.table.recorded.names import commit_name

    return commit_name(data_file(source))


def _referenced_columns(plans: Sequence[tuple[Plan, Mapping[str, DatasetRecord]]]) -> set[str]:
    """The names that some plans read or give."""

    names = set[str]()
    for plan, tables in plans:
        names.update(columns_of(*(expr for it in operators_of(plan) for expr in expressions_of(it))))
        names.update(
            names_of(plan, {name: tuple(it.name for it in own.columns) for name, own in tables.items()})
        )
    return names


def _with_hashed_strings(
    workspace: Workspace, record: DatasetRecord, names: Collection[str], progress: Progress | None
) -> DatasetRecord:
    """A small table, or a proven copy of it in which the strings of these columns are hashed like partitions'."""
    from zkp_nb.proving.project.conversions import state_hashed_copy

    if record.partitions or not record.n_rows:
        return record
    table = workspace.bind_with_parents(record.id, (), None)
    assert table.commit
    if (statement := state_hashed_copy(table, names, table.commit)) is None:
        return record
    workspace.gate.clear_claims([statement])
    workspace.recorder.prove(statement, progress)
    return workspace.tables[statement.outputs[0]].record


def _copied_types(
    claim: Claim, parents: Sequence[DatasetRecord], named: Sequence[DatasetRecord]
) -> dict[str, ColumnType]:
    """The types of the result's columns that have the names of input columns; none if it aggregates."""

    plan, tables = _plan_and_tables(claim, parents, named, None)
    if any(isinstance(each, Aggregate) for each in operators_of(plan)):
        return {}
    return {
        column.name: ColumnType.from_json(column.type)
        for record in reversed([*tables.values()])
        for column in record.columns
    }


def _plan_and_tables(
    claim: Claim,
    parents: Sequence[DatasetRecord],
    named: Sequence[DatasetRecord],
    output: DatasetRecord | None,
) -> tuple[Plan, Mapping[str, DatasetRecord]]:
    """The plan of a query or a filter, and its tables."""
    from zkp_nb.circuits.operations.formulas import predicate_expr

    if claim.sql:
        from zkp_nb.frontends.sql import plan_of

        tables = {each.name: each for each in reversed(parents)} | dict(zip(claim.sql[1], named, strict=True))
        kinds = {
            name: {it.name: str(it.type["kind"]) for it in record.columns} for name, record in tables.items()
        }
        return plan_of(claim.sql[0], {name: [*each] for name, each in kinds.items()}, kinds), tables
    if len(parents) != 1 or claim.predicate is None:
        raise ParentMissing(
            f"A filter of a partitioned dataset needs one parent, and has {len(parents)}.",
            todo="Name it: prove(..., parents=sales), or --from sales/.",
        )
    (parent,) = parents
    source = Source(parent.id, parent)
    predicate = predicate_expr(normalize(claim.predicate, source), source)
    plan: Plan = op.Filter(input=op.Scan(table=parent.name), predicate=predicate)
    if output and (names := tuple(each.name for each in output.columns)) != source.names:
        columns = (op.Named(name=name, expr=Column(name=source.column(name).name)) for name in names)
        plan = op.Project(input=plan, columns=tuple(columns))
    return plan, {parent.name: parent}
