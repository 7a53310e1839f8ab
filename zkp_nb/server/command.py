"""`zkp serve`, `zkp backups snapshot`, `zkp keys` and `zkp namespaces`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from zkp_nb.errors import LedgerError
from zkp_nb.server.backups.command import backups

if TYPE_CHECKING:
    from zkp_nb.ledger.store import LogStore
    from zkp_nb.server.state import SqlState

_ROLES = ("reader", "submitter", "prover", "auditor", "admin")

_config = click.option(
    "--config", type=click.Path(path_type=Path), envvar="ZKP_CONFIG", help="Settings file (TOML)."
)


@click.command()
@_config
def serve(config: Path | None) -> None:
    """Run a ledger node until SIGTERM or Ctrl-C.

    It listens on 127.0.0.1:8080 by default. For another port, set ZKP_LEDGER_BIND_ADDRESS=127.0.0.1:9000, or
    bind_address under [server] in the settings file.
    """
    from zkp_nb import server

    server.serve(server.Settings.load(config))


@backups.command()
@click.argument("folder", type=click.Path(path_type=Path))
@_config
def snapshot(folder: Path, config: Path | None) -> None:
    """Back up a single node to a new FOLDER.

    This copies the log, the signing key, the API keys and the audit log. The node may keep running.
    With BACKUP_PASSPHRASE, the copy is encrypted.
    """
    from zkp_nb import server

    settings = server.Settings.load(config)
    from zkp_nb.server.backup import backup
    from zkp_nb.server.backups.encryption import passphrase
    from zkp_nb.server.storage import data_folder

    if settings.cluster.node_role == "member":
        raise LedgerError(
            "The log of a cluster is in PostgreSQL, which has its own backups.",
            todo="Run `zkp cluster backup` for a local cluster, or else `zkp backups take` on the primary.",
        )
    size = backup(data_folder(settings), folder.absolute(), passphrase())
    click.echo(f"{size:,} entries and their signing key are in {folder}")


@click.group()
def keys() -> None:
    """Manage the API keys that give access to a ledger node (not your signing key)."""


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
@click.option(
    "--namespace",
    metavar="NAME",
    help="Where the roles count; created if missing. Default: [server] namespace.",
)
@_config
def create(
    label: str, roles: Sequence[Any], expires: str | None, namespace: str | None, config: Path | None
) -> None:
    """Create a key and print it. It cannot be shown again."""
    from zkp_nb.formats.records import check_time
    from zkp_nb.server.auth import new_api_key

    until = None if expires is None else check_time(expires)
    with _state(config) as (state, home), _state(config, namespace) as (audited, _):
        record, text = new_api_key(label, tuple(dict.fromkeys(roles)), namespace or home, until)
        state.add_key(record)
        audited.audit("key created", "command line", key=record.id, roles=" ".join(record.roles))
    click.echo(f"key {record.id} ({', '.join(record.roles)}); its text is shown this once:", err=True)
    click.echo(text)


@keys.command()
@click.argument("key_id")
@_config
def revoke(key_id: str, config: Path | None) -> None:
    """Revoke a key immediately and permanently."""
    with _state(config) as (state, _):
        done = state.revoke_key(key_id)
        if done and (key := state.key(key_id)) is not None:
            with _state(config, key.namespace, create=False) as (audited, _):
                audited.audit("key revoked", "command line", key=key_id)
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


@click.group()
def namespaces() -> None:
    """Manage the namespaces of a ledger node. Each has its own log."""


@namespaces.command("create")
@click.argument("name")
@_config
def create_namespace(name: str, config: Path | None) -> None:
    """Create a namespace, unless it exists. Running nodes serve it at once."""
    with _state(config, name):
        click.echo(f"namespace {name} is served under /namespaces/{name}")


@namespaces.command("open")
@click.argument("name")
@_config
def open_namespace(name: str, config: Path | None) -> None:
    """Let anyone read a namespace's register.

    This publishes its agreements, their histories and their results. The other entries of its log stay private.
    """
    _set_public(config, name, is_public=True)
    click.echo(f"anyone can now read /namespaces/{name}/register/")


@namespaces.command("close")
@click.argument("name")
@_config
def close_namespace(name: str, config: Path | None) -> None:
    """Make a namespace's register private again."""
    _set_public(config, name, is_public=False)
    click.echo(f"/namespaces/{name}/register/ now needs a token")


def _set_public(config: Path | None, name: str, *, is_public: bool) -> None:
    from zkp_nb import server

    settings = server.Settings.load(config)
    from zkp_nb.server.register.access import set_public
    from zkp_nb.server.storage import open_storage

    with closing(open_storage(settings)) as storage:
        if name == settings.server.namespace:
            set_public(storage.written, storage.state, is_public, "command line")
            if settings.security.public_reads and not is_public:
                click.echo(
                    "Warning: [security] public_reads still shows its log entries to anyone.", err=True
                )
        elif name in storage.directory.names():
            with closing(storage.directory.open(name)) as own:
                set_public(own.written, own.state, is_public, "command line")
        else:
            raise LedgerError(f"There is no namespace {name!r}.", todo="See `zkp namespaces list`.")


@namespaces.command("list")
@_config
def list_namespaces(config: Path | None) -> None:
    """List all namespaces, the home namespace first.

    A note on standard error names each current result that a strict register keeps from readers without a token.
    """
    from zkp_nb import server

    settings = server.Settings.load(config)
    from zkp_nb.server.storage import open_storage

    with closing(open_storage(settings)) as storage:
        for name in dict.fromkeys([settings.server.namespace, *storage.directory.names()]):
            click.echo(name)
            if not settings.security.strict_register:
                continue
            if name == settings.server.namespace:
                _note_unaccepted(storage.written)
            else:
                with closing(storage.directory.open(name)) as own:
                    _note_unaccepted(own.written)


def _note_unaccepted(log: LogStore) -> None:
    from zkp_nb.server.register.service import unaccepted_results
    from zkp_nb.server.register.tables import RegisterTables
    from zkp_nb.util.text import printable

    with log.writing() as writer:  # No node may have started yet.
        RegisterTables(writer).create()
    with log.reading() as reader:
        for row in unaccepted_results(reader):
            note = (
                f"  Note: the result of {row.organisation}, {row.period} (register/{row.reference}) needs a token. "
                "Its custodian can accept its findings with `zkp handover --correction REASON --accept FINDING`."
            )
            click.echo(printable(note), err=True)


commands: tuple[click.Command, ...] = (serve, backups, keys, namespaces)
"""What the command line adds to `zkp`."""


@contextmanager
def _state(
    config: Path | None, namespace: str | None = None, create: bool = True
) -> Iterator[tuple[SqlState, str]]:
    """The state of a namespace, and the home namespace's name.

    It is the home namespace's state if none is named, or if the named one is missing and not to be created.
    """
    from zkp_nb import server

    settings = server.Settings.load(config)
    from zkp_nb.server.storage import open_state, open_storage

    home = settings.server.namespace
    if namespace is None or namespace == home:
        with open_state(settings) as state:
            yield state, home
        return
    with closing(open_storage(settings)) as storage:
        if create or namespace in storage.directory.names():
            with closing(storage.create_namespace(namespace)) as own:
                yield own.state, home
        else:
            yield storage.state, home
