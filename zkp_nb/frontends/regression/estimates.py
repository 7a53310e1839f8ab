"""The table of a model's estimates, from fits that absorb more or fewer of its factors."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Unsupported
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level
from zkp_nb.frontends.regression.design import Design, Inference
from zkp_nb.frontends.regression.fit import TERM_QUANTITIES, Fit, interval
from zkp_nb.frontends.regression.formulas import TOO_MANY_TERMS
from zkp_nb.frontends.regression.term_rows import TermRows
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import CONTEXT, opaque_expr
from zkp_nb.util.reasons import Reason

ABSORBED_TERMS: Final = Reason(
    "The fit absorbs a factor whose levels cannot be listed, and so has no estimates for them or for the intercept.",
    "Select the other terms by name first, as in `fit.params[['x']]` or `table.loc[['x']]`.",
)


class Estimates:
    """One row for each term.

    Attributes:
        fits: those that absorb most come first.
    """

    def __init__(self, designs: Sequence[Design], inference: Inference) -> None:
        self.fits = [
            Fit(design, inference)
            for design in designs
            if 0 < len(design.features) + len(design.instruments) <= op.MAX_TERMS
            and not (design.factors and inference.covariance in ("HC2", "HC3"))
        ]
        if not self.fits:
            raise Unsupported(TOO_MANY_TERMS)
        first, self._use_t = self.fits[0], inference.use_t
        if first.design.omits_terms:
            self._rows, self._label, self._columns = _rows_of_any(self.fits)
        else:
            self._rows, self._label = first.terms, first.by_term(first.design.labels)
            self._columns = {quantity: first.column(quantity) for quantity in TERM_QUANTITIES}

    def series(self, quantity: op.Quantity, name: str | None = None) -> Series:
        return Series(self._rows, [Level(None, self._label)], name, self._columns[quantity])

    def p_values(self, name: str | None = None) -> Series:
        return self.series("t_p_value" if self._use_t else "normal_p_value", name)

    def intervals(self, alpha: float, labels: Sequence[object]) -> DataFrame:
        freedom = self._columns["degrees_of_freedom"] if self._use_t else None
        limits = interval(self._columns["coefficient"], self._columns["standard_error"], alpha, freedom)
        return DataFrame(self._rows, [Level(None, self._label)], labels, limits)

    def covariances(self) -> DataFrame:
        fit = self.full_fit
        labels = fit.design.labels
        cols = [fit.column("covariance", term) for term in range(len(labels))]
        return DataFrame(fit.terms, [Level(None, fit.by_term(labels))], labels, cols)

    @property
    def full_fit(self) -> Fit:
        """The fit that has every term."""
        if self.fits[-1].design.omits_terms:
            raise Unsupported(ABSORBED_TERMS)
        return self.fits[-1]

    @property
    def row_fit(self) -> Fit:
        """The fit to take fitted values from."""
        return next((fit for fit in self.fits if not fit.design.factors[1:]), self.fits[0])


def _rows_of_any(fits: Sequence[Fit]) -> tuple[Rows, Col, dict[op.Quantity, Col]]:
    """Rows whose plan is that of the first fit with the terms that the code reads; their label and columns."""
    names = tuple(map(CONTEXT.get().fresh, ("term", "label", *TERM_QUANTITIES)))

    def plan_of(fit: Fit) -> op.Plan:
        cols = [fit.by_term(fit.design.labels), *map(fit.column, TERM_QUANTITIES)]
        exprs = [*fit.terms.key, *(col.expr for col in cols)]
        columns = tuple(op.Named(name=name, expr=expr) for name, expr in zip(names, exprs, strict=True))
        return op.Project(input=deferred.build(fit.terms.members, exprs)[0], columns=columns)

    subsets = [(plan_of(fit), fit.design.labels) for fit in fits]
    whole, _ = subsets[-1]
    if fits[-1].design.omits_terms:
        whole = op.Filter(input=whole, predicate=opaque_expr(ABSORBED_TERMS))
    number, label, *columns = (Column(name=name) for name in names)
    step = TermRows(whole, names, (label,), subsets=subsets, runs=fits[0].design.runs)
    rows = Rows(deferred.RowSet(step), ascending([number]))
    cols = {
        quantity: Col(column, "float", False)
        for quantity, column in zip(TERM_QUANTITIES, columns, strict=True)
    }
    return rows, Col(label, "string", False), cols
