"""Where an author's story goes: only into a file, or also into a site or onto a server.

Filing makes figures public, and a later review must know all public figures. So each `deliver` orders its steps:

    a file      write the result with its page, and then keep the footprint: a failure must leave no record
    a site      keep the footprint, file the result, write it with the site's history, and write its page
    a server    keep the footprint, write the result, file it, and write its page
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from zkp_nb.errors import ProvingInterrupted, ZkpError
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.formats.records import DatasetEntry, DatasetRecord
from zkp_nb.formats.register import Story
from zkp_nb.ledger import Ledger
from zkp_nb.proving.project import Project
from zkp_nb.stories.filing import file_handovers, register_client
from zkp_nb.stories.proposals import approved_ledger
from zkp_nb.stories.publication.published import withdrawal_advice
from zkp_nb.stories.register import file_agreement, file_result, unpublish_results, withdraw_handover
from zkp_nb.stories.result_files import page_beside, replacing_result
from zkp_nb.stories.sites.choice import Site
from zkp_nb.stories.sites.register import SiteRegister
from zkp_nb.stories.sites.updating import delete_results, file_in_site, withdraw_from_site
from zkp_nb.util.connection import current_connection
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.register.fetching import is_own_server
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.views.page.result_page import write_result_page


class ProvenResult(NamedTuple):
    """A result that is ready for readers.

    Attributes:
        audit: its offline check without an id.
        origin: the notebook or the question.
        target: the path that it gets.
    """

    method: Method
    content: bytes
    audit: Audit
    link: str
    origin: Path
    target: Path


class Delivery(NamedTuple):
    """The page of a result, if it has one, and notes for the author."""

    page: Path | None
    notes: Sequence[str] = ()


class Destination(ABC):
    """Takes a story. Its methods are listed in the order in which publishing calls them.

    Attributes:
        folder: what the author must upload, if anything.
        is_server: it is reached through the author's connection, and its log gets the records of the datasets.
    """

    folder: Path | None = None
    is_server = False

    @abstractmethod
    def has(self, method: Method) -> bool:
        """Whether an earlier publication was made for this destination."""

    def check_private(self, paths: Iterable[Path]) -> None:
        """Raises `MethodError` if it would make one of these files or folders public."""
        return

    @abstractmethod
    def ledger(self, organisation: str, period: str) -> MethodLedger | None:
        """Returns how a method names it. Raises `ZkpError` if it could not take a story now."""

    @contextmanager
    def receiving(
        self, method: Method, link: str, project: Project, records: Iterable[DatasetRecord]
    ) -> Iterator[Sequence[str]]:
        """Encloses the work on a final method, and yields notes for the author."""
        yield ()

    def file_handovers(self, method: Method, statements: Sequence[HandoverStatement]) -> None:
        """Files the author's statements on the sources, unless they are filed with the result."""
        return

    @abstractmethod
    def deliver(self, result: ProvenResult, keep: Callable[[], None]) -> Delivery:
        """Writes and files a result. `keep` stores its footprint in the author's project."""


class FileOnly(Destination):
    """The author passes the result on, and no register knows it."""

    def has(self, method: Method) -> bool:
        """See `Destination`."""
        return method.ledger is None

    def ledger(self, organisation: str, period: str) -> None:
        """See `Destination`."""

    def deliver(self, result: ProvenResult, keep: Callable[[], None]) -> Delivery:
        """See `Destination`."""
        with replacing_result(result.target, result.content) as new:
            has_page = write_result_page(page_beside(new), new, result.method.agreement_id, result.audit)
        keep()
        return Delivery(page_beside(result.target) if has_page else None)


class Register(Destination):
    """A destination that lists each story with its editions and answers."""

    @abstractmethod
    def state(self, method: Method) -> AgreementState:
        """Returns what it holds of a publication now."""

    @abstractmethod
    def story(self, method: Method) -> Story:
        """Returns its index of a publication."""

    @abstractmethod
    def method(self, reference: str) -> Method:
        """Returns the filed method with a reference."""

    @abstractmethod
    def take_down(self, methods: Sequence[Method], reason: str) -> list[str]:
        """Withdraws some parts of one story, takes their figures off its pages, and returns what remains to say."""

    @abstractmethod
    def delete_figures(self, editions: Sequence[Method]) -> str:
        """Stops serving the results of editions that were replaced, and returns what to tell the author."""


