"""`zkp ceremony`: a multi-party trusted setup, so that no single contributor can forge proofs."""

from __future__ import annotations

from pathlib import Path

import click

from zkp_nb.cli.output import largest_rows_option, project_option, quiet_option, say
from zkp_nb.cli.setup import say_what_changes

_file = click.argument("file", type=click.Path(path_type=Path))
_name = click.option(
    "--name", required=True, help="Your name as a contributor. It is public and not authenticated."
)


@click.group()
def ceremony() -> None:
    """Create a trusted setup together with others.

    The participants pass one file around. Each mixes in a random secret, which is then discarded. Forging a proof
    would need all of these secrets, so a proof convinces everyone who took part.
    """


@ceremony.command()
@_file
@_name
@largest_rows_option
@click.option(
    "--ptau",
    type=click.Path(path_type=Path),
    help="Continue from this snarkjs powers-of-tau file.",
)
@quiet_option
def begin(file: Path, name: str, rows: int, ptau: Path | None, quiet: bool) -> None:
    """Start a ceremony in FILE with your contribution."""
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.proving import ceremony

    with progress_bar(quiet) as progress:
        made = ceremony.begin(file, name, rows, ptau, stage(progress, "contribute"))
    if ptau is not None:
        _say_start(ceremony.public_start(file))
    _say_made(made.id)
    say(f"Send {file} to the next one, who runs: zkp ceremony contribute {file} --name ...")


@ceremony.command()
@_file
@_name
@quiet_option
def contribute(file: Path, name: str, quiet: bool) -> None:
    """Add your contribution to the ceremony in FILE."""
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.proving import ceremony

    with progress_bar(quiet) as progress:
        made = ceremony.contribute(file, name, stage(progress, "contribute"))
    _say_made(made.id)
    say(f"Send {file} on, or back to whoever commits and proves, who runs: zkp ceremony use {file}")


@ceremony.command()
@_file
def show(file: Path) -> None:
    """Verify the ceremony in FILE and list its contributions.

    It says whether FILE continues a public ceremony. FILE may also be a .ptau file.
    """
    from zkp_nb.proving import ceremony, ptau
    from zkp_nb.verification import trust

    if file.suffix.lower() == ".ptau":
        if public := ptau.ceremony_of(file):
            say(f"Recognised by its first power: {public}. `zkp setup public --from FILE` checks the others.")
        else:
            say("Not recognised: it is from no public ceremony that verifiers know. Its makers could forge.")
        return
    rows, contributions = ceremony.contributions(file)
    known = trust.known_contributions()
    say(f"A setup for tables of up to {rows:,} rows. Its contributions hold:")
    for number, each in enumerate(contributions, 1):
        called = f"  ({known[each.id]})" if each.id in known else ""
        say(f"{number:>3}  {each.id}  {each.name}{called}")
    _say_start(ceremony.public_start(file))


@ceremony.command()
@click.argument("file", metavar="FILE|dev", type=click.Path(path_type=Path))
@click.option(
    "--complete",
    is_flag=True,
    help="Compute the points for the largest tables now, as for a server, not on first use.",
)
@project_option
@quiet_option
def use(file: Path, complete: bool, folder: Path, quiet: bool) -> None:
    """Use the trusted setup in FILE from now on.

    Pass dev as FILE to return to the development setup. A committed table stays bound to its setup: commit it
    again to prove statements about it under the new one.
    """
    from zkp_nb import srs
    from zkp_nb.progress import progress_bar, stage
    from zkp_nb.proving import ceremony
    from zkp_nb.proving.setup_size import complete_setup

    if str(file) == srs.DEVELOPMENT:
        srs.choose(None)
        say("Your development setup is in use. Its proofs convince nobody else.")
        say_what_changes(None, folder)
        return
    with progress_bar(quiet) as progress:
        srs_id = ceremony.use(file, stage(progress, "set-up"))
        if complete:
            complete_setup(srs.setups_folder() / srs_id, stage(progress, "set-up"))
    whom = "everybody" if ceremony.public_start(file) else "everybody who took part"
    say(f"The setup {srs_id[:16]} is in use. Its proofs convince {whom}.")
    say_what_changes(srs_id, folder)


@ceremony.command()
@click.argument("contribution", metavar="ID")
@click.option("--name", required=True, help="Your name for the contributor.")
def trust(contribution: str, name: str) -> None:
    """Trust every setup that includes the contribution ID.

    Get the ID from the contributor directly. You rely on them to have discarded their secret. Your own
    contributions are already trusted.
    """
    from zkp_nb.verification.trust import trust_contribution

    trust_contribution(contribution, name)
    say(f"Proofs under setups that {name} contributed to convince you from now on.")


def _say_start(public: str) -> None:
    if public:
        say(f"Recognised: it continues {public}, so every verifier trusts it.")
    else:
        say("It continues no recognised public ceremony, so it convinces only those who trust a contributor.")


def _say_made(contribution: str) -> None:
    say(f"Your contribution is {contribution}")
    say("Who trusts you can tell by it that a proof's setup is sound: zkp ceremony trust ID --name NAME")
