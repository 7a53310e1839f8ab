"""The recipe of a generated table: a list of changes, each to one column of the dummy data."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from random import Random
from typing import NamedTuple, TypeAlias

from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.stories.methods.checks.self_check.columns import Domain
from zkp_nb.stories.methods.checks.self_check.variants import Variant

Edit: TypeAlias = Callable[[Variant, Domain, Random], Variant]


class Change(NamedTuple):
    """An edit of one column, or of the table that has this column.

    Attributes:
        title: continues "a table with". Changes with the same title are one variation.
    """

    title: str
    edit: Edit
    column: Domain
    seed: int = 0


@dataclass(frozen=True)
class Case:
    """Changes that are made in their order. `first + second` has those of both."""

    changes: tuple[Change, ...] = ()

    @classmethod
    def of(cls, title: str, edit: Edit, columns: Iterable[Domain], seed: int = 0) -> Case:
        """One variation: the same edit of each column."""
        return cls(tuple(Change(title, edit, column, seed) for column in columns))

    def __add__(self, other: Case) -> Case:
        return Case(self.changes + other.changes)

    def __len__(self) -> int:
        return len(self.changes)

    def __str__(self) -> str:
        return f"a table with {listed(self.titles)}"

    @property
    def titles(self) -> list[str]:
        """The titles of its variations."""
        return [*dict.fromkeys(change.title for change in self.changes)]

    def describe_with_columns(self) -> str:
        """Such as "a table with nulls (pay and hours)"."""
        names = dict.fromkeys(quoted(change.column.name) for change in self.changes)
        return f"{self} ({listed(first_few([*names], 3))})"

    def with_seed(self, seed: int) -> Case:
        """The same changes with other random choices."""
        return Case(tuple(change._replace(seed=change.seed + seed) for change in self.changes))

    def only(self, others: Case) -> Case:
        """The changes that another case has too, in the order of this one."""
        wanted = {*others.changes}
        return Case(tuple(change for change in self.changes if change in wanted))

    def without(self, title: str) -> Case:
        """The changes of its other variations."""
        return Case(tuple(change for change in self.changes if change.title != title))

    def parts(self) -> list[Case]:
        """Each of its variations, or the two halves of its only variation. A single change has no parts."""
        if len(titles := self.titles) > 1:
            return [
                Case(tuple(change for change in self.changes if change.title == title)) for title in titles
            ]
        half = len(self) // 2
        return [Case(self.changes[:half]), Case(self.changes[half:])] if half else []

    def apply(self, samples: Mapping[str, Variant]) -> dict[str, Variant]:
        """The table of each source. It is the same in every run."""
        tables = dict(samples)
        for title, edit, column, seed in self.changes:
            # Each change draws by itself, so that it stays the same when another one is left out.
            random = Random(f"{title} {column.source} {column.name} {seed}")
            tables[column.source] = edit(tables[column.source], column, random)
        return tables