class InSite(Register):
    """A folder that any web host can serve. It files only finished results."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self.folder = site.folder

    @cached_property
    def register(self) -> SiteRegister:
        """The folder as it was when it was first read."""
        return SiteRegister(self._site)

    def has(self, method: Method) -> bool:
        """See `Destination`."""
        return method._site == self._site.address

    def check_private(self, paths: Iterable[Path]) -> None:
        """See `Destination`."""
        self._site.check_holds_none(paths)

    def ledger(self, organisation: str, period: str) -> MethodLedger:
        """See `Destination`."""
        self.register.check_clock()
        return self.register.ledger

    def deliver(self, result: ProvenResult, keep: Callable[[], None]) -> Delivery:
        """See `Destination`."""
        keep()
        notebook = None if result.method.about else result.origin
        try:
            content = file_in_site(self._site, result.content, result.audit, notebook)
        except KeyboardInterrupt as error:
            error.add_note(
                f"It may be in the site already. Look at the list in {self.folder} before you upload that."
            )
            raise
        with _telling_what_is_filed(result.method, result.link):
            _write_result(result.target, content)
            return _write_page(result)

    def state(self, method: Method) -> AgreementState:
        """See `Register`."""
        register = self.register
        return register.state(method.reference) if register.holds(method.reference) else AgreementState()

    def story(self, method: Method) -> Story:
        """See `Register`."""
        return self.register.story(method.reference)

    def method(self, reference: str) -> Method:
        """See `Register`."""
        return self.register.method(self.register.state(reference))

    def take_down(self, methods: Sequence[Method], reason: str) -> list[str]:
        """See `Register`."""
        withdraw_from_site(self._site, methods, reason)
        return [
            "Its results and figures are deleted from the site. Its text and steps stay, readers keep their copies, "
            "and the history of the site's host may keep the rest.",
            f"Now upload {self.folder}, and have the host delete the files that "
            "are gone. Until then, readers see the story as it was.",
        ]

    def delete_figures(self, editions: Sequence[Method]) -> str:
        """See `Register`."""
        delete_results(self._site, editions)
        return "The earlier figures are deleted from the site. When you upload it, have the host delete them too."


class OnServer(Register):
    """The register of a server, which files the method and the statements before the proofs are made."""

    is_server = True

    def __init__(self, address: str) -> None:
        self._address = address

    def has(self, method: Method) -> bool:
        """See `Destination`. The server of the current connection may have several addresses."""
        return method.ledger is not None and not method._site and is_own_server(method.ledger.address)

    def ledger(self, organisation: str, period: str) -> MethodLedger | None:
        """See `Destination`."""
        return approved_ledger(self._address, None, organisation, period)

    @contextmanager
    def receiving(
        self, method: Method, link: str, project: Project, records: Iterable[DatasetRecord]
    ) -> Iterator[Sequence[str]]:
        """See `Destination`."""
        notes = file_agreement(method, None)
        with _telling_what_is_filed(method, link):
            _log_on_server(project, records)
            yield notes

    def file_handovers(self, method: Method, statements: Sequence[HandoverStatement]) -> None:
        """See `Destination`."""
        file_handovers(method, statements)

    def deliver(self, result: ProvenResult, keep: Callable[[], None]) -> Delivery:
        """See `Destination`."""
        keep()
        _write_result(result.target, result.content)
        file_result(result.target)
        return _write_page(result)

    def state(self, method: Method) -> AgreementState:
        """See `Register`."""
        return register_client(method).state()

    def story(self, method: Method) -> Story:
        """See `Register`."""
        return register_client(method).story()

    def method(self, reference: str) -> Method:
        """See `Register`."""
        from zkp_nb.ledger.register import download_method  # The HTTP client takes long to import.

        return download_method(self._address, reference)

    def take_down(self, methods: Sequence[Method], reason: str) -> list[str]:
        """See `Register`."""
        for method in methods:
            if self.state(method).handovers:
                withdraw_handover(method, reason)
            unpublish_results(method)
        return [
            "Its figures are off the register's public pages. Its text and steps stay, and readers keep their copies."
        ]

    def delete_figures(self, editions: Sequence[Method]) -> str:
        """See `Register`."""
        for edition in editions:
            unpublish_results(edition, current=True)
        return "The earlier figures are off the register's public pages. Readers keep their copies."


def _write_result(target: Path, content: bytes) -> None:
    """Writes a result, and deletes any earlier page beside it."""
    with replacing_result(target, content):
        pass


def _write_page(result: ProvenResult) -> Delivery:
    """Writes the page of a filed result. It is public anyway, so a failure only gives a note."""
    target = result.target
    try:
        return Delivery(
            write_result_page(page_beside(target), target, result.method.agreement_id, result.audit)
        )
    except (ZkpError, OSError) as error:
        return Delivery(None, [f"Warning: it is published, but its page was not written. {error}"])


def _log_on_server(project: Project, records: Iterable[DatasetRecord]) -> None:
    """Logs the records where the author's later proofs look for them, unless the project does that itself."""
    connection = current_connection()
    if not (connection.server and isinstance(project.ledger, Ledger)):
        return
    from zkp_nb.ledger.remote import RemoteLedger  # The HTTP client takes long to import.

    entries = [DatasetEntry(record=record) for record in records]
    key = project._prover.verification_key
    with closing(RemoteLedger(connection.server, connection.token or None, verification_key=key)) as ledger:
        ledger.extend(entries, verifier=project.workspace.recorder.verify)


@contextmanager
def _telling_what_is_filed(method: Method, link: str) -> Iterator[None]:
    """Adds the link and the way to withdraw to any error. Even a request that fails may have filed the figures."""
    try:
        yield
    except BaseException as error:
        notice = (
            f"Its text and steps are filed, and so may be its figures: see {link} {withdrawal_advice(method)}"
        )
        if isinstance(error, ZkpError) and not isinstance(error, ProvingInterrupted):
            error.todo = f"{error.todo} {notice}".lstrip()
        else:
            error.add_note(notice)
        raise
