"""The shortcuts for large tables, on small ones: against exact arithmetic, and the rules for taking them."""

import random
from decimal import Decimal, localcontext
from fractions import Fraction

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans.floats_helpers import INF, NAN, X, Y, f, project
from tests.circuits.statements.plans.shortcuts_helpers import (
    AMOUNTS,
    CASES,
    DIVISORS,
    FILLED,
    FLOATS,
    KEPT,
    MEAN,
    PLACE,
    RATIO,
    STANDARDISED,
    TIMES_12,
    TOP,
    VARIANCE,
    every_table_is_large,  # noqa: F401
    filled,
    honest,
    in_order,
    liar,
    result,
    source,
    standardised,
    stated,
)
from zkp_nb.circuits.freedom import Bound
from zkp_nb.circuits.plans import shortcuts
from zkp_nb.circuits.plans.floats import reals, scaled
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.shortcuts import SHORTCUTS_FORMAT, shortcuts_of
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.stories.methods.proving.sources import MethodSources
from zkp_nb.util.float_codes import float_of
from zkp_nb.verification.disclosure.choices import describe_circuit_leaks

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


def bound_of(circuit):
    return str(leeway_of(circuit).terms().bounds()["r"])


def lookups_per_row(circuit, rows):
    """Of 16 bits, as in a large table."""
    widths = (
        getattr(constraint, "width", 0)
        for constraint in circuit.constraints
        if getattr(constraint, "rows", 0) == rows
    )
    return sum(-(-width // 16) for width in widths)


@pytest.mark.parametrize("case", CASES)
def test_ordinary_steps_take_a_shortcut_and_state_their_tolerance(case):
    plan, columns, values, bound = CASES[case]
    circuit = honest(plan, columns, values)
    assert shortcuts_of(circuit).taken
    assert bound_of(circuit) == bound
    plain, _ = evaluated(plan, {"t": source(columns, 9)}, result(values))
    assert lookups_per_row(circuit, 6) + lookups_per_row(circuit, 3) < lookups_per_row(
        plain, 6
    ) + lookups_per_row(plain, 3)


def two_windows(least):
    """The second window has only the rows above a bound, and its total meets one of the first."""
    first = STANDARDISED.input.input
    kept = op.Filter(input=first, predicate=f(">", X, least))
    second = op.Window(input=kept, measures=(op.Measure(name="kept", function="avg", arg=X),))
    spread = f("sqrt", f("+", VARIANCE, Column(name="kept")))
    return project(op.Sort(input=second, keys=(op.SortKey(expr=PLACE),)), r=f("/", f("-", X, MEAN), spread))


def test_totals_of_all_rows_meet_those_of_a_subset():
    values = (KEPT - np.nanmean(AMOUNTS)) / np.sqrt(np.nanvar(AMOUNTS, ddof=1) + KEPT.mean())
    circuit = honest(two_windows(0), {"x": AMOUNTS}, values)
    assert len(shortcuts_of(circuit).taken) == 4
    of_all_rows = (KEPT - np.nanmean(AMOUNTS)) / np.sqrt(np.nanvar(AMOUNTS, ddof=1) + np.nanmean(AMOUNTS))
    assert liar(two_windows(0), {"x": AMOUNTS}, of_all_rows, circuit).is_caught()


def test_totals_of_no_rows_prove_only_the_empty_table():
    assert shortcuts_of(honest(two_windows(10**6), {"x": AMOUNTS}, np.zeros(0))).taken
    with pytest.raises(StatementError):
        honest(two_windows(10**6), {"x": AMOUNTS}, [1 / 3])


NULLS = pd.array([None] * 6, "Int64")


@pytest.mark.parametrize(
    ("divisor", "y"),
    [(MEAN, [0] * 6), (MEAN, NULLS), (f("sqrt", VARIANCE), NULLS)],
    ids=["0", "null", "null root"],
)
def test_a_division_by_a_total_of_zero_or_null_is_null_as_in_the_usual_circuit(divisor, y):
    plan, columns = in_order(f("/", X, divisor), of=Y), {"x": FLOATS, "y": y}
    assert shortcuts_of(honest(plan, columns, [NAN] * 6)).taken
    evaluated(plan, {"t": source(columns, 9)}, result([NAN] * 6))
    for newest_format in 9, SHORTCUTS_FORMAT:
        with pytest.raises(StatementError):
            evaluated(plan, {"t": source(columns, newest_format)}, result(FLOATS * 0))


def test_no_number_is_proven_for_a_division_by_a_deviation_of_zero():
    plan = in_order(f("/", X, f("sqrt", VARIANCE)), of=Y)
    for newest_format in 9, SHORTCUTS_FORMAT:
        with pytest.raises(StatementError):
            evaluated(plan, {"t": source({"x": FLOATS, "y": [0] * 6}, newest_format)}, result(FLOATS * 0))


def test_an_exact_result_stays_exact():
    circuit = honest(in_order(f("*", X, 2)), {"x": FLOATS}, FLOATS * 2)
    assert (shortcuts_of(circuit).taken, leeway_of(circuit).terms()) == ([], None)


def test_a_result_that_the_shortcut_cannot_prove_takes_the_usual_circuit():
    values = AMOUNTS * 12 + 1e-6 / 3
    circuit = honest(TIMES_12, {"x": AMOUNTS}, values)
    assert not shortcuts_of(circuit).taken
    with pytest.raises(StatementError):
        honest(TIMES_12, {"x": AMOUNTS}, values * 1.001)


CANCELLING = np.array([1 / 3, NAN, -1 / 3, 1 / 7, -1 / 7, NAN])
TOTALS_WITH_A_GAP = {
    "infinite": (f("*", TOP, 3), [1 / 3, INF, 2 / 7, 1 / 9, 1 / 7, 1 / 11], INF),
    "subnormal": (f("*", TOP, 2), [5e-324, 1e-323, 0.0, 0.0, 0.0, 0.0], 2e-323),
    "rounded to 0": (f("+", MEAN, f("/", TOP, 10**18)), CANCELLING, 0.0),
}


@pytest.mark.parametrize("case", TOTALS_WITH_A_GAP)
def test_a_fill_that_would_have_a_gap_takes_the_usual_circuit(case):
    total, y, filler = TOTALS_WITH_A_GAP[case]
    x = FLOATS * 1e-310 if case == "subnormal" else FLOATS
    circuit = honest(
        in_order(f("coalesce", X, total), of=Y), {"x": x, "y": y}, np.where(np.isnan(x), filler, x)
    )
    assert (shortcuts_of(circuit).taken, leeway_of(circuit).fill_gaps) == ([], {})


def test_a_statement_names_its_shortcuts_and_what_they_tell():
    statement, records = stated(
        RATIO, source({"x": AMOUNTS, "y": DIVISORS - 8}), result(AMOUNTS / (DIVISORS - 8))
    )
    assert (statement.shortcuts, statement.format_version) == ((1,), 10)
    told = " ".join(describe_circuit_leaks(statement, records, {name: name[:4] for name in records}))
    assert "a divisor has a value that is not positive" in told
    for sites in (), (1, 0), (1, 1), (1, 2), (-1, 1):
        with pytest.raises(StatementError):
            statement.model_copy(update={"shortcuts": sites}).circuit(Builder(records))
    for field in {"version": 2}, {"hides_magnitudes": True}, {"withholds_choices": True}:
        document = statement.document()
        with pytest.raises(StatementError, match="Shortcuts"):
            parse(document | {"parameters": document["parameters"] | field})


@pytest.mark.parametrize(
    "setting", [settings.strict_plans, settings.withholding_choices, settings.hiding_magnitudes]
)
def test_methods_answers_and_safe_outputs_take_none(setting):
    with setting():
        circuit, _ = evaluated(STANDARDISED, {"t": source({"x": AMOUNTS})}, result(standardised(AMOUNTS)))
    assert not shortcuts_of(circuit).taken


def test_a_method_of_version_1_takes_none(project):
    table = pd.DataFrame({"x": [1, 2, 4]})
    outputs = {"thirds": Template(plan=in_order(f("/", X, 3)))}
    method = Method(
        version=1, name="thirds", sources={"t": MethodSource(columns={"x": "number"})}, outputs=outputs
    )
    sources, thirds = MethodSources(method, {"t": table}), pd.DataFrame({"r": table.x / 3})
    with project.workspace.tables.step_scope():
        receipt = OutputStep(project.workspace, thirds, "thirds", sources, method, None).prove()
    assert receipt.file.version < SHORTCUTS_FORMAT


def test_none_is_taken_for_an_older_server():
    statement, _ = stated(TIMES_12, source({"x": AMOUNTS}, 9), result(AMOUNTS * 12))
    assert ("shortcuts" in statement.document()["parameters"], statement.format_version) == (False, 6)


# -- against exact arithmetic -------------------------------------------------------------------------


@pytest.mark.parametrize("seed", range(24))
def test_every_number_that_a_segment_admits_is_within_the_tolerance(seed):
    """Takes both ends of each segment and of the range check, and decodes the floats independently."""
    draw = random.Random(seed)
    end = draw.choice([9, 2047, draw.randrange(9, 2047)])
    magnitude = Fraction(2) ** (end - 1023)
    unit = (
        magnitude
        / 2 ** draw.randrange(20, 90)
        * Fraction(draw.choice([1, 3, 7]), draw.choice([1, 100, 10**6]))
    )
    absolute = draw.choice([None, scaled.ilog10(magnitude) - draw.randrange(6, 16)])
    tolerance = 0 if absolute is None else Fraction(10) ** absolute
    real = reals.new_real(ONE, unit, tolerance * draw.choice([0, Fraction(1, 2)]))
    operand = scaled.Operand(real, draw.choice([0, Fraction(1, 2**38)]))
    check = scaled.Check(absolute, draw.choice(scaled.WIDTHS[:4]), grows=False)
    for segment in scaled._segments(operand, range(end - 8, end), check):
        for low in (0, 2**48 - 1) if segment.first else (0,):
            shown = Fraction(float_of((segment.top << 48) + low))
            for residual in -check.bound, check.bound:
                number = Fraction(segment.scale * (segment.first + low) - residual, segment.multiplier)
                # Only an integer can be the number of the float 0, whose multiplier may rely on that.
                approximation = (number if segment.first else int(number)) * unit
                error = reals.error_of(real) + operand.relative_error * abs(approximation)
                assert abs(shown - approximation) + error <= abs(shown) / 10**9 + tolerance


def exact_results(name, x, y):
    """With 60 digits. NaN stands for null, which a division by 0 gives too."""
    with localcontext(prec=60, traps=[]):
        a, b = ([Decimal(float(number)) for number in column] for column in (x, y))
        present = [number for number in a if not number.is_nan()]
        mean = sum(present) / len(present)
        deviation = (sum((number - mean) ** 2 for number in present) / (len(present) - 1)).sqrt()
        operations = {
            "product": lambda a, b: a * b,
            "ratio": lambda a, b: a / b if b else Decimal("NaN"),
            "standardised": lambda a, _: (a - mean) / deviation,
            "filled": lambda a, _: mean if a.is_nan() else a,
        }
        return list(map(operations[name], a, b))


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("power", range(-300, 301, 50))
@pytest.mark.parametrize("name", ["product", "ratio", "standardised", "filled"])
def test_a_proof_exists_within_the_stated_bound_of_the_exact_result_and_not_beyond(name, power):
    draw = np.random.default_rng([power + 300, len(name)])
    x = np.append(draw.normal(size=4) * 10.0 ** (power + draw.integers(-2, 1, 4)), [0.0, NAN])
    y = np.append(draw.uniform(0.5, 2, 5) * draw.choice([-1, 1], 5), 0.0)
    has_infinity = name in ("product", "ratio") and power % 200 == 0
    x[3] = INF if has_infinity else x[3]
    plan = {
        "product": in_order(f("*", X, Y)),
        "ratio": RATIO,
        "standardised": STANDARDISED,
        "filled": FILLED,
    }[name]
    exact = exact_results(name, x, y)
    values = np.array([float(number) for number in exact])
    circuit = honest(plan, {"x": x, "y": y}, values)
    assert bool(shortcuts_of(circuit).taken) != has_infinity
    terms = leeway_of(circuit).terms()
    bound = terms.bounds()["r"] if terms else Bound(0)  # A mean can be a float.
    assert bound.is_tight or has_infinity
    for row in [5] if name == "filled" else np.flatnonzero(np.isfinite(values)):
        reach = abs(values[row]) * bound.relative + bound.absolute
        assert reach <= bound.worst
        for side in -1.001, 1.001:
            claimed = values.copy()
            claimed[row] += side * max(reach, abs(np.spacing(values[row])))
            assert liar(plan, {"x": x, "y": y}, claimed, circuit).is_caught(), (row, side)


@pytest.mark.slow("circuits")
def test_a_real_table_is_proven_for_both_verifiers(project, monkeypatch):
    monkeypatch.undo()
    draw = np.random.default_rng(0)
    table = pd.DataFrame({"pay": draw.integers(0, 10**13, shortcuts.MIN_ROWS) / 100})
    table["score"] = np.where(table.index % 9, draw.normal(size=len(table)), NAN)
    table["id"] = table.index
    project.commit(table, "t")
    query = (
        "SELECT pay * 12 AS a, (pay - avg(pay) OVER ()) / stddev(pay) OVER () AS b, "
        "coalesce(score, avg(score) OVER ()) AS c FROM t ORDER BY id"
    )
    output = pd.DataFrame({"a": table.pay * 12, "b": standardised(table.pay), "c": filled(table.score)})
    receipt = project.prove(output, [zkp.query(query, t=table)], name="output")
    assert receipt.file.version == 12
    for verifier in "native", "reference":
        verdict = receipt.verify(verifier=verifier)
        assert (verdict.ok, verdict.exact) == (True, True)
