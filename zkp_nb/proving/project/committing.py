"""Makes the record of a table. Storing its opening and logging it are left to the caller."""

from __future__ import annotations

import secrets
from collections.abc import Mapping

from zkp_nb.formats.records import ColumnRecord, DatasetRecord, TableVersion, utc_now
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, Prover
from zkp_nb.srs import srs_id_of, table_depth
from zkp_nb.table import Table


def commit_table(
    table: Table,
    name: str,
    prover: Prover,
    progress: Progress | None = None,
    labels: Mapping[str, str] | None = None,
    *,
    is_witness: bool = False,
    is_padded: bool = False,
    source: TableVersion | None = None,
    reading: str = "",
) -> CommittedTable:
    """Commits a table with a fresh seed. A witness table, or one made for a proof, may get a compact record."""
    seed, depth = secrets.token_bytes(32), table_depth(table.n_rows)
    columns = tuple(
        ColumnRecord(**column.schema_json(), commitments={part: it.hex() for part, it in points.items()})
        for column, points in zip(table.columns, prover.commit(table, depth, seed, progress), strict=True)
    )
    record = DatasetRecord(
        version=6 if is_padded else 1,
        name=name,
        n_rows=table.n_rows,
        depth=depth,
        srs_id=srs_id_of(prover.verification_key()),
        columns=columns,
        created=utc_now(),
        labels=dict(labels or {}),
        source=source,
        reading=reading,
    )
    return CommittedTable(
        record.compacted() if is_witness or record.made_for_a_proof else record, table, seed
    )


def has_commitments(
    prover: Prover, table: Table, record: DatasetRecord, seed: bytes, progress: Progress | None = None
) -> bool:
    """Whether a record that somebody else made commits to a table. The maker of the setup could forge an opening."""
    points = prover.commit(table, record.depth, seed, progress)
    own = [{part: point.hex() for part, point in column.items()} for column in points]
    return own == [dict(column.commitments) for column in record.columns]
