"""The errors that a user can cause, under one base class.

An error says what happened, why, and what to do next. Library errors are translated at the
boundary where they enter; a traceback from a dependency is a bug of ours. No message may carry
a cell value, a seed or a blinding factor.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from zkp_nb.util.text import printable


class ZkpError(Exception):
    """Base class of all errors of this package.

    Args:
        what: what happened, in one sentence.
        why: the cause, in one sentence; empty if `what` already gives it.
        todo: what the user can do, in one sentence; empty if nothing can be done.

    Examples:
        >>> try:
        ...     pd.DataFrame({"age": [17, 40, 65]}).zkp.history()
        ... except zkp.ZkpError as error:
        ...     print(error.todo)
        Commit it first.
    """

    def __init__(self, what: str, *, why: str = "", todo: str = "") -> None:
        # Messages quote names from other people's files, which must not reach a terminal as control characters.
        self.what = printable(what)
        self.why = printable(why)
        self.todo = printable(todo)
        super().__init__(self.what)

    def __str__(self) -> str:
        return printable(" ".join(part for part in (self.what, self.why, self.todo) if part))

    def _render_traceback_(self) -> list[str]:
        """IPython's hook: a notebook shows the message without our stack trace."""
        return [f"{type(self).__name__}: {self}"]


class TableError(ZkpError):
    """A frame, or one of its columns, cannot be committed as it is."""


class StatementError(ZkpError):
    """A claim is malformed, or cannot be made about these tables.

    Attributes:
        column: the one column of a plan's output that is at fault, if that is known.
    """

    column: str | None = None


class ColumnMissing(StatementError):
    """A claim names a column that its table does not have."""

    _table: str | None = None


class ParentMissing(StatementError):
    """A claim compares a frame with one that it came from, and none is known."""


class StatementFalse(StatementError):
    """A well-formed claim does not hold for the data, so no proof of it exists."""


class ProofRejected(ZkpError):
    """A proof does not verify; `what` names the check that refused it."""


class SetupError(ZkpError):
    """A trusted setup (SRS) is missing, damaged, too small, or not the one that the record names."""


class VaultError(ZkpError):
    """The local vault cannot be read or written, or does not hold what is asked for."""


class LedgerError(ZkpError):
    """The ledger cannot be read or written, or refuses an entry."""

    _is_outage = False
    """Whether the server is down or too busy, so that the same request may succeed later."""


class EntryTooLarge(LedgerError):
    """A statement and its proofs would exceed the size of a log entry."""


class LedgerInconsistent(LedgerError):
    """A log shrank, forked or contradicts itself.

    Attributes:
        evidence: the signed checkpoints (and proofs) that contradict each other, verbatim.
    """

    def __init__(self, what: str, *, evidence: tuple[bytes, ...] = (), why: str = "", todo: str = "") -> None:
        super().__init__(what, why=why, todo=todo)
        self.evidence = evidence


class ReceiptError(ZkpError):
    """A receipt file is damaged, incomplete, or of an unknown version."""


class MethodError(ZkpError):
    """A method cannot be made or read, or an output does not follow it."""


class ProvingInterrupted(ZkpError):
    """Proving was stopped by the user before it finished."""


def interrupted() -> ProvingInterrupted:
    """The error for an interrupted command, which may have logged earlier steps."""
    return ProvingInterrupted(
        "Proving was stopped.",
        why="Steps that had finished stay in the log; an unfinished step is not logged.",
        todo="Run it again to continue.",
    )


class WorkersError(ZkpError):
    """A Dask cluster cannot be reached, or has no workers that can do the work."""


class OutOfMemory(ZkpError, MemoryError):
    """An allocation failed."""


@contextmanager
def reporting_memory(task: str) -> Iterator[None]:
    """Reports a failed allocation as `OutOfMemory`; also a decorator.

    Arrow's `MemoryError` is an `ArrowException` too, so code that catches those may have blamed the data for it.

    Args:
        task: completes "There is not enough memory to ...".
    """
    try:
        yield
    except OutOfMemory:
        raise
    except (MemoryError, TableError) as error:
        cause: BaseException | None = error
        while isinstance(cause, TableError):
            cause = cause.__context__
        if not isinstance(cause, MemoryError):
            raise
        raise OutOfMemory(
            f"There is not enough memory to {task}.",
            todo="Close other programs and kernels, or use fewer rows or columns.",
        ) from None
