"""Tells which top-level statements of an author's notebook each one depends on.

    staff = pd.read_csv("staff.csv")            # 1
    first = staff[staff.pay > 0].iloc[0]        # 2 depends on 1, and fails on some data
    staff.pay.sum()                             # 3 depends on 1

The sum then needs no condition that statement 2 succeeds, and ignores the categories of any pivot in it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.prepared.origins import Names
from zkp_nb.stories.compiler.state import Failure


class Dependence:
    """Follows the top-level statements of one run."""

    def __init__(self) -> None:
        self._by_variable: dict[str, frozenset[Location]] = {}
        self._by_statement: dict[Location, frozenset[Location]] = {}
        self._by_file: dict[Path, frozenset[Location]] = {}
        self._written: dict[Path, object] = {}
        self._failure_statements: list[Location] = []

    def note_statement(
        self, statement: Location, names: Names, written: Mapping[Path, object], failure_count: int
    ) -> None:
        """Notes a statement that has run, given the tables in all files and the number of failures so far."""
        earlier = [self._by_variable.get(name, frozenset()) for name in names.read]
        behind = self._by_statement.get(statement, frozenset([statement])).union(*earlier)
        self._by_statement[statement] = behind
        for name in names.changed:
            self._by_variable[name] = behind.union(self._by_variable.get(name, ()))
        for name in names.assigned:
            self._by_variable[name] = behind
        for path, table in written.items():
            if table is not self._written.get(path):
                self._by_file[path] = behind.union(self._by_file.get(path, ()))
        self._written = dict(written)
        self._failure_statements += [statement] * (failure_count - len(self._failure_statements))

    def behind_statements(self, statements: Iterable[Location]) -> frozenset[Location] | None:
        """Returns the statements that these depend on, with themselves. None if one has not run to its end."""
        behind = frozenset[Location]()
        for statement in statements:
            if statement not in self._by_statement:
                return None
            behind |= self._by_statement[statement]
        return behind

    def behind_file(self, path: Path) -> frozenset[Location] | None:
        """As `behind_statements`, for those that have written a file."""
        return self._by_file.get(path)

    def behind_checks(self, failures: Sequence[Failure]) -> frozenset[Location]:
        """Returns the statements behind those of the run's failures that concern every output."""
        behind = frozenset[Location]()
        for failure, statement in zip(failures, self._failure_statements, strict=False):
            if _concerns_all(failure):
                behind |= self._by_statement[statement]
        return behind

    def relevant_failures(
        self, failures: Sequence[Failure], statements: frozenset[Location] | None
    ) -> list[Failure]:
        """Returns those of the run's first failures that concern an output which depends on these statements."""
        relevant = []
        for failure, statement in zip(failures, self._failure_statements, strict=False):
            if statements is None or statement in statements or _concerns_all(failure):
                relevant.append(failure)
        return [*relevant, *failures[len(self._failure_statements) :]]


def _concerns_all(failure: Failure) -> bool:
    return failure.is_explicit or failure.is_restriction
