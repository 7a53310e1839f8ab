"""A relation during lowering: live rows of a space, and the value of each column on them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace

from zkp_nb.circuits.plans.calls import evaluate
from zkp_nb.circuits.plans.floats.reals import as_real, coarsen_units_to_fit, to_fixed
from zkp_nb.circuits.plans.functions import is_true
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.labels import pack_label_literals, unify_encoding
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, select
from zkp_nb.circuits.plans.values import Value, need_reals, of_literal, rebuild, terms_of, unify
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Opaque, Unsupported
from zkp_nb.formats.plan.functions import FUNCTIONS as DECLARED
from zkp_nb.formats.plan.functions import UNKNOWN
from zkp_nb.srs import MAX_ROWS
from zkp_nb.util.arrays import np


class Relation:
    """Columns are terms, so selecting, renaming and linear arithmetic cost nothing."""

    def __init__(self, rows: Rows, columns: Mapping[str, Value]) -> None:
        self.rows, self.columns = rows, dict(columns)
        self._values: dict[Expr, Value] = {}

    def value(self, expr: Expr) -> Value:
        """An expression on every live row."""
        if isinstance(expr, Column):
            return self.columns[expr.name]
        if isinstance(expr, Literal):
            value = of_literal(expr)
            if self.rows.circuit.is_resolved and value.kind == "number":
                # `unify` turns a number that has its literal into a float, which must not change it.
                number = value.number.low * value.unit
                return value if float(number) == number else replace(value, literal=None)
            return value if self.rows.circuit.is_resolved else replace(value, has_full_weights=True)
        if isinstance(expr, Opaque):
            raise Unsupported(expr.reason or "Only a whole output column can be left unproven.")
        if expr not in self._values and (nested := self._nested_string_call(expr)):
            self._values[expr] = nested
        if expr not in self._values:
            args, strict = [*map(self.value, expr.args)], self.rows.circuit.strict
            with strict.call_scope(expr) if strict else nullcontext():
                self._values[expr] = evaluate(self.rows, expr.function, args)
        return self._values[expr]

    def _nested_string_call(self, expr: Call) -> Value | None:
        """Returns the value of a call that reads an intermediate string, and None for any other."""
        made = (DECLARED.get(arg.function, UNKNOWN).result for arg in expr.args if isinstance(arg, Call))
        if not self.rows.circuit.is_lean or "text" not in made:
            return None
        from zkp_nb.circuits.plans.strings.nested import NestedCalls  # Other plans are verified without it.

        return NestedCalls(self.rows, self.value, self._values).evaluate(expr)

    def all_true(self, conditions: Iterable[Expr]) -> Term:
        """The bit that all conditions are true."""
        return all_bits([is_true(self.value(each)) for each in conditions])

    def where(self, bit: Term) -> Relation:
        """The live rows on which the bit is 1."""
        if bit == ONE:
            return self
        filtered = Relation(self.rows.where(bit), self.columns)
        filtered._values.update(self._values)
        return filtered

    def select(self, names: Collection[str]) -> dict[str, Value]:
        """Those of its columns that are named."""
        return {name: value for name, value in self.columns.items() if name in names}


def null_unless(bit: Term, value: Value) -> Value:
    """The value where the bit is 1, and null elsewhere, whatever its terms hold there."""
    if bit == ONE:
        return value
    null = Value(value.kind, ZERO, ONE, words=(ZERO,) * len(value.words))
    terms = (select(bit, *pair) for pair in zip(value.terms, null.terms, strict=True))
    return replace(value.of_terms(terms), literal=None)


def union(*relations: Relation) -> Relation:
    """The rows of relations with the same column names, in a space that has room for all."""
    sides = [relation.rows for relation in relations]
    circuit = sides[0].circuit

    def unify_column(name: str) -> list[Value]:
        parts = [relation.columns[name] for relation in relations]
        has_floats = any(part.kind in ("real", "float64") for part in parts)
        if circuit.strict and circuit.strict.are_fractions(*parts) and has_floats:
            parts = [*map(as_real, sides, parts)]
        elif need_reals(*parts):
            parts = [to_fixed(side, part, 120) for side, part in zip(sides, parts, strict=True)]
            parts = [*coarsen_units_to_fit(parts)] if circuit.version > 1 else parts
        return unify(*unify_encoding(sides, pack_label_literals(sides[0], parts)))

    unified = {name: unify_column(name) for name in relations[0].columns}
    values = [{name: parts[at] for name, parts in unified.items()} for at in range(len(sides))]
    terms = [*map(terms_of, values)]
    count = sum(side.count for side in sides)
    if count > MAX_ROWS:
        raise Unsupported(
            f"The inputs of a union or an outer join have more than {MAX_ROWS:,} rows together."
        )
    space = circuit.space(count)

    def concat(parts: Sequence[Term]) -> Term:
        if len({*parts}) == 1 and parts[0].constant is not None:
            return parts[0]
        return space.wire(
            min(part.low for part in parts),
            max(part.high for part in parts),
            lambda: np.concatenate([side.values(part) for side, part in zip(sides, parts, strict=True)]),
        )

    rows = Rows(space, space.bit(lambda: np.concatenate([each.mask for each in sides])))
    copies = [*map(concat, zip(*terms, strict=True))]
    left = [side.side([ONE, *own]) for side, own in zip(sides, terms, strict=True)]
    circuit.balance(left, [rows.side([ONE, *copies])])
    columns = rebuild(values[0], copies)
    return Relation(
        rows, {name: replace(value, clean=False, literal=None) for name, value in columns.items()}
    )
