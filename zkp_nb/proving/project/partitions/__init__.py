"""Committing and proving datasets that exceed one grid or the memory budget (docs/large-tables.md)."""
