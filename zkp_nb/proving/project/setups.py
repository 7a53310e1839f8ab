"""The trusted setup of each step: the project's usual one, or the one under which the step's source is signed.

A dataset belongs to one setup, and a proof cannot combine two. So a signed table is used under its signer's setup,
as is everything that is derived from it. Work on other tables stays under the usual setup, and keeps its ids.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProofRejected, SetupError, StatementError, VaultError
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry
from zkp_nb.formats.signed_datasets import MAX_SIGNERS, SignerStatement
from zkp_nb.ledger.keys import own_signer
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, LocalProver, Prover, Task, ceremony
from zkp_nb.proving.project.committing import has_commitments
from zkp_nb.proving.project.kept_datasets import noted_record
from zkp_nb.proving.project.received import EarlierTrail, ReceivedFrame, read_received
from zkp_nb.proving.project.signatures import read_signatures, signatures_revision, signers_setups_folder
from zkp_nb.proving.setup_size import key_grids
from zkp_nb.proving.vault import Vault
from zkp_nb.table import Table
from zkp_nb.util.files import write_private
from zkp_nb.util.modules import imported
from zkp_nb.verification.trust import setup_origin

if TYPE_CHECKING:
    from zkp_nb.proving.remote import RemoteProver

_OWN_NOTE: Final = "own entry "
_DERIVED_NOTE: Final = "under a signer "
_LOST_NOTE: Final = "signature lost "


class SignedDataset(NamedTuple):
    """A dataset at which the project's own stretch of a trail begins, and the digest of its values.

    Attributes:
        statements: those that the user's key may show; for a received frame, those on the sources of its trail.
        received: set if a colleague has delivered it.
    """

    record: DatasetRecord
    digest: bytes
    statements: tuple[SignerStatement, ...]
    received: ReceivedFrame | None = None

    @property
    def signers(self) -> list[str]:
        """The domain or the name of each signer."""
        return [*dict.fromkeys(statement.domain or statement.key_name for statement in self.statements)]


@dataclass
class _Choice:
    """The setup of the running step; "" until it has chosen. `loss` says why it is not that of a signed parent."""

    srs_id: str = ""
    loss: str = ""


@dataclass
class _Adopted:
    """The project's signatures at one `signatures_revision`, by dataset id. `of_other_keys` has digests of values."""

    revision: Hashable = ()
    datasets: dict[str, SignedDataset] = field(default_factory=dict)
    of_other_keys: set[bytes] = field(default_factory=set)


