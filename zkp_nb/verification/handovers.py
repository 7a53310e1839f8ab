"""Whether handovers meet a method. The audit and the run apply the same rule."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.handovers import FINDING_KINDS, Gap, HandoverStatement

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method

HAND_OVER_AGAIN: Final = (
    "The custodian must run `zkp handover FILE --method METHOD`, and the analyst must use what that writes."
)
PLAIN_SIGNATURE: Final = (
    "That does not show that it was handed over as the real table, or for which organisation and period: "
    "a key signs every table that its owner commits, also in a trial run."
)
GAP_SENTENCES: Final[Mapping[Gap, str]] = {
    "condition": "The custodian states that the data do not meet a condition of this result.",
    "single-people": "The custodian states that this result would describe single people.",
    "choice": "The custodian chose not to publish this result.",
    "unaccepted": "The custodian has not cleared this result for a public page.",
}
_GAP_PHRASES: Final[Mapping[Gap, str]] = {
    "choice": "by choice",
    "condition": "for an unmet condition",
    "single-people": "as describing single people",
}


def signer_name(key: str) -> str:
    """A key's name with its id, because two keys can have the same name."""
    return fence("+".join(key.split("+")[:2]))


def handover_sentence(
    statement: HandoverStatement, *, names_method: bool = True, by_author: bool = False
) -> str:
    """What a statement says.

    Args:
        names_method: the reader of an agreement knows another id than the method's, so pass False for them.
        by_author: an author signed their own data, and so handed nothing over.
    """
    method = f", for the method {statement.method}" if statement.method and names_method else ""
    correction = (
        f" It is a correction, with the reason {fence(statement.reason)}." if statement.reason else ""
    )
    gaps = {item.result: item.reason for item in statement.left_out}
    left_out = f" It leaves out {_gaps_text(gaps)}." if gaps else ""
    verb = "signed" if by_author else "handed over"
    has_terms = statement.organisation or statement.period or not by_author
    terms = f" {_coverage_text(statement)}" if has_terms else ""
    return (
        f"{signer_name(statement.key)} {verb} {fence(statement.name)} (id {statement.dataset[:12]}) "
        f"on {statement.date[:10]}{terms}{method}.{correction}{left_out}"
        f" {accepted_sentence([statement], by_author=by_author)}"
    ).rstrip()


def coverage_sentence(left_out: Mapping[str, Gap], agreed: int) -> str:
    """How many of the agreed results a verdict covers, and which it does not."""
    return (
        f"It covers {agreed - len(left_out):,} of the {agreed:,} agreed results: "
        f"the custodian left out {_gaps_text(left_out)}."
    )


def _gaps_text(left_out: Mapping[str, Gap]) -> str:
    parts = []
    for gap, phrase in _GAP_PHRASES.items():
        if names := [fence(name) for name, own in left_out.items() if own == gap]:
            parts.append(f"{listed(first_few(names, 4))} {phrase}")
    return "; ".join(parts)


def accepted_sentence(statements: Iterable[HandoverStatement], *, by_author: bool = False) -> str:
    """The findings that the signers accepted in these statements; "" if there are none."""
    clauses = dict.fromkeys(
        FINDING_KINDS.get(finding.kind, fence(finding.kind)).format(column=fence(finding.column))
        for statement in statements
        for finding in statement.accepted
    )
    warnings = "a warning" if len(clauses) == 1 else "warnings"
    signer = "author" if by_author else "custodian"
    return f"The {signer} accepted {warnings} about the data: {'; '.join(clauses)}." if clauses else ""


def newest_first(statements: Iterable[HandoverStatement], keys: Collection[str]) -> list[HandoverStatement]:
    """The statements of these keys. The caller verifies them."""
    signed = [statement for statement in statements if statement.key in keys]
    # A correction can have the date of the statement that it replaces.
    corrected = {statement.corrects for statement in signed}
    return sorted(signed, key=lambda statement: (statement.id not in corrected, statement.date), reverse=True)


def matching_handovers(
    method: Method, candidates: Mapping[str, Sequence[HandoverStatement]]
) -> dict[str, HandoverStatement]:
    """One statement for each of these sources, such that all meet the method and cover the same.

    Args:
        candidates: those of each source's custodians on its table, the newest first.

    Raises:
        MethodError: there is no such choice.
    """
    accepted = {name: _accepted(method, name, statements) for name, statements in candidates.items()}
    if not accepted:
        return {}
    for coverage in next(iter(accepted.values())):
        if all(coverage in own for own in accepted.values()):
            return {name: own[coverage] for name, own in accepted.items()}
    stated = (f"{fence(name)} {_coverage_text(next(iter(own.values())))}" for name, own in accepted.items())
    raise MethodError(
        "The sources were not handed over for the same organisation and period.",
        why=f"There is {listed(stated)}.",
        todo="Their custodians must give `zkp handover` the same --organisation and --period.",
    )


def _accepted(
    method: Method, source: str, statements: Sequence[HandoverStatement]
) -> dict[tuple[str, str], HandoverStatement]:
    """The newest statement that meets the method, for each organisation and period."""
    if not statements:
        raise MethodError(
            f"The source {fence(source)} was not handed over by its custodian.",
            why="A signature without a handover statement, as from an earlier release or a trial run, does not count.",
            todo=HAND_OVER_AGAIN,
        )
    accepted: dict[tuple[str, str], HandoverStatement] = {}
    for statement in statements:
        if not _unmet_requirement(method, statement):
            accepted.setdefault((statement.organisation, statement.period), statement)
    if not accepted:
        raise MethodError(
            f"The source {fence(source)} was not handed over for {_unmet_requirement(method, statements[0])}.",
            why=handover_sentence(statements[0], names_method=not method.setup),
            todo=HAND_OVER_AGAIN,
        )
    return accepted


def _unmet_requirement(method: Method, statement: HandoverStatement) -> str:
    if method.organisation not in ("", statement.organisation):
        return f"the organisation {fence(method.organisation)}"
    if method.period not in ("", statement.period):
        return f"the period {fence(method.period)}"
    if (statement.method or method.named_in_handovers) and statement.method != method.id:
        return "this agreement" if method.setup else f"the method {method.id}"
    return ""


def _coverage_text(statement: HandoverStatement) -> str:
    organisation = fence(statement.organisation) if statement.organisation else "no stated organisation"
    period = f"the period {fence(statement.period)}" if statement.period else "no stated period"
    return f"for {organisation} and {period}"
