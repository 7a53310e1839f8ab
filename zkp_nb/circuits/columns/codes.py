"""Integer codes for keys: `df.groupby("state").ngroup()`, `pd.factorize`, the codes of categories.

The distinct keys form a witness table. A key's code is its row number there, so each key has one code and no
two share one. Which key has which code is not disclosed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.matching import drop_nulls, lookup_counts, not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import Cells


@register
class Codes(Statement):
    """The rows of the input in the same order, with a number for each different key.

    Attributes:
        by: key columns.
        into: of the output, whole numbers, which may replace the key; all others are the input's.
        unknown: null where a key is; else -1 there.
        witnesses: the different keys, in the order of their numbers.
    """

    kind: ClassVar[str] = "codes"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT
    numbers_ties = True

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)]
    into: Name
    unknown: bool

    @model_validator(mode="after")
    def _check_witness(self) -> Self:
        if len(self.witnesses) != 1:
            raise StatementError("The statement needs exactly one witness table of keys.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = a number for each "
            f"different {listed(map(quoted, self.by))}, in any order; {'null' if self.unknown else '-1'} where a key "
            "is null."
        )

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        column, key = (
            f"{quoted(self.into)} of {name_of(names, self.outputs[0])}",
            listed(map(quoted, self.by)),
        )
        yield Freedom(
            Cause.TIES, f"Which number each {key} has in {column} is not proven: the prover could pick it."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        # Nothing proves that its column can hold it.
        return {self.into: ValueBound(tables[self.inputs[0]].rows)}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._require_distinct, self._look_up_codes]

    def _require_distinct(self, builder: Builder) -> None:
        known = builder.table(self.witnesses[0])
        require_distinct_keys(builder, known, known.columns)

    def _look_up_codes(self, builder: Builder) -> None:
        source, output, known = (
            builder.table(table) for table in (*self.inputs, *self.outputs, *self.witnesses)
        )
        keys, ours = get_columns(source, self.by), code_column(output, self.into, nulls=self.unknown)
        if len(known.columns) != len(keys):
            raise StatementError("The table of keys has other columns than the key.")
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        if not self.unknown:
            equations.require_not_null(ours)
        equations.close()

        there, code = not_null_bit(builder, keys), builder.column(ours)
        missing = builder.negate(there)
        if self.unknown:
            builder.require(output, builder.column(ours, "null") - missing)
        builder.require(output, missing * (code if self.unknown else code + 1))
        family = builder.family()
        left, right = builder.fingerprints([keys, known.columns], family.alpha)
        (free,) = builder.powers_after(keys, family.alpha, 1)
        family.left(output, left + free * code, there)

        def counts() -> Cells:
            looked_up, key_hashes = hash_rows([keys, known.columns])
            return lookup_counts(key_hashes, drop_nulls(looked_up, keys))

        family.look_up_in(known, right + free * builder.index(known), "occurrences", counts)


def code_column(output: Source, name: str, *, nulls: bool) -> SourceColumn:
    """The column, if it can hold numbers of keys."""
    column = output.column(name)
    if column.type.kind not in ("int", "decimal") or column.unit != 1:
        raise StatementError(f"Column {name!r} holds group numbers, but is not an integer column.")
    if nulls and not column.nullable:
        raise StatementError(f"Column {name!r} is not nullable, but a key can be null.")
    return column
