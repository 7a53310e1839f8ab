"""Sources that are committed tables in memory, for code that reads no file."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NoReturn

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.frontends.python.libraries import stand_in
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Source, Symbolic
from zkp_nb.stories.compiler.file_access.sources import SourceFiles
from zkp_nb.stories.compiler.session import current


class GivenTables(SourceFiles):
    """They are real data, so the compiler sees no value but the labels of pivots."""

    def __init__(
        self, sources: Mapping[str, Source], values_of: Callable[[op.Project], list[Literal]]
    ) -> None:
        super().__init__()
        self.sources = sources
        self._values_of = values_of

    @property
    def schemas(self) -> op.Schemas:
        """See `SourceFiles`."""
        return {name: source.names for name, source in self.sources.items()}

    def any_rows(self) -> Rows:
        """See `SourceFiles`."""
        return Rows.scan(next(iter(self.sources.values())))

    def distinct_values(self, plan: op.Project) -> list[Literal]:
        """See `SourceFiles`."""
        return self._values_of(plan)

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise Unsupported("The code needs a file, or single values of the data.")

    rows_of = source_for = _refuse


def given_table(name: str) -> Symbolic:
    """What the code calls in the place of a reader."""
    tables = current().files
    assert isinstance(tables, GivenTables)
    return stand_in(tables.sources[name])
