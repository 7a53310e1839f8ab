"""What publishing a notebook makes public, in sentences for its author."""

from __future__ import annotations

import ast
import re
from collections import Counter
from collections.abc import Collection, Container, Iterator, Mapping
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan.expressions import Call, Column, Literal, columns_of, distinct_nodes
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.methods.checks.review.people import People
from zkp_nb.stories.methods.marks.finishing import MarkedNotebook
from zkp_nb.stories.methods.marks.untyped_text import is_from_library, listed_categories, literal_texts
from zkp_nb.table import Table
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_MAX_NAMES: Final = 12
_EQUALITIES: Final = ("=", "!=", "in", "not_distinct")
_VALUE_OPTIONS: Final = ("filters", "na_values", "null_values", "true_values", "false_values")
_UNICODE_RANGES: Final = re.compile(r"(?:[^\x00-\x7f]-[^\x00-\x7f]){5,}")
"""The compiler spells a class such as `\\d` out."""


def disclosed_sentences(method: Method, marked: MarkedNotebook) -> Iterator[str]:
    """Yields a sentence for each kind of thing that a reader learns."""
    assert method.notebook
    results = [result for result in method.notebook.results() if result.outputs]
    if results:
        names = listed(first_few([fence(result.name) for result in results], _MAX_NAMES))
        yield f"The figures and labels of {count_of(len(results), 'result')}: {names}."
    shown = {output for result in results for output in result.outputs}
    if written := [fence(output) for output in method._result_outputs if output not in shown]:
        yield f"Every value of the tables that the notebook writes: {listed(written)}."
    if method.row_counts:
        yield "The number of rows that each step leaves, as a range where it could tell about a few people."
    yield "All Markdown, and all fixed text that is shown."
    yield from marked.own_content.published
    yield from beside_article_sentences(method, marked)


def beside_article_sentences(method: Method, marked: MarkedNotebook) -> Iterator[str]:
    """Yields a sentence for each kind of thing that a reader learns, and that the article does not show as such."""
    assert method.notebook
    tables = marked.tables
    if any(cell.source for cell in method.notebook.cells if cell.kind == "code"):
        yield "All code."
    else:
        yield "The steps of each calculation with their constants, variables and file names."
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
    yield from method_value_sentences(method, marked.constants)
    if marked.untyped_words:
        yield f"These words and numbers in the fixed text, which you did not type: {listed(marked.untyped_words)}."
    for owner, name, numbers in _named_numbers(method, marked):
        yield f"That the steps single out {listed(numbers)}, from the column {fence(name)} of {fence(owner)}."
    if signer := own_signer():
        yield f"The name of your signing key, {fence(signer.name)}."


def method_value_sentences(method: Method, typed: Collection[object] | None = None) -> Iterator[str]:
    """Yields the values that a method itself holds. None is cut off, since any one of them could be a name.

    Args:
        typed: the constants of the notebook's code. With them, the compiler's own texts are not listed.
    """
    categories = listed_categories(method)
    if categories:
        yield f"These categories of the data: {listed(map(repr, sorted(categories)))}."
    if method.public_files:
        yield f"The whole of {listed(fence(file.path) for file in method.public_files)}."
    texts = {
        text for text in literal_texts(method) if typed is None or text in typed or not is_from_library(text)
    }
    texts = {_UNICODE_RANGES.sub("…", text) for text in texts} | _option_texts(method)
    known = categories | {column for source in method.sources.values() for column in source.columns}
    if others := sorted(text for text in texts - known if text.strip()):
        yield f"These texts in the steps: {listed(map(repr, others))}."


def naming_warnings(method: Method, marked: MarkedNotebook) -> Iterator[str]:
    """Yields a warning for each column of names that has a value in the steps, as in a filter that drops someone."""
    return named_people_warnings(method, marked.tables, marked.review._people)


def named_people_warnings(method: Method, tables: Tables, by_source: Mapping[str, People]) -> Iterator[str]:
    """As `naming_warnings`, given the people of each source."""
    texts = (listed_categories(method) | literal_texts(method)) - {""}
    nodes = distinct_nodes(tuple(method.outputs.values()))
    read = {node.name for node in nodes if isinstance(node, Column)}
    for source, people in by_source.items() if texts else ():
        table = tables[source].table
        for name in sorted((people.names | people.name_parts).intersection(table.names)):
            column = table.column(name)
            if column.type.kind != "text":
                continue
            holders: dict[str, set[int]] = {}
            for text, person in zip(cell_texts(column), people.numbers.tolist(), strict=False):
                if text and text in texts:
                    holders.setdefault(text, set()).add(person)
            # In a column such as surnames or free text, only a rare value points to someone.
            named = [text for text, own in holders.items() if name in people.names or len(own) < FEW_ROWS]
            if named and name not in read:
                # The steps then mean the category, such as a team that is called like someone.
                named = sorted(set(named) - _common_categories(table, people, read))
            if named:
                values = listed(map(repr, sorted(named)))
                yield f"The public steps name {values}, from the column {fence(name)} of {fence(source)}."


def _common_categories(table: Table, people: People, columns: Container[str]) -> set[str]:
    """Returns the texts that many people share in one of these columns."""
    common: set[str] = set()
    for column in table.columns:
        if column.name in columns and column.type.kind == "text":
            holders = set(zip(cell_texts(column), people.numbers.tolist(), strict=False))
            counts = Counter(text for text, _ in holders)
            common.update(text for text, count in counts.items() if text and count >= FEW_ROWS)
    return common


def _option_texts(method: Method) -> set[str]:
    """The strings in the reading options that speak of values, such as a filter of rows."""
    readings = (source.reading for source in method.sources.values() if source.reading)
    literals = (
        text for reading in readings for name, text in reading.options.items() if name in _VALUE_OPTIONS
    )
    nodes = (node for text in literals for node in ast.walk(ast.parse(text, mode="eval")))
    return {node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)}


def _named_numbers(method: Method, marked: MarkedNotebook) -> Iterator[tuple[str, str, list[str]]]:
    """Yields each source and column of people's numbers, with those that the steps compare it with."""
    compared: dict[str, set[str]] = {}
    for node in distinct_nodes(tuple(method.outputs.values())):
        if isinstance(node, Call) and node.function in _EQUALITIES:
            numbers = {arg.value for arg in node.args if isinstance(arg, Literal) and arg.type == "number"}
            for name in columns_of(node) if numbers else ():
                compared.setdefault(name, set()).update(numbers)
    for source, people in marked.review._people.items():
        table = marked.tables[source].table
        for name in sorted(people.names.intersection(compared, table.names)):
            if named := compared[name].intersection(cell_texts(table.column(name))):
                yield source, name, sorted(named)
