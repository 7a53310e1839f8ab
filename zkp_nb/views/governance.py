"""The data-governance section of a report: which statements bear on each point of Article 10 of the EU AI Act.

It sorts evidence by the kind of its statement. Whether the evidence is sufficient is for the reader to judge.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.wording import count_of, first_few, listed, name_of, rows_text
from zkp_nb.errors import ZkpError
from zkp_nb.verification.auditing.conclusions import shuffle_seeds
from zkp_nb.verification.auditing.independence import ALWAYS_CHECKED
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.provenance.words import SHORT
from zkp_nb.views.markup import Content, Element, element, prose, table
from zkp_nb.views.summary import summarize

_SHOWN: Final = 4
"""Pieces of evidence that one point lists."""


class Point(NamedTuple):
    """A point of the article.

    Attributes:
        kinds: of the statements that bear on it.
        limit: what receipts cannot show about it.
    """

    topic: str
    kinds: str
    limit: str


POINTS: Final = {
    "2a": Point(
        "Design choices",
        "split stratified-split folds sample disjoint-keys",
        "The reasons for a choice.",
    ),
    "2b": Point(
        "Collection and origin of the data",
        "",
        "How and why the sources were collected, and whether they are true.",
    ),
    "2c": Point("Data preparation", "", "Annotation and labelling before a table was committed."),
    "2d": Point(
        "Assumptions about the data",
        "conforms between total-between functional-dependency",
        "What the columns are supposed to measure.",
    ),
    "2e": Point("Availability, quantity and suitability", "", "Whether the data suits the purpose."),
    "2f": Point(
        "Examination for possible biases",
        "group-rates group-by chi-squared t-test class-balance",
        "Whether the groups that matter were examined.",
    ),
    "2g": Point("Measures against biases", "stratified-split", "Whether a measure is effective."),
    "2h": Point("Data gaps and shortcomings", "null-count not-null", "Gaps other than missing values."),
    "3": Point(
        "Representativeness, errors and statistical properties",
        "unique in-key mean variance quantile min-max histogram value-counts share correlation class-balance",
        "Whether the data represents the people and cases concerned.",
    ),
    "4": Point(
        "The setting of use", "", "Geographical, contextual, behavioural and functional characteristics."
    ),
    "5": Point(
        "Special categories of personal data",
        "",
        "Whether a column holds such data, and on what basis it is processed.",
    ),
}
"""By paragraph and letter of Article 10 of Regulation (EU) 2024/1689."""


def check_notes(notes: Mapping[str, str]) -> None:
    """Raises ZkpError unless the notes are strings for points of the article."""
    if not isinstance(notes, Mapping) or not all(isinstance(each, str) for each in notes.values()):
        raise ZkpError("The notes are not a dict of strings.", todo='Write notes={"2b": "Collected by ..."}.')
    if unknown := [repr(each) for each in notes if each not in POINTS]:
        raise ZkpError(
            f"Article 10 has no point {listed(unknown, 'or')}.",
            todo=f"Use {listed(map(repr, POINTS), 'or')}.",
        )


def is_about_a_model(trace: Trace) -> bool:
    """Whether the receipts have a model, or a metric of predictions. The article applies to nothing else."""
    return bool(trace.models) or any(fact.kind in ALWAYS_CHECKED for fact in trace.order.facts)


def governance(trace: Trace, notes: Mapping[str, str]) -> Element:
    """Returns a table of the points, each with its evidence and the author's note."""
    rows: list[Sequence[Content]] = []
    for key, point in POINTS.items():
        evidence = _evidence(trace, key)
        if len(evidence) > _SHOWN:
            evidence[_SHOWN:] = [f"{len(evidence) - _SHOWN:,} more, under Claims and results"]
        found = element("ul", (element("li", each) for each in evidence)) if evidence else None
        note = (
            element("p", element("b", "The author states, without proof: "), notes[key])
            if key in notes
            else None
        )
        reference = "10" + "".join(f"({each})" for each in key)
        rows.append(
            (
                [element("b", reference), f" {point.topic}"],
                [found or element("p", "No evidence in these receipts.", class_="zkp-quiet"), note],
                point.limit,
            )
        )
    return table(
        "",
        ("Article", "In the receipts", "Receipts cannot show"),
        rows,
        "zkp-ruled zkp-article",
    )


def _evidence(trace: Trace, key: str) -> list[Content]:
    if key == "2b":
        return [
            prose(f"Source {name_of(trace.names, it.id)}, fixed as {it.id[:SHORT]}") for it in trace.sources
        ]
    if key == "2c":
        steps = trace.order.changes
        exact = f"{sum(step.exact for step in steps):,} of them proven exactly"
        return [f"{count_of(len(steps), 'step')} under Claims and results, {exact}"] if steps else []
    if key == "2e":
        sizes = [
            f"{name_of(trace.names, it.id)}: {rows_text(it.record)}" for it in trace.tables if not it.model
        ]
        return [prose("; ".join(first_few(sizes, 3 * _SHOWN)))] if sizes else []
    kinds = POINTS[key].kinds.split()
    edges = (
        each for each in (*trace.order.changes, *trace.order.facts) if each.proven and each.kind in kinds
    )
    drawn = (
        [f"Rows are drawn with the seed {seed}" for seed in sorted(shuffle_seeds(trace))]
        if key == "2a"
        else []
    )
    found = [summarize([it.statement], trace.records, trace.names).headline for it in edges if it.statement]
    return [*drawn, *found]
