"""Tells whether the logged steps to a dataset still describe the code that makes it.

A corrected cell often gives the rows that it gave before. Their trail must then show the new code, and not the old.
"""

from __future__ import annotations

import hashlib
import json
from dataclasses import dataclass

from zkp_nb.proving.vault.vault import Vault
from zkp_nb.verification.auditing.versions import split_version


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

    def replaces(self, earlier: Recipe) -> bool:
        """Returns whether this is a correction of an earlier recipe for the same rows.

        Recipes that share nothing are not: the later one has read a saved copy.
        """
        is_related = self.statements & earlier.statements or self.sources & earlier.sources
        has_other_sources = bool(self.sources and earlier.sources) and self.sources != earlier.sources
        return bool(is_related) and (self.statements != earlier.statements or has_other_sources)


def recipe_of(vault: Vault, dataset_id: str, name: str) -> Recipe:
    """Returns the recipe of a dataset; an empty one for a source, and for a dataset of an earlier release."""
    stored = json.loads(vault.note(_prefix_of(name) + dataset_id) or "[]")
    return Recipe(*map(frozenset, stored))


def has_recipes(vault: Vault, name: str) -> bool:
    """Returns whether any dataset with a name has a recipe."""
    return bool(vault.notes(_prefix_of(name)))


def save_recipe(vault: Vault, dataset_id: str, name: str, recipe: Recipe) -> None:
    """Stores the recipe of a derived dataset, unless it has one."""
    key = _prefix_of(name) + dataset_id
    if recipe.statements and vault.note(key) is None:
        vault.put_note(key, dataset_id, json.dumps([sorted(recipe.statements), sorted(recipe.sources)]))


def _prefix_of(name: str) -> str:
    """The start of the keys of all versions of a name."""
    variable = split_version(name)[0].encode(errors="surrogatepass")
    return f"recipe {hashlib.sha256(variable).hexdigest()[:16]}"
