"""Takes needless witness columns out of a finished circuit (specification, lean circuits: spare columns)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import (
    Balance,
    Constraint,
    IsZero,
    Nonnegative,
    PublicRows,
    Side,
    Zero,
    shuffle_columns,
    wires_of,
)
from zkp_nb.circuits.plans.terms import ONE, ZERO, Form, Term, Wire


def drop_spare_columns(circuit: Circuit, outputs: Collection[str]) -> None:
    """Rewrites the constraints without the copies that nothing reads, and without those of these datasets' columns."""
    circuit.run_deferred()
    _rewrite(circuit, _shorter_lookups(circuit.constraints))
    if shown := _output_copies(circuit.constraints, outputs):
        readers = (each for each in circuit.constraints if not shown.keys().isdisjoint(wires_of(each)))
        _rewrite(circuit, {reader: _constraint_with(shown, reader) for reader in readers})


def _rewrite(circuit: Circuit, rewritten: Mapping[Constraint, Constraint]) -> None:
    constraints = (rewritten.get(constraint, constraint) for constraint in circuit.constraints)
    circuit.constraints = dict.fromkeys(
        constraint for constraint in constraints if not isinstance(constraint, Zero) or constraint.terms
    )
    circuit.task_rows = {rewritten.get(task, task): rows for task, rows in circuit.task_rows.items()}


def _shorter_lookups(constraints: Collection[Constraint]) -> dict[Constraint, Constraint]:
    """Returns each lookup that has a copy with no other read, and the same lookup without such copies."""
    reads = Counter(wire for constraint in constraints for wire in wires_of(constraint))

    def is_free(term: Term) -> bool:
        return term.wire is not None and term.wire.is_witness and reads[term.wire] == 1

    shorter: dict[Constraint, Constraint] = {}
    # A later lookup may be the only reader of an earlier one's copy.
    for lookup in reversed([*constraints]):
        match lookup:
            case Balance(
                left=(ours,), right=(Side(amounts=(uses,)) as theirs,), is_product=False, is_wiring=False
            ):
                if ours.amounts != (ONE,) or not is_free(uses) or not any(map(is_free, ours.key)):
                    continue
            case _:
                continue
        kept = [pair for pair in zip(ours.key, theirs.key, strict=True) if not is_free(pair[0])]
        ours = ours._replace(key=tuple(own for own, _ in kept))
        theirs = theirs._replace(key=tuple(other for _, other in kept))
        shorter[lookup] = replace(lookup, left=(ours,), right=(theirs,))
        reads.subtract(wires_of(lookup))
        reads.update(wires_of(shorter[lookup]))
    return shorter


def _output_copies(constraints: Collection[Constraint], outputs: Collection[str]) -> dict[Wire, Wire]:
    """Returns the witness columns that equal a vector of an output on every row, each with that vector."""
    shuffled = shuffle_columns(constraints)
    zeros = (zero for zero in constraints if isinstance(zero, Zero) and zero.weight == ONE)
    shown: dict[Wire, Wire] = {}
    for term in (term for zero in zeros for term in zero.terms if not term.products):
        match term.linear:
            case ((copy, 1), (cell, -1)), 0 if copy.is_witness and cell.dataset in outputs:
                if copy not in shuffled:
                    shown.setdefault(copy, cell)
    return shown


def _constraint_with(shown: Mapping[Wire, Wire], constraint: Constraint) -> Constraint:
    """Returns a constraint that reads other columns in place of some."""

    def terms(given: Iterable[Term]) -> tuple[Term, ...]:
        return tuple(_term_with(shown, term) for term in given)

    def sides(given: Iterable[Side]) -> tuple[Side, ...]:
        return tuple(
            Side(side.rows, _term_with(shown, side.weight), terms(side.key), terms(side.amounts))
            for side in given
        )

    if isinstance(constraint, Balance):
        right = constraint.right if isinstance(constraint.right, PublicRows) else sides(constraint.right)
        return replace(constraint, left=sides(constraint.left), right=right)
    weight = _term_with(shown, constraint.weight)
    match constraint:
        case Zero():
            remaining = tuple(term for term in terms(constraint.terms) if term != ZERO)
            return replace(constraint, weight=weight, terms=remaining)
        case Nonnegative():
            return replace(constraint, weight=weight, term=_term_with(shown, constraint.term))
        case IsZero():
            term, result = terms([constraint.term, constraint.result])
            return replace(constraint, weight=weight, term=term, result=result)


def _term_with(shown: Mapping[Wire, Wire], term: Term) -> Term:
    def form_with(form: Form) -> Form:
        factors = Counter[Wire]()
        for wire, factor in form[0]:
            factors[shown.get(wire, wire)] += factor
        return tuple(sorted((wire, factor) for wire, factor in factors.items() if factor)), form[1]

    products = tuple((factor, tuple(map(form_with, forms))) for factor, forms in term.products)
    return replace(term, linear=form_with(term.linear), products=products)
