"""Accounts for the table files that came with the receipts (docs/specification/published-files.md)."""

from __future__ import annotations

import base64
import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ProofRejected, ZkpError
from zkp_nb.formats.published import PublishedValues, output_name
from zkp_nb.formats.receipt import SUFFIX, ReceiptFile
from zkp_nb.util.files import is_apple_double
from zkp_nb.util.reasons import as_reason
from zkp_nb.verification.auditing.findings import Finding, Unconfirmed
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.openings import READ_AS_BEFORE, STRICT_VERSION, Opening
from zkp_nb.verification.openings import SUFFIX as OPENING
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.reservations import UNCHECKED_FILES
from zkp_nb.verification.table_files import check_file, is_plain_csv
from zkp_nb.verification.verdict import Verifier, output_ids
from zkp_nb.verification.wording import rounding_note

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.auditing.output_files import OutputFiles

_TABLE: Final = re.compile(
    r"\.([ctp]sv|tab|parquet|pq|arrows?|feather|ipc|orc|avro|dta|sav|xls[xmb]?|ods|jsonl|ndjson)"
    r"(\.(gz|bz2|xz|zst|zip))?[\s.]*$",
    re.IGNORECASE,
)
_TYPED: Final = re.compile(r"\.(parquet|pq|arrows?|feather|ipc)$", re.IGNORECASE)
_MAYBE_TABLE: Final = (".txt", ".json", ".dat")
_OWN_SUFFIXES: Final = (SUFFIX, OPENING, ".method", ".toml")


