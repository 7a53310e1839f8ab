"""The lines that `zkp agree`, `zkp prove` and `zkp check` print.

By default they are the figures, the verdict and the next step. `--details` adds what passed or is routine, so a
failure, an exception or a limit of trust must never depend on it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, rows_text
from zkp_nb.util.commands import shell_word
from zkp_nb.util.reasons import as_reason
from zkp_nb.verification.auditing.conclusions import is_draft, is_publication, outcomes, risks
from zkp_nb.verification.auditing.datasets import dataset_sentence
from zkp_nb.verification.auditing.findings import _bullet_lines
from zkp_nb.verification.disclosure.plain_list import disclosure_of, full_sections, summary_items
from zkp_nb.verification.editions.words import change_sentences, reason_sentences
from zkp_nb.verification.handovers import handover_sentence
from zkp_nb.verification.shown_text import PROVEN, notebook_lines
from zkp_nb.verification.standard.description import CAVEAT, CUSTOM
from zkp_nb.verification.standard.recognition import recognise
from zkp_nb.verification.standard.summary import sign_of_gaps
from zkp_nb.views.words import made_with_lines

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.stories.agreement import Agreement
    from zkp_nb.stories.result import ResultFile
    from zkp_nb.verification.auditing import Audit
    from zkp_nb.verification.disclosure.report import Disclosure
    from zkp_nb.verification.published import PublishedTable

_FORMULA: Final = re.compile(r"\s*(=.|[-+@].*[(|!])", re.DOTALL)
"""A sign alone, as in a negative number, calls nothing."""

_MAX_STEP_LINES: Final = 80
_TABLE_VERDICTS: Final = {
    "confirmed": "✓ {} is confirmed:",
    "unconfirmed": "? {} (not confirmed):",
    "failed": "✗ {} (the audit failed, so do not rely on it):",
}


def agree_lines(agreement: Agreement, *, details: bool, quiet: bool) -> Iterator[str]:
    """Yields the method to approve, the notes on it, and who gets what next."""
    file = _argument(agreement.path)
    if details or not quiet:
        yield from agreed_method_lines(
            agreement.method,
            details=details,
            names_left_out=not agreement._notes_list_left_out,
            shortens=not details,
        )
        if not details:
            yield f"To read every step, with the rules for rounding and empty cells, run: zkp method show {file}"
        yield ""
    yield from agreement.notes if details else _merge_comparisons(agreement.notes)
    yield f"Wrote {agreement.path}, for tables of up to {agreement.rows:,} rows."
    yield from filed_lines(agreement.method)
    yield f"Send it to each custodian, who runs: zkp handover FILE --method {_argument(agreement.path.name)}"
    yield f"Give readers the agreement id: {agreement.id}"


def agreed_method_lines(
    method: Method, *, details: bool, names_left_out: bool, shortens: bool = False
) -> Iterator[str]:
    """Yields a method for those who approve or sign for it, perhaps with the results that it leaves out.

    Args:
        shortens: steps that would fill several screens are only counted.
    """
    from zkp_nb.formats.methods.explanation import outline, shown_results  # A check needs none of it.

    standard = recognise(method)
    yield from outline.header_lines(method)
    if standard and not details:
        keys = dict.fromkeys(key for source in method.sources.values() for key in source.signed_by)
        yield f"The data must be signed by {' or '.join(keys)}"
        yield from ("", *standard.summary(), "", *standard.lines())
        return
    omitted = set() if details else {outline.CONVENTIONS_HEADING, outline.NUMBERS_HEADING}
    if not names_left_out:
        omitted |= shown_results.LEFT_OUT_HEADINGS
    has_labels = False
    sections = [*outline.sections_of(method)]
    steps = [
        section
        for section in sections
        if section.is_shared or section.is_output or section.heading == shown_results.SHOWN_HEADING
    ]
    step_lines = sum(1 for section in steps for _ in section.lines())
    if is_shortened := shortens and step_lines > _MAX_STEP_LINES:
        omitted |= {section.heading for section in steps}
    for section in sections:
        if section.heading not in omitted:
            has_labels |= any(sentence.text.startswith("[") for sentence in section.sentences)
            yield from ("", *section.lines())
        elif section.heading == outline.NUMBERS_HEADING:
            # Unlike the general rules, these depend on the method.
            yield from (text for text, _ in section.sentences if as_reason(text).code == "inexact")
    yield ""
    if is_shortened:
        yield (
            f"The steps of its {count_of(len(method.outputs), 'output')} take {step_lines:,} lines, which --details "
            "prints. They are what you approve, so read them before you send the agreement."
        )
    if has_labels and not details:
        yield "A name in [brackets] is only a label that the author chose: go by its definition."
    yield from standard.lines() if standard else [CUSTOM]


def _merge_comparisons(notes: Sequence[str]) -> list[str]:
    """The notes, with one line for all the outputs that agree with the script."""
    counts = [int(note.subject) for note in map(as_reason, notes) if note.code == "compared-output"]
    if len(counts) < 2:
        return [*notes]
    summary = (
        f"Each of {len(counts)} outputs agrees with the script on the dummy data and on at least "
        f"{count_of(min(counts), 'generated table')}."
    )
    return [summary, *(note for note in notes if as_reason(note).code != "compared-output")]


def filed_lines(method: Method) -> Iterator[str]:
    """Yields the agreement's page in the register, if it has one."""
    if method.ledger:
        yield f"Filed in the register: {method.page}"


