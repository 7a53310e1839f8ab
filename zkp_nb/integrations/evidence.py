"""What every integration starts from: receipts that were verified together."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from os import PathLike
from pathlib import Path
from typing import Any, TypeAlias

from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.util.files import save
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX
from zkp_nb.verification.provenance import Trace, trace
from zkp_nb.verification.provenance.tables import Table
from zkp_nb.verification.provenance.words import remarks, why_unproven
from zkp_nb.verification.reservations import NAMES, Allow
from zkp_nb.verification.verdict import output_ids, verify

AnyPath: TypeAlias = str | PathLike[str]


@dataclass(frozen=True)
class Evidence:
    """Valid receipts, and the provenance that they establish.

    Attributes:
        frames: the user's frames among the sources, by dataset id.
    """

    trace: Trace
    frames: Mapping[str, object]

    @classmethod
    def of(cls, sources: Sequence[object], *, all_facts: bool = False, allow: Allow = ()) -> Evidence:
        """Verifies receipts, files and folders of them, and the session's receipts of frames' facts and derivations.

        Args:
            all_facts: as in `lineage_receipts`.

        Raises:
            ReceiptError: there is none, one does not verify, or a reservation is open.
            StatementError: a frame was never committed.
        """
        receipts: list[Any] = []
        frames: dict[str, object] = {}
        for source in (each for it in sources for each in (it if isinstance(it, list | tuple) else [it])):
            if isinstance(source, str | PathLike | bytes | Receipt | ReceiptFile):
                receipts.append(Path(source) if isinstance(source, PathLike) else source)
            else:
                dataset, found = _from_session(source, all_facts)
                frames[dataset] = source
                receipts += found
        if not receipts:
            raise ReceiptError(
                "No receipt is given.", todo="Name a frame, a receipt or a folder of receipts."
            )
        found_trace = trace(receipts, allow=allow)
        for each in found_trace.receipts:
            if not each.verdict.valid:
                raise ReceiptError(
                    f"{each.name} does not verify, so nothing was exported.", why=each.verdict.failure
                )
        if reservations := found_trace.reservations:
            names = [reservation.name for reservation in reservations]
            raise ReceiptError(
                "The receipts are not confirmed, so nothing was exported.",
                why=" ".join(reservation.sentence for reservation in reservations),
                todo=f"To accept that, add `{' '.join(f'--allow {name}' for name in names)}`, or `allow={names}`.",
            )
        return cls(found_trace, frames)

    @cached_property
    def files(self) -> dict[str, ReceiptFile]:
        """Each receipt once, in the order of the ledger, by a file name that is safe on every system."""
        held = {
            (it.file.ledger_id, it.file.inclusion.index): it.file for it in self.trace.receipts if it.file
        }
        ledgers = sorted({ledger for ledger, _ in held})
        files = {}
        for (ledger, index), file in sorted(held.items()):
            about = output_ids(file.entry) or next(filter(None, file.entry.named().values()))
            prefix = f"{ledgers.index(ledger) + 1}-" if len(ledgers) > 1 else ""
            files[f"{prefix}{index:04}-{slug(file.records()[about[0]].name)}{SUFFIX}"] = file
        return files

    @cached_property
    def caveats(self) -> tuple[str, ...]:
        """What a reader must know before relying on the receipts, such as a development setup or an asserted step."""
        weak = (step.weakness for table in self.trace.tables for step in table.steps)
        return tuple(dict.fromkeys(filter(None, (why_unproven(self.trace), *weak, *remarks(self.trace)))))

    def subject(self, name: str | None) -> Table:
        """The table that an export describes: the named one, the one frame that was given, or the one result.

        Raises:
            ZkpError: there is no such table, or several.
        """
        if name is not None or len(self.frames) == 1:
            return self.trace.table(next(iter(self.frames)) if name is None else name)
        last = self.trace.results or self.trace.tables
        if len(last) > 1:
            raise ZkpError(
                f"The receipts lead to several tables: {', '.join(each.name for each in last)}.",
                todo="Name one with table=, or --table on the command line.",
            )
        return last[0]

    def digest_of(self, table: Table, file: Path) -> str:
        """The SHA-256 of a data file, after checking that it holds the committed table.

        Raises:
            ReceiptError: it holds another, or there is no opening to check it with.
        """
        opening: Any = Path(f"{file}{OPENING_SUFFIX}")
        if table.id in self.frames:
            from zkp_nb.notebook import session

            opening = session.opening(self.frames[table.id])
        elif not opening.exists():
            raise ReceiptError(
                f"{opening} is missing, so {file} cannot be checked against the receipts.",
                todo=f"Write it with `zkp open {file}` or df.zkp.save_opening().",
            )
        elif _opened(opening) != table.id:
            raise ReceiptError(f"{opening} is not the opening of `{table.name}`.", todo="Name its own table.")
        receipt = next(each for each in self.files.values() if table.id in each.spoken_of)
        if not (verdict := verify(receipt, table=file, opening=opening)).valid:
            raise ReceiptError(f"{file} is not the table `{table.name}`.", why=verdict.failure)
        with file.open("rb") as stream:
            return hashlib.file_digest(stream, "sha256").hexdigest()

    def save(self, folder: Path) -> list[Path]:
        """Writes the receipts into a folder, which is created if necessary."""
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise ReceiptError(f"The folder {folder} cannot be created.", why=f"{error.strerror}.") from None
        return [save(folder / name, SUFFIX, it.to_bytes(), "The receipt") for name, it in self.files.items()]


def save_receipts(*sources: object, folder: AnyPath = "receipts") -> list[Path]:
    """Verifies receipts, writes them into a folder and returns their paths.

    Args:
        sources: frames, receipts, or paths of receipts and of folders. A frame stands for its facts and the
            steps that led to it. To include the results about an ancestor, name that too.
        folder: created if necessary. Other files in it are kept.

    Raises:
        ReceiptError: a receipt does not verify, or cannot be written.
    """
    # It only copies them. Their reader decides what to accept.
    return Evidence.of(sources, allow=NAMES).save(Path(folder))


def slug(name: str) -> str:
    """A name in ASCII letters, digits, hyphens and underscores."""
    return re.sub(r"[^A-Za-z0-9_]+", "-", name).strip("-")[:60] or "table"


def _opened(path: Path) -> str:
    from zkp_nb.verification.openings import Opening

    return Opening.read(path).dataset


def _from_session(frame: object, all_facts: bool) -> tuple[str, list[Receipt]]:
    """The id of a frame or dataset, and the receipts of its lineage."""
    from zkp_nb.notebook import session
    from zkp_nb.notebook.reporting import lineage_receipts

    receipts = lineage_receipts(frame, all_facts=all_facts)
    with session.lock:
        dataset = frame if isinstance(frame, Dataset) else session.project().dataset(frame)
    if dataset is None:
        raise ReceiptError("None is not a frame.", todo="Name a frame, a receipt or a folder of receipts.")
    return dataset.id, receipts
