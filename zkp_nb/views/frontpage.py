"""The first page of a report, which answers a reader's questions by itself, and the verdict of an audit's card."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterator, Sequence
from textwrap import shorten
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, name_of, steps_text
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.util.reasons import as_reason
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing import Audit, Endorsement, Finding
from zkp_nb.verification.auditing.conclusions import (
    Outcome,
    follows_method,
    is_publication,
    marks_authors_word,
    origin_and_caveat,
    outcomes,
    proof_gaps,
    risks,
    signatures_on,
    source_signers,
)
from zkp_nb.verification.auditing.datasets import dataset_sentence
from zkp_nb.verification.auditing.findings import Status, Unconfirmed
from zkp_nb.verification.auditing.verdicts import SHAPES, Medium, Words, verdict_words
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.reservations import Reservation, allow_options, column_of, how_to_accept
from zkp_nb.verification.signed_terms import term_differences
from zkp_nb.verification.trails.step_counts import count_steps, draw_of
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.editions import changes_view
from zkp_nb.views.markup import Content, Element, bullets, element, prose, table
from zkp_nb.views.plain_words import calm_words, proven_view
from zkp_nb.views.published import first_values, is_cut, key_line, source_lines
from zkp_nb.views.standard import standard_view
from zkp_nb.views.summary import key_figures

# Limits that keep the page to one sheet. The later sections have the rest.
_MAX_REASONS: Final = 3
_MAX_RESULTS: Final = 12
_MAX_PUBLISHED: Final = 4
_MAX_SOURCES: Final = 6
_MAX_GAPS: Final = 5
_MAX_LENGTH: Final = 240

# The readers of these media have no command line.
_WHERE_TO_CONFIRM: Final[dict[Medium, str]] = {
    "page": "add it under step 2",
    "sent-page": "add it under step 2",
    "sent-link": "add it under step 2",
    "viewer": "enter it above",
}

_VALUE_MARKS: Final = {
    "unconfirmed": element("span", " ? not confirmed", class_="zkp-mark-waived"),
    "failed": element("span", " ✗ audit failed", class_="zkp-mark-false"),
}


def banner(status: Status, headline: str, *content: Content) -> Element:
    """Returns a verdict that is not an audit's as a shape, words and a colour."""
    return words_banner(status, Words(status, SHAPES[status], headline), content, is_open=True)


def words_banner(status: Status, words: Words, *content: Content, is_open: bool = False) -> Element:
    """Returns the line of a verdict, which unfolds to its notes and the content."""
    line = element("b", f"{words.shape} ", prose(words.line))
    notes = (*words.notes, *words.checks)
    rest = element("div", [element("p", prose(note.sentence)) for note in notes], content)
    if not rest.children:
        body = element("p", line)
    else:
        labels = element("small", [f" · {note.label}" for note in notes if note.label])
        body = element("details", element("summary", line, labels), rest, **({"open": ""} if is_open else {}))
    return element("div", body, class_=f"zkp-banner zkp-banner-{words.tone}", data_status=status)


def next_steps(missing: Sequence[Unconfirmed], medium: Medium) -> Content:
    """Returns what the reader should do to confirm a result."""
    action = _WHERE_TO_CONFIRM.get(medium)
    steps = (f"{item.next_step} Then {action}." if action and item.command else str(item) for item in missing)
    return [element("p", element("strong", "Next: "), prose(step)) for step in dict.fromkeys(steps)]


def reservations_view(
    reservations: Sequence[Reservation], medium: Medium, *, is_trail: bool = False
) -> Content:
    """Returns what is left to trust, and how the reader accepts it in this medium."""
    if not reservations:
        return None
    names = [*dict.fromkeys(reservation.option for reservation in reservations)]
    if medium == "card":
        advice = f"pass `allow={json.dumps(names, ensure_ascii=False)}`"
    elif is_trail and medium != "viewer":
        advice = f"enter {allow_options(reservations)} under step 2"
    else:
        settings = [f"`allow.{name.replace('-', '_')} = true`" for name in names if not column_of(name)]
        if columns := [*filter(None, map(column_of, names))]:
            settings.append(f"`allow.columns = {json.dumps(columns, ensure_ascii=False)}`")
        advice = f"check it with a policy that has {listed(settings)}"
    return element("p", prose(how_to_accept(reservations, advice)))


