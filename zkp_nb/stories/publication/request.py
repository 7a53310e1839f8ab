"""What an author asks for. The terminal, the magic, Python and the dialog all give their options to `read_request`."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, fields
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias

from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.frontends.python.script import ShownOptions
from zkp_nb.progress import Progress
from zkp_nb.signing.encryption import parse_recipients
from zkp_nb.signing.requesting import SignatureRequest
from zkp_nb.signing.setups import SetupChoice, check_choice
from zkp_nb.stories.methods.marks.marking import Editing, KernelValues
from zkp_nb.stories.publication.choices import Choices
from zkp_nb.stories.publication.editions import EarlierFigures, EditionRequest, edition_request
from zkp_nb.stories.publication.preparing import Publication, prepare, project_of
from zkp_nb.stories.publication.published import Published
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.publication.requesting import write_request
from zkp_nb.stories.publication.withdrawing import withdraw_publication
from zkp_nb.stories.sites.choice import SiteRequest, site_request
from zkp_nb.util.connection import Connection

Job: TypeAlias = Literal["withdraw", "dry_run", "ask_signer", "propose", "publish"]

_LISTS: Final = frozenset({"public", "person", "without", "include", "with_rows", "to", "table"})
_PATHS: Final = frozenset({"site", "preview", "out", "project"})

_FOR_WITHDRAWAL: Final = frozenset({"withdraw", "site", "project", "yes"})
_NOT_FOR_SIGNER: Final = {
    "--ask-signer publishes nothing.": (
        "propose",
        "edition",
        "edition_of",
        "earlier_figures",
        "fresh_id",
        "dry_run",
        "site",
        "url",
    )
}
_NOT_FOR_PROPOSAL: Final = {
    "The reader of a proposal chooses its setup, organisation and period.": (
        "setup",
        "organisation",
        "period",
    ),
    "--propose publishes nothing.": ("site", "url"),
}


class OptionConflict(MethodError):
    """Some options exclude each other."""


@dataclass(frozen=True)
class PublishRequest:
    """The options of `zkp publish`, under the names of their flags, and the steps that take them."""

    by: str | None = None
    title: str | None = None
    organisation: str = ""
    period: str = ""
    setup: SetupChoice | None = None
    public: tuple[str, ...] = ()
    person: tuple[str, ...] = ()
    without: tuple[str, ...] = ()
    include: tuple[str, ...] = ()
    with_rows: tuple[str, ...] = ()
    with_code: bool = False
    no_row_counts: bool = False
    fresh_id: bool = False
    edition: str | None = None
    edition_of: str | None = None
    earlier_figures: EarlierFigures | None = None
    site: Path | None = None
    url: str | None = None
    no_site: bool = False
    preview: Path | None = None
    dry_run: bool = False
    propose: bool = False
    ask_signer: bool = False
    to: tuple[str, ...] = ()
    table: tuple[str, ...] = ()
    withdraw: str | None = None
    out: Path | None = None
    project: Path | None = None
    yes: bool = False

    @property
    def job(self) -> Job:
        """What is to be done."""
        if self.withdraw is not None:
            return "withdraw"
        if self.dry_run:
            return "dry_run"
        if self.ask_signer:
            return "ask_signer"
        return "propose" if self.propose else "publish"

    def edition_request(self) -> EditionRequest | None:
        """Returns the publication to replace, if there is one."""
        return edition_request(self.edition, self.edition_of, self.earlier_figures, is_proposal=self.propose)

    def site_request(self) -> SiteRequest:
        """Returns what the author has said about a site."""
        return site_request(self.site, self.url, no_site=self.no_site)

    def prepare(
        self,
        notebook: Path,
        progress: Progress | None,
        *,
        can_ask: bool,
        connection: Connection | None = None,
        content: bytes | None = None,
        frames: Mapping[str, Path] | None = None,
        kernel_values: KernelValues | None = None,
        editing: Editing | None = None,
        choices: Choices | None = None,
    ) -> Publication:
        """Runs a notebook and reviews its results. The other arguments are those of the function `prepare`.

        Args:
            can_ask: somebody could answer questions about the findings.
        """
        return prepare(
            notebook,
            content=content,
            frames=frames,
            title=self.title,
            public=self.public,
            shown=ShownOptions.of(True, self.with_code, self.with_rows, self.without),
            person=self.person,
            connection=connection,
            progress=progress,
            kernel_values=kernel_values,
            # A signer gets the tables of all results, since the author decides on the findings later.
            is_attended=self.ask_signer or (can_ask and not self.yes),
            project=self.project,
            row_counts=not self.no_row_counts,
            editing=editing,
            site=self.site_request(),
            edition=self.edition_request(),
            include=self.include,
            choices=choices,
        )

    def publish(self, publication: Publication, progress: Progress | None) -> Published:
        """Publishes what the author has reviewed, and so accepts its warnings."""
        return publish(
            publication,
            by=self.by,
            setup=self.setup or publication.usual_setup(fresh_id=self.fresh_id),
            organisation=self.organisation,
            period=self.period,
            out=self.out,
            fresh_id=self.fresh_id,
            edition=self.edition_request(),
            progress=progress,
        )

    def write_for_signer(self, publication: Publication, progress: Progress | None) -> SignatureRequest:
        """Writes the confidential file for a signer."""
        return write_request(
            publication,
            tables=self.table,
            to=self.to,
            by=self.by,
            setup=self.setup,
            organisation=self.organisation,
            period=self.period,
            out=self.out,
            accept_warnings=self.yes,
            progress=progress,
        )

    def withdraw_story(self, story: str | Path) -> list[str]:
        """Withdraws the story of a notebook, a result or a link, and returns what to tell the author."""
        assert self.withdraw is not None
        return withdraw_publication(story, self.withdraw, project_of(Path(story), self.project), self.site)


def read_request(options: Mapping[str, Any]) -> PublishRequest:
    """Checks an author's options before any long work, and returns them as a request.

    Args:
        options: by the fields of `PublishRequest`. None stands for the default, and one name for a list of it.

    Raises:
        OptionConflict: the job has no use for an option.
        ZkpError: a value is wrong.
    """
    values = {name: _normalized(name, value) for name, value in options.items() if value is not None}
    request = PublishRequest(**values)
    for reason, names in _unused_options(request):
        flags = listed(f"--{name.replace('_', '-')}" for name in names)
        raise OptionConflict(reason, todo=f"Leave out {flags}.")
    if request.job != "withdraw":
        _check_values(request)
    return request


def _normalized(name: str, value: Any) -> Any:
    if name in _PATHS:
        return Path(value) if value else None
    if name in _LISTS:
        items = [value] if isinstance(value, str | os.PathLike) else value
        return tuple(map(os.fspath, items))
    return value


def _unused_options(request: PublishRequest) -> Iterator[tuple[str, list[str]]]:
    """Yields each reason why the job has no use for some of the given options, with their names."""
    excluded: Mapping[str, Sequence[str]] = {}
    if request.withdraw is not None:
        others = [field.name for field in fields(request) if field.name not in _FOR_WITHDRAWAL]
        excluded = {"--withdraw takes no other option than --site.": others}
    elif request.ask_signer:
        excluded = _NOT_FOR_SIGNER
    elif request.propose:
        excluded = _NOT_FOR_PROPOSAL
    for reason, names in excluded.items():
        if given := [name for name in names if getattr(request, name)]:
            yield reason, given


def _check_values(request: PublishRequest) -> None:
    if (request.to or request.table) and not request.ask_signer:
        raise OptionConflict("--to and --table are only for --ask-signer.", todo="Add it, or leave them out.")
    parse_recipients(request.to, "signer")
    check_choice(request.setup)
    request.edition_request()
    request.site_request()
