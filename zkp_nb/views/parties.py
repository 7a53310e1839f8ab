"""The cards of keys, setups, methods, agreements, handovers, results and slips.

A notebook is saved with its outputs, so no card holds a private value.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.shown_results import LEFT_OUT_HEADINGS
from zkp_nb.util.reasons import as_reason
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.verdicts import unconfirmed_sentence
from zkp_nb.verification.disclosure.plain_list import full_sections
from zkp_nb.verification.handovers import handover_sentence
from zkp_nb.verification.shown_text import PROVEN
from zkp_nb.verification.trust import known_contributions
from zkp_nb.views.cards import Bundle, card, quiet, warnings
from zkp_nb.views.markup import Content, Element, bullets, element, folded, prose, table
from zkp_nb.views.method import method_view
from zkp_nb.views.method_graph import method_graph
from zkp_nb.views.published import first_values
from zkp_nb.views.shown_notebook import NotebookView
from zkp_nb.views.verdicts import slip_view
from zkp_nb.views.words import privacy_notes

if TYPE_CHECKING:
    from zkp_nb.formats.handovers import HandoverStatement
    from zkp_nb.signing.setup_file import Setup
    from zkp_nb.stories.agreement import Agreement
    from zkp_nb.stories.custody.slips import Slips
    from zkp_nb.stories.handover import HandoverFile
    from zkp_nb.stories.result import ResultFile
    from zkp_nb.verification.slips import Slip


def heading(kind: str, sentence: str) -> Element:
    """Returns a sentence after a badge. The badge is not green, since it is no verdict."""
    return element(
        "p", element("span", kind, class_="zkp-badge zkp-committed"), " ", prose(sentence), class_="zkp-line"
    )


def method_parts(method: Method, omitted_headings: Collection[str] = ()) -> Content:
    """Returns a method's graph and text."""
    return [
        method_graph(method),
        element(
            "div", method_view(method, omitted_headings), class_="zkp-method tex2jax_ignore mathjax_ignore"
        ),
    ]


def key_bundle(key: str) -> Bundle:
    """The card of a public key."""
    advice = "Give it directly to whoever writes the agreement. Its secret half stays on this machine."
    sentence = f"The public key of {fence(key.partition('+')[0])}."
    return _bundle("key", sentence, element("p", _code(key)), quiet([advice])) | {"text/plain": repr(key)}


def setup_bundle(setup: Setup) -> Bundle:
    """The card of a trusted setup."""
    known = known_contributions()
    rows = [(part.name, known.get(part.id, "–"), _code(part.id)) for part in setup.contributions]
    trust = (
        f"It continues {setup.public_ceremony}, so every verifier trusts it."
        if setup.public_ceremony
        else "All contributors together could forge proofs. Anyone can use any name, so compare the ids."
    )
    return _bundle(
        "setup",
        f"{fence(setup.path.name)} holds tables of up to {setup.rows:,} rows.",
        table("", ("Contributor", "Known as", "Id"), rows, "zkp-basis") if rows else None,
        quiet([trust]),
    )


def method_bundle(method: Method) -> Bundle:
    """The card of a method."""
    return _bundle("method", fence(method.name), method_parts(method)) | {"text/plain": str(method)}


def agreement_bundle(agreement: Agreement) -> Bundle:
    """The card of an agreement, for the party that made it."""
    cautions = [note for note in agreement.notes if as_reason(note).code == "warning"]
    return _bundle(
        "agreement",
        f"Send {fence(agreement.path.name)} to each custodian. It is for tables of up to {agreement.rows:,} rows.",
        element("p", "Give readers the agreement id: ", _code(agreement.id)),
        _register_link(agreement.method),
        warnings(cautions),
        method_parts(agreement.method, LEFT_OUT_HEADINGS if agreement._notes_list_left_out else ()),
        quiet([note for note in agreement.notes if note not in cautions]),
    )


def handover_bundle(handover: HandoverFile) -> Bundle:
    """The card of a handover. Its notes may name columns that the method does not read, so they are only counted."""
    cautions = ["The file is CONFIDENTIAL: it holds the data, unencrypted. This card holds none of them."]
    if handover.recipients:
        cautions = ["The file is encrypted. The analyst can read all the data in it."]
    if handover.preview:
        cautions += map(str, handover.preview._decision.open_findings)
    if handover.notes:
        cautions.append(
            f"Read `.notes` before you send it: {count_of(len(handover.notes), 'note')} on the data."
        )
    return _bundle(
        "handover",
        f"Send {fence(handover.path.name)} only to the analyst.",
        _statements(handover.statements),
        warnings(cautions),
    )


def result_bundle(result: ResultFile) -> Bundle:
    """The card of a result, for the party that proved it."""
    values = (
        element("div", element("strong", name), first_values(output))
        for name, output in result.tables.items()
    )
    content = element("div", values, class_="zkp-published")
    proven = listed(map(fence, result.tables))
    if result._shown:
        content = NotebookView(result.method, PROVEN).whole(result._shown)
        proven = f"the results of {fence(result.method.name)}"
    public = [(topic, bullets(sentences)) for topic, sentences in full_sections(result.disclosed).items()]
    return _bundle(
        "result",
        f"Send {fence(result.path.name)} to readers. It proves {proven}.",
        content,
        _statements(result.statements),
        _register_link(result.method),
        warnings(privacy_notes(result.disclosed)),
        folded("What it discloses", table("", (), public)),
    )


def slips_bundle(slips: Slips) -> Bundle:
    """The card of a batch of slips. Their file names are cell values, so none is shown."""
    sentence = f"{count_of(len(slips.files), 'slip')}. Send each only to the person whose row it shows."
    return _bundle("slips", sentence, warnings(slips.warnings))


def slip_bundle(slip: Slip) -> Bundle:
    """The card of a valid slip, without its values."""
    verdict = unconfirmed_sentence(slip.unconfirmed) if slip.unconfirmed else "Confirmed."
    advice = "`.values` has the row. It is not shown, since a saved notebook would keep it."
    view = slip_view(slip, slip.unconfirmed, "card")
    return {"text/plain": f"{verdict} {advice}", "text/html": card(view, quiet([advice]))}


def _bundle(kind: str, sentence: str, *content: Content) -> Bundle:
    return {"text/plain": printable(sentence), "text/html": card(heading(kind, sentence), content)}


def _statements(statements: Iterable[HandoverStatement]) -> Element:
    return bullets(handover_sentence(statement, names_method=False) for statement in statements)


def _register_link(method: Method) -> Element | None:
    link = element("a", "the register", href=method.page, target="_blank", rel="noreferrer")
    return element("p", "It is filed in ", link, ".") if method.ledger else None


def _code(text: str) -> Element:
    return element("code", text)
