"""Tells a reader which datasets an author's publication rests on."""

from __future__ import annotations

from zkp_nb.formats.register import HandoverEvent
from zkp_nb.verification.auditing.endorsements import Endorsements, time_text
from zkp_nb.verification.auditing.findings import Audit


def dataset_sentence(audit: Audit, dataset_id: str) -> str:
    """The id of a source in an author's publication, and when others saw it; "" for any other audit.

    The id is given whole, since an author could make two tables whose ids begin alike. The date in a record is the
    author's word, so it is never shown.
    """
    if audit.method is None or not audit.method.author_vouches:
        return ""
    sentence = f"Its dataset id is {dataset_id}."
    # Until the reader has confirmed the method, the sender may have chosen the ledger's key.
    if audit.checks_status != "confirmed":
        return sentence
    stamps = audit.table_endorsements.get(dataset_id, ())
    if stamped := Endorsements(audit.policy).earliest_trusted_time(stamps):
        return f"{sentence} A trusted timestamp shows that it was committed by {time_text(stamped)}."
    history = audit.standing.history if audit.standing else None
    for entry in history.entries if history else ():
        if isinstance(entry.event, HandoverEvent) and entry.event.statement.dataset == dataset_id:
            if audit.method._site:
                return f"{sentence} The author's own site dates it {entry.time[:10]}, which is only the author's word."
            return f"{sentence} The server's log shows that it was committed by {entry.time[:10]}."
    return sentence
