"""`zkp handover`, `zkp adopt` and `zkp slip`. Each imports what it needs when it runs."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

import click
from click.core import ParameterSource

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, details_option, project_option, quiet_option, say, tell
from zkp_nb.cli.parties import unpublish_earlier, withdraw
from zkp_nb.cli.reading import FileOptions, Source, file_options, table_source
from zkp_nb.cli.signing import adopt_reply
from zkp_nb.cli.verify import allow_option
from zkp_nb.verification.reservations import OWN_DRAFT

if TYPE_CHECKING:
    from zkp_nb.cli.handover_output import HandoverPrinter
    from zkp_nb.stories.custody.driver import HandoverOptions
    from zkp_nb.stories.custody.questions import OnFindings
    from zkp_nb.table import DataFile

_custodian_option = click.option(
    "--custodian", metavar="KEY", help="The public key that must have signed the table."
)


@click.command()
@click.argument("files", nargs=-1, metavar="FILE...", type=table_source)
@click.option("--name", help="The table's public name. Default: the file's name.")
@click.option(
    "--method", type=data_file, help="Sign the file for this agreement or method, and check its conditions."
)
@click.option("--organisation", default="", help="Whose data these are. Default: as the method requires.")
@click.option("--period", default="", help="The period that they cover. Default: as the method requires.")
@click.option(
    "--correction", metavar="REASON", help="Replace a table that you handed over. The reason is public."
)
@click.option(
    "--withdraw",
    "withdrawal",
    metavar="REASON",
    help="Withdraw your handover in the agreement's ledger. Give no FILE.",
)
@click.option("--dry-run", is_flag=True, help="Run every check and show the figures, but sign nothing.")
@click.option(
    "--accept",
    multiple=True,
    metavar="FINDING",
    help="Sign in spite of a finding that a refusal or the review names. May be repeated.",
)
@click.option(
    "--person",
    multiple=True,
    metavar="[SOURCE=]COLUMN",
    help="The column that identifies a person, or each-row, or none. Default: inferred. May be repeated.",
)
@click.option(
    "--leave-out",
    multiple=True,
    metavar="RESULT",
    help="Do not publish a shown result, such as cell_4. May be repeated.",
)
@click.option(
    "--on-findings",
    type=click.Choice(["publish", "leave-out", "stop"]),
    help="Answer for all findings that --accept does not name. Default: ask, or stop if nobody can be asked.",
)
@click.option("--ask/--no-ask", default=None, help="Ask about the review's findings. Default: in a terminal.")
@click.option(
    "--unpublish", is_flag=True, help="Take corrected and withdrawn results off the register's public pages."
)
@click.option(
    "--unpublish-all", is_flag=True, help="As --unpublish, and the current result too. Give no FILE."
)
@click.option("--any-method", is_flag=True, help="Do not limit the handover to --method.")
@click.option("--outputs-only", is_flag=True, help="Pad the table, so that its row count stays private.")
@click.option("--out", type=data_file, help="With an agreement, the file to write. Default: NAME.handover.")
@click.option(
    "--to",
    multiple=True,
    metavar="KEY",
    help="Encrypt the handover to this key of `zkp key encryption`. May be repeated.",
)
@file_options
@project_option
@details_option
@quiet_option
def handover(
    files: Sequence[Source],
    out: Path | None,
    to: Sequence[str],
    name: str | None,
    method: Path | None,
    organisation: str,
    period: str,
    correction: str | None,
    withdrawal: str | None,
    any_method: bool,
    outputs_only: bool,
    reading: FileOptions,
    folder: Path,
    dry_run: bool,
    accept: Sequence[str],
    person: Sequence[str],
    leave_out: Sequence[str],
    on_findings: OnFindings | None,
    ask: bool | None,
    unpublish: bool,
    unpublish_all: bool,
    details: bool,
    quiet: bool,
) -> int:
    """Commit and sign the table in FILE, for an analyst.

    With an agreement as --method, it writes one CONFIDENTIAL file, NAME.handover, which holds the data. Otherwise
    send FILE with NAME.signed.zkp and NAME.signed.opening, which it writes beside FILE.

    An agreement fixes how FILE is read, so it takes no reading options such as --sheet or --skip-rows.

    With --method, the signature is valid only for that method. The command prints the method, the figures that will
    be published and a privacy review, and stops at probable misreadings of FILE. --details prints the whole method,
    and every figure, note and bad cell.

    Several files, --to and --out need an agreement. With --withdraw, --name chooses the source. A correction and a
    withdrawal always unpublish the earlier results.
    """
    from zkp_nb.cli.handover_output import HandoverPrinter, print_refusal
    from zkp_nb.formats.bundles import bundle_kind
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.progress import progress_bar
    from zkp_nb.signing.files.findings import DataRefused
    from zkp_nb.stories.custody.driver import HandoverOptions
    from zkp_nb.stories.handover import HandoverFile, write_handover

    if ask is None:
        ask = all(stream and stream.isatty() for stream in (sys.stdin, sys.stdout))
    if unpublish_all and files:
        raise click.UsageError("--unpublish-all takes no FILE.")
    unpublish |= unpublish_all
    if withdrawal is not None or (unpublish and not files):
        others = (
            files,
            correction is not None,
            organisation,
            period,
            out,
            to,
            dry_run,
            accept,
            person,
            leave_out,
            on_findings,
        )
        if method is None or any(others):
            option = "--unpublish without FILE" if withdrawal is None else "--withdraw"
            raise click.UsageError(f"{option} needs --method, and takes only --name besides.")
        if withdrawal is not None:
            withdraw(method, withdrawal, name)
        if unpublish:
            unpublish_earlier(method, current=unpublish_all)
        return 0
    if unpublish and (dry_run or not (method and Method.read(method).ledger)):
        raise click.UsageError("--unpublish needs an agreement with a ledger, and excludes --dry-run.")
    if not files:
        raise click.UsageError("Missing argument 'FILE...'.")
    if dry_run and method is None:
        raise click.UsageError("--dry-run shows the figures of a method, so it needs --method.")
    sources = [reading.file(file, files) for file in files]
    printer = HandoverPrinter(details)
    show_review = printer.print_before_questions if ask else None
    options = HandoverOptions(
        organisation,
        period,
        any_method,
        correction,
        accept,
        dry_run,
        person,
        leave_out,
        show_review,
        on_findings=on_findings,
    )
    try:
        if not (method and bundle_kind(method)):
            if to:
                raise click.UsageError("--to needs an agreement as --method.")
            if out or len(files) > 1:
                raise click.UsageError("--out and several files need an agreement as --method.")
            _sign_beside_file(
                sources[0],
                name,
                method,
                folder,
                options,
                outputs_only=outputs_only,
                printer=printer,
                quiet=quiet,
            )
            return 0
        if any_method or (name and len(files) > 1):
            raise click.UsageError("An agreement excludes --any-method, and --name needs a single FILE.")
        tables = {name: sources[0]} if name else sources
        with progress_bar(quiet) as progress:
            outcome = write_handover(
                tables,
                method,
                options,
                progress,
                outputs_only=outputs_only,
                out=out,
                project=folder,
                to=to,
            )
    except DataRefused as refusal:
        print_refusal(refusal, details=details)
        return 1
    if isinstance(outcome, HandoverFile):
        printer.print_handover(outcome)
        if unpublish and not options.correction:  # A correction has done so.
            unpublish_earlier(method)
    else:
        printer.print_dry_run(outcome)
    return 0


def _sign_beside_file(
    file: DataFile,
    name: str | None,
    method_path: Path | None,
    folder: Path,
    options: HandoverOptions,
    *,
    outputs_only: bool,
    printer: HandoverPrinter,
    quiet: bool,
) -> None:
    """`zkp handover` without an agreement."""
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.ledger.keys import required_signer
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.custody.driver import hand_over

    required_signer()
    project = open_project(folder)
    if outputs_only:
        project.policy = replace(project.policy, outputs_only=True)
    method = Method.read(method_path) if method_path else None
    with progress_bar(quiet) as progress:
        outcome = hand_over(project, [(file, name)], method, options, progress)
    if outcome.preview and options.dry_run:
        printer.print_dry_run(outcome.preview)
    else:
        printer.print_signed_file(outcome, file.name)


@click.command()
@click.argument("file", type=table_source)
@click.option(
    "--custodian", "--signer", metavar="KEY", help="The public key that must have signed the table."
)
@file_options
@project_option
def adopt(file: Source, custodian: str | None, reading: FileOptions, folder: Path) -> None:
    """Take over a signer's reply, or a custodian's table.

    Given a .signed reply to your request, it checks the signer's setup and commitments. Every story that you publish
    from those values then carries the signature.

    Given a table, the two files of zkp handover must lie beside it. Your receipts about it then carry the custodian's
    signature.
    """
    from zkp_nb.formats.bundles import bundle_kind

    if bundle_kind(file) in ("signed", "request"):
        is_default = click.get_current_context().get_parameter_source("folder") is ParameterSource.DEFAULT
        adopt_reply(Path(file), custodian, None if is_default else folder)
        return
    from zkp_nb.signing.signed_tables import adopt_file
    from zkp_nb.verification.handovers import handover_sentence

    for dataset, receipt in adopt_file(open_project(folder), reading.file(file), custodian):
        tell("✓ Adopted.", dataset.receipt.sentence)
        say(f"  id          {dataset.id}")
        for signature in receipt.signatures_on(dataset.id):
            say(f"  signed by   {signature.key}")
        for statement in receipt.handovers_of(dataset.id):
            say(f"  statement   {handover_sentence(statement)}")
        if not receipt.handovers_of(dataset.id):
            say(
                "Note: It has no handover statement, which a new method needs. The custodian can hand it over again."
            )
    if custodian is None:
        say("Anyone can use any name: require the custodian's key with --custodian KEY.")


@click.group()
def slip() -> None:
    """Make or check proofs that a person's row is in a signed table."""


