"""`zkp run`: runs a script, proves each of its steps, and reports the result."""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from zkp_nb.cli.output import data_file, project_option, say
from zkp_nb.views.words import SHAPES, grade_words, privacy_notes

if TYPE_CHECKING:
    from zkp_nb.notebook.scripts.outputs import Input, Output
    from zkp_nb.notebook.scripts.recording import Followed
    from zkp_nb.verification.disclosure.report import Disclosure

_MOST_TABLES: Final = 10
"""That a summary tells all about."""


@click.command(context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False})
@click.argument("script", metavar="[SCRIPT]", required=False)
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED, metavar="[ARGUMENTS]...")
@click.option("-m", "module", is_flag=True, help="Treat SCRIPT as a module name, like python -m.")
@click.option(
    "--out",
    type=data_file,
    help="Folder for the receipts. Default: next to the tables. Without SCRIPT, for the tables too.",
)
@click.option(
    "--deliver", type=data_file, metavar="FOLDER",
    help="Also write the tables that the script saves as one delivery, which a colleague can continue.",
)  # fmt: skip
@click.option(
    "--method", type=data_file, metavar="FILE", help="Prove and publish the outputs of this method."
)
@click.option(
    "--publish", multiple=True, metavar="PATH",
    help="Prove only this output, and put its values in its receipt. A file, a folder or a pattern; repeatable.",
)  # fmt: skip
@click.option("--outputs-only", is_flag=True, help="Log only padded sources and the tables that are written.")
@click.option(
    "--rule", metavar="RULE",
    help="Publish tables only with a proof of this output rule: opensafely, acro, or threshold=7,base=5,dominance=90.",
)  # fmt: skip
@click.option("--json", "as_json", is_flag=True, help="Print the summary as JSON on the last line of stdout.")
@click.option(
    "--details", is_flag=True, help="Also list the properties of the data that the proofs disclose."
)
@project_option
@click.option("-q", "--quiet", is_flag=True, help="Show no progress bar and no summary.")
def run(
    script: str | None,
    arguments: Sequence[str],
    module: bool,
    out: Path | None,
    deliver: Path | None,
    method: Path | None,
    publish: Sequence[str],
    outputs_only: bool,
    rule: str | None,
    as_json: bool,
    details: bool,
    folder: Path,
    quiet: bool,
) -> int:
    """Run a Python script and prove its steps.

    Receipts are saved for each table that the script writes. SCRIPT runs as with python SCRIPT ARGUMENTS, and its
    exit code is passed on. It may also be a notebook, or a SQL file followed by the files of its tables.

    With --method and no SCRIPT, the method computes, writes and proves its outputs from the adopted tables. No code
    of its author is run.

    Options go before SCRIPT. With --method, the exit code is 1 if an output is missing, or if the script's table
    differs from the method's.
    """
    if script is None and (module or publish or not method):
        raise click.UsageError(
            "-m and --publish need a SCRIPT." if method else "Give a SCRIPT, or --method FILE."
        )
    from zkp_nb.stories.in_notebook.script_runs import run as run_script

    # Where a script goes to another folder, its project stays.
    os.environ["ZKP_NB_PROJECT"] = str(folder.absolute())
    if outputs_only:
        os.environ["ZKP_NB_OUTPUTS_ONLY"] = "1"
    done = run_script(
        script,
        arguments,
        module=module,
        out=out,
        quiet=quiet,
        method=method,
        publish=publish,
        rule=rule,
        deliver=deliver,
    )
    if as_json:
        click.echo(json.dumps(_run_document(done)))
    elif not quiet or (done.code and (done.tracking is None or deliver)):
        _print_run(done, details=details)
    return done.code


