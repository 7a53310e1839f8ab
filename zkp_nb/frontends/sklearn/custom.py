"""Transformers whose classes the user wrote. Their methods are interpreted, so what `fit` learns is an expression."""

from __future__ import annotations

from contextlib import suppress
from typing import Any, Final, Self

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.python.scopes import Class, Instance
from zkp_nb.frontends.sklearn.scaling import FunctionTransformer
from zkp_nb.frontends.symbolic import Symbolic


def _fit_transform(self: Instance, X: Any, y: Any = None, **options: Any) -> Any:
    self.fit(*([X] if y is None else [X, y]), **options)
    return self.transform(X)


def _set_params(self: Instance, **params: Any) -> Instance:
    vars(self).update(params)
    return self


BASES: Final = {
    "BaseEstimator": Class({"set_params": _set_params}),
    "TransformerMixin": Class({"fit_transform": _fit_transform}),
}


class Custom(FunctionTransformer):
    """Such an object as a step of a pipeline."""

    def __init__(self, instance: Instance) -> None:
        super().__init__()
        self.instance = instance

    @classmethod
    def of(cls, instance: Instance) -> Custom:
        """The same step for each use of an object."""
        found: Custom = vars(instance).setdefault("<step>", cls(instance))
        return found

    def __getattr__(self, name: str) -> Any:
        return Symbolic.__getattr__(self, name) if name.startswith("_") else getattr(self.instance, name)

    def cloned(self) -> Self:
        return type(self)(self.instance.copied())

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        super().fit(X)
        # If this fails, only the columns that read what it would have learned are not proven.
        with suppress(Unsupported):
            self.instance.fit(self.received(X) if type(X) is DataFrame else X, y, **options)
        return self

    def applied(self, given: Any) -> Any:
        return self.instance.transform(given)
