"""Rows that a split or a sample takes by their positions, so that it takes the same rows of every table."""

from __future__ import annotations

import operator
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from functools import cache, partial
from itertools import pairwise
from numbers import Integral
from typing import Any, Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import TRUE, Column, Expr, Unsupported, all_of, call
from zkp_nb.formats.plan.operators import Project, Scan, SortKey, tables_of
from zkp_nb.formats.plan.shares import ALL, ROUNDINGS, bound_of
from zkp_nb.formats.plan.shuffles import Shuffle, check_limits
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import CONTEXT, SPLIT_OF, Symbolic, Unknown, literal, refusal
from zkp_nb.util.reasons import Reason

_MAX_DENOMINATOR: Final = 1000
_FLOAT_NOISE: Final = 1e-15
"""How far a fraction such as `1 - 0.7` may be from a simple one."""

_FOLLOWED: Final = "draws are followed"
_UNSEEDED: Final = Reason(
    "The rows are drawn at random, and no known seed fixes this draw.",
    "Give this call an integer seed, such as `random_state=0`.",
)
_SHARED_GENERATOR: Final = Reason(
    "Other code may have drawn from the same generator, so its seed does not fix this draw.",
    "Give this draw an integer seed or a generator of its own.",
)
_PRIVATE_CLASS_SIZES: Final = Reason(
    "An exact stratified split discloses its class sizes, which give each row's label.",
    "It is exact in a delivery whose files have the labels of all its rows. To make it exact everywhere, call "
    "zkp.set_disclosure(publish=['class-sizes']) or set ZKP_NB_PUBLISH=class-sizes, and split again.",
)


class Size(int):
    """A number of rows that follows from the length of a table, with the formula of its share."""

    formula: str

    @staticmethod
    def of(formula: str, total: int) -> Size:
        """The value of a formula for so many rows."""
        size = Size(bound_of(formula, total))
        size.formula = formula
        return size


def fraction_of(total: int, fraction: Any, rounding: str) -> int:
    """The rows that a fraction takes. It is a `Size` only for a fraction such as 0.25 or 1 / 3.

    Any other could have been calculated from the data, and would tell more than the count does.
    """
    rows = operator.index(ROUNDINGS[rounding](fraction * total))
    if not isinstance(fraction, float) or not 1 / _MAX_DENOMINATOR <= fraction <= 1:
        return rows
    if abs(Fraction(fraction).limit_denominator(_MAX_DENOMINATOR) - fraction) > _FLOAT_NOISE:
        return rows
    return Size.of(f"{rounding} {float(fraction)}", total)


def _formula_of(size: int) -> str:
    return size.formula if isinstance(size, Size) else str(size)


