"""The ledger that an agreement names as its register (docs/specification/register.md)."""

from __future__ import annotations

import re
from typing import Annotated, Final, Self

from pydantic import Field, model_validator

from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.note import VerifierKey, check_local_name

# Reports link to the address, so it has no credentials, query, fragment or characters that need escaping.
ADDRESS: Final = r"^https?://([a-z0-9._-]+|\[[0-9a-f:]+\])(:[0-9]{1,5})?(/[A-Za-z0-9._~-]+)*$"
MAX_ADDRESS: Final = 300


def server_of(address: str) -> str:
    """An address without its namespace, in a form that can be compared."""
    origin, path = re.split(r"(?<![:/])(?=/)|$", address.strip(), maxsplit=1)
    origin = re.sub(r"^(https://.+):443$", r"\1", origin.lower())
    return origin + re.sub(r"/namespaces/[a-z0-9-]+$", "", path.rstrip("/"))


class MethodLedger(Frozen):
    """Where the handovers and results of an agreement are filed.

    Attributes:
        address: the URL of a namespace on a server, or of a site, without a final slash.
        key: the public key of its log.
        is_static: it is an author's site of plain files, whose histories cannot repeat a reader's challenge.
            From version 6 of methods on.
    """

    address: Annotated[str, Field(max_length=MAX_ADDRESS, pattern=ADDRESS)]
    key: Annotated[str, Field(max_length=300)]
    is_static: bool = Field(default=False, exclude_if=lambda is_static: not is_static)

    @model_validator(mode="after")
    def _check(self) -> Self:
        check_local_name(VerifierKey.parse(self.key))
        return self
