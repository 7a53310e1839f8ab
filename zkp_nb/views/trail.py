"""Draws a frame's trail: as the report that its author sends, and as the verdict that a reader gets."""

from __future__ import annotations

import base64
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed, rows_text
from zkp_nb.formats.embedded import with_checksum
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.trails import DATA_SUFFIX
from zkp_nb.util.version import package_version
from zkp_nb.verification.auditing.signed_data import DatasetSignature
from zkp_nb.verification.auditing.verdicts import Medium, Words
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.provenance import Table
from zkp_nb.verification.trails.course import step_title
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.views import report
from zkp_nb.views.cards import Bundle, card, quiet, warnings
from zkp_nb.views.frontpage import next_steps, reservations_view, words_banner
from zkp_nb.views.markup import Content, bullets, element, folded, prose, table, to_html
from zkp_nb.views.published import all_values, key_line
from zkp_nb.views.signatures import signatures_view

_ALL_CLAIMS: Final = "This is all that the receipts state. A verdict covers only the steps and figures above."
_SEALED: Final = "The author has sealed the trail."
_SEALED_IN_TURN: Final = "These authors have each sealed a stretch of the trail, in this order."


class ReportParts(NamedTuple):
    """The report of a trail. All but the title are HTML.

    Attributes:
        sections: they hold its receipts and its seals.
    """

    title: str
    heading: str
    banner: str
    sections: str


def trail_report(audit: TrailAudit, *, is_readers: bool = False) -> bytes:
    """Returns the report of a trail as an HTML file without scripts. `is_readers` is that of `report_parts`."""
    parts = report_parts(audit, is_readers=is_readers)
    html = report.standalone_page(parts.title, parts.heading + parts.banner + parts.sections)
    return with_checksum(html.encode())


def report_parts(audit: TrailAudit, *, is_readers: bool = False) -> ReportParts:
    """Returns the report of a trail.

    Args:
        is_readers: a reader writes it, with their verdict in place of the author's claim.
    """
    audit = report.for_others(audit)
    trace = audit.trace
    last = audit.chain.last
    names = [file.name for file in last.files] or [
        split_version(trace.names.get(last.frames[0], "a frame"))[0]
    ]
    title = f"The trail of {listed(first_few([*map(without_ticks, names)], 4))}"
    written = f"Written on {datetime.now(UTC):%Y-%m-%d at %H:%M} UTC by zkp-nb {package_version()}"
    claim = Words("unconfirmed", "…", f"Not yet checked. The author says: {audit.claim}")
    banner = words_banner("unconfirmed", claim)
    signatures = [
        signature._replace(domain=signature.statement.domain) for signature in audit._signed.signatures
    ]
    if is_readers:  # Under their verdict, a name that the author has put in would pass for checked.
        signatures = [signature for signature in audit._signed.signatures if signature.counts]
        banner = words_banner(audit.status, audit._words("report"), is_open=True)
    heading = to_html(element("h1", title), quiet([written]))
    manifests = [
        element("span", data_trail=base64.b64encode(stretch.canonical()).decode())
        for stretch in reversed(audit.chain.stretches)
    ]
    sections = {
        "Lineage": report._picture(trace, _signers(signatures))[0],
        "Steps": to_html(_steps(audit)),
        "Figures": to_html(_figures(audit, has_marks=False)),
        "Signatures": to_html(_statements(audit, signatures)),
        "Check it yourself": to_html(_how_to_check(audit)),
        "What is disclosed": to_html(report._disclosed(trace)),
        "Claims and results": to_html(quiet([_ALL_CLAIMS]), report.claims_and_results(trace)),
        "Who and when": to_html(report._who_and_when(audit)),
        "Receipts": to_html(report._receipts(trace), manifests),
    }
    return ReportParts(title, heading, to_html(banner), report._sections(sections))


def trail_view(audit: TrailAudit, medium: Medium = "page", *, can_ask: bool = False) -> Content:
    """Returns the verdict on a trail, with its steps. The checks are folded."""
    # The notes say how the files load, and how they belong together.
    is_open = audit.status != "confirmed" or bool(audit.files or audit.chain.last.files)
    advice: Content = None
    if audit.status == "unconfirmed":
        advice = [
            next_steps(audit.unconfirmed, medium),
            reservations_view(audit.reservations, medium, is_trail=True),
        ]
    course: Content = None
    if audit.status != "failed":
        figures = _figures(audit, has_marks=True)
        course = [
            element("h3", "The steps"),
            _steps(audit),
            [element("h3", "The figures"), figures] if figures else None,
        ]
    return [
        element("h3", "The trail", class_="zkp-trail"),
        words_banner(audit.status, audit._words(medium), advice, is_open=is_open),
        warnings([senders_copy_warning(audit)] if medium == "sent-page" else []),
        signatures_view(audit, can_ask=can_ask),
        course,
        folded("Checks", report.checks_table(audit)),
    ]


