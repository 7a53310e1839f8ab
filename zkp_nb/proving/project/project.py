"""A project: one folder with a vault and a ledger, and the frames of this session that it knows.

Work proceeds from frame to table, commitment, statement, proof, entry and receipt. An opening is stored before its
record is logged, and a proof is logged before its receipt is returned.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final, Literal, TypedDict, Unpack, cast, overload

import numpy as np
import numpy.typing as npt

from zkp_nb.errors import LedgerError, StatementError, TableError, reporting_memory
from zkp_nb.formats.cells.encoding import float_values
from zkp_nb.formats.records import DatasetEntry, DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.progress import Progress
from zkp_nb.proving import LocalProver, Prover
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.disclosure.source import RevealedSource
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.committed_tables import CommittedTables
from zkp_nb.proving.project.dry_run import DryProver, temporary_storage
from zkp_nb.proving.project.folders import LEDGER_FILE, create_folder, is_project, project_folder
from zkp_nb.proving.project.history import LogLine, latest_log_lines, receipts_of
from zkp_nb.proving.project.openings import adopt_table, make_opening
from zkp_nb.proving.project.parent_resolution import Parentage
from zkp_nb.proving.project.partitions.routing import Streams
from zkp_nb.proving.project.publications import PublicationRecord, read_publications
from zkp_nb.proving.project.recorder import Recorder
from zkp_nb.proving.project.setups import Setups
from zkp_nb.proving.project.step import Chosen, Step
from zkp_nb.proving.project.team_prover import TeamProver
from zkp_nb.proving.project.weakness import why_weak
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.proving.vault import Vault
from zkp_nb.proving.vault.step_notes import StepNotes
from zkp_nb.proving.vault.vault import FILE_NAME
from zkp_nb.receipt import Dataset, Receipt, without_project
from zkp_nb.table.index import omitted_index
from zkp_nb.table.rounding import as_floats
from zkp_nb.util.connection import Connection, current_connection, split_addresses
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.known import KnownLogs
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.register.fetching import other_addresses
from zkp_nb.verification.trust import Origin, setup_origin
from zkp_nb.verification.verdict import AnyReceipt, read_receipt

if TYPE_CHECKING:
    from zkp_nb.ledger.questions import Relatives
    from zkp_nb.ledger.remote import RemoteLedger
    from zkp_nb.proving.project.derivations import Derivation

_DASK_SCHEMES: Final = ("tcp://", "tls://")


class _ProveOptions(TypedDict, total=False):
    """The keywords that both overloads of `Project.prove` take."""

    name: str | None
    parents: object
    chosen: Chosen
    hints: Sequence[Claim]
    code: str
    written: Written | None
    derivation: Derivation | None
    progress: Progress | None


class Project:
    """A folder with a vault and a ledger, and the tables committed to them in this session.

    Args:
        folder: created on first use and readable only by its owner. It must hold nothing else.
        prover: where proofs are made; by default in this process.
        ledger: where they are logged; by default in the folder.

    Attributes:
        watched: surrounds `Dataset.prove`, given its `quiet`, and yields where to report progress.
        parentage: finds the tables that a frame may be derived from.
        endorser: signs the user's entries, and keeps signatures and stamps.
        published: the models that claims have disclosed since the project was opened.
        workspace: its parts, for the other packages of zkp_nb. They may change in any release.

    Raises:
        VaultError, LedgerError: the folder's files cannot be opened or are damaged, or it holds other files.
        LedgerInconsistent: the ledger is not the one seen here before.

    Examples:
        >>> project = zkp.Project("audit")
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> print(project.prove(loans, [zkp.sum("age")], name="loans"))
        The sum of age in `loans` is 122. [proven]
    """

    def __init__(
        self, folder: str | Path, prover: Prover | None = None, ledger: Ledger | RemoteLedger | None = None
    ) -> None:
        policy = Policy.from_environment()
        self.folder = folder = Path(folder)
        if not is_project(folder):
            create_folder(folder)
        self._vault = Vault.open(folder / FILE_NAME)
        self._ledger = ledger or Ledger.open(folder / LEDGER_FILE)
        self._logs = KnownLogs.open()
        if isinstance(self._ledger, Ledger):  # A remote one has done so itself.
            self._logs.observe(self._ledger)
        self.endorser = Endorser(folder, self._ledger)
        self._prover: Prover = prover or LocalProver()
        self._setups = Setups(folder, self._vault, self._prover)
        self._tables = CommittedTables(
            self._vault, self._ledger, self._setups, self._append, lambda: self.policy
        )
        self._gate = Gate(self._vault, policy, self._tables.bound_tables)
        self._recorder = Recorder(self._ledger, self._tables, self._gate, self.endorser, self._logs)
        self.watched: Callable[[bool], AbstractContextManager[Progress | None]] = lambda quiet: nullcontext()
        self._is_closed = False
        self._connection: Connection | None = None
        self.parentage = Parentage(self._tables, self._ledger)
        self.published = set[str]()
        self._streams = Streams(folder, self._vault, self._prover)
        self.workspace = self._new_workspace()

    def _new_workspace(self, models: Sequence[Claim] = ()) -> Workspace:
        return Workspace(
            self._ledger,
            self._tables,
            self._gate,
            self._recorder,
            self.parentage,
            self.published,
            self._streams,
            models,
        )

    def _append(self, entry: AnyEntry) -> int:
        return self._recorder.append(entry)

    @classmethod
    def open(cls, folder: str | Path | None = None) -> Project:
        """Returns the project in `folder`, else in `$ZKP_NB_PROJECT`, else in `.zkp` in the working directory.

        If `$ZKP_NB_SERVER` is set, the project uses that server's ledger, with the token `$ZKP_NB_TOKEN` and the prover
        `$ZKP_NB_PROVER`; see `connect`. Even without a server, that may be the address of a Dask scheduler.

        Examples:
            >>> project = zkp.Project.open()
            >>> project.folder.name
            '.zkp'
        """
        connection = current_connection()
        server = connection.server
        setting = connection.prover
        # `connect` refuses other strings.
        chosen = cast('Literal["local", "remote"] | Prover', connection.custom_prover or setting)
        if connection.dask_client or setting.startswith(_DASK_SCHEMES):
            from zkp_nb.proving.distributed import Distributed

            chosen = Distributed(connection.dask_client or setting)
        if not server:
            return cls(project_folder(folder), None if isinstance(chosen, str) else chosen)
        return cls.connect(server, connection.token, prover=chosen, folder=folder)

    @classmethod
    def connect(
        cls,
        url: str,
        token: str | None = None,
        *,
        prover: Literal["local", "remote"] | Prover = "local",
        folder: str | Path | None = None,
        tell: Callable[[str], object] = print,
    ) -> Project:
        """Returns a project that logs to a server's ledger. Openings stay in the local vault.

        Tables are committed under the server's trusted setup, unless you have chosen one, so that a team's trails join.

        Args:
            url: the server's address, such as "https://ledger.example.org", or several with commas between them.
            token: a JWT or an API key; None for a server that allows anonymous reading.
            prover: "local"; "remote" to prove on the server, which then sees the rows; or a `Distributed`.
            folder: as in `open`.
            tell: called with a notice before the first rows are uploaded.

        Raises:
            LedgerError: the server is unreachable or refuses the request, or `prover` is unknown.
            LedgerInconsistent: its log was replaced, shrank or forked since the last connection.

        Examples:
            >>> project = zkp.Project.connect(url, token)
            >>> project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans").receipt.verify().ok
            True
        """
        if isinstance(prover, str) and prover not in ("local", "remote"):
            raise LedgerError(f"There is no prover {prover!r}.", todo='Choose "local" or "remote".')
        from zkp_nb.ledger.remote import RemoteLedger
        from zkp_nb.proving.remote import RemoteProver

        if prover == "remote":
            prover = RemoteProver(url, token, tell=tell)
        # A step may be under a signer's setup, whose key the server then needs.
        ledger = RemoteLedger(url, token, verification_key=lambda: project._setups.verification_key())
        if isinstance(prover, str):
            prover = TeamProver(ledger, lambda: project._vault)
        project: Project = cls(project_folder(folder), prover, ledger)
        is_remote = isinstance(prover, RemoteProver) and prover.url == ledger.url
        fallbacks = tuple(split_addresses(url)[1:] or other_addresses(ledger.url))
        chosen = "remote" if is_remote else "local"
        project._connection = Connection(ledger.url, token, chosen, fallbacks=fallbacks)
        return project

    def __repr__(self) -> str:
        if server := getattr(self.ledger, "url", ""):
            return f"Project(server={server!r}, folder={str(self.folder)!r})"
        return f"Project({str(self.folder)!r})"

    @property
    def ledger(self) -> Ledger | RemoteLedger:
        """The project's ledger."""
        return self._ledger

    @property
    def policy(self) -> Policy:
        """The disclosure policy: what may be published beyond the user's literals and claims. It can be assigned."""
        return self._gate.policy

    @policy.setter
    def policy(self, policy: Policy) -> None:
        self._gate.policy = policy

    def origin_of_setup(self, srs_id: str) -> Origin:
        """Returns who made a trusted setup; "dev" for one that is unknown here.

        Examples:
            >>> project = zkp.Project("audit")
            >>> dataset = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> project.origin_of_setup(dataset.record.srs_id)
            'dev'
        """
        key = self._recorder.verification_key(srs_id)
        return "dev" if key is None else setup_origin(key)

    @property
    def ledger_id(self) -> str:
        """Name of the ledger; every proof made here is bound to it."""
        return self._ledger.id

    def close(self) -> None:
        """Closes the vault, the ledger and the prover.

        Examples:
            >>> zkp.Project("audit").close()
            >>> project = zkp.Project("audit")  # it can be opened again
            >>> project.log()
            []
        """
        self._is_closed = True
        for part in (self._streams, self._setups, self._ledger, self._vault, self._logs, self.endorser):
            part.close()

    def commit(
        self,
        frame: object,
        name: str | None = None,
        *,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        written: Written | None = None,
        progress: Progress | None = None,
    ) -> Dataset:
        """Commits a frame, logs its record and returns the dataset. Content is never committed twice.

        Args:
            frame: a pandas or polars DataFrame, an Arrow table, a path, a LazyFrame or a DuckDB relation. Parquet
                and queries that exceed one grid or the memory budget are committed in partitions.
            name: the public name; by default the variable that holds the frame, or else "data", "data 2" and so on. A
                name that other content has gets a version: "loans, version 2".
            scales: decimal places of numeric columns. Floats are rounded to them, so that sums and means can be proven.
                The column's type records the rounding.
            widths: bit widths of numeric columns (8, 16, 32, or a name such as "uint16"). They are public. Narrower
                columns give smaller and faster proofs. For a column of strings, the most bytes of one, or 0 to
                keep it hashed.
            written: the literals in the code that produced the frame; by default those of the notebook's code.
            progress: see `zkp_nb.progress`.

        Raises:
            TableError: a column cannot be committed; the message names it.
            SetupError, VaultError, LedgerError: the trusted setup or the storage failed. It is safe to retry.

        Examples:
            >>> project = zkp.Project("audit")
            >>> project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans").name
            'loans'
            >>> project.commit(pd.DataFrame({"age": [40, 65]}), "loans").name
            'loans, version 2'
        """
        self._tables.evict_oldest()
        with self._streams.cache_reads():
            if self._streams.is_large(frame):
                if self.policy.outputs_only:
                    raise TableError(
                        "A partitioned table cannot be a source while only outputs are logged.",
                        todo="Load the columns that you need into one frame.",
                    )
                large = self._streams.commit_partitioned(
                    self.workspace, frame, name, progress, (scales, widths)
                )
                dataset = self._recorder.dataset(large.record, large.seconds)
                return self._attach_prover(dataset, " ".join(large.omitted))
            committed = self.workspace.commit(frame, name, scales, widths, progress, written)
            return self._attach_prover(
                self._recorder.dataset(*committed), omitted_index(self._streams.rows(frame))
            )

    def _attach_prover(self, dataset: Dataset, omitted: str = "") -> Dataset:
        return replace(dataset, omitted=omitted, prover=self._prove_dataset)

    def _prove_dataset(
        self, dataset: Dataset, claims: Sequence[Claim], parents: object, *, quiet: bool, dry_run: bool
    ) -> Receipt | Disclosure:
        if self._is_closed:
            raise without_project(dataset)
        with self.watched(quiet) as progress:
            if dry_run:
                return self.prove(dataset, claims, parents=parents, dry_run=True)
            return self.prove(dataset, claims, parents=parents, progress=progress)

    def commit_model(
        self,
        model: object,
        name: str | None = None,
        *,
        written: Written | None = None,
        derivation: Derivation | None = None,
        progress: Progress | None = None,
    ) -> Dataset:
        """Commits a fitted model as a hidden table, and returns the dataset; see `zkp_nb.commit_model`.

        Args:
            written, derivation: as in `prove`, of the code that fitted it.

        Raises:
            StatementError: the model is not fitted, or is of a kind that is not supported.

        Examples:
            >>> from sklearn.linear_model import Ridge
            >>> zkp.Project("audit").commit_model(Ridge().fit([[1], [2], [4]], [2, 3, 7]), "model").columns
            ('coef_0', 'intercept_0')
        """
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.proving.project.models import commit_model

        self._gate.check_scope()
        self._tables.evict_oldest()
        with self._setups.scope():
            record, seconds, note = commit_model(
                self.workspace, model, name, derivation, written or Written(), progress
            )
        return self._attach_prover(self._recorder.dataset(record, seconds), note)

    def dataset(self, frame: object) -> Dataset | None:
        """Returns the committed dataset with this frame's content, or None.

        If there are several, it is the one of the variable that holds the frame, or else the newest.

        Examples:
            >>> project = zkp.Project("audit")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> project.dataset(df) is None
            True
            >>> project.commit(df, "loans").id == project.dataset(df).id
            True
        """
        record = self._streams.find(self.workspace, frame)
        return None if record is None else self._attach_prover(self._recorder.dataset(record))

    def opening(self, frame: object, progress: Progress | None = None) -> Opening:
        """Returns the opening of a frame or dataset, with which a recipient can check the table against its
        commitment.

        Raises:
            StatementError: the frame was never committed in this project.

        Examples:
            >>> project = zkp.Project("audit")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> receipt = project.commit(df, "loans").receipt
            >>> zkp.verify(receipt, table=df, opening=project.opening(df)).ok
            True
        """
        return make_opening(self.workspace, self._prover, frame, progress)

    def adopt(self, frame: object, receipt: AnyReceipt, opening: AnyOpening) -> Dataset:
        """Returns a frame as the dataset that someone else committed, so that proofs here continue from theirs.

        Args:
            receipt: their receipt that names the dataset: a `.zkp` file, its bytes, or an object.
            opening: the `.opening` file that came with the frame.

        Raises:
            ReceiptError: the receipt is invalid, or the frame is not the table that it names.
            SetupError: the table was committed under another trusted setup.

        Examples:
            >>> theirs, ours = zkp.Project("theirs"), zkp.Project("ours")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = theirs.commit(df, "loans")
            >>> ours.adopt(df, dataset.receipt, theirs.opening(df)).id == dataset.id
            True
        """
        return self._attach_prover(
            adopt_table(self.workspace, self._prover, self.endorser, frame, receipt, opening)
        )

    def values(self, dataset_id: str, column: str) -> npt.NDArray[np.float64] | list[str | None] | None:
        """Returns a committed column: floats with NaN for null, or strings if it has few distinct ones.

        The result is None for other columns, and for a table that is not in memory.

        Examples:
            >>> project = zkp.Project("audit")
            >>> dataset = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> project.values(dataset.id, "age")
            array([17., 40., 65.])
        """
        columns = self._tables[dataset_id].table.columns if dataset_id in self._tables else ()
        match = next((each for each in columns if each.name == column), None)
        if match is None or match.type.wide:
            return None
        if match.type.kind in ("int", "decimal", "float64"):
            return float_values(as_floats(match))
        return match.row_texts_if_known() if match.type.kind == "text" else None

    def ids_of(self, digest: bytes) -> list[str]:
        """Returns the ids of the datasets with this content digest, including those whose proof is in progress.

        Examples:
            >>> from zkp_nb.table import from_frame
            >>> project = zkp.Project("audit")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = project.commit(df, "loans")
            >>> project.ids_of(from_frame(df).digest) == [dataset.id]
            True
        """
        return self._vault.datasets_of(digest)

    def _digest_of(self, dataset_id: str) -> bytes | None:
        """The content digest of one of this project's own datasets; None for any other."""
        return self._vault._digest_of(dataset_id)

    @property
    def _step_notes(self) -> StepNotes:
        """What the user did to make each dataset."""
        return StepNotes(self._vault)

    def _why_weak(self, index: int) -> Reason:
        """Why the step of an entry is not exact, with a remedy."""
        return why_weak(self.workspace, self.receipt(index))

    def _signers_of(self, dataset_id: str) -> tuple[str, ...]:
        """The names of those who signed one of this project's datasets, or handed it over."""
        handovers = self.endorser.handovers_of(dataset_id)
        custodians = (handover.organisation or handover.key.partition("+")[0] for handover in handovers)
        return tuple(dict.fromkeys([*self._setups.signed.signers_of(dataset_id), *custodians]))

    def _signed_records(self) -> list[DatasetRecord]:
        """The datasets that someone has signed for this project, or that a colleague has delivered to it."""
        return [dataset.record for dataset in self._setups.signed.by_id().values()]

    def _publications(self) -> list[PublicationRecord]:
        """The notebooks that were published from this project, the oldest first."""
        return read_publications(self.folder)

    def newest_ids(self, limit: int) -> list[str]:
        """Returns the ids of the datasets that this project committed last, in any session, the newest first.

        Examples:
            >>> project = zkp.Project("audit")
            >>> dataset = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> project.newest_ids(10) == [dataset.id]
            True
        """
        return self._vault.newest(limit)

    @overload
    def prove(
        self,
        frame: object,
        claims: Sequence[Claim] = (),
        *,
        dry_run: Literal[True],
        **options: Unpack[_ProveOptions],
    ) -> Disclosure: ...

    @overload
    def prove(
        self,
        frame: object,
        claims: Sequence[Claim] = (),
        *,
        dry_run: Literal[False] = False,
        **options: Unpack[_ProveOptions],
    ) -> Receipt: ...

    @reporting_memory("prove this")
    def prove(
        self,
        frame: object,
        claims: Sequence[Claim] = (),
        *,
        name: str | None = None,
        parents: object = (),
        chosen: Chosen = None,
        hints: Sequence[Claim] = (),
        code: str = "",
        written: Written | None = None,
        derivation: Derivation | None = None,
        dry_run: bool = False,
        progress: Progress | None = None,
    ) -> Receipt | Disclosure:
        """Returns a receipt that proves claims about a frame or, without claims, how it was derived.

        Args:
            frame: committed first if it is new.
            claims: if empty, the strongest statement that links the frame to a parent is proven.
                If there is none, the change is logged as asserted. A frame without parents is proven to conform to its
                schema.
            name: the public name of the dataset, if this call commits it.
            parents: the frames or datasets that it may be derived from. By default those that the notebook's code used,
                or else all that this session knows.
            chosen: ids of the parents that rows and columns are known to be selected from, or a function that
                returns them; by default those in `parents`, or those that the code selects from. For any other
                parent, a selection is proven only if the match is unlikely to be a coincidence.
            hints: claims to try; each is checked against the data. Filters and claims that compute columns row by row
                are composed into one plan, in their order or in reverse.
            code: the code that produced the frame. For an asserted change, the vault keeps it and the log gets it with
                literals masked.
            written: the literals in that code; by default the constants of the hints. Other constants are published
                only if they are labels or aggregates.
            derivation: what a front end has read in that code.
            dry_run: prove and log nothing, and return what the receipt would disclose.
            progress: see `zkp_nb.progress`.

        Raises:
            StatementFalse: a claim does not hold.
            StatementError: a claim does not apply to this frame.
            EntryTooLarge: the claims do not fit in one entry of the log.
            TableError, SetupError, LedgerError: as in `commit`.

        Examples:
            >>> project = zkp.Project("audit")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> loans = project.commit(df, "loans")
            >>> print(project.prove(df[df.age >= 18], [zkp.filter("age >= 18")], name="adults", parents=loans))
            `adults` is exactly the rows of `loans` with age >= 18, in any order. [proven]
        """
        if dry_run:
            with self.dry_run() as dry:
                return dry.prove(
                    frame,
                    claims,
                    name=name,
                    parents=parents,
                    chosen=chosen,
                    hints=hints,
                    code=code,
                    written=written,
                    derivation=derivation,
                ).disclosed
        for claim in claims:
            if not isinstance(claim, Claim):
                raise StatementError(
                    f"What is proven is a claim, and this is {'text' if isinstance(claim, str) else 'none'}.",
                    todo='Call one, as in prove(zkp.mean("price")) or prove(zkp.filter("price > 5")).',
                )
        self._gate.check_scope()
        self._tables.evict_oldest()

        def prove_step() -> Receipt:
            named = [*parents] if isinstance(parents, (list, tuple)) else [parents]
            others = [other for claim in claims for other in claim.others]
            others += [claim.compared.frame for claim in claims if claim.compared]
            if any(map(self._streams.is_large, [frame, *named, *others])):
                self._setups.keep_usual("Partitioned tables are proven under your usual setup.")
                return self._streams.prove(self.workspace, frame, claims, name, named, progress)
            step = Step(self.workspace, frame, name, parents, claims, hints, written, progress)
            return step.prove_claims() if claims else step.prove_derivation(derivation, chosen, code)

        with self._streams.cache_reads():
            return self.workspace.in_a_setup_with_room(prove_step)

    @contextmanager
    def dry_run(self) -> Iterator[Project]:
        """Yields a temporary copy of this project, for previewing what receipts would disclose.

        Nothing done in the copy is kept, and its receipts have no valid proofs.

        Examples:
            >>> project = zkp.Project("audit")
            >>> with project.dry_run() as dry:
            ...     dry.prove(pd.DataFrame({"age": [17, 40, 65]}), [zkp.mean("age")]).disclosed.steps
            ('mean',)
            >>> project.log()
            []
        """
        with temporary_storage(self._vault, self.folder) as (vault, ledger):
            dry = copy.copy(self)
            dry._vault, dry._ledger, dry._prover = vault, ledger, DryProver(self._prover)
            dry._setups = Setups(self.folder, vault, dry._prover, DryProver)
            dry._tables = self._tables.copy(vault, ledger, dry._setups, dry._append)
            dry._gate, dry.published = self._gate.copy(vault, dry._tables.bound_tables), {*self.published}
            dry._recorder = self._recorder.for_dry_run(ledger, dry._tables, dry._gate)
            dry.parentage = self.parentage.with_tables(dry._tables)
            dry._streams = self._streams.copy(vault, dry._prover)
            dry.workspace = dry._new_workspace(self.workspace.models)
            records = [DatasetEntry(record=self._tables[each].record) for each in self._tables]
            ledger.extend(records, verifier=dry._recorder.verify)
            yield dry

    def history(self, frame: object) -> list[Receipt]:
        """Returns every receipt that names a dataset, or a frame's content under any column types, oldest first.

        Raises:
            StatementError: the frame was never committed in this project.

        Examples:
            >>> project = zkp.Project("audit")
            >>> loans = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> [each.status for each in project.history(loans)]
            ['committed']
        """
        return receipts_of(self.workspace, frame)

    def log(self, limit: int = 50) -> list[LogLine]:
        """Returns the latest entries of the ledger, newest first.

        An entry that this version cannot read has the status "unreadable". The witness tables of plans
        count towards `limit`, but get no line.

        Examples:
            >>> project = zkp.Project("audit")
            >>> loans = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> [(line.index, line.status) for line in project.log()]
            [(0, 'committed')]
        """
        return latest_log_lines(self._ledger, limit)

    def descendants(self, table: str, *, column: str | None = None) -> Relatives:
        """Returns the tables of the ledger that came from a table, or from one of its columns, the nearest first.

        Each has its `name`, `id`, `rows`, `grade`, `made` and `deliveries`. Their proofs are verified. On a server,
        the list has your teammates' tables too, and its names and dates are the server's word.

        Args:
            table: its name, or at least 16 digits of its id. Of a table's versions, a name means the newest.

        Raises:
            LedgerError: no table matches or several do, or the receipts do not bear the answer out.

        Examples:
            >>> project = zkp.Project("audit")
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> _ = project.commit(loans, "loans")
            >>> _ = project.prove(loans.head(2), [zkp.slice(0, 2)], name="first", parents=loans)
            >>> [(table.name, table.grade) for table in project.descendants("loans")]
            [('first', 'proven')]
        """
        from zkp_nb.ledger.questions import Asker

        return Asker(self._ledger).relatives(table, "descendants", column)

    def ancestors(self, table: str) -> Relatives:
        """Returns the tables of the ledger that a table came from, as `descendants` does.

        Examples:
            >>> project = zkp.Project("audit")
            >>> _ = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> len(project.ancestors("loans"))
            0
        """
        from zkp_nb.ledger.questions import Asker

        return Asker(self._ledger).relatives(table, "ancestors")

    def receipt(self, index: int) -> Receipt:
        """Returns the receipt of the ledger entry at an index.

        Raises:
            LedgerError: there is no such entry.

        Examples:
            >>> project = zkp.Project("audit")
            >>> loans = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> project.receipt(loans.index).status
            'committed'
        """
        return self._recorder.receipt(index)

    def stamp(self, *, timestamp: str | None = None, witness: str | None = None) -> int:
        """Has third parties date all entries so far, and returns their number. Receipts then carry the stamps.

        Args:
            timestamp: the URL of an RFC 3161 timestamp authority.
            witness: the URL of a C2SP witness that knows the ledger's key.

        Raises:
            LedgerError: no service is named, or one is unreachable or refuses.

        Examples:
            >>> project = zkp.Project("audit")
            >>> loans = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> project.stamp(timestamp="https://tsa.example.org")  # doctest: +SKIP
            1
        """
        return self.endorser.stamp(timestamp, witness)

    def reveal(self, receipt: AnyReceipt) -> RevealedSource:
        """Returns the source code of an asserted step, with the salt that lets a reader check it against the
        receipt.

        Raises:
            ReceiptError: the receipt has no hidden source code.
            VaultError: it was made in another project.

        Examples:
            >>> project = zkp.Project("audit")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> receipt = project.prove(df**5 % 97, parents=df, code="out = df**5 % 97")
            >>> project.reveal(receipt).code
            'out = df**5 % 97'
        """
        return self._gate.reveal(read_receipt(receipt).entry)

    def source_of(self, receipt: Receipt) -> str | None:
        """Returns the source code of an asserted step; None for any other receipt, or one from another project.

        Examples:
            >>> project = zkp.Project("audit")
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> receipt = project.prove(df**5 % 97, parents=df, code="out = df**5 % 97")
            >>> receipt.status, project.source_of(receipt)
            ('asserted', 'out = df**5 % 97')
        """
        return self._gate.source_of(receipt.file.entry)

    def hidden_columns(self, dataset: Dataset) -> dict[str, str]:
        """Returns the private names of a dataset's hidden columns, keyed by their public aliases.

        A column name is hidden if it would disclose a cell value, as after a pivot on a private column.

        Examples:
            >>> project = zkp.Project("audit")
            >>> loans = project.commit(pd.DataFrame({"age": [17, 40, 65]}), "loans")
            >>> project.hidden_columns(loans)
            {}
        """
        return {alias: real for real, alias in self._gate.naming_of(dataset.id).hidden.items()}
