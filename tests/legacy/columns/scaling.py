"""States that numbers were scaled by constants or rounded."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.circuits.expressions.rounding import Rule, Scaled, scaled_column
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.scaling import Scaling
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of
from zkp_nb.proving.statements.gadgets.equations import check_follows


def state_scaled(parent: BoundTable, child: BoundTable, columns: Sequence[Scaled]) -> Scaling:
    """States that columns of the child are scaled and rounded ones of the parent.

    Raises:
        StatementFalse: they are not, or another column is not the parent's.
        StatementError: the tables or constants do not fit, or not into proofs of 1,024 bytes.
    """
    statement = Scaling(inputs=(parent.dataset_id,), outputs=(child.dataset_id,), columns=tuple(columns))
    statement.programs(records_of(parent, child))
    source, output = source_of(parent), source_of(child)
    masks = {
        each.into: statement.division(source, output, at).wrong() for at, each in enumerate(statement.columns)
    }
    check_follows(parent, child, masks)
    return statement


def state_rounded(
    parent: BoundTable, child: BoundTable, names: Sequence[str], digits: int, rule: Rule
) -> Scaling:
    """States that columns of the child are the parent's, rounded; all that have more digits where none is named.

    Raises as `state_scaled`.
    """
    columns = source_of(parent).columns
    finer = [each.name for each in columns if each.type.kind == "decimal" and (each.type.scale or 0) > digits]
    # Floats without a last digit are refused, with advice.
    chosen = names or finer or [each.name for each in columns if each.type.kind == "float64"]
    if not chosen:
        raise StatementError(
            f"No column of `{parent.name}` has more than {digits} digits.", todo="Name columns."
        )
    return state_scaled(
        parent, child, [scaled_column(name, None, digits=digits, rule=rule) for name in chosen]
    )
