"""Targets for the operator `predict` and the kind `trained`. Their judges share no code with the circuits."""

from __future__ import annotations

from dataclasses import replace
from fractions import Fraction
from statistics import mean, pvariance

import numpy as np
import pandas as pd

from tests.circuits.statements.plans import tree_forgeries_helpers as trees
from tests.circuits.statements.plans.float_forgeries_helpers import Liar
from tests.circuits.statements.training_helpers import OBJECTIVE
from tests.compatibility.examples import Frames
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.trees import layout
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.cells.encoding import float_values, to_signed
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.statements.models.training import state_training
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.util.float_codes import code_of

from .plans import claim_of_plan
from .system import Cells, R
from .target import Target, read


class _ModelTarget(Target):
    def _numbers(self, cells: Cells, dataset: str) -> list[list[Fraction | float | None]]:
        """The rows of a table. Only an infinity stays a float."""

        def number(at, column, row):
            cell, null = read(cells, dataset, at, column, row)
            if null:
                return None
            if column.type.kind != "float64":
                return Fraction(to_signed(cell), 10 ** (column.type.scale or 0))
            (value,) = float_values(np.array([cell], np.uint64)).tolist()
            return Fraction(value) if np.isfinite(value) else value

        columns, rows = self.columns([dataset]), range(self.records[dataset].n_rows)
        return [[number(at, column, row) for _, at, column in columns] for row in rows]


class PredictTarget(_ModelTarget):
    """The classes that two trees give to a positive and a negative feature."""

    def __init__(self) -> None:
        rows, model = pd.DataFrame({"a": [1 / 3, -1 / 3]}), trees.frames()["model"]
        claim = claim_of_plan(trees.plan_of(), t=rows, model=model)
        labels = pd.DataFrame({"y": [trees.YES, trees.NO]})
        super().__init__(Frames(labels, [claim], None, [rows, model], narrow=False))
        self._data, self._model = (self._others[id(frame)].dataset_id for frame in (rows, model))

    def why_false(self, statement: Statement, cells: Cells) -> str:
        if any(dataset == self._data for dataset, *_ in self.ill_typed(cells)):
            return "A feature is not of its type."
        nodes = self._numbers(cells, self._model)
        if tuple(node[1] for node in nodes[: layout.HEADER_ROWS]) != layout.header(trees.FOREST, 1):
            return "The model has another shape."
        roots = [layout.first_root_row(trees.FOREST) + tree for tree in range(trees.FOREST.rounds)]
        labels = self._numbers(cells, statement.outputs[0])
        for (feature,), (label,) in zip(self._numbers(cells, self._data), labels, strict=True):
            leaves = [_leaf_value(nodes, root, feature) for root in roots]
            if None in leaves:
                return "A path does not end in a leaf."
            if label != nodes[layout.HEADER_ROWS + (sum(leaves) > layout.tie_slack(trees.FOREST))][1]:
                return f"The leaves {leaves} do not give the class {label}."
        return ""


def _leaf_value(nodes, at, feature):
    for _ in nodes:
        if at not in range(len(nodes)):
            break
        slot, threshold, child, value = nodes[int(at)]
        if slot == layout.LEAF:
            return value
        if slot not in (0, 1):
            break
        missing = layout.MISSING if slot else -layout.MISSING
        at = child + ((missing if feature is None else code_of(float(feature)) - code_of(0.0)) > threshold)
    return None


class TrainedTarget(_ModelTarget):
    """A line through three points, whose intercept is 0.18 standard errors from that of least squares."""

    def __init__(self) -> None:
        rows = pd.DataFrame({"x": [0, 1, 3], "y": [1, 5, 6]})
        model = pd.DataFrame([(1.5 + 1 / 3000, 2 + 1 / 9)], columns=OBJECTIVE.columns)
        claim = Claim(
            "trained", lambda output: state_training(OBJECTIVE, {"train": output.resolve(rows)}, output)
        )
        super().__init__(Frames(model, [claim], None, [rows], narrow=False))

    def why_false(self, statement: Statement, cells: Cells) -> str:
        if self.ill_typed(cells):
            return "A cell is not of its type."
        points, (line,) = (self._numbers(cells, name) for name in (*statement.inputs, *statement.outputs))
        if not all(isinstance(number, Fraction) for row in (*points, line) for number in row):
            return "A number is null or infinite."
        (xs, ys), (slope, intercept) = zip(*points, strict=True), line
        residuals = [slope * x + intercept - y for x, y in points]
        noise = sum(residual**2 for residual in residuals) + sum(y**2 for y in ys) / 10**20
        centred = sum(residual * (x - mean(xs)) for residual, x in zip(residuals, xs, strict=True))
        components = [(sum(residuals), noise), (centred, noise * (pvariance(xs) + mean(xs) ** 2 / 10**16))]
        # The circuit rounds, so a gradient at the very edge of the tolerance may go either way.
        limit = Fraction(statement.tolerance) * Fraction(101, 100)
        is_fitted = all(gradient**2 < limit**2 * variance for gradient, variance in components)
        return "" if is_fitted else "The gradient is beyond the tolerance."


class MisfitTarget(TrainedTarget):
    """The intercept is 0.22 standard errors off, beyond the tolerance, and the witness is computed from it.

    A changed coefficient changes dozens of cells, too many to repair. From here, only the last check is in the way.
    """

    is_true = False

    def __init__(self) -> None:
        super().__init__()
        statement = self.statement
        train, model = (self.subjects[dataset] for dataset in statement.scanned_ids)
        honest, _ = evaluated(statement.plan, {"train": train, "model": model}, model)
        cells = self.honest | {(model.dataset_id, 1, "value"): [code_of(2 + 1 / 7)]}
        model = replace(model, table=self.tables(cells)[model.dataset_id])
        liar = Liar([train, model], honest.choices, honest.width, honest=honest)
        Lowering(liar, statement.plan, {"train": train.source, "model": model.source}, model.source).run()
        witnesses = {self.records[dataset].n_rows: dataset for dataset in statement.witnesses}
        for wire in liar.wires:
            cells[witnesses[wire.rows], wire.column, wire.part] = [
                cell % R for cell in liar.cells(wire).tolist()
            ]
        self._hold(
            {name: replace(self.subjects[name], table=table) for name, table in self.tables(cells).items()}
        )
