"""The actions of a statement of kind `plan` or `trained`."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.models.roles import NOUNS, has_coefficients
from zkp_nb.circuits.models.training import Trained
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Records
from zkp_nb.circuits.wording import count_of, name_of
from zkp_nb.formats.plan.conditions import has_checks
from zkp_nb.formats.plan.expressions import has_call
from zkp_nb.formats.plan.models import Usage
from zkp_nb.formats.plan.operators import Plan, Project, SortKey, fold, names_of, tables_of
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.shuffles import is_free_numbering
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.reasons import as_reason
from zkp_nb.util.shared_work import Identity, shared_by
from zkp_nb.verification.actions.columns import ColumnActions
from zkp_nb.verification.actions.formulas import GAP, as_sentence, code_span, short_list
from zkp_nb.verification.actions.rows import Reader, Relation

_MAX_OPERATORS: Final = 2_000
"""Of a plan as a tree: each occurrence of a shared operator is read again, since it gets its own aliases."""

_MAX_ACTIONS: Final = 16
"""The most actions that are listed about rows, and separately about columns."""


def statement_actions(step: PlanStatement, records: Records, names: Mapping[str, str]) -> list[str]:
    """The actions of a step, followed by the qualifications of its sentence."""
    plan = step.objective.rows if isinstance(step, Trained) else step.plan
    ids = dict(zip(tables_of(plan), step.inputs, strict=True))
    tables = {table: records[dataset] for table, dataset in ids.items()}
    shown = {table: names.get(dataset, dataset[:12]) for table, dataset in ids.items()}
    if isinstance(step, Trained):
        return [
            *map(as_sentence, _training_actions(step, Reader(tables, shown), name_of(names, step.outputs[0])))
        ]
    notes = step.notes()
    if step.has_ties(records, names):
        notes.append("the prover could choose among tied rows")
    outputs = [column.name for column in records[step.outputs[0]].columns]
    covered = {"about-columns"} if top_sort(plan) else {"about-columns", "about-order"}
    others = (note for note in map(as_reason, notes) if note.code not in covered)
    labelled = (f"{'Precision' if note.code == 'tolerance' else 'Note'}: {note}." for note in others)
    return [*plan_actions(plan, tables, shown, outputs), *labelled]


def plan_actions(
    plan: Plan, records: Mapping[str, DatasetRecord], names: Mapping[str, str], outputs: Sequence[str]
) -> list[str]:
    """What a plan does to rows, then to their order, then to columns.

    Args:
        records, names: of the tables, by their names in the plan.
        outputs: the names of the result's columns.
    """
    if is_free_numbering(plan):
        return ["Numbered the rows in an order that the prover chose."]
    if (read := _read_plan(plan, records, names, outputs)) is None:
        return ["Ran a query that is too long to summarize."]
    reader, rows, columns = read
    sort = top_sort(plan)
    clauses = _row_actions(rows, reader)
    keys = reader.inline_keys(sort.keys, rows) if sort else ()
    if not rows.is_single and not (sort and sort.limit == 1):
        clauses += _sort_actions(reader, keys, rows, is_limited=bool(sort and (sort.limit or sort.offset)))
    clauses += _cap_actions([*columns])
    if has_checks(plan):
        clauses.append("checked that the data meet the conditions in the query")
    return [*map(as_sentence, clauses)]


def plan_summary(
    plan: Plan, records: Mapping[str, DatasetRecord], names: Mapping[str, str], outputs: Sequence[str]
) -> tuple[list[str], dict[str, str]]:
    """Returns the labels of a plan's actions, and a sentence for each new or changed column. See `plan_actions`."""
    if is_free_numbering(plan):
        return ["Shuffled rows"], {}
    if (read := _read_plan(plan, records, names, outputs)) is None:
        return ["Ran a long query"], {}
    reader, rows, columns = read
    labels = [*rows.labels]
    sort = top_sort(plan)
    keys = reader.trim_input_order_keys(reader.inline_keys(sort.keys, rows), rows) if sort else ()
    if keys and has_call([keys[0].expr], "shuffled"):
        labels += [] if "Sampled rows" in labels else ["Shuffled rows"]
    elif keys and not rows.is_grouped and "Joined tables" not in labels and "Stacked rows" not in labels:
        labels.append("Sorted rows")
    if not rows.is_grouped:
        labels += columns.labels()
    return labels, {name: as_sentence(clause) for name, clause in columns.by_column().items()}


