"""`zkp policy`. It needs no data libraries."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zkp_nb.cli.output import data_file, say
from zkp_nb.cli.verify import verifier_option
from zkp_nb.errors import ZkpError
from zkp_nb.util.commands import shell_command
from zkp_nb.util.files import path_from

if TYPE_CHECKING:
    from zkp_nb.verification.verdict import Verifier


@click.group()
def policy() -> None:
    """Draft a policy for `zkp audit`."""


@policy.command()
@click.argument("paths", nargs=-1, required=True, metavar="PATH...", type=data_file)
@click.option(
    "--out", type=data_file, default=Path("policy.toml"), show_default=True, help="The file to write."
)
@click.option(
    "--method", type=data_file, metavar="FILE", help="The agreed method. Default: the only one in PATH."
)
@click.option("--force", is_flag=True, help="Replace the file if it exists.")
@verifier_option
def init(paths: Sequence[Path], out: Path, method: Path | None, force: bool, verifier: Verifier) -> None:
    """Draft a commented policy from receipts.

    PATH is a receipt, a folder or a report. The draft demands what the receipts show. It trusts none of their setups,
    keys and ids, and marks those that you must get by another channel.

    From a trail or a delivered folder, it drafts a policy for `zkp check` that demands the same steps.

    If a receipt does not verify, nothing is written.
    """
    from zkp_nb.formats.methods.document import SUFFIX, Method
    from zkp_nb.util.files import is_apple_double
    from zkp_nb.verification.auditing.draft import draft_policy
    from zkp_nb.verification.provenance import trace
    from zkp_nb.verification.trails.checking import read_trail
    from zkp_nb.verification.trails.draft import draft_trail_policy

    sent = [
        file
        for path in paths
        if path.is_dir()
        for file in path.rglob(f"*{SUFFIX}")
        if not is_apple_double(file)
    ]
    method = method or (sent[0] if len(sent) == 1 else None)
    agreed = Method.read(method) if method else None
    place = Path(path_from(out.parent, method)).as_posix() if method else ""
    trail = read_trail(paths[0], verifier) if len(paths) == 1 and agreed is None else None
    text = (
        draft_trail_policy(trail)
        if trail is not None
        else draft_policy(trace(paths, verifier=verifier), agreed, place)
    )
    draft = text.encode()
    try:
        with out.open("wb" if force else "xb") as file:
            file.write(draft)
    except FileExistsError:
        raise ZkpError(
            f"{out} exists already.", todo="Name another file with --out, or replace it with --force."
        ) from None
    if trail is not None:
        say(f"Wrote {out}. It demands what this trail shows, so read its steps first. Then run:")
        say(f"  {shell_command('zkp', 'check', *paths, '--policy', out)} --signer KEY|DOMAIN")
        return
    if agreed:
        say(
            f"Wrote {out}. It demands {method}, id {agreed.id}: check that this is the method that you approved."
        )
    else:
        say(f"Wrote {out}. It trusts no id or key yet, and its thresholds are the sender's results.")
    say("Edit the lines marked ASK and REVIEW, then run:")
    say(f"  {shell_command('zkp', 'audit', *paths, '--policy', out)}")
