"""Stands for `sklearn` and all of its modules."""

from __future__ import annotations

from typing import Any, Final

from zkp_nb.frontends.sklearn import (
    boosting_api,
    composing,
    custom,
    encoding,
    models,
    scaling,
    splitting,
    target_encoding,
)
from zkp_nb.frontends.sklearn.base import Estimator
from zkp_nb.frontends.sklearn.wrappers import WRAPPERS, Wrapper

_CLASSES: Final[dict[str, type[Estimator]]] = {
    **{
        name: each
        for module in (scaling, encoding, target_encoding, composing)
        for name, each in vars(module).items()
        if isinstance(each, type) and each.__module__ == module.__name__ and not name.startswith("_")
    },
    **{name: type(name, (base,), {"__module__": base.__module__}) for name, base in models.LINEAR.items()},
    **{name: type(name, (Wrapper,), {"__module__": Wrapper.__module__}) for name in WRAPPERS},
}
_MEMBERS: Final[dict[str, Any]] = {
    **_CLASSES,
    **splitting.MEMBERS,
    **custom.BASES,
    "make_pipeline": composing.make_pipeline,
    "make_column_transformer": composing.make_column_transformer,
    "make_union": composing.make_union,
    "make_column_selector": composing.make_column_selector,
    "clone": lambda estimator: estimator.cloned(),
}
__all__ = [*_MEMBERS]


def __getattr__(name: str) -> Any:
    if name not in _MEMBERS:
        raise AttributeError(name)
    return _MEMBERS[name]


def other_class(name: str) -> type[Estimator]:
    """What stands for an estimator that is not listed."""
    return type(name, (models.Model,), {"__module__": models.__name__})


def of_real(real: Any) -> Any:
    """The stand-in for an estimator whose fitting was not followed, such as one that was loaded from a file."""
    if not type(real).__module__.startswith(("sklearn.", "xgboost.", "lightgbm.")):
        return real if real is None or isinstance(real, str) else models.Model()
    name, attributes = type(real).__name__, vars(real)
    cls = boosting_api.Boosted if name in boosting_api.MODELS else _CLASSES.get(name) or other_class(name)
    if cls is scaling.FunctionTransformer and attributes["func"] is not None:
        return models.Model()  # a real function must not be called
    found = cls(**{key: attributes[key] for key in cls.defaults if key in attributes})
    found.locate = lambda: real
    if isinstance(found, composing.Pipeline):
        found.set_params(steps=[(called, of_real(step)) for called, step in attributes["steps"]])
    elif isinstance(found, composing.ColumnTransformer):
        parts = (
            each
            for each in attributes.get("transformers_", ())
            if not isinstance(each[1], str) and len(each[2])
        )
        found.parts = [(called, of_real(step), columns) for called, step, columns in parts]
        if "transformers_" in attributes:
            found.set_params(transformers=found.parts, remainder="drop")
    return found.set_output(transform=attributes.get("_sklearn_output_config", {}).get("transform"))
