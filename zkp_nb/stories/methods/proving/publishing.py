"""A table that is written for a reader, and its proof."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import AnyMethod, Method, output_name
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.published import PublishedValues, Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.output_rules import padding_for
from zkp_nb.proving.project.outputs import Computation, OutputStep
from zkp_nb.proving.project.released_tables import note_release
from zkp_nb.proving.statements.plans.settings import publishes_values, publishing_values, withholding_choices
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.stories.methods.evaluation.output_files import rehearse_writing, write_output_file
from zkp_nb.stories.methods.evaluation.published import check_published_file, published_rows
from zkp_nb.stories.methods.proving.circuits import build_circuits, circuit_settings
from zkp_nb.stories.methods.proving.results import compute_output
from zkp_nb.table import Table
from zkp_nb.table.frames import as_frame
from zkp_nb.table.index import index_columns


def runnable_method(source: AnyMethod) -> Method:
    """Reads a method that is to be run. One of version 1 holds only what its script did on the dummy data."""
    method = Method.read(source)
    if method.version == 1:
        raise MethodError(
            "A method of version 1 cannot be run, though its stored results still verify.",
            todo="Make a new one from its script, with `zkp agree` or `zkp method make`.",
        )
    return method


@dataclass(frozen=True, eq=False)
class OutputTable(ABC):
    """A frame, the file that it was written to, and what computed it. Without a frame, a method computes it."""

    file: Path
    frame: object = field(repr=False)
    computation: Computation = field(repr=False)
    project: Project = field(repr=False)
    rule: OutputRule | None = None
    proven: dict[object, Receipt] | None = field(default=None, repr=False)
    """Shared by the published tables of a run, so that one in several files is proven once."""
    lock: AbstractContextManager[object] = field(default_factory=nullcontext, repr=False)
    """A reentrant lock, if other threads use the project."""

    @property
    def name(self) -> str:
        """Its name in a method and in its record."""
        return output_name(self.file)

    def is_computed_by(self, method: Method) -> bool:
        """Whether the method's result is proven in place of the frame."""
        return self.name in method.outputs

    def hides_values(self, method: Method | None) -> bool:
        """Whether an output rule, outputs only or a custodian's padding applies."""
        with self.lock:
            return bool(self.rule) or hides_values(self.project, method)

    def publish(
        self, method: Method | None, progress: Progress | None,
        check_file: Callable[[DatasetRecord, Rows], None] | None = None, labels: int | None = None,
    ) -> Receipt:  # fmt: skip
        """As `prove`, with its values in the receipt.

        Args:
            check_file: gets the values before they are proven. By default the file must hold them already.
            labels: how many of the last columns label the rows. By default, those of the frame's index.

        Raises:
            TableError: it cannot be published, or its file holds something else. Nothing is logged then.
        """
        outputs: list[tuple[DatasetRecord, Rows]] = []
        statements: list[Statement] = []
        warnings: list[Future[list[str]]] = []

        def read_values(record: DatasetRecord, table: Table) -> None:
            rows = published_rows(table, self.name)
            (check_file or partial(check_published_file, self.file))(record, rows)
            outputs.append((record, rows))

        def start_review(statement: Statement) -> None:
            statements.append(statement)
            tables = self.project.workspace.tables
            bound = {table: tables.bound_table(table) for table in (*statement.inputs, *statement.outputs)}
            warnings.append(thread.submit(self._review, statement, bound))

        labels = len(index_columns(as_frame(self.frame))) if labels is None else labels
        with self.lock, ThreadPoolExecutor(1) as thread:
            # A proof may rely on the values only if the ledger adds them to its receipts, which a server cannot.
            store = ledger.published if isinstance(ledger := self.project.ledger, Ledger) else None
            with publishing_values() if store else nullcontext():
                receipt = self.prove(method, progress, read_values, start_review)
            ((record, rows),) = outputs
            opening = self.project.opening(Dataset(record, receipt), progress)
            values = PublishedValues(rows=rows, labels=labels, seed=opening.seed, proof=opening.proof)
            file = receipt.file.with_values(values)
            if store:
                store.keep(file)
            note_release(self.project.folder, self.project._vault, record, statements[0], file.records())
        return replace(receipt, file=file, notes=replace(receipt.notes, review=tuple(warnings[0].result())))

    def prove(
        self, method: Method | None, progress: Progress | None,
        check: Callable[[DatasetRecord, Table], None] | None = None,
        on_statement: Callable[[Statement], None] = lambda _: None,
    ) -> Receipt:  # fmt: skip
        """Proves it in one step from its sources. Raises as `OutputStep.prove`."""
        if method and self.name not in method.outputs:
            raise MethodError(
                f"The method has no output {fence(self.name)}.",
                todo=f"Name the file after {listed(map(fence, method.outputs), 'or')}.",
            )
        with self.step(method, progress) as step:
            if method and self.is_computed_by(method):
                compute_output(step, method, self.name, self.frame)
                with circuit_settings(method, publishes_values=publishes_values()):
                    return step.prove_fitted(self._circuit_of(step), check, self.proven, on_statement)
            if check and not method:
                self._prepare_without_method(step)
            return step.prove(check, self.rule, self.proven, on_statement)

    def _circuit_of(self, step: OutputStep) -> Planned:
        """Builds the circuit of the method's result, and returns the plan that it proves."""

        def refuse(_: str, error: ZkpError) -> None:
            raise step.unprovable_error(error) from None

        claims = {self.name: step.claim_result(self.rule)}
        (planned,) = build_circuits(claims, lambda circuit: circuit.plans[self.name], refuse)
        return planned

    @abstractmethod
    def _prepare_without_method(self, step: OutputStep) -> None:
        """Adjusts the step of a frame that is published by its own code."""

    @abstractmethod
    def _review(self, statement: Statement, bound: Mapping[str, BoundTable]) -> list[str]:
        """Returns the warnings on its values, given the statement's tables. It runs in a thread beside the proof."""

    @contextmanager
    def step(self, method: Method | None, progress: Progress | None) -> Iterator[OutputStep]:
        """Its step in the project."""
        with self.lock, padding_for(method, self.project.workspace.gate):
            workspace = self.project.workspace
            # The prover's choices could tell what a custodian's padding or a suppressed cell hides.
            withholds = self.hides_values(method)
            with workspace.tables.step_scope(), withholding_choices() if withholds else nullcontext():
                yield OutputStep(workspace, self.frame, self.name, self.computation, method, progress)


