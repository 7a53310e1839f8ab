"""Reads the results of a statement.

Every statement has results. A step has the row counts of its outputs, and a fact is True under the name of its kind.
Kinds that publish numbers have a reader here instead, which takes them from the properties that the sentence uses.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from fractions import Fraction
from itertools import pairwise
from typing import TYPE_CHECKING, Any, Final, TypeVar, cast

from zkp_nb.circuits.expressions.formula import predicate_text
from zkp_nb.circuits.expressions.literals import exact_number
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.verification.results.result import Result, Value, json_value
from zkp_nb.verification.results.values import (
    Typed,
    count,
    duration,
    parse_literal,
    parse_sum,
    ratio,
    real,
    square_root,
)

if TYPE_CHECKING:
    from zkp_nb.circuits.facts import association, distribution, extremes, moments, sums
    from zkp_nb.circuits.facts.aggregate_bounds import Within
    from zkp_nb.circuits.facts.bounds import Between
    from zkp_nb.circuits.facts.opening import Opening
    from zkp_nb.circuits.facts.quantiles import Quantiles
    from zkp_nb.circuits.facts.schema import Conforms, NotNull
    from zkp_nb.circuits.facts.weighted import WeightedMeans
    from zkp_nb.circuits.groups.extremes import GroupExtremes
    from zkp_nb.circuits.groups.published import Grouped
    from zkp_nb.circuits.groups.rates import GroupRates
    from zkp_nb.circuits.models.contingency import ChiSquared, Confusion, Contingency
    from zkp_nb.circuits.models.regression import Regression
    from zkp_nb.circuits.models.residuals import PredictionErrors
    from zkp_nb.circuits.models.roc import Auc
    from zkp_nb.circuits.models.t_test import TTest
    from zkp_nb.circuits.operations.changes import Changes
    from zkp_nb.circuits.operations.statement import OperationStatement
    from zkp_nb.circuits.rows.balance import Balance

Found = Iterator[Result]


@dataclass(frozen=True)
class _Subject:
    """What results are about. Readers narrow it to columns and groups, and then call it with the metrics."""

    records: Records
    names: Mapping[str, str]
    template: Result

    def __call__(self, **metrics: Typed) -> Found:
        for metric, (value, exact) in metrics.items():
            yield replace(self.template, metric=metric, value=value, exact=exact)

    def for_table(self, dataset: str) -> _Subject:
        return self._replace(dataset=dataset, table=self.names[dataset])

    def for_columns(self, *columns: str) -> _Subject:
        return self._replace(columns=columns)

    def where(self, condition: str) -> _Subject:
        return self._replace(condition=condition)

    def with_rounding(self, unit: Decimal | None) -> _Subject:
        return self._replace(rounding=unit or self.template.rounding)

    def for_key(self, dimension: str, key: Value) -> _Subject:
        return self._replace(group=(*self.template.group, (dimension, key)))

    def for_group(self, columns: Sequence[str], key: Sequence[object]) -> _Subject:
        """Narrows it to the rows whose columns hold these literals."""
        pairs = zip(columns, key, strict=True)
        return self._replace(
            group=tuple((column, self.literal(column, each).value) for column, each in pairs)
        )

    def literal(self, column: str, document: object) -> Typed:
        types = {each.name: each.type for each in self.records[self.template.dataset].columns}
        return parse_literal(document, ColumnType.from_json(types[column]))

    def _replace(self, **changes: Any) -> _Subject:
        return _Subject(self.records, self.names, replace(self.template, **changes))


_Reader = Callable[[Any, _Subject], Iterable[Result]]
_R = TypeVar("_R", bound=_Reader)
READERS: Final[dict[str, _Reader]] = {}


def _register_reader(*kinds: str) -> Callable[[_R], _R]:
    def register(reader: _R) -> _R:
        READERS.update(dict.fromkeys(kinds, reader))
        return reader

    return register


def results_of(statement: Statement, records: Records, names: Mapping[str, str]) -> Found:
    """Yields the results of a statement, or of each of its claims. Nothing is verified here."""
    for part in statement.parts:
        unit = part.rounding if getattr(part, "decimals", ()) else None
        subject = _Subject(records, names, Result("", None, kind=part.kind, rounding=unit))
        if part.kind in READERS:
            yield from READERS[part.kind](part, subject.for_table(part.inputs[0]))
        elif part.outputs:
            for output in part.outputs:
                if not records[output].made_for_a_proof:
                    yield from subject.for_table(output)(rows=count(records[output].n_rows))
        else:
            about = subject.for_table(part.inputs[0]).for_columns(*_columns_of(part))
            yield from about(**{part.kind.replace("-", "_"): Typed(True)})


def _columns_of(fact: Statement) -> Sequence[str]:
    named = getattr(fact, "columns", None) or getattr(fact, "on", None) or [getattr(fact, "column", None)]
    return [each for each in (*named, *getattr(fact, "dependents", ())) if isinstance(each, str)]


def _with_population_prefix(is_population: bool, metric: str) -> str:
    return f"population_{metric}" if is_population else metric


@_register_reader("changes")
def _read_changes(fact: OperationStatement, about: _Subject) -> Found:
    changes = cast("Changes", fact.operation)
    yield from about(
        added=count(changes.added), removed=count(changes.removed), changed=count(changes.changed)
    )
    for counted in changes.by_column:
        yield from about.for_columns(counted.column)(changed_values=count(counted.changed))
    for fault in changes.uncompared:  # All rows with a key in both tables then count as changed.
        yield from about.for_columns(fault.column)(changed_values=count(changes.changed))


@_register_reader("sum")
def _read_sums(fact: sums.Sums, about: _Subject) -> Found:
    for stats in fact.columns:
        yield from about.for_columns(stats.column).with_rounding(fact.rounding_of(stats))(
            sum=parse_sum(stats.sum)
        )


@_register_reader("mean")
def _read_means(fact: sums.Means, about: _Subject) -> Found:
    for stats in fact.columns:
        column, mean = about.for_columns(stats.column), parse_sum(stats.sum, over=stats.count)
        yield from column.with_rounding(fact.rounding_of(stats))(mean=mean, sum=parse_sum(stats.sum))
        yield from column(count=count(stats.count))


@_register_reader("null-count")
def _read_null_counts(fact: sums.NullCounts, about: _Subject) -> Found:
    for stats in fact.columns:
        yield from about.for_columns(stats.column)(nulls=count(stats.nulls))


@_register_reader("not-null")
def _read_not_null(fact: NotNull, about: _Subject) -> Found:
    for column in fact.columns:
        yield from about.for_columns(column)(not_null=Typed(True), nulls=count(0))


@_register_reader("conforms")
def _read_conforms(fact: Conforms, about: _Subject) -> Found:
    for rule in fact.rules:
        yield from about.for_columns(rule.column)(conforms=Typed(True))
        yield from _bound_results(about, rule.column, rule.low, rule.high)
        if not rule.nullable:
            yield from about.for_columns(rule.column)(nulls=count(0))


@_register_reader("between")
def _read_between(fact: Between, about: _Subject) -> Found:
    return _bound_results(about, fact.column, fact.low, fact.high)


def _bound_results(about: _Subject, column: str, low: object, high: object) -> Found:
    for metric, bound in (("lower_bound", low), ("upper_bound", high)):
        if bound is not None:
            yield from about.for_columns(column)(**{metric: about.literal(column, bound)})


@_register_reader("total-between")
def _read_total_between(fact: Within, about: _Subject) -> Found:
    for side, bound in (("lower", fact.low), ("upper", fact.high)):
        yield from about.for_columns(fact.column)(
            **{f"{fact.measure}_{side}_bound": real(exact_number(bound))}
        )


@_register_reader("variance")
def _read_variances(fact: sums.Variances, about: _Subject) -> Found:
    for stats in fact.columns:
        variance, column = stats.variance(fact.ddof), about.for_columns(stats.column)
        spread = {"std": square_root(variance), "variance": real(variance)}
        for metric in sorted(spread, reverse=fact.measure == "variance"):
            yield from column(**{_with_population_prefix(not fact.ddof, metric): spread[metric]})
        yield from column(mean=real(stats.mean), sum=parse_sum(stats.sum), count=count(stats.count))


@_register_reader("minimum", "maximum")
def _read_extreme(fact: extremes.Minimum | extremes.Maximum, about: _Subject) -> Found:
    for stats in fact.columns:
        yield from about.for_columns(stats.column)(
            **{fact.kind[:3]: about.literal(stats.column, stats.value)}
        )


@_register_reader("min-max")
def _read_min_max(fact: extremes.MinMax, about: _Subject) -> Found:
    for stats in fact.columns:
        low, high = (about.literal(stats.column, end) for end in (stats.minimum, stats.maximum))
        yield from about.for_columns(stats.column)(min=low, max=high)


@_register_reader("quantile")
def _read_quantiles(fact: Quantiles, about: _Subject) -> Found:
    column = about.for_columns(fact.column)
    for point in fact.points:
        metric = "median" if point.share == Fraction(1, 2) else f"p{(Decimal(point.p) * 100).normalize():f}"
        metric += "" if fact.method == "linear" else "_nearest_rank"
        lower, upper = (about.literal(fact.column, side) for side in (point.lower, point.upper))
        value = point.value(fact.method, fact.count)
        if point.lower == point.upper:
            yield from column(**{metric: lower})
        elif value is None:
            yield from column(**{f"{metric}_lower_bound": lower, f"{metric}_upper_bound": upper})
        else:
            yield from column(**{metric: duration(value) if str(point.lower).endswith(" s") else real(value)})
    yield from column(count=count(fact.count))


@_register_reader("skewness", "kurtosis")
def _read_moments(fact: moments.Skewness | moments.Kurtosis, about: _Subject) -> Found:
    for stats in fact.columns:
        n = stats.count
        if fact.kind == "skewness":
            correction = 1 if fact.bias else Fraction(n * (n - 1), (n - 2) ** 2)
            value = square_root(stats.squared_skewness * correction, negative=stats.central_sums[1] < 0)
        else:
            excess = stats.kurtosis - 3
            value = real(excess if fact.bias else ((n + 1) * excess + 6) * (n - 1) / ((n - 2) * (n - 3)))
        yield from about.for_columns(stats.column)(
            **{_with_population_prefix(fact.bias, fact.kind): value}, count=count(n)
        )


@_register_reader("weighted-mean")
def _read_weighted_means(fact: WeightedMeans, about: _Subject) -> Found:
    for stats in fact.columns:
        yield from about.for_columns(stats.column, fact.weight)(
            weighted_mean=real(stats.mean), count=count(stats.count)
        )


@_register_reader("covariance")
def _read_covariances(fact: association.Covariances, about: _Subject) -> Found:
    for pair in fact.pairs:
        covariance = {_with_population_prefix(not fact.ddof, "covariance"): real(pair.covariance(fact.ddof))}
        yield from about.for_columns(pair.x, pair.y)(**covariance, count=count(pair.count))


@_register_reader("correlation")
def _read_correlations(fact: association.Correlations, about: _Subject) -> Found:
    for pair in fact.pairs:
        xx, yy, xy = pair.central_sums()
        correlation = square_root(xy * xy / (xx * yy), negative=xy < 0)
        yield from about.for_columns(pair.x, pair.y)(correlation=correlation, count=count(pair.count))


@_register_reader("value-counts")
def _read_value_counts(fact: distribution.ValueCounts, about: _Subject) -> Found:
    counts = [(each.value, each.count) for each in fact.values]
    return _frequency_results(about, fact.column, [*counts, (None, fact.nulls)] if fact.nulls else counts)


@_register_reader("class-balance")
def _read_class_balance(fact: Balance, about: _Subject) -> Found:
    for at, dataset in enumerate(fact.inputs):
        counts = [(each.value, each.counts[at]) for each in fact.classes]
        yield from _frequency_results(about.for_table(dataset), fact.column, counts)


def _frequency_results(about: _Subject, column: str, counts: Sequence[tuple[object, int]]) -> Found:
    whole = sum(rows for _, rows in counts)
    for value, rows in counts:
        yield from about.for_group([column], [value])(rows=count(rows), share=ratio(rows, whole))


@_register_reader("histogram")
def _read_histogram(fact: distribution.Histogram, about: _Subject) -> Found:
    column = about.for_columns(fact.column)
    edges = [json_value(about.literal(fact.column, edge).value) for edge in fact.edges]
    for at, (low, high) in enumerate(pairwise(edges)):
        label = f"[{low}, {high}{']' if at == len(edges) - 2 else ')'}"
        yield from column.for_key("bin", label)(rows=count(fact.counts[at]))
    yield from column(below=count(fact.below), above=count(fact.above), nulls=count(fact.nulls))


@_register_reader("share")
def _read_share(fact: distribution.Share, about: _Subject) -> Found:
    matching = about.where(predicate_text(fact.predicate))
    return matching(share=ratio(fact.count, fact.rows), count=count(fact.count))


@_register_reader("opening")
def _read_opened_rows(fact: Opening, about: _Subject) -> Found:
    for row in fact.rows:
        for column, value in zip(fact.columns, row.values, strict=True):
            yield from about.for_key("row", row.row).for_columns(column)(value=about.literal(column, value))


@_register_reader("group-by")
def _read_groups(fact: Grouped, about: _Subject) -> Found:
    for stats in fact.groups:
        group = about.for_group(fact.by, stats.key)
        yield from group(rows=count(stats.rows))
        for column, text, values in zip(fact.values, stats.sums, stats.counts, strict=True):
            yield from group.for_columns(column)(
                mean=parse_sum(text, over=values), sum=parse_sum(text), count=count(values)
            )


@_register_reader("group-extremes")
def _read_group_extremes(fact: GroupExtremes, about: _Subject) -> Found:
    for row in fact.groups:
        for column, low, high, values in zip(fact.values, row.minima, row.maxima, row.counts, strict=True):
            yield from about.for_group(fact.by, row.key).for_columns(column)(
                min=about.literal(column, low), max=about.literal(column, high), count=count(values)
            )


@_register_reader("group-rates")
def _read_group_rates(fact: GroupRates, about: _Subject) -> Found:
    outcome = about.where(predicate_text(fact.predicate))
    rates = [each.rate for each in fact.groups if None not in each.key]
    if len(rates) > 1:
        low, high = min(rates), max(rates)
        yield from outcome.for_columns(*fact.by)(
            rate_difference=real(high - low), rate_ratio=ratio(low, high)
        )
    for group in fact.groups:
        yield from outcome.for_group(fact.by, group.key)(
            rate=real(group.rate), count=count(group.count), rows=count(group.rows)
        )


@_register_reader("confusion")
def _read_confusion(fact: Confusion, about: _Subject) -> Found:
    labelled, predicted, right = Counter[object](), Counter[object](), Counter[object]()
    for pair in fact.non_null_pairs:
        label, prediction = pair.key
        labelled[label] += pair.rows
        predicted[prediction] += pair.rows
        right[label] += pair.rows if label == prediction else 0
    model, rows = about.for_columns(*fact.columns), labelled.total()
    # Rows with a null are left out of the accuracy, so whoever sets a threshold on it needs their number too.
    skipped = sum(each.rows for each in fact.pairs) - rows
    yield from model(accuracy=ratio(right.total(), rows), count=count(rows), nulls=count(skipped))
    yield from _read_contingency(fact, about)
    for class_ in fact.classes:
        key = about.literal(fact.columns[0 if class_ in labelled else 1], class_).value
        yield from model.for_key("class", key)(
            precision=ratio(right[class_], predicted[class_]),
            recall=ratio(right[class_], labelled[class_]),
            f1=ratio(2 * right[class_], labelled[class_] + predicted[class_]),
            support=count(labelled[class_]),
        )


@_register_reader("chi-squared")
def _read_chi_squared(fact: ChiSquared, about: _Subject) -> Found:
    yield from about.for_columns(*fact.columns)(
        chi_squared=real(fact.statistic),
        p_value=Typed(float(fact.chance)),
        degrees_of_freedom=count(fact.freedom),
    )
    yield from _read_contingency(fact, about)


def _read_contingency(fact: Contingency, about: _Subject) -> Found:
    for pair in fact.pairs:
        yield from about.for_group(fact.columns, pair.key)(rows=count(pair.rows))


@_register_reader("auc")
def _read_auc(fact: Auc, about: _Subject) -> Found:
    score = about.for_columns(fact.score).where(predicate_text(fact.outcome))
    return score(auc=real(fact.area), positives=count(fact.positive), negatives=count(fact.negative))


@_register_reader("prediction-errors")
def _read_prediction_errors(fact: PredictionErrors, about: _Subject) -> Found:
    (pair,), model = fact.pairs, about.for_columns(*fact.columns)
    yield from model(rmse=square_root(fact.squares / pair.count))
    if fact.absolute is not None:
        yield from model(mae=real(Fraction(fact.absolute) / pair.count))
    spread = pair.central_sums()[0]
    yield from model(
        r2=ratio(spread - fact.squares, spread),
        mse=real(fact.squares / pair.count),
        mean_error=real(fact.mean),
        count=count(pair.count),
    )


@_register_reader("regression")
def _read_regression(fact: Regression, about: _Subject) -> Found:
    fit, model = fact.solution, about.for_columns(fact.target, *fact.on)
    yield from model(r2=real(fit.explained), count=count(fact.count))
    for term, value, variance in zip(("(intercept)", *fact.on), fit.coefficients, fit.variances, strict=True):
        yield from model.for_key("term", term)(coefficient=real(value), standard_error=square_root(variance))


@_register_reader("t-test")
def _read_t_test(fact: TTest, about: _Subject) -> Found:
    yield from about.for_columns(fact.column, fact.by)(
        t=square_root(fact.squared, negative=fact.difference < 0),
        p_value=Typed(float(fact.chance)),
        difference=real(fact.difference),
        degrees_of_freedom=real(fact.freedom),
    )
    for group in fact.groups:
        yield from about.for_group([fact.by], group.key).for_columns(fact.column)(
            mean=real(group.mean), count=count(group.count)
        )
