"""Claims that a frame is its parent, row by row, with values changed or added by a public rule."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from zkp_nb.errors import StatementError
from zkp_nb.statements.bound_table import BoundTable
from zkp_nb.statements.claim import Claim, call, column_names, of_a_parent
from zkp_nb.statements.columns import abs as magnitudes
from zkp_nb.statements.columns import binning, flagged, parsing, quotients, roots, scaling
from zkp_nb.statements.columns import case_when as choices
from zkp_nb.statements.columns import clip_replace_cast as rewriting
from zkp_nb.statements.columns import codes as numbering
from zkp_nb.statements.columns import time_floor as timefloors
from zkp_nb.statements.columns import time_part as timeparts
from zkp_nb.statements.columns.flags import one_hot
from zkp_nb.statements.expressions.formula import Predicate, formula_of, predicate_text
from zkp_nb.statements.expressions.parser import read_predicate
from zkp_nb.statements.inference import making, makingtotals
from zkp_nb.statements.rows import nulls as missing
from zkp_nb.statements.statement import Statement
from zkp_nb.statements.windows import cummax as runningextremes
from zkp_nb.statements.windows import partitioned as ingroups
from zkp_nb.statements.windows import partitioned_cummax as groupextremesofar
from zkp_nb.statements.windows import partitioned_lag as placelags
from zkp_nb.statements.windows import ranking, shifting
from zkp_nb.statements.windows.rank_order import Method, ranked
from zkp_nb.table import Column

__all__ = [
    "absolute",
    "bfill",
    "cast",
    "choose",
    "clip",
    "codes",
    "cut",
    "difference",
    "ffill",
    "fill_nulls",
    "flag",
    "lag",
    "one_hot",
    "parsed",
    "place_lag",
    "quotient",
    "rank",
    "remainder",
    "replace",
    "rolling_sum",
    "root",
    "rounded",
    "running_count",
    "running_max",
    "running_min",
    "running_sum",
    "scaled",
    "time_floor",
    "time_part",
]


def fill_nulls(values: Mapping[str, object] | None = None, /, **named: object) -> Claim:
    """The frame is its parent, row by row, with constants in place of the nulls of some columns.

    Args:
        values, named: the constant of each column.
    """
    given = {**(values or {}), **named}
    if not given:
        raise StatementError("No constant to fill the nulls with is given.", todo="Write fill_nulls(age=0).")
    state = of_a_parent(lambda parent, child: missing.state_fill_nulls(parent, child, given))
    (first, constant), *others = given.items()
    makes = None if others else lambda table: making.filled(table, first, constant)
    return Claim(call("fill_nulls", given), state, changes=tuple(given), makes=makes)


def flag(into: str, predicate: str | Predicate) -> Claim:
    """A column of the frame says whether a predicate holds: `df["late"] = df.landed > df.planned`.

    Args:
        into: the frame's column, of true and false or of 1 and 0. All other columns are the parent's.
        predicate: as in `filter`.
    """
    asked = read_predicate(predicate) if isinstance(predicate, str) else predicate
    return Claim(
        call("flag", into, predicate_text(asked)),
        of_a_parent(lambda parent, child: flagged.state_flagged(parent, child, into, asked)),
        changes=(into,),
        makes=lambda table: making.flagged(table, into, asked),
    )


def choose(into: str, *cases: tuple[str | Predicate, object], otherwise: object = None) -> Claim:
    """A column of the frame has one value or another: `df["pay"] = np.where(df.hours > 40, df.hours * 2, df.hours)`.

    Args:
        into: the frame's column. All other columns are the parent's.
        cases: up to 12 pairs of a predicate, as in `filter`, and the value where it is the first that holds:
            `col("hours") * 2`, or a constant. Without any the column is `otherwise` in all rows.
        otherwise: the value where none of them holds.
    """
    given = [
        (read_predicate(test) if isinstance(test, str) else test, formula_of(value)) for test, value in cases
    ]
    last = formula_of(otherwise)
    texts = [f"({predicate_text(test)!r}, {choices.value_text(value)})" for test, value in given]
    return Claim(
        f"choose({', '.join([repr(into), *texts, f'otherwise={choices.value_text(last)}'])})",
        of_a_parent(lambda parent, child: choices.state_choice(parent, child, into, given, last)),
        changes=(into,),
        makes=lambda table: making.chosen(table, into, given, last),
    )


def clip(column: str, low: object = None, high: object = None) -> Claim:
    """The frame is its parent, row by row, with values of the column below or above a bound set to the bound."""
    state = of_a_parent(lambda parent, child: rewriting.state_clip(parent, child, {column: (low, high)}))
    return Claim(
        call("clip", column, low, high),
        state,
        changes=(column,),
        makes=lambda table: making.clipped(table, column, low, high),
    )


def replace(column: str, values: Mapping[Any, object], *, others: str = "keep") -> Claim:
    """The frame is its parent, row by row, with values of the column replaced by a public dictionary.

    Args:
        values: 1 to 12 pairs of old and new value; the new one may be None.
        others: what becomes of values that are not in it: "keep" as in pandas' `replace`, "null" as in its `map`.
    """
    if others not in ("keep", "null"):
        raise StatementError(
            "`others` must be 'keep' or 'null'.", todo='Write others="keep" or others="null".'
        )
    given = dict(values)
    state = of_a_parent(
        lambda parent, child: rewriting.state_replace(parent, child, column, given, others == "keep")
    )
    return Claim(
        call("replace", column, given, others=others),
        state,
        changes=(column,),
        makes=lambda table: making.replaced(table, column, given, keep=others == "keep"),
    )


def cast(*columns: str) -> Claim:
    """The frame is its parent, row by row, with the same values in other types; all columns whose type differs."""
    state = of_a_parent(lambda parent, child: rewriting.state_cast(parent, child, columns))
    return Claim(call("cast", *columns), state)


def parsed(
    *columns: str,
    formats: str | Sequence[str] = (),
    low: object = None,
    high: object = None,
    missing: Sequence[str] | None = None,
    into: str | None = None,
) -> Claim:
    """Columns of the frame are the numbers, dates or times that texts of its parent say: `pd.to_datetime(df.day)`,
    `df.price.str.replace("$", "").astype(float)`.

    A public rule says which texts there are, of up to 16,384. What is not given is found out, with wide bounds.

    Args:
        columns: what is read; all texts that became numbers or dates where none is named. The arguments below are for
            one column.
        formats: in which it is written: `"${:,.2f}"`, `"{} months"`, `"%d.%m.%Y"`, `"%b %Y"`.
        low, high: the least and the greatest value, both included; of times days.
        missing: texts that mean null.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    given = {"formats": formats, "low": low, "high": high, "missing": missing, "into": into}
    # Bounds may be anything, also what compares itself cell by cell.
    given = {
        name: value
        for name, value in given.items()
        if not (value is None or (isinstance(value, tuple) and not value))
    }
    if given and len(columns) != 1:
        raise StatementError(
            "Formats and bounds can be given only when exactly one column is named.",
            todo="Claim each column by itself.",
        )
    written = (formats,) if isinstance(formats, str) else tuple(formats)
    told = None if missing is None else tuple(missing)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        names = columns or parsing.became_values(parent, child)
        if not names:
            raise StatementError(
                f"No text of `{parent.name}` became a number or a date.", todo="Name columns."
            )
        asked = (parsing.Asked(name, into or name, written, low, high, told) for name in names)
        return parsing.state_parsed(parent, child, [each.of(parent, child) for each in asked])

    return Claim(call("parsed", *columns, **given), of_a_parent(state), changes=(into,) if into else columns)


