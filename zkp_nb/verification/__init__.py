"""Checking receipts: verdicts, trust in a setup, openings, and what receipts say together."""
