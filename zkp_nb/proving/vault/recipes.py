"""Tells whether the logged steps to a dataset still describe the code that makes it.

A corrected cell often gives the rows that it gave before. Their trail must then show the new code, and not the old.
"""

from __future__ import annotations

import ast
import hashlib
import json
from dataclasses import dataclass
from typing import Final

from zkp_nb.proving.vault.vault import Vault

_PREFIX: Final = "recipe "


@dataclass(frozen=True)
class Recipe:
    """All that went into a frame. It is private, so only the vault has it.

    Attributes:
        statements: the digest of each statement, back to the sources.
        sources: the digests of the sources' content; empty without tracking.
    """

    statements: frozenset[str] = frozenset()
    sources: frozenset[str] = frozenset()

    def __or__(self, other: Recipe) -> Recipe:
        return Recipe(self.statements | other.statements, self.sources | other.sources)

    def replaces(self, earlier: Recipe, *, is_derived: bool = False) -> bool:
        """Returns whether this is a correction of an earlier recipe for the same rows.

        Args:
            is_derived: its code reads frames. Otherwise, if the recipes share nothing, it has read a saved copy.
        """
        # A daily job reads yesterday's result with the very statement that read its source.
        if not is_derived and self.sources and earlier.sources and self.sources.isdisjoint(earlier.sources):
            return False
        is_related = self.statements & earlier.statements or self.sources & earlier.sources
        are_both_derived = is_derived and self.statements and earlier.statements
        has_other_sources = bool(self.sources and earlier.sources) and self.sources != earlier.sources
        differs = self.statements != earlier.statements or has_other_sources
        return bool(is_related or are_both_derived) and differs


def statement_digest(statement: ast.stmt) -> str:
    """Returns the digest of a statement, whatever its layout and comments are."""
    return hashlib.sha256(ast.unparse(statement).encode(errors="surrogatepass")).hexdigest()[:12]


def recipe_of(vault: Vault, dataset_id: str) -> Recipe | None:
    """Returns the recipe of a dataset. It is empty unless code has derived it, and None for an earlier release's."""
    stored = vault.note(_PREFIX + dataset_id)
    return None if stored is None else Recipe(*map(frozenset, json.loads(stored)))


def save_recipe(vault: Vault, dataset_id: str, recipe: Recipe) -> None:
    """Stores the recipe of a dataset, unless it has one with statements."""
    earlier = recipe_of(vault, dataset_id)
    if earlier is None or (recipe.statements and not earlier.statements):
        stored = json.dumps([sorted(recipe.statements), sorted(recipe.sources)])
        vault.put_note(_PREFIX + dataset_id, dataset_id, stored)
