"""Why a step is not exact, and what its author can change to make it so.

A receipt shows only which choice its prover had. What kept the code from an exact statement is noted in the vault.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.exactness import Chain, unproven_columns, weakness_text
from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import parse
from zkp_nb.circuits.wording import names_of
from zkp_nb.formats.records import ProofEntry
from zkp_nb.proving.project.remedies import draw_remedy, draws_rows, order_remedy
from zkp_nb.proving.project.row_order import noted_order_origin
from zkp_nb.proving.vault.step_notes import StepNote, StepNotes
from zkp_nb.util.reasons import Reason, as_reason
from zkp_nb.verification.verdict import output_ids

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace
    from zkp_nb.receipt import Receipt

_NOTE: Final = "weakness "
_SUPPORTED: Final = "comparisons, arithmetic, string and date functions, groups, windows or joins"
_REWRITE: Final = f"Rewrite it with {_SUPPORTED}."
_ROUND: Final = "Round the numbers that it uses in an earlier step."
_COLUMNS_FIRST: Final = "Compute the unproven columns in a step of their own, and order the rows in the next."
_REMEDIES: Final = {
    Cause.ROWS: (
        "To select rows, compare columns with each other or with values that are written in the code, "
        "as in df[df.age >= 18]. "
        "Get the statistics of groups from groupby(...).transform or a merge."
    ),
    Cause.MARGIN: f"{_ROUND} If it rounds a tie, such as 2.675 to two decimals, add 1e-7 first.",
    Cause.TOLERANCE: _ROUND,
    Cause.FILL: "Prove it again in a new project.",
    Cause.ASSERTED: f"Drop the column, or compute it with {_SUPPORTED}.",
}


def note_weakness(workspace: Workspace, dataset_id: str, why: str) -> None:
    """Keeps the reason why the code of a dataset gave no exact statement."""
    reason = as_reason(why)
    workspace.tables.vault.put_note(
        _NOTE + dataset_id, dataset_id, json.dumps([reason.cause, reason.rewrite])
    )


def why_weak(workspace: Workspace, receipt: Receipt) -> Reason:
    """The cause and a remedy for a step that is weak or asserted; empty for an exact one. It asks no server."""
    if receipt.exact or receipt.status == "committed":
        return Reason("")
    entry, freedoms = receipt.file.entry, _freedoms(receipt)
    vault, outputs = workspace.tables.vault, output_ids(entry)
    cause = freedoms[0].cause if freedoms else None
    code = next(filter(None, map(StepNotes(vault).get, outputs)), None)
    remedy = _read_as_text(receipt) or _remedy_for(cause, code)
    for dataset_id in outputs:
        if note := vault.note(_NOTE + dataset_id):
            noted_cause, rewrite = json.loads(note)
            return Reason(noted_cause, rewrite or remedy)
    if not isinstance(entry, ProofEntry):
        return Reason(receipt.reason, remedy)
    if entry.unordered:
        origin = _why_unordered(workspace, entry.unordered[0])
        return Reason(f"{weakness_text(freedoms)} {origin.cause}".strip(), origin.rewrite)
    return Reason(weakness_text(freedoms), remedy)


def _remedy_for(cause: Cause | None, code: StepNote | None) -> str:
    if cause is Cause.TIES:
        return order_remedy(code)
    if cause is Cause.SPLIT or (cause is Cause.ROWS and code and draws_rows(code)):
        return draw_remedy(code)
    return _REMEDIES.get(cause, _REWRITE) if cause else _REWRITE


def _why_unordered(workspace: Workspace, dataset_id: str) -> Reason:
    """Names the first step that left the order of a table's rows open, with the remedy for that step."""
    vault = workspace.tables.vault
    origin = noted_order_origin(vault, dataset_id)
    if origin is None:
        return Reason("", "Fix that order in the step that leaves it open.")
    code = StepNotes(vault).get(origin.id)
    place = f", in {code.place}," if code and code.place else ""
    cause = f"The step to {fence(origin.name)}{place} leaves that order open."
    noted_cause, rewrite = json.loads(vault.note(_NOTE + origin.id) or '["", ""]')
    # The order may rest on such a column, and then no argument of the sort would help.
    remedy = _COLUMNS_FIRST if origin.has_unproven_columns else order_remedy(code)
    return Reason(f"{cause} {noted_cause}".strip(), rewrite or remedy)


def _read_as_text(receipt: Receipt) -> str:
    """The remedy for a step that fails to change a column of strings and numbers; "" for any other step."""
    unproven = unproven_columns(receipt.file.entries)
    for record in receipt.file.records().values():
        for column in record.data_columns:
            if column.name in unproven and column.type["kind"] == "mixed":
                return f"Read the column as strings, with dtype={{{column.name!r}: str}}."
    return ""


def _freedoms(receipt: Receipt) -> list[Freedom]:
    records = receipt.file.records()
    chain = Chain((), records, names_of(records))
    freedoms: list[Freedom] = []
    for entry in receipt.file.entries:
        if isinstance(entry, ProofEntry):
            for part in parse(entry.statement).parts:
                freedoms += chain.add(part, entry.unordered)
    return freedoms
