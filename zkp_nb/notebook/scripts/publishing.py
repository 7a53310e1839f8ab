"""Runs a script, a notebook or a SQL file for its outputs alone."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.methods.script import Script
from zkp_nb.notebook import session
from zkp_nb.notebook.publishing.code import WholeCode
from zkp_nb.notebook.publishing.plain_run import plain_run
from zkp_nb.notebook.publishing.query import write_results
from zkp_nb.notebook.publishing.tables import WrittenTable
from zkp_nb.notebook.scripts.outputs import Input, Output, published_receipt, saved_steps
from zkp_nb.notebook.scripts.recording import Followed, Note, Ran, follow, merged_disclosure, receipt_place
from zkp_nb.notebook.scripts.running import INTERRUPTED, run_script
from zkp_nb.notebook.versions import copy_of
from zkp_nb.progress import progress_bar
from zkp_nb.receipt import Receipt
from zkp_nb.table import from_frame


@dataclass(frozen=True)
class Job:
    """What to run.

    Attributes:
        read: the digest of the table in each file that the run has read.
        published: as in `PlainRun`.
    """

    script: Script
    read: dict[Path, bytes] = field(default_factory=dict)
    published: set[Path] = field(default_factory=set)

    def run(self, out: Path | None, method: Method | None = None) -> tuple[int, list[WrittenTable], str]:
        """Its exit code, the tables that it wrote, and why it was not followed to the end, if so. It logs nothing.

        Args:
            out: the folder for the result of a SQL file.
        """
        if self.script.is_query:
            tables, digests = write_results(self.script, out)
            self.read.update(digests)
            return 0, tables, ""
        # Any frame can be a source of version 1, such as one that is written out in the code. Only tracing finds it.
        if method is None or method.version == 1:
            return self.finish(follow(self.script, snapshot, logs_steps=False))
        with plain_run(method) as run:
            code = run_script(self.script)
        self.published.update(run.published)
        sources = run.sources()
        self.read.update({sources.files[name]: table.digest for name, table in sources.tables.items()})
        return code, [WrittenTable(file, frame, sources) for file, frame in run.frames.written.items()], ""

    def finish(self, ran: Ran[Note]) -> tuple[int, list[WrittenTable], str]:
        """As `run`, for a script that has run with `snapshot`."""
        ran.tracking.stop()
        self.read.update({file: note for file, note in ran.read.items() if isinstance(note, bytes)})
        tables = [WrittenTable(file, *note) for file, note in ran.written.items() if isinstance(note, tuple)]
        return ran.code, tables, ran.trouble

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
        return [
            pattern
            for pattern in patterns
            if not any(self.script.matches(table.file, pattern) for table in tables)
        ]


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
) -> Followed:
    """Runs a job, and proves each of these in one step from the sources: the outputs of the method, and the tables
    that are to be published. Without either, all that it wrote. The exit code is 1 if one is missing or unproven.

    Args:
        ran: the job, if it has run already.
    """
    code, tables, trouble = job.finish(ran) if ran else job.run(out, method)
    if code == INTERRUPTED:
        return Followed(code)
    agreed = method.outputs if method else {}
    public = [
        it for it in tables if it.name in agreed or any(job.script.matches(it.file, path) for path in publish)
    ]
    if not (method or publish):
        public = [table for table in tables if table.rule]
    chosen = public if method or publish else tables
    outputs: list[Output] = []
    receipts: list[Receipt] = []
    with progress_bar(quiet) as progress:
        for table in chosen:
            own = (
                None if table in public and table.file not in job.published else published_receipt(table.file)
            )
            try:
                receipts.append(own or (table.publish if table in public else table.prove)(method, progress))
            except ZkpError as error:
                outputs.append(Output(table.file, "failed", reasons=(str(error),)))
                continue
            place = receipt_place(table.file, job.script, out)
            outputs.append(
                saved_steps(table.file, receipts[-1].file.entry.named()["outputs"][0], receipts[-1:], place)
            )
    missing = [*job.unmatched(tables, publish), *sorted(agreed.keys() - {table.name for table in tables})]
    others = [table.file.name for table in tables if table not in chosen]
    notes = [
        trouble,
        f"The script wrote no table for {listed(map(fence, missing))}." if missing else "",
        f"Not published, and without a receipt: {listed(others)}." if others else "",
    ]
    is_complete = not missing and all(output.status == "proven" for output in outputs)
    disclosed = merged_disclosure([receipt.disclosed for receipt in receipts])
    inputs = tuple(job.inputs(receipts)) if receipts else ()
    return Followed(
        code or int(not is_complete), inputs, tuple(outputs), None, " ".join(filter(None, notes)), disclosed
    )
