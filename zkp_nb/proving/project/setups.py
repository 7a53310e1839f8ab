"""The trusted setup of each step: the project's usual one, or the one under which the step's source is signed.

A dataset belongs to one setup, and a proof cannot combine two. So a signed table is used under its signer's setup,
as is everything that is derived from it. Work on other tables stays under the usual setup, and keeps its ids.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.errors import SetupError, StatementError, VaultError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, LocalProver, Prover, Task, ceremony
from zkp_nb.proving.project.server_proofs import ServerProofs
from zkp_nb.proving.project.signatures import signers_setups_folder
from zkp_nb.proving.project.signed_datasets import SignedDatasets
from zkp_nb.proving.vault import Vault
from zkp_nb.table import Table
from zkp_nb.util.files import write_private
from zkp_nb.util.modules import imported
from zkp_nb.verification.trust import setup_origin

if TYPE_CHECKING:
    pass

_DERIVED_NOTE: Final = "under a signer "
_LOST_NOTE: Final = "signature lost "


@dataclass
class _Choice:
    """The setup of the running step; "" until it has chosen. `loss` says why it is not that of a signed parent."""

    srs_id: str = ""
    loss: str = ""


class Setups:
    """A `Prover` that works under the setup of the running step, which the project's signatures decide.

    Args:
        usual: the project's own prover.
        wrap: is applied to the prover of every other setup.
    """

    def __init__(
        self,
        folder: Path,
        vault: Vault,
        usual: Prover,
        wrap: Callable[[Prover], Prover] = lambda prover: prover,
    ) -> None:
        self._folder, self._vault, self._wrap = folder, vault, wrap
        self.usual = usual
        # An agreement's setup, and one that the environment names, are not left without being asked.
        self._is_named = srs.is_named()
        self._choice = _Choice()
        self._is_in_scope = False
        self.signed = SignedDatasets(folder, vault)
        self._provers: dict[str, Prover] = {}

    # -- the prover ---------------------------------------------------------------------------

    def verification_key(self) -> bytes:
        """See `Prover`."""
        return self._prover().verification_key()

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        """See `Prover`."""
        return self._prover().commit(table, depth, seed, progress)

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        """See `Prover`."""
        return self._prover().prove(task, progress)

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        """See `Prover`."""
        return self._prover().open(held, progress)

    def close(self) -> None:
        """Closes all provers."""
        for prover in (*self._provers.values(), self.usual):
            prover.close()

    def _prover(self) -> Prover:
        return self._provers.get(self._choice.srs_id, self.usual)

    # -- the setup of a step ------------------------------------------------------------------

    @contextmanager
    def scope(self) -> Iterator[None]:
        """Ends any choice that is made inside it. One that was made before stays."""
        before = self._choice, self._is_in_scope
        self._is_in_scope = True
        try:
            yield
        finally:
            self._choice, self._is_in_scope = before

    @property
    def has_chosen(self) -> bool:
        """Whether a step is running, and has its setup. In a project without signatures, none ever chooses."""
        return bool(self._choice.srs_id)

    @property
    def must_choose(self) -> bool:
        """Whether the project has signatures, and the running step has no setup yet.

        Outside a `scope` nothing may be chosen, since the choice would stay for all later steps.
        """
        return self._is_in_scope and not self.has_chosen and bool(self.signed.by_id())

    @property
    def is_changed(self) -> bool:
        """Whether the running step is under another setup than the usual one."""
        return self.has_chosen and self._choice.srs_id != self._usual_id()

    def choose(self, wanted: Collection[str], rows: int = 0) -> None:
        """Takes the setup that a step's tables call for, or the usual one if that is impossible. Requires `scope`.

        Args:
            wanted: the setups of its tables.
            rows: of its largest table.
        """
        signed = self.signed_setups(wanted)
        if len(signed) > 1:
            self.keep_usual(
                "A step joins tables that were signed under different setups. "
                'Ask one signer for all of them, or ask each with setup="public".'
            )
            return
        if not signed:
            self.keep_usual()
            return
        (srs_id,) = signed
        try:
            self._load_prover(srs_id, rows)
        except SetupError as error:
            self.keep_usual(loss_by(error))
        else:
            self._choice = _Choice(srs_id)

    def keep_usual(self, loss: str = "") -> None:
        """Takes the usual setup. Requires `scope`."""
        if self.signed.by_id():
            self._choice = _Choice(srs.srs_id_of(self.usual.verification_key()), loss)

    def _usual_id(self) -> str:
        """It is "" for a development setup that does not exist yet. Making one just for its id would take a second."""
        is_unmade = isinstance(self.usual, LocalProver) and self.usual.has_no_setup_yet()
        return "" if is_unmade else srs.srs_id_of(self.usual.verification_key())

    def current_id(self) -> str:
        """The id of the running step's setup, or else of the usual one; "" if that does not exist yet."""
        return self._choice.srs_id or self._usual_id()

    def _load_prover(self, srs_id: str, rows: int) -> None:
        """Installs a setup on first use. Raises `SetupError` if it is damaged, or has no room for so many rows."""
        bases = signers_setups_folder(self._folder) / f"{srs_id}.bases"
        remote = imported("zkp_nb.proving.remote")
        server = self.usual if remote and isinstance(self.usual, remote.RemoteProver) else None
        if srs_id == self._usual_id() and not (server and self.signed.is_signers(srs_id)):
            return
        if srs_id not in self._provers and bases.exists():
            ceremony.install(bases)
        with srs.using(srs_id):
            setup = srs.current_srs()
        if rows > (room := srs.usable_rows(setup)):
            raise SetupError(f"A table has {rows:,} rows, and the setup holds {room:,}.")
        if srs_id not in self._provers:
            local = LocalProver(setup)
            self._provers[srs_id] = self._wrap(ServerProofs(local, server) if server else local)

    # -- the setups of signed datasets --------------------------------------------------------

    def signed_setups(self, among: Iterable[str]) -> set[str]:
        """Those of some setups that have signed datasets, and that steps may use."""
        # Single steps cannot read padding.
        setups = filter(self.signed.has_unpadded, set(among))
        return set(filter(self._is_allowed, setups))

    def usable(self, among: Iterable[str]) -> set[str]:
        """The usual setup and the `signed_setups`."""
        return {self._usual_id(), *self.signed_setups(among)}

    def _is_allowed(self, srs_id: str) -> bool:
        """Readers may require the usual setup, unless it is a development setup, which convinces nobody."""
        if srs_id == self._usual_id() or self._consent_file(srs_id).exists():
            return True
        if self._is_named:
            return False
        if getattr(self.usual, "has_servers_setup", False):  # The user has not chosen it.
            return True
        return not self._usual_id() or setup_origin(self.usual.verification_key()) == "dev"

    def _consent_file(self, srs_id: str) -> Path:
        return self._folder / "signatures" / f"{srs_id}.use"

    def allow(self, digest: bytes) -> None:
        """Lets steps use the setup under which these values are signed, from now on.

        Raises:
            StatementError: they are not signed.
        """
        signed = self.signed.with_values(digest)
        if not signed:
            raise StatementError(
                "Nobody has signed the values of this frame for your key.",
                todo="Write a request with zkp.request_signature(df), and adopt the reply.",
            )
        try:
            write_private(self._consent_file(signed[-1].record.srs_id), "")
        except OSError as error:
            raise VaultError(
                f"The project {self._folder} cannot be written.", why=f"{error.strerror}."
            ) from None

    def setup_for(self, digest: bytes, among: Collection[str] = ()) -> str:
        """The setup under which steps use these values as signed, preferably one of `among`; "" if there is none."""
        setups = [dataset.record.srs_id for dataset in self.signed.with_values(digest)]
        allowed = self.signed_setups(setups)
        setups = [srs_id for srs_id in reversed(setups) if srs_id in allowed]
        return next((srs_id for srs_id in setups if srs_id in among), setups[0] if setups else "")

    def rank(self, record: DatasetRecord) -> int:
        """Orders datasets with equal values: a signed one, one derived from such, a usual one, and then copies."""
        signed = self.signed.by_id()
        if not signed or record.id in signed:
            return 0
        if self.setup_of_trail(record.id):
            return 1
        return 2 if record.srs_id == self._usual_id() else 3

    def note_committed(self, dataset_id: str) -> None:
        """Remembers a frame that a step has committed under a signer's setup."""
        if self.is_changed and not self.setup_of_trail(dataset_id):
            self._vault.put_note(_DERIVED_NOTE + dataset_id, dataset_id, self._choice.srs_id)

    def setup_of_trail(self, dataset_id: str) -> str:
        """The signer's setup under which a step has committed a frame; "" for copies and all other datasets."""
        return self._vault.note(_DERIVED_NOTE + dataset_id) or ""

    def note_copied(self, original: str, copy: str) -> None:
        """Remembers why the running step uses a copy of a signed dataset, for `why_unsigned`."""
        if original in self.signed.by_id() and self._choice.loss:
            self._vault.put_note(_LOST_NOTE + copy, copy, self._choice.loss)

    def drafts_signed_since(self, dataset_ids: Iterable[str]) -> list[str]:
        """Returns those of some datasets that lack their signature only because they were committed before it."""
        signed = self.signed.by_id()
        if not signed:
            return []
        drafts = []
        for dataset_id in dataset_ids:
            digest = self._vault._digest_of(dataset_id)
            if digest is None or dataset_id in signed:
                continue
            if all(dataset.received for dataset in self.signed.with_values(digest)):
                continue
            if self.setup_for(digest) and not self._vault.note(_LOST_NOTE + dataset_id):
                drafts.append(dataset_id)
        return drafts

    def why_unsigned(self, dataset_id: str) -> str:
        """Why a dataset lacks the signature that its values have, and the remedy; "" if they have none."""
        if dataset_id in self.signed.by_id():
            return ""
        digest = self._vault._digest_of(dataset_id)
        if not (signed := self.signed.with_values(digest)):
            is_for_other_key = self.signed.is_for_other_key(digest)
            return "Its values were signed for another key than yours." if is_for_other_key else ""
        record = signed[-1].record
        lead = f"{fence(signed[-1].signers[-1])} signed the values of {fence(record.name)}"
        if received := signed[-1].received:
            lead = f"{fence(received.author_name)} delivered the values of {fence(record.name)}"
        if record.is_padded:
            return f"{lead} with a hidden row count, which single steps cannot use."
        if not self.setup_for(signed[-1].digest):
            return (
                f"{lead} under another trusted setup than yours. If your readers do not require yours, "
                "call .zkp.use_signature() on that frame, and run the cells again."
            )
        if loss := self._vault.note(_LOST_NOTE + dataset_id):
            return f"{lead}, but the signature is lost here. {loss}"
        return f"{lead} after these steps were proven. Run their cells again."


def loss_by(error: SetupError) -> str:
    """Why a step cannot stay under the setup of its signed source, and the remedy."""
    return (
        f"A step needs a larger setup than the signer's, or cannot use theirs. {error.what} "
        'Have the table signed again with setup="public", after `zkp setup public --rows N`.'
    )
