"""Provers that have other cells than they should, and make the best witness they can of them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from zkp_nb.circuits.programs.program import Program
from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.bound_table import BoundTable

from .frames import Case, edited
from .model import check


def forged(case: Case, *edits: tuple[BoundTable, str, str, int, Any]) -> list[str]:
    """What is refused where cells are edited behind everybody's back and the witness is made of them.

    Args:
        edits: subject, column, part, row, value.
    """
    tables = dict(case.tables)
    for subject, *edit in edits:
        held = BoundTable(subject.dataset_id, subject.record, tables[subject.dataset_id])
        tables[subject.dataset_id] = edited(held, *edit)
    return _violations(case, tables)


def claimed(case: Case, **changes: Any) -> list[str]:
    """What is refused where the statement says something else and the witness is made for that."""
    honest = case.statement
    case.statement = type(honest).model_validate(dict(honest) | changes)
    try:
        return _violations(case, case.tables)
    finally:
        case.statement = honest


def _violations(case: Case, tables: dict[str, Any]) -> list[str]:
    statement: Statement = case.statement
    witness = [list(aux) for aux in statement.witness(case.records, tables)]
    return case.violations(witness, tables)


def witness_of(case: Case) -> BoundTable:
    """The table that was committed for the proof alone."""
    (dataset,) = case.statement.witnesses
    return case.subjects[dataset]


def write_numbers(aux: dict[str, list[int]], number: int, values: Mapping[int, int]) -> None:
    """Gives some rows other numbers of the prover's own, by their limbs, and counts these as they would be counted.

    The highest limb takes what the others leave: a number that is out of range has one, too.
    """
    counts = aux["range/multiplicity"]
    bits = len(counts).bit_length() - 1
    labels = [label for label in aux if label.startswith(f"number/{number}/")]
    for row, value in values.items():
        for at, label in enumerate(labels):
            rest = value >> bits * at
            limb = rest if at == len(labels) - 1 else rest % len(counts)
            counts[aux[label][row] % len(counts)] -= 1
            counts[limb % len(counts)] += 1
            aux[label][row] = limb


def read_number(aux: Mapping[str, list[int]], number: int, row: int) -> int:
    """What the limbs of such a number make up."""
    bits = len(aux["range/multiplicity"]).bit_length() - 1
    limbs = [cells[row] for label, cells in aux.items() if label.startswith(f"number/{number}/")]
    return sum(limb << bits * at for at, limb in enumerate(limbs))


def numbers_of(program: Program) -> list[int]:
    """The numbers of the prover's own that a program has."""
    return sorted({int(each.label.split("/")[1]) for each in program.aux if each.label.startswith("number/")})


def proves(case: Case) -> bool:
    """Whether the witness that the statement makes of its tables satisfies its programs.

    What needs no helper is looked at first, as that is fast: the table of 16-bit values is left aside.
    """
    witness = [list(aux) for aux in case.statement.witness(case.records, case.tables)]
    for program, aux in zip(case.programs, witness, strict=True):
        plain = [each for each in program.constraints if all(leaf.kind != "h" for leaf in each.leaves)]
        ranged = program.aux[-1].label == "range/multiplicity"
        small = replace(
            program,
            aux=program.aux[:-1] if ranged else program.aux,
            helpers=(),
            constraints=tuple(plain),
            sums=tuple(each for each in program.sums if all(leaf.kind != "h" for leaf in each.expr.leaves)),
        )
        if check(small, case.tables, aux[:-1] if ranged else aux):
            return False
    return case.violations(witness) == []
