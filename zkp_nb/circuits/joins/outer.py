"""Right and full joins, which keep the unmatched rows of the table with distinct keys.

`customers.merge(orders, on="id", how="left")` has each order with its customer, and each customer without
orders once, with nulls. Here the table with repeated keys is called the left one, so each of its rows has at
most one match, as in every other join. The matches of each right row are counted; a row without any appears
on its own.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import ClassVar, Self

from pydantic import model_validator

from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.matching import (
    look_up_keys,
    lookup_counts,
    match_mask,
    non_null_rows,
    not_null_bit,
    require_null_where,
    split_key_table,
)
from zkp_nb.circuits.joins.left import Join, JoinTables, require_key_table
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn, common_unit_factors
from zkp_nb.circuits.programs.witness import vanishing_poly_inverses, words
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.cells.types import ColumnType


class _KeepingJoin(Join):
    """A join that keeps the rows of the right table that have no match.

    Attributes:
        witnesses: none where every left row has a match; else the right table with the keys that it lacks, and of a
            right join which left rows have a match.
    """

    keeps_left: ClassVar[bool]
    """Whether left rows without a match are kept, too."""
    called: ClassVar[str]

    @model_validator(mode="after")
    def _check_witnesses(self) -> Self:
        if len(self.witnesses) not in (0, 1 if self.keeps_left else 2):
            raise StatementError(f"A {self.called} join has the wrong number of witness tables.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        output = name_of(names, self.outputs[0])
        which = "" if self.keeps_left or not self.witnesses else " whose key occurs there"
        rest = ", or nulls where there is none" if self.keeps_left and self.witnesses else ""
        theirs, names_of = (
            {each.column for each in self.right},
            {each.column: each.name for each in self.left},
        )
        pairs = zip(self.on, self.right_on, strict=True)
        shared = [quoted(names_of[name]) for name, other in pairs if other not in theirs and name in names_of]
        nulls = f"its key in {listed(shared)} and nulls for what else" if shared else "nulls for what"
        return (
            f"{output} is the {self.called} join of {left} with {right} on {self._key_text()}, a key of {right}: "
            f"each row of {left}{self._renames_text()}{which}{self._kept_text()}, "
            f"with {self._right_text()} of the row that has its key{rest}; "
            f"and each row of {right} whose key does not occur in {left}, with {nulls} {left} has. "
            "Rows are in any order."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        tables = JoinTables(self, builder)
        joined = (
            [self._join_rows]
            if _key_output_twice(tables) is None
            else [self._require_left_rows, self._require_right_rows]
        )
        if not self.witnesses:
            return [self._require_right_distinct, *joined]
        matched = (
            []
            if self.keeps_left
            else [self._require_match_bit if self._looks_up_unmatched(tables) else self._look_up_left]
        )
        unkeyed = [self._require_null_keys_unmatched] if self._keeps_null_keys(tables) else []
        return [self._require_distinct, self._require_key_table, *matched, *joined, *unkeyed]

    def _require_right_distinct(self, builder: Builder) -> None:
        super()._require_right_distinct(builder)
        self._forbid_null_keys(builder)

    def _forbid_null_keys(self, builder: Builder) -> None:
        for column in JoinTables(self, builder).right_key:
            builder.require(column.source, builder.null(column))

    def _keys(self, builder: Builder) -> tuple[list[SourceColumn], list[SourceColumn], SourceColumn]:
        tables = JoinTables(self, builder)
        return split_key_table(builder, self.witnesses[0], tables.right_key, len(tables.right))

    def _require_distinct(self, builder: Builder) -> None:
        keys, _, side = self._keys(builder)
        require_distinct_keys(builder, side.source, keys)

    def _require_key_table(self, builder: Builder) -> None:
        require_key_table(builder, JoinTables(self, builder), *self._keys(builder))
        self._forbid_null_keys(builder)

    def _match_column(self, builder: Builder) -> SourceColumn:
        """The hidden column that says which left rows have a match."""
        table, left = builder.table(self.witnesses[1]), builder.table(self.inputs[0])
        column = table.columns[0]
        if (
            table.extent != left.extent
            or len(table.columns) != 1
            or column.nullable
            or column.type != ColumnType("bool")
        ):
            raise StatementError(
                "The witness table of the join does not say of each left row whether it has a match."
            )
        return column

    def _looks_up_unmatched(self, tables: JoinTables) -> bool:
        """Whether left rows without a match are looked up together with the output's rows.

        Where they may lack a key, a proof has no room for it.
        """
        return bool(self.witnesses) and not (
            self.keeps_left or any(each.nullable for each in tables.left_key)
        )

    def _require_match_bit(self, builder: Builder) -> None:
        """A left row has a match or not."""
        builder.committed_bit(self._match_column(builder))

    def _look_up_left(self, builder: Builder) -> None:
        """A left row has a match where the mark of its key says so."""
        left_key = JoinTables(self, builder).left_key
        keys, _, side = self._keys(builder)
        is_matched, there = (
            builder.committed_bit(self._match_column(builder)),
            not_null_bit(builder, left_key),
        )
        if there.kind != "c":
            builder.require(left_key[0].source, is_matched * builder.negate(there))
        look_up_keys(builder, [(left_key, is_matched)], keys, side)

    def _keeps_null_keys(self, tables: JoinTables) -> bool:
        """Whether rows of the output may have a left one without a key."""
        return bool(self.witnesses) and self.keeps_left and any(each.nullable for each in tables.left_key)

    def _join_rows(self, builder: Builder) -> None:
        """Covers all rows: an auxiliary bit, private to this task, marks those without a left row."""
        tables = JoinTables(self, builder)
        alone = builder.bit(tables.output, "alone", lambda: unmatched_right(tables))
        self._require_left(builder, tables, alone)
        self._require_right(builder, tables, alone)

    def _require_left_rows(self, builder: Builder) -> None:
        tables = JoinTables(self, builder)
        self._require_left(builder, tables, _right_only_bit(builder, tables))

    def _require_right_rows(self, builder: Builder) -> None:
        tables = JoinTables(self, builder)
        self._require_right(builder, tables, _right_only_bit(builder, tables))

    def _require_null_keys_unmatched(self, builder: Builder) -> None:
        """Left rows without a key have nothing from the right table."""
        tables = JoinTables(self, builder)
        missing = builder.negate(not_null_bit(builder, tables.output_key))
        if _key_output_twice(tables) is not None:
            # Rows without a left one have no left key either. Otherwise theirs is the right table's, and not null.
            missing = builder.both(missing, builder.negate(_right_only_bit(builder, tables)))
        require_null_where(builder, tables.output_right, missing)

    def _require_left(self, builder: Builder, tables: JoinTables, alone: Expr) -> None:
        """The left rows are in the output, and rows without a left row have no left values."""
        is_matched = builder.constant(1)
        if self.witnesses and not self.keeps_left:
            # Another task proves that it is a bit, and so of the mark below.
            is_matched = builder.assume_bit(builder.column(self._match_column(builder)))
        family = builder.family()
        left, right = builder.copies([tables.left, tables.output_left], family.alpha)
        family.left(tables.left[0].source, left, is_matched)
        family.right(tables.output, right, builder.negate(alone))
        others = [each for each in tables.output_left if each not in tables.output_key]
        if others:
            require_null_where(builder, others, alone)

    def _require_right(self, builder: Builder, tables: JoinTables, alone: Expr) -> None:
        """Rows with a left row hold the right table's values for their key; the others are the unmatched right rows."""
        keys, columns, marked = tables.right_key, tables.right, builder.constant(1)
        if self.witnesses:
            keys, columns, side = self._keys(builder)
            # Where left rows are looked up the mark is compared with the key.
            if not self._looks_up_unmatched(tables):
                marked = builder.assume_bit(builder.column(side))
        # Keys that the output has twice, one from each table, come first: the left table's is null in rows without it.
        pairs = sorted(
            zip(tables.output_key, keys, tables.own_keys, strict=True), key=lambda pair: pair[2] is None
        )
        ours = [*(each for each, _, _ in pairs), *tables.output_right]
        theirs = [*(each for _, each, _ in pairs), *columns]
        source, together = theirs[0].source, builder.negate(alone)
        family = builder.family()
        lost = self._unmatched_key(tables, [mine for mine, _, _ in pairs])
        units = [
            common_unit_factors([mine, its, *lost[at : at + 1]])
            for at, (mine, its) in enumerate(zip(ours, theirs, strict=True))
        ]
        with builder.copy_scope(tables.output_right, columns):
            output_row = builder.fingerprint(ours, family.alpha, [unit[0] for unit in units])
        terms = builder.terms(theirs, family.alpha, [unit[1] for unit in units])
        if lost:
            (mark,) = builder.powers_after(theirs, family.alpha, 1)
            output_row = output_row + mark
            terms.append((mark, side.cell()))
        with builder.copy_scope(tables.output_right, columns):
            whole = builder.operand("held", terms)
        if lost:
            # A left row without a match has a key that is there without the mark, and nothing else.
            value = builder.fingerprint(lost, family.alpha, [unit[2] for unit in units[: len(lost)]])
            for power in _null_powers(builder, theirs, family.alpha)[len(lost) :]:
                value = value + power
            is_matched = builder.assume_bit(builder.column(self._match_column(builder)))
            family.left(lost[0].source, value, builder.negate(is_matched))

        def counts() -> Cells:
            rows, its = hash_rows([ours, theirs])
            looked_up = rows[~unmatched_right(tables) & non_null_rows(tables.output_key)]
            if lost:
                known, left = hash_rows([theirs[: len(lost)], lost])
                missing = ~match_mask(tables.left_key, tables.right_key)
                return lookup_counts(its, looked_up) + lookup_counts(known, left[missing])
            return lookup_counts(its, looked_up)

        count = family.look_up_in(source, whole, "matches", counts)
        inverse = builder.aux(
            source, "inverse/matches", lambda: vanishing_poly_inverses(words(counts()), True, [0])
        )
        builder.require(source, count * (1 - count * inverse))
        unmatched = builder.negate(builder.assume_bit(count * inverse))
        keyed = together
        if self._keeps_null_keys(tables):
            keyed = builder.both(together, not_null_bit(builder, tables.output_key))
        # Unmatched right rows are compared in the same equation, separated by a challenge.
        rest = builder.challenge("join/rest")
        family.tally(tables.output, output_row, keyed - rest * alone, left=True)
        apart = [(its, unit[1]) for (_, its, own), unit in zip(pairs, units, strict=False) if own]
        value = _null_key_fingerprint(builder, whole, apart, family.alpha)
        family.tally(source, value, rest * builder.both(marked, unmatched), left=True)

    def _unmatched_key(self, tables: JoinTables, keys: Sequence[SourceColumn]) -> list[SourceColumn]:
        """The left table's key, in the order of the output's, where its rows without a match are looked up."""
        if not self._looks_up_unmatched(tables):
            return []
        pairs = list(zip(tables.output_key, tables.left_key, strict=True))
        return [next(left for mine, left in pairs if mine is key) for key in keys]


