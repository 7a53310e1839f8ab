"""`zkp.evaluate`: the predictions of a model and their metrics, from existing plans and statements."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from os import PathLike
from pathlib import Path
from typing import Any, Final

import numpy as np
import pandas as pd

from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.wording import count_of, quoted
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.frontends.sklearn.feature_names import find_features, order_features
from zkp_nb.frontends.sklearn.fitted import ModelUnclear
from zkp_nb.frontends.sklearn.reference import booster_classes, run_model
from zkp_nb.notebook import session, state
from zkp_nb.notebook.arguments import Arguments
from zkp_nb.notebook.models import find_or_commit_model
from zkp_nb.notebook.reporting import lineage_receipts
from zkp_nb.notebook.shell import variables
from zkp_nb.progress import Progress
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim, column_names
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table.exports import is_of
from zkp_nb.verification.results import Results
from zkp_nb.views.model_card import ModelCard

_PREDICTION: Final = "prediction"


@dataclass(frozen=True, repr=False)
class Evaluation(ModelCard):
    """What `zkp.evaluate` proved. A notebook shows it as a model card, and `zkp.audit` takes it as its receipts.

    Attributes:
        model: the committed model, whose `id` a policy can pin; None if its kind is not supported.
        dataset: the committed table of labels, predictions and groups.
        metrics: the receipt of the metrics.
        overlap: the receipt that no test row is a training row; None without `train`.
        receipts: all that an auditor needs, back to the sources. Other results about the same tables are left out.
        predictions: the rows of `dataset`, for further claims.
        cautions: why a step is not proven, and signs of a mistake in the arguments. Only the card shows them.

    Examples:
        >>> from sklearn.tree import DecisionTreeClassifier
        >>> test = pd.DataFrame({"age": [20, 35, 70, 80], "ill": [0, 1, 1, 1]})
        >>> model = DecisionTreeClassifier().fit(pd.DataFrame({"age": [30, 60]}), [0, 1])
        >>> zkp.evaluate(model, test, "ill").results["accuracy"]
        0.75
    """

    predictions: pd.DataFrame
    cautions: tuple[str, ...] = ()

    def _warnings(self) -> list[str]:
        return [*super()._warnings(), *self.cautions]

    def __iter__(self) -> Iterator[Receipt]:
        return iter(self.receipts)

    @property
    def results(self) -> Results:
        """The metrics, typed."""
        return self.metrics.results

    def save(self, folder: str | PathLike[str]) -> list[Path]:
        """Verifies the receipts, writes them into a folder and returns their paths.

        Raises:
            ReceiptError: a file cannot be written.

        Examples:
            >>> from sklearn.linear_model import Ridge
            >>> test = pd.DataFrame({"age": [20, 35, 70], "days": [2, 3, 7]})
            >>> paths = zkp.evaluate(Ridge().fit(test[["age"]], test.days), test, "days").save("receipts")
            >>> zkp.trace("receipts").ok
            True
        """
        from zkp_nb.integrations.evidence import save_receipts

        return save_receipts(self.receipts, folder=folder)


def evaluate(
    model: Any,
    test: Any,
    label: Any,
    *,
    train: Any = None,
    by: Any = None,
    key: str | Sequence[str] | None = None,
    features: Sequence[str] | None = None,
    positive: object = None,
    name: str | None = None,
    quiet: bool = False,
) -> Evaluation:
    """Proves a model's predictions on a test set and their metrics, and returns them as a model card.

    The model stays hidden. Where the session's code shows it, the origin of the tables and the training of a linear
    model are proven too. See docs/models.md.

    Features are found by name, also where LightGBM has changed `daily dose` to `daily_dose`. If one is missing or
    ambiguous, list `features` in the order of fitting. Arrays without names are taken by position. So are the rows of a
    Series in `label` or `by`, and the card warns if it has the index of `test` in another order.

    Without `key`, two people with equal rows count as an overlap. Rows that differ only in columns that the model does
    not read do not count, but the card warns of them. Tables that were scaled outside the model are compared unscaled,
    since an audit refuses a comparison of computed values, so keep the unscaled ones in their variables. These
    warnings are only on your card, and in no receipt.

    A native XGBoost or LightGBM booster needs `test` as a frame. A multi-class one is scored by its most likely class.
    A binary one is scored by the errors of its probabilities or, with `positive=1`, by its classes at 0.5.

    Args:
        model: a fitted classifier or regressor. Its predictions are proven if `zkp.commit_model` supports it.
        test: a pandas or polars frame, or a matrix.
        label: a column of `test`, or one value for each of its rows, such as `y_test`.
        train: the training table, to prove that it shares no row with `test`.
        by: columns of `test`, or one value for each of its rows, for metrics by group. The groups are disclosed.
        key: the columns by which `train` and `test` are compared, such as an id; by default all that both have,
            without the index.
        features: the model's input columns; by default those that it was fitted on, or else all but the label.
        positive: the class of the rates by group; by default the second of two, or else each class.
            For a native booster that returns one probability, it selects classes in place of probabilities.
        name: the public name of the table of predictions; by default the model's, as in "forest predictions".
        quiet: hide the progress bar.

    Raises:
        StatementFalse: `train` and `test` overlap.
        StatementError: the model cannot predict these rows, or an argument does not fit `test`.

    Examples:
        >>> from sklearn.tree import DecisionTreeClassifier
        >>> train = pd.DataFrame({"age": [30, 60], "ill": [0, 1]})
        >>> test = pd.DataFrame({"age": [20, 35, 70, 80], "ill": [0, 1, 1, 1]})
        >>> model = DecisionTreeClassifier().fit(train[["age"]], train.ill)
        >>> zkp.evaluate(model, test, "ill", train=train).results["accuracy"]
        0.75
    """
    table, training = _as_table(test, "test"), None if train is None else _as_table(train, "train")
    wanted = {"label": [label]} | ({} if by is None else {"by": column_names(by) if _are_names(by) else [by]})
    for parameter, given in wanted.items():
        for column in given:
            _check_column(column, parameter, table)
    if key is not None and train is None:
        raise StatementError("`key` compares `test` with `train`, which is not given.", todo="Pass train=.")
    inputs = _features(model, table, label, features, is_matrix=test is not table)
    # The committed predictions are the library's own, so a plan that misreads the model does not fit them.
    rows = test if test is not table and features is None else table[inputs]
    predicted, labels, method = _predict(model, rows, wants_classes=positive is not None)
    classes = _classes(labels, positive)
    cautions = [
        f"`{parameter}` has the index of `test` in another order. Its values were matched by position."
        for parameter, given in wanted.items()
        if any(_is_reordered(column, test) for column in given)
    ]
    compared = [*inputs, label] if isinstance(label, str) else inputs
    if training is not None and key is None and _has_copies(table, training, compared):
        cautions.append(
            "Some test rows differ from a training row only in columns that the model does not read. "
            "If an id shows that they are no copies, name it with key=."
        )

    if tracker := session.current_tracker():
        tracker.wait(needed=tracker.used_by_running_cell())
    with session.watched(quiet) as progress:
        project = session.project()
        project.workspace.gate.check_scope()
        values = {"model": model, "test": test, "label": label, "train": train, "by": by}
        arguments = Arguments("evaluate", ("model", "test", "label"), values, progress)
        originals = (
            [] if training is None or key is not None else _commit_originals(arguments, values, cautions)
        )
        tested, overlap = _commit_table(arguments, "test", test, table), None
        if training is not None:
            _commit_table(arguments, "train", train, training)
            ours, theirs = originals or (table, training)
            overlap = _prove_disjoint(ours, theirs, key, progress)

        columns: dict[str, Any] = {}
        codes: dict[str, str] = {}
        for parameter, given in wanted.items():
            for column in given:
                called, code = _column_code(arguments, parameter, column, tested)
                if called in (*columns, _PREDICTION):
                    raise StatementError(f"Two columns would be called {quoted(called)}.", todo="Rename one.")
                columns[called] = np.asarray(table[column] if isinstance(column, str) else column).ravel()
                codes[called] = code
        scored = pd.DataFrame(columns | {_PREDICTION: predicted})

        actual, *groups = columns
        # The confusion matrix publishes these classes, so plans need not hide them.
        public = [value for value in labels if scored[[actual, _PREDICTION]].isin([value]).to_numpy().any()]
        committed: Dataset | None = None
        unsupported = ""
        try:
            committed = find_or_commit_model(model, None, progress, public)
        except ModelUnclear as error:
            unsupported = f"{error.what} {error.todo}".strip()
        variable = state.variable_of(model)
        name = name or f"{committed.name if committed else variable or 'model'} predictions"
        # The code that built the model is needed only for steps of the user's own, and is wrong in some loops.
        models = ["_model", *filter(None, [arguments.code_of("model") if hasattr(model, "steps") else None])]
        fields = "".join(f"{called!r}: {code}, " for called, code in codes.items())
        calls = (f"{code}.{method}(_test[{inputs!r}])" for code in models)
        frames = [f"_pd.DataFrame({{{fields}{_PREDICTION!r}: {call}}})" for call in calls]
        step = arguments.prove(scored, frames, name, public)
        metrics = project.prove(scored, _metrics(actual, groups, classes), name=name, progress=progress)
        dataset = project.commit(scored, name)
    if metrics.notes.unproven:
        cautions[:0] = [unsupported] if unsupported else filter(None, [step.reason, *step.notes.withheld])
    receipts = tuple(lineage_receipts(dataset, result=metrics))
    return Evaluation(committed, dataset, metrics, overlap, receipts, scored, tuple(cautions))


def _are_names(by: object) -> bool:
    return isinstance(by, str) or (isinstance(by, list | tuple) and all(isinstance(it, str) for it in by))


def _as_table(value: Any, parameter: str) -> Any:
    """A frame as it is, and a matrix as a frame of the columns `x0`, `x1`, ..."""
    if isinstance(value, np.ndarray) and value.ndim == 2:
        return pd.DataFrame(value, columns=[f"x{at}" for at in range(value.shape[1])])
    if not isinstance(value, pd.DataFrame) and not is_of(value, "polars", "DataFrame"):
        raise StatementError(
            f"`{parameter}` is a {type(value).__name__}.",
            todo="Pass a pandas or polars frame, or a dense matrix.",
        )
    return value


def _check_column(column: Any, parameter: str, table: Any) -> None:
    if isinstance(column, str):
        if column not in table.columns:
            raise StatementError(
                f"`test` has no column {quoted(column)}.",
                todo=f"Name one as `{parameter}`, or pass its values.",
            )
    elif np.shape(column) not in ((len(table),), (len(table), 1)):
        raise StatementError(
            f"`{parameter}` has the shape {np.shape(column)}, and `test` has {count_of(len(table), 'row')}.",
            todo="Pass the name of a column, or one value for each row.",
        )


def _is_reordered(column: object, test: object) -> bool:
    if not isinstance(column, pd.Series | pd.DataFrame) or not isinstance(test, pd.DataFrame):
        return False
    return not column.index.equals(test.index) and {*column.index} == {*test.index}


def _has_copies(test: Any, train: Any, columns: Sequence[Any]) -> bool:
    """Whether a test row equals a training row in those of the columns that both have."""
    names = [name for name in columns if name in train.columns]
    with suppress(TypeError, ValueError):  # Committing reports the columns that cannot be compared.
        rows = [pd.DataFrame({name: table[name].to_numpy() for name in names}) for table in (test, train)]
        return bool(pd.concat([part.drop_duplicates() for part in rows]).duplicated().any())
    return False


def _features(
    model: object, table: Any, label: object, features: Sequence[str] | None, *, is_matrix: bool
) -> list[Any]:
    if features is not None:
        names = column_names(features)
        if missing := [name for name in names if name not in table.columns]:
            raise StatementError(
                f"`test` has no column {quoted(str(missing[0]))}.", todo="Correct `features`."
            )
        return order_features(model, names)
    fitted = None if is_matrix else find_features(model, [*table.columns])
    return fitted or [name for name in table.columns if not (isinstance(label, str) and name == label)]


def _predict(model: object, inputs: object, *, wants_classes: bool) -> tuple[Any, list[Any], str]:
    """The predictions, the model's classes, and the method of its stand-in that gives them."""
    todo = "Pass a fitted estimator, and name its input columns with features=."
    predicted = run_model(model, "predict", inputs, table="test", todo=todo)
    if classes := booster_classes(model):
        if predicted.ndim == 2:
            return predicted.argmax(axis=1), classes, "predict_class"
        if wants_classes and len(classes) == 2:
            return np.greater(predicted, 0.5).astype(int), classes, "predict_class"
        if len(classes) > 2:
            return predicted.astype(int), classes, "predict"
    if predicted.ndim != 1:
        raise StatementError("The model predicts a matrix.", todo="Fit it to one target, given as a vector.")
    return predicted, np.asarray(getattr(model, "classes_", ())).tolist(), "predict"


