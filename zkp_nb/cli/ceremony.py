"""`zkp ceremony`: a multi-party trusted setup, so that no single contributor can forge proofs."""

from __future__ import annotations

from pathlib import Path

import click

from zkp_nb.cli.output import quiet_option, say

_file = click.argument("file", type=click.Path(path_type=Path))
_name = click.option(
    "--name", required=True, help="Who you are; whoever gets a receipt can read it, and nothing proves it."
)


@click.group()
def ceremony() -> None:
    """Make a set-up together with those whom your proofs shall convince.

    One file goes from hand to hand. Everybody adds a secret of their own and forgets it; to forge, all would have to
    work together. So a proof convinces whoever took part.
    """


@ceremony.command()
@_file
@_name
@click.option(
    "--rows", type=click.IntRange(min=1), default=1_000_000, show_default=True, help="Of the largest table."
)
@click.option(
    "--ptau",
    type=click.Path(path_type=Path),
    help="Go on from the powers of tau in this file, as snarkjs writes them.",
)
@quiet_option
def begin(file: Path, name: str, rows: int, ptau: Path | None, quiet: bool) -> None:
    """Begin a ceremony in FILE with a contribution of your own."""
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.proving import ceremony

    with progress_bar(quiet) as progress:
        made = ceremony.begin(file, name, rows, ptau, stage(progress, "contribute"))
    _say_made(made.id)
    say(f"Send {file} to the next one, who runs: zkp ceremony contribute {file} --name ...")


@ceremony.command()
@_file
@_name
@quiet_option
def contribute(file: Path, name: str, quiet: bool) -> None:
    """Add your secret to the ceremony in FILE."""
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.proving import ceremony

    with progress_bar(quiet) as progress:
        made = ceremony.contribute(file, name, stage(progress, "contribute"))
    _say_made(made.id)
    say(f"Send {file} on, or back to whoever commits and proves, who runs: zkp ceremony use {file}")


@ceremony.command()
@_file
def show(file: Path) -> None:
    """Check the ceremony in FILE, and list who took part."""
    from zkp_nb.proving import ceremony
    from zkp_nb.verification import trust

    rows, contributions = ceremony.contributions(file)
    known = trust.known_contributions()
    say(f"A set-up for tables of up to {rows:,} rows. Its contributions hold:")
    for number, each in enumerate(contributions, 1):
        called = f"  ({known[each.id]})" if each.id in known else ""
        say(f"{number:>3}  {each.id}  {each.name}{called}")


@ceremony.command()
@click.argument("file", metavar="FILE|dev", type=click.Path(path_type=Path))
@quiet_option
def use(file: Path, quiet: bool) -> None:
    """Commit and prove under the set-up in FILE from now on, or under your development set-up again.

    What is committed already stays under its own set-up: commit it again to prove more about it.
    """
    from zkp_nb import srs
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.proving import ceremony

    if str(file) == srs.DEVELOPMENT:
        srs.choose(None)
        say("Your development set-up is in use. Its proofs convince nobody else.")
        return
    with progress_bar(quiet) as progress:
        srs_id = ceremony.use(file, stage(progress, "set-up"))
    say(f"The set-up {srs_id[:16]} is in use. Its proofs convince everybody who took part.")


@ceremony.command()
@click.argument("contribution", metavar="ID")
@click.option("--name", required=True, help="What you call whoever made it.")
def trust(contribution: str, name: str) -> None:
    """Trust all set-ups with the contribution ID, which its maker told you.

    You then believe that they forgot their secret. Your own contributions are trusted already.
    """
    from zkp_nb.verification.trust import know

    know(contribution, name)
    say(f"Proofs under set-ups that {name} contributed to convince you from now on.")


def _say_made(contribution: str) -> None:
    say(f"Your contribution is {contribution}")
    say("Who trusts you can tell by it that a proof's set-up is sound: zkp ceremony trust ID --name NAME")
