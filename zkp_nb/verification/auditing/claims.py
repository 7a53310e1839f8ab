"""Checks the claims that a policy requires, and the thresholds on their results."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import date, datetime
from decimal import Decimal
from fractions import Fraction
from math import inf
from typing import Any, Final, NamedTuple, TypeAlias

from zkp_nb.circuits.freedom import Bound, number_text
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import ZkpError
from zkp_nb.verification.auditing.claim_names import states_claim
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.policy import AuditPolicy, ClaimRule, Threshold
from zkp_nb.verification.auditing.precision import max_error
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.results import Result, Results
from zkp_nb.verification.results.readers import results_of

_SYMMETRIC: Final = ("disjoint-keys", "class-balance")
"""Facts that say the same of each of their tables."""

KEY_PARAMETERS: Final = {"disjoint-keys": ("on", "other_on"), "in-key": ("columns", "key")}
"""The parameters that name the key in each of two tables. Unless the policy says otherwise they must be equal, or a
prover could compare with any column."""

_ROWS_SCORED: Final = {
    "confusion": ("count",),
    "prediction-errors": ("count",),
    "auc": ("positives", "negatives"),
}
"""The results that sum to the number of scored rows. Unscored rows have nulls, and could hide wrong predictions."""

_BY_GROUP: Final = ("precision", "recall", "f1", "support", "coefficient", "standard_error", "rate")
"""Metrics that exist only for each class, term or group."""

_LONGEST_SENTENCE: Final = 240


_BoundsOf: TypeAlias = Callable[[str], Mapping[str, Bound]]
"""The bounds of the approximate columns of the table with an id."""


class _Match(NamedTuple):
    """A proven statement that fits a rule, and those of its results that do."""

    edge: ProvenanceEdge
    results: Results


def check_claim(
    rule: ClaimRule,
    trace: Trace,
    find_table: Callable[[str], Table],
    bounds_of: _BoundsOf,
    policy: AuditPolicy,
) -> tuple[list[Finding], list[ProvenanceEdge]]:
    """A finding on a required claim, or one for each of its thresholds; and the statements that they rest on."""
    title = f"{rule.name.rstrip('.')}: " if rule.name else ""
    try:
        tables = [find_table(each).id for each in rule.tables]
    except ZkpError as error:
        return [Finding("claim", False, f"{title}{error}")], []
    old_rule = policy.tables.get(rule.tables[-1])
    if rule.limits_changes and tables[0] == tables[1] and not (old_rule and old_rule.id):
        advice = f"If nothing has changed, give the id of {fence(rule.tables[1])}."
        return [Finding("claim", False, f"{title}The old table is the new one itself. {advice}")], []
    # Ignore steps that output a required parent: a sender could stack any table on it, and "split" them again.
    subject = policy.tables.get(rule.tables[0])
    parents = {
        table
        for name, table in zip(rule.tables[1:], tables[1:], strict=True)
        if subject and name in subject.sources
    }
    edges = [*trace.order.facts, *(step for step in trace.order.changes if parents.isdisjoint(step.outputs))]
    # The prover picks how coarse a copy or a rounded sum is, so the policy has to say what it accepts.
    fitting, coarse, hint = list[_Match](), Decimal(0), ""
    copies = ((copy, unit, trace.order.facts) for copy, unit in rounded_copies(tables[0], trace))
    for table, copy_unit, candidates in ((tables[0], Decimal(0), edges), *copies):
        for edge in candidates:
            if (
                edge.proven
                and edge.statement
                and (fit := _match_rule(rule, [table, *tables[1:]], edge, trace))
            ):
                # Any plan may have tolerances, but the parameters of an operation promise exact values.
                own_unit = None if rule.kind in ("plan", "query", "predicted") else edge.statement.rounding
                unit = max(copy_unit, own_unit or copy_unit)
                if unit <= (rule.rounding or 0):
                    fitting.append(fit)
                elif unit > coarse:
                    what = "of a copy whose floats are" if copy_unit else "with a sum that is"
                    what = "whose floats are" if getattr(edge.statement, "decimals", ()) else what
                    what = "step to within" if edge.outputs else f"fact {what} rounded to"
                    coarse, hint = unit, f" A receipt states such a {what} {unit:e}. "
    matches = [match for match in fitting if policy.allow.accepts(match.edge.freedoms)]
    if fitting and not matches:
        return [Finding("claim", False, f"{title}It is proven only weakly. {fitting[0].edge.weakness}")], []
    if missing := _describe_missing(rule, matches):
        hint += f"To accept that, set rounding = {coarse:e}." if coarse else _subgroup_hint(rule, matches)
        wanted = _describe_claim(rule, missing, tables, trace)
        return [Finding("claim", False, f"{title}No receipt proves {wanted}.{hint}")], []
    if not rule.results:
        return [Finding("claim", True, title + truncate(matches[0].edge.sentence))], [
            match.edge for match in matches
        ]
    findings = []
    for metric, threshold in rule.results.items():
        ok, detail = _check_threshold(rule, metric, threshold, matches, trace, bounds_of)
        findings.append(Finding("threshold", ok, title + detail))
    return findings, [
        match.edge
        for match in matches
        if any(_metric_results(rule, metric, [match]) for metric in rule.results)
    ]


def rounded_copies(table: str, trace: Trace) -> Iterator[tuple[str, Decimal]]:
    """The proven copies of a table that have its floats as decimals, each with the unit that they are rounded to."""
    for edge in trace.order.changes:
        if edge.kind == "plan" and edge.proven and edge.statement and edge.inputs == (table,):
            # Imported on first use: building the classes of plans takes time.
            from zkp_nb.circuits.plans.fixed_point import coarsest_rounding_unit

            if unit := coarsest_rounding_unit(edge.statement, trace.records[table]):
                yield edge.outputs[0], unit


def _match_rule(rule: ClaimRule, tables: Sequence[str], edge: ProvenanceEdge, trace: Trace) -> _Match | None:
    statement = edge.statement
    if statement is None or not _is_about(statement, tables):
        return None
    if rule.kind and not states_claim(rule.kind, statement, trace.records):
        return None
    wanted = dict(rule.parameters)
    parameters = statement.parameters()
    if edge.kind in KEY_PARAMETERS:
        own, other = KEY_PARAMETERS[edge.kind]
        wanted.setdefault(other, parameters[own])
    if not all(
        name in parameters and _values_equal(value, parameters[name]) for name, value in wanted.items()
    ):
        return None
    results = Results(
        result
        for result in results_of(statement, trace.records, trace.names)
        if (result.dataset == tables[0] or (edge.kind in _SYMMETRIC and not rule.results))
        and rule.condition in (None, result.condition)
        and (
            not rule.columns
            or columns_about(result) == rule.columns
            or _is_single_column_in(columns_about(result), rule.columns)
        )
    )
    narrowed = rule.columns or rule.condition
    return _Match(edge, results) if len(results) or not narrowed else None


def _is_about(statement: Statement, tables: Sequence[str]) -> bool:
    """Whether the first table is the statement's subject, and it names the others."""
    subjects = statement.outputs or (
        statement.inputs if statement.kind in _SYMMETRIC else statement.inputs[:1]
    )
    named = [*statement.inputs, *statement.outputs]
    return tables[0] in subjects and all(tables.count(each) <= named.count(each) for each in tables)


