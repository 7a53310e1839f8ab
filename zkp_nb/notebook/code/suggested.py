"""Claims from hints: what code suggests about a frame, in the catalogue's terms, to be tried on the data."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Final

import numpy as np

from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.notebook.code.hint import MAX_VALUES, Hint
from zkp_nb.statements import BoundTable, Claim, Statement, claims
from zkp_nb.statements.bound_table import source_of
from zkp_nb.statements.claim import JoinKeys, JoinSubplan, found_in, of_a_parent, one_by_one
from zkp_nb.statements.claims.data_dependent import by_table, stated_of, to_its_digits
from zkp_nb.statements.claims.predicting import NotPublished, read_from_code
from zkp_nb.statements.columns.flags import flags
from zkp_nb.statements.columns.parsing import Parsed
from zkp_nb.statements.columns.scaling import Rule
from zkp_nb.statements.expressions.formula import BinaryComparison, Formula, col, formula_of
from zkp_nb.statements.expressions.parser import read_predicate
from zkp_nb.statements.expressions.resolved import OneOf, holds
from zkp_nb.statements.expressions.values import COMMON, data_of, member_of, present_of, value_at
from zkp_nb.statements.facts.order import longest_order
from zkp_nb.statements.gadgets.equations import aligned
from zkp_nb.statements.inference import making
from zkp_nb.statements.inference.direct import spellings, tried
from zkp_nb.statements.inference.nearest import AsOf, nearest
from zkp_nb.statements.inference.readtexts import read_by
from zkp_nb.statements.inference.remaking import (
    Merge,
    Unpivot,
    complete,
    different,
    grouped,
    joined,
    looked_up,
    matched,
    melted,
    one_part,
    ordered,
    renamed,
    sliced,
)
from zkp_nb.statements.inference.totals import state_totals
from zkp_nb.statements.joins.flags import state_key_flagged
from zkp_nb.statements.joins.left import state_looked_up
from zkp_nb.statements.programs.sources import SourceColumn

_ROUNDED: Final = 40
"""Columns that one statement rounds: each may take a proof."""

_MORE_THAN_PREDICTED: Final = (
    "More is made of what a model predicts. Give that a column of its own, and prove it first."
)


def claims_of(hints: Sequence[Hint], published: Container[str] = ()) -> list[Claim]:
    """One claim for each hint that makes sense, and for each column that was set several times; and then one for all
    fills of nulls together.
    """
    found = []
    for hint in (*hints, *filter(None, map(_beyond, hints))):
        try:
            found.append(_claim(hint, published))
        except NotPublished as error:
            made = {each.kind for each in (hint.values if hint.kind == "steps" else [hint])}
            why = f"{error.what} {error.todo}" if made <= {"predicted", "round"} else _MORE_THAN_PREDICTED
            found.append(Claim(f"predicted({hint.column!r})", _unsaid, why=why))
        except ZkpError:
            continue
    for hint in (*_set_again(hints), *_less_exact(hints)):
        with suppress(ZkpError):
            found.append(replace(_claim(hint, published), again=True))
    fills = {
        hint.column: hint.values[0] for hint in hints if hint.kind == "fill" and hint.column and hint.values
    }
    if len(fills) > 1:
        found.append(replace(claims.fill_nulls(fills), again=True))
    return found


def _set_again(hints: Sequence[Hint]) -> Iterator[Hint]:
    """All changes of a column one after the other, as hints come the newest first."""
    for column in dict.fromkeys(hint.column for hint in hints if hint.column):
        changes = [hint for hint in reversed(hints) if hint.column == column]
        if len(changes) > 1:
            steps = (step for each in changes for step in (each.values if each.kind == "steps" else (each,)))
            yield Hint("steps", "", column, tuple(steps))


def _less_exact(hints: Sequence[Hint]) -> Iterator[Hint]:
    """Arithmetic with numbers, rounded then: they may be rounded themselves, as means are, and their last digits tell
    nothing.
    """
    for hint in hints:
        if (
            hint.kind == "derive"
            and not hint.text.strip("`").isidentifier()
            and "timedelta(" not in hint.text
        ):
            yield Hint("steps", "", hint.column, (hint, Hint("round", hint.column, hint.column, (None,))))


def _beyond(hint: Hint) -> Hint | None:
    """A cut that leaves null what lies outside of all bins, as pandas does: that gets two bins more, whose labels then
    become null.
    """
    if hint.kind != "cut" or None in hint.values[0]:
        return None
    edges, labels, right = hint.values
    outside: tuple[object, object] = ("too low", "too high")
    if all(isinstance(each, int) for each in labels):
        outside = min(labels) - 1, max(labels) + 1
    bins = (None, *edges, None), (outside[0], *labels, outside[1]), right
    nulls = Hint("replace", "keep", hint.column, tuple((each, None) for each in outside))
    return Hint("steps", "", hint.column, (replace(hint, values=bins), nulls))


def _claim(hint: Hint, published: Container[str]) -> Claim:
    match hint.kind:
        case "filter":
            return replace(claims.filter(hint.text), only=hint.values == ("only",))
        case "derive":
            return claims.derive(hint.column, hint.text)
        case "flag":
            asked = spellings(read_predicate(hint.text))
            return _first_that_holds([claims.flag(hint.column, each) for each in asked])
        case "choose":
            return _choice(hint.column, *hint.values)
        case "put":
            return _put(hint.column, hint.text, hint.values[0])
        case "extreme":
            other, sign = hint.values
            sides = col(hint.text), col(other)
            larger = BinaryComparison(op="relation", sign=sign, left=sides[0].formula, right=sides[1].formula)
            tests = (larger, sides[1].is_null() | larger)
            return _first_that_holds(
                [claims.choose(hint.column, (test, sides[0]), otherwise=sides[1]) for test in tests]
            )
        case "known":
            return _known(hint.column, Merge(*hint.values))
        case "lookup":
            return _looked_up(hint.column, Merge(*hint.values))
        case "codes":
            return claims.codes(hint.values, into=hint.column)
        case "steps":
            return one_by_one(hint.column, [_claim(each, published) for each in hint.values])
        case "fill" if hint.column and hint.values:
            return claims.fill_nulls({hint.column: hint.values[0]})
        case "fill":
            return _fill(hint)
        case "reword":
            return _reworded(hint.column)
        case "clock":
            part, *first = hint.values
            makes = partial(
                making.part_of_time, name=hint.text, into=hint.column, part=part, first=sum(first)
            )
            return replace(claims.time_part(hint.text, part, into=hint.column), makes=makes)
        case "parsed" if not hint.values:
            return claims.parsed(hint.text, into=hint.column)
        case "parsed":
            formats, low, high, missing, type_ = hint.values
            rule = {"formats": formats, "low": low, "high": high, "missing": missing}
            return read_by(Parsed(column=hint.text, into=hint.column, **rule), type_)
        case "magnitude":
            return claims.absolute(hint.text, into=hint.column)
        case "root":
            return to_its_digits(hint.column, partial(claims.root, hint.text, into=hint.column))
        case "start":
            unit, dates = hint.values
            makes = partial(making.start_of_time, name=hint.text, into=hint.column, unit=unit, dates=dates)
            return replace(claims.time_floor(hint.text, unit, into=hint.column), makes=makes)
        case "flags":
            prefixes, first_dropped = hint.values
            return flags(dict(prefixes), first_dropped=first_dropped)
        case "clip":
            return claims.clip(hint.column, *hint.values)
        case "replace" if not hint.column:
            return _replaced(hint)
        case "replace":
            return claims.replace(hint.column, dict(hint.values), others=hint.text)
        case "cut":
            edges, labels, right = hint.values
            return claims.cut(hint.text, edges, labels, into=hint.column, right=right)
        case "round" if hint.column:
            digits, *before = hint.values
            constants = dict(zip(("divide", "multiply", "add"), before, strict=False))
            scaled = partial(claims.scaled, hint.text, into=hint.column, **constants)
            return to_its_digits(hint.column, scaled) if digits is None else scaled(digits=digits)
        case "round":
            return _rounded(hint.values[0])
        case "floor":
            return _floor(hint.text, hint.column, *hint.values)
        case "quotient":
            right, multiply, digits = hint.values
            quotient = partial(claims.quotient, hint.text, right, into=hint.column, multiply=multiply)
            return to_its_digits(hint.column, quotient) if digits is None else quotient(digits=digits)
        case "rest":
            return claims.remainder(hint.text, hint.values[0], into=hint.column)
        case "order" if not hint.column:
            return _filled_along(hint.values[0])
        case "order":
            name, *arguments = hint.values
            fewer = {"partial": True} if len(arguments) > 1 else {}
            return _IN_ORDER[name](hint.text, *arguments[:1], into=hint.column, **fewer)
        case "within":
            keys, name, *arguments = hint.values
            columns = [hint.text] if hint.text else []
            return _IN_ORDER[name](*columns, *arguments, within=keys, into=hint.column)
        case "back":
            keys, place, periods = hint.values
            return claims.place_lag(hint.text, periods, within=keys, place=place, into=hint.column)
        case "rank":
            keys, method, descending = hint.values
            return claims.rank(hint.text, into=hint.column, method=method, descending=descending, within=keys)
        case "complete":
            # Where the code names no columns, the data say which ones have nulls.
            dropped = claims.drop_nulls(*hint.values) if hint.values else Claim("drop_nulls()", _unsaid)
            return replace(dropped, remakes=partial(complete, names=hint.values))
        case "unique":
            remakes = partial(different, names=hint.values)
            return replace(claims.drop_duplicates(*hint.values), remakes=remakes, again=bool(hint.text))
        case "totals" if not hint.values:
            return Claim("totals()", _unknown, only=True)
        case "totals":
            state = of_a_parent(lambda parent, child: state_totals(parent, child, hint.values))
            return Claim(f"totals{hint.values}", state, only=True)
        case "beside":
            keys, (function, column, _) = hint.values
            return claims.with_totals(
                keys, **{hint.column: "size" if function == "size" else (column, function)}
            )
        case "join":
            merge = Merge(*hint.values)
            keys = JoinKeys(merge.left, merge.right) if merge.left else None
            made = [_claim(each, published) for each in hint.beside]
            beside = JoinSubplan(made, partial(matched, merge=merge)) if made else None
            remakes = partial(joined, merge=merge)
            return Claim(f"{merge}", _unsaid, keys=keys, remakes=remakes, beside=beside)
        case "nearest":
            remakes = partial(nearest, asof=AsOf(*hint.values))
            return Claim(f"nearest{hint.values}", _unsaid, remakes=remakes)
        case "groups":
            keys, totals = hint.values
            remakes = partial(grouped, by=keys, totals=totals)
            return Claim(f"groups{hint.values}", _unsaid, remakes=remakes, only=True)
        case "melt":
            unpivot = Unpivot(*hint.values)
            return replace(
                claims.melt(unpivot.variable, unpivot.value), remakes=partial(melted, unpivot=unpivot)
            )
        case "sorted":
            return Claim(
                f"sorted{hint.values}", _unsaid, remakes=partial(ordered, by=hint.values), orders=True
            )
        case "order at last":
            names, ways = zip(*hint.values, strict=True)
            state = partial(longest_order, names=names, descending=ways)
            return Claim(f"order{hint.values}", state, order=True)
        case "unsaid":
            why = f"No statement of the catalogue covers a part of the query: {hint.text}."
            return Claim(f"unsaid({hint.text!r})", _unsaid, why=why)
        case "predicted":
            model, method = hint.values
            return one_by_one(hint.column, read_from_code(hint.column, model, method, published))
        case "slice":
            start, end = hint.values
            remakes = partial(sliced, start=start, end=end)
            return replace(claims.slice(start, end), remakes=remakes, only=True, orders=True)
        case "part":
            return Claim(f"part{hint.values}", _unsaid, remakes=partial(one_part, names=hint.values))
        case "rename":
            by_name = not isinstance(hint.values[0], str)
            return Claim(
                f"rename{hint.values}",
                _unsaid,
                formulas={new: col(old).formula for old, new in hint.values} if by_name else {},
                remakes=partial(renamed, names=dict(hint.values) if by_name else hint.values),
            )


_IN_ORDER: Final[dict[str, Callable[..., Claim]]] = {
    each.__name__: each
    for each in (
        claims.lag,
        claims.difference,
        claims.ffill,
        claims.bfill,
        claims.running_sum,
        claims.running_max,
        claims.running_min,
        claims.rolling_sum,
        claims.running_count,
    )
}


def _unsaid(subject: BoundTable) -> Statement:
    raise StatementError("The data say what this change is.")


def _unknown(subject: BoundTable) -> Statement:
    raise StatementError("No statement of the catalogue is about what the code takes of each group.")


def _choice(name: str, cases: Sequence[tuple[str, Formula]], otherwise: Formula) -> Claim:
    """One value or another, with predicates as written or as pandas means them."""
    ways = [spellings(read_predicate(text)) for text, _ in cases]
    values = [value for _, value in cases]
    return _first_that_holds(
        [
            claims.choose(name, *zip((way[at] for way in ways), values, strict=True), otherwise=otherwise)
            for at in (0, -1)
        ]
    )


def _put(name: str, text: str, value: Formula) -> Claim:
    """A value in some rows; the others stay as they are, and are null where there was no such column."""

    def claim(table: BoundTable) -> Claim:
        otherwise = col(name).formula if name in table.table.names else formula_of(None)
        return _choice(name, [(text, value)], otherwise)

    return by_table(f"put({name!r}, {text!r})", name, claim)


def _floor(name: str, into: str, divide: object, rule: Rule = "down") -> Claim:
    """A number divided and rounded down, or up. A flag as a whole number loses no digits."""
    rounded = claims.scaled(name, divide=divide, rule=rule, into=into)
    number = claims.derive(into, col(name) * 1)
    cast = replace(claims.cast(name), makes=number.makes) if name == into else number

    def claim(table: BoundTable) -> Claim:
        is_flag = source_of(table).column(name).type.kind == "bool"
        return cast if is_flag and divide == 1 else rounded

    return by_table(f"floor({name!r}, {divide!r})", into, claim)


def _first_that_holds(ways: Sequence[Claim]) -> Claim:
    """The first of some readings that holds."""

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        said = (tried(partial(stated_of, way, parent, child)) for way in ways)
        return next(filter(None, said), None) or stated_of(ways[-1], parent, child)

    return replace(ways[-1], _state=of_a_parent(state))


def _of_the_named(text: str, table: str, of: Callable[[BoundTable], Claim]) -> Claim:
    """What is asked of another frame: of that which the code names."""

    def around(frames: Sequence[BoundTable]) -> list[Claim]:
        return [of(each) for each in frames if each.name.partition(",")[0] == table]

    return Claim(text, _unsaid, around=around)


def _looked_up(into: str, merge: Merge) -> Claim:
    """What another frame has for the key of each row."""
    (column,) = merge.taken

    def of(other: BoundTable) -> Claim:
        def state(parent: BoundTable, child: BoundTable) -> Statement:
            return state_looked_up(parent, other, child, merge.left, merge.right, column, into)

        return Claim(
            f"look_up({into!r}, {other.name!r})",
            of_a_parent(state),
            changes=(into,),
            makes=lambda table: looked_up(table, other, merge, into),
        )

    return _of_the_named(f"look_up({into!r})", merge.table, of)


def _known(into: str, keys: Merge) -> Claim:
    """Whether a key occurs in another frame."""

    def of(other: BoundTable) -> Claim:
        anti = keys.how == "anti"
        state = partial(state_key_flagged, into=into, on=keys.left, other_on=keys.right, anti=anti)
        return Claim(
            f"flag_known({into!r}, {other.name!r})",
            of_a_parent(lambda parent, child: state(parent, other, child)),
            changes=(into,),
            makes=lambda table: making.known(table, keys.left, other, keys.right, into, anti=anti),
        )

    return _of_the_named(f"flag_known({into!r})", keys.table, of)


def _fill(hint: Hint) -> Claim:
    """Nulls filled in the column, or in every one that had some and has none; with the constant, or with what the data
    show where the code calculates it.
    """

    def found(parent: BoundTable, child: BoundTable) -> list[Claim]:
        filled = _with_nulls(parent) & set(child.table.names) - _with_nulls(child)
        names = [name for name in child.table.names if name in filled and hint.column in (name, "")]
        values = {name: hint.values[0] if hint.values else _filling(parent, child, name) for name in names}
        return [claims.fill_nulls(values)] if values else []

    return found_in(f"fill_nulls({hint.column!r})", found)


def _replaced(hint: Hint) -> Claim:
    """Values replaced in every column that changed."""

    def found(parent: BoundTable, child: BoundTable) -> list[Claim]:
        return [claims.replace(name, dict(hint.values), others=hint.text) for name in _changed(parent, child)]

    return found_in(f"replace({dict(hint.values)!r})", found)


def _rounded(digits: int) -> Claim:
    """Every column that changed, as many at a time as one receipt has proofs for."""

    def found(parent: BoundTable, child: BoundTable) -> list[Claim]:
        names = _changed(parent, child)
        return [
            claims.rounded(*names[at : at + _ROUNDED], digits=digits) for at in range(0, len(names), _ROUNDED)
        ]

    return found_in(f"rounded(digits={digits!r})", found)


def _changed(parent: BoundTable, child: BoundTable) -> list[str]:
    """The columns that hold other values than the parent's of the same name."""
    known = {*parent.table.column_digests}
    columns = zip(child.table.names, child.table.column_digests, strict=True)
    return [name for name, digest in columns if name in parent.table.names and digest not in known]