def rounded(*columns: str, digits: int = 0, rule: scaling.Rule = "nearest") -> Claim:
    """The frame is its parent, row by row, with numbers rounded.

    Args:
        columns: what is rounded; all decimal columns with more digits where none is named.
        digits: after the point; -2 rounds to hundreds.
        rule: "nearest" (ties either way), "down" or "up".
    """
    state = of_a_parent(lambda parent, child: scaling.state_rounded(parent, child, columns, digits, rule))
    return Claim(call("rounded", *columns, digits=digits, rule=rule), state, changes=columns)


def scaled(
    column: str,
    *,
    multiply: object = 1,
    add: object = 0,
    divide: object = 1,
    digits: int = 0,
    rule: scaling.Rule = "nearest",
    into: str | None = None,
) -> Claim:
    """A column of the frame is `(column * multiply + add) / divide` of its parent's, rounded.

    `x // 10` of pandas is `scaled("x", divide=10, rule="down")`; scaling to [0, 1], or by mean and standard deviation,
    is a subtraction and a division by constants, which everybody sees.

    Args:
        multiply, add, divide: exact numbers, the last above 0.
        digits, rule: how it is rounded, as in `rounded`.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    part = scaling.scaled_column(column, into, multiply, add, divide, digits=digits, rule=rule)
    state = of_a_parent(lambda parent, child: scaling.state_scaled(parent, child, [part]))
    words = {"multiply": multiply, "add": add, "divide": divide, "digits": digits, "rule": rule}
    return Claim(
        call("scaled", column, **words, into=part.into),
        state,
        changes=(part.into,),
        makes=lambda table: making.divided(table, part),
    )


def quotient(left: str, right: str, *, into: str, multiply: object = 1, digits: int) -> Claim:
    """A column of the frame is `left / right * multiply` of its parent's, rounded: `(df.km / df.hours).round(1)`.

    Args:
        left, right: columns of exact numbers; the divisor is above 0 wherever neither is null.
        multiply: an exact number.
        digits: after the point. A value just between two may go either way.
        into: the frame's column. All other columns are the parent's.
    """
    state = of_a_parent(
        lambda parent, child: quotients.state_quotient(parent, child, left, right, into, multiply, digits)
    )
    words = {"into": into, "multiply": multiply, "digits": digits}
    return Claim(
        call("quotient", left, right, **words),
        state,
        changes=(into,),
        makes=lambda table: makingtotals.quotient(table, left, right, into, multiply, digits),
    )


def root(column: str, *, into: str | None = None, digits: int) -> Claim:
    """A column of the frame is the square root of its parent's, rounded: `np.sqrt(df.area).round(2)`.

    Args:
        column: exact numbers, none below 0.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
        digits: after the point. A value just between two may go either way.
    """
    target = into or column
    state = of_a_parent(lambda parent, child: roots.state_root(parent, child, column, target, digits))
    return Claim(
        call("root", column, into=target, digits=digits),
        state,
        changes=(target,),
        makes=lambda table: makingtotals.root(table, column, target, digits),
    )


def remainder(column: str, divide: object, *, into: str | None = None) -> Claim:
    """A column of the frame is what division of its parent's leaves, `x % 10`: at least 0, less than the divisor.

    Args:
        divide: above 0.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    part = scaling.scaled_column(column, into, divide=divide, rule="remainder")
    state = of_a_parent(lambda parent, child: scaling.state_scaled(parent, child, [part]))
    return Claim(
        call("remainder", column, divide, into=into or column),
        state,
        changes=(into or column,),
        makes=lambda table: making.divided(table, part),
    )


