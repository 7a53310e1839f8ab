"""Duplicates dropped.

The output rows, each with a multiplicity of at least 1 that the prover supplies, are the input rows, so both
tables have the same distinct rows. That no duplicate remains is proven by a key: columns in which no two
output rows agree.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, Names, get_columns
from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.rows.subsets import compared_columns
from zkp_nb.circuits.statement import KeysOf, Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.witness import no_witness


@register
class DropDuplicates(Statement):
    """The output holds the distinct rows of the input.

    With a subset, rows are the same where they agree in these columns, one of each is kept, and the subset is the key.

    Attributes:
        subset: columns that make rows the same; None for all.
        key: columns in which all rows of the output differ, none of them null; None where that is not proven.
    """

    kind: ClassVar[str] = "drop-duplicates"
    strength: ClassVar[int] = 26
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.OPEN

    subset: Names | None
    key: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)] | None

    @model_validator(mode="after")
    def _keyed(self) -> Self:
        if self.subset is not None and self.key != self.subset:
            raise StatementError(
                "The subset of columns that identifies duplicates is not the key of the output."
            )
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        if self.subset is not None:
            return (
                f"{output} has one row of {source} for each different {listed(map(quoted, self.subset))}, "
                "none of them null, and no other rows; any row of each can be the one kept."
            )
        end = (
            "it may still hold some of them several times"
            if self.key is None
            else (f"each once, as no two have the same {listed(map(quoted, self.key))}")
        )
        return f"{output} has exactly the different rows of {source}, in any order; {end}."

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        kept = records[self.outputs[0]]
        dropped = records[self.inputs[0]].n_rows - kept.n_rows
        if self.key is None:
            yield Freedom(Cause.ROWS, f"That {output} has no duplicates is not proven.")
        elif dropped and self.subset is not None and len(self.subset) < len(kept.columns):
            why = f"Which row of {source} was kept for each key is not proven: the prover could pick it."
            yield Freedom(Cause.TIES, why)

    def unique_keys(self, known: KeysOf) -> Iterable[Collection[str]]:
        return [self.key] if self.key else []

    def tasks(self, builder: Builder) -> Sequence[Task]:
        first: list[Task] = [] if self.key is None else [self._distinct]
        return [*first, self._support if self.subset is None else self._one_of_each]

    def _distinct(self, builder: Builder) -> None:
        """All rows of the output take part: none has a null in its key."""
        assert self.key is not None
        output = builder.table(self.outputs[0])
        columns = get_columns(output, self.key)
        require_distinct_keys(builder, output, columns)
        for column in columns:
            builder.require(output, builder.null(column))

    def _tables(self, builder: Builder) -> tuple[Source, Source]:
        source, output = builder.table(self.inputs[0]), builder.table(self.outputs[0])
        if compared_columns(source, [output]) is not None:
            raise StatementError("The output has other columns than the input.")
        return source, output

    def _one_of_each(self, builder: Builder) -> None:
        """Of the rows with a key that the input has, one is in the output, and nothing else is.

        Both tables add up by key: as keys of the output differ, a row of it has all that its key comes to.
        """
        assert self.subset is not None
        source, output = self._tables(builder)
        others = [name for name in output.names if name not in self.subset]
        keys, rest = (
            [[each.column(name) for name in names] for each in (source, output)]
            for names in (self.subset, others)
        )
        family = builder.family()
        theirs, ours = builder.fingerprints(keys, family.alpha)
        # A row that is kept counts once, and as often as each of its other cells says.
        one = builder.challenge("kept/delta")
        cells = [one, one]
        if others:
            cells = [one + one * one * each for each in builder.copies(rest, one)]
        kept = builder.bit(source, "kept", no_witness)
        number = builder.aux(output, "occurrences", no_witness)
        family.tally(source, theirs, 1 + kept * cells[0], left=True)
        family.tally(output, ours, number + cells[1], left=False)

    def _support(self, builder: Builder) -> None:
        """Every row of the input is one of the output, and the other way round."""
        source, output = self._tables(builder)
        rows = [[each.column(name) for name in output.names] for each in (source, output)]
        family = builder.family()
        theirs, ours = builder.fingerprints(rows, family.alpha)
        family.left(source, theirs)
        number = builder.aux(output, "occurrences", no_witness)
        self._positive(builder, output, number)
        family.tally(output, ours, number, left=False)

    def _positive(self, builder: Builder, output: Source, number: Expr) -> None:
        """Distinct rows need a number that is not 0; rows that may be repeated, one that cannot cancel out."""
        if self.key is None:
            builder.range(output, number - 1, 32)
            return
        inverse = builder.aux(output, "inverse/occurrences", no_witness)
        builder.require(output, number * inverse - 1)
