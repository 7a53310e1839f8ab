"""What `zkp sign` and `zkp adopt` do with a request for a signature and with its reply."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final, TypedDict

import click

from zkp_nb.cli.output import data_file, say


class RequestOptions(TypedDict):
    """The values of `OPTIONS`."""

    statement: str | None
    table: Sequence[str]
    save: Path | None
    domain: str | None
    organisation: str | None
    period: str | None
    out: Path | None
    yes: bool
    quiet: bool


OPTIONS: Final[Sequence[click.Parameter]] = (
    click.Option(
        ["--statement"], metavar="TEXT", help="What you did, in one sentence that readers will see."
    ),
    click.Option(
        ["--table"], metavar="NAME", multiple=True, help="A table to sign. Default: all of the request."
    ),
    click.Option(
        ["--save"], metavar="FOLDER", type=data_file, help="Write the tables' exact values there, as CSV."
    ),
    click.Option(["--domain"], metavar="DOMAIN", help="The site that lists your key. Default: as last time."),
    click.Option(
        ["--organisation"], metavar="TEXT", help="Whose data these are. Default: as the request says."
    ),
    click.Option(
        ["--period"], metavar="TEXT", help="The time that they cover. Default: as the request says."
    ),
    click.Option(
        ["--out"], metavar="FILE", type=data_file, help="The reply. Default: the request's name with .signed."
    ),
    click.Option(["--yes"], is_flag=True, help="Sign without being asked."),
    click.Option(["-q", "--quiet"], is_flag=True, help="Show no progress bar."),
)


def sign_after_asking(path: Path, options: RequestOptions) -> int:
    """Shows the tables of a request, signs them unless the signer declines, and returns the exit code."""
    from zkp_nb.ledger.keys import required_signer
    from zkp_nb.parties.signing.inspecting import inspect_request
    from zkp_nb.parties.signing.signing import parse_statement, sign_request
    from zkp_nb.progress import progress_bar

    statement = options["statement"]
    if statement is not None:  # Both are refused before the signer reads the tables.
        required_signer()
        parse_statement(statement)
    elif options["yes"]:
        raise click.UsageError("A signature needs a statement of what you did. Add --statement TEXT.")
    inspected = inspect_request(path)
    chosen = inspected._chosen(options["table"])
    for line in inspected.lines():
        say(line)
    for table in chosen if options["save"] else ():
        assert options["save"]
        say(f"Wrote {table.save(options['save'])}. In a spreadsheet program, import its columns as text.")
    if statement is None:
        say(
            "Nothing was signed. --save FOLDER writes the values to compare, and --statement TEXT signs them."
        )
        return 0
    if not (options["yes"] or (sys.stdin.isatty() and sys.stdout.isatty())):
        say("Error: Nothing was signed, because nobody can be asked here. Add --yes.", err=True)
        return 1
    if not (options["yes"] or click.confirm(f"Sign {', '.join(table.name for table in chosen)}?")):
        say("Nothing was signed.")
        return 0
    with progress_bar(options["quiet"]) as progress:
        reply = sign_request(
            inspected,
            statement,
            tables=options["table"],
            domain=options["domain"],
            organisation=options["organisation"],
            period=options["period"],
            out=options["out"],
            progress=progress,
        )
    for line in reply.lines():
        say(line)
    return 0


def adopt_reply(path: Path, signer: str | None, project: Path | None) -> None:
    """`zkp adopt REPLY.signed`."""
    from zkp_nb.parties.publication.adopting import adopt_signatures

    for line in adopt_signatures(path, signer=signer, project=project).lines():
        say(line)
