"""Reads the text of a script or a notebook. It imports nothing else of the compiler."""
