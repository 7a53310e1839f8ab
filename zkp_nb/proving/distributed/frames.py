"""Reads a Dask DataFrame into a table whose rows stay on the workers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any, Final, NamedTuple

from zkp_nb.errors import TableError, ZkpError
from zkp_nb.proving.distributed.cluster import Cluster, Future
from zkp_nb.proving.distributed.tables import RemoteTable, digest_of, outline_of
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.table.frames import declared
from zkp_nb.table.natural import cast

_FLOAT: Final = ColumnType("float64")


class Natural(NamedTuple):
    """The partitions of a frame as futures of tables, each in the types of its own values."""

    cluster: Cluster
    partitions: Sequence[Future]
    digest: bytes

    def typed(
        self,
        preferred: Mapping[str, ColumnType],
        scales: Mapping[str, int] | None,
        widths: Mapping[str, int | str] | None,
    ) -> RemoteTable:
        """The table with one type for each column: the declared one, else the preferred one if all values fit, else the
        narrowest that holds the values of all partitions.

        Raises:
            TableError: the partitions have different columns, or a column has no such type.
        """
        schemas = self.cluster.each(_schema, self.partitions)
        if len({(*each,) for each in schemas}) > 1:
            raise TableError(
                "The partitions of the frame have different columns.", todo="Select the same in all."
            )
        candidates = {
            name: _candidates(preferred.get(name), [each[name][0] for each in schemas]) for name in schemas[0]
        }
        fitting, types = self.cluster.each(_fitting, self.partitions, candidates), {}
        for name, some in candidates.items():
            common = [type_ for type_ in some if all(type_ in each[name] for each in fitting)]
            if not common:
                raise TableError(
                    f"Column {name!r} has no type that holds its values in all partitions.",
                    why=f"They are {', '.join(each.describe() for each in some)}.",
                    todo="Convert it with astype.",
                )
            types[name] = common[0]
        nullable = [name for name in types if any(each[name][1] for each in schemas)]
        partitions = [
            self.cluster.client.submit(_typed, each, types, nullable, scales, widths)
            for each in self.partitions
        ]
        return RemoteTable.of(self.cluster, partitions, self.partitions)


def read_frame(cluster: Cluster, frame: Any) -> Natural:
    """Computes the frame on the cluster.

    Raises:
        TableError: it cannot be computed or committed, or has more rows than a grid.
    """
    try:
        partitions = cluster.client.map(from_frame, cluster.client.compute(frame.to_delayed()))
        outlines = cluster.each(outline_of, partitions)
    except ZkpError:
        raise
    except Exception as error:  # noqa: BLE001 - the user's graph may fail in any way, and quote cells
        raise TableError(
            "The Dask DataFrame could not be computed.",
            why=f"It ends with {type(error).__name__}.",
            todo="See the cause with frame.compute().",
        ) from None
    if (rows := sum(each.n_rows for each in outlines)) > MAX_ROWS:
        raise TableError(
            f"The Dask DataFrame has {rows:,} rows, and one grid holds {MAX_ROWS:,}.",
            todo="Write it with to_parquet, and commit that folder as a partitioned dataset: zkp.of(path).",
        )
    return Natural(cluster, partitions, digest_of(outlines))


def _candidates(preferred: ColumnType | None, found: Sequence[ColumnType | None]) -> list[ColumnType]:
    """The types to try for a column, in order. The partitions' own are narrowest for their rows only."""
    own = sorted(
        dict.fromkeys(filter(None, found)), key=lambda each: (each == _FLOAT, each.wide, each.scale or 0)
    )
    wider = [ColumnType.decimal(max(each.scale or 0 for each in own), 128), _FLOAT] if len(own) > 1 else []
    return [*dict.fromkeys([*filter(None, [preferred]), *(own or [ColumnType.integer()]), *wider])]


def _schema(table: Table) -> dict[str, tuple[ColumnType | None, bool]]:
    """Each column's type, or None if it has no value, and whether it has nulls."""
    return {
        each.name: (
            each.type if table.n_rows and (each.null is None or not each.null.all()) else None,
            each.nullable,
        )
        for each in table.columns
    }


def _fitting(table: Table, candidates: Mapping[str, Sequence[ColumnType]]) -> dict[str, list[ColumnType]]:
    fitting: dict[str, list[ColumnType]] = {name: [] for name in candidates}
    for name, types in candidates.items():
        for type_ in types:
            with suppress(TableError):
                cast(table.column(name), type_)
                fitting[name].append(type_)
    return fitting


def _typed(
    table: Table,
    types: Mapping[str, ColumnType],
    nullable: Sequence[str],
    scales: Mapping[str, int] | None,
    widths: Mapping[str, int | str] | None,
) -> Table:
    return declared(table.aligned(types), scales, widths, nullable)
