"""Proves the outputs of a method, and writes them with their receipts."""
