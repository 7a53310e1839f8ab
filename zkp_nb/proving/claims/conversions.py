"""Claims that a column is rounded, divided, parsed, encoded or cut to a unit of time.

Whatever needs a plan is imported on first use, since building its classes takes time.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Literal

from zkp_nb.circuits.expressions.rounding import Rule, Scaled, scaled_column
from zkp_nb.circuits.expressions.time_units import TimePart, TimeUnit
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, call, column_names, of_a_parent
from zkp_nb.proving.statements.columns.codes import state_codes
from zkp_nb.proving.statements.columns.parsing import Asked, became_values, state_parsed

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Expr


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
    # Avoids `==`, since a bound may be an array that compares elementwise.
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


def rounded(*columns: str, digits: int = 0, rule: Rule = "nearest") -> Claim:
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

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.converting import state_rounded

        return state_rounded(parent, child, columns, digits, rule)

    def sets() -> Mapping[str, Expr]:
        return _scaled(*(scaled_column(column, None, digits=digits, rule=rule) for column in columns))

    text = call("rounded", *columns, digits=digits, rule=rule)
    return Claim(text, of_a_parent(state), changes=columns, sets=sets if columns else None)


def scaled(
    column: str,
    *,
    multiply: object = 1,
    add: object = 0,
    divide: object = 1,
    digits: int = 0,
    rule: Rule = "nearest",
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
    state = of_a_parent(partial(_state_scaled, part))
    words = {"multiply": multiply, "add": add, "divide": divide, "digits": digits, "rule": rule}
    return Claim(
        call("scaled", column, **words, into=part.into),
        state,
        changes=(part.into,),
        sets=partial(_scaled, part),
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

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.converting import state_quotient

        return state_quotient(parent, child, left, right, into, multiply, digits)

    def sets() -> Mapping[str, Expr]:
        from zkp_nb.proving.statements.converting import quotient_of

        return {into: quotient_of(left, right, multiply, digits)}

    words = {"into": into, "multiply": multiply, "digits": digits}
    return Claim(
        call("quotient", left, right, **words),
        of_a_parent(state),
        changes=(into,),
        sets=sets,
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

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.converting import state_root

        return state_root(parent, child, column, target, digits)

    def sets() -> Mapping[str, Expr]:
        from zkp_nb.proving.statements.converting import root_of

        return {target: root_of(column, digits)}

    return Claim(
        call("root", column, into=target, digits=digits),
        of_a_parent(state),
        changes=(target,),
        sets=sets,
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
    state = of_a_parent(partial(_state_scaled, part))
    return Claim(
        call("remainder", column, divide, into=into or column),
        state,
        changes=(into or column,),
        sets=partial(_scaled, part),
    )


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
    return Claim(call("codes", list(keys), into=into), state, changes=(into,))


def time_floor(column: str, unit: TimeUnit | Literal["month"], *, into: str | None = None) -> Claim:
    """Claims that a column is a timestamp truncated to a unit: `dt.floor` or `dt.date`.

    Args:
        unit: "month", "week" (from Monday), "day", "hour", "minute" or "second".
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"when": pd.to_datetime(["2024-03-01 08:30", "2024-03-02 17:45"])})
        >>> out = df.assign(day=df.when.dt.floor("D"))
        >>> out.zkp.prove(zkp.time_floor("when", "day", into="day"), parents=df).status
        'proven'
    """
    target = into or column

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.converting import state_time_floor

        return state_time_floor(parent, child, column, target, unit)

    def sets() -> Mapping[str, Expr]:
        from zkp_nb.proving.statements.converting import start_of

        return {target: start_of(unit, column)}

    return Claim(
        call("time_floor", column, unit, into=target), of_a_parent(state), changes=(target,), sets=sets
    )


def time_part(column: str, part: TimePart, *, into: str | None = None) -> Claim:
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

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.converting import state_time_part

        return state_time_part(parent, child, column, target, part)

    def sets() -> Mapping[str, Expr]:
        from zkp_nb.circuits.operations.conversions import part_of

        return {target: part_of(part, column)}

    return Claim(
        call("time_part", column, part, into=target), of_a_parent(state), changes=(target,), sets=sets
    )


def _scaled(*columns: Scaled) -> Mapping[str, Expr]:
    from zkp_nb.proving.statements.converting import scaled_of

    return {column.into: scaled_of(column) for column in columns}


def _state_scaled(column: Scaled, parent: BoundTable, child: BoundTable) -> Statement:
    from zkp_nb.proving.statements.converting import state_scaled

    return state_scaled(parent, child, [column])