@dataclass(frozen=True)
class Draw(Symbolic):
    """The rows with a place from `start` to before `stop`. It stands for the index arrays that splitters yield.

    Attributes:
        total: the number of rows that it is drawn from, or that of their `groups`.
        shuffle: gives the places, or is a table that lists them; None if they are the positions.
        is_sorted: the rows are ordered by their places. Otherwise they keep their order.
        is_rest: it has all other rows instead.
        strata: the classes of a stratified shuffle.
        groups: all rows of a group have one place.
        gaps: the ranges of places between its bounds that it leaves out.
    """

    total: int
    shuffle: Shuffle | Rows | None
    start: int
    stop: int
    is_sorted: bool = True
    is_rest: bool = False
    strata: Strata | None = None
    groups: Grouping | None = None
    gaps: tuple[range, ...] = ()

    def __getitem__(self, key: object) -> Draw:
        if not isinstance(key, slice) or key.step is not None or self.is_rest or not self.is_sorted:
            raise Unsupported("Only a slice of shuffled positions is supported.")
        if CONTEXT.get().computed and isinstance(key.start, Integral) and key.start and key.stop is not None:
            raise Unsupported("The bounds of the slice may be private values.")
        places = range(self.start, self.stop)[key]
        return replace(self, start=places.start, stop=places.start + len(places))

    def tolist(self) -> Draw:
        return self

    def __len__(self) -> int:
        if self._counts_groups:
            raise Unsupported("The number of rows in some groups is not known.")
        within = self.stop - self.start - sum(map(len, self.gaps))
        return self.total - within if self.is_rest else within

    @property
    def _counts_groups(self) -> bool:
        return self.groups is not None and not isinstance(self.shuffle, Rows)

    def condition(self, rows: Rows) -> Expr:
        """Whether a row is drawn."""
        context = CONTEXT.get()
        gap_bounds = (bound for gap in self.gaps for bound in (gap.start, gap.stop))
        context.places.update(map(literal, (self.total, self.start, self.stop, *gap_bounds)))
        if not self._counts_groups:
            sizes = (bound for bound in (self.start, self.stop) if isinstance(bound, Size))
            context.bound_formulas.update((self.total, size.formula) for size in sizes)
        place = self._place(rows)

        def is_from(bound: int) -> Expr:
            return call(">=", place, literal(bound))

        def is_before(bound: int) -> Expr:
            return call("<", place, literal(bound))

        # Without a shuffle, the verifier tells a split from `head` and `tail` by its two bounds.
        has_both = self.shuffle is None
        tests = [is_from(self.start)] if self.start or has_both else []
        tests += [is_before(self.stop)] if self.stop < self.total or has_both else []
        tests += (call("not", all_of([is_from(gap.start), is_before(gap.stop)])) for gap in self.gaps)
        return call("not", all_of(tests)) if self.is_rest else all_of(tests)

    def of(self, rows: Rows) -> Rows:
        """The drawn rows."""
        drawn = rows.filter(self.condition(rows))
        count = cache(partial(_count_in_data, drawn)) if self._counts_groups else partial(len, self)
        CONTEXT.get().drawn_counts[drawn.members] = count
        if self.shuffle and self.is_sorted:
            return replace(drawn, order=ascending([self._place(rows)]), firm=None)
        return drawn

    def _place(self, rows: Rows) -> Expr:
        if isinstance(self.shuffle, Rows):
            listed = self.shuffle.lookup(Column(name="place"), self.shuffle.key, [rows.position()])
            if self.groups:
                listed = rows.window("min", listed, [self.groups.key_in(rows)])
            return call("-", listed, literal(1))
        number = self.groups.number_in(rows) if self.groups else rows.position()
        if self.shuffle is None:
            return number
        CONTEXT.get().places.update(map(literal, (self.shuffle.draw, self.shuffle.recipe)))
        if self.strata:
            return self.strata.place(rows, self.shuffle)
        return self.shuffle.to_call(number)


@dataclass(frozen=True)
class Grouping:
    """A value for each of some rows. A split applies it to any table of that length, by position."""

    rows: Rows
    key: Expr

    @staticmethod
    def of(values: Any, noun: str) -> Grouping:
        """The grouping by the only column of a stand-in, whose values are the `noun` of a split."""
        if not isinstance(values, Symbolic) or isinstance(values, Unknown):
            raise refusal(values, f"The {noun} of the split are in no committed table.")
        rows = _counted(values)
        cols = [*(values.cols.values() if isinstance(values.cols, dict) else values.cols)]
        if len(cols) != 1:
            raise Unsupported(f"The {noun} of an exact split must be one column.")
        return Grouping(rows, cols[0].expr)

    def key_in(self, rows: Rows) -> Expr:
        """The value for each row of a table."""
        if rows == self.rows:
            return self.key
        return self.rows.lookup(self.key, [self.rows.position()], [rows.position()])

    def number_in(self, rows: Rows) -> Expr:
        """The number of each row's group, from 0, in the order of the values."""
        return call("-", rows.window("dense_rank", order=ascending([self.key_in(rows)])), literal(1))

    def count(self, condition: Expr = TRUE) -> int:
        """The number of groups that have a row which meets a condition."""
        return _count_in_data(self.rows.filter(condition).group([self.key]))


def _count_in_data(rows: Rows) -> int:
    counter, whole = CONTEXT.get().class_sizes, rows.group(())
    if counter is None:
        raise Unsupported("The number of rows or groups is not known.")
    result = whole.result([("count", whole.measure("count"))])
    ((count,),) = counter.of_plan(Project(input=result.plan, columns=result.columns))
    return count


