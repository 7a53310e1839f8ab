"""The files of a delivery as relations of symbols, and the parts and labels among them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.lookups import columns_behind
from zkp_nb.verification.flow.operators import Relation
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.row_sets import made_of
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, is_unproven, reached_by, value_parts, walk
from zkp_nb.verification.provenance import Trace

_MAX_NAMED: Final = 6
_ROLE: Final = re.compile("(?<![a-z])[xy]?(train|test|val|holdout)(?:ing|id|idation)?(?:[xy]|set)?(?![a-z])")
_LABEL_WORD: Final = re.compile("(?<![a-z])(y|labels?|targets?)(?![a-z])|^y", re.IGNORECASE)


@dataclass(frozen=True, eq=False)
class File:
    """A delivered file.

    Attributes:
        typed: its columns that may hold the author's numbers or text.
        with_constants: those that a typed constant enters, even a routine one.
        unbounded: its columns whose rounding errors have no limit.
        loads_in_order: libraries load its rows in the order of its frame.
        label_name: the name of its column that is a label, if it has one.
        is_label_file: its other columns are only its index.
    """

    name: str
    dataset: str
    count: int
    relation: Relation
    typed: Collection[str] = ()
    with_constants: Collection[str] = ()
    unbounded: Collection[str] = ()
    loads_in_order: bool = True
    label_name: str | None = None
    is_label_file: bool = False

    @property
    def label(self) -> Symbol | None:
        """Its label, if it has one."""
        return None if self.label_name is None else self.relation.columns[self.label_name]

    @property
    def features(self) -> dict[str, Symbol]:
        """Its columns apart from the label and its index."""
        if self.is_label_file:
            return {}
        return {name: value for name, value in self.relation.columns.items() if name != self.label_name}

    @property
    def role(self) -> tuple[str, ...]:
        """The words by which its name says which part it is, such as "train" in `Xtrain` and `train_labels`."""
        return tuple(_ROLE.findall(re.sub("(?<=[a-z])(?=[A-Z])", "_", self.name).lower()))

    @cached_property
    def symbols(self) -> list[Symbol]:
        """All that its rows and values are made of."""
        return walk([self.relation.rows.symbol, *self.relation.columns.values()])

    @cached_property
    def unproven(self) -> list[str]:
        """Its columns whose values rest on a step or a column without a proof."""
        values = self.relation.columns
        reached = reached_by(values.values(), lambda symbol: symbol.kind == Kind.UNPROVEN, value_parts)
        return [name for name, value in values.items() if value in reached or name in self.unbounded]

    @cached_property
    def has_proven_rows(self) -> bool:
        """Whether each row is shown to be made of rows of the sources, whoever chose those, and has a proven value."""
        units = (rows.unit for rows in made_of(self.relation.rows))
        is_asserted = any(unit.kind == Kind.STEP and is_unproven(unit) for unit in units)
        return not is_asserted and len(self.unproven) < len(self.relation.columns)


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
    def roles(self) -> set[str]:
        """Those of its files."""
        return {role for file in self.files for role in file.role}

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
        has_picked_rows: a step names rows by their positions, or its rounding errors may decide them.
        named_label: the name of the column that the author calls the label.
    """

    files: Sequence[File]
    relations: Relations
    trace: Trace
    facts: Sequence[ProvenanceEdge]
    signed: Collection[str]
    has_picked_rows: bool
    named_label: str | None = None

    @cached_property
    def parts(self) -> list[Part]:
        """The parts, in the order of their first files."""
        files_by_rows: dict[Rows, list[File]] = {}
        for file in self.files:
            files_by_rows.setdefault(file.relation.rows, []).append(file)
        return [Part(files) for files in files_by_rows.values()]

    @cached_property
    def training(self) -> Part:
        """The part on which its reader will train: one that is called so, or else the largest."""
        return max(self.parts, key=lambda part: ("train" in part.roles, part.count))

    @cached_property
    def row_symbols(self) -> set[Symbol]:
        """All that decides which rows the files have."""
        return {*walk(part.rows.symbol for part in self.parts)}

    def table_name(self, table: str) -> str:
        """Returns the name of a table for a sentence, given its id."""
        return fence(self.trace.names[table])

    def is_supplied(self, symbol: Symbol) -> bool:
        """Returns whether a symbol is a model or a table of constants for which no signer vouches."""
        if symbol.kind != Kind.SOURCE or symbol.table in self.signed:
            return False
        is_model = any(model.id == symbol.table for model in self.trace.models)
        return is_model or self.trace.records[symbol.table].n_rows == 1


def with_labels(files: Sequence[File], named_label: str | None) -> list[File]:
    """Returns the files with their labels: the column that the author names, or else those that their shapes show."""
    if named_label is not None:
        return [
            replace(file, label_name=named_label, is_label_file=_only_column(file, files) == named_label)
            if named_label in file.relation.columns
            else file
            for file in files
        ]
    # Of several files in one part that are made of the same columns, one is the label and the others give it away.
    labels: dict[object, tuple[File, str]] = {}
    for file in sorted(files, key=lambda file: bool(_LABEL_WORD.search(file.name))):
        if (name := _only_column(file, files)) is not None:
            behind = frozenset(columns_behind(file.relation.columns[name]))
            labels[file.relation.rows, behind or file] = file, name
    names = dict(labels.values())
    return [
        replace(file, label_name=names[file], is_label_file=True) if file in names else file for file in files
    ]


def _only_column(file: File, files: Sequence[File]) -> str | None:
    """Returns the name of a file's only column apart from an index, with which another file of its part ends too."""
    (name, _), *index = file.relation.columns.items()
    if not index:
        return name
    for other in files:
        columns = [*other.relation.columns.items()]
        further = len(columns) - len(index)
        is_beside = other.relation.rows == file.relation.rows and name not in other.relation.columns
        # Two files of features may differ in only one column too.
        is_wider = further > 1 or further == len(index) == 1
        if is_beside and is_wider and columns[further:] == index:
            return name
    return None


def names_text(names: Iterable[str]) -> str:
    """Returns the first few names of files or columns for a sentence."""
    return listed(first_few([*map(fence, dict.fromkeys(names))], _MAX_NAMED))


def files_text(files: Iterable[File]) -> str:
    """Returns the names of the first few files for a sentence."""
    return names_text(file.name for file in files)
