"""Binds the arguments of every stand-in by the signature of the real function."""
