"""Methods from queries and plans over two small tables."""

from zkp_nb import Method
from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.frontends.sql import plan_of

COLUMNS = {
    "staff": {"sex": "string", "team": "number", "pay": "number", "hours": "number"},
    "teams": {"team": "number", "size": "number"},
}
SCHEMAS = {name: [*columns] for name, columns in COLUMNS.items()}


def select(rows, **columns):
    return op.Project(
        input=rows, columns=tuple(op.Named(name=name, expr=expr) for name, expr in columns.items())
    )


def query_plan(query):
    plan = plan_of(query, SCHEMAS)
    if isinstance(plan, op.Project):
        return plan
    return select(plan, **{name: Column(name=name) for name in op.names_of(plan, SCHEMAS)})


def method_of(plan, *notes, outputs=1, **fields):
    template = Template(plan=query_plan(plan) if isinstance(plan, str) else plan, notes=notes)
    sources = {name: MethodSource(columns=COLUMNS[name]) for name in template.sources}
    return Method(
        name="m", sources=sources, outputs={f"out{number}": template for number in range(outputs)}, **fields
    )


def text_of(method):
    """The sentences alone: the id changes with any plan."""
    return "\n".join(
        line
        for explanation in explain_outputs(method).values()
        for text, items in explanation.sentences
        for line in (text, *items)
    )
