"""`df.zkp` for pandas and polars frames.

Registered with whichever of the two is loaded by then, and with the other as soon as the user imports it:
nothing the user did not import is imported. pandas 3 makes an accessor anew at each access, so an accessor
keeps nothing but its frame.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import TYPE_CHECKING, Literal, overload

from zkp_nb.notebook import registration

if TYPE_CHECKING:
    from os import PathLike
    from pathlib import Path

    from zkp_nb.disclosure.report import Disclosure
    from zkp_nb.notebook.views.graphview import GraphView
    from zkp_nb.receipt import Dataset, Receipt
    from zkp_nb.statements import Claim


class ZkpAccessor:
    """What a frame can do with its project: `df.zkp`."""

    def __init__(self, frame: object) -> None:
        self._frame = frame

    def __repr__(self) -> str:
        return "df.zkp: commit(name), prove(*claims), save_opening(path), history(), graph()"

    def commit(
        self,
        name: str | None = None,
        *,
        scales: Mapping[str, int] | None = None,
        widths: Mapping[str, int | str] | None = None,
        quiet: bool = False,
    ) -> Dataset:
        """Commits this frame and logs its record.

        Args:
            name: what the record calls it; by default the variable that holds it, where there is a notebook.
            scales: decimal places of columns of numbers, `{"score": 6}`. Floats that have no last digit are rounded,
                which the type of their column says; they have sums and means then.
            widths: bits of columns of numbers, `{"age": 8}`; narrower ones have smaller and faster proofs.
            quiet: no progress bar.

        Raises:
            ZkpError: a column cannot be committed, or a file cannot be written; the sentence says which.
        """
        from zkp_nb.notebook import session

        return session.commit(
            self._frame,
            name or session.variable_of(self._frame),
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
        """Proves claims about this frame, or, without any, how it came to be.

        Args:
            claims: such as `zkp.mean("income")`; none to find out how the frame was made.
            parents: a frame, or a list of them, to look for its origin among; by default those that the notebook's code
                made it from, and where it names none that is committed, all that are.
            name: what its record calls it, where it is committed now.
            quiet: no progress bar.
            dry_run: log and prove nothing, and return what the receipt would disclose.

        Raises:
            StatementFalse: a claim does not hold for the data.
            ZkpError: see there.
        """
        from zkp_nb.notebook import session

        variable = session.variable_of(self._frame)
        proving = partial(
            session.prove,
            self._frame,
            claims,
            parents=parents,
            name=name or variable,
            variable=variable,
            quiet=quiet,
        )
        return session.dry_run(proving) if dry_run else proving()

    def save_opening(self, path: str | PathLike[str], *, quiet: bool = False) -> Path:
        """Writes what lets whoever is given this table see that it is the committed one.

        They check with `zkp verify RECEIPT --table FILE --opening PATH`. Give it to those who may see the table, and
        to nobody else: it lets guesses about the table be tried.

        Args:
            path: `.opening` is added to a name without a suffix.
            quiet: no progress bar.

        Raises:
            StatementError: the frame was never committed here.
        """
        from zkp_nb.notebook import session

        return session.opening(self._frame, quiet=quiet).save(path)

    def adopt(self, receipt: str | PathLike[str], opening: str | PathLike[str]) -> Dataset:
        """Takes up this frame as the table that somebody else committed and gave you: proofs then start from theirs.

        Args:
            receipt: a `.zkp` file of theirs that speaks of the table.
            opening: the `.opening` file that came with the table.

        Raises:
            ReceiptError: it is not that table, or the receipt does not hold.
            SetupError: it was committed under another set-up.
        """
        from zkp_nb.notebook import session

        with session.lock:
            return session.project().adopt(self._frame, receipt, opening)

    def history(self) -> list[Receipt]:
        """Every receipt that names this frame's content, oldest first.

        Raises:
            StatementError: the frame was never committed here.
        """
        from zkp_nb.notebook import session

        with session.lock:
            return session.project().history(self._frame)

    def graph(self) -> GraphView:
        """What this frame came from and what came from it, as a graph that can be shown.

        Raises:
            StatementError: the frame was never committed here.
        """
        from zkp_nb.notebook import session

        return session.graph(self._frame)


def of(table: object) -> ZkpAccessor:
    """What `df.zkp` is to a frame of pandas or polars, for any other table: `zkp.of(dataset).commit()`.

    Args:
        table: dataset of Hugging Face or pyarrow, Arrow table, relation of DuckDB, or whatever else exports Arrow.
    """
    return ZkpAccessor(table)


def register_accessors() -> None:
    """Adds `df.zkp` to pandas and polars, now or when they are imported. Safe to call again."""
    registration.register(ZkpAccessor)
