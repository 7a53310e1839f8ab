"""`zkp setup`: shows, prepares and switches the trusted setup, and proves earlier statements again."""

from __future__ import annotations

import os
from collections.abc import Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

import click

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, largest_rows_option, project_option, quiet_option, say, tell
from zkp_nb.cli.reading import FileOptions, file_options
from zkp_nb.errors import ZkpError
from zkp_nb.views.words import origin_words

_SHOWN: Final = 8


@click.group()
def setup() -> None:
    """Show or prepare the trusted setup (SRS), or switch to the public one."""


@setup.command()
@largest_rows_option
@click.option(
    "--from",
    "source",
    metavar="URL|PATH",
    help="A .ptau file, or a folder of ppot_0080 files. Default: $ZKP_NB_PTAU_MIRROR, or the ceremony's own site.",
)
@click.option("--save", type=data_file, metavar="FILE", help="Also write it as a file for zkp ceremony use.")
@project_option
@quiet_option
def public(rows: int, source: str | None, save: Path | None, folder: Path, quiet: bool) -> None:
    """Use the Perpetual Powers of Tau from now on.

    It downloads 201 MB for a million rows, or 13 MB for up to 31,231. An interrupted download is resumed.
    """
    from zkp_nb.progress import progress_bar
    from zkp_nb.proving.public_setup import use_public

    with progress_bar(quiet) as progress:
        made = use_public(rows, source, save=save, progress=progress)
    say(f"Recognised and checked: {made.ceremony}.")
    say(f"The setup {made.srs_id} is in use, for tables of up to {made.rows:,} rows.")
    say("Its proofs convince everybody.")
    say_what_changes(made.srs_id, folder)


@setup.command()
@project_option
def show(folder: Path) -> None:
    """Show the setup in use, and who trusts it.

    It prints the setup's id and size, and the project's tables under other setups.
    """
    from zkp_nb.proving.setup_size import capacity_of
    from zkp_nb.srs import srs_id_of
    from zkp_nb.verification.trust import setup_trust

    key = _key_in_use(folder)
    say(f"id     {srs_id_of(key)}")
    say(f"rows   up to {capacity_of(key):,}")
    say(f"trust  {setup_trust(key)}")
    _say_other_setups(srs_id_of(key), folder)


def _key_in_use(folder: Path) -> bytes:
    """Returns the verification key of the user's setup, or of the server's if the project works under that."""
    from zkp_nb.proving.project import is_project
    from zkp_nb.srs import current_srs
    from zkp_nb.util.connection import current_connection

    if not (current_connection().server and is_project(folder)):
        return current_srs().verification_key
    with closing(open_project(folder)) as project:
        return project._prover.verification_key()


@setup.command()
@click.option(
    "--rows",
    type=click.IntRange(min=1),
    help="Prepare the setup for tables of this many rows.",
)
@quiet_option
def prepare(rows: int | None, quiet: bool) -> None:
    """Prepare the setup in advance, and list its files.

    A development setup is generated on first use. Its owner can forge proofs, so use `zkp setup public` or
    `zkp ceremony` for a setup that convinces others.
    """
    from zkp_nb.circuits.programs.program import Extent
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.srs import cache_folder, chosen, current_srs, table_depth
    from zkp_nb.verification.trust import setup_origin

    say(f"folder  {cache_folder()}")
    if rows or chosen():
        depth = table_depth(rows or 1)
        lanes = Extent(depth, (rows or 1) + 1).lanes
        with progress_bar(quiet) as progress:
            made = current_srs(depth, lanes, stage(progress, "set-up"))
        say(f"srs_id  {made.srs_id.hex()}")
        if rows:
            say(f"grid    {depth:,} x {lanes:,} for {rows:,} rows")
        say(f"origin  {origin_words(setup_origin(made.verification_key))}")
    files = sorted(each for each in cache_folder().rglob("*") if each.is_file())
    for file in files:
        size = file.stat().st_size / 2**20
        say(f"file    {file.relative_to(cache_folder())}  {size:,.1f} MiB")
    if not files:
        say("There is no setup yet; it is made when first needed, or now with --rows.")


