"""The register's first page: who has reported for which period, and who has not."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple
from urllib.parse import urlencode

from zkp_nb.server.register.layout import badge
from zkp_nb.server.register.service import Register
from zkp_nb.server.register.tables import Listed, PeriodCount, Selection
from zkp_nb.verification.handovers import signer_name
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Content, Element, element, table, to_html

PAGE_ROWS: Final = 50
_OFFERED_PERIODS: Final = 100
_SUMMARISED_PERIODS: Final = 3


class Search(NamedTuple):
    """The query parameters of the page."""

    q: str = ""
    period: str = ""
    reported: str = ""
    after: str = ""

    @property
    def link(self) -> str:
        """The relative address of this search."""
        return "./?" + urlencode({name: text for name, text in self._asdict().items() if text})


def list_html(register: Register, search: Search, notice: str = "") -> str:
    """The body of the page. A notice takes the place of the list."""
    reported = {"yes": True, "no": False}.get(search.reported)
    with register.tables() as tables:
        periods = tables.periods(_OFFERED_PERIODS)
        rows = tables.select(Selection(search.q, search.period, reported, search.after), PAGE_ROWS + 1)
    summarised = [count for count in periods if search.period in ("", count.period)][:_SUMMARISED_PERIODS]
    return to_html(
        element("h1", "Register of results"),
        element("p", "Find an organisation's current result, and check its proofs in your own browser."),
        _form(search, periods),
        warnings([notice]) if notice else [map(_summary, summarised), _list(rows, search)],
        quiet(
            [
                "A listing does not show who approved an agreement. "
                "For that, you need the agreement id from a party that you trust."
            ]
        ),
    )


def _form(search: Search, periods: Sequence[PeriodCount]) -> Element:
    names = ("", *(count.period for count in periods), search.period)
    statuses = {"": "All", "yes": "Reported", "no": "No current result"}
    field = element("input", type="search", name="q", value=search.q, maxlength="180", spellcheck="false")
    return element(
        "form",
        element("label", "Start of an organisation's name, or an agreement id", field),
        element("label", "Period", _select("period", {name: name or "All" for name in names}, search.period)),
        element("label", "Status", _select("reported", statuses, search.reported)),
        element("button", "Search"),
        action="./",
        role="search",
    )


def _select(name: str, labels: Mapping[str, str], chosen: str) -> Element:
    options = (
        element("option", label, value=value, **({"selected": ""} if value == chosen else {}))
        for value, label in labels.items()
    )
    return element("select", options, name=name)


def _summary(count: PeriodCount) -> Element:
    missing = count.agreements - count.reported
    link = element("a", f"Show the {missing:,} without a result", href=Search("", count.period, "no").link)
    totals = f": {count.reported:,} of {count.agreements:,} reported. "
    return element("p", element("b", count.period), totals, link if missing else None)


def _list(rows: Sequence[Listed], search: Search) -> Content:
    if not rows:
        return element("p", "No agreement matches." if any(search) else "No agreement has been filed yet.")
    shown = rows[:PAGE_ROWS]
    following = element("a", "Next page", href=search._replace(after=shown[-1].reference).link, rel="next")
    return [agreements_table(shown), element("p", following) if len(rows) > PAGE_ROWS else None]


def agreements_table(rows: Sequence[Listed]) -> Element:
    """Agreements, each with a link to its page."""
    cells: list[Sequence[Content]] = [
        (
            element("a", row.organisation, href=row.reference),
            row.period,
            badge(row.progress),
            element("time", row.updated[:10]),
            [element("a", row.title, href=row.reference), quiet([f"Filed by {signer_name(row.approver)}"])],
        )
        for row in rows
    ]
    return table(
        "",
        ("Organisation", "Period", "Status", "Last change", "Agreement"),
        cells,
        "zkp-ruled zkp-agreements",
    )
