"""The audit report: one HTML file without scripts that prints well, and holds the receipts that it describes."""

from __future__ import annotations

import base64
import hashlib
import os
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from importlib.resources import files
from operator import methodcaller
from os import PathLike
from pathlib import Path, PurePath
from typing import Final, TypeVar

from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed, name_of, quoted, value_text
from zkp_nb.formats.embedded import with_checksum
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.util.files import save
from zkp_nb.util.reasons import edit_parts
from zkp_nb.util.version import package_version
from zkp_nb.verification.auditing import Audit, Endorsement, Finding
from zkp_nb.verification.auditing.conclusions import is_publication, trace_as_trusted
from zkp_nb.verification.disclosure.plain_list import disclosure_of
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.provenance.words import model_caveat
from zkp_nb.verification.verdict import shape_of
from zkp_nb.views.cards import Bundle, card, head, quiet, style, warnings
from zkp_nb.views.folding import opening_graph
from zkp_nb.views.frontpage import (
    agreed_and_actual,
    audit_answer,
    data_and_method,
    has_basis,
    has_more_values,
    not_proven,
    overview,
    proven_results,
    published_tables,
    published_values,
    report_title,
    subject_line,
    verdict_banner,
    who_could_cheat,
)
from zkp_nb.views.governance import check_notes, governance, is_about_a_model
from zkp_nb.views.graph import unlinked_words
from zkp_nb.views.markup import (
    Content,
    Element,
    bullets,
    element,
    folded,
    minified,
    prose,
    table,
    to_html,
)
from zkp_nb.views.method import method_view
from zkp_nb.views.picture import NARROW, PAGE, graph_svg, is_strip, legend
from zkp_nb.views.published import all_values
from zkp_nb.views.summary import summarize
from zkp_nb.views.traceview import trace_graph
from zkp_nb.views.words import made_with_lines

_Audit = TypeVar("_Audit", bound=Audit)

_POLICY: Final = (
    "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'"
)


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
    audit = for_others(audit)
    trace = audit.trace
    title = str(title or report_title(audit))
    picture, is_small = _picture(trace)
    results = _sections({"Results": to_html(proven_results(trace))}, _CAVEATS[audit.status])
    front = {
        "Which data, which method": to_html(data_and_method(audit)) if has_basis(audit) else "",
        "What is not proven": to_html(not_proven(audit)),
        "What this relies on": to_html(who_could_cheat(audit)),
    }
    # A picture that needs a page of its own would push the answers off the first one.
    lineage = {"Lineage": picture} if picture else {}
    sections = {
        "All published values": to_html(all_published(audit)) if has_more_values(audit) else "",
        "Steps of the method": to_html(method_view(audit.method)) if audit.method else "",
        "Checks": to_html(checks_table(audit)),
        "Claims and results": to_html(claims_and_results(trace)),
        "Who and when": to_html(_who_and_when(audit)),
        "What is disclosed": to_html(_disclosed(trace)),
        "Data governance": to_html(quiet([_NO_ASSESSMENT]), governance(trace, notes))
        if notes or is_about_a_model(trace)
        else "",
        "Receipts": to_html(_receipts(trace), _enclosed_method(audit)),
    }
    fits = is_small and not trace.published
    front, sections = (front | lineage, sections) if fits else (front, lineage | sections)
    front["Check it yourself"] = to_html(_how_to_check(audit))
    written = f"Written on {datetime.now(UTC):%Y-%m-%d at %H:%M} UTC by zkp-nb {package_version()}"
    header = to_html(
        element("h1", title), subject_line(audit), quiet([f"{written} · {overview(trace)}"])
    ) + _answer(audit)
    links = element(
        "nav", (element("a", name, href=f"#{_anchor(name)}") for name in sections if sections[name])
    )
    first_page = f'<div class="zkp-front">{header}{results}{_sections(front)}{to_html(links)}</div>'
    html = standalone_page(title, f"{first_page}\n{_sections(sections)}")
    return save(path, ".html", with_checksum(html.encode()), "The report")


def report_style() -> str:
    """Returns the style sheet of a report."""
    return style() + minified((files(__package__) / "report.css").read_text("utf-8"))


def standalone_page(title: str, body: str) -> str:
    """Returns a page around some HTML, in the style of a report. It can run and load nothing."""
    css = report_style()
    return (
        f'<!doctype html>\n<html lang="en"><head><meta charset="utf-8">'
        f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"{to_html(element('title', title))}<style>{css}</style></head>\n"
        f'<body><div class="zkp-card zkp-report" role="main">{body}</div></body></html>\n'
    )


