"""Claims that a frame is its parent, row by row, with values changed or added by a public rule."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from zkp_nb.circuits.columns.case_when import value_text
from zkp_nb.circuits.expressions.formula import (
    Col,
    Formula,
    Predicate,
    formula_of,
    formula_text,
    predicate_text,
)
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.claim import Claim, call, of_a_parent
from zkp_nb.proving.inference import making
from zkp_nb.proving.statements.columns.abs import state_magnitude
from zkp_nb.proving.statements.columns.binning import state_cut
from zkp_nb.proving.statements.columns.case_when import state_choice
from zkp_nb.proving.statements.columns.clip_replace_cast import state_cast, state_clip, state_replace
from zkp_nb.proving.statements.columns.derive import calculate, state_derive
from zkp_nb.proving.statements.columns.flagged import state_flagged
from zkp_nb.proving.statements.expressions.parser import read_formula, read_predicate
from zkp_nb.proving.statements.rows.nulls import state_fill_nulls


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
    texts = [f"({predicate_text(test)!r}, {value_text(value)})" for test, value in given]
    return Claim(
        f"choose({', '.join([repr(into), *texts, f'otherwise={value_text(last)}'])})",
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


def derive(column: str | None = None, formula: str | Col | None = None, /, **formulas: str | Col) -> Claim:
    """Claims that the frame is its parent, row by row, with columns computed, renamed or dropped.

    Args:
        column, formula: one column and its formula, for a name that is not a Python identifier.
        formulas: for each column, a string such as `"price * quantity - 2.5"` or an expression built with `col`. A bare
            column name is a rename. Columns not mentioned must equal the parent's. What is calculated from floats
            is proven within a tolerance that the receipt states.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20], "units": [3, 1]})
        >>> out = df.assign(total=df.price * df.units)
        >>> out.zkp.prove(zkp.derive(total="price * units"), parents=df).status
        'proven'
    """
    if (column is None) != (formula is None):
        raise StatementError(
            "A calculated column needs a name and a formula.", todo='Write derive(total="a + b").'
        )
    given = {} if column is None or formula is None else {column: formula}
    read = {name: _formula(each) for name, each in (given | formulas).items()}
    texts = {name: formula_text(each) for name, each in read.items()}
    text = call("derive", **texts) if all(map(str.isidentifier, texts)) else f"derive(**{texts!r})"
    state = of_a_parent(lambda parent, child: state_derive(parent, child, read))
    makes = None
    if len(read) == 1:
        ((name, only),) = read.items()
        makes = lambda table: calculate(source_of(table), name, only)  # noqa: E731

    def as_plan(parent: BoundTable, child: BoundTable) -> Statement:
        # Imported on first use: most claims need no plan.
        from zkp_nb.circuits.expressions.polynomials import constants_as_literals
        from zkp_nb.circuits.operations.formulas import of_formula
        from zkp_nb.proving.claims.float_columns import state_columns

        return state_columns(
            parent, child, {name: of_formula(constants_as_literals(each)) for name, each in read.items()}
        )

    return Claim(text, state, formulas=read, changes=tuple(read), makes=makes, of_floats=of_a_parent(as_plan))


def _formula(given: str | Col) -> Formula:
    return given.formula if isinstance(given, Col) else read_formula(given)
