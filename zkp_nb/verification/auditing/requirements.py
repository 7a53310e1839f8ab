"""What a reader can require of a result beyond its agreement, with `zkp check --require`."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Literal, TypeAlias, assert_never

from zkp_nb.verification.auditing.conclusions import author_vouches
from zkp_nb.verification.auditing.findings import Audit, Finding

Requirement: TypeAlias = Literal["public-setup", "custodian", "no-prepared-data", "all-results", "all-signed"]


def with_requirements(audit: Audit, requirements: Iterable[Requirement]) -> Audit:
    """The audit with a failed check for each requirement that its result does not meet."""
    if audit.status == "failed":
        return audit
    shortfalls = (_shortfall(audit, requirement) for requirement in dict.fromkeys(requirements))
    failures = [Finding("required", False, sentence) for sentence in shortfalls if sentence]
    return replace(audit, findings=(*audit.findings, *failures)) if failures else audit


def _shortfall(audit: Audit, requirement: Requirement) -> str:
    """A sentence, or "" if the requirement is met."""
    method = audit.method
    if method is None:
        return f"You require {requirement}, but the result has no method."
    match requirement:
        case "public-setup":
            is_met = method.setup is not None and method.setup.is_public
            sentence = "You require the public trusted setup, but the method does not name it."
        case "custodian":
            is_met = not author_vouches(audit)
            sentence = "You require an independent custodian, but the author vouches for the data."
        case "no-prepared-data":
            is_met = not audit.prepared
            sentence = "You require results without prepared data, but some rest on an unproven step."
        case "all-results":
            results = method.notebook.results() if method.notebook else ()
            is_met = not audit.left_out and all(result.status != "unconfirmed" for result in results)
            sentence = "You require all results, but some are left out or not proven."
        case "all-signed":
            signed = audit._signed
            is_met = not (author_vouches(audit) or signed.typed_results)
            sentence = (
                "You require that all results are signed, but some rest on the author's data or numbers."
            )
        case _:
            assert_never(requirement)
    return "" if is_met else sentence
