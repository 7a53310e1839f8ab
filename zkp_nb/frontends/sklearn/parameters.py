"""What a fitted estimator learned, as a table of one row. Only attributes are read, and no method is called."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from typing import Any, Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import Column
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.sklearn.fitted import attributes_of, unwrap
from zkp_nb.frontends.symbolic import Source

_NUMBERS: Final[Mapping[str, tuple[str, ...]]] = {
    "StandardScaler": ("mean_", "scale_"),
    "RobustScaler": ("center_", "scale_"),
    "MaxAbsScaler": ("scale_",),
    "MinMaxScaler": ("data_min_", "data_range_"),
    "PCA": ("mean_", "components_"),
}
"""The attributes of each transformer that hold numbers."""

FITTED: Final = ("coef_", "intercept_")
"""The attributes of a linear model."""

_LABELS: Final = ("categories_", "statistics_")
"""The attributes whose values can be strings."""


class Parameters:
    """The coefficients of a linear model and the statistics of the steps before it, or those of one transformer.

    The table depends on the estimator alone, so one that was committed ahead of time is found again by its content.

    Attributes:
        frame: the table.
    """

    def __init__(self, real: object) -> None:
        self._columns: dict[int, dict[str, list[str | None]]] = {}
        self._scalars: dict[int, dict[str, list[Col]]] = {}
        cells: dict[str, list[object]] = {}
        *before, last = _leaves(real)
        for number, step in enumerate([*before, last], 1):
            prefix, names = "" if step is last else f"step{number} ", self._columns.setdefault(id(step), {})
            for attribute, values in _learned(step):
                names[attribute] = [
                    None if pd.isna(value) else f"{prefix}{attribute}{at}" for at, value in enumerate(values)
                ]
                cells |= {name: [it] for name, it in zip(names[attribute], values, strict=True) if name}
        self._cells, self.frame = cells, pd.DataFrame(cells)

    def columns(self, step: object) -> Mapping[str, Sequence[str | None]]:
        """The column of each value in each attribute of a real step; None for a missing value."""
        return self._columns.get(id(step), {})

    def cells(self, step: object, source: Source) -> dict[str, list[Col]]:
        """Those values as scalars of the committed table."""
        if id(step) not in self._scalars:
            self._scalars[id(step)] = self._read(step, Rows.scan(source))
        return self._scalars[id(step)]

    def _read(self, step: object, rows: Rows) -> dict[str, list[Col]]:
        def scalar(attribute: str, name: str) -> Col:
            column, kind = Column(name=name), constant(self._cells[name][0]).kind
            if attribute.startswith(_LABELS):
                return Col(rows.scalar("first", column, order=rows.order), kind, nullable=False)
            # A sum decodes a float once, and not in every row that reads it.
            return Col(rows.scalar("sum", column), kind, nullable=False)

        return {
            attribute: [scalar(attribute, name) if name else constant(None) for name in names]
            for attribute, names in self.columns(step).items()
        }


def is_linear(real: object, classes: Container[str]) -> bool:
    """Whether it is a fitted model of one of these classes, alone or at the end of a pipeline."""
    *_, last = _leaves(real)
    is_known = type(last).__module__.startswith("sklearn.") and type(last).__name__ in classes
    return is_known and "coef_" in attributes_of(last)


def _leaves(real: object) -> Iterator[object]:
    """The estimators that pipelines, column transformers and parameter searches consist of."""
    real = unwrap(real)
    attributes = attributes_of(real)
    if type(real).__name__ in ("Pipeline", "ColumnTransformer"):
        for _, step, *_ in attributes.get("steps") or attributes.get("transformers_") or [("", None)]:
            yield from _leaves(step)
    else:
        yield real


def _learned(step: object) -> Iterator[tuple[str, list[Any]]]:
    attributes, kind = attributes_of(step), type(step).__name__
    for name in _NUMBERS.get(kind, ()):
        if attributes.get(name) is not None:
            values = np.ravel(np.asarray(attributes[name], float))
            # scikit-learn does not scale a constant column.
            yield name, (np.where(values, values, 1) if name == "data_range_" else values).tolist()
    if kind == "SimpleImputer" and "statistics_" in attributes:
        yield "statistics_", attributes["statistics_"].tolist()
    if kind in ("OneHotEncoder", "OrdinalEncoder"):
        for at, categories in enumerate(attributes.get("categories_", ())):
            yield f"categories_{at}_", categories.tolist()
            if kind == "OrdinalEncoder":
                # As constants of a plan, the codes could not be told from private values.
                yield f"codes_{at}_", [*range(np.count_nonzero(~pd.isna(categories)))]
    if all(name in attributes for name in FITTED):
        coefficients = np.atleast_2d(np.asarray(attributes["coef_"], float))
        yield "coef_", coefficients.ravel().tolist()
        intercepts = np.ravel(np.asarray(attributes["intercept_"], float))
        yield "intercept_", np.broadcast_to(intercepts, len(coefficients)).tolist()
