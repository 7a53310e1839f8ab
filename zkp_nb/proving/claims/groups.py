"""Claims about groups, and about tables in wide and long form."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from fractions import Fraction
from math import isfinite
from typing import Any, get_args

from zkp_nb.circuits.groups import cells
from zkp_nb.circuits.groups.aggregates import Function
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, Keys, call, column_names, of_a_parent
from zkp_nb.proving.claims.auditing import known_values
from zkp_nb.proving.claims.joins import key
from zkp_nb.proving.statements.groups.aggregates import Taken
from zkp_nb.proving.statements.groups.published import state_grouped
from zkp_nb.proving.statements.groups.tables import state_group_table
from zkp_nb.proving.statements.groups.unstacking import state_unstack
from zkp_nb.proving.statements.rows.melting import state_melt

Total = str | tuple[str, str | float]
"""The number of rows, or what is taken of a column."""


def grouped(by: Keys, **totals: Total) -> Claim:
    """Claims that the frame is a group-by of its parent: one row per key, with aggregates.

    Args:
        by: key columns, with the same names in both frames.
        totals: for each output column, `(column, function)` as in pandas' named aggregation, with `"sum"`, `"count"`,
            `"mean"`, `"median"`, `"min"`, `"max"` or `"var"`; `(column, 0.9)` for a quantile; or `"size"`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> out = df.groupby("shop", as_index=False).agg(total=("price", "sum"))
        >>> out.zkp.prove(zkp.grouped("shop", total=("price", "sum")), parents=df).status
        'proven'
    """
    keys, aggregates = key(by), _aggregates(totals)
    state = of_a_parent(lambda parent, child: state_group_table(parent, child, keys, aggregates))
    return Claim(call("grouped", by, **totals), state, extends=lambda rows: rows.grouped(keys, aggregates))


def with_totals(by: Keys, **totals: Total) -> Claim:
    """Claims that the frame is its parent, row by row, with aggregates over each row's group.

    This is `groupby(...).transform(...)` in pandas and `.over(...)` in polars.

    Args:
        by: key columns. A null key gives null aggregates.
        totals: as in `grouped`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> out = df.assign(total=df.groupby("shop").price.transform("sum"))
        >>> out.zkp.prove(zkp.with_totals("shop", total=("price", "sum")), parents=df).status
        'proven'
    """
    keys, aggregates = key(by), _aggregates(totals)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        # Imported on first use: the classes of plans are slow to build.
        from zkp_nb.proving.statements.reshaping import state_with_totals

        return state_with_totals(parent, child, keys, aggregates)

    return Claim(
        call("with_totals", by, **totals),
        of_a_parent(state),
        changes=tuple(totals),
        extends=lambda rows: rows.with_totals(keys, aggregates),
    )


def _aggregates(
    totals: Mapping[str, Total],
) -> list[tuple[str, Taken, str | None]]:
    return [(name, *_aggregate(name, each)) for name, each in totals.items()]


def _aggregate(name: str, given: Total) -> tuple[Taken, str | None]:
    if given == "size":
        return "size", None
    if not isinstance(given, str) and len(given) == 2 and isinstance(given[1], float) and isfinite(given[1]):
        return Fraction(str(given[1])), given[0]
    for function in get_args(Function):
        if (
            not isinstance(given, str)
            and len(given) == 2
            and given[1] == function not in ("size", "quantile")
        ):
            return function, given[0]
    raise StatementError(
        f"{name!r} is not an aggregate that can be proven.",
        todo=f'Write {name}=("column", "sum"), with "sum", "count", "mean", "median", "min", "max" or "var"; '
        f'{name}=("column", 0.9) for a quantile; or {name}="size".',
    )


def pivot(
    by: Keys,
    across: str,
    values: str | None = None,
    *,
    function: cells.Function | None = None,
    columns: Mapping[Any, str] | None = None,
) -> Claim:
    """Claims that the frame is a pivot table of its parent, with 0 in empty cells.

    Args:
        by: key columns, with the same names in both frames.
        across: the column whose values become columns, at most 12.
        values: the column to sum or count; omit it to count rows.
        function: "sum", "count" or "size". The default is "sum" with `values` and "size" without.
        columns: the output column for each value of `across`; by default the value is the name.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "item": ["tea", "jam", "tea"], "price": [10, 20, 60]})
        >>> out = df.pivot_table("price", index="shop", columns="item", aggfunc="sum", fill_value=0).reset_index()
        >>> out.zkp.prove(zkp.pivot("shop", "item", "price"), parents=df).status
        'proven'
    """
    keys, named = key(by), None if columns is None else dict(columns)
    chosen: cells.Function = function or ("size" if values is None else "sum")
    if (chosen == "size") != (values is None):
        raise StatementError("A sum or count needs a `values` column, and the number of rows takes none.")

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        # Imported on first use: the classes of plans are slow to build.
        from zkp_nb.proving.statements.reshaping import state_pivot

        return state_pivot(parent, child, keys, across, chosen, values, named)

    return Claim(call("pivot", by, across, values, function=chosen, columns=named), of_a_parent(state))


def unstack(by: Keys, across: str, value: str, *, columns: Mapping[Any, str] | None = None) -> Claim:
    """Claims that the frame is its parent reshaped from long to wide, with null in empty cells.

    Args:
        by: key columns, with the same names in both frames.
        across: the column whose values become columns, at most 100.
        value: the column that fills the cells.
        columns: the output column for each value of `across`; by default the value is the name.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2, 2], "item": ["tea", "jam"] * 2, "price": [10, 20, 60, 30]})
        >>> out = df.pivot(index="shop", columns="item", values="price").reset_index()
        >>> out.zkp.prove(zkp.unstack("shop", "item", "price"), parents=df).status
        'proven'
    """
    keys, named = key(by), None if columns is None else dict(columns)
    state = of_a_parent(lambda parent, child: state_unstack(parent, child, keys, across, value, named))
    return Claim(call("unstack", by, across, value, columns=named), state)


def melt(
    variable: str = "variable", value: str = "value", *, labels: Mapping[str, object] | None = None
) -> Claim:
    """Claims that the frame is its parent reshaped from wide to long: `melt` in pandas, `unpivot` in polars.

    Args:
        variable: the output column that holds the parent's column names.
        value: the output column that holds their values. All other columns come from the parent.
        labels: for each melted column, its label in `variable`; by default its name.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 2], "tea": [10, 60], "jam": [20, 30]})
        >>> out = df.melt("shop")
        >>> out.zkp.prove(zkp.melt(), parents=df).status
        'proven'
    """
    named = None if labels is None else dict(labels)
    state = of_a_parent(lambda parent, child: state_melt(parent, child, variable, value, named))
    return Claim(call("melt", variable, value, labels=named), state)


def group_by(by: Keys, values: Keys = (), *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Claims the size of each group, and the sums and means of columns in it.

    The results are disclosed. To prove a grouped frame without disclosing it, use `grouped`.

    Args:
        by: key columns.
        values: numeric columns.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> print(df.zkp.prove(zkp.group_by("shop", "price")))
        The groups of `df` by shop are 1 (2 rows, price sum 30, mean 15); 2 (1 row, price sum 60, mean 60). [proven]
    """
    keys, added, named = column_names(by), column_names(values), known_values(known)
    return Claim(call("group_by", by, values), lambda subject: state_grouped(subject, keys, added, named))
