"""Finds the outputs that miss a time: they read a string such as `today` as null, but the script's library does not.

The library gets each string for which `read_time` gives null. An output is refused unless it is shown to stay
the same with the library's times. Even then it is doubtful, since `today` depends on the day.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import timedelta
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.values import EPOCH
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import (
    Call,
    Expr,
    Literal,
    Node,
    all_of,
    call,
    columns_of,
    conjuncts,
    has_call,
    rewrite,
)
from zkp_nb.frontends.symbolic import literal
from zkp_nb.proving.evaluation.plans import ConditionFailed, Tables, evaluate_plans, unwrap
from zkp_nb.stories.methods.evaluation.doubtful import DoubtfulOutput
from zkp_nb.stories.methods.evaluation.library_times import Times, library_times
from zkp_nb.stories.methods.evaluation.rows import distinct_rows

_MAX_TRIED_STRINGS: Final = 16
_NOT_COMPARED: Final = (
    "Its missing times could not be compared with those of the script's library. "
    "Empty the cells that hold no time, or filter them out in the script."
)


class _Parsing(NamedTuple):
    """A call of `read_time`, and the plan of the distinct strings for which it gives null."""

    time: Call
    time_format: str
    dialect: str
    unread: op.Project


def time_errors(plans: Mapping[str, op.Project], tables: Tables) -> dict[str, ConditionFailed]:
    """An error for each of these outputs that misses a time. It is a `DoubtfulOutput` if no figure changes."""
    if not has_call([*plans.values()], "read_time"):
        return {}
    parsings = {name: [*_parsings(plan, tables)] for name, plan in plans.items()}
    unread = {parsing: parsing.unread for own in parsings.values() for parsing in own}
    times: dict[_Parsing, Times] = {}
    for parsing, result in evaluate_plans(unread, tables).items():
        if not isinstance(result, ZkpError):
            texts = [text for (text,) in result.cells if isinstance(text, str)]
            with suppress(Exception):  # Each library has its own errors, which may quote a cell.
                times[parsing] = library_times(texts, parsing.time_format, parsing.dialect)
    errors = {}
    for name, own in parsings.items():
        if missed := {parsing: times[parsing] for parsing in own if times.get(parsing)}:
            errors[name] = _error_for(plans[name], missed, tables)
        elif not times.keys() >= {*own}:
            errors[name] = ConditionFailed(_NOT_COMPARED)
    return errors


def _parsings(plan: op.Project, tables: Tables) -> Iterator[_Parsing]:
    for operator in op.operators_of(plan):
        for part in op.parts_of(operator):
            match part:
                case Call(function="read_time", args=(text, Literal(value=form), Literal(value=dialect))):
                    rows = op.Filter(
                        input=_input_with(text, operator, tables), predicate=call("is_null", part)
                    )
                    texts = op.Project(input=rows, columns=(op.Named(name="text", expr=text),))
                    yield _Parsing(part, form, dialect, without_checks(distinct_rows(texts)))


def _input_with(text: Expr, operator: op.Plan, tables: Tables) -> op.Plan:
    """The rows on which an operator evaluates one of its expressions."""
    if not isinstance(operator, op.Join):
        return op.inputs_of(operator)[0]
    schemas = {name: table.data_names for name, table in tables.items()}
    for side in (operator.left, operator.right):
        if columns_of(text) <= {*op.names_of(side, schemas)}:
            return side
    # Only the keys, since the other conditions may drop the rows that lack a time.
    conditions = [part for part in conjuncts(operator.on) if not has_call([part], "read_time")]
    return op.Join(how="inner", left=operator.left, right=operator.right, on=all_of(conditions))


def _error_for(plan: op.Project, missed: Mapping[_Parsing, Times], tables: Tables) -> ConditionFailed:
    first = next(iter(missed))
    sentence = (
        f"With the format {fence(first.time_format)}, the script reads a time that the method treats as missing. "
        "Look for a word such as `today`, a year below 1 or with a sign, a leap second, a digit or space outside "
        "ASCII, or more than six decimals."
    )
    return DoubtfulOutput(sentence) if _is_shown_right(plan, missed, tables) else ConditionFailed(sentence)


def _is_shown_right(plan: op.Project, missed: Mapping[_Parsing, Times], tables: Tables) -> bool:
    """Whether the result is the same with all the library's times. Trying only some would show nothing."""
    if max(map(len, missed.values())) > _MAX_TRIED_STRINGS:
        return False
    try:
        results = evaluate_plans({"method": plan, "script": _with_times(plan, missed)}, tables)
        return Counter(unwrap(results["method"]).rows) == Counter(unwrap(results["script"]).rows)
    except OverflowError, ZkpError:
        return False


def _with_times(plan: op.Project, missed: Mapping[_Parsing, Times]) -> op.Project:
    """The plan with the library's times. Raises `OverflowError` for a year outside 1 to 9999."""
    corrected: dict[Node, Expr] = {}
    for parsing, times in missed.items():
        for text, microseconds in times.items():
            time = literal(EPOCH + timedelta(microseconds=microseconds))
            is_missed = call("=", parsing.time.args[0], literal(text))
            otherwise = corrected.get(parsing.time, parsing.time)
            corrected[parsing.time] = call("case", is_missed, time, otherwise)
    return rewrite(plan, lambda node: corrected.get(node, node))
