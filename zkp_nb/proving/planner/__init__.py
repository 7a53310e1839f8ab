"""Decides whether a plan explains a table, and in which column types."""
