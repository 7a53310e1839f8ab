"""Claims that a frame is its parent, row by row, with values changed or added by a public rule."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from zkp_nb.circuits.columns import case_when as choices
from zkp_nb.circuits.columns import scaling
from zkp_nb.circuits.columns import time_floor as timefloors
from zkp_nb.circuits.columns import time_part as timeparts
from zkp_nb.circuits.expressions.formula import Predicate, formula_of, predicate_text
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.windows import partitioned as ingroups
from zkp_nb.circuits.windows.rank_order import Method
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, call, column_names, of_a_parent
from zkp_nb.proving.inference import making, makingtotals
from zkp_nb.proving.statements.columns.abs import state_magnitude
from zkp_nb.proving.statements.columns.binning import state_cut
from zkp_nb.proving.statements.columns.case_when import state_choice
from zkp_nb.proving.statements.columns.clip_replace_cast import state_cast, state_clip, state_replace
from zkp_nb.proving.statements.columns.codes import state_codes
from zkp_nb.proving.statements.columns.flagged import state_flagged
from zkp_nb.proving.statements.columns.flags import one_hot
from zkp_nb.proving.statements.columns.parsing import Asked, became_values, state_parsed
from zkp_nb.proving.statements.columns.quotients import state_quotient
from zkp_nb.proving.statements.columns.roots import state_root
from zkp_nb.proving.statements.columns.scaling import scaled_column, state_rounded, state_scaled
from zkp_nb.proving.statements.columns.time_floor import state_time_floor
from zkp_nb.proving.statements.columns.time_part import state_time_part
from zkp_nb.proving.statements.expressions.parser import read_predicate
from zkp_nb.proving.statements.rows.nulls import state_fill_nulls
from zkp_nb.proving.statements.windows.cummax import state_running_extreme
from zkp_nb.proving.statements.windows.partitioned import state_in_groups
from zkp_nb.proving.statements.windows.partitioned_cummax import state_extreme_in_groups
from zkp_nb.proving.statements.windows.partitioned_lag import state_place_lag
from zkp_nb.proving.statements.windows.rank_order import ranked
from zkp_nb.proving.statements.windows.ranking import state_rank
from zkp_nb.proving.statements.windows.shifting import state_fill_along, state_running_sum, state_shift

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
    """Claims that the frame is its parent, row by row, with nulls replaced by constants.

    Args:
        values, named: the constant for each column.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.fillna({"price": 0})
        >>> out.zkp.prove(zkp.fill_nulls(price=0), parents=df).status
        'proven'
    """
    given = {**(values or {}), **named}
    if not given:
        raise StatementError("No constant to fill the nulls with is given.", todo="Write fill_nulls(age=0).")
    state = of_a_parent(lambda parent, child: state_fill_nulls(parent, child, given))
    (first, constant), *others = given.items()
    makes = None if others else lambda table: making.filled(table, first, constant)
    return Claim(call("fill_nulls", given), state, changes=tuple(given), makes=makes)


def flag(into: str, predicate: str | Predicate) -> Claim:
    """Claims that a column tells whether each row satisfies a predicate.

    Args:
        into: the output column, Boolean or 0/1. Other columns must be unchanged.
        predicate: as in `filter`.

    Examples:
        >>> df = pd.DataFrame({"age": [17, 40, 65]})
        >>> out = df.assign(adult=df.age >= 18)
        >>> out.zkp.prove(zkp.flag("adult", "age >= 18"), parents=df).status
        'proven'
    """
    asked = read_predicate(predicate) if isinstance(predicate, str) else predicate
    return Claim(
        call("flag", into, predicate_text(asked)),
        of_a_parent(lambda parent, child: state_flagged(parent, child, into, asked)),
        changes=(into,),
        makes=lambda table: making.flagged(table, into, asked),
    )


def choose(into: str, *cases: tuple[str | Predicate, object], otherwise: object = None) -> Claim:
    """Claims that a column is a conditional expression, like `np.where` or SQL's CASE WHEN.

    Args:
        into: the output column. Other columns must be unchanged.
        cases: up to 12 pairs of a predicate, as in `filter`, and a value: a constant or an expression such as
            `col("hours") * 2`. The first predicate that holds decides.
        otherwise: the value where no predicate holds, or in all rows if there are no cases.

    Examples:
        >>> df = pd.DataFrame({"hours": [30, 45]})
        >>> out = df.assign(pay=df.hours.mask(df.hours > 40, df.hours * 2))
        >>> claim = zkp.choose("pay", ("hours > 40", zkp.col("hours") * 2), otherwise=zkp.col("hours"))
        >>> out.zkp.prove(claim, parents=df).status
        'proven'
    """
    given = [
        (read_predicate(test) if isinstance(test, str) else test, formula_of(value)) for test, value in cases
    ]
    last = formula_of(otherwise)
    texts = [f"({predicate_text(test)!r}, {choices.value_text(value)})" for test, value in given]
    return Claim(
        f"choose({', '.join([repr(into), *texts, f'otherwise={choices.value_text(last)}'])})",
        of_a_parent(lambda parent, child: state_choice(parent, child, into, given, last)),
        changes=(into,),
        makes=lambda table: making.chosen(table, into, given, last),
    )


def clip(column: str, low: object = None, high: object = None) -> Claim:
    """Claims that the frame is its parent, row by row, with a column clipped to the bounds `low` and `high`.

    Examples:
        >>> df = pd.DataFrame({"age": [17, 40, 99]})
        >>> out = df.assign(age=df.age.clip(18, 65))
        >>> out.zkp.prove(zkp.clip("age", 18, 65), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_clip(parent, child, {column: (low, high)}))
    return Claim(
        call("clip", column, low, high),
        state,
        changes=(column,),
        makes=lambda table: making.clipped(table, column, low, high),
    )


