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
    site: str | None
    url: str | None
    no_site: bool
    preview: str | None
    propose: bool
    ask_signer: bool
    to: Sequence[str]
    table: Sequence[str]
    yes: bool


def _value(flag: str, metavar: str, text: str, *, multiple: bool = False) -> click.Option:
    return click.Option([flag], metavar=metavar, multiple=multiple, help=text)


def _flag(flag: str, text: str) -> click.Option:
    return click.Option([flag], is_flag=True, help=text)


OPTIONS: Final[Sequence[click.Parameter]] = (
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


def withdraw_notebook(name: str | Path, reason: str, project: Path | None, site: str | None) -> None:
    """`zkp prove --withdraw`."""
    from zkp_nb.parties.publication.preparing import project_of
    from zkp_nb.parties.publication.withdrawing import withdraw_publication

    for line in withdraw_publication(
        name, reason, project_of(Path(name), project), Path(site) if site else None
    ):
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
    from zkp_nb.parties.publication.requesting import write_request
    from zkp_nb.parties.sites.choice import site_request
    from zkp_nb.progress import progress_bar

    if options["propose"] and (options["setup"] or options["organisation"] or options["period"]):
        raise click.UsageError(
            "The reader of a proposal chooses --setup, --organisation and --period. Leave them out."
        )
    _check_signer_options(options, dry_run=dry_run)
    edition = edition_request(options["edition"], options["edition_of"], is_proposal=options["propose"])
    site = site_request(options["site"], options["url"], no_site=options["no_site"])
    if (site.folder or site.url) and (options["propose"] or options["ask_signer"]):
        raise click.UsageError("--propose and --ask-signer publish nothing. Leave out --site and --url.")
    has_terminal = sys.stdin.isatty() and sys.stdout.isatty()
    with progress_bar(quiet) as progress:
        publication = prepare(
            notebook,
            title=options["title"],
            public=options["public"],
            shown=ShownOptions.of(True, options["with_code"], options["with_rows"], options["without"]),
            person=options["person"],
            progress=progress,
            is_attended=options["ask_signer"] or (has_terminal and not options["yes"]),
            project=project,
            row_counts=not options["no_row_counts"],
            site=site,
            edition=edition,
        )
    if options["preview"]:
        from zkp_nb.parties.publication.preview import write_preview

        say(f"Wrote the preview {write_preview(publication, Path(options['preview']))}.")
    if dry_run:
        lines = publication.lines(options["setup"], fresh_id=options["fresh_id"])
        for line in (*lines, "Dry run, nothing was published."):
            say(line)
    elif options["ask_signer"]:
        with progress_bar(quiet) as progress:
            request = write_request(
                publication,
                tables=options["table"],
                to=options["to"],
                by=options["by"],
                setup=options["setup"],
                organisation=options["organisation"] or "",
                period=options["period"] or "",
                out=out,
                progress=progress,
            )
        for line in request.lines():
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


def _check_signer_options(options: NotebookOptions, *, dry_run: bool) -> None:
    """Refuses a mistake before the notebook is run."""
    from zkp_nb.parties.encryption import parse_recipients

    if not options["ask_signer"] and (options["to"] or options["table"]):
        raise click.UsageError("--to and --table are only for --ask-signer. Add it, or leave them out.")
    publishing = (options["propose"], options["edition"], options["edition_of"], options["fresh_id"], dry_run)
    if options["ask_signer"] and any(publishing):
        raise click.UsageError(
            "--ask-signer publishes nothing. Leave out --propose, --edition, --fresh-id and --dry-run."
        )
    parse_recipients(options["to"], "signer")
