"""Module paths of earlier releases. Importing one gives the module under its current name."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Final

MOVED: Final = {
    "_deferred": "util.lazy_imports",
    "_files": "util.files",
    "_sql": "storage.sql",
    "_sqlite": "storage.sqlite",
    "verifying": "verifiers",
    "verdict": "verification.verdict",
    "openings": "verification.openings",
    "trust": "verification.trust",
    "ceremony": "proving.ceremony",
    "provenance.said": "verification.edges",
    "committed": "project.committed_tables",
    "parentage": "project.parent_resolution",
    "cli.bench": "benchmark.measure",
    "cli.cases": "benchmark.cases",
    "table.athand": "table.column_cache",
    "notebook.held": "notebook.change_detection",
    "notebook.scripts.writing_out": "notebook.scripts.cell_synthesis",
    "notebook.scripts.following": "notebook.scripts.tracer",
    "statements.terms": "statements.expressions",
    "statements.columns.magnitudes": "statements.columns.abs",
    "statements.columns.choices": "statements.columns.case_when",
    "statements.columns.rewriting": "statements.columns.clip_replace_cast",
    "statements.columns.calendardays": "statements.columns.calendar",
    "statements.columns.formatinference": "statements.columns.format_inference",
    "statements.columns.onecolumn": "statements.columns.one_column",
    "statements.columns.onehot": "statements.columns.one_hot",
    "statements.columns.timefloors": "statements.columns.time_floor",
    "statements.columns.timeparts": "statements.columns.time_part",
    "statements.rows.sidebyside": "statements.rows.hconcat",
    "statements.rows.without": "statements.rows.anti_join_rows",
    "statements.rows.labelled": "statements.rows.labelled_concat",
    "statements.rows.missing": "statements.rows.nulls",
    "statements.joins.turns": "statements.joins.asof_breakpoints",
    "statements.joins.many": "statements.joins.many_to_many",
    "statements.facts.within": "statements.facts.aggregate_bounds",
    "statements.groups.beside": "statements.groups.window_aggregate",
    "statements.groups.totals": "statements.groups.aggregates",
    "statements.models.samples": "statements.models.t_test",
    "statements.windows.ingroups": "statements.windows.partitioned",
    "statements.windows.placelags": "statements.windows.partitioned_lag",
    "statements.windows.groupextremesofar": "statements.windows.partitioned_cummax",
    "statements.windows.groupfills": "statements.windows.partitioned_fill",
    "statements.windows.runningextremes": "statements.windows.cummax",
    "statements.windows.rankorder": "statements.windows.rank_order",
    "statements.gadgets.places": "statements.gadgets.selector_encoding",
    "statements.gadgets.answers": "statements.gadgets.predicate_witness",
    "statements.hidden": "statements.witness_tables",
    "statements.subject": "statements.bound_table",
    "statements.claims.everyday": "statements.claims.basic",
    "statements.claims.bytable": "statements.claims.data_dependent",
    "statements.claims.modelsteps": "statements.claims.model_steps",
    "statements.programs.inplace": "statements.programs.positional",
}
"""Old name to new name, both below `zkp_nb`, in the order in which they apply. A package takes its modules along."""


def current_name(module: str) -> str:
    """The name that a module of an earlier release has now."""
    for old, new in MOVED.items():
        if f"{module}.".startswith(f"zkp_nb.{old}."):
            module = f"zkp_nb.{new}{module.removeprefix(f'zkp_nb.{old}')}"
    return module


class _Aliases(MetaPathFinder, Loader):
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        is_moved = name.startswith("zkp_nb.") and current_name(name) != name
        return ModuleSpec(name, self) if is_moved else None

    def exec_module(self, module: ModuleType) -> None:
        # The import system returns what it finds here afterwards, so both names share one module.
        sys.modules[module.__name__] = import_module(current_name(module.__name__))


def keep_old_paths() -> None:
    """Makes the old paths importable. It goes first, or a module of a moved package would be loaded twice."""
    sys.meta_path.insert(0, _Aliases())