@slip.command()
@click.argument("file", type=table_source)
@click.option(
    "--by", required=True, metavar="COLUMN", help="The column that identifies a row and names its slip."
)
@click.option(
    "--out", type=data_file, default=Path("slips"), show_default=True, help="The folder for the slips."
)
@click.option(
    "--column",
    "columns",
    multiple=True,
    metavar="COLUMN",
    help="Show only this column and --by. May be repeated.",
)
@click.option(
    "--only", multiple=True, metavar="VALUE", help="Only the row with this value of --by. May be repeated."
)
@file_options
@quiet_option
def make(
    file: Source,
    by: str,
    out: Path,
    columns: Sequence[str],
    only: Sequence[str],
    reading: FileOptions,
    quiet: bool,
) -> None:
    """Write a slip for each row of the handed-over table in FILE.

    Nothing is logged. Run it again to resume.
    """
    from zkp_nb.circuits.wording import count_of
    from zkp_nb.stories.custody.slips import make_slips

    slips = make_slips(reading.file(file), by=by, out=out, columns=columns, only=only, quiet=quiet)
    kept = f", and kept {slips.kept:,} from before" if slips.kept else ""
    say(
        f"Wrote {count_of(len(slips.files) - slips.kept, 'slip')} to {out}{kept}. Give each person only their own."
    )
    for warning in slips.warnings:
        say(f"Warning: {warning}", err=True)


