"""What a handover is for: the terms that a custodian signs, and their check before a run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.formats.handovers import check_label
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.handovers import HAND_OVER_AGAIN, matching_handovers, newest_first


class HandoverTerms(NamedTuple):
    """The fields of a `HandoverStatement` that its custodian chooses."""

    organisation: str
    period: str
    method: str


def terms_for(method: Method | None, organisation: str, period: str, any_method: bool) -> HandoverTerms:
    """The custodian's choices, completed by the method's. Raises `ZkpError` if it would not accept them."""
    organisation, period = check_label(organisation.strip()), check_label(period.strip())
    # A handover for a method of version 1 has always served other methods too.
    if method is None or method.version == 1:
        return HandoverTerms(organisation, period, "")
    for option, given, agreed in (
        ("organisation", organisation, method.organisation),
        ("period", period, method.period),
    ):
        if given and agreed and given != agreed:
            raise MethodError(
                f"The method is for the {option} {fence(agreed)}, and not {fence(given)}, so nothing is signed.",
                todo=f"Leave out --{option} if the table covers that, or agree on another method.",
            )
    if any_method and method.named_in_handovers:
        raise MethodError("The method accepts only handovers that name it.", todo="Leave out --any-method.")
    return HandoverTerms(
        organisation or method.organisation, period or method.period, "" if any_method else method.id
    )


def check_handovers(method: Method, sources: Mapping[str, DatasetRecord | None], endorser: Endorser) -> None:
    """Raises `MethodError` if the method's audit would refuse these sources. None is a table not yet committed."""
    candidates = {}
    for name, record in sources.items():
        keys = method.sources[name].signed_by
        statements = newest_first(endorser.handovers_of(record.id) if record else (), keys)
        if statements or keys:
            candidates[name] = statements
    for name, statement in matching_handovers(method, candidates).items():
        if name not in (statement.name, split_version(statement.name)[0]):
            raise MethodError(
                f"The source {fence(name)} was handed over as {fence(statement.name)}.", todo=HAND_OVER_AGAIN
            )
