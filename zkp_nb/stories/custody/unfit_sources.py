"""Finds the cells or the layout because of which a file was refused as the source of a method."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

import numpy as np
import pandas as pd

from zkp_nb.errors import MethodError, TableError, ZkpError
from zkp_nb.formats.methods.document import Method, type_family
from zkp_nb.proving.project.source_files import ReadTable, reading_of
from zkp_nb.proving.project.source_fit import schema_difference
from zkp_nb.signing.files.findings import DataRefused, Finding
from zkp_nb.signing.files.located import LocatedFile
from zkp_nb.signing.files.structure import row_findings
from zkp_nb.signing.files.unfit import NEEDED_VALUES, fraction_findings, layout_causes, unfit_cells
from zkp_nb.stories.custody.inspection import InspectedSource
from zkp_nb.table import DataFile
from zkp_nb.table.recorded.columns import typed_table
from zkp_nb.table.recorded.dtypes import dtype_name, series_in


def diagnose(file: DataFile, method: Method, name: str, error: TableError | MethodError) -> InspectedSource:
    """Returns a refused source with the cells that are to blame. Otherwise it raises the error, with any cause."""
    reading = reading_of(file, method.sources[name])
    source = None
    with suppress(TableError, MethodError):
        table = ReadTable(reading, *reading.read(file))
        source = InspectedSource(file, table, table.cells)
    if source and reading.families.keys() <= {*source.cells.names}:
        _blank_unfit_cells(source)
        if not source.findings and reading.library:
            source.findings += _schema_findings(method, name, source, error)
        if source.findings:
            return source
        raise error
    part = LocatedFile(file, reading, None)
    if not part.options.is_library:
        raise error
    if causes := dict(layout_causes(part)):
        fixes = " ".join(dict.fromkeys(filter(None, causes.values())))
        raise type(error)(error.what, why=" ".join(causes), todo=fixes or error.todo) from None
    if source and any(f" {column}" in source.cells.names for column in reading.families):
        why = "A space follows each separator, and the method's reader keeps it."
        raise MethodError(error.what, why=why, todo="Save the file without these spaces.") from None
    columns = unfit_cells(part, part.columns_of("number")).values() if source is None else ()
    if findings := [finding for column in columns for finding in column.findings]:
        raise DataRefused([*findings, *row_findings(part, ())]) from None
    raise error


def _schema_findings(method: Method, name: str, source: InspectedSource, error: ZkpError) -> list[Finding]:
    """A header or a type that is unlike the dummy's. It is listed with the rest, since a totals row can cause it."""
    agreed = method.sources[name]
    kinds = {column.name: column.type.kind for column in source.table.cells.columns}
    if agreed.unmet_columns(kinds) or not schema_difference(method, name, source.table.frame):
        return []
    findings = [Finding(f"{error.what} {error.why}".strip(), error.todo)]
    for column, series in series_in(source.table.frame).items():
        allowed = " ".join(agreed.dtypes.get(column, ())).lower()
        if "int" in allowed and "float" not in allowed and "float" in dtype_name(series).lower():
            for part in source.locate().parts:
                findings += (
                    fraction_findings(part, column) if part.frame and column in part.frame.names else []
                )
    return findings


def _blank_unfit_cells(source: InspectedSource) -> None:
    """Lists the cells that the method cannot read and makes them null, so that the same run can test the others."""
    families = source.table.reading.families
    columns = {column.name: column for column in source.cells.columns}
    located = source.locate()
    mistyped = [
        name
        for family in NEEDED_VALUES
        for name in located.parts[0].columns_of(family)
        if type_family(columns[name].type.kind) != family
    ]
    by_part = [unfit_cells(part, mistyped) for part in located.parts]
    for name in families:
        parts = [part[name] for part in by_part]
        source.findings += [finding for part in parts for finding in part.findings]
        source.unfit[name] = np.concatenate([part.is_bad for part in parts])
        if name in mistyped:
            values = pd.concat([part.values for part in parts], ignore_index=True)
            columns[name] = typed_table(pd.DataFrame({name: values}), families).column(name)
    source.cells = replace(source.cells, columns=tuple(columns.values()))
