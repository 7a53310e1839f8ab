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

from zkp_nb.cli.output import data_file, say, tell
from zkp_nb.cli.reading import FileOptions, Source, file_options, table_source
from zkp_nb.errors import ReceiptError
from zkp_nb.util.commands import shell_word
from zkp_nb.views.words import SHAPES, grade_of_verdict, grade_words, limits

if TYPE_CHECKING:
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


_allow_asserted = click.option(
    "--allow-asserted", is_flag=True, help="Accept asserted steps, which have no proof."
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
@_allow_asserted
@click.option(
    "--json",
    "as_json",
    is_flag=True,
    help="Print a JSON array. Its `unchecked_file` names a file beside a receipt that was not compared.",
)
def verify(
    paths: Sequence[Path],
    verifier: Verifier,
    keys: Sequence[str],
    table: Source | None,
    opening: Path | None,
    reading: FileOptions,
    pins: Mapping[str, str],
    query: str | None,
    allow_asserted: bool,
    as_json: bool,
) -> int:
    """Verify receipts offline, without the data.

    PATH is a receipt, a folder of receipts or an HTML report. The exit code is 0 only if all of them verify. A
    receipt that only asserts a step, or some of its columns, fails unless you pass --allow-asserted.

    A valid receipt is not necessarily one to believe: `zkp audit` decides that. Names alone prove nothing, so --pin
    takes all 64 digits of an id. With --query, --table must be the query's result. Of a .result file,
    --table verifies only the receipts about that table.

    The log keys of your own projects are known already. A receipt is refused if its checkpoint contradicts one that
    you have seen before, or that of another receipt in the same call.
    """
    from zkp_nb.circuits.naming import fence
    from zkp_nb.formats.bundles import bundle_kind
    from zkp_nb.formats.embedded import is_html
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
    files, receipts = [name for name, _ in given], [receipt for _, receipt in given]
    found = verify_together(
        receipts, verifier=verifier, ledger_keys=keys, table=held, opening=opening, query=query
    )
    verdicts = list(zip(files, with_pins(found, pins), strict=True))
    if as_json:
        documents = [
            _verdict_document(file, verdict) | {"unchecked_file": _unchecked_file(file, table)}
            for file, verdict in verdicts
        ]
        click.echo(json.dumps(documents, indent=2))
    else:
        for file, verdict in verdicts:
            _print_verdict(file, verdict)
        for name, about in name_clashes(verdict for _, verdict in verdicts).items():
            say(
                f"Note: what {len(about)} receipts call {fence(name)} is not one table; the ids tell which is meant."
            )
        _print_unchecked(verdicts, table)
        if any(map(is_html, paths)):
            say(
                "Note: the receipts in the HTML file were verified, not its text. `zkp audit` checks its values."
            )
    complaints = [(file, _complaint(file, verdict, allow_asserted)) for file, verdict in verdicts]
    for file, complaint in complaints:
        if complaint:
            say(f"Error: {file} is not accepted. {complaint}", err=True)
    return 1 if any(complaint for _, complaint in complaints) else 0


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
@click.argument("receipts", nargs=-1, required=True, metavar="PATH...", type=data_file)
@click.option("--to", "table", metavar="TABLE", help="The table to ask about, by name or id.")
@click.option(
    "--from",
    "sources",
    multiple=True,
    metavar="TABLE",
    help="An allowed source of the --to table. Repeat it for each source.",
)
@verifier_option
@_ledger_keys
@_allow_asserted
@click.option("--json", "as_json", is_flag=True, help="Print a JSON object.")
def trace(
    receipts: Sequence[Path],
    table: str | None,
    sources: Sequence[str],
    verifier: Verifier,
    keys: Sequence[str],
    allow_asserted: bool,
    as_json: bool,
) -> int:
    """Report where tables came from, using many receipts.

    PATH is a receipt or a folder of receipts. The exit code is 0 only if every receipt verifies and every step is
    proven. With --to, it is 0 only if that table came from the --from tables alone, by proven steps.

    TABLE is an unambiguous name, or at least 16 digits of an id. A joined table is a source too. --allow-asserted
    also accepts appended rows of unknown origin.
    """
    if sources and table is None:
        raise click.UsageError("--from asks where a table came from; name that one with --to.")
    from zkp_nb.verification.provenance import trace
    from zkp_nb.verification.provenance.words import report_lines, why_unproven

    found = trace(receipts, verifier=verifier, ledger_keys=keys)
    answer = None if table is None else found.came_from(table, *sources, allow_asserted=allow_asserted)
    if answer is None:
        trouble = why_unproven(found, allow_asserted=allow_asserted)
    else:
        trouble = "" if answer else "That is not proven."
    if as_json:
        click.echo(json.dumps(_trace_document(found, answer, ok=not trouble), indent=2))
    else:
        for line in report_lines(found, answer):
            _say_within(line.indent, line.text)
    if trouble:
        say(f"Error: {trouble}", err=True)
    return 1 if trouble else 0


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
    if not verdict.ok or not verdict.status:
        say(f"{SHAPES[grade]} {file}: {grade_words(grade).upper()}")  # why is said on stderr
        return
    for table in verdict.published_tables:
        say(f"{file} publishes {fence(table.name)}:")
        for line in table.lines():
            say(f"    {line}")
    text, records = str(verdict), verdict.results.records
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


def _unchecked_file(receipt_file: str, table: Source | None) -> str | None:
    """The file that a receipt is named after, if it exists and was not compared with it."""
    from zkp_nb.formats.receipt import SUFFIX

    beside = receipt_file.removesuffix(SUFFIX)
    is_checked = table is not None and os.path.realpath(beside) == os.path.realpath(table)
    return beside if beside != receipt_file and os.path.isfile(beside) and not is_checked else None


def _print_unchecked(verdicts: Sequence[tuple[str, Verdict]], table: Source | None) -> None:
    """Prints what a reader could take for verified: the file that a receipt is named after, and the log's owner."""
    accepted = {file: verdict for file, verdict in verdicts if verdict.ok}
    for file in accepted:
        if beside := _unchecked_file(file, table):
            say(
                f"Note: {beside} was NOT checked, and may differ from its receipt. "
                f"For a line that compares them, among other checks, run: zkp audit {shell_word(file)}"
            )
    if not all(verdict.log_known for verdict in accepted.values()):
        say(
            "Note: the log key identifies the ledger that recorded a receipt. To check whose ledger it is, "
            "ask its owner for the key that zkp log prints, and add --ledger-key KEY."
        )


def _complaint(file: str, verdict: Verdict, allow_asserted: bool) -> str:
    """Why a receipt is not accepted; empty where it is."""
    from zkp_nb.formats.receipt import SUFFIX

    if not verdict.ok and not file.endswith(SUFFIX) and os.path.isfile(file + SUFFIX):
        return (
            f"If it is a data file, run `zkp verify {shell_word(file + SUFFIX)}` instead. {verdict.failure}"
        )
    if verdict.status == "asserted" and verdict.ok and not allow_asserted:
        return "It holds no proof; --allow-asserted accepts it."
    if verdict.unproven and verdict.ok and not allow_asserted:
        return "It only asserts some of its columns; --allow-asserted accepts it."
    return verdict.failure


def _trace_document(trace: Trace, answer: Answer | None, *, ok: bool) -> dict[str, Any]:
    from zkp_nb.verification.provenance.words import bounds_document, remarks, result_origins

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
            for each in (result_origins(trace) if answer is None else [answer])
        ],
        "tables": tables,
        "remarks": [*remarks(trace)],
        "receipts": [_verdict_document(each.name, each.verdict) for each in trace.receipts],
    }


def _verdict_document(file: str, verdict: Verdict) -> dict[str, Any]:
    return {
        "file": file,
        "ok": verdict.ok,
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