@register
class RightJoin(_KeepingJoin):
    """The rows of the left table that have a match, and the rows of the right table that have none."""

    kind: ClassVar[str] = "right-join"
    strength: ClassVar[int] = 14
    keeps_left: ClassVar[bool] = False
    called: ClassVar[str] = "right"
    row_order = RowOrder.OPEN
    null_rule = Nulls.UNMATCHED


@register
class OuterJoin(_KeepingJoin):
    """All rows of the left table, and the rows of the right table that have no match."""

    kind: ClassVar[str] = "outer-join"
    strength: ClassVar[int] = 14
    keeps_left: ClassVar[bool] = True
    called: ClassVar[str] = "outer"
    row_order = RowOrder.OPEN
    null_rule = Nulls.UNMATCHED


def _key_output_twice(tables: JoinTables) -> tuple[SourceColumn, SourceColumn] | None:
    """The first key that the output has twice: the left table's, and the right one's."""
    pairs = zip(tables.output_key, tables.own_keys, strict=True)
    return next(((ours, own) for ours, own in pairs if own is not None), None)


def _right_only_bit(builder: Builder, tables: JoinTables) -> Expr:
    """The bit of the rows without a left row, if the output has a key twice: they have only the right table's key."""
    pair = _key_output_twice(tables)
    assert pair
    ours, own = pair
    if not ours.nullable:
        raise StatementError(
            f"Column {ours.name!r} of such a join may be null, as rows without a match are there."
        )
    return builder.both(builder.null(ours), builder.negate(builder.null(own)))


