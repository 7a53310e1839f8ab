"""What `zkp sign` and `zkp adopt` do with a request for a signature and with its reply."""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final, TypedDict

import click

from zkp_nb.cli.output import data_file, say
from zkp_nb.cli.reading import FileOptions

if TYPE_CHECKING:
    from zkp_nb.signing.inspecting import InspectedTable


class RequestOptions(TypedDict):
    """The values of `OPTIONS`."""

    statement: str | None
    table: Sequence[str]
    compare: Sequence[str]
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
        ["--compare"],
        metavar="[NAME=]FILE",
        multiple=True,
        help="Your own file, to compare a table with. The reading options apply to it.",
    ),
    click.Option(
        ["--save"],
        metavar="FOLDER",
        type=data_file,
        help="Write the tables' values there, as workbooks and CSV.",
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


def sign_after_asking(path: Path, options: RequestOptions, reading: FileOptions) -> int:
    """Shows the tables of a request, signs them unless the signer declines, and returns the exit code."""
    from zkp_nb.ledger.keys import own_signer, required_signer
    from zkp_nb.progress import progress_bar
    from zkp_nb.signing.inspecting import inspect_request
    from zkp_nb.signing.signing import parse_statement, sign_request

    can_ask = sys.stdin.isatty() and sys.stdout.isatty()
    statement = options["statement"]
    if statement is not None:  # Both are refused before the signer reads the tables.
        parse_statement(statement)
        if can_ask and own_signer() is None:
            _offer_key()
        required_signer()
    elif options["yes"]:
        raise click.UsageError("A signature needs a statement of what you did. Add --statement TEXT.")
    if reading and not options["compare"]:
        raise click.UsageError(
            "Reading options are for your own file. Add --compare FILE, or leave them out."
        )
    inspected = inspect_request(path)
    chosen = inspected._chosen(options["table"])
    own_files = _own_files(options["compare"], [table.name for table in chosen])
    for line in inspected.lines():
        say(line)
    if folder := options["save"]:
        for table in chosen:
            for line in table._save_both(folder):
                say(line)
    is_equal = _compare(chosen, own_files, reading)
    if statement is None:
        say("Nothing was signed. --compare FILE compares with your own file, and --statement TEXT signs.")
        return 0 if is_equal else 1
    if options["yes"] and not is_equal:
        say(
            "Error: Nothing was signed, because the comparison gave no match. To sign anyway, leave it out.",
            err=True,
        )
        return 1
    if not (options["yes"] or can_ask):
        say("Error: Nothing was signed, because nobody can be asked here. Add --yes.", err=True)
        return 1
    names = ", ".join(table.name for table in chosen)
    question = f"Sign {names}?" if is_equal else f"The comparison gave no match. Sign {names} anyway?"
    if not (options["yes"] or click.confirm(question)):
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


def _offer_key() -> None:
    from zkp_nb.ledger.keys import key_path
    from zkp_nb.signing.author import default_author, ensure_key

    if click.confirm("You have no signing key. Make one now?", default=True):
        name = click.prompt("Your public name, such as your e-mail address", default=default_author())
        say(f"Your public key is {ensure_key(name)}")
        say(f"Keep {key_path()} secret, and back it up with `zkp key backup`.")


def _own_files(values: Sequence[str], tables: Sequence[str]) -> dict[str, Path]:
    """Returns the file of each table that `--compare` names."""
    files = {}
    for value in values:
        table = next((name for name in tables if value.startswith(f"{name}=")), None)
        file = Path(value if table is None else value.removeprefix(f"{table}=")).expanduser()
        table = table or (tables[0] if len(tables) == 1 else file.stem)
        if table not in tables or table in files:
            raise click.UsageError(
                f"Give one file for each table, as --compare NAME=FILE. The tables are: {', '.join(tables)}."
            )
        files[table] = file
    return files


def _compare(tables: Sequence[InspectedTable], files: Mapping[str, Path], reading: FileOptions) -> bool:
    """Prints the comparison of each table that has a file, and returns whether all of those match."""
    is_equal = True
    for table in tables:
        if table.name not in files:
            say(table._not_compared())
            continue
        comparison = table.compare(reading.file(files[table.name], [*files.values()]))
        verdict, *details = comparison.lines()
        say(verdict)
        for line in details:
            say(f"  {line}")
        is_equal &= comparison.matches
    return is_equal


def adopt_reply(path: Path, signer: str | None, project: Path | None) -> None:
    """`zkp adopt REPLY.signed`."""
    from zkp_nb.signing.adopting import adopt_signatures

    for line in adopt_signatures(path, signer=signer, project=project).lines():
        say(line)
