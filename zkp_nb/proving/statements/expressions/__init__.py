"""Parses predicates and formulas, and reads the values that statements disclose."""
