"""Publishing as a dialogue in text, for a terminal and for a notebook without the extension."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.parties.publication.editions import EditionRequest, replaceable_publication
from zkp_nb.parties.publication.preparing import Publication
from zkp_nb.parties.publication.publishing import Published, publish
from zkp_nb.parties.publication.registers import Registers
from zkp_nb.parties.publication.setups import SetupChoice
from zkp_nb.progress import Progress
from zkp_nb.util.connection import using_connection


def publish_after_asking(
    publication: Publication,
    *,
    by: str | None = None,
    setup: SetupChoice | None = None,
    organisation: str = "",
    period: str = "",
    out: Path | None = None,
    fresh_id: bool = False,
    edition: EditionRequest | None = None,
    is_confirmed: bool = False,
    say: Callable[[str], object],
    confirm: Callable[[str], bool] | None,
    prompt: Callable[[str], str] = input,
    progress_bar: Callable[[], AbstractContextManager[Progress | None]],
) -> Published | None:
    """Shows what becomes public, and publishes it unless the author declines.

    Args:
        setup: by default the one of a signature. Without one, it is the public setup if that is installed, or if the
            author agrees to its download.
        is_confirmed: the author gave `--yes`, so nothing is asked.
        confirm: asks a question; None if nobody could answer.
        prompt: asks for a line of text, after `confirm` has had an answer.

    Raises:
        MethodError: there are warnings, and nobody can accept them.
    """
    for line in publication.lines(setup, fresh_id=fresh_id):
        say(line)
    ask = None if is_confirmed else confirm
    signed_setup = None if fresh_id else publication.signed_setup
    role = "wrote it" if signed_setup and setup in (None, signed_setup) else "vouches for the data"
    say(f"Readers are told that {by or publication.author} {role}. --by NAME changes that name.")
    if ask and not ask("Publish it?"):
        say("Nothing was published.")
        return None
    if publication.needs_acceptance and not (ask or is_confirmed):
        raise MethodError(
            "Nothing was published, because nobody has accepted the lines marked with !.",
            todo="Add --yes to accept them. --without NAME leaves a result out.",
        )
    setup = setup or signed_setup or _choose_setup(publication, say, ask)
    edition = edition or _offer_edition(publication, say, ask, prompt)
    with _saying_notes(say), progress_bar() as progress:
        published = publish(
            publication,
            by=by,
            setup=setup,
            organisation=organisation,
            period=period,
            out=out,
            fresh_id=fresh_id,
            edition=edition,
            progress=progress,
        )
    for line in published.lines():
        say(line)
    return published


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
) -> EditionRequest | None:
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
    return EditionRequest(prompt("What changed, and why? Every reader will see this: "))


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
