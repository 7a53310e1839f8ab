"""Stands for the module `datasets` of Hugging Face. A dataset is a frame whose functions take one row."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final, Self

import polars as pl

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.values import by_cases
from zkp_nb.frontends.polars import api as polars
from zkp_nb.frontends.polars.table import Table
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.relations.drawing import Draw, count_of, seeded, split_draws, split_sizes
from zkp_nb.frontends.symbolic import Source, ignore

__all__ = ["Dataset", "concatenate_datasets"]

_HARMLESS: Final = (
    "batch_size cache_file_name desc keep_in_memory load_from_cache_file num_proc writer_batch_size"
)


def _listed(names: str | Sequence[str] | None) -> list[str]:
    return [names] if isinstance(names, str) else list(names or ())


def _is_consistent(asked: branches.Conditions) -> bool:
    return len({(id(it), true) for it, true in asked}) == len({id(it) for it, _ in asked})


class Dataset(Table):
    """Named columns."""

    @staticmethod
    def from_pandas(df: Any, *, preserve_index: bool | None = None) -> Dataset:
        table = polars.converted(df)
        return Dataset(table.rows, table.cols)

    from_polars = from_pandas

    def to_polars(self) -> Any:
        return polars.converted(self)

    @property
    def column_names(self) -> list[str]:
        return list(self.cols)

    def __getitem__(self, name: str) -> Any:
        return self.as_pandas()[name].tolist()

    def _of_a_row(self, function: Any, options: Mapping[str, Any]) -> Callable[[], Any]:
        """The call of a function for all rows at once."""
        ignore(options, f"batched input_columns with_indices fn_kwargs {_HARMLESS}")
        if options.get("batched"):
            raise Unsupported("Functions of batches are not supported.")
        row = {name: Scalar(replace(col, masked=False, dtype=None)) for name, col in self.cols.items()}
        names = _listed(options.get("input_columns"))
        index = [Scalar(Col(self.rows.position(), "int", nullable=False))] * bool(options.get("with_indices"))

        def called() -> Any:
            args: list[Any] = [row[name] for name in names] if names else [dict(row)]
            return function(*args, *index, **options.get("fn_kwargs") or {})

        return called

    def filter(self, function: Any, **options: Any) -> Self:
        called = self._of_a_row(function, options)
        found = branches.paths(lambda: bool(called()))
        kept = [asked for asked, result in found if result and _is_consistent(asked)]
        # `a or b` asks for the truth of `a` twice.
        tests = [{id(it): (c.truth(c.constant(it)), true) for it, true in asked}.values() for asked in kept]
        paths = (c.logic("and", (it if true else c.negated(it) for it, true in each)) for each in tests)
        return self.with_rows(self.rows.filter(c.logic("or", paths).expr))

    def map(self, function: Any, remove_columns: Any = None, **options: Any) -> Self:
        called = self._of_a_row(function, options)
        cols, example = by_cases(called, lambda row: [c.guarded(c.constant, row[it]) for it in sorted(row)])
        made = dict(zip(sorted(example), cols, strict=True))
        found = self.cols | {name: made[name] for name in example}
        removed = [it for it in _listed(remove_columns) if found[it].expr == self.cols[it].expr]
        return self.made(self.rows, found).remove_columns(removed)

    def select_columns(self, column_names: Any) -> Self:
        return self.made(self.rows, {name: self.cols[name] for name in _listed(column_names)})

    def remove_columns(self, column_names: Any) -> Self:
        return self.select_columns([name for name in self.cols if name not in _listed(column_names)])

    def rename_columns(self, column_mapping: Mapping[str, str]) -> Self:
        return self.made(self.rows, {column_mapping.get(name, name): col for name, col in self.cols.items()})

    def rename_column(self, original_column_name: str, new_column_name: str) -> Self:
        return self.rename_columns({original_column_name: new_column_name})

    def add_column(self, name: str, column: Any) -> Self:
        return self.made(self.rows, self.cols | {name: c.guarded(self.as_pandas().column_from, column)})

    def sort(self, column_names: Any, reverse: Any = False, null_placement: str = "at_end") -> Self:
        return self.sorted_by(
            _listed(column_names), reverse, null_placement in ("at_end", "last"), stable=True
        )

    def select(self, indices: Any) -> Self:
        if isinstance(indices, Draw):
            return self.with_rows(indices.of(self.rows))
        if not isinstance(indices, range):
            raise Unsupported("`select` is supported only with a range or a seeded draw.")
        return self.sliced(indices)

    def _permutation(self, seed: object, generator: object) -> Shuffle:
        if seed is None and generator is None:
            raise Unsupported("Which rows are drawn can be proven only with `seed` or `generator`.")
        return seeded(count_of(self), generator if seed is None else seed, generator="default_rng")

    def shuffle(self, seed: object = None, generator: object = None, **options: Any) -> Self:
        ignore(options, _HARMLESS)
        order = self._permutation(seed, generator)
        return self.select(Draw(order.rows, order, 0, order.rows))

    def train_test_split(
        self, test_size: object = None, train_size: object = None, shuffle: bool = True, *, seed: object = None,
        generator: object = None, **options: Any,
    ) -> dict[str, Self]:  # fmt: skip
        ignore(options, _HARMLESS)
        total, order = count_of(self), self._permutation(seed, generator) if shuffle else None
        train, test = split_draws(total, order, *split_sizes(total, train_size, test_size, 0.25))
        return {"train": self.select(train), "test": self.select(test)}

    def take(self, n: int) -> Self:
        return self.head(n)

    def skip(self, n: int) -> Self:
        return self.slice(n)

    def flatten_indices(self) -> Self:
        return self.clone()


def concatenate_datasets(dsets: Sequence[Dataset]) -> Any:
    """The rows of one after those of another."""
    return polars.concat(dsets)


def stand_in(source: Source) -> Dataset:
    """The stand-in for a dataset that the code reads. Its header is a dataset without rows."""
    table = polars.stand_in(replace(source, header=pl.DataFrame(source.header.data.table)))
    return Dataset(table.rows, table.cols)
