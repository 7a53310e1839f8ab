"""`zkp method`: makes, shows, signs and timestamps the computation that a reader approves."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zkp_nb.cli.method_check import check
from zkp_nb.cli.method_dummy import dummy
from zkp_nb.cli.output import data_file, say
from zkp_nb.errors import MethodError

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method

_method_file = click.argument("path", metavar="FILE", type=data_file)


@click.group()
def method() -> None:
    """Agree on a computation before it is run on the real data.

    Showing, signing and stamping a method run none of its author's code.
    """


method.add_command(check)
method.add_command(dummy)


@method.command(context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False})
@click.argument("script", metavar="SCRIPT")
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED, metavar="[ARGUMENTS]...")
@click.option("-m", "module", is_flag=True, help="Treat SCRIPT as a module name, like python -m.")
@click.option(
    "--out", type=data_file, metavar="FILE", help="The file to write. Default: SCRIPT's name with .method."
)
@click.option("--name", help="The method's title. Default: SCRIPT's name.")
@click.option(
    "--publish", multiple=True, metavar="PATH",
    help="An output: a file, a folder or a pattern. Repeatable. Default: every table that SCRIPT writes.",
)  # fmt: skip
@click.option(
    "--variable", "variables", multiple=True, metavar="NAME",
    help="A global variable as an output: a frame, a series, a number or a fitted model. Repeatable.",
)  # fmt: skip
@click.option(
    "--shown",
    is_flag=True,
    help="Confirm what SCRIPT displays, prints and plots. That is the default if it writes no table.",
)
@click.option(
    "--with-code", is_flag=True, help="Show the code in the confirmed notebook. It may hold secrets."
)
@click.option(
    "--with-rows",
    multiple=True,
    metavar="NAME",
    help="Publish a shown result, such as cell_4, although it has rows of the data. Repeatable.",
)
@click.option("--without", multiple=True, metavar="NAME", help="Leave out a shown result. Repeatable.")
@click.option(
    "--public",
    multiple=True,
    metavar="FILE",
    help="A small text file that SCRIPT reads, such as a code list. It becomes part of the method, "
    "and every reader sees it. Repeatable.",
)
@click.option(
    "--custodian", "custodians", multiple=True, metavar="[SOURCE=]KEY",
    help="The public key that must have signed the sources, or one of them. Repeatable.",
)  # fmt: skip
@click.option(
    "--rename", "renames", multiple=True, metavar="OLD=NEW", help="Another name for a source. Repeatable."
)
@click.option(
    "--rule",
    metavar="RULE",
    help="The output rule of the method, such as acro. Add ,blank to blank small cells.",
)
@click.option("--organisation", default="", help="The organisation that every handover must state.")
@click.option("--period", default="", help="The period that every handover must state, such as 2026.")
@click.option("--named-in-handovers", is_flag=True, help="Accept only handovers that name this method.")
@click.option(
    "--example", type=data_file, metavar="FILE",
    help="Also write an HTML page with a worked example. It holds rows of the dummy data and the text of SCRIPT.",
)  # fmt: skip
@click.option(
    "--no-check", is_flag=True, help="Do not test the method against runs of SCRIPT. It is still rehearsed."
)
@click.option("--force", is_flag=True, help="Replace the file if it holds another method.")
@click.option("-q", "--quiet", is_flag=True, help="Show no progress bar, and do not print the method.")
def make(
    script: str, arguments: Sequence[str], module: bool, out: Path | None, name: str | None, publish: Sequence[str],
    custodians: Sequence[str], renames: Sequence[str], no_check: bool, force: bool, quiet: bool,
    rule: str | None, example: Path | None, public: Sequence[str],
    shown: bool, with_code: bool, with_rows: Sequence[str], without: Sequence[str],
    variables: Sequence[str], organisation: str, period: str, named_in_handovers: bool,
) -> None:  # fmt: skip
    """Compile a script into a method. Its dummy data give the columns and their types.

    This RUNS the script, several times unless --no-check is given, so use it only on code that you trust. Its tables
    go to a scratch folder, and nothing is logged. SCRIPT is a Python file, a notebook, or a SQL file followed by the
    files of its tables. Options go before SCRIPT.

    SCRIPT may be a standard method, which needs no data. zkp method make NAME lists the settings of each:

    \b
      uk-gender-pay-gap, eu-pay-transparency, nyc-bias-audit
    """
    # Imported here, like the libraries of every command, so that `zkp --help` stays quick.
    from zkp_nb.cli.step_output import agreed_method_lines
    from zkp_nb.formats.methods.document import SUFFIX, output_name, parse_custodian
    from zkp_nb.frontends.python.script import Script, ShownOptions
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.methods.making.scripts import make_method

    signers, new_names = [*map(parse_custodian, custodians)], dict(map(parse_rename, renames))
    if misplaced := {argument.partition("=")[0] for argument in arguments} & {
        "--custodian",
        "--publish",
        "--public",
        "--shown",
        "--with-code",
        "--with-rows",
        "--variable",
        "--no-check",
        "--named-in-handovers",
        "--rule",
        "--example",
    }:
        raise click.UsageError(f"Write {min(misplaced)} before {script}: what follows it goes to the script.")
    out = out or Path(output_name(script))
    out = out if out.suffix else out.with_suffix(SUFFIX)
    job = Script(
        script,
        Path.cwd(),
        tuple(arguments),
        module,
        variables=(*dict.fromkeys(variables),),
        public=tuple(public),
        shown=ShownOptions.of(shown, with_code, with_rows, without),
    )
    if example:
        from zkp_nb.stories.example_page import check_has_example, write_example_page

        check_has_example(job)
    if not (quiet or no_check or job.is_standard):
        say(f"Running {script} several times to check its method. --no-check skips that.", err=True)
    with progress_bar(quiet) as progress:
        agreed, report, dummies = make_method(
            job, name, publish, new_names, signers,
            check=not no_check, progress=progress, rule=rule,
        )  # fmt: skip
    agreed = agreed.with_handover_terms(organisation, period, named=named_in_handovers)
    if force or not out.exists():
        agreed.save(out)
    elif _id_in(out) != agreed.id:  # It may carry signatures.
        raise MethodError(
            f"{out} exists already.", todo="Name another file with --out, or replace it with --force."
        )
    # The report lists the results that are left out.
    for line in () if quiet else (*agreed_method_lines(agreed, details=True, names_left_out=False), ""):
        say(line)
    for line in report:
        say(line)
    if not all(source.signed_by for source in agreed.sources.values()):
        say("Note: A source has no custodian. Add --custodian KEY, or bind it in the policy of the audit.")
    say(f"Wrote {out}, id {agreed.id}.")
    if example:
        say(
            f"Wrote {write_example_page(example, agreed, job, dummies)}, which shows dummy rows and the script."
        )


@method.command()
@_method_file
@click.option("--steps", is_flag=True, help="Print the exact steps in place of the sentences.")
def show(path: Path, steps: bool) -> None:
    """Print a method's id, its sources and what it computes. No code is run."""
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.auditing.endorsements import Endorsements
    from zkp_nb.verification.auditing.policy import AuditPolicy

    agreed = Method.read(path)
    title, *lines = method_lines(agreed, steps=steps)
    stamps = (stamp for stamp in Endorsements(AuditPolicy()).of_method(agreed) if stamp.kind == "timestamp")
    for line in (title, *map(str, stamps), *lines):
        say(line)
    if agreed.setup and not agreed.setup.is_public:
        say("")
        say("Anyone can make a setup under any name. To approve this method, run zkp agree on this file.")
        say("That adds your contribution unless it has one. Use no agreement id that its sender gives you.")


