"""Takes the filters out of the rows that an aggregate reads, so that each test can be applied to every row."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, NamedTuple

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import is_guard
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Column,
    Expr,
    Unsupported,
    all_of,
    call,
    content_text,
    substitute,
)
from zkp_nb.stories.methods.checks.cumulative.splits import PARTNER
from zkp_nb.stories.questions.conditions import FALSE, required_parts
from zkp_nb.stories.questions.joins import optional_sides
from zkp_nb.stories.questions.terms import POSITION, Terms, source_column

_ROW: Final = "(row of the source)"


class Unfiltered(NamedTuple):
    """Some rows before their filters. A union has one of these for each input.

    Attributes:
        plan: has the columns of its sources under the names of their terms, and keeps rows without a partner.
        terms: each column of the original rows, as an expression on `plan`.
        conditions: what a row of `plan` must meet to be one of the original rows.
        excluding: the tables that only exclude rows, in an anti join.
    """

    plan: op.Plan
    terms: Mapping[str, Expr]
    conditions: tuple[Expr, ...] = ()
    excluding: tuple[str, ...] = ()

    def term(self, expr: Expr) -> Expr:
        """An expression on the original rows, as one on `plan`."""
        return substitute(expr, {Column(name=name): term for name, term in self.terms.items()})


def row_number_of(table: str) -> Column:
    """The column that says which row of a source a row has. It is null where a join found none."""
    return source_column(table, _ROW)


def unfiltered(rows: op.Plan, terms: Terms) -> list[Unfiltered]:
    """The rows of a plan without checks. Raises `Unsupported` for a step that mixes rows in any other way."""
    match rows:
        case op.Scan():
            return [_scan(rows, terms)]
        case op.Filter():
            return [_filter(rows, part) for part in unfiltered(rows.input, terms)]
        case op.Project():
            return [_project(rows, part) for part in unfiltered(rows.input, terms)]
        case op.Sort(limit=None, offset=0):
            return unfiltered(rows.input, terms)
        case op.Window():
            return _window(rows, terms)
        case op.Union():
            return _union(rows, terms)
        case op.Join(how="inner") if rows.on == TRUE and any(map(is_guard, op.inputs_of(rows))):
            return unfiltered(rows.right if is_guard(rows.left) else rows.left, terms)
        case op.Join():
            lefts = unfiltered(rows.left, terms)
            rights = unfiltered(rows.right, terms)
            return [_join(rows, left, right, terms) for left in lefts for right in rights]
    raise Unsupported("The rows cannot be split into cells.")


def _scan(scan: op.Scan, terms: Terms) -> Unfiltered:
    own_terms = {name: source_column(scan.table, name) for name in terms.schemas[scan.table]}
    columns = [op.Named(name=term.name, expr=Column(name=name)) for name, term in own_terms.items()]
    number = row_number_of(scan.table)
    columns.append(op.Named(name=number.name, expr=number))
    if scan.position is not None:
        own_terms[scan.position] = number
    numbered = op.Scan(table=scan.table, position=number.name)
    return Unfiltered(op.Project(input=numbered, columns=tuple(columns)), own_terms)


def _filter(step: op.Filter, rows: Unfiltered) -> Unfiltered:
    return rows._replace(conditions=(*rows.conditions, *required_parts(rows.term(step.predicate))))


def _project(step: op.Project, rows: Unfiltered) -> Unfiltered:
    return rows._replace(terms={column.name: rows.term(column.expr) for column in step.columns})


def _union(step: op.Union, terms: Terms) -> list[Unfiltered]:
    names = list(terms.relation(step).terms)
    parts = []
    for source in step.inputs:
        pairs = list(zip(names, op.names_of(source, terms.schemas), strict=True))
        for part in unfiltered(source, terms):
            parts.append(part._replace(terms={name: part.terms[original] for name, original in pairs}))
    return parts


def _window(step: op.Window, terms: Terms) -> list[Unfiltered]:
    """A window depends on the filters before it, so the rows that they reject get partitions of their own."""
    parts = unfiltered(step.input, terms)
    window_terms = terms.relation(step).terms
    if all(window_terms[measure.name] == POSITION for measure in step.measures):
        renumbered = []
        for part in parts:
            places = {measure.name: part.term(measure.order[0].expr) for measure in step.measures}
            renumbered.append(part._replace(terms={**part.terms, **places}))
        return renumbered
    if len(parts) > 1:
        raise Unsupported("A window over stacked tables cannot be split into cells.")
    (rows,) = parts
    window = op.map_expressions(step, rows.term)
    columns = {measure.name: _column_for(window_terms[measure.name]) for measure in step.measures}
    measures = (
        measure.model_copy(update={"name": columns[measure.name].name}) for measure in window.measures
    )
    is_kept = [call("coalesce", all_of(rows.conditions), FALSE)] if rows.conditions else []
    plan = op.Window(input=rows.plan, partition=(*window.partition, *is_kept), measures=tuple(measures))
    return [rows._replace(plan=plan, terms={**rows.terms, **columns})]


def _column_for(window: Expr) -> Column:
    return source_column("", sha256_hex(content_text(window).encode()))


def _join(step: op.Join, left: Unfiltered, right: Unfiltered, terms: Terms) -> Unfiltered:
    """A full join, with the match as a condition. The filters of an optional side become part of the match."""
    sides = []
    conditions: list[Expr] = []
    required: list[Expr] = []
    compared: dict[str, Expr] = {}
    joined: dict[str, Expr] = {}
    for original, rows in (step.left, left), (step.right, right):
        is_optional = original in optional_sides(step)
        marker = source_column(" and ".join(op.tables_of(rows.plan)), PARTNER)
        columns = [
            op.Named(name=name, expr=Column(name=name)) for name in op.names_of(rows.plan, terms.schemas)
        ]
        sides.append(op.Project(input=rows.plan, columns=(*columns, op.Named(name=marker.name, expr=TRUE))))
        is_absent = call("is_null", marker)
        if is_optional:
            required += rows.conditions
        else:
            conditions += (*rows.conditions, call("not", is_absent))
        if is_optional and step.how == "anti":
            conditions.append(is_absent)
        elif rows.conditions and step.how == "full":
            conditions.append(call("or", is_absent, all_of(rows.conditions)))
        compared |= rows.terms
        for name, term in rows.terms.items():
            is_kept = isinstance(term, Column) or not is_optional
            joined[name] = term if is_kept else call("case", is_absent, NULL, term)
    on = all_of([Unfiltered(step, compared).term(step.on), *required])
    plan = op.Join(how="full", left=sides[0], right=sides[1], on=on)
    excluding = op.tables_of(step.right) if step.how == "anti" else right.excluding
    return Unfiltered(plan, joined, tuple(conditions), (*left.excluding, *excluding))
