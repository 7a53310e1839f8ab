"""Stands for `xgboost` and `lightgbm`. What a model learned is read from the real one in its variable."""

from __future__ import annotations

from typing import Any, Final

from zkp_nb.frontends.sklearn.models import Model, best_class
from zkp_nb.frontends.sklearn.reference import booster_classes
from zkp_nb.frontends.symbolic import ignore


class Boosted(Model):
    """An estimator or a booster of either library."""

    best_iteration = best_iteration_ = None
    """As LightGBM's `num_iteration`, None also means the best iteration."""

    def predict(self, X: Any, *, raw_score: bool = False, output_margin: bool = False, **options: Any) -> Any:
        ignore({name: value for name, value in options.items() if value is not None}, "validate_features")
        return self.decision_function(X) if raw_score or output_margin else super().predict(X)

    inplace_predict = predict

    def predict_class(self, X: Any) -> Any:
        """The likeliest class of a native booster. Only the code that `zkp.evaluate` generates calls it."""
        return best_class(booster_classes(self.real()), self.decision_function(X))


def _data(data: Any, label: Any = None, **options: Any) -> Any:
    ignore(
        options, "categorical_feature enable_categorical feature_name feature_names nthread reference weight"
    )
    return data


MODELS: Final = (
    "Booster", "LGBMClassifier", "LGBMRanker", "LGBMRegressor", "XGBClassifier", "XGBRFClassifier", "XGBRFRegressor",
    "XGBRanker", "XGBRegressor", "train",
)  # fmt: skip
_MEMBERS: Final[dict[str, Any]] = {**dict.fromkeys(MODELS, Boosted), "DMatrix": _data, "Dataset": _data}
__all__ = [*_MEMBERS]


def __getattr__(name: str) -> Any:
    if name not in _MEMBERS:
        raise AttributeError(name)
    return _MEMBERS[name]
