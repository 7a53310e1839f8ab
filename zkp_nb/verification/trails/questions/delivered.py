"""The files of a delivery as relations of symbols, and the parts and labels among them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.operators import Relation
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, walk
from zkp_nb.verification.provenance import Trace

_MAX_NAMED: Final = 6
_ROLE: Final = re.compile("(?<![a-z])[xy]?(train|test|val|holdout)(?:ing|id|idation)?(?:[xy]|set)?(?![a-z])")


@dataclass(frozen=True, eq=False)
class File:
    """A delivered file.

    Attributes:
        typed: its columns that may hold the author's numbers or text.
        loads_in_order: libraries load its rows in the order of its frame.
    """

    name: str
    dataset: str
    count: int
    relation: Relation
    typed: Collection[str] = ()
    loads_in_order: bool = True

    @property
    def label(self) -> Symbol | None:
        """Its column, if it has only one."""
        columns = [*self.relation.columns.values()]
        return columns[0] if len(columns) == 1 else None

    @property
    def role(self) -> tuple[str, ...]:
        """The words by which its name says which part it is, such as "train" in `Xtrain` and `train_labels`."""
        return tuple(_ROLE.findall(re.sub("(?<=[a-z])(?=[A-Z])", "_", self.name).lower()))

    @cached_property
    def symbols(self) -> list[Symbol]:
        """All that its rows and values are made of."""
        return walk([self.relation.rows.symbol, *self.relation.columns.values()])

    @property
    def is_proven(self) -> bool:
        """Whether none of that rests on a step or a column without a proof."""
        return all(symbol.kind != Kind.UNPROVEN for symbol in self.symbols)


@dataclass(frozen=True, eq=False)
class Part:
    """The files that hold the same rows."""

    files: Sequence[File]

    @property
    def rows(self) -> Rows:
        """Those rows."""
        return self.files[0].relation.rows

    @property
    def count(self) -> int:
        """Their number."""
        return self.files[0].count

    @property
    def name(self) -> str:
        """That of its widest file, for a sentence."""
        return fence(max(self.files, key=lambda file: len(file.relation.columns)).name)


@dataclass(frozen=True, eq=False)
class Delivered:
    """All files of a delivery.

    Attributes:
        facts: what is proven about the tables on their way.
        signed: the ids of the sources for which a signer of the reader's vouches.
        has_picked_rows: a step lets the author pick rows, or names them by their positions.
    """

    files: Sequence[File]
    relations: Relations
    trace: Trace
    facts: Sequence[ProvenanceEdge]
    signed: Collection[str]
    has_picked_rows: bool

    @cached_property
    def parts(self) -> list[Part]:
        """The parts, in the order of their first files."""
        files_by_rows: dict[Rows, list[File]] = {}
        for file in self.files:
            files_by_rows.setdefault(file.relation.rows, []).append(file)
        return [Part(files) for files in files_by_rows.values()]

    def table_name(self, table: str) -> str:
        """Returns the name of a table for a sentence, given its id."""
        return fence(self.trace.names[table])

    def supplied_tables(self, file: File) -> list[str]:
        """Returns the ids of the models and constants that a file reads, and for which no signer vouches."""
        sources = (symbol.table for symbol in file.symbols if symbol.kind == Kind.SOURCE)
        models = {model.id for model in self.trace.models}
        return [
            table
            for table in sources
            if table not in self.signed and (table in models or self.trace.records[table].n_rows == 1)
        ]


def names_text(names: Iterable[str]) -> str:
    """Returns the first few names of files or columns for a sentence."""
    return listed(first_few([*map(fence, dict.fromkeys(names))], _MAX_NAMED))


def files_text(files: Iterable[File]) -> str:
    """Returns the names of the first few files for a sentence."""
    return names_text(file.name for file in files)