def _filled_along(method: str) -> Claim:
    """Nulls of every column that lost some, filled from other rows."""
    fill = claims.ffill if method == "ffill" else claims.bfill

    def found(parent: BoundTable, child: BoundTable) -> list[Claim]:
        filled, known = _with_nulls(parent), {*parent.table.column_digests}
        columns = zip(child.table.names, child.table.column_digests, strict=True)
        return [fill(name) for name, digest in columns if name in filled and digest not in known]

    return found_in(f"{method}()", found)


def _with_nulls(subject: BoundTable) -> set[str]:
    return {each.name for each in subject.table.columns if each.null is not None and each.null.any()}


def _filling(parent: BoundTable, child: BoundTable, name: str) -> object:
    """What stands in the first row that was null. That it stands in all of them is for the claim to say."""
    null = parent.table.column(name).null
    assert null is not None
    return value_at(source_of(child).column(name), int(null.argmax()))


def _reworded(name: str) -> Claim:
    """A column of few texts or numbers of which a function was taken, as a dictionary: of texts, those that changed."""

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        theirs, ours = (source_of(each).column(name) for each in (parent, child))
        aligned(theirs.source, ours.source)
        texts, pairs = ours.type == theirs.type, {}
        there = present_of(ours)
        for old in data_of(theirs).texts or _numbers(theirs):
            rows = holds(OneOf(theirs, (member_of(old, theirs),)), parent.table.n_rows)
            first = int(rows.argmax())
            new = old if not rows.any() else value_at(ours, first) if there[first] else None
            if new != old or not texts:
                if np.count_nonzero(rows) < COMMON:
                    raise StatementError(f"Few rows hold one of the values of column {name!r}.")
                pairs[old] = new
        return stated_of(claims.replace(name, pairs, others="keep" if texts else "null"), parent, child)

    return Claim(f"replace({name!r})", of_a_parent(state), changes=(name,))


def _numbers(column: SourceColumn) -> list[int]:
    """The whole numbers in a column of few; none of any other."""
    found = np.unique(data_of(column).data[0]) if column.type.kind == "int" else np.zeros(0, np.int64)
    return found.tolist() if len(found) <= MAX_VALUES else []
