"""Helpers that know nothing of tables or proofs: files, text, lazy imports."""
