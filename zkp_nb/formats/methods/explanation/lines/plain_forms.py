"""Rewrites terms in a plain form, in which each statistic names its table, its tests and its keys directly.

    staff[staff.age > 40].groupby(["desk", "sex"]).size().unstack()

compiles to a grouping of a grouping. Its plain form is one count of `staff`, whose `where` is `age > 40` and whose
`partition` is `desk` and `sex`. A plain value reads only the columns of sources.

The plain form does not say how a group without rows is shown. It may be absent, blank, or have the count 0.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import Presence, join_keys, required_values, shortening_of
from zkp_nb.formats.methods.explanation.lines.calls import counted_test, plain_call
from zkp_nb.formats.methods.explanation.lines.idioms import is_present, named_formula, number
from zkp_nb.formats.methods.explanation.lines.padding import padded_stacks, skips_padding
from zkp_nb.formats.methods.explanation.lines.scopes import (
    Listing,
    Ranking,
    Scope,
    are_distinct,
    conjuncts,
    depends_only_on,
    operands_in,
    statistics_in,
    with_operands,
)
from zkp_nb.formats.methods.explanation.paths import data_part, is_detailed
from zkp_nb.formats.methods.explanation.rewrites import all_of, as_test

_ADDITIVE: Final = ("count", "sum", "total")


class PlainForms:
    """The plain forms of one output's terms. Its methods raise `NoWording` for a term that has none.

    Args:
        terms: all that the output mentions.
        complete: knows the columns that are committed without nulls.

    Attributes:
        aliases: values that stand for others, as the edges of a bin do for that bin.
        pivots: the value whose categories each rule lists.
    """

    def __init__(self, terms: Iterable[t.Term], complete: Presence) -> None:
        outer_joins = (term for term in terms if isinstance(term, t.Joined) and term.how != "inner")
        self._optional_sides = {join.parent for join in outer_joins if is_detailed(join.parent.sides[1])}
        reached = t.reachable(pairs.sides[1] for pairs in self._optional_sides)
        optional = {source.name for source in reached if isinstance(source, t.Source)}
        self._presence = Presence(
            lambda source, column: source not in optional and complete.is_complete(source, column)
        )
        self._values: dict[t.Value, t.Value] = {}
        self._scopes: dict[t.Rows, Scope] = {}
        self.aliases: dict[t.Value, t.Value] = {}
        self.pivots: dict[str, t.Value] = {}

    def is_never_missing(self, value: t.Value) -> bool:
        """Whether a plain value of a row is present in every row."""
        return not statistics_in(value) and self._presence[value]

    def value(self, value: t.Value) -> t.Value:
        """The plain form of a value."""
        if value not in self._values:
            self._values[value] = self._plain(self.aliases.get(value) or named_formula(value) or value)
        return self._values[value]

    def scope(self, rows: t.Rows) -> Scope:
        """The plain form of some rows or groups."""
        if rows not in self._scopes:
            t.charge(1)
            self._scopes[rows] = self._row_scope(rows) if is_detailed(rows) else self._group_scope(rows)
        return self._scopes[rows]

    def tests(self, test: t.Value) -> list[t.Value]:
        """The plain tests that must all hold, without those that hold anyway."""
        tests = conjuncts(as_test(self.value(test)))
        return [test for test in tests if not self._holds_anyway(test)]

    def _holds_anyway(self, test: t.Value) -> bool:
        required = required_values(test)
        return required is not None and all(map(self.is_never_missing, required))

    def _plain(self, value: t.Value) -> t.Value:
        match value:
            case t.Constant() | t.Field() | t.Category():
                return value
            case t.Key():
                return self.value(value.value)
            case t.Side():
                return self._side(value)
            case t.Stacked(t.Stack() as stack) if (part := data_part(stack)) is not None:
                return self.value(value.values[part])
            case t.Stacked() if all(isinstance(part, t.Field) for part in value.values):
                return value
            case t.Statistic():
                return self._statistic(value)
            case t.Apply("+", (t.Apply("for_each", (t.Category(rule), term)),)):
                return self._sum_over_categories(self.value(term), rule)
            case t.Apply(function, args) if function != "for_each":
                return plain_call(function, tuple(map(self.value, args)), self.is_never_missing)
        raise t.NoWording

    def _side(self, side: t.Side) -> t.Value:
        """A formula that is computed before an outer join differs from the same one after it, unless it keeps nulls."""
        plain = self.value(side.value)
        if side.side and side.owner in self._optional_sides and not _keeps_null(plain):
            raise t.NoWording
        return plain

    def _row_scope(self, rows: t.Rows) -> Scope:
        match rows:
            case t.Source():
                return Scope(rows)
            case t.Filtered():
                return self.scope(rows.parent).with_tests(self.tests(rows.test))
            case t.Limited(parent, order, int(limit), 0):
                place = t.Statistic("row_number", parent, None, t.TRUE, order=order)
                return self.scope(parent).with_tests([t.Apply("<=", (self.value(place), number(limit)))])
            case t.Stack() if (part := data_part(rows)) is not None:
                return self.scope(rows.parts[part])
            case t.Stack(parts) if all(isinstance(part, t.Source) for part in parts) and are_distinct(parts):
                return Scope(rows)
            case t.Joined(how="inner" | "left"):
                return self._joined_rows(rows)
        raise t.NoWording

    def _joined_rows(self, join: t.Joined) -> Scope:
        """A join on equal keys, with a source that the left side does not read."""
        if not all(map(is_detailed, join.parent.sides)) or any(map(padded_stacks, join.parent.sides)):
            raise t.NoWording
        left, right = map(self.scope, join.parent.sides)
        if not (left.table and isinstance(right.table, t.Source)) or right.table in t.reachable([left.table]):
            raise t.NoWording
        tests = (*left.tests, *right.tests)
        if not join_keys(join.parent, join.test) or (join.how == "left" and right.tests):
            raise t.NoWording
        keys = all_of(map(self._join_key, conjuncts(join.test)))
        table = t.Joined(t.Pairs((left.table, right.table)), join.how, keys)
        return Scope(table, tests)

    def _join_key(self, test: t.Value) -> t.Value:
        """An equality of a join. Whether missing values match does not matter if one side has none."""
        assert isinstance(test, t.Apply)
        sides = sorted((side for side in test.args if isinstance(side, t.Side)), key=lambda side: side.side)
        keys = tuple(self.value(side.value) for side in sides)
        return t.Apply("=" if self.is_never_missing(keys[0]) else test.function, keys)

    def _group_scope(self, rows: t.Rows) -> Scope:
        match rows:
            case t.SingleRow():
                return Scope(None)
            case t.Groups():
                members = self.scope(rows.members)
                keys = tuple(dict.fromkeys(self.value(key) for key in rows.keys if key.table))
                if not is_detailed(rows.members):
                    _require_whole(members)
                    if not all(depends_only_on(key, members.keys) for key in keys):
                        raise t.NoWording
                required = all_of(map(is_present, rows.required))
                return members.with_tests(self.tests(required))._replace(keys=keys)
            case t.Filtered():
                return self._filtered_groups(rows)
            case t.Limited(parent, (first, *ties), int(limit), 0) if all(map(_is_default_order, ties)):
                scope = self.scope(parent)
                ranking = Ranking(first._replace(value=self.value(first.value)), limit)
                return scope._replace(choices=(*scope.choices, ranking))
            case t.Joined(how="left") if _is_list(rows.parent.sides[0]):
                return self._listed_groups(rows)
            case t.Joined(how="inner" | "left" | "full"):
                return self._joined_groups(rows)
        raise t.NoWording

    def _filtered_groups(self, rows: t.Filtered) -> Scope:
        scope = self.scope(rows.parent)
        if shortening_of(rows):
            return scope._replace(shortenings=(*scope.shortenings, rows))
        if scope.shortenings:
            raise t.NoWording
        for test in self.tests(rows.test):
            if scope.keys and depends_only_on(test, scope.keys) and not scope.choices:
                scope = scope.with_tests([test])
            else:
                scope = scope._replace(choices=(*scope.choices, test))
        return scope

    def _listed_groups(self, join: t.Joined) -> Scope:
        """The groups whose keys a script lists, as with `reindex`."""
        names, groups = join.parent.sides
        scope = self.scope(groups)
        _require_whole(scope)
        match join_keys(join.parent, join.test):
            case [(t.Stacked(values=values) as name, key)] if scope.keys == (self.value(key),):
                if all(isinstance(value, t.Constant) for value in values):
                    self.aliases[name] = key
                    shortenings = (names,) if isinstance(names, t.Filtered) else ()
                    return scope._replace(choices=(Listing(scope.keys[0], values),), shortenings=shortenings)
        raise t.NoWording

    def _joined_groups(self, join: t.Joined) -> Scope:
        """Groupings of one table that are aligned by their keys."""
        left, right = map(self.scope, join.parent.sides)
        keys = [(self.value(own), self.value(other)) for own, other in map(_sides_of, conjuncts(join.test))]
        is_aligned = all(own is other for own, other in keys) and {key for key, _ in keys} == set(right.keys)
        if not (keys and is_aligned and left.table is right.table and set(right.keys) <= set(left.keys)):
            raise t.NoWording
        if right.choices or right.shortenings or right.joined:
            raise t.NoWording
        # A test of the right side's keys would blank some figures, whose own scopes do not have it.
        stated = {*left.tests, *map(is_present, right.keys)}
        if any(depends_only_on(test, right.keys) for test in right.tests if test not in stated):
            raise t.NoWording
        if join.how == "left":
            return left
        if left.choices or left.shortenings or set(left.keys) != set(right.keys):
            raise t.NoWording
        joined = (left.joined or {frozenset(left.tests)}) | {frozenset(right.tests)}
        shared = tuple(test for test in left.tests if test in right.tests)
        return left._replace(tests=shared, joined=frozenset(joined))

    def _statistic(self, measure: t.Statistic) -> t.Value:
        groups = measure.rows if measure.per_group and isinstance(measure.rows, t.Groups) else None
        members = groups.members if groups else measure.rows
        if measure.frame != (None, None) or measure.function in ("lag", "rank", "dense_rank", "last"):
            raise t.NoWording
        scope = self.scope(groups or members)
        keys = scope.keys if groups else tuple(map(self.value, measure.partition))
        tests = self.tests(measure.where)
        if not is_detailed(members):
            return self._of_groups(measure, members, scope._replace(keys=keys), tests)
        if measure.function == "first" or not skips_padding(measure, members):
            raise t.NoWording
        order = self._row_order(measure.order, scope.table) if measure.function == "row_number" else ()
        plain = replace(measure, arg=measure.arg and self.value(measure.arg), order=order)
        if counted := counted_test(plain):
            plain = replace(plain, function="count", arg=None)
            tests += conjuncts(as_test(counted))
        return self._within(plain, scope.with_tests(tests)._replace(keys=keys))

    def _within(self, measure: t.Statistic, scope: Scope) -> t.Statistic:
        """A statistic of a scope. The test for a pivot's current category makes that value a key."""
        keys = list(scope.keys)
        tests = []
        for test in scope.tests:
            match test:
                case t.Apply("=", (key, t.Category(rule))) if self.pivots.get(rule) is key:
                    keys.append(key)
                    tests += self.presence_tests(key)
                case _:
                    tests.append(test)
        if scope.table is None:
            raise t.NoWording
        partition = tuple(dict.fromkeys(keys))
        return replace(measure, rows=scope.table, where=all_of(tests), per_group=False, partition=partition)

    def presence_tests(self, value: t.Value) -> list[t.Value]:
        """The test that a plain value is present, unless it always is."""
        return [] if self.is_never_missing(value) else [is_present(value)]

    def _row_order(self, order: Sequence[t.OrderKey], table: t.Rows | None) -> tuple[t.OrderKey, ...]:
        """An order that ends with that of the files, which becomes a constant key with its direction."""
        positions = _file_order(table)
        keys, last_keys = order[: -len(positions)], order[-len(positions) :]
        if [_without_sides(key.value) for key in last_keys] != positions:
            raise t.NoWording
        if len({key.descending for key in last_keys}) > 1:
            raise t.NoWording
        plain = [key._replace(value=self.value(key.value)) for key in keys]
        return (*plain, t.OrderKey(t.ONE, last_keys[0].descending))

    def _of_groups(
        self, measure: t.Statistic, groups: t.Rows, outer: Scope, tests: Sequence[t.Value]
    ) -> t.Value:
        """A statistic of the figures of some groups."""
        inner = self.scope(groups)
        _require_whole(inner)
        arg = measure.arg and self.value(measure.arg)
        if inner.table is None or not isinstance(groups.table, t.Groups) or measure.function == "row_number":
            raise t.NoWording
        pins = {key: test for test in tests if (key := _pinned_key(test)) in inner.keys}
        picks_one = len(pins) == len(tests) and set(inner.keys) <= {*pins, *outer.keys}
        if arg and pins and picks_one and measure.function in ("min", "max", "first"):
            return with_operands(arg, lambda part: self._pinned(part, pins, inner))
        tests_keys = all(test in pins.values() or depends_only_on(test, inner.keys) for test in tests)
        is_sum = measure.function in ("sum", "total") and not measure.distinct
        if (
            is_sum
            and tests_keys
            and _adds_up(arg, inner.keys)
            and all(depends_only_on(key, inner.keys) for key in outer.keys)
        ):
            assert isinstance(arg, t.Statistic)
            return self._within(arg, outer.with_tests([*conjuncts(arg.where), *tests]))
        # Here it would matter how a group without rows is shown.
        if not is_detailed(groups.table.members) or padded_stacks(groups.table.members):
            raise t.NoWording
        if not all(depends_only_on(key, inner.keys) for key in outer.keys):
            raise t.NoWording
        # "The groups by" a key have none for a missing value.
        if any(test not in inner.tests for key in inner.keys for test in self.presence_tests(key)):
            raise t.NoWording
        rows = t.Groups(t.Filtered(inner.table, all_of(outer.tests)), inner.keys, ())
        order: tuple[t.OrderKey, ...] = ()
        if measure.function == "first":  # As in `idxmax`.
            if not measure.order or not all(map(_is_default_order, measure.order[1:])):
                raise t.NoWording
            order = (measure.order[0]._replace(value=self.value(measure.order[0].value)),)
        return replace(
            measure,
            rows=rows,
            arg=arg,
            where=all_of(tests),
            per_group=False,
            partition=outer.keys,
            order=order,
        )

    def _pinned(self, value: t.Value, pins: dict[t.Value, t.Value], groups: Scope) -> t.Value | None:
        """A statistic for each value of some keys, as that of the one value which a test picks."""
        if isinstance(value, t.Apply | t.Constant) and value not in pins:
            return None
        if not isinstance(value, t.Statistic) or isinstance(value.rows, t.Groups):
            raise t.NoWording
        keys = tuple(key for key in value.partition if key not in pins)
        tests = [pins[key] for key in value.partition if key in pins]
        implied = [test for test in groups.tests if depends_only_on(test, value.partition)]
        return self._within(
            value, Scope(value.rows, conjuncts(value.where), keys).with_tests([*implied, *tests])
        )

    def _sum_over_categories(self, term: t.Value, rule: str) -> t.Value:
        key = self.pivots.get(rule)
        if not (isinstance(term, t.Statistic) and key in term.partition and _adds_up(term, term.partition)):
            raise t.NoWording
        return replace(term, partition=tuple(other for other in term.partition if other is not key))


