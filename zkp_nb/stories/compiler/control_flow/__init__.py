"""Branches, loops, functions and exceptions whose course depends on the data."""