def replace(column: str, values: Mapping[Any, object], *, others: str = "keep") -> Claim:
    """Claims that the frame is its parent, row by row, with a column's values replaced by a public mapping.

    Args:
        values: 1 to 12 pairs of old and new value. A new value may be None.
        others: "keep" leaves unmapped values unchanged, like `replace` in pandas; "null" makes them null, like `map`.

    Examples:
        >>> df = pd.DataFrame({"code": [1, 2, 99]})
        >>> out = df.replace({"code": {99: 0}})
        >>> out.zkp.prove(zkp.replace("code", {99: 0}), parents=df).status
        'proven'
    """
    if others not in ("keep", "null"):
        raise StatementError(
            "`others` must be 'keep' or 'null'.", todo='Write others="keep" or others="null".'
        )
    given = dict(values)
    state = of_a_parent(lambda parent, child: state_replace(parent, child, column, given, others == "keep"))
    return Claim(
        call("replace", column, given, others=others),
        state,
        changes=(column,),
        makes=lambda table: making.replaced(table, column, given, keep=others == "keep"),
    )


def cast(*columns: str) -> Claim:
    """Claims that the frame is its parent, row by row, with the same values in other types.

    Args:
        columns: by default all columns whose type differs.

    Examples:
        >>> df = pd.DataFrame({"paid": [True, False, True]})
        >>> out = df.astype({"paid": "int64"})
        >>> out.zkp.prove(zkp.cast("paid"), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_cast(parent, child, columns))
    return Claim(call("cast", *columns), state)


def parsed(
    *columns: str,
    formats: str | Sequence[str] = (),
    low: object = None,
    high: object = None,
    missing: Sequence[str] | None = None,
    into: str | None = None,
) -> Claim:
    """Claims that columns hold the numbers, dates or times parsed from the parent's strings.

    A public format and bounds define the set of valid strings, at most 16,384. Omitted arguments are inferred, with
    wide bounds. The keyword arguments require exactly one column.

    Args:
        columns: the string columns; by default all that became numbers or dates.
        formats: one or several, such as `"${:,.2f}"`, `"{} months"`, `"%d.%m.%Y"` or `"%b %Y"`.
        low, high: the smallest and largest value, inclusive. For times, give days.
        missing: strings that mean null.
        into: the output column; by default the string column is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"term": ["36 months", "60 months"]})
        >>> out = df.assign(term=df.term.str.removesuffix(" months").astype(int))
        >>> out.zkp.prove(zkp.parsed("term", formats="{} months", low=1, high=60), parents=df).status
        'proven'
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
        names = columns or became_values(parent, child)
        if not names:
            raise StatementError(
                f"No text of `{parent.name}` became a number or a date.", todo="Name columns."
            )
        asked = (Asked(name, into or name, written, low, high, told) for name in names)
        return state_parsed(parent, child, [each.of(parent, child) for each in asked])

    return Claim(call("parsed", *columns, **given), of_a_parent(state), changes=(into,) if into else columns)


