"""Regressions with an honest or a lying witness, and their true estimates, which share no code with the circuits."""

from dataclasses import replace
from decimal import Decimal, localcontext
from fractions import Fraction

import numpy as np
import pandas as pd

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats.reals import error_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal
from zkp_nb.proving.bound_table import records_of
from zkp_nb.table import from_frame
from zkp_nb.table.padding import pad

QUANTITIES = ("coefficient", "standard_error")


def panel(columns, rows=48, family="linear", seed=0):
    """An unbalanced panel with `y`, `c` and these columns for `plan_for`. `x2`, `z3` and `o` are floats."""
    rng = np.random.default_rng(seed)
    data = pd.DataFrame(rng.normal(size=(rows, 7)), columns=["x1", "x2", "z1", "z2", "z3", "o", "noise"])
    data = data.assign(
        f1=rng.choice([*"abcde"], rows), f2=rng.integers(0, 4, rows), c=rng.integers(0, 6, rows),
        w=rng.integers(1, 200, rows) / 8, e1=5 + data.z1 + data.noise, e2=data.z2 - data.z3 + data.noise,
    )  # fmt: skip
    outcome = data.x1 + data.e1 + data.f2 + data.noise
    data["y"] = outcome if family == "linear" else (outcome > 6).astype(int)
    return data.round(dict.fromkeys(["y", "x1", "z1", "z2", "e1", "e2"], 2))[["y", "c", *columns.split()]]


def _named(data, letter):
    return data.filter(regex=rf"^[{letter}]\d*$")


def plan_for(data, family="linear", covariance="HC1", quantities=QUANTITIES, **options):
    """Regresses `y` on the columns `x...`, and on `e...` with the instruments `z...`.

    The factors `f...` replace the intercept. `w` has any weights, `o` offsets, `c` clusters, and `keep` a filter.
    """

    def columns(letter):
        return tuple(Column(name=name) for name in _named(data, letter))

    rows, has_intercept = op.Scan(table="t"), not columns("f") or options.get("centers_effects", False)
    exogenous = (Literal(type="number", value="1"),) * has_intercept + columns("x")
    return op.Regress(
        input=op.Filter(input=rows, predicate=Column(name="keep")) if "keep" in data else rows,
        family=family,
        target=Column(name="y"),
        features=exogenous + columns("e"),
        weight=Column(name="w") if "w" in data else None,
        offset=Column(name="o") if "o" in data else None,
        covariance=covariance,
        cluster=Column(name="c") if covariance == "cluster" else None,
        factors=columns("f"),
        instruments=columns("z"),
        endogenous=tuple(range(len(exogenous), len(exogenous + columns("e")))),
        outputs=tuple(op.Estimate(name=quantity, quantity=quantity) for quantity in quantities),
        **options,
    )


def used_rows(data):
    data = data[data.keep].drop(columns="keep") if "keep" in data else data
    return data.dropna().query("w >= 0") if "w" in data else data.dropna().assign(w=1)


def _as_committed(column):
    """Floats with few decimals are committed as decimals, and all others as they are."""
    is_float = from_frame(column.to_frame()).columns[0].type.kind == "float64"
    return column.map(Decimal) if is_float else column.astype(str).map(Decimal)


def _inverse(matrix):
    rows = np.hstack([matrix, np.identity(len(matrix), object)])
    for at in range(len(matrix)):
        pivot = rows[at] / rows[at, at]
        rows = rows - np.outer(rows[:, at], pivot)
        rows[at] = pivot
    return rows[:, len(matrix) :]


