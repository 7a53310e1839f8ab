"""Accounts for the table files that came with the receipts (docs/publishing.md)."""

from __future__ import annotations

import base64
import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ProofRejected, ZkpError
from zkp_nb.formats.published import PublishedValues, output_name
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.util.files import is_apple_double
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.openings import READ_AS_BEFORE, Opening
from zkp_nb.verification.openings import SUFFIX as OPENING
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.strict_csv import ROW_NUMBERS
from zkp_nb.verification.table_files import check_file
from zkp_nb.verification.verdict import Verifier, output_ids
from zkp_nb.verification.wording import rounding_note

if TYPE_CHECKING:
    from zkp_nb.formats.methods.files import OutputFile

_TABLE: Final = re.compile(
    r"\.([ctp]sv|tab|parquet|pq|arrows?|feather|ipc|orc|avro|dta|sav|xls[xmb]?|ods|jsonl|ndjson)"
    r"(\.(gz|bz2|xz|zst|zip))?[\s.]*$",
    re.IGNORECASE,
)
_TYPED: Final = re.compile(r"\.(parquet|pq|arrows?|feather|ipc)$", re.IGNORECASE)
_MAYBE_TABLE: Final = (".txt", ".json", ".dat")
_OWN_SUFFIXES: Final = (SUFFIX, OPENING, ".method", ".toml")
_SKIPPED_CONTENT: Final = re.compile(r"Left out: (?!the first column, which has no name)")
"""Matches a file reader's note that it skipped a title, a comment or another sheet."""

_STRICT_VERSION: Final = 6
"""From this receipt format on, a table file needs an opening or published values. Older ones passed without."""


