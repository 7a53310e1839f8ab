"""Asks the custodian, in a terminal or a notebook. A program is never asked."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Final, Literal, TypeAlias, get_args

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.util.modules import imported
from zkp_nb.util.text import printable

if TYPE_CHECKING:
    from zkp_nb.stories.custody.decision import Decision
    from zkp_nb.stories.custody.preview import HandoverPreview

ShowReview: TypeAlias = Callable[["HandoverPreview"], None]
OnFindings: TypeAlias = Literal["publish", "leave-out", "stop"]

_STOP: Final = {"s": "stop"}


def may_ask(ask: bool | None) -> bool:
    """Whether a Python function asks: by default only in a notebook that somebody can type into."""
    if ask is not None:
        return ask
    ipython = imported("IPython")
    kernel = getattr(ipython.get_ipython(), "kernel", None) if ipython else None
    return bool(getattr(kernel, "_allow_stdin", False))


def print_findings(preview: HandoverPreview) -> None:
    """Prints the review without any label, since a notebook is saved with its outputs."""
    print("\n".join(map(printable, preview._review_lines(places=0))))


def needs_answer(decision: Decision) -> bool:
    """Whether there is anything to ask. A failed condition may be a mistake that is better corrected first."""
    may_be_mistaken = decision.leaves_nothing or "condition" in decision.left_out.values()
    return not decision.standing and bool(decision.open_findings or may_be_mistaken)


def answer_findings(decision: Decision, answer: OnFindings) -> Decision:
    """The decision with one answer for all open findings.

    Raises:
        MethodError: the answer is to stop, or to leave out a result that cannot be left out.
    """
    if answer not in get_args(OnFindings):
        raise MethodError(f"on_findings cannot be {answer!r}.", todo='Give "publish", "leave-out" or "stop".')
    if answer == "publish":
        return decision.with_choices(accept=[finding.name for finding in decision.open_findings])
    # Leaving one result out can settle the finding on another, as when the two differ by one person.
    while answer == "leave-out":
        optional = [
            finding.result for finding in decision.open_findings if finding.result in decision.optional
        ]
        if not optional:
            break
        decision = decision.with_choices(leave_out=optional[:1])
    if findings := decision.open_findings:
        causes = " ".join(finding.sentence for finding in findings)
        options = " ".join(f"--accept {name}" for name in dict.fromkeys(finding.name for finding in findings))
        todo = f"See the figures with --dry-run. To publish them, add {options} (accept= in Python)."
        if optional := [finding.result for finding in findings if finding.result in decision.optional]:
            todo += f" To leave a result out, add --leave-out {optional[0]}."
        raise MethodError(
            "The privacy review has findings that nobody has accepted, so nothing is signed.",
            why=causes if answer == "stop" else f"{causes} No result can be left out for that.",
            todo=todo,
        )
    return decision


def ask_about(decision: Decision) -> Decision:
    """The decision with the custodian's answers. Raises `MethodError` if they stop."""
    findings = decision.open_findings
    results = [*dict.fromkeys(finding.result for finding in findings)]
    if not results:
        _choose("Sign without the results that are left out?", {"y": "sign"})
        return decision
    optional = [result for result in results if result in decision.optional]
    choices = {"p": "publish"}
    if optional == results:
        choices["l"] = "leave out"
    if optional and len(results) > 1:
        choices["e"] = "decide for each"
    answer = _choose("What becomes of the results that are marked with !, if you sign?", choices)
    for result in results:
        own = [finding for finding in decision.open_findings if finding.result == result]
        choice = answer
        if own and answer == "e":
            options = {"p": "publish", "l": "leave out"} if result in optional else {"p": "publish"}
            choice = _choose(f"{fence(result)}?" if result else "The corrected figures?", options)
        if choice == "p":
            decision = decision.with_choices(accept=[finding.name for finding in own])
        elif own:
            decision = decision.with_choices(leave_out=[result])
    return decision


def _choose(question: str, choices: Mapping[str, str]) -> str:
    if (answer := _answer(question, {**choices, **_STOP})) not in choices:
        raise MethodError("You stopped the handover, so nothing is signed.")
    return answer


def _answer(question: str, choices: Mapping[str, str]) -> str:
    """The letter of a choice, or "" at the end of the input. There is no default, so Enter alone publishes nothing."""
    menu = ", ".join(f"[{letter}] {words}" for letter, words in choices.items())
    while True:
        try:
            typed = input(printable(f"{question} {menu}: ")).strip().lower()
        except EOFError:
            return ""
        for letter, words in choices.items():
            if typed in (letter, words):
                return letter