def rounded(*columns: str, digits: int = 0, rule: scaling.Rule = "nearest") -> Claim:
    """Claims that the frame is its parent, row by row, with numbers rounded.

    Args:
        columns: by default all decimal columns that have more digits.
        digits: decimal places; -2 rounds to hundreds.
        rule: "nearest" (a tie may go either way), "down" or "up".

    Examples:
        >>> df = pd.DataFrame({"price": [1.26, 2.71]})
        >>> out = df.round(1)
        >>> out.zkp.prove(zkp.rounded("price", digits=1), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_rounded(parent, child, columns, digits, rule))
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
    """Claims that a column is `(column * multiply + add) / divide`, rounded.

    This covers floor division, min-max scaling and standardization. The constants are disclosed.

    Args:
        multiply, add, divide: exact numbers; `divide` must be positive.
        digits, rule: as in `rounded`.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"age": [17, 40, 65]})
        >>> out = df.assign(decade=df.age // 10)
        >>> out.zkp.prove(zkp.scaled("age", divide=10, rule="down", into="decade"), parents=df).status
        'proven'
    """
    part = scaled_column(column, into, multiply, add, divide, digits=digits, rule=rule)
    state = of_a_parent(lambda parent, child: state_scaled(parent, child, [part]))
    words = {"multiply": multiply, "add": add, "divide": divide, "digits": digits, "rule": rule}
    return Claim(
        call("scaled", column, **words, into=part.into),
        state,
        changes=(part.into,),
        makes=lambda table: making.divided(table, part),
    )


def quotient(left: str, right: str, *, into: str, multiply: object = 1, digits: int) -> Claim:
    """Claims that a column is `left / right * multiply`, rounded.

    Args:
        left, right: columns of exact numbers. `right` must be positive wherever neither is null.
        into: the output column. Other columns must be unchanged.
        multiply: an exact number.
        digits: decimal places. A tie may go either way.

    Examples:
        >>> df = pd.DataFrame({"km": [100, 50], "hours": [3, 4]})
        >>> out = df.assign(speed=(df.km / df.hours).round(1))
        >>> out.zkp.prove(zkp.quotient("km", "hours", into="speed", digits=1), parents=df).status
        'proven'
    """
    state = of_a_parent(
        lambda parent, child: state_quotient(parent, child, left, right, into, multiply, digits)
    )
    words = {"into": into, "multiply": multiply, "digits": digits}
    return Claim(
        call("quotient", left, right, **words),
        state,
        changes=(into,),
        makes=lambda table: makingtotals.quotient(table, left, right, into, multiply, digits),
    )


def root(column: str, *, into: str | None = None, digits: int) -> Claim:
    """Claims that a column is the square root of another, rounded.

    Args:
        column: non-negative exact numbers.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.
        digits: decimal places. A tie may go either way.

    Examples:
        >>> df = pd.DataFrame({"area": [2, 9]})
        >>> out = df.assign(side=(df.area**0.5).round(2))
        >>> out.zkp.prove(zkp.root("area", into="side", digits=2), parents=df).status
        'proven'
    """
    target = into or column
    state = of_a_parent(lambda parent, child: state_root(parent, child, column, target, digits))
    return Claim(
        call("root", column, into=target, digits=digits),
        state,
        changes=(target,),
        makes=lambda table: makingtotals.root(table, column, target, digits),
    )


def remainder(column: str, divide: object, *, into: str | None = None) -> Claim:
    """Claims that a column is `column % divide`, which is at least 0 and less than the divisor.

    Args:
        divide: a positive number.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"id": [17, 40, 65]})
        >>> out = df.assign(bucket=df.id % 10)
        >>> out.zkp.prove(zkp.remainder("id", 10, into="bucket"), parents=df).status
        'proven'
    """
    part = scaled_column(column, into, divide=divide, rule="remainder")
    state = of_a_parent(lambda parent, child: state_scaled(parent, child, [part]))
    return Claim(
        call("remainder", column, divide, into=into or column),
        state,
        changes=(into or column,),
        makes=lambda table: making.divided(table, part),
    )


def lag(column: str, periods: int = 1, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is another one shifted by some rows, with nulls at the edge: `shift`.

    Args:
        periods: the number of rows to look back; negative to look ahead.
        within: key columns to group by. `periods` must then be 1 or -1; see `place_lag` for more.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(before=df.price.shift())
        >>> out.zkp.prove(zkp.lag("price", into="before"), parents=df).status
        'proven'
    """
    if within:
        return _in_groups("lag", within, column, into, "lag" if periods > 0 else "lead", periods)
    return _shift("lag", column, periods, into, difference=False)


