"""The audit report: one HTML file without scripts that prints well, and holds the receipts that it describes."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime
from importlib.resources import files
from os import PathLike
from pathlib import Path, PurePath
from typing import Final

from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.wording import count_of, listed, name_of
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.formats.records import AssertedEntry
from zkp_nb.notebook.views.cards import Bundle, card, disclosed_rows, head, quiet, style, warnings
from zkp_nb.notebook.views.folding import opening_graph
from zkp_nb.notebook.views.governance import check_notes, governance
from zkp_nb.notebook.views.graph import unlinked_words
from zkp_nb.notebook.views.markup import Content, Element, element, folded, minified, prose, table, to_html
from zkp_nb.notebook.views.picture import legend, page_svg
from zkp_nb.notebook.views.summary import summarize
from zkp_nb.notebook.views.traceview import trace_graph, weakest_origin
from zkp_nb.notebook.views.words import limits, origin_words
from zkp_nb.util.files import save
from zkp_nb.util.version import package_version
from zkp_nb.verification.auditing import Audit, Endorsement, Finding
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.provenance.words import answers, model_caveat, remarks
from zkp_nb.verification.trust import FORGEABLE
from zkp_nb.verification.verdict import shape_of

_POLICY: Final = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"


def write_report(
    audit: Audit,
    path: str | PathLike[str],
    *,
    title: str | None = None,
    notes: Mapping[str, str] | None = None,
) -> Path:
    """Writes the report of an audit and returns its path. `.html` is added to a name without a suffix.

    Args:
        notes: the author's own statements, by point of Article 10; see `governance.POINTS`.

    Raises:
        ReceiptError: the file cannot be written.
        ZkpError: a note is for no point of the article.
    """
    check_notes(notes := notes or {})
    trace, title = audit.trace, str(title or "Audit report")
    sections = {
        "Checks": to_html(_checks(audit)),
        "Lineage": _lineage(trace),
        "Claims and results": to_html(_claims(trace, each) for each in trace.tables),
        "What is not proven": to_html(_not_proven(trace)),
        "Who and when": to_html(_who_and_when(audit)),
        "What is disclosed": to_html(_disclosed(trace)),
        "Data governance": to_html(quiet([_NO_ASSESSMENT]), governance(trace, notes)),
        "Receipts": to_html(_receipts(trace)),
    }
    anchors = {name: name.lower().replace(" ", "-") for name in sections}
    written = f"Written on {datetime.now(UTC):%Y-%m-%d at %H:%M} UTC by zkp-nb {package_version()}."
    header = to_html(
        element("h1", title),
        quiet([written]),
        verdict_banner(audit),
        overview(trace),
        quiet([_CHECK_IT]),
        element("nav", (element("a", name, href=f"#{anchor}") for name, anchor in anchors.items())),
    )
    body = "".join(
        f'<section id="{anchors[name]}"><h2>{name}</h2>{html}</section>\n' for name, html in sections.items()
    )
    css = style() + minified((files(__package__) / "report.css").read_text("utf-8"))
    html = (
        f'<!doctype html>\n<html lang="en"><head><meta charset="utf-8">'
        f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"{to_html(element('title', title))}<style>{css}</style></head>\n"
        f'<body><div class="zkp-card zkp-report" role="main">{header}\n{body}</div></body></html>\n'
    )
    return save(path, ".html", html.encode(), "The report")


_CHECK_IT: Final = (
    "This is the result on the author's machine, and anyone can edit a report's text. To check the receipts in it "
    "yourself, and get a report of your own, run `zkp audit FILE --report mine.html` on the HTML file."
)
_NO_ASSESSMENT: Final = (
    "The points of Article 10 of the EU AI Act, Regulation (EU) 2024/1689, with the statements that bear on them. "
    "This is an index of evidence, not an assessment of conformity."
)


def audit_bundle(audit: Audit) -> Bundle:
    """An audit's card: the top of its report."""
    return {"text/plain": str(audit), "text/html": card(verdict_banner(audit), _checks(audit))}


def verdict_banner(audit: Audit, reasons: int = 0) -> Element:
    """Returns the outcome of an audit, with its first `reasons`. Only a pass without exceptions is green."""
    waived = any(each.waived for each in audit.findings)
    tone, shape = ("failed", "✗") if not audit.ok else ("waived", "!") if waived else ("passed", "✓")
    shown = [each.detail for each in audit.failures or audit.findings if each.waived or not each.ok][:reasons]
    return element(
        "div",
        element("p", element("b", f"{shape} {audit.summary}")),
        _list(shown) if shown else None,
        class_=f"zkp-banner zkp-banner-{tone}",
    )


