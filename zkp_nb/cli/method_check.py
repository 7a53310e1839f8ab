"""`zkp method check`: compares an existing method with a script."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import click

from zkp_nb.cli.output import data_file, say
from zkp_nb.errors import MethodError


@click.command(context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False})
@click.argument("path", metavar="METHOD", type=data_file)
@click.argument("script", metavar="SCRIPT")
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED, metavar="[ARGUMENTS]...")
@click.option("-m", "module", is_flag=True, help="Treat SCRIPT as a module name, like python -m.")
@click.option("-q", "--quiet", is_flag=True, help="Show no progress bar.")
def check(path: Path, script: str, arguments: Sequence[str], module: bool, quiet: bool) -> None:
    """Test that a method gives what a script does.

    This RUNS the script many times, on its dummy data and on generated tables, so use it only on code that you trust.
    Its tables go to a scratch folder. A difference shows cells of the dummy data. Options go before METHOD.
    """
    # Imported here, like the libraries of every command, so that `zkp --help` stays quick.
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.frontends.python.script import Script, ShownOptions
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.methods.assembly.public_files import with_public_files_of
    from zkp_nb.stories.methods.checks.self_check import check_method
    from zkp_nb.stories.methods.making.scripts import compilation_of

    method, job = Method.read(path), Script(script, Path.cwd(), tuple(arguments), module)
    job = with_public_files_of(method, job)
    job = replace(job, shown=ShownOptions(is_on=method.notebook is not None))
    with progress_bar(quiet) as progress:
        report = check_method(method, job, compilation_of(job), progress=progress)
    for line in report.lines():
        say(line)
    if report.differences:
        raise MethodError(
            f"{path} fails the check against {script}.",
            todo="Make it again with `zkp method make`, and have the new one approved.",
        )
