"""Pipeline and ColumnTransformer."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from functools import partial, reduce
from typing import Any, ClassVar, Self

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.python.scopes import Instance
from zkp_nb.frontends.sklearn.base import Estimator, features, holding
from zkp_nb.frontends.sklearn.custom import Custom
from zkp_nb.frontends.sklearn.models import Regressor, default_score, whole_output
from zkp_nb.frontends.sklearn.parameters import Parameters
from zkp_nb.frontends.sklearn.scaling import FunctionTransformer
from zkp_nb.frontends.sklearn.training import note_objective
from zkp_nb.frontends.symbolic import Result, Source, Unknown, ignore, refusal


def _estimator(step: Any) -> Estimator:
    if step is None or isinstance(step, str):
        return FunctionTransformer()
    if isinstance(step, Instance):
        return Custom.of(step)
    if not isinstance(step, Estimator):
        raise refusal(step, "This transformer is not supported.")
    return step


def _attempted(step: Estimator, frame: Any) -> Any:
    """Later steps may still be followed by what they learned."""
    try:
        return step.fit_transformed(features(frame))
    except Unsupported as error:
        return Unknown(error.what)


class Pipeline(Estimator):
    defaults: ClassVar = {"steps": ()}
    harmless = "memory verbose"

    def steps_of(self) -> list[Estimator]:
        """Its steps, which can find their real counterparts."""
        steps = [_estimator(step) for _, step in self.params["steps"]]
        for at, step in enumerate(steps):
            step.locate = partial(self._real_step, at)
            step.received = steps[at - 1].formatted if at else self.received
        return steps

    def _real_step(self, at: int) -> Any:
        return None if self.real() is None else self.learned("steps")[at][1]

    def cloned(self) -> Self:
        return (
            super()
            .cloned()
            .set_params(steps=[(name, _estimator(it).cloned()) for name, it in self.params["steps"]])
        )

    @property
    def named_steps(self) -> dict[str, Estimator]:
        return dict(zip((name for name, _ in self.params["steps"]), self.steps_of(), strict=True))

    def __getitem__(self, key: Any) -> Any:
        if not isinstance(key, slice):
            return self.named_steps[key] if isinstance(key, str) else self.steps_of()[key]
        part = Pipeline([*self.named_steps.items()][key])
        part._real_step = lambda at: self._real_step(range(len(self.params["steps"]))[key][at])  # type: ignore[method-assign]
        part.training = self.training
        return part

    def set_output(self, *, transform: str | None = None) -> Self:
        for step in self.steps_of():
            step.set_output(transform=transform)
        return self

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        super().fit(X)
        *transformers, last = self.steps_of()
        ignore(options, " ".join(each for each in options if self._is_for_the_model(each)))
        last.fit(reduce(lambda frame, step: _attempted(step.fit(frame, y), frame), transformers, X), y)
        return self

    def _is_for_the_model(self, option: str) -> bool:
        """Whether an option goes to a last step of which all is read from the real estimator."""
        name, last = self.params["steps"][-1]
        return option.startswith(f"{name}__") and _estimator(last).harmless is None

    def set_params(self, **params: Any) -> Self:
        for name in [each for each in params if "__" in each]:
            step, _, own = name.partition("__")
            self.named_steps[step].set_params(**{own: params.pop(name)})
        return super().set_params(**params)

    def _prepared(self, frame: DataFrame) -> DataFrame:
        return reduce(lambda found, step: step.transformed(found), self.steps_of()[:-1], frame)

    def transformed(self, frame: DataFrame) -> DataFrame:
        return self.steps_of()[-1].transformed(self._prepared(frame))

    def fit_transformed(self, frame: DataFrame) -> DataFrame:
        return reduce(lambda prepared, step: step.fit_transformed(prepared), self.steps_of(), frame)

    def formatted(self, frame: DataFrame) -> Any:
        return self.steps_of()[-1].formatted(frame)

    def __getattr__(self, name: str) -> Any:
        if name not in ("predict", "predict_proba", "decision_function", "score"):
            return super().__getattr__(name)
        return partial(self._of_last_step, name)

    def _of_last_step(self, method: str, X: Any, *args: Any) -> Any:
        last, frame = self.steps_of()[-1], features(X)
        # A linear model is one table, with its coefficients and with what its steps learned.
        is_linear = any(isinstance(leaf, Regressor) for leaf in last.leaves())
        if not is_linear:
            found = whole_output(self, "predict" if method == "score" else method, frame)
            if found is not None:
                return default_score(args[0], found) if method == "score" else found
        with self.as_whole() if is_linear else nullcontext():
            return getattr(last, method)(self._prepared(frame), *args)

    def leaves(self) -> list[Estimator]:
        return [leaf for step in self.steps_of() for leaf in step.leaves()]

    def note_training(self, parameters: Parameters, source: Source) -> None:
        *steps, last = self.leaves()
        if isinstance(last, Regressor):
            note_objective(last, steps, parameters, source)

    def as_result(self) -> Result:
        with self.as_whole():
            return self.steps_of()[-1].as_result()


class ColumnTransformer(Estimator):
    defaults: ClassVar = {"transformers": (), "remainder": "drop", "verbose_feature_names_out": True}
    harmless = "force_int_remainder_cols n_jobs sparse_threshold verbose"
    parts: Sequence[tuple[str, Estimator, Any]] = ()
    """The fitted transformers, each with its name and columns."""

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        super().fit(X, **options)
        if self.training is None:
            self.parts = ()
            return self
        frame = self.training
        listed = [
            (name, step, _places(frame, columns)) for name, step, columns in self.params["transformers"]
        ]
        used = {at for _, _, places in listed for at in places}
        listed.append(
            ("remainder", self.params["remainder"], [at for at in range(len(frame.cols)) if at not in used])
        )
        self.parts = [
            (name, self._fitted(name, step, frame.iloc[:, places], y), list(frame.columns[places]))
            for name, step, places in listed
            if places and not (isinstance(step, str) and step == "drop")
        ]
        return self

    def _fitted(self, name: str, step: Any, frame: DataFrame, y: Any) -> Estimator:
        found = _estimator(step).cloned()
        found.locate, found.received = partial(self._real_part, name), self.received
        return found.fit(frame, y)

    def _real_part(self, name: str) -> Any:
        parts = () if self.real() is None else self.learned("transformers_")
        return next((step for called, step, _ in parts if called == name), None)

    @property
    def named_transformers_(self) -> dict[str, Estimator]:
        return {name: step for name, step, _ in self.parts}

    def leaves(self) -> list[Estimator]:
        return [leaf for _, step, _ in self.parts for leaf in step.leaves()]

    def transformed(self, frame: DataFrame) -> DataFrame:
        return self._side_by_side(frame, lambda step, part: step.transformed(part))

    def fit_transformed(self, frame: DataFrame) -> DataFrame:
        return self._side_by_side(frame, lambda step, part: step.fit_transformed(part))

    def _side_by_side(
        self, frame: DataFrame, output_of: Callable[[Estimator, DataFrame], DataFrame]
    ) -> DataFrame:
        if not self.parts:
            raise Unsupported("The table that the estimator was fitted on is not known.")
        columns = []
        for name, step, chosen in self.parts:
            found = output_of(step, frame.iloc[:, _places(frame, chosen)])
            prefix = f"{name}__" if self.params["verbose_feature_names_out"] else ""
            columns += [
                (f"{prefix}{label}", col) for label, col in zip(found.columns, found.cols, strict=True)
            ]
        return holding(frame, columns)


class FeatureUnion(ColumnTransformer):
    """Each transformer takes all columns."""

    defaults: ClassVar = {"transformer_list": (), "verbose_feature_names_out": True}

    def fit(self, X: Any, y: Any = None, **options: Any) -> Self:
        parts = [(name, step, slice(None)) for name, step in self.params["transformer_list"]]
        self.params = self.params | {"transformers": parts, "remainder": "drop"}
        return super().fit(X, y, **options)

    def _real_part(self, name: str) -> Any:
        return None if self.real() is None else dict(self.learned("transformer_list"))[name]


def _places(frame: DataFrame, columns: Any) -> list[int]:
    """The numbers of the columns that names, numbers, a mask, a slice or a selector picks."""
    columns = columns(frame) if callable(columns) else columns
    columns = [columns] if isinstance(columns, str | int) else columns
    given = [columns.start, columns.stop] if isinstance(columns, slice) else list(columns)
    numbers = frame.ruler().iloc[0]
    return [
        *map(int, (numbers.loc if any(isinstance(each, str) for each in given) else numbers.iloc)[columns])
    ]


def make_column_selector(
    pattern: str | None = None, *, dtype_include: Any = None, dtype_exclude: Any = None
) -> Callable[[DataFrame], list[Any]]:
    """Picks columns by name and type."""

    def chosen(frame: DataFrame) -> list[Any]:
        typed = (
            frame
            if dtype_include is None and dtype_exclude is None
            else frame.select_dtypes(dtype_include, dtype_exclude)
        )
        return [each for each in typed.columns if pattern is None or re.search(pattern, each)]

    return chosen


def _names(steps: Sequence[Any]) -> list[str]:
    """The classes in lower case, numbered where one occurs twice."""
    classes = (each if isinstance(each, Instance) else type(each) for each in steps)
    names = [
        it if isinstance(it, str) else cls.__name__.lower() for it, cls in zip(steps, classes, strict=True)
    ]
    counts = Counter(names)
    return [
        name if counts[name] == 1 else f"{name}-{names[: at + 1].count(name)}"
        for at, name in enumerate(names)
    ]


def make_pipeline(*steps: Any, **params: Any) -> Pipeline:
    """A pipeline whose steps are named after their classes."""
    return Pipeline(list(zip(_names(steps), steps, strict=True)), **params)


def make_union(*steps: Any, **params: Any) -> FeatureUnion:
    """The same for a feature union."""
    return FeatureUnion(list(zip(_names(steps), steps, strict=True)), **params)


def make_column_transformer(*transformers: Any, **params: Any) -> ColumnTransformer:
    """The same for a column transformer."""
    names = _names([step for step, _ in transformers])
    return ColumnTransformer(
        [(name, *each) for name, each in zip(names, transformers, strict=True)], **params
    )
