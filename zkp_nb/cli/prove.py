"""`zkp prove`."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from zkp_nb.cli.common import open_project, print_receipt, table_name
from zkp_nb.cli.help import SectionedCommand
from zkp_nb.cli.output import data_file, details_option, project_option, quiet_option, say, tell
from zkp_nb.cli.parties import write_result
from zkp_nb.cli.publishing import is_story
from zkp_nb.cli.reading import FileOptions, Limits, Source, file_options, limit_options, table_source
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.util.commands import shell_word

if TYPE_CHECKING:
    from zkp_nb.receipt import Receipt


_SECTIONS: Final = {
    "Prove a table's claims": ("--claim", "--from", "--where", "--dry-run", "--project"),
    "Prove a handover's result": ("--script",),
    "For either job": ("--out", "--details", "--quiet"),
}


@click.command(cls=SectionedCommand, sections=_SECTIONS, others="options for reading tables")
@click.argument("children", nargs=-1, required=True, metavar="FILE...", type=table_source)
@click.option(
    "--from",
    "parents",
    multiple=True,
    type=table_source,
    metavar="PARENT_FILE",
    help="A parent table. May be repeated.",
)
@click.option(
    "--claim",
    "wanted",
    multiple=True,
    metavar="CLAIM",
    help="""A claim, such as 'mean("x")'. May be repeated.""",
)
@click.option("--where", metavar="PREDICATE", help="""Short for --claim 'filter("PREDICATE")'.""")
@click.option(
    "--out",
    type=data_file,
    help="The result or receipt to write. Default: in the working directory.",
)
@click.option(
    "--script",
    type=data_file,
    help="With a handover: first RUN this script or notebook on its data, and prove only if the figures agree.",
)
@file_options
@limit_options
@click.option("--dry-run", is_flag=True, help="Show what would become public. Nothing is logged or saved.")
@project_option
@quiet_option
@details_option
def prove(
    children: Sequence[Source],
    parents: Sequence[Source],
    wanted: Sequence[str],
    where: str | None,
    out: Path | None,
    script: Path | None,
    dry_run: bool,
    reading: FileOptions,
    limits: Limits,
    folder: Path,
    quiet: bool,
    details: bool,
) -> None:
    """Prove a table's claims, or a handover's result.

    Given the .handover file of each custodian, it runs their method and writes one .result file.

    Given a table, it proves each --claim, which is parsed and never run as Python. Without one, it proves the strongest
    statement that holds between the table and --from, or else logs the change as asserted. Several tables are proven
    to be a split of --from.

    For a notebook, see zkp publish.
    """
    from zkp_nb.formats.bundles import bundle_kind

    if story := next(filter(is_story, children), None):
        raise ZkpError(f"A notebook or a question is published. Run: zkp publish {shell_word(str(story))}")
    if any(map(bundle_kind, children)):
        if parents or wanted or where or dry_run or reading or any(limits):
            raise click.UsageError(
                "With a handover, the method decides what is proven. Give only --out, --script, --details or --quiet."
            )
        write_result(children, out, quiet=quiet, details=details, script=script)
        return
    if script:
        raise click.UsageError("--script needs a .handover file.")
    from zkp_nb.notebook.code.claimtext import read_claim
    from zkp_nb.progress import progress_bar
    from zkp_nb.proving import claims as catalogue
    from zkp_nb.table.exports import is_streamed

    claims = [read_claim(each) for each in wanted]
    if where is not None:
        claims.append(catalogue.filter(where))
    if len(children) > 1 and claims:
        raise StatementError(
            "Several tables are named, but a claim is about one table.",
            todo="Leave out the claims to prove a split, or prove them one file at a time.",
        )
    read = partial(reading.source, among=[*children, *parents], limits=limits, folder=folder)
    first, *others = map(read, children)
    opened = open_project(folder)
    with opened.dry_run() if dry_run else nullcontext(opened) as project, progress_bar(quiet) as progress:
        project.workspace.gate.check_scope()
        # A partitioned parent is left to the proof, which finds it again without reading it.
        sources = [
            table if is_streamed(table) else project.commit(table, table_name(path), progress=progress)
            for path, table in zip(parents, map(read, parents), strict=True)
        ]
        if others:
            rest = [
                project.commit(table, table_name(path), progress=progress)
                for table, path in zip(others, children[1:], strict=True)
            ]
            claims = [catalogue.split(*rest)]
        receipt = project.prove(
            first,
            claims,
            name=None if is_streamed(first) else table_name(children[0]),
            parents=sources,
            progress=progress,
        )
    if dry_run:
        tell("Dry run, nothing was logged.", f"The receipt would disclose:\n{receipt.disclosed}")
        return
    # Before anything is printed: the reader of a pipe may be gone, and with it this process.
    path = receipt.save(out or _free_name(children[0], receipt))
    print_receipt(receipt)
    say(f"  receipt     {path} ({len(receipt.to_bytes()):,} bytes)")
    if details:
        tell("The receipt", f"discloses:\n{receipt.disclosed}")
    if not (claims or parents):
        _warn_of_handover(children[0])


def _warn_of_handover(child: Source) -> None:
    """A user who names a data file with no claim and no parent may have meant its handover."""
    nearby = [*Path().glob("*.handover"), *Path(child).parent.glob("*.handover")]
    if nearby:
        handover = max(sorted(nearby), key=lambda path: path.stem == table_name(child))
        say(
            "Warning: this receipt is only about the table itself, and is not the result of an agreed method. "
            f"For that result, run: zkp prove {shell_word(handover.as_posix())}",
            err=True,
        )


def _free_name(child: Source, receipt: Receipt) -> Path:
    """A file in the working directory that does not replace another receipt."""
    path = Path(f"{table_name(child)}.zkp")
    return path if not path.exists() else Path(f"{table_name(child)}-{receipt.index}.zkp")
