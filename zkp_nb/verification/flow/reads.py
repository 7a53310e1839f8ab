"""In which rows a table's formulas read each column."""

from __future__ import annotations

from collections.abc import Iterator

from zkp_nb.verification.flow.operators import FULL_JOIN, Relation
from zkp_nb.verification.flow.row_sets import branches_of
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, walk

_Read = tuple[Symbol, Rows]


def columns_read(relation: Relation) -> list[_Read]:
    """Returns each `COLUMN` that decides a relation's rows, order or values, with rows in which it is read."""
    rows = relation.rows
    queue = [
        (symbol, rows) for symbol in dict.fromkeys([rows.symbol, *relation.order, *relation.columns.values()])
    ]
    seen = {*queue}
    for symbol, among in queue:
        for read in _reads_of(symbol, among):
            if read not in seen:
                seen.add(read)
                queue.append(read)
    return [(symbol, among) for symbol, among in queue if symbol.kind == Kind.COLUMN]


def _reads_of(symbol: Symbol, among: Rows) -> Iterator[_Read]:
    """Yields the parts of a symbol that is evaluated in some rows, each with the rows in which that part is."""
    match symbol:
        case Symbol(Kind.COLUMN):
            return
        case Symbol(Kind.LINK, (condition, *_), _, Rows() as right):
            yield right.symbol, right
            # Only calls are entered, since a symbol of an earlier join speaks of that join's right row.
            for part in walk([condition], lambda part: () if isinstance(part.kind, Kind) else part.args):
                if isinstance(part.kind, Kind):
                    yield part, right if part.kind == Kind.RIGHT else among
        case Symbol(Kind.JOINED, (value, link)) if link.rows:
            yield from ((value, link.rows), (link, among))
        case Symbol(Kind.STACKED, values, _, Rows() as union):
            yield from zip(values, branches_of(union), strict=True)
        case Symbol(Kind.GROUP_KEY, (_, groups)):
            yield groups, among
        case Symbol(Kind.COMPUTED, (value, step), side) if symbol.settings == FULL_JOIN:
            yield from ((value, branches_of(Rows(step))[side == "right"]), (step, among))
        case Symbol(Kind.STEP, (*_, condition, _)) if symbol.settings == FULL_JOIN:
            for rows in branches_of(Rows(symbol)):
                yield from ((rows.symbol, rows), (condition, rows))
        case Symbol(Kind.STEP, parts):
            # The rows of each input come before its values and its order.
            for part in parts:
                among = part.rows if part.kind == Kind.ROWS and part.rows else among
                yield part, among
        case _:
            yield from ((part, symbol.rows or among) for part in symbol.parts)
