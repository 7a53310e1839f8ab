"""Whether some tables show the label of every row of a stratified split."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.verification.flow.influence import Strata, strata_of
from zkp_nb.verification.flow.operators import Relation
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.row_sets import are_disjoint, is_among, shuffle_of
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, walk, window_of


def show_all_labels(relations: Relations, tables: Sequence[str], result: str, shuffle: Shuffle) -> bool:
    """Returns whether some tables together hold the class of each row of a shuffle.

    Args:
        tables: their ids.
        result: the id of the table whose step has the shuffle.
    """
    drawn = relations.of(result)
    symbols = walk([drawn.rows.symbol, *drawn.columns.values(), *drawn.order])
    places = [symbol for symbol in symbols if symbol.kind == "shuffled" and shuffle_of(symbol) == shuffle]
    counted = [(relations.of(table), relations.records[table].n_rows) for table in tables]
    return bool(places) and all(_covered_count(place, counted) == shuffle.rows for place in places)


def _covered_count(place: Symbol, tables: Sequence[tuple[Relation, int]]) -> int:
    """Counts different rows of a stratified shuffle whose class is in one of the tables.

    The count is 0 if a table has some of the rows, and a reader cannot tell which class belongs to which of them.
    """
    strata = strata_of(place)
    if strata is None:
        return 0
    label = _label_of(strata) if shuffle_of(place).folds else strata.classes
    drawn = [(table, count) for table, count in tables if is_among(table.rows, strata.rows)]
    labelled = {
        (table.rows, table.order)
        for table, _ in drawn
        if _follows_from(label, {*table.columns.values()}, strata.rows)
    }
    parts: dict[Rows, int] = {}
    for table, count in sorted(drawn, key=lambda pair: -pair[1]):
        if (table.rows, table.order) not in labelled:
            return 0
        if all(are_disjoint(table.rows, part) for part in parts):
            parts[table.rows] = count
    return sum(parts.values())


def _label_of(strata: Strata) -> Symbol:
    """Folds know each class by its first row."""
    match strata.classes:
        case Symbol(Kind.STATISTIC, (_, Symbol(_, (label,)), Symbol(_, ())), "min") as first:
            return label if tuple(window_of(first).frame) == (None, None) else first
    return strata.classes


def _follows_from(value: Symbol, columns: Collection[Symbol], rows: Rows) -> bool:
    """Whether a reader who has these columns for all the rows can calculate a value, such as a label's quartile."""

    def operands(part: Symbol) -> Sequence[Symbol]:
        return () if part in columns else part.args

    def is_calculated(part: Symbol) -> bool:
        if part.kind == Kind.STATISTIC:
            return part.rows == rows
        return part.kind in (Kind.LITERAL, Kind.LIST) or not isinstance(part.kind, Kind)

    return all(part in columns or is_calculated(part) for part in walk([value], operands))
