"""Commits the fitted models of a session, with the training that its code shows."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.notebook import session
from zkp_nb.notebook.derivations import from_code
from zkp_nb.notebook.session import project, watched
from zkp_nb.notebook.state import at_this_moment, variable_of, written_for
from zkp_nb.progress import Progress
from zkp_nb.receipt import Dataset


def commit_model(model: object, name: str | None = None, *, quiet: bool = False) -> Dataset:
    """Commits a fitted model as a hidden table, and returns the dataset, whose `id` an audit policy can pin.

    Later predictions of the model use this dataset. The training of a linear model is proven too, if the code fitted it
    to committed tables. See docs/models.md.

    Args:
        model: a linear model or a tree ensemble, alone or at the end of a `Pipeline`.
        name: the public name; by default the variable that holds the model.
        quiet: show no progress bar.

    Raises:
        StatementError: the model is not fitted, or is of a kind that is not supported.

    Examples:
        >>> from sklearn.linear_model import Ridge
        >>> zkp.commit_model(Ridge().fit([[1], [2], [4]], [2, 3, 7]), "model").columns
        ('coef_0', 'intercept_0')
    """
    if tracker := session.current_tracker():
        tracker.wait(needed=tracker.behind(model))  # for the training tables
    with watched(quiet) as progress:
        return find_or_commit_model(model, name, progress)


def find_or_commit_model(
    model: object, name: str | None, progress: Progress | None, public: Sequence[object] = ()
) -> Dataset:
    """As `commit_model`, for a caller that holds the lock. Without a name, an earlier commitment is reused.

    Args:
        public: the classes that the proof of its training may name.
    """
    from zkp_nb.frontends.sklearn.tables import table_of  # It needs pandas.

    variable, derivation, written = variable_of(model), None, None
    if variable is not None:
        made_from = project().parentage.parents_by_variable(at_this_moment(variable))
        derivation = from_code(variable, at_this_moment(variable), made_from, None)
        written = written_for(variable, made_from).with_values(public)
    if name is None and project().dataset(table_of(model)) is None:
        name = variable
    return project().commit_model(model, name, written=written, derivation=derivation, progress=progress)
