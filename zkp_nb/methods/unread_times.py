"""Finds the outputs that treat a string as a missing time although the script's library reads it, such as `today`.

The library gets each string for which `read_time` gives null. An output that changes with the library's times is
wrong. Any other is only doubtful, since a plan cannot hold every time and `today` depends on the day.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import timedelta
from itertools import islice
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Expr, Literal, Node, call, columns_of, has_call, rewrite
from zkp_nb.frontends.symbolic import literal
from zkp_nb.methods.doubtful import DoubtfulOutput
from zkp_nb.methods.evaluation import ConditionFailed, Tables, evaluate_plans
from zkp_nb.methods.library_times import EPOCH, Times, library_times
from zkp_nb.methods.shown.rows import distinct_rows

_MAX_TRIED_STRINGS: Final = 16
_NOT_COMPARED: Final = "Its missing times could not be compared with those of the script's library."


class _Parsing(NamedTuple):
    """A call of `read_time`, and the plan of the distinct strings for which it gives null."""

    time: Call
    time_format: str
    dialect: str
    unread: op.Project


def time_errors(plans: Mapping[str, op.Project], tables: Tables) -> dict[str, ConditionFailed]:
    """An error for each of these outputs that misses a time. It is a `DoubtfulOutput` unless a figure is wrong."""
    if not has_call([*plans.values()], "read_time"):
        return {}
    parsings = {name: [*_parsings(plan, tables)] for name, plan in plans.items()}
    unread = {parsing: parsing.unread for own in parsings.values() for parsing in own}
    times: dict[_Parsing, Times] = {}
    for parsing, result in evaluate_plans(unread, tables).items():
        if not isinstance(result, ZkpError):
            texts = [text for (text,) in result.cells if isinstance(text, str)]
            times[parsing] = library_times(texts, parsing.time_format, parsing.dialect)
    errors = {}
    for name, own in parsings.items():
        if missed := {parsing: times[parsing] for parsing in own if times.get(parsing)}:
            errors[name] = _error_for(plans[name], missed, tables)
        elif not times.keys() >= {*own}:
            errors[name] = DoubtfulOutput(_NOT_COMPARED)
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
    """The input of an operator that has the columns of one of its expressions."""
    if isinstance(operator, op.Join):
        schemas = {name: table.data_names for name, table in tables.items()}
        if columns_of(text) <= {*op.names_of(operator.right, schemas)}:
            return operator.right
    return op.inputs_of(operator)[0]


def _error_for(plan: op.Project, missed: Mapping[_Parsing, Times], tables: Tables) -> ConditionFailed:
    first = next(iter(missed))
    sentence = (
        f"The script reads a time of the format {fence(first.time_format)} that the method treats as missing. "
        "Correct any word such as `today` or `infinity`, signed or zero year, leap second, unusual digit or space, "
        "or fraction of a microsecond."
    )
    results = evaluate_plans({"method": plan, "script": _with_times(plan, missed)}, tables)
    rows = [Counter(result.cells) for result in results.values() if not isinstance(result, ZkpError)]
    is_wrong = len(rows) == 2 and rows[0] != rows[1]
    return ConditionFailed(sentence) if is_wrong else DoubtfulOutput(sentence)


def _with_times(plan: op.Project, missed: Mapping[_Parsing, Times]) -> op.Project:
    """The plan, in which the first of these strings have the library's times."""
    corrected: dict[Node, Expr] = {}
    for parsing, times in missed.items():
        for text, microseconds in islice(times.items(), _MAX_TRIED_STRINGS):
            with suppress(OverflowError):
                time = literal(EPOCH + timedelta(microseconds=microseconds))
                is_missed = call("=", parsing.time.args[0], literal(text))
                otherwise = corrected.get(parsing.time, parsing.time)
                corrected[parsing.time] = call("case", is_missed, time, otherwise)
    return rewrite(plan, lambda node: corrected.get(node, node))
