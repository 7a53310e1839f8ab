"""The page of one agreement: its current result, its history, its method and its files."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Final
from urllib.parse import urlencode

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.formats.methods.left_out import narrowed, unaccepted_by
from zkp_nb.formats.register import RegisterEntry, RegisterError, ResultEvent, WithdrawalEvent
from zkp_nb.server.cache import Cache
from zkp_nb.server.register.layout import badge
from zkp_nb.server.register.list_page import agreements_table
from zkp_nb.server.register.rendering import rendered_once
from zkp_nb.server.register.service import Register, audit_result
from zkp_nb.server.register.story_page import answer_notice, story_sections
from zkp_nb.server.register.tables import Progress, listed, progress_of
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.handovers import GAP_SENTENCES
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.verification.register.wording import event_sentence, minute_text
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.frontpage import has_more_values, published_values
from zkp_nb.views.markup import Content, Element, element, folded, prose, table, to_html
from zkp_nb.views.method import method_view
from zkp_nb.views.published import all_values
from zkp_nb.views.report import all_published

_MAX_RIVALS: Final = 10
_WITHOUT_RESULT: Final[Mapping[Progress, str]] = {
    "agreed": "The data have not all been handed over yet.",
    "handed over": "The data were handed over, and no result from them has been filed yet.",
    "withdrawn": "A custodian withdrew the data, so there is no current result.",
}


class AgreementPage:
    """Renders the page.

    Args:
        typed_id: the agreement id, if the reader searched for it. The register itself never supplies one.
    """

    def __init__(self, register: Register, cache: Cache, state: AgreementState, typed_id: str) -> None:
        self._register = register
        self._cache = cache
        self._state = state
        self._typed_id = typed_id
        self._row = listed(state)
        self._hidden = unaccepted_by(state.handovers.values()) if register.is_anonymous else {}

    def html(self) -> str:
        """The body of the page."""
        agreed = self._state.agreement
        headline = self._cached(f"{agreed.file} headline", self._headline)
        if headline:
            byline = element(
                "p", element("b", agreed.organisation), f" · {agreed.period}", class_="zkp-subject"
            )
            parts = [headline, to_html(answer_notice(agreed), byline, self._standing(is_authors=True))]
        else:
            subject = element("p", element("b", agreed.period), f" · {agreed.title}", class_="zkp-subject")
            parts = [to_html(element("h1", agreed.organisation), subject, self._standing(), self._rivals())]
        current = self._state.result
        is_shown = current and not (self._register.is_anonymous and self._register.is_unpublished(current))
        if is_shown and current and isinstance(result := current.event, ResultEvent):
            key = f"{result.file} public part" if self._hidden else result.file
            parts.append(self._cached(key, lambda: self._result(result)))
        if headline:
            parts.append(to_html(story_sections(self._register, self._state)))
        history = self._history(is_authors=bool(headline))
        parts.append(to_html(element("h2", "History"), history, element("h2", "Files"), self._files()))
        parts.append(
            self._cached(agreed.file, lambda: [element("h2", "Method"), method_view(self._method())])
        )
        return "".join(parts)

    def _cached(self, digest: str, render: Callable[[], Content]) -> str:
        return rendered_once(self._cache, digest, lambda: to_html(render()).encode()).decode()

    def _method(self) -> Method:
        return self._register.method(self._state)

    def _headline(self) -> Content:
        """Only an author's publication has one."""
        method = self._method()
        return element("h1", headline_of(method)) if method.author_vouches else None

    def _result(self, result: ResultEvent) -> Content:
        try:
            audit = audit_result(self._register.stored_file(result.file), self._method())
        except RegisterError:  # A later release may refuse what an earlier one accepted.
            return warnings(
                ["The result no longer passes this server's check, so its figures are not shown."]
            )
        heading = [element("h2", "Result"), warnings([audit.coverage] if audit.coverage else [])]
        if self._hidden:
            return [heading, self._public_part(audit)]
        return [
            heading,
            published_values(audit, is_readers_check=False),
            folded("All published values", all_published(audit)) if has_more_values(audit) else None,
        ]

    def _public_part(self, audit: Audit) -> Content:
        """The results that the custodians have accepted, with a gap for each other one."""
        audit = replace(audit, left_out={**self._hidden, **audit.left_out})
        if audit._shown:
            return published_values(audit, is_readers_check=False)
        method = self._method()
        public = narrowed(method, audit.left_out).outputs
        gap = quiet([GAP_SENTENCES["unaccepted"]])
        return [
            [element("h3", name), all_values(audit._shown_tables[table]) if name in public else gap]
            for name, table in audit.method_tables.items()
            if name in method.outputs
        ]

    def _restriction(self, entry: RegisterEntry) -> str:
        why = self._register.restriction(self._state, entry, is_for_page=True)
        return f"{why} Viewing all of it here needs a token from the register's operator." if why else ""

    def _standing(self, *, is_authors: bool = False) -> Element:
        current = self._state.result
        progress = progress_of(self._state)
        if current:
            sentence = f"The result was filed on {current.time[:10]}."
        elif is_authors:
            sentence = self._register.ending(self._state) or "Its author has not finished publishing it."
        else:
            sentence = _WITHOUT_RESULT[progress]
        content: list[Content] = [element("p", badge(progress), " ", prose(sentence))]
        if current and (ending := self._register.ending(self._state)):
            content.append(warnings([ending]))
        for source, event in self._state.latest.items():
            if isinstance(event, WithdrawalEvent):
                if not is_authors:
                    content.append(
                        element("p", prose(f"{fence(source)} was withdrawn: {fence(event.reason)}"))
                    )
            elif reason := event.statement.reason:
                content.append(element("p", prose(f"{fence(source)} was corrected: {fence(reason)}")))
        if self._state.successor:
            newest = self._register.newest_edition(self._state.reference)
            link = (
                self._link(f"{self._state.reference}/latest.result") if self._typed_id else newest.reference
            )
            content.append(
                element("p", element("a", "Go to the newest edition", href=link, class_="zkp-button"))
            )
        if current and (restriction := self._restriction(current)):
            content.append(element("p", restriction))
        if current:
            button = element(
                "a", "Check this result in your browser", href=self._check_link(current), class_="zkp-button"
            )
            needed = (
                "the id from its author" if is_authors else "the agreement id from a party that you trust"
            )
            advice = (
                "This page is the word of the register's operator. The check verifies the proofs on your device, "
                f"and needs {needed}."
            )
            content += [element("p", button), quiet([advice])]
        return element("div", content, class_="zkp-standing")

    def _rivals(self) -> Content:
        with self._register.tables() as tables:
            rivals = tables.with_same_terms(self._row, _MAX_RIVALS)
        caution = (
            "There are other agreements for this organisation and period. Your agreement id fits only one."
        )
        return (
            [warnings([caution]), folded("The other agreements", agreements_table(rivals))]
            if rivals
            else None
        )

    def _history(self, *, is_authors: bool) -> Element:
        rows: list[Sequence[Content]] = []
        for entry in reversed(self._state.entries):
            text: list[Content] = [prose(event_sentence(entry.event, is_authors=is_authors))]
            if entry.event.kind == "agreement":  # A key's name and short id can be imitated.
                text += [" The whole key is ", element("code", entry.event.key), "."]
            elif entry is self._state.result:
                text.append(" It is the current result.")
            elif isinstance(entry.event, ResultEvent):
                text += [" It is no longer current. ", self._earlier_links(entry)]
            rows.append((element("time", minute_text(entry.time)), text))
        return table("", (), rows, "zkp-ruled")

    def _earlier_links(self, entry: RegisterEntry) -> Content:
        restriction = self._restriction(entry)
        if restriction and self._register.is_anonymous:
            return [element("a", "Check it", href=self._check_link(entry)), f". {restriction}"]
        return [
            element("a", "Download it", href=_result_path(entry)),
            " or ",
            element("a", "check it", href=self._check_link(entry)),
            f". {restriction}".rstrip(),
        ]

    def _files(self) -> Element:
        reference = self._row.reference
        links = [
            ("The method", f"{reference}/method", ", for `zkp method show`"),
            ("The signed history", f"{reference}/history", ", for `zkp log --audit`"),
        ]
        if self._state.result and not self._hidden:
            links.insert(
                0, ("The result", _result_path(self._state.result), " with its proofs, for `zkp check`")
            )
        items = (
            element("li", element("a", name, href=path, download=""), prose(use)) for name, path, use in links
        )
        return element("ul", items)

    def _check_link(self, entry: RegisterEntry) -> str:
        return self._link(_result_path(entry))

    def _link(self, result: str) -> str:
        fragment = {"result": result} | ({"id": self._typed_id} if self._typed_id else {})
        return f"check#{urlencode(fragment, safe='/')}"


def _result_path(entry: RegisterEntry) -> str:
    return f"{entry.agreement}/{entry.position}.result"