def _reading_key(
    plan: Plan, records: Mapping[str, DatasetRecord], names: Mapping[str, str], outputs: Sequence[str]
) -> Hashable:
    tables = tuple((table, Identity(record), names[table]) for table, record in records.items())
    return Identity(plan), tables, tuple(outputs)


@shared_by(_reading_key, limit=1)  # A graph asks for a step's summary, and then for its actions.
def _read_plan(
    plan: Plan, records: Mapping[str, DatasetRecord], names: Mapping[str, str], outputs: Sequence[str]
) -> tuple[Reader, Relation, ColumnActions] | None:
    """Returns a plan's reader, the rows that it sorts, and what it does to columns; None if it is too long to read."""
    if fold(plan, lambda _, sizes: 1 + sum(sizes))[plan] > _MAX_OPERATORS:
        return None
    reader = Reader(records, names)
    sort = top_sort(plan)
    rows = result = reader.read(sort or plan)
    if sort and isinstance(plan, Project):
        result = reader.project(plan, rows)
    result = replace(result, columns=dict(zip(outputs, result.columns.values(), strict=True)))
    return reader, rows, ColumnActions(reader, result, _model_columns(plan, records, outputs))


def _model_columns(
    plan: Plan, records: Mapping[str, DatasetRecord], outputs: Sequence[str]
) -> dict[str, tuple[str, str]]:
    """See the `models` of `ColumnActions`."""
    schemas = {table: [column.name for column in record.data_columns] for table, record in records.items()}
    renamed = dict(zip(names_of(plan, schemas), outputs, strict=True))
    return {
        renamed[name]: (table, NOUNS[usage.kind])
        for table in records
        if (usage := Usage(plan, table)).kind == "trees" or has_coefficients(records[table])
        for name in usage.outputs
    }


def _row_actions(rows: Relation, reader: Reader) -> list[str]:
    needs_start = len(reader.names) > 1 and rows.start.startswith("`")
    return [f"started from {rows.start}"] * needs_start + _cap_actions(rows.actions)


def _sort_actions(reader: Reader, keys: Sequence[SortKey], rows: Relation, *, is_limited: bool) -> list[str]:
    """The action of the last sort; none if it keeps the order of the inputs."""
    if not keys:
        return ["the order of the rows is not proven"]
    keys = reader.trim_input_order_keys(keys, rows)
    if keys and is_limited:
        return ["sorted them in that order"]
    if len(keys) == 1 and not keys[0].descending and (shuffle := reader.shuffle_text(keys[0].expr, rows)):
        return [f"put the rows in the order of {shuffle}"]
    notes = reader.formulas.scope_notes(rows.scopes, *(key.expr for key in keys))
    return [f"sorted by {reader.formulas.order_text(keys)}{notes}"] if keys else []


def _training_actions(step: Trained, reader: Reader, model: str) -> Iterator[str]:
    rows, features = reader.read(step.objective.rows), step.objective.features
    yield from _row_actions(rows, reader)
    exprs = [*rows.columns.values()]
    texts = []
    for part in (exprs[features:], exprs[:features]):
        sources = [*dict.fromkeys(code_span(leaf.text) for leaf in reader.formulas.source_columns(*part))]
        is_plain = all((leaf := reader.formulas.leaf(expr)) and leaf.column is not None for expr in part)
        computed = (
            f"{count_of(len(part), 'value')} computed from {short_list(sources or ['constants'])} {GAP}"
        )
        texts.append(short_list(sources) if is_plain else computed)
    yield f"trained {model}, {step.model_text()}, to predict {texts[0]} from {texts[1]}"
    yield f"its gradient is {step.bound_text()}"
    if step.objective.statistics:
        yield f"it also holds {count_of(len(step.objective.statistics.columns), 'statistic')} for preprocessing {GAP}"


def _cap_actions(clauses: Sequence[str]) -> list[str]:
    if len(clauses) <= _MAX_ACTIONS:
        return [*clauses]
    return [*clauses[: _MAX_ACTIONS - 1], f"{len(clauses) - _MAX_ACTIONS + 1:,} further actions follow {GAP}"]