def columns_about(result: Result) -> tuple[str, ...]:
    """The columns that a result is about; for the size of a group, those that form the groups."""
    return result.columns or tuple(dimension for dimension, _ in result.group)


def _is_single_column_in(columns: Sequence[str], wanted: Sequence[str]) -> bool:
    return len(columns) == 1 and columns[0] in wanted


def _values_equal(wanted: object, actual: object) -> bool:
    """Compares a TOML value with one of a statement document, which holds decimals and times as strings."""
    if isinstance(wanted, Mapping):
        return (
            isinstance(actual, Mapping)
            and wanted.keys() == {name for name in actual if actual[name] is not None}
            and all(_values_equal(wanted[name], actual[name]) for name in wanted)
        )
    if isinstance(wanted, (list, tuple)):
        return (
            isinstance(actual, list)
            and len(wanted) == len(actual)
            and all(map(_values_equal, wanted, actual))
        )
    if isinstance(wanted, date):
        return wanted.isoformat() == actual
    if isinstance(wanted, (Decimal, float, int)) and not isinstance(wanted, bool):
        try:
            return not isinstance(actual, bool) and Decimal(str(actual)) == Decimal(str(wanted))
        except ArithmeticError:
            return False
    return type(wanted) is type(actual) and wanted == actual


def _covers_columns(rule: ClaimRule, results: Sequence[Result]) -> bool:
    """Whether results are about the rule's columns: all together, or each by itself."""
    about = {columns_about(each) for each in results}
    return not rule.columns or rule.columns in about or all((each,) in about for each in rule.columns)


