"""The actions of the dialog for publishing. Each ends with one update: a review, an outcome or an error."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from math import ceil
from pathlib import Path
from typing import Any, Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import LedgerError, ProvingInterrupted, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.progress import PageProgress
from zkp_nb.stories.methods.assembly.assembling import ScriptRefused
from zkp_nb.stories.methods.marks.marking import Editing, KernelValues
from zkp_nb.stories.publication.choices import ROW_COUNTS, Choices
from zkp_nb.stories.publication.dialog_words import for_dialog
from zkp_nb.stories.publication.editions import replaceable_publication
from zkp_nb.stories.publication.preparing import (
    LINKING,
    Publication,
    with_exact_size,
    with_uncompared,
)
from zkp_nb.stories.publication.preview import filled_notebook, preview_content
from zkp_nb.stories.publication.proposing import propose
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.publication.request import PublishRequest, read_request
from zkp_nb.stories.publication.requesting import unread_warning, usual_tables
from zkp_nb.stories.publication.result_numbers import result_numbers, with_result_numbers
from zkp_nb.stories.publication.withdrawing import is_known_as_withdrawn, last_filed
from zkp_nb.stories.sites.choice import Site, SiteRequest, chosen_site
from zkp_nb.util.connection import Connection, using_connection
from zkp_nb.util.files import path_from
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Content, Element, bullets, element, prose
from zkp_nb.views.previewed_article import switch

_FRESH: Final = " fresh"
"""Ends the value of a choice of setup that also asks for fresh ids."""

_UNSIGNED: Final = (
    "Readers are told that you vouch for the data. "
    "Ask a signer, such as an editor, to vouch for them too, or write a proposal for a custodian."
)

_OTHER_SITE: Final = (
    "Nothing is published yet. That site has earlier work on this story, so review it once more."
)

_PRIVATE_CODE: Final = "private-code"
_OPTIONS: Final = {
    ROW_COUNTS: "Publish how many rows each step leaves",
    _PRIVATE_CODE: "Keep the code private",
}
"""These have switches like those of the results, and are on unless `without` names them."""


class Session(NamedTuple):
    """What an action needs of the author's session.

    Attributes:
        send: takes each update for the page.
        editing: that of the marks, if they are made in this process.
    """

    connection: Connection
    project: Path
    kernel_values: KernelValues
    send: Callable[[dict[str, object]], None]
    editing: Editing | None = None


class Dialog:
    """Holds the last review, which is what `publish` publishes."""

    def __init__(self) -> None:
        self._publication: Publication | None = None
        self._without: Sequence[str] = ()
        self._filed: Method | None = None
        self._withdrawal_notice = ""
        self._unread_warning = ""
        self._site: Site | None = None
        self._choices: Choices | None = None

    def act(self, action: str, arguments: Mapping[str, Any], session: Session) -> None:
        """Does one of the actions. An error becomes its last update."""
        actions: dict[str, Callable[..., dict[str, object]]] = {
            "review": self._review,
            "publish": self._publish,
            "withdraw": self._withdraw,
            "propose": self._propose,
            "request": self._request,
        }
        try:
            session.send({"progress": ["Starting", 0, 0]})
            session.send(actions[action](session, **arguments))
        except (KeyboardInterrupt, ProvingInterrupted) as error:
            session.send({"error": " ".join(["It was cancelled.", *getattr(error, "__notes__", ())])})
        except ZkpError as error:
            session.send({"error": for_dialog(str(error))})
        except Exception as error:  # noqa: BLE001 - no cell would show it
            text = f"{type(error).__name__}: {error}"
            session.send({"error": " ".join([text, *getattr(error, "__notes__", ())])})

    def _review(
        self,
        session: Session,
        notebook: str,
        content: str,
        without: Sequence[str] | None,
        frames: Mapping[str, str],
        resumes: bool = False,
    ) -> dict[str, object]:
        """Without a list of what to leave out, it starts from the choices of the last publication.

        Args:
            resumes: it starts from those of the last review instead, after which the notebook may have been edited.
        """
        self._publication = None
        self._unread_warning = ""
        if without is not None:
            choices: Choices | None = Choices()
        else:
            choices = self._choices if resumes else None
            without = [name for name in self._without if resumes and name == _PRIVATE_CODE]
        # It is sent first, so that a notebook whose review fails can still be withdrawn.
        self._announce_earlier(
            Path(notebook), chosen_site(SiteRequest(), Path(notebook), session.project), session
        )
        prepare = partial(_prepare, session, Path(notebook), content, frames)
        publication = prepare(without, choices)
        without = [*without, *publication.kept_out]
        notice = ""
        if publication.undecided:
            notice = f"{publication.undecided_sentence} Each stays out until you switch it on."
            without += publication.undecided
            # Where no result would be left, the author could switch none on.
            with suppress(ScriptRefused):
                publication = prepare(without, Choices())
            without = [name for name in without if name not in publication.undecided]
        self._publication = publication
        self._choices = publication.choices
        self._without = without
        return self._review_update("" if publication.undecided else notice)

    def _review_update(self, notice: str = "") -> dict[str, object]:
        publication = self._reviewed()
        names = {mark.name for mark in publication.marked.marks}
        review = {
            "card": _review_card(publication, self._without, [self._withdrawal_notice, notice]),
            "author": _offered_name(publication),
            "without": list(self._without),
            "removed": publication.removed_results,
            "setups": _setup_choices(publication),
            "tables": [(name, name in usual_tables(publication)) for name in publication.method.sources],
            "site": _site_fields(publication),
            "findings": _findings_of(publication),
            "flagged": sorted(names & {finding.result for finding in publication.review.findings}),
        }
        return {"review": review}

    def _announce_earlier(self, notebook: Path, site: Site | None, session: Session) -> bool:
        """Tells the page what can be withdrawn, and what an edition would replace. Returns whether there is that."""
        self._filed = None
        self._withdrawal_notice = ""
        self._site = site
        earlier = None
        registers = Registers(session.project, site)
        # Publishing reports a site's folder that is missing, and the author can then name another.
        with using_connection(session.connection), suppress(LedgerError):
            earlier = replaceable_publication(notebook, registers)
            # A later copy that is only a file leaves the story where it is.
            filed = earlier if earlier and earlier.ledger else last_filed(notebook, registers)
            if filed and is_known_as_withdrawn(filed, registers):
                self._withdrawal_notice = f"You have withdrawn {fence(headline_of(filed))}."
                if filed is earlier:
                    self._withdrawal_notice += (
                        " A new edition makes the story public again, at the same link."
                    )
            else:
                self._filed = filed
        session.send(
            {
                "earlier": headline_of(earlier) if earlier else "",
                "isFiled": bool(earlier and earlier.ledger),
                "withdrawable": headline_of(self._filed) if self._filed else "",
            }
        )
        return earlier is not None

    @sharing_work()
    def _publish(
        self,
        session: Session,
        author: str,
        setup: str,
        reason: str | None = None,
        folder: str = "",
        url: str = "",
        earlier_figures: str | None = None,
        accepted: Sequence[str] = (),
    ) -> dict[str, object]:
        progress = PageProgress(session.send)
        reviewed = self._reviewed()
        # An edition would otherwise keep the name of the one that it replaces.
        name_option = "by" if reason is None else "organisation"
        options = {
            name_option: author.strip(),
            "setup": setup.removesuffix(_FRESH),
            "fresh_id": setup.endswith(_FRESH),
            "edition": reason,
            "earlier_figures": earlier_figures,
        }
        request = read_request(options | _site_options(reviewed, folder.strip(), url.strip()))
        publication = _with_site(reviewed, request)
        if publication.site and publication.site != reviewed.site:
            publication = with_uncompared(publication)
            has_earlier = self._announce_earlier(publication.notebook, publication.site, session)
            if has_earlier or publication.uncompared != reviewed.uncompared:
                self._publication = publication
                return self._review_update(_OTHER_SITE)
        if unaccepted := [finding for finding in _findings_of(publication) if finding not in accepted]:
            raise ZkpError(
                f"Nothing was published, because you have not accepted {count_of(len(unaccepted), 'warning')}.",
                todo="Tick each warning above the buttons, or leave its results out.",
            )
        progress("Building the circuit", 0, 0)
        publication = replace(publication, undecided=())
        published = request.publish(with_exact_size(publication), progress)
        # A site's link leads nowhere until its folder is uploaded.
        link = "" if published.site else published.link
        return self._finish([*published.lines()], published.page.name if published.page else "", link)

    def _withdraw(self, session: Session, reason: str) -> dict[str, object]:
        self._publication = None
        if self._filed is None:
            raise ZkpError("This review is out of date.", todo="Close the dialog, and open it again.")
        folder = self._site.folder if self._site and self._site.address == self._filed._site else None
        request = read_request({"withdraw": reason, "site": folder, "project": session.project})
        with using_connection(session.connection):
            lines = request.withdraw_story(self._filed.page)
        return {
            "outcome": {"card": _card(element("p", prose(line)) for line in lines), "page": "", "link": ""}
        }

    def _propose(self, session: Session) -> dict[str, object]:
        return self._finish([*propose(self._reviewed(), progress=PageProgress(session.send)).lines()])

    def _request(
        self, session: Session, author: str, setup: str, tables: Sequence[str] = (), to: str = ""
    ) -> dict[str, object]:
        warning = unread_warning(self._reviewed(), tables)
        if warning and warning != self._unread_warning:
            self._unread_warning = warning
            raise ZkpError(
                warning, todo="To send those columns to the signer too, choose Write the request again."
            )
        options = {
            "ask_signer": True,
            "by": author,
            "setup": setup.removesuffix(_FRESH),
            "table": tables,
            "to": to.split(),
            "yes": True,
        }
        for_signer = read_request(options).write_for_signer(self._reviewed(), PageProgress(session.send))
        return self._finish(list(for_signer.lines()))

    def _reviewed(self) -> Publication:
        if self._publication is None:
            raise ZkpError("This review is out of date.", todo="Close the dialog, and open it again.")
        return self._publication

    def _finish(self, lines: Sequence[str], page_name: str = "", link: str = "") -> dict[str, object]:
        assert self._publication
        folder = f"{self._publication.notebook.parent}{os.sep}"
        self._publication = None
        card = _card(element("p", prose(for_dialog(line.replace(f" {folder}", " ")))) for line in lines)
        return {"outcome": {"card": card, "page": page_name, "link": link}}


def _prepare(
    session: Session,
    notebook: Path,
    content: str,
    frames: Mapping[str, str],
    without: Sequence[str],
    choices: Choices | None,
) -> Publication:
    """Reviews a notebook with some of the dialog's switches off."""
    options = {
        "with_code": _PRIVATE_CODE in without,
        "no_row_counts": ROW_COUNTS in without,
        "without": [name for name in without if name not in _OPTIONS],
        "project": session.project,
    }
    return read_request(options).prepare(
        notebook,
        PageProgress(session.send),
        can_ask=True,
        connection=session.connection,
        content=content.encode(),
        frames={variable: Path(file) for variable, file in frames.items()},
        kernel_values=session.kernel_values,
        editing=session.editing,
        choices=choices,
    )


