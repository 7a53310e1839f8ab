"""Finds an author's earlier publication in its register, so that a new edition can replace it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import bundle_kind, open_bundle
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.editions import MAX_EDITIONS, EarlierEdition
from zkp_nb.ledger.keys import own_signer
from zkp_nb.parties.custody.corrections import parse_reason
from zkp_nb.parties.register import filed_method, filed_state, filed_story
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.util.connection import Connection, current_connection, using_connection
from zkp_nb.verification.register.fetching import is_own_server
from zkp_nb.verification.register.links import is_link, parse_link
from zkp_nb.verification.register.rules import check_later_edition


class EditionRequest(NamedTuple):
    """An author's wish to replace a publication.

    Attributes:
        reason: what changed and why. Every reader sees it.
        of: the link or the result file of any of its editions; by default the notebook's last publication.
    """

    reason: str
    of: str = ""


class EditionPlan(NamedTuple):
    """The first edition, whose link stays, the one to replace, and the field `replaces` of the new method."""

    first: Method
    previous: Method
    replaces: tuple[EarlierEdition, ...]


def edition_request(reason: str | None, of: str | None, *, is_proposal: bool) -> EditionRequest | None:
    """The values of --edition and --edition-of, which are checked before any long work."""
    if reason is None:
        if of:
            raise MethodError("An edition needs a reason.", todo="Add --edition REASON.")
        return None
    if is_proposal:
        raise MethodError("A proposal is no edition.", todo="Leave out --edition or --propose.")
    return EditionRequest(parse_reason(reason), of or "")


def plan_edition(request: EditionRequest, notebook: Path, project: Path) -> EditionPlan:
    """Asks the register which edition is the newest. Raises `ZkpError` if the user cannot replace it."""
    reason = parse_reason(request.reason)
    if not current_connection().server:
        raise MethodError(
            "An edition replaces a publication in a register, and no server is set.",
            todo="Set ZKP_NB_SERVER and ZKP_NB_TOKEN, or publish without --edition.",
        )
    named = own_publication(request.of) if request.of else next(filed_publications(notebook, project), None)
    if named is None:
        raise MethodError(
            f"No earlier publication of {notebook.name} with your key is known on this server.",
            todo="Name one with --edition-of LINK, or publish without --edition.",
        )
    if named.replaces and not has_result(named):  # That edition was given up.
        named = filed_method(named, named.replaces[-1].reference)
    if named.about or not has_result(named):
        raise MethodError(
            "That publication is an answer or was never finished, so it cannot have editions.",
            todo="Name another with --edition-of LINK, or publish without --edition.",
        )
    previous = newest_edition(named)
    replaces = (*previous.replaces, EarlierEdition(reference=previous.reference, reason=reason))
    if len(replaces) >= MAX_EDITIONS:
        raise MethodError(
            f"A publication has at most {MAX_EDITIONS} editions.", todo="Publish without --edition."
        )
    return EditionPlan(filed_method(previous, replaces[0].reference), previous, replaces)


def replaceable_publication(notebook: Path, project: Path, connection: Connection) -> Method | None:
    """The last publication of a notebook, which an edition would replace. No server is asked."""
    if not connection.server:
        return None
    with using_connection(connection):
        return next(filed_publications(notebook, project), None)


def has_result(method: Method) -> bool:
    """Whether its register has ever filed a result of it."""
    state = filed_state(method)
    return state is not None and state.last_result is not None


def newest_edition(method: Method) -> Method:
    """The last edition of a publication, which may be this one."""
    newest = filed_method(method, filed_story(method).newest)
    if newest is not method:
        check_later_edition(newest, method)
    return newest


def filed_publications(notebook: Path, project: Path) -> Iterator[Method]:
    """Yields the user's publications of a notebook on their server, the newest first. No server is asked.

    The result beside the notebook counts too, since the project may have moved, or have no record of it.
    """
    records = [record for record in read_publications(project) if record.link]
    own = [record for record in records if Path(record.notebook).resolve() == notebook.resolve()]
    paths = [record.method_path(project) for record in reversed(own)]
    for path in *paths, notebook.with_suffix(".result"):
        with suppress(ZkpError):
            method = own_publication(path)
            if method.ledger and is_own_server(method.ledger.address):
                yield method


def own_publication(name: str | Path) -> Method:
    """The method of a link, a result or a method file. Raises `ZkpError` unless the user filed it as its author."""
    if is_link(name):
        from zkp_nb.ledger.register import download_method  # The HTTP client takes long to import.

        link = parse_link(str(name))
        method = download_method(link.address, link.reference)
    elif bundle_kind(name) == "result":
        with open_bundle(name, "result") as bundle:
            method = Method.in_bundle(bundle)
    else:
        method = Method.read(name)
    if not method._author_key:
        raise MethodError(
            "That is no publication of an author's own data.",
            todo="Its custodian corrects or withdraws it with `zkp handover`.",
        )
    if method.ledger is None:
        raise MethodError(
            "That publication is in no register, so its readers cannot be told of a change.",
            todo="Take its page down, and tell them yourself.",
        )
    signer = own_signer()
    if signer is None or str(signer.key) != method._author_key:
        raise MethodError(
            "Only its author's key can replace or withdraw that publication.",
            todo="Use the account that published it, or name its key file in ZKP_NB_SIGNING_KEY.",
        )
    return method