def _print_run(done: Followed, *, details: bool) -> None:
    """Says on stderr what a script read and wrote, as stdout is the script's own."""
    from zkp_nb.circuits.naming import fence
    from zkp_nb.verification.provenance.words import SHORT

    def table(shape: str, each: Input | Output) -> str:
        called = f": {fence(each.table)}, id {each.id[:SHORT]}" if each.id else ""
        return f"{shape} {_near(each.file)}{called}"

    for source in done.inputs:
        say(table(SHAPES["committed"], source), err=True)
    for each in done.outputs[:_MOST_TABLES]:
        grade = _grade(each)
        say(f"{table(SHAPES[grade], each)}, {grade_words(grade)}", err=True)
        for sentence in each.sentences:
            say(f"    {sentence}", err=True)
        for reason in each.reasons:
            say(f"    Why: {reason}", err=True)
        if each.remark:
            say(f"    No opening. {each.remark}", err=True)
        if each.receipts:
            first, *before = each.receipts
            files = f"receipts {_near(first).with_suffix('')}*.zkp" if before else f"receipt {_near(first)}"
            say(f"    {files}", err=True)
    if rest := Counter(_grade(each) for each in done.outputs[_MOST_TABLES:]):
        states = ", ".join(f"{number} {state}" for state, number in rest.items())
        say(f"and {rest.total()} tables more: {states}. --json tells all of them.", err=True)
    print_disclosed(done.disclosed, details=details or done.tracking is None)
    if done.disclosed.warnings and done.tracking is not None:
        say(
            "Note: --outputs-only logs no intermediate table. Use it in a new project: this log keeps its entries.",
            err=True,
        )
    if done.delivery:
        for line in repr(done.delivery).splitlines():
            say(line, err=True)
    if done.trouble:
        say(f"Note: {done.trouble}", err=True)
    elif not done.outputs and not done.code:
        say("Note: No table was seen that the script wrote to a file, so there are no receipts.", err=True)


def print_disclosed(disclosed: Disclosure, *, details: bool = True) -> None:
    """Says what the run made public: of each kind of item the first ones. Without `details`, properties are counted."""
    grouped: dict[str, list[str]] = {}
    for label, text in disclosed.rows():
        if label == "published":
            grouped.setdefault("in a receipt only", []).append(text.partition("\n")[0])
        elif label != "withheld":  # among the notes
            grouped.setdefault(label, []).append(text)
    if not details and (properties := grouped.pop("property", None)):
        grouped["properties of the data"] = [
            f"{len(properties):,}, such as ranges of values; --details lists them."
        ]
    if grouped:
        say("Public in the log and the receipts:", err=True)
    for label, texts in grouped.items():
        for text in _first(texts):
            first, *others = text.split("\n")
            say(f"    {label}: {first}", err=True)
            for each in others:
                say(f"        {each}", err=True)
    for note in _first(privacy_notes(disclosed)):
        say(note, err=True)


def _first(lines: Sequence[str]) -> list[str]:
    more = len(lines) - _MOST_TABLES
    return [*lines[:_MOST_TABLES], *([f"and {more:,} more; --json lists all."] if more > 0 else [])]


def _grade(output: Output) -> str:
    return "weak" if output.status == "proven" and not output.exact else output.status


def _near(path: Path) -> Path:
    """A path as somebody in the working directory writes it."""
    return path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path


def _run_document(done: Followed) -> dict[str, Any]:
    def written(value: object) -> Any:
        if isinstance(value, tuple):
            return [*map(written, value)]
        return str(value) if isinstance(value, Path) else value

    def files(several: Sequence[object]) -> list[dict[str, Any]]:
        return [{name: written(value) for name, value in vars(each).items()} for each in several]

    steps = dict(done.tracking.counts) if done.tracking is not None else {}
    return {
        "exit_code": done.code,
        "inputs": files(done.inputs),
        "outputs": files(done.outputs),
        "steps": steps,
        "delivery": str(done.delivery.path) if done.delivery else None,
        "trouble": done.trouble,
        "disclosed": done.disclosed.to_json(),
    }
