"""Checks the receipts against the sender's whole log, for evaluations that were left out."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence

from zkp_nb.circuits.models.roles import models_in
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.circuits.statement import parse
from zkp_nb.circuits.wording import count_of, names_of
from zkp_nb.errors import ZkpError
from zkp_nb.formats.endorsements import read_cosignatures
from zkp_nb.formats.leaves import StoredEntry
from zkp_nb.formats.log_export import LogExport
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetEntry, ProofEntry
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.independence import labels_and_predictions
from zkp_nb.verification.auditing.policy import AuditPolicy, EvaluationsRule


def check_evaluations(rule: EvaluationsRule, policy: AuditPolicy, files: Collection[ReceiptFile]) -> Finding:
    """Whether the receipts leave out no more of the log's evaluations than the rule allows."""
    sent = {(index, entry.leaf()) for file in files for index, entry in file.leaves().items()}
    try:
        log = LogExport.read(rule.log, policy.trust.logs[0])
        witnesses = {
            signed.witness.key.public
            for note in log.notes
            for signed in read_cosignatures(note.encode(), policy.trust.witness_keys)
            if signed.witness and (rule.until is None or signed.time >= rule.until)
        }
        todo = "Ask the sender to run `zkp export log` again, with your witnesses."
        if len(witnesses) < max(policy.quorum, 1):
            when = " at or after evaluations.until" if rule.until else ""
            raise ZkpError(f"Too few of the policy's witnesses cosigned the exported log{when}.", todo=todo)
        if not sent <= {(index, entry.leaf()) for index, entry in enumerate(log.entries)}:
            raise ZkpError("Some receipts are not in the exported log.", todo=todo)
        evaluations = dict(_find_evaluations(log.entries, policy.tables[rule.table].id or ""))
    except ZkpError as error:
        return Finding("evaluations", False, str(error))
    except LookupError, ValueError:
        # No proof in the export is verified, so a statement may not fit its tables.
        return Finding("evaluations", False, "The exported log has a statement that does not fit its tables.")
    omitted = sorted(evaluations.keys() - {index for index, _ in sent})
    detail = (
        f"Up to its witnessed entry {len(log.entries) - 1:,}, the log has {count_of(len(evaluations), 'evaluation')} "
        f"on {fence(rule.table)}. The receipts leave out {len(omitted) or 'none'}. "
        "Trials outside this log are not shown."
    )
    ok = len(omitted) <= rule.max_omitted
    steps = tuple(f"Entry {index:,}, not verified: {evaluations[index]}" for index in omitted)
    hint = "" if ok else " To accept that, raise evaluations.max_omitted."
    return Finding("evaluations", ok, detail + hint, waived=ok and bool(omitted), steps=steps)


def _find_evaluations(entries: Sequence[StoredEntry], table: str) -> Iterator[tuple[int, str]]:
    """The entries with a metric on rows from a table, a fact about predictions, or predictions without a fact."""
    records = {entry.record.id: entry.record for entry in entries if isinstance(entry, DatasetEntry)}
    children, names = defaultdict[str, set[str]](set), names_of(records)
    for roles in (entry.named() for entry in entries):
        for parent in roles.get("inputs", ()):
            children[parent].update(roles["outputs"])

    def descendants(tables: Iterable[str]) -> set[str]:
        reached, latest = set[str](), {*tables}
        while latest:
            reached |= latest
            latest = {child for parent in latest for child in children[parent]} - reached
        return reached

    derived = descendants([table])
    statements = {
        index: parse(entry.statement).parts
        for index, entry in enumerate(entries)
        if isinstance(entry, ProofEntry) and not derived.isdisjoint(entry.named()["inputs"])
    }
    parts = [part for own in statements.values() for part in own]
    predictions = {output for part in parts for output in part.derived_ids if models_in(part, records)}
    scored = descendants(predictions)
    described = {read for part in parts if not part.derived_ids for read in part.inputs}
    unmeasured = {output for output in predictions if described.isdisjoint(descendants([output]))}
    for index, own in statements.items():
        sentences = [
            sentence_with_notes(part, records, names)
            for part in own
            if labels_and_predictions(part.kind, dict(part))
            or unmeasured & {*part.derived_ids}
            or (not part.derived_ids and scored & {*part.inputs})
        ]
        if sentences:
            yield index, " ".join(sentences)
