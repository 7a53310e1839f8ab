"""`zkp serve`, `zkp backup` and `zkp keys`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from zkp_nb.errors import LedgerError

if TYPE_CHECKING:
    from zkp_nb.server.state import SqlState

_ROLES = ("reader", "submitter", "prover", "auditor", "admin")

_config = click.option(
    "--config", type=click.Path(path_type=Path), envvar="ZKP_CONFIG", help="Settings file (TOML)."
)


@click.command()
@_config
def serve(config: Path | None) -> None:
    """Run a ledger node until SIGTERM or Ctrl-C."""
    from zkp_nb import server

    server.serve(server.Settings.load(config))


@click.command()
@click.argument("folder", type=click.Path(path_type=Path))
@_config
def backup(folder: Path, config: Path | None) -> None:
    """Back up a single node to a new FOLDER.

    This copies the log, the signing key, the API keys and the audit log. The node may keep running.
    """
    from zkp_nb import server

    settings = server.Settings.load(config)
    from zkp_nb.server.backup import backup as copy
    from zkp_nb.server.storage import data_folder

    if settings.cluster.node_role == "member":
        raise LedgerError(
            "The log of a cluster is in PostgreSQL, which has its own backups.",
            todo="Run `systemctl start zkp-backup` on the database's leader.",
        )
    size = copy(data_folder(settings), folder.absolute())
    click.echo(f"{size:,} entries and their signing key are in {folder}")


@click.group()
def keys() -> None:
    """Manage the API keys of a ledger node."""


@keys.command()
@click.argument("label")
@click.option(
    "--role",
    "roles",
    multiple=True,
    required=True,
    type=click.Choice(_ROLES),
    help="A role to grant. May be repeated.",
)
@click.option("--expires", metavar="TIME", help="Expiry time, such as 2027-01-31T00:00:00Z. Default: never.")
@_config
def create(label: str, roles: Sequence[Any], expires: str | None, config: Path | None) -> None:
    """Create a key and print it. It cannot be shown again."""
    from zkp_nb.ledger.records import check_time
    from zkp_nb.server.auth import new_api_key

    until = None if expires is None else check_time(expires)
    with _state(config) as (state, namespace):
        record, text = new_api_key(label, tuple(dict.fromkeys(roles)), namespace, until)
        state.add_key(record)
        state.audit("key created", "command line", key=record.id, roles=" ".join(record.roles))
    click.echo(f"key {record.id} ({', '.join(record.roles)}); its text is shown this once:", err=True)
    click.echo(text)


@keys.command()
@click.argument("key_id")
@_config
def revoke(key_id: str, config: Path | None) -> None:
    """Revoke a key immediately and permanently."""
    with _state(config) as (state, _):
        done = state.revoke_key(key_id)
        if done:
            state.audit("key revoked", "command line", key=key_id)
    if not done:
        raise LedgerError(f"There is no key {key_id} that is not revoked.", todo="See `zkp keys list`.")
    click.echo(f"key {key_id} is revoked")


@keys.command("list")
@_config
def list_(config: Path | None) -> None:
    """List all keys, including revoked ones."""
    with _state(config) as (state, _):
        found = state.api_keys()
    for key in found:
        until = f"revoked {key.revoked}" if key.revoked else f"until {key.expires or 'revoked'}"
        click.echo(f"{key.id}  {key.namespace}  {','.join(key.roles)}  {until}  {key.label}")


commands: tuple[click.Command, ...] = (serve, backup, keys)
"""What the command line adds to `zkp`."""


@contextmanager
def _state(config: Path | None) -> Iterator[tuple[SqlState, str]]:
    """The state of the node that the settings describe, and its namespace."""
    from zkp_nb import server

    settings = server.Settings.load(config)
    from zkp_nb.server.storage import open_state

    with open_state(settings) as state:
        yield state, settings.server.namespace