def verdict_banner(
    audit: Audit,
    medium: Medium = "card",
    *,
    has_reasons: bool = True,
    has_count: bool = True,
    is_plain: bool = False,
) -> Content:
    """Returns the verdict of an audit. It is folded to one line if the reader need not act, except in a report.

    Args:
        has_count: say how many checks passed. A prover can change that number.
        is_plain: it is a story that has passed, and its reader gets plain words.
    """
    reasons = [finding for finding in audit.failures if finding.status == "failed"] or [
        finding
        for finding in audit.findings
        if finding.waived or not finding.ok or finding.rule == "unchecked"
    ]
    if audit.standing and audit.status != "failed":  # The headline says it.
        reasons = [finding for finding in reasons if finding.rule != "ledger"]
    lines: list[Content] = [_reasons(reasons)] if reasons and has_reasons else []
    if audit.status == "unconfirmed" and medium not in ("report", "register"):
        lines.append(next_steps(audit.unconfirmed, medium))
        lines.append(reservations_view(audit.reservations, medium))
    if audit.advice and medium == "card" and audit.status != "failed":
        lines.append(element("p", element("strong", "Next: "), prose(audit.advice)))
    if audit.checks_status == "confirmed" and (audit.method or medium in _WHERE_TO_CONFIRM):
        lines += (element("p", prose(sentence), class_="zkp-trust") for sentence in _trusted(audit))
    if audit.standing and audit.standing.page:
        link = element("a", "Open its page in the register", href=audit.standing.page, rel="noreferrer")
        lines.append(element("p", link))
    is_open = audit.checks_status != "confirmed" or medium == "report"
    words = audit._words(medium)
    if is_plain:
        words = calm_words(audit, words)
        lines.insert(0, proven_view(audit))
    if not has_count:
        words = words._replace(checks=tuple(note for note in words.checks if note.label))
    status = audit.checks_status if medium == "register" else audit.status
    return words_banner(status, words, lines, is_open=is_open)


def _trusted(audit: Audit) -> Iterator[str]:
    """Yields what the reader of a confirmed result must still trust."""
    signers = (signer for source in audit.trace.sources for signer in source_signers(audit, source))
    custodians = dict.fromkeys(fence(signer.name) for signer in signers if signer.is_custodian)
    custodians |= dict.fromkeys(map(fence, audit._signed.shares))
    if marks_authors_word(audit):
        yield "Data: The proofs cover the calculation. The author could have made up or edited the data."
    elif custodians:
        names = listed(first_few([*custodians], _MAX_SOURCES))
        yield f"Data: The proofs cover the calculation. That the data are true and complete is the word of {names}."
    for risk in risks(audit):
        if risk.topic == "Setup" and audit._signed.setup_maker:
            continue  # The verdict's notes have it.
        if risk.topic in ("Setup", "Prepared data") or (
            audit.method and risk.topic == "Method" and risk.is_open
        ):
            yield f"{risk.topic}: {risk.sentence}"


def _reasons(findings: Sequence[Finding]) -> Element:
    # A departure from the method must not be cut off. Outputs often share it, so only the first is drawn.
    departure = next(filter(agreed_and_actual, findings), None)
    sentences = [
        f"{'Allowed by the policy: ' * finding.waived}{_short(as_reason(finding.detail).summary)}"
        for finding in findings
        if finding is not departure
    ]
    first = element("li", prose(departure.detail), agreed_and_actual(departure)) if departure else None
    return element("ul", first, bullets(_cut(sentences, _MAX_REASONS, "Checks")).children)


