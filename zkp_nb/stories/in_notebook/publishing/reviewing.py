"""Reviews a table that is being published, together with those that its project has published from the same data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.project.released_tables import ReleasedTable
from zkp_nb.stories.methods.making.releases import method_of_plans, release_warnings
from zkp_nb.verification.auditing.versions import split_version

_MAX_EARLIER: Final = 8
"""Each earlier table is computed again, so without a limit a loop that publishes would take quadratic time."""


def table_warnings(
    statement: Statement,
    bound: Mapping[str, BoundTable],
    released: Sequence[ReleasedTable],
    rule: OutputRule | None,
) -> list[str]:
    """Returns the warnings of the privacy review on the output of a statement.

    Args:
        bound: its inputs and its output, by their ids.
        released: the project's earlier tables, the oldest first.
    """
    if not isinstance(statement, PlanStatement):
        return []
    name, _ = split_version(bound[statement.outputs[0]].name)
    source_names = dict(zip(statement.inputs, op.tables_of(statement.plan), strict=True))
    tables = dict(zip(op.tables_of(statement.plan), map(bound.__getitem__, statement.inputs), strict=True))
    earlier = _earlier_plans(released, source_names, name)
    method = method_of_plans({**earlier, name: statement.plan}, tables, rule)
    return release_warnings(method, tables, earlier)


def _earlier_plans(
    released: Sequence[ReleasedTable], source_names: Mapping[str, str], name: str
) -> dict[str, op.Plan]:
    """The plans of the last tables from only these sources. A table replaces an earlier one of its name."""
    plans: dict[str, op.Plan] = {}
    seen = {name}
    for table in reversed(released):
        own_name, _ = split_version(table.name)
        ids = [dataset_id for dataset_id, _ in table.inputs]
        if table.plan and own_name not in seen and source_names.keys() >= set(ids):
            renames = dict(zip(op.tables_of(table.plan), map(source_names.__getitem__, ids), strict=True))
            plans[own_name] = op.with_renamed_tables(table.plan, renames)
        seen.add(own_name)
        if len(plans) == _MAX_EARLIER:
            break
    return dict(reversed(plans.items()))
