"""Renders receipts, datasets, verdicts and the log as cards, one MIME bundle each.

A card has a status, a headline with figures, caveats, and collapsed details. The bundle has plain text (the sentence
and the status, with nothing salted, so that a rerun gives the same output), HTML and, if there is a receipt, the
receipt itself as `application/vnd.zkp.receipt+json`.

The HTML has no script and no SVG, which untrusted notebooks drop; if they also drop the style sheet, a plain table
remains. Colours come from the notebook's theme, or else from the reader's light or dark preference. A status is shown
by a word and a shape as well as by colour.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from functools import cache
from importlib.resources import files
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, ProofEntry
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.receipt import Dataset, Receipt, Timings
from zkp_nb.util.text import printable
from zkp_nb.verification.entries import assumes_types
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.reservations import unconfirmed_line
from zkp_nb.verification.verdict import Verdict, output_ids, shape_of
from zkp_nb.views.card_trail import CardTrail, card_trail, trail_badge, unread_trail
from zkp_nb.views.markup import Content, Element, element, folded, minified, prose, table, to_html
from zkp_nb.views.published import receipt_summary
from zkp_nb.views.summary import Summary
from zkp_nb.views.trail_summary import SEND_THE_TRAIL, TrailSummary
from zkp_nb.views.words import (
    OWN_SETUP,
    SHAPES,
    SIGNERS_SETUP,
    badge_words,
    grade_of,
    grade_of_line,
    grade_of_verdict,
    grade_words,
    limits,
    origin_words,
    privacy_notes,
    seconds,
    shown_origin,
    type_words,
    withheld_notes,
)

if TYPE_CHECKING:
    from zkp_nb.formats.receipt import ReceiptFile
    from zkp_nb.proving.project import LogLine
    from zkp_nb.verification.disclosure.report import Disclosure

RECEIPT_TYPE: Final = "application/vnd.zkp.receipt+json"
"""MIME type of a receipt document."""

NOTES_TYPE: Final = "application/vnd.zkp.notes+json"
"""MIME type of the owner's notes beside a receipt, such as why a column is not proven. No receipt holds them."""

MAX_COLUMNS: Final = 40
"""A card lists this many columns of a dataset, and says how many more there are."""

Bundle = dict[str, Any]


@cache
def style() -> str:
    """Returns the style sheet of cards, without comments."""
    return minified((files(__package__) / "card.css").read_text("utf-8"))


@dataclass(frozen=True)
class LogView:
    """The last entries of the log, to be shown."""

    lines: Sequence[LogLine]

    def __str__(self) -> str:
        if not self.lines:
            return "The log is empty."
        width = len(f"{max(line.index for line in self.lines):,}")
        return "\n".join(
            f"{line.index:>{width},}  {SHAPES[grade]} {line.text} [{grade_words(grade)}]"
            for line, grade in zip(self.lines, map(grade_of_line, self.lines), strict=True)
        )


def receipt_bundle(receipt: Receipt) -> Bundle:
    """A receipt's card. In its own session, the card begins with the trail of its frame."""
    summary = receipt_summary(receipt.results, receipt.sentence, receipt.published, receipt.file)
    trail = _trail_of(receipt)
    grade, origin = grade_of(receipt), _origin_of(receipt, trail)
    statement: list[Content] = [warnings(receipt.notes.unproven), summary.body, warnings(_limits(receipt))]
    privacy = warnings(privacy_notes(receipt.disclosed, with_withheld=False))
    statement.append(warnings(withheld_notes(receipt.disclosed)))
    details = [_sentence(summary, receipt.sentence), table("Receipt", (), receipt_facts(receipt))]
    more = [_remarks(receipt, trail), _disclosed(receipt)]
    if not trail.grade:
        html = card(
            head(grade, origin, summary.headline), statement, privacy, more, folded("Details", details)
        )
    elif trail.has_facts:
        html = _trail_card(trail, privacy, [more, details], summary.headline, statement)
    else:
        step = head(grade, origin, summary.headline, "Last step: ")
        html = _trail_card(trail, privacy, [step, statement, more, details])
    text = "\n".join([str(receipt), *trail.plain_lines])
    return {"text/plain": text, "text/html": html, **_documents(receipt, trail)}


def _documents(receipt: Receipt, trail: CardTrail) -> Bundle:
    """What the JupyterLab extension draws its card from."""
    notes = [*map(printable, (*receipt.notes.unproven, *receipt.notes.withheld))]
    additions: Bundle = {"notes": notes} if notes else {}
    if server := _server_of(receipt):
        additions["server"] = server
    if trail != CardTrail():
        additions["trail"] = asdict(trail)
    return {RECEIPT_TYPE: json.loads(receipt.to_bytes())} | ({NOTES_TYPE: additions} if additions else {})


def _trail_of(receipt: Receipt) -> CardTrail:
    """Empty for a reader, who has no session with this receipt's ledger."""
    session = sys.modules.get("zkp_nb.notebook.session")
    try:
        summary: TrailSummary | None = session.trail_of(receipt) if session else None
    except ZkpError as error:
        return unread_trail(receipt, error)
    return card_trail(receipt, summary) if summary else CardTrail()


