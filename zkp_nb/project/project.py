"""A project: one folder with a vault and a ledger, and the frames of this session that it knows.

Everything a user does goes through here, in one order: frame, table, commitment, statement, proof,
entry, receipt. What must not be lost is written first: the opening before the record that it opens,
the proof before anybody is told of it.
"""

from __future__ import annotations

import base64
import copy
import os
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from importlib.metadata import version
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, Literal, TypedDict, Unpack, overload

import numpy as np
import numpy.typing as npt

from zkp_nb.disclosure.gate import Gate
from zkp_nb.disclosure.policy import Policy
from zkp_nb.disclosure.report import Disclosure
from zkp_nb.disclosure.source import RevealedSource
from zkp_nb.disclosure.written import Written
from zkp_nb.errors import LedgerError, ReceiptError, SetupError, StatementError, VaultError, reporting_memory
from zkp_nb.ledger import Ledger, LoggedEntry
from zkp_nb.ledger.known import KnownLogs
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.ledger.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.progress import Progress
from zkp_nb.project.committed_tables import CommittedTables, Content, VariableAt
from zkp_nb.project.dry_run import DryProver, throwaway
from zkp_nb.project.parent_resolution import Parentage
from zkp_nb.proving import LocalProver, Prover, Task
from zkp_nb.proving.types import TypeProver
from zkp_nb.receipt import Dataset, Receipt, Timings
from zkp_nb.srs import known_key, srs_id_of
from zkp_nb.statements import BoundTable, Claim, Statement, conjunction, path
from zkp_nb.statements.bound_table import uncommitted
from zkp_nb.statements.claims import conforms
from zkp_nb.statements.exactness import weaknesses
from zkp_nb.statements.inference.empty import check_provable, with_rows
from zkp_nb.statements.inference.precision import rounded_where_said
from zkp_nb.statements.sentences import stated
from zkp_nb.storage.sqlite import make_private_folder
from zkp_nb.table import ColumnType, Table
from zkp_nb.table.cells import float_values
from zkp_nb.table.frames import at_hand
from zkp_nb.table.index import omitted_index
from zkp_nb.table.rounding import as_floats
from zkp_nb.vault import Vault
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.trust import Origin, origin_of
from zkp_nb.verification.verdict import (
    AnyReceipt,
    Status,
    assumes_types,
    read_receipt,
    sentence_of,
    status_of,
    verify,
    verify_entry,
)

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger

PROVER: Final = f"zkp-nb/{version('zkp-nb')}"
_VAULT: Final = "vault.sqlite"


@dataclass(frozen=True)
class LogLine:
    """One entry of the ledger, for people."""

    index: int
    when: str
    status: Status | Literal["unreadable"]
    sentence: str
    exact: bool = False


class _ProveOptions(TypedDict, total=False):
    """The keywords that both overloads of `Project.prove` take."""

    name: str | None
    parents: object
    chosen: Collection[str] | None
    hints: Sequence[Claim]
    code: str
    written: Written | None
    progress: Progress | None


def project_folder(folder: str | Path | None = None) -> Path:
    """The folder itself, else `$ZKP_NB_PROJECT`, else `.zkp` of the working directory."""
    return Path(folder or os.environ.get("ZKP_NB_PROJECT") or ".zkp").absolute()


def is_project(folder: Path) -> bool:
    """Whether a project was begun in the folder; nothing is made."""
    return (folder / _VAULT).exists()


