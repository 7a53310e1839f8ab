"""Statements about columns that were changed or calculated row by row."""
