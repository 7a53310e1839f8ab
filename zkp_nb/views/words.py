"""Words that the notebook and the command line share: a status, a setup's origin, a duration."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from zkp_nb.proving.project import LogLine
    from zkp_nb.receipt import Receipt
    from zkp_nb.verification.disclosure.report import Disclosure
    from zkp_nb.verification.provenance.tables import Trace
    from zkp_nb.verification.verdict import Verdict

_MAX_ASSUMPTIONS: Final = 12

OWN_SETUP: Final = "own"
"""On a card, it replaces the origin "dev" if this user made that setup."""

SIGNERS_SETUP: Final = "signer"
"""In a project, it replaces the origin of a setup that a signer of its tables has made."""

OTHER_NOTEBOOK: Final = "another notebook"
A_SCRIPT: Final = "a script"

SHAPES: Final = {
    "proven": "✓",
    "weak": "◐",
    "asserted": "~",
    "committed": "●",
    "filed": "■",
    "delivered": "■",
    "refused": "✗",
    "pending": "…",
    "failed": "✗",
    "unreadable": "?",
    "unchecked": "?",
}
"""The symbol of each status, so that colour is not the only cue. "weak" is proven, but not exact."""


def grade_of(receipt: Receipt) -> str:
    """The key of `SHAPES` for a receipt."""
    return "weak" if receipt.weaknesses else receipt.status


def grade_of_verdict(verdict: Verdict) -> str:
    """The key of `SHAPES` for a verdict; "unchecked" for a receipt of a newer format."""
    if not verdict.valid or not verdict.status:
        return "unchecked" if verdict.unsupported else "refused"
    return "weak" if verdict.weaknesses or verdict.assumptions else verdict.status


def grade_of_line(line: LogLine) -> str:
    """The key of `SHAPES` for an entry of the log."""
    return "weak" if line.status == "proven" and not line.exact else line.status


def grade_words(grade: str) -> str:
    """The label next to a status symbol."""
    return {"weak": "proven, weak", "unchecked": "not checked"}.get(grade, grade)


def shown_origin(origin: str, setups: Iterable[str]) -> str:
    """The origin of some setups, or `OWN_SETUP` if they are development setups of this user's."""
    from zkp_nb.verification.own_setups import is_own_setup

    return OWN_SETUP if origin == "dev" and all(map(is_own_setup, setups)) else origin


def badge_words(grade: str, origin: str) -> tuple[str, str]:
    """The label of a badge, and its style: the grade, or "untrusted" for a proof that its maker could have forged.

    Under the user's own development setup nobody else could have, so the style is "draft".
    """
    from zkp_nb.verification.trust import TRUSTED

    label = "partly proven" if grade == "weak" else grade_words(grade)
    if grade in ("proven", "weak") and origin == OWN_SETUP:
        return f"{label}, draft", "draft" if grade == "proven" else grade
    if grade in ("proven", "weak") and origin not in (*TRUSTED, SIGNERS_SETUP):
        return f"{label}, untrusted setup", "untrusted"
    return label, grade


def limits(weaknesses: Sequence[str], assumptions: Sequence[str] = ()) -> list[str]:
    """The weaknesses and assumptions of a proof, as sentences."""
    lines = [f"Weak: {each}" for each in weaknesses]
    if assumptions:
        more = len(assumptions) - _MAX_ASSUMPTIONS
        shown = [each.rstrip(".") for each in assumptions[:_MAX_ASSUMPTIONS]]
        shown += [f"and {more:,} more"] if more > 0 else []
        lines.append(f"Assumed, not proven: {'; '.join(shown)}.")
    return lines


def privacy_notes(disclosed: Disclosure, *, with_withheld: bool = True) -> list[str]:
    """Privacy warnings that are always shown: tables of very few rows, and what was withheld."""
    withheld = withheld_notes(disclosed) if with_withheld else []
    return [*(f"Privacy: {each}" for each in disclosed.warnings), *withheld]


def withheld_notes(disclosed: Disclosure) -> list[str]:
    """What a receipt leaves unsaid, and why."""
    return [f"Withheld: {each}" for each in disclosed.withheld]


def origin_words(origin: str) -> str:
    """How far a setup may be trusted."""
    return {
        "dev": "for development (dev): its maker could forge, so it convinces nobody else",
        "strangers": "made by people whom you do not know: together they could forge",
        "ceremony": "from a ceremony with somebody whom you know: without them nobody could forge",
        SIGNERS_SETUP: "made by the signer, whom a reader trusts about the data anyway",
        "ptau": "from a public ceremony, the Perpetual Powers of Tau",
    }.get(origin, "unknown")


def seconds(value: float) -> str:
    """Formats a duration in a suitable unit."""
    if value < 0.001:
        return f"{value * 1e6:.0f} µs"
    if value < 1:
        return f"{value * 1e3:.3g} ms"
    return f"{value:.2f} s" if value < 100 else f"{value:.0f} s"


def type_words(written: dict[str, Any], nullable: bool) -> str:
    """Formats a record's column type for display."""
    words = [str(written.get("kind", "unknown"))]
    if written.get("bits"):
        words.append(f"{written['bits']} bits")
    if written.get("scale"):
        words.append(f"{written['scale']} decimals")
    if written.get("rounded"):
        words.append("rounded")
    words += [str(written[key]) for key in ("unit", "zone") if written.get(key)]
    if nullable:
        words.append("with nulls")
    return ", ".join(words)


def made_with_lines(trace: Trace) -> list[str]:
    """A line that names the versions which made the proofs, if there are proofs."""
    names = " and ".join(trace._provers)
    return [f"The proofs say that they were made with {names}."] if names else []
