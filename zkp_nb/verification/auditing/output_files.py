"""What an audit requires of the files of outputs under a method, an output rule or padding."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.files import OutputFile, with_default_files
from zkp_nb.formats.published import PublishedValues, Rows, output_name
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.files import is_apple_double
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.output_files.check import check_output_file
from zkp_nb.verification.output_files.content import plain_file
from zkp_nb.verification.output_files.names import poses_as_output
from zkp_nb.verification.output_rules import proven_rule
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.table_files import rows_in_file
from zkp_nb.verification.wording import rounding_note

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method

_WRITTEN_FROM_VALUES: Final = 4
"""The first version of `plan` whose provers write files from the values. Earlier ones left them to the script."""

_MAX_LABELS: Final = 8
"""Levels of an index that are tried for an unpublished table. Each try writes the whole file in memory."""


class OutputFiles:
    """The outputs of an audit.

    Args:
        agreed: the ids of the tables that a method or a required rule covers, by name.
        values: the published ones, by id.
        result_folder: where a result file was unpacked. Each of its files has one place and one content.

    Attributes:
        hiding: ids of the outputs of a rule or of padded sources. Any freedom in their files could disclose a value.
        strict: ids of the outputs whose files fail if they may hold more than their values.
    """

    def __init__(
        self,
        trace: Trace,
        method: Method | None,
        agreed: Mapping[str, str],
        values: Mapping[str, PublishedValues],
        result_folder: Path | None = None,
    ) -> None:
        self._result_folder = result_folder
        self._records, self._agreed, self._values = trace.records, agreed, values
        self._files = (
            with_default_files(method.files, method.outputs) if method and method.version > 1 else []
        )
        self._outputs = {
            table.output: agreed.get(table.output, "") for file in self._files for table in file.tables
        }
        self._method, self._receipts = method, {Path(receipt.name) for receipt in trace.receipts}
        self._shared = {
            Path(receipt.name): receipt.file.values_by_table().keys()
            for receipt in trace.receipts
            if receipt.file and receipt.file.published_outputs
        }
        self._seen: set[str] = set()
        self._compared: set[Path] = set()
        self.hiding, self.strict = set[str](), {*self._outputs.values()}
        for table in trace.tables:
            for statement in (step.statement for step in table.steps):
                if type(statement) is PlanStatement and self._hides_values(statement):
                    self.hiding.add(table.id)
                    if agreed and statement.version >= _WRITTEN_FROM_VALUES:
                        self.strict.add(table.id)

    def check_agreed(self, path: Path) -> Finding | None:
        """None unless the method has a file of this name, with values. Its folder may have been renamed.

        Raises:
            ImportError: as `file_bytes`.
        """
        files = [file for file in self._files if file.name == path.name and self._has_values(file)]
        if self._result_folder:
            files = [file for file in files if self._result_folder / file.path == path] or files
        if len(files) == 1:
            self._seen.add(files[0].path)
        findings = {file.path: self._check_file(path, file) for file in files}
        self._seen.update(name for name, finding in findings.items() if finding.ok)
        return max(findings.values(), key=lambda finding: finding.ok, default=None)

    def is_plain(self, path: Path, table: str) -> bool:
        """Whether a file has exactly the bytes that follow from its name and the published values."""
        if table not in self._values:
            return False
        values = self._values[table]
        return _has_plain_layout(path, self._records[table], values.rows, values.labels)

    def is_plain_unpublished(self, path: Path, table: str) -> bool:
        """As `is_plain`, for a file that matches the opening of a table whose values are not published."""
        if table in self._values:
            return False
        record = self._records[table]
        try:
            rows = rows_in_file(path, record)
        except ZkpError, ImportError:
            return False
        # An opening does not say how many columns label the rows.
        most_labels = min(len(record.columns), _MAX_LABELS)
        return any(_has_plain_layout(path, record, rows, labels) for labels in range(most_labels + 1))

    def files_beside(self, receipt: Path) -> Iterator[Path]:
        """Yields the agreed files that a receipt belongs to, if they are there. That of a sheet has another name."""
        for file in self._files:
            path = receipt.parent / file.name
            own_receipts = [f"{table_path}{SUFFIX}" for table_path in file.table_paths(path).values()]
            is_shared = any(
                self._outputs[table.output] in self._shared.get(receipt, ()) for table in file.tables
            )
            if path.exists() and (is_shared or str(receipt) in own_receipts):
                yield path

    def namesakes(self, folders: Sequence[Path]) -> Iterator[Path]:
        """Yields the files, hidden or not, that are named after a strict output, or lie in a folder that is."""
        names = [name for name, table in self._agreed.items() if table in self.strict]
        agreed_folders = {part for file in self._files for part in file.path.split("/")[:-1]}
        for folder in folders if names else ():
            for file in sorted(folder.rglob("*")):
                parents = [part for part in file.relative_to(folder).parts[:-1] if part not in agreed_folders]
                if poses_as_output([*parents, file.name], names) and not (
                    file.is_dir() or is_apple_double(file)
                ):
                    yield file

    def beyond_rule(self, paths: Sequence[Path]) -> Iterator[Path]:
        """Under a method with a rule, yields every file but that method, outputs, and audited receipts or reports."""
        if not (self._method and self._method.rule):
            return
        audited = {*paths, *self._receipts, *self._compared}
        for path in sorted(path for folder in paths if folder.is_dir() for path in folder.rglob("*")):
            if path.is_dir() or path in audited or is_apple_double(path):
                continue
            if not (
                self.is_plain(path, self._outputs.get(output_name(path), "")) or _is_copy(path, self._method)
            ):
                yield path

    def check_values_published(self) -> Iterator[Finding]:
        """A failure for each agreed output that is proven, but whose values the reader does not get."""
        for name, table in self._outputs.items():
            if table and table not in self._values:
                advice = "Ask the sender to run `zkp run --method FILE`."
                yield Finding("file", False, f"No receipt holds the values of {fence(name)}. {advice}")

    def missing_files(self) -> list[Path]:
        """The agreed files with values that `check_agreed` has not met."""
        return [
            Path(file.path) for file in self._files if file.path not in self._seen and self._has_values(file)
        ]

    def _hides_values(self, statement: PlanStatement) -> bool:
        is_padded = any(self._records[source].is_padded for source in statement.inputs)
        return is_padded or proven_rule(statement, self._records) is not None

    def _has_values(self, file: OutputFile) -> bool:
        return all(self._outputs[table.output] in self._values for table in file.tables)

    def _check_file(self, path: Path, file: OutputFile) -> Finding:
        self._compared.add(path)
        tables = {table.output: self._outputs[table.output] for table in file.tables}
        values = {name: (self._records[table], self._values[table].rows) for name, table in tables.items()}
        called = listed(map(fence, tables))
        is_exact = bool(self._result_folder) or not self.hiding.isdisjoint(tables.values())
        try:
            check_output_file(path, file, values, exact=is_exact)
        except ZkpError as error:
            return Finding("file", False, f"{path} does not hold {called}. {error.what}")
        rounding = "".join(rounding_note(record) for record, _ in values.values())
        return Finding("file", True, f"{path} holds {called}.{rounding}")


def _has_plain_layout(path: Path, record: DatasetRecord, rows: Rows, labels: int) -> bool:
    try:
        check_output_file(path, plain_file(path.name, record, labels), {record.name: (record, rows)})
    except ZkpError, ImportError:
        return False
    return True


def _is_copy(path: Path, method: Method) -> bool:
    try:
        return (
            path.suffix in (".method", ".agreement") and path.is_file() and method.read(path).id == method.id
        )
    except ZkpError:
        return False