def for_others(audit: _Audit) -> _Audit:
    """The audit without what is true only on this machine: whom its user knows, and where its files are."""
    paths = (PurePath(receipt.name) for receipt in audit.trace.receipts)
    folders = {f"{path.parent}{os.sep}" for path in paths if path.is_absolute() and path.parent.name}
    findings = []
    for finding in audit.findings:
        detail = finding.for_others or finding.detail
        for folder in sorted(folders):
            detail = edit_parts(detail, methodcaller("replace", folder, ""))
        findings.append(replace(finding, detail=detail))
    return replace(audit, findings=tuple(findings), trace=trace_as_trusted(audit))


def _answer(audit: Audit) -> str:
    """The published values and the verdict. A doubt comes first, so that nobody reads the values without it."""
    banner = to_html(verdict_banner(audit, "report"))
    tables = to_html(published_values(audit)) if audit.trace.published else ""
    values = _sections({"Published values": tables}, _CAVEATS[audit.status])
    return values + banner if audit.checks_status == "confirmed" and not audit._shown else banner + values


def _how_to_check(audit: Audit) -> Content:
    steps = [
        "Open the verifier page `check-receipts.html` from the manual or a release of zkp-nb, and not from "
        "whoever sent you this. It works offline.",
        "Drop this HTML file on it.",
    ]
    if is_publication(audit.method):
        steps.append("Add the result's id, from a page that you know to be the author's.")
    elif audit.method:
        steps.append("Add the agreement id or the method, as you have it from whoever approved it.")
    command = f"zkp audit FILE{' --method ID' if audit.method else ''}"
    return [
        element("p", "Anyone can write a report. A browser is enough to get your own verdict:"),
        element("ol", (element("li", prose(step)) for step in steps)),
        quiet([f"With zkp-nb installed, `{command}` does the same."]),
    ]


def all_published(audit: Audit) -> Content:
    """Returns every published value."""
    tables = []
    for output in published_tables(audit):
        name = audit._shown_names[output.id]
        origin = ", from prepared data" if name in audit.prepared else ""
        tables.append([element("h3", name, origin), all_values(audit._shown_tables[output.id])])
    return [
        warnings(
            [] if audit.checks_status == "confirmed" else [f"These values are{_CAVEATS[audit.status][1:]}."]
        ),
        tables,
    ]


def _sections(sections: Mapping[str, str], caveat: str = "") -> str:
    return "".join(
        f'<section id="{_anchor(name)}"><h2>{name}{caveat}</h2>{html}</section>\n'
        for name, html in sections.items()
        if html
    )


def _anchor(heading: str) -> str:
    return heading.lower().replace(",", "").replace(" ", "-")


_CAVEATS: Final = {"confirmed": "", "unconfirmed": ", not confirmed", "failed": ", not to be relied on"}
_NO_ASSESSMENT: Final = (
    "The points of Article 10 of the EU AI Act, Regulation (EU) 2024/1689, with the statements that bear on them. "
    "This is an index of evidence, not an assessment of conformity."
)


def audit_bundle(audit: Audit) -> Bundle:
    """An audit's card: the verdict, the results and the checks."""
    checks = checks_table(audit)
    if audit._shown and audit.checks_status == "confirmed":
        checks = folded("Checks", checks)
    html = card(audit_answer(audit, has_reasons=False), checks)
    return {"text/plain": str(audit), "text/html": html}


def checks_table(audit: Audit) -> Element:
    """Returns the findings, the failures first."""
    # Only the steps of a failure are put in words, which takes time.
    has_failed_steps = any(finding.steps for finding in audit.failures)
    described = (*audit.trace.order.changes, *audit.trace.order.facts) if has_failed_steps else ()
    edges = {edge.description: edge for edge in described}
    rows = [
        (
            _mark(each),
            "signer" if each.rule == "handover" and is_publication(audit.method) else each.rule,
            [prose(each.detail), _steps(each, edges)],
        )
        for each in sorted(audit.findings, key=lambda each: (each.ok, not each.waived))
    ]
    caption = f"Policy: {audit.policy_name}" if audit.policy_name else ""
    return table(caption, ("Result", "Rule", "Finding"), rows, "zkp-ruled zkp-findings")


