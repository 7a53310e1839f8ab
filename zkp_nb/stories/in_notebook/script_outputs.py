"""Runs a script, a notebook, a SQL file or a method for its outputs alone."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import mkdtemp
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook import session
from zkp_nb.notebook.scripts.outputs import Input, Output, published_receipt, saved_steps
from zkp_nb.notebook.scripts.recording import Followed, Note, Ran, follow, receipt_place
from zkp_nb.notebook.scripts.running import INTERRUPTED, run_script
from zkp_nb.notebook.tracking.versions import copy_of
from zkp_nb.progress import Progress, progress_bar
from zkp_nb.proving.disclosure.merging import merged_disclosure
from zkp_nb.receipt import Receipt
from zkp_nb.stories.in_notebook.publishing.code import WholeCode
from zkp_nb.stories.in_notebook.publishing.compiled import CompiledScript
from zkp_nb.stories.in_notebook.publishing.plain_files import prove_file
from zkp_nb.stories.in_notebook.publishing.plain_run import plain_run
from zkp_nb.stories.in_notebook.publishing.query import write_results
from zkp_nb.stories.in_notebook.publishing.tables import WrittenTable
from zkp_nb.stories.methods.evaluation.output_files import files_of, path_in
from zkp_nb.stories.methods.proving.publishing import PublishedFile, publish_file
from zkp_nb.stories.methods.proving.sources import MethodSources, adopted_frames
from zkp_nb.stories.methods.running.sorting import stable_sorts
from zkp_nb.table import from_frame
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing import audit
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.output_files.names import poses_as_output

_UNSTABLE_SORT: Final = "An unstable sort in the script had ties. The outputs have the method's order."


@dataclass(frozen=True)
class Job:
    """What to run.

    Attributes:
        script: None if a method runs by itself.
        read: the digest of the table in each file that the run has read.
        published: as in `PlainRun`.
        session: keeps the code of a traced script known until its outputs are proven.
    """

    script: Script | None
    read: dict[Path, bytes] = field(default_factory=dict)
    published: set[Path] = field(default_factory=set)
    session: ExitStack = field(default_factory=ExitStack)

    def run(self, out: Path | None, method: Method | None = None) -> tuple[int, list[WrittenTable], str]:
        """Its exit code, the tables that it wrote, and a note on how it ran. It logs nothing.

        Args:
            out: the folder for the results of a SQL file, or of a method without a script.
        """
        if self.script is None:
            assert method
            return 0, self._read_adopted(method, out or Path.cwd()), ""
        if self.script.is_query:
            tables, digests = write_results(self.script, out)
            self.read.update(digests)
            return 0, tables, ""
        if method is None:
            return self.finish(self.session.enter_context(follow(self.script, snapshot, logs_steps=False)))
        notes: list[str] = []
        with plain_run(method) as run, stable_sorts(lambda: notes.append(_UNSTABLE_SORT)):
            code = run_script(self.script)
        self.published.update(run.published)
        sources = run.sources()
        self.read.update({sources.files[name]: table.digest for name, table in sources.tables.items()})
        tables = [WrittenTable(file, frame, sources) for file, frame in run.frames.written.items()]
        unwritten = {table.output for file in method.files for table in file.tables if table.variable}
        shown = method.notebook.results() if method.notebook else ()
        unwritten.update(output for result in shown for output in result.outputs)
        unwritten -= {table.name for table in tables}
        if unwritten and not code:
            tables += (
                it for it in _agreed_tables(method, self.script.folder, sources) if it.name in unwritten
            )
        return code, tables, " ".join(notes)

    def _read_adopted(self, method: Method, folder: Path) -> list[WrittenTable]:
        adopted = adopted_frames(session.project().workspace, method)
        sources = MethodSources(method, {name: frame for name, (_, frame) in adopted.items()})
        self.read.update({adopted[name][0]: table.digest for name, table in sources.tables.items()})
        return [*_agreed_tables(method, folder, sources)]

    def matches(self, table: WrittenTable, pattern: str) -> bool:
        """Whether a path or a pattern names a table that the script wrote."""
        return self.script is not None and self.script.matches(table.file, pattern)

    def save(self, table: WrittenTable, file: Path, receipt: Receipt, out: Path | None) -> Output:
        """Saves the receipt of a table in a file."""
        place = receipt_place(table.file, self.script, out) if self.script else table.file
        return saved_steps(file, receipt.file.entry.named()["outputs"][0], [receipt], place)

    def finish(self, ran: Ran[Note]) -> tuple[int, list[WrittenTable], str]:
        """As `run`, for a script that has run with `snapshot`."""
        ran.tracking.stop()
        self.read.update({file: note for file, note in ran.read.items() if isinstance(note, bytes)})
        tables = [WrittenTable(file, *note) for file, note in ran.written.items() if isinstance(note, tuple)]
        notes = [
            ran.trouble,
            *(f"{file.name} has no receipt, as its frame was not seen." for file in ran.unseen),
        ]
        return ran.code, tables, " ".join(filter(None, notes))

    def inputs(self, receipts: Sequence[Receipt]) -> Iterator[Input]:
        """The files that hold the sources of these receipts."""
        tables = session.project().workspace.tables
        sources = dict.fromkeys(
            table for receipt in receipts for table in receipt.file.entry.named()["inputs"]
        )
        for file, digest in self.read.items():
            for source in sources:
                if source in tables and tables.content(source).digest == digest:
                    yield Input(file, tables[source].record.name, source)

    def unmatched(self, tables: Sequence[WrittenTable], patterns: Sequence[str]) -> list[str]:
        """The patterns that name none of the tables."""
        return [pattern for pattern in patterns if not any(self.matches(table, pattern) for table in tables)]


def _agreed_tables(method: Method, folder: Path, sources: MethodSources) -> Iterator[WrittenTable]:
    for file in files_of(method):
        for path in file.table_paths(path_in(folder, file)).values():
            yield WrittenTable(path, None, sources)


def _group_by_file(
    tables: Sequence[WrittenTable], method: Method | None
) -> Iterator[tuple[Path, OutputFile | None, list[WrittenTable]]]:
    """Yields each complete file of the method with its tables, wherever the script put it, and each other table."""
    computed = {(it.file.parent, it.name): it for it in tables if method and it.is_computed_by(method)}
    for file in files_of(method) if method and computed else ():
        for folder in dict.fromkeys(folder for folder, _ in computed):
            paths = file.table_paths(folder / file.name)
            if all((folder, name) in computed for name in paths):
                parts = [replace(computed[folder, name], file=path) for name, path in paths.items()]
                yield folder / file.name, file, parts
    yield from ((it.file, None, [it]) for it in tables if (it.file.parent, it.name) not in computed)


def _namesakes_note(outputs: Sequence[Output], public: Sequence[WrittenTable], method: Method | None) -> str:
    """Warns of files, such as a chart, that lie beside an output and have its name."""
    is_audit_strict = method is not None or any(table.rule for table in public)
    if not is_audit_strict:
        return ""
    names = {table.name for table in public}
    own = {output.file for output in outputs}
    beside = (file for folder in {file.parent for file in own} for file in folder.glob("[!.]*"))
    namesakes = sorted(
        file.name
        for file in beside
        if file not in own and file.is_file() and poses_as_output([file.name], names)
    )
    advice = "an audit fails for a file that is named after an output and cannot be checked"
    return f"Rename or leave out {listed(namesakes)}: {advice}." if namesakes else ""


def _prove_table(
    table: WrittenTable,
    method: Method | None,
    compiled: CompiledScript | None,
    progress: Progress | None,
    *,
    is_public: bool,
) -> PublishedFile:
    """Proves a table by its traced code, or else by the compiled script."""
    try:
        return prove_file(table, method, progress, is_public=is_public)
    except MethodError:
        is_traced = isinstance(table.computation, WholeCode)
        computation = compiled.table_in(table.file) if compiled and is_traced else None
        if computation is None:
            raise
    return prove_file(replace(table, computation=computation), None, progress, is_public=is_public)


def _set_aside(file: Path, project: Path) -> str:
    """Moves a file that has no proof of its output rule away from those that will be sent, and returns a note."""
    try:
        (project / "refused").mkdir(parents=True, exist_ok=True)
        # Each gets a private folder, so that none replaces another of the same name.
        place = shutil.move(file, Path(mkdtemp(dir=project / "refused"), file.name))
    except OSError as error:
        return (
            f"{file.name} may break the output rule, and cannot be moved: {error.strerror}. Do not send it."
        )
    return f"{file.name} may break the output rule, so it was moved to {place}."


def snapshot(_: object, frame: object, is_read: bool) -> tuple[object, WholeCode] | bytes | None:
    """A written frame with its code, or the digest of one that was read."""
    if not is_read:
        return copy_of(frame), WholeCode(frame)
    try:
        return from_frame(frame).digest
    except ZkpError:
        return None


def run_outputs(
    job: Job,
    method: Method | None,
    publish: Sequence[str],
    out: Path | None,
    quiet: bool,
    ran: Ran[Note] | None = None,
    progress: Progress | None = None,
) -> Followed:
    """Runs a job, and proves each of these in one step from the sources: the outputs of the method, and the tables
    that are to be published. Without either, all that it wrote. The exit code is 1 if one is missing or unproven.

    Args:
        ran: the job, if it has run already.
        progress: replaces the progress bar.
    """
    code, tables, trouble = job.finish(ran) if ran else job.run(out, method)
    if code == INTERRUPTED:
        return Followed(code)
    public = _public_tables(job, tables, method, publish)
    chosen = public if method or publish else tables
    compiled = CompiledScript(job.script) if job.script and not method else None
    with progress_bar(quiet) as bar:
        proofs = _FileProofs(job, method, compiled, out, progress or bar)
        for path, file, parts in _group_by_file(chosen, method):
            proofs.add(path, file, parts, is_public=bool(file) or parts[0] in public)

    missing = _missing_tables(job, tables, method, publish)
    notes = [trouble, *proofs.notes, *_omission_notes(missing, tables, chosen)]
    notes.append(_namesakes_note(proofs.outputs, public, method))
    code = code or int(bool(missing) or not proofs.are_all_proven)
    disclosed = merged_disclosure([receipt.disclosed for receipt in proofs.receipts])
    inputs = tuple(job.inputs(proofs.receipts)) if proofs.receipts else ()
    return Followed(code, inputs, tuple(proofs.outputs), None, " ".join(filter(None, notes)), disclosed)


def _public_tables(
    job: Job, tables: Sequence[WrittenTable], method: Method | None, publish: Sequence[str]
) -> list[WrittenTable]:
    """Those whose values go into their receipts."""
    if not (method or publish):
        return [table for table in tables if table.rule]
    agreed = method.outputs if method else {}
    return [
        table for table in tables if table.name in agreed or any(job.matches(table, path) for path in publish)
    ]


def _missing_tables(
    job: Job, tables: Sequence[WrittenTable], method: Method | None, publish: Sequence[str]
) -> list[str]:
    """The patterns and the outputs of the method for which the job wrote no table."""
    agreed = method.outputs if method else {}
    return [*job.unmatched(tables, publish), *sorted(agreed.keys() - {table.name for table in tables})]


def _omission_notes(
    missing: Sequence[str], tables: Sequence[WrittenTable], chosen: Sequence[WrittenTable]
) -> Iterator[str]:
    if missing:
        yield f"The script wrote no table for {listed(map(fence, missing))}."
    if others := [table.file.name for table in tables if table not in chosen]:
        yield f"Not published, and without a receipt: {listed(others)}."


@dataclass
class _FileProofs:
    """Proves the files of a job one by one, and collects the outcomes."""

    job: Job
    method: Method | None
    compiled: CompiledScript | None
    out: Path | None
    progress: Progress | None
    outputs: list[Output] = field(default_factory=list)
    receipts: list[Receipt] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    shared: dict[object, Receipt] = field(default_factory=dict)

    @property
    def are_all_proven(self) -> bool:
        return all(output.status == "proven" for output in self.outputs)

    def add(self, path: Path, file: OutputFile | None, parts: list[WrittenTable], *, is_public: bool) -> None:
        """Proves the tables of a file and saves their receipts, or records why they cannot be proven."""
        if is_public:
            parts = [replace(table, proven=self.shared) for table in parts]
        try:
            receipts, note = self._prove(path, file, parts, is_public=is_public)
        except ZkpError as error:
            self.outputs.append(Output(path, "failed", reasons=(str(error),)))
            if path.is_file() and any(table.rule and table.frame is not None for table in parts):
                self.notes.append(_set_aside(path, parts[0].project.folder))
            return
        self.notes.append(note)
        self.receipts += receipts
        for table, receipt in zip(parts, receipts, strict=True):
            self.outputs.append(self.job.save(table, path, receipt, self.out))

    def _prove(
        self, path: Path, file: OutputFile | None, parts: list[WrittenTable], *, is_public: bool
    ) -> PublishedFile:
        may_have_receipt = path in self.job.published or not is_public
        if may_have_receipt and (own := published_receipt(path)):
            return PublishedFile([own], "")
        if self.method and file:
            return publish_file(self.method, file, path, parts, self.progress)
        return _prove_table(parts[0], self.method, self.compiled, self.progress, is_public=is_public)


@sharing_work()
def audit_run(run: Followed, method: Method | None, sources: Sequence[Path] = ()) -> Followed:
    """The run, failed if the audit of its method would fail. Whom to trust for the setup and the data is left open.

    Args:
        sources: the receipts of the sources whose results are all left out.
    """
    if sources:
        note = f"The custodian left out every result of a source. Send {listed(path.name for path in sources)} too."
        run = replace(run, trouble=f"{run.trouble} {note}".strip())
    if run.code or method is None:
        return run
    agreed = (output for output in run.outputs if split_version(output.table)[0] in method.outputs)
    policy = {"allow": {"untrusted_setup": True, "unbound_sources": True}}
    receipts = [path for output in agreed for path in output.receipts]
    failures = audit([*receipts, *sources], policy, method=method).failures
    # Only `zkp prove` files a result in a ledger.
    failures = tuple(finding for finding in failures if finding.rule != "ledger")
    notes = [run.trouble, "The audit of these outputs fails.", *(finding.detail for finding in failures)]
    return replace(run, code=1, trouble=" ".join(notes).strip()) if failures else run
