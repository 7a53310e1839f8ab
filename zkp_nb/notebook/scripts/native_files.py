"""Follows the files that a statement reads and writes in native code, as DuckDB and pyarrow do."""

from __future__ import annotations

import ast
import os
from collections.abc import Callable
from typing import cast

from zkp_nb.notebook.scripts.cell_synthesis import expression
from zkp_nb.notebook.scripts.files import UNSEEN, FileCall, Target
from zkp_nb.notebook.scripts.notebook import Notebook, names_for
from zkp_nb.notebook.scripts.paths import calls_in, state_of, table_paths, writing_calls
from zkp_nb.notebook.scripts.queries import Query, QueryFile, is_duckdb_call, queries_in
from zkp_nb.notebook.scripts.runs import Run
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.util.addresses import redacted
from zkp_nb.util.modules import imported


class NativeFiles:
    """Looks at each statement before and after it runs.

    Args:
        on_file: see `Follower`.

    Attributes:
        trouble: why the files of the latest such query were not seen; empty if all were.
    """

    def __init__(self, notebook: Notebook, on_file: Callable[[FileCall, object], None]) -> None:
        self._notebook, self._on_file = notebook, on_file
        self.trouble = ""

    def prepare(self, run: Run, statement: ast.stmt) -> None:
        """Loads the files that a statement's queries are about to read, and notes those that it may write."""
        has_duckdb = imported("duckdb") is not None
        if not (writing_calls(statement) or (has_duckdb and calls_in(statement))):
            return
        values = run.frame.f_globals | run.values
        for query in queries_in(statement, values) if has_duckdb else ():
            self._prepare_query(run, query)
        for call in writing_calls(statement):
            rows = ""
            if has_duckdb and isinstance(call.func, ast.Attribute) and is_duckdb_call(call, values):
                rows = ast.unparse(expression(call.func.value, run.names, run.results))
            run.targets += (Target(path, state_of(path), rows) for path in table_paths(call, values))

    def _prepare_query(self, run: Run, query: Query) -> None:
        if query.text is None:
            self.trouble = (
                f"The DuckDB query in line {query.call.lineno} was not known before it ran, so none of its files was "
                "seen. Assign its text to a variable first."
            )
        variables = {}
        for file in query.files:
            if (frame := file.load()) is None:
                self.trouble = (
                    f"{redacted(file.path)} is too large or remote, so its query's result is a source."
                )
                continue
            read = Read.of(file.site, 1, frame, file.path)
            variable = self._notebook.hold(run, names_for(file.path), file.site, frame, read).id
            variables[file.text], self._notebook.query_files[variable] = variable, frame
            self._on_file(FileCall("sql", file.path), frame)
        if variables or query.target:
            call = query.over(cast(ast.Call, expression(query.call, run.names, {})), variables)
            if query.target:
                run.targets.append(Target(query.target, state_of(query.target), ast.unparse(call)))
            run.gave(query.call, ast.Constant(None) if query.target else call)

    def note_written(self, run: Run, target: Target) -> None:
        """Passes on a file that a statement has written unseen: with its step if a query made it."""
        if state_of(target.path) in (None, target.before):
            return
        is_readable = target.rows and os.path.isfile(target.path)
        if is_readable and (frame := QueryFile(f"'{target.path}'", target.path).load()) is not None:
            self._notebook.hold(run, names_for(target.path), f"{target.rows}.pl()", frame)
            self._on_file(FileCall("sql", target.path, frame), frame)
        else:
            self._on_file(FileCall("", target.path, UNSEEN), None)