@setup.command()
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=data_file)
@click.option(
    "--out",
    type=data_file,
    default=Path("redone"),
    show_default=True,
    help="The folder for the new receipts.",
)
@file_options
@project_option
@quiet_option
def redo(files: Sequence[Path], out: Path, reading: FileOptions, folder: Path, quiet: bool) -> int:
    """Prove earlier statements again under the setup in use.

    Name the files of all the tables that they are about. The exit code is 1 if a statement is left.
    """
    from zkp_nb.circuits.wording import count_of
    from zkp_nb.progress import progress_bar
    from zkp_nb.proving.project import is_project, setup_change
    from zkp_nb.srs import srs_id_of

    if not is_project(folder):
        raise ZkpError(f"There is no project in {folder}.", todo="Name one with --project.")
    frames = [reading.read(each, files) for each in files]
    out.mkdir(parents=True, exist_ok=True)
    with closing(open_project(folder)) as project, progress_bar(quiet) as progress:
        srs_id = srs_id_of(project._prover.verification_key())
        done = setup_change.prove_again(project, frames, srs_id, progress)
    for receipt in done.receipts:
        tell(f"{receipt.save(out / f'entry-{receipt.index}.zkp')}:", receipt.sentence)
    for at in done.unknown:
        say(f"Error: The table in {files[at]} was not committed here under another setup.", err=True)
    for receipt in done.left:
        tell(f"Left, entry {receipt.index}:", receipt.sentence)
    if done.left:
        say(
            f"Error: {count_of(len(done.left), 'statement')} could not be redone, for lack of a table or of the "
            "helper tables that joins and chains of steps use. Run the command or code that proved them again.",
            err=True,
        )
    return 1 if done.left or done.unknown else 0


@setup.command()
@click.argument("source", metavar="[FILE|-|ID]", required=False)
@click.option("--config", type=data_file, envvar="ZKP_CONFIG", help="A node's settings file (TOML).")
@quiet_option
def cluster(source: str | None, config: Path | None, quiet: bool) -> None:
    """Show or replace the trusted setup of a ledger cluster.

    Run it on any node. Give a ceremony's FILE, - to read one from standard input, or the ID of a setup that the
    cluster has. Every node commits under it at once, and still proves about tables under the earlier ones.
    """
    from zkp_nb import server
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.verification.trust import setup_trust

    settings = server.Settings.load(config)
    if settings.cluster.node_role != "member":
        raise ZkpError(
            "These are the settings of a single node, which proves under its user's setup.",
            todo="Run `zkp ceremony use FILE` as that user and restart the node, or name a cluster's with --config.",
        )
    from zkp_nb.server.cluster.setups import replace_setup
    from zkp_nb.server.storage import open_storage

    with closing(open_storage(settings)) as storage:
        assert storage.setups is not None
        if source is not None:
            with progress_bar(quiet) as progress:
                srs_id = replace_setup(storage.setups, source, stage(progress, "set-up"))
            storage.state.audit("setup chosen", "command line", srs_id=srs_id)
        current, stored = storage.setups.current(), storage.setups.all()
    if current is None:
        say("The cluster has no setup yet. The first node that starts provides one.")
        return
    say(f"id     {current.srs_id}")
    say(f"trust  {setup_trust(current.key)}")
    for kept in stored:
        if kept != current:
            say(f"kept   {kept.srs_id}{'  (development)' if kept.is_development else ''}")


def say_what_changes(srs_id: str | None, folder: Path) -> None:
    """Tells a user who has chosen a setup what else to do. `srs_id` is None for the development setup."""
    from zkp_nb.srs import DEVELOPMENT, current_srs

    if os.environ.get("ZKP_NB_SETUP", "") not in ("", srs_id or DEVELOPMENT):
        say("ZKP_NB_SETUP overrides this choice: unset it.")
        return
    say(
        "Restart running notebook kernels. Tables are committed again, with new ids, when they are next used."
    )
    if os.path.isdir(folder):  # not Path.is_dir, which raises where the working directory is somebody else's
        _say_other_setups(srs_id or current_srs().srs_id.hex(), folder)


def _say_other_setups(srs_id: str, folder: Path) -> None:
    """Names the project's tables that stay under a signer's setup, and those to prove again under this one."""
    from zkp_nb.circuits.naming import fence
    from zkp_nb.circuits.wording import first_few, listed
    from zkp_nb.proving.project import is_project
    from zkp_nb.proving.project.setup_change import names_under_other_setups

    names: list[str] = []
    signed: list[str] = []
    with suppress(ZkpError, OSError):  # this is only advice
        if is_project(folder):
            with closing(open_project(folder)) as project:
                names = [*map(fence, names_under_other_setups(project, srs_id))]
                signed = [
                    fence(record.name) for record in project._signed_records() if record.srs_id != srs_id
                ]
    if signed:
        shown = listed(first_few(list(dict.fromkeys(signed)), _SHOWN))
        say(f"In {folder}, the steps from {shown} have their signer's setup, and need no other.")
    if names:
        say(f"In {folder}, the receipts about {listed(first_few(names, _SHOWN))} are under another setup.")
        say("To redo them, run your notebook or script again. For tables in files: zkp setup redo FILE...")
