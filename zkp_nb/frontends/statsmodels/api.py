"""Stands for `statsmodels.api` and `statsmodels.formula.api`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import Covariance, Family
from zkp_nb.frontends.numpy.arrays import matrix
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.python.libraries import Library
from zkp_nb.frontends.signatures.binding import Binding
from zkp_nb.frontends.statsmodels.formulas import Formula
from zkp_nb.frontends.statsmodels.results import Design, Results
from zkp_nb.frontends.symbolic import Symbolic, ignore, refusal

__all__ = [
    "OLS", "WLS", "Logit", "Poisson", "add_constant", "api", "formula", "logit", "ols", "poisson", "tools", "wls",
]  # fmt: skip

api = formula = tools = Library("statsmodels")

_COVARIANCES: Final[dict[str, Covariance]] = {
    "nonrobust": "classical", "hc0": "HC0", "hc1": "HC1", "hc2": "HC2", "hc3": "HC3", "cluster": "cluster",
}  # fmt: skip

_ITERATIONS: Final = 35
_TOLERANCE: Final = 1e-8
"""The defaults of statsmodels for Newton's method."""


class Model(Symbolic):
    """A model before `fit`."""

    def __init__(self, design: Design) -> None:
        self._design = design

    @property
    def _stands_for(self) -> str:
        return f"statsmodels.api:{'OLS' if self._design.family == 'linear' else self._design.family.title()}"

    def fit(
        self, *, cov_type: str = "nonrobust", cov_kwds: Mapping[str, object] | None = None, use_t: bool | None = None,
        method: str = "newton", maxiter: int = _ITERATIONS, tol: float = _TOLERANCE, **options: object,
    ) -> Results:  # fmt: skip
        ignore(options, "disp full_output start_params")
        if c.is_general() and (maxiter < _ITERATIONS or tol > _TOLERANCE):
            raise Unsupported("The fit may stop before the optimum.", todo="Leave out `maxiter` and `tol`.")
        ignore(cov_kwds := cov_kwds or {}, "groups")
        if method not in ("newton", "pinv", "qr"):
            raise Unsupported("This `method` stops too far from the optimum for a proof. Use the default.")
        if (covariance := _COVARIANCES.get(cov_type.lower())) is None:
            raise Unsupported("`cov_type` is supported for nonrobust, HC0 to HC3 and cluster.")
        design, is_linear = self._design, self._design.family == "linear"
        if not is_linear and covariance.startswith("HC"):
            covariance = "HC0"  # statsmodels applies none of the corrections to these models.
        cluster = _column(design.data, cov_kwds["groups"]) if covariance == "cluster" else None
        if cluster:  # statsmodels needs exactly one key for each row that it keeps.
            is_kept = c.logic("and", map(c.not_null, design.operands))
            cluster = c.require(c.computed("=", "bool", is_kept, c.not_null(cluster)), cluster)
        use_t = is_linear and covariance == "classical" if use_t is None else use_t
        return Results(design, covariance, cluster, use_t=use_t)


class ModelClass:
    """Stands for a class such as `OLS`."""

    def __init__(self, name: str, family: Family) -> None:
        self._family, self._is_weighted, self.__name__ = family, name == "WLS", name
        self._make = Binding(self._from_arrays, "statsmodels.api:", name).as_function()
        self.from_formula = Binding(
            self._from_formula, f"statsmodels.api:{name}", "from_formula"
        ).as_function()

    def __call__(self, *args: object, **options: object) -> object:
        return self._make(*args, **options)

    def _from_arrays(
        self, endog: object, exog: object, *, weights: object = None, missing: str = "none", **options: object
    ) -> Model:
        data, has_labels = _table(exog), not (_table(exog).by_position and _table(endog).by_position)
        features = _numbers(data)
        labels = _default_labels(features) if data.by_position else [*data.columns]
        target, weight = c.number(_column(data, endog)), self._weight(data, weights)
        return _model(
            Design(self._family, data, target, features, weight, labels if has_labels else None, _numbers),
            missing,
            options,
        )

    def _from_formula(
        self,
        formula: str,
        data: object,
        subset: object = None,
        *,
        weights: object = None,
        missing: str = "drop",
        **options: object,
    ) -> Model:
        if not isinstance(formula, str):
            raise refusal(formula, "A formula must be a string.")
        if not isinstance(data, DataFrame):
            raise refusal(data, "The data of a formula must be a committed pandas frame.")
        frame = data if subset is None else data.loc[subset]
        terms, weight = Formula(formula, frame), self._weight(frame, weights)
        return _model(
            Design(
                self._family,
                frame,
                terms.target,
                [*terms.features(frame)],
                weight,
                terms.labels,
                terms.features,
            ),
            missing,
            options,
        )

    def _weight(self, data: Table, weights: object) -> Col | None:
        return c.number(_column(data, weights)) if self._is_weighted and weights is not None else None


OLS, WLS = ModelClass("OLS", "linear"), ModelClass("WLS", "linear")
Logit, Poisson = ModelClass("Logit", "logit"), ModelClass("Poisson", "poisson")
ols, wls, logit, poisson = (model._from_formula for model in (OLS, WLS, Logit, Poisson))


def add_constant(data: object, prepend: bool = True, has_constant: str = "skip") -> Any:
    """The columns with one of ones."""
    table, one = _table(data), c.constant(1.0)
    if has_constant == "skip" and any(col.expr == one.expr for col in table.cols):
        return table
    pairs = [
        (0 if label is None else label, col) for label, col in zip(table.columns, table.cols, strict=True)
    ]
    pairs.insert(0 if prepend else len(pairs), ("const", one))
    labels, cols = zip(*pairs, strict=True)
    return (
        matrix(table.rows, cols) if table.by_position else DataFrame(table.rows, table.levels, labels, cols)
    )


def _model(design: Design, missing: str, options: Mapping[str, object]) -> Model:
    """A plan drops the rows with a missing value. Unless statsmodels does too, there may be none."""
    ignore(
        options,
        "check_rank" if c.is_general() and options.get("hasconst") is False else "check_rank hasconst",
    )
    if missing != "drop":
        is_complete = c.logic("and", map(c.not_null, design.operands))
        design = replace(design, target=c.require(is_complete, design.target))
    return Model(design)


def _table(values: object) -> Table:
    if not isinstance(values, Table):
        raise refusal(values, "A regression is supported only for columns of committed tables.")
    return values


def _column(data: Table, values: object) -> Col:
    if len(_table(values).cols) != 1:
        raise Unsupported("A regression is supported for one target, one weight and one cluster key.")
    return data.column_from(values)


def _numbers(data: Table) -> list[Col]:
    return [*map(c.number, data.cols)]


def _default_labels(features: list[Col]) -> list[str]:
    numbers = iter(range(1, len(features) + 1))
    return ["const" if col.expr == c.constant(1).expr else f"x{next(numbers)}" for col in features]
