"""Computes what is the same on every row once, in the space of one row (specification, shortcuts: totals).

A window without partitions has one group. A lookup copies that group's terms to every live row, and such a copy is a
*total*. The *twin* of a value whose columns are all totals is the same value in the space of one row. In
`(x - avg(x) OVER ()) / sqrt(var_samp(x) OVER ())`, the root and its reciprocal are computed from the twin of the
variance, and are *spread* to the rows by the same lookup.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from math import prod
from typing import TYPE_CHECKING, Final, cast

from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.shortcuts import take_shortcut
from zkp_nb.circuits.plans.terms import Form, Term, lift
from zkp_nb.circuits.plans.values import Value

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.keys import Groups

_GROUP: Final = "group of totals"
_TOTAL: Final = "total"

_KINDS: Final = ("number", "bool", "null", "float64", "real")
"""The gadgets of strings and times keep tables for each space, so their totals are left alone."""


def broadcast(rows: Rows, groups: Groups, value: Value) -> Value:
    """A value of each group on all of its rows. That of a single group becomes a total if the prover chooses so."""
    is_site = groups.key is None and rows.count > 1 and value.kind in _KINDS
    if is_site and take_shortcut(rows, lambda: True, lambda _: None):
        rows.circuit.has_totals = True
        groups.rows.remember(_GROUP, groups)
        return spread(rows, value)
    return value.of_terms(iter(groups.broadcast(value.terms)))


def has_totals(rows: Rows) -> bool:
    """Whether values can be spread to these rows."""
    return rows.circuit.has_totals and rows.recall(_GROUP) is not None


def one_row(rows: Rows) -> Rows:
    """The row of the twins, for rows that have totals."""
    return _group_of(rows).heads


def spread(rows: Rows, value: Value) -> Value:
    """A value of the one row, as a total of rows that have totals."""
    group = _group_of(rows)
    terms = [term.flat() for term in value.terms]
    copies = group.broadcast(terms)
    for term, copy in zip(terms, copies, strict=True):
        if copy.wire:
            group.rows.remember((_TOTAL, copy.wire), term)
    return _moved(value.of_terms(iter(copies)), group.heads, rows)


def is_total(rows: Rows, term: Term) -> bool:
    """Whether all columns of a term are totals. A constant has none."""
    return all(rows.recall((_TOTAL, wire)) is not None for wire in term.wires())


def twin_of_term(rows: Rows, term: Term) -> Term:
    """The twin of a term that `is_total`.

    Its interval follows from those of the one row. The term's own may rest on a check of the live rows, which proves
    nothing if there are none.
    """

    def twin_of(form: Form) -> Term:
        wires, constant = form
        summands = (cast("Term", rows.recall((_TOTAL, wire))) * factor for wire, factor in wires)
        return sum(summands, lift(constant))

    products = (prod(map(twin_of, forms), start=lift(factor)) for factor, forms in term.products)
    return sum(products, twin_of(term.linear))


def has_twin(rows: Rows, value: Value) -> bool:
    """Whether a value is a constant or a total."""
    return has_totals(rows) and value.kind in _KINDS and all(is_total(rows, term) for term in value.terms)


def twin(rows: Rows, value: Value) -> Value:
    """The twin of a value that has one."""
    terms = (twin_of_term(rows, term) for term in value.terms)
    return _moved(value.of_terms(terms), rows, one_row(rows))


def are_totals(rows: Rows, *values: Value) -> bool:
    """Whether the values have twins, and are not all constants."""
    if not all(has_twin(rows, value) for value in values):
        return False
    return any(term.constant is None for value in values for term in value.terms)


def compute(rows: Rows, gadget: Callable[..., Value], *values: Value) -> Value:
    """`gadget(rows, *values)`, which is computed in the one row if the values are totals."""
    if not are_totals(rows, *values):
        return gadget(rows, *values)
    return spread(rows, gadget(one_row(rows), *(twin(rows, value) for value in values)))


def _group_of(rows: Rows) -> Groups:
    return cast("Groups", rows.recall(_GROUP))


def _moved(value: Value, source: Rows, target: Rows) -> Value:
    """The value with the addends that counted on the source's rows counting on the target's."""
    if value.approximation is None:
        return value
    addends = (addend._replace(on=target) for addend in value.approximation.addends if addend.on is source)
    return replace(value, approximation=replace(value.approximation, addends=tuple(addends)))
