"""Writes an author's request for a signature on the tables of a notebook. Nothing is published."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.progress import Progress
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.signing.files.unread_columns import unread_sentence
from zkp_nb.signing.messages import (
    MAX_TABLES,
)
from zkp_nb.signing.requesting import RequestTerms, SignatureRequest, TableToSign, send_request
from zkp_nb.signing.setups import SetupChoice, new_setup
from zkp_nb.stories.publication.preparing import Publication
from zkp_nb.stories.publication.sources import copy_source, unread_columns_of
from zkp_nb.table.files import data_file
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work


def usual_tables(publication: Publication) -> list[str]:
    """The sources that a signer can compare with an original: files, and the frames that the author committed."""
    sources = publication.method.sources
    return [name for name, source in sources.items() if not source.prepared or source.prepared.is_committed]


def unread_warning(publication: Publication, tables: Sequence[str] = ()) -> str:
    """Says which columns a request for these tables would carry needlessly; "" if there are none."""
    files = publication.marked.sources
    names = _chosen_tables(publication, tables)
    return unread_sentence({name: unread_columns_of(publication.method, name, files[name]) for name in names})


@sharing_work()
def write_request(
    publication: Publication,
    *,
    tables: Sequence[str] = (),
    to: str | Sequence[str] = (),
    by: str | None = None,
    setup: SetupChoice | None = None,
    organisation: str = "",
    period: str = "",
    out: Path | None = None,
    accept_warnings: bool = False,
    progress: Progress | None = None,
) -> SignatureRequest:
    """Writes the request for a reviewed notebook. The arguments are those of `request_signature`."""
    target = bundle_path(out or publication.notebook.with_suffix(".request"), "request")
    terms = RequestTerms.read(target, to, (by or "").strip() or publication.author, organisation, period)
    names = _chosen_tables(publication, tables)
    if not accept_warnings and (warning := unread_warning(publication, tables)):
        raise MethodError(
            "The signer would get more than the notebook reads, so no request was written.",
            why=warning,
            todo="Read a copy without those columns, or add --yes (accept_warnings=True in Python).",
        )
    choice = setup or publication.usual_setup()
    plan = publication.dataset_plan(choice)
    with confidential_folder() as scratch:
        to_sign = {}
        for number, name in enumerate(names):
            copy = copy_source(
                publication.marked.sources[name], publication.digests[name], scratch / str(number)
            )
            read = read_checked_source(data_file(copy), publication.method, name)
            is_prepared = publication.method.sources[name].prepared is not None
            origin = None if is_prepared else Path(publication.values[name].file)
            to_sign[name] = TableToSign(copy, read, origin, plan.kept.get(name))

        shared = plan.setup if plan.setup and plan.setup.is_signers else None
        if choice == "public":
            shared = plan.setup or new_setup(choice, publication.setup_rows, scratch, progress)
        sizes = publication.setup_rows, publication.largest_table_rows
        send_request(terms, publication.method.name, to_sign, publication.project, shared, *sizes, progress)
    left_out = tuple(name for name in publication.method.sources if name not in names)
    return SignatureRequest(target, tuple(names), left_out, bool(terms.recipients))


def _chosen_tables(publication: Publication, tables: Sequence[str]) -> list[str]:
    sources = publication.method.sources
    choices = f"Choose among {listed(map(fence, sources))} with --table."
    if unknown := set(tables) - sources.keys():
        raise MethodError(
            f"No result of {publication.notebook.name} reads a table {fence(min(unknown))}.", todo=choices
        )
    names = [name for name in sources if name in tables] or usual_tables(publication)
    if not names:
        raise MethodError(
            "Every result rests on data that the notebook prepared in unproven steps.",
            why="A signature on a file would not cover them.",
            todo=f"Have the prepared tables themselves signed. {choices}",
        )
    if len(names) > MAX_TABLES:
        raise MethodError(
            f"A request holds at most {MAX_TABLES} tables.", todo="Write several, with --table."
        )
    return names