@dataclass(frozen=True)
class Strata:
    """The labels by which a split is stratified, and the size of each class in the order of their first rows."""

    labels: Grouping
    sizes: Mapping[Any, int]

    @staticmethod
    def of(labels: Any) -> Strata:
        """Counts the classes of a stand-in. The counts are a hint, which the circuit checks."""
        context, grouping = CONTEXT.get(), Grouping.of(labels, "classes")
        rows, label = grouping.rows, grouping.key
        if not (context.class_sizes and context.class_sizes.may_state_sizes()):
            raise Unsupported(_PRIVATE_CLASS_SIZES)
        if not context.guess(_FOLLOWED):
            raise Unsupported("The seed and the class sizes do not give the rows of this split.")
        plan = rows.result([("label", label)]).plan
        if isinstance(plan, Scan) and isinstance(label, Column) and label.name != plan.position:
            return Strata(grouping, context.class_sizes.of_column(plan.table, label.name))
        if (real := context.real_of(labels)) is not None:
            return Strata(grouping, Counter(np.ravel(real).tolist()))
        classes = rows.group([label])
        result = classes.result(
            [
                ("first", classes.measure("min", rows.position())),
                ("rank", classes.window("rank", order=ascending(classes.key))),
                ("size", classes.measure("count")),
            ]
        )
        counted = context.class_sizes.of_plan(Project(input=result.plan, columns=result.columns))
        return Strata(grouping, {rank: size for _, rank, size in sorted(counted)})

    def place(self, rows: Rows, shuffle: Shuffle) -> Expr:
        """The place of each row. scikit-learn orders classes by label for a split, and by first row for folds."""
        position, key = rows.position(), self.labels.key_in(rows)
        if shuffle.folds:
            key = rows.window("min", position, [key])
        number = rows.window("row_number", order=ascending([key, position]))
        rank = rows.window("rank", order=(SortKey(expr=key, descending=True, nulls_first=True),))
        return shuffle.to_call(call("-", number, literal(1)), rank)


class Stream(Symbolic):
    """A generator of numpy, whose state is the number of outputs that its shuffles have used."""

    def __init__(self, generator: str, seed: object) -> None:
        self.generator = generator
        self.restart(seed)

    def restart(self, seed: object) -> None:
        """Seeds it."""
        self._seed, self._used = seed, 0
        self._words: Iterator[int] | None = None
        self._last: Shuffle | None = None

    def next_shuffle(self, shape: Shuffle) -> Shuffle:
        """The shuffle of this shape that it draws next."""
        # Code that is not followed may have drawn from it too, so a second reading does without it.
        if not isinstance(self._seed, Integral):
            example = "default_rng(0)" if self.generator == "default_rng" else "np.random.seed(0)"
            raise Unsupported(
                _UNSEEDED.with_rewrite(f"Seed its generator with an integer, as in `{example}`.")
            )
        if not CONTEXT.get().guess(_FOLLOWED):
            raise Unsupported(_SHARED_GENERATOR)
        if self._last:
            self._words = self._words or self._count_words(self._last.random_words())
            self._last.draw_row_order(self._words)
            self._last = None
        shuffle = shape._replace(seed=int(self._seed), draw=0, generator=self.generator, skip=self._used)
        check_limits(shuffle)
        self._last = shuffle
        return shuffle

    def _count_words(self, words: Iterator[int]) -> Iterator[int]:
        for word in words:
            self._used += 1
            yield word


def _refuse_in_methods() -> None:
    if CONTEXT.get().spreads is not None:
        raise Unsupported(
            Reason(
                "A sample or a split depends on the row count, which a method or a published output does not hold.",
                "Select the rows by a column instead, as in `df[df.id % 5 == 0]`. A seed does not help.",
            )
        )


def _counted(*tables: Any) -> Rows:
    """The rows of one of some equally long stand-ins. They must be a committed table or a part of a split."""
    _refuse_in_methods()
    states = [vars(table) for table in tables if isinstance(table, Symbolic)]
    if any(state.get("group_scope") for state in states):
        raise Unsupported("Rows that are drawn from each group cannot be proven.")
    for state in states:
        rows = state.get("rows")
        if isinstance(rows, Rows) and (rows.count is not None or rows.members in CONTEXT.get().drawn_counts):
            return rows
    raise refusal(tables[0], "The table that the rows are drawn from must be committed first.")


def count_of(*tables: Any) -> int:
    """The number of rows of equally long stand-ins."""
    rows = _counted(*tables)
    return CONTEXT.get().drawn_counts[rows.members]() if rows.count is None else rows.count


