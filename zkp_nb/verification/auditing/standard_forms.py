"""The formulas that belong to a model and need no name: its preprocessing, and its usual outputs.

A free constant or a long formula can encode the test labels, so the forms have neither.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.verification.auditing.formulas import Term

OUTPUTS: Final = ("SCORE", "CLASS")

_QUARTILES: Final = ("quantile0.25", "quantile0.5", "quantile0.75")


class Feature(NamedTuple):
    """What a model reads, and the learned value of each operation that prepares it, by function."""

    base: Term
    steps: Mapping[str, Term]

    def matches(self, other: Feature) -> bool:
        """Whether both are prepared alike. A plan imputes nothing where a table has no nulls."""
        first, second = (
            (feature.base.sql, {kind: term.sql for kind, term in feature.steps.items() if kind != "coalesce"})
            for feature in (self, other)
        )
        return first == second


def split_preprocessing(term: Term, statistics: Mapping[str, Term]) -> Feature:
    """Separates scaling, imputation and one-hot encoding from a feature, given what the model's parameters are."""
    whole, steps = term, dict[str, Term]()
    while True:
        match _unwrap_indicator(term):
            case Term("-" | "/" | "coalesce" | "=" as kind, (inner, learned)) if kind not in steps:
                learned = statistics.get(learned.name, learned) if learned.kind == "PARAMETER" else learned
                if _is_fitted_statistic(learned):
                    steps[kind], term = learned, inner
                    continue
            case Term("COLUMN") as column:
                term = column
        # Each statistic must be that of the feature itself.
        parts = (part for learned in steps.values() for part in learned.walk() if part.rows)
        is_own = all(_strip_abs_or_imputation(part.args[0]).sql == term.sql for part in parts)
        return Feature(term, steps) if is_own else Feature(whole, {})


def _strip_abs_or_imputation(term: Term) -> Term:
    match term:
        case Term("abs", (inner,)) | Term("coalesce", (inner, Term("STATISTIC", (Term("COLUMN"),)))):
            return inner
    return term


def _unwrap_indicator(term: Term) -> Term:
    match term:
        case Term("case", (condition, Term("LITERAL", _, "1"), Term("LITERAL", _, "0"))):
            return condition
    return term


def _is_fitted_statistic(term: Term) -> bool:
    match term:
        case Term("PARAMETER", _, name):
            return not name.startswith(("coef_", "intercept_"))
        case Term("STATISTIC" | "CATEGORY", _, name):
            return not name.startswith("quantile") or name in _QUARTILES
        case Term("sqrt", (Term("case" | "STATISTIC") as inner,)):
            return _is_fitted_statistic(inner)
        case Term("case", (Term("=", (scale, Term("LITERAL", _, "0"))), Term("LITERAL", _, "1"), same)):
            return scale is same and scale.kind in ("STATISTIC", "-") and _is_fitted_statistic(scale)
        case Term("-", (Term("STATISTIC"), Term("STATISTIC")) as limits):
            return all(map(_is_fitted_statistic, limits))
    return False


def label_and_class(term: Term) -> tuple[Term, str | None]:
    """The label behind a target of training, and the class that it flags if that is a literal."""
    match _unwrap_indicator(term):
        case Term("=", (label, Term("LITERAL", _, name))):
            return label, name
        case Term("=", (label, Term("CATEGORY"))):
            return label, None
        case label:
            return label, None


def output_classes(term: Term) -> Sequence[str] | None:
    """The class of each score if a prediction picks one; empty for another usual output, and None for the rest."""
    match term:
        case (
            Term("SCORE" | "CLASS")
            | Term("sigmoid", (Term("SCORE"),))
            | Term(">", (Term("SCORE"), Term("LITERAL", _, "0")))
        ):
            return ()
        case Term(
            "case",
            (Term(">", (Term("SCORE"), Term("LITERAL", _, "0"))), Term("LITERAL") as high, Term("LITERAL")),
        ):
            return [high.name]
        case Term("case", (*branches, last)):
            classes = [*branches[1::2], last]
            is_argmax = all(_is_argmax_test(test, at, len(classes)) for at, test in enumerate(branches[::2]))
            if is_argmax and all(label.kind == "LITERAL" for label in classes):
                return [label.name for label in classes]
    return None


def _is_argmax_test(test: Term, own: int, count: int) -> bool:
    """Whether a condition says that one score is at least as large as all later ones."""
    match test:
        case Term(">=", (Term("SCORE", _, name), best)) if name == str(own):
            rivals = {(term.kind, term.name) for term in best.walk(OUTPUTS) if term.kind != "greatest"}
            return rivals == {("SCORE", str(later)) for later in range(own + 1, count)}
    return False
