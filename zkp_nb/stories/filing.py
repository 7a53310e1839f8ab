"""Asks the server that an agreement names what it holds, and files handovers there."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from zkp_nb.errors import MethodError
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.register import HandoverEvent

if TYPE_CHECKING:
    from zkp_nb.ledger.register import RegisterClient
    from zkp_nb.verification.register.rules import AgreementState


def filed_state(method: Method) -> AgreementState | None:
    """What the agreement's ledger holds now; None if it names no ledger."""
    return register_client(method).state() if method.ledger else None


def file_handovers(method: Method, statements: Sequence[HandoverStatement]) -> None:
    """Files all of the statements, or none."""
    register_client(method).file_custody([HandoverEvent(statement=statement) for statement in statements])


def register_client(method: Method, *, is_typed: bool = False) -> RegisterClient:
    """Returns the client of its server; see `RegisterClient`."""
    if method._site:
        raise MethodError(
            f"That publication is filed in the site {method._site}, which is no server.",
            todo="Its author corrects it with `zkp publish NOTEBOOK --edition REASON`, "
            "or withdraws it with --withdraw.",
        )
    from zkp_nb.ledger import register  # The HTTP client takes long to import, and most jobs need none.

    return register.RegisterClient(method, is_typed=is_typed)
