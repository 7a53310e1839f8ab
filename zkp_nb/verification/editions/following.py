"""Follows a link to the newest edition of its publication.

The link's id is that of an earlier edition, and so fixes the author's key and the ledger. A later edition is accepted
under that id only if it has both, and lists the earlier one in its place.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Final

from pydantic import ValidationError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.bundles import open_bundle
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.ids import AGREED, reference_of
from zkp_nb.formats.register import Story
from zkp_nb.verification.editions.previous import fetch_state
from zkp_nb.verification.register.downloads import Download, fetch_method, fetch_result
from zkp_nb.verification.register.links import Link
from zkp_nb.verification.register.rules import check_later_edition
from zkp_nb.verification.register.wording import ending_clause

_SWAPPED: Final = "The register gives another publication than the link names. Tell its operator."


def id_of_edition(method: Method, given_id: str, address: str, download: Download) -> str:
    """The id under which to check a method: its own if it is a later edition of the given one, or else that one.

    For an answer it is the id of its article, found in the same way: readers have only the first edition's link.

    Raises:
        LedgerError: the earlier edition cannot be fetched, or the method only claims to follow it.
    """
    reference = reference_of(given_id)
    if method.about and given_id.startswith(AGREED) and reference not in (method.reference, method.about):
        method = fetch_method(address, method.about, download)
    if reference not in (edition.reference for edition in method.replaces):
        return given_id
    check_later_edition(method, fetch_method(address, reference, download))
    return method.agreement_id


def fetch_linked(link: Link, given_id: str, download: Download) -> tuple[bytes, str]:
    """Returns the result to which a link leads, and the id under which to check it.

    Raises:
        LedgerError: there is none. If it was withdrawn, the error says when and why.
    """
    reference = link.reference
    # If the register names an older edition, the verdict says that it was replaced.
    if link.position is None:
        reference = fetch_story(link.address, reference, download).newest
    method = fetch_method(link.address, reference, download)
    # An article's id confirms each of its answers too, so the id alone would let the register choose among them.
    if link.reference not in (reference, *(edition.reference for edition in method.replaces)):
        raise LedgerError(_SWAPPED)
    own_id = id_of_edition(method, given_id, link.address, download)
    state = fetch_state(link.address, method, download)
    if method._site:
        _remember_earlier_editions(method, link.address, download)
    try:
        content = fetch_result(link.address, state, download, link.position)
    except LedgerError:
        ending = ending_clause(state, is_authors=method.author_vouches)
        if not ending:
            raise
        # Without this method's id, the key that signed the ending is only the register's word.
        source = "" if method.has_id(own_id) else "the register says that "
        raise LedgerError(f"There is no result to check: {source}{ending}.") from None
    with open_bundle(content, "result") as bundle:
        if Method.in_bundle(bundle).reference != reference:
            raise LedgerError(_SWAPPED)
    return content, own_id


def _remember_earlier_editions(method: Method, address: str, download: Download) -> None:
    """Fetches the history of each, since a stale copy of a site could present any of them as the newest."""
    for earlier in method.replaces:
        with suppress(LedgerError):  # The comparison of editions reports what a site withholds or misstates.
            fetch_state(address, fetch_method(address, earlier.reference, download), download)


def fetch_story(address: str, reference: str, download: Download) -> Story:
    """The register's unsigned index of a publication. A server of an earlier release has none."""
    try:
        return Story.model_validate_json(download(address, f"{reference}/story")[1])
    except ValidationError, LedgerError:
        return Story(newest=reference)
