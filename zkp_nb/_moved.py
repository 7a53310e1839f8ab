"""Module paths of earlier releases. Importing one gives the module under its current name."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, Final

MOVED: Final = {
    "_deferred": "_moved",
    "util.lazy_imports": "_moved",
    "notebook.registration": "_registration",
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
    "notebook.sql.fallback": "notebook.sql.database",
    "notebook.sql.database": "frontends.sql.database",
    "notebook.sql.memory": "frontends.sql.memory",
    "notebook.scripts.writing_out": "notebook.scripts.cell_synthesis",
    "notebook.scripts.following": "notebook.scripts.tracer",
    "statements.partitions.predicates": "statements.operations.formulas",
    "statements.terms.figures": "statements.expressions.number_format",
    "statements.terms.named": "statements.expressions.columns",
    "statements.terms.reach": "statements.expressions.range_analysis",
    "statements.terms.reading": "statements.expressions.parser",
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
    "statements.claims.estimators": "frontends.sklearn.fitted",
    **{
        f"statements.claims.{name}": "statements.claims.predicting"
        for name in ("bytable", "data_dependent", "float_columns", "modelsteps", "model_steps")
    },
    "statements.programs.inplace": "statements.programs.positional",
    **{
        f"ledger.{name}": f"formats.{name}"
        for name in "canonical columns documents embedded endorsements merkle note receipt records timestamps".split()  # noqa: SIM905
    },
    **{
        f"table.{name}": f"formats.cells.{name}"
        for name in ("columns", "packed", "scalars", "types", "vectors")
    },
    "table.cells": "formats.cells.encoding",
    "plan": "formats.plan",
    "ledger.known": "verification.known",
    **{name: f"verification.{name}" for name in ("auditing", "provenance", "results", "verifiers")},
    **{
        f"disclosure.{name}": f"verification.disclosure.{name}"
        for name in ("choices", "constants", "fields", "properties", "report")
    },
    **{name: f"proving.{name}" for name in ("disclosure", "planner", "project", "vault")},
    **{
        f"statements.{name}": f"proving.{name}"
        for name in ("bound_table", "claim", "claims", "inference", "row_local")
    },
    "benchmark": "cli.benchmark",
    "deploy": "server.deploy",
    "page": "notebook.page",
    "circuits.partitions.repeats": "circuits.partitions.exchanged_facts",
    "notebook.views": "views",
    "notebook.page": "views.page",
    "methods.checking.evaluation": "proving.evaluation.plans",
    "notebook.custody": "parties.custody.api",
    "table.inspection": "parties.custody.files",
    "proving.project.handover": "parties.custody.handover",
    "proving.project.corrections": "parties.custody.corrections",
    "proving.project.slips": "parties.custody.slips",
    "proving.project.inspection": "parties.custody.inspection",
    "proving.project.label_uses": "parties.custody.label_uses",
    "proving.project.unfit_sources": "parties.custody.unfit_sources",
    "methods.preflight": "parties.custody.preflight",
    "methods.preview": "parties.custody.preview",
    "methods.violations": "parties.custody.violations",
    "methods.checking.report": "methods.checks.report",
    "methods.checking": "methods.checks.self_check",
    "methods.compilation": "compiler.compilation",
    "methods.compiler": "compiler",
    "methods.publishing": "methods.proving.publishing",
    "methods.review": "methods.checks.review",
    "methods.script": "compiler.source.script",
}
"""Old name to new name, both below `zkp_nb`, in the order in which they apply. A package takes its modules along."""

_CLAIMS: Final = tuple(
    f"proving.claims.{name}" for name in ("columns", "conversions", "groups", "joins", "rows", "windows")
)

SPLIT: Final = {
    "statements": (
        "circuits.statement", "circuits.programs.program", "proving.bound_table", "proving.claim",
        "circuits.arguments", "proving.statements.conjunctions", "proving.inference.direct",
        "proving.inference.origin",
    ),
    "statements.statement": ("circuits.statement", "circuits.decimals", "circuits.wording"),
    "statements.claims.auditing": ("proving.claims.auditing", *_CLAIMS),
    "statements.claims.basic": ("proving.claims.basic", *_CLAIMS),
    "statements.claims.everyday": ("proving.claims.basic", *_CLAIMS),
    "statements.claims.changes": _CLAIMS,
    "statements.claims.rewrites": (*_CLAIMS, "proving.statements.columns.flags"),
}  # fmt: skip
"""Modules whose names are now in several others."""

_STATEMENTS: Final = ("circuits", "legacy", "proving.statements")
"""The packages into which the modules of `statements` were divided."""


def current_names(module: str) -> tuple[str, ...]:
    """The modules that hold what a module of an earlier release held."""
    name = module.removeprefix("zkp_nb.")
    if name in SPLIT:
        return tuple(f"zkp_nb.{part}" for part in SPLIT[name])
    for old, new in MOVED.items():
        if f"{name}.".startswith(f"{old}."):
            name = new + name.removeprefix(old)
    names: tuple[str, ...] = (name,)
    if name.startswith("statements."):
        names = tuple(filter(_exists, (package + name.removeprefix("statements") for package in _STATEMENTS)))
    return tuple(f"zkp_nb.{name}" for name in names)


def _exists(name: str) -> bool:
    path = Path(__file__).parent.joinpath(*name.split("."))
    return path.with_suffix(".py").is_file() or (path / "__init__.py").is_file()


class _Aliases(MetaPathFinder, Loader):
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not name.startswith("zkp_nb.") or (names := current_names(name)) in ((), (name,)):
            return None
        if len(names) > 1:
            return ModuleSpec(name, self, is_package=True)
        real = find_spec(names[0])
        return real and ModuleSpec(
            name, self, origin=real.origin, is_package=bool(real.submodule_search_locations)
        )

    def exec_module(self, module: ModuleType) -> None:
        names = current_names(module.__name__)
        if len(names) == 1:
            # The import system returns what it finds here afterwards, so both names share one module.
            sys.modules[module.__name__] = import_module(names[0])
            # Importing a submodule again would replace a function of its name in the package.
            for name, loaded in sys.modules.copy().items():
                old = module.__name__ + name.removeprefix(names[0])
                if name.startswith(f"{names[0]}.") and current_names(old) == (name,):
                    sys.modules.setdefault(old, loaded)
            return

        def attribute(name: str) -> Any:
            if name == "__all__":
                return [key for part in map(import_module, names) for key in vars(part) if key[0] != "_"]
            for part in () if name.startswith("__") else map(import_module, names):
                if (value := vars(part).get(name, part)) is not part:
                    return value
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")

        vars(module)["__getattr__"] = attribute

    def get_code(self, name: str) -> CodeType:
        """For `python -m` with an old path."""
        real: Any = find_spec(current_names(name)[0])
        code: CodeType = real.loader.get_code(real.name)
        return code


def defer_data_libraries() -> None:
    """Does nothing: verifying imports no data library. It is all that remains of `util.lazy_imports`."""


defer_missing_libraries = defer_data_libraries


def keep_old_paths() -> None:
    """Makes the old paths importable. It goes first, or a module of a moved package would be loaded twice."""
    sys.meta_path.insert(0, _Aliases())
