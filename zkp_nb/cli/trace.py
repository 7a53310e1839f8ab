"""`zkp trace`. It needs no data libraries."""

from __future__ import annotations

import json
import shutil
import sys
import textwrap
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from zkp_nb.cli.output import data_file, project_option, say
from zkp_nb.cli.verify import allow_option, conclude, ledger_keys_option, verdict_document, verifier_option
from zkp_nb.util.connection import current_connection

if TYPE_CHECKING:
    from zkp_nb.ledger.questions import Relatives
    from zkp_nb.verification.edges import ProvenanceEdge
    from zkp_nb.verification.provenance import Answer, Trace
    from zkp_nb.verification.verdict import Verifier

_NARROWEST: Final = 40
"""Columns of a terminal, at least."""

_SAID: Final = (
    "status", "kind", "inputs", "outputs", "sentence", "actions", "receipts", "doubt", "exact", "weakness",
)  # fmt: skip
"""What the JSON of a trace has of each step and fact."""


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
@ledger_keys_option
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
    return conclude(reservations, found.is_own_draft, as_json=as_json)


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
    return conclude(reservations, relatives.trace.is_own_draft, as_json=as_json) or int(is_asked)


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
        "receipts": [verdict_document(each.name, each.verdict) for each in trace.receipts],
    }
