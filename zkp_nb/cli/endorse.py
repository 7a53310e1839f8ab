"""`zkp key`, `zkp sign` and `zkp stamp`: who logged an entry, and when."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Unpack

import click
from click.core import ParameterSource

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, project_option, say
from zkp_nb.cli.reading import FileOptions, file_options
from zkp_nb.cli.signing import OPTIONS, RequestOptions, sign_after_asking
from zkp_nb.errors import LedgerError, ReceiptError, ZkpError
from zkp_nb.util.flags import flag_of

if TYPE_CHECKING:
    from zkp_nb.formats.receipt import ReceiptFile


@click.group()
def key() -> None:
    """Create, show or back up your signing and encryption keys (not the API keys of a ledger node)."""


@key.command()
@click.argument("name")
def create(name: str) -> None:
    """Create your key, and sign your entries from now on.

    NAME, such as your email address, appears in every receipt that you sign.
    """
    from zkp_nb.ledger.keys import key_path
    from zkp_nb.signing.author import create_key_for

    say(create_key_for(name))
    say(f"That is your public key: give it to your auditors. Keep {key_path()} secret.", err=True)


@key.command()
def show() -> None:
    """Print your public key."""
    from zkp_nb.ledger.keys import required_signer

    say(str(required_signer().key))


@key.command()
def encryption() -> None:
    """Print the public key to which others encrypt handovers and requests for you.

    The first call creates it.
    """
    from zkp_nb.signing.encryption import encryption_key, identity_path

    say(encryption_key())
    say(
        f"Give that key to a custodian or an author, for their --to. Keep {identity_path()} secret.", err=True
    )


@key.command()
@click.argument("file", type=data_file)
@click.option(
    "--to",
    multiple=True,
    metavar="KEY",
    help="Encrypt it to a colleague's key, from their `zkp key encryption`. May be repeated.",
)
@click.option("--replace", is_flag=True, help="Replace an earlier backup of that name.")
@project_option
def backup(file: Path, to: Sequence[str], replace: bool, folder: Path) -> None:
    """Write your keys and your project into one encrypted FILE.

    Without --to, it asks for a passphrase, or takes it from ZKP_NB_PASSPHRASE. It lists the data files that you must
    keep beside it.
    """
    from zkp_nb.signing.backup.writing import check_target, write_backup

    check_target(file, folder, replace=replace)
    passphrase = None if to else _ask_passphrase(is_new=True)
    is_named = click.get_current_context().get_parameter_source("folder") is ParameterSource.COMMANDLINE
    written = write_backup(
        file, passphrase=passphrase, to=to, project=folder if is_named else None, replace=replace
    )
    for line in written.lines():
        say(line)


@key.command()
@click.argument("file", type=data_file)
@click.option(
    "--identity",
    type=data_file,
    metavar="KEY_FILE",
    help="The private key that opens a backup that was made with --to. Default: your own.",
)
@project_option
def restore(file: Path, identity: Path | None, folder: Path) -> None:
    """Bring back the keys and the project of a backup FILE.

    Run it in the folder of your notebooks. It adds only what is missing, and never replaces a key or newer work. If it
    is interrupted, run it again.
    """
    from zkp_nb.signing.backup.archive import needs_passphrase
    from zkp_nb.signing.backup.restoring import restore_backup

    passphrase = _ask_passphrase(is_new=False) if needs_passphrase(file) else None
    for line in restore_backup(file, passphrase=passphrase, identity=identity, project=folder).lines():
        say(line)


def _ask_passphrase(*, is_new: bool) -> str:
    from zkp_nb.signing.backup.archive import given_passphrase

    passphrase = given_passphrase(None)
    if passphrase or not sys.stdin.isatty():
        return passphrase
    return str(click.prompt("Passphrase", hide_input=True, confirmation_prompt=is_new, err=True))


@key.command()
@click.argument("folder", type=data_file)
@click.option(
    "--withdraw",
    metavar="ID|STORY|TRAIL",
    help="Take back your signature on this dataset, or in this file or link.",
)
@click.option("--reason", metavar="TEXT", default="", help="Why you take it back. Readers see this.")
def site(folder: Path, withdraw: str | None, reason: str) -> None:
    """List your key on your web site, for readers of the tables that you sign.

    FOLDER is the root of the site. The file that this writes keeps the keys and withdrawals that it has.
    """
    from zkp_nb.formats.signed_datasets import LIST_PATH
    from zkp_nb.signing.site import write_signer_list

    say(f"Wrote {write_signer_list(folder, withdraw=withdraw, reason=reason)}.")
    say(f"Serve it at https://YOUR-DOMAIN/{LIST_PATH}, without a redirect.")
    say("A story's page can read it only with the header Access-Control-Allow-Origin: *")
    say(
        "Open that address afterwards: Jekyll and some upload tools drop a folder whose name starts with a dot."
    )


@click.command(params=[*OPTIONS])
@click.argument("paths", nargs=-1, required=True, metavar="PATH...", type=data_file)
@click.option(
    "--tables", is_flag=True, help="For receipts: also sign the commitments of the tables that they name."
)
@file_options
def sign(paths: Sequence[Path], tables: bool, reading: FileOptions, **options: Unpack[RequestOptions]) -> int:
    """Sign an author's tables, or add your signature to saved receipts.

    Given an author's .request, it shows each table, and --compare compares it with your own file. None of the author's
    code is run. With --statement it signs them, and writes a reply for the author. Every story on those tables then
    shows your signature.

    Given receipts or their folder, it signs them, as for receipts from before you had a key. If any receipt does not
    verify, none is changed.
    """
    from zkp_nb.formats.bundles import bundle_kind

    kinds = [bundle_kind(path) for path in paths]
    if "result" in kinds:
        raise ReceiptError(
            "A finished result cannot be signed, since it does not show that its data are the ones that you saw.",
            todo="To vouch for its data, have its author run `zkp publish NOTEBOOK.ipynb --ask-signer`, "
            "and give that request to `zkp sign`. The story then gets a new edition.",
        )
    if any(kinds):
        if len(paths) > 1 or tables:
            raise click.UsageError("Give one request. To sign only some of its tables, use --table NAME.")
        return sign_after_asking(paths[0], options, reading)
    if given := [name for name, value in {**options, **reading.values}.items() if value]:
        raise click.UsageError(f"{flag_of(given[0])} is only for a .request file. Leave it out.")
    _sign_receipts(paths, tables=tables)
    return 0


def _sign_receipts(paths: Sequence[Path], *, tables: bool) -> None:
    from zkp_nb.formats.endorsements import Signature
    from zkp_nb.ledger.keys import required_signer

    signer = required_signer()
    for path, file in _valid_receipts(paths).items():
        signatures = [
            Signature.of(signer, file.ledger_id, index, entry.leaf())
            for index, entry in file.leaves().items()
            if index == file.inclusion.index or (tables and entry.kind == "dataset")
        ]
        _replace(path, file.endorsed(signatures))
        say(f"{path} is signed by {signer.name}.")


@click.command()
@click.argument("paths", nargs=-1, metavar="[PATH]...", type=data_file)
@click.option(
    "--timestamp",
    "authorities",
    multiple=True,
    metavar="URL",
    envvar="ZKP_NB_TIMESTAMP",
    help="An RFC 3161 timestamp authority. May be repeated.",
)
@click.option(
    "--witness",
    "witnesses",
    multiple=True,
    metavar="URL",
    envvar="ZKP_NB_WITNESS",
    help="A C2SP witness that knows this ledger's key. May be repeated.",
)
@project_option
def stamp(paths: Sequence[Path], authorities: Sequence[str], witnesses: Sequence[str], folder: Path) -> int:
    """Have third parties date everything in the ledger so far.

    Receipts made from now on carry the stamps, and the saved receipts in PATH are updated. Only the ledger's name,
    size and root hash are sent.

    If a service fails, the others' stamps are kept and the exit code is 1.
    """
    from zkp_nb.proving.project import is_project

    if not (paths or authorities or witnesses):
        raise click.UsageError("Name a service with --timestamp or --witness.")
    if not is_project(folder):
        raise ZkpError(f"There is no project in {folder}.", todo="Name one with --project.")
    project, files, failed = open_project(folder), _valid_receipts(paths), False
    for path, file in files.items():
        if (
            file.ledger_key != project.ledger.key
            or project.ledger.index_of(file.entry) != file.inclusion.index
        ):
            raise ReceiptError(f"{path} is from another ledger.", todo="Name its project with --project.")
    services = [("timestamp", each) for each in authorities] + [("witness", each) for each in witnesses]
    for service, url in services:
        try:
            size = project.stamp(**{service: url})
        except LedgerError as error:  # the other services may still answer
            say(f"Error: {error}", err=True)
            failed = True
        else:
            say(f"The first {size:,} entries are {'cosigned' if service == 'witness' else 'timestamped'}.")
    for path, file in files.items():
        _replace(path, project.endorser.refresh(file, project.receipt(file.inclusion.index).file))
        say(f"{path} is updated.")
    return int(failed)


def _valid_receipts(paths: Sequence[Path]) -> dict[Path, ReceiptFile]:
    """All are read and verified before any is changed."""
    from zkp_nb.formats.receipt import SUFFIX
    from zkp_nb.verification.provenance.reading import receipt_files
    from zkp_nb.verification.verdict import read_receipt, verify

    files = {}
    for path in (file for each in paths for file in receipt_files(each)):
        if path.suffix.lower() in (".html", ".htm"):
            raise ReceiptError(
                f"{path} is a page.", todo=f"Name the {SUFFIX} files, then write the page again."
            )
        try:
            files[path] = read_receipt(path)
        except ReceiptError as error:
            raise ReceiptError(f"{path}: {error.what}", why=error.why, todo=error.todo) from None
        if not (verdict := verify(files[path])).valid:
            raise ReceiptError(f"{path} does not verify.", why=verdict.failure)
    return files


def _replace(path: Path, file: ReceiptFile) -> None:
    from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES
    from zkp_nb.util.files import save

    if len(data := file.to_bytes()) > MAX_RECEIPT_BYTES:
        raise ReceiptError(f"{path} would become too large for a verifier, and is unchanged.")
    save(path, "", data, "The receipt")