def _offered_name(publication: Publication) -> str:
    """The public name in the dialog's field: that of the story's last publication, or else the author's usual one."""
    earlier_name = publication.previous.organisation if publication.previous else ""
    return earlier_name or publication.author


def _findings_of(publication: Publication) -> list[str]:
    """The warnings that the author must tick."""
    undecided = [publication.undecided_sentence] if publication.undecided else []
    findings = [*undecided, *publication.findings]
    if not findings:
        return []
    numbers = result_numbers(filled_notebook(publication))
    return [with_result_numbers(finding, numbers) for finding in findings]


def _site_fields(publication: Publication) -> tuple[str, str]:
    """The folder of the notebook's site, from that of the notebook, and its address."""
    site = publication.site
    return (
        (path_from(publication.notebook.absolute().parent, site.folder), site.address) if site else ("", "")
    )


def _site_options(publication: Publication, folder: str, url: str) -> dict[str, Any]:
    """The options that the two fields for a site stand for. An author who empties the folder wants only a file."""
    if folder:
        return {"site": publication.notebook.parent / Path(folder).expanduser(), "url": url}
    if url and publication.site is None:
        raise ZkpError("A site needs a folder.", todo="Name one, such as site, or leave its address empty.")
    return {"no_site": True}


def _with_site(publication: Publication, request: PublishRequest) -> Publication:
    """Without a site, a story that was reviewed for one is only a file: its review has named no server."""
    site = chosen_site(request.site_request(), publication.notebook, publication.project)
    return publication.in_site(site) if site else replace(publication, site=None)


