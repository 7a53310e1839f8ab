"""What test_explored_tables.py shares with other tests."""

from zkp_nb.stories.methods.checks.review.reviewing import traced_evaluation
from zkp_nb.stories.methods.evaluation.published import published_tables, published_values
from zkp_nb.verification.shown_cells import notebook_with


def shown_notebook(method, tables):
    evaluation = traced_evaluation(method, tables)
    values = {name: published_values(evaluation.result_of(name), name) for name in method.outputs}
    records = {name: table.record for name, table in tables.items()}
    return notebook_with(method, published_tables(method, values), values, records)
