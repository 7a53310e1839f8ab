"""Options and terminal output shared by the commands."""

from __future__ import annotations

import codecs
import io
import sys
from pathlib import Path
from typing import Final, TextIO

import click

from zkp_nb.util.text import printable

_PLAIN: Final = {"✓": "+", "✗": "x", "●": "o", "…": "...", "–": "-", "«": "<<", "»": ">>"}

data_file = click.Path(path_type=Path)
project_option = click.option(
    "--project",
    "folder",
    envvar="ZKP_NB_PROJECT",
    type=data_file,
    default=Path(".zkp"),
    show_default=True,
    help="Folder with the vault and the ledger.",
)
largest_rows_option = click.option(
    "--rows",
    type=click.IntRange(min=1),
    default=1_000_000,
    show_default=True,
    help="Rows of the largest table to support.",
)
quiet_option = click.option("-q", "--quiet", is_flag=True, help="Show no progress bar.")
details_option = click.option("--details", is_flag=True, help="Print everything, instead of a summary.")


def say(line: str, *, err: bool = False) -> None:
    """Prints one line. A stranger may have chosen the names in it: what is no printable sign becomes an escape."""
    click.echo(printable(line), err=err)


def tell(about: str, said: str) -> None:
    """Prints a sentence about something, and those that follow it on lines of their own, which are indented: none can
    pass for the beginning of another one.
    """
    first, *others = said.split("\n")
    say(f"{about} {first}")
    for each in others:
        say(f"    {each}")


def has_terminal() -> bool:
    """Whether a person could answer a question."""
    return sys.stdin.isatty() and sys.stdout.isatty()


def allow_any_encoding(stream: TextIO) -> None:
    """Lets a stream take every sign. Windows gives files and pipes an old code page, which lacks many."""
    codecs.register_error("zkp-plain", _plain)
    if isinstance(stream, io.TextIOWrapper):
        stream.reconfigure(errors="zkp-plain")


def _plain(error: UnicodeError) -> tuple[str, int]:
    if not isinstance(error, UnicodeEncodeError):
        raise error
    lost = error.object[error.start : error.end]
    # A question mark would make different labels alike, and it marks a result that is not confirmed.
    return "".join(_PLAIN.get(sign, f"<U+{ord(sign):04X}>") for sign in lost), error.end
