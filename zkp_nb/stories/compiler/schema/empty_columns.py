"""Conditions for scripts that tell text columns from numbers. pandas reads a wholly empty column as floats.

    staff.select_dtypes("number").isna().sum().sum()     # would also count an empty column `comment`

In one more run, every text column claims to hold floats. An output that changes then requires a value in them.
A failed condition stops the job if it is that of a written table or of all results. Such a column is therefore
emptied in the dummy data, and gets only a note unless a figure changes.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, call, distinct_nodes
from zkp_nb.frontends.symbolic import Emptied, literal
from zkp_nb.stories.compiler.compilation import SourceFile
from zkp_nb.stories.compiler.file_access.sources import SourceFiles

_TRIAL_ROWS: Final = 1_000
_MAX_TRIALS: Final = 24
"""Each trial runs the compiler. After this many, a set of columns is split only if it changes a figure."""


class EmptyColumns:
    """The text columns in which each output requires a value.

    Args:
        plans_if_empty: the canonical plans of a run in which these columns hold floats.
        asked: the text columns whose types the script has asked for.
    """

    def __init__(
        self,
        plans_if_empty: Callable[[Emptied], Mapping[Path, op.Project]],
        asked: frozenset[str],
        files: SourceFiles,
    ) -> None:
        self._plans_if_empty = cache(plans_if_empty)
        self._files = files
        self._tried: set[frozenset[str]] = set()
        self._plans = plans_if_empty(Emptied())
        probed = self._plans_if_empty(Emptied(asked))
        inferred = {
            name for file in files.files.values() for name in file.columns if _is_inferred_text(file, name)
        }
        self._required = {
            path: _relevant_columns(plan, probed.get(path), asked) & inferred
            for path, plan in self._plans.items()
        }

    def release_harmless(self, written: Collection[Path]) -> dict[Path, list[str]]:
        """Drops the requirements that could stop a job with right figures, and returns their columns."""
        common = set.intersection(*self._required.values()) if self._required else set()
        released = {}
        for path, names in self._required.items():
            stopping = sorted(names if path in written else common)
            # One empty column can hide the effect of another, so they are tried together only if they are many.
            groups = [stopping] if len(stopping) > _MAX_TRIALS // 2 else [[name] for name in stopping]
            harmless = [
                name
                for group in groups
                for name in self._harmless_among(path, group, may_grow=path in written)
            ]
            if harmless:
                released[path] = harmless
                names.difference_update(harmless)
                common.difference_update(harmless)  # Now the other shown results can be left out.
        return released

    def guards(self) -> dict[Path, list[op.Plan]]:
        """Those of each output."""
        return {path: [*self._guards_of(path)] for path in self._plans}

    def _harmless_among(self, path: Path, names: list[str], *, may_grow: bool) -> list[str]:
        """The columns that no trial shows to change a figure. The others are found by halving."""
        harmless = []
        groups = [(names, True)]
        for group, must_try in groups:
            emptied = frozenset(group)
            if not must_try and emptied not in self._tried and len(self._tried) >= _MAX_TRIALS:
                harmless += group
                continue
            self._tried.add(emptied)
            changes = self._changes_figures(path, emptied, may_grow=may_grow)
            half = len(group) // 2
            if half and changes is not False:
                groups += [(part, bool(changes)) for part in (group[:half], group[half:])]
            elif not changes:
                harmless += group
        return sorted(harmless)

    def _changes_figures(self, path: Path, emptied: frozenset[str], *, may_grow: bool) -> bool | None:
        """Whether the plans differ on dummy data without these values, or None if the trial cannot tell.

        With `may_grow`, pandas may give further rows and columns.
        """
        plan = self._plans[path]
        probed = self._plans_if_empty(Emptied(emptied)).get(path)
        if probed is None:
            probed = self._plans_if_empty(Emptied(emptied, in_every_use=True)).get(path)
        if probed is None:
            return None
        if probed == plan:
            return False
        columns = {column.name: column for column in probed.columns}
        names = [column.name for column in plan.columns]
        if not ({*names} <= {*columns} if may_grow else names == [*columns]):
            return True
        narrowed = op.Project(input=probed.input, columns=tuple(columns[name] for name in names))
        # A filter may match none of the first rows.
        for limit in (_TRIAL_ROWS, None):
            try:
                rows, expected = map(Counter, self._files.rows_if_empty([plan, narrowed], emptied, limit))
            except ZkpError:
                return None
            is_kept = rows <= expected if may_grow else rows == expected
            if not is_kept:
                return True
            if any(any(row) for row in rows):
                return False
        return None

    def _guards_of(self, path: Path) -> Iterator[op.Plan]:
        required = self._required[path]
        for table in op.tables_of(self._plans[path]):
            file = self._files.files[table]
            if names := [name for name in file.columns if name in required and _is_inferred_text(file, name)]:
                yield _guard(table, names)


def _relevant_columns(plan: op.Project, probed: op.Project | None, asked: frozenset[str]) -> set[str]:
    if probed == plan:
        return set()
    if probed and _numbers_in(plan) <= _numbers_in(probed):
        # A summary or a loop that cleans each text column concerns only the columns that the output reads.
        return (_columns_in(plan) | _columns_in(probed)) & asked or {*asked}
    return {*asked}


def _columns_in(plan: op.Project) -> set[str]:
    return {node.name for node in distinct_nodes([plan]) if isinstance(node, Column)}


def _numbers_in(plan: op.Project) -> Counter[tuple[str, Expr]]:
    """Each number, with the function or column that takes it. One may be a count of columns."""
    uses: list[tuple[str, Expr]] = []
    for node in distinct_nodes([plan]):
        if isinstance(node, Call):
            uses.extend((node.function, arg) for arg in node.args)
        elif isinstance(node, op.Named):
            uses.append(("", node.expr))
    return Counter((user, arg) for user, arg in uses if isinstance(arg, Literal) and arg.type == "number")


def _is_inferred_text(file: SourceFile, name: str) -> bool:
    dtypes = file.reading.options.get("dtype", "{}") if file.reading else ""
    is_inferred = dtypes.startswith(("{", "None")) and repr(name) not in dtypes
    return is_inferred and file.columns[name] == "string"


def _guard(table: str, names: Collection[str]) -> op.Plan:
    counts = tuple(
        op.Measure(name=f"count of {name}", function="count", arg=Column(name=name)) for name in names
    )
    check: Expr = TRUE
    for count in reversed(counts):
        check = call("checked", call(">", Column(name=count.name), literal(0)), check)
    totals = op.Aggregate(input=op.Scan(table=table), measures=counts)
    return op.Project(input=op.Filter(input=totals, predicate=check), columns=())