def agreed_and_actual(finding: Finding) -> Element | None:
    """Returns the step of a method beside the step that was taken, if the finding has them."""
    steps = [step.subject for step in map(as_reason, finding.steps) if step.code == "differing-step"]
    if not steps:
        return None
    labelled = zip(("Agreed ", "Actual "), steps, strict=True)
    sides = (element("p", element("strong", label), text) for label, text in labelled)
    return element("div", sides, class_="zkp-difference")


def report_title(audit: Audit) -> str:
    """The subject, the organisation and the period, as far as they are known."""
    method = audit.method
    if method is None:
        tables = published_tables(audit) or [outcome.table for outcome in outcomes(audit.trace)]
        subject = listed(first_few([output.name for output in tables], _MAX_PUBLISHED)) if tables else ""
    elif audit.standard and method.name == audit.standard.settings.standard.name:
        subject = audit.standard.settings.standard.title
    else:
        subject = method.name
    if not subject:
        return "Audit report"
    terms = [method.organisation] if method else []
    terms += (handover.organisation for handover in audit.handovers.values())
    terms += [method.period] if method else []
    terms += (handover.period for handover in audit.handovers.values())
    coverage = ", ".join(dict.fromkeys(filter(None, terms)))
    # The sender may have chosen these names, so they must not pass for a verdict.
    return printable(without_ticks(f"Report on {subject}" + (f": {coverage}" if coverage else "")))


def subject_line(audit: Audit) -> Content:
    """Returns the organisation, the period and the date that the custodians state. An author hands nothing over."""
    dates = defaultdict[str, set[str]](set)
    for handover in audit.handovers.values():
        dates[", ".join(filter(None, (handover.organisation, handover.period)))].add(
            handover.date.partition("T")[0]
        )
    if audit.method and is_publication(audit.method):
        subjects = (
            element("p", element("b", without_ticks(text)), class_="zkp-subject") for text in dates if text
        )
        differences = term_differences(audit.method, audit.handovers)
        return [
            *subjects,
            *(element("p", prose(without_ticks(text)), class_="zkp-warning") for text in differences),
        ]
    return [
        element(
            "p",
            [element("b", without_ticks(subject)), " · "] if subject else None,
            f"Data handed over on {listed(sorted(days))}",
            class_="zkp-subject",
        )
        for subject, days in dates.items()
    ]


def overview(trace: Trace) -> str:
    """The numbers of tables, steps and facts."""
    if trace.published:  # A count of steps would not match those of the method.
        return f"{count_of(len(trace.published), 'published table')} · {count_of(len(trace.receipts), 'receipt')}"
    grades = count_steps(
        (table.grade, draw_of(table, trace.records)) for table in trace.tables if table.steps
    )
    counts = [
        count_of(len(trace.tables) - len(trace.models), "table"),
        *([count_of(len(trace.models), "model")] if trace.models else []),
        steps_text(grades) if grades else "0 steps",
        count_of(sum(fact.proven for fact in trace.order.facts), "proven fact"),
        count_of(len(trace.receipts), "receipt"),
    ]
    return " · ".join(counts)


def published_tables(audit: Audit) -> list[Table]:
    """The tables with published values, in the order of the method if there is one."""
    order = {name: position for position, name in enumerate(audit.method.outputs if audit.method else ())}
    tables = (output for output in audit.trace.tables if output.id in audit.trace.published)
    return sorted(tables, key=lambda output: order.get(split_version(output.record.name)[0], len(order)))


def has_more_values(audit: Audit) -> bool:
    """Whether the first page leaves out some published values, or shows them only as a notebook formats them."""
    published = audit.trace.published
    return bool(audit._shown) or len(published) > _MAX_PUBLISHED or any(map(is_cut, published.values()))


