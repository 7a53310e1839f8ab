"""Stands for `train_test_split`, `shuffle` and the splitters of cross-validation.

Rows that do not follow from a seed and public counts are read from the real results, and count as chosen.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import KW_ONLY, dataclass, replace
from functools import partial
from itertools import combinations, pairwise
from math import comb
from numbers import Integral
from typing import Any, ClassVar, Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.drawing import (
    Draw,
    Grouping,
    Size,
    Strata,
    chosen,
    count_of,
    listed_draw,
    require_seed,
    seeded,
    split_draws,
    split_sizes,
)
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, Unknown, literal
from zkp_nb.util.reasons import Reason

_OWN_CHOICE: Final = "No other call gives these folds. A reader can accept them as your choice of rows."
_ONE_GROUP: Final = Reason(
    "A part is one group, and an exact proof would disclose which group has that many rows.", _OWN_CHOICE
)
_FOLDS_AS_GROUPS: Final = Reason(
    "The folds may be groups, and an exact proof would disclose which of them has that many rows.",
    "If their numbers are no secret, select each part with a filter on the column of folds.",
)


def _shuffle_split(
    total: int, train: int, test: int, seed: object, draw: int, strata: Strata | None
) -> tuple[Draw, Draw]:
    if strata is None:
        return split_draws(total, seeded(total, seed, draw), train, test)
    if any(map(pd.isna, strata.sizes)):
        raise Unsupported("An exact split cannot be stratified by labels with nulls.")
    classes = tuple(size for _, size in sorted(strata.sizes.items()))
    order = seeded(total, seed, draw, test=test, train=train, classes=classes)
    return split_draws(total, order, train, test, strata)


def _taken(table: Any, draw: Draw) -> Any:
    if not isinstance(table, Symbolic) or isinstance(table, Unknown):
        return table if isinstance(table, Unknown) else Unknown("The values are in no committed table.")
    return table.with_rows(draw.of(table.rows))


def train_test_split(
    *tables: Any,
    test_size: Any = None,
    train_size: Any = None,
    random_state: Any = None,
    shuffle: bool = True,
    stratify: Any = None,
) -> list[Any]:
    """The training and the test part of each table."""
    total = count_of(*tables)
    train, test = split_sizes(total, train_size, test_size, 0.25)
    if not shuffle:
        draws = split_draws(total, None, train, test)
    else:
        try:
            require_seed(random_state)
            strata = None if stratify is None else Strata.of(stratify)
            draws = _shuffle_split(total, train, test, random_state, 0, strata)
        except Unsupported as error:
            # The parts of a single frame have nothing to keep together, and the statement `split` is cheaper. It
            # leaves their order open, so a later split would stay weak where a delivery makes this one exact.
            if len(tables) == 1 and (stratify is None or not isinstance(random_state, Integral)):
                raise
            CONTEXT.get().weakness = error.what
            draws = chosen(*_real_positions(tables, train, test, random_state, stratify), *tables)
    return [_taken(table, draw) for table in tables for draw in draws]


def _real_positions(tables: Sequence[Any], train: int, test: int, seed: Any, stratify: Any) -> Sequence[Any]:
    """The positions of the training and the test rows: from the labels of the real parts, or by splitting again."""
    context = CONTEXT.get()
    for table, *parts in zip(tables, context.assigned[::2], context.assigned[1::2], strict=False):
        if isinstance(table, Table) and all(isinstance(part, pd.Series | pd.DataFrame) for part in parts):
            real = context.real_of(table)
            index = (
                real.index if isinstance(real, pd.Series | pd.DataFrame) else pd.RangeIndex(count_of(*tables))
            )
            found = [index.get_indexer(part.index) for part in parts] if index.is_unique else []
            if [*map(len, found)] == [train, test] and len(np.union1d(*found)) == train + test:
                return found
    labels = None if stratify is None else context.real_of(stratify)
    if not isinstance(seed, Integral) or (labels is None) != (stratify is None):
        raise Unsupported(
            "Which rows the split has is not known.",
            todo="Give it an integer seed, such as `random_state=0`.",
        )
    from sklearn.model_selection import train_test_split as split  # type: ignore[import-untyped]

    rows = np.arange(count_of(*tables))
    return [*split(rows, train_size=train, test_size=test, random_state=seed, stratify=labels)]


def shuffle(*tables: Any, random_state: Any = None, n_samples: Any = None) -> Any:
    """`sklearn.utils.shuffle`."""
    total = count_of(*tables)
    draw = Draw(total, seeded(total, random_state), 0, total if n_samples is None else int(n_samples))
    return [_taken(table, draw) for table in tables] if len(tables) > 1 else _taken(tables[0], draw)


@dataclass
class Splitter(Symbolic):
    """A splitter of cross-validation."""

    is_stratified: ClassVar[bool] = False
    is_grouped: ClassVar[bool] = False
    n_splits: int = 5

    def get_n_splits(self, X: Any = None, y: Any = None, groups: Any = None) -> int:
        return self.n_splits

    def split(self, X: Any, y: Any = None, groups: Any = None) -> Iterator[tuple[Draw, Draw]]:
        try:
            draws = self.exact_draws(X, y, groups)
            first = next(draws)
        except Unsupported as error:
            CONTEXT.get().weakness = error.what
            yield from self._chosen_draws(X, y, groups, error)
        else:
            yield first
            yield from draws

    def exact_draws(self, X: Any, y: Any = None, groups: Any = None) -> Iterator[tuple[Draw, Draw]]:
        """The training and the test rows of each split, if they follow from a seed and public counts."""
        if vars(self).get("shuffle", "random_state" in vars(self)):
            require_seed(self.random_state)
        if not self.is_grouped:
            yield from self._draws(count_of(X, y), Strata.of(y) if self.is_stratified else None)
            return
        grouping = Grouping.of(groups, "groups")
        for draws in self._draws(grouping.count(), None):
            if any(len(draw) == 1 for draw in draws):
                raise Unsupported(_ONE_GROUP)
            yield _by_groups(draws, grouping)

    def _chosen_draws(self, X: Any, y: Any, groups: Any, error: Unsupported) -> Iterator[tuple[Draw, Draw]]:
        """The variables of a loop hold the positions of its last iteration, and only its frames are left to prove."""
        arrays = [real for real in CONTEXT.get().assigned if isinstance(real, np.ndarray)]
        if len(arrays) != 2 or any(array.ndim != 1 or array.dtype.kind != "i" for array in arrays):
            raise error
        draws = chosen(arrays[0], arrays[1], X, y)
        if self.is_grouped:
            with suppress(Unsupported):
                draws = _by_groups(draws, Grouping.of(groups, "groups"))
        yield draws

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        """The same for so many rows, or groups."""
        raise NotImplementedError


def _by_groups(draws: tuple[Draw, Draw], grouping: Grouping) -> tuple[Draw, Draw]:
    train, test = (replace(draw, groups=grouping, is_sorted=False) for draw in draws)
    return train, test


@dataclass
class KFold(Splitter):
    _: KW_ONLY
    shuffle: bool = False
    random_state: Any = None

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        if self.shuffle:
            return _folds(total, self.n_splits, strata, partial(seeded, total, self.random_state))
        unshuffled = partial(seeded, total, 0, generator="unshuffled")
        return _folds(total, self.n_splits, strata, unshuffled if strata else lambda: None)


@dataclass
class RepeatedKFold(Splitter):
    _: KW_ONLY
    n_repeats: int = 10
    random_state: Any = None

    def get_n_splits(self, X: Any = None, y: Any = None, groups: Any = None) -> int:
        return self.n_splits * self.n_repeats

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        for repeat in range(self.n_repeats):
            yield from _folds(total, self.n_splits, strata, partial(seeded, total, self.random_state, repeat))


def _folds(
    total: int, count: int, strata: Strata | None, draw: Callable[..., Shuffle | None]
) -> Iterator[tuple[Draw, Draw]]:
    order = draw(folds=count, classes=tuple(strata.sizes.values())) if strata else draw()
    for start, stop in pairwise(Size.of(f"fold {fold} of {count}", total) for fold in range(count + 1)):
        test = Draw(total, order, start, stop, is_sorted=False, strata=strata)
        yield replace(test, is_rest=True), test


@dataclass
class ShuffleSplit(Splitter):
    default_test_size: ClassVar[float] = 0.1
    n_splits: int = 10
    _: KW_ONLY
    test_size: Any = None
    train_size: Any = None
    random_state: Any = None

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        train, test = split_sizes(total, self.train_size, self.test_size, self.default_test_size)
        for draw in range(self.n_splits):
            yield _shuffle_split(total, train, test, self.random_state, draw, strata)


class StratifiedKFold(KFold):
    is_stratified = True


class RepeatedStratifiedKFold(RepeatedKFold):
    is_stratified = True


class StratifiedShuffleSplit(ShuffleSplit):
    is_stratified = True


@dataclass
class GroupShuffleSplit(ShuffleSplit):
    is_grouped: ClassVar[bool] = True
    default_test_size: ClassVar[float] = 0.2
    n_splits: int = 5


class GroupKFold(KFold):
    is_grouped = True

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        if not self.shuffle:
            raise Unsupported(_by_group_counts("Without a shuffle, `GroupKFold`", "the size"))
        return super()._draws(total, strata)


class StratifiedGroupKFold(KFold):
    is_grouped = True

    def exact_draws(self, X: Any, y: Any = None, groups: Any = None) -> Iterator[tuple[Draw, Draw]]:
        raise Unsupported(_by_group_counts("`StratifiedGroupKFold`", "the labels"))


def _by_group_counts(splitter: str, counted: str) -> Reason:
    return Reason(
        f"{splitter} fills its folds by {counted} of each group, which an exact proof would disclose.",
        _OWN_CHOICE,
    )


class LeavePOut(Splitter):
    def __init__(self, p: int) -> None:
        self._left_out = p

    def get_n_splits(self, X: Any = None, y: Any = None, groups: Any = None) -> int:
        total = Grouping.of(groups, "groups").count() if self.is_grouped else count_of(X)
        return comb(total, self._left_out)

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        for places in combinations(range(total), self._left_out):
            test = listed_draw(total, places)
            yield replace(test, is_rest=True), test


class LeaveOneOut(LeavePOut):
    def __init__(self) -> None:
        super().__init__(1)


class LeavePGroupsOut(LeavePOut):
    is_grouped = True

    def __init__(self, n_groups: int) -> None:
        super().__init__(n_groups)


class LeaveOneGroupOut(LeaveOneOut):
    is_grouped = True


class PredefinedSplit(Splitter):
    def __init__(self, test_fold: Any) -> None:
        self._test_fold = test_fold

    def get_n_splits(self, X: Any = None, y: Any = None, groups: Any = None) -> int:
        folds = Grouping.of(self._test_fold, "folds")
        return folds.count(call("!=", folds.key, literal(-1)))

    def split(self, X: Any = None, y: Any = None, groups: Any = None) -> Iterator[tuple[Draw, Draw]]:
        return super().split(X, y)

    def exact_draws(self, X: Any, y: Any = None, groups: Any = None) -> Iterator[tuple[Draw, Draw]]:
        """Holds out the rows of the only fold. Those with -1 are in none."""
        if self.get_n_splits() != 1:
            raise Unsupported(_FOLDS_AS_GROUPS)
        folds = Grouping.of(self._test_fold, "folds")
        total = folds.count()
        is_last = folds.count(call(">", folds.key, literal(-1))) == 1
        test = listed_draw(total, [total - 1 if is_last else 0])
        yield _by_groups((replace(test, is_rest=True), test), folds)


@dataclass
class TimeSeriesSplit(Splitter):
    _: KW_ONLY
    max_train_size: int | None = None
    test_size: int | None = None
    gap: int = 0

    def _draws(self, total: int, strata: Strata | None) -> Iterator[tuple[Draw, Draw]]:
        size = self.test_size or total // (self.n_splits + 1)
        for start in range(total - self.n_splits * size, total, size):
            end = start - self.gap
            first = max(end - self.max_train_size, 0) if self.max_train_size else 0
            yield Draw(total, None, first, end), Draw(total, None, start, start + size)


MEMBERS: Final[dict[str, Any]] = {
    member.__name__: member
    for member in (
        train_test_split,
        shuffle,
        KFold,
        RepeatedKFold,
        ShuffleSplit,
        TimeSeriesSplit,
        StratifiedKFold,
        RepeatedStratifiedKFold,
        StratifiedShuffleSplit,
        GroupShuffleSplit,
        GroupKFold,
        StratifiedGroupKFold,
        LeaveOneOut,
        LeavePOut,
        LeaveOneGroupOut,
        LeavePGroupsOut,
        PredefinedSplit,
    )
}
