"""What code says about the value that a column gets: the steps that make it of the columns that are there.

`(d.price * d.rate).round(2)` is a product, which then is rounded. Guesses, like all hints: see hints.py.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from contextlib import suppress
from decimal import Decimal
from fractions import Fraction
from functools import partial, reduce
from itertools import pairwise
from math import isfinite
from operator import le, lt, methodcaller
from typing import Any, Final

import numpy as np

from zkp_nb.notebook.code.choicehints import Choices
from zkp_nb.notebook.code.constants import Constants
from zkp_nb.notebook.code.fitted import of_class, transformed, without_noise
from zkp_nb.notebook.code.flaghints import read_repeated
from zkp_nb.notebook.code.hint import Hint, Kind, Steps, dictionaries, dictionary, elsewhere, pairs_of
from zkp_nb.notebook.code.joinhints import of_lookup, of_mask, of_own_groups
from zkp_nb.notebook.code.keyhints import NamedKeys
from zkp_nb.notebook.code.looping import written
from zkp_nb.notebook.code.orderhints import OtherRows
from zkp_nb.notebook.code.parsehints import read_parsed
from zkp_nb.notebook.code.replacing import Replaced, copied
from zkp_nb.notebook.code.respelling import IN_LIST, column_wise, one_spelling, opposite
from zkp_nb.notebook.code.rowhints import RowTotals
from zkp_nb.notebook.code.spelling import (
    TOTALS,
    UnclearError,
    Writer,
    column_node,
    column_text,
    exact_decimal,
    literal,
    plain,
)
from zkp_nb.notebook.code.timehints import Times, texts_of_months
from zkp_nb.statements.expressions.formula import formula_of

_FREE: Final = ("astype", "cast", "copy", "alias", "rename", "ravel", "flatten", "reset_index", "droplevel")
"""Methods that leave values alone, or are checked against the data anyway."""

_ORDERS: Final[dict[type[ast.cmpop], str]] = {ast.Gt: ">", ast.GtE: ">=", ast.Lt: "<", ast.LtE: "<="}
_MIRRORED: Final = {">": "<", "<": ">", ">=": "<=", "<=": ">="}


class Values:
    """Reads values; `writer` knows columns and formulas, `constants` what the code says or holds in variables."""

    def __init__(self, writer: Writer, constants: Constants) -> None:
        self._writer = writer
        self._constants = constants
        self._plain = constants.plain
        self.choices = Choices(writer, self._constant, self.into, self._free_name)
        self._times = Times(self._made, self._of)
        self._others = OtherRows(writer, constants, self.choices, self._made, self._of, self._number)
        self._rows = RowTotals(writer, constants, self._others.key)

    def into(self, name: str, value: ast.expr) -> Steps:
        """The steps after which a value stands in the column of that name; `UnclearError` where nobody can say."""
        before, value = self.keyed(name, value)
        steps, at = self._made(name, value)
        return (*before, *steps, *(() if at == name else [Hint("derive", column_text(at), name)]))

    def keyed(self, name: str, value: ast.expr) -> tuple[Steps, ast.expr]:
        """The same value with the names of its groups' keys, and what makes those that code calculates."""
        keys = NamedKeys(name, self._writer)
        value = keys.visit(copied(value))
        return tuple(step for at, key in keys.calculated for step in self.into(at, key)), value

    def comparison(self, test: ast.expr) -> tuple[ast.expr, str, Any]:
        """What is compared, the order, and with which constant."""
        match test:
            case ast.Compare(left=left, ops=[op], comparators=[right]) if type(op) in _ORDERS:
                order = _ORDERS[type(op)]
                try:
                    return left, order, self._plain(right)
                except UnclearError:
                    return right, _MIRRORED[order], self._plain(left)
        raise UnclearError

    def _made(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """The steps that make a value in the column of that name, and the column in which it then stands: what is
        a column already takes none.
        """
        with suppress(UnclearError):
            return read_parsed(name, value, self._writer, self._constants), name
        value = self._spelled(value, name)
        with suppress(UnclearError):
            return self._made(name, column_wise(value))
        readers = (
            self._predicted,
            self._of_all,
            self._written,
            self._flags,
            self._calculated,
            self._times.read,
            self._others.in_order,
            self._others.ranked,
            self._others.of_group,
            self._beside,
            self._others.coded,
            self._looked_up,
            self._rewritten,
            self._after_parts,
        )
        for read in readers:
            with suppress(UnclearError):
                return read(name, value)
        raise UnclearError

    def _spelled(self, value: ast.expr, name: str = "") -> ast.expr:
        """The same value as it is read here, for the column of that name; totals of a row are written out."""
        match value:
            case ast.Call(
                func=ast.Attribute(value=estimator, attr="fit_transform" | "transform" as how),
                args=[subject],
            ):
                with suppress(UnclearError):
                    value = self._transformed(estimator, subject, fitted=how == "transform")
        with suppress(UnclearError):
            value = texts_of_months(value, self._writer)
        with suppress(UnclearError):
            return self._others.numbered(value)
        value = self._of_known_keys(value, one_spelling(value))
        with suppress(UnclearError):
            return self._rows.written_out(name, value)
        return value

    def _of_known_keys(self, value: ast.expr, spelled: ast.expr) -> ast.expr:
        """What a function makes of each group; rows without a key are in none, and lose what they had."""
        match value:
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Subscript(value=ast.Call(args=[ast.Constant(value=str(key))]))
                    | ast.Attribute(value=ast.Call(args=[ast.Constant(value=str(key))])),
                    attr="transform",
                ),
                args=[ast.Lambda()],
            ) if self._others.has_gaps(key):
                there = ast.Call(ast.Attribute(column_node(key), "notna"), [], [])
                return one_spelling(ast.Call(ast.Attribute(spelled, "where"), [there], []))
        return spelled

    def _transformed(self, estimator: ast.expr, subject: ast.expr, *, fitted: bool) -> ast.expr:
        """A column as an estimator of scikit-learn changes it, which may have been fitted to another frame."""
        match subject:
            case ast.Subscript(value=frame, slice=ast.List(elts=[column])):
                subject = ast.Subscript(frame, column)
        if fitted and isinstance(estimator, ast.Name):
            with suppress(UnclearError):
                held = self._writer.held(estimator.id)
                return transformed(held, self._writer.column_named(subject), subject)
        made = self._writer.assigned(estimator.id) if isinstance(estimator, ast.Name) else estimator
        changed: ast.expr = Replaced(ast.Name("x"), subject).visit(of_class(made, of_itself=not fitted))
        return changed

    def _predicted(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """What a model says of each row."""
        match value:
            case ast.Call(
                func=ast.Attribute(value=ast.Name(id=model), attr="predict" | "decision_function" as method),
                args=[_],
            ):
                pass
            case ast.Subscript(
                value=ast.Call(func=ast.Attribute(value=ast.Name(id=model), attr="predict_proba" as method)),
                slice=ast.Tuple(elts=[ast.Slice(lower=None, upper=None), ast.Constant(value=1)]),
            ):
                pass
            case _:
                raise UnclearError
        return (Hint("predicted", "", name, (self._writer.held(model), method)),), name

    def _of_all(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """One number that the code calculates of a column."""
        self._number(value)
        return self.choices.everywhere(name, value), name

    def _written(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """A column, or arithmetic of columns."""
        try:
            return (), self._writer.column_named(value)
        except UnclearError:
            return (Hint("derive", self._writer.formula(value), name),), name

    def _after_parts(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """Arithmetic of which a side is none, but is made first: `d.when.dt.year - 2000`."""
        match value:
            case ast.BinOp(left=left, op=ast.Add() | ast.Sub() | ast.Mult() as op, right=right):
                steps, left, right = self._sides(name, left, right)
                last = [Hint("derive", self._writer.formula(ast.BinOp(left, op, right)), name)]
                if _is_rounded(steps):
                    last.append(Hint("round", name, name, (None,)))
                return (*steps, *last), name
        raise UnclearError

    def _compared(self, name: str, test: ast.expr) -> Steps:
        """A comparison of which a side is made first."""
        match test:
            case ast.Compare(left=left, ops=ops, comparators=[right]):
                steps, left, right = self._sides(name, left, right)
                return (*steps, Hint("flag", self._writer.logic(ast.Compare(left, ops, [right])), name))
            case ast.Call(func=ast.Attribute(value=subject, attr="between" | "is_between" as method)):
                steps, at = self._made(name, subject)
                between = ast.Call(ast.Attribute(column_node(at), method), test.args, test.keywords)
                return (*steps, Hint("flag", self._writer.logic(between), name))
        raise UnclearError

    def _sides(self, name: str, *sides: ast.expr) -> tuple[Steps, ast.expr, ast.expr]:
        """What makes the sides of a calculation that are no formulas themselves, and both as formulas."""
        steps: Steps = ()
        found = list(sides)
        for at, side in enumerate(sides):
            if not self._writer.is_value(side):
                if self._is_constant(side):  # such as infinity
                    raise UnclearError
                more, column = self._made(self._free_name(name, steps, sides[1 - at]), side)
                steps, found[at] = steps + more, column_node(column)
        return steps, found[0], found[1]

    def _is_constant(self, value: ast.expr) -> bool:
        with suppress(UnclearError):
            self._plain(value)
            return True
        return False

    def _free_name(self, name: str, steps: Steps, other: ast.expr) -> str:
        """The column in which a side of a calculation is made: that of the result, where the other side leaves it."""
        columns = (each for each in ast.walk(other) if isinstance(each, ast.expr))
        taken = steps or any(
            self._writer.is_column(each) and self._writer.column_named(each) == name for each in columns
        )
        return f"{name}, part {2 + len({step.column for step in steps} - {name})}" if taken else name

    def _of(self, kind: Kind, name: str, subject: ast.expr, *values: Any) -> tuple[Steps, str]:
        """A hint about any column, after what makes that."""
        steps, at = self._made(name, subject)
        return (*steps, Hint(kind, at, name, values)), name

    def _calculated(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """What a number of the same row gives."""
        match value:
            case ast.BinOp(left=left, op=ast.FloorDiv(), right=right):
                return self._whole(name, left, right, up=False)
            case ast.Call(
                func=ast.Attribute(value=ast.BinOp(left=left, op=ast.Div(), right=right), attr="ceil"),
                args=[],
            ):
                return self._whole(name, left, right, up=True)
            case ast.Call(func=ast.Attribute(value=subject, attr="ceil"), args=[]):
                return self._whole(name, subject, ast.Constant(1), up=True)
            case ast.BinOp(left=left, op=ast.Mod(), right=right):
                return self._of("rest", name, left, self._plain(right))
            case ast.Call(func=ast.Attribute(value=inner, attr=method), args=kinds) if method in _FREE:
                # Digits that a cast to whole numbers cuts off.
                return self._of("floor", name, inner, 1) if _is_whole(kinds) else self._made(name, inner)
            case (
                ast.Call(func=ast.Attribute(value=ast.Name(), attr=method), args=[subject, *given])
                | ast.Call(func=ast.Name(id=method), args=[subject, *given])
            ) if method in ("cut", "qcut"):
                words = self._constants.words(value)
                edges = self._plain(given[0]) if given else words.get("bins", words.get("q"))
                if method == "qcut" or isinstance(edges, int):
                    edges = self._edges(subject, method, edges, right=bool(words.get("right", True)))
                return self._of("cut", name, subject, *_bins(edges, words))
            case ast.Call(
                func=ast.Attribute(value=subject, attr="cut" | "bin_intervals" as method), args=[inner]
            ):
                words = self._constants.words(value)
                words["right"] = words.get("right_closed", method == "cut" and not words.get("left_closed"))
                breaks = self._plain(inner)
                if isinstance(breaks, (list, tuple)):
                    return self._of("cut", name, subject, *_bins([None, *breaks, None], words))
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(func=ast.Attribute(value=column, attr="rank")) as ranks, attr="ntile"
                ),
                args=[ast.Constant(value=int(number))],
            ):
                size, more = divmod(int(self._writer.total(column, "__len__")), number)
                ends = [at * size + min(at, more) for at in range(1, number)]
                return self._of("cut", name, ranks, (None, *ends, None), tuple(range(1, number + 1)), True)
            case ast.Call(func=ast.Attribute(value=subject, attr="abs"), args=[]):
                return self._of("magnitude", name, subject)
            case ast.Call(func=ast.Attribute(value=subject, attr="sqrt"), args=[]):
                return self._of("root", name, subject)
            case ast.Call(func=ast.Attribute(value=subject, attr="round"), args=arguments):
                digits = [*map(self._plain, arguments), *self._constants.words(value).values(), 0]
                with suppress(UnclearError):
                    return self._quotient(name, subject, digits[0]), name
                divided, *constants = self._line(subject)
                if constants[0] != 1:
                    return self._of("round", name, divided, digits[0], *constants)
                return self._of("round", name, subject, digits[0])
            case ast.BinOp(op=op):
                if isinstance(op, ast.Div | ast.Mult):
                    with suppress(UnclearError):
                        return self._quotient(name, value, None), name
                divided, *constants = self._line(value)
                if constants[0] != 1:
                    return self._of("round", name, divided, None, *constants)
        raise UnclearError

    def _whole(self, name: str, left: ast.expr, right: ast.expr, *, up: bool) -> tuple[Steps, str]:
        """A quotient rounded down or up; of whole columns, one to the nearest that is half a divisor away."""
        with suppress(UnclearError):
            return self._of("floor", name, left, self._plain(right), *(["up"] if up else []))
        twice = ast.BinOp(ast.Constant(2), ast.Mult(), left)
        signs: tuple[ast.operator, ast.operator] = (ast.Add(), ast.Sub()) if up else (ast.Sub(), ast.Add())
        beyond = ast.BinOp(ast.BinOp(twice, signs[0], right), signs[1], ast.Constant(1))
        half = ast.BinOp(ast.BinOp(beyond, ast.Div(), right), ast.Mult(), ast.Constant(0.5))
        return self._quotient(name, half, 0), name

    def _line(self, value: ast.expr) -> tuple[ast.expr, Decimal, Decimal, Decimal]:
        """What is scaled by constants; what it is divided by, after it was multiplied and something was added."""
        value = self._spelled(value)
        match value:
            case ast.BinOp(left=left, op=op, right=right):
                with suppress(UnclearError):
                    number = Decimal(str(without_noise(float(self._number(right)))))
                    subject, divide, multiply, add = self._line(left)
                    match op:
                        case ast.Div() if number:
                            return subject, divide * number, multiply, add
                        case ast.Mult():
                            return subject, divide, multiply * number, add * number
                        case ast.Add():
                            return subject, divide, multiply, add + divide * number
                        case ast.Sub():
                            return subject, divide, multiply, add - divide * number
        return value, Decimal(1), Decimal(1), Decimal(0)

    def _quotient(self, name: str, value: ast.expr, digits: object) -> Steps:
        """One column divided by another, and what they are multiplied by; after what makes them."""
        above, below, factor = self._factors(value)
        if not above or not below:
            raise UnclearError
        left, right = (reduce(_product, side) for side in (above, below))
        try:
            by = exact_decimal(factor)
        except UnclearError:  # 1 / 730 has no last digit
            right, by = _product(right, ast.Constant(factor.denominator)), Decimal(factor.numerator)
        steps: Steps = ()
        columns = []
        for side, other in ((left, right), (right, left)):
            made = self._free_name(name, steps, other)
            more, column = self._made(made, side)
            if side is right and not more:
                more, column = self.choices.above_zero(made, side)
            steps += more
            columns.append(column)
        if _is_rounded(steps):
            last = Hint("round", name, name, (digits,))
            return *steps, Hint("quotient", columns[0], name, (columns[1], by, None)), last
        return *steps, Hint("quotient", columns[0], name, (columns[1], by, digits))

    def _factors(self, value: ast.expr) -> tuple[list[ast.expr], list[ast.expr], Fraction]:
        """What a product has, what it is divided by, and its constant."""
        match value:
            case ast.BinOp(left=left, op=ast.Mult() | ast.Div() as op, right=right):
                above, below, factor = self._factors(left)
                others, under, by = self._factors(right)
                if isinstance(op, ast.Div):
                    if by == 0:
                        raise UnclearError
                    others, under, by = under, others, 1 / by
                return above + others, below + under, factor * by
        with suppress(UnclearError):
            return [], [], Fraction(self._number(value))
        return [value], [], Fraction(1)

    def _number(self, value: ast.expr) -> Decimal:
        """A constant, or one that the code calculates of columns."""
        match value:
            case ast.BinOp(left=left, op=ast.Sub(), right=right):
                return self._number(left) - self._number(right)
            case ast.Call(func=ast.Name(id="len"), args=[ast.Name(id=name)]):
                try:
                    return Decimal(len(self._writer.held(name)))
                except TypeError:
                    raise UnclearError from None
            case (
                ast.Call(func=ast.Name(id="round"), args=[inner, *digits])
                | ast.Call(func=ast.Attribute(value=inner, attr="round"), args=digits)
            ):
                found = round(float(self._number(inner)), *map(self._plain, digits))
            case ast.Subscript(value=ast.Attribute(value=column, attr="iloc"), slice=place) if (
                literal(place) in (0, -1)  # everybody sees it: of other rows nobody asks
            ):
                found = plain(self._writer.total(column, "pipe", lambda rows: rows.iloc[literal(place)]))
            case ast.Call(
                func=ast.Attribute(
                    value=ast.Call(func=ast.Attribute(value=column, attr="abs"), args=[]), attr=method
                ),
                args=[],
            ) if method in TOTALS:
                taken = methodcaller(method)
                found = plain(self._writer.total(column, "pipe", lambda rows: taken(rows.abs())))
            case ast.Call(func=ast.Attribute(value=column, attr=method), args=arguments) if method in TOTALS:
                given, words = [*map(literal, arguments)], self._constants.words(value)
                if words:  # as in std(ddof=0)
                    taken = methodcaller(method, *given, **words)
                    found = plain(self._writer.total(column, "pipe", taken))
                else:
                    found = plain(self._writer.total(column, method, *given))
            case _:
                found = self._plain(value)
        if isinstance(found, bool) or not isinstance(found, (int, float)) or not isfinite(found):
            raise UnclearError
        return Decimal(str(found))

    def _constant(self, value: ast.expr) -> Any:
        """A constant of any kind, or a number that the code calculates of columns."""
        try:
            return self._plain(value)
        except UnclearError:
            number = self._number(value)
            return int(number) if number == int(number) else float(number)

    def _flags(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """One value where a test holds, another one where it does not."""
        match value:
            case ast.Call(
                func=ast.Attribute(attr="where"), args=[_, _, ast.Call(func=ast.Attribute(attr="where"))]
            ):
                with suppress(UnclearError):
                    return self._matched(name, value), name
                with suppress(UnclearError):
                    return self._bands(name, value), name
                return self.choices.first(name, value), name
            case ast.Call(func=ast.Attribute(attr="where"), args=[test, yes, no]):
                with suppress(UnclearError):
                    return self._edited(name, test, yes, no), name
                with suppress(UnclearError):
                    return self._edited(name, opposite(test), no, yes), name
                with suppress(UnclearError):
                    return self._flag(name, test, self._plain(yes), self._plain(no)), name
                return self.choices.first(name, value), name
            case ast.Call(func=ast.Attribute(value=test, attr="astype" | "cast"), args=kinds) if _is_whole(
                kinds
            ):
                return self._flag(name, test, 1, 0), name
            case ast.BinOp(left=test, op=ast.Mult(), right=ast.Constant(value=1)):
                return self._flag(name, test, 1, 0), name
        return self._flag(name, value, True, False), name

    def _beside(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        return self.choices.beside(name, value), name

    def _bands(self, name: str, value: ast.expr) -> Steps:
        """Tests of one column, each asked where those before do not hold: bins."""
        subjects, orders, bounds, labels = {}, set(), [], []
        while isinstance(value, ast.Call) and len(value.args) == 3:
            subject, op, bound = self.comparison(one_spelling(value.args[0]))
            subjects[ast.dump(subject)] = subject
            orders.add(op)
            bounds.append(bound)
            labels.append(self._plain(value.args[1]))
            value = value.args[2]
        missing = self._plain(value)
        if len(subjects) > 1 or len(orders) > 1:
            raise UnclearError
        (subject,), (op,) = subjects.values(), orders
        step = 1 if op in ("<", "<=") else -1
        bins = (None, *bounds[::step], None), (*labels, missing)[::step], op in (">", "<=")
        return (*self._of("cut", name, subject, *bins)[0], *elsewhere(name, missing))

    def _matched(self, name: str, value: ast.expr) -> Steps:
        """Tests for values of one column, each asked where those before do not hold: a dictionary."""
        subjects, pairs = {}, []
        while isinstance(value, ast.Call) and len(value.args) == 3:
            test, label, value = value.args
            subject, members = self._members(test)
            subjects[ast.dump(subject)] = subject
            pairs += pairs_of(members, self._plain(label))
        if len(subjects) > 1:
            raise UnclearError
        steps = self.into(name, subject)
        if ast.dump(value) in subjects:
            return (*steps, dictionary(name, pairs, "keep"))
        return (*steps, dictionary(name, pairs, "null"), *elsewhere(name, self._plain(value)))

    def _members(self, test: ast.expr) -> tuple[ast.expr, Any]:
        """A column, and the value or values that a test looks for in it."""
        match one_spelling(test):
            case (
                ast.Compare(left=subject, ops=[ast.Eq()], comparators=[members])
                | ast.Call(func=ast.Attribute(value=subject, attr="isin" | "is_in"), args=[members])
            ):
                return subject, self._plain(members)
        raise UnclearError

    def _flag(self, name: str, test: ast.expr, yes: object, no: object) -> Steps:
        """Whether a test holds, or the two values that it is given: those of one column in one step."""
        if (yes, no) != (True, False):  # or 1 and 0
            with suppress(UnclearError):
                return self._labelled(name, test, yes, no)
            return *self._whether(name, test), dictionary(name, [(True, yes), (False, no)], "null")
        with suppress(UnclearError):
            return self._whether(name, test)
        return self._labelled(name, test, yes, no)

    def _whether(self, name: str, test: ast.expr) -> Steps:
        if self._writer.is_column(test):
            raise UnclearError
        with suppress(UnclearError):
            return read_repeated(name, test, self._writer, self._constants)
        with suppress(UnclearError):
            return (Hint("known", "", name, of_mask(test, self._writer)),)
        try:
            return (Hint("flag", self._writer.logic(test), name),)
        except UnclearError:
            return self._partly(name, test)

    def _partly(self, name: str, test: ast.expr) -> Steps:
        """Several tests of which some are made first, as they ask other rows, or what is calculated."""
        match test:
            case ast.BoolOp(op=op, values=[left, *others]):
                sign = ast.BitAnd() if isinstance(op, ast.And) else ast.BitOr()
                return self._partly(
                    name, reduce(lambda one, other: ast.BinOp(one, sign, other), others, left)
                )
            case ast.UnaryOp(op=ast.Invert() | ast.Not(), operand=inner):
                return (*self._whether(name, inner), Hint("flag", f"not {column_text(name)}", name))
            case ast.BinOp(left=left, op=ast.BitAnd() | ast.BitOr() as op, right=right):
                for first, other in ((left, right), (right, left)):
                    with suppress(UnclearError):
                        made = self._free_name(name, (), other)
                        both = self._writer.logic(ast.BinOp(column_node(made), op, other))
                        return (*self._whether(made, first), Hint("flag", both, name))
                parts = [f"{name}, part {at}" for at in (2, 3)]
                both = self._writer.logic(ast.BinOp(column_node(parts[0]), op, column_node(parts[1])))
                steps = (*self._whether(parts[0], left), *self._whether(parts[1], right))
                return (*steps, Hint("flag", both, name))
        return self._compared(name, test)

    def _labelled(self, name: str, test: ast.expr, yes: object, no: object) -> Steps:
        """Bins of one column, or a dictionary, and last what stands where there is no value: that satisfies no test."""
        missing = no
        match one_spelling(test):
            case (
                ast.UnaryOp(op=ast.Invert())
                | ast.Compare(ops=[ast.NotEq()])
                | ast.Call(func=ast.Attribute(attr="notna" | "notnull" | "is_not_null"))
            ) as other:
                return self._labelled(name, opposite(other), no, yes)
            case ast.Call(func=ast.Attribute(value=subject, attr="isna" | "isnull" | "is_null")):
                steps, _ = self._of("cut", name, subject, (None, None), (no,), True)
                missing = yes
            case ast.Compare(ops=[ast.Eq()]) | ast.Call(func=ast.Attribute(attr="isin" | "is_in")) as plain:
                subject, members = self._members(plain)
                if not self._writer.is_column(subject):
                    steps, at = self._made(name, subject)
                    listed = members if isinstance(members, (list, tuple)) else [members]
                    test = ast.Call(ast.Attribute(column_node(at), "isin"), [written([*listed])], [])
                    chosen = ((self._writer.logic(test), formula_of(yes)),), formula_of(no)
                    return (*steps, Hint("choose", "", name, chosen))
                steps = (*self.into(name, subject), dictionary(name, pairs_of(members, yes), "null"))
            case plain:
                if None in (yes, no):  # bins have labels
                    raise UnclearError
                subject, op, bound = self.comparison(plain)
                labels = (no, yes) if op in (">", ">=") else (yes, no)
                steps, _ = self._of("cut", name, subject, (None, bound, None), labels, op in (">", "<="))
        return (*steps, *elsewhere(name, missing))

    def edit(self, name: str, test: ast.expr, value: ast.expr) -> tuple[ast.expr, Hint]:
        """Rows of a column that satisfy a test get one value: nulls filled, values replaced, or cut off at a bound; and
        the column that is tested.
        """
        match test:
            case ast.Call(func=ast.Attribute(value=subject, attr="isna" | "isnull" | "is_null")):
                return subject, Hint("fill", "", name, self._constants.filling(value))
        with suppress(UnclearError):
            subject, members = self._members(test)
            return subject, dictionary(name, pairs_of(members, self._plain(value)), "keep")
        subject, op, bound = self.comparison(one_spelling(test))
        if bound != self._plain(value):
            raise UnclearError
        return subject, Hint("clip", "", name, (None, bound) if op in (">", ">=") else (bound, None))

    def _edited(self, name: str, test: ast.expr, value: ast.expr, rest: ast.expr) -> Steps:
        """One value where a test of a column holds, elsewhere what is in that column."""
        subject, hint = self.edit(name, test, value)
        if self._writer.column_named(subject) != self._writer.column_named(rest):
            raise UnclearError
        return (*self.into(name, rest), hint)

    def _looked_up(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """What another frame has for each value, or the groups of this one."""
        with suppress(UnclearError):
            return self._made(name, of_own_groups(value, self._writer))
        subject, merge = of_lookup(value, self._writer)
        steps, at = self._made(name, subject)
        into = f"{name}, part 2" if at == name else name
        return (*steps, Hint("lookup", "", into, merge._replace(left=(at,)))), into

    def _rewritten(self, name: str, value: ast.expr) -> tuple[Steps, str]:
        """What changes the values of a column that stand there already."""
        match value:
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=arguments):
                with suppress(UnclearError):
                    changes = (
                        (self._clip(name, value),)
                        if method == "clip"
                        else self._same_column(name, method, arguments)
                    )
                    before = self.into(name, subject)
                    if before[-1:] == (_reworded(name),) and changes[0].kind == "replace":
                        return before, name  # the data say what both do together
                    return (*before, *changes), name
        before = self.into(name, _of_each_value(value))
        hint = _reworded(name)
        return before if before[-1:] == (hint,) else (*before, hint), name

    def _same_column(self, name: str, method: str, arguments: Sequence[ast.expr]) -> Steps:
        if method in ("fillna", "fill_null") and len(arguments) == 1:
            return (Hint("fill", "", name, self._constants.filling(arguments[0])),)
        given = [self._plain(each) for each in arguments]
        match method, given:
            case (("map" | "replace_strict"), [dict() as pairs, *_]):
                return dictionaries(name, pairs.items(), "null")
            case "replace", _:
                return dictionaries(name, pairs_of(*given), "keep")
            case str(called), [list() as listed] if called == IN_LIST:
                places = [(each, at) for at, each in enumerate(listed)]
                return *dictionaries(name, places, "null"), Hint("fill", "", name, (-1,))
        raise UnclearError

    def _clip(self, name: str, call: ast.Call) -> Hint:
        """Values cut off at bounds, which may be calculated of a column: `clip(upper=d.x.quantile(0.95))`."""
        words = {word.arg: word.value for word in call.keywords}
        ends: list[Any] = []
        for at, keys in enumerate((("lower", "lower_bound"), ("upper", "upper_bound"))):
            given = next((words[key] for key in keys if key in words), None) or next(
                iter(call.args[at : at + 1]), None
            )
            ends.append(None if given is None else self._bound(given))
        if ends == [None, None]:
            raise UnclearError
        return Hint("clip", "", name, tuple(ends))

    def _bound(self, node: ast.expr) -> Any:
        """A constant, or a number that the code calculates of a column, without the errors of floating point."""
        try:
            found = self._plain(node)
        except UnclearError:
            found = float(self._number(node))
        return without_noise(found) if isinstance(found, float) and isfinite(found) else found

    def _edges(
        self, subject: ast.expr, method: str, bins: object, *, right: bool = True
    ) -> list[float | None]:
        """Those that pandas finds for a number of bins, or for shares of rows; no value lies beyond the outer ones."""
        import pandas as pd

        cut = partial(getattr(pd, method), retbins=True, labels=False)
        ranked: Callable[[Any], Any] = methodcaller("copy")
        match subject:
            case ast.Call(func=ast.Attribute(value=column, attr="rank"), args=given):
                words = self._constants.words(subject)
                ranked, subject = methodcaller("rank", *map(self._plain, given), **words), column
        below = le if right else lt

        def edges(column: Any) -> list[float | None]:
            values = ranked(column)
            _, (_, *found, _) = cut(values, bins)
            # Without the errors of floating point, where that leaves each value in its bin.
            exact = map(without_noise, found)
            return [
                one if (below(values, one) == below(values, each)).all() else each
                for one, each in zip(exact, found, strict=True)
            ]

        return [None, *self._writer.total(subject, "pipe", edges), None]


def _reworded(name: str) -> Hint:
    return Hint("reword", "", name)


def _product(left: ast.expr, right: ast.expr) -> ast.expr:
    return ast.BinOp(left, ast.Mult(), right)


def _is_rounded(steps: Steps) -> bool:
    """Whether steps make columns that mostly have no last digit. What is made of these is rounded once more where they
    have more digits than the result: half a unit, which may go either way, is seen only then.
    """
    return any(
        step.kind in ("quotient", "root", "round", "predicted")
        or (step.kind == "beside" and step.values[1][0] in ("mean", "var"))
        for step in steps
    )


def _bins(edges: object, words: dict[str, Any]) -> tuple[Any, ...]:
    """Edges, labels, and whether bins hold their upper edge."""
    labels, right = words.get("labels"), bool(words.get("right", True))
    if not isinstance(edges, (list, tuple)) or len(edges) < 2:
        raise UnclearError
    if labels is None:
        ends = np.array(edges).tolist()  # as pandas has them: all whole numbers, or none
        texts = (f"{low}, {high}" for low, high in pairwise(ends))
        labels = [f"({each}]" if right else f"[{each})" for each in texts]
    elif labels is False:
        labels = range(len(edges) - 1)
    elif not isinstance(labels, (list, tuple)):
        raise UnclearError
    return tuple(edges), tuple(labels), right


def _of_each_value(value: ast.expr) -> ast.expr:
    """The column of which a function takes each value."""
    match value:
        case (
            ast.BinOp(left=ast.Constant(value=str()), op=ast.Add(), right=subject)
            | ast.BinOp(left=subject, op=ast.Add(), right=ast.Constant(value=str()))
        ):
            return subject
        case (
            ast.Call(func=ast.Attribute(value=ast.Attribute(value=subject, attr="str" | "list")))
            | ast.Subscript(value=ast.Attribute(value=subject, attr="str"))
            | ast.Call(func=ast.Attribute(value=subject, attr="map" | "apply" | "map_elements"))
        ):
            return subject
    raise UnclearError


def _is_whole(kinds: Sequence[ast.expr]) -> bool:
    """Whether a cast is to whole numbers."""
    return any("int" in ast.unparse(kind).lower() for kind in kinds)
