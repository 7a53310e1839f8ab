"""Integer codes for keys: `df.groupby("state").ngroup()`, `pd.factorize`, the codes of categories.

The distinct keys form a witness table. A key's code is its row number there, so each key has one code and no
two share one. Which key has which code is not disclosed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, ClassVar, Self

import numpy as np
from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, distinct
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
from zkp_nb.circuits.expressions.values import cells_of, data_of, present_of
from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.gadgets.distinct import compile_distinct
from zkp_nb.circuits.gadgets.equations import Equations, aligned, check_follows
from zkp_nb.circuits.gadgets.matching import active, keyed, occurrences, present
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.cells.vectors import groups, places, taken
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.statements.witness_tables import WitnessTables
from zkp_nb.table import Table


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

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)]
    into: Name
    unknown: bool

    @model_validator(mode="after")
    def _complete(self) -> Self:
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

    def reaches(self, tables: Mapping[str, TableBounds]) -> Found:
        # Nothing proves that its column can hold it.
        return {self.into: ValueBound(tables[self.inputs[0]].rows)}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._each_once, self._numbered]

    def _each_once(self, builder: Builder) -> None:
        known = builder.table(self.witnesses[0])
        compile_distinct(builder, known, known.columns)

    def _numbered(self, builder: Builder) -> None:
        source, output, known = (
            builder.table(each) for each in (*self.inputs, *self.outputs, *self.witnesses)
        )
        keys, ours = distinct(source, self.by), _numbers(output, self.into, nulls=self.unknown)
        if len(known.columns) != len(keys):
            raise StatementError("The table of keys has other columns than the key.")
        equations = Equations(builder, source, output)
        equations.carried({self.into})
        if not self.unknown:
            equations.never_null(ours)
        equations.close()

        there, code = present(builder, keys), builder.column(ours)
        missing = builder.negated(there)
        if self.unknown:
            builder.require(output, builder.column(ours, "null") - missing)
        builder.require(output, missing * (code if self.unknown else code + 1))
        family = builder.family()
        left, right = builder.fingerprints([keys, known.columns], family.alpha)
        (free,) = builder.powers_after(keys, family.alpha, 1)
        family.left(output, left + free * code, there)

        def counts() -> Cells:
            looked_up, each = hash_rows([keys, known.columns])
            return occurrences(each, keyed(looked_up, keys))

        family.among(known, right + free * builder.index(known), "occurrences", counts)


def _numbers(output: Source, name: str, *, nulls: bool) -> SourceColumn:
    """The column, if it can hold numbers of keys."""
    column = output.column(name)
    if column.type.kind not in ("int", "decimal") or column.unit != 1:
        raise StatementError(f"Column {name!r} holds group numbers, but is not an integer column.")
    if nulls and not column.nullable:
        raise StatementError(f"Column {name!r} is not nullable, but a key can be null.")
    return column


def state_codes(parent: BoundTable, child: BoundTable, by: Sequence[str], into: str) -> Codes:
    """States that a column of the child numbers the different keys of the parent, from 0 on and each by itself.

    Raises:
        StatementFalse: it does not.
        StatementError: the tables cannot be compared, a number is left out, the key is too wide, or nothing can commit
            the keys.
    """
    source, output = source_of(parent), source_of(child)
    aligned(source, output)
    keys, ours = distinct(source, by), _numbers(output, into, nulls=False)
    there, codes = active(keys), cells_of(ours).astype(np.int64)
    if not there.any():
        raise StatementError(f"Every row of `{parent.name}` has a null in {listed(map(quoted, by))}.")
    (hashes,) = hash_rows([keys])
    first = groups(taken(hashes, there)).first
    rows = np.flatnonzero(there)[first]
    rows = rows[np.argsort(codes[rows], kind="stable")]
    unknown = not present_of(ours).all()
    # Each key by the number of its first row; a number that two keys have, or none, leaves the others behind.
    numbers = places(hashes[rows], hashes)
    wrong: Mask = np.where(
        there, (codes != numbers) | ~present_of(ours), present_of(ours) if unknown else codes != -1
    )
    check_follows(parent, child, {into: wrong})
    known = Table(len(rows), tuple(data_of(key).take(rows).never_null() for key in keys))
    hidden = WitnessTables(child)
    hidden.add(known, f"{child.name}: keys")
    statement = Codes(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        witnesses=hidden.ids,
        by=tuple(by),
        into=into,
        unknown=unknown,
    )
    return hidden.committed(statement, parent)
