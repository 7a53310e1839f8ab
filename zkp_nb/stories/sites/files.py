"""Derives the files of a site from its log, its methods and its results."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Final, TypeAlias
from urllib.parse import urlsplit

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.bundles import with_history
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.stories.sites.log import LOG, REGISTER
from zkp_nb.stories.sites.register import SiteRegister, result_name
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.verification.result_check import check_result
from zkp_nb.views.page.first_view import first_view
from zkp_nb.views.page.site_pages import ended_page, forwarding_page, list_page
from zkp_nb.views.page.story_index import story_index
from zkp_nb.views.page.writing import LinkedPart, SiteResult, linked_verifier, linking_page_html

_Files: TypeAlias = dict[str, bytes | None]

_KEEP_LINE_ENDS: Final = (
    b"# The log has the hashes of these files, so git must not change their line ends.\n* -text\n"
)


def site_files(register: SiteRegister, story: str, audits: Mapping[str, Audit]) -> _Files:
    """Returns the files below `register/` that change with a story. None stands for one that is deleted.

    Args:
        audits: the checks that the caller has just made, by reference.
    """
    verifier = linked_verifier()
    files: _Files = {
        LOG: register.log.to_bytes(),
        ".gitattributes": _KEEP_LINE_ENDS,
        "index.html": list_page(_listed_stories(register)).encode(),
    }
    files |= {part.address: content for part, content in verifier.items()}
    for state in register.parts_of(story):
        files |= _records(register, state)
    files |= _pages(register, story, list(verifier), audits)

    # A page needs the verifier of its own release, so after an upgrade all are drawn again.
    old_parts = {f"check/{path.name}" for path in register.folder.glob(f"check/{'[0-9a-f]' * 32}.*")}
    old_parts -= files.keys()
    if old_parts:
        with suppress(ZkpError):  # A story that cannot be drawn keeps its page and its verifier.
            for other in register.stories():
                files |= _pages(register, other, list(verifier), {}) if other != story else {}
            files |= dict.fromkeys(old_parts)
    return files


def _records(register: SiteRegister, state: AgreementState) -> _Files:
    """What a reader's program asks for. Each result carries the new history, so that an old one says so offline."""
    history = register.log.history(state.reference).canonical()
    files: _Files = {
        f"{state.reference}/history": history,
        f"{state.reference}/story": register.story(state.reference).canonical(),
    }
    entry = state.last_result
    assert entry
    if state.withdrawal:
        files[result_name(entry)] = None
    else:
        with suppress(LedgerError):  # A lost file must not prevent its correction.
            files[result_name(entry)] = with_history(register.result(entry), history)
    return files


def _pages(
    register: SiteRegister, story: str, parts: list[LinkedPart], audits: Mapping[str, Audit]
) -> _Files:
    """The first edition's page shows the newest edition, and those of the others lead to it."""
    files: _Files = {}
    for state in register.parts_of(story):
        if state.agreement.replaces:
            page = forwarding_page("A later edition", _link(register, story, _whole_path(register)))
        else:
            page = _page(register, register.newest_edition(state.reference), parts, audits)
        files[f"{state.reference}/index.html"] = page.encode()
    return files


def _page(
    register: SiteRegister, state: AgreementState, parts: list[LinkedPart], audits: Mapping[str, Audit]
) -> str:
    method = register.method(state)
    index = story_index(register, state, lambda reference: _link(register, reference))
    if ending := register.ending(state):
        return ended_page(method, ending, index, is_deleted=state.withdrawal is not None)
    assert state.result
    audit = audits.get(state.reference) or check_result(register.result(state.result), online=False)
    if audit.status == "failed":
        raise LedgerError(
            f"The story at {method.page} no longer passes its check.", todo="Publish a new edition of it."
        )
    view = first_view(audit)._replace(below=index)
    result = SiteResult(result_name(state.result), _reader_id(register, state))
    return linking_page_html(parts, view, result)


def _reader_id(register: SiteRegister, state: AgreementState) -> str:
    """An answer is checked with the id of its article."""
    return register.method(register.state(state.agreement.about or state.reference)).agreement_id


def _link(register: SiteRegister, reference: str, folder: str = "../") -> str:
    """A relative link with the id, so that a reader can give the address in their browser to `zkp check`."""
    return f"{folder}{reference}/#id={register.method(register.state(reference)).agreement_id}"


def _whole_path(register: SiteRegister) -> str:
    """The path of `register/` on its host. A page without scripts needs it if the host drops a final slash."""
    return f"{urlsplit(register.site.address).path}/{REGISTER}/"


def _listed_stories(register: SiteRegister) -> Iterator[tuple[str, AgreementState, str]]:
    """Yields the headline, the newest edition and the link of each story, the newest first."""
    for story in reversed(register.stories()):
        newest = register.newest_edition(story)
        try:
            yield headline_of(register.method(newest)), newest, _link(register, story, _whole_path(register))
        except LedgerError:  # One damaged story must not prevent the withdrawal of another.
            yield newest.agreement.title, newest, f"{_whole_path(register)}{story}/"