def overview(trace: Trace) -> Element:
    """Returns the numbers of tables, steps and facts."""
    steps = trace.order.changes
    counts = {
        "tables": len(trace.tables),
        "exact steps": sum(each.exact for each in steps),
        "weak steps": sum(each.proven and not each.exact for each in steps),
        "unproven steps": sum(not each.proven for each in steps),
        "proven facts": sum(each.proven for each in trace.order.facts),
        "receipts": len(trace.receipts),
    }
    tiles = (
        element("span", element("b", f"{number:,}"), " ", element("span", label), " ", class_="zkp-tile")
        for label, number in counts.items()
    )
    return element("div", tiles, class_="zkp-tiles zkp-overview")


def _checks(audit: Audit) -> Element:
    rows = [
        (
            element("span", "! allowed", class_="zkp-mark-waived")
            if each.waived
            else element("span", "✓ passed" if each.ok else "✗ failed", class_=f"zkp-mark-{each.ok}".lower()),
            each.rule,
            [prose(each.detail), _steps(each)],
        )
        for each in sorted(audit.findings, key=lambda each: (each.ok, not each.waived))
    ]
    caption = f"Policy: {audit.policy_name}" if audit.policy_name else "All checks"
    return table(caption, ("Result", "Rule", "Finding"), rows, "zkp-ruled zkp-findings")


def _steps(finding: Finding) -> Element | None:
    """The steps of a finding. Those of a failure are not folded, so that they are printed too."""
    if not finding.steps:
        return None
    steps = _list(finding.steps)
    return folded(count_of(len(finding.steps), "step"), steps) if finding.ok else steps


def _lineage(trace: Trace) -> str:
    graph = opening_graph(trace_graph(trace))
    try:
        picture = f"<figure>{page_svg(graph)}{to_html(legend(graph))}</figure>" if graph.nodes else ""
    except ImportError:
        picture = to_html(
            quiet(["The picture needs the package quickjs-ng: pip install 'zkp-nb[notebook]'."])
        )
    sentences = [each.sentence for each in answers(trace)] or ["No receipt says where a table came from."]
    return picture + to_html(_list(sentences))


def _claims(trace: Trace, about: Table) -> Element:
    # The claims of one receipt, such as those of a profile, are shown together.
    facts: dict[object, list[ProvenanceEdge]] = {}
    for each in about.facts:
        facts.setdefault(each.receipts if each.proven and not each.outputs else id(each), []).append(each)
    groups = [*([step] for step in about.steps), *facts.values()]
    intact = trace.unbroken(about.id)
    unlinked = [each.name for each in about.record.columns if each.name not in intact]
    role = f"A {NOUNS[about.model]}" if about.model else "Derived" if about.steps else "A source"
    return element(
        "article",
        element("h3", prose(name_of(trace.names, about.id))),
        quiet([f"{role}: {shape_of(about.record)}. Id {about.id}"]),
        warnings([unlinked_words(unlinked, len(about.record.columns))] if unlinked else []),
        (_claim(trace, each) for each in groups),
    )


def _claim(trace: Trace, edges: Sequence[ProvenanceEdge]) -> Element:
    first, origins = edges[0], {each.name: each.verdict.origin for each in trace.receipts}
    statements = [each.statement for each in edges if each.statement]
    caveats = warnings([text for each in edges for text in (each.doubt, each.weakness) if text])
    if not first.proven:
        return element(
            "div",
            head("asserted", "", prose(first.sentence)),
            caveats,
            quiet(why_no_proof(first.reason)),
            class_="zkp-claim",
        )
    summary = summarize(statements, trace.records, trace.names)
    line = head("proven" if first.exact else "weak", origins[first.receipts[0]], summary.headline)
    return element("div", line, summary.body, caveats, class_="zkp-claim")


def _not_proven(trace: Trace) -> Content:
    return [
        _list([*dict.fromkeys(_gaps(trace))]),
        quiet(
            [
                "Proofs say nothing about data or steps that have no receipt, and the author chose which to include."
            ]
        ),
    ]


