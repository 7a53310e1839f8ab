"""Remembers how each table that `publish()` or `zkp run --publish` released was computed. It keeps no values.

The review of an answer or of a later table computes it again, to compare the rows behind its figures.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import date
from operator import itemgetter
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.files import write_private

_FOLDER: Final = "released"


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
    project: Path, table: DatasetRecord, statement: Statement, records: Mapping[str, DatasetRecord]
) -> None:
    """Lists a table in a project. Raises `OSError` if that fails."""
    inputs = [records[dataset] for dataset in statement.inputs]
    released = ReleasedTable(
        name=table.name,
        day=date.today().isoformat(),
        plan=statement.plan if isinstance(statement, PlanStatement) else None,
        inputs=[(record.id, [column.name for column in record.data_columns]) for record in inputs],
    )
    write_private(project / _FOLDER / f"{table.id}.json", released.model_dump_json())


def read_releases(project: Path) -> list[ReleasedTable]:
    """The released tables of the project in a folder, the oldest first. A damaged record is skipped."""
    tables: list[tuple[int, ReleasedTable]] = []
    for path in sorted(project.glob(f"{_FOLDER}/[!.]*.json")):
        with suppress(OSError, ValidationError):
            tables.append((path.stat().st_mtime_ns, ReleasedTable.model_validate_json(path.read_bytes())))
    return [table for _, table in sorted(tables, key=itemgetter(0))]
