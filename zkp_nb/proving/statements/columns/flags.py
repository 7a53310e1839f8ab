"""Finds one-hot columns by their names, which are public and contain the value: `state_CA`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import numpy as np

from zkp_nb.circuits.expressions.values import cells_of
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, call, of_a_parent
from zkp_nb.proving.statements.expressions.values import read_names

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Expr


def one_hot_claims(parent: BoundTable, child: BoundTable) -> list[Claim]:
    """One claim for each column of the parent of which the child has flags. Their names already show the values."""
    source, output = parent.source, child.source
    claims = []
    for name in source.names if parent.table.n_rows == child.table.n_rows else ():
        # `state_code_7` is a flag of `state_code`, if there is such a column, and not of `state`.
        longer = tuple(f"{other}_" for other in source.names if other.startswith(f"{name}_"))
        with suppress(StatementError, TableError):
            flags = {
                value: into
                for value, into in read_names(source.column(name), output, f"{name}_", source.names)
                if not into.startswith(longer) and _is_flag(output.column(into))
            }
            claims += [one_hot(name, flags)] if flags else []
    return claims


def _is_flag(column: SourceColumn) -> bool:
    return column.type.kind in ("bool", "int") and bool(np.isin(cells_of(column), (0, 1)).all())


def one_hot(column: str, flags: Mapping[Any, str] | None = None, *, others: Sequence[object] = ()) -> Claim:
    """Claims that the frame one-hot encodes a column of its parent: `pd.get_dummies` or `to_dummies`.

    Args:
        flags: the indicator column for each value; by default the columns named `<column>_<value>`.
        others: values without an indicator, as with `drop_first=True`. No further values may occur.

    Examples:
        >>> df = pd.DataFrame({"state": ["CA", "NY", "CA"]})
        >>> out = pd.get_dummies(df, columns=["state"])
        >>> out.zkp.prove(zkp.one_hot("state"), parents=df).status
        'proven'
    """
    known = None if flags is None else dict(flags)
    without = tuple(others)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.converting import state_one_hot  # plans are slow to import

        return state_one_hot(parent, child, column, known, without)

    def sets() -> Mapping[str, Expr]:
        from zkp_nb.circuits.operations.conversions import is_value
        from zkp_nb.circuits.operations.formulas import constant

        return {into: is_value(column, constant(value)) for value, into in (known or {}).items()}

    text = call("one_hot", column, *([] if known is None else [known]), others=list(without))
    if not known:
        return Claim(text, of_a_parent(state))
    return Claim(text, of_a_parent(state), changes=tuple(known.values()), sets=sets)
