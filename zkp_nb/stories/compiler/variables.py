"""Makes outputs of the variables that a script has at its end."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.construction import Transposed
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.polars.table import Table as PolarsTable
from zkp_nb.frontends.statsmodels.results import Results
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.conventions.variables import model_table, variable_path
from zkp_nb.stories.compiler.file_access.documents import row_of
from zkp_nb.stories.compiler.file_access.files import store
from zkp_nb.stories.compiler.file_access.layouts import Layout
from zkp_nb.stories.compiler.file_access.writers import as_written, loses_index
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.objects.operators import as_single_scalar
from zkp_nb.stories.compiler.objects.values import ABSENT, Value
from zkp_nb.stories.compiler.session import current


def computed_variables() -> dict[str, Value]:
    """The global variables of the script that may depend on the data."""
    variables = getattr(current().code.modules.get("__main__"), "__dict__", {})
    return {
        name: value for name, value in variables.items() if isinstance(value, Symbolic) and name[0] != "_"
    }


def write_variables() -> None:
    """Writes those that the user chose."""
    session, variables = current(), computed_variables()
    for name in session.script.variables:
        path = session.script.folder.resolve() / variable_path(name)
        if path in session.disk.written:
            value = session.unknown(
                f"The script itself writes {variable_path(name)}.", "Rename the variable."
            )
        elif name in variables:
            value = as_single_scalar(variables[name])
            session.headers.see(value)
        else:
            value = session.unknown(
                f"The script ends without a global variable `{name}` that is a table or a value of the data.",
                "Assign it outside any function.",
            )
        flow.distribute(partial(_store, name, path), value)
        if name in session.notes.assignments:
            session.disk.write_locations[path] = session.notes.assignments[name]


def _store(name: str, path: Path, value: Value) -> None:
    if value is not ABSENT:
        table = in_library(f"`{name}` as a table", partial(_table_of, name, value), is_text=True)
        store(path, Layout("csv", variable=name, is_renumbered=loses_index(table)), table)


def _table_of(name: str, value: Value) -> Value:
    if isinstance(value, Unknown):
        return value
    if isinstance(value, Results):
        return model_table(value)
    if is_scalar(value):
        return row_of({name: value})
    value = value.to_series() if isinstance(value, Row) else value
    if type(value) is Series and not value.container:
        return value.to_frame(name)
    if isinstance(value, DataFrame | Transposed | PolarsTable):
        return as_written(value, {})
    raise Unsupported(f"`{name}` is no frame, series, number or fitted model.", todo="Make a frame of it.")