def _sides_of(test: t.Value) -> tuple[t.Value, t.Value]:
    """The left and the right value of a join's equality. The left one may be a formula."""
    match test:
        case t.Apply("=" | "not_distinct", (left, t.Side(side=1) as right)):
            if all(isinstance(part, t.Side) and part.side == 0 for part in operands_in(left)):
                return left, right
    raise t.NoWording


def _require_whole(scope: Scope) -> None:
    if scope.choices or scope.shortenings or scope.joined:
        raise t.NoWording


def _adds_up(value: t.Value | None, keys: Collection[t.Value]) -> bool:
    """Whether it is a count or a sum of the rows in each group with these keys."""
    return (
        isinstance(value, t.Statistic)
        and value.function in _ADDITIVE
        and not (value.distinct or isinstance(value.rows, t.Groups))
        and set(value.partition) == set(keys)
    )


def _pinned_key(test: t.Value) -> t.Value | None:
    match test:
        case t.Apply("=", (key, t.Constant() | t.Category())):
            return key
    return None


def _keeps_null(value: t.Value) -> bool:
    """Whether it is a column, or one that is only read as a number or a time."""
    while (
        isinstance(value, t.Apply) and value.function in ("strptime", "read_time", "to_number") and value.args
    ):
        value = value.args[0]
    return isinstance(value, t.Field)


