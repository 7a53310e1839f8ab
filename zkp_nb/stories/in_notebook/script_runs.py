"""`zkp run pipeline.py`: runs a script under tracking, or for the outputs of its method."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook import session
from zkp_nb.notebook.scripts.deliveries import SeenTable, deliver_tables
from zkp_nb.notebook.scripts.outputs import Input, published_receipt, saved, unseen_output
from zkp_nb.notebook.scripts.recording import Followed, Ran, follow, receipt_place
from zkp_nb.notebook.scripts.running import INTERRUPTED
from zkp_nb.notebook.tracking.tracker import Tracker
from zkp_nb.notebook.tracking.versions import Version, copy_of
from zkp_nb.progress import progress_bar
from zkp_nb.proving.disclosure.merging import merged_disclosure
from zkp_nb.proving.disclosure.people import ConsentNeeded

_NEEDS_STEPS: Final = "A delivery needs every step of a script, and this run logs only outputs."


def run(
    script: str | None,
    arguments: Sequence[str] = (),
    *,
    module: bool = False,
    out: Path | None = None,
    quiet: bool = False,
    method: Path | None = None,
    publish: Sequence[str] = (),
    rule: str | None = None,
    deliver: Path | None = None,
) -> Followed:
    """Runs a script as Python would, proves every step, and saves the receipts of the tables that it wrote.

    Args:
        script: None runs the method by itself on the adopted tables, and writes its files below `out`.
        module: `script` is the name of a module, as `python -m` takes it.
        out: folder for the receipts, which mirrors the tables' paths in the working directory; by default they are
            saved next to their tables.
        quiet: no progress bar.
        method, publish: prove and publish only the outputs of this method file, or the tables at these paths.
        rule: an output rule that they must meet. Alone, it publishes every table that the script writes.
        deliver: a folder that gets all tables which the script writes, as one delivery.

    Raises:
        ZkpError: there is no such script.
    """
    program = None if script is None else Script(script, Path.cwd(), tuple(arguments), module)
    out, deliver = out and out.absolute(), deliver and deliver.absolute()
    if not program or method or publish or rule is not None or program.is_query or session.is_outputs_only():
        if deliver:
            raise ZkpError(
                _NEEDS_STEPS,
                todo="Leave out --method, --publish, --rule and --outputs-only.",
            )
        # Imported on first use: the front ends and the SQL parser take a second to load.
        from zkp_nb.stories.in_notebook.publishing.tables import under_rule
        from zkp_nb.stories.in_notebook.script_outputs import Job, audit_run, run_outputs
        from zkp_nb.stories.methods.assembly.public_files import with_public_files_of
        from zkp_nb.stories.methods.proving.publishing import runnable_method
        from zkp_nb.stories.methods.proving.sources import handed_over_part, save_unread_sources

        agreed = runnable_method(method) if method else None
        if agreed and program:
            program = with_public_files_of(agreed, program)
        covered = handed_over_part(session.project(), agreed) if agreed and agreed.notebook else agreed
        sources = save_unread_sources(session.project(), covered, out or Path.cwd()) if covered else []
        with under_rule(agreed.rule if agreed and rule is None else rule), ExitStack() as stack:
            return audit_run(
                run_outputs(Job(program, session=stack), covered, publish, out, quiet), agreed, sources
            )
    with follow(program, partial(_note_file, keeps_frames=bool(deliver)), logs_steps=True) as ran:
        done = _prove_steps(ran, program, out, quiet=quiet)
        return _with_delivery(done, ran, deliver, quiet=quiet) if deliver and not done.code else done


def _prove_steps(ran: Ran[object], program: Script, out: Path | None, *, quiet: bool) -> Followed:
    """Waits for the steps of a script that has ended, and saves the receipts of its tables."""
    code, tracking, trouble = ran.code, ran.tracking, ran.trouble
    if not tracking.logs_steps:  # the script has set outputs_only itself
        from zkp_nb.stories.in_notebook.script_outputs import Job, run_outputs

        return run_outputs(Job(program), None, (), out, quiet, ran=ran)
    if code == INTERRUPTED:
        return Followed(code)
    written = {file: note.version for file, note in ran.written.items() if isinstance(note, SeenTable)}
    with progress_bar(quiet) as progress:
        try:
            tracking.wait(
                progress, needed=[found for found in written.values() if isinstance(found, Version)]
            )
        except ConsentNeeded as refusal:
            code, trouble = code or 1, str(refusal)
        except LedgerError:  # The server is away. The steps that wait for it fail, and the summary says why.
            tracking.stop()
    made = {each.dataset.id: each for each in tracking.versions() if each.dataset is not None}
    read = {file: note.version for file, note in ran.read.items() if isinstance(note, SeenTable)}
    committed = ((file, each.dataset) for file, each in read.items() if isinstance(each, Version))
    inputs = (Input(file, each.name, each.id) for file, each in committed if each is not None)
    published = {file: receipt for file in ran.written if (receipt := published_receipt(file))}
    outputs = [
        saved(file, published.get(file, found), made, receipt_place(file, program, out))
        for file, found in written.items()
    ]
    outputs += map(unseen_output, ran.unseen)
    receipts = [*(version.receipt for version in tracking.versions()), *session.published.values()]
    disclosed = merged_disclosure([receipt.disclosed for receipt in receipts if receipt])
    return Followed(code, tuple(inputs), tuple(outputs), tracking.status(), trouble, disclosed)


def _with_delivery(done: Followed, ran: Ran[object], folder: Path, *, quiet: bool) -> Followed:
    """Delivers the tables of a script. If that cannot be done, the exit code is 1."""
    try:
        tables = {file: note for file, note in ran.written.items() if isinstance(note, SeenTable)}
        if len(tables) < len(ran.written):
            raise ZkpError(_NEEDS_STEPS, todo="Do not set outputs_only in the script.")
        return replace(done, delivery=deliver_tables(folder, tables, ran.unseen, quiet=quiet))
    except ZkpError as error:
        return replace(done, code=1, trouble=f"{done.trouble} Nothing was delivered. {error}".strip())


def _note_file(tracking: Tracker, frame: object, is_read: bool, *, keeps_frames: bool) -> object:
    if tracking.logs_steps:
        return SeenTable(tracking.version_of(frame), copy_of(frame) if keeps_frames and not is_read else None)
    from zkp_nb.stories.in_notebook.script_outputs import snapshot

    return snapshot(tracking, frame, is_read)
