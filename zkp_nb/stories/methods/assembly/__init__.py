"""Selects among the compiled outputs, and puts them together as a method."""
