"""The text report of a trace: each table, then the derivations, then remarks."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from math import inf
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.wording import count_of, listed, name_of, quoted, rows_text
from zkp_nb.util.text import printable
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.outcome import why_no_proof

if TYPE_CHECKING:
    from zkp_nb.verification.provenance.tables import Answer, Table, Trace

SHORT: Final = 16
"""Digits of an id that are shown for comparison. Forging a table with the same prefix takes 2^64 trials."""

SHAPES: Final = {"committed": "●", "asserted": "~", "weak": "◐", "proven": "✓"}

_INDENT: Final = 4

_SHOWN: Final = 8
"""The maximum number of names or sentences that one sentence lists."""


class Line(NamedTuple):
    """A line of text, which may be wrapped to fit the output."""

    indent: int
    text: str


def report_lines(trace: Trace, about: Answer | None = None) -> Iterator[Line]:
    """The full report, or one answer with the tables along its derivation."""
    shown = trace.tables if about is None else about.tables
    for table in shown:
        yield from table_lines(trace, table, begins=about is not None and table.id in about.begins)
    if shown:
        yield Line(0, "")
    for answer in result_origins(trace) if about is None else [about]:
        yield Line(0, answer.sentence)
        for assumption in answer.assumptions:
            yield Line(_INDENT, printable(f"Assumed, not proven: {assumption}"))
    for remark in remarks(trace):
        yield Line(0, remark)


def result_origins(trace: Trace) -> list[Answer]:
    """The provenance of each final result of the trace."""
    return [trace.derivation(each.id) for each in trace.results]


def table_lines(trace: Trace, table: Table, *, begins: bool = False) -> Iterator[Line]:
    """A table, where it came from, and the facts about it.

    Args:
        begins: treat the table as a source, and omit its origin.
    """
    shape = SHAPES["committed" if begins else table.grade]
    size = NOUNS[table.model] if table.model else rows_text(table.record)
    yield Line(0, f"{shape} {_list_names(trace, [table.id])}, {size}, id {table.id[:SHORT]}")
    if begins:
        pass
    elif table.model and not table.steps:
        yield Line(_INDENT, f"A {NOUNS[table.model]}. {model_caveat(trace, table.id, table.model)}")
    elif not table.steps:
        yield Line(_INDENT, "A source. Nothing is said of where it came from.")
    elif len(table.steps) == 1:
        yield from _step_lines(f"From {_list_names(trace, table.parents)}, ", table.steps[0])
    else:
        yield Line(_INDENT, f"From {_list_names(trace, table.parents)}, by {len(table.steps)} steps:")
        for number, step in enumerate(table.steps, 1):
            yield from _step_lines(f"{number}. ", step)
    for fact in table.facts:
        # The report has already stated that a source's origin is unproven.
        if fact.outputs or fact.status == "proven":
            yield from _step_lines("Also ", fact)


def _step_lines(prefix: str, step: ProvenanceEdge) -> Iterator[Line]:
    first, *others = outline_step(step) or [sentence_with_status(step)]
    yield Line(_INDENT, prefix + first)
    if others:
        yield from (Line(2 * _INDENT, line) for line in (*others, f"Details: {step.sentence}"))


def outline_step(step: ProvenanceEdge) -> list[str]:
    """The status and heading of a plan, then its actions as a list; empty for any other step."""
    if not step.heading:
        return []
    return [sentence_with_status(step, step.heading), *(f"- {action}" for action in step.actions)]


def origin_sentence(trace: Trace, table: str, sources: Sequence[str], steps: Sequence[ProvenanceEdge]) -> str:
    """A sentence on where a table came from, and how much of that is proven."""
    if not steps:
        return f"Nothing is said of where {_list_names(trace, [table])} came from."
    unproven = [each for each in steps if not each.proven]
    if len(steps) == len(unproven) == 1:
        return " ".join(filter(None, (steps[0].sentence, steps[0].doubt)))
    who, whence = _list_names(trace, [table]), _list_names(trace, sources)
    if not unproven:
        return f"{who} came from {whence} by {count_of(len(steps), 'proven step')}."
    asserted = [each.sentence for each in unproven if each.status == "asserted"]
    doubts = [f"{each.sentence} {each.doubt}" for each in unproven if each.doubt]
    parts = [
        f"{_count_with_verb(len(sentences))} {what}: {_join_sentences(sentences)}"
        for sentences, what in ((asserted, "only asserted"), (doubts, "in doubt"))
        if sentences
    ]
    return f"{who} is said to have come from {whence} by {len(steps)} steps, of which {' And '.join(parts)}"


def model_dependency_note(trace: Trace, kinds: Mapping[str, str]) -> str:
    """The caveat for the models that a derivation uses besides its sources, given their kinds by id."""
    used = [f"the {NOUNS[kind]} {_list_names(trace, [table])}" for table, kind in kinds.items()]
    return f" It also depends on {_short_list(used)}." if used else ""


def unaccepted_models_text(trace: Trace, table: str, sources: Sequence[str], kinds: Mapping[str, str]) -> str:
    """Explains that a derivation uses models that the reader has not accepted, given their kinds by id."""
    who, whence = _list_names(trace, [table]), _list_names(trace, sources)
    return f"{who} did not come from {whence} alone.{model_dependency_note(trace, kinds)}"


def model_caveat(trace: Trace, table: str, kind: str, *, is_fixed: bool = False) -> str:
    """What the receipts do not show of a model.

    Args:
        is_fixed: the reader gave its id, or a date by which it was committed.
    """
    steps = (step for step in trace.order.changes if step.kind == "trained" and step.proven)
    if training := next((step.statement for step in steps if table in step.outputs), None):
        is_penalized = dict(training)["objective"].is_penalized
        penalty = "If its penalty is small," if is_penalized else "It has no penalty, so"
        return (
            "Its training is proven to within a bound on the gradient. "
            f"{penalty} collinear or rare features leave its coefficients to the sender."
        )
    unproven = f"{'The training of trees' if kind == 'trees' else 'Its training'} is not proven."
    if is_fixed:
        return unproven
    return (
        f"{unproven} Unless it was fixed before the sender knew the test labels, it can have memorized them."
    )


def weakness_note(steps: Sequence[ProvenanceEdge]) -> str:
    """The caveat for weak proven steps; `added_rows_note` covers those that add rows."""
    notes = [each.weakness for each in steps if each.proven and each.open_rows and not each.grows]
    if not notes:
        return ""
    return (
        f" {'One step is' if len(notes) == 1 else f'{len(notes)} steps are'} weak. {_join_sentences(notes)}"
    )


def asserted_columns_note(trace: Trace, table: str, columns: Sequence[str]) -> str:
    """The caveat for columns that depend on values that a step only asserts, or for its rows if there are none."""
    if not columns:
        return " But the choice of its rows may depend on values that are only asserted."
    return f" But {listed(map(quoted, columns))} of {_list_names(trace, [table])} {_is_or_are(columns)} only asserted."


def error_bounds_note(bounds: Mapping[str, Bound]) -> str:
    """The caveat for columns that the tolerances of the steps affect."""
    groups: dict[str, list[str]] = {}
    for name, bound in bounds.items():
        groups.setdefault(str(bound), []).append(quoted(name))
    unlimited = groups.pop(str(UNLIMITED), [])
    clauses = [
        f"{_short_list(names)} {_is_or_are(names)} accurate to within {bound}"
        for bound, names in groups.items()
    ]
    text = f" Over all steps, {_short_list(clauses)}." if clauses else ""
    if unlimited:
        text += (
            f" No bound covers {_short_list(unlimited)}: {'it depends' if len(unlimited) == 1 else 'they depend'} on "
            "approximate values in a way that can magnify their error, as a comparison does near its boundary."
        )
    return text


def bounds_document(bounds: Mapping[str, Bound]) -> dict[str, dict[str, float | None]]:
    """Bounds for JSON, which has no infinity: null means that there is no limit."""
    return {
        name: {part: None if number == inf else number for part, number in asdict(bound).items()}
        for name, bound in bounds.items()
    }


def added_rows_note(trace: Trace, grown: Sequence[str]) -> str:
    """The caveat for tables in the derivation that have rows which did not come from their parents."""
    if not grown:
        return ""
    have = "has" if len(grown) == 1 else "have"
    return (
        f" But {_list_names(trace, grown)} {have} further rows, and nothing is said of where these came from."
    )


def doubts_note(doubts: Sequence[ProvenanceEdge]) -> str:
    """The caveat for doubtful facts about tables in the derivation."""
    if not doubts:
        return ""
    sentences = _join_sentences([f"{each.sentence} {each.doubt}" for each in doubts])
    return f" But of what else is said of these tables {_count_with_verb(len(doubts))} in doubt: {sentences}"


def explain_missing_link(trace: Trace, table: str, sources: Sequence[str]) -> str:
    """Explains why the receipts do not show that a table came from these sources alone."""
    who, whence = _list_names(trace, [table]), _list_names(trace, sources)
    if all(table in trace.above(each) for each in sources):
        return f"It is the other way round: {whence} {_is_or_are(sources)} said to have come from {who}."
    roots = trace.roots(table, *sources)
    roots = tuple(root for root in roots if root == table or root not in {model.id for model in trace.models})
    others = [each for each in roots if each not in sources]
    if not others:
        return f"{who} did not come from {whence} alone: a step reads the table of a model as data."
    if others == [table]:
        return f"Nothing is said of where {who} came from."
    rest = _list_names(trace, others)
    if len(others) < len(roots):
        return f"{who} did not come from {whence} alone, but also from {rest}, of which nothing is said."
    return f"No receipt links {who} to {whence}: it goes back to {rest}."


def remarks(trace: Trace) -> Iterator[str]:
    """Remarks on the whole trace: duplicate names, unconnected receipts, and who must be trusted."""
    named = Counter(each.record.name for each in trace.tables)
    for name, number in named.items():
        if number > 1:
            same = [each.id for each in trace.tables if each.record.name == name]
            called = name_of({"": name}, "")
            yield f"{number} different tables are called {called}: {_list_names(trace, same, len(same))}."
    alone = [each.name for each in trace.apart]
    if alone:
        verb = "speaks" if len(alone) == 1 else "speak"
        yield printable(f"{listed(alone)} {verb} of no table that another receipt names.")
    for receipt in trace.receipts:
        if receipt.verdict.unsupported:
            yield printable(f"? {receipt.name} is not checked, and links nothing: {receipt.verdict.failure}")
        elif not receipt.verdict.valid:
            yield printable(f"✗ {receipt.name} does not verify, and links nothing: {receipt.verdict.failure}")
    valid = [each for each in trace.receipts if each.file]
    if assuming := [each.name for each in valid if each.verdict.assumptions]:
        which = listed(assuming) if len(assuming) <= _SHOWN else f"{len(assuming)} receipts"
        yield printable(f"Column types are assumed, not proven, in {which}: zkp verify lists them.")
    origins = {each.verdict.origin for each in valid if each.verdict.status == "proven"}
    if "dev" in origins:
        yield "Proofs are of a development setup: whoever made it could forge them."
    if "strangers" in origins:
        yield "Proofs are of a setup made by people whom you do not know: together they could forge them."
    logs = dict.fromkeys(each.file.ledger_id for each in valid if each.file and not each.verdict.log_known)
    if logs:
        yield printable(f"You do not know the key of {listed(logs)}: ask its owner whether it is theirs.")


def why_unproven(trace: Trace, *, allow_asserted: bool = False) -> str:
    """Why the trace is not fully proven; empty if it is."""
    edges = [*trace.order.changes, *trace.order.facts]
    newer = sum(each.verdict.unsupported for each in trace.receipts)
    refused = sum(not each.verdict.valid for each in trace.receipts) - newer
    asserted = 0 if allow_asserted else sum(each.status == "asserted" for each in edges)
    partial = 0 if allow_asserted else sum(bool(each.unproven) for each in edges)
    doubtful = sum(bool(each.doubt) for each in edges)
    problems = [
        f"{count_of(number, noun)} {one if number == 1 else many}"
        for number, noun, one, many in (
            (refused, "receipt", "does not verify", "do not verify"),
            (newer, "receipt", "is of a newer format", "are of a newer format"),
            (asserted, "statement", "is only asserted", "are only asserted"),
            (partial, "statement", "only asserts some columns", "only assert some columns"),
            (doubtful, "statement", "is in doubt", "are in doubt"),
        )
        if number
    ]
    return f"Not all of this is proven: {listed(problems)}." if problems else ""


def sentence_with_status(edge: ProvenanceEdge, sentence: str = "") -> str:
    """The sentence of a statement, or another in its place, prefixed with its proof status."""
    sentence = sentence or edge.sentence
    if edge.doubt:
        return f"in doubt: {sentence} {edge.doubt}"
    if edge.weakness:
        return f"proven, weak: {sentence} {edge.weakness}"
    return " ".join([f"{edge.status}: {sentence}", *why_no_proof(edge.reason)])


def _is_or_are(tables: Sequence[str]) -> str:
    return "is" if len(tables) == 1 else "are"


def _count_with_verb(count: int) -> str:
    return "one is" if count == 1 else f"{count} are"


def _join_sentences(sentences: Sequence[str]) -> str:
    more = len(sentences) - _SHOWN
    return " ".join(sentences[:_SHOWN]) + (f" And {more} more." if more > 0 else "")


def _list_names(trace: Trace, tables: Iterable[str], most: int = _SHOWN) -> str:
    return _short_list([name_of(trace.names, each) for each in tables], most)


def _short_list(names: Sequence[str], most: int = _SHOWN) -> str:
    return listed([*names[:most], *([f"{len(names) - most} more"] if len(names) > most else [])])
