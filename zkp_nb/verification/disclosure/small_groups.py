"""Finds the row counts and results of a receipt that are about so few rows that they can identify individuals."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from typing import Final

from zkp_nb.circuits.models.roles import model_kinds
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.wording import count_of, listed, names_of, quoted
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.formats.records import AssertedEntry

FEW_ROWS: Final = 10
"""A group with fewer source rows gets a warning."""

_PARAMETER: Final = re.compile(
    r"(step\d+ )?(coef|intercept|mean|scale|center|data_min|data_range|components|categories|statistics)_\d+"
)
"""The columns of a fitted estimator, by which its commitment is recognized before any step uses it."""

_COUNTS: Final = frozenset(
    {"rows", "count", "counts", "below", "above", "positive", "negative", "added", "removed", "changed"}
)
"""The fields of results that count rows."""


def is_parameter_table(name: str, rows: int, columns: Iterable[str]) -> bool:
    """Whether a table holds what an estimator learned, or the hidden constants of a step."""
    return rows == 1 and (all(map(_PARAMETER.fullmatch, columns)) or ": constants" in name)


def aggregate_table_ids(
    steps: Sequence[Statement | AssertedEntry], records: Records, known: Collection[str] = ()
) -> set[str]:
    """The tables whose rows are no individuals: aggregates, parameters, and what is made of these alone.

    Args:
        known: those that other steps show to be such tables.
    """
    tables = {*known, *model_kinds([step for step in steps if isinstance(step, Statement)], records)}
    tables.update(
        table
        for table, record in records.items()
        if is_parameter_table(record.name, record.n_rows, (column.name for column in record.columns))
    )
    while (
        more := {table for step in steps for table in _aggregate_output_ids(step, records, tables)} - tables
    ):
        tables |= more
    return tables


def _aggregate_output_ids(
    step: Statement | AssertedEntry, records: Records, known: set[str]
) -> Iterable[str]:
    roles = dict(step) if isinstance(step, Statement) else step.named()
    inputs, outputs = roles["inputs"], roles["outputs"]
    if inputs and known.issuperset(inputs):
        return [*outputs]
    if isinstance(step, AssertedEntry):
        return ()
    if step.is_plan:
        plan = dict(step)["plan"]
        scans = zip(op.tables_of(plan), inputs, strict=False)
        is_grouped = _is_grouped(plan, {name for name, table in scans if table in known})
    else:
        is_grouped = step.kind in ("group-table", "pivot")
    # Many small groups, such as totals by customer, are still individuals.
    most_groups = max([FEW_ROWS, *(records[table].n_rows // FEW_ROWS for table in inputs)])
    return [table for table in outputs if is_grouped and records[table].n_rows <= most_groups]


@cache_recursion
def _is_grouped(plan: op.Plan, aggregates: Container[str]) -> bool:
    match plan:
        case op.Scan():
            return plan.table in aggregates
        case op.Aggregate() if plan.measures or len(plan.keys) < 2:  # Distinct records are still records.
            return True
        case op.Regress():
            return True
        case op.Join(how="semi" | "anti"):
            return _is_grouped(plan.left, aggregates)
    return all(_is_grouped(source, aggregates) for source in op.inputs_of(plan))


def small_group_warnings(
    statements: Sequence[Statement], records: Records, aggregates: Container[str]
) -> Iterator[str]:
    """One sentence for each small table of individuals, and one for each other table with results on small groups."""
    names, warned_sizes = names_of(records), set()
    for table, record in records.items():
        if 0 < record.n_rows < FEW_ROWS and not record.made_for_a_proof and table not in aggregates:
            warned_sizes.add(record.n_rows)
            yield (
                f"{fence(names[table])} has only {count_of(record.n_rows, 'row')}: its row count, and any result "
                "about it, can identify individuals. If its rows are people, use a larger group."
            )
    exposed: dict[str, list[tuple[int, str]]] = {}
    for fact in statements:
        # Tables are matched by size, because a fact about floats is stated about a rounded copy.
        if (
            not fact.result_fields
            or (table := fact.inputs[0]) in aggregates
            or records[table].n_rows in warned_sizes
        ):
            continue
        if (fewest := min(filter(None, _group_sizes(fact)), default=FEW_ROWS)) < FEW_ROWS:
            exposed.setdefault(names[table], []).append((fewest, _kind_and_columns_text(fact)))
    for name, facts in exposed.items():
        claims = "; ".join(dict.fromkeys(claim for _, claim in facts))
        yield (
            f"Results about {fence(name)} ({claims}) describe groups as small as "
            f"{count_of(min(facts)[0], 'row')}, and can identify individuals. Merge them before sharing."
        )


def _kind_and_columns_text(fact: Statement) -> str:
    parameters = fact.parameters()
    keys = parameters.get("by") or parameters.get("column") or ()
    columns = [keys] if isinstance(keys, str) else keys
    return f"{fact.kind} on {listed(map(quoted, columns))}" if columns else fact.kind


def _group_sizes(fact: Statement) -> Iterable[int]:
    results = fact.document()["results"]
    if fact.kind != "confusion":
        return _counts_in(results)
    # Nobody can tell which rows a hidden model gets wrong, so the groups are the true classes.
    classes = Counter[str]()
    for pair in results["pairs"]:
        classes[repr(pair["key"][0])] += pair["rows"]
    return classes.values()


def _counts_in(value: object, field: str = "") -> Iterator[int]:
    if isinstance(value, Mapping):
        for name, part in value.items():
            yield from _counts_in(part, name)
    elif isinstance(value, list):
        for part in value:
            yield from _counts_in(part, field)
    elif isinstance(value, int) and field in _COUNTS:
        yield value