class FileCheck:
    """The files in some folders, and beside some receipts.

    Args:
        agreed: under a method, the ids of its sources and outputs by name; otherwise None.
        allows_unchecked: the policy accepts a file that cannot be checked. An output that differs always fails.
    """

    def __init__(
        self,
        trace: Trace,
        agreed: Mapping[str, str] | None,
        allows_unchecked: bool,
        verifier: Verifier,
        method: Method | None = None,
        result_folder: Path | None = None,
    ) -> None:
        self._trace, self._agreed, self._verifier = trace, agreed, verifier
        self._allows_unchecked = allows_unchecked
        self._receipts = {Path(receipt.name): receipt.file for receipt in trace.receipts if receipt.file}
        self._keys = {
            setup: base64.b64decode(file.verification_key)
            for file in self._receipts.values()
            for setup in file.setups
            if file.verification_key
        }
        self._values = {
            table: values
            for file in self._receipts.values()
            for table, values in file.values_by_table().items()
        }
        self._sharing_receipts = {
            self._unversioned_name(table)
            for file in self._receipts.values()
            if file.published_outputs
            for table in file.values_by_table()
        }
        """The names of the tables whose files have no receipt of their own."""
        self._outputs: OutputFiles | None = None
        if agreed is not None or self._values or any(record.is_padded for record in trace.records.values()):
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.verification.auditing import output_files

            self._outputs = output_files.OutputFiles(trace, method, agreed or {}, self._values, result_folder)

    def findings(self, paths: Sequence[Path], *, skipped: Path | None = None) -> Iterator[Finding]:
        """One for each file that belongs to a receipt, and one for each kind of the rest.

        Args:
            skipped: a file that the caller has compared with its table.
        """
        strays, others, covered = list[Path](), list[Path](), set[Path]()
        outputs, folders = self._outputs, [path for path in paths if path.is_dir()]
        files = [file for path in paths for file in _companion_files(path)]
        files += [file for path in paths for file in outputs.files_beside(path)] if outputs else []
        for file in dict.fromkeys(files):
            if skipped and file.resolve() == skipped.resolve():
                covered.add(file)
                continue
            if self._agreed is None and not covered.isdisjoint(file.parents):
                continue
            if finding := self._check_as_recorded(file):
                covered.add(file)
                yield replace(finding, files=(file,))
            elif not self._is_table(file):
                others += [file] if file.is_file() and not file.name.startswith(".") else []
            elif finding := self._check_against_receipts(file):
                covered.add(file)
                yield replace(finding, files=(file,))
            else:
                strays.append(file)
        if outputs:
            yield from self._check_complete(outputs, bool(folders))
            if extras := [file for file in outputs.beyond_rule(paths) if file not in strays]:
                others, reason = [], "The output rule does not cover that."
                yield self._unchecked_finding(extras, reason, "Remove it.", True)
            if namesakes := [
                file for file in outputs.namesakes(folders) if file not in covered and file not in strays
            ]:
                others = [file for file in others if file not in namesakes]
                reason = "That is named after an output, and could show other numbers."
                yield self._unchecked_finding(namesakes, reason, "Rename or remove it.", True)
        if strays:
            advice = "Ask for a valid receipt, or remove it."
            yield self._unchecked_finding(
                strays, "No receipt accounts for that.", advice, self._agreed is not None
            )
        if others and self._agreed is not None:
            yield Finding("unchecked", True, _not_checked(others, "Only tables are checked."))
        yield from self._check_stale_receipts()

    def _check_as_recorded(self, file: Path) -> Finding | None:
        try:
            return self._outputs.check_agreed(file) if self._outputs else None
        except ImportError as error:
            return self._unreadable_finding(file, f"{error}.")

    def _check_complete(self, outputs: OutputFiles, has_folder: bool) -> Iterator[Finding]:
        """Receipts hold the values, so a reader who names only receipts needs no file."""
        yield from outputs.check_values_published()
        if has_folder and (missing := outputs.missing_files()):
            advice = "Ask for it, audit its folder too, or name only the receipts."
            yield self._unchecked_finding(missing, "The method writes that, but it is missing.", advice, True)

    def _is_table(self, file: Path) -> bool:
        receipt = self._receipts.get(Path(f"{file}{SUFFIX}"))
        if os.path.isfile(f"{file}{OPENING}") and (file.suffix or not file.is_dir()):
            return True
        if file.is_dir():
            return file.is_symlink()  # It is not entered, and may hold tables.
        if _TABLE.search(file.name) or (receipt and receipt.published):
            return True
        if self._agreed is None and output_name(file) in self._sharing_receipts:
            return True
        is_named = receipt is not None or output_name(file) in (self._agreed or ())
        return is_named and file.suffix.lower() in _MAYBE_TABLE

    def _check_against_receipts(self, file: Path) -> Finding | None:
        """None if nothing ties the file to a receipt."""
        receipt, name = self._receipts.get(Path(f"{file}{SUFFIX}")), output_name(file)
        places = (Path(f"{file}{OPENING}"), file.with_name(name + OPENING))
        place = next(filter(os.path.isfile, places), None)
        if receipt and receipt.published:
            (published,) = receipt.values_by_table()
            return self._check_content(file, published, receipt.published, receipt)
        # `zkp run --out` puts the receipts into another folder.
        lacks_own_receipt = receipt is None or bool(receipt.published_outputs)
        if namesakes := [
            table for table in self._values if self._unversioned_name(table) == name and lacks_own_receipt
        ]:
            findings = [self._check_content(file, table, self._values[table], None) for table in namesakes]
            return max(findings, key=lambda finding: finding.ok)
        if place:
            try:
                opening = Opening.read(place).as_allowed_by(self._receipts.values())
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
            self._agreed is not None,
        )

    def _check_content(
        self, file: Path, table: str, evidence: PublishedValues | Opening, receipt: ReceiptFile | None
    ) -> Finding:
        if mistake := self._naming_error(file, table, receipt):
            return Finding("file", False, f"{file} {mistake}")
        record, called = self._trace.records[table], fence(self._trace.names[table])
        outputs = self._outputs
        if outputs and outputs.is_plain(file, table):
            return Finding("file", True, f"{file} holds {called}.{rounding_note(record)}")
        if record.srs_id not in self._keys:
            reason = "No receipt has the verification key of its setup."
            return self._unchecked_finding([file], reason, "Ask for one that does.", self._agreed is not None)
        # A source that is published unchanged is not derived, but its file must match like that of any output.
        versions = [
            other.version
            for other in self._receipts.values()
            if table in (*output_ids(other.entry), *other.values_by_table())
        ]
        try:
            if not (file.is_file() or file.is_dir()):
                raise ProofRejected("It is not a regular file.")
            note = check_file(file, record, evidence, self._keys[record.srs_id], self._verifier)
        except ImportError:
            if outputs and table in outputs.strict:
                return self._not_plain_finding(file, table, "", True)
            return self._unreadable_finding(file, "Reading it needs the full zkp-nb package.")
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
            as_reason(note).code == "skipped-content"
            or (note == READ_AS_BEFORE and max(versions) >= STRICT_VERSION)
        ):
            return Finding("file", False, f"{file} holds more than {called}. {note}")
        if as_reason(note).code == "loads-otherwise":
            detail = f"{file} may load with other values than those of {called}. {note}"
            is_refused = bool(versions) and note != READ_AS_BEFORE
            return (
                Finding("file", False, detail)
                if is_refused
                else Finding("unchecked", True, detail, reservation=UNCHECKED_FILES)
            )
        if as_reason(note).code == "unknown-fields":
            detail = f"{file} has the values of {called}, but is not all checked. {note}"
            return Finding("unchecked", True, detail, reservation=UNCHECKED_FILES)
        is_opaque = bool(versions) and self._agreed is not None and not is_plain_csv(file)
        must_be_plain = outputs and (is_opaque or table in outputs.hiding or table in outputs.strict)
        if outputs and must_be_plain and not outputs.is_plain_unpublished(file, table):
            note = f"Its values match.{rounding_note(record)} {note}"
            return self._not_plain_finding(file, table, note, table in outputs.strict)
        # Unnamed numbers could be read as results.
        is_open = as_reason(note).code == "row-numbers" and isinstance(evidence, PublishedValues)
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
            for table in receipt.verdict.published_tables if os.path.isfile(receipt.name) else ():
                answers[Path(receipt.name).parent, self._unversioned_name(table.id)][table.id] = receipt.name
        for (_, name), receipts in answers.items():
            if len(receipts) > 1:
                detail = f"{listed(receipts.values())} publish different tables as {fence(name)}."
                yield Finding("file", False, f"{detail} Remove the stale receipt.")

    def _unversioned_name(self, table: str) -> str:
        return split_version(self._trace.records[table].name)[0]

    def _not_plain_finding(self, file: Path, table: str, note: str, is_required: bool) -> Finding:
        reason = f"It could hold or display more than the values of {fence(self._trace.names[table])}. {note}"
        advice = "Ask for the file that `zkp run` wrote. If a method wrote it, audit with that method."
        return self._unchecked_finding([file], reason.strip(), advice, is_required)

    def _unreadable_finding(self, file: Path, reason: str) -> Finding:
        advice = "Read the values in this audit instead, or check it with the full zkp-nb package."
        finding = self._unchecked_finding([file], reason, advice, self._agreed is not None)
        return (
            finding
            if finding.ok
            else replace(finding, unconfirmed=Unconfirmed(f"the file {file.name}", advice))
        )

    def _unchecked_finding(
        self, files: Sequence[Path], reason: str, advice: str, is_required: bool
    ) -> Finding:
        """A reservation, unless a method or an output rule requires that every table file is accounted for."""
        detail = _not_checked(files, reason)
        if is_required and not self._allows_unchecked:
            return Finding(
                "file", False, f"{detail} {advice} If you will not rely on it, set allow.unchecked_files."
            )
        if not is_required:
            detail = f"{detail} {advice}"
        return Finding("unchecked", True, detail, waived=is_required, reservation=UNCHECKED_FILES)


def _not_checked(files: Sequence[Path], reason: str) -> str:
    return f"NOT checked: {listed(first_few([*map(str, files)], 6))}. {reason}"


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