def published_values(audit: Audit, *, is_readers_check: bool = True) -> Content:
    """Returns the method's notebook, or else the published tables side by side.

    Each table is marked unless confirmed, in case it is copied alone. If the reader did not choose the
    agreement, as on a server's page, a notebook's results are marked as proven, and not as confirmed.
    """
    is_authors_word = marks_authors_word(audit)
    caution = None
    if is_authors_word and not is_readers_check:
        caution = words_banner(audit.status, verdict_words(audit._conclusion, "register"))
    if audit.method and audit._shown:
        # Imported on first use: most audits need no Markdown parser.
        from zkp_nb.verification.shown_text import CONFIRMED, PROVEN
        from zkp_nb.views.shown_notebook import NotebookView

        verdict = PROVEN if audit._mark == CONFIRMED and not is_readers_check else audit._mark
        return [
            caution,
            NotebookView(audit.method, verdict, is_authors_word=is_authors_word).whole(audit._shown),
        ]
    trace, blocks = audit.trace, []
    for output in published_tables(audit)[:_MAX_PUBLISHED]:
        _, caveat = origin_and_caveat(trace, output)
        rules = (rule for rule in audit.findings if (rule.rule, rule.table) == ("output", output.id))
        mark = _VALUE_MARKS.get(audit.status)
        blocks.append(
            element(
                "div",
                element("p", element("b", audit._shown_names[output.id]), mark),
                first_values(audit._shown_tables[output.id]),
                [element("p", prose(rule.detail)) for rule in rules],
                element("p", element("span", prose(caveat), class_="zkp-caveat")) if caveat else None,
            )
        )
    return [
        caution,
        element("div", blocks, class_="zkp-published" + " zkp-unreliable" * (audit.status == "failed")),
        quiet(["The rest is under All published values."] if has_more_values(audit) else []),
    ]


def data_and_method(audit: Audit) -> Element:
    """Returns the sources with their signers, and the method with its approvals."""
    trace = audit.trace
    sources = []
    last_signers = None
    for source in trace.sources[:_MAX_SOURCES]:
        signers = source_signers(audit, source)
        lines = source_lines(
            name_of(trace.names, source.id),
            source.record,
            signers,
            is_pinned=source.id in audit.policy.pinned_ids,
            dataset=dataset_sentence(audit, source.id),
            repeats_signers=signers == last_signers,
            is_signed=any(signature.counts for signature in signatures_on(audit, source)),
        )
        sources.append(lines)
        known = (signature for signature in signatures_on(audit, source) if signature.is_known)
        sources += (
            element("p", prose(signature.sentence), key_line(signature.statement.key)) for signature in known
        )
        last_signers = signers
    if (more := len(trace.sources) - _MAX_SOURCES) > 0:
        sources.append(quiet([f"And {more:,} more, under Who and when."]))
    return table(
        "", (), [("Data", sources or "No source is shown."), ("Method", _method(audit))], "zkp-basis"
    )


def _method(audit: Audit) -> Content:
    if (method := audit.method) is None:
        return "None was agreed. The author chose the steps."
    # An agreement needs no signature: its readers confirm it by its id.
    unsigned = None if method.setup else element("p", "Nobody has signed or dated it.")
    outcome = (
        "The results follow its steps, and no others."
        if follows_method(audit)
        else element("span", "✗ The receipts do not pass its checks.", class_="zkp-mark-false")
    )
    return [
        element(
            "p",
            element("b", method.name),
            None if method.setup else [", id ", element("code", method.id)],
            ". ",
            outcome,
        ),
        [*map(_approval, audit.method_endorsements)] or unsigned,
        None if audit.status == "failed" else standard_view(audit.standard),
    ]


def _approval(endorsement: Endorsement) -> Element:
    if endorsement.kind != "signature":
        return element("p", prose(str(endorsement)))
    name = element("b", endorsement.name)
    caveat = element(
        "em", "Anyone can sign under any name. To be sure who signed, ask them whether this is their key."
    )
    words: Content = (
        ["Approved by ", name, ", as required."]
        if endorsement.trusted
        else ["Approved as ", name, ". ", caveat]
    )
    return element("p", words, key_line(endorsement.key))


