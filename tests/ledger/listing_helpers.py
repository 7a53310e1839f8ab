"""What test_listing.py shares with other tests."""

from __future__ import annotations

from typing import Literal

from zkp_nb.ledger import DatasetEntry


class NewerEntry(DatasetEntry):
    """An entry with a field that this version does not know."""

    novelty: Literal[True] = True
