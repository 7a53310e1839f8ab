"""What publishing a notebook makes public, in sentences for its author."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.expressions import Literal, distinct_nodes
from zkp_nb.methods.checks.review.people import find_people
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.table.cell_texts import cell_texts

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
    code = (
        "all code"
        if has_code
        else "the steps of each calculation with their constants, variables and file names"
    )
    yield f"All Markdown, all fixed text that is shown, and {code}."
    for name in method.sources:
        table = tables[name].table
        yield (
            f"That {fence(name)} has {count_of(table.n_rows, 'row')}, the names and types of its columns, "
            "and a wide range for their largest values."
        )
    for name, source in method.sources.items():
        if step := source.prepared:
            shape = f", and this code: {fence(' '.join(step.code.split()))}" if step.code else ""
            columns = listed(map(fence, tables[name].table.names))
            place = f"cell {step.cell}, line {step.line}"
            yield f"That {fence(name)} is prepared data from {place}, with the columns {columns}{shape}."
    yield from method_value_sentences(method)


def method_value_sentences(method: Method) -> Iterator[str]:
    """Yields the values that a method itself holds. None is cut off, since any one of them could be a name."""
    categories = _listed_categories(method)
    if categories:
        yield f"These categories of the data: {listed(map(repr, sorted(categories)))}."
    if method.public_files:
        yield f"The whole of {listed(fence(file.path) for file in method.public_files)}."
    texts = _literal_texts(method)
    known = categories | {column for source in method.sources.values() for column in source.columns}
    if others := sorted(text for text in texts - known if text.strip()):
        yield f"These texts in the steps: {listed(map(repr, others))}."


def naming_warnings(method: Method, tables: Tables, person: Sequence[str]) -> Iterator[str]:
    """Yields a warning for each column of names that has a value in the steps, as in a filter that drops someone."""
    texts = (_listed_categories(method) | _literal_texts(method)) - {""}
    sources = {name: bound.table for name, bound in tables.items()}
    for source, people in find_people(sources, person).items() if texts else ():
        for name in sorted(people.names | people.name_parts):
            column = sources[source].column(name)
            if column.type.kind == "text" and (named := texts.intersection(cell_texts(column))):
                values = listed(map(repr, sorted(named)))
                yield f"The public steps name {values}, from the column {fence(name)} of {fence(source)}."


def _listed_categories(method: Method) -> set[str]:
    rules = (rule for template in method.outputs.values() for rule in template.categories)
    return {value for rule in rules for value in rule.values or ()}


def _literal_texts(method: Method) -> set[str]:
    nodes = distinct_nodes(tuple(method.outputs.values()))
    return {node.value for node in nodes if isinstance(node, Literal) and node.type == "string"}
