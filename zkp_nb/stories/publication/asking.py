"""Publishing as a dialogue in text, for a terminal and for a notebook without the extension."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from itertools import chain
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.progress import Progress
from zkp_nb.signing.setups import SetupChoice
from zkp_nb.stories.publication.editions import replaceable_publication
from zkp_nb.stories.publication.preparing import Publication
from zkp_nb.stories.publication.proposing import propose
from zkp_nb.stories.publication.published import Published
from zkp_nb.stories.publication.publishing import public_name
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.publication.request import PublishRequest
from zkp_nb.stories.publication.requesting import unread_warning
from zkp_nb.util.connection import using_connection
from zkp_nb.verification.signed_terms import statements_for, term_difference

_SIGNERS_TERMS: Final = "Without --organisation and --period, the story takes the signer's."


class Console(NamedTuple):
    """How to talk with the author.

    Attributes:
        confirm: asks a question; None if nobody could answer.
        prompt: asks for a line of text, after `confirm` has had an answer.
    """

    say: Callable[[str], object]
    confirm: Callable[[str], bool] | None
    progress_bar: Callable[[], AbstractContextManager[Progress | None]]
    prompt: Callable[[str], str] = input


def finish_job(publication: Publication, request: PublishRequest, console: Console) -> None:
    """Does what a request asks for with a reviewed notebook."""
    lines: list[str] = []
    if request.job == "dry_run":
        lines += publication.lines(request.setup, fresh_id=request.fresh_id)
        lines += _term_warnings(publication, request)
        lines.append("Dry run, nothing was published.")
    elif request.job == "ask_signer":
        if console.confirm and not request.yes and (warning := unread_warning(publication, request.table)):
            console.say(f"! {warning}")
            request = replace(request, yes=console.confirm("Send those columns to the signer too?"))
        with console.progress_bar() as progress:
            for_signer = request.write_for_signer(publication, progress)
        lines += for_signer.lines()
    elif request.job == "propose":
        with console.progress_bar() as progress:
            proposal = propose(publication, out=request.out, progress=progress)
        lines += proposal.lines()
    else:
        publish_after_asking(publication, request, console)
    for line in lines:
        console.say(line)


def publish_after_asking(
    publication: Publication, request: PublishRequest, console: Console
) -> Published | None:
    """Shows what becomes public, and publishes it unless the author declines.

    If the request names no setup, it is the one of a signature. Without one, it is the public setup if that is
    installed, or if the author agrees to its download.

    Raises:
        MethodError: there are warnings, and nobody can accept them.
    """
    say = console.say
    for line in chain(
        publication.lines(request.setup, fresh_id=request.fresh_id), _term_warnings(publication, request)
    ):
        say(line)
    publication.check_decided()
    ask = None if request.yes else console.confirm
    signed_setup = None if request.fresh_id else publication.signed_setup
    say(_byline_sentence(publication, request, signed_setup))
    if ask and not (ask("Publish it?") and _accepts_each(publication.findings, say, ask)):
        say("Nothing was published.")
        return None
    if publication.warnings and not (ask or request.yes):
        raise MethodError(
            "Nothing was published, because nobody has accepted the lines marked with !.",
            todo="Add --yes to accept them. --without NAME leaves a result out.",
        )
    request = replace(request, setup=request.setup or signed_setup or _choose_setup(publication, say, ask))
    if request.edition is None:
        request = replace(request, edition=_offer_edition(publication, say, ask, console.prompt))
    if (
        ask
        and request.edition is not None
        and request.earlier_figures is None
        and publication.is_earlier_served
    ):
        if removed := publication.removed_results:
            say(f"This edition removes or changes {listed(removed)}, which the earlier one still serves.")
        request = replace(request, earlier_figures="delete" if ask("Delete the earlier figures?") else "keep")
    with _saying_notes(say), console.progress_bar() as progress:
        published = request.publish(publication, progress)
    for line in published.lines():
        say(line)
    return published


def _accepts_each(findings: Sequence[str], say: Callable[[str], object], ask: Callable[[str], bool]) -> bool:
    """Shows each finding again with its own question, since the review may have scrolled it away."""
    for finding in findings:
        say(f"! {finding}")
        if not ask("Publish in spite of this?"):
            return False
    return True


def _byline_sentence(
    publication: Publication, request: PublishRequest, signed_setup: SetupChoice | None
) -> str:
    """Says under which name readers get the story. It has only one, which an organisation takes first."""
    setup = request.setup or signed_setup or "draft"
    plan = publication.dataset_plan(setup, fresh_id=request.fresh_id)
    replaced = publication.previous if request.edition is not None else None
    name = request.organisation or public_name(publication, request.by, plan, replaced)
    role = "published it" if plan.signatures else "vouches for the data"
    option = "--organisation" if request.organisation or any(plan.signed_terms) else "--by"
    sentence = f"Readers are told that {name} {role}. {option} NAME changes that name."
    if request.by and request.by.strip() != name:
        sentence += " A story carries one name, so they do not get the one from --by."
    return sentence


def _term_warnings(publication: Publication, request: PublishRequest) -> Iterator[str]:
    """Yields how the request's organisation and period differ from a signer's. That stops no job."""
    if not ((request.organisation or request.period) and publication.signed_setup) or request.fresh_id:
        return
    plan = publication.dataset_plan(request.setup or publication.signed_setup, fresh_id=False)
    for source, statements in plan.signatures.items():
        for statement in statements_for(request.period, statements):
            if difference := term_difference(
                plan.public_name(source), statement, request.organisation, request.period
            ):
                yield f"! {difference} Readers are told so. {_SIGNERS_TERMS}"


@contextmanager
def _saying_notes(say: Callable[[str], object]) -> Iterator[None]:
    """An interruption is reported without its notes, which say what is already public."""
    try:
        yield
    except BaseException as error:
        for note in getattr(error, "__notes__", ()):
            say(note)
        raise


def _offer_edition(
    publication: Publication,
    say: Callable[[str], object],
    ask: Callable[[str], bool] | None,
    prompt: Callable[[str], str],
) -> str | None:
    """Returns the reason for an edition, if the author wants to replace their last publication."""
    with using_connection(publication.connection):
        earlier = replaceable_publication(
            publication.notebook, Registers(publication.project, publication.site)
        )
    if earlier is None:
        return None
    known = f"You have published this notebook before, as {fence(headline_of(earlier))}."
    where = " at its link" if earlier.ledger else ""
    if ask is None:
        say(f"{known} This is a separate publication. --edition REASON would replace that one{where}.")
        return None
    say(known)
    if not ask(f"Replace it with a new edition{where}? Otherwise this is a separate publication."):
        return None
    return prompt("What changed, and why? Every reader will see this: ")


def _choose_setup(
    publication: Publication, say: Callable[[str], object], ask: Callable[[str], bool] | None
) -> SetupChoice:
    if not publication.download_bytes:
        return "public"
    if ask is None:
        say(f"{publication.setup_offer} To use it, add --setup public.")
        return "draft"
    say(publication.setup_offer)
    return "public" if ask("Download the public setup?") else "draft"
