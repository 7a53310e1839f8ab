"""An audit as JUnit XML and as Markdown, which CI systems show."""

from __future__ import annotations

from collections import Counter
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from zkp_nb.circuits.naming import fence
from zkp_nb.integrations.cards import escaped
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing import Audit, Finding
from zkp_nb.verification.auditing.conclusions import outcomes
from zkp_nb.verification.auditing.findings import MARKS


def junit_xml(audit: Audit) -> bytes:
    """One test case for each check and each open reservation. A failure that the policy allows is a skipped test."""
    of_failures = {finding.reservation.name for finding in audit.failures if finding.reservation}
    reservations: dict[str, str] = {
        reservation.name: str(reservation)
        for reservation in audit.reservations
        if reservation.name not in of_failures
    }
    if audit.verdict == "no-figures":
        reservations["no-figures"] = "No result remains, so nothing is confirmed."
    counts = {
        "tests": str(len(audit.findings) + len(reservations)),
        "failures": str(len(audit.failures) + len(reservations)),
        "errors": "0",
        "skipped": str(sum(map(_is_skipped, audit.findings))),
    }
    root = Element("testsuites")
    suite = SubElement(root, "testsuite", counts, name=printable(f"zkp audit {audit.policy_name}".strip()))
    seen = Counter[str]()
    for finding in audit.findings:
        seen[finding.rule] += 1
        case = SubElement(
            suite, "testcase", classname="zkp.audit", name=f"{finding.rule} {seen[finding.rule]}"
        )
        if _is_skipped(finding) or not finding.ok:
            body = SubElement(case, "skipped" if finding.ok else "failure", message=printable(finding.detail))
        else:
            body = SubElement(case, "system-out")
        # XML cannot hold control characters.
        body.text = "\n".join(
            map(printable, [str(finding), *(line for step in finding.steps for line in step.split("\n"))])
        )
    for name, message in reservations.items():
        case = SubElement(suite, "testcase", classname="zkp.audit", name=name)
        SubElement(case, "failure", message=message)
    indent(root)
    return bytes(tostring(root, encoding="utf-8", xml_declaration=True))


def _is_skipped(finding: Finding) -> bool:
    return finding.waived or finding.rule == "unchecked"


def markdown(audit: Audit) -> str:
    """The verdict and the results, then the checks that failed, that the policy excepts, and that passed."""
    groups: dict[str, list[Finding]] = {
        "Failed": [],
        "Not confirmed": [],
        "Allowed by the policy": [],
        "Not checked": [],
        "Passed": [],
    }
    titles = {"confirmed": "Passed", "unconfirmed": "Not confirmed", "failed": "Failed"}
    for finding in audit.findings:
        title = "Not checked" if finding.rule == "unchecked" else titles[finding.status]
        groups["Allowed by the policy" if finding.waived else title].append(finding)
    summary, *next_steps = audit.verdict_lines()
    lines = [f"## {MARKS[audit.status]} {escaped(summary)}", *(f"\n{escaped(step)}" for step in next_steps)]
    if results := outcomes(audit.trace):
        lines += ["", "### Proven results" if audit.ok else "### Results, not to be relied on", ""]
    for result in results:
        lines.append("- " + escaped(f"{fence(result.table.name)}: {result.origin} {result.caveat}".rstrip()))
        lines += (f"  - {escaped(fact.sentence)}" for fact in result.facts)
    for title, findings in groups.items():
        if findings:
            lines += ["", f"### {title}", ""]
            lines += (f"- **{finding.rule}:** {escaped(finding.detail)}" for finding in findings)
    return "\n".join(lines) + "\n"
