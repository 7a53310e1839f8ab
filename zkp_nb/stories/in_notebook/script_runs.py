"""`zkp run pipeline.py`: runs a script under tracking, or for the outputs of its method."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from zkp_nb.errors import LedgerError
from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook import session
from zkp_nb.notebook.scripts.outputs import Input, published_receipt, saved
from zkp_nb.notebook.scripts.recording import Followed, follow, receipt_place
from zkp_nb.notebook.scripts.running import INTERRUPTED
from zkp_nb.notebook.tracking.tracker import Tracker
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.progress import progress_bar
from zkp_nb.proving.disclosure.merging import merged_disclosure
from zkp_nb.proving.disclosure.people import ConsentNeeded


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

    Raises:
        ZkpError: there is no such script.
    """
    program = None if script is None else Script(script, Path.cwd(), tuple(arguments), module)
    out = out and out.absolute()
    if not program or method or publish or rule is not None or program.is_query or session.is_outputs_only():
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
        with under_rule(agreed.rule if agreed and rule is None else rule):
            return audit_run(run_outputs(Job(program), covered, publish, out, quiet), agreed, sources)
    ran = follow(program, _note_file, logs_steps=True)
    code, tracking, trouble = ran.code, ran.tracking, ran.trouble
    if not tracking.logs_steps:  # the script has set outputs_only itself
        from zkp_nb.stories.in_notebook.script_outputs import Job, run_outputs

        return run_outputs(Job(program), None, (), out, quiet, ran=ran)
    if code == INTERRUPTED:
        tracking.stop()
        return Followed(code)
    with progress_bar(quiet) as progress:
        try:
            tracking.wait(
                progress, needed=[found for found in ran.written.values() if isinstance(found, Version)]
            )
        except ConsentNeeded as refusal:
            code, trouble = code or 1, str(refusal)
        except LedgerError:  # The server is away. The steps that wait for it fail, and the summary says why.
            tracking.stop()
    made = {each.dataset.id: each for each in tracking.versions() if each.dataset is not None}
    committed = ((file, each.dataset) for file, each in ran.read.items() if isinstance(each, Version))
    inputs = (Input(file, each.name, each.id) for file, each in committed if each is not None)
    published = {file: receipt for file in ran.written if (receipt := published_receipt(file))}
    outputs = (
        saved(file, published.get(file, found), made, receipt_place(file, program, out))
        for file, found in ran.written.items()
        if isinstance(found, Version | str)
    )
    receipts = [*(version.receipt for version in tracking.versions()), *session.published.values()]
    disclosed = merged_disclosure([receipt.disclosed for receipt in receipts if receipt])
    done = Followed(code, tuple(inputs), tuple(outputs), tracking.status(), trouble, disclosed)
    tracking.stop()
    return done


def _note_file(tracking: Tracker, frame: object, is_read: bool) -> object:
    if tracking.logs_steps:
        return tracking.version_of(frame)
    from zkp_nb.stories.in_notebook.script_outputs import snapshot

    return snapshot(tracking, frame, is_read)