def _metric_results(rule: ClaimRule, metric: str, matches: Sequence[_Match]) -> list[Result]:
    """The values of a metric: in the rule's group, else of the whole table, else in every group that the rule fixes."""
    results = (result for match in matches for result in match.results if result.metric == metric)
    fitting = Results(result for result in results if result.condition == (rule.condition or ""))
    if rule.group:
        group = {name: float(key) if isinstance(key, Decimal) else key for name, key in rule.group.items()}
        # A further key would make it a subgroup of the sender's choice.
        return [
            result
            for result in fitting.select(group=group)
            if len(result.group) == len(group) or _specifies_grouping(rule, result)
        ]
    return [*fitting.select(group={})] or [
        result for result in fitting if metric in _BY_GROUP or _specifies_grouping(rule, result)
    ]


def _specifies_grouping(rule: ClaimRule, result: Result) -> bool:
    """Whether the rule says how the groups of a result are formed."""
    is_size = not result.columns and columns_about(result) == rule.columns
    return is_size or not rule.parameters.keys().isdisjoint({"by", "edges"})


def _subgroup_hint(rule: ClaimRule, matches: Sequence[_Match]) -> str:
    """A hint if a metric is proven only for rows that the rule does not name."""
    for metric in rule.results:
        results = [result for match in matches for result in match.results if result.metric == metric]
        if results and not _metric_results(rule, metric, matches):
            if results[0].condition and not rule.condition:
                return (
                    f" One is about {fence(results[0].condition)}. To accept that, set it as the condition."
                )
            if not rule.group:
                return " It is proven only by group. Name a group, or the grouping as parameters.by."
    return ""


def _describe_missing(rule: ClaimRule, matches: Sequence[_Match]) -> str:
    """What the matches lack, in words; "" if nothing."""
    if not matches or not _covers_columns(rule, [each for match in matches for each in match.results]):
        return f"a statement of kind {rule.kind}" if rule.kind else listed(rule.results)
    for metric in rule.results:
        if not (selected := _metric_results(rule, metric, matches)) or not _covers_columns(rule, selected):
            others = dict.fromkeys(each.metric for match in matches for each in match.results)
            return metric if metric in others or not others else f"{metric} (only {listed(others)})"
    return ""


def _describe_claim(rule: ClaimRule, what: str, tables: Sequence[str], trace: Trace) -> str:
    words = [what, "about", listed(name_of(trace.names, each) for each in tables)]
    if rule.columns:
        words += ["on", listed(map(quoted, rule.columns))]
    if rule.condition:
        words += ["where", rule.condition]
    if rule.group:
        words += ["for", listed(f"{name} = {value_text(key)}" for name, key in rule.group.items())]
    return " ".join([*words, "with the policy's parameters"] if rule.parameters else words)


