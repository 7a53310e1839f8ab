"""What the commands that work on a project share."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from zkp_nb.cli.output import say, tell
from zkp_nb.views.words import SHAPES, grade_of, origin_words, seconds

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Receipt


def open_project(folder: Path) -> Project:
    from zkp_nb.proving.project import Project

    return Project.open(folder)


def table_name(file: Path | str) -> str:
    """A file's name without its suffixes: what its record calls the table."""
    from zkp_nb.table.recorded.names import commit_name

    return commit_name(file)


def print_receipt(receipt: Receipt) -> None:
    tell(SHAPES[grade_of(receipt)], str(receipt))
    for note in (*receipt.weaknesses, *receipt.disclosed.withheld, *receipt.disclosed.warnings):
        say(f"  {note}")
    for label, value in (
        ("committed", receipt.timings.commit),
        ("proven", receipt.timings.prove),
        ("verified", receipt.timings.verify),
    ):
        if value is not None:
            say(f"  {label:<12}in {seconds(value)}")
    if receipt.proofs:
        say(f"  proof       {len(receipt.proof):,} bytes")
    say(f"  log entry   {receipt.index:,} of {receipt.ledger_id}")
    if receipt.status != "asserted":
        say(f"  setup       {origin_words(receipt.origin)}")
