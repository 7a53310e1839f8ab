"""Column-level lineage: which input columns each output column of a step depends on.

It may name too many, never too few. A column has an *unbroken chain* if every step between it and the sources is
proven and exact in its rows, and proves that column and all that it depends on.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.traits import Dependence

Cell: TypeAlias = tuple[str, str]
"""A dataset id and the name of one of its columns."""

_ORDER: Final = ""
"""As in `plan.lineage`."""


class Step(NamedTuple):
    """A step of a derivation; `statement` is None if it is asserted or leaves its rows open."""

    statement: Statement | None
    outputs: tuple[str, ...]


def _dependencies(statement: Statement, records: Records) -> dict[Cell, frozenset[Cell] | None]:
    """For each output column, the input columns that it depends on; None if the step does not prove it.

    The row order of each table counts as one more column: sorting by a column passes on its taint.
    """
    if statement.is_plan:
        return _plan_dependencies(statement, records)
    inputs, outputs = frozenset(_cells(statement.inputs, records)), _cells(statement.outputs, records)
    if statement.dependence is Dependence.ALL:
        return dict.fromkeys(outputs, inputs)
    is_row_wise = statement.dependence is Dependence.ROW_WISE
    named, kept = {*strings_in(statement.document()["parameters"])}, {name for _, name in outputs}
    known = {name for _, name in inputs}
    named |= {_ORDER} if statement.order_sensitive_inputs(records) else set()

    def inputs_for(name: str) -> frozenset[Cell]:
        if name == _ORDER and not is_row_wise:
            return inputs
        names = {name} if is_row_wise and name in known and name not in named else {name, *named}
        # A new name may be a renaming that no parameter spells out, such as a join's suffix.
        return frozenset(
            cell for cell in inputs if cell[1] in names or (name not in known and cell[1] not in kept)
        )

    return {each: inputs_for(each[1]) for each in outputs}


def tainted_columns(
    steps: Iterable[Step], records: Records, *, by_choice: bool = True, known: Iterable[Cell] = ()
) -> set[Cell]:
    """The columns without an unbroken chain, given the steps that make tables, parents first.

    Args:
        by_choice: a free choice of rows may depend on any column, and so passes on its taint to all. Turn that off only
            to tell which values are asserted, and never for a verdict.
        known: such columns of tables that earlier steps made.
    """
    tainted = set(known)
    for statement, outputs in steps:
        if statement is None:
            tainted.update(_cells(outputs, records))
        elif statement.kind == "rows-of" and not by_choice:
            tainted.update(
                cell for cell in _cells(outputs, records) if (statement.inputs[0], cell[1]) in tainted
            )
        elif statement.unproven or any(each in statement.inputs for each, _ in tainted):
            read = _dependencies(statement, records)
            tainted.update(
                cell for cell, its in read.items() if cell[0] in outputs and (its is None or its & tainted)
            )
    return tainted


def _plan_dependencies(statement: Statement, records: Records) -> dict[Cell, frozenset[Cell] | None]:
    # Imported here: building the classes of plans takes time, and most receipts have none.
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.formats.plan.lineage import find_opaque, lineage_of
    from zkp_nb.formats.plan.operators import tables_of

    assert isinstance(statement, PlanStatement)
    plan = statement.traced_plan
    ids = dict(zip(tables_of(plan), statement.inputs, strict=True))
    lineage = lineage_of(
        plan, {name: [it.name for it in records[each].data_columns] for name, each in ids.items()}
    )
    # Without a sort, a `sorted` fact about any of its columns may fix the order.
    order = lineage.order or frozenset().union(*lineage.columns.values())
    output = statement.outputs[0]
    dependencies: dict[Cell, frozenset[Cell] | None] = {}
    for cell, origins in zip(_cells([output], records), [*lineage.columns.values(), order], strict=True):
        pairs = (each for each in origins | lineage.rows if isinstance(each, tuple))
        read = frozenset((ids[table], name) for table, name in pairs)
        dependencies[cell] = None if find_opaque(origins) else read
    return dependencies


def _cells(tables: Iterable[str], records: Records) -> list[Cell]:
    return [(each, name) for each in tables for name in (*(it.name for it in records[each].columns), _ORDER)]


def strings_in(document: object) -> Iterable[str]:
    """Every key and string of a JSON document."""
    if isinstance(document, Mapping):
        return [*document, *strings_in([*document.values()])]
    if isinstance(document, (list, tuple)):
        return [each for part in document for each in strings_in(part)]
    return [document] if isinstance(document, str) else []
