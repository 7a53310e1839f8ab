"""Finds a fitted model's input columns in a frame. LightGBM checks no name, and reads any frame by position."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError
from zkp_nb.frontends.sklearn.fitted import attributes_of, unwrap

_FIX = "Name its input columns with features=, in the order in which it was fitted."


def find_features(model: object, columns: Sequence[Hashable]) -> list[Hashable] | None:
    """The columns that the model was fitted on, in its order; None if their choice is left to the library.

    Raises:
        StatementError: one is missing or ambiguous, and the library might not notice.
    """
    matches = _match_names(model, columns)
    for name, candidates in matches.items():
        if len(candidates) > 1:
            raise StatementError(f"Several columns could be the model's feature {quoted(name)}.", todo=_FIX)
        if not candidates:
            # scikit-learn checks the names, and a column transformer does not need those that it drops.
            if _library(_first_step(model)) == "sklearn" and not _is_lightgbm(model):
                return None
            raise StatementError(f"The model cannot predict without its feature {quoted(name)}.", todo=_FIX)
    return [column for (column,) in matches.values()] or None


def order_features(model: object, columns: Sequence[Hashable]) -> list[Hashable]:
    """The columns that a user named, in the model's order. Renamed ones are taken by position.

    Raises:
        StatementError: some are renamed, and another is not in its position.
    """
    matches = _match_names(model, columns)
    if len(matches) != len(columns):
        return [*columns]
    if all(len(candidates) == 1 for candidates in matches.values()):
        return [column for (column,) in matches.values()]
    for column, (name, candidates) in zip(columns, matches.items(), strict=True):
        if candidates and column not in candidates:
            raise StatementError(f"The model has its feature {quoted(name)} in another position.", todo=_FIX)
    return [*columns]


def _match_names(model: object, columns: Sequence[Hashable]) -> dict[str, list[Hashable]]:
    """For each of the model's feature names, the columns that its library would record under it."""
    matches: dict[str, list[Hashable]] = {name: [] for name in _fitted_names(_first_step(model))}
    space = "_" if _is_lightgbm(model) else " "
    for column in columns:
        for name in {str(column), str(column).replace(" ", space)} & matches.keys():
            matches[name].append(column)
    # These are the names that LightGBM gives to the columns of a matrix.
    are_generated = all(name == f"Column_{position}" for position, name in enumerate(matches))
    return {} if are_generated and not all(matches.values()) else matches


def _fitted_names(estimator: object) -> list[str]:
    # Those of scikit-learn's interface, LightGBM's estimators and boosters, and XGBoost's boosters.
    for attribute in ("feature_names_in_", "feature_name_", "feature_name", "feature_names"):
        if (names := getattr(estimator, attribute, None)) is not None:
            return [*map(str, names() if callable(names) else names)]
        if _library(estimator) not in ("lightgbm", "xgboost"):
            break
    return []


def _first_step(model: object) -> object:
    """The estimator that receives the frame in a pipeline or a parameter search."""
    model = unwrap(model)
    for _, step in attributes_of(model)["steps"] if type(model).__name__ == "Pipeline" else ():
        if step is not None and not isinstance(step, str):
            return _first_step(step)
    return model


def _is_lightgbm(model: object) -> bool:
    """Whether LightGBM receives the frame, also inside a meta-estimator, which copies its names."""
    step = _first_step(model)
    attributes = attributes_of(step)
    inner = [attributes.get("estimator"), attributes.get("regressor")]
    inner += attributes.get("named_estimators_", {}).values()
    return _library(step) == "lightgbm" or any(_is_lightgbm(part) for part in inner if part is not None)


def _library(estimator: object) -> str:
    packages = [base.__module__.partition(".")[0] for base in type(estimator).__mro__]
    return next((package for package in packages if package in ("lightgbm", "xgboost", "sklearn")), "")
