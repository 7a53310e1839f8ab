"""A pandera schema as statements: `conforms` for types, nulls, bounds and allowed values, `unique` for keys, and
`share` for the other comparisons with constants.

pandera is never imported here: whoever has a schema has loaded it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import reduce
from operator import and_
from typing import Any, Final, NamedTuple, Protocol, runtime_checkable

from zkp_nb.circuits.expressions.formula import Predicate, col
from zkp_nb.circuits.facts.distribution import Share
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.proving.statements.facts.distribution import state_share
from zkp_nb.proving.statements.facts.keys import state_unique
from zkp_nb.proving.statements.facts.schema import Failures, state_conforms

_KINDS: Final = {
    "Bool": ("bool",),
    "Int": ("int",),
    # Floats are committed in the narrowest exact type that holds them.
    "Float": ("int", "decimal", "float64"),
    "Decimal": ("int", "decimal"),
    "String": ("text",),
    "Timestamp": ("timestamp",),
    "Date": ("date",),
    "Timedelta": ("duration",),
    "Binary": ("bytes",),
}
"""The committed types that fit each class of `pandera.dtypes`. Other types, such as `object`, allow any."""

_INCLUSIVE: Final = {
    "in_range": (True, True),
    "greater_than_or_equal_to": (True, True),
    "less_than_or_equal_to": (True, True),
    "greater_than": (False, True),
    "less_than": (True, False),
}
"""pandera's range checks, and whether each includes its lower and its upper bound by default."""

_MEMBERSHIP: Final = {
    "isin": "allowed_values",
    "notin": "forbidden_values",
    "equal_to": "value",
    "not_equal_to": "value",
}


@runtime_checkable
class PanderaSchema(Protocol):
    """A `DataFrameSchema` or a `DataFrameModel`, for pandas or polars."""

    def validate(self, *args: Any, **kwargs: Any) -> Any: ...

    def to_yaml(self, *args: Any, **kwargs: Any) -> Any: ...


def state_schema(subject: BoundTable, given: PanderaSchema, *, partial: bool) -> Statement:
    """States that a table satisfies a schema.

    Raises:
        StatementFalse: it does not.
        StatementError: the schema has checks that cannot be proven, and `partial` is not set.
    """
    failures, others = Failures(), list[Statement]()
    rules, requirements = requirements_of(subject.source, given, failures, partial=partial)
    for names, predicate in requirements:
        with failures.collected():
            if predicate is None:
                others.append(state_unique(subject, names))
            else:
                others.append(share := state_share(subject, predicate))
                check_everywhere(share, subject.source.column(names[0]))
    return conjunction([state_conforms(subject, rules, failures), *others])


class Requirement(NamedTuple):
    """Every row satisfies a predicate of one column; without a predicate, the columns are a key."""

    columns: Sequence[str]
    predicate: Predicate | None = None


def requirements_of(
    source: Source, given: PanderaSchema, failures: Failures, *, partial: bool
) -> tuple[Mapping[str, object] | None, list[Requirement]]:
    """The rules for `conforms`, and what else a schema requires. No row is read.

    Args:
        failures: gets the checks that fail by the table's record alone.
    """
    whole: Any = given.to_schema() if hasattr(given, "to_schema") else given
    if not isinstance(getattr(whole, "columns", None), Mapping):
        raise StatementError(
            "The schema is not one of a table.", todo="Pass a DataFrameSchema or a DataFrameModel."
        )
    columns = [*_matched(source, whole, failures)]
    with failures.collected():
        _check_names(source, whole, [*dict.fromkeys(each.name for each, _ in columns)])
    unprovable = [f"{_name(each)} of the whole table" for each in whole.checks]
    unprovable += ["the index"] if whole.index is not None else []
    unprovable += [
        f"{_name(it)} of {each.name!r}" for each, rule in columns for it in rule.checks if not _provable(it)
    ]
    if unprovable and not partial:
        raise StatementError(
            f"These checks of the schema cannot be proven: {listed(unprovable)}.",
            todo="Pass partial=True to prove the rest; the receipt says exactly what that is.",
        )

    rules: dict[str, dict[str, Any]] = {}
    others: list[Requirement] = []
    for column, rule in columns:
        checks, fields = [*filter(_provable, rule.checks)], rules.setdefault(column.name, {})
        if not rule.nullable or any(not check.ignore_na for check in checks):
            fields["nullable"] = False
        with failures.collected():  # values of the wrong type cannot be compared
            _check_type(source, column, whole.dtype or rule.dtype)
            if terms := [term for check in checks for term in _apply(check, column, fields)]:
                predicate = reduce(and_, terms)
                predicate = predicate | col(column.name).is_null() if column.nullable else predicate
                others.append(Requirement([column.name], predicate))
        if rule.unique:
            others.append(Requirement([column.name]))
    if unique := whole.unique:
        names = [unique] if isinstance(unique, str) else unique
        several = all(isinstance(each, str) for each in names)
        others += map(Requirement, [names] if several else names)
    return rules or None, others