def _file_order(table: t.Rows | None) -> list[t.Value]:
    """The keys that put the rows of a plain table in the order of its files. A join goes by its left side first."""
    match table:
        case t.Source():
            return [t.Position(table)]
        case t.Stack(parts):
            numbers = tuple(map(number, range(len(parts))))
            return [t.Stacked(table, numbers), t.Stacked(table, tuple(map(_place_in, parts)))]
        case t.Joined():
            return [key for side in table.parent.sides for key in _file_order(side)]
    raise t.NoWording


def _place_in(source: t.Rows) -> t.Value:
    numbering = t.Statistic("row_number", source, None, t.TRUE, order=(t.OrderKey(t.Position(source)),))
    return t.Apply("-", (numbering, t.ONE))


def _without_sides(value: t.Value) -> t.Value:
    while isinstance(value, t.Side):
        value = value.value
    return value


def _is_position(value: t.Value) -> bool:
    value = _without_sides(value)
    return isinstance(value, t.Position) and isinstance(value.owner, t.Source)


def _is_default_order(key: t.OrderKey) -> bool:
    """Whether it sorts groups by a key, or by their first row in the file."""
    match key.value:
        case t.Key():
            return True
        case t.Statistic("min", arg=t.Apply("-", (t.Statistic("row_number") as place, t.ONE)), where=t.TRUE):
            return not place.partition and all(_is_position(own.value) for own in place.order)
    return False


def _is_list(rows: t.Rows) -> bool:
    """Whether a script has listed the rows one by one. They may be shortened for display."""
    whole = rows.parent if isinstance(rows, t.Filtered) and shortening_of(rows) else rows
    return isinstance(whole, t.Stack) and all(part is t.SINGLE_ROW for part in whole.parts)
