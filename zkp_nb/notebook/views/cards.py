"""Receipts, datasets, verdicts and the log as cards: one MIME bundle each.

A card has a status, a sentence, what this does not say, and, folded, rows of numbers. It ships as text (the sentence
and the status, nothing salted, so that a notebook run again compares equal), as HTML and, for what has a receipt, as
`application/vnd.zkp.receipt+json`, the receipt itself for whoever can check it.

The HTML has no script and no SVG, which untrusted notebooks drop; where they also drop the style sheet a
plain table stays. Colours come from the notebook's theme, else from the reader's own light or dark
preference. A status is told by its word and shape as well as by colour.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from html import escape
from importlib.resources import files
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.ledger.log import AnyEntry
from zkp_nb.ledger.records import AssertedEntry, DatasetEntry
from zkp_nb.notebook.views.words import (
    SHAPES,
    grade_of,
    grade_of_line,
    grade_of_verdict,
    grade_words,
    limits,
    origin_words,
    privacy_notes,
    seconds,
    type_words,
)
from zkp_nb.receipt import Dataset, Receipt, Timings
from zkp_nb.statements.naming import printable
from zkp_nb.verification.entries import assumes_types
from zkp_nb.verification.verdict import Verdict, shape_of

if TYPE_CHECKING:
    from zkp_nb.project import LogLine

RECEIPT_TYPE: Final = "application/vnd.zkp.receipt+json"
"""MIME type of a receipt document."""

MAX_COLUMNS: Final = 40
"""A card lists this many columns of a dataset, and says how many more there are."""

Bundle = dict[str, Any]


@cache
def _style() -> str:
    return " ".join((files(__package__) / "card.css").read_text("utf-8").split())


@dataclass(frozen=True)
class LogView:
    """The last entries of the log, to be shown."""

    lines: Sequence[LogLine]

    def __str__(self) -> str:
        if not self.lines:
            return "The log is empty."
        width = len(f"{max(line.index for line in self.lines):,}")
        return "\n".join(
            f"{line.index:>{width},}  {SHAPES[grade]} {line.sentence} [{grade_words(grade)}]"
            for line, grade in zip(self.lines, map(grade_of_line, self.lines), strict=True)
        )


def receipt_bundle(receipt: Receipt) -> Bundle:
    """A receipt's card."""
    html = card(
        sentence_head(grade_of(receipt), receipt.sentence),
        _notes(receipt),
        _disclosed(receipt),
        _folded(_facts("Receipt", receipt_facts(receipt))),
    )
    return {"text/plain": str(receipt), "text/html": html, RECEIPT_TYPE: json.loads(receipt.to_bytes())}


def receipt_facts(receipt: Receipt) -> list[tuple[str, str]]:
    """What a card says about a receipt: a label and a value in each row."""
    rows = [(record.name, shape_of(record)) for record in receipt.datasets]
    if receipt.proofs:
        number = len(receipt.proofs)
        rows.append(
            ("Proof", f"{len(receipt.proof):,} bytes" + (f" in {number} proofs" if number > 1 else ""))
        )
    return rows + _timing_rows(receipt.timings) + _log_rows(receipt)


def caveats(entry: AnyEntry, origin: str) -> list[str]:
    """What nobody should take a receipt for.

    Args:
        origin: of its setup; "" where it has none.
    """
    words = []
    if isinstance(entry, AssertedEntry):
        words = [f"Why no proof: {entry.reason}"]
    elif isinstance(entry, DatasetEntry):
        words = ["The table is fixed. Nothing is said about its content or its origin."]
    return [*words, f"Setup {origin_words(origin)}."] if origin else words


def dataset_bundle(dataset: Dataset) -> Bundle:
    """The card of a committed frame: its receipt's, with the columns."""
    record, receipt = dataset.record, dataset.receipt
    rows = [
        ("Rows", f"{record.n_rows:,}"),
        ("Columns", f"{len(record.columns):,}"),
        *_timing_rows(receipt.timings),
        *_log_rows(receipt),
        ("Dataset id", f"{record.id[:16]}…"),
    ]
    shown = record.columns[:MAX_COLUMNS]
    columns = [(column.name, type_words(column.type, column.nullable)) for column in shown]
    more = len(record.columns) - len(shown)
    if more:
        columns.append(("…", f"and {more:,} more"))
    html = card(
        sentence_head(receipt.status, receipt.sentence),
        _notes(receipt),
        warnings_html([dataset.omitted] if dataset.omitted else []),
        _disclosed(receipt),
        _folded(
            _facts("Commitment", rows)
            + grid("Columns, as everybody may see them", ("Column", "Type"), columns)
        ),
    )
    return {"text/plain": str(dataset), "text/html": html, RECEIPT_TYPE: json.loads(receipt.to_bytes())}


