"""Interprets a notebook's Python code with stand-ins for its frames. None of the user's code is executed."""
