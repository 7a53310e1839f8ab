"""`zkp publish`."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click
from click.core import ParameterSource

from zkp_nb.cli.help import SectionedCommand
from zkp_nb.cli.output import data_file, has_terminal, project_option, quiet_option, say
from zkp_nb.cli.questions import answer_question
from zkp_nb.cli.reading import Source, table_source

if TYPE_CHECKING:
    from zkp_nb.stories.publication.request import PublishRequest

_SECTIONS: Final = {
    "Publish a notebook": ("--preview", "--without", "--with-code", "--by", "--title", "--setup", "--yes"),
    "Have its data signed first": ("--ask-signer", "--to", "--table", "--organisation", "--period"),
    "Give it a link": ("--site", "--url"),
    "Correct it": ("--edition", "--edition-of", "--include", "--earlier-figures", "--withdraw"),
    "For any job": ("--out", "--dry-run", "--project", "--quiet"),
}


def _value(flag: str, metavar: str, text: str, *, multiple: bool = False) -> click.Option:
    return click.Option([flag], metavar=metavar, multiple=multiple, help=text)


def _flag(flag: str, text: str) -> click.Option:
    return click.Option([flag], is_flag=True, help=text)


_OPTIONS: Final = (
    _value("--by", "NAME", "Your public name. Default: that of your key or your account."),
    _value("--title", "TEXT", "The notebook's title. Default: its file's name."),
    _value("--organisation", "TEXT", "Whom the data are about. Default: your name."),
    _value("--period", "TEXT", "The time that the data cover. Default: today."),
    click.Option(
        ["--setup"],
        type=click.Choice(["public", "draft"]),
        help="The trusted setup. Default: a signer's, or the public one if it is installed, or else ask.",
    ),
    _value("--public", "FILE", "A small file, such as a code list, that is published whole.", multiple=True),
    _value("--person", "COLUMN", "The column that identifies a person, as in zkp handover.", multiple=True),
    _value("--without", "NAME", "Leave out this result, such as cell_4.", multiple=True),
    _value("--with-rows", "NAME", "Publish this result, if its rows are not people.", multiple=True),
    _flag("--with-code", "Publish the notebook's code too."),
    _flag("--no-row-counts", "Do not publish how many rows each step leaves. Readers are told."),
    _flag("--fresh-id", "Give the data new ids, which link them to no other publication."),
    _value(
        "--edition",
        "REASON",
        "Replace the last publication, at its link if it has one. The reason is public.",
    ),
    _value("--edition-of", "LINK", "With --edition, the link or result of the publication to replace."),
    _value(
        "--include",
        "NAME",
        "Publish this result, or row-counts, although the last publication left it out.",
        multiple=True,
    ),
    click.Option(
        ["--earlier-figures"],
        type=click.Choice(["keep", "delete"]),
        help="Whether earlier editions are still served. An edition that removes a result needs it.",
    ),
    _value(
        "--withdraw",
        "REASON",
        "Withdraw your publication, given by its notebook, result or link. The reason is public.",
    ),
    _value("--site", "FOLDER", "Add it to this folder, which any web host can serve. It is remembered."),
    _value("--url", "ADDRESS", "The permanent address of a new site."),
    _flag("--no-site", "Publish without the notebook's site, and forget that."),
    _value("--preview", "FILE", "First write the article as readers would get it, with your warnings."),
    _flag("--ask-signer", "Publish nothing, and write a private file with the data for a signer."),
    _value("--to", "KEY", "Encrypt that file to the key of their zkp key encryption.", multiple=True),
    _value(
        "--table", "NAME", "A table for the signer. Default: all that are read from files.", multiple=True
    ),
    _flag("--propose", "Publish nothing, and write a proposal for a reader and a custodian."),
    _flag("--yes", "Accept the warnings, and ask nothing."),
)


@click.command(cls=SectionedCommand, params=[*_OPTIONS], sections=_SECTIONS, others="rarer options")
@click.argument("story", metavar="FILE", type=table_source)
@click.option(
    "--from",
    "moved",
    multiple=True,
    type=table_source,
    metavar="FILE",
    help="For a question, a data file that was moved. May be repeated.",
)
@click.option("--out", type=data_file, help="The result or request to write. Default: beside FILE.")
@click.option("--dry-run", is_flag=True, help="Only show what would become public.")
@project_option
@quiet_option
def publish(story: Source, moved: Sequence[Source], folder: Path, quiet: bool, **options: Any) -> None:
    """Publish a notebook with proofs of its figures.

    Given NOTEBOOK.ipynb, it RUNS the notebook on your data and shows what will become public. It then writes one
    .result file and a page for readers.

    Given a .question about your publication, it shows the answer and asks whether to publish it. None of the asker's
    code is run.
    """
    if options["withdraw"] is None and not is_story(story):
        raise click.UsageError(
            "zkp publish takes a notebook or a .question file. For a table or a handover, use zkp prove."
        )
    is_default = click.get_current_context().get_parameter_source("folder") is ParameterSource.DEFAULT
    options = {**options, "project": None if is_default else folder}
    if options["withdraw"] is None and str(story).lower().endswith(".question"):
        answer_question(Path(story), [*map(Path, moved)], options, quiet=quiet)
        return
    if moved:
        raise click.UsageError("A notebook decides what is read. Leave out --from.")
    from zkp_nb.stories.publication.request import OptionConflict, read_request

    try:
        request = read_request(options)
    except OptionConflict as error:
        raise click.UsageError(str(error)) from None
    if request.job == "withdraw":
        for line in request.withdraw_story(story):
            say(line)
    else:
        _publish_notebook(Path(story), request, quiet=quiet)


def is_story(file: Source) -> bool:
    """Whether a file is a notebook or a question."""
    return str(file).lower().endswith((".ipynb", ".question"))


def _publish_notebook(notebook: Path, request: PublishRequest, *, quiet: bool) -> None:
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.publication.asking import Console, finish_job

    with progress_bar(quiet) as progress:
        publication = request.prepare(notebook, progress, can_ask=has_terminal())
    if request.preview:
        from zkp_nb.stories.publication.preview import write_preview

        say(f"Wrote the preview {write_preview(publication, request.preview)}.")
    if request.job == "propose":  # A terminal shows no marks beside the cells.
        for line in publication.marked.lines():
            say(line)
    confirm = click.confirm if has_terminal() else None
    finish_job(publication, request, Console(say, confirm, partial(progress_bar, quiet)))
