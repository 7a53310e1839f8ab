"""The file that the author of a trail sends: its report, with a verifier that checks it on request."""

from __future__ import annotations

from zkp_nb.formats.embedded import with_checksum
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.views.markup import prose, to_html
from zkp_nb.views.page.first_view import FirstView
from zkp_nb.views.page.writing import trail_page_html
from zkp_nb.views.trail import report_parts, senders_copy_warning, trail_report


def trail_page(audit: TrailAudit) -> bytes:
    """Returns the HTML file of a trail, which holds its receipts and its seals.

    An installation that was built without the verifier's runtime writes only the report, and fetches nothing.
    """
    parts = report_parts(audit)
    view = FirstView(
        title=parts.title,
        signer_domains=tuple(audit._signed.claimed_domains),
        headline=parts.heading,
        line=to_html(prose(senders_copy_warning(audit))),
        claim=parts.banner,
        below=parts.sections.replace('<section id="', '<section id="report-'),  # The page has ids of its own.
        is_trail=True,
    )
    html = trail_page_html(view)
    return trail_report(audit) if html is None else with_checksum(html.encode())
