"""What all estimators share: their parameters, their real counterpart, and the format of their output."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from copy import copy
from typing import Any, ClassVar, Final, Self

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import matrix_of
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.table import Table, stored
from zkp_nb.frontends.pandas.values import labels_index
from zkp_nb.frontends.polars import api as polars
from zkp_nb.frontends.polars.table import Table as PolarsTable
from zkp_nb.frontends.sklearn.parameters import Parameters
from zkp_nb.frontends.symbolic import CONTEXT, NO_FITTING, Source, Symbolic, ignore, refusal
from zkp_nb.frontends.trees.table import ModelTable
from zkp_nb.util.reason_kinds import unsupported_name

_NOT_LEARNED: Final = "What the estimator learned is not known. Keep the fitted estimator in a variable."

_WHOLE: ContextVar[Estimator | None] = ContextVar("model", default=None)
"""The pipeline that is predicting, whose table holds what its steps learned."""


def features(value: Any) -> DataFrame:
    """A frame or an array of any library as a frame. The columns of an array are `x0`, `x1`, ..."""
    value = value.as_pandas() if isinstance(value, PolarsTable) else value
    if not isinstance(value, Table):
        raise refusal(value, "The values are in no committed table.")
    labels = [f"x{at}" for at in range(len(value.cols))] if value.by_position else value.columns
    found: DataFrame = value.as_type(DataFrame, columns=labels_index(labels))
    return found


def container_of(value: Any) -> Callable[[DataFrame], Any]:
    """The inverse of `features` for such values."""
    if isinstance(value, PolarsTable):
        return polars.converted
    return matrix_of if isinstance(value, Table) and value.by_position else DataFrame.but


def holding(frame: DataFrame, columns: Iterable[tuple[Any, Col]]) -> DataFrame:
    """Other columns over the same rows."""
    pairs = list(columns)
    return frame.but(
        columns=labels_index(name for name, _ in pairs), cols=[stored(col, name) for name, col in pairs]
    )


def why_not_fitted(reason: str) -> str:
    """The reason, except in a method, where no real estimator is fitted at all."""
    return NO_FITTING if CONTEXT.get().spreads else reason


class Estimator(Symbolic):
    """An estimator.

    Attributes:
        defaults: the parameters that matter, in the order of the positional ones.
        harmless: those that do not change what is proven. None for all, where it is read from the real estimator.
        training: the table that it was fitted on, if that is known.
        received: gives a frame in the container in which it gets its input, for code of the user's.
        target: what it was fitted to predict.
        trees: the table of a tree ensemble, once it is an input of the plan.
        locate: gives its real counterpart where no variable holds it, as inside a pipeline.
        wrapper: the parameter search or the like for which it predicts.
    """

    defaults: ClassVar[dict[str, Any]] = {}
    harmless: ClassVar[str | None] = "copy"

    def __init__(self, *args: Any, **params: Any) -> None:
        self.params = {**self.defaults, **dict(zip(self.defaults, args, strict=False))}
        self.set_params(**params)
        self.training: DataFrame | None = None
        self.locate: Callable[[], Any] = lambda: None
        self.received: Callable[[DataFrame], Any] = container_of(None)
        self.wrapper: Estimator | None = None
        self._output: str | None = None
        self.target: Any = None
        self.trees: tuple[ModelTable, Source] | None = None
        self._table: tuple[Parameters, Source] | None = None

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        reason = unsupported_name(name)
        raise Unsupported(why_not_fitted(reason) if self.harmless is None else reason)

    def cloned(self) -> Self:
        """An unfitted copy."""
        found = copy(self)
        found.training, found._table, found.trees = None, None, None
        return found

    def set_params(self, **params: Any) -> Self:
        if self.harmless is not None:
            ignore(params, " ".join([*self.defaults, self.harmless]))
        self.params = self.params | params
        return self

    def set_output(self, *, transform: str | None = None) -> Self:
        self._output = transform or self._output
        return self

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        # With weights or the like, the table alone does not tell what it learns.
        known = isinstance(X, Table | PolarsTable) and (not options or self.harmless is None)
        self.training, self.target, self._table = features(X) if known else None, y, None
        self.trees = None
        self.received = self.received if type(X) is DataFrame else container_of(X)
        return self

    def real(self) -> Any:
        """The real estimator, or None."""
        found = CONTEXT.get().real_of(self)
        return self.locate() if found is None else found

    def learned(self, name: str) -> Any:
        """An attribute of the real estimator. None of its methods is called."""
        attributes = getattr(self.real(), "__dict__", {})
        if name not in attributes:
            raise Unsupported(why_not_fitted(_NOT_LEARNED))
        return attributes[name]

    def table_name(self) -> str:
        """What the table of what it learned is committed as: its variable, or that of its pipeline or wrapper."""
        whole = self._whole()
        names = (CONTEXT.get().name_of(model.real()) for model in (whole, whole.wrapper) if model is not None)
        return next(filter(None, names), f"{type(whole.real()).__name__} parameters")

    def table(self) -> tuple[Parameters, Source]:
        """What the real estimator learned, as an input of the plan."""
        if self._table is None:
            parameters = Parameters(self.real())
            if parameters.frame.empty:
                raise Unsupported(why_not_fitted(_NOT_LEARNED))
            self._table = parameters, CONTEXT.get().add_source(parameters.frame, self.table_name())
            self.note_training(*self._table)
        return self._table

    def note_training(self, parameters: Parameters, source: Source) -> None:
        """Tells the translation how its new table follows from the training rows, if that can be proven."""

    @contextmanager
    def as_whole(self) -> Iterator[None]:
        """Meanwhile its steps read what they learned from its table, and not from their training rows."""
        token = _WHOLE.set(self._whole())
        try:
            yield
        finally:
            _WHOLE.reset(token)

    def _whole(self) -> Estimator:
        whole = _WHOLE.get()
        return self if whole is None else whole

    def stored(self) -> Mapping[str, list[Col]]:
        """Its attributes as scalars of the table of the pipeline that is predicting; empty outside of one."""
        if (whole := _WHOLE.get()) is None:
            return {}
        parameters, source = whole.table()
        return parameters.cells(self.real(), source)

    def committed(self, *names: str) -> list[Col]:
        """The numbers in some attributes of the real estimator, as scalars of that table or else of its own."""
        with self.as_whole():
            cells = self.stored()
        if not cells.keys() >= {*names}:
            raise Unsupported(why_not_fitted(_NOT_LEARNED))
        return [cell for name in names for cell in cells[name]]

    def leaves(self) -> list[Estimator]:
        """Itself, or the estimators that it consists of."""
        return [self]

    def width_conditions(self) -> list[Col]:
        """What must hold of the training rows for the output to have the columns that `transformed` gives."""
        return []

    def require_width(self, output: DataFrame) -> DataFrame:
        """Ties those conditions to every column, since a dropped column moves the others."""
        tests = [test for leaf in self.leaves() for test in leaf.width_conditions()] if c.is_general() else []
        return output.each(lambda col: c.require(c.logic("and", tests), col)) if tests else output

    def statistic(self, attribute: str, at: int) -> Col:
        """One value in an attribute of the real estimator, computed from the training rows."""
        raise Unsupported(f"What `{type(self).__name__}` learns cannot be proven.")

    def transformed(self, frame: DataFrame) -> DataFrame:
        """The output columns, under their feature names."""
        raise Unsupported(f"`{type(self).__name__}` is not supported as a transformer.")

    def fit_transformed(self, frame: DataFrame) -> DataFrame:
        """The same for the frame that it was just fitted on, as `fit_transform` gives it."""
        return self.transformed(frame)

    def formatted(self, frame: DataFrame) -> Any:
        """In the container that `set_output` or `set_config` chose."""
        if self.output == "pandas":
            return frame
        return polars.converted(frame) if self.output == "polars" else matrix_of(frame)

    @property
    def output(self) -> str | None:
        """The library of its output, if the code has chosen one."""
        return self._output or CONTEXT.get().transform_output

    def transform(self, X: Any) -> Any:
        return self.formatted(self.require_width(self.transformed(features(X))))

    def fit_transform(self, X: Any, y: Any = None, **options: Any) -> Any:
        fitted = self.fit(X, y, **options)
        if all(type(leaf).fit_transformed is Estimator.fit_transformed for leaf in fitted.leaves()):
            return fitted.transform(X)
        return fitted.formatted(fitted.fit_transformed(features(X)))

    def get_feature_names_out(self, input_features: Sequence[str] | None = None) -> Any:
        if self.training is None:
            raise Unsupported("The table that the estimator was fitted on is not known.")
        named = (
            self.training
            if input_features is None
            else self.training.but(columns=labels_index(input_features))
        )
        return np.array([*self.transformed(named).columns], object)


class Columnwise(Estimator):
    """A transformer that changes each column on its own."""

    def changed(self, at: int, col: Col) -> Col:
        """The output for the column at a place."""
        raise NotImplementedError

    def transformed(self, frame: DataFrame) -> DataFrame:
        cols = (c.guarded(self.changed, at, col) for at, col in enumerate(frame.cols))
        return holding(frame, zip(frame.columns, cols, strict=True))
