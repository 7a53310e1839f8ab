"""Answers the extension's dialog for publishing. The page calls `answer` like a cell, so it can interrupt it."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable, Sequence
from math import ceil
from typing import Final, cast

from zkp_nb.compiler.source.script import ShownOptions
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.notebook import session
from zkp_nb.notebook.marks.comm import notebook_path, page
from zkp_nb.notebook.marks.frames import frame_files, save_variables
from zkp_nb.parties.publication.editions import EditionRequest, replaceable_publication
from zkp_nb.parties.publication.preparing import LINKING, Publication, prepare
from zkp_nb.parties.publication.preview import preview_content
from zkp_nb.parties.publication.proposing import propose
from zkp_nb.parties.publication.publishing import publish
from zkp_nb.parties.publication.setups import SetupChoice
from zkp_nb.parties.publication.withdrawing import withdraw_publication
from zkp_nb.progress import REDRAW_S
from zkp_nb.proving.project import project_folder
from zkp_nb.util.connection import using_connection
from zkp_nb.views.cards import quiet
from zkp_nb.views.markup import Content, Element, bullets, element, prose

_FRESH: Final = " fresh"
"""Ends the value of a choice of setup that also asks for fresh ids."""


class _Dialog:
    def __init__(self) -> None:
        self._publication: Publication | None = None
        self._earlier_page = ""
        self._stage = ""
        self._reported_at = 0.0

    def review(self, name: str, content: str, without: Sequence[str]) -> None:
        self._publication = None
        # It is sent first, so that a notebook whose review fails can still be withdrawn.
        if earlier := replaceable_publication(
            notebook_path(name), project_folder(), session.open_connection()
        ):
            self._earlier_page = earlier.page
            _send(earlier=headline_of(earlier))
        publication = self._publication = prepare(
            notebook_path(name),
            content=content.encode(),
            frames=frame_files(),
            shown=ShownOptions(without=tuple(without)),
            connection=session.open_connection(),
            progress=self.report,
            kernel_values=save_variables,
            project=project_folder(),
        )
        names = {mark.name for mark in publication.marked.marks}
        _send(
            review={
                "card": _review_card(publication, without),
                "author": publication.author,
                "setups": _setup_choices(publication),
                "flagged": sorted(names & {finding.result for finding in publication.review.findings}),
            }
        )

    def publish(self, author: str, setup: str, reason: str | None = None) -> None:
        choice = cast("SetupChoice", setup.removesuffix(_FRESH))
        fresh_id = setup.endswith(_FRESH)
        edition = None if reason is None else EditionRequest(reason, self._earlier_page)
        published = publish(
            self._reviewed(),
            by=author,
            setup=choice,
            fresh_id=fresh_id,
            edition=edition,
            progress=self.report,
        )
        self._finish([*published.lines()], published.page.name if published.page else "", published.link)

    def withdraw(self, reason: str) -> None:
        self._publication = None
        with using_connection(session.open_connection()):
            lines = withdraw_publication(self._earlier_page, reason, project_folder())
        _send(outcome={"card": _card(element("p", prose(line)) for line in lines), "page": "", "link": ""})

    def propose(self) -> None:
        self._finish([*propose(self._reviewed(), progress=self.report).lines()])

    def report(self, stage: str, done: int, total: int) -> None:
        if stage != self._stage or time.monotonic() > self._reported_at + REDRAW_S:
            self._stage = stage
            self._reported_at = time.monotonic()
            _send(progress=[stage, done, total])

    def _reviewed(self) -> Publication:
        if self._publication is None:
            raise ZkpError("This review is out of date.", todo="Close the dialog, and open it again.")
        return self._publication

    def _finish(self, lines: Sequence[str], page_name: str = "", link: str = "") -> None:
        assert self._publication
        folder = f"{self._publication.notebook.parent}{os.sep}"
        self._publication = None
        card = _card(element("p", prose(line.replace(f" {folder}", " "))) for line in lines)
        _send(outcome={"card": card, "page": page_name, "link": link})


_DIALOG: Final = _Dialog()
_ACTIONS: Final[dict[str, Callable[..., None]]] = {
    "review": _DIALOG.review,
    "publish": _DIALOG.publish,
    "withdraw": _DIALOG.withdraw,
    "propose": _DIALOG.propose,
}


def answer(action: str, options: str) -> None:
    """Does one of the dialog's actions with options in JSON, and sends the outcome to the page."""
    try:
        _DIALOG.report("Starting", 0, 0)
        with session.lock:  # The compiler changes the working directory, which tracking relies on.
            _ACTIONS[action](**json.loads(options))
    except ZkpError as error:
        _send(error=str(error))
    except KeyboardInterrupt:
        _send(error="The kernel was interrupted.")


def _send(**update: object) -> None:
    page.send({"dialog": update})


def _card(*content: Content) -> Element:
    return element("div", *content, class_="zkp-card")


def _review_card(publication: Publication, without: Sequence[str]) -> Element:
    return _card(
        preview_content(publication, without),
        element("p", element("strong", "Datasets")),
        bullets(
            [*publication.dataset_sentences(), f"{LINKING} To avoid that, choose a setup with fresh ids."]
        ),
        quiet(
            [
                "Readers are told that you vouch for the data. For an independent custodian, write a proposal.",
                publication.setup_offer,
            ]
        ),
    )


def _setup_choices(publication: Publication) -> list[tuple[str, str]]:
    """The first is the default, which downloads nothing."""
    draft = ("draft", "Draft: convinces only you")
    choices = [("public", "Public setup"), draft]
    if publication.download_bytes:
        choices = [
            draft,
            ("public", f"Public setup: downloads {ceil(publication.download_bytes / 1e6):,} MB"),
        ]
    return choices + [(value + _FRESH, f"{label}, with fresh ids") for value, label in choices]
