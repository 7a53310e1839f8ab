"""`zkp agree` and `zkp check`, and what `zkp handover` and `zkp prove` do under an agreement."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from zkp_nb.cli.audit import audit, print_audit
from zkp_nb.cli.method import make, parse_rename
from zkp_nb.cli.output import data_file, details_option, say, tell
from zkp_nb.cli.questions import ask_question, require_only
from zkp_nb.cli.reading import Source, table_source
from zkp_nb.errors import MethodError

if TYPE_CHECKING:
    from zkp_nb.verification.auditing.requirements import Requirement
    from zkp_nb.verification.verdict import Verifier

_OF_MAKE: Final = (
    "name", "custodians", "organisation", "period", "rule", "publish", "variables", "renames", "no_check", "force",
    "quiet", "example", "public", "shown", "with_code", "with_rows", "without",
)  # fmt: skip
_OF_AUDIT: Final = ("allow", "policy", "report", "verifier", "as_json")


@click.command(params=[option for option in make.params if option.name in _OF_MAKE])
@click.argument("script", required=False)
@click.argument("arguments", nargs=-1)
@click.option(
    "--by",
    metavar="NAME",
    help="Your public name as a contributor to the trusted setup. An agreement needs it.",
)
@click.option(
    "--about",
    metavar="STORY",
    help="Write SCRIPT as a question about this publication: its link, its page or its result file. "
    "Without SCRIPT, list its tables and columns.",
)
@click.option(
    "--setup", metavar="public|FILE", help="Use the public setup, or that of a ceremony or an agreement."
)
@click.option(
    "--ledger", metavar="URL", help="File the agreement, its handovers and its results on this server."
)
@click.option("--rows", type=click.IntRange(min=1), help="Rows of the largest table. Default: 31,231.")
@click.option("--row-counts", is_flag=True, help="Also prove how many rows each step leaves, to within ten.")
@click.option("--out", type=data_file, metavar="FILE", help="Default: SCRIPT's name with .agreement.")
@details_option
def agree(
    script: str | None, arguments: Sequence[str], by: str | None, about: str | None,
    setup: str | None, rows: int | None, out: Path | None,
    name: str | None, custodians: Sequence[str], organisation: str, period: str, rule: str | None,
    publish: Sequence[str], variables: Sequence[str], renames: Sequence[str], no_check: bool, force: bool, quiet: bool,
    shown: bool, with_code: bool, with_rows: Sequence[str], without: Sequence[str],
    example: Path | None, public: Sequence[str], ledger: str | None, details: bool, row_counts: bool,
) -> None:  # fmt: skip
    """Approve a script, its custodians and a trusted setup.

    This RUNS the script on its dummy data, as zkp method make does. Put -- before the script's own options.

    SCRIPT may also be a method or an agreement that somebody proposes. Nothing is run then. Unless its setup is
    public, it gets your secret, so that its author cannot forge proofs. Give --custodian all the same, with the
    keys that you have from the custodians themselves, so that the proposer cannot slip in a key.

    It sizes the setup for the script, prints the method, and warns if --organisation or --period is missing.
    --details prints every step, and the rules for rounding and empty cells.

    SCRIPT may be a standard method, which needs no data. zkp method make NAME lists the settings of each:

    \b
      uk-gender-pay-gap, eu-pay-transparency, nyc-bias-audit
    """
    if about:
        require_only(("script", "about", "name", "out", "force", "no_check", "quiet"))
        ask_question(script, about, name, out, force=force, check=not no_check, quiet=quiet)
        return
    if script is None or by is None:
        raise click.UsageError("Missing argument 'SCRIPT'." if script is None else "Missing option '--by'.")

    from zkp_nb.cli.step_output import agree_lines
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories import agreement

    with progress_bar(quiet) as progress:
        agreed = agreement.agree(
            script, arguments, by=by, custodians=custodians, name=name, organisation=organisation, period=period,
            rule=rule, setup=setup, rows=rows, publish=publish, variables=variables,
            renames=dict(map(parse_rename, renames)), check=not no_check, out=out, force=force, progress=progress,
            shown=shown, with_code=with_code, with_rows=with_rows, without=without,
            example=example, public=public, ledger=ledger, row_counts=row_counts,
        )  # fmt: skip
    for line in agree_lines(agreed, details=details, quiet=quiet):
        say(line)
    if example:
        say(f"Wrote the example {example}, which shows dummy rows and the script.")


def withdraw(agreement: Path, reason: str, source: str | None) -> None:
    """`zkp handover --withdraw`."""
    from zkp_nb.circuits.naming import fence
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.stories.register import withdraw_handover

    for name in withdraw_handover(agreement, reason, sources=source or ()):
        tell("✓", f"The handover of {fence(name)} is withdrawn, and its results are off the public pages.")
    method = Method.read(agreement)
    if method.author_vouches:
        say("To replace it at the same link, publish the notebook again with --edition REASON.")
        say(
            f"To withdraw any other editions and answers too, run: zkp publish {method.page} --withdraw REASON"
        )
    else:
        say(f"To replace it, run: zkp handover FILE --method {agreement} --correction REASON --to KEY")


def unpublish_earlier(agreement: Path, *, current: bool = False) -> None:
    """`zkp handover --unpublish`, and with `current`, `--unpublish-all`."""
    from zkp_nb.circuits.wording import count_of
    from zkp_nb.stories.register import unpublish_results

    if count := unpublish_results(agreement, current=current):
        results = count_of(count, "result" if current else "earlier result")
        tell("✓", f"The public pages no longer serve {results}. The log keeps its entries.")
    elif current:
        say("The register has no result of this agreement.")
    else:
        say(
            "The register has no corrected or withdrawn result. To withdraw the current one, add --withdraw REASON. "
            "To only take it off the public pages, use --unpublish-all."
        )


def write_result(
    handovers: Sequence[str | Path],
    out: Path | None,
    *,
    quiet: bool,
    details: bool,
    script: Path | None = None,
) -> None:
    """`zkp prove` with handovers."""
    from zkp_nb.cli.step_output import disclosure_lines, filed_lines, proven_lines, sending_lines
    from zkp_nb.formats.bundles import bundle_kind
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.register import file_result
    from zkp_nb.stories.result import prove_result
    from zkp_nb.views.words import privacy_notes

    if len(handovers) == 1 and out is None and script is None and bundle_kind(handovers[0]) == "result":
        for line in filed_lines(file_result(handovers[0])):
            say(line)
        return
    with progress_bar(quiet) as progress:
        result = prove_result(
            *handovers, announce=None if quiet else say, out=out, progress=progress, script=script
        )
    for line in (*proven_lines(result), *result._comparison):
        say(line)
    if details or not quiet:
        for line in disclosure_lines(result.disclosed, details=details):
            say(line)
    for note in privacy_notes(result.disclosed):
        say(note, err=True)
    for line in sending_lines(result):
        say(line)


@click.command(params=[option for option in audit.params if option.name in _OF_AUDIT])
@click.argument("result", type=table_source)
@click.option(
    "--method", metavar="FILE|ID", help="Your agreement or method, or its id from a party that you trust."
)
@click.option(
    "--question",
    metavar="FILE|ID",
    help="For an answer: your question, or its id. --method then takes the article's id.",
)
@click.option(
    "--signer",
    "signers",
    multiple=True,
    metavar="KEY|DOMAIN",
    help="Someone whom you trust to sign an author's data: their public key, or their web domain, which is then "
    "asked. The check fails if a file is unsigned. May be repeated.",
)
@click.option(
    "--author",
    "authors",
    multiple=True,
    metavar="KEY",
    help="For a trail: the public key of someone who may have proven it. The check fails if anyone else has sealed "
    "a stretch. May be repeated.",
)
@click.option(
    "--steps",
    metavar="FILE|ID",
    help="For a trail: an earlier trail or delivered folder, or the id of its steps. The check fails unless the steps "
    "are the same.",
)
@click.option(
    "--period", metavar="TEXT", help="For a trail: fail unless every source is signed for this period."
)
@click.option(
    "--table", type=data_file, metavar="FILE", help="For a trail: a data file that must be its frame."
)
@click.option("--opening", type=data_file, metavar="FILE", help="The .opening file that came with --table.")
@click.option(
    "--online/--offline",
    default=None,
    help="With --offline, do not ask the agreement's ledger, and use the history in the result. By default, a result "
    "whose ledger does not answer is not confirmed. --online also requires that it has a ledger.",
)
@click.option(
    "--notebook",
    type=data_file,
    metavar="FILE",
    help="If the result is confirmed, also write it as a Jupyter notebook.",
)
@click.option(
    "--require",
    "requirements",
    multiple=True,
    type=click.Choice(["public-setup", "custodian", "no-prepared-data", "all-results", "all-signed"]),
    help="Fail unless the result has this too. May be repeated.",
)
@details_option
def check(
    requirements: Sequence[Requirement],
    details: bool,
    notebook: Path | None,
    online: bool | None,
    result: Source,
    method: str | None,
    question: str | None,
    signers: Sequence[str],
    authors: Sequence[str],
    steps: str | None,
    period: str | None,
    table: Path | None,
    opening: Path | None,
    policy: Path | None,
    report: Path | None,
    allow: Sequence[str],
    verifier: Verifier,
    as_json: bool,
) -> int:
    """Check a delivered folder, a trail or a result.

    The exit code is 0 only if it is confirmed.

    The folder of zkp.deliver and the trail of df.zkp.save_trail are confirmed by their --signer. The command prints
    the verdict and every step. Every file of a folder is checked.

    Any other RESULT is checked against its --method. It is a ZIP archive, with the outputs in its folder files.
    It may also be a folder, a report, or a link, which supplies the id and leads to the newest edition. The
    command prints the figures, their data and method, what you must still trust, any failed check, and the verdict.
    --details adds the checks that passed, and all that the result makes public.
    """
    from zkp_nb.cli.step_output import check_lines, next_step_after_check
    from zkp_nb.cli.trails import print_trail
    from zkp_nb.verification.auditing import PolicyError
    from zkp_nb.verification.auditing.requirements import with_requirements
    from zkp_nb.verification.register.links import is_link
    from zkp_nb.verification.result_check import check_result
    from zkp_nb.verification.trails.verdict import TrailAudit

    run_check = partial(
        check_result,
        policy=policy,
        verifier=verifier,
        question=question,
        signers=signers,
        authors=authors,
        steps=steps,
        period=period,
        table=table,
        opening=opening,
        allow=allow,
    )
    try:
        if is_link(result):
            content, method = _linked_result(str(result), method, online=online)
            checked = run_check(content, method, online=True)
        else:
            checked = run_check(result, method, online=online)
    except (PolicyError, MethodError) as error:
        say(f"Error: {error}", err=True)
        return click.UsageError.exit_code
    if isinstance(checked, TrailAudit):
        if notebook:
            say(f"{notebook} was not written, since a trail has no notebook.", err=True)
        return print_trail(checked.requiring(requirements), report, details=details, as_json=as_json)
    checked = with_requirements(checked, requirements)
    exit_code = print_audit(
        checked, report=report, as_json=as_json, lines=check_lines(checked, details=details)
    )
    if notebook and checked.status == "confirmed":
        from zkp_nb.views.notebook_file import write_confirmed_notebook

        say(f"Wrote the confirmed notebook {write_confirmed_notebook(checked, notebook)}.", err=as_json)
    elif notebook:
        say(f"{notebook} was not written, since the result is not confirmed.", err=True)
    next_step = next_step_after_check(checked, details=details, has_report=report is not None)
    if next_step and not as_json:
        say(next_step, err=not checked)
    return exit_code


def _linked_result(text: str, method: str | None, *, online: bool | None) -> tuple[bytes, str | None]:
    """The result to which a link leads, and the method or id under which to check it."""
    from zkp_nb.verification.editions.following import fetch_linked
    from zkp_nb.verification.register.fetching import fetch_file
    from zkp_nb.verification.register.links import parse_link
    from zkp_nb.verification.result_check import parse_id

    if online is False:
        raise MethodError("A link cannot be checked offline.", todo="Leave out --offline, or give a file.")
    link = parse_link(text)
    given_id = parse_id(method or link.agreement_id)
    content, own_id = fetch_linked(link, given_id, fetch_file)
    if given_id and not method:
        say("The id came from the link, so the verdict is only as reliable as the link's sender.", err=True)
    return content, own_id or method
