"""Encoders of categories. The code of a value is its rank among the distinct training values, so none is named."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, ClassVar, Self

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import NULL, Unsupported
from zkp_nb.frontends.numpy.arrays import Array, as_array, matrix_of
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.compound_cells import items_in, parts_in
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Parts
from zkp_nb.frontends.relations.rows import ascending
from zkp_nb.frontends.sklearn.base import Columnwise, features, holding
from zkp_nb.frontends.symbolic import CONTEXT, literal


class _Encoder(Columnwise):
    defaults: ClassVar[dict[str, Any]] = {"categories": "auto", "min_frequency": None, "max_categories": None}
    harmless = "dtype handle_unknown sparse sparse_output"

    def categories(self, at: int) -> Sequence[Any]:
        """The values of a training column in the order of their codes."""
        if not isinstance(given := self.params["categories"], str):
            return list(given[at])
        if c.is_general():
            raise Unsupported(
                "The data decide which columns the encoder gives.",
                todo="List its `categories`, or use `pd.get_dummies`.",
            )
        CONTEXT.get().computed = True
        col = None if self.training is None else self.training.cols[at]
        known = None if col is None else col.values()
        if known is None or (col and not col.exact and self.real() is not None):
            return list(self.learned_categories(at))
        return sorted(known, key=lambda each: (pd.isna(each), 0 if pd.isna(each) else each))

    def learned_categories(self, at: int) -> Any:
        """Those of the real encoder."""
        return self.learned("categories_")[at]

    def code(self, at: int, col: Col) -> Col:
        """The number of each value. Null comes last, and a value that the training table lacks has none."""
        code = self._code(at, col)
        if self.params.get("handle_unknown", "error") != "error":
            return code
        return c.require_present(code, ValueError)

    def _code(self, at: int, col: Col) -> Col:
        self._check_categories()
        if self.training is None or not isinstance(self.params["categories"], str):
            return c.mapped(col, {each: place for place, each in enumerate(self.categories(at))})
        known = self.training.cols[at]
        groups = self.training.rows.group([known.expr])
        rank = groups.window("row_number", order=ascending(groups.key))
        found = groups.lookup(rank, groups.key, [col.expr], nulls_match=known.nullable and col.nullable)
        return a.subtract(Col(found, "int"), constant(1))

    def _check_categories(self) -> None:
        if self.params["min_frequency"] or self.params["max_categories"]:
            raise Unsupported("Infrequent categories are not supported.")

    def matches(self, at: int, col: Col) -> list[Col]:
        """Whether the column is each category in the table of its pipeline."""
        self._check_categories()
        col, categories = c.once(col), self.stored()[f"categories_{at}_"]
        return [c.is_null(col) if it.expr == NULL else a.compare("=", col, it) for it in categories]

    def statistic(self, attribute: str, at: int) -> Col:
        assert self.training is not None
        name, feature, _ = attribute.split("_")
        if not isinstance(given := self.params["categories"], str):
            return constant(at if name == "codes" else given[int(feature)][at])
        known = self.training.cols[int(feature)]
        groups = self.training.rows.group([known.expr])
        code = a.subtract(Col(groups.window("row_number", order=ascending(groups.key)), "int"), constant(1))
        CONTEXT.get().places.add(literal(at))
        value = code if name == "codes" else known.moved(groups.key[0])
        own = c.case([(a.compare("=", code, constant(at)), value)], constant(None))
        return own.moved(groups.scalar("first", own.expr, order=ascending(groups.key)))


class OrdinalEncoder(_Encoder):
    defaults: ClassVar = {**_Encoder.defaults, "unknown_value": None, "encoded_missing_value": None}

    def changed(self, at: int, col: Col) -> Col:
        unknown = constant(self.params["unknown_value"])
        if stored := self.stored():
            code = c.case([*zip(self.matches(at, col), stored[f"codes_{at}_"], strict=False)], unknown)
        else:
            code = c.filled(self.code(at, col), unknown)
        is_missing = c.is_null(col)
        if c.is_general() and col.nullable:  # Null is an unknown value unless it is one of the categories.
            is_category = c.logic("or", self.matches(at, col)) if stored else c.not_null(self._code(at, col))
            is_missing = c.logic("and", [is_missing, is_category])
        return c.case([(is_missing, constant(self.params["encoded_missing_value"]))], code)


class LabelEncoder(_Encoder):
    def learned_categories(self, at: int) -> Any:
        return self.learned("classes_")

    def changed(self, at: int, col: Col) -> Col:
        return replace(self.code(at, col), nullable=False)

    def formatted(self, frame: DataFrame) -> Any:
        return as_array(frame, Array)


class MultiLabelBinarizer(_Encoder):
    """It is fitted on the items of the lists, as one column."""

    defaults: ClassVar = {"classes": None}
    harmless = ""

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        classes = self.params["classes"]
        self.params = self.params | _Encoder.defaults | ({} if classes is None else {"categories": [classes]})
        lists = _lists_in(X)
        items = lists.explode().dropna()
        text, separator = parts_in(lists.col, "split")

        def values() -> list[str] | None:
            if (known := text.values()) is None:
                return None
            strings = (value for value in known if isinstance(value, str))
            return [*{item for string in strings for item in string.split(c.value_of(separator))}]

        return super().fit(items.holding(replace(items.col, values=values, exact=False)), **options)

    def learned_categories(self, at: int) -> Any:
        return self.learned("classes_")

    @property
    def classes_(self) -> Any:
        return np.array(self.categories(0), object)

    def transform(self, X: Any) -> Any:
        lists = _lists_in(X)
        items, is_short = items_in(lists.col)
        codes = [c.once(self._code(0, item)) for item in items]
        places = range(len(self.categories(0)))
        CONTEXT.get().places.update(map(literal, places))
        flags = (c.logic("or", (a.compare("=", code, constant(place)) for code in codes)) for place in places)
        columns = [c.number(c.logic("and", [is_short, flag])) for flag in flags]
        return matrix_of(holding(features(lists), enumerate(columns)))


def _lists_in(value: Any) -> Any:
    """The series of lists that an argument stands for."""
    lists = value.as_series() if isinstance(value, Parts) else value
    frame = features(lists)
    return frame.series(None, frame.col)


class OneHotEncoder(_Encoder):
    defaults: ClassVar = {**_Encoder.defaults, "drop": None}

    def transformed(self, frame: DataFrame) -> DataFrame:
        columns, drop = [], self.params["drop"]
        categories: Sequence[Any]
        for at, (name, col) in enumerate(zip(frame.columns, frame.cols, strict=True)):
            if self.stored():
                flags, categories = self.matches(at, col), list(self.learned_categories(at))
            else:
                code, categories = c.once(c.guarded(self.code, at, col)), self.categories(at)
                CONTEXT.get().places.update(map(literal, range(len(categories))))
                flags = [a.compare("=", code, constant(place)) for place in range(len(categories))]
            if drop is None or isinstance(drop, str):
                dropped = 0 if drop == "first" or (drop == "if_binary" and len(categories) == 2) else None
            else:
                dropped = categories.index(drop[at])
            columns += [
                (f"{name}_{'nan' if each is None else each}", c.number(flags[place]))
                for place, each in enumerate(categories)
                if place != dropped
            ]
        return holding(frame, columns)
