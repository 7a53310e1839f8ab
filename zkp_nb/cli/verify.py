"""`zkp verify`, `zkp trace` and `zkp page`. They need no data libraries."""

from __future__ import annotations

import json
import os
import shutil
import sys
import textwrap
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from zkp_nb.cli.output import data_file, project_option, say, tell
from zkp_nb.cli.reading import FileOptions, Source, file_options, table_source
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.util.commands import shell_word
from zkp_nb.util.connection import current_connection
from zkp_nb.verification.reservations import NAMES, OWN_DRAFT, Reservation, read_allow, unconfirmed_line
from zkp_nb.views.words import SHAPES, grade_of_verdict, grade_words, limits

if TYPE_CHECKING:
    from zkp_nb.ledger.questions import Relatives
    from zkp_nb.verification.edges import ProvenanceEdge
    from zkp_nb.verification.provenance import Answer, Trace
    from zkp_nb.verification.verdict import Verdict, Verifier

_NARROWEST: Final = 40
"""Columns of a terminal, at least."""

_SAID: Final = (
    "status", "kind", "inputs", "outputs", "sentence", "actions", "receipts", "doubt", "exact", "weakness",
)  # fmt: skip
"""What the JSON of a trace has of each step and fact."""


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


_ledger_keys = click.option(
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
@_ledger_keys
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
        click.echo(json.dumps([_verdict_document(file, verdict) for file, verdict in verdicts], indent=2))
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
    return _conclude(reservations, any(verdict.is_own_draft for _, verdict in verdicts), as_json=as_json)


def _holds_proven_files(result: Path, verifier: Verifier) -> bool:
    """Whether the files in a result are those that its receipts prove. If not, it prints why."""
    from zkp_nb.verification.result_check import check_result

    failures = check_result(result, verifier=verifier, online=False).failures
    on_files = [finding for finding in failures if finding.rule == "file"]
    for finding in on_files:
        say(f"Error: {result} is not accepted. {finding.detail}", err=True)
    return not on_files


def _conclude(reservations: Sequence[Reservation], is_own_draft: bool, *, as_json: bool) -> int:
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


@click.command()
@click.argument("receipts", nargs=-1, metavar="[PATH]...", type=data_file)
@click.option("--to", "table", metavar="TABLE", help="The table to ask about, by name or id.")
@click.option(
    "--from",
    "sources",
    multiple=True,
    metavar="TABLE",
    help="An allowed source of the --to table. Repeat it for each source. Alone, it lists what came from TABLE.",
)
@click.option("--column", help="With --from alone, list only the tables that depend on this column.")
@verifier_option
@_ledger_keys
@allow_option
@click.option("--json", "as_json", is_flag=True, help="Print a JSON object.")
@project_option
def trace(
    receipts: Sequence[Path],
    table: str | None,
    sources: Sequence[str],
    column: str | None,
    verifier: Verifier,
    keys: Sequence[str],
    allow: Sequence[str],
    as_json: bool,
    folder: Path,
) -> int:
    """Report where tables came from, using many receipts or the ledger.

    PATH is a receipt or a folder of receipts. The exit code is 0 only if every receipt verifies, and nothing is left
    to trust but what you --allow. With --to, that table must also have come from the --from tables alone.

    TABLE is an unambiguous name, or at least 16 digits of an id. A joined table is a source too.
    --allow asserted also accepts appended rows of unknown origin.

    Without a PATH, it asks the project's ledger, or the server in ZKP_NB_SERVER. --from alone then lists the tables
    that came from a table, and --to alone those that it came from. Of a table's versions, a name means the newest.
    """
    from zkp_nb.verification.provenance import trace
    from zkp_nb.verification.provenance.words import report_lines, why_unproven

    if column is not None and (receipts or table is not None):
        raise click.UsageError("--column needs --from, and neither a PATH nor --to.")
    if receipts:
        if sources and table is None:
            raise click.UsageError("--from asks where a table came from; name that one with --to.")
        found = trace(receipts, verifier=verifier, ledger_keys=keys, allow=allow)
    else:
        if table is None and len(sources) != 1:
            raise click.UsageError(
                "Give the PATH of some receipts, or ask the ledger with one --from or with --to."
            )
        from zkp_nb.cli.log import opened_ledger
        from zkp_nb.ledger.questions import Asker
        from zkp_nb.progress import progress_bar

        with opened_ledger(folder) as ledger, progress_bar() as progress:
            asker = Asker(ledger, verifier, keys, allow, progress)
            if table is None:
                relatives = asker.relatives(sources[0], "descendants", column)
            else:
                relatives = asker.relatives(table, "ancestors")
            sources = [asker.table(source).id for source in sources] if table is not None else ()
        if not (sources and relatives):
            return _list_relatives(relatives, is_asked=bool(sources), as_json=as_json)
        found, table = relatives.trace, relatives.table.id
    answer = None if table is None else found.came_from(table, *sources)
    if answer is None:
        trouble, reservations = why_unproven(found, allow_asserted=True), found.reservations
    else:
        trouble, reservations = (
            "" if answer or answer.reservations else "That is not proven.",
            answer.reservations,
        )
    if as_json:
        click.echo(json.dumps(_trace_document(found, answer, ok=not (trouble or reservations)), indent=2))
    else:
        for line in report_lines(found, answer):
            _say_within(line.indent, line.text)
    if trouble:
        say(f"Error: {trouble}", err=True)
        return 1
    return _conclude(reservations, found.is_own_draft, as_json=as_json)


def _list_relatives(relatives: Relatives, *, is_asked: bool, as_json: bool) -> int:
    """Prints the ledger's answer, and returns the exit code. `is_asked`: the table had to come from some sources."""
    from zkp_nb.cli.relatives import relatives_lines

    # A listing states the grade of each table, so an asserted step is an answer and no reservation.
    reservations = [
        reservation for reservation in relatives.trace.reservations if reservation.name != "asserted"
    ]
    if as_json:
        tables = [table.model_dump() for table in relatives]
        left = [reservation.to_json() for reservation in reservations]
        click.echo(
            json.dumps({"table": relatives.table.id, "tables": tables, "reservations": left}, indent=2)
        )
    else:
        for line in relatives_lines(relatives, is_from_server=bool(current_connection().server)):
            say(line)
    return _conclude(reservations, relatives.trace.is_own_draft, as_json=as_json) or int(is_asked)


def _say_within(indent: int, text: str) -> None:
    """Prints one line; on a terminal broken between words, so that what belongs together is seen."""
    if not sys.stdout.isatty():
        say(" " * indent + text)
        return
    width = max(shutil.get_terminal_size().columns, _NARROWEST)
    wrapper = textwrap.TextWrapper(width, " " * indent, " " * (indent + 2))
    wrapper.break_long_words = wrapper.break_on_hyphens = False
    for part in wrapper.wrap(text) or [""]:
        say(part)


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


def _trace_document(trace: Trace, answer: Answer | None, *, ok: bool) -> dict[str, Any]:
    from zkp_nb.verification.provenance.words import bounds_document, remarks

    def written(said: ProvenanceEdge) -> dict[str, Any]:
        return {name: getattr(said, name) for name in _SAID}

    tables = [
        {
            "id": table.id,
            "name": table.record.name,
            **({"rows": None, "max_rows": table.rows} if table.record.is_padded else {"rows": table.rows}),
            "model": table.model,
            "parents": table.parents,
            "steps": [*map(written, table.steps)],
            "facts": [*map(written, table.facts)],
        }
        for table in trace.tables
    ]
    return {
        "ok": ok,
        "answers": [
            {"ok": each.ok, "exact": each.exact, "assumptions": each.assumptions, "sentence": each.sentence}
            | {"bounds": bounds_document(each.bounds)}
            for each in (
                [trace.came_from(result.id) for result in trace.results] if answer is None else [answer]
            )
        ],
        "tables": tables,
        "remarks": [*remarks(trace)],
        "receipts": [_verdict_document(each.name, each.verdict) for each in trace.receipts],
    }


def _verdict_document(file: str, verdict: Verdict) -> dict[str, Any]:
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
