"""Keeps the finished receipts of a result, so that a run after an interruption proves only the rest.

They hold what the result will publish, and no row of a source.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import Final

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.errors import ZkpError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import ProofEntry
from zkp_nb.receipt import Receipt
from zkp_nb.stories.methods.proving.circuits import checked_result
from zkp_nb.stories.methods.proving.committed_outputs import CommittedOutput
from zkp_nb.verification.verdict import verify

_SUFFIX: Final = ".finished"


class FinishedReceipts:
    """A folder beside the result. It only saves time, so a failure to write to it stops nothing."""

    def __init__(self, result: Path) -> None:
        self._folder = result.with_name(f"{result.name}.partial")

    def keep(self, receipt: Receipt) -> None:
        """Stores one."""
        content = receipt.file.to_bytes()
        with suppress(OSError):
            self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            (self._folder / f"{sha256(content).hexdigest()[:16]}{_SUFFIX}").write_bytes(content)

    def reusable(self, outputs: Mapping[str, CommittedOutput]) -> Iterator[Receipt]:
        """Yields the valid ones that prove some of these outputs from the same datasets, and none of them twice."""
        missing = {**outputs}
        for path in sorted(self._folder.glob(f"*{_SUFFIX}")):
            try:
                file = ReceiptFile.parse(path.read_bytes())
            except OSError, ZkpError:
                continue
            if not (isinstance(file.entry, ProofEntry) and file.values_by_table() and verify(file).valid):
                continue
            claims = parse(file.entry.statement).parts
            names = [file.records()[table].name for table in file.values_by_table()]
            if all(_proves(claim, missing.get(name)) for name, claim in zip(names, claims, strict=False)):
                missing = {name: output for name, output in missing.items() if name not in names}
                yield Receipt.of(file)

    def remove(self) -> None:
        """Deletes them, and the folder unless it holds anything else."""
        with suppress(OSError):
            for path in self._folder.glob(f"*{_SUFFIX}"):
                path.unlink()
            self._folder.rmdir()


def _proves(statement: Statement, output: CommittedOutput | None) -> bool:
    if output is None or not isinstance(statement, PlanStatement):
        return False
    plan, tables, _ = checked_result(output.claim)
    return statement.plan == plan and statement.inputs == tuple(table.dataset_id for table in tables.values())
