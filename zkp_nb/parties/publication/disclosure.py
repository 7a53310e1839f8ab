"""What publishing a notebook makes public, in sentences for its author."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.expressions import Literal, distinct_nodes
from zkp_nb.methods.evaluation import Tables

_MAX_NAMES: Final = 12


def disclosed_sentences(method: Method, tables: Tables) -> Iterator[str]:
    """Yields a sentence for each kind of thing that a reader learns."""
    assert method.notebook
    results = [result for result in method.notebook.results() if result.outputs]
    if results:
        names = listed(first_few([fence(result.name) for result in results], _MAX_NAMES))
        yield f"The figures and labels of {count_of(len(results), 'result')}: {names}."
    shown = {output for result in results for output in result.outputs}
    if written := [fence(output) for output in method.outputs if output not in shown]:
        yield f"Every value of the tables that the notebook writes: {listed(written)}."
    has_code = any(cell.source for cell in method.notebook.cells if cell.kind == "code")
    code = "all code" if has_code else "the steps of each calculation with their constants"
    yield f"All Markdown, all fixed text that is shown, and {code}."
    for name in method.sources:
        table = tables[name].table
        yield (
            f"That {fence(name)} has {count_of(table.n_rows, 'row')}, the names and types of its columns, "
            "and a wide range for their largest values."
        )
    yield from method_value_sentences(method)


def method_value_sentences(method: Method) -> Iterator[str]:
    """Yields the values that a method itself holds. None is cut off, since any one of them could be a name."""
    templates = tuple(method.outputs.values())
    categories = {
        value for template in templates for rule in template.categories for value in rule.values or ()
    }
    if categories:
        yield f"These categories of the data: {listed(map(repr, sorted(categories)))}."
    if method.public_files:
        yield f"The whole of {listed(fence(file.path) for file in method.public_files)}."
    texts = {
        node.value
        for node in distinct_nodes(templates)
        if isinstance(node, Literal) and node.type == "string"
    }
    known = categories | {column for source in method.sources.values() for column in source.columns}
    if others := sorted(text for text in texts - known if text.strip()):
        yield f"These texts in the steps: {listed(map(repr, others))}."