def true_estimates(data, family="linear", covariance="HC1"):
    """The coefficients and standard errors of `plan_for`, with a dummy for each level, in 90 digits."""
    data = used_rows(data)
    levels = [pd.get_dummies(data[name], drop_first=True, dtype=int) for name in _named(data, "f")]
    clusters = pd.get_dummies(data.c if covariance == "cluster" else data.index, dtype=int).to_numpy(object)
    data = _named(data, "xezywo").apply(_as_committed)
    exogenous = np.column_stack([[Decimal(1)] * len(data), *levels, _named(data, "x")])
    features, instruments = (np.column_stack([exogenous, _named(data, letter)]) for letter in "ez")
    (count, terms), target, weights = features.shape, data.y.to_numpy(), data.w.to_numpy()
    design, coefficients = features, np.zeros(terms, object)
    shown = -_named(data, "xe").shape[1] if levels else 0
    with localcontext(prec=90):
        if terms > exogenous.shape[1]:
            weighted = instruments.T * weights
            design = instruments @ (_inverse(weighted @ instruments) @ (weighted @ features))
        for _ in range(100):
            mean, slope = features @ coefficients + (data.o.to_numpy() if "o" in data else 0), 1
            if family != "linear":
                mean = np.exp(mean) if family == "poisson" else 1 / (1 + np.exp(-mean))
                slope = mean if family == "poisson" else mean * (1 - mean)
            bread, residuals = _inverse((design.T * weights * slope) @ design), target - mean
            influences = bread @ (design.T * weights * residuals)
            coefficients = coefficients + (step := influences.sum(axis=1))
            if np.abs(step).max() < 1e-50:
                break
        if covariance == "classical":
            variances = np.diag(bread) * (
                weights @ residuals**2 / (count - terms) if family == "linear" else 1
            )
        elif covariance == "cluster":
            groups = clusters.shape[1]
            variances = ((influences @ clusters) ** 2).sum(axis=1) * groups * (count - 1)
            variances /= (groups - 1) * (count - terms)
        else:
            variances = (influences**2).sum(axis=1) * count / (count - terms * (covariance == "HC1"))
        return [np.array([*map(Fraction, column[shown:])]) for column in (coefficients, np.sqrt(variances))]


class Violated(Exception):
    """A constraint does not hold."""


class Fitted(Circuit):
    """The circuit of a regression, without an output table.

    Attributes:
        results: the fractions of each output, and their error bound.
    """

    def __init__(self, plan, data, *, version=4, padded_rows=0, withholds=False, checks=True):
        table = committed(pad(from_frame(data), padded_rows) if padded_rows else data, "t")
        if padded_rows:
            table = replace(table, record=table.record.model_copy(update={"version": 6}))
            assert table.record.is_padded
        super().__init__(128, None, {table.dataset_id: table.table}, version)
        self.proving = checks
        if withholds:
            self.withhold_choices(len(plan.features), len(plan.outputs))
        source = Builder(records_of(table)).table(table.dataset_id)
        columns = [Column(name=output.name) for output in plan.outputs]
        lowering = Lowering(self, plan, {"t": source}, source)
        relation = lowering.relation_for(columns)
        self.run_deferred()
        lowering._types.close()  # It proves the windows, on which the intervals rest.
        self._names = [*relation.columns]
        self.results = [
            (
                relation.rows.values(value.number).astype(object) * value.unit,
                error_of(value) if value.approximation else 0,
            )
            for value in relation.columns.values()
        ]

    def frame(self):
        return pd.DataFrame(np.array([values for values, _ in self.results], float).T, columns=self._names)

    def is_satisfied(self):
        return all(holds(self, constraint) for constraint in self.constraints)

    def covers(self, truth):
        return all(
            np.abs(values - true).max() <= bound
            for (values, bound), true in zip(self.results, truth, strict=True)
        )


class Liar(Fitted):
    """Computes all later columns and choices to suit its lies. Raises `Violated` at the first broken constraint.

    Args:
        lies: by the number of a witness column, a function of its honest cells.
        moves: by the number of a choice, what is added to it.
    """

    def __init__(self, plan, data, lies=(), moves=(), **options):
        self._lies, self._moves, self.wires = dict(lies), dict(moves), []
        super().__init__(plan, data, checks=False, **options)

    def allocate(self, rows, type_, cells):
        wire, numbers = super().allocate(rows, type_, cells), cells().astype(object)
        self._cells[wire] = self._lies.get(len(self.wires), np.asarray)(numbers) + 0
        self.wires.append(wire)
        return wire

    def choose(self, options, pick, *rest):
        move = self._moves.get(len(self.choices), 0)
        return super().choose(options, lambda: min(max(pick() + move, 0), options - 1), *rest)

    def add(self, constraint):
        if not holds(self, constraint):
            raise Violated
        super().add(constraint)