class Project:
    """Vault, ledger and the session's known tables, in one folder.

    Args:
        folder: made on first use, readable by its owner alone; holds nothing else.
        prover: where proofs are made; by default in this process.
        ledger: where they are logged; by default in the folder.

    Attributes:
        variable_of: the variable that holds a frame, None where that is not known. Records call a frame so that
            is committed without a name, such as a parent.
        written_of: what the user wrote in the code that made a variable's value; nothing where no code is known.
        parentage: knows which tables a frame may have come from.
        published: models that claims told this ledger's readers since the project was opened.

    Raises:
        VaultError, LedgerError: the folder's files cannot be opened or are damaged, or it holds other things.
        LedgerInconsistent: the ledger is not the one that was seen here before.
    """

    def __init__(
        self, folder: str | Path, prover: Prover | None = None, ledger: Ledger | RemoteLedger | None = None
    ) -> None:
        policy = Policy.from_environment()
        self.folder = folder = Path(folder)
        if not is_project(folder):
            _begin(folder)
        self._vault = Vault.open(folder / _VAULT)
        self._gate = Gate(self._vault, policy, self._at_hand)
        self._dry = False
        self._ledger = ledger or Ledger.open(folder / "ledger.sqlite")
        self._logs = KnownLogs.open()
        self._logs.observe(self._ledger)
        self._prover: Prover = prover or LocalProver()
        self._types = TypeProver(self._prover, self._ledger.find)
        self._tables = CommittedTables(self._vault, self._ledger, self._prover, self._append)
        self.variable_of: Callable[[object], VariableAt | None] = lambda frame: None
        self.written_of: Callable[[VariableAt], Written] = lambda variable: Written()
        self.parentage = Parentage(self._tables, self._ledger)
        self.published = set[str]()

    @classmethod
    def open(cls, folder: str | Path | None = None) -> Project:
        """The project in `folder`, in `$ZKP_NB_PROJECT`, or in `.zkp` of the working directory.

        Where `$ZKP_NB_SERVER` names a server, the project is on its ledger, with the token `$ZKP_NB_TOKEN` and
        the prover `$ZKP_NB_PROVER`; see `connect`.
        """
        server = os.environ.get("ZKP_NB_SERVER")
        if not server:
            return cls(project_folder(folder))
        chosen: Any = os.environ.get("ZKP_NB_PROVER") or "local"
        return cls.connect(server, os.environ.get("ZKP_NB_TOKEN") or None, prover=chosen, folder=folder)

    @classmethod
    def connect(
        cls,
        url: str,
        token: str | None = None,
        *,
        prover: Literal["local", "remote"] = "local",
        folder: str | Path | None = None,
        tell: Callable[[str], object] = print,
    ) -> Project:
        """A project on the ledger of a server; openings stay in the local folder's vault.

        Args:
            url: of the server, "https://ledger.example.org".
            token: a JWT or an API key; None where the server lets everybody read.
            prover: "local", or "remote" to prove on the server, which then sees the rows.
            folder: as for `open`.
            tell: is given one sentence before the first rows are uploaded.

        Raises:
            LedgerError: the server cannot be reached or refuses, or there is no such prover.
            LedgerInconsistent: it shows another log than before, or one that shrank or forked.
        """
        if prover not in ("local", "remote"):
            raise LedgerError(f"There is no prover {prover!r}.", todo='Choose "local" or "remote".')
        from zkp_nb.ledger.remote import RemoteLedger
        from zkp_nb.proving.remote import RemoteProver

        chosen: Prover = RemoteProver(url, token, tell=tell) if prover == "remote" else LocalProver()
        ledger = RemoteLedger(url, token, verification_key=chosen.verification_key)
        return cls(project_folder(folder), chosen, ledger)

    def __repr__(self) -> str:
        return f"Project({str(self.folder)!r})"

    @property
    def ledger(self) -> Ledger | RemoteLedger:
        """The project's ledger."""
        return self._ledger

    @property
    def policy(self) -> Policy:
        """What may be published beyond the user's literals and claims; it can be replaced."""
        return self._gate.policy

    @policy.setter
    def policy(self, policy: Policy) -> None:
        self._gate.policy = policy

    def origin_of_setup(self, srs_id: str) -> Origin:
        """Who made a set-up; one of which nothing is known here is its maker's own."""
        key = self._key_of(srs_id)
        return "dev" if key is None else origin_of(key)

    def _key_of(self, srs_id: str) -> bytes | None:
        """The verification key of a set-up: of the one in use, or of one before."""
        key = self._prover.verification_key()
        return key if srs_id_of(key) == srs_id else known_key(srs_id)

    @property
    def ledger_id(self) -> str:
        """Name of the ledger; every proof made here is bound to it."""
        return self._ledger.id

    def close(self) -> None:
        """Releases the files."""
        for part in (self._prover, self._ledger, self._vault, self._logs):
            part.close()

    # -- committing ---------------------------------------------------------------------------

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
        """Commits a frame and logs its record. Content that is known already is not committed twice.

        Args:
            frame: pandas or polars DataFrame, or an Arrow table.
            name: what the record calls it; by default the variable that holds it. Where another content has that
                name, its next version: "loans, version 2". Where there is no variable, "data", "data 2" and so on.
            scales: decimal places of columns of numbers. Floats that have no last digit are rounded, which the type
                of their column says; they have sums and means then.
            widths: bits of columns of numbers (8, 16, 32, or a name such as "uint16"); everybody may see them,
                and narrower columns have smaller and faster proofs.
            written: what the user wrote in the code that made the frame; by default what `written_of` says.
            progress: see `zkp_nb.progress`.

        Raises:
            TableError: a column cannot be committed; the sentence names it.
            SetupError, VaultError, LedgerError: see there. Nothing is lost: run it again.
        """
        self._tables.make_room()
        dataset = self._dataset(*self._commit(frame, name, scales, widths, progress, written))
        return replace(dataset, omitted=omitted_index(frame))

    def _commit(
        self,
        frame: object,
        name: str | None = None,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        progress: Progress | None = None,
        written: Written | None = None,
    ) -> tuple[DatasetRecord, float | None]:
        variable = self.variable_of(frame)
        sources = self.parentage.said(variable)
        content = self._tables.read(frame, scales, widths, sources, variable)
        content = self._screened(content, sources, written or self._written(variable))
        return self._tables.commit(content, name, variable, progress)

    def _written(self, variable: VariableAt | None) -> Written:
        return Written() if variable is None else self.written_of(variable)

    def _screened(
        self,
        content: Content,
        sources: Sequence[str],
        written: Written,
        claims: Sequence[Claim] = (),
        hints: Sequence[Claim] = (),
    ) -> Content:
        """The content under column names that may be public, and the datasets that have it under these."""
        table, parents = content.table, [*map(self._subject_alone, sources)]
        if content.known and "values" not in self.policy.publish:
            naming = self._gate.naming_of(content.known[0].record.id)
        else:
            naming = self._gate.name_columns(table, written, parents, hints)
        if claims and naming.hidden and (others := parents or self._at_hand()):
            naming = self._gate.release_claimed(naming, table, lambda it: self._tried(it, others, claims))
        public = self._gate.clear_columns(table, naming)
        known = [
            each for each in content.known if tuple(it.name for it in each.record.columns) == public.names
        ]
        # Types were matched by the real names, which these records do not have.
        records = [*(each.record for each in parents), *(each.record for each in known[:1])]
        hidden = [
            each for record in records for each in record.columns if each.name in naming.hidden.values()
        ]
        public = (
            public.aligned({each.name: ColumnType.from_json(each.type) for each in hidden})
            if hidden
            else public
        )
        return replace(content, table=public, known=known)

    def dataset(self, frame: object) -> Dataset | None:
        """The committed dataset with this frame's content, None where there is none; of several that of the variable
        that holds the frame, else the newest.
        """
        record = self._tables.find(frame, self.variable_of(frame))
        return None if record is None else self._dataset(record)

    def opening(self, frame: object, progress: Progress | None = None) -> Opening:
        """What lets whoever is given a committed frame, or the frame of a dataset, see that it is the committed one.

        Raises:
            StatementError: the frame was never committed here.
        """
        if isinstance(frame, Dataset):
            dataset_id = self._resolve(frame)
        elif record := self._tables.find(frame, self.variable_of(frame)):
            dataset_id = record.id
        else:
            raise StatementError(
                "Only a committed frame has an opening.", todo="Commit it first: df.zkp.commit()."
            )
        held = self._tables[dataset_id]
        return Opening(
            dataset=dataset_id, seed=held.seed.hex(), proof=self._prover.open(held, progress).hex()
        )

    def adopt(self, frame: object, receipt: AnyReceipt, opening: AnyOpening) -> Dataset:
        """Takes up a frame as the dataset that somebody else committed: what is proven here then starts from theirs.

        Args:
            receipt: of theirs, which names the dataset: a `.zkp` file, its bytes, or an object.
            opening: the `.opening` file that came with the frame.

        Raises:
            ReceiptError: the receipt does not hold, or the frame is not the table that it speaks of.
            SetupError: it was committed under another set-up, so that nothing can be proven about it here.
        """
        # Read once: what is taken up is what was checked, even where somebody writes to the files meanwhile.
        file, held = read_receipt(receipt), Opening.read(opening)
        verdict = verify(file, table=frame, opening=held)
        if not verdict:
            raise ReceiptError("The table cannot be imported.", why=verdict.failure)
        record = file.records()[held.dataset]
        if record.srs_id != srs_id_of(self._prover.verification_key()):
            raise SetupError(
                f"`{record.name}` was committed under another setup, and a proof cannot combine setups.",
                todo="Work on the same ledger server (zkp.connect), or commit the frame yourself.",
            )
        self._tables.adopt(frame, record, bytes.fromhex(held.seed))
        return self._dataset(record)

    def values(self, dataset_id: str, column: str) -> npt.NDArray[np.float64] | list[str | None] | None:
        """The numbers of a column, NaN where null, or its texts, where these are few; None where it has others, or they
        are not at hand.
        """
        columns = self._tables[dataset_id].table.columns if dataset_id in self._tables else ()
        found = next((each for each in columns if each.name == column), None)
        if found is None or found.type.wide:
            return None
        if found.type.kind in ("int", "decimal", "float64"):
            return float_values(as_floats(found))
        return found.known_texts() if found.type.kind == "text" else None

    def ids_of(self, digest: bytes) -> list[str]:
        """Ids of the datasets with the content of this digest, also of those whose proof is still being made."""
        return self._vault.datasets_of(digest)

    def _dataset(self, record: DatasetRecord, seconds: float | None = None) -> Dataset:
        index = self._ledger.index_of(DatasetEntry(record=record))
        assert index is not None
        return Dataset(record, self._receipt(index, commit=seconds))

    # -- proving ------------------------------------------------------------------------------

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
        chosen: Collection[str] | None = None,
        hints: Sequence[Claim] = (),
        code: str = "",
        written: Written | None = None,
        dry_run: bool = False,
        progress: Progress | None = None,
    ) -> Receipt | Disclosure:
        """Proves claims about a frame, or how it came to be.

        Args:
            frame: the frame; committed first where it is not known.
            claims: what is claimed; empty to find the strongest statement that holds between the frame and
                one of its parents, or several from step to step. Where none holds, the change is logged as
                asserted. Of a frame without parents it is proven that it conforms to its schema.
            name: for the frame's record, where it is committed now.
            parents: a frame or dataset, or a list of them, to look for the origin among; by default those that the
                notebook's code made the frame from, and where it says nothing of them, all that this session knows.
            chosen: ids of the parents that rows and columns are known to be chosen from; by default all that are named,
                or those that the code names so. Of any other parent a choice is proven only where the rows tell it:
                few rows, or rows that repeat the same values, may be there by chance.
            hints: statements to try when the origin is looked for; each is checked against the data.
            code: the code that made the frame. For an asserted change it goes to the vault, and its shape to the log.
            written: what the user wrote in that code; other constants may be public only if they are labels or
                aggregates. By default the constants of the hints.
            dry_run: log and prove nothing, and return what the receipt would disclose.
            progress: see `zkp_nb.progress`.

        Raises:
            StatementFalse: a claim does not hold.
            StatementError: a claim cannot be made about this frame.
            TableError, SetupError, LedgerError: see there.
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
                ).disclosed
        for claim in claims:
            if not isinstance(claim, Claim):
                raise StatementError(
                    f"What is proven is a claim, and this is {'text' if isinstance(claim, str) else 'none'}.",
                    todo='Call one, as in prove(zkp.mean("price")) or prove(zkp.filter("price > 5")).',
                )
        self._tables.make_room()
        variable = self.variable_of(frame)
        frame = at_hand(frame)
        given = parents if isinstance(parents, (list, tuple)) else [parents]
        named = [self._resolve(parent) for parent in given]
        said = named or self.parentage.said(variable)
        beside = [self._resolve(other) for claim in claims for other in claim.others]
        content = self._tables.read(frame, sources=[*said, *beside], variable=variable)
        said = [each for each in said if self._tables[each].table.n_rows]
        if said and content.table.n_rows and (claims or hints):
            calculated = self._as_calculated(
                content.table, tuple(map(self._subject_alone, said)), claims, hints
            )
            content = replace(content, table=calculated)
        if written is None:
            written = Written.of_claims(each.text for each in hints) if hints else self._written(variable)
        content = self._screened(content, said, written, claims, hints)
        record, _ = self._tables.commit(content, name, variable, progress)
        sources = named or self.parentage.tracked(record.id).parents or said
        origins = [each for each in sources if each != record.id]
        candidates = origins or ([] if named else self.parentage.possible(record.id))
        if claims and record.id in sources:  # a step may have changed nothing
            candidates = [*candidates, record.id]
        subject = self._subject(
            record.id, [each for each in candidates if self._tables[each].table.n_rows], frame
        )
        check_provable(subject, claims)
        if claims:
            statements = [stated(claim, subject) for claim in claims]
            self._gate.clear_claims(statements)
            proven = self._prove_all(statements, progress)
            self.published |= {claim.publishes for claim in claims if claim.publishes}
            return proven
        unchanged = record.id in sources
        if unchanged and (known := self._origin_logged(record.id, ProofEntry)):
            return known
        if not record.n_rows and not origins:
            return self._dataset(record).receipt
        if not subject.parents and not origins:
            return self._prove(conforms().state(subject), progress)
        if chosen is None and (named or variable):
            chosen = named or self.parentage.chosen(variable)
        found = self._gate.find_origin(
            subject, written, self._subject_alone, hints, chosen, made_from=bool(origins)
        )
        receipt = self._prove_steps(found.steps, progress) if found.steps else None
        if receipt is None and unchanged:
            receipt = self._origin_logged(record.id, AssertedEntry)
        return receipt or self._receipt(
            self._append(self._gate.asserted(subject, origins, code, found, written, hints))
        )

    @contextmanager
    def dry_run(self) -> Iterator[Project]:
        """A throwaway copy of this project, to see what receipts would disclose. Nothing that it does is kept, and
        its receipts have no valid proofs.
        """
        with throwaway(self._vault, self.folder) as (vault, ledger):
            dry = copy.copy(self)
            dry._dry, dry._vault, dry._ledger, dry._prover = True, vault, ledger, DryProver(self._prover)
            dry._gate, dry.published = self._gate.copy(vault, dry._at_hand), {*self.published}
            dry._tables = self._tables.copy(vault, ledger, dry._prover, dry._append)
            dry.parentage = self.parentage.among(dry._tables)
            records = [DatasetEntry(record=self._tables[each].record) for each in self._tables]
            ledger.extend(records, verifier=dry._verify)
            yield dry

    def _origin_logged(self, dataset_id: str, kind: type[ProofEntry | AssertedEntry]) -> Receipt | None:
        """The newest receipt of that kind that says where a dataset came from."""
        logged = [
            each.index for each in self._ledger.find(dataset_id, ("outputs",)) if type(each.entry) is kind
        ]
        return self._receipt(max(logged)) if logged else None

    def _as_calculated(
        self, table: Table, parents: tuple[BoundTable, ...], claims: Sequence[Claim], hints: Sequence[Claim]
    ) -> Table:
        """The table, with its new floats rounded where only that proves how they were calculated."""
        return rounded_where_said(table, parents, lambda tried: self._tried(tried, parents, claims, hints))

    def _tried(
        self,
        table: Table,
        parents: Sequence[BoundTable],
        claims: Sequence[Claim],
        hints: Sequence[Claim] = (),
    ) -> Sequence[Statement]:
        """The claims about a table that is not committed, or the steps that lead to it."""
        alone = uncommitted(table, "tried", parents[0])
        subject = replace(
            alone,
            parents=tuple(parents),
            resolve=self._subject_of,
            commit=lambda table, name: uncommitted(table, name, alone),
        )
        found = [claim.state(subject) for claim in claims] or path(subject, hints)
        return [part for each in found for part in each.parts]

    def _subject(self, dataset_id: str, parents: Sequence[str], frame: object) -> BoundTable:
        held = self._tables[dataset_id]
        return BoundTable(
            dataset_id,
            held.record,
            held.table,
            parents=tuple(map(self._subject_alone, parents)),
            resolve=self._subject_of,
            commit=lambda table, name: self._subject_alone(self._tables.commit_for_a_proof(table, name)),
            frame=frame,
        )

    def _subject_alone(self, dataset_id: str) -> BoundTable:
        held = self._tables[dataset_id]
        return BoundTable(dataset_id, held.record, held.table)

    def _at_hand(self) -> list[BoundTable]:
        return [*map(self._subject_alone, self._tables)]

    def _subject_of(self, frame: object) -> BoundTable:
        return with_rows(self._subject_alone(self._resolve(frame)))

    def _resolve(self, frame: object) -> str:
        if isinstance(frame, Dataset):
            if frame.id not in self._tables:
                raise VaultError(
                    f"The data of `{frame.name}` are not loaded.", todo="Load the frame and commit it again."
                )
            return frame.id
        return self._commit(frame)[0].id

    def _prove_steps(self, statements: Sequence[Statement], progress: Progress | None) -> Receipt:
        """Proves how a table came to be. The receipt is that of the last step; it says, too, what is known of tables in
        between, such as their order, as no other one would show that.
        """
        *earlier, last = statements
        facts = [
            each
            for each in earlier
            if not each.outputs and all(self._tables[it].record.made_for_a_proof for it in each.inputs)
        ]
        for step in earlier:
            if step not in facts:
                self._prove(step, progress)
        return self._prove(conjunction([*facts, last]), progress)

    def _prove_all(self, statements: Sequence[Statement], progress: Progress | None) -> Receipt:
        """Proves them in one receipt; what made a table in between has an entry of its own, which comes along."""
        said = [part for each in statements for part in each.parts]
        steps = [
            each for each in said if any(self._tables[it].record.made_for_a_proof for it in each.outputs)
        ]
        for step in steps:
            self._prove(step, progress)
        return self._prove(conjunction([each for each in said if each not in steps]), progress)

    def _prove(self, statement: Statement, progress: Progress | None) -> Receipt:
        document = statement.document()
        outputs = document["outputs"] or document["inputs"]
        for logged in self._ledger.find(outputs[0]):
            if isinstance(logged.entry, ProofEntry) and logged.entry.statement == document:
                receipt = self._receipt(logged.index)
                if not assumes_types(receipt.file):  # an entry of format version 1 may, and is proven again
                    return receipt
        return self._prove_anew(statement, progress)

    def _prove_anew(self, statement: Statement, progress: Progress | None) -> Receipt:
        document = statement.document()
        tables = {
            name: self._tables[name] for role in ("inputs", "outputs", "witnesses") for name in document[role]
        }
        task = Task(statement, self.ledger_id, tables)
        self._tables.check_receipt_size(tables)
        started = time.perf_counter()
        type_proofs = () if self._dry else self._types.proofs_for(task, progress)
        proofs = self._prover.prove(task, progress)
        proven = time.perf_counter()
        entry = ProofEntry(
            version=2 if type_proofs else 1,
            statement=document,
            proofs=tuple(base64.b64encode(proof).decode() for proof in proofs),
            layouts=statement.layouts({name: table.record for name, table in tables.items()}),
            prover=PROVER,
            type_proofs=type_proofs,
        )
        # Tables made for this proof are logged with it: one that fails leaves no records of what nobody asked for.
        records = [table.record for table in tables.values() if table.record.made_for_a_proof]
        index = self._append(*(DatasetEntry(record=record) for record in records), entry)
        return self._receipt(index, prove=proven - started, verify=time.perf_counter() - proven)

    def _append(self, *entries: AnyEntry) -> int:
        """Logs them all, and gives the last one's index."""
        if not isinstance(last := entries[-1], DatasetEntry):
            self._tables.check_receipt_size(chain(*last.named().values()), last)
        self._gate.admit(entries)
        *_, index = self._ledger.extend(entries, verifier=self._verify)
        if not self._dry:
            self._logs.observe(self._ledger)
        return index

    def _verify(self, entry: ProofEntry, records: Mapping[str, DatasetRecord]) -> None:
        if not self._dry:
            verify_entry(entry, records, self._prover.verification_key(), self.ledger_id)

    # -- looking back -------------------------------------------------------------------------

    def history(self, frame: object) -> list[Receipt]:
        """Every receipt that names this frame's content, in whatever types it was committed, oldest first; or those
        that name this dataset.

        Raises:
            StatementError: the frame was never committed here.
        """
        ids = [frame.id] if isinstance(frame, Dataset) else self._tables.datasets_of(frame)
        if not ids:
            raise StatementError(
                "This frame is not committed, so it has no history.", todo="Commit it first."
            )
        found = {logged.index for each in ids for logged in self._ledger.find(each)}
        return [self._receipt(index) for index in sorted(found)]

    def log(self, limit: int = 50) -> list[LogLine]:
        """The newest entries of the ledger, newest first; one that this version cannot read says so."""
        lines = listing(self._ledger, max(0, self._ledger.size - limit), limit, self._log_line)
        return [
            LogLine(each.index, each.logged_at, "unreadable", each.reason)
            if isinstance(each, Unreadable)
            else each
            for each in reversed(lines)
        ]

    def _log_line(self, logged: LoggedEntry) -> LogLine:
        entry, named = logged.entry, logged.entry.named()
        ids = () if isinstance(entry, DatasetEntry) else {each for role in named.values() for each in role}
        records = {each: self._ledger.dataset(each) for each in ids}
        exact = isinstance(entry, ProofEntry) and not weaknesses([entry], records)
        return LogLine(logged.index, logged.logged_at, status_of(entry), sentence_of(entry, records), exact)

    def receipt(self, index: int) -> Receipt:
        """The receipt of an entry of the ledger.

        Raises:
            LedgerError: there is no such entry.
        """
        return self._receipt(index)

    def reveal(self, receipt: AnyReceipt) -> RevealedSource:
        """The source code of an asserted step, with the salt that lets a reader check it against the receipt.

        Raises:
            ReceiptError: the receipt has no hidden source code.
            VaultError: it was made in another project.
        """
        return self._gate.reveal(read_receipt(receipt).entry)

    def source_of(self, receipt: Receipt) -> str | None:
        """The source code of an asserted step; None for any other receipt, or one of another project."""
        return self._gate.source_of(receipt.file.entry)

    def hidden_columns(self, dataset: Dataset) -> dict[str, str]:
        """The real names of a dataset's hidden columns, by the names in its record. They are private."""
        return {alias: real for real, alias in self._gate.naming_of(dataset.id).hidden.items()}

    def _receipt(self, index: int, **seconds: float | None) -> Receipt:
        file = self._ledger.receipt(index)
        if file.verification_key is None and len(file.setups) == 1 and (key := self._key_of(*file.setups)):
            file = file.with_key(key)
        return Receipt.of(file, Timings(**seconds), self._gate.notes(file))


def _begin(folder: Path) -> None:
    """Makes the folder of a new project. Where other things lie, git may take the private key along with them."""
    with suppress(OSError):  # the vault's own error says more
        others = folder.exists() and any(each.name != ".gitignore" for each in folder.iterdir())
        if others and not is_project(folder):  # another process may have begun it just now
            raise VaultError(
                f"A project cannot be created in {folder}, which holds other files.",
                why="Its folder holds private keys, and is for it alone.",
                todo=f"Name a new folder, such as {folder / '.zkp'}.",
            )
        make_private_folder(folder)
