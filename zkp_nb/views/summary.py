"""What a card leads with: a headline, and figures in place of the sentences that are lists of numbers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.facts.sums import Means, Sums
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.wording import count_of, listed, name_of, names_of, quoted
from zkp_nb.verification.actions import actions_of, has_query, heading_of
from zkp_nb.verification.results import Results
from zkp_nb.verification.results.readers import READERS, results_of
from zkp_nb.views.figures import figure, inline_figures
from zkp_nb.views.markup import Content, Element, bullets, element, prose

_SHORT: Final = 200
"""Up to this length, a sentence about bounds or nulls is easier to read than a table."""

_KEY_FIGURES: Final = 4

_READ_AS_SENTENCES: Final = ("between", "total-between", "not-null", "conforms")

_TITLES: Final = {
    "null-count": "nulls",
    "min-max": "range",
    "quantile": "quantiles",
    "share": "share of rows",
    "group-by": "totals",
    "group-extremes": "range",
    "group-rates": "rate of rows",
    "confusion": "confusion matrix",
    "chi-squared": "chi-squared test",
    "t-test": "t-test",
    "auc": "AUC",
    "conforms": "schema",
    "opening": "values",
    "unique": "uniqueness",
    "not-null": "nulls",
}
"""Headline titles for the statement kinds whose names do not serve as one."""


class Summary(NamedTuple):
    """The readable form of some statements.

    Attributes:
        headline: one line.
        body: figures, and the sentences that they do not replace.
        complete: whether it holds every sentence, so that they need not be repeated.
    """

    headline: Element
    body: Element
    complete: bool = True


def summary_of(results: Results, sentence: str) -> Summary:
    """Returns the summary of a receipt; that of one without proofs is its sentence."""
    if not results.statements:
        return Summary(element("span", prose(sentence)), element("div"))
    return summarize(results.statements, results.records, names_of(results.records))


def summarize(statements: Sequence[Statement], records: Records, names: Mapping[str, str]) -> Summary:
    """Returns the summary of statements, in the order of their steps."""
    parts = [part for each in statements for part in each.parts]
    profile = {"null-count", "min-max"} <= {part.kind for part in parts}
    drawn = [part for part in parts if _is_drawn(part, names) or (profile and part.kind == "unique")]
    others = [part for part in parts if not any(part is each for each in drawn)]
    steps = [_step(part, records, names) for part in others]
    if len(parts) == 1 and others:
        return steps[0]
    items = (element("li", step.headline.children, step.body.children) for step in steps)
    listing = element("ul", items) if steps else None
    if not drawn:
        headline_text = prose(_count_headline(parts, names))
        return Summary(
            element("span", headline_text), element("div", listing), all(step.complete for step in steps)
        )
    results = Results(each for part in drawn for each in results_of(part, records, names))
    notes = [sentence_with_notes(part, records, names).removeprefix(part.sentence(names)) for part in drawn]
    notes += _rounding_notes(drawn, names)
    body: Content = [
        element("div", map(figure, results.tables), class_="zkp-figures" + " zkp-several" * (len(drawn) > 1)),
        listing,
        (element("p", prose(note.strip()), class_="zkp-quiet") for note in dict.fromkeys(notes) if note),
    ]
    headline = _figure_headline(drawn, results, profile)
    return Summary(element("span", prose(headline[0].upper() + headline[1:])), element("div", body), False)


def key_figures(fact: Statement, records: Records, names: Mapping[str, str]) -> Content:
    """Returns a fact as one line: its sentence, or what it measures in its table and the first figures."""
    sentence = sentence_with_notes(fact, records, names)
    if not _is_drawn(fact, names):
        return prose(sentence)
    results = Results(results_of(fact, records, names))
    if not results.tables:
        return prose(sentence)
    subject = _figure_headline([fact], results, False).removesuffix(f" in {name_of(names, fact.inputs[0])}")
    # A summary of groups, such as the ratio of their rates, says less than the groups do.
    main = results.tables[-1 if fact.kind == "group-rates" else 0]
    figures = inline_figures(main, _KEY_FIGURES) if not main.across and main.index != ("bin",) else []
    notes = " ".join([sentence.removeprefix(fact.sentence(names)), *_rounding_notes([fact], names)])
    return [prose(subject[0].upper() + subject[1:]), ": " if figures else None, figures, ".", prose(notes)]


def _step(part: Statement, records: Records, names: Mapping[str, str]) -> Summary:
    """The actions of a plan, or else the sentence."""
    is_short = has_query(part)
    text = heading_of(part, names) if is_short else sentence_with_notes(part, records, names)
    body = element("div", bullets(actions_of(part, records, names)) if is_short else None)
    return Summary(element("span", prose(text + _proven_columns(part, records))), body, not is_short)


def _rounding_notes(facts: Sequence[Statement], names: Mapping[str, str]) -> list[str]:
    """The prover picks the unit of a sum of floats, and a figure replaces the sentence that names it."""
    notes = (
        f"The sum of {quoted(total.column)} in {name_of(names, fact.inputs[0])} is rounded to a multiple of {unit:f}."
        for fact in facts
        if isinstance(fact, Sums | Means)
        for total in fact.columns
        if (unit := fact.rounding_of(total))
    )
    return [*dict.fromkeys(notes)]


def _proven_columns(part: Statement, records: Records) -> str:
    """For a step that only asserts some columns, how many it proves. Its weakness names the others."""
    if not part.unproven:
        return ""
    columns = len(records[part.outputs[0]].columns)
    return f" It proves {columns - len(part.unproven):,} of {count_of(columns, 'column')}."


def _is_drawn(part: Statement, names: Mapping[str, str]) -> bool:
    if part.kind in _READ_AS_SENTENCES:
        return len(part.sentence(names)) > _SHORT
    return part.kind in READERS


def _count_headline(parts: Sequence[Statement], names: Mapping[str, str]) -> str:
    steps = [part for part in parts if part.derived_ids]
    made = {each for step in steps for each in step.derived_ids}
    used = dict.fromkeys(each for part in steps or parts for each in part.inputs)
    sources = listed(name_of(names, each) for each in used if each not in made)
    if not steps:
        return f"{count_of(len(parts), 'fact')} about {sources}"
    ends = listed(name_of(names, each) for step in steps for each in step.derived_ids if each not in used)
    facts = f", with {count_of(len(parts) - len(steps), 'fact')}" if len(parts) > len(steps) else ""
    return f"{ends} from {sources} in {count_of(len(steps), 'step')}{facts}"


def _figure_headline(parts: Sequence[Statement], results: Results, profile: bool) -> str:
    titles = [*dict.fromkeys(map(_title, parts))]
    words = "profile" if profile else listed(titles) if len(titles) <= 3 else "statistics"
    columns = [*dict.fromkeys(column for each in results for column in each.columns)]
    by = [*getattr(parts[0], "by", ())] if len(parts) == 1 and parts[0].kind.startswith("group-") else []
    if not columns and not by:
        columns = [*dict.fromkeys(name for each in results for name, _ in each.group)]
    if columns := [each for each in columns if each not in by]:
        words += (
            f" of {listed(map(quoted, columns)) if len(columns) <= 3 else count_of(len(columns), 'column')}"
        )
    if len(parts) == 1 and (condition := next(iter(results)).condition):
        words += f" {'for' if columns else 'with'} {condition}"
    if by:
        words += f" by {listed(map(quoted, by))}"
    tables = {each.dataset: each.table for each in results}
    return f"{words} in {listed(name_of(tables, each) for each in tables)}"


def _title(part: Statement) -> str:
    if part.kind == "variance":
        return str(vars(part)["measure"])
    return _TITLES.get(part.kind, part.kind.replace("-", " "))
