"""Stands for `xgboost` and `lightgbm`. What a model learned is read from the real one in its variable."""

from __future__ import annotations

from typing import Any, Final

from zkp_nb.frontends.sklearn.models import Model


def _data(data: Any, *_: Any, **__: Any) -> Any:
    return data


_MODELS: Final = (
    "Booster", "LGBMClassifier", "LGBMRanker", "LGBMRegressor", "XGBClassifier", "XGBRFClassifier", "XGBRFRegressor",
    "XGBRanker", "XGBRegressor", "train",
)  # fmt: skip
_MEMBERS: Final[dict[str, Any]] = {**dict.fromkeys(_MODELS, Model), "DMatrix": _data, "Dataset": _data}
__all__ = [*_MEMBERS]


def __getattr__(name: str) -> Any:
    if name not in _MEMBERS:
        raise AttributeError(name)
    return _MEMBERS[name]