class Setups:
    """A `Prover` that works under the setup of the running step, and the signatures that decide which one that is.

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
        self._is_named = srs.override() is not None or bool(os.environ.get("ZKP_NB_SETUP"))
        self._choice = _Choice()
        self._is_in_scope = False
        self._adopted = _Adopted()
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
        return self._is_in_scope and not self.has_chosen and bool(self.signed_datasets())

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
        signed = self.signed_setups().intersection(wanted)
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
        if self.signed_datasets():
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
        if srs_id == self._usual_id() and not (server and self.is_signers(srs_id)):
            return
        if srs_id not in self._provers and bases.exists():
            ceremony.install(bases)
        with srs.using(srs_id):
            setup = srs.current_srs()
        if rows > (room := srs.usable_rows(setup)):
            raise SetupError(f"A table has {rows:,} rows, and the setup holds {room:,}.")
        if srs_id not in self._provers:
            local = LocalProver(setup)
            self._provers[srs_id] = self._wrap(_ServerProofs(local, server) if server else local)

    # -- signatures ---------------------------------------------------------------------------

    def signed_datasets(self) -> dict[str, SignedDataset]:
        """The project's signed datasets by their ids, the oldest signature first."""
        revision = signatures_revision(self._folder)
        if revision != self._adopted.revision:
            self._adopted = self._read_adopted(revision)
        return self._adopted.datasets

    def _read_adopted(self, revision: Hashable) -> _Adopted:
        adopted = _Adopted(revision)
        for frame in read_received(self._folder):
            record = noted_record(self._vault, frame.dataset)
            digest = self._vault._digest_of(frame.dataset)
            if record and digest:
                adopted.datasets[record.id] = SignedDataset(record, digest, frame.statements, frame)
        signatures = read_signatures(self._folder)
        author = own_signer() if signatures else None
        for statement in (signature.statement for signature in signatures):
            record = noted_record(self._vault, statement.dataset)
            digest = self._vault._digest_of(statement.dataset)
            if record is None or digest is None:
                continue
            if author is None or statement.author != str(author.key):
                adopted.of_other_keys.add(digest)
                continue
            known = adopted.datasets.get(record.id)
            earlier = known.statements if known and not known.received else ()
            adopted.datasets[record.id] = SignedDataset(record, digest, (*earlier, statement)[-MAX_SIGNERS:])
        return adopted

    def signed_setups(self) -> set[str]:
        """The setups of signed datasets that steps may use."""
        datasets = self.signed_datasets().values()
        # Single steps cannot read padding.
        setups = {dataset.record.srs_id for dataset in datasets if not dataset.record.is_padded}
        return set(filter(self._is_allowed, setups))

    def is_signers(self, srs_id: str) -> bool:
        """Whether one of the project's signers made a setup."""
        datasets = (dataset for dataset in self.signed_datasets().values() if dataset.record.srs_id == srs_id)
        return any(statement.contribution for dataset in datasets for statement in dataset.statements)

    def usable(self) -> set[str]:
        """The usual setup and the `signed_setups`."""
        return {self._usual_id(), *self.signed_setups()}

    def _is_allowed(self, srs_id: str) -> bool:
        """Readers may require the usual setup, unless it is a development setup, which convinces nobody."""
        if srs_id == self._usual_id() or self._consent_file(srs_id).exists():
            return True
        if self._is_named:
            return False
        return not self._usual_id() or setup_origin(self.usual.verification_key()) == "dev"

    def _consent_file(self, srs_id: str) -> Path:
        return self._folder / "signatures" / f"{srs_id}.use"

    def allow(self, digest: bytes) -> None:
        """Lets steps use the setup under which these values are signed, from now on.

        Raises:
            StatementError: they are not signed.
        """
        signed = self._signed_with(digest)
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

    def _signed_with(self, digest: bytes | None) -> list[SignedDataset]:
        return [dataset for dataset in self.signed_datasets().values() if dataset.digest == digest]

    def setup_for(self, digest: bytes, among: Collection[str] = ()) -> str:
        """The setup under which steps use these values as signed, preferably one of `among`; "" if there is none."""
        allowed = self.signed_setups()
        setups = [dataset.record.srs_id for dataset in self._signed_with(digest)]
        setups = [srs_id for srs_id in reversed(setups) if srs_id in allowed]
        return next((srs_id for srs_id in setups if srs_id in among), setups[0] if setups else "")

    def rank(self, record: DatasetRecord) -> int:
        """Orders datasets with equal values: a signed one, one derived from such, a usual one, and then copies."""
        signed = self.signed_datasets()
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
        if original in self.signed_datasets() and self._choice.loss:
            self._vault.put_note(_LOST_NOTE + copy, copy, self._choice.loss)

    def signers_of(self, dataset_id: str) -> list[str]:
        """The domain or the name of each signer of a dataset."""
        signed = self.signed_datasets().get(dataset_id)
        return signed.signers if signed and not signed.received else []

    def received(self, dataset_id: str) -> ReceivedFrame | None:
        """How a colleague has delivered a dataset, if one has."""
        signed = self.signed_datasets().get(dataset_id)
        return signed.received if signed else None

    def earlier_trails(self, dataset_ids: Iterable[str]) -> list[EarlierTrail]:
        """The trails of those among some datasets that colleagues have delivered. May raise `VaultError`."""
        signed = self.signed_datasets()
        frames = (signed[table].received for table in dataset_ids if table in signed)
        by_trail = {frame.trail: frame for frame in frames if frame}
        return [frame.earlier_trail(self._folder) for frame in by_trail.values()]

    def why_unsigned(self, dataset_id: str) -> str:
        """Why a dataset lacks the signature that its values have, and the remedy; "" if they have none."""
        if dataset_id in self.signed_datasets():
            return ""
        digest = self._vault._digest_of(dataset_id)
        if not (signed := self._signed_with(digest)):
            is_for_other_key = digest in self._adopted.of_other_keys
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

    # -- own entries --------------------------------------------------------------------------

    def note_own(self, entry: ProofEntry | AssertedEntry) -> None:
        """Remembers that this project made an entry. Its index would not do, since a server could serve another."""
        named = entry.named()
        table = next(iter(named["outputs"] or named["inputs"]))
        self._vault.put_note(_OWN_NOTE + sha256_hex(entry.canonical()), table, "")

    def is_own(self, entry: ProofEntry | AssertedEntry) -> bool:
        """Whether this project made an entry."""
        return self._vault.note(_OWN_NOTE + sha256_hex(entry.canonical())) is not None

    def may_rely_on(self, entry: object, srs_id: str) -> bool:
        """Whether an entry counts for this project. A signer can forge entries under their setup, and log them."""
        if not isinstance(entry, ProofEntry | AssertedEntry):
            return True
        is_signed = any(dataset.record.srs_id == srs_id for dataset in self.signed_datasets().values())
        return not is_signed or self.is_own(entry)


def loss_by(error: SetupError) -> str:
    """Why a step cannot stay under the setup of its signed source, and the remedy."""
    return (
        f"A step needs a larger setup than the signer's, or cannot use theirs. {error.what} "
        'Have the table signed again with setup="public", after `zkp setup public --rows N`.'
    )


class _ServerProofs:
    """Has a server make the proofs, and trusts it with nothing else: it may be run by the maker of the setup."""

    def __init__(self, local: LocalProver, server: RemoteProver) -> None:
        self._local, self._server = local, server

    def verification_key(self) -> bytes:
        return self._local.verification_key()

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        return self._local.commit(table, depth, seed, progress)

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        for held in task.tables.values():
            self._check_commitments(held)
        key = self.verification_key()
        rows = max(held.record.n_rows for held in task.tables.values())
        setup = srs.SetupOverride(srs.srs_id_of(key), srs.lanes_to_send(rows, *key_grids(key)))
        return self._server._under(setup).prove(task, progress)

    def _check_commitments(self, held: CommittedTable) -> None:
        """The server may have committed a table earlier, if the signer's setup is its own."""
        if not has_commitments(self._local, held.table, held.record, held.seed):
            raise ProofRejected(
                f"The server's commitment to {fence(held.record.name)} is to other values than yours.",
                todo="Tell its operator, and go on in a new project folder.",
            )

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        return self._local.open(held, progress)

    def close(self) -> None:
        self._local.close()