class FileCheck:
    """The files in some folders, and beside some receipts.

    Args:
        agreed: under a method, the ids of its sources and outputs by name; otherwise None.
        allows_unchecked: the policy accepts a file that cannot be checked. An output that differs always fails.
        files: how the method writes its outputs.
    """

    def __init__(
        self,
        trace: Trace,
        agreed: Mapping[str, str] | None,
        allows_unchecked: bool,
        verifier: Verifier,
        files: Sequence[OutputFile] = (),
    ) -> None:
        self._trace, self._agreed, self._verifier = trace, agreed, verifier
        self._allows_unchecked, self._files = allows_unchecked, files
        self._receipts = {Path(receipt.name): receipt.file for receipt in trace.receipts if receipt.file}
        self._keys = {
            setup: base64.b64decode(file.verification_key)
            for file in self._receipts.values()
            for setup in file.setups
            if file.verification_key
        }
        self._values = {
            output_ids(file.entry)[0]: file.published for file in self._receipts.values() if file.published
        }

    def findings(self, paths: Sequence[Path]) -> Iterator[Finding]:
        """One for each file that belongs to a receipt, and one for each kind of the rest."""
        strays, others, covered = list[Path](), list[Path](), set[Path]()
        for file in dict.fromkeys(file for path in paths for file in _companion_files(path)):
            if self._agreed is None and not covered.isdisjoint(file.parents):
                continue
            if recorded := [*self._check_as_recorded(file)]:
                yield max(recorded, key=lambda finding: finding.ok)
            elif not self._is_table(file):
                others += [file] if file.is_file() and not file.name.startswith(".") else []
            elif finding := self._check_against_receipts(file):
                covered.add(file)
                yield finding
            else:
                strays.append(file)
        if strays:
            advice = "Ask for a valid receipt, or remove it."
            yield self._unchecked_finding(
                strays, "No receipt accounts for that.", advice, self._agreed is not None
            )
        if others and self._agreed is not None:
            yield self._unchecked_finding(others, "Only tables are checked.", "", False)
        yield from self._check_stale_receipts()

    def _check_as_recorded(self, path: Path) -> Iterator[Finding]:
        """A finding for each file of the method that has this name. Its folder may have been renamed."""
        for file in (file for file in self._files if file.name == path.name):
            # Imported on first use, since only methods record files.
            from zkp_nb.verification.output_files.check import check_output_file, needs_data_library

            tables = {table.output: (self._agreed or {}).get(table.output, "") for table in file.tables}
            called, has_values = listed(map(fence, tables)), {*tables.values()} <= self._values.keys()
            if needs_data_library(file) or (file.format == "csv" and not has_values):
                continue
            try:
                if not has_values:
                    raise ProofRejected("No valid receipt publishes the values.")
                values = {
                    name: (self._trace.records[table], self._values[table].rows)
                    for name, table in tables.items()
                }
                note = check_output_file(path, file, values)
            except ZkpError as error:
                yield Finding("file", False, f"{path} does not hold {called}. {error.what}")
            else:
                rounding = "".join(rounding_note(record) for record, _ in values.values())
                detail = f"{path} holds {called}.{rounding} {note}".strip()
                yield Finding("unchecked" if ROW_NUMBERS in note else "file", True, detail)

    def _is_table(self, file: Path) -> bool:
        receipt = self._receipts.get(Path(f"{file}{SUFFIX}"))
        if os.path.isfile(f"{file}{OPENING}") and (file.suffix or not file.is_dir()):
            return True
        if file.is_dir():
            return file.is_symlink()  # It is not entered, and may hold tables.
        if _TABLE.search(file.name) or (receipt and receipt.published):
            return True
        is_named = receipt is not None or output_name(file) in (self._agreed or ())
        return is_named and file.suffix.lower() in _MAYBE_TABLE

    def _check_against_receipts(self, file: Path) -> Finding | None:
        """None if nothing ties the file to a receipt."""
        receipt, name = self._receipts.get(Path(f"{file}{SUFFIX}")), output_name(file)
        places = (Path(f"{file}{OPENING}"), file.with_name(name + OPENING))
        place = next(filter(os.path.isfile, places), None)
        if receipt and receipt.published:
            return self._check_content(file, output_ids(receipt.entry)[0], receipt.published, receipt)
        # `zkp run --out` puts the receipts into another folder.
        if namesakes := [
            table for table in self._values if self._unversioned_name(table) == name and not receipt
        ]:
            findings = [self._check_content(file, table, self._values[table], None) for table in namesakes]
            return max(findings, key=lambda finding: finding.ok)
        if place:
            try:
                opening = Opening.read(place)
            except ZkpError as error:
                return Finding("file", False, f"{place}: {error}")
            if receipt or opening.dataset in self._trace.records:
                return self._check_content(file, opening.dataset, opening, receipt)
        if receipt is None:
            return None
        return self._unchecked_finding(
            [file],
            "It has no opening, and its receipt holds no values.",
            "Ask for its opening, or for a receipt from `zkp run --publish`.",
            self._agreed is not None or receipt.version >= _STRICT_VERSION,
        )

    def _check_content(
        self, file: Path, table: str, evidence: PublishedValues | Opening, receipt: ReceiptFile | None
    ) -> Finding:
        if mistake := self._naming_error(file, table, receipt):
            return Finding("file", False, f"{file} {mistake}")
        record, called = self._trace.records[table], fence(self._trace.names[table])
        if record.srs_id not in self._keys:
            reason = "No receipt has the verification key of its setup."
            return self._unchecked_finding([file], reason, "Ask for one that does.", self._agreed is not None)
        versions = [other.version for other in self._receipts.values() if table in output_ids(other.entry)]
        try:
            if not (file.is_file() or file.is_dir()):
                raise ProofRejected("It is not a regular file.")
            note = check_file(file, record, evidence, self._keys[record.srs_id], self._verifier)
        except ImportError:
            reason = "Reading it needs the full zkp-nb package."
            return self._unchecked_finding(
                [file], reason, "Install that, or ask for CSV.", self._agreed is not None
            )
        except ZkpError as error:
            why = error.why if isinstance(error, ProofRejected) and error.why else error.what
            # An opening does not say how a source was read.
            if not versions and not _TYPED.search(file.name):
                reason = f"With the default reading options, it DIFFERS from the source {called}. {why}"
                advice = "Check it with `zkp verify --table` and the sender's options."
                return self._unchecked_finding(
                    [file], f"{reason} {advice}", "Then remove it.", self._agreed is not None
                )
            return Finding("file", False, f"{file} does not hold {called}. {why}")
        # A source may have been committed from a file with a title. No program writes an output that way.
        if versions and (
            _SKIPPED_CONTENT.search(note) or (note == READ_AS_BEFORE and max(versions) >= _STRICT_VERSION)
        ):
            return Finding("file", False, f"{file} holds more than {called}. {note}")
        # Unnamed numbers could be read as results.
        is_open = ROW_NUMBERS in note and isinstance(evidence, PublishedValues)
        return Finding(
            "unchecked" if is_open else "file",
            True,
            f"{file} holds {called}.{rounding_note(record)} {note}".strip(),
        )

    def _naming_error(self, file: Path, table: str, receipt: ReceiptFile | None) -> str:
        """Why a file of this name may not be that table, even if it holds it; or ""."""
        name = output_name(file)
        own = [receipt] if receipt else self._receipts_in_other_folders(file)
        if own and not any(table in (output_ids(other.entry) or other.spoken_of) for other in own):
            return "has the opening of a table that is not the output of its receipt."
        if self._agreed is not None:
            is_misnamed = self._agreed.get(name) != table
        elif receipt and receipt.published:
            is_misnamed = self._unversioned_name(table) != name
        else:
            results = {self._unversioned_name(result.id) for result in self._trace.results}
            is_misnamed = not own and name in results and self._unversioned_name(table) != name
        called = fence(self._trace.names[table])
        return (
            f"is named {fence(name)}, but comes with the proof of another table: {called}."
            if is_misnamed
            else ""
        )

    def _receipts_in_other_folders(self, file: Path) -> list[ReceiptFile]:
        return [
            receipt
            for path, receipt in self._receipts.items()
            if path.name == file.name + SUFFIX and not os.path.exists(path.with_suffix(""))
        ]

    def _check_stale_receipts(self) -> Iterator[Finding]:
        answers = defaultdict[tuple[Path, str], dict[str, str]](dict)
        for receipt in self._trace.receipts:
            if (table := receipt.verdict.published) and os.path.isfile(receipt.name):
                answers[Path(receipt.name).parent, self._unversioned_name(table.id)][table.id] = receipt.name
        for (_, name), receipts in answers.items():
            if len(receipts) > 1:
                detail = f"{listed(receipts.values())} publish different tables as {fence(name)}."
                yield Finding("file", False, f"{detail} Remove the stale receipt.")

    def _unversioned_name(self, table: str) -> str:
        return split_version(self._trace.records[table].name)[0]

    def _unchecked_finding(
        self, files: Sequence[Path], reason: str, advice: str, is_required: bool
    ) -> Finding:
        detail = f"NOT checked: {listed(first_few([*map(str, files)], 6))}. {reason}"
        if is_required and not self._allows_unchecked:
            return Finding(
                "file", False, f"{detail} {advice} If you will not rely on it, set allow.unchecked_files."
            )
        return Finding("unchecked", True, detail, waived=is_required)


def _companion_files(path: Path) -> list[Path]:
    """Everything in a folder, each folder before its content; or the file that a receipt is named after."""
    if not path.is_dir():
        return [path.with_suffix("")] if path.suffix == SUFFIX and path.with_suffix("").exists() else []
    return sorted(
        file
        for file in path.rglob("*")
        if file.suffix not in _OWN_SUFFIXES
        and ".ipynb_checkpoints" not in file.relative_to(path).parts
        and not is_apple_double(file)
    )