def _mark(finding: Finding) -> Element:
    if finding.waived or finding.rule == "unchecked":
        return element("span", "! allowed" if finding.waived else "? not checked", class_="zkp-mark-waived")
    if finding.status == "unconfirmed":
        return element("span", "? not confirmed", class_="zkp-mark-waived")
    return element("span", "✓ passed" if finding.ok else "✗ failed", class_=f"zkp-mark-{finding.ok}".lower())


def _steps(finding: Finding, edges: Mapping[str, ProvenanceEdge]) -> Content:
    """The steps of a finding. Those of a failure are also given in words, which are printed."""
    if not finding.steps:
        return None
    if difference := agreed_and_actual(finding):
        return difference
    whole = folded(count_of(len(finding.steps), "step"), bullets(finding.steps))
    if finding.ok or finding.rule == "lineage":  # its sentence names the steps that are at fault
        return whole
    actions = (" ".join(edges[step].actions) if step in edges else step for step in finding.steps)
    return [bullets(actions), whole]


def _picture(trace: Trace, signers: Mapping[str, Sequence[str]] | None = None) -> tuple[str, bool]:
    """The lineage graph, and whether it is readable in a strip of the first page."""
    whole = trace_graph(trace, signers)
    graph = opening_graph(whole, rows=20)  # The verdict stands above it.
    if not graph.nodes:
        return "", False
    # A trail's verdict has the count, which leaves out the other parts of a split that the picture shows.
    key = legend(whole, has_count=signers is None)
    # A trail is sent to people with phones. The style sheet shows the picture that fits.
    widths = [PAGE] if signers is None else [PAGE, NARROW]
    pictures = "".join(graph_svg(graph, width) for width in widths)
    return f"<figure>{to_html(key)}{pictures}</figure>", is_strip(graph)


def claims_and_results(trace: Trace) -> Content:
    """Returns each table with its steps and facts."""
    return [_claims(trace, about) for about in trace.tables]


def _claims(trace: Trace, about: Table) -> Element:
    # The claims of one receipt, such as those of a profile, are shown together.
    facts: dict[object, list[ProvenanceEdge]] = {}
    for each in about.facts:
        facts.setdefault(each.receipts if each.proven and not each.outputs else id(each), []).append(each)
    groups = [*([step] for step in about.steps), *facts.values()]
    intact = trace.unbroken(about.id)
    unlinked = [each.name for each in about.record.columns if each.name not in intact]
    role = f"A {NOUNS[about.model]}" if about.model else shape_of(about.record)
    role += "." if about.model or about.steps else ", a source."
    if about.model:
        role += f" {model_caveat(trace, about.id, about.model, is_fixed=True)}"
    return element(
        "article",
        element("h3", prose(name_of(trace.names, about.id)), " ", element("small", prose(role))),
        # A policy pins sources and models by their whole ids.
        element(
            "p", f"Id {about.id}", class_="zkp-quiet" + " zkp-screen" * bool(about.steps and not about.model)
        ),
        warnings([unlinked_words(unlinked, len(about.record.columns))] if unlinked else []),
        (_claim(trace, each) for each in groups),
    )


def _claim(trace: Trace, edges: Sequence[ProvenanceEdge]) -> Element:
    first, origins = edges[0], {each.name: each.verdict.origin for each in trace.receipts}
    caveats = warnings([text for each in edges for text in (each.doubt, each.weakness) if text])
    if not first.proven:
        line = head("asserted", "", prose(first.sentence))
        return element("div", line, caveats, quiet(why_no_proof(first.reason)), class_="zkp-claim")
    grade, origin = "proven" if first.exact else "weak", origins[first.receipts[0]]
    summary = summarize([each.statement for each in edges if each.statement], trace.records, trace.names)
    details = folded("Details", element("p", prose(first.sentence))) if first.heading else None
    line = head(grade, origin, summary.headline)
    return element("div", line, summary.body, caveats, details, class_="zkp-claim")


