"""Formulas as columns. patsy parses them and decides the coding; it sees the levels of factors, and no rows."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import reduce
from itertools import product
from typing import Any, Final

import numpy as np
import pandas as pd
import patsy
import patsy.builtins

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.categories import is_placeholder
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.reshaping import spread_labels
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import CONTEXT, refusal

_CONTRASTS: Final = {"Treatment": patsy.Treatment, "Sum": patsy.Sum, "Helmert": patsy.Helmert}


@dataclass(frozen=True, eq=False)
class _Categorical:
    """The result of `C`."""

    data: Table
    contrast: object = None
    levels: Sequence[object] | None = None


class Formula:
    """The target and the terms of a formula, with the levels that one frame has."""

    def __init__(self, text: str, data: DataFrame) -> None:
        description = patsy.ModelDesc.from_formula(text)
        targets = [factor for term in description.lhs_termlist for factor in term.factors]
        if len(targets) != 1 or isinstance(target := _evaluate(targets[0].code, data), _Categorical):
            raise Unsupported("The left side of a formula must be one column of numbers.")
        self.target, self._data = data.column_from(target), data
        terms = [[factor.code for factor in term.factors] for term in description.rhs_termlist]
        samples = {code: _sample(_evaluate(code, data), data) for term in terms for code in term}
        lookups = [patsy.Term(map(patsy.LookupFactor, term)) for term in terms]
        (self._design,) = patsy.design_matrix_builders(
            [lookups], lambda: iter([samples]), patsy.EvalEnvironment([])
        )
        self.labels: list[str] = self._design.column_names

    def features(self, data: DataFrame) -> Iterator[Col]:
        """The columns of the design matrix for a frame."""
        for subterm in (subterm for coding in self._design.term_codings.values() for subterm in coding):
            factors = []
            for factor in subterm.factors:
                value = _evaluate(factor.name(), data)
                if isinstance(value, _Categorical):
                    col, levels = data.column_from(value.data), self._design.factor_infos[factor].categories
                    if value.levels is not None or data is not self._data:
                        col = c.require(arithmetic.is_in(col, [*levels, None]), col)
                    contrasts = subterm.contrast_matrices[factor].matrix.T
                    factors.append([_contrast(col, levels, weights) for weights in contrasts])
                else:
                    factors.append([data.column_from(value)])
            # The first factor varies fastest.
            for cols in product(*reversed(factors)):
                yield reduce(arithmetic.multiply, reversed(cols)) if cols else c.constant(1)


def _evaluate(code: str, data: DataFrame) -> Table | _Categorical:
    """One factor. The interpreter follows it like any other code, with the columns as variables."""
    tree = ast.parse(code, mode="eval").body
    names = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
    variables: dict[str, Any] = {
        "C": _Categorical,
        "I": lambda value: value,
        "Q": lambda name: data[name],
        **_CONTRASTS,
    }
    value = CONTEXT.get().evaluate(
        tree, variables | {name: data[name] for name in names if name in data.columns}
    )
    column = value.data if isinstance(value, _Categorical) else value
    if not isinstance(column, Table) or len(column.cols) != 1:
        raise refusal(column, "Each factor of a formula must be one column of a committed table.")
    if isinstance(value, _Categorical):
        return value
    is_numeric = column.col.kind in ("int", "float") and column.col.categories is None
    return column if is_numeric else _Categorical(column)


def _sample(factor: Table | _Categorical, data: DataFrame) -> object:
    """One value, from which patsy learns the type of a factor."""
    if not isinstance(factor, _Categorical):
        return np.zeros(1)
    levels = _levels(data.column_from(factor.data), data) if factor.levels is None else [*factor.levels]
    return patsy.builtins.C(levels[:1], factor.contrast, levels)


def _levels(col: Col, data: DataFrame) -> list[Any]:
    if col.kind == "bool":
        return [False, True]
    if col.categories and not isinstance(col.categories, c.DataCategories):
        return [*col.categories]
    if (labels := spread_labels(data.rows, col)) is not None:
        if any(map(is_placeholder, labels)):
            raise Unsupported("A regression needs the levels of its factors.")
        return labels
    CONTEXT.get().computed = True
    if (values := col.categories or _values(col, data)) is None:
        raise Unsupported(
            "The levels of a factor are not known. Make it a column, or list them in `C(x, levels=...)`."
        )
    return [*values] if col.categories else sorted(value for value in values if not pd.isna(value))


def _values(col: Col, data: DataFrame) -> Sequence[Any] | None:
    """The distinct values. After a filter or a calculation, only the real frame tells them."""
    real = None if col.exact else CONTEXT.get().real_of(data)
    for label, own in zip(data.columns, data.cols, strict=True):
        if own.expr == col.expr and isinstance(real, pd.DataFrame) and label in real:
            return [*real[label].drop_duplicates()]
    return col.values()


def _contrast(col: Col, levels: Sequence[object], weights: Sequence[float]) -> Col:
    """The weight of each row's level, and null where it has none."""
    parts = []
    for level, weight in zip(levels, weights, strict=True):
        if weight:
            flag = c.computed("=", "int", col, c.key_for(col, level))
            parts.append(flag if weight == 1 else arithmetic.multiply(flag, c.constant(weight)))
    return reduce(arithmetic.add, parts)
