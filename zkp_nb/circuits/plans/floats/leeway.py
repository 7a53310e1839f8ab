"""What a circuit leaves open: the tolerances of output columns, and the margins of decisions."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import combinations
from typing import Annotated, Final, Literal, TypeAlias

from pydantic import Field

from zkp_nb.circuits.freedom import Bound, number_text, power_of_ten
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.statement import DocumentModel
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.formats.plan import expressions
from zkp_nb.formats.plan.operators import Plan, operators_of, parts_of
from zkp_nb.util.arrays import np
from zkp_nb.util.reasons import Reason

Arithmetic: TypeAlias = Literal["numpy", "python", "float32"] | tuple[int, ...]
"""How the user's library may have computed.

To round to digits, numpy first multiplies by a power of ten, while Python rounds the float itself. DuckDB does the
former in `CAST` and the latter in `round`. A tuple lists the `Leeway.roundings` that follow Python, not numpy.
"""

_MAX_MIXED: Final = 4
"""Roundings for which every mixture is tried. Each costs an evaluation of the plan."""

Decision: TypeAlias = Literal["comparison", "rounding", "sign", "key", "order", "output order"]

FillGap: TypeAlias = Literal["cap", "type"]
"""That the tolerance of a fill is small beside its column, or that its filled cells are floats."""

Exponent: TypeAlias = Annotated[int, Field(ge=-400, le=400)]

_OPEN: Final[dict[Decision, str]] = {
    "comparison": "a comparison of numbers within {} of each other may go either way",
    "rounding": "a number may be off by up to {} before it is rounded",
    "sign": "a number within {} of 0 may count as 0 or have either sign",
    "key": "keys within {} of each other may count as equal or as different",
    "order": "numbers within {} of each other may be in either order",
    "output order": "rows whose sort keys are within {} of each other may be listed in either order",
}


class FloatTerms(DocumentModel):
    """The fields of a statement that `Leeway` gives. The verifier derives them from the choices, and compares."""

    floating: bool
    tolerances: tuple[tuple[str, Exponent], ...]
    margins: tuple[tuple[Decision, Exponent], ...]
    compact: bool = Field(default=False, exclude_if=lambda compact: not compact)
    relative: tuple[tuple[str, Exponent, Exponent], ...] = Field(default=(), exclude_if=lambda rows: not rows)
    tie_margin: Exponent | None = Field(default=None, exclude_if=lambda margin: margin is None)

    def notes(self) -> list[str]:
        """What they leave open, as clauses of the sentence."""
        columns: dict[str, list[str]] = {}
        for name, bound in self.bounds().items():
            columns.setdefault(str(bound), []).append(quoted(name))
        bounds = (f"{listed(names)} to within {bound}" for bound, names in columns.items())
        return [
            *(Reason(text, code="tolerance") for text in bounds),
            *(margin_text(*margin) for margin in self.margins),
            *(
                [f"a calculated float within 1e{self.tie_margin} of a tie may count as tied"]
                if self.tie_margin
                else []
            ),
        ]

    def bounds(self) -> dict[str, Bound]:
        """The tolerance of each column that has one."""
        bounds = {name: Bound(power_of_ten(exponent)) for name, exponent in self.tolerances}
        for name, relative, worst in self.relative:
            absolute = bounds[name].absolute if name in bounds else 0
            bounds[name] = Bound(absolute, power_of_ten(relative), power_of_ten(worst))
        return bounds


def margin_text(decision: Decision, exponent: int) -> str:
    """What a margin leaves open."""
    return _OPEN[decision].format(number_text(power_of_ten(exponent)))


def float32_casts(plan: Plan) -> list[expressions.Expr]:
    """The expressions that a plan casts to float32."""
    calls = (part for step in operators_of(plan) for part in parts_of(step) if type(part) is expressions.Call)
    return [arg for call in calls if call.function == "to_float32" for arg in call.args]


def cast_notes(plan: Plan) -> list[str]:
    """The clause of the sentence for casts to float32, which are carried out only for constants."""
    is_skipped = not all(isinstance(arg, expressions.Literal) for arg in float32_casts(plan))
    return ["casts to FLOAT are taken not to round, except for constants"] if is_skipped else []


@dataclass
class Leeway:
    """Tolerances and margins are powers of ten, and are given by their exponents.

    Attributes:
        floating: decisions and results that could be exact may follow floating point instead. It is public.
        arithmetic: which floating-point arithmetic the prover then emulates.
        tolerances: the absolute ones, by the name of the output column.
        relative: the relative ones, which add to those, each with a bound on the sum of both.
        margins: the largest of each kind of decision.
        tie_margin: of a strict plan, the largest within which approximations count as tied.
        doubts: for the prover, whether each decision or result could be another in some arithmetic.
        roundings: for the prover, whether numpy and Python disagree on each rounding to digits so far.
        allows_compact: the gadgets for large tables may be used.
        is_compact: the circuit depends on `allows_compact`. It is public.
        saw_float32: for the prover, whether the plan has met float32 values.
        assumes_float32: the prover set that beforehand, which the statement does not show.
        has_probabilities: the plan has a distribution function, whose error is absolute however small its value.
        probability_columns: the numbers of the output columns that are computed from a tail probability.
        zero_columns: the output columns whose tolerance may be capped as that of a column of zeros.
        fill_gaps: what the fill of an output column leaves unproven, by the column's name.
    """

    floating: bool = False
    arithmetic: Arithmetic = "numpy"
    tolerances: dict[str, int] = field(default_factory=dict)
    relative: dict[str, tuple[int, int]] = field(default_factory=dict)
    margins: dict[Decision, int] = field(default_factory=dict)
    tie_margin: int | None = None
    doubts: list[Callable[[Arithmetic], bool]] = field(default_factory=list)
    roundings: list[Callable[[], bool]] = field(default_factory=list)
    saw_float32: bool = False
    assumes_float32: bool = False
    has_probabilities: bool = False
    probability_columns: frozenset[int] = frozenset()
    zero_columns: set[str] = field(default_factory=set)
    fill_gaps: dict[str, FillGap] = field(default_factory=dict)
    allows_compact: bool = False
    is_compact: bool = False

    def may_be_compact(self) -> bool:
        """`allows_compact`, for a caller whose part of the circuit depends on it."""
        self.is_compact = self.allows_compact
        return self.is_compact

    def follow(self, arithmetic: Arithmetic | None) -> None:
        """Makes the prover follow this arithmetic; with None, that of real numbers."""
        self.floating, self.arithmetic = arithmetic is not None, arithmetic or "numpy"

    def alternatives(self) -> Iterator[Arithmetic]:
        """The arithmetics that may give another result than this circuit has."""
        known: list[Arithmetic] = ["numpy", "python", "float32"] if self.saw_float32 else ["numpy", "python"]
        return (each for each in known if any(doubt(each) for doubt in self.doubts))

    def mixtures(self) -> Iterator[Arithmetic]:
        """The arithmetics in which some of the roundings so far follow numpy, and others Python."""
        disputed = [at for at, differs in enumerate(self.roundings) if differs()]
        if len(disputed) <= _MAX_MIXED:
            for size in range(1, len(disputed)):
                yield from combinations(disputed, size)

    def current_arithmetic(self) -> Arithmetic:
        """The arithmetic of the call that is being lowered."""
        if isinstance(self.arithmetic, tuple):
            return "python" if len(self.roundings) in self.arithmetic else "numpy"
        return self.arithmetic

    def terms(self) -> FloatTerms | None:
        """The float fields of the statement."""
        if not (
            self.floating
            or self.tolerances
            or self.relative
            or self.margins
            or self.is_compact
            or self.tie_margin
        ):
            return None
        return FloatTerms(
            floating=self.floating,
            tolerances=tuple(self.tolerances.items()),
            margins=tuple(self.margins.items()),
            tie_margin=self.tie_margin,
            compact=self.is_compact,
            relative=tuple((name, *exponents) for name, exponents in self.relative.items()),
        )

    def add_margin(self, decision: Decision, exponent: int) -> None:
        """Records the margin of one decision."""
        self.margins[decision] = max(exponent, self.margins.get(decision, exponent))

    def detect_float32(self, floats: Integers) -> None:
        """Detects an output column computed in float32. Numbers with few digits are no evidence of that."""
        some = floats[np.isfinite(floats) & (np.abs(floats) < 1e38)][:200]
        singles = some.astype(np.float32)
        # A float32 is committed as the decimal that it prints as, unless it was cast to float64.
        is_single = (singles.astype(str).astype(np.float64) == some) | (singles == some)
        self.saw_float32 |= bool(is_single.all()) and any(float(f"{each:.6g}") != each for each in some)


def leeway_of(circuit: Circuit) -> Leeway:
    """The `Leeway` of a circuit."""
    return circuit.once("leeway", Leeway)
