"""Finds out from the log which columns of a claim have no proven origin."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.statement import Statement, UnknownStatement, parse
from zkp_nb.circuits.wording import listed, name_of, names_of, quoted
from zkp_nb.formats.documents import strings_in
from zkp_nb.formats.records import DatasetRecord, ProofEntry
from zkp_nb.ledger import Ledger
from zkp_nb.verification.flow.steps import Step, tainted_columns

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger

_METRICS: Final = ("auc", "confusion", "prediction-errors")
"""Kinds about predictions, which say little about a table that has no origin."""


def unproven_origin_notes(
    ledger: Ledger | RemoteLedger, record: DatasetRecord, facts: list[Statement], *, is_derived: bool
) -> tuple[str, ...]:
    """A sentence on the columns of a table that some facts are about, if the log does not prove their origin.

    Args:
        is_derived: code made the table from others.
    """
    named = {*strings_in([fact.document() for fact in facts])}  # `sum` names its columns in its results
    columns = [column.name for column in record.columns if column.name in named]
    if not columns:
        return ()  # On a server, each ancestor costs a request.
    steps = ancestor_steps(ledger, record.id)
    if not steps:
        columns = columns if is_derived or any(fact.kind in _METRICS for fact in facts) else []
    elif any(step.statement is None or step.statement.unproven for step in steps):
        statements = (step.statement for step in steps if step.statement)
        tables = {table for statement in statements for table in (*statement.inputs, *statement.outputs)}
        tables.update(table for step in steps for table in step.outputs)
        lost = tainted_columns(steps, {table: ledger.dataset(table) for table in tables})
        columns = [name for name in columns if (record.id, name) in lost]
    else:
        columns = []
    if not columns:
        return ()
    subject = f"{listed(map(quoted, columns))} of {name_of(names_of({record.id: record}), record.id)}"
    return (f"No proof shows where {subject} came from. The claim holds for the values as committed.",)


def ancestor_steps(ledger: Ledger | RemoteLedger, table: str) -> list[Step]:
    """The best logged step that makes a table and each of its ancestors, parents first."""
    steps: list[Step] = []
    seen = set[str]()
    waiting: list[str | Step] = [table]
    while waiting:
        if isinstance(current := waiting.pop(), Step):
            steps.append(current)
        elif current not in seen:
            seen.add(current)
            if step := min(_producing_steps(ledger, current), key=_weakness_key, default=None):
                waiting += [step, *(step.statement.inputs if step.statement else ())]
    return steps


def _producing_steps(ledger: Ledger | RemoteLedger, table: str) -> Iterator[Step]:
    for logged in ledger.find(table, ("outputs",)):
        if not isinstance(logged.entry, ProofEntry):
            yield Step(None, (table,))
            continue
        with suppress(UnknownStatement):  # a newer release wrote to this log
            for part in parse(logged.entry.statement).parts:
                if table in part.outputs and table not in part.inputs:
                    yield Step(part, (table,))


def _weakness_key(step: Step) -> tuple[bool, int]:
    return step.statement is None, len(step.statement.unproven) if step.statement else 0
