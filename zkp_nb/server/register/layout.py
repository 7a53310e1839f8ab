"""What the register's pages share. They run no script, and all stored text enters them as text."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Mapping
from functools import cache
from importlib.resources import files
from typing import Final

from fastapi.responses import HTMLResponse

from zkp_nb.formats.methods.headline import plain_title
from zkp_nb.formats.register import AgreementEvent
from zkp_nb.server.register.tables import Progress
from zkp_nb.views.markup import Element, element, minified, to_html
from zkp_nb.views.report import report_style

# None is green, because only the reader's own check confirms a result.
_BADGES: Final[Mapping[Progress, tuple[str, str]]] = {
    "agreed": ("Not reported", "zkp-asserted"),
    "handed over": ("Awaiting result", "zkp-asserted"),
    "withdrawn": ("Withdrawn", "zkp-refused"),
    "superseded": ("Superseded", "zkp-asserted"),
    "reported": ("Reported", "zkp-committed"),
    "corrected": ("Reported, corrected", "zkp-committed"),
}


def badge(progress: Progress) -> Element:
    """How far an agreement has come, in words and a colour."""
    label, style = _BADGES[progress]
    return element("span", label, class_=f"zkp-badge {style}")


def register_title(agreed: AgreementEvent) -> str:
    """The title of an agreement, for the tab of a browser."""
    return plain_title(agreed.title, is_question=bool(agreed.about))


def page_response(title: str, body: str, status: int = 200, *, home: str = "./") -> HTMLResponse:
    """A page around some HTML. Its links are relative, so that they keep the namespace and a proxy's prefix."""
    links = element(
        "nav", element("a", "Register", href=home), element("a", "Check a file", href=f"{home}check")
    )
    html = (
        '<!doctype html>\n<html lang="en"><head><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"{to_html(element('title', title))}<style>{_style()}</style></head>\n"
        f'<body><div class="zkp-card zkp-report zkp-register">{to_html(element("header", links))}'
        f"<main>{body}</main></div></body></html>\n"
    )
    headers = {
        "Content-Security-Policy": _policy(),
        "Referrer-Policy": "no-referrer",
        "Cache-Control": "no-store",
    }
    return HTMLResponse(html, status, headers)


@cache
def _style() -> str:
    return report_style() + minified((files(__package__) / "register.css").read_text("utf-8"))


@cache
def _policy() -> str:
    digest = base64.b64encode(hashlib.sha256(_style().encode()).digest()).decode()
    return (
        f"default-src 'none'; style-src 'sha256-{digest}'; img-src data:; "
        "base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
    )
