"""Rewrites the syntax tree of a script, so that each operation and each block calls a hook of the compiler."""
