"""Retired circuits that select or combine rows."""