def difference(
    column: str, periods: int = 1, *, within: str | Sequence[str] = (), into: str | None = None
) -> Claim:
    """Claims that a column is each value minus the value some rows earlier: `diff`.

    The arguments are those of `lag`. With `within`, `periods` must be 1.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(change=df.price.diff())
        >>> out.zkp.prove(zkp.difference("price", into="change"), parents=df).status
        'proven'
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
    """Claims that a column is another one shifted by several rows within each group.

    Args:
        periods: the number of rows to look back.
        within: up to three key columns.
        place: a column that numbers the rows of each group; see `running_count`.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2, 1], "n": [0, 1, 0, 2], "price": [10, 20, 30, 60]})
        >>> out = df.assign(before=df.groupby("shop").price.shift(2))
        >>> out.zkp.prove(zkp.place_lag("price", 2, within="shop", place="n", into="before"), parents=df).status
        'proven'
    """
    keys, target = column_names(within), into or column
    state = of_a_parent(
        lambda parent, child: state_place_lag(parent, child, keys, place, column, target, periods)
    )
    return Claim(
        call("place_lag", column, periods, within=list(keys), place=place, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.some_places_before(table, keys, place, column, target, periods),
    )


def running_count(within: str | Sequence[str], *, into: str) -> Claim:
    """Claims that a column numbers the rows of each group from 0: `cumcount`.

    Args:
        within: key columns.
        into: the output column. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 2, 1]})
        >>> out = df.assign(n=df.groupby("shop").cumcount())
        >>> out.zkp.prove(zkp.running_count("shop", into="n"), parents=df).status
        'proven'
    """
    return _in_groups("running_count", within, None, into, "running-count")


def codes(by: str | Sequence[str], *, into: str) -> Claim:
    """Claims that a column numbers the distinct keys from 0, in any order: `pd.factorize` or `ngroup`.

    Which key has which number is not disclosed.

    Args:
        by: key columns.
        into: the output column, null or -1 for a null key. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"state": ["NY", "CA", "NY"]})
        >>> out = df.assign(code=df.groupby("state").ngroup())
        >>> out.zkp.prove(zkp.codes("state", into="code"), parents=df).status
        'proven'
    """
    keys = column_names(by)
    state = of_a_parent(lambda parent, child: state_codes(parent, child, keys, into))
    makes = partial(making.coded, by=keys, into=into)
    return Claim(call("codes", list(keys), into=into), state, changes=(into,), makes=makes)


def running_max(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is the cumulative maximum of another: `cummax`. Nulls stay null.

    Args:
        within: key columns to group by. `column` must then have no nulls.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [20, 10, 60]})
        >>> out = df.assign(high=df.price.cummax())
        >>> out.zkp.prove(zkp.running_max("price", into="high"), parents=df).status
        'proven'
    """
    return _running_extreme("running_max", column, within, into, greatest=True)


