"""Statements about a single table: sums, dispersion, bounds, keys and schema."""
