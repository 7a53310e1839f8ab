"""Estimates from the dummy data how large a trusted setup a method needs for its real tables."""