def _card(*content: Content) -> Element:
    return element("div", *content, class_="zkp-card")


def _review_card(publication: Publication, without: Sequence[str], notices: Sequence[str]) -> Element:
    return _card(
        warnings([*filter(None, notices)]),
        [element("p", prose(sentence)) for sentence in publication.edition_sentences()],
        preview_content(publication, without),
        [element("p", switch(name, words, words, name not in without)) for name, words in _OPTIONS.items()],
        element("p", element("strong", "Datasets")),
        bullets(
            [*publication.dataset_sentences(), f"{LINKING} To avoid that, choose a setup with fresh ids."]
        ),
        None if publication.signed_setup else quiet([_UNSIGNED, publication.setup_offer]),
    )


def _setup_choices(publication: Publication) -> list[tuple[str, str]]:
    """The first is the default, which downloads nothing."""
    labels = {"public": "Public setup", "draft": "Draft: convinces only you"}
    if publication.download_bytes:
        labels["public"] += f": downloads {ceil(publication.download_bytes / 1e6):,} MB"
    values = sorted(labels, key=lambda value: value != publication.usual_setup())
    fresh = [(value + _FRESH, f"{labels[value]}, with fresh ids") for value in values]
    if signed := publication.signed_setup:
        signed_label = "Public setup, with the signature" if signed == "public" else "The signer's setup"
        labels = {value: f"{label}, unsigned" for value, label in labels.items()} | {signed: signed_label}
    return [(value, labels[value]) for value in values] + fresh