def proven_lines(result: ResultFile) -> Iterator[str]:
    """Yields the data that were used, and the figures."""
    for statement in result.statements:
        yield f"✓ {handover_sentence(statement, names_method=False)}"
    if result._shown:
        yield from notebook_lines(result._shown, PROVEN)
        return
    for name, table in result.tables.items():
        yield from _table_lines(f"✓ {fence(name)} is proven:", table)


def disclosure_lines(disclosure: Disclosure, *, details: bool) -> Iterator[str]:
    """Yields what a result makes public."""
    if not details:
        yield "Readers get the above and the method. They also learn this, which zkp check --details lists in full:"
        yield from (f"  - {item}" for item in summary_items(disclosure))
        return
    yield "Whoever has the result learns the following."
    for heading, sentences in full_sections(disclosure).items():
        yield f"  {heading}:"
        yield from (f"    - {sentence}" for sentence in sentences)


def sending_lines(result: ResultFile) -> Iterator[str]:
    """Yields where the result is, and what its readers do."""
    yield f"Wrote {result.path}{f' and its page {result._page}' if result._page else ''}."
    yield from filed_lines(result.method)
    option = " --notebook confirmed.ipynb" if result.method.notebook else ""
    yield (
        "Send it to readers. They get the agreement id from whoever approved the method, and run: "
        f"zkp check {_argument(result.path.name)} --method AGREEMENT_ID{option}"
    )


def check_lines(audit: Audit, *, details: bool) -> Iterator[str]:
    """Yields all that comes before the verdict."""
    yield from _formula_warning(audit)
    # Without a method, the steps and the checks are the only account of what was proven.
    if audit.method is None or details:
        yield from audit.lines()
        if audit.method and audit.status != "failed":
            yield from made_with_lines(audit.trace)
            yield from disclosure_lines(disclosure_of(audit.trace), details=True)
            yield from _edition_lines(audit)
        return
    yield from _figure_lines(audit)
    if audit.status != "failed":
        yield from _basis_lines(audit, audit.method)
        yield from _edition_lines(audit)
    for finding in audit.findings:
        if finding.rule == "ledger" and audit.summary.startswith(finding.detail):
            continue  # The verdict follows in the same words.
        if not finding.ok or finding.waived or finding.rule == "unchecked":
            yield str(finding)
            yield from _bullet_lines(finding.steps, "step")


def _formula_warning(audit: Audit) -> Iterator[str]:
    """A result's files must hold the proven text, so a cell that starts a formula cannot be escaped there."""
    names = [
        fence(audit.trace.names[table.id])
        for table in audit.trace.published.values()
        if any(_FORMULA.match(text or "") for row in (table.columns, *table.values) for text in row)
    ]
    if names:
        yield (
            f"Warning: a spreadsheet program could run text in {listed(first_few(names, 3))} as a formula. "
            "If you open a CSV file of this result, import its columns as text."
        )


