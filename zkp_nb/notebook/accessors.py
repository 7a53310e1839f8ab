"""`df.zkp` for pandas and polars frames.

pandas 3 creates a new accessor on each access, so an accessor holds nothing but its frame. The session is imported on
first use, which keeps `import zkp_nb` light.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Literal, overload

from zkp_nb._registration import register_accessors as register_accessors

if TYPE_CHECKING:
    from os import PathLike
    from pathlib import Path

    from zkp_nb.formats.methods.document import AnyMethod
    from zkp_nb.formats.output_rules.rule import AnyOutputRule
    from zkp_nb.notebook.trails import SavedTrail
    from zkp_nb.proving.claim import Claim
    from zkp_nb.receipt import Dataset, Receipt
    from zkp_nb.verification.disclosure.report import Disclosure
    from zkp_nb.verification.reservations import Allow
    from zkp_nb.verification.verdict import AnyReceipt, Verdict, Verifier
    from zkp_nb.views.graphview import GraphView


class ZkpAccessor:
    """The `df.zkp` namespace of pandas and polars frames. It works on the session's project.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> loans.zkp.commit().name
        'loans'
    """

    def __init__(self, frame: object) -> None:
        self._frame = frame

    def __repr__(self) -> str:
        return (
            "df.zkp: commit(name), prove(*claims), verify(), save_trail(path), save_opening(path), "
            "history(), graph()"
        )

    def commit(
        self,
        name: str | None = None,
        *,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        quiet: bool = False,
    ) -> Dataset:
        """Commits this frame, logs its record and returns the dataset.

        Args:
            name: the public name of the dataset; by default the variable that holds the frame.
            scales: decimal places of numeric columns, such as `{"score": 6}`. Floats are rounded to them, so that sums
                and means can be proven. The column's type records the rounding.
            widths: bit widths of numeric columns, such as `{"age": 8}`. Narrower columns give smaller and faster
                proofs. For a column of strings, the most bytes of one, or 0 to keep it hashed.
            quiet: hide the progress bar.

        Raises:
            ZkpError: a column cannot be committed, or a file cannot be written.

        Examples:
            >>> df = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = df.zkp.commit("loans", widths={"age": 8})
            >>> dataset.name, dataset.n_rows
            ('loans', 3)
        """
        from zkp_nb.notebook import frame_proofs, state

        return frame_proofs.commit(
            self._frame,
            name or state.variable_of(self._frame),
            scales=scales,
            widths=widths,
            quiet=quiet,
        )

    @overload
    def prove(
        self,
        *claims: Claim,
        parents: object = (),
        name: str | None = None,
        quiet: bool = False,
        dry_run: Literal[True],
    ) -> Disclosure: ...

    @overload
    def prove(
        self,
        *claims: Claim,
        parents: object = (),
        name: str | None = None,
        quiet: bool = False,
        dry_run: Literal[False] = False,
    ) -> Receipt: ...

    def prove(
        self,
        *claims: Claim,
        parents: object = (),
        name: str | None = None,
        quiet: bool = False,
        dry_run: bool = False,
    ) -> Receipt | Disclosure:
        """Returns a receipt that proves claims about this frame or, without claims, how it was derived.

        Args:
            claims: such as `zkp.mean("income")`.
            parents: the frame or frames that it may be derived from. By default the committed frames that the
                notebook's code used, or else all committed frames.
            name: the public name of the dataset, if this call commits it.
            quiet: hide the progress bar.
            dry_run: prove and log nothing, and return what the receipt would disclose.

        Raises:
            StatementFalse: a claim does not hold for the data.
            ZkpError: any other failure; the message names the cause.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> adults = loans[loans.age >= 18]
            >>> print(adults.zkp.prove(zkp.filter("age >= 18"), parents=loans))
            `adults` is exactly the rows of `loans` with age >= 18, in any order. [proven]
            >>> adults.zkp.prove(zkp.mean("age"), dry_run=True).steps
            ('mean',)
        """
        from zkp_nb.notebook import frame_proofs, session, state

        variable = state.variable_of(self._frame)
        proving = partial(
            frame_proofs.prove,
            self._frame,
            claims,
            parents=parents,
            name=name or variable,
            variable=variable,
            quiet=quiet,
        )
        return session.dry_run(proving) if dry_run else proving()

    def changes(self, old: object, on: str | Sequence[str], *, quiet: bool = False) -> Receipt:
        """Returns a receipt that proves how many rows were added, removed and changed since an earlier version.

        It is short for `prove(zkp.changes(old, on))`, and shows no row.

        Examples:
            >>> old = pd.DataFrame({"id": [1, 2, 3], "pay": [10, 20, 30]})
            >>> new = pd.DataFrame({"id": [1, 2, 4], "pay": [10, 25, 40]})
            >>> print(new.zkp.changes(old, on="id"))
            By id, `new` has 1 row added, 1 removed and 1 changed since `old`. These columns differ: pay in 1. [proven]
        """
        from zkp_nb.proving.claims import changes

        return self.prove(changes(old, on), quiet=quiet)

    def verify(
        self,
        receipt: AnyReceipt | None = None,
        *,
        opening: str | PathLike[str] | None = None,
        verifier: Verifier = "auto",
        quiet: bool = False,
        allow: Allow = (),
    ) -> Verdict:
        """Verifies a receipt, checks that it is about this very frame, and returns the verdict.

        Args:
            receipt: by default the newest one about this frame in the session's project.
            opening: the `.opening` file that came with someone else's table; by default the project's own.
            verifier, allow: as in `zkp_nb.verify`.
            quiet: hide the progress bar.

        Raises:
            StatementError: the receipt or the opening is left out, and the frame was never committed in this project.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> receipt = loans.zkp.prove(zkp.sum("age"))
            >>> verdict = loans.zkp.verify()
            >>> verdict.ok, verdict.sentence
            (True, 'The sum of age in `loans` is 122.')
        """
        from zkp_nb.notebook import session
        from zkp_nb.verification.verdict import verify

        held = session.opening(self._frame, quiet=quiet) if opening is None else opening
        if receipt is None:
            history = self.history()
            with session.lock:
                dataset = session.project().dataset(self._frame)
            receipt = next(
                (each for each in reversed(history) if dataset and _is_about(each, dataset)), history[0]
            )
        return verify(receipt, verifier=verifier, table=self._frame, opening=held, allow=allow)

    def publish(
        self,
        path: str | PathLike[str],
        *,
        method: AnyMethod | None = None,
        rule: AnyOutputRule | None = None,
        quiet: bool = False,
    ) -> Receipt:
        """Writes this frame to a file, and beside it a receipt that **holds its values**. Returns the receipt.

        The frame is proven as one computation from its sources, so no intermediate table is committed.

        Args:
            path: ends in `.csv` or `.parquet`. The rest of the file's name is the name of the output.
            method: the path of an agreed method, which has an output of that name. By default, the code that made
                the frame is proven.
            rule: an output rule to prove as well, such as `"opensafely"` or `{"threshold": 7, "base": 5}`.
            quiet: hide the progress bar.

        Raises:
            MethodError: the frame is not what the method gives, or its code cannot be proven as a whole.
            OutputRuleError: it does not meet the rule.

        Examples:
            >>> pd.DataFrame({"gap": [10.3]}).zkp.publish("gap.pdf")
            Traceback (most recent call last):
            zkp_nb.errors.TableError: A table cannot be published as gap.pdf. Use a name that ends in .csv or .parquet.
        """
        from zkp_nb.stories.in_notebook.publishing.frames import publish
        from zkp_nb.stories.in_notebook.publishing.tables import under_rule

        with under_rule(rule):
            return publish(self._frame, path, method, quiet=quiet)

    def save_trail(self, path: str | PathLike[str], *, quiet: bool = False) -> SavedTrail:
        """Writes every step from its sources to this frame, with the receipts, as one HTML report for a reader.

        The file discloses the steps with their constants, the names and sizes of the tables, and the facts that you
        have proven about this frame. For an unproven step it also holds the reason and the shape of the code, or all
        of the code if the project publishes code. If a source is signed, your key seals it.
        `zkp check PATH` gives the verdict.

        Args:
            path: `.html` is added if the name has no suffix.
            quiet: hide the progress bar.

        Raises:
            ZkpError: the frame cannot be committed, or the file cannot be written.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> adults = loans[loans.age >= 18]
            >>> receipt = adults.zkp.prove(zkp.filter("age >= 18"), parents=loans)
            >>> zkp.check_result(adults.zkp.save_trail("adults.html")).verdict
            'draft'
        """
        from zkp_nb.notebook.trails import save_trail

        return save_trail(self._frame, path, quiet=quiet)

    def use_signature(self) -> None:
        """Lets later steps from this frame use the trusted setup under which its values are signed.

        That happens by itself if you work under a development setup. The project remembers the choice.

        Raises:
            StatementError: the project has adopted no signature on these values.

        Examples:
            >>> pd.DataFrame({"age": [17, 40, 65]}).zkp.use_signature()
            Traceback (most recent call last):
            zkp_nb.errors.StatementError: Nobody has signed the values of this frame for your key. ...
        """
        from zkp_nb.notebook import session
        from zkp_nb.table import from_frame

        with session.lock:
            project = session.project()
            project._setups.allow(from_frame(project.workspace.streams.rows(self._frame)).digest)

    def save_opening(self, path: str | PathLike[str], *, quiet: bool = False) -> Path:
        """Writes the opening of this frame's commitment and returns its path.

        With it, a recipient of the table can check that it is the committed one: `zkp verify RECEIPT --table FILE
        --opening PATH`. Share it only with people who may see the table, because it lets its holder test guesses about
        the content.

        Args:
            path: `.opening` is added if the name has no suffix.
            quiet: hide the progress bar.

        Raises:
            StatementError: the frame was never committed in this project.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = loans.zkp.commit()
            >>> opening = loans.zkp.save_opening("loans")
            >>> zkp.verify(dataset.receipt, table=loans, opening=opening).ok
            True
        """
        from zkp_nb.notebook import session

        return session.opening(self._frame, quiet=quiet).save(path)

    def adopt(self, receipt: str | PathLike[str], opening: str | PathLike[str]) -> Dataset:
        """Returns this frame as the dataset that someone else committed, so that your proofs continue from theirs.

        Args:
            receipt: their `.zkp` file, which names the table.
            opening: the `.opening` file that came with the table.

        Raises:
            ReceiptError: the frame is a different table, or the receipt is invalid.
            SetupError: the table was committed under another trusted setup.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> owner = zkp.Project("owner")
            >>> receipt = owner.commit(loans, "loans").receipt.save("loans.zkp")
            >>> opening = owner.opening(loans).save("loans.opening")
            >>> loans.zkp.adopt(receipt, opening).id == owner.dataset(loans).id
            True
        """
        from zkp_nb.notebook import frame_proofs

        return frame_proofs.adopt(self._frame, receipt, opening)

    def history(self) -> list[Receipt]:
        """Returns every receipt that names this frame's content, oldest first.

        Raises:
            StatementError: the frame was never committed in this project.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> receipt = loans.zkp.prove(zkp.sum("age"))
            >>> [each.status for each in loans.zkp.history()]
            ['committed', 'proven']
        """
        from zkp_nb.notebook import session

        session.wait_for(self._frame, quiet=False, tracks_new=True)
        with session.lock:
            return session.project().history(self._frame)

    def graph(self) -> GraphView:
        """Returns the provenance graph of this frame's ancestors and descendants. A notebook draws it.

        Raises:
            StatementError: the frame was never committed in this project.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = loans.zkp.commit()
            >>> print(loans.zkp.graph())
            ● loans [committed] Nothing is said about its origin.
        """
        from zkp_nb.notebook import session

        return session.graph(self._frame)


def _is_about(receipt: Receipt, dataset: Dataset) -> bool:
    """Whether it commits or derives the dataset or states a fact about it, rather than deriving another from it."""
    from zkp_nb.verification.verdict import output_ids

    made = output_ids(receipt.file.entry)
    return dataset.id in (made or receipt.file.spoken_of)


def of(
    table: object,
    *,
    memory: int | str | None = None,
    partition_rows: int | None = None,
    version: int | str | None = None,
    storage_options: Mapping[str, object] | None = None,
) -> ZkpAccessor:
    """Returns the `df.zkp` accessor for a table that is not a pandas or polars frame.

    Args:
        table: the path or address of a file, a Parquet folder, or a Delta or Iceberg table; a table of deltalake or
            pyiceberg, a polars LazyFrame, a DuckDB relation, a Hugging Face or pyarrow dataset, any object that exports
            Arrow, or a partitioned dataset. See docs/large-tables.md.
        memory: a budget such as "8GB"; by default `$ZKP_NB_MEMORY`. Tables and queries that exceed it are partitioned.
        partition_rows: the size of partitions, in place of what the budget allows.
        version: of a Delta table; or the snapshot id, branch or tag of an Iceberg table. By default the current one.
        storage_options: for the store or the catalog of an address, such as credentials.

    Examples:
        >>> import pyarrow as pa
        >>> zkp.of(pa.table({"age": [17, 40, 65]})).commit("loans").n_rows
        3
    """
    if version is not None or storage_options is not None:
        from zkp_nb.table.files import with_options

        table = with_options(table, version, storage_options)
    if memory is None and partition_rows is None:
        return ZkpAccessor(table)
    from zkp_nb.table.streams import Stream

    return ZkpAccessor(Stream(table, memory, partition_rows))