def _gaps(trace: Trace) -> Iterator[str]:
    if (origin := weakest_origin(trace)) in FORGEABLE:
        yield f"Every proof relies on a setup {origin_words(origin)}."
    if trace.sources:
        sources = listed(name_of(trace.names, each.id) for each in trace.sources)
        yield f"Where {sources} came from, and whether the values are true. A commitment only fixes the content."
    for model in trace.models:
        caveat = model_caveat(trace, model.id, model.model)
        yield f"{name_of(trace.names, model.id)} is a {NOUNS[model.model]}. {caveat}"
    for each in (*trace.order.changes, *trace.order.facts):
        if not each.exact:
            yield each.weakness if each.proven else f"{each.sentence} {each.doubt}".strip()
    yield from limits((), [*dict.fromkeys(text for it in trace.receipts for text in it.verdict.assumptions)])
    yield from (each for each in remarks(trace) if not each.startswith("Proofs are of"))


def _who_and_when(audit: Audit) -> Content:
    trace = audit.trace
    entries: dict[tuple[str, str, bool], list[int]] = {}
    for each in trace.receipts:
        if each.file:
            log = (each.file.ledger_id, each.file.ledger_key, each.verdict.log_known)
            entries.setdefault(log, []).append(each.file.inclusion.index)
    logs = [
        (name, f"{min(found):,} to {max(found):,}", "known to the author" if known else "unknown", key)
        for (name, key, known), found in entries.items()
    ]
    # Subjects with the same signatures and stamps share a row.
    subjects: dict[tuple[Endorsement, ...], list[str]] = {}
    for each_table in trace.tables:
        found = audit.table_endorsements.get(each_table.id, ())
        subjects.setdefault(found, []).append(name_of(trace.names, each_table.id))
    for name, file_name in _file_names(trace).items():
        subjects.setdefault(audit.endorsements.get(name, ()), []).append(file_name)
    none = "No signature and no timestamp: nothing shows who made these, or when."
    rows = [
        (prose(listed(names)), _list([*map(str, found)]) if found else none)
        for found, names in subjects.items()
    ]
    return [
        table("Commitments and receipts", ("Of", "Signatures and timestamps"), rows, "zkp-ruled zkp-halves"),
        table("Logs", ("Log", "Entries", "Key", "Verification key"), logs, "zkp-ruled"),
    ]


def _disclosed(trace: Trace) -> Content:
    held = [each.file for each in trace.receipts if each.file]
    entries = {(file.ledger_id, index): it for file in held for index, it in sorted(file.leaves().items())}
    records = {table: record for file in held for table, record in file.records().items()}
    disclosure = Disclosure.of(entries.values(), records)
    rows = [row for row in disclosed_rows(disclosure) if row[0] != "result"]
    if disclosure.results:
        rows.append(
            ("results", "Those under Claims and results, with the exact sums and counts behind them.")
        )
    has_code = any(isinstance(each, AssertedEntry) and each.code for each in entries.values())
    return [
        element("p", f"Whoever has this file learns the following{', code included' if has_code else ''}."),
        warnings(disclosure.warnings),
        table("Public", (), rows, "zkp-ruled"),
    ]


def _file_names(trace: Trace) -> dict[str, str]:
    """A distinct file name for each valid receipt, without the author's folders."""
    names: dict[str, str] = {}
    for each in trace.receipts:
        if each.file:
            stem = PurePath(each.name.rpartition("#")[2]).name.removesuffix(SUFFIX)
            taken = f"{stem}{SUFFIX}" in names.values()
            names[each.name] = f"{stem}-{len(names) + 1}{SUFFIX}" if taken else f"{stem}{SUFFIX}"
    return names


def _receipts(trace: Trace) -> Content:
    names = _file_names(trace)
    rows: list[Sequence[Content]] = []
    for each in trace.receipts:
        if each.file:
            name, data = names[each.name], each.file.to_bytes()
            address = f"data:application/octet-stream;base64,{base64.b64encode(data).decode()}"
            # `ledger.embedded` finds receipts by these two attributes, in this order.
            link = element(
                "a", "Save", data_receipt=name, href=address, download=name, aria_label=f"Save {name}"
            )
            rows.append((name, each.verdict.status, element("code", hashlib.sha256(data).hexdigest()), link))
    left_out = len(trace.receipts) - len(rows)
    return [
        warnings([f"Not included: {count_of(left_out, 'receipt')} that did not verify."] if left_out else []),
        table(
            "In the HTML file; a printed copy has none",
            ("File", "Status", "SHA-256", ""),
            rows,
            "zkp-ruled zkp-files",
        ),
    ]


def _list(sentences: Sequence[str]) -> Element:
    return element("ul", (element("li", prose(each)) for each in sentences))