def _matched(source: Source, whole: Any, failures: Failures) -> Iterator[tuple[SourceColumn, Any]]:
    """Each column that the schema describes, with its description. Without columns, `dtype` describes them all."""
    for name, rule in whole.columns.items():
        found = [it for it in source.names if re.match(name, it)] if rule.regex else [str(name)]
        found = [column for column in found if column in source.names]
        with failures.collected():
            if rule.required and not found:
                raise StatementFalse(
                    f"No column of `{source.record.name}` matches {name!r}, which the schema requires."
                )
        yield from ((source.column(column), rule) for column in found)
    if not whole.columns:
        for column in source.columns:
            with failures.collected():
                _check_type(source, column, whole.dtype)


def _check_names(source: Source, whole: Any, described: list[str]) -> None:
    """Names and their order are in the table's public record, so they need no proof."""
    names = source.names
    if whole.strict is True and (extra := [repr(each) for each in names if each not in described]):
        raise StatementFalse(f"The schema is strict, and `{source.record.name}` also has {listed(extra)}.")
    if whole.ordered and [each for each in names if each in described] != described:
        raise StatementFalse(f"The columns of `{source.record.name}` are not in the order of the schema.")


def _check_type(source: Source, column: SourceColumn, dtype: object) -> None:
    bases = [each.__name__ for each in type(dtype).__mro__ if each.__module__ == "pandera.dtypes"]
    kinds = next((_KINDS[each] for each in bases if each in _KINDS), None)
    if kinds is not None and column.type.kind not in kinds:
        raise StatementFalse(
            f"Column {column.name!r} of `{source.record.name}` is {column.type.describe()}, "
            f"and the schema says {dtype}.",
            todo="If the schema coerces types, prove the frame that schema.validate(df) returns.",
        )


def _name(check: Any) -> str:
    return str(check.name or "a custom check")


def _provable(check: Any) -> bool:
    """A custom check may borrow the name of a built-in one, but has no statistics."""
    return bool(check.statistics) and check.groupby is None and check.name in (*_INCLUSIVE, *_MEMBERSHIP)


def _apply(check: Any, column: SourceColumn, fields: dict[str, Any]) -> Iterator[Predicate]:
    """Adds a check to the column's rule for `conforms` where that can hold it, and yields what is left."""
    given, value = check.statistics, col(column.name)
    if check.name in _MEMBERSHIP:
        members = given[_MEMBERSHIP[check.name]]
        members = [members] if _MEMBERSHIP[check.name] == "value" else sorted(members, key=repr)
        members = [each for each in members if each is not None]
        if check.name.startswith("not"):
            yield from [~value.isin(members)] if members else []
        elif "allowed" in fields or not members:
            yield value.isin(members)
        else:
            fields["allowed"] = members
        return
    with_low, with_high = _INCLUSIVE[check.name]
    low, high = given.get("min_value"), given.get("max_value")
    if low is not None:
        if not given.get("include_min", with_low):
            yield value > low
        else:
            fields["low"] = max(low, fields.get("low", low))
    if high is not None:
        if not given.get("include_max", with_high):
            yield value < high
        else:
            fields["high"] = min(high, fields.get("high", high))


def check_everywhere(share: Share, column: SourceColumn) -> None:
    """Raises `StatementFalse` unless the predicate of a column holds on every row."""
    if wrong := share.rows - share.count:
        raise StatementFalse(
            f"{count_of(wrong, 'value')} of column {column.name!r} of `{column.source.record.name}` "
            f"{'is' if wrong == 1 else 'are'} not what the schema allows."
        )
