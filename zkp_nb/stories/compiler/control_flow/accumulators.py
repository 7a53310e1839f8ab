"""Scalars that a loop over the data carries: a window gives their value in each iteration, an aggregate the last."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

from zkp_nb.formats.plan.expressions import Call, Expr, Opaque, Unsupported, call, columns_of
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reductions import Over
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.stories.compiler.control_flow.cases import case_of, guard_where, inline, on_path
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, column_of, negate, simplify
from zkp_nb.stories.compiler.control_flow.merging import choice_of, is_scalar, merge
from zkp_nb.stories.compiler.control_flow.updates import PREVIOUS, ZERO, Fold, NoSuchForm, Update
from zkp_nb.stories.compiler.objects.records import cell, new_parameter
from zkp_nb.stories.compiler.objects.values import Loop, Value, options_of
from zkp_nb.stories.compiler.session import current


def placeholder(loop: Loop, like: Col, reason: str) -> Col:
    """A parameter for what earlier iterations have left. It is opaque until it gets its values."""
    parameter = new_parameter(PREVIOUS)
    loop.values[parameter.name] = Opaque(reason=reason)
    return replace(like, expr=parameter, values=lambda: None, exact=False)


def earlier_rows(rows: Rows, partition: Sequence[Expr] = ()) -> Over:
    """For each row, those before it in its partition."""
    order = rows.order or ascending(rows.key or [ZERO])

    def measure(function: str, arg: Expr | None, **_: object) -> Expr:
        return rows.window(function, arg, partition, order=order, frame=(None, -1))

    return Over(measure, order, c.constant(None))


@dataclass(frozen=True)
class ScalarType:
    """What some scalars have in common.

    Attributes:
        blank: None or `ABSENT`, whichever stands for no value.
    """

    like: Col = field(compare=False)
    traits: tuple[object, ...]
    blank: Value
    may_be_blank: bool

    @staticmethod
    def of(values: Sequence[Value], blank: Value = None) -> ScalarType | None:
        """None unless one column can hold them."""
        options = [option for value in values for _, option in options_of(value)]
        scalars = [option for option in options if option is not blank]
        if not scalars or not all(is_scalar(option) and option is not None for option in scalars):
            return None
        cols = [*map(cell, scalars)]
        kinds = {col.kind for col in cols} - {"null"}
        if len(kinds) != 1 and kinds != {"int", "float"}:
            return None
        like = replace(c.harmonised(cols)[1], categories=None, is_python=c.common_python_type(cols))
        traits = like.kind, like.nullable, like.masked, like.is_python, frozenset(like.whole_if)
        return ScalarType(like, traits, blank, len(scalars) < len(options))


class Accumulator:
    """One scalar. Whether it is blank is carried as a second one.

    Attributes:
        previous: the value that the body starts with.
        is_started: after `solve`, the iterations that give a value to a blank.
    """

    def __init__(self, loop: Loop, scalar_type: ScalarType, initial: Value, reason: str) -> None:
        self._loop, self._blank, self._initial = loop, scalar_type.blank, initial
        self._value = placeholder(loop, scalar_type.like, reason)
        self._flag = placeholder(loop, c.constant(False), reason)
        self._was_blank = scalar_type.may_be_blank and current().guard_of(self._flag)
        self.previous = merge(self._was_blank, self._blank, Scalar(self._value))
        self.is_solved = False

    def _split(self, value: Value) -> tuple[Guard, Col]:
        """Where it is blank, and what it is elsewhere."""
        is_blank = any_of(guard for guard, option in options_of(value) if option is self._blank)
        others = [option for option in options_of(value) if option[1] is not self._blank]
        return is_blank, cell(choice_of(others) if both(negate(is_blank), current().control.path) else None)

    def solve(self, updated: Value, partition: Sequence[Expr] = ()) -> bool:
        """Gives `previous` its values, from what the body made of it. Says whether this call did so."""
        if self.is_solved or not ScalarType.of([self.previous, updated], self._blank):
            return False
        loop, earlier = self._loop, earlier_rows(self._loop.rows, partition)
        (starts_blank, initial), (is_blank, value) = self._split(self._initial), self._split(updated)
        self.is_started = negate(simplify(is_blank, self._was_blank))
        with suppress(NoSuchForm, Unsupported):
            if self._was_blank:
                self._fold_flag = Update(loop, self._flag, column_of(is_blank).expr).fold()
                self._define(self._flag, self._fold_flag(earlier, column_of(starts_blank)))
            self._update = Update(loop, self._value, value.expr)
            try:
                self._fold = self._update.fold()
            except NoSuchForm:
                if not self._was_blank or both(is_blank, negate(self._was_blank)):
                    raise
                self._fold = self._fold_from_first(value.expr)
            self._define(self._value, self._fold(earlier, initial))
            self.is_solved = True
        return self.is_solved

    def _define(self, parameter: Col, values: Col) -> None:
        (name,) = columns_of(parameter.expr)
        self._loop.values[name] = values.expr

    def _fold_from_first(self, updated: Expr) -> Fold:
        """For a value that one iteration starts, and that later ones update in another way."""
        loop, previous, is_started = self._loop, self._value.expr, self.is_started
        names = columns_of(previous, self._flag.expr)
        first = on_path(updated, both(self._was_blank, is_started), names)
        later = on_path(updated, negate(self._was_blank), names)
        if (
            self._initial is self._blank
            and (is_started is True or on_path(later, negate(is_started), names) == previous)
            and _at_zero(first, previous) == _at_zero(on_path(later, is_started, names), previous)
        ):  # A count needs no window to find its first row.
            from_zero = Update(loop, self._value, later).fold()
            return lambda over, _: from_zero(over, c.constant(0))
        start = Update(loop, self._value, case_of(self._was_blank, first, previous)).fold()
        rest = Update(loop, self._value, case_of(self._was_blank, previous, later)).fold()
        return lambda over, initial: rest(over, c.once(start(over, initial)))

    def columns_after(self, over: Over) -> tuple[Col, Col]:
        """Whether it is blank after some iterations, and else its value."""
        starts_blank, initial = self._split(self._initial)
        is_blank = self._fold_flag(over, column_of(starts_blank)) if self._was_blank else c.constant(False)
        return is_blank, replace(self._value, expr=self._fold(over, initial).expr)

    def value_after(self, rows: Rows) -> Value:
        """Its value after some iterations."""
        over = Over(rows.scalar, rows.order, c.constant(None))
        is_blank, col = self.columns_after(over)
        if (self._split(self._initial)[1].kind, col.kind, self._was_blank) == ("int", "float", False):
            # Until it is written, it prints as an integer.
            return merge(current().guard_of(self._update.is_written(over)), Scalar(col), self._initial)
        return merge(guard_where(is_blank.expr), self._blank, Scalar(col))


def _at_zero(expr: Expr, previous: Expr) -> Expr:
    """An update of the value 0, in a form that can be compared."""
    if not isinstance(part := inline(expr), Call):
        return ZERO if part == previous else part
    args = [_at_zero(arg, previous) for arg in part.args]
    return args[1] if (part.function, args[0]) == ("+", ZERO) else call(part.function, *args)
