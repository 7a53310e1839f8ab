"""Conditions for scripts that tell text columns from numbers. pandas reads a wholly empty column as floats.

    staff.select_dtypes("number").isna().sum().sum()     # would also count an empty column `comment`

In one more run, every text column claims to hold floats. An output that changes then requires a value in them.
A written table cannot be left out of a handover, so it gets only a note if it would just gain rows or columns.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, call, distinct_nodes
from zkp_nb.frontends.symbolic import literal
from zkp_nb.methods.compilation import SourceFile
from zkp_nb.methods.compiler.sources import DummyFiles


def value_guards(
    plan: op.Project, probed: op.Project | None, asked: Collection[str], files: Mapping[str, SourceFile]
) -> Iterator[op.Plan]:
    """Yields the guards of an output, given its canonical plans in both runs.

    Args:
        asked: the text columns whose types the script has asked for.
    """
    if probed == plan:
        return
    if probed and _numbers_in(plan) <= _numbers_in(probed):
        # A summary or a loop that cleans each text column concerns only the columns that the output reads.
        asked = (_columns_in(plan) | _columns_in(probed)) & {*asked} or asked
    for table in op.tables_of(plan):
        file = files[table]
        if names := [name for name in file.columns if name in asked and _is_inferred_text(file, name)]:
            yield _guard(table, names)


def harmless_additions(
    plan: op.Project, probed: op.Project, asked: Collection[str], files: DummyFiles
) -> list[str]:
    """The text columns that an output would take in if they were empty, provided that its dummy figures all stay."""
    added = (_columns_in(probed) - _columns_in(plan)) & {*asked}
    columns = {column.name: column for column in probed.columns}
    if not added or any(column.name not in columns for column in plan.columns):
        return []
    narrowed = op.Project(input=probed.input, columns=tuple(columns[column.name] for column in plan.columns))
    rows = Counter(map(tuple, files.rows_of(plan)))
    return sorted(added) if rows and rows <= Counter(map(tuple, files.rows_of(narrowed))) else []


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