def chosen(train: Any, test: Any, *tables: Any) -> tuple[Draw, Draw]:
    """The draws of two arrays of positions that nothing determines. A hidden table lists a place for each row."""
    states = (vars(table) for table in tables if isinstance(table, Symbolic))
    whole = [
        rows for state in states if isinstance(rows := state.get("rows"), Rows) and rows.count is not None
    ]
    total, taken = count_of(*tables), np.concatenate([test, train])
    if not whole or len(np.intersect1d(taken, np.arange(total))) < len(taken):
        raise Unsupported("The rows of the split are not known.")
    places = pd.DataFrame({"place": np.argsort(np.append(taken, np.setdiff1d(np.arange(total), taken))) + 1})
    places.attrs[SPLIT_OF] = table = tables_of(whole[0].result(()).plan)[0]
    listed = Rows.scan(CONTEXT.get().add_source(places, f"{table[:150]}: split"))
    return Draw(total, listed, len(test), len(taken)), Draw(total, listed, 0, len(test))


def listed_draw(total: int, places: Sequence[int]) -> Draw:
    """The rows at some ascending positions."""
    gaps = tuple(range(before + 1, after) for before, after in pairwise(places) if after > before + 1)
    return Draw(total, None, places[0], places[-1] + 1, is_sorted=False, gaps=gaps)


def require_seed(seed: object) -> None:
    """Refuses a `random_state` that fixes no draw, which is then the first cause of a weak step."""
    _refuse_in_methods()
    if not isinstance(CONTEXT.get().generator if seed is None else seed, Integral | Stream):
        raise Unsupported(_UNSEEDED)


def seeded(total: int, seed: Any, draw: int = 0, **recipe: Any) -> Shuffle:
    """The shuffle that a `random_state` gives: an integer, a generator, or None for the global one.

    Args:
        recipe: further fields of `Shuffle`.
    """
    require_seed(seed)
    shuffle = Shuffle(total, 0, draw, **recipe)
    seed = CONTEXT.get().generator if seed is None else seed
    if isinstance(seed, Stream):
        return seed.next_shuffle(shuffle)
    shuffle = shuffle._replace(seed=int(seed))
    check_limits(shuffle)
    return shuffle


def draw_sample(total: int, seed: object, size: int) -> Draw:
    """numpy's `choice` without replacement. The legacy generator takes the start of a permutation."""
    is_modern = isinstance(seed, Stream) and seed.generator == "default_rng"
    return Draw(total, seeded(total, seed, choice=size if is_modern else 0), 0, size)


def draw_polars_sample(total: int, seed: object, size: int) -> Draw:
    """polars' `sample` without replacement, in the order in which it draws the rows."""
    if not isinstance(seed, Integral):
        raise Unsupported(_UNSEEDED.with_rewrite("Give this call an integer seed, such as `seed=0`."))
    return Draw(total, seeded(total, seed, generator="SmallRng", choice=size if size < total else 0), 0, size)


def split_sizes(total: int, train_size: Any, test_size: Any, default: float) -> tuple[int, int]:
    """The numbers of training and test rows, rounded as in scikit-learn."""
    if isinstance(train_size, Symbolic) or isinstance(test_size, Symbolic):
        raise Unsupported("The size of a split depends on the data.")

    def rows(size: Any, rounding: str) -> int:
        return int(size) if isinstance(size, Integral) else fraction_of(total, size, rounding)

    def rest(size: int) -> Size:
        return Size.of(f"{ALL} - {_formula_of(size)}", total)

    if train_size is None:
        test = rows(default if test_size is None else test_size, "ceil")
        return rest(test), test
    train = rows(train_size, "floor")
    return train, rest(train) if test_size is None else rows(test_size, "ceil")


def split_draws(
    total: int, order: Shuffle | None, train: int, test: int, strata: Strata | None = None
) -> tuple[Draw, Draw]:
    """The training and the test rows. The test rows come first in a shuffle, and last without one."""
    end = Size.of(ALL if train + test == total else f"{_formula_of(train)} + {_formula_of(test)}", total)
    if order is None:
        return Draw(total, None, 0, train), Draw(total, None, train, end)
    return Draw(total, order, test, end, strata=strata), Draw(total, order, 0, test, strata=strata)
