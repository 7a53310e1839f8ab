"""`TargetEncoder`: each category becomes the mean of the target in its rows, shrunk towards the overall mean."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, partial
from numbers import Integral
from typing import Any, ClassVar, NamedTuple

from zkp_nb.formats.plan.expressions import Expr, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.relations.drawing import Grouping
from zkp_nb.frontends.relations.rows import ascending
from zkp_nb.frontends.sklearn.base import Estimator, features, holding
from zkp_nb.frontends.sklearn.splitting import KFold, Splitter, StratifiedKFold
from zkp_nb.frontends.symbolic import CONTEXT, literal, refusal, require_step


class _Totals(NamedTuple):
    """Of the target in some rows."""

    rows: Col
    total: Col
    squares: Col

    @classmethod
    def of(cls, measure: Callable[[str, Expr | None], Expr], target: Col) -> _Totals:
        sums = (measure("sum", value.expr) for value in (target, a.multiply(target, target)))
        return cls(Col(measure("count", None), "int"), *(Col(total, target.kind) for total in sums))

    def without(self, part: _Totals) -> _Totals:
        return _Totals(*(c.once(a.subtract(*pair)) for pair in zip(self, part, strict=True)))

    @property
    def mean(self) -> Col:
        return c.once(a.divide(self.total, self.rows))

    @property
    def variance(self) -> Col:
        spread = a.subtract(a.multiply(self.squares, self.rows), a.multiply(self.total, self.total))
        return c.once(a.divide(spread, a.multiply(self.rows, self.rows)))


class TargetEncoder(Estimator):
    defaults: ClassVar = {
        "categories": "auto",
        "target_type": "auto",
        "smooth": "auto",
        "cv": 5,
        "shuffle": True,
        "random_state": None,
    }
    harmless = ""

    def transformed(self, frame: DataFrame) -> DataFrame:
        return self._encoded(frame, self._from_all_rows)

    def fit_transformed(self, frame: DataFrame) -> DataFrame:
        return self._encoded(frame, partial(self._from_other_folds, cache(self._fold)))

    def _encoded(self, frame: DataFrame, encode: Callable[[Col, Col, Col], Col]) -> DataFrame:
        """`encode` takes a column of the frame, that of the training table, and a target."""
        require_step("TargetEncoder")
        if not isinstance(self.params["categories"], str):
            raise Unsupported("`TargetEncoder` with a list of `categories` is not supported.")
        columns, targets = [], self._targets()
        for name, col, known in zip(frame.columns, frame.cols, self._training.cols, strict=True):
            columns += [
                (f"{name}{suffix}", c.guarded(encode, col, known, target)) for suffix, target in targets
            ]
        return holding(frame, columns)

    @property
    def _training(self) -> DataFrame:
        if self.training is None:
            raise Unsupported("The table that the estimator was fitted on is not known.")
        return self.training

    def _classes(self) -> Sequence[Any] | None:
        """The sorted classes of the target; None if it is continuous."""
        if self.params["target_type"] == "continuous":
            return None
        values = features(self.target).col.values()
        if values is None or self.real() is not None:
            classes: Sequence[Any] | None = self.learned("classes_")
            return classes
        is_continuous = any(isinstance(value, float) and value % 1 for value in values)
        return None if is_continuous else sorted(values)

    def _targets(self) -> list[tuple[str, Col]]:
        """The numbers that are averaged, over the training rows. Each has the suffix of its output's name."""
        rows, given, classes = self._training.rows, features(self.target), self._classes()
        target = given.col.moved(Grouping(given.rows, given.col.expr).key_in(rows))
        if classes is None or [*classes] == [0, 1]:
            return [("", c.number(target))]
        CONTEXT.get().places.update(map(literal, range(len(classes))))
        code = a.subtract(
            Col(rows.window("dense_rank", order=ascending([target.expr])), "int", False), constant(1)
        )
        if len(classes) <= 2 and self.params["target_type"] != "multiclass":
            return [("", code)]
        CONTEXT.get().computed = True
        return [(f"_{name}", c.number(a.compare("=", code, constant(at)))) for at, name in enumerate(classes)]

    def _from_all_rows(self, col: Col, known: Col, target: Col) -> Col:
        rows = self._training.rows
        groups = rows.group([known.expr])

        def of_category(function: str, arg: Expr | None) -> Expr:
            nulls_match = known.nullable and col.nullable
            return groups.lookup(
                groups.measure(function, arg), groups.key, [col.expr], nulls_match=nulls_match
            )

        return self._shrunk(_Totals.of(of_category, target), _Totals.of(rows.scalar, target))

    def _from_other_folds(self, fold: Callable[[], Col], col: Col, _: Col, target: Col) -> Col:
        def outside_fold(*keys: Expr) -> _Totals:
            whole, own = (
                _Totals.of(partial(self._training.rows.window, partition=partition), target)
                for partition in (keys, (*keys, fold().expr))
            )
            return whole.without(own)

        return self._shrunk(outside_fold(col.expr), outside_fold())

    def _fold(self) -> Col:
        """The number of the fold in which each training row is left out."""
        splitter = self.params["cv"]
        if isinstance(splitter, Integral):
            kind = KFold if self._classes() is None else StratifiedKFold
            splitter = kind(
                int(splitter), shuffle=self.params["shuffle"], random_state=self.params["random_state"]
            )
        if not isinstance(splitter, Splitter):
            raise refusal(splitter, "`TargetEncoder` needs a number of folds or a splitter as its `cv`.")
        *folds, _ = (test for _, test in splitter.exact_draws(self._training, self.target))
        tests = [Col(test.condition(self._training.rows), "bool", False) for test in folds]
        return c.once(c.case([(test, constant(at)) for at, test in enumerate(tests)], constant(len(tests))))

    def _shrunk(self, category: _Totals, overall: _Totals) -> Col:
        """The mean of a category, shrunk as Micci-Barreca proposed. One without rows gets the overall mean."""
        if isinstance(self.params["smooth"], str):
            weight = c.once(a.multiply(overall.variance, category.rows))
            share = a.divide(weight, a.add(weight, category.variance))
        else:
            share = a.divide(category.rows, a.add(category.rows, constant(self.params["smooth"])))
        deviation = a.multiply(share, a.subtract(category.mean, overall.mean))
        return a.add(overall.mean, c.filled(deviation, constant(0)))
