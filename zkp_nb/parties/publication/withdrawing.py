"""Withdraws an author's publication with all its editions and answers, and takes their figures off the register."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.parties.custody.corrections import parse_reason
from zkp_nb.parties.publication.editions import (
    filed_publications,
    has_result,
    newest_edition,
    own_publication,
)
from zkp_nb.parties.register import (
    filed_method,
    filed_state,
    filed_story,
    unpublish_results,
    withdraw_handover,
)
from zkp_nb.verification.register.links import is_link


def withdraw_publication(name: str | Path, reason: str, project: Path) -> list[str]:
    """Returns what to tell the author. After an interruption, the same call finishes the work.

    Args:
        name: its notebook, or the link or the result file of any edition.
        reason: why it is withdrawn. Every reader sees it.
    """
    reason = parse_reason(reason)
    is_notebook = not is_link(name) and Path(name).suffix.lower() == ".ipynb"
    named = _only_publication(Path(name), project) if is_notebook else own_publication(name)
    if not has_result(named):
        _take_down(named, reason)
        return [
            "That attempt has no public figures, and can get none. Its text and steps stay in the register."
        ]
    newest = newest_edition(named)
    editions = [newest, *(filed_method(newest, edition.reference) for edition in newest.replaces)]
    references = {edition.reference for edition in editions}
    listed_answers = (filed_method(newest, answer.reference) for answer in filed_story(newest).answers)
    answers = [answer for answer in listed_answers if answer.about in references]
    was_withdrawn = _is_withdrawn(newest)
    for method in *editions, *answers:
        _take_down(method, reason)

    counts = {"earlier edition": len(newest.replaces), "answer": len(answers)}
    others = [count_of(count, noun) for noun, count in counts.items() if count]
    subject = fence(headline_of(newest)) + (f", with {listed(others)}," if others else "")
    lines = [
        f"{subject} {'was already' if was_withdrawn else 'is'} withdrawn. Its link says when and why.",
        "Its figures are off the register's public pages. Its text and steps stay, and readers keep their copies.",
    ]
    if not newest.about:
        lines.append("To replace it at the same link, publish the notebook again as an edition.")
    return lines


def _only_publication(notebook: Path, project: Path) -> Method:
    """A withdrawal cannot be undone, so it does not guess among separate publications."""
    finished = filter(has_result, filed_publications(notebook, project))
    stories = {newest.reference: newest for newest in map(newest_edition, finished)}
    if not stories:
        raise MethodError(
            f"No publication of {notebook.name} with your key is known on this server.",
            todo="Set ZKP_NB_SERVER and ZKP_NB_TOKEN, and name the publication by its link.",
        )
    public = [method for method in stories.values() if not _is_withdrawn(method)]
    if len(public) > 1:
        raise MethodError(
            f"{notebook.name} has {len(public)} separate publications, so nothing was withdrawn.",
            todo=f"Name one of them, listed here from the newest: {' '.join(method.page for method in public)}",
        )
    return public[0] if public else next(iter(stories.values()))


def _is_withdrawn(method: Method) -> bool:
    state = filed_state(method)
    return state is not None and not state.handovers


def _take_down(method: Method, reason: str) -> None:
    if not _is_withdrawn(method):
        withdraw_handover(method, reason, ask=False)
    unpublish_results(method)
