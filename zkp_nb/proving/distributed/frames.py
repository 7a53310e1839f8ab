"""Reads a Dask DataFrame into a table whose rows stay on the workers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from dask.optimization import cull

from zkp_nb.errors import TableError, ZkpError
from zkp_nb.proving.distributed.cluster import Cluster, Future
from zkp_nb.proving.distributed.tables import Lineage, RemoteTable, digest_of, outline_of
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.table.frames import declared
from zkp_nb.table.natural import cast
from zkp_nb.table.surveys import ColumnSurvey, common_type, surveyed


class Natural(NamedTuple):
    """The partitions of a frame as futures of tables, each in the types of its own values."""

    cluster: Cluster
    partitions: Sequence[Future]
    digest: bytes
    lineage: Lineage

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
        surveys = self.cluster.each(_survey, self.partitions, preferred)
        if len({(*each,) for each in surveys}) > 1:
            raise TableError(
                "The partitions of the frame have different columns.", todo="Select the same in all."
            )
        columns = {name: [each[name] for each in surveys] for name in surveys[0]}
        types = {name: common_type(name, each, _proposed(preferred, name)) for name, each in columns.items()}
        nullable = [name for name, each in columns.items() if any(it.nullable for it in each)]
        partitions = self.cluster.map(_typed, self.partitions, types, nullable, scales, widths)
        return RemoteTable.of(self.cluster, partitions, self.partitions, self.lineage)


def read_frame(cluster: Cluster, frame: Any, known: Sequence[RemoteTable]) -> Natural:
    """Computes the frame on the cluster, next to the partitions of a known table that it is derived from.

    Raises:
        TableError: it cannot be computed or committed, or has more rows than a grid.
    """
    try:
        lineage = Lineage.of(frame)
        parents = [each for each in known if each.lineage.name in lineage.sources]
        partitions = cluster.client.map(from_frame, _computed(cluster, frame.to_delayed(), parents))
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
    return Natural(cluster, partitions, digest_of(outlines), lineage)


def _computed(cluster: Cluster, tasks: Sequence[Any], parents: Sequence[RemoteTable]) -> list[Future]:
    """Starts the tasks. A claim is checked on each partition and its parent's, which should not have to move."""
    parent = next((each for each in parents if len(each.partitions) == len(tasks)), None)
    if parent is None or not _are_independent(tasks[:2]):
        return [*cluster.client.compute(tasks)]
    workers, futures = parent.workers(), dict[int, Future]()
    for worker in {*workers}:
        own = [at for at, each in enumerate(workers) if each == worker]
        wish = {"workers": [worker], "allow_other_workers": True} if worker else {}
        futures.update(zip(own, cluster.client.compute([tasks[at] for at in own], **wish), strict=True))
    return [futures[at] for at in range(len(tasks))]


def _are_independent(tasks: Sequence[Any]) -> bool:
    """Whether they need no task in common. Those of a shuffle do, and Dask must be free to place them."""
    needed = [cull(dict(each.dask), [each.key])[0] for each in tasks]
    return sum(map(len, needed)) == len({key for each in needed for key in each})


def _proposed(preferred: Mapping[str, ColumnType], name: str) -> list[ColumnType]:
    return [preferred[name]] if name in preferred else []


def _survey(table: Table, preferred: Mapping[str, ColumnType]) -> dict[str, ColumnSurvey]:
    return {each.name: surveyed(each, _proposed(preferred, each.name)) for each in table.columns}


def _typed(
    table: Table,
    types: Mapping[str, ColumnType],
    nullable: Sequence[str],
    scales: Mapping[str, int] | None,
    widths: Mapping[str, int | str] | None,
) -> Table:
    columns = tuple(cast(each, types[each.name]) for each in table.columns)
    return declared(Table(table.n_rows, columns), scales, widths, nullable)
