"""`zkp log`: lists the ledger of a project or of a server, or audits a server's register."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, cast

import click

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, project_option, say, tell
from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.util.connection import current_connection
from zkp_nb.views.words import SHAPES, grade_of_line

if TYPE_CHECKING:
    from zkp_nb.ledger import Ledger
    from zkp_nb.ledger.remote import RemoteLedger


@click.command()
@click.option(
    "-n",
    "--limit",
    type=click.IntRange(min=1),
    default=50,
    show_default=True,
    help="Number of entries to show.",
)
@click.option(
    "--audit",
    "audited",
    multiple=True,
    type=data_file,
    metavar="FILE",
    help="Read the server's whole log, and check that the history in this result, report or JSON file omits "
    "nothing. May be repeated.",
)
@click.option("--json", "as_json", is_flag=True, help="Print a JSON array.")
@project_option
def log(limit: int, audited: Sequence[Path], as_json: bool, folder: Path) -> None:
    """Show the ledger's public key and latest entries.

    With ZKP_NB_SERVER, it reads that server, and needs no project.
    """
    if audited and (as_json or not current_connection().server):
        raise click.UsageError("--audit needs the ledger's address in ZKP_NB_SERVER, and excludes --json.")
    with opened_ledger(folder) as ledger:
        if audited:
            _audit(cast("RemoteLedger", ledger), audited)
        else:
            _list(ledger, limit, as_json)


@contextmanager
def opened_ledger(folder: Path) -> Iterator[Ledger | RemoteLedger]:
    """Yields the ledger of the server in ZKP_NB_SERVER, or else that of a project."""
    from zkp_nb.proving.project import is_project

    connection = current_connection()
    if connection.server:
        from zkp_nb.ledger.remote import RemoteLedger

        with closing(RemoteLedger(connection.server, connection.token)) as ledger:
            yield ledger
    elif is_project(folder):
        yield open_project(folder).ledger
    else:
        raise ZkpError(
            f"There is no project in {folder}.",
            todo="Commit a file first, or name one with --project. For a server, set ZKP_NB_SERVER.",
        )


def _list(ledger: Ledger | RemoteLedger, limit: int, as_json: bool) -> None:
    from zkp_nb.proving.project.history import latest_log_lines

    lines = latest_log_lines(ledger, limit)
    if as_json:
        click.echo(json.dumps([vars(line) for line in lines], indent=2))
        return
    say(f"ledger {ledger.id}, {ledger.size:,} {'entry' if ledger.size == 1 else 'entries'}")
    say(f"key    {ledger.key}")
    width = max((len(line.submitter) for line in lines), default=0)
    for line in lines:
        grade = grade_of_line(line)
        who = f"{line.submitter:<{width}}  " if width else ""
        say(f"{line.index:>6,}  {line.when:<20}  {who}{SHAPES[grade]} {grade:<9}  {line.text}")


def _audit(ledger: RemoteLedger, files: Sequence[Path]) -> None:
    from zkp_nb.circuits.wording import count_of
    from zkp_nb.ledger.register import download_log
    from zkp_nb.progress import progress_bar
    from zkp_nb.verification.register.carried import read_history
    from zkp_nb.verification.register.wording import minute_text

    histories = {file: read_history(file) for file in files}
    with progress_bar(False) as progress:
        whole = download_log(ledger, progress)
    tell(
        "✓",
        f"The log matches its checkpoint, and keeps the rules for {count_of(len(whole.agreements), 'agreement')}.",
    )
    for file, history in histories.items():
        try:
            whole.check_history(history)
        except LedgerError as error:
            raise LedgerError(f"{file}: {error.what}", why=error.why, todo=error.todo) from None
        tell("✓", f"The history in {file} was complete on {minute_text(history.time)}.")
        if later := len(whole.agreements[history.agreement]) - len(history.included):
            say(
                f"  It is followed by {count_of(later, 'later event')}. `zkp check` shows whether a result is current."
            )
