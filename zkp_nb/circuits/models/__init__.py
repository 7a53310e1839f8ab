"""Statements about model evaluation and statistical significance."""