def running_min(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is the cumulative minimum of another: `cummin`. See `running_max` for the arguments.

    Examples:
        >>> df = pd.DataFrame({"price": [20, 10, 60]})
        >>> out = df.assign(low=df.price.cummin())
        >>> out.zkp.prove(zkp.running_min("price", into="low"), parents=df).status
        'proven'
    """
    return _running_extreme("running_min", column, within, into, greatest=False)


def _running_extreme(
    name: str, column: str, within: str | Sequence[str], into: str | None, *, greatest: bool
) -> Claim:
    target, keys = into or column, column_names(within)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        if keys:
            return state_extreme_in_groups(parent, child, keys, column, target, greatest=greatest)
        return state_running_extreme(parent, child, column, target, greatest=greatest)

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
    """Claims that a column holds the ranks of another, starting at 1. Nulls have no rank.

    Args:
        into: the output column; by default `column` is replaced. Other columns must be unchanged.
        method: how ties are ranked, as in pandas: "average", "min", "max", "dense" or "first".
        descending: give rank 1 to the largest value.
        within: key columns; values are ranked within each group.

    Examples:
        >>> df = pd.DataFrame({"score": [70, 90, 70]})
        >>> out = df.assign(place=df.score.rank(method="min"))
        >>> out.zkp.prove(zkp.rank("score", into="place", method="min"), parents=df).status
        'proven'
    """
    keys = column_names(within)
    target = into or column
    state = of_a_parent(
        lambda parent, child: state_rank(parent, child, keys, column, target, method, descending=descending)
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
        return state_in_groups(parent, child, keys, column, target, function)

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
        lambda parent, child: state_shift(parent, child, column, target, periods, difference=difference)
    )

    def makes(table: BoundTable) -> Column:
        other = making.shifted(table, column, target, periods)
        return making.less(table, column, other) if difference else other

    return Claim(call(name, column, periods, into=target), state, changes=(target,), makes=makes)


def ffill(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column's nulls are filled with the previous non-null value.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.ffill()
        >>> out.zkp.prove(zkp.ffill("price"), parents=df).status
        'proven'
    """
    return _filled_along("ffill", column, within, into, forward=True)


def bfill(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column's nulls are filled with the next non-null value.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.bfill()
        >>> out.zkp.prove(zkp.bfill("price"), parents=df).status
        'proven'
    """
    return _filled_along("bfill", column, within, into, forward=False)


def _filled_along(
    name: str, column: str, within: str | Sequence[str], into: str | None, *, forward: bool
) -> Claim:
    if within:
        return _in_groups(name, within, column, into, "fill" if forward else "fill-back")
    target = into or column
    state = of_a_parent(
        lambda parent, child: state_fill_along(parent, child, column, target, forward=forward)
    )
    return Claim(
        call(name, column, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.filled_along(table, column, target, forward=forward),
    )


def absolute(column: str, *, into: str | None = None) -> Claim:
    """Claims that a column is the absolute value of another.

    Args:
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"error": [-3, 4]})
        >>> out = df.assign(size=df.error.abs())
        >>> out.zkp.prove(zkp.absolute("error", into="size"), parents=df).status
        'proven'
    """
    target = into or column
    state = of_a_parent(lambda parent, child: state_magnitude(parent, child, column, target))
    makes = lambda table: making.without_sign(table, column, target)  # noqa: E731
    return Claim(call("absolute", column, into=target), state, changes=(target,), makes=makes)


def time_floor(
    column: str, unit: timefloors.TimeUnit | timefloors.Month, *, into: str | None = None
) -> Claim:
    """Claims that a column is a timestamp truncated to a unit: `dt.floor` or `dt.date`.

    Args:
        unit: "month", "day", "hour", "minute" or "second".
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"when": pd.to_datetime(["2024-03-01 08:30", "2024-03-02 17:45"])})
        >>> out = df.assign(day=df.when.dt.floor("D"))
        >>> out.zkp.prove(zkp.time_floor("when", "day", into="day"), parents=df).status
        'proven'
    """
    target = into or column
    state = of_a_parent(lambda parent, child: state_time_floor(parent, child, column, target, unit))
    return Claim(
        call("time_floor", column, unit, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.start_of_time(table, column, target, unit),
    )


def time_part(column: str, part: timeparts.TimePart, *, into: str | None = None) -> Claim:
    """Claims that a column is a component of a timestamp, such as `dt.hour`.

    Args:
        part: "year", "quarter", "month", "day", "yearday" (from 1), "hour", "minute", "second" or "weekday" (Monday is
            0 as in pandas, or 1 as in polars).
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"when": pd.to_datetime(["2024-03-01 08:30", "2024-03-02 17:45"])})
        >>> out = df.assign(hour=df.when.dt.hour)
        >>> out.zkp.prove(zkp.time_part("when", "hour", into="hour"), parents=df).status
        'proven'
    """
    target = into or column
    state = of_a_parent(lambda parent, child: state_time_part(parent, child, column, target, part))
    return Claim(
        call("time_part", column, part, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.part_of_time(table, column, target, part),
    )


def running_sum(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is the cumulative sum of another: `cumsum`.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(total=df.price.cumsum())
        >>> out.zkp.prove(zkp.running_sum("price", into="total"), parents=df).status
        'proven'
    """
    if within:
        return _in_groups("running_sum", within, column, into, "running-sum")
    target = into or column
    state = of_a_parent(
        lambda parent, child: state_running_sum(parent, child, column, target, None, whole=False)
    )
    return Claim(
        call("running_sum", column, into=target),
        state,
        changes=(target,),
        makes=lambda table: making.summed(table, column, target, None, whole=False),
    )


