"""Imports and calls: whether a function is compiled, replaced by a stand-in, run natively, or unknown."""