def _check_threshold(
    rule: ClaimRule,
    metric: str,
    threshold: Threshold,
    matches: Sequence[_Match],
    trace: Trace,
    bounds_of: _BoundsOf,
) -> tuple[bool, str]:
    """Every value that fits the rule must meet it, so that a good one cannot hide a bad one."""
    selected = _metric_results(rule, metric, matches)
    missed = [each for each in selected if not _meets(each, threshold)]
    first, demanded = (missed or selected)[0], _threshold_text(threshold)
    value = f"{fence(first.name)} is {'undefined' if first.value is None else value_text(first.value)}"
    if missed:
        more = f" {len(missed):,} of {len(selected):,} values miss it." if len(missed) > 1 else ""
        return False, f"{value}, which is not {demanded}.{more}"
    for edge, results in matches:
        counts = _ROWS_SCORED.get(edge.kind, ())
        if counts and metric in results and rule.results.keys().isdisjoint({*counts, "nulls"}):
            scored = sum(row.value for row in results if row.metric in counts and isinstance(row.value, int))
            if scored < (rows := trace.records[edge.inputs[0]].n_rows):
                return False, (
                    f"{value}, but only on {scored:,} of {rows:,} rows: the others have nulls. "
                    f"To accept that, set a threshold on results.{counts[0]}."
                )
    bounds = {table: bounds_of(table) for table in {result.dataset for result in selected}}
    errors = [max_error(it, bounds[it.dataset], trace.records[it.dataset].n_rows) for it in selected]
    for result, error in zip(selected, errors, strict=True):
        if 0 < error < inf and not all(
            _meets(_offset_result(result, by), threshold) for by in (-error, error)
        ):
            return False, (
                f"{fence(result.name)} is {value_text(result.value)}, but only to within {number_text(error)}, "
                f"so it may not be {demanded}."
            )
    unbounded = " That holds of the committed values: no bound follows on its error." if inf in errors else ""
    if len(selected) > 1:
        return True, f"All {len(selected):,} values of {metric} are {demanded}.{unbounded}"
    return True, f"{value}, which is {demanded}.{unbounded}"


def _offset_result(result: Result, by: float) -> Result:
    return replace(result, exact=Fraction(result.number or 0) + Fraction(by))


def _meets(result: Result, threshold: Threshold) -> bool:
    if isinstance(threshold.equals, (str, bool)):
        if type(result.value) is not type(threshold.equals) or result.value != threshold.equals:
            return False
    elif threshold.equals is not None and _compare(result, threshold.equals) != 0:
        return False
    return (threshold.min is None or _compare(result, threshold.min) in (0, 1)) and (
        threshold.max is None or _compare(result, threshold.max) in (-1, 0)
    )


def _compare(result: Result, limit: Decimal | date) -> int | None:
    """The sign of the result minus the limit; None if they cannot be compared."""
    value: Any = result.number if isinstance(limit, Decimal) else result.value
    bound: Any = Fraction(limit) if isinstance(limit, Decimal) else limit
    if isinstance(value, float):
        bound = float(limit) if isinstance(limit, Decimal) else bound
    elif isinstance(value, datetime) and not isinstance(bound, datetime):
        value = value.date()
    try:
        return 0 if value == bound else 1 if value > bound else -1 if value < bound else None
    except TypeError:
        return None


def _threshold_text(threshold: Threshold) -> str:
    limits = (("at least", threshold.min), ("at most", threshold.max), ("equal to", threshold.equals))
    return " and ".join(f"{words} {value_text(limit)}" for words, limit in limits if limit is not None)


def truncate(sentence: str) -> str:
    """A sentence, without its end if it is long."""
    return sentence if len(sentence) <= _LONGEST_SENTENCE else f"{sentence[:_LONGEST_SENTENCE]}…"