def rolling_sum(column: str, window: int, *, partial: bool = False, into: str | None = None) -> Claim:
    """Claims that a column is the sum of another over a moving window: `rolling(window).sum()`.

    Args:
        window: the number of rows, including the current one.
        partial: sum incomplete windows at the start, as with `min_periods=1`. By default they are null.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(recent=df.price.rolling(2).sum())
        >>> out.zkp.prove(zkp.rolling_sum("price", 2, into="recent"), parents=df).status
        'proven'
    """
    target = into or column
    state = of_a_parent(
        lambda parent, child: state_running_sum(parent, child, column, target, window, whole=not partial)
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
    """Claims that a column holds the label of each value's bin: `pd.cut`.

    Args:
        edges: ascending bin edges that cover all values. None or infinity leaves an end open.
        labels: one per bin.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.
        right: bins include their upper edge and exclude the lower one, as in pandas.

    Examples:
        >>> df = pd.DataFrame({"age": [12, 40, 65]})
        >>> edges, labels = [0, 17, 120], ["minor", "adult"]
        >>> out = df.assign(group=pd.cut(df.age, edges, labels=labels))
        >>> out.zkp.prove(zkp.cut("age", edges, labels, into="group"), parents=df).status
        'proven'
    """
    bins, words, target = tuple(edges), tuple(labels), into or column
    state = of_a_parent(
        lambda parent, child: state_cut(parent, child, column, target, bins, words, right=right)
    )
    return Claim(
        call("cut", column, list(bins), list(words), into=target, right=right),
        state,
        changes=(target,),
        makes=lambda table: making.binned(table, column, target, bins, words, right=right),
    )
