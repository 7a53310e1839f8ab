"""`zkp export`: receipts in the formats of other tools."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, TypeVar

import click

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, project_option, say
from zkp_nb.cli.verify import allow_option
from zkp_nb.errors import ZkpError
from zkp_nb.util.files import save

Command = TypeVar("Command", bound=Callable[..., Any])

_receipts = click.argument("receipts", nargs=-1, required=True, metavar="PATH...", type=data_file)
_table = click.option(
    "--table", metavar="TABLE", help="Its name or id, if the receipts lead to several tables."
)
_file = click.option(
    "--file", type=data_file, help="The table's data file. It is checked with the .opening file beside it."
)


def _out(default: str) -> Callable[[Command], Command]:
    return click.option(
        "--out", type=data_file, default=Path(default), show_default=True, help="The output file."
    )


@click.group()
def export() -> None:
    """Export receipts to MLflow, OpenLineage, Croissant, in-toto or a dataset card.

    PATH is a receipt or a folder of receipts. All are verified first. Nothing is exported if one fails, or if
    something is left to trust that you do not --allow.
    """


@export.command()
@_receipts
@allow_option
@click.option("--run-id", help="Log to this run. Default: a new run, or that of MLFLOW_RUN_ID.")
def mlflow(receipts: Sequence[Path], allow: Sequence[str], run_id: str | None) -> None:
    """Log datasets, receipts and proven metrics to an MLflow run."""
    from zkp_nb.integrations import log_mlflow

    say(f"Logged to the run {log_mlflow(*receipts, allow=allow, run_id=run_id)}.")


@export.command()
@_receipts
@allow_option
@click.option("--namespace", default="zkp-nb", show_default=True, help="The namespace of jobs and datasets.")
@click.option("--out", type=data_file, help="Write JSON lines instead of using the configured transport.")
def openlineage(receipts: Sequence[Path], allow: Sequence[str], namespace: str, out: Path | None) -> None:
    """Send OpenLineage events with column-level lineage."""
    from zkp_nb.integrations import emit_openlineage, openlineage_events

    if out is None:
        say(f"Sent {len(emit_openlineage(*receipts, allow=allow, namespace=namespace))} events.")
        return
    events = openlineage_events(*receipts, allow=allow, namespace=namespace)
    from openlineage.client.serde import Serde

    say(str(save(out, ".jsonl", "".join(f"{Serde.to_json(it)}\n" for it in events).encode(), "The events")))


@export.command()
@_receipts
@allow_option
@_out("croissant.json")
@_table
@_file
@click.option("--description", help="The description of the dataset.")
@click.option("--license", help="The URL of its licence.")
@click.option("--url", help="Its home page.")
@click.option("--creator", multiple=True, help="An organisation that made it. Repeat for several.")
@click.option("--creator-person", multiple=True, help="A person who made it. Repeat for several.")
@click.option("--date-published", metavar="DATE", help="When it was published, such as 2026-03-31.")
def croissant(receipts: Sequence[Path], out: Path, creator_person: Sequence[str], **options: Any) -> None:
    """Write Croissant metadata for a table."""
    from zkp_nb.integrations import write_croissant

    options["creator"] += tuple({"@type": "Person", "name": name} for name in creator_person)
    say(str(write_croissant(*receipts, path=out, **options)))


@export.command()
@_receipts
@allow_option
@_out("README.md")
def card(receipts: Sequence[Path], allow: Sequence[str], out: Path) -> None:
    """Add a provenance section to a Hugging Face dataset card."""
    from zkp_nb.integrations import write_dataset_card

    say(str(write_dataset_card(*receipts, allow=allow, path=out)))


@export.command("in-toto")
@_receipts
@allow_option
@_out("receipts.intoto.jsonl")
@_table
@_file
@click.option("--unsigned", is_flag=True, help="Write the bare statement, for another tool to sign.")
def in_toto(
    receipts: Sequence[Path],
    allow: Sequence[str],
    out: Path,
    table: str | None,
    file: Path | None,
    unsigned: bool,
) -> None:
    """Write an in-toto attestation, signed with your key."""
    from zkp_nb.integrations import write_attestation

    say(str(write_attestation(*receipts, allow=allow, path=out, table=table, file=file, sign=not unsigned)))


@export.command()
@_receipts
@allow_option
@_out("metrics.json")
def metrics(receipts: Sequence[Path], allow: Sequence[str], out: Path) -> None:
    """Write the proven numbers as a flat JSON object, which DVC reads as metrics."""
    from zkp_nb.integrations import metrics

    say(
        str(
            save(
                out,
                ".json",
                json.dumps(metrics(*receipts, allow=allow), indent=2).encode() + b"\n",
                "The metrics",
            )
        )
    )


@export.command()
@click.option(
    "--witness",
    "witnesses",
    multiple=True,
    required=True,
    metavar="URL",
    envvar="ZKP_NB_WITNESS",
    help="A C2SP witness that knows this ledger's key. May be repeated.",
)
@_out("ledger.zkplog")
@project_option
def log(witnesses: Sequence[str], out: Path, folder: Path) -> None:
    """Write the whole ledger, freshly cosigned, for a reader who asks for all evaluations.

    It discloses every entry: the names, columns, queries and results of all tables, also of unrelated ones.
    """
    from zkp_nb.ledger.exporting import export_log
    from zkp_nb.proving.project import is_project

    if not is_project(folder):
        raise ZkpError(f"There is no project in {folder}.", todo="Name one with --project.")
    exported = export_log(open_project(folder).ledger, witnesses)
    say(str(save(out, ".zkplog", exported.to_bytes(), "The log")))
    say(
        f"It discloses all {len(exported.entries):,} entries. Review them with `zkp log` before you send it.",
        err=True,
    )
