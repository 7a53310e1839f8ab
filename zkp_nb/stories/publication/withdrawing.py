"""Withdraws an author's publication with all its editions and answers, and takes their figures off the register."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.signing.reasons import parse_reason
from zkp_nb.stories.publication.editions import newest_edition, own_publication, own_publications
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.sites.choice import existing_site
from zkp_nb.util.files import write_private
from zkp_nb.verification.register.fetching import is_own_server
from zkp_nb.verification.register.links import is_link


def withdraw_publication(name: str | Path, reason: str, project: Path, site: Path | None = None) -> list[str]:
    """Returns what to tell the author. After an interruption, the same call finishes the work.

    Args:
        name: its notebook, or the link or the result file of any edition.
        reason: why it is withdrawn. Every reader sees it.
        site: the folder of its site, if the project does not know where that is.
    """
    reason = parse_reason(reason)
    registers = Registers(project, existing_site(site, project) if site else None)
    is_notebook = not is_link(name) and Path(name).suffix.lower() == ".ipynb"
    named = _only_publication(Path(name), registers) if is_notebook else own_publication(name, registers)
    if named.ledger is None:
        raise MethodError(
            "That publication is in no register, so its readers cannot be told of a change.",
            todo="Take its page down, and tell them yourself.",
        )
    register = registers.of(named)
    if not (named._site or registers.has_result(named)):
        register.take_down([named], reason)
        return [
            "That attempt has no public figures, and can get none. Its text and steps stay in the register."
        ]
    newest = newest_edition(named, registers)
    editions = [newest, *(registers.method(newest, edition.reference) for edition in newest.replaces)]
    references = {edition.reference for edition in editions}
    listed_answers = (registers.method(newest, answer.reference) for answer in register.story(newest).answers)
    answers = [answer for answer in listed_answers if answer.about in references]
    was_withdrawn = registers.is_withdrawn(newest)
    remarks = register.take_down([*editions, *answers], reason)
    _note_withdrawal(references, project)

    counts = {"earlier edition": len(newest.replaces), "answer": len(answers)}
    others = [count_of(count, noun) for noun, count in counts.items() if count]
    subject = fence(headline_of(newest)) + (f", with {listed(others)}," if others else "")
    lines = [f"{subject} {'was already' if was_withdrawn else 'is'} withdrawn. Its link says when and why."]
    lines += remarks
    if not newest.about:
        lines.append("To replace it at the same link, publish the notebook again as an edition.")
    return lines


def last_filed(notebook: Path, registers: Registers) -> Method | None:
    """Returns the last publication of a notebook in a site or on the user's server. No server is asked."""
    for method in own_publications(notebook, registers.project):
        with suppress(ZkpError):  # The author may have given its site up.
            if registers.has_result(method) if method._site else _is_on_own_server(method):
                return method
    return None


def is_known_as_withdrawn(method: Method, registers: Registers) -> bool:
    """Whether the author's site or project shows that a publication is withdrawn. No server is asked."""
    if method._site:
        return registers.is_withdrawn(method)
    records = (
        record for record in read_publications(registers.project) if record.reference == method.reference
    )
    return any(record.withdrawal_path(registers.project).exists() for record in records)


def _note_withdrawal(references: Collection[str], project: Path) -> None:
    for record in read_publications(project):
        if record.reference in references:
            with suppress(OSError):  # It is withdrawn, so nothing may fail any more.
                write_private(record.withdrawal_path(project), "")


def _only_publication(notebook: Path, registers: Registers) -> Method:
    """A withdrawal cannot be undone, so it does not guess among separate publications."""
    publications = list(own_publications(notebook, registers.project))
    filed = [method for method in publications if method._site or _is_on_own_server(method)]
    if registers.site:
        filed = list(filter(registers.destination().has, filed))
    try:
        finished = [newest_edition(method, registers) for method in filed if registers.has_result(method)]
    except ZkpError as error:
        if len({method._site for method in filed}) > 1:  # The author may have given that site up.
            error.todo += f" Or name the story by its link: {' '.join(method.page for method in filed)}"
        raise
    stories = {newest.reference: newest for newest in finished}
    if not stories:
        raise MethodError(
            f"No publication of {notebook.name} with your key is known in a site or on this server.",
            todo="Name the publication by its link, with --site FOLDER or with ZKP_NB_SERVER and ZKP_NB_TOKEN.",
        )
    public = [method for method in stories.values() if not registers.is_withdrawn(method)]
    if len(public) > 1:
        raise MethodError(
            f"{notebook.name} has {len(public)} separate publications, so nothing was withdrawn.",
            todo=f"Name one of them, listed here from the newest: {' '.join(method.page for method in public)}",
        )
    return public[0] if public else next(iter(stories.values()))


def _is_on_own_server(method: Method) -> bool:
    return method.ledger is not None and is_own_server(method.ledger.address)
