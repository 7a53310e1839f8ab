"""Proves all outputs of a method from the tables that a project has adopted. No script or notebook is involved."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from zkp_nb.errors import MethodError, OutOfMemory, ProvingInterrupted, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.published import Rows
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.merging import merged_disclosure
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.output_rules import padding_for
from zkp_nb.proving.statements.plans import settings
from zkp_nb.receipt import Receipt
from zkp_nb.stories.methods.evaluation.output_files import files_of, path_in, write_output_file
from zkp_nb.stories.methods.proving.circuits import RehearsedWork, can_share_proofs, circuit_settings
from zkp_nb.stories.methods.proving.committed_outputs import CommittedOutput, commit_outputs
from zkp_nb.stories.methods.proving.effort import effort_of
from zkp_nb.stories.methods.proving.publishing import hides_values
from zkp_nb.stories.methods.proving.resuming import FinishedReceipts
from zkp_nb.stories.methods.proving.shared_proofs import Batches
from zkp_nb.stories.methods.proving.sources import MethodSources
from zkp_nb.verification.disclosure.report import Disclosure


class ProvenOutputs(NamedTuple):
    """The paths of the output files and their receipts, and all that the receipts make public."""

    paths: list[Path]
    disclosed: Disclosure


@dataclass(frozen=True, repr=False)
class ProvingOptions:
    """What is known of a method before its proof, and who follows the work.

    Attributes:
        review: the warnings of the handover's review; None if that did not cover every figure.
        accepts_deviations: see `Batches`.
        finished: the receipts of an interrupted run, which are reused and added to.
        announce: gets sentences on the work ahead.
    """

    progress: Progress | None = None
    review: Sequence[str] | None = None
    rehearsed: RehearsedWork = field(default_factory=RehearsedWork)
    accepts_deviations: bool = False
    finished: FinishedReceipts | None = None
    announce: Callable[[str], object] | None = None


def prove_outputs(
    project: Project,
    method: Method,
    frames: Mapping[str, object],
    folder: Path,
    options: ProvingOptions,
    review_outputs: Callable[[Method, Tables], Sequence[str]],
) -> ProvenOutputs:
    """Writes each file of a method below a folder, with the receipts of its tables.

    Args:
        frames: the table that the project has adopted as each source.
        review_outputs: returns the warnings of a privacy review, if the options have none.

    Raises:
        MethodError: a source is missing, or an output cannot be proven.
    """
    if not method.outputs:
        return ProvenOutputs([], merged_disclosure([]))
    progress = options.progress
    finished = options.finished
    announce = options.announce
    sources = MethodSources(method, frames)
    try:
        with _proving_for(project, method):
            if progress:
                progress("Computing the results", 0, 0)
            outputs = commit_outputs(
                project.workspace,
                method,
                sources,
                options.rehearsed.results,
                progress,
                is_reviewed=options.review is not None,
            )
            review = options.review
            if review is None:
                review = review_outputs(method, next(iter(outputs.values())).claim.tables)
            writer = _Writer(method, folder, outputs)
            for receipt in finished.reusable(outputs) if finished else ():
                writer.add(receipt)
            waiting = {name: output for name, output in outputs.items() if name not in writer.values}
            source_rows = max(table.n_rows for table in sources.tables.values())
            shares = settings.publishes_values() and can_share_proofs(method)
            if announce and writer.values:
                announce(f"Resuming with the proofs of {len(writer.values)} of {len(outputs)} results.")
            if announce and waiting:
                effort = effort_of([output.result for output in waiting.values()], source_rows)
                for sentence in effort.sentences():
                    announce(sentence)
            batches = Batches(
                project, waiting, len(outputs), progress, accepts_deviations=options.accepts_deviations
            )
            for receipt in batches.receipts(options.rehearsed.witness, may_share=shares):
                if finished:
                    finished.keep(receipt)
                writer.add(receipt)
        paths, disclosed = writer.write_files()
        return ProvenOutputs(paths, replace(disclosed, warnings=(*disclosed.warnings, *review)))
    except ProvingInterrupted:
        raise
    except ZkpError as error:
        if finished and not isinstance(error, OutOfMemory):  # Another run would fail too.
            finished.remove()
        raise MethodError("The result cannot be proven.", why=str(error)) from None


@contextmanager
def _proving_for(project: Project, method: Method) -> Iterator[None]:
    with (
        padding_for(method, project.workspace.gate),
        project.workspace.tables.step_scope(),
        circuit_settings(
            method,
            # A server verifies a proof without the values, so the proof must not rely on them.
            publishes_values=isinstance(project.ledger, Ledger),
            hides_values=hides_values(project, method),
        ),
    ):
        yield


class _Writer:
    """Saves receipts as they come, and at the end the files with their values."""

    def __init__(self, method: Method, folder: Path, outputs: Mapping[str, CommittedOutput]) -> None:
        self.values: dict[str, tuple[DatasetRecord, Rows]] = {}
        self._outputs = outputs
        self._files = {path_in(folder, file): file for file in files_of(method)}
        self._paths = [*self._files]
        self._disclosures: list[Disclosure] = []

    def add(self, receipt: Receipt) -> None:
        records = receipt.file.records()
        values = {
            records[table].name: (records[table], published.rows)
            for table, published in receipt.file.values_by_table().items()
        }
        self.values |= values
        places = [
            place
            for path, file in self._files.items()
            for output, place in file.table_paths(path).items()
            if output in values
        ]
        # The receipt of one output lies beside each file that holds it, and that of several beside the first.
        for place in places if len(values) == 1 else places[:1]:
            place.parent.mkdir(parents=True, exist_ok=True)
            self._paths.append(receipt.save(f"{place}{SUFFIX}"))
        warnings = tuple(warning for name in values for warning in self._outputs[name].warnings)
        receipt = replace(receipt, notes=replace(receipt.notes, review=warnings))
        # Its properties are read from its circuits, which later proofs push out of the cache.
        self._disclosures.append(merged_disclosure([receipt.disclosed]))

    def write_files(self) -> ProvenOutputs:
        for path, file in self._files.items():
            write_output_file(path, file, {table.output: self.values[table.output] for table in file.tables})
        return ProvenOutputs(self._paths, merged_disclosure(self._disclosures))
