"""The user's signing key, for a cell that may run again."""

from __future__ import annotations

from zkp_nb.ledger.keys import create_key, key_path, own_signer


class PublicKey(str):
    """The public half of a signing key. A notebook shows it as a card."""

    __slots__ = ()


def public_key(name: str) -> PublicKey:
    """Returns your public key of that name. If you have no signing key, one is created.

    Raises:
        LedgerError: the name is invalid, or your key has another.

    Examples:
        >>> zkp.public_key("payroll@example.org")
        'payroll@example.org+...'
    """
    signer = own_signer() if key_path().exists() else None
    return PublicKey(signer.key if signer and signer.name == name else create_key(name))
