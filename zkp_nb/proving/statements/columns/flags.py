"""Finds one-hot columns by their names, which are public and contain the value: `state_CA`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from zkp_nb.circuits.expressions.values import cells_of, present_of
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.claim import Claim, call, found_in, of_a_parent
from zkp_nb.proving.statements.expressions.values import COMMON, read_names, value_at

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Expr


def flags(prefixes: Mapping[str, str], *, first_dropped: bool) -> Claim:
    """One claim for each column of a parent of which the frame has flags.

    Args:
        prefixes: of the names of flags, by column; by default the column's name. Where it is empty, flags are called as
            the values.
        first_dropped: one value of each column has no flag, and may be named.
    """

    def found(parent: BoundTable, child: BoundTable) -> Sequence[Claim]:
        source, output = source_of(parent), source_of(child)
        before = {name: f"{prefix}_" if (prefix := prefixes.get(name, name)) else "" for name in source.names}
        claims = []
        for name, prefix in before.items():
            column = source.column(name)
            # `state_code_7` is a flag of `state_code`, where there is such a column, and not of `state`.
            longer = tuple(each for each in before.values() if each.startswith(prefix) and each != prefix)
            pairs = {
                value: into
                for value, into in read_names(column, output, prefix, source.names)
                if not into.startswith(longer) and _is_flag(output.column(into))
            }
            if pairs:
                columns = [output.column(into) for into in pairs.values()]
                others = _without_flag(column, columns) if first_dropped else []
                claims.append(one_hot(name, pairs, others=others))
        return claims

    return found_in("one_hot()", found)


def _is_flag(column: SourceColumn) -> bool:
    return column.type.kind in ("bool", "int") and bool(np.isin(cells_of(column), (0, 1)).all())


def _without_flag(column: SourceColumn, flags: Sequence[SourceColumn]) -> list[object]:
    """The value of a column in rows without a flag, where it is common enough to be named."""
    rows = present_of(column) & ~np.logical_or.reduce([cells_of(each).astype(np.bool_) for each in flags])
    return [value_at(column, int(rows.argmax()))] if np.count_nonzero(rows) >= COMMON else []


FLAGS: Final = flags({}, first_dropped=False)
"""Needs no hint: nothing is told that the names of the columns do not tell."""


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
    return Claim(text, of_a_parent(state), changes=tuple(known.values()), sets=sets, drops=(column,))
