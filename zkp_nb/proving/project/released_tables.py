"""Remembers how each table that `publish()` or `zkp run --publish` released was computed. It keeps no values.

The review of an answer or of a later table computes it again, to compare the rows behind its figures.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import date
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.vault import Vault
from zkp_nb.util.files import write_private

_FOLDER: Final = "released"
_TERM: Final = "released"

_NEWEST: Final = 64
"""How many of the tables from one dataset a search gives."""


class ReleasedTable(Frozen):
    """A table whose values a receipt holds.

    Attributes:
        plan: None if another kind of statement proves it.
        inputs: the id and the columns of each dataset that it was computed from, in the order of the plan's tables.
    """

    name: str
    day: str
    plan: op.Plan | None
    inputs: list[tuple[str, list[str]]]


def note_release(
    project: Path,
    vault: Vault,
    table: DatasetRecord,
    statement: Statement,
    records: Mapping[str, DatasetRecord],
) -> None:
    """Lists a table in a project. Raises `OSError` if that fails."""
    inputs = [records[dataset] for dataset in statement.inputs]
    released = ReleasedTable(
        name=table.name,
        day=date.today().isoformat(),
        plan=statement.plan if isinstance(statement, PlanStatement) else None,
        inputs=[(record.id, [column.name for column in record.data_columns]) for record in inputs],
    )
    _index_earlier_releases(project, vault)
    write_private(project / _FOLDER / f"{table.id}.json", released.model_dump_json())
    _index_release(vault, table.id, released)


def releases_from(project: Path, vault: Vault, dataset_ids: Iterable[str]) -> list[ReleasedTable]:
    """Returns the last released tables that were computed from any of some datasets, the oldest first."""
    _index_earlier_releases(project, vault)
    table_ids = vault.newest_notes((f"{_TERM} {dataset_id}" for dataset_id in dataset_ids), _NEWEST)
    return [*_read(project / _FOLDER / f"{table_id}.json" for table_id in reversed(table_ids)).values()]


def read_releases(project: Path) -> list[ReleasedTable]:
    """The released tables of the project in a folder, the oldest first. A damaged record is skipped."""
    return [*_read(_all_files(project)).values()]


def _all_files(project: Path) -> list[Path]:
    times = {}
    for path in sorted(project.glob(f"{_FOLDER}/[!.]*.json")):
        with suppress(OSError):
            times[path] = path.stat().st_mtime_ns
    return sorted(times, key=times.__getitem__)


def _read(paths: Iterable[Path]) -> dict[str, ReleasedTable]:
    """Returns the undamaged ones among some records, by the ids of their tables."""
    tables = {}
    for path in paths:
        with suppress(OSError, ValidationError):
            tables[path.stem] = ReleasedTable.model_validate_json(path.read_bytes())
    return tables


def _index_earlier_releases(project: Path, vault: Vault) -> None:
    """Indexes the tables that were released before the vault had an index, up to 0.5.0."""
    if not vault.newest_notes([_TERM], 1):
        for table_id, released in _read(_all_files(project)).items():
            _index_release(vault, table_id, released)


def _index_release(vault: Vault, table_id: str, released: ReleasedTable) -> None:
    terms = [_TERM, *(f"{_TERM} {dataset_id}" for dataset_id, _ in released.inputs)]
    vault.put_note(f"{_TERM} {table_id}", table_id, table_id, terms)