def _null_key_fingerprint(
    builder: Builder, whole: Expr, keys: Sequence[tuple[SourceColumn, int]], alpha: Expr
) -> Expr:
    """The fingerprint of rows of the right table with nulls in place of some keys, which are its first columns.

    Args:
        keys: with the factors that they have in the fingerprint.
    """
    if not keys:
        return whole
    columns, units = zip(*keys, strict=True)
    value = whole - builder.fingerprint(columns, alpha, units)
    for null in _null_powers(builder, columns, alpha):
        value = value + null
    return value


def _null_powers(builder: Builder, columns: Sequence[SourceColumn], alpha: Expr) -> list[Expr]:
    """What the null companion of each column is multiplied by in a fingerprint."""
    powers = builder.powers(alpha, sum(len(each.parts) + 1 for each in columns))
    return [powers[end - 1] for end in accumulate(len(each.parts) + 1 for each in columns)]


def unmatched_right(tables: JoinTables) -> Mask:
    """The rows of the output that hold a row of the right table without a match."""
    keys = right_keys_in_output(tables)
    return match_mask(keys, tables.right_key) & ~match_mask(keys, tables.left_key)


def right_keys_in_output(tables: JoinTables) -> list[SourceColumn]:
    """The columns of the output in which the right table's keys stand."""
    return [own or shared for own, shared in zip(tables.own_keys, tables.output_key, strict=True)]