def verdict_bundle(verdict: Verdict) -> Bundle:
    """What a verifier says, check by check."""
    sentence = verdict.sentence if verdict.ok else printable(verdict.failure)
    checks = [(check.name, "✓ holds" if check.ok else "✗ fails", check.detail) for check in verdict.checks]
    html = card(
        sentence_head(grade_of_verdict(verdict), sentence),
        warnings_html(limits(verdict.weaknesses, verdict.assumptions) if verdict.ok else ()),
        grid("Checks", ("Check", "Result", "What was seen"), checks),
        *([grid("Tables", ("Name", "Id"), [*verdict.tables.items()])] if verdict.tables else []),
    )
    return {"text/plain": str(verdict), "text/html": html}


def log_bundle(view: LogView) -> Bundle:
    """The log as a table."""
    rows = [
        (f"{line.index:,}", line.when, f"{SHAPES[grade]} {grade_words(grade)}", line.sentence)
        for line, grade in zip(view.lines, map(grade_of_line, view.lines), strict=True)
    ]
    table = grid("Log, newest entries", ("Entry", "When", "Status", "What it says"), rows)
    html = card(f'<div class="zkp-log">{table}</div>')
    return {"text/plain": str(view), "text/html": html}


def _timing_rows(timings: Timings) -> list[tuple[str, str]]:
    named = (("Committed in", timings.commit), ("Proven in", timings.prove), ("Verified in", timings.verify))
    return [(label, seconds(value)) for label, value in named if value is not None]


def _log_rows(receipt: Receipt) -> list[tuple[str, str]]:
    return [
        ("Log entry", f"{receipt.index:,} of {receipt.ledger_id}"),
        ("Receipt", f"{len(receipt.to_bytes()):,} bytes"),
    ]


def card(*parts: str) -> str:
    """The frame of a card with its style sheet; `parts` are HTML."""
    return f'<div class="zkp-card"><style>{_style()}</style>{"".join(parts)}</div>'


def sentence_head(status: str, sentence: str) -> str:
    """A sentence after its status, as HTML."""
    shape = f'<span aria-hidden="true">{SHAPES[status]}</span>'
    badge = f'<span class="zkp-badge zkp-{status}">{shape} {grade_words(status)}</span>'
    return f"<p>{badge}<span>{_lines(sentence)}</span></p>"


def _lines(text: str) -> str:
    return "\n".join(map(as_html, text.split("\n")))


def as_html(text: str) -> str:
    """A line of text in which a stranger may have chosen names: control characters become escapes."""
    return escape(printable(text))


def warnings_html(lines: Sequence[str]) -> str:
    """Sentences that a reader must not miss."""
    return "".join(f'<p class="zkp-warning">{as_html(each)}</p>' for each in lines)


def _notes(receipt: Receipt) -> str:
    origin = "" if receipt.status == "asserted" else receipt.origin
    notes = caveats(receipt.file.entry, origin)
    quiet = "".join(f'<p class="zkp-quiet">{as_html(each)}</p>' for each in notes)
    assumptions = receipt.verify().assumptions if assumes_types(receipt.file) else ()
    return warnings_html(limits(receipt.weaknesses, assumptions) + privacy_notes(receipt.disclosed)) + quiet


def _disclosed(receipt: Receipt) -> str:
    rows = "".join(
        f'<tr><th scope="row">{label}</th><td class="zkp-lines">{_lines(text)}</td></tr>'
        for label, text in receipt.disclosed.rows()
        if label != "withheld"  # stands above, unfolded
    )
    return _folded(_table("Public", f"<tbody>{rows}</tbody>"), "What this receipt discloses")


def _folded(body: str, summary: str = "Details") -> str:
    return f"<details><summary>{summary}</summary>{body}</details>"


def _facts(caption: str, rows: Sequence[tuple[str, str]]) -> str:
    body = "".join(
        f'<tr><th scope="row">{as_html(label)}</th><td>{as_html(value)}</td></tr>' for label, value in rows
    )
    return _table(caption, f"<tbody>{body}</tbody>")


def grid(caption: str, heads: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """A table whose first column names its rows; everything is escaped."""
    head = "".join(f'<th scope="col">{escape(each)}</th>' for each in heads)
    body = ""
    for first, *others in rows:
        cells = "".join(f"<td>{as_html(each)}</td>" for each in others)
        body += f'<tr><th scope="row">{as_html(first)}</th>{cells}</tr>'
    return _table(caption, f"<thead><tr>{head}</tr></thead><tbody>{body}</tbody>")


def _table(caption: str, body: str) -> str:
    return f"<table><caption>{escape(caption)}</caption>{body}</table>"
