"""What `zkp handover` prints."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.cli.output import say, tell
from zkp_nb.cli.step_output import agreed_method_lines, filed_lines
from zkp_nb.verification.handovers import accepted_sentence, handover_sentence

if TYPE_CHECKING:
    from zkp_nb.parties.custody.files.findings import DataRefused
    from zkp_nb.parties.custody.handover import Handover
    from zkp_nb.parties.custody.preview import HandoverPreview
    from zkp_nb.parties.handover import HandoverFile

_MAX_BAD_ROWS: Final = 100
_MAX_NOTES: Final = 3


def print_refusal(refusal: DataRefused, *, details: bool) -> None:
    """Prints every problem with the values of its cells. They go to the terminal, and into no file."""
    for line in f"Error: {refusal.report(None if details else _MAX_BAD_ROWS)}".rstrip().split("\n"):
        say(line, err=True)


def print_preview(preview: HandoverPreview, *, details: bool) -> None:
    """Prints the method, its figures on the custodian's data, and the first notes."""
    for line in agreed_method_lines(preview.method, details=details, names_left_out=details):
        say(line)
    say("")
    say(preview._reading_sentence())
    for line in preview._figure_lines(is_complete=details):
        say(line)
    _print_first("Note", preview.notes, details=details)


def print_dry_run(preview: HandoverPreview, *, details: bool) -> None:
    """Prints all that `--dry-run` shows."""
    print_preview(preview, details=details)
    _print_first("Accepted", preview.accepted, details=details)
    say("Nothing was signed. To sign, run the same command without --dry-run.")


def print_handover(handover: HandoverFile, *, details: bool) -> None:
    """Prints what was signed for an agreement, and the next step."""
    assert handover.preview
    print_preview(handover.preview, details=details)
    if details or len(handover.statements) == 1:
        for statement in handover.statements:
            tell("✓", handover_sentence(statement, names_method=False))
    else:
        first, *others = handover.statements
        sentence = handover_sentence(first.model_copy(update={"accepted": ()}), names_method=False)
        also = f"You also handed over {listed(fence(statement.name) for statement in others)}."
        tell("✓", f"{sentence} {also} {accepted_sentence(handover.statements)}".rstrip())
    if details:
        _print_first("Accepted", handover.preview.accepted, details=True)
    if handover.recipients:
        say(f"Wrote {handover.path}, encrypted to {', '.join(handover.recipients)}.")
        say("The analyst can read the whole data files in it, with every column and sheet.")
    else:
        say(
            f"Wrote {handover.path}. It is CONFIDENTIAL: it holds the whole data files, with every column and sheet."
        )
        say(
            "It is not encrypted. To encrypt it, add --to KEY. The analyst gets that key from: zkp key encryption"
        )
    for line in filed_lines(handover.method):
        say(line)
    say(
        f"Send {handover.path.name} only to the analyst, who runs: zkp prove {shlex.quote(handover.path.name)}"
    )


def print_signed_tables(handovers: Sequence[Handover], file_name: str) -> None:
    """Prints what was signed without an agreement, and the next step."""
    for signed in handovers:
        assert signed.statement
        tell("✓", signed.dataset.receipt.sentence)
        say(f"  id          {signed.dataset.id}")
        say(f"  signed by   {signed.statement.key}")
        say(f"  statement   {handover_sentence(signed.statement)}")
    sent = (str(path) for signed in handovers for path in (signed.receipt, signed.opening))
    say(f"Send {listed([file_name, *sent])} to the analyst, who runs zkp adopt.")
    say("The opening is as confidential as the table. Give readers the id and your key.")
    for note in (note for signed in handovers for note in signed.notes):
        say(f"Note on {file_name}: {note}", err=True)


def _merge_by_file(sentences: Sequence[str]) -> list[str]:
    """Consecutive notes of the form "FILE: sentence" as one note that names the file once."""
    merged: list[str] = []
    for sentence in sentences:
        file, separator, text = sentence.partition(": ")
        if separator and merged and merged[-1].startswith(file + separator):
            merged[-1] += f" {text}"
        else:
            merged.append(sentence)
    return merged


def _print_first(heading: str, sentences: Sequence[str], *, details: bool) -> None:
    shown = sentences if details or len(sentences) <= _MAX_NOTES + 1 else sentences[:_MAX_NOTES]
    for sentence in shown if details else _merge_by_file(shown):
        say(f"{heading}: {sentence}", err=True)
    if len(shown) < len(sentences):
        say(f"Add --details for {count_of(len(sentences) - len(shown), 'more such line')}.", err=True)
