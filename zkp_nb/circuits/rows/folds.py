"""Cross-validation folds: each row is in exactly one, each has its training rows, and no entity is in two.

This is what scikit-learn's `KFold` and `GroupKFold` promise. Similar class shares (`StratifiedKFold`) are a
separate statement about the same parts.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Annotated, ClassVar, Final

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.matching import look_up_keys
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.rows.partition import MAX_PARTS, column_names, partition_tasks, remainder_table_count
from zkp_nb.circuits.rows.subsets import NOT_RANDOM, SPLIT_LIMITS, Splitting, require_row_partition
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError

_ROOM: Final = 7
"""The number of operands that one proof has for the keys of folds."""


@register
class Folds(Splitting):
    """Each row of the input is in exactly one fold.

    Attributes:
        outputs: the folds, optionally followed by the training rows of each fold.
        count: how many folds.
        key: columns whose values occur in one fold only, nulls aside.
        witnesses: the rows left after the first seven folds, and so on; then the table of keys with their folds.
    """

    kind: ClassVar[str] = "folds"
    strength: ClassVar[int] = 30
    shape: ClassVar[tuple[int, int, int] | None] = (1, 2, 2 * MAX_PARTS)
    row_order = RowOrder.OPEN

    count: Annotated[int, Field(ge=2, le=MAX_PARTS)]
    key: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)] | None = None

    @property
    def folds(self) -> tuple[str, ...]:
        """The folds."""
        return self.outputs[: self.count]

    @property
    def rest(self) -> tuple[str, ...]:
        """The training rows of each fold; empty if the statement does not name them."""
        return self.outputs[self.count :]

    def sentence(self, names: Mapping[str, str]) -> str:
        source, folds = name_of(names, self.inputs[0]), [name_of(names, each) for each in self.folds]
        parts = [
            f"Each row of {source}{self.kept_text()} is in exactly one of the folds {listed(folds)}, and they have no "
            "other rows"
        ]
        if self.key is not None:
            parts.append(f"no {listed(map(quoted, self.key))} is in two of them, nulls aside")
        if self.rest:
            pairs = (
                f"{name_of(names, rest)} without {fold}" for rest, fold in zip(self.rest, folds, strict=True)
            )
            parts.append(f"the rows outside of each are {listed(pairs)}")
        limits = SPLIT_LIMITS if self.key is None else f"{NOT_RANDOM}."
        return f"{'; '.join(parts)}. {limits}"

    def tasks(self, builder: Builder) -> Sequence[Task]:
        left, keyed = remainder_table_count(self.count), self.key is not None
        if len(self.outputs) not in (self.count, 2 * self.count) or len(self.witnesses) != left + keyed:
            raise StatementError("A statement about folds does not name the tables that it needs.")
        (parent,) = self.inputs
        names = column_names(builder, parent, self.outputs, self.columns)
        tasks = partition_tasks(parent, self.folds, self.witnesses[:left], names)
        for fold, rest in zip(self.folds, self.rest, strict=False):
            tasks.append(partial(self._require_complement, names, fold, rest))
        if self.key is not None:
            width = 1 + max(sum(each.nullable for each in self._key(builder, fold)) for fold in self.folds)
            step = max(1, _ROOM // width)
            tasks.append(self._require_distinct)
            tasks += [partial(self._look_up_keys, at, at + step) for at in range(0, self.count, step)]
        return tasks

    def _require_complement(self, names: Sequence[str], fold: str, rest: str, builder: Builder) -> None:
        """The rows of the fold and those outside of it are the whole table."""
        rows = [[builder.table(each).column(name) for name in names] for each in (self.inputs[0], rest, fold)]
        require_row_partition(builder, rows[0], rows[1:])

    def _key(self, builder: Builder, dataset: str) -> list[SourceColumn]:
        assert self.key is not None
        return get_columns(builder.table(dataset), self.key)

    def _keys(self, builder: Builder) -> tuple[list[SourceColumn], SourceColumn]:
        """The key columns of the table of keys, and its column of fold numbers."""
        assert self.key is not None
        *keys, number = builder.table(self.witnesses[-1]).columns
        if len(keys) != len(self.key) or any(each.nullable for each in (*keys, number)):
            raise StatementError("The table of keys does not have the columns that its statement needs.")
        if number.type.kind != "int":
            raise StatementError("The column of fold numbers is not an integer column.")
        return keys, number

    def _require_distinct(self, builder: Builder) -> None:
        keys, number = self._keys(builder)
        require_distinct_keys(builder, number.source, keys)

    def _look_up_keys(self, first: int, last: int, builder: Builder) -> None:
        """Looks up the keys of these folds, each with its fold number, in the table of keys."""
        keys, number = self._keys(builder)
        placed = [(self._key(builder, fold), at) for at, fold in enumerate(self.folds)][first:last]
        look_up_keys(builder, placed, keys, number)
