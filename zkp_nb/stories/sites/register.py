"""Reads a site's folder as a register. Whatever it holds counts only with the signature of the user's own key."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.bundles import with_history
from zkp_nb.formats.documents import sha256_hex, utc_now
from zkp_nb.formats.history import is_later
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.formats.note import Checkpoint, NoteError
from zkp_nb.formats.register import Event, HandoverEvent, RegisterEntry, RegisterError, ResultEvent
from zkp_nb.ledger.filings import Filings, apply_events
from zkp_nb.stories.sites.choice import Site
from zkp_nb.stories.sites.log import GET_IT_AGAIN, REGISTER, SiteLog
from zkp_nb.util.files import write_private
from zkp_nb.util.swapping import current_folder
from zkp_nb.verification.register.rules import AgreementState


class SiteRegister(Filings):
    """A site as its folder has it, with any changes that are not written yet.

    Raises:
        LedgerError: the folder is another's, or lacks something that the user has published there.

    Attributes:
        changes: the content of each changed file by its path below `register/`, or None if it is deleted.
    """

    def __init__(self, site: Site) -> None:
        self.site = site
        self.folder = current_folder(site.folder / REGISTER)
        self.log = SiteLog.read(site.folder, site.address)
        self.changes: dict[str, bytes | None] = {}
        self._states = defaultdict[str, AgreementState](AgreementState)
        for entry in self.log.entries:
            self._states[entry.agreement].apply(entry)
        self._check_known_heads()
        if not self.log.entries and any(self.folder.glob("[!.]*")):
            raise LedgerError(
                f"{self.folder} holds other files, and no log of a site.",
                todo="Choose another folder for the site. If this is one, get it again from its host.",
            )

    @property
    def ledger(self) -> MethodLedger:
        """How a method names this site."""
        return MethodLedger(address=self.site.address, key=str(self.log.signer.key), is_static=True)

    def holds(self, reference: str) -> bool:
        """Whether an agreement is filed here. A site files only finished publications."""
        return reference in self._states

    def state(self, reference: str) -> AgreementState:
        """See `Filings`."""
        if not self.holds(reference):
            raise RegisterError(
                f"The site in {self.site.folder} does not hold that story.",
                todo=f"Check the link. If it is right, the folder is out of date. {GET_IT_AGAIN}",
            )
        return self._states[reference]

    def method(self, state: AgreementState) -> Method:
        """See `Filings`."""
        name = f"{state.reference}/method"
        content = self._read(name)
        if sha256_hex(content) != state.agreement.file:
            raise self._damaged(name)
        return Method.from_bytes(content, "in the site")

    def result(self, entry: RegisterEntry) -> bytes:
        """The file of a result's entry, without a history."""
        assert isinstance(entry.event, ResultEvent)
        with suppress(ZkpError):
            content = with_history(self._read(result_name(entry)), None)
            if sha256_hex(content) == entry.event.file:
                return content
        raise self._damaged(result_name(entry))

    def stories(self) -> list[str]:
        """The reference of each story's first edition, the oldest first."""
        return [
            reference
            for reference, state in self._states.items()
            if not (state.agreement.about or state.agreement.replaces)
        ]

    def resting_on(self, datasets: Container[str]) -> list[str]:
        """The references of the publications that have read one of these datasets."""
        return [
            entry.agreement
            for entry in self.log.entries
            if isinstance(entry.event, HandoverEvent) and entry.event.statement.dataset in datasets
        ]

    def story_of(self, reference: str) -> str:
        """The first edition of the story to which an edition or an answer belongs."""
        return self.editions(self.state(reference).agreement.about or reference)[0].reference

    def parts_of(self, story: str) -> Iterator[AgreementState]:
        """Yields the editions of a story, each with its answers."""
        for edition in self.editions(story):
            yield edition
            yield from map(self.state, self._answer_references(edition.reference))

    def check_clock(self) -> None:
        """Raises `LedgerError` if a new entry would be dated in the future, which no reader accepts."""
        if self.log.entries and is_later(last := self.log.entries[-1].time, utc_now()):
            raise LedgerError(
                f"The site's last entry is dated {last}, which is in the future.",
                todo="Check this machine's clock. If it is right, wait until then, or use a new site. "
                "You can withdraw a story at any time.",
            )

    def append(self, events: Mapping[str, Iterable[Event]]) -> None:
        """Adds the events of some agreements to the log in memory."""
        last = self.log.entries[-1].time if self.log.entries else ""
        # Readers tell a stale copy from a rewritten folder by its date, so no entry may precede an earlier one.
        time = max(last, utc_now())
        for reference, own_events in events.items():
            self.log.extend(apply_events(self._states[reference], reference, own_events, time))

    def remember_head(self) -> None:
        """Stores how far the log has come, so that an older copy of the folder is refused."""
        for path in self._head_files():
            with suppress(OSError):  # The next update takes the newer entries over.
                write_private(path, self.log.checkpoint().text())

    def _answer_references(self, reference: str) -> Sequence[str]:
        return [answer for answer, state in self._states.items() if state.agreement.about == reference]

    def _check_known_heads(self) -> None:
        """Updating an older copy would fork the log, and could bring a withdrawn story back."""
        for path in self._head_files():
            try:
                known = Checkpoint.parse(path.read_text("ascii"))
            except OSError, ValueError, NoteError:
                continue
            if known.size > len(self.log.entries):
                fault = "is an older copy of" if self.log.entries else "does not hold"
                raise LedgerError(
                    f"{self.site.folder} {fault} the site that you have published at {self.site.address}.",
                    why="Updating it would undo your later stories, corrections and withdrawals.",
                    todo=f"{GET_IT_AGAIN} If you have moved it, name it with --site FOLDER. "
                    f"Only if that site was never uploaded, delete {' and '.join(map(str, self._head_files()))}.",
                )
            if known != self.log.checkpoint(known.size):
                raise LedgerError(
                    f"The site in {self.site.folder} contradicts what you have published at {self.site.address}.",
                    why="Two copies of the folder were updated apart from each other.",
                    todo="Use the copy that readers have got. If that is this one, delete "
                    f"{' and '.join(map(str, self._head_files()))}, and publish your own changes again.",
                )

    def _head_files(self) -> list[Path]:
        """A backup has the project's. The data folder's is shared by all projects that publish to the site."""
        name = f"{self.log.signer.name.rpartition('/')[2]}.checkpoint"
        return [folder / name for folder in self.site.private_folders]

    def _read(self, name: str) -> bytes:
        if content := self.changes.get(name):
            return content
        if name in self.changes:  # It is being deleted.
            raise self._damaged(name)
        try:
            return (self.folder / name).read_bytes()
        except OSError:
            raise self._damaged(name) from None

    def _damaged(self, name: str) -> LedgerError:
        return LedgerError(
            f"The site's file {self.folder / name} is missing or was changed.", todo=GET_IT_AGAIN
        )


def result_name(entry: RegisterEntry) -> str:
    """The path of a result below `register/`."""
    return f"{entry.agreement}/{entry.position}.result"