def _classes(classes: list[Any], positive: object) -> list[Any] | None:
    """The classes whose rates are proven by group; None for a regression."""
    if positive is not None and positive not in classes:
        raise StatementError("`positive` is not a class of the model.", todo="Name one of `model.classes_`.")
    if positive is not None:
        return [classes[classes.index(positive)]]
    return classes[1:] if len(classes) == 2 else classes or None


def _commit_originals(arguments: Arguments, values: Mapping[str, Any], cautions: list[str]) -> list[Any]:
    """The test and training tables before a transformer outside the model; empty if they are not known.

    Scaled copies of one row can differ by rounding, so only the originals show that there is no overlap.
    """
    names = {parameter: arguments.untransformed(parameter) for parameter in ("test", "train")}
    originals = {parameter: variables()[name] for parameter, name in names.items() if name}
    if any(len(originals.get(parameter, ())) != len(values[parameter]) for parameter in names):
        if "" in names.values():
            cautions.append(
                "The overlap is checked on transformed columns, which an audit refuses as keys. "
                "Assign the transformer's output to new variables, or use a Pipeline."
            )
        return []
    tables = {parameter: _as_table(value, parameter) for parameter, value in originals.items()}
    for parameter, table in tables.items():
        _commit_table(arguments, f"original_{parameter}", originals[parameter], table, names[parameter])
    return [*tables.values()]