def lag(column: str, periods: int = 1, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """A column of the frame is its parent's of some rows before, null where there is none: `shift`.

    Args:
        periods: how many rows; of rows after, where negative.
        within: key columns; only rows with the same key are looked at, and one row before or after.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    if within:
        return _in_groups("lag", within, column, into, "lag" if periods > 0 else "lead", periods)
    return _shift("lag", column, periods, into, difference=False)


def difference(
    column: str, periods: int = 1, *, within: str | Sequence[str] = (), into: str | None = None
) -> Claim:
    """A column of the frame is its parent's minus that of some rows before: `diff`. Arguments as of `lag`; within keys,
    it is of one row before.
    """
    if within:
        if periods < 0:
            raise StatementError(
                "Within groups, only the difference to the previous row can be proven, not to the next."
            )
        return _in_groups("difference", within, column, into, "difference", periods)
    return _shift("difference", column, periods, into, difference=True)


def place_lag(
    column: str, periods: int, *, within: str | Sequence[str], place: str, into: str | None = None
) -> Claim:
    """A column of the frame is its parent's of some rows before with the same key: `df.groupby("shop").price.shift(7)`.

    Args:
        periods: how many rows before.
        within: key columns, up to three.
        place: a column that counts the rows of each key, as `running_count` makes it.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    keys, target = column_names(within), into or column
    state = of_a_parent(
        lambda parent, child: placelags.state_place_lag(parent, child, keys, place, column, target, periods)
    )
    return Claim(
        call("place_lag", column, periods, within=list(keys), place=place, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.some_places_before(table, keys, place, column, target, periods),
    )


def running_count(within: str | Sequence[str], *, into: str) -> Claim:
    """A column of the frame counts the rows of the same key before each: `groupby(...).cumcount()`.

    Args:
        within: key columns.
        into: the frame's column. All other columns are the parent's.
    """
    return _in_groups("running_count", within, None, into, "running-count")


def codes(by: str | Sequence[str], *, into: str) -> Claim:
    """A column of the frame numbers the different keys of its parent from 0 on, in any order: `pd.factorize`,
    `df.groupby("state").ngroup()`. Nobody sees which key has which number.

    Args:
        by: key columns.
        into: the frame's column, null or -1 where a key is null. All other columns are the parent's.
    """
    keys = column_names(by)
    state = of_a_parent(lambda parent, child: numbering.state_codes(parent, child, keys, into))
    makes = partial(making.coded, by=keys, into=into)
    return Claim(call("codes", list(keys), into=into), state, changes=(into,), makes=makes)


def running_max(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """A column of the frame has the greatest value of its parent's column up to each row: `cummax`. Nulls stay.

    Args:
        within: key columns; only rows with the same key are looked at, and none may have a null in the column.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    return _running_extreme("running_max", column, within, into, greatest=True)


def running_min(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """A column of the frame has the least value of its parent's column up to each row; else as `running_max`."""
    return _running_extreme("running_min", column, within, into, greatest=False)


def _running_extreme(
    name: str, column: str, within: str | Sequence[str], into: str | None, *, greatest: bool
) -> Claim:
    target, keys = into or column, column_names(within)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        if keys:
            return groupextremesofar.state_extreme_in_groups(
                parent, child, keys, column, target, greatest=greatest
            )
        return runningextremes.state_running_extreme(parent, child, column, target, greatest=greatest)

    return Claim(
        call(name, column, **({"within": list(keys)} if keys else {}), into=target),
        of_a_parent(state),
        changes=(target,),
        makes=lambda table: making.extreme_so_far(table, column, target, greatest=greatest, by=keys),
    )


def rank(
    column: str,
    *,
    into: str | None = None,
    method: Method = "average",
    descending: bool = False,
    within: str | Sequence[str] = (),
) -> Claim:
    """A column of the frame has the ranks of one of its parent's, from 1 on; nulls have none.

    Args:
        into: the frame's column; by default that of the same name. All other columns are the parent's.
        method: which rank equal values have: "average" (as in pandas where none is named), "min" or "max" of theirs,
            "dense" for ranks without gaps, or "first", by the order of their rows.
        descending: the greatest value has the first rank.
        within: key columns; values are ranked among rows with the same key.
    """
    keys = column_names(within)
    target = into or column
    state = of_a_parent(
        lambda parent, child: ranking.state_rank(
            parent, child, keys, column, target, method, descending=descending
        )
    )
    words = {"into": target, "method": method, "descending": descending, "within": list(keys)}
    return Claim(
        call("rank", column, **words),
        state,
        changes=(target,),
        makes=lambda table: ranked(table, keys, column, target, method, descending=descending),
    )


def _in_groups(
    name: str,
    within: str | Sequence[str],
    column: str | None,
    into: str | None,
    function: ingroups.Function,
    *periods: int,
) -> Claim:
    keys = column_names(within)
    target = into or column or ""

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        # Not before: code that does so is told why nothing is proven of it.
        if not {1, -1}.issuperset(periods):
            raise StatementError(
                f"Within groups, only a shift by one row can be proven, and {target!r} is shifted by "
                f"{abs(periods[0])}.",
                todo="Count the rows of each key, and name that column: place_lag(..., place=...).",
            )
        return ingroups.state_in_groups(parent, child, keys, column, target, function)

    given = [] if column is None else [column]
    text = call(name, *given, *periods, within=list(keys), into=target)

    def makes(table: BoundTable) -> Column:
        if column is None:
            return making.numbered(table, keys, target)
        if function == "running-sum":
            return making.summed_within(table, keys, column, target)
        if function in ("fill", "fill-back"):
            return making.filled_along(table, column, target, forward=function == "fill", by=keys)
        other = making.shifted_within(table, keys, column, target, forward=function != "lead")
        return making.less(table, column, other) if function == "difference" else other

    return Claim(text, of_a_parent(state), changes=(target,), makes=makes)


def _shift(name: str, column: str, periods: int, into: str | None, *, difference: bool) -> Claim:
    target = into or column
    state = of_a_parent(
        lambda parent, child: shifting.state_shift(
            parent, child, column, target, periods, difference=difference
        )
    )

    def makes(table: BoundTable) -> Column:
        other = making.shifted(table, column, target, periods)
        return making.less(table, column, other) if difference else other

    return Claim(call(name, column, periods, into=target), state, changes=(target,), makes=makes)


def ffill(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """A column of the frame is its parent's, with the last value before in place of nulls.

    Args:
        within: key columns; only rows with the same key are looked at.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    return _filled_along("ffill", column, within, into, forward=True)


def bfill(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """A column of the frame is its parent's, with the next value after in place of nulls.

    Args:
        within: key columns; only rows with the same key are looked at.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    return _filled_along("bfill", column, within, into, forward=False)


def _filled_along(
    name: str, column: str, within: str | Sequence[str], into: str | None, *, forward: bool
) -> Claim:
    if within:
        return _in_groups(name, within, column, into, "fill" if forward else "fill-back")
    target = into or column
    state = of_a_parent(
        lambda parent, child: shifting.state_fill_along(parent, child, column, target, forward=forward)
    )
    return Claim(
        call(name, column, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.filled_along(table, column, target, forward=forward),
    )


def absolute(column: str, *, into: str | None = None) -> Claim:
    """A column of the frame is one of its parent's without its sign: `df.error.abs()`.

    Args:
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    target = into or column
    state = of_a_parent(lambda parent, child: magnitudes.state_magnitude(parent, child, column, target))
    makes = lambda table: making.without_sign(table, column, target)  # noqa: E731
    return Claim(call("absolute", column, into=target), state, changes=(target,), makes=makes)


def time_floor(
    column: str, unit: timefloors.TimeUnit | timefloors.Month, *, into: str | None = None
) -> Claim:
    """A column of the frame is a time of its parent's, cut off at the start of its month, day, hour, minute or second:
    `df.when.dt.floor("D")`, or `df.when.dt.date`.

    Args:
        unit: "month", "day", "hour", "minute" or "second".
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    target = into or column
    state = of_a_parent(
        lambda parent, child: timefloors.state_time_floor(parent, child, column, target, unit)
    )
    return Claim(
        call("time_floor", column, unit, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.start_of_time(table, column, target, unit),
    )


def time_part(column: str, part: timeparts.TimePart, *, into: str | None = None) -> Claim:
    """A column of the frame is a part of a time of its parent's: `df.when.dt.hour`.

    Args:
        part: "year", "quarter", "month", "day", "yearday" (from 1 on), "hour", "minute", "second", or "weekday", which
            counts from Monday, 0 as in pandas or 1 as in polars.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    target = into or column
    state = of_a_parent(lambda parent, child: timeparts.state_time_part(parent, child, column, target, part))
    return Claim(
        call("time_part", column, part, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.part_of_time(table, column, target, part),
    )


def running_sum(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """A column of the frame is the sum of its parent's over all rows up to each: `cumsum`.

    Args:
        within: key columns; only rows with the same key are added up.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    if within:
        return _in_groups("running_sum", within, column, into, "running-sum")
    target = into or column
    state = of_a_parent(
        lambda parent, child: shifting.state_running_sum(parent, child, column, target, None, whole=False)
    )
    return Claim(
        call("running_sum", column, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.summed(table, column, target, None, whole=False),
    )


def rolling_sum(column: str, window: int, *, partial: bool = False, into: str | None = None) -> Claim:
    """A column of the frame is the sum of its parent's over the last rows: `rolling(window).sum()`.

    Args:
        window: how many rows, the row itself among them.
        partial: rows with fewer before them have the sum of what there is (`min_periods=1`); else they are null.
        into: the frame's column; by default that of the same name. All other columns are the parent's.
    """
    target = into or column
    state = of_a_parent(
        lambda parent, child: shifting.state_running_sum(
            parent, child, column, target, window, whole=not partial
        )
    )
    return Claim(
        call("rolling_sum", column, window, partial=partial, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.summed(table, column, target, window, whole=not partial),
    )


def cut(
    column: str,
    edges: Sequence[object],
    labels: Sequence[object],
    *,
    into: str | None = None,
    right: bool = True,
) -> Claim:
    """A column of the frame holds the bin of each value of its parent's column; the rest is the parent's.

    Args:
        edges: ascending; every value lies within. None, or infinity, is no bound.
        labels: one for each bin.
        into: the column of labels; by default that of the same name.
        right: bins hold their upper edge and not their lower one, as in pandas.
    """
    bins, words, target = tuple(edges), tuple(labels), into or column
    state = of_a_parent(
        lambda parent, child: binning.state_cut(parent, child, column, target, bins, words, right=right)
    )
    return Claim(
        call("cut", column, list(bins), list(words), into=target, right=right),
        state,
        changes=(target,),
        makes=lambda table: making.binned(table, column, target, bins, words, right=right),
    )
