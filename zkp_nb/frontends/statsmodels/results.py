"""The stand-in for a fitted model. Its estimates are columns of one `regress` operator."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import reduce
from statistics import NormalDist
from typing import Any, Final, get_args

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Unsupported
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, refusal

_MEANS: Final = {"logit": "sigmoid", "poisson": "exp"}
_USUAL_ALPHAS: Final = (0.1, 0.05, 0.01, 0.001)


@dataclass(frozen=True, eq=False)
class Design:
    """What a model is fitted to.

    Attributes:
        data: has the rows that the columns are over.
        labels: of the terms; None if the results are arrays.
        features_of: the terms for other data.
    """

    family: op.Family
    data: Table
    target: Col
    features: Sequence[Col]
    weight: Col | None
    labels: Sequence[object] | None
    features_of: Callable[[Any], Iterable[Col]]

    @property
    def operands(self) -> list[Col]:
        return [self.target, *self.features, *([self.weight] if self.weight else [])]

    @property
    def complete(self) -> Table:
        """The rows without a missing value."""
        present = [c.not_null(col) for col in self.operands if col.nullable]
        return self.data.kept(c.logic("and", present)) if present else self.data


class Results(Symbolic):
    """What `fit` returns."""

    def __init__(
        self, design: Design, covariance: op.Covariance, cluster: Col | None, *, use_t: bool
    ) -> None:
        self._design, self.use_t, count, fresh = design, use_t, len(design.features), CONTEXT.get().fresh
        if count > op.MAX_TERMS:
            raise Unsupported(
                f"A regression may have at most {op.MAX_TERMS} terms, with all levels of its factors."
            )
        outputs = (
            *(op.Estimate(name=fresh(quantity), quantity=quantity) for quantity in get_args(op.Quantity)),
            *(
                op.Estimate(name=fresh(f"coefficient_{term}"), quantity="coefficient", term=term)
                for term in range(count)
            ),
        )
        read = [col.expr for col in (*design.operands, cluster) if col]
        plan = op.Regress(
            input=deferred.build(design.data.rows.members, read)[0],
            family=design.family,
            target=design.target.expr,
            features=tuple(col.expr for col in design.features),
            weight=design.weight.expr if design.weight else None,
            covariance=covariance,
            cluster=cluster.expr if cluster else None,
            outputs=outputs,
        )
        self._columns = {(output.quantity, output.term): Column(name=output.name) for output in outputs}
        key, names = (self._columns["term", None],), tuple(output.name for output in outputs)
        self._terms = Rows(deferred.RowSet(deferred.Base(plan, names, key, count)), ascending(key))
        labels = design.labels and c.mapped(Col(key[0], "int", False), dict(enumerate(design.labels)))
        self._index = [Level(None, c.present(labels))] if isinstance(labels, Col) else None

    def _wrap(self, table: Table) -> Any:
        return table if self._index else as_array(table)

    def _col(self, quantity: op.Quantity) -> Col:
        return Col(self._columns[quantity, None], "float", False)

    def _estimates(self, quantity: op.Quantity) -> Any:
        return self._wrap(Series(self._terms, self._index, None, self._col(quantity)))

    def _robust_errors(self, covariance: op.Covariance) -> Any:
        return Results(self._design, covariance, None, use_t=False).bse

    params = property(lambda self: self._estimates("coefficient"))
    bse = property(lambda self: self._estimates("standard_error"))
    tvalues = property(lambda self: self._estimates("statistic"))
    pvalues = property(lambda self: self._estimates("t_p_value" if self.use_t else "normal_p_value"))
    HC0_se = property(lambda self: self._robust_errors("HC0"))
    HC1_se = property(lambda self: self._robust_errors("HC1"))
    HC2_se = property(lambda self: self._robust_errors("HC2"))
    HC3_se = property(lambda self: self._robust_errors("HC3"))

    def conf_int(self, alpha: float = 0.05) -> Any:
        constant = c.constant(alpha / 2 if self.use_t else -NormalDist().inv_cdf(alpha / 2))
        if alpha in _USUAL_ALPHAS:
            CONTEXT.get().disclosed.add(constant.expr)
        quantile = (
            c.computed("t_isf", "float", constant, self._col("degrees_of_freedom"))
            if self.use_t
            else constant
        )
        center, reach = self._col("coefficient"), arithmetic.multiply(quantile, self._col("standard_error"))
        limits = [arithmetic.subtract(center, reach), arithmetic.add(center, reach)]
        return self._wrap(DataFrame(self._terms, self._index, [0, 1], limits))

    def _prediction(self, features: Iterable[Col], which: str = "mean") -> Col:
        # Every row has the same coefficient, and a mean needs no comparison.
        coefficients = (
            self._terms.scalar("avg", column)
            for (_, term), column in self._columns.items()
            if term is not None
        )
        pairs = zip(features, coefficients, strict=True)
        linear = reduce(
            arithmetic.add, (arithmetic.multiply(col, Col(expr, "float", False)) for col, expr in pairs)
        )
        mean = _MEANS.get(self._design.family) if which == "mean" else None
        return arithmetic.real(mean, linear) if mean else linear

    def _per_row(self, col: Col) -> Any:
        data = self._design.complete
        return self._wrap(Series(data.rows, data.levels, None, col))

    def predict(self, exog: object = None, *, which: str = "mean") -> Any:
        if which not in ("mean", "linear"):
            raise Unsupported("`predict` is supported for the mean and the linear predictor.")
        if exog is None:
            return as_array(self._per_row(self._prediction(self._design.features, which)))
        if not isinstance(exog, Table):
            raise refusal(exog, "Predictions are supported only for the rows of a committed table.")
        predictions = Series(
            exog.rows, exog.levels, None, self._prediction(self._design.features_of(exog), which)
        )
        return as_array(predictions) if exog.by_position else predictions

    @property
    def fittedvalues(self) -> Any:
        return self._per_row(self._prediction(self._design.features, "linear"))

    @property
    def resid(self) -> Any:
        return self._per_row(
            arithmetic.subtract(self._design.target, self._prediction(self._design.features))
        )

    resid_response = resid

    @property
    def resid_pearson(self) -> Any:
        if self._design.family == "linear":
            return as_array(self.wresid * (self.df_resid / self.ssr) ** 0.5)
        # Dividing by the root of a small variance would lose most digits of the error bound.
        half, target = self.fittedvalues * 0.5, self._per_row(self._design.target)
        down, up = (exponent.each(arithmetic.UNARY["exp"]) for exponent in (-half, half))
        return target * down - ((1 - target) * up if self._design.family == "logit" else up)

    @property
    def wresid(self) -> Any:
        weight = self._design.weight
        return self.resid * self._per_row(arithmetic.real("sqrt", weight)) if weight else self.resid

    @property
    def nobs(self) -> Any:
        return Scalar(Col(self._design.complete.rows.scalar("count"), "float", False))

    @property
    def df_resid(self) -> Any:
        return self.nobs - Scalar(Col(self._terms.scalar("count"), "int", False))

    @property
    def ssr(self) -> Any:
        return (self.wresid * self.wresid).sum()

    @property
    def rsquared(self) -> Any:
        design, one = self._design, c.constant(1)
        if all(col.expr != one.expr for col in design.features):
            raise Unsupported(
                "`rsquared` is supported only with an intercept from a formula or `add_constant`."
            )
        target, weight = self._per_row(design.target), self._per_row(design.weight or one)
        deviation = target - (target * weight).sum() / weight.sum()
        return 1 - self.ssr / (deviation * deviation * weight).sum()

    @property
    def rsquared_adj(self) -> Any:
        return 1 - (1 - self.rsquared) * (self.nobs - 1) / self.df_resid
