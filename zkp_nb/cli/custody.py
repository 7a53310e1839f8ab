"""`zkp handover`, `zkp adopt` and `zkp slip`. Each imports what it needs when it runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import click

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, project_option, quiet_option, say, tell
from zkp_nb.cli.parties import withdraw, write_handover
from zkp_nb.cli.reading import FileOptions, Source, file_options, table_source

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
    quiet: bool,
) -> None:
    """Commit and sign the table in FILE, for an analyst.

    With an agreement as --method, it writes one CONFIDENTIAL file, NAME.handover, which holds the data. Otherwise
    send FILE with NAME.signed.zkp and NAME.signed.opening, which it writes beside FILE.
    """
    from zkp_nb.circuits.wording import listed
    from zkp_nb.formats.bundles import bundle_kind
    from zkp_nb.ledger.keys import required_signer
    from zkp_nb.methods.preflight import check_sources
    from zkp_nb.progress import progress_bar
    from zkp_nb.proving.project.handover import hand_over
    from zkp_nb.verification.handovers import handover_sentence

    if withdrawal is not None:
        if method is None or files or correction is not None or organisation or period or out or to:
            raise click.UsageError("--withdraw needs --method, and takes only --name besides.")
        withdraw(method, withdrawal, name)
        return
    if not files:
        raise click.UsageError("Missing argument 'FILE...'.")
    sources = [reading.file(file, files) for file in files]
    if method and bundle_kind(method):
        if any_method or (name and len(files) > 1):
            raise click.UsageError("An agreement excludes --any-method, and --name needs a single FILE.")
        write_handover(
            {name: sources[0]} if name else sources,
            method,
            organisation,
            period,
            outputs_only,
            out,
            folder,
            quiet,
            to=to,
            correction=correction,
        )
        return
    if to:
        raise click.UsageError("--to needs an agreement as --method.")
    if out or len(files) > 1:
        raise click.UsageError("--out and several files need an agreement as --method.")
    key, source = required_signer().key, sources[0]
    project = open_project(folder)
    if outputs_only:
        project.policy = replace(project.policy, outputs_only=True)
    with progress_bar(quiet) as progress:
        first = hand_over(
            project,
            source,
            name,
            method,
            progress,
            check_sources,
            organisation=organisation,
            period=period,
            any_method=any_method,
            correction=correction,
        )
    handovers = first, *first.others
    for signed in handovers:
        tell("✓", signed.dataset.receipt.sentence)
        say(f"  id          {signed.dataset.id}")
        say(f"  signed by   {key}")
        if signed.statement:
            say(f"  statement   {handover_sentence(signed.statement)}")
    sent = (str(path) for signed in handovers for path in (signed.receipt, signed.opening))
    say(f"Send {listed([source.name, *sent])} to the analyst, who runs zkp adopt.")
    say("The opening is as confidential as the table. Give readers the id and your key.")
    for note in (note for signed in handovers for note in signed.notes):
        say(f"Note on {source.name}: {note}", err=True)


@click.command()
@click.argument("file", type=table_source)
@_custodian_option
@file_options
@project_option
def adopt(file: Source, custodian: str | None, reading: FileOptions, folder: Path) -> None:
    """Adopt the table in FILE from its custodian.

    The two files of zkp handover must lie beside it. Your receipts about it then carry the custodian's signature.
    """
    from zkp_nb.proving.project.handover import adopt_file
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
    from zkp_nb.proving.project.slips import make_slips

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
def check(file: Path, custodian: str | None, receipts: Sequence[Path]) -> None:
    """Check the slip in FILE, and show its row."""
    from zkp_nb.verification.auditing.findings import unconfirmed_sentence
    from zkp_nb.verification.slips import check_slip

    checked = check_slip(file, custodian=custodian, receipts=receipts or None)
    tell("?" if checked.unconfirmed else "✓", str(checked))
    say(unconfirmed_sentence(checked.unconfirmed) if checked.unconfirmed else "Confirmed.")
    for missing in checked.unconfirmed:
        say(f"Next: {missing}")
