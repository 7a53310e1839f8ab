"""What test_allowed.py shares with other tests."""

from tests.stories.questions.tables import method_of
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column


def plan_question(desk, rows, measure):
    table = op.Aggregate(input=rows, measures=(measure,))
    plan = op.Project(input=table, columns=(op.Named(name="value", expr=Column(name=measure.name)),))
    kinds = {"staff": {"age": "int", "pay": "int"}}
    return method_of({"line_1": Template(plan=plan)}, kinds, desk.article.reference)
