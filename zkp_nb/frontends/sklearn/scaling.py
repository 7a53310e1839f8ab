"""Transformers of numbers: scalers, imputers, and functions that learn nothing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from functools import reduce
from itertools import combinations, combinations_with_replacement
from typing import Any, ClassVar, TypeAlias

import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.frontends.numpy.arrays import matrix_of
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.reductions import across, reduced
from zkp_nb.frontends.sklearn.base import Columnwise, Estimator, container_of, features, holding
from zkp_nb.frontends.symbolic import CONTEXT

Statistic: TypeAlias = Callable[..., Col]
"""Takes the name of a reduction and its arguments."""


def _nonzero(scale: Col) -> Col:
    """scikit-learn does not scale a constant column."""
    return c.case([(a.compare("=", scale := c.once(scale), constant(0)), constant(1))], scale)


class _Scaler(Columnwise):
    """`(x - centre) / scale`.

    Attributes:
        attributes: those of the real scaler that hold the two, for one whose training table is not known.
    """

    attributes: ClassVar[tuple[str, str]]

    def fitted(self, of: Statistic) -> tuple[Col, Col]:
        """The centre and the scale of a training column."""
        raise NotImplementedError

    def uses(self) -> tuple[bool, bool]:
        """Whether it centres, and whether it scales."""
        return True, True

    def _parameters(self, at: int) -> tuple[Col | None, Col | None]:
        if self.training is None or self.stored():
            used = [name for name, is_used in zip(self.attributes, self.uses(), strict=True) if is_used]
            found = {name: self.committed(name)[at] for name in used}
            centre, scale = map(found.get, self.attributes)
            return centre, scale
        centre, scale = (self.statistic(name, at) for name in self.attributes)
        return centre if self.uses()[0] else None, scale if self.uses()[1] else None

    def statistic(self, attribute: str, at: int) -> Col:
        assert self.training is not None
        over, col = self.training.over(), c.number(self.training.cols[at])
        both = self.fitted(lambda name, *args, **options: reduced(name, over, col, *args, **options))
        return both[self.attributes.index(attribute)]

    def changed(self, at: int, col: Col) -> Col:
        centre, scale = self._parameters(at)
        col = c.number(col) if centre is None else a.subtract(col, centre)
        return col if scale is None else a.divide(col, scale)

    def restored(self, at: int, col: Col) -> Col:
        """The inverse of `changed`."""
        centre, scale = self._parameters(at)
        col = col if scale is None else a.multiply(col, scale)
        return col if centre is None else a.add(col, centre)

    def inverse_transform(self, X: Any) -> Any:
        frame = features(X)
        cols = (c.guarded(self.restored, at, col) for at, col in enumerate(frame.cols))
        return holding(frame, zip(frame.columns, cols, strict=True)).to_numpy()


class StandardScaler(_Scaler):
    defaults: ClassVar = {"with_mean": True, "with_std": True}
    attributes = "mean_", "scale_"

    def uses(self) -> tuple[bool, bool]:
        return self.params["with_mean"], self.params["with_std"]

    def fitted(self, of: Statistic) -> tuple[Col, Col]:
        return of("mean"), a.real("sqrt", _nonzero(of("var", ddof=0)))


class RobustScaler(_Scaler):
    defaults: ClassVar = {"with_centering": True, "with_scaling": True, "quantile_range": (25, 75)}
    attributes = "center_", "scale_"

    def uses(self) -> tuple[bool, bool]:
        return self.params["with_centering"], self.params["with_scaling"]

    def fitted(self, of: Statistic) -> tuple[Col, Col]:
        low, high = (of("quantile", each / 100) for each in self.params["quantile_range"])
        return of("median"), _nonzero(a.subtract(high, low))


class MaxAbsScaler(_Scaler):
    attributes = "", "scale_"

    def uses(self) -> tuple[bool, bool]:
        return False, True

    def fitted(self, of: Statistic) -> tuple[Col, Col]:
        return constant(0), _nonzero(a.extreme("greatest", of("max"), a.negative(of("min")), skip=True))


class MinMaxScaler(_Scaler):
    defaults: ClassVar = {"feature_range": (0, 1), "clip": False}
    attributes = "data_min_", "data_range_"

    def fitted(self, of: Statistic) -> tuple[Col, Col]:
        return of("min"), _nonzero(a.subtract(of("max"), of("min")))

    def changed(self, at: int, col: Col) -> Col:
        (low, high), col = self.params["feature_range"], super().changed(at, col)
        col = col if (low, high) == (0, 1) else a.add(a.multiply(col, constant(high - low)), constant(low))
        return a.clipped(col, constant(low), constant(high)) if self.params["clip"] else col

    def restored(self, at: int, col: Col) -> Col:
        low, high = self.params["feature_range"]
        unit = (
            col if (low, high) == (0, 1) else a.divide(a.subtract(col, constant(low)), constant(high - low))
        )
        return super().restored(at, unit)


class SimpleImputer(Columnwise):
    harmless = "copy keep_empty_features"
    defaults: ClassVar = {
        "missing_values": None,
        "strategy": "mean",
        "fill_value": None,
        "add_indicator": False,
    }

    def _with_nulls(self, col: Col) -> Col:
        missing = self.params["missing_values"]
        return col if pd.isna(missing) else c.mapped(c.require_present(col), {missing: None}, col)

    def width_conditions(self) -> list[Col]:
        if self.training is None or self.params.get("keep_empty_features") or self.stored():
            return []
        over = self.training.over()
        cols = map(self._with_nulls, self.training.cols)
        return [a.compare(">", reduced("count", over, col), constant(0)) for col in cols if col.nullable]

    def _fill(self, at: int, col: Col) -> Col:
        stored = self.stored()
        return stored["statistics_"][at] if stored else self._learned_fill(at, col)

    def statistic(self, attribute: str, at: int) -> Col:
        assert self.training is not None
        return self._learned_fill(at, self.training.cols[at])

    def _learned_fill(self, at: int, col: Col) -> Col:
        strategy, value = self.params["strategy"], self.params["fill_value"]
        if strategy == "constant":
            return constant(value if value is not None else 0 if col.kind in c.NUMERIC else "missing_value")
        if self.training is None:
            CONTEXT.get().computed = True
            return constant(self.learned("statistics_")[at])
        known = self._with_nulls(self.training.cols[at])
        if strategy != "most_frequent":
            return reduced({"mean": "mean", "median": "median"}[strategy], self.training.over(), known)
        groups = self.training.rows.group([known.expr])
        order = (
            SortKey(expr=groups.measure("count", known.expr), descending=True),
            SortKey(expr=groups.key[0]),
        )
        return known.moved(groups.scalar("first", groups.key[0], order=order))

    def changed(self, at: int, col: Col) -> Col:
        col = self._with_nulls(col)
        # scikit-learn drops a column that has no value to learn from.
        return c.present(c.filled(col, c.require_present(self._fill(at, col)))) if col.nullable else col

    def transformed(self, frame: DataFrame) -> DataFrame:
        found = super().transformed(frame)
        if not self.params["add_indicator"]:
            return found
        flags = (
            (f"missingindicator_{frame.columns[at]}", c.number(c.is_null(self._with_nulls(frame.cols[at]))))
            for at in self.learned("indicator_").features_
        )
        return holding(frame, [*zip(found.columns, found.cols, strict=True), *flags])


class Binarizer(Columnwise):
    defaults: ClassVar = {"threshold": 0}

    def changed(self, at: int, col: Col) -> Col:
        return c.number(
            a.compare(">", c.require_present(col, ValueError), constant(self.params["threshold"]))
        )


class Normalizer(Estimator):
    defaults: ClassVar = {"norm": "l2"}

    def transformed(self, frame: DataFrame) -> DataFrame:
        norm, frame = self.params["norm"], frame.each(c.require_present, ValueError)
        sizes = [a.UNARY["square" if norm == "l2" else "abs"](each) for each in frame.cols]
        total = _nonzero(across("max" if norm == "max" else "sum", (), sizes))
        return frame.each(a.divide, c.once(a.real("sqrt", total) if norm == "l2" else total))


class PolynomialFeatures(Estimator):
    defaults: ClassVar = {"degree": 2, "interaction_only": False, "include_bias": True}
    harmless = "order"

    def transformed(self, frame: DataFrame) -> DataFrame:
        degree, frame = self.params["degree"], frame.each(c.require_present, ValueError)
        low, high = (1, degree) if isinstance(degree, int) else (max(degree[0], 1), degree[1])
        choose: Any = combinations if self.params["interaction_only"] else combinations_with_replacement
        columns = [("1", constant(1))] * bool(self.params["include_bias"])
        for places in (
            each for size in range(low, high + 1) for each in choose(range(len(frame.cols)), size)
        ):
            powers = (
                f"{frame.columns[at]}^{power}".removesuffix("^1") for at, power in Counter(places).items()
            )
            columns.append(
                (" ".join(powers), reduce(a.multiply, (c.number(frame.cols[at]) for at in places)))
            )
        return holding(frame, columns)


class FunctionTransformer(Estimator):
    defaults: ClassVar = {"func": None, "inverse_func": None, "kw_args": None}
    harmless = "accept_sparse check_inverse feature_names_out inv_kw_args validate"

    _returned: Callable[[DataFrame], Any] | None = None

    def applied(self, given: Any) -> Any:
        """What the user's code returns."""
        function = self.params["func"]
        return given if function is None else function(given, **self.params["kw_args"] or {})

    def transformed(self, frame: DataFrame) -> DataFrame:
        result = self.applied(self.received(frame))
        found, self._returned = features(result), container_of(result)
        keeps_names = self._returned is matrix_of and len(found.cols) == len(frame.cols)
        return found.but(columns=frame.columns) if keeps_names else found

    def formatted(self, frame: DataFrame) -> Any:
        return (self._returned or self.received)(frame) if self.output is None else super().formatted(frame)

    def transform(self, X: Any) -> Any:
        self.received = container_of(X)
        return super().transform(X)


class PCA(Estimator):
    """The components are not proven to be those of the training table."""

    defaults: ClassVar = {"n_components": None, "whiten": False}
    harmless = None

    def transformed(self, frame: DataFrame) -> DataFrame:
        if self.params["whiten"]:
            raise Unsupported("`PCA` is not supported with `whiten`.")
        width, cells = len(frame.cols), self.committed("mean_", "components_")
        centred = [c.once(a.subtract(col, mean)) for col, mean in zip(frame.cols, cells, strict=False)]
        sums = (reduce(a.add, map(a.multiply, centred, cells[at:])) for at in range(width, len(cells), width))
        return holding(frame, ((f"pca{at}", col) for at, col in enumerate(sums)))
