"""Draws the verdict on a result with its story, or on a slip, for a reader's page and JupyterLab's file viewer."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed, rows_text, value_text
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.formats.methods.questions import can_be_asked_about
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import is_publication
from zkp_nb.verification.auditing.findings import Unconfirmed
from zkp_nb.verification.auditing.verdicts import SHAPES, Medium, Words, unconfirmed_sentence, with_senders_id
from zkp_nb.verification.handovers import PLAIN_SIGNATURE, handover_sentence
from zkp_nb.verification.slips import Slip
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.views.editions import changes_view, correction_view
from zkp_nb.views.frontpage import (
    banner,
    data_and_method,
    has_basis,
    has_more_values,
    next_steps,
    not_proven,
    proven_results,
    published_values,
    subject_line,
    verdict_banner,
    who_could_cheat,
    words_banner,
)
from zkp_nb.views.markup import Content, Element, element, folded, prose, table
from zkp_nb.views.method import method_view
from zkp_nb.views.plain_words import calm_mark, has_passed
from zkp_nb.views.published import key_line
from zkp_nb.views.report import all_published, checks_table, claims_and_results
from zkp_nb.views.signatures import signatures_view
from zkp_nb.views.story_top import split_headline, with_marks
from zkp_nb.views.trail import trail_view


def audit_view(audit: Audit, medium: Medium = "page", *, can_ask: bool = False) -> Content:
    """Returns the verdict, the values, and their origin. A report's other sections are folded."""
    if isinstance(audit, TrailAudit):
        return trail_view(audit, medium, can_ask=can_ask)
    trace = audit.trace
    basis = data_and_method(audit) if has_basis(audit) else None
    is_story = is_publication(audit.method)
    sections = {
        "Data and method": basis if is_story else None,
        "All published values": all_published(audit) if has_more_values(audit) else None,
        "Steps of the method": method_view(audit.method) if audit.method else None,
        "What is not proven": not_proven(audit),
        "What this relies on": who_could_cheat(audit),
        "Checks": checks_table(audit),
        "Claims and results": None if audit.method else claims_and_results(trace),
    }
    details = [folded(heading, content) for heading, content in sections.items() if content]
    story = story_view(audit)
    headline = None
    if audit.method and is_story:
        headline, story = split_headline(audit.method, story)
    is_plain = has_passed(audit)
    if is_plain:
        story = with_marks(story, partial(calm_mark, audit))
    verdict = verdict_banner(audit, medium, is_plain=is_plain)
    return [
        element("h3", "The result"),
        [verdict, headline] if audit.status == "failed" else [headline, verdict],
        signatures_view(audit, can_ask=can_ask, is_said=is_plain and not audit._signed.summary),
        changes_view(audit),
        story,
        proven_results(trace),
        None if is_story else basis,
        folded("Details for auditors", details) if is_story else details,
    ]


def story_view(audit: Audit) -> Element:
    """Returns whom a result is about, and its notebook or its tables."""
    values = published_values(audit) if audit.trace.published else None
    heading: Content = None
    if audit.method and audit.method.about:
        heading = [
            element("div", element("h1", headline_of(audit.method)), class_="zkp-author"),
            element("p", "The title and the text are the asker's words.", class_="zkp-quiet"),
        ]
    asking = _how_to_ask() if audit.method and can_be_asked_about(audit.method) else None
    correction = correction_view(audit.method)
    return element("div", subject_line(audit), correction, heading, values, asking, class_="zkp-story")


def _how_to_ask() -> Element:
    steps = [
        [
            "Get the open-source program zkp_nb from someone you trust: it is in no package index. "
            "List the tables and columns with ",
            element("code", "zkp agree --about STORY"),
            ". STORY is the link to this story, its saved page, or its result file.",
        ],
        [
            "Write a script in pandas, polars or SQL that prints counts, sums or means. "
            "You need no data. Compile it with ",
            element("code", "zkp agree mine.py --about STORY"),
            ".",
        ],
        [
            "Send the file ",
            element("code", "mine.question"),
            " to the author, who can answer it or decline. An answer is proven on the same data as this story.",
        ],
    ]
    return folded(
        "Ask your own question about these data", element("ol", (element("li", step) for step in steps))
    )


def slip_view(slip: Slip, missing: Sequence[Unconfirmed], medium: Medium) -> Content:
    """Returns the verdict on a valid slip, and its row. A card is saved with its notebook, so it omits the row."""
    record, position = slip.record, "One" if medium == "card" else f"Row {slip.row + 1:,}"
    cells = (
        (
            name,
            element("i", "null") if value is None else value if isinstance(value, str) else value_text(value),
        )
        for name, value in slip.values.items()
    )
    use = (
        f"It is the table behind {listed(map(fence, slip.results))}."
        if slip.results
        else "To see whether your row was used, add a valid result and its agreement id."
    )
    if slip.other_sources:
        use += f" The result also reads {listed(map(fence, slip.other_sources))}."
    passed = Words("confirmed", SHAPES["confirmed"], "Confirmed. This row is in the signed table.")
    return [
        banner("unconfirmed", unconfirmed_sentence(missing), next_steps(missing, medium))
        if missing
        else words_banner("confirmed", with_senders_id(passed, medium)),
        element("p", prose(f"{position} of the {rows_text(record)} of {fence(record.name)}. {use}")),
        None if medium == "card" else table("", (), cells, "zkp-values zkp-row"),
        element(
            "p",
            prose(handover_sentence(slip.handover, names_method=False))
            if slip.handover
            else f"The table is signed. {PLAIN_SIGNATURE}",
            map(key_line, slip.signers),
        ),
    ]
