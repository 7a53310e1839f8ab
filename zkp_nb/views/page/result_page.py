"""Writes a page that holds one result, for a reader who has nothing else."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.errors import ReceiptError
from zkp_nb.util.files import save
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.result_check import check_result, parse_id
from zkp_nb.views.page.first_view import first_view
from zkp_nb.views.page.writing import HeldResult, page_html


def write_result_page(path: Path, result: Path, agreement_id: str, audit: Audit | None = None) -> Path:
    """Writes a verifier page that checks this result when it is opened, and returns its path.

    Until that check ends, the page shows the story as not yet checked. Its verdict says that the agreement id came
    with the page.

    Args:
        audit: its offline check without an id, if the caller has just made it.

    Raises:
        ReceiptError: the result fails its check, is of another agreement, or the page cannot be written.
        PageError: a part of the verifier cannot be fetched.
    """
    if audit is None:
        audit = check_result(result, online=False)
    if audit.method is None or audit.status == "failed":
        reasons = (finding.detail for finding in audit.failures if finding.status == "failed")
        raise ReceiptError(f"No page was written, since {result} fails its check.", why=next(reasons, ""))
    if not audit.method.has_id(parse_id(agreement_id)):
        raise ReceiptError(
            f"No page was written, since {result} is not of the agreement {agreement_id}.",
            todo="Give the id of the agreement that it was proven for.",
        )
    held = HeldResult(result.name, result.read_bytes(), agreement_id, first_view(audit))
    return save(path, ".html", page_html(result=held).encode(), "The page")
