"""Draws a pipeline of steps that move rows, as a plan and as pandas runs it.

Queries have no row numbers, so only these plans reach the lean circuits for counts, first rows and shuffles.
"""

from __future__ import annotations

from itertools import count
from operator import ge, gt, le, lt
from random import Random

import numpy as np
import pandas as pd

from tests.circuits.statements.plans.building import (
    J,
    K,
    P,
    Q,
    T,
    U,
    X,
    by,
    joined,
    measure,
    number,
    select,
    where,
    window,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.plan.shuffles import Shuffle

COMPARISONS = {"<": lt, "<=": le, ">": gt, ">=": ge}
KEYS = ["k", "y", "f", "s"]


class Pipeline:
    """Up to three random steps on the table `t`, whose column `x` tells its rows apart.

    Attributes:
        tables: the inputs by their names.
        plan: the steps with their final order.
        result: what pandas gives.
    """

    def __init__(self, seed: int) -> None:
        self._random, self._names = Random(seed), (f"c{number}" for number in count())
        self.tables = {"t": self._source(), "u": pd.DataFrame({"j": self._random.choices(range(-1, 3), k=3)})}
        self._rows: op.Plan = T
        self._order = by(P)
        self._frame = self.tables["t"]
        steps = [self._filter, self._drop_nulls, self._drop_duplicates, self._sort, self._split, self._join]
        for step in self._random.sample(steps, self._random.randint(1, 3)):
            step()
        shown = [X, *(Column(name=name) for name in self._random.sample(KEYS, self._random.randint(0, 3)))]
        computed = {"bin": self._bins()} if self._random.random() < 0.3 else {}
        self.plan = select(op.Sort(input=self._rows, keys=self._order), *shown, **computed)
        self.result = self._frame[[column.name for column in self.plan.columns]]

    def _source(self) -> pd.DataFrame:
        rows = self._random.choice([1, 2, 3, 5, 8, 8, 12, 12])

        def cells(values: list[object], dtype: str) -> pd.Series:
            return pd.Series(self._random.choices(values, k=rows), dtype=dtype)

        return pd.DataFrame(
            {
                "x": range(10, 10 + rows),
                "k": cells([-1, 0, 1, 2], "int64"),
                "y": cells([None, -(2**62), 0, 1, 2**62], "Int64"),
                "f": cells([None, -1 / 3, 0.0, 1e300], "float64"),
                "s": cells([None, "", "a", "b", "a string of more than thirty-one bytes"], "string[python]"),
            }
        )

    def _comparison(self, name: str) -> tuple[op.Expr, np.ndarray]:
        function, bound = self._random.choice([*COMPARISONS]), self._random.randint(-1, 2)
        mask = COMPARISONS[function](self._frame[name], bound).to_numpy(bool, na_value=False)
        return call(function, Column(name=name), number(bound)), mask

    def _filter(self) -> None:
        condition, mask = self._comparison(self._random.choice("ky"))
        self._rows = op.Filter(input=self._rows, predicate=condition)
        self._frame = self._frame[mask]

    def _drop_nulls(self) -> None:
        name = self._random.choice("yfs")
        self._rows = where(self._rows, "not", call("is_null", Column(name=name)))
        self._frame = self._frame.dropna(subset=name)

    def _row_number(self, partition: list[str], order: tuple[op.SortKey, ...]) -> Column:
        numbering = measure("row_number", name=next(self._names), order=order)
        self._rows = window(self._rows, [Column(name=name) for name in partition], numbering)
        return Column(name=numbering.name)

    def _drop_duplicates(self) -> None:
        keys = self._random.sample(KEYS, self._random.randint(1, 2))
        keep = self._random.choice(["first", "last"])
        backward = tuple(
            op.SortKey(expr=key.expr, descending=not key.descending, nulls_first=not key.nulls_first)
            for key in self._order
        )
        row_number = self._row_number(keys, self._order if keep == "first" else backward)
        self._rows = where(self._rows, "=", row_number, number(1))
        self._frame = self._frame.drop_duplicates(keys, keep=keep)

    def _sort(self) -> None:
        name = self._random.choice("kyf")
        descending, nulls_first = self._random.choices([False, True], k=2)
        self._order = (*by(Column(name=name), descending=descending, nulls_first=nulls_first), *self._order)
        self._frame = self._frame.sort_values(
            name, ascending=not descending, kind="stable", na_position="first" if nulls_first else "last"
        )

    def _split(self) -> None:
        rows, seed = len(self._frame), self._random.randrange(100)
        if not rows:
            return
        is_source = self._rows == T and self._order == by(P)
        position = P if is_source else call("-", self._row_number([], self._order), number(1))
        place = Shuffle(rows, seed).to_call(position)
        start, end = sorted(self._random.sample(range(rows + 2), 2))
        is_backward = self._random.random() < 0.25
        self._rows = where(where(self._rows, ">=", place, number(start)), "<", place, number(end))
        self._order = by(place, descending=is_backward)
        drawn = np.random.RandomState(seed).permutation(rows)[start:end]
        self._frame = self._frame.iloc[drawn[::-1] if is_backward else drawn]

    def _join(self) -> None:
        self._rows = joined(self._rows, U, call("=", K, J))
        self._order = (*self._order, *by(Q))
        # An inner merge does not always keep the order of the left rows.
        self._frame = self._frame.merge(self.tables["u"], "left", left_on="k", right_on="j").dropna(
            subset="j"
        )

    def _bins(self) -> op.Expr:
        conditions, masks = zip(*(self._comparison("k") for _ in range(3)), strict=True)
        labels = [1, 3, 9]
        self._frame = self._frame.assign(bin=np.select(masks, labels, -5))
        branches = (part for pair in zip(conditions, map(number, labels), strict=True) for part in pair)
        return call("case", *branches, number(-5))
