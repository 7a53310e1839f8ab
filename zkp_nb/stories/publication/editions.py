"""Finds an author's earlier publication, so that a new edition can replace it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Literal, NamedTuple, TypeAlias

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import bundle_kind, open_bundle
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.editions import MAX_EDITIONS, EarlierEdition
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.project.renamed_notebooks import paths_of
from zkp_nb.signing.reasons import parse_reason
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.util.connection import current_connection
from zkp_nb.verification.register.links import is_link, parse_link
from zkp_nb.verification.register.rules import check_later_edition
from zkp_nb.verification.register.wording import verdict_link

EarlierFigures: TypeAlias = Literal["keep", "delete"]


class EditionRequest(NamedTuple):
    """An author's wish to replace a publication.

    Attributes:
        reason: what changed and why. Every reader sees it.
        of: the link or the result file of any of its editions; by default the notebook's last publication.
        earlier_figures: what becomes of the results of earlier editions in a site or a register. The author must say
            if the edition removes a result.
    """

    reason: str
    of: str = ""
    earlier_figures: EarlierFigures | None = None


class EditionPlan(NamedTuple):
    """The first edition's link, if it has one, the edition to replace, and the field `replaces` of the new method."""

    link: str
    previous: Method
    replaces: tuple[EarlierEdition, ...]


def edition_request(
    reason: str | None, of: str | None, earlier_figures: EarlierFigures | None, *, is_proposal: bool
) -> EditionRequest | None:
    """The values of --edition, --edition-of and --earlier-figures, which are checked before any long work."""
    if reason is None:
        if of or earlier_figures:
            raise MethodError("An edition needs a reason.", todo="Add --edition REASON.")
        return None
    if is_proposal:
        raise MethodError("A proposal is no edition.", todo="Leave out --edition or --propose.")
    if earlier_figures not in (None, "keep", "delete"):
        raise MethodError(f"earlier_figures cannot be {earlier_figures!r}.", todo='Give "keep" or "delete".')
    return EditionRequest(parse_reason(reason), of or "", earlier_figures)


def plan_edition(request: EditionRequest, notebook: Path, registers: Registers) -> EditionPlan:
    """Finds the newest edition, in its register if it has one. Raises `ZkpError` if the user cannot replace it."""
    reason = parse_reason(request.reason)
    named = (
        own_publication(request.of, registers) if request.of else replaceable_publication(notebook, registers)
    )
    named = named or next(own_publications(notebook, registers.project), None)
    if named is None:
        raise MethodError(
            f"No earlier publication of {notebook.name} with your key is known.",
            todo="Name its link or its result with --edition-of, or publish without --edition.",
        )
    if not registers.destination().has(named):
        raise _other_destination(named)
    if named.ledger and named.replaces and not registers.has_result(named):  # That edition was given up.
        named = registers.method(named, named.replaces[-1].reference)
    if named.about or (named.ledger and not registers.has_result(named)):
        raise MethodError(
            "That publication is an answer or was never finished, so it cannot have editions.",
            todo="Name another with --edition-of LINK, or publish without --edition.",
        )
    previous = newest_edition(named, registers)
    replaces = (*previous.replaces, EarlierEdition(reference=previous.reference, reason=reason))
    if len(replaces) >= MAX_EDITIONS:
        raise MethodError(
            f"A publication has at most {MAX_EDITIONS} editions.", todo="Publish without --edition."
        )
    link = verdict_link(registers.method(previous, replaces[0].reference)) if previous.ledger else ""
    return EditionPlan(link, previous, replaces)


def _other_destination(earlier: Method) -> MethodError:
    if earlier.ledger is None:
        return MethodError(
            "The earlier publication is only a file, so a site or a server cannot list an edition of it.",
            todo="Publish it as a separate publication, without --edition. Or publish the edition as a file too, "
            "with --no-site and without ZKP_NB_SERVER.",
        )
    todo = (
        "Name that site's folder with --site" if earlier._site else "Set ZKP_NB_SERVER and ZKP_NB_TOKEN to it"
    )
    return MethodError(
        f"An edition goes where the earlier publication is, which is {earlier.ledger.address}.",
        todo=f"{todo}, or publish without --edition.",
    )


def replaceable_publication(notebook: Path, registers: Registers) -> Method | None:
    """The last publication of a notebook, which an edition would replace. No server is asked."""
    publications = list(own_publications(notebook, registers.project))
    # An author who has forgotten their server must not replace a still older file.
    if publications and publications[0].ledger and not (registers.site or current_connection().server):
        return None
    candidates = list(filter(registers.destination().has, publications))
    if registers.site:
        candidates = list(filter(registers.has_result, candidates))
    replaced = {earlier.reference for method in candidates for earlier in method.replaces}
    return next((method for method in candidates if method.reference not in replaced), None)


def newest_edition(method: Method, registers: Registers) -> Method:
    """The last edition of a publication, which may be this one."""
    if method.ledger is None:
        return method
    newest = registers.method(method, registers.of(method).story(method).newest)
    if newest is not method:
        check_later_edition(newest, method)
    return newest


def own_publications(notebook: Path, project: Path) -> Iterator[Method]:
    """Yields the user's publications of a notebook, the newest first.

    The result beside the notebook counts too, since the project may have no record of it.
    """
    names = paths_of(notebook, project)
    own = [record for record in read_publications(project) if Path(record.notebook).resolve() in names]
    paths = [record.method_path(project) for record in reversed(own)]
    for path in *paths, notebook.with_suffix(".result"):
        with suppress(ZkpError):
            yield _if_own(_method_in(path))


def own_publication(name: str | Path, registers: Registers) -> Method:
    """The method of a link, a result or a method file. Raises `ZkpError` unless the user is its author."""
    return _if_own(registers.linked_method(parse_link(str(name))) if is_link(name) else _method_in(name))


def _method_in(path: str | Path) -> Method:
    if bundle_kind(path) != "result":
        return Method.read(path)
    with open_bundle(path, "result") as bundle:
        return Method.in_bundle(bundle)


def _if_own(method: Method) -> Method:
    if not method._author_key:
        raise MethodError(
            "That is no publication of an author's own data.",
            todo="Its custodian corrects or withdraws it with `zkp handover`.",
        )
    signer = own_signer()
    if signer is None or str(signer.key) != method._author_key:
        raise MethodError(
            "Only its author's key can replace or withdraw that publication.",
            todo="Use the account that published it, or restore its key with `zkp key restore FILE`.",
        )
    return method
