"""Facts about a partitioned dataset. A claim is stated about a few rows, and then given the results of all."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

import numpy as np
import pyarrow as pa

from zkp_nb.circuits.facts.distribution import MAX_LISTED
from zkp_nb.circuits.partitions.facts import CLAIMS, Aggregated, unsupported_claim
from zkp_nb.circuits.partitions.statement import Outline
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project.partitions.proofs import PartitionedProof
from zkp_nb.proving.project.partitions.tables import Partition, in_schema, schema_of
from zkp_nb.proving.project.partitions.totals import Extreme
from zkp_nb.proving.runner import Job, Site
from zkp_nb.table import Column, Table, from_frame

_SAMPLE: Final = 1_000


def add_fact(proof: PartitionedProof, claim: Claim, record: DatasetRecord) -> None:
    """Adds a fact about a dataset to a proof.

    Raises:
        StatementError: it does not hold, or has no proof over partitions.
    """
    if claim.text.partition("(")[0] not in CLAIMS:
        raise unsupported_claim()
    first = proof.partitions[record.partitions[0].id]

    def stated(keys: Sequence[Column] = ()) -> Statement:
        (statement,) = proof.runner.results("read", [Job(_SAMPLE, _stated, claim, record.name, first, keys)])
        return statement.model_copy(update={"inputs": (record.id,)})

    fact = stated()
    outline = Outline(fact, proof.records)
    assert outline.fact is not None
    measured = proof.measured(outline, outline.fact.types)
    totals, partials, table = proof.totals(outline, measured)
    if keys := outline.fact.keys:
        if totals.rows > MAX_LISTED:
            raise StatementError(
                f"There are {totals.rows:,} groups; a statement lists at most {MAX_LISTED:,}.",
                todo="Prove the grouped table with zkp.query.",
            )
        fact = stated(
            [replace(column, name=key.name) for key, column in zip(keys, table.columns, strict=False)]
        )
    cells = (
        [None if count == 0 else value for value, count in zip(it.value.tolist(), it.present, strict=True)]
        if isinstance(it, Extreme)
        else it.tolist()
        for it in totals.measures
    )
    slots = zip(*(each.tolist() for each in totals.key), strict=True) if keys else [()]
    found = dict(zip(slots, zip(*cells, strict=True), strict=True))
    fact = Aggregated(fact, Source(record.id, record)).with_results(found)
    proof.add_totals(fact, measured, partials, totals, proof.logged_totals(outline, table, record.id), None)


def _stated(_: Site, claim: Claim, name: str, partition: Partition, keys: Sequence[Column]) -> Statement:
    """The claim's statement about some rows of a partition.

    Args:
        keys: if given, there is one row for each of these groups, so that the claim names their keys or refuses them.
    """
    fact, sample = _template(claim, name, partition)
    if not keys:
        return fact
    groups, by_name = len(keys[0].parts[0].cells), {key.name: key for key in keys}
    rows = sample.table.take(np.zeros(groups, np.int64))
    rows = Table(groups, tuple(by_name.get(column.name, column) for column in rows.columns))
    texts = {key.name: pa.array(key.texts, pa.string()) for key in keys if key.type.kind == "text"}
    return claim.state(replace(uncommitted(rows, name, sample), frame=texts))


def _template(claim: Claim, name: str, partition: Partition) -> tuple[Statement, BoundTable]:
    """The claim's statement with the results of the first rows, and these rows."""
    frame = partition.rows.head(_SAMPLE // 2).read()
    frame = frame.take(np.arange(_SAMPLE) // 2 % len(frame))  # each twice, for a variance
    table = in_schema(from_frame(frame), schema_of(partition.record))
    like = BoundTable(partition.record.id, partition.record, table)

    def commit(table: Table, name: str) -> BoundTable:
        return uncommitted(table, name, like)

    # With 0 in place of nulls, a claim such as a mean has the values that other partitions may hold.
    filled = (it.never_null() if it.null is not None and it.null.all() else it for it in table.columns)
    numbers = {it.name: it for it in filled if not it.type.is_hashed}
    failures = []
    for candidate in (table, Table(_SAMPLE, tuple(numbers.get(it.name, it) for it in table.columns))):
        rows = replace(commit(candidate, name), frame=frame, commit=commit)
        try:
            return claim.state(rows), rows
        except StatementFalse as error:
            failures.append(error)
    raise StatementFalse(f"{claim.text} does not hold for the first rows of `{name}`.", why=failures[0].why)
