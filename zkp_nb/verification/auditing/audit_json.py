"""The JSON of an audit. Programs read it, so a released field keeps its name and its meaning."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any

from zkp_nb.formats.methods.questions import question_of
from zkp_nb.verification.auditing.conclusions import is_draft, outcomes
from zkp_nb.verification.auditing.endorsements import Endorsement

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.auditing.findings import Audit, Finding


def audit_json(audit: Audit) -> dict[str, Any]:
    """Returns the audit as JSON values, as `zkp audit --json` prints it."""
    outputs, prepared = _outputs_json(audit)
    typed = _typed_columns(audit)
    prepared_ids = {audit._outputs[name].id for name in prepared}
    counts_id = audit.method_tables.get(audit.method.row_counts) if audit.method else None
    flow = audit._shown.flow if not audit.failures and audit._shown else None
    return {
        "ok": audit.ok,
        "status": audit.status,
        "verdict": audit.verdict,
        **({"draft": True} if is_draft(audit) else {}),
        "unconfirmed": [*map(asdict, audit.unconfirmed)],
        "reservations": [reservation.to_json() for reservation in audit.reservations],
        "policy": audit.policy_name,
        "made_with": audit.trace._provers,
        **({"method": {"name": audit.method.name, "id": audit.method.id}} if audit.method else {}),
        **({"standard": audit.standard.to_json()} if audit.standard else {}),
        "published": [
            table.to_json() | ({"prepared": True} if table.id in prepared_ids else {})
            for table in audit.trace.published.values()
            if table.id != counts_id
        ],
        **({"outputs": outputs} if outputs or prepared else {}),
        **({"prepared": prepared} if prepared else {}),
        **({"typed": typed} if typed else {}),
        **({"flow": flow.to_json()} if flow and flow.is_told else {}),
        "findings": list(map(_finding_json, audit.findings)),
        "unaccounted": [{"topic": risk.topic, "detail": risk.sentence} for risk in audit.unaccounted],
        "handovers": [statement.model_dump() for statement in audit.handovers.values()],
        **(
            {"signed": audit._signed.to_json()}
            if audit._signed.signatures and audit.status != "failed"
            else {}
        ),
        **({"answers": _answered(audit.method)} if audit.method and audit._article else {}),
        **({"left_out": {**audit.left_out}} if audit.left_out else {}),
        **({"ledger": audit.standing.to_json()} if audit.standing else {}),
        **({"edition": _edition_json(audit)} if audit.method and audit.method.replaces else {}),
        "custody_risks": [{"topic": risk.topic, "detail": risk.sentence} for risk in audit.custody_risks],
        "results": [
            {
                "table": outcome.table.id,
                "origin": outcome.origin,
                "caveat": outcome.caveat,
                "facts": [fact.sentence for fact in outcome.facts],
            }
            for outcome in outcomes(audit.trace)
        ],
        "receipts": [
            {
                "file": receipt.name,
                "ok": receipt.verdict.valid,
                "endorsements": _endorsements_json(audit.endorsements, receipt.name),
            }
            for receipt in audit.trace.receipts
        ],
        "tables": [
            {
                "id": table.id,
                "name": table.name,
                "endorsements": _endorsements_json(audit.table_endorsements, table.id),
            }
            for table in audit.trace.tables
        ],
    }


def _edition_json(audit: Audit) -> dict[str, object]:
    assert audit.method
    return {
        "number": len(audit.method.replaces) + 1,
        "replaces": [earlier.model_dump() for earlier in audit.method.replaces],
        "changes": audit.changes.to_json() if audit.changes else None,
    }


def _typed_columns(audit: Audit) -> dict[str, list[str]]:
    """For an author's own method, the columns of each output that the author's numbers or rows enter."""
    if not (audit.method and audit.method.author_vouches):
        return {}
    from zkp_nb.verification.authors_numbers.figures import typed_figures

    figures = typed_figures(audit.method)
    outputs = (name for name in audit._outputs if name != audit.method.row_counts)
    return {name: list(figures[name].typed) for name in outputs if figures[name].typed}


def _outputs_json(audit: Audit) -> tuple[dict[str, object], dict[str, object]]:
    """The outputs that are proven from the author's datasets, and those that rest on prepared data."""
    outputs: dict[str, object] = {}
    prepared: dict[str, object] = {}
    for name, table in audit._outputs.items():
        assert audit.method
        if name == audit.method.row_counts:
            continue
        steps = audit.method._prepared_sources([name])
        if steps:
            described = {source: step.model_dump(mode="json") for source, step in steps.items()}
            prepared[name] = table.to_json() | {"steps": described}
        # Released programs find the results of a frame from `%zkp_commit` among the outputs.
        if all(step.is_committed for step in steps.values()):
            outputs[name] = table.to_json()
    return outputs, prepared


def _endorsements_json(
    endorsements: Mapping[str, tuple[Endorsement, ...]], key: str
) -> list[dict[str, object]]:
    return [vars(each) | {"time": each.time and each.time.isoformat()} for each in endorsements.get(key, ())]


def _answered(answer: Method) -> dict[str, str]:
    return {"question": question_of(answer).id, "article": answer.about}


def _finding_json(finding: Finding) -> dict[str, object]:
    """Its texts are plain strings, since writers such as YAML's refuse a `Reason`."""
    texts = {"detail": str(finding.detail), "for_others": str(finding.for_others)}
    fields = {**asdict(replace(finding, statements=())), **texts, "steps": list(map(str, finding.steps))}
    del fields["files"], fields["statements"]
    return fields | {"reservation": finding.reservation.name if finding.reservation else None}
