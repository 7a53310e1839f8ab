"""Compares a plan with a method of version 1, which lacks the conditions and tie-breaks of version 2."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from functools import reduce

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of, has_one_row, without_checks
from zkp_nb.formats.plan.equivalence import Form, Forms
from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.formats.plan.sharing import check_extent, check_size
from zkp_nb.formats.plan.tie_breaks import with_tie_breaks, without_tie_breaks


def is_refinement(actual: op.Plan, agreed: op.Plan, schemas: op.Schemas) -> bool:
    """Whether a plan of version 4 gives the agreed columns in the same way, and has all agreed conditions.

    It must have further conditions, or tie-breaks: any for the order of the output, and otherwise only those
    that follow from the agreed plan.

    Raises:
        StatementError: a plan does not fit the schemas, or is too large.
    """
    forms = _ValueForms(schemas)
    form, conditions = forms.of(without_checks(actual)), forms.of_conditions(actual)
    has_tie_breaks = without_tie_breaks(actual) != actual

    def refines(plan: op.Plan) -> bool:
        expected, required = forms.of(without_checks(plan)), forms.of_conditions(plan)
        if not has_tie_breaks:
            return form == expected and conditions > required
        return form._replace(order=form.order[: len(expected.order)]) == expected and conditions >= required

    return op.names_of(actual, schemas) == op.names_of(agreed, schemas) and (
        refines(agreed) or (has_tie_breaks and refines(with_tie_breaks(agreed, schemas)))
    )


class _ValueForms(Forms):
    """Also ignores the filters and the single rows that only conditions need."""

    def of_conditions(self, plan: op.Plan) -> set[Form]:
        """Each condition as a column of the rows that must meet it."""
        tests = [
            op.Project(
                input=reduce(
                    lambda left, right: op.Join(how="inner", left=left, right=right),
                    op.inputs_of(condition.operator),
                ),
                columns=(op.Named(name="holds", expr=condition.predicate),),
            )
            for condition in conditions_of(plan)
        ]
        check_size(check_extent(tests).size)
        return {self.of(without_checks(test)) for test in tests}

    def _row_and_column_ids(self, plan: op.Plan) -> tuple[int, dict[str, int]]:
        match plan:
            case op.Filter() if plan.predicate == TRUE:
                return self._row_and_column_ids(plan.input)
            case op.Join(how="inner") if plan.on == TRUE and has_one_row(plan.right):
                rows, columns = self._row_and_column_ids(plan.left)
                # Its scans are numbered apart, so that an added one does not renumber those after it.
                outer, self._seen = self._seen, Counter[Hashable]()
                _, scalars = self._row_and_column_ids(plan.right)
                self._seen = outer
                return rows, columns | {name: self._intern("scalar", own) for name, own in scalars.items()}
        return super()._row_and_column_ids(plan)
