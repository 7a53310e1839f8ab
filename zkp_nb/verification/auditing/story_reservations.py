"""What a method leaves to trust although every check of its result has passed."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from zkp_nb.formats.methods.left_out import narrowed, outputs_by_result
from zkp_nb.verification.prepared import prepared_results
from zkp_nb.verification.reservations import AUTHORS_NUMBERS, PREPARED_DATA, Reservation

if TYPE_CHECKING:
    from zkp_nb.verification.auditing.findings import Audit


def story_reservations(audit: Audit) -> Iterator[Reservation]:
    """Yields the reservations about the figures. Those about the setup belong to its finding."""
    if audit.method is None:
        return
    method = narrowed(audit.method, audit.left_out)
    if prepared_results(method):
        yield PREPARED_DATA
    # The numbers in an agreement were approved, and those in the reader's question are their own.
    if method.author_vouches and not audit._is_own_question:
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.verification.authors_numbers.figures import typed_figures

        figures = typed_figures(method)
        if any(figures[output].typed for outputs in outputs_by_result(method).values() for output in outputs):
            yield AUTHORS_NUMBERS