def _trail_card(
    trail: CardTrail, notes: Content, details: Content, claim: Content = None, figures: Content = None
) -> str:
    """A card that leads with a frame's trail, or with a claim about it, as in extension/src/trail.ts."""
    shape, label, tone = trail_badge(trail.grade, is_draft=trail.is_draft, is_outdated=trail.is_outdated)
    mark = _badge(tone if trail.is_outdated else trail.grade, shape, label, tone)
    sentence = prose(trail.sentence)
    return card(
        element("p", mark, " ", claim or sentence, class_="zkp-line"),
        [figures, element("p", sentence)] if claim else None,
        warnings([*filter(None, [trail.problem, trail.reservation])]),
        quiet([trail.trust]) if trail.trust else None,
        notes,
        element("p", prose(_next_call(trail)), class_="zkp-quiet zkp-next") if _next_call(trail) else None,
        folded("Details", [element("p", prose(line)) for line in trail.details], details),
    )


def _next_call(trail: CardTrail) -> str:
    """Stands for the buttons, which only the extension has."""
    if trail.problem:
        return ""
    if trail.unsigned:
        return "Next: `zkp.request_signature(SOURCE)`"
    return "Next: `zkp.deliver(FOLDER, NAME=frame)`" if trail.frames else ""


def _server_of(receipt: Receipt) -> str:
    """The address of this session's server, if the receipt is logged there. A reader may have no session."""
    session = sys.modules.get("zkp_nb.notebook.session")
    url: str = session.server_url() if session else ""
    return url if session and url and session.project().ledger_id == receipt.ledger_id else ""


def card_origin(file: ReceiptFile, origin: str) -> str:
    """The origin of a receipt's setup, or `OWN_SETUP` if it is this user's development setup."""
    return shown_origin(origin, {record.srs_id for record in file.records().values()})


def _origin_of(receipt: Receipt, trail: CardTrail) -> str:
    return SIGNERS_SETUP if trail.is_under_signers_setup else card_origin(receipt.file, receipt.origin)


def receipt_facts(receipt: Receipt) -> list[tuple[str, str]]:
    """What a card says about a receipt: a label and a value in each row."""
    rows = [(record.name, shape_of(record)) for record in receipt.file.shown_records()]
    if receipt.proofs:
        number = len(receipt.proofs)
        rows.append(
            ("Proof", f"{len(receipt.proof):,} bytes" + (f" in {number} proofs" if number > 1 else ""))
        )
    return rows + _timing_rows(receipt.timings) + _log_rows(receipt)


def caveats(entry: AnyEntry, origin: str) -> list[str]:
    """The caveats of a receipt: what it does not prove, and the setup that it relies on.

    Args:
        origin: the origin of its setup; "" if it has none.
    """
    words = []
    if isinstance(entry, AssertedEntry):
        words = why_no_proof(entry.reason)
    elif isinstance(entry, DatasetEntry):
        words = ["This receipt only fixes the table. It says nothing about its content or its origin."]
    if origin == OWN_SETUP:
        if isinstance(entry, ProofEntry):
            words.append(
                "A draft uses a development setup: its maker could forge proofs, so it convinces nobody else."
            )
    elif origin:
        words = [*words, f"Setup {origin_words(origin)}."]
    return words


def next_steps(file: ReceiptFile, origin: str) -> list[str]:
    """What to do with a receipt in a notebook, given its `card_origin`."""
    if isinstance(file.entry, DatasetEntry):
        return ["Next: derive a frame from it, and call `.zkp.prove()` on that frame."]
    if not isinstance(file.entry, ProofEntry):
        return []
    sending = "send the saved receipt, which a reader checks with `zkp verify FILE`."
    if not file.values_by_table() and output_ids(file.entry):
        sending = SEND_THE_TRAIL
    if origin == OWN_SETUP:
        return [f"Next: run `zkp setup public`, restart and run this again. Then {sending}"]
    if origin == "dev":
        return ["Next: ask whoever runs the prover to use `zkp setup public`, and have it proven again."]
    return [f"Next: {sending}"]


def dataset_bundle(dataset: Dataset) -> Bundle:
    """The card of a committed frame: its receipt's, with the columns."""
    record, receipt = dataset.record, dataset.receipt
    rows = [
        ("Rows", "at most " * record.is_padded + f"{record.n_rows:,}"),
        ("Columns", f"{len(record.data_columns):,}"),
        *_timing_rows(receipt.timings),
        *_log_rows(receipt),
        ("Dataset id", f"{record.id[:16]}…"),
    ]
    shown = record.data_columns[:MAX_COLUMNS]
    columns = [(column.name, type_words(column.type, column.nullable)) for column in shown]
    more = len(record.data_columns) - len(shown)
    if more:
        columns.append(("…", f"and {more:,} more"))
    trail = _trail_of(receipt)
    step = head(receipt.status, receipt.origin, prose(receipt.sentence))
    notes = warnings([*privacy_notes(receipt.disclosed), *filter(None, [dataset.omitted])])
    remarks = [warnings(_limits(receipt)), _remarks(receipt, trail), _disclosed(receipt)]
    details = [
        table("Commitment", (), rows),
        table("Columns, as everybody may see them", ("Column", "Type"), columns),
    ]
    if trail.grade:
        html = _trail_card(trail, notes, [step, remarks, details])
    else:
        html = card(step, notes, remarks, folded("Details", details))
    return {"text/plain": str(dataset), "text/html": html, **_documents(receipt, trail)}


