"""A small plan around each gadget, compiled by the code that verifiers run."""

from __future__ import annotations

from collections.abc import Callable
from decimal import ROUND_HALF_UP, Decimal
from itertools import product
from math import ceil, floor
from operator import eq, ge, lt, neg
from typing import NamedTuple

import numpy as np
import pandas as pd

from tests.circuits.statements.plans.building import P, T, number, ordered, select
from tests.compatibility.examples import Frames
from tests.soundness.search.plans import claim_of_plan
from tests.soundness.search.system import R
from tests.soundness.search.target import Target
from zkp_nb.circuits.plans.inlining import WitnessLayout
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.type_safety import unproven_types
from zkp_nb.formats.plan.expressions import Column, Expr, call
from zkp_nb.proving.statements.type_safety import type_statements
from zkp_nb.table import to_ints

from .conditions import RowSystem

WIDE = (7, 0, -12, 2**62, -(2**62) - 1)
SMALL = (7, 0, -12, 3)
NULLABLE = (7, 0, -12, None)
TRUTH = (True, False, None)
CENTS = tuple(map(Decimal, ("1.25", "-2.50", "0.00", "7.49")))
COMPARISONS = {"<": lt, ">=": ge}

A, B, C = (Column(name=name) for name in "abc")


class Gadget(NamedTuple):
    """An expression of the columns `a`, `b` and `c`.

    Attributes:
        reference: its value in Python.
        samples: values of each column. They decide its type and its window, and give the honest witnesses.
    """

    expr: Expr
    reference: Callable[..., object]
    samples: list[tuple[object, ...]]


def _unless_null(function):
    return lambda *values: None if None in values else function(*values)


def _remainder(a, b):
    return abs(a) % abs(b) * (-1 if a < 0 else 1) if b else None


def _three_valued(dominant):
    return lambda *values: dominant if dominant in values else None if None in values else not dominant


def _bins(*tests):
    """The gadget for a `case` that gives 1, 3, 9, ... by the first true comparison of `a` with a bound, or else -5."""
    branches = [
        part
        for at, (name, bound) in enumerate(tests)
        for part in (call(name, A, number(bound)), number(3**at))
    ]

    def reference(a):
        return next((3**at for at, (name, bound) in enumerate(tests) if COMPARISONS[name](a, bound)), -5)

    return Gadget(call("case", *branches, number(-5)), reference, [SMALL])


LEAN_GADGETS = {
    "ascending-bins": _bins(("<", 0), ("<", 3), ("<", 7)),
    "bins-from-both-ends": _bins((">=", 7), ("<", 0), (">=", 3)),
    "shared-product": Gadget(
        call("*", call("+", call("*", A, B), number(1)), call("-", number(2), call("*", A, B))),
        lambda a, b: (a * b + 1) * (2 - a * b),
        [SMALL, SMALL],
    ),
}
"""For the products that version 5 does not store."""

GADGETS = {
    "is-zero": Gadget(call("=", A, number(0)), lambda a: a == 0, [WIDE]),
    "equality": Gadget(call("=", A, B), _unless_null(eq), [NULLABLE, NULLABLE]),
    "comparison": Gadget(call("<", A, B), lt, [WIDE, WIDE]),
    "comparison-in-window": Gadget(call("<", A, B), _unless_null(lt), [NULLABLE, SMALL]),
    "abs": Gadget(call("abs", A), abs, [WIDE]),
    "range": Gadget(call("neg", A), neg, [WIDE]),
    "window": Gadget(call("neg", A), neg, [(7, -(2**20))]),
    "division-by-constant": Gadget(call("floor", call("/", A, number(7))), lambda a: a // 7, [WIDE]),
    "division": Gadget(call("floor", call("/", A, B)), lambda a, b: a // b if b else None, [SMALL, SMALL]),
    "remainder": Gadget(call("%", A, B), _remainder, [SMALL, SMALL]),
    "floor": Gadget(call("floor", A), floor, [CENTS]),
    "ceil": Gadget(call("ceil", A), ceil, [CENTS]),
    "round": Gadget(call("round", A, number(0)), lambda a: int(a.to_integral(ROUND_HALF_UP)), [CENTS]),
    "and": Gadget(call("and", A, B), _three_valued(False), [TRUTH, TRUTH]),
    "or": Gadget(call("or", A, B), _three_valued(True), [TRUTH, TRUTH]),
    "not": Gadget(call("not", A), _unless_null(lambda a: not a), [TRUTH]),
    "case": Gadget(call("case", A, B, C), lambda a, b, c: b if a else c, [TRUTH, NULLABLE, NULLABLE]),
    "coalesce": Gadget(call("coalesce", A, B), lambda a, b: b if a is None else a, [NULLABLE, NULLABLE]),
}


def _witness_columns(plan, records, program):
    """Returns the inline columns and those of the witness table, in the order of the lowering."""
    layout = WitnessLayout(plan.circuit(Builder(records)))
    labels = [aux.label for aux in program.aux]
    columns = {wire: ("aux", 0, labels.index(f"plan/{wire.column}")) for wire in layout.inline}
    for dataset, wires in zip(plan.witnesses, layout.tabled.values(), strict=True):
        columns |= {wire: (dataset, at, "value") for at, wire in enumerate(wires)}
    return [columns[wire] for wire in sorted(columns)]


class CompiledGadget:
    """The statement `z = expr` about a table of so many rows, with the type proofs that a verifier demands.

    Attributes:
        inputs, wires, outputs: the variables of the input table, the witness columns and the output table.
        honest: the prover's witness for each combination of the samples.
    """

    def __init__(self, gadget: Gadget, rows: int, version: int) -> None:
        samples = [(gadget.reference(*values), *values) for values in product(*gadget.samples)]
        columns = zip("zabc", zip(*samples, strict=True), strict=False)
        frame = pd.DataFrame({name: pd.array(cells) for name, cells in columns})
        frame = frame.take(np.arange(rows) % len(samples)).reset_index(drop=True)
        source = frame.drop(columns="z")
        claim = claim_of_plan(select(ordered(T, P), z=gadget.expr), version, t=source)
        target = Target(Frames(frame[["z"]], [claim], None, [source], narrow=False))
        plan, records = target.statement, target.records

        statements = [plan, *type_statements(unproven_types(plan, records))]
        programs = [program for statement in statements for program in statement.programs(records)]
        names = {key: f"{records[key[0]].columns[key[1]].name}.{key[2]}" for key in target.honest}
        system = RowSystem(programs, names, rows)
        self.conditions, self.symbols = system.conditions, system.ring.gens
        self.inputs, self.wires, self.outputs = (
            [at for at, key in enumerate(system.columns) if key[0] in datasets]
            for datasets in (plan.inputs, plan.witnesses, plan.outputs)
        )
        if plan.inlines:
            self.wires = [*map(system.columns.index, _witness_columns(plan, records, programs[0]))]

        tables = {dataset: subject.table for dataset, subject in target.subjects.items()}
        witnesses = [aux for statement in statements for aux in statement.witness(records, tables)]
        cells = target.honest | {
            ("aux", program, at): to_ints(column[: len(samples)])
            for program, aux in enumerate(witnesses)
            for at, column in enumerate(aux)
        }
        self.honest = [
            {at: cells[key][row] % R for at, key in enumerate(system.columns)} for row in range(len(samples))
        ]
