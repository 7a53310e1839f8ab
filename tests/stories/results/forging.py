"""Changes to any field of a result's documents, found from their models, and all that a reader is then shown."""

import re

from pydantic import BaseModel

import zkp_nb as zkp
from zkp_nb.circuits.plans.floats.leeway import FloatTerms
from zkp_nb.cli.step_output import check_lines
from zkp_nb.formats.datasets import TableVersion
from zkp_nb.formats.endorsements import Signature, Stamp
from zkp_nb.formats.handovers import AcceptedFinding, LeftOut
from zkp_nb.formats.receipt import ProvenStep
from zkp_nb.formats.records import PartProof, TypeProof
from zkp_nb.views.frontpage import published_values
from zkp_nb.views.markup import to_html
from zkp_nb.views.report import all_published

OTHER_VALUES = {
    "DatasetRecord.columns": lambda record: (*record.columns[1:],),
    "DatasetRecord.name": lambda record: f"{record.name}, version 2",
    "DatasetRecord.depth": lambda record: 2 * record.depth,
    "DatasetRecord.labels": lambda _: {"note": "forged"},
    "DatasetRecord.partitions": lambda record: (record,),
    "DatasetRecord.source": lambda _: TableVersion(format="delta", id="7"),
    "HandoverStatement.accepted": lambda _: (AcceptedFinding(kind="totals-row"),),
    "HandoverStatement.corrects": lambda statement: statement.dataset,
    "HandoverStatement.left_out": lambda _: (LeftOut(result="line_3", reason="choice"),),
    "HandoverStatement.unaccepted": lambda _: ("total",),
    "Layout.span": lambda _: (1, 2),
    "Layout.tasks": lambda layout: (*layout.tasks, 0),
    "Manifest.tables": lambda _: ("forged.csv",),
    "PlanStatement.choices": lambda statement: statement.choices[1:] or (1,),
    "PlanStatement.floats": lambda _: FloatTerms(floating=False, tolerances=(("pay", 0),), margins=()),
    "PlanStatement.inputs": lambda statement: statement.outputs,
    "PlanStatement.outputs": lambda statement: statement.inputs,
    "PlanStatement.witnesses": lambda statement: statement.witnesses * 2 or statement.inputs,
    "PlanStatement.narrow": lambda _: (4,),
    "PlanStatement.max_proof": lambda statement: statement.max_proof - 1,
    "PlanStatement.plan": lambda statement: with_changed(statement.plan, "columns"),
    "PlanStatement.renamed": lambda _: ("pay", "sex"),
    "PlanStatement.rounded": lambda _: (("pay", 0),),
    "PlanStatement.scans": lambda _: "none",
    "PlanStatement.shares": lambda _: ((0, "ceil 0.25"),),
    "PlanStatement.shortcuts": lambda _: (0,),
    "PlanStatement.ties": lambda _: (0,),
    "ProofEntry.parts": lambda entry: (
        PartProof(statement=entry.statement, proofs=entry.proofs, type_proofs=(), records=()),
    ),
    "ProofEntry.statement": lambda entry: entry.statement | {"outputs": entry.statement["inputs"]},
    "ProofEntry.type_proofs": lambda entry: (TypeProof(statement=entry.statement, proofs=entry.proofs),),
    "ProofEntry.unordered": lambda entry: entry.named()["inputs"],
    "ReceiptFile.published": lambda file: file.published_outputs[0],
    "ReceiptFile.published_outputs": lambda file: file.published_outputs[::-1] or (file.published,),
    "ReceiptFile.signatures": lambda file: (
        Signature(
            index=file.inclusion.index, key=file.handovers[0].key, signature=file.handovers[0].signature
        ),
    ),
    "ReceiptFile.stamps": lambda file: (Stamp(checkpoint=file.checkpoint),),
    "ReceiptFile.steps": lambda file: (ProvenStep(entry=file.entry, inclusion=file.inclusion),),
}
"""For the fields that are empty in an honest result, or where the nearest value would not even parse."""


def with_changed(document, field):
    """A copy with another value in one field. A new field that is empty fails until `OTHER_VALUES` has it."""
    key = f"{type(document).__name__}.{field}"
    value = getattr(document, field)
    other = OTHER_VALUES[key](document) if key in OTHER_VALUES else _nearest_other(value, key)
    assert other != value, key
    return document.model_copy(update={field: other})


def _nearest_other(value, key):
    match value:
        case bool():
            return not value
        case int():
            return value + 1
        case str():
            other = re.sub(r"\d", lambda digit: str(int(digit[0]) ^ 1), value, count=1)
            return other if other != value else f"{value}x"
        case (_, *_):
            return value[::-1] if value != value[::-1] else value[1:]
        case dict() if value:
            name = max(value)
            return value | {name: _nearest_other(value[name], key)}
    raise AssertionError(f"Add {key} to OTHER_VALUES.")


def edits_of(document):
    """Yields the path of each field at any depth, and a copy of the document in which only that field differs."""
    for field in type(document).model_fields:
        value = getattr(document, field)
        if isinstance(value, BaseModel):
            for path, part in edits_of(value):
                yield f"{field}.{path}", document.model_copy(update={field: part})
            continue
        yield field, with_changed(document, field)
        if isinstance(value, tuple) and value and isinstance(value[0], BaseModel):
            for place in range(len(value) if field == "published_outputs" else 1):
                for path, part in edits_of(value[place]):
                    items = (*value[:place], part, *value[place + 1 :])
                    yield f"{field}.{path}", document.model_copy(update={field: items})


def shares_circuit(file):
    return file.entry.statement["parameters"].get("shares_circuit", False)


def views_of(checked):
    """The figures in each medium. The report, the register and the browser page all use the same two elements."""
    outputs = checked.to_json()["outputs"]
    return {
        "terminal": [*check_lines(checked, details=False)],
        "json": [(name, table | {"id": ""}) for name, table in outputs.items()],
        "notebook": zkp.write_confirmed_notebook(checked).read_text(),
        "first page": to_html(published_values(checked)),
        "all values": to_html(all_published(checked)),
    }