def _who_and_when(audit: Audit) -> Content:
    trace = audit.trace
    entries: dict[tuple[str, str, bool], list[int]] = {}
    for each in trace.receipts:
        if each.file:
            log = (each.file.ledger_id, each.file.ledger_key, each.verdict.log_known)
            entries.setdefault(log, []).append(each.file.inclusion.index)
    logs = [
        (
            name,
            f"{min(found):,} to {max(found):,}",
            "known to the report's writer" if known else "not confirmed",
            key,
        )
        for (name, key, known), found in entries.items()
    ]
    # Subjects with the same signatures and stamps share a row.
    tables: dict[tuple[Endorsement, ...], list[str]] = {}
    for each_table in trace.tables:
        found = audit.table_endorsements.get(each_table.id, ())
        tables.setdefault(found, []).append(name_of(trace.names, each_table.id))
    receipts: dict[tuple[Endorsement, ...], list[str]] = {}
    for name, file_name in _file_names(trace).items():
        receipts.setdefault(audit.endorsements.get(name, ()), []).append(file_name)
    if len(tables) == 1:
        tables = {found: ["every table"] for found in tables}
    if len(receipts) == 1:
        receipts = {found: ["every receipt"] for found in receipts}
    subjects = {found: [*tables.get(found, ()), *receipts.get(found, ())] for found in tables | receipts}
    none = "No signature and no timestamp: nothing shows who made these, or when."
    rows = [
        (prose(listed(names)), bullets(map(str, found)) if found else none)
        for found, names in subjects.items()
    ]
    return [
        table("", ("Of", "Signatures and timestamps"), rows, "zkp-ruled zkp-halves"),
        table("", ("Log", "Entries", "Key", "Verification key"), logs, "zkp-ruled"),
        quiet(made_with_lines(trace)),
    ]


def _disclosed(trace: Trace) -> Content:
    held = [receipt.file for receipt in trace.receipts if receipt.file]
    records = {table: record for file in held for table, record in file.records().items()}
    disclosure = disclosure_of(trace)
    data = [about for about in disclosure.tables if not about.intermediate]
    columns = {column for about in data for column in about.columns}
    # Tables that only serve a proof have generated names, but a step's own result may have further columns.
    between = {table for step in trace.order.changes for table in step.outputs} - {
        it.id for it in trace.tables
    }
    further = [column.name for table in sorted(between) for column in records[table].columns]
    further = [name for name in dict.fromkeys(further) if name not in dict(columns)]
    models = [f"{fence(about.name)} ({NOUNS[about.model]})" for about in data if about.model]
    sizes = [f"{about.rows:,}" for about in disclosure.tables if about.intermediate]
    lines = {
        "Every value of": [name_of(trace.names, output) for output in trace.published],
        "Row counts": [
            f"{fence(about.name)} {'at most ' * about.padded}{about.rows:,}"
            + f" in {len(about.partitions):,} partitions" * bool(about.partitions)
            for about in data
            if not about.model
        ]
        + ([f"tables made for the proofs: {', '.join(dict.fromkeys(sizes))}"] if sizes else []),
        "Columns, with their types": [
            *dict.fromkeys(quoted(name) for about in data if not about.model for name, _ in about.columns),
            *map(quoted, further),
        ],
        "Models, with their sizes but not their parameters": models,
        "Constants in the steps and claims": [
            *dict.fromkeys(value_text(it.value) for it in disclosure.constants)
        ],
    }
    rows: list[Sequence[Content]] = [
        (label, prose(", ".join(found))) for label, found in lines.items() if found
    ]
    if disclosure.steps:
        figures = ", with the exact sums and counts behind each figure" * bool(disclosure.results)
        rows.append(("Steps and results", f"Those under Claims and results{figures}."))
    if disclosure.properties:
        summary = (
            "Rough facts about columns and intermediate results, such as a wide range for the largest value."
        )
        rows.append(
            ("Properties of the data", [summary, folded("All of them", bullets(disclosure.properties))])
        )
    rows += (
        ("Code of an unproven step", element("span", code, class_="zkp-lines")) for code in disclosure.code
    )
    rows += (("Why a step is unproven", prose(reason)) for reason in dict.fromkeys(disclosure.reasons))
    return [
        element("p", "Whoever has this file learns the following."),
        warnings(disclosure.warnings),
        table("", (), rows, "zkp-ruled zkp-disclosed"),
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


def _enclosed_method(audit: Audit) -> Element | None:
    """With it, a reader needs only the method's id."""
    if audit.method is None:
        return None
    enclosed = {"data_method": audit.method.to_bytes()}
    if audit.standing and audit.standing.history:
        enclosed["data_history"] = audit.standing.history.canonical()
    return element("span", **{name: base64.b64encode(data).decode() for name, data in enclosed.items()})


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
        element("p", f"The HTML file holds {count_of(len(rows), 'receipt')}. A printed copy has none."),
        table(
            "",
            ("File", "Status", "SHA-256", ""),
            rows,
            "zkp-ruled zkp-files",
        ),
    ]
