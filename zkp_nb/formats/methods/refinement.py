"""Compares a plan with a method of version 1, whose steps lack the conditions that the same code has today."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from functools import reduce

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of, has_one_row, without_checks
from zkp_nb.formats.plan.equivalence import Form, Forms
from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.formats.plan.sharing import check_extent


def only_adds_conditions(actual: op.Plan, agreed: op.Plan, schemas: op.Schemas) -> bool:
    """Whether a plan of version 4 gives the agreed columns in the same way, and has all agreed conditions and more.

    Raises:
        StatementError: a plan does not fit the schemas, or is too large.
    """
    forms = _ValueForms(schemas)
    return (
        op.names_of(actual, schemas) == op.names_of(agreed, schemas)
        and forms.of(without_checks(actual)) == forms.of(without_checks(agreed))
        and forms.of_conditions(actual) > forms.of_conditions(agreed)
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
        check_extent(tests)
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
