"""`zkp audit`. It needs no data libraries."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zkp_nb.cli.output import data_file, say
from zkp_nb.cli.verify import allow_option, verifier_option
from zkp_nb.errors import MethodError
from zkp_nb.util.files import save

if TYPE_CHECKING:
    from zkp_nb.verification.auditing import Audit
    from zkp_nb.verification.verdict import Verifier


@click.command()
@click.argument("paths", nargs=-1, required=True, metavar="PATH...", type=data_file)
@click.option(
    "--policy",
    type=data_file,
    metavar="FILE",
    help="A TOML file with the setups and keys that you trust, and the claims that you require.",
)
@click.option(
    "--method", metavar="FILE|ID", help="The method that you approved, or its id. Anything else fails."
)
@click.option(
    "--report", type=data_file, metavar="FILE", help="Also write an HTML report that holds the receipts."
)
@click.option("--junit", type=data_file, metavar="FILE", help="Also write the findings as JUnit XML.")
@click.option("--markdown", type=data_file, metavar="FILE", help="Also write the findings as Markdown.")
@allow_option
@verifier_option
@click.option("--json", "as_json", is_flag=True, help="Print a JSON object.")
def audit(
    paths: Sequence[Path],
    policy: Path | None,
    method: str | None,
    report: Path | None,
    junit: Path | None,
    markdown: Path | None,
    allow: Sequence[str],
    verifier: Verifier,
    as_json: bool,
) -> int:
    """Decide whether to believe a set of receipts.

    PATH is a result, receipt, folder or report. The exit code is 0 only if every receipt verifies under a setup that
    you trust or own, every step is proven exactly, the policy is met, and nothing is left to trust but what
    you --allow.
    """
    from zkp_nb.verification import auditing
    from zkp_nb.verification.result_check import check_result, needs_result_check

    try:
        if needs_result_check(paths, method):
            result = check_result(paths, method, policy, verifier=verifier, allow=allow)
        else:
            result = auditing.audit(paths, policy, method=method, verifier=verifier, allow=allow)
    except (auditing.PolicyError, MethodError) as error:
        say(f"Error: {error}", err=True)
        return click.UsageError.exit_code
    return print_audit(result, report=report, junit=junit, markdown=markdown, as_json=as_json)


def print_audit(
    result: Audit,
    *,
    report: Path | None = None,
    junit: Path | None = None,
    markdown: Path | None = None,
    as_json: bool = False,
    lines: Iterable[str] | None = None,
) -> int:
    """Prints an audit, writes the files that were asked for, and returns the exit code.

    Args:
        lines: what to print before the verdict; by default the results and every finding.
    """
    if report is not None:
        from zkp_nb.views.report import write_report

        say(f"Wrote {write_report(result, report)}.", err=as_json)
    if junit or markdown:
        from zkp_nb.integrations import ci

        if junit:
            save(junit, ".xml", ci.junit_xml(result), "The JUnit file")
        if markdown:
            save(markdown, ".md", ci.markdown(result).encode(), "The Markdown file")
    if as_json:
        click.echo(json.dumps(result.to_json(), indent=2))
    else:
        for line in result.lines() if lines is None else lines:
            say(line)
    if not result or not as_json:
        for line in result.verdict_lines():
            say(f"Error: {line}" if result.status == "failed" else line, err=not result)
    return 0 if result else 1
