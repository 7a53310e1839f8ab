"""States claims about tables on Dask workers, partition by partition."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.distributed.tables import RemoteTable
from zkp_nb.proving.distributed.worker import with_rows
from zkp_nb.proving.row_local import is_row_local, of_all_rows
from zkp_nb.table import Table


def stated_in_place(claim: Claim, subject: BoundTable) -> Statement | None:
    """The statement of a row-local claim that holds for each partition and the same partition of a parent.

    Otherwise None: the claim then needs the whole table, if only to explain why it is false.
    """
    table = subject.table
    if not isinstance(table, RemoteTable) or claim.others:
        return None
    parents = [
        (each, theirs)
        for each in subject.parents
        if isinstance(theirs := each.table, RemoteTable) and len(theirs.partitions) == len(table.partitions)
    ]
    for some in ([], *([each] for each in parents)):
        pairs = [(subject, table), *some]
        records = [(each.dataset_id, each.record) for each, _ in pairs]
        partitions = [
            [each.partitions[at] for _, each in pairs]
            for at, outline in enumerate(pairs[-1][1].outlines)
            if outline.n_rows or table.outlines[at].n_rows
        ]
        # The first partition rules out most choices of a parent.
        statements = table.cluster.each(_stated, partitions[:1], claim, records)
        if statements and (first := statements[0]) and (first.is_plan or is_row_local(first)):
            statements += table.cluster.each(_stated, partitions[1:], claim, records)
            if any(each is None for each in statements):
                continue
            if not first.is_plan:
                return of_all_rows(statements)
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.proving.distributed.plans import plan_of_all_rows

            return plan_of_all_rows(statements, some[0][0], subject) if some else None
    return None


def _stated(
    partitions: Sequence[Table], claim: Claim, records: Sequence[tuple[str, DatasetRecord]]
) -> Statement | None:
    subject, *parents = (
        BoundTable(dataset, with_rows(record, table.n_rows), table)
        for (dataset, record), table in zip(records, partitions, strict=True)
    )
    if not (parents or [subject])[0].table.n_rows or not (
        subject.table.n_rows or claim.predicate is not None or claim.sql
    ):
        return None
    try:
        return claim.state(
            replace(subject, parents=tuple(parents), commit=partial(uncommitted, like=subject))
        )
    except StatementError:
        return None
