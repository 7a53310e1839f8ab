"""Adds the check of the table files that came with some receipts to the verdicts on these."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from zkp_nb.formats.embedded import is_html
from zkp_nb.verification.auditing.files import FileCheck
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.reports import check_report
from zkp_nb.verification.outcome import Check, Verdict
from zkp_nb.verification.provenance.reading import link_receipts
from zkp_nb.verification.verdict import AnyReceipt, Verifier


class FilesBeside(NamedTuple):
    """The verdicts by the names of their receipts, and a finding on each file."""

    verdicts: dict[str, Verdict]
    findings: list[Finding]


def check_files_beside(
    receipts: Mapping[str, AnyReceipt],
    verdicts: Mapping[str, Verdict],
    paths: Sequence[Path],
    verifier: Verifier,
    *,
    compared: Path | None = None,
) -> FilesBeside:
    """Checks the table files in the folders, the file that each receipt is named after, and the values in each report.

    A finding concerns the receipt of its file. One on a file without a receipt concerns them all.

    Args:
        paths: the receipts and folders that the reader named.
        compared: a file that was already compared with the receipts.
    """
    trace = link_receipts(receipts, verdicts.values())
    findings = list(FileCheck(trace, None, False, verifier).findings(paths, skipped=compared))
    if all(verdict.valid for verdict in verdicts.values()):
        findings += (check_report(path, trace) for path in paths if is_html(path))
    judged = dict(verdicts)
    for finding in findings:
        own = [name for name in judged if Path(name).with_suffix("") in finding.files]
        for name in own or judged:
            judged[name] = _with_finding(judged[name], finding)
    return FilesBeside(judged, findings)


def _with_finding(verdict: Verdict, finding: Finding) -> Verdict:
    if not verdict.valid:
        return verdict
    if finding.reservation:
        return replace(verdict, found_reservations=(*verdict.found_reservations, finding.reservation))
    if finding.ok:
        return verdict
    return replace(verdict, valid=False, checks=(*verdict.checks, Check("table", False, finding.detail)))
