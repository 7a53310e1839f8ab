"""Column types, and values as the field elements that are committed (docs/tables.md)."""
