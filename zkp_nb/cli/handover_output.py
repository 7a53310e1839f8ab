"""What `zkp handover` prints."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.cli.output import say, tell
from zkp_nb.cli.step_output import agreed_method_lines, filed_lines
from zkp_nb.util.commands import shell_word
from zkp_nb.verification.handovers import accepted_sentence, handover_sentence

if TYPE_CHECKING:
    from zkp_nb.signing.files.findings import DataRefused
    from zkp_nb.stories.custody.decision import Decision
    from zkp_nb.stories.custody.driver import HandoverOutcome
    from zkp_nb.stories.custody.handover import Handover
    from zkp_nb.stories.custody.preview import HandoverPreview
    from zkp_nb.stories.handover import HandoverFile

_MAX_BAD_ROWS: Final = 100
_MAX_NOTES: Final = 3
_MAX_PLACES: Final = 2
_MAX_FINDINGS: Final = 12


def print_refusal(refusal: DataRefused, *, details: bool) -> None:
    """Prints every problem with the values of its cells. They go to the terminal, and into no file."""
    for line in f"Error: {refusal.report(None if details else _MAX_BAD_ROWS)}".rstrip().split("\n"):
        say(line, err=True)


@dataclass
class HandoverPrinter:
    """Prints one handover. Its review comes last, or just before the questions on it."""

    details: bool
    _has_asked: bool = False

    def print_before_questions(self, preview: HandoverPreview) -> None:
        """Prints the figures and the whole review, since an answer covers every finding."""
        self._print_figures(preview, preview._other_notes())
        say("")
        for line in preview._review_lines(places=None if self.details else _MAX_PLACES):
            say(line)
        self._has_asked = True

    def print_dry_run(self, preview: HandoverPreview) -> None:
        """Prints all that `--dry-run` shows."""
        self._print_figures(preview, preview._other_notes())
        _print_first("Accepted", preview.accepted, details=self.details)
        self._print_review(preview, is_signed=bool(preview._decision.standing))
        say("Nothing was signed. To sign, run the same command without --dry-run.")

    def print_handover(self, handover: HandoverFile) -> None:
        """Prints what was signed for an agreement, and the next step."""
        assert handover.preview
        self._print_figures(handover.preview, handover.preview._other_notes())
        _print_statements(handover, details=self.details)
        self._print_review(handover.preview, is_signed=True)

    def print_signed_file(self, outcome: HandoverOutcome, file_name: str) -> None:
        """Prints what was signed without an agreement, and the next step."""
        if preview := outcome.preview:
            # The other notes are printed with the signed tables.
            self._print_figures(preview, [])
        first = outcome.of_single_file()
        _print_signed_tables([first, *first.others], file_name)
        if preview:
            self._print_review(preview, is_signed=True)

    def _print_figures(self, preview: HandoverPreview, notes: Sequence[str]) -> None:
        if self._has_asked:
            return
        for line in agreed_method_lines(preview.method, details=self.details, names_left_out=self.details):
            say(line)
        say("")
        say(preview._reading_sentence())
        for line in preview._figure_lines(is_complete=self.details):
            say(line)
        _print_first("Note", notes, details=self.details)

    def _print_review(self, preview: HandoverPreview, *, is_signed: bool) -> None:
        if self._has_asked:
            return
        heading, *findings = preview._review_lines(places=None if self.details else _MAX_PLACES)
        shown = findings if self.details else findings[:_MAX_FINDINGS]
        for line in (heading, *shown):
            say(line)
        if len(shown) < len(findings):
            say(f"… and {count_of(len(findings) - len(shown), 'more finding')}. Add --details for all.")
        if advice := " ".join(_review_advice(preview._decision, is_signed=is_signed)):
            say(advice)


def _review_advice(decision: Decision, *, is_signed: bool) -> Iterator[str]:
    options = []
    if decision.open_findings:
        if decision.standing:
            yield f'Readers get the results with a "!"{_register_clause(decision)}.'
        else:
            yield 'Nothing is signed until each line with a "!" is accepted, or its result left out.'
    if decision.open_findings and (decision.unaccepted or not decision.standing):
        kinds = dict.fromkeys(f"--accept {finding.kind}" for finding in decision.open_findings)
        options.append(f"{' '.join(kinds)} to publish them")
    if optional := [
        finding.result for finding in decision.open_findings if finding.result in decision.optional
    ]:
        options.append(f"--leave-out {optional[0]} to leave a result out")
    if listing := [name for name, reason in decision.left_out.items() if reason == "single-people"]:
        options.append(f"--accept single-people:{listing[0]} to publish one that is left out")
    if options or decision.open_findings:
        options.append("--person COLUMN or --person none if the assumption is wrong")
        start = "To decide otherwise, sign again with --correction REASON, and add" if is_signed else "Add"
        yield f"{start} {listed(options, 'or')}."


def _register_clause(decision: Decision) -> str:
    if not decision.unaccepted:
        return ""
    return ", but the register serves them and their file only to readers with a token"


def _print_statements(handover: HandoverFile, *, details: bool) -> None:
    assert handover.preview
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
        f"Send {handover.path.name} only to the analyst, who runs: zkp prove {shell_word(handover.path.name)}"
    )


def _print_signed_tables(handovers: Sequence[Handover], file_name: str) -> None:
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
