"""Column types, and values as the field elements that are committed (docs/specification/cells.md)."""
