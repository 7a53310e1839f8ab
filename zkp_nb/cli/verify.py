"""`zkp verify` and `zkp page`. They need no data libraries."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from zkp_nb.cli.output import data_file, say, tell
from zkp_nb.cli.reading import FileOptions, Source, file_options, table_source
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.util.commands import shell_word
from zkp_nb.verification.reservations import NAMES, OWN_DRAFT, Reservation, read_allow, unconfirmed_line
from zkp_nb.views.words import SHAPES, grade_of_verdict, grade_words, limits

if TYPE_CHECKING:
    from zkp_nb.verification.verdict import Verdict, Verifier


def _read_keys(_: click.Context, option: click.Parameter, given: Sequence[str]) -> Sequence[str]:
    from zkp_nb.formats.note import NoteError, VerifierKey

    try:
        return [str(VerifierKey.parse(key)) for key in given]
    except NoteError as error:
        raise click.BadParameter(str(error), param=option) from None


def _read_pins(_: click.Context, option: click.Parameter, given: Sequence[str]) -> Mapping[str, str]:
    from zkp_nb.verification.pins import pin_format_error

    pins: dict[str, str] = {}
    for each in given:
        name, _equals, dataset = each.rpartition("=")
        if wrong := pin_format_error(name, dataset):
            raise click.BadParameter(f"{wrong} Write NAME=ID.", param=option)
        if pins.setdefault(name, dataset.lower()) != dataset.lower():
            raise click.BadParameter("One name is pinned to two ids.", param=option)
    return pins


def _read_query(_: click.Context, option: click.Parameter, file: Path | None) -> str | None:
    try:
        return None if file is None else file.read_bytes().decode("utf-8-sig")
    except OSError as error:
        raise click.BadParameter(f"{file} cannot be read: {error.strerror}.", param=option) from None
    except UnicodeDecodeError:
        raise click.BadParameter(f"{file} is not UTF-8 text.", param=option) from None


verifier_option = click.option(
    "--verifier",
    type=click.Choice(["auto", "native", "reference", "both"]),
    default="auto",
    show_default=True,
    help="native is compiled, and reference is pure Python. auto uses native if it is installed.",
)


ledger_keys_option = click.option(
    "--ledger-key",
    "keys",
    multiple=True,
    metavar="VKEY",
    callback=_read_keys,
    help="A log key that you trust, from zkp log. Unknown logs are then refused. May be repeated.",
)


def _read_allow(context: click.Context, parameter: click.Parameter, names: Sequence[str]) -> Sequence[str]:
    try:
        read_allow(names)
    except ZkpError as error:
        raise click.BadParameter(str(error)) from None
    return names


allow_option = click.option(
    "--allow",
    multiple=True,
    callback=_read_allow,
    metavar="WHAT",
    help=f"Accept this reservation: {', '.join(NAMES)}, or column=NAME. May be repeated.",
)


@click.command()
@click.argument("paths", nargs=-1, required=True, metavar="PATH...", type=data_file)
@verifier_option
@ledger_keys_option
@click.option(
    "--table",
    type=table_source,
    metavar="FILE",
    help="Also check that the receipt is about the table in this file.",
)
@click.option(
    "--opening",
    type=data_file,
    metavar="FILE",
    help="The opening of --table. Default: its path with .opening appended.",
)
@file_options
@click.option(
    "--pin",
    "pins",
    multiple=True,
    metavar="NAME=ID",
    callback=_read_pins,
    help="Require the table called NAME to have this id. May be repeated.",
)
@click.option(
    "--query",
    type=data_file,
    metavar="FILE",
    callback=_read_query,
    help="Also check that the receipt proves the SQL query in this file.",
)
@allow_option
@click.option("--json", "as_json", is_flag=True, help="Print a JSON array.")
def verify(
    paths: Sequence[Path],
    verifier: Verifier,
    keys: Sequence[str],
    table: Source | None,
    opening: Path | None,
    reading: FileOptions,
    pins: Mapping[str, str],
    query: str | None,
    allow: Sequence[str],
    as_json: bool,
) -> int:
    """Verify receipts offline, without the data.

    PATH is a receipt, a folder of receipts or an HTML report. The exit code is 0 only if all of them verify, each
    table file among them holds its proven table, and nothing is left to trust but what you --allow.

    To require certain steps, sources or signers, use `zkp audit`. Names alone prove nothing, so --pin
    takes all 64 digits of an id. With --query, --table must be the query's result. Of a .result file,
    --table verifies only the receipts about that table.

    The log keys of your own projects are known already. A receipt is refused if its checkpoint contradicts one that
    you have seen before, or that of another receipt in the same call.
    """
    from zkp_nb.circuits.naming import fence
    from zkp_nb.formats.bundles import bundle_kind
    from zkp_nb.formats.embedded import embedded_stretches, is_html
    from zkp_nb.verification.files_beside import check_files_beside
    from zkp_nb.verification.openings import SUFFIX
    from zkp_nb.verification.provenance.reading import receipts_at
    from zkp_nb.verification.verdict import name_clashes, verify_together, with_pins

    if isinstance(table, Path) and opening is None and (beside := Path(f"{table}{SUFFIX}")).exists():
        opening = beside
    if (table is None) != (opening is None):
        raise click.UsageError("--table and --opening go together.")
    if reading and table is None:
        raise click.UsageError("Options for reading a file go with --table.")
    held = None if table is None else reading.file(table)
    given = [each for path in paths for each in receipts_at(path).items()]
    if opening and len(paths) == 1 and bundle_kind(paths[0]):
        given = _about_table(given, opening)
    found = verify_together(
        [receipt for _, receipt in given], verifier=verifier, ledger_keys=keys, table=held, opening=opening,
        query=query, allow=allow,
    )  # fmt: skip
    named = dict(zip((name for name, _ in given), with_pins(found, pins), strict=True))
    files = check_files_beside(
        dict(given), named, paths, verifier, compared=table if isinstance(table, Path) else None
    )
    verdicts = list(files.verdicts.items())
    if as_json:
        click.echo(json.dumps([verdict_document(file, verdict) for file, verdict in verdicts], indent=2))
    else:
        for file, verdict in verdicts:
            _print_verdict(file, verdict)
        for finding in files.findings:
            if finding.ok:
                say(finding.detail)
        for name, about in name_clashes(verdict for _, verdict in verdicts).items():
            say(
                f"Note: what {len(about)} receipts call {fence(name)} is not one table; the ids tell which is meant."
            )
        for path in paths:
            if is_html(path) and embedded_stretches(path, 1):
                say(f"Note: {path} is a trail. Its signatures count in `zkp check FILE --signer KEY|DOMAIN`.")
        if not all(verdict.log_known for _, verdict in verdicts if verdict.valid):
            say(
                "Note: the log key identifies the ledger that recorded a receipt. To check whose ledger it is, "
                "ask its owner for the key that zkp log prints, and add --ledger-key KEY."
            )
    for file, verdict in verdicts:
        if not verdict.valid:
            say(f"Error: {file} is not accepted. {_complaint(file, verdict)}", err=True)
    if not all(verdict.valid for _, verdict in verdicts):
        return 1
    if table is None and not all(_holds_proven_files(path, verifier) for path in paths if bundle_kind(path)):
        return 1
    reservations = [reservation for _, verdict in verdicts for reservation in verdict.reservations]
    return conclude(reservations, any(verdict.is_own_draft for _, verdict in verdicts), as_json=as_json)


def _holds_proven_files(result: Path, verifier: Verifier) -> bool:
    """Whether the files in a result are those that its receipts prove. If not, it prints why."""
    from zkp_nb.verification.result_check import check_result

    failures = check_result(result, verifier=verifier, online=False).failures
    on_files = [finding for finding in failures if finding.rule == "file"]
    for finding in on_files:
        say(f"Error: {result} is not accepted. {finding.detail}", err=True)
    return not on_files


def conclude(reservations: Sequence[Reservation], is_own_draft: bool, *, as_json: bool) -> int:
    """Prints what is left to trust of valid receipts, and returns the exit code."""
    for reservation in dict.fromkeys(reservations):
        say(unconfirmed_line(reservation), err=True)
    if is_own_draft and not reservations and not as_json:
        say(OWN_DRAFT)
    return 1 if reservations else 0


@click.command()
@click.argument("receipts", nargs=-1, metavar="[PATH]...", type=data_file)
@click.option(
    "--out", type=data_file, default=Path("check-receipts.html"), show_default=True, help="The output file."
)
def page(receipts: Sequence[Path], out: Path) -> None:
    """Write an HTML page that verifies receipts offline.

    The page verifies receipts that are dropped onto it. Receipts in PATH, a file or a folder, are embedded and
    verified when the page opens. Given one .result of a notebook, it writes the page with its article.

    In Python, `receipt.save("adults.html")` writes such a page for one receipt.

    The page's content security policy blocks network access. Without receipts, it is identical for everyone with
    the same wheel, and the command prints its SHA-256. The sender of a page could have modified it, so save its
    receipts and drop them onto your own copy.
    """
    from zkp_nb.verification.provenance.reading import receipts_at
    from zkp_nb.verification.verdict import read_receipt
    from zkp_nb.views.page.result_page import write_result_page
    from zkp_nb.views.page.writing import write_page

    for path in receipts:
        agreement_id = _id_of_article(path)
        if agreement_id and len(receipts) == 1:
            say(f"Wrote {write_result_page(out, path, agreement_id)}, which shows the article and checks it.")
            return
        if agreement_id:
            say(
                f"Warning: the page gets only the receipts of {path}. For its article, give it alone.",
                err=True,
            )
    held = []
    for file, receipt in (each for path in receipts for each in receipts_at(path).items()):
        try:
            held.append((Path(file).name, read_receipt(receipt).to_bytes()))
        except ReceiptError as error:
            raise ReceiptError(f"{file}: {error.what}", why=error.why, todo=error.todo) from None
    written, digest = write_page(out, held)
    say(f"{written}, {written.stat().st_size / 2**20:.0f} MiB, SHA-256 {digest}")
    if held:
        say("Whoever opens it sees what its receipts say, and whether it is true.")
    else:
        say("Give it to whoever gets receipts. The same version writes the same file for everybody.")


def _id_of_article(path: Path) -> str:
    """Returns the agreement id of a result that has an article; "" for any other file."""
    from zkp_nb.formats.bundles import bundle_kind, open_bundle
    from zkp_nb.formats.methods.document import Method

    if bundle_kind(path) != "result":
        return ""
    with open_bundle(path, "result") as bundle:
        method = Method.in_bundle(bundle)
    return method.agreement_id if method.notebook else ""


def _print_verdict(file: str, verdict: Verdict) -> None:
    from zkp_nb.circuits.naming import fence
    from zkp_nb.circuits.wording import names_of
    from zkp_nb.verification.actions import outline_lines
    from zkp_nb.verification.wording import source_version_note

    grade = grade_of_verdict(verdict)
    if not verdict.valid or not verdict.status:
        say(f"{SHAPES[grade]} {file}: {grade_words(grade).upper()}")  # why is said on stderr
        return
    for table in verdict.published_tables:
        say(f"{file} publishes {fence(table.name)}:")
        for line in table.lines():
            say(f"    {line}")
    text, records = verdict.statement_text(), verdict.results.records
    steps = [step for statement in verdict.results.statements for step in statement.parts]
    if lines := outline_lines(steps, records, names_of(records)):
        status = text.removeprefix(verdict.sentence)
        text = "\n".join([lines[0] + status, *lines[1:], f"Details: {verdict.sentence}"])
    tell(f"{SHAPES[grade]} {file}:", text)
    for line in limits(verdict.weaknesses, verdict.assumptions):
        say(f"    {line}")
    for check in verdict.checks:
        if check.name in ("endorsements", "published", "rule", "table", "query", "pin"):
            say(f"    {check.detail}")
    for name, dataset in verdict.tables.items():
        note = (
            source_version_note(records[dataset])
            if verdict.status != "committed" and dataset in records
            else ""
        )
        say(f"    table  {dataset} is {fence(name)}{note and '.'}{note}")


def _about_table(
    receipts: Sequence[tuple[str, bytes | Path]], opening: Path
) -> list[tuple[str, bytes | Path]]:
    """The receipts of a result that name the table of an opening. If none does, all of them, which then fail."""
    from zkp_nb.verification.openings import Opening
    from zkp_nb.verification.verdict import read_receipt

    dataset = Opening.read(opening).dataset
    about = [(name, receipt) for name, receipt in receipts if dataset in read_receipt(receipt).spoken_of]
    return about or list(receipts)


def _complaint(file: str, verdict: Verdict) -> str:
    """Why a receipt is not valid."""
    from zkp_nb.formats.receipt import SUFFIX

    if not file.endswith(SUFFIX) and os.path.isfile(file + SUFFIX):
        return (
            f"If it is a data file, run `zkp verify {shell_word(file + SUFFIX)}` instead. {verdict.failure}"
        )
    return verdict.failure


def verdict_document(file: str, verdict: Verdict) -> dict[str, Any]:
    return {
        "file": file,
        "ok": verdict.ok,
        "valid": verdict.valid,
        "reservations": [reservation.to_json() for reservation in verdict.reservations],
        "trusted": verdict.trusted,
        "status": verdict.status,
        "unsupported": verdict.unsupported,
        "exact": verdict.exact,
        "weaknesses": verdict.weaknesses,
        "unproven": verdict.unproven,
        "reason": verdict.reason,
        "assumptions": verdict.assumptions,
        "sentence": verdict.sentence,
        "actions": verdict.actions,
        "published": verdict.published.to_json() if verdict.published else None,
        "published_tables": [table.to_json() for table in verdict.published_tables],
        "results": verdict.results.to_json(),
        "failure": verdict.failure,
        "origin": verdict.origin,
        "log_known": verdict.log_known,
        "tables": dict(verdict.tables),
        "checks": [vars(check) for check in verdict.checks],
    }