def _signers(signatures: Sequence[DatasetSignature]) -> dict[str, list[str]]:
    """The domain or the name of each signer, by the id of the source."""
    signers: dict[str, list[str]] = {}
    for signature in signatures:
        signers.setdefault(signature.statement.dataset, []).append(signature.signer)
    return signers


def trail_bundle(audit: TrailAudit) -> Bundle:
    """Returns the card of a checked trail."""
    return {"text/plain": str(audit), "text/html": card(trail_view(audit, "card"))}


def _steps(audit: TrailAudit) -> Content:
    if audit.course is None:
        return None
    tables = (*audit.course.tables, *audit.course.compared)
    rows = [(prose(fence(made.name)), rows_text(made.record), _step(made)) for made in tables]
    for file in audit.chain.last.files:
        delivered = f"The delivered file of {fence(audit.trace.names[file.dataset])}."
        size = rows_text(audit.trace.records[file.dataset])
        rows.append((prose(fence(file.name + DATA_SUFFIX)), size, prose(delivered)))
    return table("", ("Table", "Size", "What was done"), rows, "zkp-ruled zkp-trail-steps")


def _step(made: Table) -> Content:
    if not made.steps:
        return "A model, whose training is not proven." if made.model else "A source."
    caveats = [text for step in made.steps for text in (step.doubt, step.weakness) if text]
    actions = [action for step in made.steps for action in step.actions]
    in_full = None
    if any("…" in action for action in actions):
        in_full = folded("In full", bullets([step.sentence for step in made.steps]))
    return [element("b", step_title(made)), bullets(actions), in_full, warnings(caveats)]


def _figures(audit: TrailAudit, *, has_marks: bool) -> list[Content]:
    """A report has no ticks, since its reader has checked nothing. It still marks the author's numbers."""
    figures: list[Content] = []
    for figure in audit.course.figures if audit.course else ():
        mark = (
            audit._mark_of(figure) if has_marks else "◐ With the author's numbers" if figure.is_typed else ""
        )
        figures.append(element("p", element("b", f"{mark}: ") if mark else None, prose(figure.sentence)))
        figures.append(all_values(figure.values) if figure.values else None)
    return figures


def _statements(audit: TrailAudit, signatures: Sequence[DatasetSignature]) -> Content:
    if not signatures:
        return None
    authors = audit.chain.authors
    return [
        [
            element("p", prose(signature.sentence), key_line(signature.statement.key))
            for signature in signatures
        ],
        element("p", _SEALED if len(authors) == 1 else _SEALED_IN_TURN, [*map(key_line, authors)]),
        quiet(
            [
                "Anyone can sign under any name. So take the signer's key from the signer, and not from this file."
            ]
        ),
    ]


def _check_command(audit: TrailAudit) -> str:
    subject = "FOLDER" if audit.chain.last.files else "FILE"
    return f"zkp check {subject} --signer KEY|DOMAIN" if audit.chain.statements else f"zkp check {subject}"


def senders_copy_warning(audit: TrailAudit) -> str:
    """Returns what a reader must know of the verifier in a trail's own file."""
    return (
        "This page is the sender's copy of the verifier, and is only as trustworthy as the sender. "
        f"For a verdict of your own, run `{_check_command(audit)}`, or use the page that `zkp page` writes."
    )


def _how_to_check(audit: TrailAudit) -> Content:
    what = "the folder" if audit.chain.last.files else "this file, with the data and their `.opening` file,"
    ways = [
        f"Run `{_check_command(audit)}`.",
        f"Or run `zkp page`, open the page that it writes, and drop {what} on it. That page works offline.",
    ]
    return [
        element("p", "Anyone can write a report. To get your own verdict, use your own copy of zkp-nb:"),
        bullets(ways),
        quiet(["Get the signer's key from the signer."] if audit.chain.statements else []),
    ]
