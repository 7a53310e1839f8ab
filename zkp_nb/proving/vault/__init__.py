"""The vault: the secrets that only the data owner has. See `Vault`."""

from __future__ import annotations

from zkp_nb.proving.vault.vault import Vault

__all__ = ["Vault"]
