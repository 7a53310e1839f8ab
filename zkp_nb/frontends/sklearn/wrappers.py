"""Parameter searches and other estimators that leave their predictions to one inner estimator."""

from __future__ import annotations

from contextlib import suppress
from typing import Any, Final, Self

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.sklearn.base import Estimator, why_not_fitted
from zkp_nb.frontends.sklearn.fitted import unwrap
from zkp_nb.frontends.sklearn.models import Model, array_of, whole_output
from zkp_nb.frontends.symbolic import CONTEXT, Result

WRAPPERS: Final = (
    "FrozenEstimator", "GridSearchCV", "HalvingGridSearchCV", "HalvingRandomSearchCV", "RandomizedSearchCV",
)  # fmt: skip


class Wrapper(Model):
    """The inner estimator is read from the real wrapper, so how a search chose it is not proven."""

    _inner: Estimator | None = None

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        self._inner = None
        return super().fit(X, y, **options)

    @property
    def best_estimator_(self) -> Estimator:
        from zkp_nb.frontends.sklearn.api import of_real  # That module imports this one.

        if self._inner is None:
            real = self.real()
            if unwrap(real) is real:
                raise Unsupported(
                    why_not_fitted("The best estimator is not known. Keep the fitted search in a variable.")
                )
            CONTEXT.get().computed = True  # Its settings are read from the session.
            inner: Estimator = of_real(unwrap(real))
            if self.training is not None:
                with suppress(Unsupported):  # Predictions need only what it learned.
                    inner.fit(self.training, self.target)
            inner.wrapper, self._inner = self, inner
        return self._inner

    def _predicted(self, method: str, frame: DataFrame, count: int = 1) -> Any:
        if (output := whole_output(self, method, frame)) is not None:
            return output
        try:
            return getattr(self.best_estimator_, method)(frame)
        except Unsupported as error:
            return array_of(frame, [c.opaque(error.what, "float")] * count)

    def leaves(self) -> list[Estimator]:
        return [self] if self.real() is None else self.best_estimator_.leaves()

    def as_result(self) -> Result:
        return self.best_estimator_.as_result()