def _commit_table(
    arguments: Arguments, parameter: str, value: Any, table: Any, code: str | None = None
) -> Dataset:
    code = code or arguments.code_of(parameter)
    if code and value is not table:
        code = f"_pd.DataFrame({code}, columns={[*table.columns]!r})"
    return arguments.table(parameter, table, code, state.variable_of(value) or parameter)


def _column_code(arguments: Arguments, parameter: str, column: Any, test: Dataset) -> tuple[str, str]:
    """The name of a column of the predictions' table, and the expression of its values."""
    if isinstance(column, str):
        return column, f"_test[{column!r}].to_numpy()"
    name, code = "group" if parameter == "by" else parameter, arguments.code_of(parameter)
    parents = arguments.parents(code).values() if code else ()
    if not parents:
        frame = pd.DataFrame({name: np.asarray(column).ravel()})
        arguments.table(parameter, frame, None, state.variable_of(column) or f"{test.name} {name}s")
        return name, f"_{parameter}[{name!r}].to_numpy()"
    # Its own name is kept only if that is public already.
    own, tables = getattr(column, "name", None), session.project().workspace.tables
    if any(own == it.name for table in parents for it in tables[table].record.columns):
        name = str(own)
    vector = f"{code}.to_numpy()" if hasattr(column, "to_numpy") else f"_np.asarray({code})"
    return name, vector if np.ndim(column) == 1 else f"{vector}.ravel()"


def _prove_disjoint(
    test: Any, train: Any, key: str | Sequence[str] | None, progress: Progress | None
) -> Receipt:
    claim = claims.disjoint(train) if key is None else claims.disjoint_keys(train, key)
    try:
        return session.project().prove(test, [claim], progress=progress)
    except StatementFalse as error:
        if key is not None:
            raise
        raise StatementFalse(
            error.what,
            todo="Drop duplicates before the split, name an id column or index with key=, or leave out train=.",
        ) from None


def _metrics(label: str, groups: Sequence[str], classes: Sequence[Any] | None) -> list[Claim]:
    if classes is None:
        means = [claims.group_by(group, [label, _PREDICTION]) for group in groups]
        return [claims.prediction_errors(label, _PREDICTION, absolute=True), *means]
    # Among the rows of one label, the rate is that of the true or of the false positives.
    rates = [
        claims.group_rates(keys, col(_PREDICTION) == positive)
        for group in groups
        for positive in classes
        for keys in ([group], [group, label])
    ]
    return [claims.confusion(label, _PREDICTION), *rates]