@method.command()
@_method_file
def sign(path: Path) -> None:
    """Approve a method with your key. Its id stays the same."""
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.ledger.keys import required_signer

    agreed, signer = Method.read(path), required_signer()
    say(f"Signed {agreed.with_approval(signer).save(path)}, id {agreed.id}, as {signer.name}.")


@method.command()
@_method_file
@click.option("--timestamp", "url", required=True, metavar="URL", help="An RFC 3161 timestamp authority.")
def stamp(path: Path, url: str) -> None:
    """Have a third party date a method. It learns only a hash."""
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.ledger.stamping import request_timestamp

    agreed = Method.read(path)
    say(
        f"Timestamped {agreed.with_timestamp(request_timestamp(agreed.message, url)).save(path)}, id {agreed.id}."
    )


def method_lines(agreed: Method, *, steps: bool = False) -> list[str]:
    """A method as text. Whether it is a standard one comes last, where it stays on the screen."""
    from zkp_nb.verification.standard.description import CUSTOM
    from zkp_nb.verification.standard.recognition import recognise

    standard = recognise(agreed)
    return [*agreed.lines(steps=steps), "", *(standard.lines() if standard else [CUSTOM])]


def _id_in(path: Path) -> str | None:
    from zkp_nb.formats.methods.document import Method

    try:
        return Method.read(path).id
    except MethodError:
        return None


def parse_rename(argument: str) -> tuple[str, str]:
    """The old and the new name in a value of --rename."""
    old, _, new = argument.partition("=")
    if not old or not new:
        raise click.BadParameter("Write it as OLD=NEW.", param_hint="--rename")
    return old, new
