"""`zkp prove NOTEBOOK.ipynb`."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Final, Literal, TypedDict

import click

from zkp_nb.cli.output import say


class NotebookOptions(TypedDict):
    """The values of `OPTIONS`."""

    by: str | None
    title: str | None
    organisation: str | None
    period: str | None
    setup: Literal["public", "draft"] | None
    public: Sequence[str]
    person: Sequence[str]
    without: Sequence[str]
    with_rows: Sequence[str]
    with_code: bool
    no_row_counts: bool
    fresh_id: bool
    edition: str | None
    edition_of: str | None
    preview: str | None
    propose: bool
    yes: bool


def _value(flag: str, metavar: str, text: str, *, multiple: bool = False) -> click.Option:
    return click.Option([flag], metavar=metavar, multiple=multiple, help=f"For a notebook: {text}")


def _flag(flag: str, text: str) -> click.Option:
    return click.Option([flag], is_flag=True, help=f"For a notebook: {text}")


OPTIONS: Final[Sequence[click.Parameter]] = (
    _value("--by", "NAME", "your public name. Default: that of your key or your account."),
    _value("--title", "TEXT", "its title. Default: the file's name."),
    _value("--organisation", "TEXT", "whom the data are about. Default: your name."),
    _value("--period", "TEXT", "the time that the data cover. Default: today."),
    click.Option(
        ["--setup"],
        type=click.Choice(["public", "draft"]),
        help="For a notebook: the trusted setup. Default: the public one if it is installed, or else ask.",
    ),
    _value("--public", "FILE", "a small file, such as a code list, that is published whole.", multiple=True),
    _value("--person", "COLUMN", "the column that identifies a person, as in zkp handover.", multiple=True),
    _value("--without", "NAME", "leave out this result, such as cell_4.", multiple=True),
    _value("--with-rows", "NAME", "publish this result, if its rows are not people.", multiple=True),
    _flag("--with-code", "publish its code too."),
    _flag("--no-row-counts", "do not publish how many rows each step leaves. Readers are told."),
    _flag("--fresh-id", "give its data new ids, which link it to no other publication."),
    _value("--edition", "REASON", "replace its last publication, at the same link. The reason is public."),
    _value("--edition-of", "LINK", "with --edition, the link or result of the publication to replace."),
    _value(
        "--preview", "FILE", "first write the article as readers would get it, as a page with your warnings."
    ),
    _flag("--propose", "write a proposal for a reader and a custodian instead."),
    _flag("--yes", "accept the warnings, and ask nothing."),
)


def withdraw_notebook(name: str | Path, reason: str, project: Path | None) -> None:
    """`zkp prove --withdraw`."""
    from zkp_nb.parties.publication.preparing import project_of
    from zkp_nb.parties.publication.withdrawing import withdraw_publication

    for line in withdraw_publication(name, reason, project_of(Path(name), project)):
        say(line)


def publish_notebook(
    notebook: Path,
    options: NotebookOptions,
    out: Path | None,
    project: Path | None,
    *,
    dry_run: bool,
    quiet: bool,
) -> None:
    """Shows what becomes public, and then writes the result and its page."""
    from zkp_nb.compiler.source.script import ShownOptions
    from zkp_nb.parties.publication.asking import publish_after_asking
    from zkp_nb.parties.publication.editions import edition_request
    from zkp_nb.parties.publication.preparing import prepare
    from zkp_nb.parties.publication.proposing import propose
    from zkp_nb.progress import progress_bar

    if options["propose"] and (options["setup"] or options["organisation"] or options["period"]):
        raise click.UsageError(
            "The reader of a proposal chooses --setup, --organisation and --period. Leave them out."
        )
    edition = edition_request(options["edition"], options["edition_of"], is_proposal=options["propose"])
    has_terminal = sys.stdin.isatty() and sys.stdout.isatty()
    with progress_bar(quiet) as progress:
        publication = prepare(
            notebook,
            title=options["title"],
            public=options["public"],
            shown=ShownOptions.of(True, options["with_code"], options["with_rows"], options["without"]),
            person=options["person"],
            progress=progress,
            is_attended=has_terminal and not options["yes"],
            project=project,
            row_counts=not options["no_row_counts"],
        )
    if options["preview"]:
        from zkp_nb.parties.publication.preview import write_preview

        say(f"Wrote the preview {write_preview(publication, Path(options['preview']))}.")
    if dry_run:
        lines = publication.lines(options["setup"], fresh_id=options["fresh_id"])
        for line in (*lines, "Dry run, nothing was published."):
            say(line)
    elif options["propose"]:
        with progress_bar(quiet) as progress:
            proposal = propose(publication, out=out, progress=progress)
        for line in (*publication.marked.lines(), *proposal.lines()):
            say(line)
    else:
        publish_after_asking(
            publication,
            by=options["by"],
            setup=options["setup"],
            organisation=options["organisation"] or "",
            period=options["period"] or "",
            out=out,
            fresh_id=options["fresh_id"],
            edition=edition,
            is_confirmed=options["yes"],
            say=say,
            confirm=click.confirm if has_terminal else None,
            progress_bar=partial(progress_bar, quiet),
        )