def hides_values(project: Project, method: Method | None) -> bool:
    """Whether the method's output rule, outputs only or a custodian's padding applies."""
    workspace = project.workspace
    is_padded = any(adopted.record.is_padded for adopted in workspace.tables.adopted())
    return bool(method and method.rule) or workspace.gate.policy.outputs_only or is_padded


class PublishedFile(NamedTuple):
    """The receipt of each table in a file, and a note if the script's file was replaced."""

    receipts: list[Receipt]
    note: str


def publish_file(
    method: Method, file: OutputFile, path: Path, tables: Sequence[OutputTable], progress: Progress | None
) -> PublishedFile:
    """Proves the tables of a file, given in its order, and only then writes it. Raises as `OutputTable.publish`."""
    values: dict[str, tuple[DatasetRecord, Rows]] = {}

    def collect(output: str, record: DatasetRecord, rows: Rows) -> None:
        values[output] = record, rows
        if len(values) == len(tables):
            rehearse_writing(file, values)

    receipts = [
        table.publish(method, progress, partial(collect, layout.output), len(layout.index))
        for table, layout in zip(tables, file.tables, strict=True)
    ]
    is_from_script = path.exists() and any(table.frame is not None for table in tables)
    exact = not is_from_script or any(table.hides_values(method) for table in tables)
    has_written = write_output_file(path, file, values, exact=exact)
    note = (
        f"{path.name} was rewritten with the method's values. "
        "The script's differed only in float rounding, the order of ties, or the layout."
    )
    return PublishedFile(receipts, note if has_written and is_from_script else "")
