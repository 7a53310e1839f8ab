"""The stand-ins for fitted models. Their statistics are queries over the columns of a `regress` operator."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import reduce

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.regression.design import Design, Inference, column_of, require_positive, table_of
from zkp_nb.frontends.regression.estimates import Estimates
from zkp_nb.frontends.regression.fit import Value, log
from zkp_nb.frontends.statsmodels.contrasts import Contrasts, read_contrasts
from zkp_nb.frontends.statsmodels.covariances import read_covariance
from zkp_nb.frontends.statsmodels.predictions import DiscretePrediction, LinearPrediction, mean_of
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.util.reasons import Reason


def total_offset(data: Table, family: op.Family, offset: object, exposure: object) -> Col | None:
    """The offset plus the logarithm of the exposure."""
    parts = [] if offset is None else [c.number(column_of(data, offset))]
    if exposure is not None:
        if family != "poisson":
            raise Unsupported("Only a Poisson model has an `exposure`.")
        parts.append(arithmetic.UNARY["log"](require_positive(column_of(data, exposure))))
    return reduce(arithmetic.add, parts) if parts else None


def _as_float(count: Value) -> Value:
    return count.each(replace, kind="float", is_python=False)


class Results(Symbolic):
    """What all results of `fit` have."""

    def __init__(self, designs: Sequence[Design], inference: Inference, *, has_labels: bool) -> None:
        self._designs, self._estimates = tuple(designs), Estimates(designs, inference)
        self._fit, self._has_labels = self._estimates.fits[0], has_labels

    def __setattr__(self, name: str, value: object) -> None:
        if not name.startswith("_"):
            # statsmodels caches its results, so the effect depends on what was read before.
            raise Unsupported(f"Changing `{name}` of a fit is not supported.", todo="Pass it to `fit`.")
        super().__setattr__(name, value)

    def _wrap(self, table: Table) -> Value:
        return table if self._has_labels else as_array(table)

    use_t = property(lambda self: self._fit.inference.use_t)
    params = property(lambda self: self._wrap(self._estimates.series("coefficient")))
    bse = property(lambda self: self._wrap(self._estimates.series("standard_error")))
    tvalues = property(lambda self: self._wrap(self._estimates.series("statistic")))
    pvalues = property(lambda self: self._wrap(self._estimates.p_values()))

    def conf_int(self, alpha: float = 0.05) -> Value:
        return self._wrap(self._estimates.intervals(alpha, [0, 1]))

    def cov_params(self) -> Value:
        return self._wrap(self._estimates.covariances())

    def t_test(self, r_matrix: object) -> Contrasts:
        return read_contrasts(self._estimates, r_matrix)

    @property
    def nobs(self) -> Value:
        return self._fit.observations

    @property
    def df_resid(self) -> Value:
        return _as_float(self._fit.residual_freedom)

    @property
    def df_model(self) -> Value:
        self._fit.require_intercept()
        return _as_float(self._fit.rank - 1)

    def _per_row(self, col: Col) -> Value:
        return self._wrap(self._estimates.row_fit.series(col))

    def predict(
        self, exog: object = None, *, which: str = "mean", offset: object = None, exposure: object = None
    ) -> Value:
        if which not in ("mean", "linear"):
            raise Unsupported("`predict` is supported for the mean and the linear predictor.")
        fit = self._estimates.row_fit
        if exog is not None:
            data = table_of(exog)
            linear, shift = fit.predictor(data), total_offset(data, fit.design.family, offset, exposure)
        elif offset is exposure is None:
            data, linear, shift = fit.design.complete, fit.predictor(), fit.design.offset
        else:
            raise Unsupported("Another offset or exposure is supported only together with `exog`.")
        linear = arithmetic.add(linear, shift) if shift else linear
        values = Series(
            data.rows, data.levels, None, mean_of(fit.design.family, linear) if which == "mean" else linear
        )
        return as_array(values) if exog is None or data.by_position else values

    @property
    def _target(self) -> Value:
        return self._per_row(self._estimates.row_fit.design.target)

    @property
    def fittedvalues(self) -> Value:
        return self._per_row(self.predict().col)

    @property
    def resid(self) -> Value:
        return self._target - self.predict()


class GEEResults(Results):
    """Of `GEE`."""

    _stands_for = "statsmodels.genmod.generalized_estimating_equations:GEEResults"

    resid_response = Results.resid
    df_resid = property(lambda self: self._fit.residual_freedom)
    df_model = property(lambda self: self._fit.rank - 1)


class _LeastSquaresResults(Results):
    _stands_for = "statsmodels.regression.linear_model:RegressionResults"

    nobs = property(lambda self: _as_float(self._fit.observations))
    ssr = property(lambda self: self._fit.residual_squares)
    mse_resid = scale = property(lambda self: self.ssr / self.df_resid)
    centered_tss = property(lambda self: self._fit.sum_of_squares(self._fit.design.target, centered=True))
    uncentered_tss = property(lambda self: self._fit.sum_of_squares(self._fit.design.target))

    @property
    def _tss(self) -> Value:
        self._fit.require_intercept()
        return self.centered_tss

    ess = property(lambda self: self._tss - self.ssr)
    mse_model = property(lambda self: self.ess / self.df_model)
    mse_total = property(lambda self: self._tss / (self.nobs - 1))
    rsquared = property(lambda self: 1 - self.ssr / self._tss)
    rsquared_adj = property(lambda self: 1 - (1 - self.rsquared) * (self.nobs - 1) / self.df_resid)


class IVResults(_LeastSquaresResults):
    """Of `IV2SLS`."""

    df_resid = property(lambda self: self._fit.residual_freedom)


class LinearResults(_LeastSquaresResults):
    """Of `OLS` and `WLS`."""

    def _robust_errors(self, covariance: op.Covariance) -> Value:
        return LinearResults(self._designs, Inference(covariance), has_labels=self._has_labels).bse

    HC0_se = property(lambda self: self._robust_errors("HC0"))
    HC1_se = property(lambda self: self._robust_errors("HC1"))
    HC2_se = property(lambda self: self._robust_errors("HC2"))
    HC3_se = property(lambda self: self._robust_errors("HC3"))

    def get_robustcov_results(
        self, cov_type: str = "HC1", use_t: bool | None = None, **options: object
    ) -> Results:
        inference = read_covariance(
            self._designs[0], cov_type, options, use_t=self.use_t if use_t is None else use_t
        )
        return LinearResults(self._designs, inference, has_labels=False)

    def get_prediction(self, exog: object = None) -> LinearPrediction:
        return LinearPrediction(self._estimates.full_fit, exog)

    @property
    def wresid(self) -> Value:
        weight = self._fit.design.weight
        return self.resid * self._per_row(arithmetic.real("sqrt", weight)) if weight else self.resid

    @property
    def resid_pearson(self) -> Value:
        return as_array(self.wresid * (self.df_resid / self.ssr) ** 0.5)

    @property
    def fvalue(self) -> Value:
        if self._fit.inference.covariance != "classical":
            raise Unsupported("`fvalue` is supported only with `cov_type='nonrobust'`.")
        return self.mse_model / self.mse_resid

    llf = property(lambda self: self._fit.normal_likelihood)
    aic = property(lambda self: 2 * (self._fit.rank - self.llf))
    bic = property(lambda self: log(self.nobs) * self._fit.rank - 2 * self.llf)


class DiscreteResults(Results):
    """Of `Logit` and `Poisson`."""

    _stands_for = "statsmodels.discrete.discrete_model:DiscreteResults"

    df_model = property(lambda self: _as_float(self._fit.rank - 1))

    @property
    def resid_response(self) -> Value:
        return self.resid if self._fit.design.family == "logit" else as_array(self.resid)

    def get_prediction(self, exog: object = None) -> DiscretePrediction:
        if self._fit.design.offset:
            raise Unsupported(
                Reason("`get_prediction` is not supported with an offset or an exposure.", "Use `predict`.")
            )
        return DiscretePrediction(self._fit, exog)

    @property
    def fittedvalues(self) -> Value:
        """statsmodels leaves out the offset."""
        return self._per_row(self._fit.predictor())

    @property
    def resid_pearson(self) -> Value:
        # Dividing by the root of a small variance would lose most digits of the error bound.
        half, target = self.predict(which="linear") * 0.5, self._target
        down, up = (exponent.each(arithmetic.UNARY["exp"]) for exponent in (-half, half))
        is_logit = self._fit.design.family == "logit"
        return target * down - (1 - target) * up if is_logit else as_array(target * down - up)

    @property
    def _outcomes(self) -> Value:
        if self._fit.design.family != "logit":
            raise Unsupported("The likelihood of a Poisson model is not supported.")
        return self._target.each(lambda col: c.require(arithmetic.is_in(col, [0, 1]), col))

    @property
    def llf(self) -> Value:
        predictor = self.predict(which="linear")
        margins = predictor.where(self._outcomes == 1, -predictor)
        # The logarithm of a small probability would lose the digits of its error bound.
        likelier = abs(margins).each(lambda col: mean_of("logit", col))
        return (log(likelier) + (margins - abs(margins)) * 0.5).sum()

    @property
    def llnull(self) -> Value:
        if self._fit.design.offset:
            raise Unsupported("The null model is not supported with an offset.")
        hits, count = self._outcomes.sum(), self.nobs
        return hits * log(hits) + (count - hits) * log(count - hits) - count * log(count)

    aic, bic = LinearResults.aic, LinearResults.bic
    llr = property(lambda self: 2 * (self.llf - self.llnull))
    llr_pvalue = property(lambda self: Scalar(c.computed("chi2_sf", "float", self.llr, self.df_model)))
    prsquared = property(lambda self: 1 - self.llf / self.llnull)
