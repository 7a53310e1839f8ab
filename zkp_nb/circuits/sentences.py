"""The sentence of a statement, with the notes that only the records of its tables can add: which columns were rounded
before they were committed, and how nulls are treated in columns that can have them.

The minimum of a rounded column need not be that of the frame, and `not (age < 18)` holds for a null age.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence, Set
from itertools import groupby
from typing import Any

from zkp_nb.circuits.expressions.number_format import unit_text
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.traits import Nulls
from zkp_nb.circuits.wording import listed, name_of, names_of, quoted
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import DatasetRecord


def sentence_with_notes(
    statement: Statement, records: Records, names: Mapping[str, str] | None = None
) -> str:
    """The statement in plain English.

    Args:
        records: of every dataset that it names, by id.
        names: of these, where others are mentioned beside it.
    """
    names = names or names_of(records)
    sentences = (claim.sentence_for(records, names) for claim in statement.parts)
    return " ".join([*sentences, *table_notes(statement, records, names)])


def table_notes(statement: Statement, records: Records, names: Mapping[str, str]) -> list[str]:
    """Returns the sentences on a statement's empty outputs, and on its inputs' rounding and nulls."""
    claims = statement.parts
    notes = [
        f"{name_of(names, table)} has no rows." for table in statement.outputs if not records[table].n_rows
    ]
    for dataset in statement.inputs:
        about = [each for each in claims if dataset in each.inputs]
        columns = {
            name: digits for part in about for name, digits in _rounded_columns(part, dataset, records)
        }
        if columns:
            notes.append(f"{name_of(names, dataset)} was committed with {rounding_text(columns)}.")
        if nullable := {column.name for column in records[dataset].columns if column.nullable}:
            notes += _null_notes(about, dataset, nullable)
    return [*dict.fromkeys(notes)]


def _null_notes(claims: Sequence[Statement], dataset: str, nullable: Set[str]) -> Iterator[str]:
    """How claims treat the nulls of an input, where their sentences could be read otherwise."""
    compared, skipped, keys = set[str](), set[str](), set[str]()
    for claim in claims:
        # Missing labels can make a score look better.
        compared |= claim.outcomes
        if claim.null_rule is Nulls.SKIPPED:
            skipped |= _used_columns(claim, ())
        elif claim.null_rule is Nulls.UNMATCHED and dataset == claim.inputs[0]:
            keys.update(claim.parameters()["on"])
        elif claim.null_rule is Nulls.FALSE:
            compared |= _negated_columns(claim.parameters())
    if columns := sorted(nullable & compared):
        yield f"Comparisons of nulls, of which {listed(map(quoted, columns))} may have some, count as no."
    if columns := sorted(nullable & skipped):
        yield f"Rows with a null in {listed(map(quoted, columns), 'or')} are left out."
    if columns := sorted(nullable & keys):
        yield f"A null in {listed(map(quoted, columns), 'or')} matches nothing."


def _negated_columns(parameters: Mapping[str, Any]) -> set[str]:
    """Columns under `not` or `!=`, on which pandas and SQL disagree, unless the statement itself says what nulls do."""
    if parameters.get("unknown"):
        return set()
    terms = [*_terms(parameters)]
    negated = (each for each in terms if each["op"] in ("not", "!=") or each.get("sign") == "!=")
    return {name for each in negated for name in _strings(each)} - {
        term["column"] for term in terms if term["op"] == "null"
    }


def _terms(document: object) -> Iterator[Mapping[str, Any]]:
    """Every node of the predicates and formulas in a document."""
    if isinstance(document, Mapping):
        if "op" in document:
            yield document
        document = [*document.values()]
    if isinstance(document, (list, tuple)):
        for child in document:
            yield from _terms(child)


def _rounded_columns(claim: Statement, dataset: str, records: Records) -> Iterator[tuple[str, int]]:
    """The rounded columns of an input whose rounding can affect a claim, with their decimal places.

    These are the columns that the claim compares or calculates with. If cells are only carried over, the frames may
    still differ when an output holds exact numbers under the same name.
    """
    rounded = {
        name: digits for name, digits in rounded_digits(records[dataset]).items() if digits is not None
    }
    if not rounded or claim.reads_only_nulls:
        return
    exact = {
        name
        for table in claim.outputs
        for name, digits in rounded_digits(records[table]).items()
        if digits is None
    }
    named = exact | _used_columns(claim, exact)
    yield from ((name, digits) for name, digits in rounded.items() if name in named)


def _used_columns(claim: Statement, exact: Container[str]) -> set[str]:
    """Columns that are compared or calculated with; strings that are not column names are harmless."""
    if claim.commutes_with_rounding:
        return set()
    if (compared := claim.used_columns(exact)) is not None:
        return {*compared}
    parameters = claim.parameters()
    if claim.outputs and all(isinstance(each, str) for each in parameters.get("columns") or ()):
        parameters.pop("columns", None)  # those that the output has
    return {*_strings(parameters), *_strings(claim.document()["results"])}


def rounded_digits(record: DatasetRecord) -> Mapping[str, int | None]:
    """The decimal places to which columns were rounded; None for those that were not."""
    types = {each.name: ColumnType.from_json(each.type) for each in record.columns}
    return {name: type_.scale if type_.rounded else None for name, type_ in types.items()}


def _strings(document: object) -> Iterator[str]:
    """Every string in a document, including column names, except columns that are only tested for nulls."""
    if isinstance(document, str):
        yield document
    elif isinstance(document, Mapping) and document.get("op") != "null":
        for value in document.values():
            yield from _strings(value)
    elif isinstance(document, (list, tuple)):
        for value in document:
            yield from _strings(value)


def rounding_text(columns: Mapping[str, int]) -> str:
    """`a and b rounded to the nearest multiple of 0.01`."""
    by_digits = groupby(sorted(columns, key=columns.__getitem__), key=columns.__getitem__)
    return listed(
        f"{listed(map(quoted, names))} rounded to the nearest multiple of {unit_text(digits)}"
        for digits, names in by_digits
    )
