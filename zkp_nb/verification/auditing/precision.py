"""How far approximate columns, and the results about them, can be from those of exact arithmetic."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import astuple, replace
from math import inf, sqrt
from typing import Final

from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.formats.documents import strings_in
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.models import used_model_kinds
from zkp_nb.verification.auditing.policy import ErrorLimits
from zkp_nb.verification.auditing.tables import steps_of
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.provenance.accumulation import Accumulation
from zkp_nb.verification.results import Result

_ONE_VALUE: Final = re.compile(
    r"(min|max|value|(median|p[\d.]+)(_nearest_rank)?)(_\w+_bound)?|(lower|upper)_bound"
)
"""Metrics that are one of a column's values, or limit them all."""

_AVERAGES: Final = re.compile(r"mean(_\w+_bound)?|population_std|rmse|mae|mean_error")
"""Metrics that move by no more than the values do."""


def worst_bounds(table: str, starts: Iterable[Sequence[str]], trace: Trace) -> Mapping[str, Bound]:
    """The widest bounds of a table's columns, from the trace's sources or from any set of tables that it came from.

    The sender could otherwise hide an error behind an exact second derivation from a made-up source.
    """
    bounds: dict[str, Bound] = {}
    for sources in ((), *starts):
        answer = trace.derivation(table, *sources, allow_asserted=True, models=used_model_kinds(trace))
        if answer or not sources:
            steps = map(_without_split_freedom, steps_of(answer))
            for name, bound in Accumulation(steps, trace.order.facts, trace.records).bounds_of(table).items():
                bounds[name] = Bound(*map(max, astuple(bound), astuple(bounds.get(name, bound))))
    return bounds


def _without_split_freedom(step: ProvenanceEdge) -> ProvenanceEdge:
    """A chosen split changes no value. If it counted here, it would lift every bound and so every margin."""
    return replace(step, freedoms=tuple(it for it in step.freedoms if it.cause is not Cause.SPLIT))


def check_precision(
    table: str, bounds: Mapping[str, Bound], limits: Sequence[ErrorLimits], trace: Trace
) -> Iterator[Finding]:
    """Yields a finding for each distinct bound of a table's columns."""
    by_bound: dict[Bound, list[str]] = {}
    for name, bound in bounds.items():
        by_bound.setdefault(bound, []).append(quoted(name))
    for bound, names in by_bound.items():
        values = f"{listed(names)} of {name_of(trace.names, table)}"
        if bound.absolute == inf and bound.worst == inf:
            detail = f"No bound follows for {values}: a step is not exact, or may magnify an error."
        else:
            worst = f", and at most {Bound(bound.worst)}" if bound.relative and bound.worst < inf else ""
            detail = f"Over all steps, the values of {values} are proven to within {bound}{worst}."
        exceeded = next((limit for limit in limits if not _is_within(bound, limit)), None)
        if exceeded is not None:
            keys = ((key, getattr(exceeded, key)) for key in ErrorLimits.model_fields)
            detail += f" The policy demands {listed(f'{key} = {value:g}' for key, value in keys if value is not None)}."
        yield Finding("precision", exceeded is None, detail)


def strings_in_fact(fact: ProvenanceEdge) -> set[str]:
    """All strings in a fact's document: a superset of the names of the columns that it is about."""
    return {*strings_in(fact.statement.document())} if fact.statement else set()


def _is_within(bound: Bound, limits: ErrorLimits) -> bool:
    """Whether each value `v` is within `max_error + max_relative_error * abs(v)`."""
    if not limits.has_error_limit:
        return True
    absolute, relative = float(limits.max_error or 0), float(limits.max_relative_error or 0)
    return bound.worst <= absolute or (bound.absolute <= absolute and bound.relative <= relative)


def max_error(result: Result, bounds: Mapping[str, Bound], rows: int) -> float:
    """How far a result can be from that of exact values; infinity if no bound follows.

    Args:
        bounds, rows: of its table.
    """
    own = [bounds[name] for name in result.columns if name in bounds]
    if not own or result.number is None or result.metric in ("count", "nulls"):
        return 0.0
    metric, size, worst = result.metric, abs(float(result.number)), sum(bound.worst for bound in own)
    if _ONE_VALUE.fullmatch(metric):
        return min(worst, own[0].absolute + own[0].relative * size)
    if _AVERAGES.fullmatch(metric):
        return worst
    if re.fullmatch(r"sum(_\w+_bound)?", metric):
        return worst * rows
    if metric in ("std", "variance"):
        worst *= sqrt(2)  # sqrt(n / (n - 1)) at most
    if metric in ("variance", "population_variance", "mse"):
        return worst * (2 * sqrt(size) + worst)
    return worst if metric == "std" else inf