def verdict_bundle(verdict: Verdict) -> Bundle:
    """A verdict's card, with each check."""
    sentence = verdict.sentence if verdict.valid else printable(verdict.failure)
    summary = receipt_summary(verdict.results, sentence, verdict.published)
    checks = [(each.name, "✓ holds" if each.ok else "✗ fails", prose(each.detail)) for each in verdict.checks]
    details = [
        _sentence(summary, sentence),
        table("Checks", ("Check", "Result", "What was seen"), checks),
        table("Tables", ("Name", "Id"), verdict.tables.items()) if verdict.tables else None,
    ]
    asked = [each.detail for each in verdict.checks if each.name in ("table", "query", "pin")]
    setup = [f"Setup {origin_words(verdict.origin)}."] if verdict.origin else []
    html = card(
        head(grade_of_verdict(verdict), verdict.origin, summary.headline),
        summary.body,
        [
            warnings(
                [
                    *limits(verdict.weaknesses, verdict.assumptions),
                    *map(unconfirmed_line, verdict.reservations),
                ]
            ),
            quiet(why_no_proof(verdict.reason) + asked + setup),
        ]
        if verdict.valid
        else (),
        folded("Details", details) if verdict.valid else details,
    )
    return {"text/plain": str(verdict), "text/html": html}


def log_bundle(view: LogView) -> Bundle:
    """The log as a table."""
    rows = [
        (f"{line.index:,}", line.when, f"{SHAPES[grade]} {grade_words(grade)}", prose(line.text))
        for line, grade in zip(view.lines, map(grade_of_line, view.lines), strict=True)
    ]
    html = card(table("Log, newest entries", ("Entry", "When", "Status", "What it says"), rows, "zkp-log"))
    return {"text/plain": str(view), "text/html": html}


def _timing_rows(timings: Timings) -> list[tuple[str, str]]:
    named = (("Committed in", timings.commit), ("Proven in", timings.prove), ("Verified in", timings.verify))
    return [(label, seconds(value)) for label, value in named if value is not None]


def _log_rows(receipt: Receipt) -> list[tuple[str, str]]:
    return [
        ("Log entry", f"{receipt.index:,} of {receipt.ledger_id}"),
        ("Receipt", f"{len(receipt.to_bytes()):,} bytes"),
    ]


def card(*content: Content) -> str:
    """Returns the HTML of a card, with its style sheet."""
    return f'<div class="zkp-card"><style>{style()}</style>{to_html(content)}</div>'


def badge(grade: str, origin: str) -> Element:
    """Returns a receipt's status as a shape, words and a colour. `origin` is that of its setup."""
    return _badge(grade, SHAPES[grade], *badge_words(grade, origin))


def _badge(grade: str, shape: str, label: str, tone: str) -> Element:
    classes = " ".join(f"zkp-{each}" for each in dict.fromkeys(("badge", grade, tone)))
    return element("span", element("span", shape, aria_hidden="true"), f" {label}", class_=classes)


def head(grade: str, origin: str, headline: Content, lead: str = "") -> Element:
    """Returns a headline after its badge."""
    return element("p", lead, badge(grade, origin), " ", headline, class_="zkp-line")


def warnings(lines: Sequence[str]) -> list[Element]:
    """Returns sentences that a reader must not miss."""
    return [element("p", prose(printable(each)), class_="zkp-warning") for each in lines]


def quiet(lines: Sequence[str]) -> list[Element]:
    """Returns sentences in small print."""
    return [element("p", prose(printable(each)), class_="zkp-quiet") for each in lines]


def _sentence(summary: Summary, sentence: str) -> Element | None:
    return None if summary.complete else element("p", prose(sentence), class_="zkp-sentence")


def _limits(receipt: Receipt) -> list[str]:
    return limits(receipt.weaknesses, receipt.verify().assumptions if assumes_types(receipt.file) else ())


def _remarks(receipt: Receipt, trail: CardTrail) -> list[Element]:
    origin = "" if receipt.status == "asserted" else _origin_of(receipt, trail)
    remarks = caveats(receipt.file.entry, origin) + ([] if trail.grade else next_steps(receipt.file, origin))
    if server := _server_of(receipt):
        remarks.append(f"Logged on {server}")
    return quiet(remarks)


def disclosed_rows(disclosed: Disclosure) -> list[tuple[str, Content]]:
    """Returns what is public, as rows of a table. What was withheld is not among them."""
    return [
        (label, element("span", text if label == "code" else prose(text), class_="zkp-lines"))
        for label, text in disclosed.rows()
        if label != "withheld"
    ]


def _disclosed(receipt: Receipt) -> Element:
    return folded("What this receipt discloses", table("Public", (), disclosed_rows(receipt.disclosed)))
