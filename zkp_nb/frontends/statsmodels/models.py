"""The models of statsmodels before `fit`, and the options of `fit`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.regression.design import UNCORRECTED, Design, Inference
from zkp_nb.frontends.statsmodels.covariances import read_covariance
from zkp_nb.frontends.statsmodels.results import (
    DiscreteResults,
    GEEResults,
    IVResults,
    LinearResults,
    Results,
)
from zkp_nb.frontends.symbolic import Symbolic, ignore
from zkp_nb.util.reasons import Reason

_ITERATIONS: Final = 35
_TOLERANCE: Final = 1e-8
"""The defaults of statsmodels for Newton's method."""

_GEE_ITERATIONS: Final = 60
_GEE_TOLERANCE: Final = 1e-6


class Model(Symbolic):
    """`OLS`, `WLS`, `Logit` or `Poisson`. Without labels, its results are arrays."""

    def __init__(self, designs: Sequence[Design], *, has_labels: bool) -> None:
        self._designs, self._has_labels = tuple(designs), has_labels

    @property
    def _stands_for(self) -> str:
        family = self._designs[0].family
        return f"statsmodels.api:{'OLS' if family == 'linear' else family.title()}"

    def fit(
        self, *, cov_type: str = "nonrobust", cov_kwds: Mapping[str, object] | None = None, use_t: bool | None = None,
        method: str = "newton", maxiter: int = _ITERATIONS, tol: float = _TOLERANCE, **options: object,
    ) -> Results:  # fmt: skip
        ignore(options, "disp full_output start_params")
        if c.is_general() and (maxiter < _ITERATIONS or tol > _TOLERANCE):
            raise Unsupported("The fit may stop before the optimum.", todo="Leave out `maxiter` and `tol`.")
        if method not in ("newton", "pinv", "qr"):
            raise Unsupported(
                Reason("This `method` stops too far from the optimum for a proof.", "Use the default.")
            )
        design = self._designs[0]
        results = LinearResults if design.family == "linear" else DiscreteResults
        inference = read_covariance(design, cov_type, cov_kwds or {}, use_t=use_t)
        return results(self._designs, inference, has_labels=self._has_labels)


class GEEModel(Symbolic):
    """With independence as the working correlation, it is the ordinary fit with uncorrected clustered errors."""

    _stands_for = "statsmodels.api:GEE"

    def __init__(self, designs: Sequence[Design], groups: Col, *, has_labels: bool) -> None:
        self._designs, self._groups, self._has_labels = tuple(designs), groups, has_labels

    def fit(
        self, *, maxiter: int = _GEE_ITERATIONS, ctol: float = _GEE_TOLERANCE, cov_type: str = "robust"
    ) -> Results:
        if c.is_general() and (maxiter < _GEE_ITERATIONS or ctol > _GEE_TOLERANCE):
            raise Unsupported("The fit may stop before the optimum.", todo="Leave out `maxiter` and `ctol`.")
        if cov_type not in ("robust", "naive"):
            raise Unsupported("`cov_type` of `GEE` is supported for robust and naive.")
        inference = Inference("cluster", self._groups, UNCORRECTED) if cov_type == "robust" else Inference()
        return GEEResults(self._designs, inference, has_labels=self._has_labels)


class IVModel(Symbolic):
    """The sandbox's `IV2SLS`."""

    _stands_for = "statsmodels.sandbox.regression.gmm:IV2SLS"

    def __init__(self, design: Design, *, has_labels: bool) -> None:
        self._design, self._has_labels = design, has_labels

    def fit(self) -> Results:
        return IVResults([self._design], Inference(use_t=True), has_labels=self._has_labels)