def _figure_lines(audit: Audit) -> Iterator[str]:
    if audit._shown:
        yield from notebook_lines(audit._shown, audit._mark)
        return
    heading = (
        "{} (draft):"
        if audit.checks_status == "confirmed" and is_draft(audit)
        else _TABLE_VERDICTS[audit.status]
    )
    for table in audit._shown_tables.values():
        name = fence(audit._shown_names[table.id])
        yield from _table_lines(heading.format(name), table)


def _basis_lines(audit: Audit, method: Method) -> Iterator[str]:
    """Yields which data and which method gave the figures, and what no proof can show about them."""
    by_author = is_publication(method)
    for source in audit.trace.sources:
        statement = audit.handovers.get(source.id)
        handover = (
            f" {handover_sentence(statement, names_method=False, by_author=by_author)}" if statement else ""
        )
        yield f"Data:   {fence(source.name)} has {rows_text(source.record)}.{handover}"
        if sentence := dataset_sentence(audit, source.id):
            yield f"        {sentence}"
    if standard := audit.standard:
        settings = (f"{name} ({value})" for name, value, _ in standard.rows())
        yield f"Method: {fence(method.name)}. {standard.headline} {sign_of_gaps(standard.settings)}".rstrip()
        yield f"        Its settings are {listed(settings)}."
        yield from (f"        ! {warning}" for warning in standard.warnings())
        yield f"        {CAVEAT}"
    else:
        yield f"Method: {fence(method.name)}. {CUSTOM}"
    whose = "the author's" if by_author else "their custodian's"
    if audit._signed.signed_results:
        whose = "their signer's"
    yield f"Trust:  The proofs cover the calculation. That the data are true and complete is {whose} word."
    yield from (f"        {limit}" for limit in _limits_of_trust(audit))


def _edition_lines(audit: Audit) -> Iterator[str]:
    if audit.method and audit.method.replaces:
        yield f"What changed in edition {len(audit.method.replaces) + 1}:"
        sentences = (*change_sentences(audit.method, audit.changes), *reason_sentences(audit.method))
        yield from (f"        {sentence}" for sentence in sentences)


def _limits_of_trust(audit: Audit) -> Iterator[str]:
    for finding in audit.findings:
        # The verdict says who made the setup if that is a known signer.
        if finding.rule == "setup" and finding.ok and not (finding.waived or audit._signed.setup_maker):
            yield as_reason(finding.detail).summary
    # The findings cover the setup, the method and the files. Who sent a result does not affect its figures.
    for risk in risks(audit) if audit.checks_status == "confirmed" else audit.custody_risks:
        if risk.is_open and risk.topic not in ("Setup", "Method", "Files", "Sender"):
            yield risk.sentence
    for outcome in outcomes(audit.trace):
        if outcome.caveat:
            yield f"{fence(outcome.table.name)}: {outcome.caveat}"
    if any(".htm" in receipt.name.lower() for receipt in audit.trace.receipts):
        yield "The wording and layout of a report are not proven, so rely on the figures above."


def next_step_after_check(audit: Audit, *, details: bool, has_report: bool) -> str:
    """What the reader can do now, or "". The verdict on an unconfirmed result has its own next steps."""
    if {finding.rule for finding in audit.failures} == {"required"}:
        return "Next: the result lacks what --require asks for. Show the sender the lines marked ✗."
    if audit.status == "failed":
        return (
            "Next: do not use these figures. Check that you gave the right agreement, "
            "then show the sender the lines marked ✗."
        )
    if (
        audit.checks_status == "confirmed"
        and audit._signed.unknown_signers
        and not audit._signed.signed_results
    ):
        claimed = (
            f" The author names {listed(domains)}." if (domains := audit._signed.claimed_domains) else ""
        )
        return f"Next: if you trust the signer, add --signer with their web domain or their key.{claimed}"
    options = []
    if not has_report:
        options.append("--report report.html for a page to share")
    if not details:
        options.append("--details for every check and all that the result makes public")
    return f"Next: add {', or '.join(options)}." if options and audit.status == "confirmed" else ""


def _table_lines(caption: str, table: PublishedTable) -> Iterator[str]:
    yield caption
    yield from (f"    {line}" for line in table.lines())


def _argument(path: str | Path) -> str:
    return shell_word(Path(path).as_posix())