def has_basis(audit: Audit) -> bool:
    """Whether `data_and_method` adds to what the results and the risks say."""
    trace = audit.trace
    return bool(trace.published or audit.method) or any(
        source_signers(audit, source) for source in trace.sources
    )


def audit_answer(audit: Audit, *, has_reasons: bool = True) -> Content:
    """Returns the first page in short, for a card."""
    verdict = verdict_banner(audit, has_reasons=has_reasons)
    values = published_values(audit) if audit.trace.published else None
    return [
        subject_line(audit),
        [values, verdict] if audit.checks_status == "confirmed" and not audit._shown else [verdict, values],
        changes_view(audit),
        warnings([risk.sentence for risk in audit.unaccounted]),
        proven_results(audit.trace),
        data_and_method(audit) if has_basis(audit) else None,
    ]


def proven_results(trace: Trace) -> Content:
    """Returns the key figures of each table, beside the data that it came from. Published values are not repeated."""
    rows: list[Sequence[Content]] = []
    room, left_out = _MAX_RESULTS, 0
    found = [
        outcome for outcome in outcomes(trace) if outcome.facts or outcome.table.id not in trace.published
    ]
    for position, outcome in enumerate(found):
        claims = _claims(trace, outcome)
        # Later tables keep a line each, so that one table with many facts does not displace them.
        shown = claims[: max(room - (len(found) - position - 1), min(room, 1))]
        room, left_out = room - len(shown), left_out + len(claims) - len(shown)
        if shown:
            caveat = element("span", " ", prose(outcome.caveat), class_="zkp-caveat")
            origin = [prose(outcome.origin), caveat if outcome.caveat else None]
            rows.append((prose(fence(outcome.table.name)), [element("p", it) for it in shown], origin))
    if not rows:
        return None if trace.published else element("p", "No fact and no result is proven.")
    return [
        table("", ("Table", "Result", "From which data"), rows, "zkp-ruled zkp-results"),
        quiet([f"And {left_out:,} more, under Claims and results."] if left_out else []),
    ]


def _claims(trace: Trace, outcome: Outcome) -> list[Content]:
    statements = [fact.statement for fact in outcome.facts if fact.statement]
    if statements:
        return [key_figures(statement, trace.records, trace.names) for statement in statements]
    return [prose(_short(" ".join(action for step in outcome.table.steps for action in step.actions)))]


def not_proven(audit: Audit) -> Content:
    """Returns the gaps in the proofs."""
    *others, last = [*map(_short, proof_gaps(audit))] or [""]
    selection = (
        "That the method answers your question: see Steps of the method."
        if follows_method(audit)
        else "That nothing was left out: the author chose which receipts to include."
    )
    return bullets([*_cut(others, _MAX_GAPS, "Claims and results"), *filter(None, [last]), selection])


def who_could_cheat(audit: Audit) -> Content:
    """Returns the ways to cheat that remain, and those that are ruled out."""
    rows = [
        (
            element(
                "span",
                f"{'!' if risk.is_open else '✓'} {risk.topic}",
                class_="zkp-mark-waived" if risk.is_open else "zkp-mark-true",
            ),
            prose(shorten(risk.sentence, 2 * _MAX_LENGTH, placeholder=" …")),
        )
        for risk in risks(audit)
    ]
    return table("", (), rows, "zkp-findings zkp-risks") if rows else element("p", "No receipt verifies.")


def _cut(sentences: Sequence[str], limit: int, section: str) -> list[str]:
    more = len(sentences) - limit
    return [*sentences[:limit], f"And {more:,} more, under {section}."] if more > 1 else [*sentences]


def _short(text: str) -> str:
    return shorten(text, _MAX_LENGTH, placeholder=" …")
