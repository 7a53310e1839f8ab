"""Checks a method against its script, on the dummy data and on generated tables."""
