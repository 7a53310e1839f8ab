"""Finds the tables for which a query could mean something else if they had other columns than their dummy data."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from sqlglot import exp

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.equivalence import Forms
from zkp_nb.frontends.sql import Kinds, plan_of
from zkp_nb.frontends.sql.syntax import folded, parse
from zkp_nb.proving.planner.templates import canonical_plan, whole_plan

_FURTHER_COLUMN: Final = "a further column"


def tables_with_seen_header(query: str, kinds: Kinds) -> Iterator[str]:
    """Translates the query again for other headers of each table, and yields those for which its plan changes."""
    tree = parse(query, ())
    is_natural = any(join.method == "NATURAL" for join in tree.find_all(exp.Join))
    renames_by_position = any(alias.columns for alias in tree.find_all(exp.TableAlias))
    if is_natural or renames_by_position or tree.find(exp.Columns, exp.PositionalColumn):
        yield from kinds
        return
    plan = _plan_for(query, kinds)
    # In WHERE, a column hides an alias of the same name. In a subquery, it hides a column of the outer query.
    names = {column.name for column in tree.find_all(exp.Column) if not column.table}
    for table, columns in kinds.items():
        reordered = {_FURTHER_COLUMN: "int"} | dict(reversed([*columns.items()]))
        absent = [name for name in names if folded(name) not in map(folded, columns)]
        hiding = (_plan_for(query, {**kinds, table: {**columns, name: "int"}}) for name in absent)
        is_same = _are_same(plan, _plan_for(query, {**kinds, table: reordered}), kinds)
        if not (is_same and all(other is None or _are_same(plan, other, kinds) for other in hiding)):
            yield table


def _plan_for(query: str, kinds: Kinds) -> op.Project | None:
    """None if the query is not valid for these tables."""
    schemas = _schemas(kinds)
    try:
        return canonical_plan(whole_plan(plan_of(query, schemas, kinds), schemas), schemas)
    except ZkpError:
        return None


def _are_same(plan: op.Project | None, other: op.Project | None, kinds: Kinds) -> bool:
    if plan is None or other is None:
        return False
    schemas = _schemas(kinds)
    forms = Forms(schemas)
    try:
        has_same_names = op.names_of(plan, schemas) == op.names_of(other, schemas)
        return has_same_names and (plan == other or forms.of(plan) == forms.of(other))
    except ZkpError:  # The other plan reads a column that the tables lack.
        return False


def _schemas(kinds: Kinds) -> op.Schemas:
    return {table: [*columns] for table, columns in kinds.items()}
