"""Gadgets that many statements share: predicate bits, distinct keys, and keys matched between tables."""
