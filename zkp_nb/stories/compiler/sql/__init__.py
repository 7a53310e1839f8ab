"""Compiles a SQL file into the same `Compilation` as a Python script."""
