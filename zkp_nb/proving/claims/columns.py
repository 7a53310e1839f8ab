"""Claims that a frame is its parent, row by row, with values changed or added by a public rule.

Each imports `computing` on first use, because building the classes of plans takes time.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from zkp_nb.circuits.expressions.formula import (
    Col,
    Formula,
    Predicate,
    formula_of,
    formula_text,
    predicate_text,
    value_text,
)
from zkp_nb.errors import StatementError
from zkp_nb.proving.claim import Claim, call, of_a_parent
from zkp_nb.proving.statements.expressions.parser import read_formula, read_predicate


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
    from zkp_nb.proving.statements import computing

    given = {**(values or {}), **named}
    if not given:
        raise StatementError("No constant to fill the nulls with is given.", todo="Write fill_nulls(age=0).")
    state = of_a_parent(lambda parent, child: computing.state_fill_nulls(parent, child, given))
    return Claim(call("fill_nulls", given), state, changes=tuple(given), sets=lambda: computing.filled(given))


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
    from zkp_nb.proving.statements import computing

    asked = read_predicate(predicate) if isinstance(predicate, str) else predicate
    state = of_a_parent(lambda parent, child: computing.state_flagged(parent, child, into, asked))
    text = call("flag", into, predicate_text(asked))
    return Claim(text, state, changes=(into,), sets=lambda: {into: computing.flagged(asked)})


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
    from zkp_nb.proving.statements import computing

    given = [
        (read_predicate(test) if isinstance(test, str) else test, formula_of(value)) for test, value in cases
    ]
    last = formula_of(otherwise)
    texts = [f"({predicate_text(test)!r}, {value_text(value)})" for test, value in given]
    return Claim(
        f"choose({', '.join([repr(into), *texts, f'otherwise={value_text(last)}'])})",
        of_a_parent(lambda parent, child: computing.state_choice(parent, child, into, given, last)),
        changes=(into,),
        sets=lambda: {into: computing.chosen(given, last)},
    )


def clip(column: str, low: object = None, high: object = None) -> Claim:
    """Claims that the frame is its parent, row by row, with a column clipped to the bounds `low` and `high`.

    Examples:
        >>> df = pd.DataFrame({"age": [17, 40, 99]})
        >>> out = df.assign(age=df.age.clip(18, 65))
        >>> out.zkp.prove(zkp.clip("age", 18, 65), parents=df).status
        'proven'
    """
    from zkp_nb.proving.statements import computing

    return Claim(
        call("clip", column, low, high),
        of_a_parent(lambda parent, child: computing.state_clip(parent, child, column, low, high)),
        changes=(column,),
        sets=lambda: {column: computing.clipped(column, low, high)},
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
    from zkp_nb.proving.statements import computing

    if others not in ("keep", "null"):
        raise StatementError(
            "`others` must be 'keep' or 'null'.", todo='Write others="keep" or others="null".'
        )
    given, keep = dict(values), others == "keep"
    return Claim(
        call("replace", column, given, others=others),
        of_a_parent(lambda parent, child: computing.state_replace(parent, child, column, given, keep)),
        changes=(column,),
        sets=lambda: {column: computing.replaced(column, given, keep)},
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
    from zkp_nb.proving.statements import computing

    state = of_a_parent(lambda parent, child: computing.state_cast(parent, child, columns))
    return Claim(
        call("cast", *columns), state, sets=dict
    )  # a plan copies a value into any type that holds it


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
    from zkp_nb.proving.statements import computing

    target = into or column
    return Claim(
        call("absolute", column, into=target),
        of_a_parent(lambda parent, child: computing.state_magnitude(parent, child, column, target)),
        changes=(target,),
        sets=lambda: {target: computing.magnitude(column)},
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
    from zkp_nb.proving.statements import computing

    bins, words, target = tuple(edges), tuple(labels), into or column
    return Claim(
        call("cut", column, list(bins), list(words), into=target, right=right),
        of_a_parent(
            lambda parent, child: computing.state_cut(parent, child, column, target, bins, words, right)
        ),
        changes=(target,),
        sets=lambda: {target: computing.binned(column, bins, words, right)},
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
    from zkp_nb.proving.statements import computing

    if (column is None) != (formula is None):
        raise StatementError(
            "A calculated column needs a name and a formula.", todo='Write derive(total="a + b").'
        )
    given = {} if column is None or formula is None else {column: formula}
    read = {name: _formula(each) for name, each in (given | formulas).items()}
    texts = {name: formula_text(each) for name, each in read.items()}
    text = call("derive", **texts) if all(map(str.isidentifier, texts)) else f"derive(**{texts!r})"
    return Claim(
        text,
        of_a_parent(lambda parent, child: computing.state_derive(parent, child, read)),
        formulas=read,
        changes=tuple(read),
        sets=lambda: {name: computing.calculated(formula) for name, formula in read.items()},
    )


def _formula(given: str | Col) -> Formula:
    return given.formula if isinstance(given, Col) else read_formula(given)
