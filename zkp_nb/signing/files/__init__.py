"""Compares what a method read from a file with what our own reader sees in it (docs/methods.md)."""