@slip.command()
@click.argument("file", type=data_file)
@_custodian_option
@click.option(
    "--receipts",
    multiple=True,
    type=data_file,
    help="A receipt, folder or report that must be computed from the table. May be repeated.",
)
@click.option(
    "--method",
    metavar="FILE|ID",
    help="With a result as --receipts: its agreement id, which also confirms the setup.",
)
@allow_option
def check(
    file: Path, custodian: str | None, receipts: Sequence[Path], method: str | None, allow: Sequence[str]
) -> int:
    """Check the slip in FILE, and show its row.

    The exit code is 0 only if you gave its --custodian, and nothing is left to trust but what you --allow.
    """
    from zkp_nb.verification.auditing.verdicts import unconfirmed_sentence
    from zkp_nb.verification.slips import check_slip

    if method is not None:
        from zkp_nb.cli.audit import print_audit
        from zkp_nb.verification.result_check import check_result

        if not receipts:
            raise click.UsageError("--method confirms a result. Give that with --receipts.")
        result = check_result(receipts, method, allow=allow)
        if result.failures or result.reservations:
            return print_audit(result, lines=map(str, result.failures))
        if (
            not result.is_draft
        ):  # The slip must be about the result's table, and so under the setup that it confirms.
            allow = [*allow, "draft"]
    checked = check_slip(file, custodian=custodian, receipts=receipts or None, allow=allow)
    tell("?" if checked.unconfirmed else "✓", str(checked))
    if checked.ok:
        say(OWN_DRAFT if checked.is_own_draft else "Confirmed.")
        return 0
    say(unconfirmed_sentence(checked.unconfirmed))
    for missing in checked.unconfirmed:
        say(f"Next: {missing}")
    for reservation in checked.reservations:
        say(str(reservation))
    return 1
